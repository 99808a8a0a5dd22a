"""Renders a run, a sweep of many seeds, or mutation-testing results as a self-contained HTML page."""

from reports.page.matrices import matrix_page
from reports.page.recording import record
from reports.page.run import page_of, run_page
from reports.page.sweeps import sweep_page

__all__ = ["matrix_page", "page_of", "record", "run_page", "sweep_page"]
