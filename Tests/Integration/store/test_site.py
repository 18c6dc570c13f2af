"""Runs the benchmark of a whole site at a small size."""

import pytest

import support

pytestmark = [pytest.mark.etcd, pytest.mark.long, pytest.mark.optimised, pytest.mark.needs("etcd")]


def test_all_kinds_of_work_complete_together():
    output = support.output_of(support.PROGRAMS / "reeve", "bench", "site-rate", "--virtual", 20, "--tasks", 10000)
    figures = {name: float(value) for name, value, _ in map(str.split, output.splitlines())}
    assert figures["site-rate.completed"] == figures["site-rate.audited"] == 10000
