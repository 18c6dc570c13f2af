from reeve_scheduler._internal import job_pb2 as _job_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class JobNumbers(_message.Message):
    __slots__ = ["jobs"]
    JOBS_FIELD_NUMBER: _ClassVar[int]
    jobs: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, jobs: _Optional[_Iterable[int]] = ...) -> None: ...

class MachineGone(_message.Message):
    __slots__ = ["id", "pool", "wall_micros"]
    ID_FIELD_NUMBER: _ClassVar[int]
    POOL_FIELD_NUMBER: _ClassVar[int]
    WALL_MICROS_FIELD_NUMBER: _ClassVar[int]
    id: str
    pool: str
    wall_micros: int
    def __init__(self, pool: _Optional[str] = ..., id: _Optional[str] = ..., wall_micros: _Optional[int] = ...) -> None: ...

class MachineOrder(_message.Message):
    __slots__ = ["accepted", "count", "expected", "key", "ordered_micros", "pool"]
    ACCEPTED_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    EXPECTED_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    ORDERED_MICROS_FIELD_NUMBER: _ClassVar[int]
    POOL_FIELD_NUMBER: _ClassVar[int]
    accepted: bool
    count: int
    expected: int
    key: str
    ordered_micros: int
    pool: str
    def __init__(self, key: _Optional[str] = ..., pool: _Optional[str] = ..., count: _Optional[int] = ..., expected: _Optional[int] = ..., ordered_micros: _Optional[int] = ..., accepted: bool = ...) -> None: ...

class MachinePool(_message.Message):
    __slots__ = ["agent_arguments", "attributes", "finish_within_micros", "hourly_price", "idle_micros", "join_within_micros", "keep_outputs_micros", "lifetime_micros", "machines_max", "name", "options", "package_sha256", "package_url", "provider", "resources", "units"]
    AGENT_ARGUMENTS_FIELD_NUMBER: _ClassVar[int]
    ATTRIBUTES_FIELD_NUMBER: _ClassVar[int]
    FINISH_WITHIN_MICROS_FIELD_NUMBER: _ClassVar[int]
    HOURLY_PRICE_FIELD_NUMBER: _ClassVar[int]
    IDLE_MICROS_FIELD_NUMBER: _ClassVar[int]
    JOIN_WITHIN_MICROS_FIELD_NUMBER: _ClassVar[int]
    KEEP_OUTPUTS_MICROS_FIELD_NUMBER: _ClassVar[int]
    LIFETIME_MICROS_FIELD_NUMBER: _ClassVar[int]
    MACHINES_MAX_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    OPTIONS_FIELD_NUMBER: _ClassVar[int]
    PACKAGE_SHA256_FIELD_NUMBER: _ClassVar[int]
    PACKAGE_URL_FIELD_NUMBER: _ClassVar[int]
    PROVIDER_FIELD_NUMBER: _ClassVar[int]
    RESOURCES_FIELD_NUMBER: _ClassVar[int]
    UNITS_FIELD_NUMBER: _ClassVar[int]
    agent_arguments: _containers.RepeatedScalarFieldContainer[str]
    attributes: _containers.RepeatedCompositeFieldContainer[_job_pb2.Variable]
    finish_within_micros: int
    hourly_price: float
    idle_micros: int
    join_within_micros: int
    keep_outputs_micros: int
    lifetime_micros: int
    machines_max: int
    name: str
    options: str
    package_sha256: str
    package_url: str
    provider: str
    resources: _job_pb2.Resources
    units: _containers.RepeatedCompositeFieldContainer[_job_pb2.Units]
    def __init__(self, name: _Optional[str] = ..., provider: _Optional[str] = ..., resources: _Optional[_Union[_job_pb2.Resources, _Mapping]] = ..., attributes: _Optional[_Iterable[_Union[_job_pb2.Variable, _Mapping]]] = ..., units: _Optional[_Iterable[_Union[_job_pb2.Units, _Mapping]]] = ..., machines_max: _Optional[int] = ..., idle_micros: _Optional[int] = ..., finish_within_micros: _Optional[int] = ..., join_within_micros: _Optional[int] = ..., keep_outputs_micros: _Optional[int] = ..., hourly_price: _Optional[float] = ..., options: _Optional[str] = ..., package_url: _Optional[str] = ..., package_sha256: _Optional[str] = ..., agent_arguments: _Optional[_Iterable[str]] = ..., lifetime_micros: _Optional[int] = ...) -> None: ...

class MachinePools(_message.Message):
    __slots__ = ["pools"]
    POOLS_FIELD_NUMBER: _ClassVar[int]
    pools: _containers.RepeatedCompositeFieldContainer[MachinePool]
    def __init__(self, pools: _Optional[_Iterable[_Union[MachinePool, _Mapping]]] = ...) -> None: ...

class MachineView(_message.Message):
    __slots__ = ["id", "interrupted", "kept_because", "node", "phase", "since_micros"]
    ID_FIELD_NUMBER: _ClassVar[int]
    INTERRUPTED_FIELD_NUMBER: _ClassVar[int]
    KEPT_BECAUSE_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    PHASE_FIELD_NUMBER: _ClassVar[int]
    SINCE_MICROS_FIELD_NUMBER: _ClassVar[int]
    id: str
    interrupted: bool
    kept_because: str
    node: str
    phase: str
    since_micros: int
    def __init__(self, id: _Optional[str] = ..., node: _Optional[str] = ..., phase: _Optional[str] = ..., since_micros: _Optional[int] = ..., kept_because: _Optional[str] = ..., interrupted: bool = ...) -> None: ...

class NodeJobFiles(_message.Message):
    __slots__ = ["checkpoints", "node", "outputs"]
    CHECKPOINTS_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    OUTPUTS_FIELD_NUMBER: _ClassVar[int]
    checkpoints: _containers.RepeatedScalarFieldContainer[int]
    node: int
    outputs: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, node: _Optional[int] = ..., outputs: _Optional[_Iterable[int]] = ..., checkpoints: _Optional[_Iterable[int]] = ...) -> None: ...

class PoolChange(_message.Message):
    __slots__ = ["files_released", "limit_set", "machine_gone", "machine_set", "order_closed", "order_set", "pool_deleted", "pool_set"]
    FILES_RELEASED_FIELD_NUMBER: _ClassVar[int]
    LIMIT_SET_FIELD_NUMBER: _ClassVar[int]
    MACHINE_GONE_FIELD_NUMBER: _ClassVar[int]
    MACHINE_SET_FIELD_NUMBER: _ClassVar[int]
    ORDER_CLOSED_FIELD_NUMBER: _ClassVar[int]
    ORDER_SET_FIELD_NUMBER: _ClassVar[int]
    POOL_DELETED_FIELD_NUMBER: _ClassVar[int]
    POOL_SET_FIELD_NUMBER: _ClassVar[int]
    files_released: JobNumbers
    limit_set: PoolLimit
    machine_gone: MachineGone
    machine_set: PoolMachine
    order_closed: str
    order_set: MachineOrder
    pool_deleted: str
    pool_set: PoolRecord
    def __init__(self, pool_set: _Optional[_Union[PoolRecord, _Mapping]] = ..., pool_deleted: _Optional[str] = ..., limit_set: _Optional[_Union[PoolLimit, _Mapping]] = ..., order_set: _Optional[_Union[MachineOrder, _Mapping]] = ..., order_closed: _Optional[str] = ..., machine_set: _Optional[_Union[PoolMachine, _Mapping]] = ..., machine_gone: _Optional[_Union[MachineGone, _Mapping]] = ..., files_released: _Optional[_Union[JobNumbers, _Mapping]] = ...) -> None: ...

class PoolLimit(_message.Message):
    __slots__ = ["machine_micros", "machines", "since_micros"]
    MACHINES_FIELD_NUMBER: _ClassVar[int]
    MACHINE_MICROS_FIELD_NUMBER: _ClassVar[int]
    SINCE_MICROS_FIELD_NUMBER: _ClassVar[int]
    machine_micros: int
    machines: int
    since_micros: int
    def __init__(self, machines: _Optional[int] = ..., machine_micros: _Optional[int] = ..., since_micros: _Optional[int] = ...) -> None: ...

class PoolLimitOrder(_message.Message):
    __slots__ = ["machine_micros", "machines"]
    MACHINES_FIELD_NUMBER: _ClassVar[int]
    MACHINE_MICROS_FIELD_NUMBER: _ClassVar[int]
    machine_micros: int
    machines: int
    def __init__(self, machines: _Optional[int] = ..., machine_micros: _Optional[int] = ...) -> None: ...

class PoolMachine(_message.Message):
    __slots__ = ["id", "interrupted", "key", "node", "phase", "pool", "queued", "since_micros"]
    ID_FIELD_NUMBER: _ClassVar[int]
    INTERRUPTED_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    PHASE_FIELD_NUMBER: _ClassVar[int]
    POOL_FIELD_NUMBER: _ClassVar[int]
    QUEUED_FIELD_NUMBER: _ClassVar[int]
    SINCE_MICROS_FIELD_NUMBER: _ClassVar[int]
    id: str
    interrupted: bool
    key: str
    node: str
    phase: str
    pool: str
    queued: bool
    since_micros: int
    def __init__(self, pool: _Optional[str] = ..., id: _Optional[str] = ..., key: _Optional[str] = ..., node: _Optional[str] = ..., phase: _Optional[str] = ..., since_micros: _Optional[int] = ..., queued: bool = ..., interrupted: bool = ...) -> None: ...

class PoolOrder(_message.Message):
    __slots__ = ["limit", "remove", "set"]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    REMOVE_FIELD_NUMBER: _ClassVar[int]
    SET_FIELD_NUMBER: _ClassVar[int]
    limit: PoolLimitOrder
    remove: str
    set: MachinePools
    def __init__(self, set: _Optional[_Union[MachinePools, _Mapping]] = ..., remove: _Optional[str] = ..., limit: _Optional[_Union[PoolLimitOrder, _Mapping]] = ...) -> None: ...

class PoolRecord(_message.Message):
    __slots__ = ["cost", "interruptions", "machine_micros", "pool", "removed"]
    COST_FIELD_NUMBER: _ClassVar[int]
    INTERRUPTIONS_FIELD_NUMBER: _ClassVar[int]
    MACHINE_MICROS_FIELD_NUMBER: _ClassVar[int]
    POOL_FIELD_NUMBER: _ClassVar[int]
    REMOVED_FIELD_NUMBER: _ClassVar[int]
    cost: float
    interruptions: int
    machine_micros: int
    pool: MachinePool
    removed: bool
    def __init__(self, pool: _Optional[_Union[MachinePool, _Mapping]] = ..., removed: bool = ..., machine_micros: _Optional[int] = ..., cost: _Optional[float] = ..., interruptions: _Optional[int] = ...) -> None: ...

class PoolSnapshot(_message.Message):
    __slots__ = ["files", "limit", "machine_micros", "machines", "orders", "pools"]
    FILES_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    MACHINES_FIELD_NUMBER: _ClassVar[int]
    MACHINE_MICROS_FIELD_NUMBER: _ClassVar[int]
    ORDERS_FIELD_NUMBER: _ClassVar[int]
    POOLS_FIELD_NUMBER: _ClassVar[int]
    files: _containers.RepeatedCompositeFieldContainer[NodeJobFiles]
    limit: PoolLimit
    machine_micros: int
    machines: _containers.RepeatedCompositeFieldContainer[PoolMachine]
    orders: _containers.RepeatedCompositeFieldContainer[MachineOrder]
    pools: _containers.RepeatedCompositeFieldContainer[PoolRecord]
    def __init__(self, pools: _Optional[_Iterable[_Union[PoolRecord, _Mapping]]] = ..., limit: _Optional[_Union[PoolLimit, _Mapping]] = ..., machine_micros: _Optional[int] = ..., orders: _Optional[_Iterable[_Union[MachineOrder, _Mapping]]] = ..., machines: _Optional[_Iterable[_Union[PoolMachine, _Mapping]]] = ..., files: _Optional[_Iterable[_Union[NodeJobFiles, _Mapping]]] = ...) -> None: ...

class PoolView(_message.Message):
    __slots__ = ["cost", "failure_cause", "failure_message", "interruptions", "machine_micros", "machines", "never_joined", "ordered", "pool", "removed", "retry_micros", "sentence"]
    COST_FIELD_NUMBER: _ClassVar[int]
    FAILURE_CAUSE_FIELD_NUMBER: _ClassVar[int]
    FAILURE_MESSAGE_FIELD_NUMBER: _ClassVar[int]
    INTERRUPTIONS_FIELD_NUMBER: _ClassVar[int]
    MACHINES_FIELD_NUMBER: _ClassVar[int]
    MACHINE_MICROS_FIELD_NUMBER: _ClassVar[int]
    NEVER_JOINED_FIELD_NUMBER: _ClassVar[int]
    ORDERED_FIELD_NUMBER: _ClassVar[int]
    POOL_FIELD_NUMBER: _ClassVar[int]
    REMOVED_FIELD_NUMBER: _ClassVar[int]
    RETRY_MICROS_FIELD_NUMBER: _ClassVar[int]
    SENTENCE_FIELD_NUMBER: _ClassVar[int]
    cost: float
    failure_cause: str
    failure_message: str
    interruptions: int
    machine_micros: int
    machines: _containers.RepeatedCompositeFieldContainer[MachineView]
    never_joined: int
    ordered: int
    pool: MachinePool
    removed: bool
    retry_micros: int
    sentence: str
    def __init__(self, pool: _Optional[_Union[MachinePool, _Mapping]] = ..., removed: bool = ..., ordered: _Optional[int] = ..., machines: _Optional[_Iterable[_Union[MachineView, _Mapping]]] = ..., machine_micros: _Optional[int] = ..., cost: _Optional[float] = ..., failure_cause: _Optional[str] = ..., failure_message: _Optional[str] = ..., retry_micros: _Optional[int] = ..., never_joined: _Optional[int] = ..., sentence: _Optional[str] = ..., interruptions: _Optional[int] = ...) -> None: ...

class PoolsView(_message.Message):
    __slots__ = ["limit", "machine_micros", "pools"]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    MACHINE_MICROS_FIELD_NUMBER: _ClassVar[int]
    POOLS_FIELD_NUMBER: _ClassVar[int]
    limit: PoolLimit
    machine_micros: int
    pools: _containers.RepeatedCompositeFieldContainer[PoolView]
    def __init__(self, pools: _Optional[_Iterable[_Union[PoolView, _Mapping]]] = ..., limit: _Optional[_Union[PoolLimit, _Mapping]] = ..., machine_micros: _Optional[int] = ...) -> None: ...
