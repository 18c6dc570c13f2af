"""The values that a client returns. Each is a snapshot, and doesn't change when the cluster does."""

import enum
import warnings
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from functools import cache
from typing import Any, TypeVar

from google.protobuf.timestamp_pb2 import Timestamp

from .._api import common_pb2, job_pb2, node_service_pb2, task_pb2
from ..errors import ReeveError

E = TypeVar("E", bound=enum.StrEnum)


class JobState(enum.StrEnum):
    """The state of a job. It equals its text, so `job.state == "failed"` works. `UNKNOWN` comes from a newer cluster."""

    PENDING = "pending"
    RUNNING = "running"
    COMPLETED = "completed"
    FAILED = "failed"
    CANCELLED = "cancelled"
    UNKNOWN = "unknown"


class TaskState(enum.StrEnum):
    """The state of a task. It equals its text. `UNKNOWN` comes from a newer cluster."""

    PENDING = "pending"
    RUNNING = "running"
    COMPLETED = "completed"
    FAILED = "failed"
    CANCELLED = "cancelled"
    UNKNOWN = "unknown"


class FailureReason(enum.StrEnum):
    """The reason why a task didn't complete. It equals its text. `UNKNOWN` comes from a newer cluster."""

    EXIT_CODE = "exit-code"
    SIGNAL = "signal"
    TIMED_OUT = "timed-out"
    OUT_OF_MEMORY = "out-of-memory"
    OUT_OF_DISK = "out-of-disk"
    COULD_NOT_START = "could-not-start"
    NODE_LOST = "node-lost"
    DEPENDENCY_FAILED = "dependency-failed"
    CANCELLED = "cancelled"
    EXIT_UNKNOWN = "exit-unknown"
    JOB_STOPPED = "job-stopped"
    NOT_NEEDED = "not-needed"
    PREEMPTED = "preempted"
    INTERRUPTED = "interrupted"
    GANG_STOPPED = "gang-stopped"
    REQUEUED = "requeued"
    DATA_MISSING = "data-missing"
    DATA_UNAVAILABLE = "data-unavailable"
    INPUT_CHANGED = "input-changed"
    IMAGE_MISSING = "image-missing"
    DRIVER_FAILED = "driver-failed"
    UNKNOWN = "unknown"


class NodeState(enum.StrEnum):
    """The state of a node, as in `reeve nodes`. It equals its text."""

    UP = "up"
    DRAINING = "draining"
    DRAINED = "drained"
    INTERRUPTED = "interrupted"
    UNHEALTHY = "unhealthy"
    FAILING = "failing"
    SUSPECT = "suspect"
    LOST = "lost"
    UNKNOWN = "unknown"


ENDED_STATES = ("completed", "failed", "cancelled")


@dataclass(frozen=True, slots=True)
class TaskCounts:
    """The number of a job's tasks in each state."""

    total: int
    pending: int
    running: int
    completed: int
    failed: int
    cancelled: int

    @property
    def ended(self) -> int:
        """The completed, failed and cancelled tasks."""
        return self.completed + self.failed + self.cancelled


@dataclass(frozen=True, slots=True)
class ResumeReport:
    """The numbers of tasks that a new job reuses and runs."""

    reused: int
    to_run: int
    reasons: Mapping[str, str]
    """After a dry run, the reasons of the first 10,000 tasks that run, by their IDs."""
    warnings: list[str]
    """Sentences about reused tasks that may depend on changes that Reeve can't notice."""
    renamed_job: str
    """The new ID of the job that had this one's ID. Empty: none."""


@dataclass(frozen=True, slots=True)
class Job:
    """A job and its progress. `str(job)` is its ID. Times are in UTC."""

    id: str
    name: str
    user: str
    state: JobState
    counts: TaskCounts
    labels: Mapping[str, str]
    open: bool
    """Whether you can add tasks."""
    create_time: datetime
    end_time: datetime | None
    resume_report: ResumeReport | None = None
    """Only in the result of a submission with `resume`."""
    lost_output_repeats: int = 0
    """How often a completed task ran again, because one of its outputs was lost."""
    changed_input_repeats: int = 0
    """How often a task ran again, because a task that it had read from gave other results."""
    requeues: int = 0
    """How often a task ran again, such as after a lost node, a preemption or a drain."""
    role: str = ""
    """The role whose share the tasks use."""
    data_warnings: tuple[str, ...] = ()
    """Lines that name the nodes whose copies of shared inputs differ."""
    number: int = 0
    """The number of the job. As a text, you can use it in place of `id`."""
    comment: str = ""

    @property
    def ended(self) -> bool:
        """Whether the job is completed, failed or cancelled."""
        return self.state in ENDED_STATES

    def __str__(self) -> str:
        return self.id


@dataclass(frozen=True, slots=True)
class TaskDetails:
    """The command and results of a task. If the job is another user's, `redacted` is set and they are empty."""

    command: list[str]
    value: str | None
    """The task's entry in the `values` of its array."""
    parameters: Mapping[str, str]
    """The fields of `value`. A value without fields has the name "value"."""
    results: Mapping[str, str]
    """The values that an ended task has set with `task.output` or `reeve task output`."""
    message: str
    """A sentence about the failure. Empty: none."""
    progress: float | None
    """The last report of a running task, from 0 to 1."""
    progress_message: str
    redacted: bool
    failure_hint: str = ""
    """The next step after the failure. Empty: none is known."""
    rerun_message: str = ""
    """Why Reeve has repeated the completed task. Empty: it hasn't."""
    image: str = ""
    """The image of the task's container. Empty: none."""
    nodes: tuple[str, ...] = ()
    """The nodes of the latest attempt, by node rank. Empty: the task has one node, or is queued."""
    resource_ids: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    """The IDs of the custom resources that the running task has got, such as its ports."""


@dataclass(frozen=True, slots=True)
class TaskStatus:
    """A task and its result. `str(task)` is `JOB/TASK`. Times are in UTC, and `None` until they have happened."""

    job_id: str
    id: str
    index: int | None
    """The index in its array. `None`: it isn't in one."""
    state: TaskState
    held: bool
    reason: FailureReason | None
    exit_code: int | None
    """`None`: the command hasn't exited by itself."""
    signal: int | None
    node: str
    """The node of the latest attempt. Empty: none."""
    attempts: int
    priority: int
    cpus: float
    memory: int
    """The reserved memory in bytes."""
    labels: Mapping[str, str]
    start_time: datetime | None
    end_time: datetime | None
    cpu_time: timedelta
    peak_memory: int
    """The highest memory usage in bytes."""
    details: TaskDetails | None
    """Set by `Client.task`, and by other methods with `details=True`."""
    node_count: int = 1
    """The number of nodes. Each has `cpus` and `memory`, and `node` is the first."""
    gpu_load: float | None = None
    """The mean load of its GPUs, 0 to 1. None: not measured. A running task has it only with `details`."""
    peak_gpu_memory: int | None = None
    """The highest memory usage of one GPU in bytes. None: not measured."""
    hook: str | None = None
    """`"prolog"` or `"epilog"` while the task waits for this program of its node."""

    @property
    def ended(self) -> bool:
        """Whether the task is completed, failed or cancelled."""
        return self.state in ENDED_STATES

    def __str__(self) -> str:
        return f"{self.job_id}/{self.id}"


@dataclass(frozen=True, slots=True)
class DrainRecord:
    """The origin of a drain or a maintenance window."""

    reason: str
    author: str
    time: datetime


@dataclass(frozen=True, slots=True)
class MaintenanceWindow:
    """A period in which a node runs no tasks."""

    start: datetime
    end: datetime
    record: DrainRecord


@dataclass(frozen=True, slots=True)
class Node:
    """A machine that runs tasks. Memory is in bytes."""

    name: str
    rack: str
    state: NodeState
    problem: str
    """The reason why the node is lost, interrupted, unhealthy or failing. Empty: none."""
    running_tasks: int
    cpus: float
    free_cpus: float
    gpus: int
    free_gpus: float
    """The unused GPUs plus the free parts of shared ones."""
    memory: int
    free_memory: int
    attributes: Mapping[str, str]
    """Several values of one attribute are comma-separated."""
    drain: DrainRecord | None
    """`None`: the node isn't drained."""
    windows: tuple[MaintenanceWindow, ...]


def _words(wire: Any) -> dict[str, int]:
    """Maps the words of a protobuf enum to its numbers, such as `timed-out` for `FAILURE_REASON_TIMED_OUT`."""
    prefix = wire.Name(0).removesuffix("UNSPECIFIED")
    return {name.removeprefix(prefix).lower().replace("_", "-"): number for name, number in wire.items() if number}


def encode_word(wire: Any, word: str, field: str) -> Any:
    """Returns the value of the protobuf enum `wire` for a word. Raises `ReeveError` for an unknown word."""
    words = _words(wire)
    if word not in words:
        raise ReeveError("invalid", f'invalid value "{word}"', field, f"use one of {', '.join(words)}")
    return words[word]


def encode_words(wire: Any, words: str | Iterable[str], field: str) -> list[Any]:
    """Like `encode_word`, for one word or several."""
    return [encode_word(wire, word, field) for word in ([words] if isinstance(words, str) else words)]


@cache
def _members(wire: Any, kind: type[enum.StrEnum]) -> dict[int, Any]:
    words = _words(wire)
    return {words[member]: member for member in kind if member in words}


def decode_word(wire: Any, kind: type[E], number: int) -> E:
    """Returns the member of `kind` for a value of the protobuf enum `wire`."""
    member: E = _members(wire, kind).get(number) or kind("unknown")
    return member


def _time(stamp: Timestamp) -> datetime:
    return datetime.fromtimestamp(stamp.seconds + stamp.nanos / 1e9, UTC)


def decode_job(job: job_pb2.Job) -> Job:
    """Converts a message of the API. Warns about settings that won't act, and about reused results that may be old."""
    for text in [*job.option_warnings, *(job.resume_report.warnings if job.resume_report.reused_task_count else [])]:
        warnings.warn(text, stacklevel=3)
    counts = job.task_counts
    return Job(
        id=job.job_id,
        name=job.name,
        user=job.user,
        role=job.role,
        number=job.number,
        comment=job.comment,
        state=decode_word(job_pb2.JobState, JobState, job.state),
        counts=TaskCounts(
            counts.total, counts.pending, counts.running, counts.completed, counts.failed, counts.cancelled
        ),
        labels=dict(job.labels),
        open=job.open,
        create_time=_time(job.create_time),
        end_time=_time(job.end_time) if job.HasField("end_time") else None,
        resume_report=_decode_report(job.resume_report) if job.HasField("resume_report") else None,
        lost_output_repeats=job.lost_output_repeats,
        data_warnings=tuple(job.data_warnings),
        changed_input_repeats=job.changed_input_repeats,
        requeues=job.requeues,
    )


def _decode_report(report: job_pb2.ResumeReport) -> ResumeReport:
    reasons = {each.task_id: each.reason for each in report.reasons}
    return ResumeReport(
        report.reused_task_count, report.run_task_count, reasons, list(report.warnings), report.renamed_job_id
    )


def decode_task(task: task_pb2.Task) -> TaskStatus:
    """Converts a message of the API."""
    has, usage, resources = task.HasField, task.usage, task.resources
    return TaskStatus(
        job_id=task.job_id,
        id=task.task_id,
        index=task.array_index if has("array_index") else None,
        state=decode_word(task_pb2.TaskState, TaskState, task.state),
        held=task.held,
        reason=decode_word(common_pb2.FailureReason, FailureReason, task.reason) if task.reason else None,
        exit_code=task.exit_code if has("exit_code") else None,
        signal=task.signal if has("signal") else None,
        node=task.node,
        attempts=task.attempt_count,
        priority=task.priority,
        cpus=resources.cpus,
        memory=resources.memory_bytes,
        labels=dict(task.labels) if task.labels else {},
        start_time=_time(task.start_time) if has("start_time") else None,
        end_time=_time(task.end_time) if has("end_time") else None,
        cpu_time=usage.cpu_time.ToTimedelta(),
        peak_memory=usage.peak_memory_bytes,
        details=_decode_details(task.details) if has("details") else None,
        node_count=task.node_count,
        gpu_load=task.gpu_usage.load if has("gpu_usage") else None,
        peak_gpu_memory=task.gpu_usage.peak_memory_bytes if has("gpu_usage") else None,
        hook={task_pb2.TASK_HOOK_PROLOG: "prolog", task_pb2.TASK_HOOK_EPILOG: "epilog"}.get(task.hook),
    )


def _decode_details(details: task_pb2.TaskDetails) -> TaskDetails:
    return TaskDetails(
        command=list(details.command),
        value=details.array_value if details.HasField("array_value") else None,
        parameters={each.name: each.value for each in details.parameters},
        results=dict(sorted(details.results.items())),
        message=details.message,
        progress=details.progress if details.HasField("progress") else None,
        progress_message=details.progress_message,
        redacted=details.redacted,
        failure_hint=details.failure_hint,
        rerun_message=details.rerun_message,
        image=details.image,
        nodes=tuple(member.attempt.node for member in details.members),
        resource_ids={name: tuple(ids.split(",")) for name, ids in details.resource_ids.items()},
    )


def _record(record: node_service_pb2.DrainRecord) -> DrainRecord:
    return DrainRecord(record.reason, record.author, _time(record.create_time))


def decode_node(node: node_service_pb2.Node) -> Node:
    """Converts a message of the API."""
    return Node(
        name=node.name,
        rack=node.rack,
        state=decode_word(node_service_pb2.NodeState, NodeState, node.state),
        problem=node.problem,
        running_tasks=node.running_task_count,
        cpus=node.total.cpus,
        free_cpus=node.free.cpus,
        gpus=node.custom_resources.get("gpu", 0),
        free_gpus=node.free_gpus,
        memory=node.total.memory_bytes,
        free_memory=node.free.memory_bytes,
        attributes=dict(node.attributes),
        drain=_record(node.drain_record) if node.drained else None,
        windows=tuple(
            MaintenanceWindow(_time(window.start_time), _time(window.end_time), _record(window.record))
            for window in node.windows
        ),
    )
