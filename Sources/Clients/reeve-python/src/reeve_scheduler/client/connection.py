"""Calls to the masters, which are repeated until one of them answers."""

import logging
import math
import os
import queue
import random
import threading
import time
import uuid
from collections.abc import Callable, Iterator, Sequence
from contextvars import ContextVar
from typing import Any, TypeVar
from weakref import WeakKeyDictionary, WeakSet

import grpc
from google.protobuf.message import Message

from ..cluster import Cluster
from ..errors import ReeveError, parse_status
from ..login import Login
from ..masters import Masters

log = logging.getLogger("reeve")

M = TypeVar("M", bound=Message)

# A suspended master keeps its connections open. Pings detect it, so that the client moves to the next one.
_OPTIONS = [
    ("grpc.keepalive_time_ms", 3_000),
    ("grpc.http2.max_pings_without_data", 0),
    ("grpc.min_reconnect_backoff_ms", 10_000),  # despite its name, the time limit for connecting
]
# On a slow link, a ping waits behind the bytes of files. Its time limit doubles each time that it expires.
_PING_MILLIS_FIRST, _PING_MILLIS_MAX = 10_000, 600_000
_PING_OPTIONS = ("grpc.keepalive_timeout_ms", "grpc.http2.ping_timeout_ms")
# gRPC reports a broken connection with any of these.
_BROKEN = (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.CANCELLED, grpc.StatusCode.UNKNOWN, grpc.StatusCode.INTERNAL)
_PAUSE_SECONDS_FIRST, _PAUSE_SECONDS_MAX = 0.05, 1.0
# An outage is logged as a warning only after this time, because a normal fail-over is shorter.
_QUIET_SECONDS = 5
# A call of this method answers each request once, and stays open for the next. Each counts against the user's limit of calls.
RUN_JOBS, _IDLE_CALLS_MAX = "JobService/RunJobs", 16


class Cancellation:
    """Lets another thread interrupt the calls of the thread in which it is `current`."""

    current: ContextVar["Cancellation"] = ContextVar("cancellation")

    def __init__(self) -> None:
        self.requested = threading.Event()
        self._call: grpc.RpcContext | None = None

    def cancel(self) -> None:
        """Interrupts the current call and all later ones."""
        self.requested.set()
        if call := self._call:
            call.cancel()

    def attach(self, call: grpc.RpcContext | None) -> None:
        """Makes `call` the current call."""
        self._call = call
        if call and self.requested.is_set():
            call.cancel()


class _Outage:
    """A series of failed tries."""

    def __init__(self) -> None:
        self._began = time.monotonic()
        self._pause = _PAUSE_SECONDS_FIRST
        self._has_warned = False

    def pause_after(self, error: ReeveError, limit: float) -> float:
        """Returns the seconds until the next try. Raises `error` if `limit` has passed."""
        seconds = time.monotonic() - self._began
        if seconds >= limit:
            raise error from None
        if seconds > _QUIET_SECONDS and not self._has_warned:
            self._has_warned = True
            log.warning("cluster unavailable, retrying error=%r", error.message)
        self._pause = min(self._pause * 2, _PAUSE_SECONDS_MAX)
        return self._pause * random.uniform(0.5, 1)


def _retry_seconds(failure: Any) -> float:
    """The pause that the master has named. Jitter spreads the clients of one user."""
    millis = int(dict(failure.trailing_metadata()).get("reeve-retry-ms", 1_000))
    return millis / 1_000 * random.uniform(1, 1.5)


class Connection:
    """A channel to one master at a time. Threads can share it. All tries of a call have the same request ID."""

    def __init__(self, cluster: Cluster, patience: float) -> None:
        self._cluster = cluster
        self._patience = patience
        self._token = cluster.token
        self._lock = threading.Lock()
        self._connecting = threading.Lock()
        self._masters = Masters(cluster)
        self._channel: grpc.Channel | None = None
        self._idle_calls: list[Any] = []
        self._requests: WeakKeyDictionary[Any, queue.SimpleQueue[Any]] = WeakKeyDictionary()
        self._address = ""
        self._ping_millis = _PING_MILLIS_FIRST
        self._is_closed = False
        _connections.add(self)

    def close(self) -> None:
        """Closes the channel. Running and later calls raise `ReeveError`."""
        with self._lock:
            self._is_closed = True
            channel, self._channel = self._channel, None
        if channel:
            channel.close()

    def call(self, method: str, request: Message | Sequence[Message], kind: type[M]) -> M:
        """Calls a method with one response, such as `JobService/GetJob`. A list of requests is sent as a stream."""
        return list(self.stream(method, lambda: request, kind, is_long=False))[-1]

    def stream(
        self,
        method: str,
        request: Callable[[], Message | Sequence[Message]],
        kind: type[M],
        *,
        is_long: bool,
        timeout: float = math.inf,
    ) -> Iterator[M]:
        """Yields the responses. If the connection breaks, it calls `request` again and continues with the new responses.

        After its first response, a call with `is_long` outlasts any outage. Raises `TimeoutError` after `timeout` seconds.
        """
        cancellation = Cancellation.current.get(None) or Cancellation()
        end = time.monotonic() + timeout
        request_id = uuid.uuid4().hex
        limit, outage, may_renew = self._patience, None, True
        while not cancellation.requested.is_set():
            channel = call = None
            began = time.monotonic()
            try:
                error = self._connect(lambda: cancellation.requested.is_set() or time.monotonic() >= end)
                status = grpc.StatusCode.UNAVAILABLE
                if not error:
                    channel, call = self._start(method, request(), request_id, kind, end)
                    if not call:
                        continue
                    cancellation.attach(call)
                    for count, response in enumerate(call):
                        if count == 0:
                            self._masters.learn(call)
                        limit, outage, may_renew = math.inf if is_long else limit, None, True
                        if method == RUN_JOBS:
                            cancellation.attach(None)
                            if len(self._idle_calls) < _IDLE_CALLS_MAX:
                                self._idle_calls.append(call)
                                call = None
                            yield response
                            return
                        yield response
                    return
            except grpc.RpcError as failure:
                status, error = failure.code(), parse_status(failure)
                # A master has kept the call open without a response. One that can't serve it ends it at once.
                if is_long and call and time.monotonic() - began > _QUIET_SECONDS and call.initial_metadata():
                    limit, outage, may_renew = math.inf, None, True
                if error.code == "rate-limited":
                    outage = None
                    cancellation.requested.wait(min(_retry_seconds(failure), end - time.monotonic()))
            finally:
                if call:
                    call.cancel()
            if cancellation.requested.is_set():
                break
            if time.monotonic() >= end or status is grpc.StatusCode.DEADLINE_EXCEEDED:
                raise TimeoutError(f"timed out after {timeout:g}s")
            if error.code == "rate-limited":
                continue
            if status is grpc.StatusCode.UNAUTHENTICATED and self._cluster.login_socket and may_renew:
                # Tokens from sockets last an hour.
                self._token, may_renew = Login.ask(self._cluster.login_socket).token, False
                continue
            if status not in _BROKEN or error.code != "unavailable":
                raise error
            address = self._address if channel else ",".join(self._masters.addresses)
            if channel:
                self._move_on(channel, error)
            outage = outage or _Outage()
            hint = error.hint or "check the cluster with `reeve status`"
            error = ReeveError(error.code, f"{address}: {error.message}", error.field, hint)
            cancellation.requested.wait(min(outage.pause_after(error, limit), end - time.monotonic()))
        raise ReeveError("unavailable", "the call was cancelled")

    def _connect(self, is_cancelled: Callable[[], bool]) -> ReeveError | None:
        """Opens a channel if there is none. Returns the reason if no master answers."""
        while not self._connecting.acquire(timeout=_PAUSE_SECONDS_MAX):
            if is_cancelled():
                return ReeveError("unavailable", "the call was cancelled")
        try:
            if not self._channel and not self._is_closed:
                options = [*_OPTIONS, *((name, self._ping_millis) for name in _PING_OPTIONS)]
                self._address, self._channel = self._masters.connect(lambda: self._is_closed or is_cancelled(), options)
                if self._is_closed:
                    self.close()
        except ReeveError as error:
            return error
        finally:
            self._connecting.release()
        return None

    def _start(
        self, method: str, request: Message | Sequence[Message], request_id: str, kind: type[M], end: float
    ) -> tuple[grpc.Channel | None, Any]:
        """Returns no call while another thread replaces the channel."""
        with self._lock:
            if self._is_closed:
                raise ReeveError("conflict", "the client is closed", hint="use it inside its `with` block")
            if not (channel := self._channel):
                return None, None
            while method == RUN_JOBS and self._idle_calls:
                if (call := self._idle_calls.pop()).is_active():
                    self._requests[call].put(request)
                    return channel, call
            requests: queue.SimpleQueue[Any] = queue.SimpleQueue()
            sent = iter(requests.get, None) if method == RUN_JOBS else request
            # On the wire, a single response is a stream of one message.
            make: Any = channel.unary_stream if isinstance(sent, Message) else channel.stream_stream
            call = make(f"/reeve.api.v1.{method}", lambda message: message.SerializeToString(), kind.FromString)(
                sent if isinstance(sent, Message) else iter(sent),
                timeout=None if end == math.inf else end - time.monotonic(),
                metadata=(("authorization", f"Bearer {self._token}"), ("idempotency-key", request_id)),
            )
            if method == RUN_JOBS:
                # gRPC reads the requests in a thread, which must end with the call.
                requests.put(request if call.add_callback(lambda: requests.put(None)) else None)
                self._requests[call] = requests
            return channel, call

    def _move_on(self, failed: grpc.Channel, error: ReeveError) -> None:
        with self._lock:
            # Another thread may already have switched to the next master.
            if self._channel is failed:
                self._channel = None
                self._masters.failed = self._address
                if "ping timeout" in error.message or "keepalive" in error.message:
                    self._ping_millis = min(2 * self._ping_millis, _PING_MILLIS_MAX)
        failed.close()


def _end_idle_calls() -> None:
    """gRPC can't prepare for a fork while it polls an open call."""
    for call in [call for connection in list(_connections) for call in connection._idle_calls]:
        ended = threading.Event()
        if call.add_callback(ended.set) and call.cancel():
            ended.wait(_PAUSE_SECONDS_MAX)


_connections: WeakSet[Connection] = WeakSet()
os.register_at_fork(before=_end_idle_calls)
