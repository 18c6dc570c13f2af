"""Acknowledgements of task updates."""

from collections import OrderedDict
from collections.abc import Iterable

from .client.status import TaskState
from .model import Update

# The number of acknowledged final updates that are recognised if they arrive again.
_ENDS_KEPT = 65_536


class Acknowledgements:
    """Unsent acknowledgements, and recent final updates. The master repeats an update if its acknowledgement is lost."""

    def __init__(self) -> None:
        self._ids: list[int] = []
        self._ends: OrderedDict[str, tuple[str, TaskState | None]] = OrderedDict()

    def add(self, update: Update) -> bool:
        """Acknowledges an update. Returns whether it is the first unsent acknowledgement."""
        if update.ended:
            self._ends[update.task] = (update.attempt, update.state)
            self._ends.move_to_end(update.task)
            if len(self._ends) > _ENDS_KEPT:
                self._ends.popitem(last=False)
        if update.id:
            self._ids.append(update.id)
        return update.id != 0 and len(self._ids) == 1

    def has(self, update: Update) -> bool:
        """Whether the update is final and was acknowledged."""
        return self._ends.get(update.task) == (update.attempt, update.state)

    def forget(self, tasks: Iterable[str]) -> None:
        """Treats the next updates of these tasks as new, because the framework asked for them."""
        for task in tasks:
            self._ends.pop(task, None)

    def take(self) -> list[int]:
        """Removes and returns the unsent IDs. If they are dropped, the master repeats the updates."""
        ids, self._ids = self._ids, []
        return ids
