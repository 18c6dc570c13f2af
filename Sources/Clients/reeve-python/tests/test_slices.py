"""Tests which slices an accept uses. The master's tests in `SlicePackingTests.swift` have the same cases."""

from collections import Counter

import pytest

from reeve_scheduler import Offer, Resources
from reeve_scheduler.slices import slices_taken

# The CPUs, the memory in GiB, and the number of slices or tasks of that size.
Kind = tuple[int, int, int]


def offer(kind: Kind, key: int) -> Offer:
    cores, gib, count = kind
    return Offer(key, key, Resources(cores, gib << 30), count, "main", False, "", 0)


@pytest.mark.parametrize(
    ("slices", "tasks", "used"),
    [
        pytest.param(
            [(2, 1, 1), (1, 2, 1), (1, 1, 2), (4, 4, 1)],
            [(1, 1, 1), (4, 4, 1), (1, 2, 1), (1, 1, 1), (2, 1, 1)],
            [1, 1, 2, 1],
            id="what fills a slice goes there, in whatever order it comes",
        ),
        pytest.param(
            [(4, 4, 1), (1, 1, 1)],
            [(3, 3, 1), (1, 1, 1)],
            [1, 1],
            id="what fills a slice does not go where another task leaves room",
        ),
        pytest.param(
            [(1, 4, 1), (1, 2, 2)],
            [(1, 1, 1), (1, 3, 1)],
            [1, 1],
            id="what needs more besides what is scarce goes first, and not into the largest",
        ),
        pytest.param([(4, 4, 3)], [(1, 1, 4), (3, 3, 2)], [3], id="small tasks share slices"),
        pytest.param(
            [(8, 8, 1), (2, 2, 2)],
            [(2, 2, 1), (5, 5, 1), (3, 3, 1)],
            [1, 1],
            id="room beside others is filled before a slice is begun",
        ),
        pytest.param(
            [(1, 2, 2), (1, 2, 2)], [(1, 2, 3)], [2, 1], id="of offers of one shape the first is filled first"
        ),
        pytest.param([(2, 2, 1), (2, 2, 3)], [(1, 1, 5)], [1, 2], id="so it is with several tasks in a slice"),
        pytest.param(
            [(4, 4, 1), (3, 3, 1)],
            [(1, 3, 1), (3, 1, 2)],
            [1, 1],
            id="of tasks of equal shares those of more cores go first",
        ),
        pytest.param(
            [(4, 2, 1), (2, 4, 1)],
            [(1, 1, 1)],
            [0, 1],
            id="of slices of equal shares that of fewer cores is begun first",
        ),
        pytest.param(
            [(4, 4, 1_000_000), (2, 2, 1_000_000)],
            [(1, 1, 3_000_000), (3, 3, 500_000)],
            [625_000, 1_000_000],
            id="a million of either",
        ),
    ],
)
def test_tasks_take_slices(slices: list[Kind], tasks: list[Kind], used: list[int]) -> None:
    offers = [offer(kind, key) for key, kind in enumerate(slices)]
    for kinds in (tasks, tasks[::-1]):
        sizes = sum(
            (Counter({Resources(cores, gib << 30): count}) for cores, gib, count in kinds), Counter[Resources]()
        )
        assert slices_taken(offers, sizes) == Counter(dict(enumerate(used)))


def test_offers_of_one_key_are_counted_together() -> None:
    offers = [offer((1, 1, 2), 7), offer((2, 2, 2), 9), offer((1, 1, 2), 7)]
    assert slices_taken(offers, Counter({Resources(1, "1GiB"): 3, Resources(1, "2GiB"): 1})) == {7: 3, 9: 1}
    assert slices_taken([], Counter([Resources()])) == {}
