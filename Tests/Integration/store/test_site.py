"""Runs the benchmarks of a whole site at a small size."""

import pytest

import support

pytestmark = [pytest.mark.etcd, pytest.mark.long, pytest.mark.optimised, pytest.mark.needs("etcd")]


def bench(*arguments):
    output = support.output_of(support.PROGRAMS / "reeve", "bench", *arguments)
    return {name: float(value) for name, value, _ in map(str.split, output.splitlines())}


def test_all_kinds_of_work_complete_together():
    figures = bench("site-rate", "--virtual", 20, "--tasks", 10000)
    assert figures["site-rate.completed"] == figures["site-rate.audited"] == 10000


def test_a_long_queue_keeps_the_nodes_busy():
    figures = bench("site-ends", "site-queue", "--virtual", 50, "--users", 5, "--lanes", 20, "--jobs", 200)
    assert figures["site-ends.cpus_busy"] > 90
    assert figures["site-queue.cpus_busy"] > 90
    assert figures["site-queue.audited"] > 200
