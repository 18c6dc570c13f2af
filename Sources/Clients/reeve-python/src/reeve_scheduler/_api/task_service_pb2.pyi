from google.protobuf import duration_pb2 as _duration_pb2
from google.protobuf import timestamp_pb2 as _timestamp_pb2
from reeve_scheduler._api import common_pb2 as _common_pb2
from reeve_scheduler._api import http_pb2 as _http_pb2
from reeve_scheduler._api import job_pb2 as _job_pb2
from reeve_scheduler._api import task_pb2 as _task_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor
LOG_STREAM_STDERR: LogStream
LOG_STREAM_STDOUT: LogStream
LOG_STREAM_UNSPECIFIED: LogStream

class CancelTasksRequest(_message.Message):
    __slots__ = ["selectors"]
    SELECTORS_FIELD_NUMBER: _ClassVar[int]
    selectors: _containers.RepeatedCompositeFieldContainer[TaskSelector]
    def __init__(self, selectors: _Optional[_Iterable[_Union[TaskSelector, _Mapping]]] = ...) -> None: ...

class ChangeTasksResponse(_message.Message):
    __slots__ = ["changed_count"]
    CHANGED_COUNT_FIELD_NUMBER: _ClassVar[int]
    changed_count: int
    def __init__(self, changed_count: _Optional[int] = ...) -> None: ...

class ExplainTaskRequest(_message.Message):
    __slots__ = ["job_id", "task_id"]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    TASK_ID_FIELD_NUMBER: _ClassVar[int]
    job_id: str
    task_id: str
    def __init__(self, job_id: _Optional[str] = ..., task_id: _Optional[str] = ...) -> None: ...

class GetTaskRequest(_message.Message):
    __slots__ = ["job_id", "task_id"]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    TASK_ID_FIELD_NUMBER: _ClassVar[int]
    job_id: str
    task_id: str
    def __init__(self, job_id: _Optional[str] = ..., task_id: _Optional[str] = ...) -> None: ...

class HoldTasksRequest(_message.Message):
    __slots__ = ["selectors"]
    SELECTORS_FIELD_NUMBER: _ClassVar[int]
    selectors: _containers.RepeatedCompositeFieldContainer[TaskSelector]
    def __init__(self, selectors: _Optional[_Iterable[_Union[TaskSelector, _Mapping]]] = ...) -> None: ...

class ListTasksRequest(_message.Message):
    __slots__ = ["include_details", "include_settings", "job_id", "label", "node", "order_by", "page_size", "page_token", "reasons", "since", "start_position", "states", "task_id", "text", "until", "user"]
    INCLUDE_DETAILS_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_SETTINGS_FIELD_NUMBER: _ClassVar[int]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    LABEL_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    ORDER_BY_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    REASONS_FIELD_NUMBER: _ClassVar[int]
    SINCE_FIELD_NUMBER: _ClassVar[int]
    START_POSITION_FIELD_NUMBER: _ClassVar[int]
    STATES_FIELD_NUMBER: _ClassVar[int]
    TASK_ID_FIELD_NUMBER: _ClassVar[int]
    TEXT_FIELD_NUMBER: _ClassVar[int]
    UNTIL_FIELD_NUMBER: _ClassVar[int]
    USER_FIELD_NUMBER: _ClassVar[int]
    include_details: bool
    include_settings: bool
    job_id: str
    label: str
    node: str
    order_by: str
    page_size: int
    page_token: str
    reasons: _containers.RepeatedScalarFieldContainer[_common_pb2.FailureReason]
    since: _timestamp_pb2.Timestamp
    start_position: int
    states: _containers.RepeatedScalarFieldContainer[_task_pb2.TaskState]
    task_id: str
    text: str
    until: _timestamp_pb2.Timestamp
    user: str
    def __init__(self, job_id: _Optional[str] = ..., task_id: _Optional[str] = ..., states: _Optional[_Iterable[_Union[_task_pb2.TaskState, str]]] = ..., reasons: _Optional[_Iterable[_Union[_common_pb2.FailureReason, str]]] = ..., node: _Optional[str] = ..., user: _Optional[str] = ..., label: _Optional[str] = ..., text: _Optional[str] = ..., since: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., until: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., include_details: bool = ..., order_by: _Optional[str] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ..., start_position: _Optional[int] = ..., include_settings: bool = ...) -> None: ...

class ListTasksResponse(_message.Message):
    __slots__ = ["next_page_token", "tasks"]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    TASKS_FIELD_NUMBER: _ClassVar[int]
    next_page_token: str
    tasks: _containers.RepeatedCompositeFieldContainer[_task_pb2.Task]
    def __init__(self, tasks: _Optional[_Iterable[_Union[_task_pb2.Task, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class ReleaseTasksRequest(_message.Message):
    __slots__ = ["selectors"]
    SELECTORS_FIELD_NUMBER: _ClassVar[int]
    selectors: _containers.RepeatedCompositeFieldContainer[TaskSelector]
    def __init__(self, selectors: _Optional[_Iterable[_Union[TaskSelector, _Mapping]]] = ...) -> None: ...

class ResizeTasksRequest(_message.Message):
    __slots__ = ["change", "selector"]
    CHANGE_FIELD_NUMBER: _ClassVar[int]
    SELECTOR_FIELD_NUMBER: _ClassVar[int]
    change: _job_pb2.ResourceChange
    selector: TaskSelector
    def __init__(self, selector: _Optional[_Union[TaskSelector, _Mapping]] = ..., change: _Optional[_Union[_job_pb2.ResourceChange, _Mapping]] = ...) -> None: ...

class ResizeTasksResponse(_message.Message):
    __slots__ = ["changed_count", "resources", "time_limit"]
    CHANGED_COUNT_FIELD_NUMBER: _ClassVar[int]
    RESOURCES_FIELD_NUMBER: _ClassVar[int]
    TIME_LIMIT_FIELD_NUMBER: _ClassVar[int]
    changed_count: int
    resources: _common_pb2.Resources
    time_limit: _duration_pb2.Duration
    def __init__(self, changed_count: _Optional[int] = ..., resources: _Optional[_Union[_common_pb2.Resources, _Mapping]] = ..., time_limit: _Optional[_Union[_duration_pb2.Duration, _Mapping]] = ...) -> None: ...

class RetryTasksRequest(_message.Message):
    __slots__ = ["change", "include_cancelled", "include_completed", "request_id", "selectors"]
    CHANGE_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_CANCELLED_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_COMPLETED_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    SELECTORS_FIELD_NUMBER: _ClassVar[int]
    change: _job_pb2.ResourceChange
    include_cancelled: bool
    include_completed: bool
    request_id: str
    selectors: _containers.RepeatedCompositeFieldContainer[TaskSelector]
    def __init__(self, selectors: _Optional[_Iterable[_Union[TaskSelector, _Mapping]]] = ..., include_cancelled: bool = ..., request_id: _Optional[str] = ..., include_completed: bool = ..., change: _Optional[_Union[_job_pb2.ResourceChange, _Mapping]] = ...) -> None: ...

class StreamLogsRequest(_message.Message):
    __slots__ = ["attempt_id", "follow", "job_id", "stream", "tail_bytes", "tail_lines", "task_id"]
    ATTEMPT_ID_FIELD_NUMBER: _ClassVar[int]
    FOLLOW_FIELD_NUMBER: _ClassVar[int]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    STREAM_FIELD_NUMBER: _ClassVar[int]
    TAIL_BYTES_FIELD_NUMBER: _ClassVar[int]
    TAIL_LINES_FIELD_NUMBER: _ClassVar[int]
    TASK_ID_FIELD_NUMBER: _ClassVar[int]
    attempt_id: str
    follow: bool
    job_id: str
    stream: LogStream
    tail_bytes: int
    tail_lines: int
    task_id: str
    def __init__(self, job_id: _Optional[str] = ..., task_id: _Optional[str] = ..., stream: _Optional[_Union[LogStream, str]] = ..., follow: bool = ..., tail_lines: _Optional[int] = ..., attempt_id: _Optional[str] = ..., tail_bytes: _Optional[int] = ...) -> None: ...

class StreamLogsResponse(_message.Message):
    __slots__ = ["attempt_id", "data", "offset", "size_bytes", "stream", "task", "warning", "warning_error"]
    ATTEMPT_ID_FIELD_NUMBER: _ClassVar[int]
    DATA_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    SIZE_BYTES_FIELD_NUMBER: _ClassVar[int]
    STREAM_FIELD_NUMBER: _ClassVar[int]
    TASK_FIELD_NUMBER: _ClassVar[int]
    WARNING_ERROR_FIELD_NUMBER: _ClassVar[int]
    WARNING_FIELD_NUMBER: _ClassVar[int]
    attempt_id: str
    data: bytes
    offset: int
    size_bytes: int
    stream: LogStream
    task: _task_pb2.Task
    warning: str
    warning_error: _http_pb2.ApiError
    def __init__(self, data: _Optional[bytes] = ..., stream: _Optional[_Union[LogStream, str]] = ..., attempt_id: _Optional[str] = ..., offset: _Optional[int] = ..., task: _Optional[_Union[_task_pb2.Task, _Mapping]] = ..., warning: _Optional[str] = ..., size_bytes: _Optional[int] = ..., warning_error: _Optional[_Union[_http_pb2.ApiError, _Mapping]] = ...) -> None: ...

class TaskSelector(_message.Message):
    __slots__ = ["job_id", "label", "state", "task_id", "user"]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    LABEL_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    TASK_ID_FIELD_NUMBER: _ClassVar[int]
    USER_FIELD_NUMBER: _ClassVar[int]
    job_id: str
    label: str
    state: _task_pb2.TaskState
    task_id: str
    user: str
    def __init__(self, job_id: _Optional[str] = ..., task_id: _Optional[str] = ..., state: _Optional[_Union[_task_pb2.TaskState, str]] = ..., label: _Optional[str] = ..., user: _Optional[str] = ...) -> None: ...

class UpdateTasksRequest(_message.Message):
    __slots__ = ["priority", "selectors"]
    PRIORITY_FIELD_NUMBER: _ClassVar[int]
    SELECTORS_FIELD_NUMBER: _ClassVar[int]
    priority: int
    selectors: _containers.RepeatedCompositeFieldContainer[TaskSelector]
    def __init__(self, selectors: _Optional[_Iterable[_Union[TaskSelector, _Mapping]]] = ..., priority: _Optional[int] = ...) -> None: ...

class WatchTasksRequest(_message.Message):
    __slots__ = ["include_details", "job_id", "states", "task_id"]
    INCLUDE_DETAILS_FIELD_NUMBER: _ClassVar[int]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    STATES_FIELD_NUMBER: _ClassVar[int]
    TASK_ID_FIELD_NUMBER: _ClassVar[int]
    include_details: bool
    job_id: str
    states: _containers.RepeatedScalarFieldContainer[_task_pb2.TaskState]
    task_id: str
    def __init__(self, job_id: _Optional[str] = ..., task_id: _Optional[str] = ..., states: _Optional[_Iterable[_Union[_task_pb2.TaskState, str]]] = ..., include_details: bool = ...) -> None: ...

class WatchTasksResponse(_message.Message):
    __slots__ = ["tasks"]
    TASKS_FIELD_NUMBER: _ClassVar[int]
    tasks: _containers.RepeatedCompositeFieldContainer[_task_pb2.Task]
    def __init__(self, tasks: _Optional[_Iterable[_Union[_task_pb2.Task, _Mapping]]] = ...) -> None: ...

class LogStream(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
