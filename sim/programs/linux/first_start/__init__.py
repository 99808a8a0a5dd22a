"""`first_start: once`: containers initialise themselves in a simulation of their own, which no seed affects.

`simulation.py` runs it, `disks.py` turns what it leaves into plain data, and `cache.py` keeps that across processes.
"""
