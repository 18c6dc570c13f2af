"""Says why a worker has ended."""

import asyncio
import signal
import threading
from concurrent.futures import Future
from contextlib import suppress

from ..client.client import Client
from ..client.status import FailureReason, TaskState
from ..cluster import Cluster
from ..errors import ReeveError
from ..model import Update

_SIGNALS = {each.value: each.name for each in signal.Signals}
_REASONS: dict[FailureReason | None, str] = {
    FailureReason.OUT_OF_MEMORY: "ran out of memory",
    FailureReason.OUT_OF_DISK: "ran out of disk space",
    FailureReason.TIMED_OUT: "reached its time limit",
    FailureReason.NODE_LOST: "was lost with its node",
    FailureReason.PREEMPTED: "was preempted",
    FailureReason.INTERRUPTED: "was interrupted",
}
# These lines hold the end of a traceback.
_OUTPUT_LINES = 20
# The node with the output may be unreachable.
_OUTPUT_SECONDS_MAX = 30


def describe_end(update: Update, memory_limit: int, python: str) -> str:
    """Returns words such as "was killed by SIGSEGV". `memory_limit` is in bytes."""
    if update.reason is FailureReason.OUT_OF_MEMORY and memory_limit:
        return f"exceeded its memory of {memory_limit / 2**20:.0f} MiB"
    if update.reason is FailureReason.COULD_NOT_START:
        return f'could not start the interpreter "{python}"'
    if update.reason in _REASONS:
        return _REASONS[update.reason]
    if update.state is TaskState.CANCELLED:
        return "was cancelled"
    if update.signal is not None:
        return f"was killed by {_SIGNALS.get(update.signal, f'signal {update.signal}')}"
    if update.exit_code is not None:
        return f"exited with code {update.exit_code}"
    return f"failed with {update.reason}" if update.reason else "was stopped by the cluster"


async def last_output(cluster: Cluster, task: str) -> str:
    """Returns the end of a task's output, or else the node's message about it. Empty: neither is available."""
    output: Future[str] = Future()
    output.set_running_or_notify_cancel()

    def read() -> None:
        text = ""
        with suppress(ReeveError):
            text = client.logs(task, tail=_OUTPUT_LINES).strip()
        with suppress(ReeveError):
            if not text and (details := client.task(task).details):
                text = details.message
        output.set_result(text)

    with Client(cluster) as client, suppress(TimeoutError, RuntimeError):
        # `asyncio.to_thread` doesn't work while the program exits. Some versions then can't start any thread.
        threading.Thread(target=read, daemon=True).start()
        return await asyncio.wait_for(asyncio.wrap_future(output), _OUTPUT_SECONDS_MAX)
    return ""
