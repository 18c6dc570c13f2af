"""The current masters of a cluster, and the choice among them."""

import os
import queue
import threading
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

import grpc

from .cluster import Cluster, parse_addresses
from .errors import ReeveError, parse_status

_MESSAGE_BYTES_MAX = 64 << 20
_OPTIONS = [
    # Only certificates of masters have this name. It is the same at every address.
    ("grpc.ssl_target_name_override", "reeve"),
    ("grpc.max_receive_message_length", _MESSAGE_BYTES_MAX),
    ("grpc.max_send_message_length", _MESSAGE_BYTES_MAX),
    # This package retries by itself. A shared connection would wait for gRPC's back-off.
    ("grpc.use_local_subchannel_pool", 1),
    ("grpc.enable_http_proxy", 0),
]
# Former masters are kept up to this number of addresses, because they may only be down for a while.
_LEARNED_MAX = 8
_HEAD_START_SECONDS = 0.15
_CONNECT_SECONDS_MAX = 10
_POLL_SECONDS = 0.02


class Masters:
    """The given and the learned addresses, the last good one first. The command line shares their file."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._file = cluster.directory and cluster.directory / "masters" / ",".join(cluster.addresses)[:200]
        self._announced = ""
        self.failed: str | None = None
        """The master on which the last call has failed. It is tried last."""
        stored: list[str] = []
        with suppress(OSError, ValueError, ReeveError):
            stored = parse_addresses(self._file.read_text(), "") if self._file else []
        self.addresses = list(dict.fromkeys([*stored, *cluster.addresses]))

    def learn(self, call: Any) -> None:
        """Adds the masters in the header of a call that has been answered."""
        announced = dict(call.initial_metadata() or ()).get("reeve-masters")
        if announced and announced != self._announced:
            self._announced, masters = announced, announced.split(",")
            # Behind a tunnel or on another machine, a master's loopback address leads to the wrong place.
            loopback = {address for address in masters if address.startswith(("127.", "[::1]"))}
            is_local = not loopback.isdisjoint(self.addresses)
            self._prefer([self.addresses[0], *(each for each in masters if is_local or each not in loopback)])

    def connect(
        self, is_cancelled: Callable[[], bool], options: Sequence[tuple[str, int]] = ()
    ) -> tuple[str, grpc.Channel]:
        """Returns the last good master, or the fastest other one if it doesn't answer at once. Raises `ReeveError`."""
        addresses = sorted(self.addresses, key=lambda address: address == self.failed)
        if len(addresses) == 1:
            return addresses[0], self._open(addresses[0], options)
        began = time.monotonic()
        due = {each: began + _HEAD_START_SECONDS * (2 if each == self.failed else 1) for each in addresses}
        due[addresses[0]] = began
        probes: dict[Any, tuple[str, grpc.Channel]] = {}
        answers: queue.SimpleQueue[Any] = queue.SimpleQueue()
        errors: dict[str, ReeveError] = {}
        try:
            while (
                len(errors) < len(addresses)
                and not is_cancelled()
                and (now := time.monotonic()) < began + _CONNECT_SECONDS_MAX
            ):
                for address in [each for each in due if due[each] <= now]:
                    del due[address]
                    channel = self._open(address, options)
                    check: Any = channel.unary_unary("/grpc.health.v1.Health/Check")
                    probe = check.future(b"")
                    probes[probe] = address, channel
                    probe.add_done_callback(answers.put)
                try:
                    probe = answers.get(timeout=_POLL_SECONDS)
                except queue.Empty:
                    continue
                address, channel = probes.pop(probe)
                if probe.code() is not grpc.StatusCode.UNAVAILABLE:
                    self.failed = None
                    self._prefer([address])
                    return address, channel
                channel.close()
                # It is tried again while others are pending, because it may be the next leader.
                errors[address], due[address] = parse_status(probe), now + 2 * _HEAD_START_SECONDS
        finally:
            for _, channel in probes.values():
                channel.close()
        silence = ReeveError("unavailable", "the connection timed out")
        raise max(errors.values(), key=lambda error: error.field == "store", default=silence)

    def _open(self, address: str, options: Sequence[tuple[str, int]]) -> grpc.Channel:
        trust = grpc.ssl_channel_credentials(self._cluster.authority.encode())
        return grpc.secure_channel(address, trust, [*_OPTIONS, *options])

    def _prefer(self, first: list[str]) -> None:
        learned = list(dict.fromkeys(first + self.addresses))[:_LEARNED_MAX]
        before, self.addresses = self.addresses, list(dict.fromkeys([*learned, *self._cluster.addresses]))
        # If the file can't be written, the next process starts with the given addresses.
        with suppress(OSError):
            if self._file and self.addresses != before and _make_directory(self._file.parent):
                temporary = self._file.with_name(f".{threading.get_native_id()}")
                temporary.write_text(",".join(self.addresses) + "\n")
                temporary.replace(self._file)


def _make_directory(path: Path) -> bool:
    """Creates directories only inside this user's own, because `sudo` may keep another user's home."""
    if not path.exists() and _make_directory(path.parent):
        path.mkdir(0o700)
    return path.stat().st_uid == os.geteuid()
