"""The protocol between an executor and its workers: a handshake with the pool's secret, then length-prefixed pickles.

The executor uses asyncio. Workers use plain sockets, because importing asyncio would double their start time.
"""

from __future__ import annotations

import hmac
import pickle
import secrets
import struct
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    import asyncio
    import socket

_LENGTH = struct.Struct("!Q")
_NONCE_BYTES = 32


def attempt_number(text: str) -> int:
    """Converts the attempt ID `TERM.NUMBER` to an integer that is larger for later attempts."""
    term, _, number = text.partition(".")
    return int(term) << 40 | int(number)


class Hello(NamedTuple):
    """A worker's first frame, with all its calls. Calls that it doesn't list were lost."""

    task: str
    attempt: int
    """The result of `attempt_number`."""
    held: list[bytes]
    """Keys of calls that wait or run."""
    results: list[Result]
    """The results that the executor hasn't confirmed with `Kept`."""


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
    """The pickled return value or exception."""
    seconds: float


class Welcome(NamedTuple):
    """The executor's first frame, with its module search path."""

    path: list[str]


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


class GivenBack(NamedTuple):
    """Calls that the worker returns without running them."""

    keys: list[bytes]


Frame = Hello | Welcome | Calls | GiveBack | Kept | Leave | Results | GivenBack


def encode(frame: Frame) -> bytes:
    """Pickles a frame, and prefixes it with its length."""
    data = pickle.dumps(frame, pickle.HIGHEST_PROTOCOL)
    return _LENGTH.pack(len(data)) + data


async def read(reader: asyncio.StreamReader) -> Frame:
    """Reads a frame, or raises `IncompleteReadError` at the end. Call `admit` first, because a pickle can run code."""
    (length,) = _LENGTH.unpack(await reader.readexactly(_LENGTH.size))
    frame: Frame = pickle.loads(await reader.readexactly(length))
    return frame


def receive(connection: socket.socket) -> Frame:
    """Reads a frame from a socket, or raises `EOFError` at the end."""
    (length,) = _LENGTH.unpack(_receive_exactly(connection, _LENGTH.size))
    frame: Frame = pickle.loads(_receive_exactly(connection, length))
    return frame


async def admit(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, secret: bytes) -> None:
    """Performs the executor's side of the handshake. Raises `PermissionError`.

    `multiprocessing.connection` does the same, but it has no form for asyncio.
    """
    secret = _bind(secret, worker=writer.get_extra_info("peername"), executor=writer.get_extra_info("sockname"))
    nonce = secrets.token_bytes(_NONCE_BYTES)
    writer.write(nonce)
    answer = await reader.readexactly(2 * _NONCE_BYTES)
    proof, counter_nonce = answer[:_NONCE_BYTES], answer[_NONCE_BYTES:]
    if not hmac.compare_digest(proof, _proof(secret, b"worker", nonce)):
        raise PermissionError("a worker without the pool's secret")
    writer.write(_proof(secret, b"executor", counter_nonce))


def enter(connection: socket.socket, secret: bytes) -> None:
    """The worker's side of `admit`."""
    secret = _bind(secret, worker=connection.getsockname(), executor=connection.getpeername())
    nonce = _receive_exactly(connection, _NONCE_BYTES)
    counter_nonce = secrets.token_bytes(_NONCE_BYTES)
    connection.sendall(_proof(secret, b"worker", nonce) + counter_nonce)
    proof = _receive_exactly(connection, _NONCE_BYTES)
    if not hmac.compare_digest(proof, _proof(secret, b"executor", counter_nonce)):
        raise PermissionError("an executor without the pool's secret")


def _bind(secret: bytes, *, worker: tuple[str, int] | None, executor: tuple[str, int]) -> bytes:
    """Binds the secret to one loopback connection. Between machines, NAT may change the addresses.

    Otherwise another user could take the port while the executor restarts, and relay the proof of a worker to it.
    """
    if worker is None:
        raise ConnectionResetError
    if not executor[0].startswith("127.") and executor[0] != "::1":
        return secret
    return hmac.digest(secret, f"{worker[:2]} {executor[:2]}".encode(), "sha256")


def _proof(secret: bytes, side: bytes, nonce: bytes) -> bytes:
    # The proof includes the side, so that it can't be reflected.
    return hmac.digest(secret, side + nonce, "sha256")


def _receive_exactly(connection: socket.socket, count: int) -> bytes:
    data = bytearray(count)
    view = memoryview(data)
    while view:
        received = connection.recv_into(view)
        if not received:
            raise EOFError
        view = view[received:]
    return bytes(data)
