"""The stream of a framework to one master."""

import asyncio
import queue
import threading
from collections.abc import Callable, Iterator
from contextlib import suppress
from typing import Any, NoReturn

import grpc

from ._api import framework_service_pb2 as pb
from .cluster import Cluster
from .errors import ReeveError, from_status
from .login import Login
from .masters import Masters

_METHOD = "/reeve.api.v1.FrameworkService/OpenSession"
# Each side sends a message at least this often.
_HEARTBEAT_SECONDS = 1.5
# The answer to the subscription may take longer, because the master waits for its journal.
_SUBSCRIBE_SECONDS_MAX = 15
_SILENT_BEATS_MAX = 3
# The time limit for renewing a token. It is short, because the old token may still work.
_RENEWAL_SECONDS_MAX = 3


class Stream:
    """Sends messages in order, and handles heartbeats.

    It uses gRPC's threads. gRPC's asyncio API loses the final status of a stream if a message is being sent at that
    moment, and the status decides whether to reconnect.
    """

    def __init__(self) -> None:
        self._outbox: queue.SimpleQueue[pb.OpenSessionRequest | None] = queue.SimpleQueue()
        self._said = False
        self._allowance: float | None = None
        self._silent_beats: float = _SILENT_BEATS_MAX - _SUBSCRIBE_SECONDS_MAX / _HEARTBEAT_SECONDS

    def send(self, message: pb.OpenSessionRequest) -> None:
        """Queues a message. It is lost if the stream breaks."""
        self._outbox.put(message)
        self._said = True

    def finish(self) -> None:
        """Closes the stream after all queued messages. The master then closes its side."""
        self._outbox.put(None)

    async def run(
        self, cluster: Cluster, masters: Masters, receive: Callable[[pb.OpenSessionResponse], None]
    ) -> NoReturn:
        """Runs until it is cancelled. Raises `ReeveError` if the stream ends, or the exception of `receive`."""
        loop = asyncio.get_running_loop()
        ended: asyncio.Future[NoReturn] = loop.create_future()
        began = loop.time()

        def take_in(message: pb.OpenSessionResponse) -> None:
            # On a slow link, TCP needs about as long to repeat a packet as the first answer has taken.
            if self._allowance is None:
                self._allowance = min((loop.time() - began) / _HEARTBEAT_SECONDS, _SILENT_BEATS_MAX)
            self._silent_beats = -self._allowance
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
                loop.call_soon_threadsafe(note_end, converse())

        def converse() -> ReeveError:
            try:
                # A stream ends only with a failure.
                masters.failed, channel = masters.connect(ended.done)
            except ReeveError as error:
                return error
            channels.append(channel)
            with channel:
                if ended.done():
                    return ReeveError("unavailable", "the stream was cancelled")
                return _converse(channel, cluster, masters, iter(self._outbox.get, None), hand_over)

        def hand_over(message: pb.OpenSessionResponse) -> None:
            loop.call_soon_threadsafe(take_in, message)

        channels: list[grpc.Channel] = []
        threading.Thread(target=listen, name="reeve-stream", daemon=True).start()
        beating = asyncio.create_task(self._beat())
        try:
            await asyncio.wait([ended, beating], return_when=asyncio.FIRST_COMPLETED)
            await (ended if ended.done() else beating)
            raise AssertionError("a stream ends with an error")
        finally:
            ended.cancel()
            beating.cancel()
            self.finish()
            for channel in channels:
                channel.close()

    async def _beat(self) -> NoReturn:
        # Beats are counted instead of time, so that a pause of this process isn't blamed on the master.
        while self._silent_beats < _SILENT_BEATS_MAX:
            await asyncio.sleep(_HEARTBEAT_SECONDS / 2)
            self._silent_beats += 0.5
            if not self._said:
                self.send(pb.OpenSessionRequest(heartbeat=pb.Heartbeat()))
            self._said = False
        raise ReeveError(
            "unavailable", f"the master was silent for {_SILENT_BEATS_MAX} heartbeats of {_HEARTBEAT_SECONDS}s"
        )


def _converse(
    channel: grpc.Channel,
    cluster: Cluster,
    masters: Masters,
    messages: Iterator[Any],
    receive: Callable[[pb.OpenSessionResponse], None],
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
        for message in (call := _open(channel, token, messages)):
            if not was_accepted:
                masters.learn(call)
            was_accepted = True
            receive(message)
    except grpc.RpcError as error:
        end = from_status(error)
        is_token_old = cluster.login_socket is not None and (login_failure is not None or was_accepted)
        if is_token_old and error.code() is grpc.StatusCode.UNAUTHENTICATED:
            # The session continues, because the next stream can get a new token.
            return login_failure or ReeveError(*end.args)
        return end
    return ReeveError("unavailable", "the master closed the stream")


def _open(channel: grpc.Channel, token: str, messages: Iterator[Any]) -> Iterator[pb.OpenSessionResponse]:
    # The method is called directly, so that the package needs no gRPC plugin for protoc.
    method: grpc.StreamStreamMultiCallable[Any, pb.OpenSessionResponse] = channel.stream_stream(
        _METHOD,
        request_serializer=pb.OpenSessionRequest.SerializeToString,
        response_deserializer=pb.OpenSessionResponse.FromString,
    )
    return method(messages, metadata=(("authorization", f"Bearer {token}"),))
