from google.protobuf import duration_pb2 as _duration_pb2
from google.protobuf import timestamp_pb2 as _timestamp_pb2
from reeve_scheduler._api import common_pb2 as _common_pb2
from reeve_scheduler._api import job_pb2 as _job_pb2
from reeve_scheduler._api import task_pb2 as _task_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor
FORECAST_OBSTACLE_HORIZON: ForecastObstacle
FORECAST_OBSTACLE_NEEDS_CHANGE: ForecastObstacle
FORECAST_OBSTACLE_UNKNOWN_RUN_TIME: ForecastObstacle
FORECAST_OBSTACLE_UNSPECIFIED: ForecastObstacle
TIMELINE_ROWS_NODE: TimelineRows
TIMELINE_ROWS_RACK: TimelineRows
TIMELINE_ROWS_STEP: TimelineRows
TIMELINE_ROWS_UNSPECIFIED: TimelineRows

class Advice(_message.Message):
    __slots__ = ["change", "command", "start", "task_id"]
    CHANGE_FIELD_NUMBER: _ClassVar[int]
    COMMAND_FIELD_NUMBER: _ClassVar[int]
    START_FIELD_NUMBER: _ClassVar[int]
    TASK_ID_FIELD_NUMBER: _ClassVar[int]
    change: _job_pb2.ResourceChange
    command: str
    start: ForecastTime
    task_id: str
    def __init__(self, change: _Optional[_Union[_job_pb2.ResourceChange, _Mapping]] = ..., task_id: _Optional[str] = ..., command: _Optional[str] = ..., start: _Optional[_Union[ForecastTime, _Mapping]] = ...) -> None: ...

class ExplainJobsRequest(_message.Message):
    __slots__ = ["job_id", "limit", "stuck_only"]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    STUCK_ONLY_FIELD_NUMBER: _ClassVar[int]
    job_id: str
    limit: int
    stuck_only: bool
    def __init__(self, job_id: _Optional[str] = ..., stuck_only: bool = ..., limit: _Optional[int] = ...) -> None: ...

class ExplainJobsResponse(_message.Message):
    __slots__ = ["jobs", "omitted_count"]
    JOBS_FIELD_NUMBER: _ClassVar[int]
    OMITTED_COUNT_FIELD_NUMBER: _ClassVar[int]
    jobs: _containers.RepeatedCompositeFieldContainer[WaitingJob]
    omitted_count: int
    def __init__(self, jobs: _Optional[_Iterable[_Union[WaitingJob, _Mapping]]] = ..., omitted_count: _Optional[int] = ...) -> None: ...

class FailureGroup(_message.Message):
    __slots__ = ["example", "last_line", "mixed", "node_count", "step", "task_count"]
    EXAMPLE_FIELD_NUMBER: _ClassVar[int]
    LAST_LINE_FIELD_NUMBER: _ClassVar[int]
    MIXED_FIELD_NUMBER: _ClassVar[int]
    NODE_COUNT_FIELD_NUMBER: _ClassVar[int]
    STEP_FIELD_NUMBER: _ClassVar[int]
    TASK_COUNT_FIELD_NUMBER: _ClassVar[int]
    example: _task_pb2.Task
    last_line: str
    mixed: bool
    node_count: int
    step: str
    task_count: int
    def __init__(self, step: _Optional[str] = ..., task_count: _Optional[int] = ..., last_line: _Optional[str] = ..., mixed: bool = ..., node_count: _Optional[int] = ..., example: _Optional[_Union[_task_pb2.Task, _Mapping]] = ...) -> None: ...

class Forecast(_message.Message):
    __slots__ = ["advice", "create_time", "end", "job_id", "nodes", "start", "steps", "task_id", "untried_change_count"]
    ADVICE_FIELD_NUMBER: _ClassVar[int]
    CREATE_TIME_FIELD_NUMBER: _ClassVar[int]
    END_FIELD_NUMBER: _ClassVar[int]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    START_FIELD_NUMBER: _ClassVar[int]
    STEPS_FIELD_NUMBER: _ClassVar[int]
    TASK_ID_FIELD_NUMBER: _ClassVar[int]
    UNTRIED_CHANGE_COUNT_FIELD_NUMBER: _ClassVar[int]
    advice: _containers.RepeatedCompositeFieldContainer[Advice]
    create_time: _timestamp_pb2.Timestamp
    end: ForecastTime
    job_id: str
    nodes: _containers.RepeatedScalarFieldContainer[str]
    start: ForecastTime
    steps: _containers.RepeatedCompositeFieldContainer[Forecast]
    task_id: str
    untried_change_count: int
    def __init__(self, job_id: _Optional[str] = ..., task_id: _Optional[str] = ..., create_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., start: _Optional[_Union[ForecastTime, _Mapping]] = ..., end: _Optional[_Union[ForecastTime, _Mapping]] = ..., nodes: _Optional[_Iterable[str]] = ..., steps: _Optional[_Iterable[_Union[Forecast, _Mapping]]] = ..., advice: _Optional[_Iterable[_Union[Advice, _Mapping]]] = ..., untried_change_count: _Optional[int] = ...) -> None: ...

class ForecastJobsRequest(_message.Message):
    __slots__ = ["include_advice", "include_steps", "job_ids", "task_ids"]
    INCLUDE_ADVICE_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_STEPS_FIELD_NUMBER: _ClassVar[int]
    JOB_IDS_FIELD_NUMBER: _ClassVar[int]
    TASK_IDS_FIELD_NUMBER: _ClassVar[int]
    include_advice: bool
    include_steps: bool
    job_ids: _containers.RepeatedScalarFieldContainer[str]
    task_ids: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, job_ids: _Optional[_Iterable[str]] = ..., task_ids: _Optional[_Iterable[str]] = ..., include_steps: bool = ..., include_advice: bool = ...) -> None: ...

class ForecastJobsResponse(_message.Message):
    __slots__ = ["forecasts"]
    FORECASTS_FIELD_NUMBER: _ClassVar[int]
    forecasts: _containers.RepeatedCompositeFieldContainer[Forecast]
    def __init__(self, forecasts: _Optional[_Iterable[_Union[Forecast, _Mapping]]] = ...) -> None: ...

class ForecastTime(_message.Message):
    __slots__ = ["blocking_task", "late_time", "likely_time", "not_before_time", "obstacle"]
    BLOCKING_TASK_FIELD_NUMBER: _ClassVar[int]
    LATE_TIME_FIELD_NUMBER: _ClassVar[int]
    LIKELY_TIME_FIELD_NUMBER: _ClassVar[int]
    NOT_BEFORE_TIME_FIELD_NUMBER: _ClassVar[int]
    OBSTACLE_FIELD_NUMBER: _ClassVar[int]
    blocking_task: str
    late_time: _timestamp_pb2.Timestamp
    likely_time: _timestamp_pb2.Timestamp
    not_before_time: _timestamp_pb2.Timestamp
    obstacle: ForecastObstacle
    def __init__(self, likely_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., late_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., obstacle: _Optional[_Union[ForecastObstacle, str]] = ..., not_before_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., blocking_task: _Optional[str] = ...) -> None: ...

class GetJobSpecResponse(_message.Message):
    __slots__ = ["spec", "warnings"]
    SPEC_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    spec: _job_pb2.JobSpec
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, spec: _Optional[_Union[_job_pb2.JobSpec, _Mapping]] = ..., warnings: _Optional[_Iterable[str]] = ...) -> None: ...

class GetJobTimelineRequest(_message.Message):
    __slots__ = ["bin_count", "job_id", "rows"]
    BIN_COUNT_FIELD_NUMBER: _ClassVar[int]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    ROWS_FIELD_NUMBER: _ClassVar[int]
    bin_count: int
    job_id: str
    rows: TimelineRows
    def __init__(self, job_id: _Optional[str] = ..., rows: _Optional[_Union[TimelineRows, str]] = ..., bin_count: _Optional[int] = ...) -> None: ...

class JobFailures(_message.Message):
    __slots__ = ["groups", "omitted_task_count"]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    OMITTED_TASK_COUNT_FIELD_NUMBER: _ClassVar[int]
    groups: _containers.RepeatedCompositeFieldContainer[FailureGroup]
    omitted_task_count: int
    def __init__(self, groups: _Optional[_Iterable[_Union[FailureGroup, _Mapping]]] = ..., omitted_task_count: _Optional[int] = ...) -> None: ...

class JobTimeline(_message.Message):
    __slots__ = ["duration", "rows", "start_time"]
    DURATION_FIELD_NUMBER: _ClassVar[int]
    ROWS_FIELD_NUMBER: _ClassVar[int]
    START_TIME_FIELD_NUMBER: _ClassVar[int]
    duration: _duration_pb2.Duration
    rows: _containers.RepeatedCompositeFieldContainer[TimelineRow]
    start_time: _timestamp_pb2.Timestamp
    def __init__(self, start_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., duration: _Optional[_Union[_duration_pb2.Duration, _Mapping]] = ..., rows: _Optional[_Iterable[_Union[TimelineRow, _Mapping]]] = ...) -> None: ...

class JobUsage(_message.Message):
    __slots__ = ["steps", "total"]
    STEPS_FIELD_NUMBER: _ClassVar[int]
    TOTAL_FIELD_NUMBER: _ClassVar[int]
    steps: _containers.RepeatedCompositeFieldContainer[StepUsage]
    total: _common_pb2.UsageSum
    def __init__(self, steps: _Optional[_Iterable[_Union[StepUsage, _Mapping]]] = ..., total: _Optional[_Union[_common_pb2.UsageSum, _Mapping]] = ...) -> None: ...

class StepUsage(_message.Message):
    __slots__ = ["gpu_usage", "high_memory_bytes", "max_duration", "max_memory_bytes", "median_duration", "requested", "requested_custom_resources", "requested_gpus", "step", "task_count", "used_cpus"]
    class RequestedCustomResourcesEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: int
        def __init__(self, key: _Optional[str] = ..., value: _Optional[int] = ...) -> None: ...
    GPU_USAGE_FIELD_NUMBER: _ClassVar[int]
    HIGH_MEMORY_BYTES_FIELD_NUMBER: _ClassVar[int]
    MAX_DURATION_FIELD_NUMBER: _ClassVar[int]
    MAX_MEMORY_BYTES_FIELD_NUMBER: _ClassVar[int]
    MEDIAN_DURATION_FIELD_NUMBER: _ClassVar[int]
    REQUESTED_CUSTOM_RESOURCES_FIELD_NUMBER: _ClassVar[int]
    REQUESTED_FIELD_NUMBER: _ClassVar[int]
    REQUESTED_GPUS_FIELD_NUMBER: _ClassVar[int]
    STEP_FIELD_NUMBER: _ClassVar[int]
    TASK_COUNT_FIELD_NUMBER: _ClassVar[int]
    USED_CPUS_FIELD_NUMBER: _ClassVar[int]
    gpu_usage: _common_pb2.GpuUsage
    high_memory_bytes: int
    max_duration: _duration_pb2.Duration
    max_memory_bytes: int
    median_duration: _duration_pb2.Duration
    requested: _common_pb2.Resources
    requested_custom_resources: _containers.ScalarMap[str, int]
    requested_gpus: float
    step: str
    task_count: int
    used_cpus: float
    def __init__(self, step: _Optional[str] = ..., task_count: _Optional[int] = ..., requested: _Optional[_Union[_common_pb2.Resources, _Mapping]] = ..., requested_gpus: _Optional[float] = ..., used_cpus: _Optional[float] = ..., high_memory_bytes: _Optional[int] = ..., max_memory_bytes: _Optional[int] = ..., median_duration: _Optional[_Union[_duration_pb2.Duration, _Mapping]] = ..., max_duration: _Optional[_Union[_duration_pb2.Duration, _Mapping]] = ..., gpu_usage: _Optional[_Union[_common_pb2.GpuUsage, _Mapping]] = ..., requested_custom_resources: _Optional[_Mapping[str, int]] = ...) -> None: ...

class TimelineBar(_message.Message):
    __slots__ = ["create_seconds", "end_seconds", "start_seconds", "state", "task_id"]
    CREATE_SECONDS_FIELD_NUMBER: _ClassVar[int]
    END_SECONDS_FIELD_NUMBER: _ClassVar[int]
    START_SECONDS_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    TASK_ID_FIELD_NUMBER: _ClassVar[int]
    create_seconds: float
    end_seconds: float
    start_seconds: float
    state: _task_pb2.TaskState
    task_id: str
    def __init__(self, task_id: _Optional[str] = ..., state: _Optional[_Union[_task_pb2.TaskState, str]] = ..., create_seconds: _Optional[float] = ..., start_seconds: _Optional[float] = ..., end_seconds: _Optional[float] = ...) -> None: ...

class TimelineRow(_message.Message):
    __slots__ = ["bars", "cancelled", "completed", "failed", "name", "running", "task_count", "waiting"]
    BARS_FIELD_NUMBER: _ClassVar[int]
    CANCELLED_FIELD_NUMBER: _ClassVar[int]
    COMPLETED_FIELD_NUMBER: _ClassVar[int]
    FAILED_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    RUNNING_FIELD_NUMBER: _ClassVar[int]
    TASK_COUNT_FIELD_NUMBER: _ClassVar[int]
    WAITING_FIELD_NUMBER: _ClassVar[int]
    bars: _containers.RepeatedCompositeFieldContainer[TimelineBar]
    cancelled: _containers.RepeatedScalarFieldContainer[float]
    completed: _containers.RepeatedScalarFieldContainer[float]
    failed: _containers.RepeatedScalarFieldContainer[float]
    name: str
    running: _containers.RepeatedScalarFieldContainer[float]
    task_count: int
    waiting: _containers.RepeatedScalarFieldContainer[float]
    def __init__(self, name: _Optional[str] = ..., task_count: _Optional[int] = ..., waiting: _Optional[_Iterable[float]] = ..., running: _Optional[_Iterable[float]] = ..., completed: _Optional[_Iterable[float]] = ..., failed: _Optional[_Iterable[float]] = ..., cancelled: _Optional[_Iterable[float]] = ..., bars: _Optional[_Iterable[_Union[TimelineBar, _Mapping]]] = ...) -> None: ...

class WaitingJob(_message.Message):
    __slots__ = ["explanation", "job", "stuck"]
    EXPLANATION_FIELD_NUMBER: _ClassVar[int]
    JOB_FIELD_NUMBER: _ClassVar[int]
    STUCK_FIELD_NUMBER: _ClassVar[int]
    explanation: _task_pb2.Explanation
    job: _job_pb2.Job
    stuck: bool
    def __init__(self, job: _Optional[_Union[_job_pb2.Job, _Mapping]] = ..., explanation: _Optional[_Union[_task_pb2.Explanation, _Mapping]] = ..., stuck: bool = ...) -> None: ...

class TimelineRows(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class ForecastObstacle(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
