"""The protocol between an executor and its workers: length-prefixed pickles over mutual TLS."""

from __future__ import annotations

import pickle
import struct
from typing import Any, NamedTuple

LENGTH = struct.Struct("!Q")
PIECE_BYTES = 64 << 10
"""Frames are encrypted in pieces, because the buffers of TLS never shrink."""

ONLY_EXISTENCE = "/."
"""Ends the path of a source if it only matters that this directory exists."""


class Hello(NamedTuple):
    """Says that a worker is initialized. Its calls that aren't listed were lost."""

    task: str
    held: list[bytes]
    """Keys of calls that wait or run."""
    results: list[Result]
    """The results that the executor hasn't confirmed with `Kept`."""
    sources: dict[str, float]
    """All files that it has read, as in `Results`."""


class Call(NamedTuple):
    """A call on its way to a worker."""

    key: bytes
    function: bytes
    """The digest of the function, whose pickle is sent once per connection."""
    arguments: bytes
    """Pickled: a tuple and a dictionary."""


class Result(NamedTuple):
    """The result of a call."""

    key: bytes
    succeeded: bool
    outcome: bytes
    """The pickled return value, or the exception and the text of its traceback."""
    seconds: float


class Welcome(NamedTuple):
    """The executor's first frame."""

    path: list[str]
    """The module search path. Relative entries are in the uploaded directory."""
    argv: list[str]
    manager_key: bytes
    """The key for proxies of a `multiprocessing.Manager`."""
    log_levels: dict[str, int]
    """The levels of loggers by name. Empty: the caller's root logger has no handler."""
    initializer: bytes | None
    """A pickled callable without parameters."""
    wants_sources: bool
    """Whether the worker must report the files that it reads."""


class Calls(NamedTuple):
    """Calls to run in this order."""

    calls: list[Call]
    functions: dict[bytes, bytes]
    forget: bool
    """Whether the worker can drop the functions of earlier frames."""


class GiveBack(NamedTuple):
    """Asks for the calls that have not begun."""


class Kept(NamedTuple):
    """Confirms that these results are on disk, so that the worker can drop them."""

    keys: list[bytes]


class Leave(NamedTuple):
    """Tells the worker to exit."""


class Results(NamedTuple):
    """Results in the order in which the calls ended."""

    results: list[Result]
    sources: dict[str, float]
    """The files that the worker has begun to use since its last report, each with the time of that use."""


class GivenBack(NamedTuple):
    """Calls that the worker returns without running them."""

    keys: list[bytes]


class Output(NamedTuple):
    """Text that a worker has written to `sys.stdout` (1) or `sys.stderr` (2)."""

    descriptor: int
    text: str


class Log(NamedTuple):
    """A record for the handlers of the caller's root logger."""

    attributes: dict[str, Any]


Frame = Hello | Welcome | Calls | GiveBack | Kept | Leave | Results | GivenBack | Output | Log


def encode(frame: Frame) -> bytes:
    """Pickles a frame, and prefixes it with its length."""
    data = pickle.dumps(frame, pickle.HIGHEST_PROTOCOL)
    return LENGTH.pack(len(data)) + data
