"""A worker's connection to its executor. It blocks, because importing asyncio would double a worker's start time."""

import pickle
import socket
import ssl
import threading

from . import frames

_CONNECT_SECONDS_MAX = 60


class Channel:
    """A TLS connection on which one thread sends while another receives. `ssl.SSLSocket` doesn't allow that.

    All methods raise `OSError` if the connection fails or ends.
    """

    def __init__(self, address: tuple[str, int], context: ssl.SSLContext) -> None:
        self._socket = socket.create_connection(address, timeout=_CONNECT_SECONDS_MAX)
        # The kernel has accepted the connection, but the handshake needs the executor's global lock.
        self._socket.settimeout(None)
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        # Guards the three fields below. It is reentrant, because a finalizer may print on the receiving thread.
        self._lock = threading.RLock()
        self._incoming, self._outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self._tls = context.wrap_bio(self._incoming, self._outgoing)
        try:
            self._shake_hands()
        except OSError:
            self._socket.close()
            raise

    def send(self, frame: frames.Frame) -> None:
        """Sends a frame. Only one thread may do so at a time."""
        data = memoryview(frames.encode(frame))
        while data:
            with self._lock:
                data = data[self._tls.write(data[: frames.PIECE_BYTES]) :]
                encrypted = self._outgoing.read()
            self._socket.sendall(encrypted)

    def receive(self) -> frames.Frame:
        """Waits for the next frame."""
        (length,) = frames.LENGTH.unpack(self._read(frames.LENGTH.size))
        frame: frames.Frame = pickle.loads(self._read(length))
        return frame

    def close(self) -> None:
        """Ends the connection."""
        self._socket.close()

    def _shake_hands(self) -> None:
        while True:
            try:
                self._tls.do_handshake()
                return self._socket.sendall(self._outgoing.read())
            except ssl.SSLWantReadError:
                self._socket.sendall(self._outgoing.read())
                self._fill()

    def _read(self, count: int) -> bytearray:
        data = bytearray()
        while len(data) < count:
            try:
                with self._lock:
                    data += _unless_closed(self._tls.read(min(count - len(data), frames.PIECE_BYTES)))
            except ssl.SSLWantReadError:
                self._fill()
        return data

    def _fill(self) -> None:
        encrypted = _unless_closed(self._socket.recv(frames.PIECE_BYTES))
        with self._lock:
            self._incoming.write(encrypted)


def _unless_closed(data: bytes) -> bytes:
    if not data:
        raise ConnectionResetError("the connection was closed")
    return data
