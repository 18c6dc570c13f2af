"""Converts between the values of `model` and the messages of `FrameworkService`."""

import re
import time
from collections import Counter
from collections.abc import Iterable

from ._api import common_pb2, job_pb2, task_pb2
from ._api import framework_service_pb2 as pb
from .client.spec import duration, encode_constraints
from .client.status import FailureReason, TaskState, decode_word
from .model import Demand, Offer, Resources, Update

_INDEX_RANGE = re.compile(r"([0-9]+)(?: *- *([0-9]+)(?: *: *([0-9]+))?)?")


def demand(demands: Iterable[Demand]) -> pb.SetDemand:
    """Encodes demands. Raises `ReeveError` for an invalid amount."""
    return pb.SetDemand(
        demands=[
            pb.Demand(
                key=demand.key,
                resources=common_pb2.Resources(
                    cpus=demand.shape.cpu_millis / 1_000, memory_bytes=demand.shape.memory, disk_bytes=demand.shape.disk
                ),
                count=demand.count,
                constraints=encode_constraints(demand.constraints),
                preferred_racks=demand.racks,
                preference_timeout=duration(demand.wait, f"demands[{index}].wait"),
                pinned=demand.pinned,
            )
            for index, demand in enumerate(demands)
        ]
    )


def offer(message: pb.Offer) -> Offer:
    """Decodes an offer. Its lifetime starts now. Raises `ReeveError` for an invalid amount."""
    return Offer(
        id=message.offer_id,
        key=message.demand_key,
        shape=Resources(message.resources.cpus, message.resources.memory_bytes, message.resources.disk_bytes),
        count=message.count,
        rack=message.rack,
        pinned=message.node != "",
        node=message.node,
        expires=time.monotonic() + message.ttl.seconds + message.ttl.nanos / 1e9,
    )


def update(message: pb.TaskUpdate) -> Update:
    """Decodes an update."""
    return Update(
        task=message.task_id,
        state=decode_word(task_pb2.TaskState, TaskState, message.state) if message.state else None,
        reason=decode_word(common_pb2.FailureReason, FailureReason, message.reason) if message.reason else None,
        exit_code=message.exit_code if message.HasField("exit_code") else None,
        signal=message.signal if message.HasField("signal") else None,
        node=message.node,
        attempt=message.attempt_id,
        id=message.update_id,
    )


def task_sizes(tasks: Iterable[job_pb2.TaskSpec]) -> Counter[Resources]:
    """Counts the tasks of each size, with the master's defaults. Each task of an array counts."""
    default = Resources()
    counts: Counter[tuple[float, int, int]] = Counter()
    for task in tasks:
        cpus = task.cpus if task.HasField("cpus") else default.cpu_millis / 1_000
        memory = task.memory_bytes if task.HasField("memory_bytes") else default.memory
        counts[cpus, memory, task.disk_bytes] += _array_length(task.array) if task.HasField("array") else 1
    return Counter({Resources(*size): count for size, count in counts.items()})


def _array_length(array: job_pb2.ArraySpec) -> int:
    # The result for invalid indices doesn't matter, because the master rejects the accept.
    ranges = _INDEX_RANGE.findall(array.indices)
    listed = sum((int(last or first) - int(first)) // max(int(step or 1), 1) + 1 for first, last, step in ranges)
    return max(array.count, len(array.values), listed)
