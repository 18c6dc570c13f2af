"""Run work on a Reeve cluster.

- `Client` and `AsyncClient` submit and follow jobs.
- `ReeveExecutor` runs Python functions, like `concurrent.futures`.
- The modules `dask`, `joblib`, `ray` and `spark` run the workers of these systems.
- `Framework` lets you write a scheduler of your own.
- The module `task` lets a running task report progress and results.
"""

from importlib import import_module
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from .client.async_client import AsyncClient
    from .client.client import Client
    from .client.data import DataCopy, DataSet, DataState
    from .client.files import TaskFile
    from .client.forecasts import Forecast, ForecastTime
    from .client.messages import Message, MessageState
    from .client.schedules import Cron, Schedule, ScheduleRun
    from .client.spec import After, Checkpoint, JobSettings, Resume, Retry, Settings, Signal, TaskSpec
    from .client.status import (
        DrainRecord,
        FailureReason,
        Job,
        JobState,
        MaintenanceWindow,
        Node,
        NodeState,
        ResumeReport,
        TaskCounts,
        TaskDetails,
        TaskState,
        TaskStatus,
    )
    from .cluster import Cluster
    from .errors import FrameworkGone, ReeveError, SessionEnded, WorkerLost
    from .executor import ReeveExecutor
    from .framework import Framework
    from .model import Constraint, Demand, FileLocation, InverseOffer, InverseOfferReason, Offer, Resources, Update
    from .workers.template import WorkerSettings

_MODULES = {
    "After": "client.spec",
    "AsyncClient": "client.async_client",
    "Checkpoint": "client.spec",
    "Client": "client.client",
    "Cluster": "cluster",
    "Constraint": "model",
    "Cron": "client.schedules",
    "DataCopy": "client.data",
    "DataSet": "client.data",
    "DataState": "client.data",
    "Demand": "model",
    "DrainRecord": "client.status",
    "FailureReason": "client.status",
    "FileLocation": "model",
    "Forecast": "client.forecasts",
    "ForecastTime": "client.forecasts",
    "Framework": "framework",
    "FrameworkGone": "errors",
    "InverseOffer": "model",
    "InverseOfferReason": "model",
    "Job": "client.status",
    "JobSettings": "client.spec",
    "JobState": "client.status",
    "MaintenanceWindow": "client.status",
    "Message": "client.messages",
    "MessageState": "client.messages",
    "Node": "client.status",
    "NodeState": "client.status",
    "Offer": "model",
    "ReeveError": "errors",
    "ReeveExecutor": "executor",
    "Resources": "model",
    "Resume": "client.spec",
    "ResumeReport": "client.status",
    "Retry": "client.spec",
    "Schedule": "client.schedules",
    "ScheduleRun": "client.schedules",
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
    "WorkerSettings": "workers.template",
}

__all__ = [
    "After",
    "AsyncClient",
    "Checkpoint",
    "Client",
    "Cluster",
    "Constraint",
    "Cron",
    "DataCopy",
    "DataSet",
    "DataState",
    "Demand",
    "DrainRecord",
    "FailureReason",
    "FileLocation",
    "Forecast",
    "ForecastTime",
    "Framework",
    "FrameworkGone",
    "InverseOffer",
    "InverseOfferReason",
    "Job",
    "JobSettings",
    "JobState",
    "MaintenanceWindow",
    "Message",
    "MessageState",
    "Node",
    "NodeState",
    "Offer",
    "ReeveError",
    "ReeveExecutor",
    "Resources",
    "Resume",
    "ResumeReport",
    "Retry",
    "Schedule",
    "ScheduleRun",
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
    "WorkerSettings",
]


def __getattr__(name: str) -> object:
    # Names are imported on first use. Workers and tasks need no gRPC, and importing it would multiply their start time.
    if name in _MODULES:
        return getattr(import_module(f".{_MODULES[name]}", __name__), name)
    raise AttributeError(f"module {__name__!r} has no attribute {name!r}")


def __dir__() -> list[str]:
    return sorted({*globals(), *__all__})
