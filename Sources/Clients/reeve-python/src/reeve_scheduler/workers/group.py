"""Keeps a number of workers running, as the tasks of one framework."""

import asyncio
import itertools
import logging
import re
import secrets
import time
from collections import Counter
from collections.abc import Awaitable, Callable, Coroutine, Iterable, Sequence
from contextlib import AsyncExitStack, suppress
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any

from .. import quantity
from ..client.status import TaskState
from ..cluster import Cluster
from ..errors import ReeveError, SessionEnded
from ..framework import FinalState, Framework
from ..model import Constraint, Offer, Update
from ..pool import inheritance
from . import launcher
from .causes import describe_end, last_output
from .limits import LimitWait, is_temporary
from .template import Program, Template, WorkerSettings, checked, local_host

log = logging.getLogger("reeve")

# If this many workers in a row end before they are ready, their node is avoided.
_FAILED_STARTS_MAX = 3
# If that happens to a worker on each of this many nodes, more tries wouldn't help.
_FAILED_NODES_MAX = 3
# The pause before a message is repeated.
_RETRY_SECONDS = 2
# After this many pauses, a message is repeated only once in as many. It would fill the disk during a long initializer.
_EAGER_PAUSES = 10
# This outlasts the election of a leader.
_TEAR_DOWN_SECONDS_MAX = 20
# Workers retire this long before a maintenance window, so that they can hand over their work.
_MAINTENANCE_LEAD_SECONDS = 120
_POLL_SECONDS = 0.02
# The most tasks that a job can have.
_WORKERS_MAX = 10_000_000
# Users pass `cpus`, not `set_demand.demands[0].resources.cpus`.
_REQUEST_PATH = re.compile(r"^[\w.]+\[\d+\]\.?(resources\.?)?|^subscribe\.(framework_|display_)?|_bytes$")


@dataclass(eq=False)
class Worker:
    """One attempt of a task. A replacement has a new ID."""

    id: str
    node: str = ""
    """Empty: it isn't known yet."""
    is_ready: bool = False
    is_leaving: bool = False
    deadline: float | None = None
    """The time at which the cluster stops it, on the clock of `time.monotonic`. `None`: none is announced."""
    _attempt: str = ""
    """The attempt that gets the secrets. Empty: none has been seen running."""
    _background: list[asyncio.Task[None]] = field(default_factory=list, repr=False)


class WorkerGroup:
    """Starts workers on offers, replaces those that end, and retires those of an inverse offer.

    Call all methods in one event loop. The callbacks run there, too.

    Args:
        kind: The default name of the framework, such as "dask".
        on_launch: Gets the IDs of workers before they are launched.
        on_retire: Moves the work off a ready worker, which is then killed. It is cancelled if the worker ends first.
        on_end: Gets each worker that ends before `close`, and a sentence with the cause.
        on_failure: Gets `error`, once.

    Raises `ReeveError` for an invalid setting or if no cluster is found, and `TypeError` for an unknown setting.
    """

    def __init__(
        self,
        kind: str,
        settings: WorkerSettings,
        *,
        on_launch: Callable[[Sequence[str]], None] = lambda _: None,
        on_retire: Callable[[Worker], Awaitable[None]] | None = None,
        on_end: Callable[[Worker, str], None] = lambda *_: None,
        on_failure: Callable[[ReeveError], None] = lambda _: None,
    ) -> None:
        given = checked(settings)
        cluster = given.pop("cluster", None)
        self._cluster = cluster if isinstance(cluster, Cluster) else Cluster.find(name=cluster)
        self.id: str = given.pop("id", "") or f"{kind}-{secrets.token_hex(4)}"
        self.host: str = given.pop("host", "") or local_host(self._cluster)
        """The address at which workers reach this machine."""
        name, role, failover = given.pop("name", kind), given.pop("role", ""), given.pop("failover", "30s")
        self._new_framework = partial(Framework, name=name, role=role, failover=failover, cluster=self._cluster)
        self.framework = self._new_framework(self.id)
        self._start_seconds = quantity.micros(given.pop("start_timeout", "2m"), "start_timeout") / 1e6
        self.inherited = inheritance.variables(given)
        """The variables of this process that workers get, unless their tasks have others."""
        self._template = Template(self._cluster, given)
        self.python = self._template.python
        """The interpreter on the nodes."""
        self.shape = self._template.demand.shape
        """The size of each worker. Memory 0: no limit."""
        self.workers: dict[str, Worker] = {}
        """The workers that were launched and haven't ended, the oldest first."""
        self.target = 0
        self.error: ReeveError | None = None
        """The reason why no more workers start."""
        self.is_torn_down = False
        """Whether the master has confirmed `close`."""
        self._on_launch, self._on_retire, self._on_end, self._on_failure = on_launch, on_retire, on_end, on_failure
        # An earlier process may have had tasks in the same framework.
        self._ids = map(f"worker-{secrets.token_hex(3)}-{{}}".format, itertools.count())
        self._demanded = 0
        self._demand_changed = asyncio.Event()
        # By node, since a worker last became ready.
        self._failed_starts: Counter[str] = Counter()
        # For each node, its last worker and the cause of its end.
        self._avoided: dict[str, tuple[Worker, str]] = {}
        self._is_closed = False
        self._background: set[asyncio.Task[None]] = set()
        self._session = AsyncExitStack()

    async def start(self, program: Program, adopt: Iterable[str] = ()) -> None:
        """Subscribes. `adopt` names the workers of an earlier process. Raises `ReeveError` if workers fit on no node."""
        self._program, self._secret_lines = program, launcher.encode(self.inherited, dict(program.secrets))
        self.workers.update((id, Worker(id)) for id in adopt)
        try:
            await self._subscribe()
            self._launch_wait = self._new_wait()
            await self._new_wait().repeat(lambda: self.framework.demand([self._template.demand]))
            if self.workers:
                await self.framework.reconcile(self.workers)
        except BaseException as error:
            await self.close(final_state(error))
            raise _with_setting(error) if isinstance(error, ReeveError) else error from None
        for follow in (self._follow_target, self._follow_offers, self._follow_updates, self._follow_inverse_offers):
            self._spawn(follow())

    async def close(self, state: FinalState = "completed") -> None:
        """Ends the framework and its workers. If no master answers, they end after the fail-over time."""
        if self._is_closed:
            return
        self._is_closed = True
        for task in self._background:
            task.cancel()
        async with self._session:
            await asyncio.gather(*self._background, return_exceptions=True)
            if not self.framework.job_id:
                return
            try:
                await asyncio.wait_for(self.framework.tear_down(state), _TEAR_DOWN_SECONDS_MAX)
                self.is_torn_down = True
            except (ReeveError, TimeoutError) as error:
                log.warning("tear-down failed, workers end after the fail-over time id=%s error=%r", self.id, error)

    def scale(self, count: int) -> None:
        """Sets the number of workers to keep running. It stops none: to shrink, call `retire(surplus())`."""
        check_count(count)
        if count != self.target:
            self.target = count
            self._demand_changed.set()

    def staying(self) -> list[Worker]:
        """Returns the workers that aren't leaving."""
        return [worker for worker in self.workers.values() if not worker.is_leaving]

    def surplus(self) -> list[str]:
        """Returns the workers beyond the target. It prefers those that aren't ready, and then the newest."""
        return [worker.id for worker in sorted(self.staying(), key=lambda each: not each.is_ready)[self.target :]]

    def mark_ready(self, id: str) -> bool:
        """Records that a worker has connected. `False`: it is unknown or has ended, so reject it."""
        if (worker := self.workers.get(id)) and not worker.is_ready:
            worker.is_ready = True
            self._failed_starts.clear()
        return worker is not None

    async def wait_ready(self, count: int | None = None) -> None:
        """Waits for `count` ready workers that stay (default: the target). Raises `error`, or `ReeveError` after `close`."""
        while sum(worker.is_ready for worker in self.staying()) < (self.target if count is None else count):
            if self.error or self._is_closed:
                raise self.error or ReeveError("conflict", f'the workers of "{self.id}" were shut down')
            await asyncio.sleep(_POLL_SECONDS)

    def retire(self, ids: Iterable[str]) -> None:
        """Calls `on_retire` for workers, and then kills them. They are replaced unless you lower the target."""
        for id in ids:
            if (worker := self.workers.get(id)) and not worker.is_leaving:
                worker.is_leaving = True
                worker._background.append(self._spawn(self._retire(worker)))
        self._demand_changed.set()

    def kill(self, ids: Iterable[str]) -> None:
        """Like `retire`, but without `on_retire`."""
        for id in ids:
            if worker := self.workers.get(id):
                worker.is_leaving = True
                self._spawn(self._kill(id))
        self._demand_changed.set()

    def _new_wait(self) -> LimitWait:
        return LimitWait(self._cluster, self.framework.job_id)

    async def _subscribe(self) -> None:
        wait = self._new_wait()
        while True:
            try:
                await self._session.enter_async_context(self.framework)
                return
            except ReeveError as error:
                await wait.sleep_after(error)
                self.framework = self._new_framework(self.id)

    # Offers.

    def _missing(self) -> int:
        is_failing = self.error or len(self._failed_starts) >= _FAILED_NODES_MAX
        return 0 if is_failing else max(0, self.target - len(self.staying()))

    async def _follow_target(self) -> None:
        def demand() -> Awaitable[None]:
            self._demanded = count = self._missing()
            wanted = replace(self._template.demand, count=count)
            if self._avoided:
                elsewhere = Constraint("node", list(self._avoided), excluded=True)
                wanted = replace(wanted, constraints=[*wanted.constraints, elsewhere], allow_pending=False)
            return self.framework.demand([wanted] if count else [])

        while await self._demand_changed.wait():
            self._demand_changed.clear()
            if self._missing() != self._demanded:
                try:
                    await self._new_wait().repeat(demand)
                except ReeveError as error:
                    if self._avoided and not isinstance(error, SessionEnded):
                        # No other node fits.
                        await self._raise_failed_start(*self._avoided.popitem()[1])
                    raise

    async def _follow_offers(self) -> None:
        async for offers in self.framework.offers():
            for offer in offers:
                self._spawn(self._answer(offer))

    async def _answer(self, offer: Offer) -> None:
        if not (ids := list(itertools.islice(self._ids, min(offer.count, self._missing())))):
            return await self._decline(offer)
        self.workers.update((id, Worker(id)) for id in ids)
        self._demanded -= len(ids)
        self._on_launch(ids)
        try:
            await self.framework.accept([offer], [self._template.task(id, self._program) for id in ids])
            self._launch_wait = self._new_wait()
        except ReeveError as error:
            self._spawn(self._decline(offer))
            if not is_temporary(error) and not (error.code == "conflict" and "offer" in error.field):
                try:
                    await self._launch_wait.sleep_after(error)
                except ReeveError:
                    self._fail(error)
            # The master's demand still has these slices. This value differs from every new demand.
            self._demanded = -1
            for id in ids:
                self._remove(id, f"wasn't launched: {error.message}")

    async def _decline(self, offer: Offer) -> None:
        with suppress(ReeveError):
            await self.framework.decline([offer])

    async def _follow_inverse_offers(self) -> None:
        async for offer in self.framework.inverse_offers():
            for id in self.workers.keys() & offer.tasks:
                self.workers[id].deadline = offer.deadline
                if offer.reason == "maintenance" and offer.deadline is not None:
                    self.workers[id]._background.append(self._spawn(self._retire_by(offer.deadline, self.workers[id])))
            self.retire(() if offer.rescinded or offer.reason == "maintenance" else offer.tasks)

    async def _retire_by(self, deadline: float, worker: Worker) -> None:
        await asyncio.sleep(deadline - _MAINTENANCE_LEAD_SECONDS - time.monotonic())
        # A new worker has found no better node, and neither would its replacement.
        if worker.deadline == deadline and worker.is_ready:
            self.retire([worker.id])

    async def _retire(self, worker: Worker) -> None:
        try:
            if worker.is_ready and self._on_retire:
                await self._on_retire(worker)
        except Exception:
            log.exception("retirement failed worker=%s", worker.id)
        await self._kill(worker.id)

    async def _kill(self, id: str) -> None:
        await self._new_wait().repeat(lambda: self.framework.kill([id]))

    # Updates.

    async def _follow_updates(self) -> None:
        async for update in self.framework.updates():
            if worker := self.workers.get(update.task):
                self._apply(update, worker)
            # The cluster has requeued this task, or an earlier process has left it.
            if update.task not in self.workers and update.state and not update.ended:
                self._spawn(self._kill(update.task))

    def _apply(self, update: Update, worker: Worker) -> None:
        if not worker._attempt:
            worker.node = update.node
        running_attempt = update.attempt if update.state is TaskState.RUNNING else ""
        if update.ended or update.state is None or worker._attempt not in ("", running_attempt):
            cause = describe_end(update, self.shape.memory, self.python)
            if (
                update.state in (TaskState.COMPLETED, TaskState.FAILED)
                and not worker.is_ready
                and not worker.is_leaving
            ):
                self._count_failed_start(worker, cause)
            self._remove(worker.id, cause)
        elif update.state is TaskState.RUNNING and not worker._attempt:
            worker._attempt = update.attempt
            worker._background.append(self._spawn(self._supervise_start(worker)))

    async def _supervise_start(self, worker: Worker) -> None:
        """Sends the secrets until the worker is ready, because messages can be lost."""
        # Only the pauses count, so that an outage of the master isn't blamed on the worker.
        for pauses in itertools.count():
            if worker.is_ready or worker.is_leaving:
                return
            if pauses * _RETRY_SECONDS >= self._start_seconds:
                break
            try:
                for line in self._secret_lines if pauses < _EAGER_PAUSES or pauses % _EAGER_PAUSES == 0 else ():
                    await self.framework.send(worker.id, f"{worker._attempt} {line}".encode())
            except ReeveError as error:
                if error.code not in ("conflict", "rate-limited", "unavailable"):
                    raise
            await asyncio.sleep(_RETRY_SECONDS)
        cause = f"didn't connect to the host {self.host} within the start_timeout of {self._start_seconds:g}s"
        self._count_failed_start(worker, cause)
        self.kill([worker.id])

    def _remove(self, id: str, cause: str) -> None:
        if worker := self.workers.pop(id, None):
            for task in worker._background:
                task.cancel()
            self._demand_changed.set()
            self._on_end(worker, self._describe(worker, cause))

    def _describe(self, worker: Worker, cause: str) -> str:
        return f"worker {self.framework.job_id}/{worker.id}{worker.node and ' on node '}{worker.node} {cause}"

    # Failures.

    def _count_failed_start(self, worker: Worker, cause: str) -> None:
        self._failed_starts[worker.node] += 1
        count = self._failed_starts[worker.node]
        if count == 1 and len(self._failed_starts) == _FAILED_NODES_MAX:
            self._spawn(self._raise_failed_start(worker, cause))
        elif count == _FAILED_STARTS_MAX:
            log.warning("workers don't start on a node, avoiding it cause=%r", self._describe(worker, cause))
            self._avoided[worker.node] = worker, cause
            self._demanded = -1

    async def _raise_failed_start(self, worker: Worker, cause: str) -> None:
        task = f"{self.framework.job_id}/{worker.id}"
        message = f"workers don't start: {self._describe(worker, cause)}\n{await last_output(self._cluster, task)}"
        raise ReeveError("conflict", message.strip(), hint=f"see all output with `reeve logs {task}`")

    def _fail(self, error: ReeveError) -> None:
        if not self.error:
            self.error = _with_setting(error)
            self._demand_changed.set()
            self._on_failure(self.error)
        if isinstance(error, SessionEnded):
            for id in list(self.workers):
                self._remove(id, "ended with its framework")

    def _spawn(self, work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        task = asyncio.create_task(work)
        self._background.add(task)
        task.add_done_callback(self._collect)
        return task

    def _collect(self, task: asyncio.Task[None]) -> None:
        self._background.remove(task)
        if task.cancelled() or not (error := task.exception()) or self._is_closed:
            return
        if not isinstance(error, ReeveError):
            log.error("worker group failed id=%s", self.id, exc_info=error)
            error = ReeveError("internal", f"cannot manage the workers: {error!r}")
        self._fail(error)


def check_count(count: int) -> None:
    """Raises `ValueError` unless `count` is a possible number of workers."""
    if not 0 <= count <= _WORKERS_MAX or not hasattr(count, "__index__"):
        raise ValueError(f"invalid number of workers {count!r}: use an integer from 0 to {_WORKERS_MAX:,}")


def final_state(error: BaseException | None) -> FinalState:
    """Returns the state of a job whose `with` block has ended with this exception."""
    if error is None or (isinstance(error, SystemExit) and not error.code):
        return "completed"
    return "failed" if isinstance(error, Exception | SystemExit) else "cancelled"


def _with_setting(error: ReeveError) -> ReeveError:
    return type(error)(error.code, error.message, _REQUEST_PATH.sub("", error.field), error.hint)
