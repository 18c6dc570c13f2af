"""One stream to one master."""

import asyncio
import queue
import threading
from collections.abc import Callable, Iterator
from contextlib import suppress
from typing import Any, NoReturn

import grpc

from .cluster import Cluster
from .errors import ReeveError, from_status
from .login import Login
from ._internal import framework_session_pb2 as pb
from ._internal import rack_session_pb2

_METHOD = "/reeve.internal.v1.FrameworkSession/Open"
_MESSAGE_BYTES_MAX = 64 << 20
_OPTIONS = [
    # Only certificates of masters have this name. It is the same at every address.
    ("grpc.ssl_target_name_override", "reeve"),
    ("grpc.max_receive_message_length", _MESSAGE_BYTES_MAX),
    ("grpc.max_send_message_length", _MESSAGE_BYTES_MAX),
    # Another try is this module's to make: a connection shared with the try before would wait for its back-off.
    ("grpc.use_local_subchannel_pool", 1),
    ("grpc.enable_http_proxy", 0),
]
# Until the master has named its own, for which it has 15 s. Short, for its first own beat may come so late.
_FIRST_HEARTBEAT = 0.2
_FIRST_SILENT_BEATS_MAX = 75
_SILENT_BEATS_MAX = 3
# Short, because the old token may still work.
_RENEWAL_SECONDS_MAX = 3


class Stream:
    """What is sent goes out in order; heartbeats are this class's affair.

    gRPC's threads, not its asyncio: that one forgets the status which a stream has ended with if something is being sent at
    that moment, and whether to open another one hangs on it.
    """

    def __init__(self) -> None:
        self.heartbeat = _FIRST_HEARTBEAT
        """Seconds within which both ends say something."""
        self._outbox: queue.SimpleQueue[pb.FrameworkUp | None] = queue.SimpleQueue()
        self._said = False
        self._silent_beats: float = _SILENT_BEATS_MAX - _FIRST_SILENT_BEATS_MAX

    def send(self, message: pb.FrameworkUp) -> None:
        """Queues a message; it is lost with the stream."""
        self._outbox.put(message)
        self._said = True

    def finish(self) -> None:
        """Ends the stream behind all that was queued; the master then ends its side."""
        self._outbox.put(None)

    async def run(self, cluster: Cluster, address: str, receive: Callable[[pb.FrameworkDown], None]) -> NoReturn:
        """Ends by cancellation, with a `ReeveError` that says what ended the stream, or with what `receive` raised."""
        loop = asyncio.get_running_loop()
        ended: asyncio.Future[NoReturn] = loop.create_future()

        def take_in(message: pb.FrameworkDown) -> None:
            self._silent_beats = 0
            if not ended.done():
                try:
                    receive(message)
                except Exception as error:
                    ended.set_exception(error)

        def note_end(error: ReeveError) -> None:
            if not ended.done():
                ended.set_exception(error)

        def listen() -> None:
            # The loop or the channel may be closed meanwhile.
            with suppress(RuntimeError, ValueError):
                loop.call_soon_threadsafe(
                    note_end, _converse(channel, cluster, iter(self._outbox.get, None), hand_over)
                )

        def hand_over(message: pb.FrameworkDown) -> None:
            loop.call_soon_threadsafe(take_in, message)

        channel = grpc.secure_channel(address, grpc.ssl_channel_credentials(cluster.authority.encode()), _OPTIONS)
        threading.Thread(target=listen, name="reeve-stream", daemon=True).start()
        beating = asyncio.create_task(self._beat())
        try:
            await asyncio.wait([ended, beating], return_when=asyncio.FIRST_COMPLETED)
            await (ended if ended.done() else beating)
            raise AssertionError("a stream that ends says why")
        finally:
            ended.cancel()
            beating.cancel()
            self.finish()
            channel.close()

    async def _beat(self) -> NoReturn:
        # Its own beats are counted, not the clock: time in which this process did not run is not the master's silence.
        while self._silent_beats < _SILENT_BEATS_MAX:
            await asyncio.sleep(self.heartbeat / 2)
            self._silent_beats += 0.5
            if not self._said:
                self.send(pb.FrameworkUp(heartbeat=rack_session_pb2.Heartbeat()))
            self._said = False
        raise ReeveError(
            "unavailable", f"The master was silent for {_SILENT_BEATS_MAX} heartbeats of {self.heartbeat} s."
        )


def _converse(
    channel: grpc.Channel, cluster: Cluster, messages: Iterator[Any], receive: Callable[[pb.FrameworkDown], None]
) -> ReeveError:
    """Logs in, and blocks until the stream ends. Returns the reason for its end."""
    token, login_failure, was_accepted = cluster.token, None, False
    if cluster.login_socket:
        # Tokens from sockets last an hour. The authority stays, so that a session never moves to another cluster.
        try:
            token = Login.ask(cluster.login_socket, _RENEWAL_SECONDS_MAX).token
        except ReeveError as error:
            login_failure = error
    try:
        for message in _open(channel, token, messages):
            was_accepted = True
            receive(message)
    except grpc.RpcError as error:
        end = from_status(error)
        is_token_old = cluster.login_socket is not None and (login_failure is not None or was_accepted)
        if is_token_old and error.code() is grpc.StatusCode.UNAUTHENTICATED:
            # The session continues, because the next stream can get a new token.
            return login_failure or ReeveError(end.code, end.message, end.field)
        return end
    return ReeveError("unavailable", "The master ended the stream.")


def _open(channel: grpc.Channel, token: str, messages: Iterator[Any]) -> Iterator[pb.FrameworkDown]:
    # Of the service's stub all that is needed is this one method, so that no plugin of protoc is.
    method: grpc.StreamStreamMultiCallable[Any, pb.FrameworkDown] = channel.stream_stream(
        _METHOD,
        request_serializer=pb.FrameworkUp.SerializeToString,
        response_deserializer=pb.FrameworkDown.FromString,
    )
    return method(messages, metadata=(("authorization", f"Bearer {token}"),))
