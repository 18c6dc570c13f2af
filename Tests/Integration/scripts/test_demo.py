"""The demo succeeds, and prints the lines that the README shows."""

import re

import pytest
import support
from support import PROGRAMS, REPOSITORY

pytestmark = pytest.mark.scripts

# Times, shares, ports and the places of starts vary. All other figures must be equal.
VARYING = re.compile(r"[\d.]+(?= (?:s\b|%|node-local|rack-local|remote))|(?<=127\.0\.0\.1:)\d+")


def excerpt():
    """Returns the first block of the README that is marked `text`."""
    return re.search(r"^```text\n(.+?)^```$", (REPOSITORY / "README.md").read_text(), re.S | re.M)[1]


def missing_line(shown, printed):
    """Returns the first shown line that isn't printed in this order, or `None`. Spaces don't count, and `…` matches any text."""
    rest = (" ".join(line.split()) for line in printed.splitlines())
    for line in shown.splitlines():
        parts = " ".join(line.split()).split("…")
        pattern = ".*".join(r"[\d.]+".join(map(re.escape, VARYING.split(part))) for part in parts)
        if not any(re.fullmatch(pattern, candidate) for candidate in rest):
            return line
    return None


# Without optimisation, a lane runs the demo with its own build.
@pytest.mark.optimised
def test_the_demo_prints_the_excerpt_of_the_readme():
    printed = support.output_of(REPOSITORY / "Scripts/demo", "--programs", PROGRAMS, timeout=500)
    missing = missing_line(excerpt(), printed)
    assert missing is None, f"the README shows {missing!r}, but the demo printed:\n{printed}"


@pytest.mark.parametrize(
    "printed, missing",
    [
        ("12 s  Killed 1 node.\nMore\nShare: 48 %, as expected.", None),
        ("3 s  Stopped 1 node.\nShare: 50 %.", "3 s  Killed 1 node."),
        ("3 s  Killed 2 node.\nShare: 50 %.", "3 s  Killed 1 node."),
        ("Share: 50 %.\n3 s  Killed 1 node.", "Share: 50 %…"),
    ],
    ids=["varying", "word", "count", "order"],
)
def test_only_measured_figures_may_differ(printed, missing):
    assert missing_line("3 s  Killed 1 node.\nShare: 50 %…", printed) == missing
