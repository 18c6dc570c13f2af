"""Compares the matrix of shares with its record in the manual. REEVE_RECORD=1 records it again: read the diff."""

import os
import re

import pytest

import support

pytestmark = pytest.mark.quality

PAGE = support.REPOSITORY / "Sources/Manual/explanation/quality.md"


def misses(table):
    """Returns the missed targets by cell."""
    header, *rows = (re.split(" {2,}", line) for line in table.splitlines())
    return {row[0]: row[header.index("MISSES")] for row in rows}


def test_each_cell_misses_exactly_its_recorded_targets():
    table = support.output_of(support.PROGRAMS / "reeve", "simulate", "--shares", "all", timeout=580)
    print(table)
    before, recorded, after = re.split(r"(?m)^(CELL  [^`]*)", PAGE.read_text())
    if os.environ.get("REEVE_RECORD") == "1":
        PAGE.write_text(before + table + after)
    else:
        assert misses(table) == misses(recorded), "REEVE_RECORD=1 records the matrix again"
