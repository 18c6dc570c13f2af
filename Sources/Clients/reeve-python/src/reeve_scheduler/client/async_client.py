"""The client for asyncio."""

import asyncio
import functools
import threading
from collections.abc import AsyncGenerator, Callable, Coroutine, Iterable
from contextlib import aclosing, suppress
from typing import Any, Concatenate, ParamSpec, Self, TypeVar

from ..cluster import Cluster
from .client import Client
from .connection import Cancellation
from .spec import Time

P = ParamSpec("P")
T = TypeVar("T")

# The limit on items that wait for a slow reader.
_BUFFERED_MAX = 1_000


async def _in_thread(produce: Callable[[], Iterable[T]]) -> AsyncGenerator[T, None]:
    """Yields the items of a blocking iterator. Leaving the loop cancels its call.

    It starts a thread of its own, because long waits would exhaust the event loop's pool.
    """
    loop = asyncio.get_running_loop()
    items: asyncio.Queue[tuple[T] | Exception | None] = asyncio.Queue()
    room = threading.Semaphore(_BUFFERED_MAX)
    cancellation = Cancellation()

    def hand_over(item: tuple[T] | Exception | None) -> None:
        # After a cancellation, the loop may be closed.
        with suppress(RuntimeError):
            loop.call_soon_threadsafe(items.put_nowait, item)

    def run() -> None:
        Cancellation.current.set(cancellation)
        try:
            for item in produce():
                room.acquire()
                if cancellation.requested.is_set():
                    break
                hand_over((item,))
            hand_over(None)
        except Exception as error:
            hand_over(error)

    threading.Thread(target=run, name="reeve-client", daemon=True).start()
    try:
        while (item := await items.get()) is not None:
            if isinstance(item, Exception):
                raise item
            room.release()
            yield item[0]
    finally:
        cancellation.cancel()
        room.release()


def _awaitable(
    method: Callable[Concatenate[Client, P], T],
) -> Callable[Concatenate["AsyncClient", P], Coroutine[Any, Any, T]]:
    @functools.wraps(method)
    async def call(self: "AsyncClient", /, *args: P.args, **kwargs: P.kwargs) -> T:
        async with aclosing(_in_thread(lambda: [method(self._client, *args, **kwargs)])) as results:
            return await anext(results)

    return call


def _iterable(
    method: Callable[Concatenate[Client, P], Iterable[T]],
) -> Callable[Concatenate["AsyncClient", P], AsyncGenerator[T, None]]:
    @functools.wraps(method)
    def call(self: "AsyncClient", /, *args: P.args, **kwargs: P.kwargs) -> AsyncGenerator[T, None]:
        return _in_thread(lambda: method(self._client, *args, **kwargs))

    return call


class AsyncClient:
    """`Client` for asyncio, with the same arguments and methods. Use `async for` where `Client` yields, otherwise `await`.

        async with AsyncClient() as client:
            job = await client.submit(["./render", "%{index}"], array=100)
            async for task in client.events(job, state="failed"):
                print(task, await client.logs(task))

    Cancelling a coroutine ends its call, but not the job. Each call in progress uses a thread.
    """

    def __init__(self, cluster: Cluster | str | None = None, *, connect_timeout: Time | None = None) -> None:
        self._client = Client(cluster, connect_timeout=connect_timeout)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    close = _awaitable(Client.close)
    submit = _awaitable(Client.submit)
    run = _awaitable(Client.run)
    submit_graph = _awaitable(Client.submit_graph)
    submit_file = _awaitable(Client.submit_file)
    add_tasks = _awaitable(Client.add_tasks)
    close_job = _awaitable(Client.close_job)
    wait = _awaitable(Client.wait)
    logs = _awaitable(Client.logs)
    raw_logs = _awaitable(Client.raw_logs)
    results = _awaitable(Client.results)
    result_rows = _awaitable(Client.result_rows)
    files = _awaitable(Client.files)
    download = _awaitable(Client.download)
    job = _awaitable(Client.job)
    task = _awaitable(Client.task)
    explain = _awaitable(Client.explain)
    forecast = _awaitable(Client.forecast)
    forecast_new = _awaitable(Client.forecast_new)
    cancel = _awaitable(Client.cancel)
    retry = _awaitable(Client.retry)
    hold = _awaitable(Client.hold)
    release = _awaitable(Client.release)
    requeue = _awaitable(Client.requeue)
    signal = _awaitable(Client.signal)
    drain_nodes = _awaitable(Client.drain_nodes)
    resume_nodes = _awaitable(Client.resume_nodes)
    resize = _awaitable(Client.resize)
    set_priority = _awaitable(Client.set_priority)
    delete = _awaitable(Client.delete)
    set_secret = _awaitable(Client.set_secret)
    secrets = _awaitable(Client.secrets)
    remove_secret = _awaitable(Client.remove_secret)
    channels = _awaitable(Client.channels)
    set_channel = _awaitable(Client.set_channel)
    remove_channel = _awaitable(Client.remove_channel)
    test_channel = _awaitable(Client.test_channel)
    messages = _awaitable(Client.messages)
    set_schedule = _awaitable(Client.set_schedule)
    set_schedule_file = _awaitable(Client.set_schedule_file)
    schedules = _awaitable(Client.schedules)
    schedule = _awaitable(Client.schedule)
    pause_schedule = _awaitable(Client.pause_schedule)
    resume_schedule = _awaitable(Client.resume_schedule)
    run_schedule = _awaitable(Client.run_schedule)
    remove_schedule = _awaitable(Client.remove_schedule)
    watch = _iterable(Client.watch)
    events = _iterable(Client.events)
    follow = _iterable(Client.follow)
    jobs = _iterable(Client.jobs)
    tasks = _iterable(Client.tasks)
    nodes = _iterable(Client.nodes)
    data_sets = _iterable(Client.data_sets)
    data_copies = _iterable(Client.data_copies)
