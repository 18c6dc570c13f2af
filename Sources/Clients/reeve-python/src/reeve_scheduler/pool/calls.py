"""Pickles calls, and completes their futures."""

import hashlib
import pickle
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import Future
from dataclasses import dataclass
from itertools import islice
from typing import Any, NamedTuple

import cloudpickle

from . import frames


class Function(NamedTuple):
    """A pickled callable and its hash."""

    digest: bytes
    pickled: bytes

    @classmethod
    def pack(cls, callable: Callable[..., Any]) -> "Function":
        """Pickles functions of modules by name, and all others by value."""
        pickled = cloudpickle.dumps(callable)
        return cls(hashlib.blake2b(pickled, digest_size=16).digest(), pickled)


@dataclass(slots=True, eq=False)
class Call:
    """A call that hasn't ended."""

    key: bytes
    function: Function
    arguments: bytes
    future: "Future[Any]"
    losses: int = 0
    """The number of workers that died while they had this call."""
    worker: str = ""
    """The task of the worker that has the call. Empty: the call is queued."""
    cost: float = 0
    """The expected duration in seconds, estimated when the call was sent."""


def pack_arguments(args: Sequence[Any], kwargs: dict[str, Any]) -> bytes:
    """Pickles arguments by the same rules as functions."""
    data: bytes = cloudpickle.dumps((args, kwargs), pickle.HIGHEST_PROTOCOL)
    return data


def settle(call: Call, result: frames.Result) -> None:
    """Completes the call's future, unless it was cancelled."""
    if not call.future.set_running_or_notify_cancel():
        return
    try:
        outcome = pickle.loads(result.outcome)
    except Exception as error:
        error.add_note("The worker's result can't be unpickled in this process.")
        return call.future.set_exception(error)
    if result.succeeded:
        call.future.set_result(outcome)
    else:
        call.future.set_exception(outcome)


def chunks(iterables: Sequence[Iterable[Any]], size: int) -> Iterator[list[tuple[Any, ...]]]:
    """Groups the arguments of `map` into lists of `size` calls."""
    rows = zip(*iterables, strict=False)
    while chunk := list(islice(rows, size)):
        yield chunk
