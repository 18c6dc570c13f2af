"""The values that frameworks send and receive."""

from collections.abc import Sequence
from dataclasses import dataclass

from . import quantity
from .client.status import ENDED_STATES, FailureReason, TaskState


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
class Update:
    """The latest state of a task."""

    task: str
    state: TaskState | None
    """`None`: you named the task in `kill` or `reconcile`, but the framework has no such task."""
    reason: FailureReason | None
    """The reason why the task or its last attempt failed."""
    exit_code: int | None
    """`None`: the command hasn't exited by itself."""
    signal: int | None
    node: str
    """The node of the latest attempt. Empty: none."""
    attempt: str
    """The ID of the latest attempt, such as "1.17". Empty: the task waits for its next attempt, or had none."""
    id: int
    """The number that acknowledges this update. 0: it needs no acknowledgement."""

    @property
    def ended(self) -> bool:
        """Whether the task is completed, failed or cancelled."""
        return self.state in ENDED_STATES
