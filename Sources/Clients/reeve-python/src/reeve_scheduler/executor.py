"""`concurrent.futures` on a cluster."""

import itertools
import sys
import warnings
import weakref
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import Executor, Future
from contextlib import ExitStack
from functools import lru_cache, partial
from pathlib import Path
from typing import Any, ParamSpec, TypeVar, Unpack, cast

from . import quantity
from .client.client import Client
from .client.spec import Time, given
from .pool import calls, chunk, inheritance, pickling
from .pool.pool import Options, Pool
from .pool.record import Record
from .pool.thread import PoolThread, is_interruption
from .workers.template import WorkerSettings

P = ParamSpec("P")
T = TypeVar("T")

# Each worker needs a file descriptor of this process, and the usual limit is 1,024.
_DEFAULT_WORKERS_MAX = 256


class ReeveExecutor(Executor):
    """Replaces `ProcessPoolExecutor`, and runs its workers on a Reeve cluster.

        with ReeveExecutor(max_workers=64, memory="512MiB") as pool:
            for result in pool.map(simulate, seeds):
                ...

    Workers have the directory, variables and module path that this process has now. Their `print` writes to this process.
    Calls and results are pickled, and sent over TLS. Lambdas, closures and functions of notebooks work, too.

    Args:
        max_workers: The limit on workers (default: as many as the cluster has CPUs for, at most 256).
        mp_context: Accepted for compatibility. Each worker is a new interpreter, as with "spawn".
        initializer, initargs: Each worker calls `initializer(*initargs)` first. Calls see the global variables that it sets.
        max_tasks_per_child: The number of calls after which a worker is replaced (default: unlimited).
        idle_timeout: The time after which an idle worker exits.
        losses_max: If a worker dies, its call is retried. After this many deaths it fails with `WorkerLost`.
        state: A directory for results. If your program restarts with it, calls with the same function and
            arguments aren't run again, unless a module or a file that they have read has changed.
            Workers wait for the restart for the time `failover` (default: 1m).
            Failed calls run again after that time, or after `shutdown`.
        port: The port of this machine that workers connect to (default: any free one).
        settings: See `WorkerSettings`. Examples are `cpus`, `memory`, `gpus`, `image`, `upload` and `constraints`.

    Raises `ReeveError` if the cluster isn't found or rejects the executor.
    If workers can't start, all calls raise `BrokenProcessPool` with the cause.
    """

    def __init__(
        self,
        max_workers: int | None = None,
        mp_context: object = None,
        initializer: Callable[..., object] | None = None,
        initargs: Iterable[Any] = (),
        *,
        max_tasks_per_child: int | None = None,
        idle_timeout: Time = "10s",
        losses_max: int = 3,
        state: str | Path | None = None,
        port: int = 0,
        **settings: Unpack[WorkerSettings],
    ) -> None:
        _require_positive(max_workers=max_workers, max_tasks_per_child=max_tasks_per_child, losses_max=losses_max)
        if initializer is not None and not callable(initializer):
            raise TypeError(f"initializer must be a callable, not {initializer!r}")
        # An initializer may take any time.
        chosen: Any = {"failover": "1m", "start_timeout": "24h" if initializer else None, **given(settings)}
        # Dask and other libraries read this attribute of the standard executors.
        self._max_workers = max_workers or default_worker_count(settings)
        options = Options(
            max_workers=self._max_workers,
            max_tasks_per_child=max_tasks_per_child,
            idle_timeout=quantity.micros(idle_timeout, "idle_timeout") / 1e6,
            losses_max=losses_max,
            port=port,
            patience=quantity.micros(chosen["failover"], "failover") / 1e6 if state else 0,
        )
        welcome = inheritance.capture(
            settings,
            pickling.dumps(partial(initializer, *initargs)) if initializer else None,
            wants_sources=bool(state),
        )
        self._is_durable = bool(state)
        self._setup = inheritance.fingerprint(settings, welcome, Path(state)) if state else b""
        self._fingerprint = lru_cache(1)(pickling.fingerprint)
        self._serials: dict[bytes, Iterator[int]] = {}
        self._last_function = calls.Function(b"", b"")
        record = Record(Path(state)) if state else None
        resources = ExitStack()
        try:
            if record:
                resources.callback(record.close)
                chosen["id"] = record.identity(settings.get("id"), self._setup.hex())
                _warn_of_unchecked(settings, record)
            self._thread = PoolThread(Pool(options, chosen, welcome, record), resources.close)
        except BaseException:
            resources.close()
            raise
        weakref.finalize(self, self._thread.stop)

    def submit(self, fn: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> Future[T]:
        """Schedules a call. Raises `BrokenProcessPool` with the reason if the executor can't run calls any more."""
        future: Future[T] = Future()
        try:
            function = fn if isinstance(fn, calls.Function) else self._pack(fn)
            arguments = pickling.dumps((args, kwargs))
        except Exception as error:
            error.add_note(
                "hint: a call includes the global variables that it uses; create this object in `initializer`"
            )
            future.set_exception(error)
            return future
        count = len(cast(Any, args[0])) if function.is_batched else 1
        self._thread.submit(calls.Call(self._key(function, arguments), function, arguments, future, count))
        return future

    def map(
        self,
        fn: Callable[..., T],
        *iterables: Iterable[Any],
        timeout: float | None = None,
        chunksize: int = 1,
        **options: Any,
    ) -> Iterator[T]:
        """Returns the results in order. Raise `chunksize` if a call takes less than about 100 µs.

        `options` are those that later versions of Python have added, such as `buffersize`.
        """
        _require_positive(chunksize=chunksize)
        # `submit` gets a pickled function, so that it is pickled only once.
        if chunksize == 1:
            return super().map(cast(Any, self._pack(fn)), *iterables, timeout=timeout, **options)
        run: Any = calls.Function.pack(partial(chunk.run, fn), is_batched=True)
        lists = super().map(run, calls.chunks(iterables, chunksize), timeout=timeout, **options)
        return itertools.chain.from_iterable(lists)

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """Stops the workers after the last call. `cancel_futures` cancels the calls that haven't started.

        After Ctrl-C, it stops them at once, because the terminal's signal doesn't reach them.
        """
        if is_interruption(sys.exception()):
            self._thread.kill()
        self._thread.stop(cancel_futures)
        if wait:
            self._thread.wait()

    def terminate_workers(self) -> None:
        """Shuts down without waiting. Waiting calls are cancelled, and running ones raise `BrokenProcessPool`."""
        self._thread.kill()

    kill_workers = terminate_workers

    def _pack(self, fn: Callable[..., Any]) -> calls.Function:
        function, last = calls.Function.pack(fn), self._last_function
        # Waiting calls share one copy, because global variables can make it large.
        if function.digest == last.digest:
            return last
        self._last_function = function
        return function

    def _key(self, function: calls.Function, arguments: bytes) -> bytes:
        """Returns a serial number. With `state`, returns a hash of the call and a serial number among equal calls."""
        digest = b""
        if self._is_durable:
            digest = pickling.fingerprint(self._setup + self._fingerprint(function.pickled) + arguments)
        return digest + next(self._serials.setdefault(digest, itertools.count())).to_bytes(8)


def default_worker_count(settings: WorkerSettings) -> int:
    """Returns the number of workers that the cluster has CPUs for, from 1 to 256. Raises `ReeveError`."""
    millis = quantity.cpu_millis(settings.get("cpus") or 1, "cpus")
    with Client(cluster=settings.get("cluster")) as client:
        count = sum(round(node.cpus * 1_000) // max(millis, 1) for node in client.nodes())
    return max(1, min(count, _DEFAULT_WORKERS_MAX))


def _warn_of_unchecked(settings: WorkerSettings, record: Record) -> None:
    """Warns if stored results can depend on contents that only the nodes see."""
    keys = ", ".join(f"`{key}`" for key in ("image", "inputs", "secrets") if settings.get(key))
    if keys and record.has_results():
        hint = "delete the directory of `state` if they have changed"
        warnings.warn(f"stored results are used without a check of the contents of {keys}; {hint}", stacklevel=3)


def _require_positive(**counts: int | None) -> None:
    for name, count in counts.items():
        if count is not None and not hasattr(count, "__index__"):
            raise TypeError(f"{name} must be an integer, not {count!r}")
        if count is not None and count < 1:
            raise ValueError(f"{name} must be greater than 0, not {count}")
