from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor
FAILURE_REASON_CANCELLED: FailureReason
FAILURE_REASON_COULD_NOT_START: FailureReason
FAILURE_REASON_DATA_MISSING: FailureReason
FAILURE_REASON_DATA_UNAVAILABLE: FailureReason
FAILURE_REASON_DEPENDENCY_FAILED: FailureReason
FAILURE_REASON_DRIVER_FAILED: FailureReason
FAILURE_REASON_EXIT_CODE: FailureReason
FAILURE_REASON_EXIT_UNKNOWN: FailureReason
FAILURE_REASON_GANG_STOPPED: FailureReason
FAILURE_REASON_IMAGE_MISSING: FailureReason
FAILURE_REASON_INPUT_CHANGED: FailureReason
FAILURE_REASON_INTERRUPTED: FailureReason
FAILURE_REASON_JOB_STOPPED: FailureReason
FAILURE_REASON_NODE_LOST: FailureReason
FAILURE_REASON_NOT_NEEDED: FailureReason
FAILURE_REASON_OUT_OF_DISK: FailureReason
FAILURE_REASON_OUT_OF_MEMORY: FailureReason
FAILURE_REASON_PREEMPTED: FailureReason
FAILURE_REASON_REQUEUED: FailureReason
FAILURE_REASON_SIGNAL: FailureReason
FAILURE_REASON_TIMED_OUT: FailureReason
FAILURE_REASON_UNSPECIFIED: FailureReason
NETWORK_MODE_HOST: NetworkMode
NETWORK_MODE_NONE: NetworkMode
NETWORK_MODE_UNSPECIFIED: NetworkMode
PLACEMENT_RULE_PACK: PlacementRule
PLACEMENT_RULE_SPREAD: PlacementRule
PLACEMENT_RULE_UNSPECIFIED: PlacementRule
PULL_POLICY_ALWAYS: PullPolicy
PULL_POLICY_MISSING: PullPolicy
PULL_POLICY_NEVER: PullPolicy
PULL_POLICY_UNSPECIFIED: PullPolicy

class Constraint(_message.Message):
    __slots__ = ["attribute", "negated", "values"]
    ATTRIBUTE_FIELD_NUMBER: _ClassVar[int]
    NEGATED_FIELD_NUMBER: _ClassVar[int]
    VALUES_FIELD_NUMBER: _ClassVar[int]
    attribute: str
    negated: bool
    values: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, attribute: _Optional[str] = ..., values: _Optional[_Iterable[str]] = ..., negated: bool = ...) -> None: ...

class GpuUsage(_message.Message):
    __slots__ = ["load", "peak_memory_bytes"]
    LOAD_FIELD_NUMBER: _ClassVar[int]
    PEAK_MEMORY_BYTES_FIELD_NUMBER: _ClassVar[int]
    load: float
    peak_memory_bytes: int
    def __init__(self, load: _Optional[float] = ..., peak_memory_bytes: _Optional[int] = ...) -> None: ...

class Mount(_message.Message):
    __slots__ = ["read_only", "source", "target"]
    READ_ONLY_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    TARGET_FIELD_NUMBER: _ClassVar[int]
    read_only: bool
    source: str
    target: str
    def __init__(self, source: _Optional[str] = ..., target: _Optional[str] = ..., read_only: bool = ...) -> None: ...

class Occupancy(_message.Message):
    __slots__ = ["fullest", "resources"]
    FULLEST_FIELD_NUMBER: _ClassVar[int]
    RESOURCES_FIELD_NUMBER: _ClassVar[int]
    fullest: ReservedAmount
    resources: _containers.RepeatedCompositeFieldContainer[ReservedAmount]
    def __init__(self, resources: _Optional[_Iterable[_Union[ReservedAmount, _Mapping]]] = ..., fullest: _Optional[_Union[ReservedAmount, _Mapping]] = ...) -> None: ...

class ReservedAmount(_message.Message):
    __slots__ = ["name", "reserved", "total"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    RESERVED_FIELD_NUMBER: _ClassVar[int]
    TOTAL_FIELD_NUMBER: _ClassVar[int]
    name: str
    reserved: float
    total: float
    def __init__(self, name: _Optional[str] = ..., total: _Optional[float] = ..., reserved: _Optional[float] = ...) -> None: ...

class Resources(_message.Message):
    __slots__ = ["cpus", "disk_bytes", "memory_bytes"]
    CPUS_FIELD_NUMBER: _ClassVar[int]
    DISK_BYTES_FIELD_NUMBER: _ClassVar[int]
    MEMORY_BYTES_FIELD_NUMBER: _ClassVar[int]
    cpus: float
    disk_bytes: int
    memory_bytes: int
    def __init__(self, cpus: _Optional[float] = ..., memory_bytes: _Optional[int] = ..., disk_bytes: _Optional[int] = ...) -> None: ...

class UsageSum(_message.Message):
    __slots__ = ["idle_gpu_seconds", "requested_cpu_seconds", "requested_gpu_seconds", "requested_memory_byte_seconds", "run_seconds", "used_cpu_seconds", "used_gpu_seconds", "used_memory_byte_seconds", "wasted_cpu_seconds", "wasted_gpu_seconds", "wasted_memory_byte_seconds"]
    IDLE_GPU_SECONDS_FIELD_NUMBER: _ClassVar[int]
    REQUESTED_CPU_SECONDS_FIELD_NUMBER: _ClassVar[int]
    REQUESTED_GPU_SECONDS_FIELD_NUMBER: _ClassVar[int]
    REQUESTED_MEMORY_BYTE_SECONDS_FIELD_NUMBER: _ClassVar[int]
    RUN_SECONDS_FIELD_NUMBER: _ClassVar[int]
    USED_CPU_SECONDS_FIELD_NUMBER: _ClassVar[int]
    USED_GPU_SECONDS_FIELD_NUMBER: _ClassVar[int]
    USED_MEMORY_BYTE_SECONDS_FIELD_NUMBER: _ClassVar[int]
    WASTED_CPU_SECONDS_FIELD_NUMBER: _ClassVar[int]
    WASTED_GPU_SECONDS_FIELD_NUMBER: _ClassVar[int]
    WASTED_MEMORY_BYTE_SECONDS_FIELD_NUMBER: _ClassVar[int]
    idle_gpu_seconds: float
    requested_cpu_seconds: float
    requested_gpu_seconds: float
    requested_memory_byte_seconds: float
    run_seconds: float
    used_cpu_seconds: float
    used_gpu_seconds: float
    used_memory_byte_seconds: float
    wasted_cpu_seconds: float
    wasted_gpu_seconds: float
    wasted_memory_byte_seconds: float
    def __init__(self, run_seconds: _Optional[float] = ..., requested_cpu_seconds: _Optional[float] = ..., used_cpu_seconds: _Optional[float] = ..., wasted_cpu_seconds: _Optional[float] = ..., requested_memory_byte_seconds: _Optional[float] = ..., used_memory_byte_seconds: _Optional[float] = ..., wasted_memory_byte_seconds: _Optional[float] = ..., requested_gpu_seconds: _Optional[float] = ..., wasted_gpu_seconds: _Optional[float] = ..., used_gpu_seconds: _Optional[float] = ..., idle_gpu_seconds: _Optional[float] = ...) -> None: ...

class PlacementRule(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class FailureReason(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class NetworkMode(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class PullPolicy(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
