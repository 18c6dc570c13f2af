"""Run work on a Reeve cluster.

- `Client` and `AsyncClient` submit and follow jobs.
- `ReeveExecutor` runs Python functions, like `concurrent.futures`.
- `Framework` lets you write a scheduler of your own.
- The module `task` lets a running task report progress and results.
"""

from importlib import import_module
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from .client.async_client import AsyncClient
    from .client.client import Client
    from .client.files import TaskFile
    from .client.spec import After, Checkpoint, JobSettings, Retry, Settings, Signal, TaskSpec
    from .client.status import (
        FailureReason,
        Job,
        JobState,
        Node,
        NodeState,
        TaskCounts,
        TaskDetails,
        TaskState,
        TaskStatus,
    )
    from .cluster import Cluster
    from .errors import FrameworkGone, ReeveError, SessionEnded, WorkerLost
    from .executor import ReeveExecutor, ReeveFuture
    from .framework import Framework
    from .model import Constraint, Demand, Offer, Resources, Update

_MODULES = {
    "After": "client.spec",
    "AsyncClient": "client.async_client",
    "Checkpoint": "client.spec",
    "Client": "client.client",
    "Cluster": "cluster",
    "Constraint": "model",
    "Demand": "model",
    "FailureReason": "client.status",
    "Framework": "framework",
    "FrameworkGone": "errors",
    "Job": "client.status",
    "JobSettings": "client.spec",
    "JobState": "client.status",
    "Node": "client.status",
    "NodeState": "client.status",
    "Offer": "model",
    "ReeveError": "errors",
    "ReeveExecutor": "executor",
    "ReeveFuture": "executor",
    "Resources": "model",
    "Retry": "client.spec",
    "SessionEnded": "errors",
    "Settings": "client.spec",
    "Signal": "client.spec",
    "TaskCounts": "client.status",
    "TaskDetails": "client.status",
    "TaskFile": "client.files",
    "TaskSpec": "client.spec",
    "TaskState": "client.status",
    "TaskStatus": "client.status",
    "Update": "model",
    "WorkerLost": "errors",
}

__all__ = [
    "After",
    "AsyncClient",
    "Checkpoint",
    "Client",
    "Cluster",
    "Constraint",
    "Demand",
    "FailureReason",
    "Framework",
    "FrameworkGone",
    "Job",
    "JobSettings",
    "JobState",
    "Node",
    "NodeState",
    "Offer",
    "ReeveError",
    "ReeveExecutor",
    "ReeveFuture",
    "Resources",
    "Retry",
    "SessionEnded",
    "Settings",
    "Signal",
    "TaskCounts",
    "TaskDetails",
    "TaskFile",
    "TaskSpec",
    "TaskState",
    "TaskStatus",
    "Update",
    "WorkerLost",
]


def __getattr__(name: str) -> object:
    # Names are imported on first use. Workers and tasks need no gRPC, and importing it would multiply their start time.
    if name in _MODULES:
        return getattr(import_module(f".{_MODULES[name]}", __name__), name)
    raise AttributeError(f"module {__name__!r} has no attribute {name!r}")


def __dir__() -> list[str]:
    return sorted({*globals(), *__all__})
