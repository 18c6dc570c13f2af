from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class AmountChange(_message.Message):
    __slots__ = ["amount", "relative"]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    RELATIVE_FIELD_NUMBER: _ClassVar[int]
    amount: int
    relative: bool
    def __init__(self, amount: _Optional[int] = ..., relative: bool = ...) -> None: ...

class AwaitWarning(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class ConstraintChange(_message.Message):
    __slots__ = ["attribute", "negated", "values"]
    ATTRIBUTE_FIELD_NUMBER: _ClassVar[int]
    NEGATED_FIELD_NUMBER: _ClassVar[int]
    VALUES_FIELD_NUMBER: _ClassVar[int]
    attribute: str
    negated: bool
    values: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, attribute: _Optional[str] = ..., values: _Optional[_Iterable[str]] = ..., negated: bool = ...) -> None: ...

class Lineage(_message.Message):
    __slots__ = ["identity", "resumed_digest", "since", "sources"]
    IDENTITY_FIELD_NUMBER: _ClassVar[int]
    RESUMED_DIGEST_FIELD_NUMBER: _ClassVar[int]
    SINCE_FIELD_NUMBER: _ClassVar[int]
    SOURCES_FIELD_NUMBER: _ClassVar[int]
    identity: int
    resumed_digest: int
    since: int
    sources: _containers.RepeatedCompositeFieldContainer[LineageSource]
    def __init__(self, identity: _Optional[int] = ..., since: _Optional[int] = ..., resumed_digest: _Optional[int] = ..., sources: _Optional[_Iterable[_Union[LineageSource, _Mapping]]] = ...) -> None: ...

class LineageSource(_message.Message):
    __slots__ = ["count", "first", "since", "until"]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    FIRST_FIELD_NUMBER: _ClassVar[int]
    SINCE_FIELD_NUMBER: _ClassVar[int]
    UNTIL_FIELD_NUMBER: _ClassVar[int]
    count: int
    first: int
    since: int
    until: int
    def __init__(self, first: _Optional[int] = ..., count: _Optional[int] = ..., since: _Optional[int] = ..., until: _Optional[int] = ...) -> None: ...

class PublishFiles(_message.Message):
    __slots__ = ["paths"]
    PATHS_FIELD_NUMBER: _ClassVar[int]
    paths: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, paths: _Optional[_Iterable[str]] = ...) -> None: ...

class ResourceChange(_message.Message):
    __slots__ = ["begin_micros", "constraints", "cpu_millis", "disk", "dropped_constraint", "gpu_millis", "memory", "nodes", "time_micros", "variables"]
    class VariablesEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    BEGIN_MICROS_FIELD_NUMBER: _ClassVar[int]
    CONSTRAINTS_FIELD_NUMBER: _ClassVar[int]
    CPU_MILLIS_FIELD_NUMBER: _ClassVar[int]
    DISK_FIELD_NUMBER: _ClassVar[int]
    DROPPED_CONSTRAINT_FIELD_NUMBER: _ClassVar[int]
    GPU_MILLIS_FIELD_NUMBER: _ClassVar[int]
    MEMORY_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    TIME_MICROS_FIELD_NUMBER: _ClassVar[int]
    VARIABLES_FIELD_NUMBER: _ClassVar[int]
    begin_micros: int
    constraints: _containers.RepeatedCompositeFieldContainer[ConstraintChange]
    cpu_millis: AmountChange
    disk: AmountChange
    dropped_constraint: str
    gpu_millis: AmountChange
    memory: AmountChange
    nodes: int
    time_micros: AmountChange
    variables: _containers.ScalarMap[str, str]
    def __init__(self, cpu_millis: _Optional[_Union[AmountChange, _Mapping]] = ..., memory: _Optional[_Union[AmountChange, _Mapping]] = ..., disk: _Optional[_Union[AmountChange, _Mapping]] = ..., time_micros: _Optional[_Union[AmountChange, _Mapping]] = ..., gpu_millis: _Optional[_Union[AmountChange, _Mapping]] = ..., nodes: _Optional[int] = ..., dropped_constraint: _Optional[str] = ..., begin_micros: _Optional[int] = ..., constraints: _Optional[_Iterable[_Union[ConstraintChange, _Mapping]]] = ..., variables: _Optional[_Mapping[str, str]] = ...) -> None: ...

class Resources(_message.Message):
    __slots__ = ["cpu_millis", "disk", "memory"]
    CPU_MILLIS_FIELD_NUMBER: _ClassVar[int]
    DISK_FIELD_NUMBER: _ClassVar[int]
    MEMORY_FIELD_NUMBER: _ClassVar[int]
    cpu_millis: int
    disk: int
    memory: int
    def __init__(self, cpu_millis: _Optional[int] = ..., memory: _Optional[int] = ..., disk: _Optional[int] = ...) -> None: ...

class SaveCheckpoint(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class TaskOutputs(_message.Message):
    __slots__ = ["files", "lineage", "values"]
    FILES_FIELD_NUMBER: _ClassVar[int]
    LINEAGE_FIELD_NUMBER: _ClassVar[int]
    VALUES_FIELD_NUMBER: _ClassVar[int]
    files: _containers.RepeatedCompositeFieldContainer[WrittenFile]
    lineage: Lineage
    values: _containers.RepeatedCompositeFieldContainer[Variable]
    def __init__(self, values: _Optional[_Iterable[_Union[Variable, _Mapping]]] = ..., files: _Optional[_Iterable[_Union[WrittenFile, _Mapping]]] = ..., lineage: _Optional[_Union[Lineage, _Mapping]] = ...) -> None: ...

class TaskProgress(_message.Message):
    __slots__ = ["fraction", "message"]
    FRACTION_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    fraction: float
    message: str
    def __init__(self, fraction: _Optional[float] = ..., message: _Optional[str] = ...) -> None: ...

class TaskReply(_message.Message):
    __slots__ = ["error", "resources", "warning"]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    RESOURCES_FIELD_NUMBER: _ClassVar[int]
    WARNING_FIELD_NUMBER: _ClassVar[int]
    error: str
    resources: Resources
    warning: TaskWarning
    def __init__(self, error: _Optional[str] = ..., warning: _Optional[_Union[TaskWarning, _Mapping]] = ..., resources: _Optional[_Union[Resources, _Mapping]] = ...) -> None: ...

class TaskRequest(_message.Message):
    __slots__ = ["attempt", "checkpoint", "outputs", "progress", "publish", "resize", "warning"]
    ATTEMPT_FIELD_NUMBER: _ClassVar[int]
    CHECKPOINT_FIELD_NUMBER: _ClassVar[int]
    OUTPUTS_FIELD_NUMBER: _ClassVar[int]
    PROGRESS_FIELD_NUMBER: _ClassVar[int]
    PUBLISH_FIELD_NUMBER: _ClassVar[int]
    RESIZE_FIELD_NUMBER: _ClassVar[int]
    WARNING_FIELD_NUMBER: _ClassVar[int]
    attempt: str
    checkpoint: SaveCheckpoint
    outputs: TaskOutputs
    progress: TaskProgress
    publish: PublishFiles
    resize: ResourceChange
    warning: AwaitWarning
    def __init__(self, attempt: _Optional[str] = ..., progress: _Optional[_Union[TaskProgress, _Mapping]] = ..., checkpoint: _Optional[_Union[SaveCheckpoint, _Mapping]] = ..., warning: _Optional[_Union[AwaitWarning, _Mapping]] = ..., resize: _Optional[_Union[ResourceChange, _Mapping]] = ..., outputs: _Optional[_Union[TaskOutputs, _Mapping]] = ..., publish: _Optional[_Union[PublishFiles, _Mapping]] = ...) -> None: ...

class TaskWarning(_message.Message):
    __slots__ = ["left_millis", "reason"]
    LEFT_MILLIS_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    left_millis: int
    reason: str
    def __init__(self, reason: _Optional[str] = ..., left_millis: _Optional[int] = ...) -> None: ...

class Variable(_message.Message):
    __slots__ = ["name", "value"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    name: str
    value: str
    def __init__(self, name: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...

class WrittenFile(_message.Message):
    __slots__ = ["declared", "digest", "distant_readers", "origin", "outdated", "path"]
    DECLARED_FIELD_NUMBER: _ClassVar[int]
    DIGEST_FIELD_NUMBER: _ClassVar[int]
    DISTANT_READERS_FIELD_NUMBER: _ClassVar[int]
    ORIGIN_FIELD_NUMBER: _ClassVar[int]
    OUTDATED_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    declared: bool
    digest: int
    distant_readers: _containers.RepeatedScalarFieldContainer[int]
    origin: int
    outdated: bool
    path: str
    def __init__(self, path: _Optional[str] = ..., origin: _Optional[int] = ..., digest: _Optional[int] = ..., declared: bool = ..., distant_readers: _Optional[_Iterable[int]] = ..., outdated: bool = ...) -> None: ...
