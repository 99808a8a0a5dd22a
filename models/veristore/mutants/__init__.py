"""Mutants: known bugs that a scenario can plant in the store, to test whether the checks find them."""

from models.veristore.mutants import api, disk_space, object_store, replication, tables, wal  # noqa: F401 - they register
from models.veristore.mutants.catalogue import MUTANTS

__all__ = ["MUTANTS"]
