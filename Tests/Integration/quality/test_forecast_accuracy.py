"""Compares forecasts with the starts in simulated clusters."""

import json

import pytest

import support

pytestmark = pytest.mark.quality

# In the other cells, decisions depend on samples and on the times of the plans.
SMALL_CELLS = range(1, 44)


def simulate(*arguments):
    output = support.output_of(
        support.PROGRAMS / "reeve",
        "simulate",
        "--forecast",
        "--json",
        *arguments,
        timeout=500,
    )
    print(output)
    return [json.loads(line) for line in output.splitlines()]


def test_exact_run_times_give_exact_starts():
    cells = simulate("--shares", ",".join(map(str, SMALL_CELLS)))
    assert (
        sum(cell["within_1s"] for cell in cells)
        >= 0.99 * sum(cell["starts"] for cell in cells)
        > 0
    )


@pytest.mark.parametrize(
    "log", ["KTH-SP2-1996-2.1-cln", "SDSC-BLUE-2000-4.2-cln-first30k"]
)
def test_most_jobs_of_a_log_start_by_their_late_bound(log):
    file = support.SHARED_DATA / f"traces/{log}.swf.gz"
    if not file.exists():
        pytest.skip(f"{file} not found")
    (run,) = simulate(file, "--users", "--max-jobs", "5000")
    assert run["by_late_bound"] >= 0.85
