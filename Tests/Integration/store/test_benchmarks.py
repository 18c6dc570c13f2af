"""Runs the benchmarks of a whole site and of a million tasks at a small size."""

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


@pytest.mark.parametrize("store", [[], ["--etcd"]], ids=["files", "etcd"])
@pytest.mark.parametrize("part", ["long-offers", "long-array", "long-jobs"])
def test_the_tasks_of_a_user_end_once_while_leaders_are_killed(part, store):
    figures = bench(part, "--tasks", 10000, *store)
    is_array = part == "long-array"
    assert figures[f"{part}.audited"] == (10002 if is_array else 10000)
    assert figures[f"{part}.outputs"] == (10000 if is_array else 0)
    assert figures[f"{part}.next_start"] > 0 and figures[f"{part}.next_start_after_snapshot"] > 0
    assert figures[f"{part}.memory_later_max"] >= figures[f"{part}.memory_at_tenth"] > 0
