"""The tests of the installed Go's standard library, as judges of the simulated kernel."""
