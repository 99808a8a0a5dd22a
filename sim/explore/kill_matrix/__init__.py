"""Measures how quickly the checks of a model detect its mutants: hand-written variants with a deliberate bug."""
