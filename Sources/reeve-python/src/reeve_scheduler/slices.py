"""Which slices tasks go into: those that the master, who does not say it, puts them into (`SlicePacking.swift`)."""

import itertools
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass

from .model import Offer, Resources

# Cpu, memory, disk.
_Size = tuple[int, int, int]


def slices_taken(offers: Sequence[Offer], tasks: Iterable[Resources]) -> Counter[int]:
    """How many slices of each demand's key the tasks take, one or several into each."""
    offered: Counter[_Size] = Counter()
    for offer in offers:
        offered[_size(offer.shape)] += offer.count
    used = _used(offered, Counter(map(_size, tasks)))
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
    """So many of one size."""

    size: _Size
    count: int

    def put(self, size: _Size, rest: int) -> tuple[int, "list[_Rooms]"]:
        """Puts as many tasks into each as go, until `rest` are in. Returns the rest, and what is left of the rooms used."""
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
    """Into how many slices of each size something is put: first what fills one, then the largest into the smallest."""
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
    """How much of everything a size is, to be sorted by.

    By its share of what there is least of, where that is the same by all shares together, and where that is too by one
    amount after the other.
    """
    cpus, memory, disk = (float(sum(size[i] * count for size, count in slices.items())) for i in range(3))

    def amount(size: _Size) -> tuple[float, float, _Size]:
        of_cpus, of_memory, of_disk = (
            have / total if total else 0.0 for have, total in zip(size, (cpus, memory, disk), strict=True)
        )
        # Not by `sum`, which rounds in another way than the master's additions.
        return max(of_cpus, of_memory, of_disk), of_cpus + of_memory + of_disk, size

    return amount
