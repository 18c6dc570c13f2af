from reeve_scheduler._internal import job_pb2 as _job_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class AwaitWarning(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class PublishFiles(_message.Message):
    __slots__ = ["paths"]
    PATHS_FIELD_NUMBER: _ClassVar[int]
    paths: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, paths: _Optional[_Iterable[str]] = ...) -> None: ...

class SaveCheckpoint(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class TaskOutputs(_message.Message):
    __slots__ = ["values"]
    VALUES_FIELD_NUMBER: _ClassVar[int]
    values: _containers.RepeatedCompositeFieldContainer[_job_pb2.Variable]
    def __init__(self, values: _Optional[_Iterable[_Union[_job_pb2.Variable, _Mapping]]] = ...) -> None: ...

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
    resources: _job_pb2.Resources
    warning: TaskWarning
    def __init__(self, error: _Optional[str] = ..., warning: _Optional[_Union[TaskWarning, _Mapping]] = ..., resources: _Optional[_Union[_job_pb2.Resources, _Mapping]] = ...) -> None: ...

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
    resize: _job_pb2.ResourceChange
    warning: AwaitWarning
    def __init__(self, attempt: _Optional[str] = ..., progress: _Optional[_Union[TaskProgress, _Mapping]] = ..., checkpoint: _Optional[_Union[SaveCheckpoint, _Mapping]] = ..., warning: _Optional[_Union[AwaitWarning, _Mapping]] = ..., resize: _Optional[_Union[_job_pb2.ResourceChange, _Mapping]] = ..., outputs: _Optional[_Union[TaskOutputs, _Mapping]] = ..., publish: _Optional[_Union[PublishFiles, _Mapping]] = ...) -> None: ...

class TaskWarning(_message.Message):
    __slots__ = ["left_millis", "reason"]
    LEFT_MILLIS_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    left_millis: int
    reason: str
    def __init__(self, reason: _Optional[str] = ..., left_millis: _Optional[int] = ...) -> None: ...
