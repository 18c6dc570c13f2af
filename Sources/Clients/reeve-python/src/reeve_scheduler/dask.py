"""Dask on offers. It needs the extra `dask`."""

import asyncio
import base64
import logging
import math
import os
from collections.abc import Collection, Mapping
from typing import Any, NoReturn, Unpack

import cloudpickle
import dask
import distributed
from dask.utils import parse_bytes, parse_timedelta
from distributed import SchedulerPlugin, Security, SpecCluster, Status
from distributed.comm import Comm
from distributed.deploy import ProcessInterface
from distributed.exceptions import WorkerStartTimeoutError
from distributed.utils import NoOpAwaitable
from tornado.ioloop import PeriodicCallback

from .framework import FinalState
from .workers import tls
from .workers.dask_worker import tolerate_busy_peer
from .workers.group import Worker, WorkerGroup, check_count, final_state
from .workers.template import Program, WorkerSettings, module_path

log = logging.getLogger("reeve")

# All workers must hash alike. A nanny uses this seed, even if the caller has another one.
_HASH_SEED = 6640
_POLL_SECONDS = 0.5
# A worker that has left the scheduler gets this time to exit. An earlier kill would hide the cause of its end.
_EXIT_SECONDS_MAX = 10


class ReeveCluster(SpecCluster):  # type: ignore[misc]
    """A Dask cluster with its scheduler in this process, and its workers on Reeve.

        with ReeveCluster(cpus=2, memory="4GiB") as cluster, Client(cluster) as client:
            cluster.adapt(maximum=50)

    Args:
        n_workers: The number of workers to request at once. The constructor doesn't wait for them.
        scheduler_options: Arguments of `distributed.Scheduler`. Set `dashboard_address` to get the dashboard.
        worker_options: Arguments of `distributed.Worker`. By default, it has one thread per CPU.
        security: Dask's credentials (default: mutual TLS with a new key).
        asynchronous, loop, silence_logs: As in `distributed.LocalCluster`.
        settings: The size and the environment of each worker. See `WorkerSettings`.

    `workers` has a `ReeveWorker` for the name of each connected worker.

    Raises `ReeveError` if the workers fit on no node. If they can't start, futures and `wait_for_workers` raise it.
    """

    def __init__(
        self,
        n_workers: int = 0,
        *,
        scheduler_options: Mapping[str, Any] | None = None,
        worker_options: Mapping[str, Any] | None = None,
        security: Security | None = None,
        asynchronous: bool = False,
        loop: Any = None,
        silence_logs: int = logging.WARNING,
        **settings: Unpack[WorkerSettings],
    ) -> None:
        self._group = WorkerGroup(
            "dask",
            settings,
            on_retire=self._move_data,
            on_end=self._remove_worker,
            on_failure=lambda error: log.error("%s", error),
        )
        self._group.scale(n_workers)
        self._module_path = module_path(settings)
        self._final_state: FinalState = "completed"
        security = _new_security() if security in (None, True) else security or Security()
        shape = self._group.shape
        worker = {"nthreads": max(1, shape.cpu_millis // 1_000), "memory_limit": shape.memory, "security": security}
        worker |= {"resources": {"GPU": shape.gpus}} if shape.gpus else {}
        scheduler = {"host": self._group.host, "port": 0, "security": security}
        super().__init__(
            scheduler={"cls": Scheduler, "options": {**scheduler, **(scheduler_options or {})}},
            worker={"options": {**worker, **(worker_options or {})}},
            security=security,
            asynchronous=asynchronous,
            loop=loop,
            silence_logs=silence_logs,
            name=settings.get("name") or self._group.id,
        )
        # Otherwise `repr` shows the name twice.
        self._name = type(self).__name__

    @property
    def job_id(self) -> str:
        """The job with the workers, for `reeve ps` and `reeve logs`."""
        return self._group.framework.job_id

    def scale(self, n: int = 0, memory: int | str | None = None, cores: int | None = None) -> Any:
        """Requests `n` workers, or enough for a total of `memory` or `cores`. Surplus workers hand over their data."""
        check_count(n)
        if memory is not None:
            n = max(n, math.ceil(parse_bytes(memory) / self._memory_per_worker()))
        if cores is not None:
            n = max(n, math.ceil(cores / self._threads_per_worker()))
        self.loop.add_callback(self._resize, n)
        return NoOpAwaitable() if self.asynchronous else None

    scale_up = scale

    async def scale_down(self, workers: Collection[str]) -> None:
        """Retires the workers with these names, without replacements."""
        self._group.retire(workers)
        self._resize(max(0, self._group.target - len(workers)))

    @property
    def plan(self) -> set[str]:
        """The names of the requested workers. Those that wait for an offer have a provisional name."""
        names = {worker.id for worker in self._group.staying()}
        return names | {f"pending-{index}" for index in range(self._group.target - len(names))}

    requested = plan

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        self._final_state = final_state(error)
        super().__exit__(kind, error, traceback)

    async def __aexit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        self._final_state = final_state(error)
        await super().__aexit__(kind, error, traceback)

    # Methods that Dask calls.

    async def _start(self) -> None:
        self.periodic_callbacks["reeve"] = PeriodicCallback(self._fail_stranded_tasks, _POLL_SECONDS * 1_000)
        await super()._start()
        self.scheduler.add_plugin(_Membership(self._group, self.workers))
        try:
            await self._group.start(self._program())
        except BaseException:
            await self._close()
            raise

    async def _close(self) -> None:
        self._group.scale(0)
        try:
            await super()._close()
        finally:
            await self._group.close("failed" if self._group.error else self._final_state)

    async def _correct_state_internal(self) -> None:
        """Does nothing, because the group starts and stops the workers."""

    async def _wait_for_workers(self, n_workers: int = 0, timeout: float | str | None = None) -> None:
        try:
            async with asyncio.timeout(parse_timedelta(timeout) or None):
                await self._group.wait_ready(n_workers)
                await super()._wait_for_workers(n_workers)
        except TimeoutError:
            raise WorkerStartTimeoutError(len(self.scheduler.running), n_workers, timeout) from None

    def _memory_per_worker(self) -> int:
        if not self._group.shape.memory:
            raise ValueError('to scale by memory, give the workers a size, such as ReeveCluster(memory="4GiB")')
        return self._group.shape.memory

    # Workers.

    def _program(self) -> Program:
        # A nanny would set these. They keep each thread of a worker from starting one thread per CPU.
        nanny = dask.config.get("distributed.nanny")
        env = {"PYTHONHASHSEED": _HASH_SEED, **nanny["pre-spawn-environ"], **nanny["environ"]}
        # As with a nanny, the caller's values take precedence. Each task has its own number of threads for OpenMP.
        env |= dict.fromkeys(self._group.inherited.keys() - {"OMP_NUM_THREADS", "PYTHONHASHSEED"})
        env["REEVE_DASK_PATH"] = os.pathsep.join(self._module_path)
        settings = cloudpickle.dumps((dask.config.config, self.new_spec["options"]))
        return Program(
            ["-m", "reeve_scheduler.workers.dask_worker", self.scheduler.contact_address or self.scheduler.address],
            packages=["distributed"],
            env={name: str(value) for name, value in env.items() if value is not None},
            secrets={"REEVE_DASK_SETTINGS": base64.b64encode(settings).decode()},
        )

    def _resize(self, count: int) -> None:
        if self.status not in (Status.closing, Status.closed):
            self._group.scale(count)
            self._group.retire(self._group.surplus())

    async def _move_data(self, worker: Worker) -> None:
        while address := self.scheduler.aliases.get(worker.id):
            has_recipient = any(each.is_ready for each in self._group.staying())
            if has_recipient or not self.scheduler.workers[address].has_what:
                if await self.scheduler.retire_workers([address], close_workers=True):
                    return
            elif not self._group.target or self._group.error:
                # No replacement is coming.
                return
            await asyncio.sleep(_POLL_SECONDS)

    def _remove_worker(self, worker: Worker, cause: str) -> None:
        if worker.is_ready and not worker.is_leaving and self.status is Status.running:
            log.warning("%s\nhint: see its output with `reeve logs %s/%s`", cause, self.job_id, worker.id)
        # After the loss of a node, the connection still looks open.
        if address := self.scheduler.aliases.get(worker.id):
            self.loop.add_callback(self.scheduler.remove_worker, address, stimulus_id=f"ended-{worker.id}")

    def _fail_stranded_tasks(self) -> None:
        """Fails the tasks that would wait forever, in the way of Dask's `no-workers-timeout`."""
        if not self._group.error or self._group.workers:
            return
        exception, stimulus = cloudpickle.dumps(self._group.error), "workers-failed"
        for task in [*self.scheduler.unrunnable, *self.scheduler.queued]:
            if task.state in ("no-worker", "queued"):
                following = self.scheduler.transition(task.key, "erred", stimulus, exception=exception, cause=task.key)
                self.scheduler.transitions(following, stimulus)


class ReeveWorker(ProcessInterface):  # type: ignore[misc]
    """A connected worker, with its `address` and its `node`. Its `name` is the ID of its task."""

    def __init__(self, group: WorkerGroup, member: Worker, address: str) -> None:
        super().__init__()
        self._group, self.name, self.node = group, member.id, member.node
        self.address = self.worker_address = address
        self.status = Status.running

    def __repr__(self) -> str:
        return f"<ReeveWorker {self.name} on node {self.node}: {self.status.name}>"

    async def close(self) -> None:
        """Waits until the worker has handed over its data and left. It is replaced."""
        self._group.retire([self.name])
        await self.finished()

    def _mark_closed(self) -> None:
        self.status = Status.closed
        self._event_finished.set()


class Scheduler(distributed.Scheduler):  # type: ignore[misc]
    """The scheduler of a `ReeveCluster`. Dask shows the name of this class in IDs and errors."""

    def __init__(self, **options: Any) -> None:
        if options.get("dashboard_address") or options.get("dashboard"):
            super().__init__(**options)
        else:
            # Dask always starts an HTTP server. It has no authentication, and shows logs and call stacks.
            super().__init__(**{**options, "dashboard": False, "dashboard_address": "127.0.0.1:0"})
            self.services.pop("dashboard").stop()
        # Dask's heartbeats need the global locks of both sides. Nodes report the ends of workers without them.
        key, defaults = "distributed.scheduler.worker-ttl", dask.config.merge(*dask.config.defaults)
        if not options.get("worker_ttl") and dask.config.get(key) == dask.config.get(key, config=defaults):
            self.periodic_callbacks.pop("worker-ttl", None)

    async def handle_stream(self, comm: Comm, extra: dict[str, Any] | None = None) -> None:
        """Serves a worker or a client."""
        tolerate_busy_peer(comm)
        await super().handle_stream(comm, extra)

    async def register_nanny_plugin(self, comm: Comm | None, plugin: bytes, name: str, **_: object) -> NoReturn:
        """Raises `NotImplementedError`. Dask itself would report success."""
        raise NotImplementedError(
            f'the plugin "{name}" needs a nanny, but the workers of ReeveCluster have none\n'
            "hint: use a WorkerPlugin, or the settings `env`, `upload` or `image`"
        )


class _Membership(SchedulerPlugin):  # type: ignore[misc]
    """Tells the group and the cluster which workers the scheduler has."""

    def __init__(self, group: WorkerGroup, workers: dict[str, ReeveWorker]) -> None:
        self._group, self._workers = group, workers
        self._ids: dict[str, str] = {}

    def add_worker(self, scheduler: Scheduler, worker: str) -> None:
        if self._group.mark_ready(id := scheduler.workers[worker].name):
            self._ids[worker] = id
            self._workers[id] = ReeveWorker(self._group, self._group.workers[id], worker)

    def remove_worker(self, scheduler: Scheduler, worker: str, **_: object) -> None:
        if id := self._ids.pop(worker, ""):
            self._workers.pop(id)._mark_closed()
            asyncio.get_running_loop().call_later(_EXIT_SECONDS_MAX, self._group.kill, [id])

    async def close(self) -> None:
        while self._ids:
            self._workers.pop(self._ids.popitem()[1])._mark_closed()


def _new_security() -> Security:
    credential = tls.new_credential()
    names = [f"tls_{role}_{part}" for role in ("client", "scheduler", "worker") for part in ("cert", "key")]
    return Security(require_encryption=True, tls_ca_file=credential, **dict.fromkeys(names, credential))
