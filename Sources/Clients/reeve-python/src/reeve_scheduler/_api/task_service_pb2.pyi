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
SIGNAL_TARGET_ALL: SignalTarget
SIGNAL_TARGET_COMMAND: SignalTarget
SIGNAL_TARGET_STEPS: SignalTarget
SIGNAL_TARGET_UNSPECIFIED: SignalTarget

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

class JobDependencies(_message.Message):
    __slots__ = ["dependencies", "singleton"]
    DEPENDENCIES_FIELD_NUMBER: _ClassVar[int]
    SINGLETON_FIELD_NUMBER: _ClassVar[int]
    dependencies: _containers.RepeatedCompositeFieldContainer[_job_pb2.Dependency]
    singleton: bool
    def __init__(self, dependencies: _Optional[_Iterable[_Union[_job_pb2.Dependency, _Mapping]]] = ..., singleton: bool = ...) -> None: ...

class JobRecord(_message.Message):
    __slots__ = ["account", "begin_micros", "comment", "cpus", "create_micros", "details", "directory", "gpus", "job_id", "max_parallel", "memory_bytes", "name", "node_count", "number", "partial", "partition", "qos", "role", "task_id", "tasks", "time_limit_micros", "user"]
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    BEGIN_MICROS_FIELD_NUMBER: _ClassVar[int]
    COMMENT_FIELD_NUMBER: _ClassVar[int]
    CPUS_FIELD_NUMBER: _ClassVar[int]
    CREATE_MICROS_FIELD_NUMBER: _ClassVar[int]
    DETAILS_FIELD_NUMBER: _ClassVar[int]
    DIRECTORY_FIELD_NUMBER: _ClassVar[int]
    GPUS_FIELD_NUMBER: _ClassVar[int]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    MAX_PARALLEL_FIELD_NUMBER: _ClassVar[int]
    MEMORY_BYTES_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    NODE_COUNT_FIELD_NUMBER: _ClassVar[int]
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    PARTIAL_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    QOS_FIELD_NUMBER: _ClassVar[int]
    ROLE_FIELD_NUMBER: _ClassVar[int]
    TASKS_FIELD_NUMBER: _ClassVar[int]
    TASK_ID_FIELD_NUMBER: _ClassVar[int]
    TIME_LIMIT_MICROS_FIELD_NUMBER: _ClassVar[int]
    USER_FIELD_NUMBER: _ClassVar[int]
    account: str
    begin_micros: int
    comment: str
    cpus: float
    create_micros: int
    details: RecordDetails
    directory: str
    gpus: float
    job_id: str
    max_parallel: int
    memory_bytes: int
    name: str
    node_count: int
    number: int
    partial: bool
    partition: str
    qos: str
    role: str
    task_id: str
    tasks: _containers.RepeatedCompositeFieldContainer[TaskRecord]
    time_limit_micros: int
    user: str
    def __init__(self, job_id: _Optional[str] = ..., number: _Optional[int] = ..., name: _Optional[str] = ..., user: _Optional[str] = ..., role: _Optional[str] = ..., create_micros: _Optional[int] = ..., task_id: _Optional[str] = ..., partial: bool = ..., max_parallel: _Optional[int] = ..., node_count: _Optional[int] = ..., cpus: _Optional[float] = ..., memory_bytes: _Optional[int] = ..., gpus: _Optional[float] = ..., time_limit_micros: _Optional[int] = ..., tasks: _Optional[_Iterable[_Union[TaskRecord, _Mapping]]] = ..., partition: _Optional[str] = ..., begin_micros: _Optional[int] = ..., comment: _Optional[str] = ..., directory: _Optional[str] = ..., details: _Optional[_Union[RecordDetails, _Mapping]] = ..., account: _Optional[str] = ..., qos: _Optional[str] = ...) -> None: ...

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

class NodeNames(_message.Message):
    __slots__ = ["names"]
    NAMES_FIELD_NUMBER: _ClassVar[int]
    names: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, names: _Optional[_Iterable[str]] = ...) -> None: ...

class RecordDetails(_message.Message):
    __slots__ = ["constraints", "dependencies", "exclusive", "may_requeue", "memory_bytes_per_cpu", "process_count", "process_cpus", "script_path", "singleton", "stderr_path", "stdin_path", "stdout_path"]
    CONSTRAINTS_FIELD_NUMBER: _ClassVar[int]
    DEPENDENCIES_FIELD_NUMBER: _ClassVar[int]
    EXCLUSIVE_FIELD_NUMBER: _ClassVar[int]
    MAY_REQUEUE_FIELD_NUMBER: _ClassVar[int]
    MEMORY_BYTES_PER_CPU_FIELD_NUMBER: _ClassVar[int]
    PROCESS_COUNT_FIELD_NUMBER: _ClassVar[int]
    PROCESS_CPUS_FIELD_NUMBER: _ClassVar[int]
    SCRIPT_PATH_FIELD_NUMBER: _ClassVar[int]
    SINGLETON_FIELD_NUMBER: _ClassVar[int]
    STDERR_PATH_FIELD_NUMBER: _ClassVar[int]
    STDIN_PATH_FIELD_NUMBER: _ClassVar[int]
    STDOUT_PATH_FIELD_NUMBER: _ClassVar[int]
    constraints: _containers.RepeatedScalarFieldContainer[str]
    dependencies: _containers.RepeatedCompositeFieldContainer[_job_pb2.Dependency]
    exclusive: bool
    may_requeue: bool
    memory_bytes_per_cpu: int
    process_count: int
    process_cpus: int
    script_path: str
    singleton: bool
    stderr_path: str
    stdin_path: str
    stdout_path: str
    def __init__(self, script_path: _Optional[str] = ..., stdout_path: _Optional[str] = ..., stderr_path: _Optional[str] = ..., dependencies: _Optional[_Iterable[_Union[_job_pb2.Dependency, _Mapping]]] = ..., process_count: _Optional[int] = ..., process_cpus: _Optional[int] = ..., memory_bytes_per_cpu: _Optional[int] = ..., singleton: bool = ..., constraints: _Optional[_Iterable[str]] = ..., exclusive: bool = ..., may_requeue: bool = ..., stdin_path: _Optional[str] = ...) -> None: ...

class ReleaseTasksRequest(_message.Message):
    __slots__ = ["selectors"]
    SELECTORS_FIELD_NUMBER: _ClassVar[int]
    selectors: _containers.RepeatedCompositeFieldContainer[TaskSelector]
    def __init__(self, selectors: _Optional[_Iterable[_Union[TaskSelector, _Mapping]]] = ...) -> None: ...

class RequeueTasksRequest(_message.Message):
    __slots__ = ["include_ended", "selectors"]
    INCLUDE_ENDED_FIELD_NUMBER: _ClassVar[int]
    SELECTORS_FIELD_NUMBER: _ClassVar[int]
    include_ended: bool
    selectors: _containers.RepeatedCompositeFieldContainer[TaskSelector]
    def __init__(self, selectors: _Optional[_Iterable[_Union[TaskSelector, _Mapping]]] = ..., include_ended: bool = ...) -> None: ...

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

class SignalTasksRequest(_message.Message):
    __slots__ = ["selectors", "signal", "target"]
    SELECTORS_FIELD_NUMBER: _ClassVar[int]
    SIGNAL_FIELD_NUMBER: _ClassVar[int]
    TARGET_FIELD_NUMBER: _ClassVar[int]
    selectors: _containers.RepeatedCompositeFieldContainer[TaskSelector]
    signal: str
    target: SignalTarget
    def __init__(self, selectors: _Optional[_Iterable[_Union[TaskSelector, _Mapping]]] = ..., signal: _Optional[str] = ..., target: _Optional[_Union[SignalTarget, str]] = ...) -> None: ...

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

class StreamRecordsRequest(_message.Message):
    __slots__ = ["include_details", "names", "numbers", "since", "until", "users"]
    INCLUDE_DETAILS_FIELD_NUMBER: _ClassVar[int]
    NAMES_FIELD_NUMBER: _ClassVar[int]
    NUMBERS_FIELD_NUMBER: _ClassVar[int]
    SINCE_FIELD_NUMBER: _ClassVar[int]
    UNTIL_FIELD_NUMBER: _ClassVar[int]
    USERS_FIELD_NUMBER: _ClassVar[int]
    include_details: bool
    names: _containers.RepeatedScalarFieldContainer[str]
    numbers: _containers.RepeatedScalarFieldContainer[str]
    since: _timestamp_pb2.Timestamp
    until: _timestamp_pb2.Timestamp
    users: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, numbers: _Optional[_Iterable[str]] = ..., users: _Optional[_Iterable[str]] = ..., names: _Optional[_Iterable[str]] = ..., since: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., until: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., include_details: bool = ...) -> None: ...

class StreamRecordsResponse(_message.Message):
    __slots__ = ["records", "warnings"]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    records: _containers.RepeatedCompositeFieldContainer[JobRecord]
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, records: _Optional[_Iterable[_Union[JobRecord, _Mapping]]] = ..., warnings: _Optional[_Iterable[str]] = ...) -> None: ...

class TaskRecord(_message.Message):
    __slots__ = ["array_index", "array_step", "count", "cpu_micros", "end_micros", "nodes", "number", "peak_memory_bytes", "pending_reason", "position", "priority", "reason", "restart_count", "start_micros", "state", "status", "stopping"]
    ARRAY_INDEX_FIELD_NUMBER: _ClassVar[int]
    ARRAY_STEP_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    CPU_MICROS_FIELD_NUMBER: _ClassVar[int]
    END_MICROS_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    PEAK_MEMORY_BYTES_FIELD_NUMBER: _ClassVar[int]
    PENDING_REASON_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    PRIORITY_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    RESTART_COUNT_FIELD_NUMBER: _ClassVar[int]
    START_MICROS_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    STATUS_FIELD_NUMBER: _ClassVar[int]
    STOPPING_FIELD_NUMBER: _ClassVar[int]
    array_index: int
    array_step: int
    count: int
    cpu_micros: int
    end_micros: int
    nodes: str
    number: int
    peak_memory_bytes: int
    pending_reason: _task_pb2.PendingReason
    position: int
    priority: int
    reason: _common_pb2.FailureReason
    restart_count: int
    start_micros: int
    state: _task_pb2.TaskState
    status: int
    stopping: bool
    def __init__(self, position: _Optional[int] = ..., count: _Optional[int] = ..., array_index: _Optional[int] = ..., array_step: _Optional[int] = ..., number: _Optional[int] = ..., state: _Optional[_Union[_task_pb2.TaskState, str]] = ..., pending_reason: _Optional[_Union[_task_pb2.PendingReason, str]] = ..., reason: _Optional[_Union[_common_pb2.FailureReason, str]] = ..., status: _Optional[int] = ..., nodes: _Optional[str] = ..., start_micros: _Optional[int] = ..., end_micros: _Optional[int] = ..., cpu_micros: _Optional[int] = ..., peak_memory_bytes: _Optional[int] = ..., priority: _Optional[int] = ..., restart_count: _Optional[int] = ..., stopping: bool = ...) -> None: ...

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

class TaskSettings(_message.Message):
    __slots__ = ["account", "begin_time", "comment", "dependencies", "excluded_nodes", "max_parallel", "name", "partition", "qos"]
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    BEGIN_TIME_FIELD_NUMBER: _ClassVar[int]
    COMMENT_FIELD_NUMBER: _ClassVar[int]
    DEPENDENCIES_FIELD_NUMBER: _ClassVar[int]
    EXCLUDED_NODES_FIELD_NUMBER: _ClassVar[int]
    MAX_PARALLEL_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    QOS_FIELD_NUMBER: _ClassVar[int]
    account: str
    begin_time: _timestamp_pb2.Timestamp
    comment: str
    dependencies: JobDependencies
    excluded_nodes: NodeNames
    max_parallel: int
    name: str
    partition: str
    qos: str
    def __init__(self, name: _Optional[str] = ..., comment: _Optional[str] = ..., account: _Optional[str] = ..., qos: _Optional[str] = ..., partition: _Optional[str] = ..., begin_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., excluded_nodes: _Optional[_Union[NodeNames, _Mapping]] = ..., dependencies: _Optional[_Union[JobDependencies, _Mapping]] = ..., max_parallel: _Optional[int] = ...) -> None: ...

class UpdateTasksRequest(_message.Message):
    __slots__ = ["priority", "selectors", "settings"]
    PRIORITY_FIELD_NUMBER: _ClassVar[int]
    SELECTORS_FIELD_NUMBER: _ClassVar[int]
    SETTINGS_FIELD_NUMBER: _ClassVar[int]
    priority: int
    selectors: _containers.RepeatedCompositeFieldContainer[TaskSelector]
    settings: TaskSettings
    def __init__(self, selectors: _Optional[_Iterable[_Union[TaskSelector, _Mapping]]] = ..., priority: _Optional[int] = ..., settings: _Optional[_Union[TaskSettings, _Mapping]] = ...) -> None: ...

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

class SignalTarget(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
