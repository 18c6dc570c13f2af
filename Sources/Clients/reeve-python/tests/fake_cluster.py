"""A minimal fake master for executors. It offers the demanded slices, and runs tasks as local processes."""

import asyncio
import os
import signal
import tempfile
import threading
from collections.abc import AsyncIterator, Iterable, Iterator, Sequence
from contextlib import contextmanager, suppress
from typing import Any

import grpc
from certificates import server_credentials
from fake_master import add_session_service, cluster_at, task_update

from reeve_scheduler import Cluster, TaskState
from reeve_scheduler._api import framework_service_pb2 as pb
from reeve_scheduler._api import job_pb2


class FakeCluster:
    """Runs up to `slots` tasks for one framework at a time. It keeps the tasks while the framework is disconnected."""

    def __init__(self, slots: int) -> None:
        self.loop = asyncio.new_event_loop()
        self.slots = slots
        self.processes: dict[str, asyncio.subprocess.Process] = {}
        self.launched: list[str] = []
        self.most = 0
        self.torn_down = False
        self.framework = ""
        self.gone: set[str] = set()
        self._ended: dict[str, pb.TaskUpdate] = {}
        self._wanted: pb.Demand | None = None
        self._offered: dict[int, int] = {}
        self._context: Any = None
        self._specs: dict[str, job_pb2.TaskSpec] = {}
        self._cut_off: list[asyncio.subprocess.Process] = []
        self._watches: set[asyncio.Future[None]] = set()
        self._writing = asyncio.Lock()
        self._ids = iter(range(1, 1 << 30))

    def kill(self, task: str, with_signal: int = signal.SIGKILL) -> None:
        """Sends a signal to a task's process, to simulate a fault on its node."""
        os.kill(self.processes[task].pid, with_signal)

    def cut_off(self, task: str) -> None:
        """Simulates a lost node. The task starts again, while its old process is suspended with its connection open."""
        asyncio.run_coroutine_threadsafe(self._place_again(task), self.loop).result()

    async def _place_again(self, task: str) -> None:
        lost = self.processes[task]
        lost.send_signal(signal.SIGSTOP)
        self._cut_off.append(lost)
        for attempt in ("", "1.2"):
            await self._say(updates={"updates": [task_update(0, task, TaskState.PENDING, attempt_id=attempt)]})
        await self._start(task, attempt=2)

    async def handle(self, requests: AsyncIterator[pb.OpenSessionRequest], context: Any) -> None:
        self._context = context
        async for message in requests:
            match message.WhichOneof("request"):
                case "subscribe":
                    if message.subscribe.framework_id in self.gone:
                        await context.abort(grpc.StatusCode.ABORTED, "it was removed")
                    self.framework = message.subscribe.framework_id
                    await self._say(subscribed=pb.Subscribed(framework_id=self.framework))
                case "set_demand":
                    self._wanted = next(iter(message.set_demand.demands), None)
                case "decline":
                    self._take_back(message.decline.offer_ids)
                    self._wanted = None
                case "accept":
                    self._take_back(message.accept.offer_ids)
                    await self._launch(message.accept.tasks)
                case "kill":
                    for task in message.kill.task_ids:
                        if task in self.processes:
                            self.kill(task, signal.SIGTERM)
                case "reconcile":
                    for task in message.reconcile.task_ids:
                        await self._tell(task)
                case "tear_down":
                    self.torn_down = True
                    self.gone.add(self.framework)
                    await self.end()
                case "heartbeat":
                    await self._say(heartbeat={})
            if message.serial:
                await self._say(reply=pb.SessionReply(serial=message.serial))
            await self._offer()

    async def end(self) -> None:
        processes = [*self.processes.values(), *self._cut_off]
        for process in processes:
            with suppress(ProcessLookupError):
                process.kill()
        await asyncio.gather(*(process.wait() for process in processes))

    async def _say(self, **message: Any) -> None:
        # The framework may have disconnected. The lock is needed because a stream allows one write at a time.
        with suppress(grpc.aio.UsageError):
            async with self._writing:
                await self._context.write(pb.OpenSessionResponse(**message))

    def _take_back(self, offers: Iterable[int]) -> None:
        for offer in offers:
            del self._offered[offer]

    async def _offer(self) -> None:
        if not self._wanted:
            return
        offered = sum(self._offered.values())
        count = min(self.slots - len(self.processes), self._wanted.count) - offered
        if count > 0:
            id = next(self._ids)
            self._offered[id] = count
            size = self._wanted.resources
            offer = pb.Offer(offer_id=id, resources=size, count=count, rack="main", ttl={"seconds": 60})
            await self._say(offers=pb.Offers(offers=[offer]))

    async def _launch(self, tasks: Sequence[job_pb2.TaskSpec]) -> None:
        if self._wanted:
            self._wanted.count -= min(self._wanted.count, len(tasks))
        for task in tasks:
            self._specs[task.task_id] = task
            await self._start(task.task_id, attempt=1)

    async def _start(self, name: str, attempt: int) -> None:
        spec = self._specs[name]
        process = await asyncio.create_subprocess_exec(
            *spec.command,
            env={"PATH": os.environ["PATH"], "REEVE_TASK_ID": name, "REEVE_ATTEMPT": f"1.{attempt}", **spec.env},
            cwd=tempfile.gettempdir(),
        )
        self.processes[name] = process
        self.launched.append(name)
        self.most = max(self.most, len(self.processes))
        self._watches.add(asyncio.ensure_future(self._await_end(name, process)))

    async def _await_end(self, name: str, process: asyncio.subprocess.Process) -> None:
        status = await process.wait()
        if self.processes.get(name) is not process:
            return
        del self.processes[name]
        result = {"signal": -status} if status < 0 else {"exit_code": status}
        self._ended[name] = task_update(0, name, TaskState.FAILED if status else TaskState.COMPLETED, **result)
        await self._tell(name)
        await self._offer()

    async def _tell(self, task: str) -> None:
        running = task_update(0, task, TaskState.RUNNING if task in self.processes else None)
        await self._say(updates={"updates": [self._ended.get(task, running)]})


@contextmanager
def fake_cluster(slots: int) -> Iterator[tuple[FakeCluster, Cluster]]:
    """Runs a `FakeCluster` on a free port, in a separate thread."""
    fake = FakeCluster(slots)
    started: asyncio.Future[int] = asyncio.Future(loop=fake.loop)
    stopping = asyncio.Event()
    ready = threading.Event()

    async def serve() -> None:
        server = grpc.aio.server()
        add_session_service(server, fake.handle)
        started.set_result(server.add_secure_port("127.0.0.1:0", server_credentials()))
        await server.start()
        ready.set()
        await stopping.wait()
        await fake.end()
        await server.stop(0)

    thread = threading.Thread(target=fake.loop.run_until_complete, args=[serve()])
    thread.start()
    ready.wait()
    try:
        yield fake, cluster_at(started.result())
    finally:
        fake.loop.call_soon_threadsafe(stopping.set)
        thread.join()
        fake.loop.close()
