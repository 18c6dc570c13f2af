from reeve_scheduler._internal import job_pb2 as _job_pb2
from reeve_scheduler._internal import columns_pb2 as _columns_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class ClaimedResources(_message.Message):
    __slots__ = ["exclusive_count", "groups", "index", "shared_gpu_millis", "shared_gpus", "units", "whole_gpus"]
    EXCLUSIVE_COUNT_FIELD_NUMBER: _ClassVar[int]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    INDEX_FIELD_NUMBER: _ClassVar[int]
    SHARED_GPUS_FIELD_NUMBER: _ClassVar[int]
    SHARED_GPU_MILLIS_FIELD_NUMBER: _ClassVar[int]
    UNITS_FIELD_NUMBER: _ClassVar[int]
    WHOLE_GPUS_FIELD_NUMBER: _ClassVar[int]
    exclusive_count: int
    groups: _containers.RepeatedScalarFieldContainer[str]
    index: int
    shared_gpu_millis: _containers.RepeatedScalarFieldContainer[int]
    shared_gpus: _containers.RepeatedScalarFieldContainer[int]
    units: _containers.RepeatedCompositeFieldContainer[_job_pb2.Units]
    whole_gpus: int
    def __init__(self, index: _Optional[int] = ..., whole_gpus: _Optional[int] = ..., shared_gpus: _Optional[_Iterable[int]] = ..., shared_gpu_millis: _Optional[_Iterable[int]] = ..., units: _Optional[_Iterable[_Union[_job_pb2.Units, _Mapping]]] = ..., groups: _Optional[_Iterable[str]] = ..., exclusive_count: _Optional[int] = ...) -> None: ...

class Generation(_message.Message):
    __slots__ = ["number", "term"]
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    TERM_FIELD_NUMBER: _ClassVar[int]
    number: int
    term: int
    def __init__(self, term: _Optional[int] = ..., number: _Optional[int] = ...) -> None: ...

class Heartbeat(_message.Message):
    __slots__ = ["without_master"]
    WITHOUT_MASTER_FIELD_NUMBER: _ClassVar[int]
    without_master: bool
    def __init__(self, without_master: bool = ...) -> None: ...

class HeldColumns(_message.Message):
    __slots__ = ["holds", "nodes"]
    HOLDS_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    holds: _containers.RepeatedScalarFieldContainer[int]
    nodes: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, holds: _Optional[_Iterable[int]] = ..., nodes: _Optional[_Iterable[int]] = ...) -> None: ...

class HoldRoom(_message.Message):
    __slots__ = ["id", "preemption", "shape", "suggested_node", "takes"]
    ID_FIELD_NUMBER: _ClassVar[int]
    PREEMPTION_FIELD_NUMBER: _ClassVar[int]
    SHAPE_FIELD_NUMBER: _ClassVar[int]
    SUGGESTED_NODE_FIELD_NUMBER: _ClassVar[int]
    TAKES_FIELD_NUMBER: _ClassVar[int]
    id: int
    preemption: Preemption
    shape: int
    suggested_node: int
    takes: _containers.RepeatedCompositeFieldContainer[HoldTake]
    def __init__(self, id: _Optional[int] = ..., shape: _Optional[int] = ..., suggested_node: _Optional[int] = ..., takes: _Optional[_Iterable[_Union[HoldTake, _Mapping]]] = ..., preemption: _Optional[_Union[Preemption, _Mapping]] = ...) -> None: ...

class HoldTake(_message.Message):
    __slots__ = ["most", "role"]
    MOST_FIELD_NUMBER: _ClassVar[int]
    ROLE_FIELD_NUMBER: _ClassVar[int]
    most: _job_pb2.Resources
    role: int
    def __init__(self, role: _Optional[int] = ..., most: _Optional[_Union[_job_pb2.Resources, _Mapping]] = ...) -> None: ...

class HoldUses(_message.Message):
    __slots__ = ["attempts", "holds"]
    ATTEMPTS_FIELD_NUMBER: _ClassVar[int]
    HOLDS_FIELD_NUMBER: _ClassVar[int]
    attempts: _containers.RepeatedScalarFieldContainer[int]
    holds: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, attempts: _Optional[_Iterable[int]] = ..., holds: _Optional[_Iterable[int]] = ...) -> None: ...

class KnownAttempts(_message.Message):
    __slots__ = ["attempts", "priorities", "roles"]
    ATTEMPTS_FIELD_NUMBER: _ClassVar[int]
    PRIORITIES_FIELD_NUMBER: _ClassVar[int]
    ROLES_FIELD_NUMBER: _ClassVar[int]
    attempts: _containers.RepeatedScalarFieldContainer[int]
    priorities: _containers.RepeatedScalarFieldContainer[int]
    roles: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, attempts: _Optional[_Iterable[int]] = ..., roles: _Optional[_Iterable[int]] = ..., priorities: _Optional[_Iterable[int]] = ...) -> None: ...

class NodeProfile(_message.Message):
    __slots__ = ["attributes", "index", "name", "total", "units"]
    ATTRIBUTES_FIELD_NUMBER: _ClassVar[int]
    INDEX_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    TOTAL_FIELD_NUMBER: _ClassVar[int]
    UNITS_FIELD_NUMBER: _ClassVar[int]
    attributes: _containers.RepeatedCompositeFieldContainer[_job_pb2.Variable]
    index: int
    name: str
    total: _job_pb2.Resources
    units: _containers.RepeatedCompositeFieldContainer[_job_pb2.Units]
    def __init__(self, index: _Optional[int] = ..., name: _Optional[str] = ..., total: _Optional[_Union[_job_pb2.Resources, _Mapping]] = ..., units: _Optional[_Iterable[_Union[_job_pb2.Units, _Mapping]]] = ..., attributes: _Optional[_Iterable[_Union[_job_pb2.Variable, _Mapping]]] = ...) -> None: ...

class NodeState(_message.Message):
    __slots__ = ["address", "attributes", "awaiting_driver", "data", "doubt", "free", "gpu_remainders", "images", "interruption", "name", "number", "problem", "running", "state", "total", "units", "units_free", "use", "writes"]
    ADDRESS_FIELD_NUMBER: _ClassVar[int]
    ATTRIBUTES_FIELD_NUMBER: _ClassVar[int]
    AWAITING_DRIVER_FIELD_NUMBER: _ClassVar[int]
    DATA_FIELD_NUMBER: _ClassVar[int]
    DOUBT_FIELD_NUMBER: _ClassVar[int]
    FREE_FIELD_NUMBER: _ClassVar[int]
    GPU_REMAINDERS_FIELD_NUMBER: _ClassVar[int]
    IMAGES_FIELD_NUMBER: _ClassVar[int]
    INTERRUPTION_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    RUNNING_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    TOTAL_FIELD_NUMBER: _ClassVar[int]
    UNITS_FIELD_NUMBER: _ClassVar[int]
    UNITS_FREE_FIELD_NUMBER: _ClassVar[int]
    USE_FIELD_NUMBER: _ClassVar[int]
    WRITES_FIELD_NUMBER: _ClassVar[int]
    address: str
    attributes: _containers.RepeatedCompositeFieldContainer[_job_pb2.Variable]
    awaiting_driver: _containers.RepeatedScalarFieldContainer[int]
    data: _columns_pb2.DataFigures
    doubt: str
    free: _job_pb2.Resources
    gpu_remainders: _containers.RepeatedScalarFieldContainer[int]
    images: _job_pb2.NodeImages
    interruption: str
    name: str
    number: int
    problem: str
    running: int
    state: str
    total: _job_pb2.Resources
    units: _containers.RepeatedCompositeFieldContainer[_job_pb2.Units]
    units_free: _containers.RepeatedCompositeFieldContainer[_job_pb2.Units]
    use: _columns_pb2.NodeUse
    writes: _columns_pb2.NodeWrites
    def __init__(self, number: _Optional[int] = ..., name: _Optional[str] = ..., state: _Optional[str] = ..., total: _Optional[_Union[_job_pb2.Resources, _Mapping]] = ..., free: _Optional[_Union[_job_pb2.Resources, _Mapping]] = ..., running: _Optional[int] = ..., address: _Optional[str] = ..., attributes: _Optional[_Iterable[_Union[_job_pb2.Variable, _Mapping]]] = ..., units: _Optional[_Iterable[_Union[_job_pb2.Units, _Mapping]]] = ..., units_free: _Optional[_Iterable[_Union[_job_pb2.Units, _Mapping]]] = ..., gpu_remainders: _Optional[_Iterable[int]] = ..., data: _Optional[_Union[_columns_pb2.DataFigures, _Mapping]] = ..., problem: _Optional[str] = ..., interruption: _Optional[str] = ..., doubt: _Optional[str] = ..., use: _Optional[_Union[_columns_pb2.NodeUse, _Mapping]] = ..., images: _Optional[_Union[_job_pb2.NodeImages, _Mapping]] = ..., awaiting_driver: _Optional[_Iterable[int]] = ..., writes: _Optional[_Union[_columns_pb2.NodeWrites, _Mapping]] = ...) -> None: ...

class Preemption(_message.Message):
    __slots__ = ["below", "role"]
    BELOW_FIELD_NUMBER: _ClassVar[int]
    ROLE_FIELD_NUMBER: _ClassVar[int]
    below: int
    role: int
    def __init__(self, role: _Optional[int] = ..., below: _Optional[int] = ...) -> None: ...

class PreemptionColumns(_message.Message):
    __slots__ = ["attempts", "holds"]
    ATTEMPTS_FIELD_NUMBER: _ClassVar[int]
    HOLDS_FIELD_NUMBER: _ClassVar[int]
    attempts: _containers.RepeatedScalarFieldContainer[int]
    holds: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, attempts: _Optional[_Iterable[int]] = ..., holds: _Optional[_Iterable[int]] = ...) -> None: ...

class RackAssignment(_message.Message):
    __slots__ = ["cluster", "drained", "generation", "name", "node_timeout_micros", "placement", "rack", "removed", "roster", "term"]
    CLUSTER_FIELD_NUMBER: _ClassVar[int]
    DRAINED_FIELD_NUMBER: _ClassVar[int]
    GENERATION_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    NODE_TIMEOUT_MICROS_FIELD_NUMBER: _ClassVar[int]
    PLACEMENT_FIELD_NUMBER: _ClassVar[int]
    RACK_FIELD_NUMBER: _ClassVar[int]
    REMOVED_FIELD_NUMBER: _ClassVar[int]
    ROSTER_FIELD_NUMBER: _ClassVar[int]
    TERM_FIELD_NUMBER: _ClassVar[int]
    cluster: bytes
    drained: _containers.RepeatedScalarFieldContainer[int]
    generation: Generation
    name: str
    node_timeout_micros: int
    placement: int
    rack: int
    removed: _containers.RepeatedScalarFieldContainer[int]
    roster: _containers.RepeatedCompositeFieldContainer[RosterNode]
    term: int
    def __init__(self, cluster: _Optional[bytes] = ..., rack: _Optional[int] = ..., term: _Optional[int] = ..., generation: _Optional[_Union[Generation, _Mapping]] = ..., roster: _Optional[_Iterable[_Union[RosterNode, _Mapping]]] = ..., name: _Optional[str] = ..., drained: _Optional[_Iterable[int]] = ..., placement: _Optional[int] = ..., node_timeout_micros: _Optional[int] = ..., removed: _Optional[_Iterable[int]] = ...) -> None: ...

class RackDown(_message.Message):
    __slots__ = ["assignment", "heartbeat", "orders"]
    ASSIGNMENT_FIELD_NUMBER: _ClassVar[int]
    HEARTBEAT_FIELD_NUMBER: _ClassVar[int]
    ORDERS_FIELD_NUMBER: _ClassVar[int]
    assignment: RackAssignment
    heartbeat: Heartbeat
    orders: RackOrders
    def __init__(self, assignment: _Optional[_Union[RackAssignment, _Mapping]] = ..., orders: _Optional[_Union[RackOrders, _Mapping]] = ..., heartbeat: _Optional[_Union[Heartbeat, _Mapping]] = ...) -> None: ...

class RackHello(_message.Message):
    __slots__ = ["address", "claim", "cluster", "incarnation", "protocol", "rack"]
    ADDRESS_FIELD_NUMBER: _ClassVar[int]
    CLAIM_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_FIELD_NUMBER: _ClassVar[int]
    INCARNATION_FIELD_NUMBER: _ClassVar[int]
    PROTOCOL_FIELD_NUMBER: _ClassVar[int]
    RACK_FIELD_NUMBER: _ClassVar[int]
    address: str
    claim: int
    cluster: bytes
    incarnation: int
    protocol: int
    rack: str
    def __init__(self, protocol: _Optional[int] = ..., cluster: _Optional[bytes] = ..., rack: _Optional[str] = ..., address: _Optional[str] = ..., incarnation: _Optional[int] = ..., claim: _Optional[int] = ...) -> None: ...

class RackOffer(_message.Message):
    __slots__ = ["availabilities", "backlog_counts", "backlog_shapes", "claims", "free_cpu_millis", "free_disk", "free_memory", "locality_wait_micros", "lowest_priorities", "nodes", "occupants", "prefers_data", "profiles", "roles"]
    AVAILABILITIES_FIELD_NUMBER: _ClassVar[int]
    BACKLOG_COUNTS_FIELD_NUMBER: _ClassVar[int]
    BACKLOG_SHAPES_FIELD_NUMBER: _ClassVar[int]
    CLAIMS_FIELD_NUMBER: _ClassVar[int]
    FREE_CPU_MILLIS_FIELD_NUMBER: _ClassVar[int]
    FREE_DISK_FIELD_NUMBER: _ClassVar[int]
    FREE_MEMORY_FIELD_NUMBER: _ClassVar[int]
    LOCALITY_WAIT_MICROS_FIELD_NUMBER: _ClassVar[int]
    LOWEST_PRIORITIES_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    OCCUPANTS_FIELD_NUMBER: _ClassVar[int]
    PREFERS_DATA_FIELD_NUMBER: _ClassVar[int]
    PROFILES_FIELD_NUMBER: _ClassVar[int]
    ROLES_FIELD_NUMBER: _ClassVar[int]
    availabilities: _containers.RepeatedScalarFieldContainer[int]
    backlog_counts: _containers.RepeatedScalarFieldContainer[int]
    backlog_shapes: _containers.RepeatedScalarFieldContainer[int]
    claims: _containers.RepeatedCompositeFieldContainer[ClaimedResources]
    free_cpu_millis: _containers.RepeatedScalarFieldContainer[int]
    free_disk: _containers.RepeatedScalarFieldContainer[int]
    free_memory: _containers.RepeatedScalarFieldContainer[int]
    locality_wait_micros: int
    lowest_priorities: _containers.RepeatedScalarFieldContainer[int]
    nodes: _containers.RepeatedScalarFieldContainer[int]
    occupants: _containers.RepeatedScalarFieldContainer[int]
    prefers_data: bool
    profiles: _containers.RepeatedCompositeFieldContainer[NodeProfile]
    roles: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, nodes: _Optional[_Iterable[int]] = ..., availabilities: _Optional[_Iterable[int]] = ..., free_cpu_millis: _Optional[_Iterable[int]] = ..., free_memory: _Optional[_Iterable[int]] = ..., free_disk: _Optional[_Iterable[int]] = ..., occupants: _Optional[_Iterable[int]] = ..., claims: _Optional[_Iterable[_Union[ClaimedResources, _Mapping]]] = ..., profiles: _Optional[_Iterable[_Union[NodeProfile, _Mapping]]] = ..., backlog_shapes: _Optional[_Iterable[int]] = ..., backlog_counts: _Optional[_Iterable[int]] = ..., roles: _Optional[_Iterable[int]] = ..., lowest_priorities: _Optional[_Iterable[int]] = ..., prefers_data: bool = ..., locality_wait_micros: _Optional[int] = ...) -> None: ...

class RackOrders(_message.Message):
    __slots__ = ["acknowledged", "arrivals", "batch", "data", "departures", "holds", "kills", "known", "launches", "messages", "placement", "recalls", "recorded_power_cuts", "releases", "removals", "reserved", "services", "shapes", "suggestions", "uses"]
    ACKNOWLEDGED_FIELD_NUMBER: _ClassVar[int]
    ARRIVALS_FIELD_NUMBER: _ClassVar[int]
    BATCH_FIELD_NUMBER: _ClassVar[int]
    DATA_FIELD_NUMBER: _ClassVar[int]
    DEPARTURES_FIELD_NUMBER: _ClassVar[int]
    HOLDS_FIELD_NUMBER: _ClassVar[int]
    KILLS_FIELD_NUMBER: _ClassVar[int]
    KNOWN_FIELD_NUMBER: _ClassVar[int]
    LAUNCHES_FIELD_NUMBER: _ClassVar[int]
    MESSAGES_FIELD_NUMBER: _ClassVar[int]
    PLACEMENT_FIELD_NUMBER: _ClassVar[int]
    RECALLS_FIELD_NUMBER: _ClassVar[int]
    RECORDED_POWER_CUTS_FIELD_NUMBER: _ClassVar[int]
    RELEASES_FIELD_NUMBER: _ClassVar[int]
    REMOVALS_FIELD_NUMBER: _ClassVar[int]
    RESERVED_FIELD_NUMBER: _ClassVar[int]
    SERVICES_FIELD_NUMBER: _ClassVar[int]
    SHAPES_FIELD_NUMBER: _ClassVar[int]
    SUGGESTIONS_FIELD_NUMBER: _ClassVar[int]
    USES_FIELD_NUMBER: _ClassVar[int]
    acknowledged: _containers.RepeatedScalarFieldContainer[int]
    arrivals: _containers.RepeatedCompositeFieldContainer[RosterNode]
    batch: int
    data: _columns_pb2.DataExchange
    departures: _containers.RepeatedScalarFieldContainer[int]
    holds: _containers.RepeatedCompositeFieldContainer[HoldRoom]
    kills: _columns_pb2.KillColumns
    known: KnownAttempts
    launches: _columns_pb2.LaunchColumns
    messages: _columns_pb2.MessageColumns
    placement: int
    recalls: _containers.RepeatedCompositeFieldContainer[Recall]
    recorded_power_cuts: _containers.RepeatedCompositeFieldContainer[RecordedPowerCut]
    releases: _containers.RepeatedScalarFieldContainer[int]
    removals: _containers.RepeatedScalarFieldContainer[int]
    reserved: ReservedNodes
    services: _containers.RepeatedCompositeFieldContainer[ServiceChange]
    shapes: _containers.RepeatedCompositeFieldContainer[Shape]
    suggestions: SuggestionColumns
    uses: HoldUses
    def __init__(self, batch: _Optional[int] = ..., launches: _Optional[_Union[_columns_pb2.LaunchColumns, _Mapping]] = ..., kills: _Optional[_Union[_columns_pb2.KillColumns, _Mapping]] = ..., acknowledged: _Optional[_Iterable[int]] = ..., recalls: _Optional[_Iterable[_Union[Recall, _Mapping]]] = ..., shapes: _Optional[_Iterable[_Union[Shape, _Mapping]]] = ..., holds: _Optional[_Iterable[_Union[HoldRoom, _Mapping]]] = ..., uses: _Optional[_Union[HoldUses, _Mapping]] = ..., releases: _Optional[_Iterable[int]] = ..., known: _Optional[_Union[KnownAttempts, _Mapping]] = ..., services: _Optional[_Iterable[_Union[ServiceChange, _Mapping]]] = ..., arrivals: _Optional[_Iterable[_Union[RosterNode, _Mapping]]] = ..., departures: _Optional[_Iterable[int]] = ..., placement: _Optional[int] = ..., messages: _Optional[_Union[_columns_pb2.MessageColumns, _Mapping]] = ..., reserved: _Optional[_Union[ReservedNodes, _Mapping]] = ..., suggestions: _Optional[_Union[SuggestionColumns, _Mapping]] = ..., removals: _Optional[_Iterable[int]] = ..., recorded_power_cuts: _Optional[_Iterable[_Union[RecordedPowerCut, _Mapping]]] = ..., data: _Optional[_Union[_columns_pb2.DataExchange, _Mapping]] = ...) -> None: ...

class RackReport(_message.Message):
    __slots__ = ["counted_in", "data", "ends", "held", "lost", "nodes", "offer", "preempted", "returned", "running", "unheld", "waiting"]
    COUNTED_IN_FIELD_NUMBER: _ClassVar[int]
    DATA_FIELD_NUMBER: _ClassVar[int]
    ENDS_FIELD_NUMBER: _ClassVar[int]
    HELD_FIELD_NUMBER: _ClassVar[int]
    LOST_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    OFFER_FIELD_NUMBER: _ClassVar[int]
    PREEMPTED_FIELD_NUMBER: _ClassVar[int]
    RETURNED_FIELD_NUMBER: _ClassVar[int]
    RUNNING_FIELD_NUMBER: _ClassVar[int]
    UNHELD_FIELD_NUMBER: _ClassVar[int]
    WAITING_FIELD_NUMBER: _ClassVar[int]
    counted_in: int
    data: _columns_pb2.DataExchange
    ends: _columns_pb2.EndColumns
    held: HeldColumns
    lost: _columns_pb2.LostColumns
    nodes: _containers.RepeatedCompositeFieldContainer[NodeState]
    offer: RackOffer
    preempted: PreemptionColumns
    returned: _columns_pb2.AttemptColumns
    running: _columns_pb2.StartColumns
    unheld: _containers.RepeatedScalarFieldContainer[int]
    waiting: _columns_pb2.AttemptColumns
    def __init__(self, counted_in: _Optional[int] = ..., waiting: _Optional[_Union[_columns_pb2.AttemptColumns, _Mapping]] = ..., running: _Optional[_Union[_columns_pb2.StartColumns, _Mapping]] = ..., ends: _Optional[_Union[_columns_pb2.EndColumns, _Mapping]] = ..., returned: _Optional[_Union[_columns_pb2.AttemptColumns, _Mapping]] = ..., lost: _Optional[_Union[_columns_pb2.LostColumns, _Mapping]] = ..., offer: _Optional[_Union[RackOffer, _Mapping]] = ..., nodes: _Optional[_Iterable[_Union[NodeState, _Mapping]]] = ..., held: _Optional[_Union[HeldColumns, _Mapping]] = ..., unheld: _Optional[_Iterable[int]] = ..., preempted: _Optional[_Union[PreemptionColumns, _Mapping]] = ..., data: _Optional[_Union[_columns_pb2.DataExchange, _Mapping]] = ...) -> None: ...

class RackUp(_message.Message):
    __slots__ = ["heartbeat", "hello", "report", "statement"]
    HEARTBEAT_FIELD_NUMBER: _ClassVar[int]
    HELLO_FIELD_NUMBER: _ClassVar[int]
    REPORT_FIELD_NUMBER: _ClassVar[int]
    STATEMENT_FIELD_NUMBER: _ClassVar[int]
    heartbeat: Heartbeat
    hello: RackHello
    report: RackReport
    statement: RackReport
    def __init__(self, hello: _Optional[_Union[RackHello, _Mapping]] = ..., statement: _Optional[_Union[RackReport, _Mapping]] = ..., report: _Optional[_Union[RackReport, _Mapping]] = ..., heartbeat: _Optional[_Union[Heartbeat, _Mapping]] = ...) -> None: ...

class Recall(_message.Message):
    __slots__ = ["count", "shape"]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    SHAPE_FIELD_NUMBER: _ClassVar[int]
    count: int
    shape: int
    def __init__(self, shape: _Optional[int] = ..., count: _Optional[int] = ...) -> None: ...

class RecordedPowerCut(_message.Message):
    __slots__ = ["epoch", "node"]
    EPOCH_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    epoch: int
    node: int
    def __init__(self, node: _Optional[int] = ..., epoch: _Optional[int] = ...) -> None: ...

class ReservedNodes(_message.Message):
    __slots__ = ["nodes"]
    NODES_FIELD_NUMBER: _ClassVar[int]
    nodes: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, nodes: _Optional[_Iterable[int]] = ...) -> None: ...

class RosterNode(_message.Message):
    __slots__ = ["name", "number", "since"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    SINCE_FIELD_NUMBER: _ClassVar[int]
    name: str
    number: int
    since: Generation
    def __init__(self, number: _Optional[int] = ..., name: _Optional[str] = ..., since: _Optional[_Union[Generation, _Mapping]] = ...) -> None: ...

class ServiceChange(_message.Message):
    __slots__ = ["drained", "node"]
    DRAINED_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    drained: bool
    node: int
    def __init__(self, node: _Optional[int] = ..., drained: bool = ...) -> None: ...

class Shape(_message.Message):
    __slots__ = ["constraints", "number", "placement", "resources"]
    CONSTRAINTS_FIELD_NUMBER: _ClassVar[int]
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    PLACEMENT_FIELD_NUMBER: _ClassVar[int]
    RESOURCES_FIELD_NUMBER: _ClassVar[int]
    constraints: _containers.RepeatedCompositeFieldContainer[_job_pb2.AttributeConstraint]
    number: int
    placement: _job_pb2.PlacementRequest
    resources: _job_pb2.Resources
    def __init__(self, number: _Optional[int] = ..., resources: _Optional[_Union[_job_pb2.Resources, _Mapping]] = ..., constraints: _Optional[_Iterable[_Union[_job_pb2.AttributeConstraint, _Mapping]]] = ..., placement: _Optional[_Union[_job_pb2.PlacementRequest, _Mapping]] = ...) -> None: ...

class SuggestionColumns(_message.Message):
    __slots__ = ["attempts", "causes", "nodes"]
    ATTEMPTS_FIELD_NUMBER: _ClassVar[int]
    CAUSES_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    attempts: _containers.RepeatedScalarFieldContainer[int]
    causes: _containers.RepeatedScalarFieldContainer[int]
    nodes: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, attempts: _Optional[_Iterable[int]] = ..., nodes: _Optional[_Iterable[int]] = ..., causes: _Optional[_Iterable[int]] = ...) -> None: ...
