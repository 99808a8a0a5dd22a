"""Mutants: planted bugs that the checks must find. Each replaces a class of a party with a faulty subclass."""

from models.bft.mutants import (  # noqa: F401 - they register mutants
    binary,
    broadcasts,
    committees,
    multivalued,
    recovery,
    steps,
)
from models.bft.mutants.catalogue import MUTANTS

__all__ = ["MUTANTS"]
