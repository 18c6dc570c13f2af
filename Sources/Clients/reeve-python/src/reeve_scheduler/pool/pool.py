"""Adapts the number of workers to the calls, and reports the progress."""

import asyncio
import contextvars
import logging
import math
import sys
import time
from collections.abc import Sequence
from concurrent.futures import Future
from concurrent.futures.process import BrokenProcessPool
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from typing import Any

from ..errors import ReeveError
from ..framework import FinalState
from ..workers import group, tls
from ..workers.template import Program, WorkerSettings
from . import frames
from .calls import Call
from .dispatcher import Dispatcher, Worker
from .reception import Reception
from .record import Record, are_current

_TICK_SECONDS = 0.1
_PROGRESS_SECONDS = 1.0
# A worker without a connection is killed after this time. Until then it can reconnect, or its node can report its end.
_ABSENCE_SECONDS_MAX = 30
# The time for an idle worker to run its exit handlers.
_LEAVE_SECONDS_MAX = 15
# The time for the master to learn that a worker has exited. After it, the tear-down cancels the task.
_END_REPORT_SECONDS_MAX = 2


@dataclass(frozen=True)
class Options:
    """The settings of the pool itself. `ReeveExecutor` describes them."""

    max_workers: int
    max_tasks_per_child: int | None
    idle_timeout: float
    losses_max: int
    port: int
    patience: float
    """The seconds for which workers try to reconnect to the executor."""


class Pool:
    """A pool of workers. Call all methods except the constructor in one event loop."""

    def __init__(
        self, options: Options, settings: WorkerSettings, welcome: frames.Welcome, record: Record | None
    ) -> None:
        self.broken = ""
        """The reason why the pool can't run calls any more. Empty: the pool works."""
        self._options = options
        self._record = record
        self._dispatcher = Dispatcher(options.losses_max, options.max_tasks_per_child)
        self._reception = Reception(welcome, self._handle_frame, self._handle_disconnection)
        self._group = group.WorkerGroup(
            "executor",
            settings,
            on_launch=record.add_workers if record else lambda _: None,
            on_retire=self._let_finish,
            on_end=self._handle_end,
            on_failure=lambda error: self.abort(str(error), "failed"),
        )
        # For each worker without a connection, the time when that began or it was last killed.
        self._absent: dict[str, float] = {}
        # The workers of an earlier process that haven't reconnected yet.
        self._adopted = record.workers() if record else set()
        self._last_tick = time.monotonic()
        # The user's calls by the fields of the progress, without the cancelled ones.
        self._counts = {"total": 0, "completed": 0, "failed": 0}
        self._state: FinalState = "completed"
        self._is_stopping = False
        self._changed = asyncio.Event()
        # Jupyter finds the cell for an output in the context variables.
        self._submitter = contextvars.copy_context()

    async def start(self) -> None:
        """Connects to the cluster. Raises `ReeveError` if that fails."""
        record = self._record
        credential = record.credential() if record else tls.new_credential()
        self._absent = dict.fromkeys(self._adopted, time.monotonic())
        self._dispatcher.held = bool(self._absent)
        try:
            address = [self._group.host, str(await self._listen(credential))]
            program = Program(
                ["-P", "-m", "reeve_scheduler.pool.worker", *address, str(self._options.patience)],
                packages=["cloudpickle"],
                secrets={"REEVE_POOL_CREDENTIAL": credential},
            )
            await self._group.start(program, adopt=list(self._absent))
        except BaseException:
            self._state = "failed"
            await self._close()
            raise
        if record and not self._group.framework.resumed:
            record.forget_failures()

    async def serve(self) -> None:
        """Runs until the pool breaks, or until all calls have ended after `stop`. Then removes the framework."""
        reporting = asyncio.create_task(self._report_regularly())
        try:
            while not self.broken and not self._is_finished():
                self._tick(time.monotonic())
                with suppress(TimeoutError):
                    async with asyncio.timeout(_TICK_SECONDS):
                        await self._changed.wait()
                self._changed.clear()
        except Exception as error:
            self.abort(f"the executor failed: {error!r}", "failed")
        finally:
            reporting.cancel()
            # The report is sent first. If no master answers, the time limit of the tear-down ends it, too.
            await asyncio.gather(self._report(self._progress()), self._close())

    def enqueue(self, calls: Sequence[Call]) -> None:
        """Queues calls. Calls with a recorded result complete at once."""
        self._submitter = contextvars.copy_context()
        fresh = []
        for call in calls:
            self._counts["total"] += call.count
            # A reference to the call would keep its arguments as long as its future.
            call.future.add_done_callback(partial(self._count_end, asyncio.get_running_loop(), call.key, call.count))
            if self.broken:
                call.fail(BrokenProcessPool(self.broken))
            elif self._record and (result := self._record.result(call.key)):
                call.settle(result)
            else:
                fresh.append(call)
        self._dispatcher.add(fresh, time.monotonic())
        self._scale()

    def stop(self, cancel: bool) -> None:
        """Ends `serve` after the last call. `cancel` cancels the calls that haven't started."""
        for call in self._dispatcher.calls.values() if cancel else ():
            call.future.cancel()
        self._is_stopping = True
        self._changed.set()

    def abort(self, reason: str, state: FinalState) -> None:
        """Fails all calls, and ends `serve` at once. The job ends in `state`, unless a call has failed before."""
        if not self.broken:
            self.broken = reason
            self._state = "failed" if self._counts["failed"] else state
            self._dispatcher.fail_all(BrokenProcessPool(reason))
            self._changed.set()

    async def _listen(self, credential: str) -> int:
        host, record, port = self._group.host, self._record, 0
        if record and not self._options.port:
            # If the recorded port is taken, the earlier workers can't reconnect, and are killed later.
            with suppress(ReeveError):
                port = await self._reception.open(host, int(record.name("port", "0")), credential)
        port = port or await self._reception.open(host, self._options.port, credential)
        if record:
            record.set_name("port", str(port))
        return port

    def _is_finished(self) -> bool:
        if not self._is_stopping or self._dispatcher.calls:
            return False
        latest = time.monotonic() - _END_REPORT_SECONDS_MAX
        return all(self._absent.get(task, math.inf) < latest for task in self._dispatcher.workers)

    async def _close(self) -> None:
        self._reception.close()
        await self._group.close(self._state)
        if self._record and self._group.is_torn_down:
            self._record.forget()

    # Progress.

    def _count_end(self, loop: asyncio.AbstractEventLoop, key: bytes, count: int, future: Future[Any]) -> None:
        if future.cancelled():
            # Any thread can cancel.
            with suppress(RuntimeError):
                loop.call_soon_threadsafe(self._revoke, key, count)
        elif future.exception() is None:
            self._counts["completed"] += count
        else:
            self._counts["failed"] += count
            if not self.broken:
                self._state = "failed"

    def _revoke(self, key: bytes, count: int) -> None:
        self._counts["total"] -= count
        self._dispatcher.revoke(key)

    def _progress(self) -> dict[str, int]:
        running = sum(call.count for call in self._dispatcher.running_calls() if not call.future.done())
        return {"running": running, **self._counts}

    async def _report_regularly(self) -> None:
        reported = self._progress()
        while True:
            await asyncio.sleep(_PROGRESS_SECONDS)
            if (progress := self._progress()) != reported:
                await self._report(reported := progress)

    async def _report(self, progress: dict[str, int]) -> None:
        # The group reports the end of the session.
        with suppress(ReeveError):
            await self._group.framework.set_progress("calls", **progress)

    # Workers as tasks.

    def _tick(self, now: float) -> None:
        self._dispatcher.tick(now)
        self._scale()
        if now - self._last_tick > _ABSENCE_SECONDS_MAX / 2:
            # This interpreter was busy, so no worker could reconnect.
            self._absent = dict.fromkeys(self._absent, now)
        self._last_tick = now
        for task, since in self._absent.items():
            if now - since > _ABSENCE_SECONDS_MAX:
                self._absent[task] = now
                self._group.kill([task])
        is_done = self._is_stopping and not self._dispatcher.calls
        for worker in self._dispatcher.workers.values():
            if is_done or (worker.is_idle and now - worker.heard > self._options.idle_timeout):
                self._group.retire([worker.task])

    def _scale(self) -> None:
        # The group doesn't count leaving workers, but they count towards `max_workers` while they have a call.
        finishing = sum(each.is_leaving and self._is_busy(each.id) for each in self._group.workers.values())
        self._group.scale(max(0, min(self._options.max_workers, len(self._dispatcher.calls)) - finishing))

    def _is_busy(self, task: str) -> bool:
        return task in self._dispatcher.workers and bool(self._dispatcher.workers[task].calls)

    async def _let_finish(self, member: group.Worker) -> None:
        self._scale()
        while worker := self._dispatcher.workers.get(member.id):
            self._dispatcher.drain(worker)
            if not worker.calls:
                worker.send(frames.Leave())
                await asyncio.sleep(_LEAVE_SECONDS_MAX)
                return self._handle_disconnection(worker)
            await asyncio.sleep(_TICK_SECONDS)

    def _handle_end(self, member: group.Worker, cause: str) -> None:
        if self._record:
            self._record.remove_workers([member.id])
        # If the cluster has taken the worker away, its call isn't to blame.
        if count := self._dispatcher.lose(member.id, cause if member.deadline is None else None, time.monotonic()):
            group.log.warning("calls run again count=%d cause=%r", count, cause)
        self._end_absence(member.id)
        self._scale()

    def _end_absence(self, task: str) -> None:
        self._absent.pop(task, None)
        if self._dispatcher.held and not self._absent:
            self._dispatcher.held = False
            self._dispatcher.dispatch(time.monotonic())
        self._changed.set()

    # Workers as connections.

    def _handle_frame(self, worker: Worker, frame: frames.Frame) -> None:
        now = time.monotonic()
        match frame:
            case frames.Output(descriptor, text):
                # A closed stream or a broken pipe must not end the connection.
                with suppress(OSError, ValueError):
                    self._submitter.run(
                        print, text, end="", file=sys.stdout if descriptor == 1 else sys.stderr, flush=True
                    )
            case frames.Log(attributes):
                # Neither must a handler that fails.
                with suppress(Exception):
                    self._submitter.run(logging.root.callHandlers, logging.makeLogRecord(attributes))
            case frames.Hello() if frame.task in self._adopted and not are_current(frame.sources):
                self._group.kill([frame.task])
                raise ConnectionAbortedError("the worker has read files that were edited before the restart")
            case frames.Hello() if self._group.mark_ready(frame.task):
                worker.task = frame.task
                self._adopted.discard(worker.task)
                self._keep(worker, frame)
                self._dispatcher.join(worker, frame, now)
                self._end_absence(worker.task)
            case _ if self._dispatcher.workers.get(worker.task) is not worker:
                raise ConnectionAbortedError("the worker's task has ended")
            case frames.Results(results):
                self._keep(worker, frame)
                self._dispatcher.results(worker, results, now)
            case frames.GivenBack(keys):
                self._dispatcher.given_back(worker, keys, now)
        if self._dispatcher.is_spent(worker):
            self._scale()
            self._group.retire([worker.task])

    def _keep(self, worker: Worker, frame: frames.Hello | frames.Results) -> None:
        if self._record:
            self._record.add_sources(frame.sources)
            self._record.add_results(frame.results)
            if frame.results:
                worker.send(frames.Kept([result.key for result in frame.results]))

    def _handle_disconnection(self, worker: Worker) -> None:
        # The worker keeps its calls, because only its node knows the cause.
        if self._dispatcher.workers.get(worker.task) is worker:
            worker.leaving = True
            self._absent[worker.task] = time.monotonic()
            self._changed.set()
