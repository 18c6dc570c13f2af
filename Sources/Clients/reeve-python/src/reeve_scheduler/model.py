"""The values that frameworks send and receive."""

import enum
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from . import quantity
from .client.status import ENDED_STATES, FailureReason, TaskState


@dataclass(frozen=True, slots=True, init=False)
class Resources:
    """An amount of CPU (thousandths of a CPU), memory and disk (bytes), GPUs and custom resources.

    It accepts the values of a job file: `Resources(cpus=0.5, memory="512MiB", gpus=1, resources={"port": 2})`.
    The memory of a slice is also the default limit of its tasks. 0: no reservation and no limit.
    """

    cpu_millis: int
    memory: int
    disk: int
    gpus: float
    resources: Mapping[str, int] = field(hash=False)

    def __init__(
        self,
        cpus: float | str = 1,
        memory: int | str = 0,
        disk: int | str = 0,
        gpus: float = 0,
        resources: Mapping[str, int] | None = None,
    ) -> None:
        object.__setattr__(self, "cpu_millis", quantity.cpu_millis(cpus, "cpus"))
        object.__setattr__(self, "memory", quantity.size(memory, "memory"))
        object.__setattr__(self, "disk", quantity.size(disk, "disk"))
        object.__setattr__(self, "gpus", gpus)
        object.__setattr__(self, "resources", dict(resources or {}))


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
    (seconds, or a text such as "5s"). A `pinned` slice names its node, and its tasks never restart on another one.
    """

    shape: Resources
    count: int
    key: int = 0
    racks: Sequence[str] = ()
    wait: float | str = 0
    pinned: bool = False
    constraints: Sequence[Constraint] = ()
    inputs: Sequence[str] = ()
    """At most 64 files that the tasks will read. Nodes with most of their bytes come first, and others after `wait`."""
    image: str = ""
    """The image of the tasks, so that you get only nodes that can run it."""
    driver: str = ""
    """The driver of the tasks, so that you get only nodes that have it."""
    allow_pending: bool = False
    """Whether slices that fit on no current node wait for one. Otherwise the demand is rejected."""
    nodes: int = 1
    """The number of nodes of one slice, each with `shape`. A slice on several nodes takes one task."""
    same_rack: bool = False
    """Whether these nodes must be in one rack."""
    prefer: Sequence[Constraint] = ()
    """Conditions for the nodes that come first. Others follow after `wait`, by default the cluster's locality wait."""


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
    host: str
    """The name or IP address at which the cluster reaches `node`."""
    attributes: Mapping[str, str] = field(hash=False)
    """The attributes of `node`. Several values of one attribute are comma-separated."""
    nodes: tuple[str, ...] = ()
    """The nodes of a slice on several nodes. `node` and `rack` describe the first. Empty: each slice has one."""


class InverseOfferReason(enum.StrEnum):
    """The reason why the cluster wants resources back. It equals its text. `UNKNOWN` comes from a newer cluster."""

    DRAIN = "drain"
    INTERRUPTION = "interruption"
    MAINTENANCE = "maintenance"
    """The deadline is the start of a window, which can be weeks away. The grace period ends by then."""
    RECLAIM = "reclaim"
    UNKNOWN = "unknown"


@dataclass(frozen=True, slots=True)
class InverseOffer:
    """Your tasks on one node that the cluster is going to stop."""

    node: str
    tasks: tuple[str, ...]
    reason: InverseOfferReason
    deadline: float | None
    """The time of SIGTERM, on the clock of `time.monotonic`. `None`: a drain that waits until the tasks end."""
    rescinded: bool = False
    """Whether this takes an earlier announcement back, for example because the drain was cancelled."""


@dataclass(frozen=True, slots=True)
class FileLocation:
    """The nodes that have a file or are fetching it."""

    input: str
    size: int
    """The size in bytes. 0 if no node has the file."""
    nodes: tuple[str, ...]
    racks: tuple[str, ...]
    """The rack of each node."""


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
    """The ID of the latest attempt, such as "1.17". Empty: none."""
    id: int
    """The number that acknowledges this update. 0: it needs no acknowledgement."""
    message: str = ""
    """For people: why the task has failed, was cancelled or is pending again."""
    resource_ids: Mapping[str, tuple[str, ...]] = field(default_factory=dict, hash=False)
    """The IDs of the custom resources that a running task has got, such as `{"gpu": ("0", "3")}`."""

    @property
    def ports(self) -> tuple[int, ...]:
        """The ports of a running task."""
        return tuple(int(id) for id in self.resource_ids.get("port", ()) if id.isdigit())

    @property
    def ended(self) -> bool:
        """Whether the task is completed, failed or cancelled."""
        return self.state in ENDED_STATES
