"""`concurrent.futures` on a cluster."""

import asyncio
import atexit
import hashlib
import itertools
import sys
import threading
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping
from concurrent.futures import Executor, Future
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any, ParamSpec, TypeVar

from . import quantity
from .cluster import Cluster
from .errors import FrameworkGone
from .framework import Framework
from .model import Resources
from .pool import calls, chunk
from .pool.pool import Pool, Settings
from .pool.record import Record, new_identity

P = ParamSpec("P")
T = TypeVar("T")


class ReeveFuture(Future[T]):
    """A future that you can also cancel while its call runs. This kills the worker."""

    # A reference to the call would form a cycle, and keep a large result until the next garbage collection.
    _key: bytes
    _executor: "ReeveExecutor"

    def cancel(self) -> bool:
        """Cancels the call. Returns `False` only if it has already ended."""
        # For the base class, the future is pending until it has a result.
        if not super().cancel():
            return False
        self._executor._revoke(self._key)
        return True

    def running(self) -> bool:
        """Whether the call was sent to a worker."""
        return not self.done() and self._executor._pool.has_begun(self._key)


class ReeveExecutor(Executor):
    """Runs Python functions in worker processes on a Reeve cluster.

        with ReeveExecutor(cpus=1, memory="512MiB", max_workers=64) as pool:
            for result in pool.map(simulate, seeds):
                ...

    Calls and results are pickled. Lambdas, closures and functions of the main program work, too.

    Args:
        max_workers: The limit on workers. Each is a task with `cpus`, `memory` and `disk`.
            If you set `memory`, a worker that uses more is killed. Otherwise it reserves 64 MiB, and has no limit.
        name, role, id: The framework's values in `reeve frameworks`. You can't reuse an ID after `shutdown`.
        state: A directory for results. If your program restarts with it, calls with the same function and
            arguments aren't run again. Failed calls run again after `shutdown`, or once `failover` has passed.
        failover: With `state`, the time for which workers wait for your program to restart.
        idle_timeout: The seconds after which an idle worker exits.
        losses_max: If a worker dies, its call is retried. After this many deaths it fails with `WorkerLost`.
        python: The interpreter of the workers. It and your modules need the same paths on all nodes.
        directory: The working directory of the workers (default: an empty sandbox).
        environment: Additional variables for the workers.
        listen: The address that workers connect to. With several machines, name one that they can reach.
            Use a trusted network, because calls are authenticated but not encrypted.
        cluster: A `Cluster`, or the name of one (default: the one that the command line uses).

    Workers run as the user of the login, and get no token of the cluster. Their environment holds a secret for the socket.
    Operators can read it, and so can other tasks if all tasks run as one user. With it, they can run code in this process.

    Raises `ReeveError` if the cluster isn't found or rejects the executor.
    """

    def __init__(
        self,
        max_workers: int = 16,
        *,
        cpus: float | str = 1,
        memory: int | str | None = None,
        disk: int | str = 0,
        name: str = "",
        role: str = "",
        id: str | None = None,
        state: str | Path | None = None,
        failover: float | str = 60,
        idle_timeout: float = 10,
        losses_max: int = 3,
        python: str = sys.executable,
        directory: str = "",
        environment: Mapping[str, str] | None = None,
        listen: str = "127.0.0.1:0",
        cluster: Cluster | str | None = None,
    ) -> None:
        if max_workers < 1:
            raise ValueError(f"max_workers must be at least 1, not {max_workers}")
        record = Record(Path(state)) if state else None
        settings = Settings(
            shape=Resources(cpus, disk=disk) if memory is None else Resources(cpus, memory, disk),
            limits_memory=memory is not None,
            max_workers=max_workers,
            idle_timeout=idle_timeout,
            losses_max=losses_max,
            python=python,
            directory=directory,
            listen=listen,
            environment=environment or {},
            patience=quantity.micros(failover, "failover") / 1e6 if record else 0,
        )
        self._lock = threading.Lock()
        self._submitted: list[calls.Call] = []
        self._is_shut = False
        # With a state directory, a call's key is a hash of its content. Otherwise it is a serial number.
        self._is_durable = record is not None
        self._count = itertools.count()
        self._occurrences: Counter[bytes] = Counter()
        self._loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=self._run_loop, name="reeve-executor", daemon=True)
        self._thread.start()

        def start() -> Pool:
            known = record.identity(id) if record else id or new_identity()
            framework = Framework(known, name=name or "executor", role=role, failover=failover, cluster=cluster)
            pool = Pool(settings, framework, record)
            asyncio.run_coroutine_threadsafe(pool.start(), self._loop).result()
            return pool

        try:
            try:
                self._pool = start()
            except FrameworkGone:
                if not record or id:
                    raise
                # The fail-over time has passed. The workers are gone, but the results remain.
                record.forget()
                self._pool = start()
        except BaseException:
            self._loop.call_soon_threadsafe(self._loop.stop)
            self._thread.join()
            if record:
                record.close()
            raise
        # Like the executors of the standard library, wait for all calls when the program exits.
        atexit.register(self.shutdown)

    def submit(self, fn: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> ReeveFuture[T]:
        """Schedules a call. Raises `BrokenExecutor` with the reason if the executor can't run calls any more."""
        function = fn if isinstance(fn, calls.Function) else calls.Function.pack(fn)
        arguments = calls.pack_arguments(args, kwargs)
        future: ReeveFuture[T] = ReeveFuture()
        future._executor = self
        with self._lock:
            if self._pool.broken:
                raise self._pool.broken
            if self._is_shut:
                raise RuntimeError("cannot schedule new futures after shutdown")
            future._key = self._key(function, arguments)
            self._submitted.append(calls.Call(future._key, function, arguments, future))
            is_first = len(self._submitted) == 1
        if is_first:
            self._loop.call_soon_threadsafe(self._hand_over)
        return future

    def map(
        self,
        fn: Callable[..., T],
        *iterables: Iterable[Any],
        timeout: float | None = None,
        chunksize: int = 1,
    ) -> Iterator[T]:
        """Returns the results in order. Raise `chunksize` if a call takes less than about 100 µs."""
        if chunksize < 1:
            raise ValueError(f"chunksize must be at least 1, not {chunksize}")
        if chunksize == 1:
            return super().map(_as_callable(calls.Function.pack(fn)), *iterables, timeout=timeout)
        run: Callable[..., list[T]] = _as_callable(calls.Function.pack(partial(chunk.run, fn)))
        lists = super().map(run, calls.chunks(iterables, chunksize), timeout=timeout)
        return itertools.chain.from_iterable(lists)

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """Waits for all calls, then stops the workers. `cancel_futures` cancels the calls that haven't started."""
        with self._lock:
            is_first, self._is_shut = not self._is_shut, True
        if is_first:
            self._stopping = asyncio.run_coroutine_threadsafe(self._stop(cancel_futures), self._loop)
            self._stopping.add_done_callback(lambda _: self._loop.call_soon_threadsafe(self._loop.stop))
        if wait:
            self._stopping.result()
            self._thread.join()
            atexit.unregister(self.shutdown)

    # Methods for the event loop's thread.

    def _run_loop(self) -> None:
        self._loop.run_forever()
        self._loop.close()

    async def _stop(self, cancel: bool) -> None:
        self._hand_over()
        await self._pool.stop(cancel)

    def _hand_over(self) -> None:
        with self._lock:
            submitted, self._submitted = self._submitted, []
        self._pool.enqueue(submitted)

    # Methods for any thread.

    def _revoke(self, key: bytes) -> None:
        # Once the loop is closed there is nothing left to revoke.
        with suppress(RuntimeError):
            self._loop.call_soon_threadsafe(self._pool.revoke, key)

    def _key(self, function: calls.Function, arguments: bytes) -> bytes:
        if not self._is_durable:
            return next(self._count).to_bytes(8)
        digest = hashlib.blake2b(function.digest + arguments, digest_size=16).digest()
        self._occurrences[digest] += 1
        return digest + self._occurrences[digest].to_bytes(4)


def _as_callable(function: calls.Function) -> Callable[..., Any]:
    """Lets `map` pass a pickled function to `submit`, so that it is pickled only once."""
    return function  # type: ignore[return-value]
