"""Assigns calls to workers. It has no I/O and no clock: callers pass the time, and workers have a `send` function."""

import math
import sys
from collections import deque
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field

from ..errors import WorkerLost
from . import frames
from .calls import Call

# The seconds of work that a worker gets in advance, to hide the round trip.
_AHEAD_SECONDS = 0.02
# The seconds that a call costs in addition to the time that the worker measures.
_OVERHEAD_SECONDS = 10e-6
# The weight of the newest result in a function's expected duration.
_NEWEST_WEIGHT = 0.3
# The limit on remembered durations. Functions created in a loop have a digest each.
_COSTS_MAX = 1_000
# The limit on functions that a worker keeps, not counting the current batch.
_FUNCTIONS_MAX = 256
# If calls wait this long behind a slow one while workers are idle, they are reassigned.
_STUCK_SECONDS = 0.1


@dataclass(eq=False)
class Worker:
    """The executor's view of a worker. `task` is its ID in the cluster."""

    task: str
    send: Callable[[frames.Frame], None]
    calls: dict[bytes, Call] = field(default_factory=dict)
    """The calls that were sent and have no result, in order. The first one is running."""
    functions: set[bytes] = field(default_factory=set)
    """The digests of the functions that the worker has."""
    load: float = 0
    """Seconds that `calls` are expected to take."""
    heard: float = 0
    """The time when the worker last joined, reported results, or got a call while idle."""
    finished: int = 0
    """The number of its results."""
    is_asked_back: bool = False
    """Whether the worker was asked to return its queued calls, and hasn't answered."""
    leaving: bool = False

    @property
    def is_idle(self) -> bool:
        """Whether the worker waits for calls."""
        return not self.calls and not self.leaving


class Dispatcher:
    """Tracks the unfinished calls and the workers.

    If a worker dies, its calls are retried first and alone, so that they can't make others fail. After `losses_max`
    losses, a call fails. A worker runs at most `calls_max` calls.
    """

    def __init__(self, losses_max: int, calls_max: int | None = None) -> None:
        self.calls: dict[bytes, Call] = {}
        self.workers: dict[str, Worker] = {}
        self.held = False
        """Stops dispatching until all workers have reported their calls."""
        self._queue: deque[Call] = deque()
        self._elsewhere: dict[bytes, Worker] = {}
        self._losses_max = losses_max
        self._calls_max = calls_max or sys.maxsize
        self._costs: dict[bytes, float] = {}

    def add(self, calls: Iterable[Call], now: float) -> None:
        """Queues calls. A call that a worker has from an earlier process isn't sent again."""
        for call in calls:
            self.calls[call.key] = call
            if worker := self._elsewhere.pop(call.key, None):
                self._give(worker, call)
            else:
                self._queue.append(call)
        self.dispatch(now)

    def revoke(self, key: bytes) -> None:
        """Forgets a call whose future was cancelled."""
        if call := self.calls.pop(key, None):
            call.begin()
            if worker := self.workers.get(call.worker):
                self._ask_back(worker)

    def fail_all(self, error: Exception) -> None:
        """Ends all calls with an exception."""
        calls, self.calls = self.calls, {}
        self._queue.clear()
        for call in calls.values():
            call.fail(error)

    def running_calls(self) -> list[Call]:
        """Returns the first call of each busy worker."""
        return [next(iter(worker.calls.values())) for worker in self.workers.values() if worker.calls]

    # Joining, leaving and lost workers.

    def join(self, worker: Worker, hello: frames.Hello, now: float) -> None:
        """Adds a worker. After a reconnection, `hello` lists the calls that it still has."""
        before = self.workers.pop(worker.task, None)
        self.workers[worker.task] = worker
        worker.heard = now
        for key in hello.held:
            if call := self.calls.get(key):
                self._give(worker, call)
            else:
                self._elsewhere[key] = worker
        self.results(worker, hello.results, now)
        if before:
            self._requeue(call for key, call in before.calls.items() if key not in worker.calls)
        self.dispatch(now)

    def drain(self, worker: Worker) -> None:
        """Lets a worker finish its running call, and gives it no others."""
        if not worker.leaving and len(worker.calls) > 1:
            self._ask_back(worker)
        worker.leaving = True

    def is_spent(self, worker: Worker) -> bool:
        """Whether a worker has run `calls_max` calls."""
        return worker.finished >= self._calls_max

    def lose(self, task: str, cause: str | None, now: float) -> int:
        """Removes an ended worker, requeues its calls, and returns their number.

        `cause` is `None` if its end doesn't count against them.
        """
        worker = self.workers.pop(task, None)
        if not worker:
            return 0
        self._elsewhere = {key: other for key, other in self._elsewhere.items() if other is not worker}
        for call in worker.calls.values() if cause else ():
            call.losses += 1
            if call.losses >= self._losses_max and call.key in self.calls:
                del self.calls[call.key]
                call.fail(WorkerLost(f"attempt {call.losses} of {self._losses_max} of this call failed: {cause}"))
        self._requeue(worker.calls.values())
        self.dispatch(now)
        return sum(key in self.calls for key in worker.calls)

    def _requeue(self, calls: Iterable[Call]) -> None:
        again = [call for call in calls if call.key in self.calls]
        for call in again:
            call.worker = ""
        self._queue.extendleft(reversed(again))

    # Messages of workers.

    def results(self, worker: Worker, results: Sequence[frames.Result], now: float) -> None:
        """Completes the futures of finished calls."""
        for result in results:
            self._elsewhere.pop(result.key, None)
            if call := worker.calls.pop(result.key, None):
                worker.load -= call.cost
                # A call that fails at once says nothing about the duration of the others.
                if result.succeeded:
                    self._learn(call.function.digest, result.seconds)
            if call := self.calls.pop(result.key, None):
                call.settle(result)
        if worker.calls:
            next(iter(worker.calls.values())).begin()
        else:
            worker.load = 0
        worker.finished += len(results)
        worker.heard = now
        self.dispatch(now)

    def given_back(self, worker: Worker, keys: Sequence[bytes], now: float) -> None:
        """Requeues the calls that a worker returned."""
        worker.is_asked_back = False
        back = [worker.calls.pop(key) for key in keys if key in worker.calls]
        for call in back:
            worker.load -= call.cost
        self._requeue(back)
        self.dispatch(now)

    def tick(self, now: float) -> None:
        """Moves calls from slow workers to idle ones. Call it a few times a second."""
        if not self._queue and any(worker.is_idle for worker in self.workers.values()):
            for worker in self.workers.values():
                if len(worker.calls) > 1 and now - worker.heard > _STUCK_SECONDS:
                    self._ask_back(worker)

    def _ask_back(self, worker: Worker) -> None:
        if not worker.is_asked_back:
            worker.is_asked_back = True
            worker.send(frames.GiveBack())

    # Dispatch.

    def dispatch(self, now: float) -> None:
        """Sends queued calls to workers with room, the least loaded first."""
        if self.held or not self._queue:
            return
        ready = [worker for worker in self.workers.values() if self._has_room(worker)]
        share = math.ceil(len(self._queue) / max(1, len(ready)))
        for worker in sorted(ready, key=lambda worker: worker.load):
            if batch := self._batch(worker, min(share, self._calls_max - worker.finished - len(worker.calls))):
                self._send(worker, batch, now)

    def _has_room(self, worker: Worker) -> bool:
        if worker.leaving or worker.is_asked_back:
            return False
        return worker.load < _AHEAD_SECONDS and not any(call.losses for call in worker.calls.values())

    def _batch(self, worker: Worker, share: int) -> list[Call]:
        batch: list[Call] = []
        room = _AHEAD_SECONDS - worker.load
        while len(batch) < share and room > 0 and (call := self._next()):
            cost = self._costs.get(call.function.digest)
            # A call runs alone if it has killed a worker or its duration is unknown.
            is_alone = call.losses > 0 or cost is None
            if is_alone and (batch or worker.calls):
                break
            self._queue.popleft()
            # Calls that wait behind this one can still be cancelled.
            if not batch and not worker.calls and not call.begin():
                continue
            call.cost = _AHEAD_SECONDS if cost is None else cost + _OVERHEAD_SECONDS
            room -= call.cost
            batch.append(call)
            if is_alone:
                break
        return batch

    def _next(self) -> Call | None:
        """Returns the first queued call. Drops calls that were cancelled or that a worker already has."""
        while self._queue:
            call = self._queue[0]
            if self.calls.get(call.key) is call and not call.worker:
                return call
            self._queue.popleft()
        return None

    def _send(self, worker: Worker, batch: list[Call], now: float) -> None:
        if not worker.calls:
            worker.heard = now
        functions = {}
        forget = len(worker.functions) >= _FUNCTIONS_MAX
        if forget:
            worker.functions.clear()
        for call in batch:
            self._give(worker, call)
            if call.function.digest not in worker.functions:
                worker.functions.add(call.function.digest)
                functions[call.function.digest] = call.function.pickled
        wire = [frames.Call(call.key, call.function.digest, call.arguments) for call in batch]
        worker.send(frames.Calls(wire, functions, forget))

    def _give(self, worker: Worker, call: Call) -> None:
        call.worker = worker.task
        worker.calls[call.key] = call
        worker.load += call.cost

    def _learn(self, digest: bytes, seconds: float) -> None:
        if digest not in self._costs and len(self._costs) >= _COSTS_MAX:
            self._costs.clear()
        known = self._costs.get(digest, seconds)
        self._costs[digest] = known + _NEWEST_WEIGHT * (seconds - known)
