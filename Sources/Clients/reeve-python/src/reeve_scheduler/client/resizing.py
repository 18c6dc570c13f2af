"""New resources for tasks that were submitted."""

from typing import TypedDict

from .. import quantity
from .._api import job_pb2
from . import spec


class Resize(TypedDict, total=False):
    """The amounts to set, written as in a submission. The others stay as they are."""

    cpus: float | str
    memory: int | str
    disk: int | str
    time_limit: spec.Time
    gpus: float
    nodes: int
    drop_constraint: str


def encode_change(amounts: Resize) -> job_pb2.ResourceChange:
    """Converts amounts to a message of the API."""
    given = spec.given(amounts)
    for key in given:
        spec.check_name(key, Resize.__annotations__, "amount")
    return job_pb2.ResourceChange(
        cpus=quantity.cpu_millis(given["cpus"], "cpus") / 1000 if "cpus" in given else None,
        memory_bytes=quantity.size(given["memory"], "memory") if "memory" in given else None,
        disk_bytes=quantity.size(given["disk"], "disk") if "disk" in given else None,
        time_limit=spec.duration(given["time_limit"], "time_limit") if "time_limit" in given else None,
        gpus=given.get("gpus"),
        nodes=given.get("nodes"),
        dropped_constraint=given.get("drop_constraint"),
    )
