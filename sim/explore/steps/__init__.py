"""`sim crash SCENARIO`: lists the steps of a fault-free run, and tries each fault that applies after each step."""
