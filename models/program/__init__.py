"""Models that test an unmodified Python server program through a user's client class. See docs/programs.md."""

from models.program.model import LISTS, LOCK, MODEL, QUEUE, SET, MemoryLimit

__all__ = ["LISTS", "LOCK", "MODEL", "QUEUE", "SET", "MemoryLimit"]
