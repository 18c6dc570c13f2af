"""Accepts the connections of workers and reads their frames."""

import asyncio
import pickle
import socket
from collections.abc import Callable
from contextlib import suppress

from ..errors import ReeveError
from ..workers import tls
from . import frames
from .dispatcher import Worker


class Reception:
    """A server for the workers of one pool. Only holders of its credential get through TLS, because a pickle can run code.

    `on_frame` gets all frames. The worker's `task` is empty before its `Hello`. `on_close` follows the last frame.
    """

    def __init__(
        self,
        welcome: frames.Welcome,
        on_frame: Callable[[Worker, frames.Frame], None],
        on_close: Callable[[Worker], None],
    ) -> None:
        self._welcome = frames.encode(welcome)
        self._on_frame = on_frame
        self._on_close = on_close
        self._server: asyncio.Server | None = None
        self._connections: dict[asyncio.Task[None], asyncio.StreamWriter] = {}

    async def open(self, host: str, port: int, credential: str) -> int:
        """Listens, and returns the port. Raises `ReeveError`."""
        context = tls.context(credential, is_server=True)
        try:
            self._server = await asyncio.start_server(self._accept, host, port, ssl=context, backlog=socket.SOMAXCONN)
        except OSError as error:
            hint = "set `host` to an address of this machine, and `port` to a free port"
            raise ReeveError("conflict", f"cannot listen on {host}:{port}: {error}", hint=hint) from error
        return int(self._server.sockets[0].getsockname()[1])

    def close(self) -> None:
        """Ends all connections."""
        if self._server:
            self._server.close()
        for task, writer in self._connections.items():
            writer.transport.abort()
            task.cancel()

    def _accept(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        task = asyncio.create_task(self._receive(reader, writer))
        self._connections[task] = writer
        task.add_done_callback(self._connections.pop)

    async def _receive(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        outbox: asyncio.Queue[bytes] = asyncio.Queue()
        outbox.put_nowait(self._welcome)
        sending = asyncio.create_task(_send_all(outbox, writer))
        worker = Worker("", lambda frame: outbox.put_nowait(frames.encode(frame)))
        try:
            with suppress(EOFError, OSError):
                while True:
                    (length,) = frames.LENGTH.unpack(await reader.readexactly(frames.LENGTH.size))
                    self._on_frame(worker, pickle.loads(await reader.readexactly(length)))
        finally:
            writer.transport.abort()
            sending.cancel()
            self._on_close(worker)


async def _send_all(outbox: asyncio.Queue[bytes], writer: asyncio.StreamWriter) -> None:
    with suppress(OSError):
        while True:
            data = await outbox.get()
            for start in range(0, len(data), frames.PIECE_BYTES):
                if writer.is_closing():
                    return
                writer.write(data[start : start + frames.PIECE_BYTES])
                await writer.drain()
            del data
