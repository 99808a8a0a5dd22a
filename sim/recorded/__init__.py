"""A workload of recorded HTTP requests, and the checks that judge it without knowing the application."""
