"""Pickles calls, and completes their futures."""

import hashlib
import pickle
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import Future
from concurrent.futures.process import BrokenProcessPool, _RemoteTraceback
from dataclasses import dataclass
from itertools import islice
from typing import Any, NamedTuple

from . import frames, pickling


class Function(NamedTuple):
    """A pickled callable and its hash."""

    digest: bytes
    pickled: bytes
    is_batched: bool = False
    """Whether the length of its first argument is a number of the user's calls."""

    @classmethod
    def pack(cls, callable: Callable[..., Any], is_batched: bool = False) -> "Function":
        """Pickles functions of modules by name, and all others by value."""
        pickled = pickling.dumps(callable)
        return cls(hashlib.blake2b(pickled, digest_size=16).digest(), pickled, is_batched)


@dataclass(slots=True, eq=False)
class Call:
    """A call that hasn't ended."""

    key: bytes
    function: Function
    arguments: bytes
    future: "Future[Any]"
    count: int = 1
    """The number of the user's calls in this one. A chunk has several."""
    losses: int = 0
    """The number of workers that died while they had this call."""
    worker: str = ""
    """The task of the worker that has the call. Empty: the call is queued."""
    cost: float = 0
    """The expected duration in seconds, estimated when the call was sent."""
    _is_wanted: bool | None = None

    def begin(self) -> bool:
        """Marks the future as running. If it was cancelled, notifies its waiters and returns `False`."""
        if self._is_wanted is None:
            self._is_wanted = self.future.set_running_or_notify_cancel()
        return self._is_wanted

    def fail(self, error: BaseException) -> None:
        """Completes the future with an exception, unless it was cancelled."""
        if self.begin():
            self.future.set_exception(error)

    def settle(self, result: frames.Result) -> None:
        """Completes the future, unless it was cancelled."""
        if not self.begin():
            return
        try:
            outcome = pickle.loads(result.outcome)
        except BaseException as cause:
            error = BrokenProcessPool(f"cannot unpickle the result of a call: {cause!r}")
            error.__cause__ = cause
            return self.fail(error)
        if result.succeeded:
            return self.future.set_result(outcome)
        error, trace = outcome
        # An exception may forbid assignments, as a frozen dataclass does.
        BaseException.__setattr__(error, "__cause__", _RemoteTraceback(trace))
        self.fail(error)


def chunks(iterables: Sequence[Iterable[Any]], size: int) -> Iterator[list[tuple[Any, ...]]]:
    """Groups the arguments of `map` into lists of `size` calls."""
    rows = zip(*iterables, strict=False)
    while chunk := list(islice(rows, size)):
        yield chunk
