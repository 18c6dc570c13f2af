from google.protobuf import duration_pb2 as _duration_pb2
from google.protobuf import timestamp_pb2 as _timestamp_pb2
from reeve_scheduler._api import common_pb2 as _common_pb2
from reeve_scheduler._api import job_pb2 as _job_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor
RUN_OUTCOME_MISSED: RunOutcome
RUN_OUTCOME_REJECTED: RunOutcome
RUN_OUTCOME_SKIPPED: RunOutcome
RUN_OUTCOME_SUBMITTED: RunOutcome
RUN_OUTCOME_UNSPECIFIED: RunOutcome
SCHEDULE_OVERLAP_QUEUE: ScheduleOverlap
SCHEDULE_OVERLAP_REPLACE: ScheduleOverlap
SCHEDULE_OVERLAP_SKIP: ScheduleOverlap
SCHEDULE_OVERLAP_UNSPECIFIED: ScheduleOverlap

class AddTasksRequest(_message.Message):
    __slots__ = ["allow_pending", "defaults", "file_options", "hold", "job_file", "job_id", "request_id", "tasks"]
    ALLOW_PENDING_FIELD_NUMBER: _ClassVar[int]
    DEFAULTS_FIELD_NUMBER: _ClassVar[int]
    FILE_OPTIONS_FIELD_NUMBER: _ClassVar[int]
    HOLD_FIELD_NUMBER: _ClassVar[int]
    JOB_FILE_FIELD_NUMBER: _ClassVar[int]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    TASKS_FIELD_NUMBER: _ClassVar[int]
    allow_pending: bool
    defaults: _job_pb2.TaskSpec
    file_options: JobFileOptions
    hold: bool
    job_file: str
    job_id: str
    request_id: str
    tasks: _containers.RepeatedCompositeFieldContainer[_job_pb2.TaskSpec]
    def __init__(self, job_id: _Optional[str] = ..., tasks: _Optional[_Iterable[_Union[_job_pb2.TaskSpec, _Mapping]]] = ..., defaults: _Optional[_Union[_job_pb2.TaskSpec, _Mapping]] = ..., hold: bool = ..., allow_pending: bool = ..., job_file: _Optional[str] = ..., request_id: _Optional[str] = ..., file_options: _Optional[_Union[JobFileOptions, _Mapping]] = ...) -> None: ...

class AddTasksResponse(_message.Message):
    __slots__ = ["job", "task_ids"]
    JOB_FIELD_NUMBER: _ClassVar[int]
    TASK_IDS_FIELD_NUMBER: _ClassVar[int]
    job: _job_pb2.Job
    task_ids: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, job: _Optional[_Union[_job_pb2.Job, _Mapping]] = ..., task_ids: _Optional[_Iterable[str]] = ...) -> None: ...

class BatchDeleteJobsRequest(_message.Message):
    __slots__ = ["forget", "job_ids"]
    FORGET_FIELD_NUMBER: _ClassVar[int]
    JOB_IDS_FIELD_NUMBER: _ClassVar[int]
    forget: bool
    job_ids: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, job_ids: _Optional[_Iterable[str]] = ..., forget: bool = ...) -> None: ...

class BatchGetJobsResponse(_message.Message):
    __slots__ = ["jobs"]
    JOBS_FIELD_NUMBER: _ClassVar[int]
    jobs: _containers.RepeatedCompositeFieldContainer[_job_pb2.Job]
    def __init__(self, jobs: _Optional[_Iterable[_Union[_job_pb2.Job, _Mapping]]] = ...) -> None: ...

class BatchJobsRequest(_message.Message):
    __slots__ = ["job_ids"]
    JOB_IDS_FIELD_NUMBER: _ClassVar[int]
    job_ids: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, job_ids: _Optional[_Iterable[str]] = ...) -> None: ...

class CancelJobRequest(_message.Message):
    __slots__ = ["job_id"]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    job_id: str
    def __init__(self, job_id: _Optional[str] = ...) -> None: ...

class ChangeJobsResponse(_message.Message):
    __slots__ = ["task_count", "warnings"]
    TASK_COUNT_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    task_count: int
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, task_count: _Optional[int] = ..., warnings: _Optional[_Iterable[str]] = ...) -> None: ...

class CloseJobRequest(_message.Message):
    __slots__ = ["completed", "job_id"]
    COMPLETED_FIELD_NUMBER: _ClassVar[int]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    completed: bool
    job_id: str
    def __init__(self, job_id: _Optional[str] = ..., completed: bool = ...) -> None: ...

class CreateJobFromStreamRequest(_message.Message):
    __slots__ = ["job_id", "last", "request_id", "resume", "spec", "tasks"]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    LAST_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    RESUME_FIELD_NUMBER: _ClassVar[int]
    SPEC_FIELD_NUMBER: _ClassVar[int]
    TASKS_FIELD_NUMBER: _ClassVar[int]
    job_id: str
    last: bool
    request_id: str
    resume: _job_pb2.ResumeOptions
    spec: _job_pb2.JobSpec
    tasks: _containers.RepeatedCompositeFieldContainer[_job_pb2.TaskSpec]
    def __init__(self, spec: _Optional[_Union[_job_pb2.JobSpec, _Mapping]] = ..., tasks: _Optional[_Iterable[_Union[_job_pb2.TaskSpec, _Mapping]]] = ..., job_id: _Optional[str] = ..., request_id: _Optional[str] = ..., last: bool = ..., resume: _Optional[_Union[_job_pb2.ResumeOptions, _Mapping]] = ...) -> None: ...

class CreateJobRequest(_message.Message):
    __slots__ = ["file_options", "job_file", "job_id", "request_id", "resume", "spec", "submitter"]
    FILE_OPTIONS_FIELD_NUMBER: _ClassVar[int]
    JOB_FILE_FIELD_NUMBER: _ClassVar[int]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    RESUME_FIELD_NUMBER: _ClassVar[int]
    SPEC_FIELD_NUMBER: _ClassVar[int]
    SUBMITTER_FIELD_NUMBER: _ClassVar[int]
    file_options: JobFileOptions
    job_file: str
    job_id: str
    request_id: str
    resume: _job_pb2.ResumeOptions
    spec: _job_pb2.JobSpec
    submitter: Submitter
    def __init__(self, spec: _Optional[_Union[_job_pb2.JobSpec, _Mapping]] = ..., job_file: _Optional[str] = ..., job_id: _Optional[str] = ..., request_id: _Optional[str] = ..., submitter: _Optional[_Union[Submitter, _Mapping]] = ..., file_options: _Optional[_Union[JobFileOptions, _Mapping]] = ..., resume: _Optional[_Union[_job_pb2.ResumeOptions, _Mapping]] = ...) -> None: ...

class DeleteJobRequest(_message.Message):
    __slots__ = ["forget", "job_id"]
    FORGET_FIELD_NUMBER: _ClassVar[int]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    forget: bool
    job_id: str
    def __init__(self, job_id: _Optional[str] = ..., forget: bool = ...) -> None: ...

class DeleteScheduleResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class DeleteSecretRequest(_message.Message):
    __slots__ = ["name"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    name: str
    def __init__(self, name: _Optional[str] = ...) -> None: ...

class GetJobGraphRequest(_message.Message):
    __slots__ = ["job_id"]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    job_id: str
    def __init__(self, job_id: _Optional[str] = ...) -> None: ...

class GetJobRequest(_message.Message):
    __slots__ = ["job_id"]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    job_id: str
    def __init__(self, job_id: _Optional[str] = ...) -> None: ...

class GetJobStateMapRequest(_message.Message):
    __slots__ = ["job_id", "limit", "start_position"]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    START_POSITION_FIELD_NUMBER: _ClassVar[int]
    job_id: str
    limit: int
    start_position: int
    def __init__(self, job_id: _Optional[str] = ..., start_position: _Optional[int] = ..., limit: _Optional[int] = ...) -> None: ...

class HoldJobRequest(_message.Message):
    __slots__ = ["job_id"]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    job_id: str
    def __init__(self, job_id: _Optional[str] = ...) -> None: ...

class JobFileOptions(_message.Message):
    __slots__ = ["begin_time", "dependencies", "env", "params", "priority", "role", "secrets"]
    class EnvEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    class ParamsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    BEGIN_TIME_FIELD_NUMBER: _ClassVar[int]
    DEPENDENCIES_FIELD_NUMBER: _ClassVar[int]
    ENV_FIELD_NUMBER: _ClassVar[int]
    PARAMS_FIELD_NUMBER: _ClassVar[int]
    PRIORITY_FIELD_NUMBER: _ClassVar[int]
    ROLE_FIELD_NUMBER: _ClassVar[int]
    SECRETS_FIELD_NUMBER: _ClassVar[int]
    begin_time: _timestamp_pb2.Timestamp
    dependencies: _containers.RepeatedCompositeFieldContainer[_job_pb2.Dependency]
    env: _containers.ScalarMap[str, str]
    params: _containers.ScalarMap[str, str]
    priority: int
    role: str
    secrets: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, params: _Optional[_Mapping[str, str]] = ..., env: _Optional[_Mapping[str, str]] = ..., secrets: _Optional[_Iterable[str]] = ..., priority: _Optional[int] = ..., begin_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., dependencies: _Optional[_Iterable[_Union[_job_pb2.Dependency, _Mapping]]] = ..., role: _Optional[str] = ...) -> None: ...

class JobGraph(_message.Message):
    __slots__ = ["entries", "omitted_count"]
    ENTRIES_FIELD_NUMBER: _ClassVar[int]
    OMITTED_COUNT_FIELD_NUMBER: _ClassVar[int]
    entries: _containers.RepeatedCompositeFieldContainer[JobGraphEntry]
    omitted_count: int
    def __init__(self, entries: _Optional[_Iterable[_Union[JobGraphEntry, _Mapping]]] = ..., omitted_count: _Optional[int] = ...) -> None: ...

class JobGraphEntry(_message.Message):
    __slots__ = ["dependencies", "start_position", "task_count", "task_id"]
    DEPENDENCIES_FIELD_NUMBER: _ClassVar[int]
    START_POSITION_FIELD_NUMBER: _ClassVar[int]
    TASK_COUNT_FIELD_NUMBER: _ClassVar[int]
    TASK_ID_FIELD_NUMBER: _ClassVar[int]
    dependencies: _containers.RepeatedScalarFieldContainer[int]
    start_position: int
    task_count: int
    task_id: str
    def __init__(self, task_id: _Optional[str] = ..., start_position: _Optional[int] = ..., task_count: _Optional[int] = ..., dependencies: _Optional[_Iterable[int]] = ...) -> None: ...

class JobStateMap(_message.Message):
    __slots__ = ["states", "task_count"]
    STATES_FIELD_NUMBER: _ClassVar[int]
    TASK_COUNT_FIELD_NUMBER: _ClassVar[int]
    states: str
    task_count: int
    def __init__(self, states: _Optional[str] = ..., task_count: _Optional[int] = ...) -> None: ...

class ListJobsRequest(_message.Message):
    __slots__ = ["label", "order_by", "page_size", "page_token", "reasons", "recent", "since", "states", "text", "until", "user"]
    LABEL_FIELD_NUMBER: _ClassVar[int]
    ORDER_BY_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    REASONS_FIELD_NUMBER: _ClassVar[int]
    RECENT_FIELD_NUMBER: _ClassVar[int]
    SINCE_FIELD_NUMBER: _ClassVar[int]
    STATES_FIELD_NUMBER: _ClassVar[int]
    TEXT_FIELD_NUMBER: _ClassVar[int]
    UNTIL_FIELD_NUMBER: _ClassVar[int]
    USER_FIELD_NUMBER: _ClassVar[int]
    label: str
    order_by: str
    page_size: int
    page_token: str
    reasons: _containers.RepeatedScalarFieldContainer[_common_pb2.FailureReason]
    recent: bool
    since: _timestamp_pb2.Timestamp
    states: _containers.RepeatedScalarFieldContainer[_job_pb2.JobState]
    text: str
    until: _timestamp_pb2.Timestamp
    user: str
    def __init__(self, page_size: _Optional[int] = ..., page_token: _Optional[str] = ..., order_by: _Optional[str] = ..., states: _Optional[_Iterable[_Union[_job_pb2.JobState, str]]] = ..., user: _Optional[str] = ..., label: _Optional[str] = ..., text: _Optional[str] = ..., since: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., until: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., recent: bool = ..., reasons: _Optional[_Iterable[_Union[_common_pb2.FailureReason, str]]] = ...) -> None: ...

class ListJobsResponse(_message.Message):
    __slots__ = ["jobs", "next_page_token", "warnings"]
    JOBS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    jobs: _containers.RepeatedCompositeFieldContainer[_job_pb2.Job]
    next_page_token: str
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, jobs: _Optional[_Iterable[_Union[_job_pb2.Job, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., warnings: _Optional[_Iterable[str]] = ...) -> None: ...

class ListSchedulesRequest(_message.Message):
    __slots__ = ["page_size", "page_token"]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    page_size: int
    page_token: str
    def __init__(self, page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class ListSchedulesResponse(_message.Message):
    __slots__ = ["next_page_token", "schedules"]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    SCHEDULES_FIELD_NUMBER: _ClassVar[int]
    next_page_token: str
    schedules: _containers.RepeatedCompositeFieldContainer[Schedule]
    def __init__(self, schedules: _Optional[_Iterable[_Union[Schedule, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class ListSecretsRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class ListSecretsResponse(_message.Message):
    __slots__ = ["secrets"]
    SECRETS_FIELD_NUMBER: _ClassVar[int]
    secrets: _containers.RepeatedCompositeFieldContainer[Secret]
    def __init__(self, secrets: _Optional[_Iterable[_Union[Secret, _Mapping]]] = ...) -> None: ...

class ReleaseJobRequest(_message.Message):
    __slots__ = ["job_id"]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    job_id: str
    def __init__(self, job_id: _Optional[str] = ...) -> None: ...

class RetryJobRequest(_message.Message):
    __slots__ = ["change", "include_cancelled", "include_completed", "job_id", "request_id"]
    CHANGE_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_CANCELLED_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_COMPLETED_FIELD_NUMBER: _ClassVar[int]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    change: _job_pb2.ResourceChange
    include_cancelled: bool
    include_completed: bool
    job_id: str
    request_id: str
    def __init__(self, job_id: _Optional[str] = ..., include_cancelled: bool = ..., request_id: _Optional[str] = ..., include_completed: bool = ..., change: _Optional[_Union[_job_pb2.ResourceChange, _Mapping]] = ...) -> None: ...

class Schedule(_message.Message):
    __slots__ = ["catch_up", "cron", "name", "next_times", "overlap", "paused", "runs", "spec", "time_zone", "user"]
    CATCH_UP_FIELD_NUMBER: _ClassVar[int]
    CRON_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    NEXT_TIMES_FIELD_NUMBER: _ClassVar[int]
    OVERLAP_FIELD_NUMBER: _ClassVar[int]
    PAUSED_FIELD_NUMBER: _ClassVar[int]
    RUNS_FIELD_NUMBER: _ClassVar[int]
    SPEC_FIELD_NUMBER: _ClassVar[int]
    TIME_ZONE_FIELD_NUMBER: _ClassVar[int]
    USER_FIELD_NUMBER: _ClassVar[int]
    catch_up: _duration_pb2.Duration
    cron: str
    name: str
    next_times: _containers.RepeatedScalarFieldContainer[str]
    overlap: ScheduleOverlap
    paused: bool
    runs: _containers.RepeatedCompositeFieldContainer[ScheduleRun]
    spec: _job_pb2.JobSpec
    time_zone: str
    user: str
    def __init__(self, name: _Optional[str] = ..., user: _Optional[str] = ..., cron: _Optional[str] = ..., time_zone: _Optional[str] = ..., overlap: _Optional[_Union[ScheduleOverlap, str]] = ..., catch_up: _Optional[_Union[_duration_pb2.Duration, _Mapping]] = ..., paused: bool = ..., next_times: _Optional[_Iterable[str]] = ..., runs: _Optional[_Iterable[_Union[ScheduleRun, _Mapping]]] = ..., spec: _Optional[_Union[_job_pb2.JobSpec, _Mapping]] = ...) -> None: ...

class ScheduleRequest(_message.Message):
    __slots__ = ["name"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    name: str
    def __init__(self, name: _Optional[str] = ...) -> None: ...

class ScheduleRun(_message.Message):
    __slots__ = ["job_id", "job_state", "last_planned", "manual", "outcome", "planned", "reason"]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    JOB_STATE_FIELD_NUMBER: _ClassVar[int]
    LAST_PLANNED_FIELD_NUMBER: _ClassVar[int]
    MANUAL_FIELD_NUMBER: _ClassVar[int]
    OUTCOME_FIELD_NUMBER: _ClassVar[int]
    PLANNED_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    job_id: str
    job_state: _job_pb2.JobState
    last_planned: str
    manual: bool
    outcome: RunOutcome
    planned: str
    reason: str
    def __init__(self, planned: _Optional[str] = ..., last_planned: _Optional[str] = ..., outcome: _Optional[_Union[RunOutcome, str]] = ..., reason: _Optional[str] = ..., manual: bool = ..., job_id: _Optional[str] = ..., job_state: _Optional[_Union[_job_pb2.JobState, str]] = ...) -> None: ...

class Secret(_message.Message):
    __slots__ = ["name", "unreadable", "update_time"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    UNREADABLE_FIELD_NUMBER: _ClassVar[int]
    UPDATE_TIME_FIELD_NUMBER: _ClassVar[int]
    name: str
    unreadable: bool
    update_time: _timestamp_pb2.Timestamp
    def __init__(self, name: _Optional[str] = ..., update_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., unreadable: bool = ...) -> None: ...

class SetScheduleRequest(_message.Message):
    __slots__ = ["catch_up", "cron", "job", "name", "overlap", "preview_time", "time_zone"]
    CATCH_UP_FIELD_NUMBER: _ClassVar[int]
    CRON_FIELD_NUMBER: _ClassVar[int]
    JOB_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    OVERLAP_FIELD_NUMBER: _ClassVar[int]
    PREVIEW_TIME_FIELD_NUMBER: _ClassVar[int]
    TIME_ZONE_FIELD_NUMBER: _ClassVar[int]
    catch_up: _duration_pb2.Duration
    cron: str
    job: CreateJobRequest
    name: str
    overlap: ScheduleOverlap
    preview_time: _timestamp_pb2.Timestamp
    time_zone: str
    def __init__(self, name: _Optional[str] = ..., cron: _Optional[str] = ..., time_zone: _Optional[str] = ..., job: _Optional[_Union[CreateJobRequest, _Mapping]] = ..., overlap: _Optional[_Union[ScheduleOverlap, str]] = ..., catch_up: _Optional[_Union[_duration_pb2.Duration, _Mapping]] = ..., preview_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ...) -> None: ...

class SetSecretRequest(_message.Message):
    __slots__ = ["name", "value"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    name: str
    value: str
    def __init__(self, name: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...

class Submitter(_message.Message):
    __slots__ = ["directory", "env", "local_files", "umask", "uploads"]
    class EnvEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    DIRECTORY_FIELD_NUMBER: _ClassVar[int]
    ENV_FIELD_NUMBER: _ClassVar[int]
    LOCAL_FILES_FIELD_NUMBER: _ClassVar[int]
    UMASK_FIELD_NUMBER: _ClassVar[int]
    UPLOADS_FIELD_NUMBER: _ClassVar[int]
    directory: str
    env: _containers.ScalarMap[str, str]
    local_files: _job_pb2.LocalFiles
    umask: int
    uploads: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, directory: _Optional[str] = ..., env: _Optional[_Mapping[str, str]] = ..., umask: _Optional[int] = ..., uploads: _Optional[_Iterable[str]] = ..., local_files: _Optional[_Union[_job_pb2.LocalFiles, _Mapping]] = ...) -> None: ...

class UpdateJobRequest(_message.Message):
    __slots__ = ["job_id", "priority"]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    PRIORITY_FIELD_NUMBER: _ClassVar[int]
    job_id: str
    priority: int
    def __init__(self, job_id: _Optional[str] = ..., priority: _Optional[int] = ...) -> None: ...

class WatchJobRequest(_message.Message):
    __slots__ = ["job_id"]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    job_id: str
    def __init__(self, job_id: _Optional[str] = ...) -> None: ...

class ScheduleOverlap(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class RunOutcome(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
