"""Mutants: planted bugs of online shops, which the checks must detect. Importing a module registers its bugs."""

from models.gandom.mutants import duties, money, stock, tabs
from models.gandom.mutants.catalogue import MUTANTS

__all__ = ["MUTANTS", "duties", "money", "stock", "tabs"]
