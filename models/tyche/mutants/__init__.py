"""Tyche's mutants: planted bugs that the checks must find. Importing a module registers its mutants."""

from models.tyche.mutants import memory, predictions, steps
from models.tyche.mutants.catalogue import MUTANTS

__all__ = ["MUTANTS", "memory", "predictions", "steps"]
