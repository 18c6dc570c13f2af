"""Compares the matrix of shares with its record. REEVE_RECORD=1 records it and its plot again: read the diff."""

import os
import re

import pytest

import support
from quality import shares_plot

pytestmark = pytest.mark.quality

PAGE = support.REPOSITORY / "Tests/Integration/quality/shares.md"
PLOT = support.REPOSITORY / "Sources/Manual/images/shares.svg"


def misses(table):
    """Returns the missed targets by cell."""
    return {cell["CELL"]: cell["MISSES"] for cell in shares_plot.cells(table)}


def test_each_cell_misses_exactly_its_recorded_targets():
    table = support.output_of(support.PROGRAMS / "reeve", "simulate", "--shares", "all", timeout=580)
    print(table)
    before, recorded, after = re.split(r"(?m)^(CELL  [^`]*)", PAGE.read_text())
    if os.environ.get("REEVE_RECORD") == "1":
        PAGE.write_text(before + table + after)
        PLOT.write_text(shares_plot.draw(table))
    else:
        assert misses(table) == misses(recorded), "REEVE_RECORD=1 records the matrix again"
