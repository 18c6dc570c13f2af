"""Computes which slices tasks use. The master doesn't report it, so this mirrors `SlicePacking.swift`."""

import itertools
from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from .model import Offer, Resources

# Thousandths of a CPU, bytes of memory and bytes of disk.
_Size = tuple[int, int, int]


def slices_taken(offers: Sequence[Offer], tasks: Counter[Resources]) -> Counter[int]:
    """Counts the slices that the tasks use, by demand key. A slice holds one task or several."""
    offered: Counter[_Size] = Counter()
    for offer in offers:
        offered[_size(offer.shape)] += offer.count
    used = _used(offered, Counter({_size(size): count for size, count in tasks.items()}))
    taken: Counter[int] = Counter()
    for offer in offers:
        count = min(offer.count, used[_size(offer.shape)])
        used[_size(offer.shape)] -= count
        taken[offer.key] += count
    return taken


def _size(resources: Resources) -> _Size:
    return resources.cpu_millis, resources.memory, resources.disk


@dataclass(slots=True)
class _Rooms:
    """`count` free spaces of one size."""

    size: _Size
    count: int

    def put(self, size: _Size, rest: int) -> tuple[int, "list[_Rooms]"]:
        """Places up to `rest` tasks. Returns the number of unplaced tasks, and the remainders of the used spaces."""
        each = min([rest, *(room // need for room, need in zip(self.size, size, strict=True) if need)])
        if each == 0:
            return rest, []
        full = min(self.count, rest // each)
        parts = [_Rooms(self._less(size, each), full)]
        rest -= full * each
        if rest and full < self.count:
            parts.append(_Rooms(self._less(size, rest), 1))
            rest = 0
        self.count -= sum(part.count for part in parts)
        return rest, parts

    def _less(self, size: _Size, count: int) -> _Size:
        (cpus, memory, disk), (cpus_each, memory_each, disk_each) = self.size, size
        return cpus - cpus_each * count, memory - memory_each * count, disk - disk_each * count


def _used(slices: Counter[_Size], tasks: Counter[_Size]) -> Counter[_Size]:
    """Counts the used slices of each size. Exact fits go first, then the largest tasks go into the smallest slices."""
    filled = slices & tasks
    whole = [_Rooms(size, slices[size] - filled[size]) for size in sorted(slices, key=_amount(slices))]
    begun: list[_Rooms] = []
    for size in sorted(tasks - filled, key=_amount(slices - filled), reverse=True):
        rest = tasks[size] - filled[size]
        made: list[_Rooms] = []
        for rooms in itertools.chain(begun, whole):
            if rest == 0:
                break
            rest, parts = rooms.put(size, rest)
            made += parts
        begun = [rooms for rooms in begun + made if rooms.count]
    return slices - Counter({rooms.size: rooms.count for rooms in whole})


def _amount(slices: Counter[_Size]) -> Callable[[_Size], tuple[float, float, _Size]]:
    """Returns the sort key for sizes: the dominant share, then the sum of the shares, then the amounts."""
    cpus, memory, disk = (float(sum(size[i] * count for size, count in slices.items())) for i in range(3))

    def amount(size: _Size) -> tuple[float, float, _Size]:
        of_cpus, of_memory, of_disk = (
            have / total if total else 0.0 for have, total in zip(size, (cpus, memory, disk), strict=True)
        )
        # `sum` would round differently than the master.
        return max(of_cpus, of_memory, of_disk), of_cpus + of_memory + of_disk, size

    return amount
