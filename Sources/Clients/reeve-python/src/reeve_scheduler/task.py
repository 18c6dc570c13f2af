"""Lets a running task report progress, set outputs and receive warnings.

    from reeve_scheduler import task

    for step in range(steps):
        compute(step)
        task.progress(step / steps, f"step {step}")

Outside a task these functions do nothing, so your program also runs without Reeve. If the node's agent restarts,
they wait for it as long as `REEVE_CONNECT_TIMEOUT` says (default: 10s).
"""

import os
import socket
import struct
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from datetime import timedelta

from . import quantity, unix_socket
from ._node import task_pb2


class TaskError(Exception):
    """The node rejected the request or didn't answer."""


@dataclass(frozen=True)
class Warning:
    """The reason why the task will be stopped, such as `preempted` or `timed-out`, and the time that is left."""

    reason: str
    left: timedelta


def progress(fraction: float, message: str = "") -> None:
    """Reports the progress, from 0 to 1, and a line of text. `reeve show` prints both."""
    _ask(task_pb2.TaskRequest(progress=task_pb2.TaskProgress(fraction=fraction, message=message)))


def output(values: Mapping[str, object] | None = None, /, **more: object) -> None:
    """Sets values that other tasks get when this one succeeds: `output(rows=1042)` or `output({"best-score": 0.93})`."""
    pairs = {**(values or {}), **more}
    variables = [task_pb2.Variable(name=key, value=str(value)) for key, value in pairs.items()]
    _ask(task_pb2.TaskRequest(outputs=task_pb2.TaskOutputs(values=variables)))


def publish(*paths: str | os.PathLike[str]) -> None:
    """Publishes files of the sandbox as data of the job, before the task ends."""
    names = [os.fspath(path).removeprefix("./") for path in paths]
    _ask(task_pb2.TaskRequest(publish=task_pb2.PublishFiles(paths=names)))


def checkpoint() -> None:
    """Saves the directory `REEVE_CHECKPOINT`, and returns when it is saved."""
    _ask(task_pb2.TaskRequest(checkpoint=task_pb2.SaveCheckpoint()))


def resize(*, cpus: float | str | None = None, memory: int | str | None = None, disk: int | str | None = None) -> None:
    """Changes the task's resources, such as `memory="4GiB"`. With a sign the change is relative: `memory="+2GiB"`.

    Raises `TaskError` if the node doesn't have enough free resources.
    """
    change = task_pb2.ResourceChange(
        cpu_millis=_amount(cpus, quantity.cpu_millis, "cpus"),
        memory=_amount(memory, quantity.size, "memory"),
        disk=_amount(disk, quantity.size, "disk"),
    )
    _ask(task_pb2.TaskRequest(resize=change))


def _amount(value: float | str | None, read: Callable[..., int], field: str) -> task_pb2.AmountChange | None:
    if value is None:
        return None
    if isinstance(value, str) and value[:1] in ("+", "-"):
        amount = read(value[1:], field)
        return task_pb2.AmountChange(amount=-amount if value[0] == "-" else amount, relative=True)
    return task_pb2.AmountChange(amount=read(value, field))


def warning() -> Warning | None:
    """Blocks until the task is about to be stopped, so call it in a thread. Returns `None` outside a task."""
    reply = _ask(task_pb2.TaskRequest(warning=task_pb2.AwaitWarning()))
    if reply is None:
        return None
    return Warning(reply.warning.reason, timedelta(milliseconds=reply.warning.left_millis))


# The default time to wait for an agent that restarts.
_PATIENCE = "10s"
_PAUSE = 0.05


def _ask(request: task_pb2.TaskRequest) -> task_pb2.TaskReply | None:
    path = os.environ.get("REEVE_SOCKET")
    if path is None:
        return None
    request.attempt = os.environ["REEVE_ATTEMPT"]
    patience = os.environ.get("REEVE_CONNECT_TIMEOUT") or _PATIENCE
    left = quantity.micros(patience, "REEVE_CONNECT_TIMEOUT") / 1e6
    change = request.resize
    is_relative = any(amount.relative for amount in (change.cpu_millis, change.memory, change.disk))
    while True:
        may_have_arrived = False
        try:
            with socket.socket(socket.AF_UNIX) as line:
                unix_socket.connect(line, path)
                may_have_arrived = True
                reply = _exchange(line, request)
            break
        except (OSError, struct.error) as error:
            # A relative change must not be applied twice.
            if left <= 0 or (is_relative and may_have_arrived):
                raise TaskError(f"the node doesn't answer: {error}") from error
            # Only the pauses use up the patience, because the wait for a warning may take days.
            time.sleep(_PAUSE)
            left -= _PAUSE
    if reply.error:
        raise TaskError(reply.error)
    return reply


def _exchange(line: socket.socket, request: task_pb2.TaskRequest) -> task_pb2.TaskReply:
    message = request.SerializeToString()
    line.sendall(struct.pack("<I", len(message)) + message)
    with line.makefile("rb") as answers:
        (length,) = struct.unpack("<I", answers.read(4))
        return task_pb2.TaskReply.FromString(answers.read(length))
