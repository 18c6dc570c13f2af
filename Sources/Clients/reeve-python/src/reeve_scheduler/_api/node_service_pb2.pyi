from google.protobuf import duration_pb2 as _duration_pb2
from google.protobuf import timestamp_pb2 as _timestamp_pb2
from reeve_scheduler._api import common_pb2 as _common_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DATA_STATE_DAMAGED: DataState
DATA_STATE_HASHING: DataState
DATA_STATE_READY: DataState
DATA_STATE_SCANNING: DataState
DATA_STATE_UNAVAILABLE: DataState
DATA_STATE_UNSPECIFIED: DataState
DESCRIPTOR: _descriptor.FileDescriptor
NODE_STATE_DRAINED: NodeState
NODE_STATE_DRAINING: NodeState
NODE_STATE_FAILING: NodeState
NODE_STATE_INTERRUPTED: NodeState
NODE_STATE_LOST: NodeState
NODE_STATE_SUSPECT: NodeState
NODE_STATE_UNHEALTHY: NodeState
NODE_STATE_UNKNOWN: NodeState
NODE_STATE_UNSPECIFIED: NodeState
NODE_STATE_UP: NodeState
RACK_STATE_AWAY: RackState
RACK_STATE_CONNECTED: RackState
RACK_STATE_RECOVERING: RackState
RACK_STATE_UNSPECIFIED: RackState

class AcceptDataRequest(_message.Message):
    __slots__ = ["data_set", "node"]
    DATA_SET_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    data_set: str
    node: str
    def __init__(self, data_set: _Optional[str] = ..., node: _Optional[str] = ...) -> None: ...

class AcceptDataResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class DataCopy(_message.Message):
    __slots__ = ["conflict_count", "file_count", "node", "problem", "rack", "size_bytes", "state"]
    CONFLICT_COUNT_FIELD_NUMBER: _ClassVar[int]
    FILE_COUNT_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    RACK_FIELD_NUMBER: _ClassVar[int]
    SIZE_BYTES_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    conflict_count: int
    file_count: int
    node: str
    problem: str
    rack: str
    size_bytes: int
    state: DataState
    def __init__(self, node: _Optional[str] = ..., rack: _Optional[str] = ..., state: _Optional[_Union[DataState, str]] = ..., size_bytes: _Optional[int] = ..., file_count: _Optional[int] = ..., conflict_count: _Optional[int] = ..., problem: _Optional[str] = ...) -> None: ...

class DataSet(_message.Message):
    __slots__ = ["conflict_count", "copies", "file_count", "name", "node_count", "size_bytes", "state"]
    CONFLICT_COUNT_FIELD_NUMBER: _ClassVar[int]
    COPIES_FIELD_NUMBER: _ClassVar[int]
    FILE_COUNT_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    NODE_COUNT_FIELD_NUMBER: _ClassVar[int]
    SIZE_BYTES_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    conflict_count: int
    copies: float
    file_count: int
    name: str
    node_count: int
    size_bytes: int
    state: DataState
    def __init__(self, name: _Optional[str] = ..., state: _Optional[_Union[DataState, str]] = ..., node_count: _Optional[int] = ..., size_bytes: _Optional[int] = ..., file_count: _Optional[int] = ..., copies: _Optional[float] = ..., conflict_count: _Optional[int] = ...) -> None: ...

class DrainNodesRequest(_message.Message):
    __slots__ = ["all", "deadline", "duration", "nodes", "racks", "reason", "start_time"]
    ALL_FIELD_NUMBER: _ClassVar[int]
    DEADLINE_FIELD_NUMBER: _ClassVar[int]
    DURATION_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    RACKS_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    START_TIME_FIELD_NUMBER: _ClassVar[int]
    all: bool
    deadline: _duration_pb2.Duration
    duration: _duration_pb2.Duration
    nodes: _containers.RepeatedScalarFieldContainer[str]
    racks: _containers.RepeatedScalarFieldContainer[str]
    reason: str
    start_time: _timestamp_pb2.Timestamp
    def __init__(self, nodes: _Optional[_Iterable[str]] = ..., deadline: _Optional[_Union[_duration_pb2.Duration, _Mapping]] = ..., racks: _Optional[_Iterable[str]] = ..., all: bool = ..., reason: _Optional[str] = ..., start_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., duration: _Optional[_Union[_duration_pb2.Duration, _Mapping]] = ...) -> None: ...

class DrainNodesResponse(_message.Message):
    __slots__ = ["nodes", "running_task_count"]
    NODES_FIELD_NUMBER: _ClassVar[int]
    RUNNING_TASK_COUNT_FIELD_NUMBER: _ClassVar[int]
    nodes: _containers.RepeatedScalarFieldContainer[str]
    running_task_count: int
    def __init__(self, running_task_count: _Optional[int] = ..., nodes: _Optional[_Iterable[str]] = ...) -> None: ...

class DrainRecord(_message.Message):
    __slots__ = ["author", "create_time", "reason"]
    AUTHOR_FIELD_NUMBER: _ClassVar[int]
    CREATE_TIME_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    author: str
    create_time: _timestamp_pb2.Timestamp
    reason: str
    def __init__(self, reason: _Optional[str] = ..., author: _Optional[str] = ..., create_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ...) -> None: ...

class ForgetNodeRequest(_message.Message):
    __slots__ = ["node"]
    NODE_FIELD_NUMBER: _ClassVar[int]
    node: str
    def __init__(self, node: _Optional[str] = ...) -> None: ...

class ForgetNodeResponse(_message.Message):
    __slots__ = ["waiting_task_count"]
    WAITING_TASK_COUNT_FIELD_NUMBER: _ClassVar[int]
    waiting_task_count: int
    def __init__(self, waiting_task_count: _Optional[int] = ...) -> None: ...

class GetNodeRequest(_message.Message):
    __slots__ = ["node"]
    NODE_FIELD_NUMBER: _ClassVar[int]
    node: str
    def __init__(self, node: _Optional[str] = ...) -> None: ...

class Image(_message.Message):
    __slots__ = ["digest", "driver", "last_use_time", "name", "node", "size_bytes"]
    DIGEST_FIELD_NUMBER: _ClassVar[int]
    DRIVER_FIELD_NUMBER: _ClassVar[int]
    LAST_USE_TIME_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    SIZE_BYTES_FIELD_NUMBER: _ClassVar[int]
    digest: str
    driver: str
    last_use_time: _timestamp_pb2.Timestamp
    name: str
    node: str
    size_bytes: int
    def __init__(self, node: _Optional[str] = ..., name: _Optional[str] = ..., driver: _Optional[str] = ..., digest: _Optional[str] = ..., size_bytes: _Optional[int] = ..., last_use_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ...) -> None: ...

class ListDataSetsRequest(_message.Message):
    __slots__ = ["page_size", "page_token"]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    page_size: int
    page_token: str
    def __init__(self, page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class ListDataSetsResponse(_message.Message):
    __slots__ = ["data_sets", "next_page_token"]
    DATA_SETS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    data_sets: _containers.RepeatedCompositeFieldContainer[DataSet]
    next_page_token: str
    def __init__(self, data_sets: _Optional[_Iterable[_Union[DataSet, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class ListImagesRequest(_message.Message):
    __slots__ = ["node", "page_size", "page_token"]
    NODE_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    node: str
    page_size: int
    page_token: str
    def __init__(self, page_size: _Optional[int] = ..., page_token: _Optional[str] = ..., node: _Optional[str] = ...) -> None: ...

class ListImagesResponse(_message.Message):
    __slots__ = ["images", "next_page_token"]
    IMAGES_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    images: _containers.RepeatedCompositeFieldContainer[Image]
    next_page_token: str
    def __init__(self, images: _Optional[_Iterable[_Union[Image, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class ListNodesRequest(_message.Message):
    __slots__ = ["loads", "order_by", "outdated_only", "page_size", "page_token", "rack", "states"]
    LOADS_FIELD_NUMBER: _ClassVar[int]
    ORDER_BY_FIELD_NUMBER: _ClassVar[int]
    OUTDATED_ONLY_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    RACK_FIELD_NUMBER: _ClassVar[int]
    STATES_FIELD_NUMBER: _ClassVar[int]
    loads: bool
    order_by: str
    outdated_only: bool
    page_size: int
    page_token: str
    rack: str
    states: _containers.RepeatedScalarFieldContainer[NodeState]
    def __init__(self, page_size: _Optional[int] = ..., page_token: _Optional[str] = ..., order_by: _Optional[str] = ..., states: _Optional[_Iterable[_Union[NodeState, str]]] = ..., rack: _Optional[str] = ..., loads: bool = ..., outdated_only: bool = ...) -> None: ...

class ListNodesResponse(_message.Message):
    __slots__ = ["next_page_token", "nodes"]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    next_page_token: str
    nodes: _containers.RepeatedCompositeFieldContainer[Node]
    def __init__(self, nodes: _Optional[_Iterable[_Union[Node, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class ListRacksRequest(_message.Message):
    __slots__ = ["page_size", "page_token"]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    page_size: int
    page_token: str
    def __init__(self, page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class ListRacksResponse(_message.Message):
    __slots__ = ["next_page_token", "racks"]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    RACKS_FIELD_NUMBER: _ClassVar[int]
    next_page_token: str
    racks: _containers.RepeatedCompositeFieldContainer[Rack]
    def __init__(self, racks: _Optional[_Iterable[_Union[Rack, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class LocateDataRequest(_message.Message):
    __slots__ = ["data_set", "path"]
    DATA_SET_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    data_set: str
    path: str
    def __init__(self, data_set: _Optional[str] = ..., path: _Optional[str] = ...) -> None: ...

class LocateDataResponse(_message.Message):
    __slots__ = ["copies"]
    COPIES_FIELD_NUMBER: _ClassVar[int]
    copies: _containers.RepeatedCompositeFieldContainer[DataCopy]
    def __init__(self, copies: _Optional[_Iterable[_Union[DataCopy, _Mapping]]] = ...) -> None: ...

class MaintenanceWindow(_message.Message):
    __slots__ = ["end_time", "record", "start_time"]
    END_TIME_FIELD_NUMBER: _ClassVar[int]
    RECORD_FIELD_NUMBER: _ClassVar[int]
    START_TIME_FIELD_NUMBER: _ClassVar[int]
    end_time: _timestamp_pb2.Timestamp
    record: DrainRecord
    start_time: _timestamp_pb2.Timestamp
    def __init__(self, start_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., end_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., record: _Optional[_Union[DrainRecord, _Mapping]] = ...) -> None: ...

class MoveNodesRequest(_message.Message):
    __slots__ = ["as_labelled", "nodes", "rack"]
    AS_LABELLED_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    RACK_FIELD_NUMBER: _ClassVar[int]
    as_labelled: bool
    nodes: _containers.RepeatedScalarFieldContainer[str]
    rack: str
    def __init__(self, nodes: _Optional[_Iterable[str]] = ..., rack: _Optional[str] = ..., as_labelled: bool = ...) -> None: ...

class MoveNodesResponse(_message.Message):
    __slots__ = ["moved_count"]
    MOVED_COUNT_FIELD_NUMBER: _ClassVar[int]
    moved_count: int
    def __init__(self, moved_count: _Optional[int] = ...) -> None: ...

class MoveRackRequest(_message.Message):
    __slots__ = ["address", "rack"]
    ADDRESS_FIELD_NUMBER: _ClassVar[int]
    RACK_FIELD_NUMBER: _ClassVar[int]
    address: str
    rack: str
    def __init__(self, rack: _Optional[str] = ..., address: _Optional[str] = ...) -> None: ...

class MoveRackResponse(_message.Message):
    __slots__ = ["moved"]
    MOVED_FIELD_NUMBER: _ClassVar[int]
    moved: bool
    def __init__(self, moved: bool = ...) -> None: ...

class Node(_message.Message):
    __slots__ = ["address", "attributes", "custom_resources", "data", "drain_deadline_time", "drain_record", "drained", "free", "free_custom_resources", "free_gpus", "in_maintenance", "loads", "name", "occupancy", "outdated", "planned_for", "problem", "rack", "running_task_count", "state", "total", "usage", "version", "windows"]
    class AttributesEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    class CustomResourcesEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: int
        def __init__(self, key: _Optional[str] = ..., value: _Optional[int] = ...) -> None: ...
    class FreeCustomResourcesEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: int
        def __init__(self, key: _Optional[str] = ..., value: _Optional[int] = ...) -> None: ...
    ADDRESS_FIELD_NUMBER: _ClassVar[int]
    ATTRIBUTES_FIELD_NUMBER: _ClassVar[int]
    CUSTOM_RESOURCES_FIELD_NUMBER: _ClassVar[int]
    DATA_FIELD_NUMBER: _ClassVar[int]
    DRAINED_FIELD_NUMBER: _ClassVar[int]
    DRAIN_DEADLINE_TIME_FIELD_NUMBER: _ClassVar[int]
    DRAIN_RECORD_FIELD_NUMBER: _ClassVar[int]
    FREE_CUSTOM_RESOURCES_FIELD_NUMBER: _ClassVar[int]
    FREE_FIELD_NUMBER: _ClassVar[int]
    FREE_GPUS_FIELD_NUMBER: _ClassVar[int]
    IN_MAINTENANCE_FIELD_NUMBER: _ClassVar[int]
    LOADS_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    OCCUPANCY_FIELD_NUMBER: _ClassVar[int]
    OUTDATED_FIELD_NUMBER: _ClassVar[int]
    PLANNED_FOR_FIELD_NUMBER: _ClassVar[int]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    RACK_FIELD_NUMBER: _ClassVar[int]
    RUNNING_TASK_COUNT_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    TOTAL_FIELD_NUMBER: _ClassVar[int]
    USAGE_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    WINDOWS_FIELD_NUMBER: _ClassVar[int]
    address: str
    attributes: _containers.ScalarMap[str, str]
    custom_resources: _containers.ScalarMap[str, int]
    data: NodeDataStats
    drain_deadline_time: _timestamp_pb2.Timestamp
    drain_record: DrainRecord
    drained: bool
    free: _common_pb2.Resources
    free_custom_resources: _containers.ScalarMap[str, int]
    free_gpus: float
    in_maintenance: bool
    loads: _containers.RepeatedCompositeFieldContainer[NodeLoad]
    name: str
    occupancy: _common_pb2.Occupancy
    outdated: bool
    planned_for: str
    problem: str
    rack: str
    running_task_count: int
    state: NodeState
    total: _common_pb2.Resources
    usage: NodeUsage
    version: str
    windows: _containers.RepeatedCompositeFieldContainer[MaintenanceWindow]
    def __init__(self, name: _Optional[str] = ..., rack: _Optional[str] = ..., state: _Optional[_Union[NodeState, str]] = ..., problem: _Optional[str] = ..., drained: bool = ..., drain_deadline_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., running_task_count: _Optional[int] = ..., total: _Optional[_Union[_common_pb2.Resources, _Mapping]] = ..., free: _Optional[_Union[_common_pb2.Resources, _Mapping]] = ..., attributes: _Optional[_Mapping[str, str]] = ..., address: _Optional[str] = ..., usage: _Optional[_Union[NodeUsage, _Mapping]] = ..., data: _Optional[_Union[NodeDataStats, _Mapping]] = ..., custom_resources: _Optional[_Mapping[str, int]] = ..., free_custom_resources: _Optional[_Mapping[str, int]] = ..., free_gpus: _Optional[float] = ..., loads: _Optional[_Iterable[_Union[NodeLoad, _Mapping]]] = ..., planned_for: _Optional[str] = ..., occupancy: _Optional[_Union[_common_pb2.Occupancy, _Mapping]] = ..., drain_record: _Optional[_Union[DrainRecord, _Mapping]] = ..., windows: _Optional[_Iterable[_Union[MaintenanceWindow, _Mapping]]] = ..., in_maintenance: bool = ..., version: _Optional[str] = ..., outdated: bool = ...) -> None: ...

class NodeDataStats(_message.Message):
    __slots__ = ["cached_bytes", "fetched_bytes", "file_count", "local_bytes", "served_bytes", "stored_bytes"]
    CACHED_BYTES_FIELD_NUMBER: _ClassVar[int]
    FETCHED_BYTES_FIELD_NUMBER: _ClassVar[int]
    FILE_COUNT_FIELD_NUMBER: _ClassVar[int]
    LOCAL_BYTES_FIELD_NUMBER: _ClassVar[int]
    SERVED_BYTES_FIELD_NUMBER: _ClassVar[int]
    STORED_BYTES_FIELD_NUMBER: _ClassVar[int]
    cached_bytes: int
    fetched_bytes: int
    file_count: int
    local_bytes: int
    served_bytes: int
    stored_bytes: int
    def __init__(self, file_count: _Optional[int] = ..., stored_bytes: _Optional[int] = ..., cached_bytes: _Optional[int] = ..., local_bytes: _Optional[int] = ..., fetched_bytes: _Optional[int] = ..., served_bytes: _Optional[int] = ...) -> None: ...

class NodeLoad(_message.Message):
    __slots__ = ["cpus", "custom_resources", "framework_id", "part", "repeated_task_count", "task_count", "user"]
    class CustomResourcesEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: float
        def __init__(self, key: _Optional[str] = ..., value: _Optional[float] = ...) -> None: ...
    CPUS_FIELD_NUMBER: _ClassVar[int]
    CUSTOM_RESOURCES_FIELD_NUMBER: _ClassVar[int]
    FRAMEWORK_ID_FIELD_NUMBER: _ClassVar[int]
    PART_FIELD_NUMBER: _ClassVar[int]
    REPEATED_TASK_COUNT_FIELD_NUMBER: _ClassVar[int]
    TASK_COUNT_FIELD_NUMBER: _ClassVar[int]
    USER_FIELD_NUMBER: _ClassVar[int]
    cpus: float
    custom_resources: _containers.ScalarMap[str, float]
    framework_id: str
    part: float
    repeated_task_count: int
    task_count: int
    user: str
    def __init__(self, framework_id: _Optional[str] = ..., user: _Optional[str] = ..., task_count: _Optional[int] = ..., cpus: _Optional[float] = ..., custom_resources: _Optional[_Mapping[str, float]] = ..., part: _Optional[float] = ..., repeated_task_count: _Optional[int] = ...) -> None: ...

class NodeUsage(_message.Message):
    __slots__ = ["cpu_pressure", "cpus", "disk_available_bytes", "io_pressure", "load", "memory_bytes", "memory_pressure", "receive_byte_rate", "send_byte_rate"]
    CPUS_FIELD_NUMBER: _ClassVar[int]
    CPU_PRESSURE_FIELD_NUMBER: _ClassVar[int]
    DISK_AVAILABLE_BYTES_FIELD_NUMBER: _ClassVar[int]
    IO_PRESSURE_FIELD_NUMBER: _ClassVar[int]
    LOAD_FIELD_NUMBER: _ClassVar[int]
    MEMORY_BYTES_FIELD_NUMBER: _ClassVar[int]
    MEMORY_PRESSURE_FIELD_NUMBER: _ClassVar[int]
    RECEIVE_BYTE_RATE_FIELD_NUMBER: _ClassVar[int]
    SEND_BYTE_RATE_FIELD_NUMBER: _ClassVar[int]
    cpu_pressure: float
    cpus: float
    disk_available_bytes: int
    io_pressure: float
    load: float
    memory_bytes: int
    memory_pressure: float
    receive_byte_rate: int
    send_byte_rate: int
    def __init__(self, cpus: _Optional[float] = ..., memory_bytes: _Optional[int] = ..., disk_available_bytes: _Optional[int] = ..., load: _Optional[float] = ..., cpu_pressure: _Optional[float] = ..., memory_pressure: _Optional[float] = ..., io_pressure: _Optional[float] = ..., receive_byte_rate: _Optional[int] = ..., send_byte_rate: _Optional[int] = ...) -> None: ...

class Rack(_message.Message):
    __slots__ = ["address", "assigned_task_count", "free", "generation", "name", "node_count", "occupancy", "outdated", "state", "total", "version"]
    ADDRESS_FIELD_NUMBER: _ClassVar[int]
    ASSIGNED_TASK_COUNT_FIELD_NUMBER: _ClassVar[int]
    FREE_FIELD_NUMBER: _ClassVar[int]
    GENERATION_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    NODE_COUNT_FIELD_NUMBER: _ClassVar[int]
    OCCUPANCY_FIELD_NUMBER: _ClassVar[int]
    OUTDATED_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    TOTAL_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    address: str
    assigned_task_count: int
    free: _common_pb2.Resources
    generation: str
    name: str
    node_count: int
    occupancy: _common_pb2.Occupancy
    outdated: bool
    state: RackState
    total: _common_pb2.Resources
    version: str
    def __init__(self, name: _Optional[str] = ..., state: _Optional[_Union[RackState, str]] = ..., node_count: _Optional[int] = ..., assigned_task_count: _Optional[int] = ..., total: _Optional[_Union[_common_pb2.Resources, _Mapping]] = ..., free: _Optional[_Union[_common_pb2.Resources, _Mapping]] = ..., address: _Optional[str] = ..., generation: _Optional[str] = ..., occupancy: _Optional[_Union[_common_pb2.Occupancy, _Mapping]] = ..., version: _Optional[str] = ..., outdated: bool = ...) -> None: ...

class RemoveNodeRequest(_message.Message):
    __slots__ = ["discard_files", "node"]
    DISCARD_FILES_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    discard_files: bool
    node: str
    def __init__(self, node: _Optional[str] = ..., discard_files: bool = ...) -> None: ...

class RemoveNodeResponse(_message.Message):
    __slots__ = ["moved_file_count", "moved_to", "running_task_count", "warnings"]
    MOVED_FILE_COUNT_FIELD_NUMBER: _ClassVar[int]
    MOVED_TO_FIELD_NUMBER: _ClassVar[int]
    RUNNING_TASK_COUNT_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    moved_file_count: int
    moved_to: str
    running_task_count: int
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, running_task_count: _Optional[int] = ..., moved_file_count: _Optional[int] = ..., moved_to: _Optional[str] = ..., warnings: _Optional[_Iterable[str]] = ...) -> None: ...

class ResumeNodesRequest(_message.Message):
    __slots__ = ["all", "cancel_windows", "nodes", "racks", "window_time"]
    ALL_FIELD_NUMBER: _ClassVar[int]
    CANCEL_WINDOWS_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    RACKS_FIELD_NUMBER: _ClassVar[int]
    WINDOW_TIME_FIELD_NUMBER: _ClassVar[int]
    all: bool
    cancel_windows: bool
    nodes: _containers.RepeatedScalarFieldContainer[str]
    racks: _containers.RepeatedScalarFieldContainer[str]
    window_time: _timestamp_pb2.Timestamp
    def __init__(self, nodes: _Optional[_Iterable[str]] = ..., racks: _Optional[_Iterable[str]] = ..., all: bool = ..., cancel_windows: bool = ..., window_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ...) -> None: ...

class ResumeNodesResponse(_message.Message):
    __slots__ = ["nodes", "resumed_count"]
    NODES_FIELD_NUMBER: _ClassVar[int]
    RESUMED_COUNT_FIELD_NUMBER: _ClassVar[int]
    nodes: _containers.RepeatedScalarFieldContainer[str]
    resumed_count: int
    def __init__(self, resumed_count: _Optional[int] = ..., nodes: _Optional[_Iterable[str]] = ...) -> None: ...

class NodeState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class RackState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class DataState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
