"""Runs workers as tasks of a framework, and adapts their number to the calls."""

import asyncio
import itertools
import logging
import secrets
import time
from collections.abc import Coroutine, Mapping, Sequence
from concurrent.futures import BrokenExecutor
from contextlib import AsyncExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ..client.spec import TaskSpec
from ..client.status import TaskState
from ..errors import ReeveError, SessionEnded
from ..framework import Framework
from ..model import Demand, Offer, Resources, Update
from . import frames
from .calls import Call, settle
from .dispatcher import Dispatcher, Worker
from .reception import Reception
from .record import Record

log = logging.getLogger("reeve")

_TICK_SECONDS = 0.1
# The time for workers of an earlier process to reconnect.
_REJOIN_SECONDS_MAX = 15
# If this many workers in a row fail before they connect, their settings are wrong.
_FAILED_STARTS_MAX = 3
# The times for workers to exit, and for the master to remove the framework.
_LEAVE_SECONDS_MAX = 1.0
_TEAR_DOWN_SECONDS_MAX = 5.0


@dataclass(frozen=True)
class Settings:
    """The settings of the workers. `ReeveExecutor` describes them."""

    shape: Resources
    limits_memory: bool
    max_workers: int
    idle_timeout: float
    losses_max: int
    python: str
    directory: str
    listen: str
    environment: Mapping[str, str]
    patience: float
    """The seconds for which workers try to reconnect to the executor."""


class Pool:
    """A pool of workers. It runs in one event loop, from `start` to `stop`."""

    def __init__(self, settings: Settings, framework: Framework, record: Record | None) -> None:
        self.broken: BrokenExecutor | None = None
        """The reason why the pool can't run calls any more. `None`: the pool works."""
        self._settings = settings
        self._framework = framework
        self._record = record
        self._dispatcher = Dispatcher(settings.losses_max, self._kill)
        self._reception = Reception(
            self._dispatcher,
            record,
            expected=self._is_expected,
            joined=self._note_joined,
            parted=self._note_parted,
        )
        self._names = map(f"worker-{secrets.token_hex(3)}-{{}}".format, itertools.count())
        # The tasks that haven't ended, and those of them that have never connected.
        self._tasks: set[str] = set()
        self._silent: set[str] = set()
        # The tasks of an earlier process that haven't reconnected yet.
        self._missing: set[str] = set()
        self._missing_until = 0.0
        # The oldest valid attempt of each task. An older one may still run on a disconnected node.
        self._attempts: dict[str, int] = {}
        # The number of slices that the pool has demanded and not yet accepted.
        self._asked = 0
        self._failed_starts = 0
        self._stirred = asyncio.Event()
        self._background: set[asyncio.Task[None]] = set()
        self._stack = AsyncExitStack()

    async def start(self) -> None:
        """Connects to the cluster. Raises `ReeveError` if that fails."""
        await self._reception.open(self._settings.listen)
        self._stack.push_async_callback(self._reception.close)
        try:
            await self._stack.enter_async_context(self._framework)
        except BaseException:
            await self._stack.aclose()
            raise
        if self._record:
            await self._reunite(self._record)
        for work in (self._follow_offers(), self._follow_updates(), self._follow_demand(), self._tick()):
            self._spawn(work)

    async def stop(self, cancel: bool) -> None:
        """Waits for all calls, then removes the framework. `cancel` first cancels the calls that no worker has."""
        if cancel:
            for call in [call for call in self._dispatcher.calls.values() if not call.worker]:
                call.future.cancel()
        while self._dispatcher.calls:
            await asyncio.sleep(_TICK_SECONDS / 10)
        for worker in self._dispatcher.workers.values():
            worker.send(frames.Leave())
        left = time.monotonic() + _LEAVE_SECONDS_MAX
        while not self._reception.is_empty and time.monotonic() < left:
            await asyncio.sleep(_TICK_SECONDS / 10)
        await self._tear_down()
        background = list(self._background)
        for task in background:
            task.cancel()
        await asyncio.gather(*background, return_exceptions=True)
        await self._stack.aclose()
        if self._record:
            self._record.close()

    async def _tear_down(self) -> None:
        try:
            async with asyncio.timeout(_TEAR_DOWN_SECONDS_MAX):
                await self._framework.tear_down()
        except (ReeveError, TimeoutError) as error:
            log.warning(
                "tear-down failed, framework stays for its fail-over time id=%s error=%r",
                self._framework.id,
                str(error) or "no answer",
            )
        else:
            if self._record:
                self._record.forget()

    def enqueue(self, calls: Sequence[Call]) -> None:
        """Queues calls. Calls with a recorded result complete at once."""
        now = time.monotonic()
        fresh = []
        for call in calls:
            if self.broken:
                call.future.set_exception(self.broken)
            elif self._record and (result := self._record.result(call.key)):
                settle(call, result)
            else:
                fresh.append(call)
        self._dispatcher.add(fresh, now)
        self._stirred.set()

    def revoke(self, key: bytes) -> None:
        """Drops a call whose future was cancelled."""
        self._dispatcher.revoke(key, time.monotonic())

    def has_begun(self, key: bytes) -> bool:
        """Whether a worker has the call. This method is thread-safe."""
        call = self._dispatcher.calls.get(key)
        return call is not None and call.worker != ""

    # Offers and tasks.

    def _wanted(self) -> int:
        return max(0, min(self._settings.max_workers, len(self._dispatcher.calls)) - len(self._tasks))

    async def _follow_demand(self) -> None:
        while True:
            await self._stirred.wait()
            self._stirred.clear()
            wanted = self._wanted()
            # The demand isn't lowered after each call. Surplus offers are declined instead.
            if wanted > self._asked or (self._asked and not wanted):
                self._asked = wanted
                await self._demand(wanted)

    async def _demand(self, count: int) -> None:
        try:
            await self._framework.demand([Demand(self._settings.shape, count)] if count else [])
        except ReeveError as error:
            if error.code != "unavailable" or isinstance(error, SessionEnded):
                raise
            # The master is rejecting new work. Retry at the next tick.
            self._asked = 0

    async def _follow_offers(self) -> None:
        async for offers in self._framework.offers():
            for offer in offers:
                await self._take(offer)

    async def _take(self, offer: Offer) -> None:
        count = min(offer.count, self._wanted())
        if not count:
            return await self._decline(offer)
        names = list(itertools.islice(self._names, count))
        self._tasks.update(names)
        self._silent.update(names)
        self._asked = max(0, self._asked - count)
        if self._record:
            self._record.add_workers(names)
        try:
            await self._framework.accept([offer], [self._task(name) for name in names], request_id=names[0])
        except SessionEnded:
            raise
        except ReeveError as error:
            if error.code == "invalid":
                # The settings of the workers are wrong, so the next offer wouldn't help.
                raise
            log.info("accept rejected error=%r", error.message)
            self._forget(names)
            await self._decline(offer)

    async def _decline(self, offer: Offer) -> None:
        try:
            await self._framework.decline([offer])
        except SessionEnded:
            raise
        except ReeveError as error:
            # The offer has become invalid meanwhile.
            log.debug("decline rejected error=%r", error.message)

    def _task(self, name: str) -> TaskSpec:
        package_parent = Path(__file__).parents[2]
        shape = self._settings.shape
        return TaskSpec(
            id=name,
            command=[self._settings.python, "-m", "reeve_scheduler.pool.worker"],
            cpus=shape.cpu_millis / 1_000,
            memory=shape.memory if self._settings.limits_memory else None,
            disk=shape.disk,
            directory=self._settings.directory or None,
            env={
                "PYTHONPATH": str(package_parent),
                "PYTHONUNBUFFERED": "1",  # so that output reaches the task's log at once
                **self._settings.environment,
                "REEVE_POOL_ADDRESS": self._reception.address,
                # Only the task's owner and operators see the secret. It gives access to this pool, not the cluster.
                "REEVE_POOL_SECRET": self._reception.secret.hex(),
                "REEVE_POOL_PATIENCE": str(self._settings.patience),
            },
        )

    def _forget(self, tasks: Sequence[str]) -> None:
        for known in (self._tasks, self._silent, self._missing):
            known.difference_update(tasks)
        for task in tasks:
            self._attempts.pop(task, None)
        if self._record:
            self._record.remove_workers(tasks)
        self._stirred.set()

    def _kill(self, worker: Worker) -> None:
        self._spawn(self._kill_tasks([worker.task]))

    async def _kill_tasks(self, tasks: Sequence[str]) -> None:
        try:
            await self._framework.kill(tasks)
        except ReeveError as error:
            log.warning("kill failed tasks=%s error=%r", ",".join(tasks), error.message)

    # Updates.

    async def _follow_updates(self) -> None:
        async for update in self._framework.updates():
            if update.task in self._tasks:
                self._take_in(update)

    def _take_in(self, update: Update) -> None:
        task = update.task
        if update.ended or update.state is None:
            is_failed_start = update.state is TaskState.FAILED and task in self._silent
            self._forget([task])
            self._dispatcher.lose(task, time.monotonic())
            self._failed_starts += is_failed_start
            if is_failed_start and self._failed_starts >= _FAILED_STARTS_MAX:
                self._break(
                    f"workers don't start: {_describe(update)}\nhint: run `reeve logs {self._framework.id}/{task}`"
                )
        elif self._is_over(update):
            # The connection may still look open. The next attempt opens a new one.
            self._reception.dismiss(task)
            self._missing.discard(task)
            self._dispatcher.lose(task, time.monotonic())
        self._resume_when_complete()

    def _is_over(self, update: Update) -> bool:
        """Whether the connected or expected attempt has been replaced."""
        is_queued = update.state is TaskState.PENDING and not update.attempt
        least = max(frames.attempt_number(update.attempt) if update.attempt else 0, self._attempts.get(update.task, 0))
        self._attempts[update.task] = least
        worker = self._dispatcher.workers.get(update.task)
        return (worker is not None and worker.attempt < least) or (is_queued and not self._reception.has(update.task))

    def _break(self, reason: str) -> None:
        if not self.broken:
            self.broken = BrokenExecutor(reason)
            log.error("%s", reason)
            for call in list(self._dispatcher.calls.values()):
                if call.future.set_running_or_notify_cancel():
                    call.future.set_exception(self.broken)
            self._dispatcher.calls.clear()

    # Workers of an earlier process.

    async def _reunite(self, record: Record) -> None:
        """Pauses dispatching until each recorded worker has reported its calls."""
        self._missing = record.workers()
        self._tasks.update(self._missing)
        self._missing_until = time.monotonic() + _REJOIN_SECONDS_MAX
        self._dispatcher.held = bool(self._missing)
        if self._missing:
            await self._framework.reconcile(self._missing)

    def _resume_when_complete(self) -> None:
        if self._dispatcher.held and not self._missing:
            self._dispatcher.held = False
            self._dispatcher.dispatch(time.monotonic())

    def _give_up_missing(self) -> None:
        if self._missing and time.monotonic() > self._missing_until:
            log.warning("earlier workers did not reconnect tasks=%s", ",".join(sorted(self._missing)))
            self._spawn(self._kill_tasks(list(self._missing)))
            self._missing.clear()
            self._resume_when_complete()

    # Connections.

    def _is_expected(self, hello: frames.Hello) -> bool:
        return hello.task in self._tasks and hello.attempt >= self._attempts.get(hello.task, 0)

    def _note_joined(self, task: str) -> None:
        self._silent.discard(task)
        self._missing.discard(task)
        self._failed_starts = 0
        self._resume_when_complete()

    def _note_parted(self, task: str) -> None:
        # With `patience`, the worker keeps its calls, because it either reconnects or an update reports its end.
        if not self._settings.patience:
            self._dispatcher.lose(task, time.monotonic())

    # Background work.

    async def _tick(self) -> None:
        while True:
            await asyncio.sleep(_TICK_SECONDS)
            now = time.monotonic()
            self._dispatcher.tick(now)
            self._give_up_missing()
            for worker in self._dispatcher.workers.values():
                if worker.is_idle and now - worker.heard > self._settings.idle_timeout:
                    worker.leaving = True
                    worker.send(frames.Leave())
            self._stirred.set()

    def _spawn(self, work: Coroutine[Any, Any, None]) -> None:
        task = asyncio.create_task(self._guard(work))
        self._background.add(task)
        task.add_done_callback(self._background.discard)

    async def _guard(self, work: Coroutine[Any, Any, None]) -> None:
        try:
            await work
        except ReeveError as error:
            self._break(str(error))
        except Exception as error:
            log.exception("pool failed")
            self._break(f"the pool failed: {error!r}")


def _describe(update: Update) -> str:
    cause = str(update.reason)
    if update.signal is not None:
        cause += f" (signal {update.signal})"
    elif update.exit_code is not None:
        cause += f" (exit code {update.exit_code})"
    return f"{update.task} ended with {cause} on node {update.node or '?'}"
