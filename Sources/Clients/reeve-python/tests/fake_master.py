"""A fake master whose messages are scripted by the test."""

import asyncio
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from typing import Any

import grpc
import pytest
from certificates import authority, server_credentials

from reeve_scheduler import Cluster, Framework, ReeveError, TaskState
from reeve_scheduler._api import framework_service_pb2 as pb

TOKEN = "0123456789abcdef0123456789abcdef"
WAIT = 60.0


def cluster_at(port: int) -> Cluster:
    return Cluster([f"127.0.0.1:{port}"], TOKEN, authority().certificate)


async def connection_error(cluster: Cluster, seconds: float = 0.2) -> ReeveError:
    """Returns the reason why a framework can't connect. It gets more time until its first try fails in time."""
    with pytest.raises(ReeveError) as error:
        await Framework(cluster=cluster, connect_timeout=seconds).__aenter__()
    return await connection_error(cluster, 2 * seconds) if "didn't answer" in str(error.value) else error.value


class MasterStream:
    """The master's end of one stream."""

    def __init__(self, context: Any, metadata: dict[str, str]) -> None:
        self.metadata = metadata
        self._context = context
        self._heard: asyncio.Queue[pb.OpenSessionRequest] = asyncio.Queue()
        self._ended: asyncio.Future[tuple[grpc.StatusCode, str]] = asyncio.get_running_loop().create_future()

    async def expect(self, kind: str) -> pb.OpenSessionRequest:
        """Returns the next message that isn't a heartbeat, and asserts that it is of this kind."""
        async with asyncio.timeout(WAIT):
            while (message := await self._heard.get()).WhichOneof("request") == "heartbeat":
                pass
        assert message.WhichOneof("request") == kind, f"{kind} expected, not {message}"
        return message

    async def acknowledged(self, count: int) -> list[int]:
        """Returns at least `count` acknowledged IDs. They may arrive in several messages."""
        ids: list[int] = []
        while len(ids) < count:
            ids += (await self.expect("acknowledge")).acknowledge.update_ids
        return ids

    async def hears_nothing(self, seconds: float) -> None:
        await asyncio.sleep(seconds)
        while not self._heard.empty():
            assert self._heard.get_nowait().WhichOneof("request") == "heartbeat"

    async def hears_a_heartbeat(self) -> None:
        async with asyncio.timeout(WAIT):
            while (await self._heard.get()).WhichOneof("request") != "heartbeat":
                pass

    async def say(self, **message: Any) -> None:
        await self._context.write(pb.OpenSessionResponse(**message))

    async def subscribe(self, *, resumed: bool = False) -> pb.Subscribe:
        """Waits for the framework's subscription, and confirms it."""
        subscribe = (await self.expect("subscribe")).subscribe
        await self.say(
            subscribed=pb.Subscribed(
                framework_id=subscribe.framework_id, job_id=subscribe.framework_id, resumed=resumed
            )
        )
        return subscribe

    async def reply(
        self,
        to: pb.OpenSessionRequest,
        tasks: int = 0,
        problem: tuple[str, str, str] | None = None,
        used: Sequence[int] = (),
    ) -> None:
        """Replies to a request. `problem` consists of a code, a field and a message."""
        reply = pb.SessionReply(serial=to.serial, count=tasks, used_slices=used)
        if problem:
            reply.error.code, reply.error.field, reply.error.message = problem
        await self.say(reply=reply)

    async def offer(self, *ids: int, count: int = 1) -> None:
        size = {"cpus": 1, "memory_bytes": 64 << 20}
        offers = [pb.Offer(offer_id=id, resources=size, count=count, rack="main", ttl={"seconds": 600}) for id in ids]
        await self.say(offers=pb.Offers(offers=offers))

    async def update(self, *rows: tuple[int, str, TaskState]) -> None:
        """Sends task updates. Each row has the update's ID, the task and its state."""
        await self.say(updates={"updates": [task_update(*row, attempt_id="1.1") for row in rows]})

    def end(self, status: grpc.StatusCode = grpc.StatusCode.UNAVAILABLE, words: str = "over") -> None:
        if not self._ended.done():
            self._ended.set_result((status, words))

    async def run(self, requests: AsyncIterator[pb.OpenSessionRequest]) -> None:
        async def listen() -> None:
            async for message in requests:
                self._heard.put_nowait(message)

        listening = asyncio.create_task(listen())
        ends: list[asyncio.Future[Any]] = [listening, self._ended]
        await asyncio.wait(ends, return_when=asyncio.FIRST_COMPLETED)
        listening.cancel()
        if self._ended.done():
            await self._context.abort(*self._ended.result())


def task_update(id: int, task: str, state: TaskState | None, **fields: Any) -> pb.TaskUpdate:
    name = state.name if state else "UNSPECIFIED"
    return pb.TaskUpdate(update_id=id, task_id=task, state=f"TASK_STATE_{name}", node="node-1", **fields)


class FakeMaster:
    """Accepts streams and passes them to the test."""

    def __init__(self) -> None:
        self._streams: asyncio.Queue[MasterStream] = asyncio.Queue()
        self.cluster = cluster_at(1)
        self.was_called = False

    async def stream(self) -> MasterStream:
        """The next stream that a framework opens."""
        async with asyncio.timeout(WAIT):
            return await self._streams.get()

    async def handle(self, requests: AsyncIterator[pb.OpenSessionRequest], context: Any) -> None:
        self.was_called = True
        stream = MasterStream(context, dict(context.invocation_metadata()))
        self._streams.put_nowait(stream)
        await stream.run(requests)


@asynccontextmanager
async def fake_master(credentials: grpc.ServerCredentials | None = None) -> AsyncIterator[FakeMaster]:
    """Runs a `FakeMaster` on a free port."""
    master = FakeMaster()
    server = grpc.aio.server()
    add_session_service(server, master.handle)
    port = server.add_secure_port("127.0.0.1:0", credentials or server_credentials())
    await server.start()
    master.cluster = cluster_at(port)
    try:
        yield master
    finally:
        await server.stop(0)


def add_session_service(server: Any, handler: Any) -> None:
    method = grpc.stream_stream_rpc_method_handler(
        handler,
        request_deserializer=pb.OpenSessionRequest.FromString,
        response_serializer=pb.OpenSessionResponse.SerializeToString,
    )
    server.add_generic_rpc_handlers(
        (grpc.method_handlers_generic_handler("reeve.api.v1.FrameworkService", {"OpenSession": method}),)
    )
