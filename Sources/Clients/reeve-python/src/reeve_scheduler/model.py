"""The values that frameworks send and receive."""

import enum
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Literal

from . import quantity


@dataclass(frozen=True, slots=True, init=False)
class Resources:
    """An amount of CPU (thousandths of a CPU), memory and disk (bytes).

    It accepts the values of a job file: `Resources(cpus=0.5, memory="512MiB", disk="1GB")`.
    """

    cpu_millis: int
    memory: int
    disk: int

    def __init__(self, cpus: float | str = 1, memory: int | str = "64MiB", disk: int | str = 0) -> None:
        object.__setattr__(self, "cpu_millis", quantity.cpu_millis(cpus, "cpus"))
        object.__setattr__(self, "memory", quantity.size(memory, "memory"))
        object.__setattr__(self, "disk", quantity.size(disk, "disk"))


@dataclass(frozen=True, slots=True)
class Constraint:
    """Requires that a node's attribute has one of `values`. With `excluded`, it must have none of them or be missing.

    Every node has the attributes `node` and `rack`, and those that its agent was started with.
    """

    attribute: str
    values: Sequence[str]
    excluded: bool = False


@dataclass(frozen=True, slots=True)
class Demand:
    """A request for `count` slices of one shape.

    Offers carry the `key` of their demand. If you name `racks`, other racks are offered only after `wait`
    (seconds, or a text such as "5s"). A `pinned` slice is on one node. Otherwise the rack chooses the node.
    """

    shape: Resources
    count: int
    key: int = 0
    racks: Sequence[str] = ()
    wait: float | str = 0
    pinned: bool = False
    constraints: Sequence[Constraint] = ()


@dataclass(frozen=True, slots=True)
class Offer:
    """`count` slices of one shape on one rack. Each slice takes one task or several."""

    id: int
    key: int
    """The key of the demand that this offer answers."""
    shape: Resources
    count: int
    rack: str
    pinned: bool
    node: str
    """The node of pinned slices. Empty: they aren't pinned."""
    expires: float
    """The end of the offer, on the clock of `time.monotonic`."""


@dataclass(frozen=True, slots=True)
class Task:
    """A command that a framework runs in a slice. `Client` uses `TaskSpec` instead.

    A framework can use each `id` only once. Shared settings are sent once, so give similar tasks the same `command`
    and different `arguments`. Times are seconds or texts such as "10m".
    """

    id: str
    command: Sequence[str]
    arguments: Sequence[str] = ()
    resources: Resources = field(default_factory=Resources)
    environment: Mapping[str, str] = field(default_factory=dict)
    directory: str = ""
    """The working directory. Empty: the task's sandbox."""
    time_limit: float | str = 0
    """The time limit of one attempt. 0: no limit."""
    grace: float | str = 5
    """The time between SIGTERM and SIGKILL."""
    priority: int = 0
    on_node_loss: Literal["requeue", "wait", "fail"] = "requeue"
    labels: Mapping[str, str] = field(default_factory=dict)


class State(enum.Enum):
    """The state of a framework's task."""

    UNKNOWN = 0
    """The framework has no such task."""
    QUEUED = 1
    """The task was accepted or requeued, and waits for a node."""
    ASSIGNED = 2
    RUNNING = 3
    SUCCEEDED = 4
    FAILED = 5
    CANCELLED = 6

    @property
    def ended(self) -> bool:
        """Whether the state is final."""
        return self.value >= State.SUCCEEDED.value


@dataclass(frozen=True, slots=True)
class Update:
    """The latest state of a task."""

    task: str
    state: State
    reason: str
    """A code such as `out-of-memory`. Empty: there is no problem."""
    status: int
    """The exit code, or the negative number of the signal."""
    node: str
    """The node of the latest attempt. Empty: none."""
    attempt: int
    id: int
    """The number that acknowledges this update. 0: it needs no acknowledgement."""
