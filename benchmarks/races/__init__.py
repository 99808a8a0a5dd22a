"""Small programs with thread races, under the fault `stall` and in a native loop."""
