from google.protobuf import duration_pb2 as _duration_pb2
from google.protobuf import timestamp_pb2 as _timestamp_pb2
from reeve_scheduler._api import channel_pb2 as _channel_pb2
from reeve_scheduler._api import common_pb2 as _common_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DEPENDENCY_CONDITION_ENDED: DependencyCondition
DEPENDENCY_CONDITION_FAILED: DependencyCondition
DEPENDENCY_CONDITION_STARTED: DependencyCondition
DEPENDENCY_CONDITION_SUCCEEDED: DependencyCondition
DEPENDENCY_CONDITION_UNSPECIFIED: DependencyCondition
DEPENDENCY_CONDITION_UNSUCCESSFUL: DependencyCondition
DESCRIPTOR: _descriptor.FileDescriptor
FAILURE_DOMAIN_NODE: FailureDomain
FAILURE_DOMAIN_RACK: FailureDomain
FAILURE_DOMAIN_UNSPECIFIED: FailureDomain
JOB_STATE_CANCELLED: JobState
JOB_STATE_COMPLETED: JobState
JOB_STATE_FAILED: JobState
JOB_STATE_PENDING: JobState
JOB_STATE_RUNNING: JobState
JOB_STATE_UNSPECIFIED: JobState
NODE_LOSS_ACTION_FAIL: NodeLossAction
NODE_LOSS_ACTION_REQUEUE: NodeLossAction
NODE_LOSS_ACTION_UNSPECIFIED: NodeLossAction
NODE_LOSS_ACTION_WAIT: NodeLossAction

class ArraySpec(_message.Message):
    __slots__ = ["count", "grid", "indices", "max_parallel", "values"]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    GRID_FIELD_NUMBER: _ClassVar[int]
    INDICES_FIELD_NUMBER: _ClassVar[int]
    MAX_PARALLEL_FIELD_NUMBER: _ClassVar[int]
    VALUES_FIELD_NUMBER: _ClassVar[int]
    count: int
    grid: _containers.RepeatedCompositeFieldContainer[GridAxis]
    indices: str
    max_parallel: int
    values: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, count: _Optional[int] = ..., indices: _Optional[str] = ..., values: _Optional[_Iterable[str]] = ..., max_parallel: _Optional[int] = ..., grid: _Optional[_Iterable[_Union[GridAxis, _Mapping]]] = ...) -> None: ...

class CheckpointPolicy(_message.Message):
    __slots__ = ["directory", "interval", "warning"]
    DIRECTORY_FIELD_NUMBER: _ClassVar[int]
    INTERVAL_FIELD_NUMBER: _ClassVar[int]
    WARNING_FIELD_NUMBER: _ClassVar[int]
    directory: str
    interval: _duration_pb2.Duration
    warning: SignalWarning
    def __init__(self, directory: _Optional[str] = ..., interval: _Optional[_Union[_duration_pb2.Duration, _Mapping]] = ..., warning: _Optional[_Union[SignalWarning, _Mapping]] = ...) -> None: ...

class Dependency(_message.Message):
    __slots__ = ["alternative", "condition", "each", "follows_slurm", "job_id", "task_id"]
    ALTERNATIVE_FIELD_NUMBER: _ClassVar[int]
    CONDITION_FIELD_NUMBER: _ClassVar[int]
    EACH_FIELD_NUMBER: _ClassVar[int]
    FOLLOWS_SLURM_FIELD_NUMBER: _ClassVar[int]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    TASK_ID_FIELD_NUMBER: _ClassVar[int]
    alternative: bool
    condition: DependencyCondition
    each: bool
    follows_slurm: bool
    job_id: str
    task_id: str
    def __init__(self, task_id: _Optional[str] = ..., job_id: _Optional[str] = ..., condition: _Optional[_Union[DependencyCondition, str]] = ..., each: bool = ..., alternative: bool = ..., follows_slurm: bool = ...) -> None: ...

class GridAxis(_message.Message):
    __slots__ = ["name", "values"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    VALUES_FIELD_NUMBER: _ClassVar[int]
    name: str
    values: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, name: _Optional[str] = ..., values: _Optional[_Iterable[str]] = ...) -> None: ...

class Job(_message.Message):
    __slots__ = ["cancelling_users", "changed_input_repeats", "comment", "create_time", "data_warnings", "end_time", "exit_code", "files_expire_time", "framework_id", "job_id", "labels", "locality", "lost_output_repeats", "name", "number", "occupancy", "open", "option_warnings", "power_cut_task_count", "progress", "reason", "requeues", "resume_report", "reused_by", "role", "signal", "state", "stopped", "task_counts", "user"]
    class LabelsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    CANCELLING_USERS_FIELD_NUMBER: _ClassVar[int]
    CHANGED_INPUT_REPEATS_FIELD_NUMBER: _ClassVar[int]
    COMMENT_FIELD_NUMBER: _ClassVar[int]
    CREATE_TIME_FIELD_NUMBER: _ClassVar[int]
    DATA_WARNINGS_FIELD_NUMBER: _ClassVar[int]
    END_TIME_FIELD_NUMBER: _ClassVar[int]
    EXIT_CODE_FIELD_NUMBER: _ClassVar[int]
    FILES_EXPIRE_TIME_FIELD_NUMBER: _ClassVar[int]
    FRAMEWORK_ID_FIELD_NUMBER: _ClassVar[int]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    LABELS_FIELD_NUMBER: _ClassVar[int]
    LOCALITY_FIELD_NUMBER: _ClassVar[int]
    LOST_OUTPUT_REPEATS_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    OCCUPANCY_FIELD_NUMBER: _ClassVar[int]
    OPEN_FIELD_NUMBER: _ClassVar[int]
    OPTION_WARNINGS_FIELD_NUMBER: _ClassVar[int]
    POWER_CUT_TASK_COUNT_FIELD_NUMBER: _ClassVar[int]
    PROGRESS_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    REQUEUES_FIELD_NUMBER: _ClassVar[int]
    RESUME_REPORT_FIELD_NUMBER: _ClassVar[int]
    REUSED_BY_FIELD_NUMBER: _ClassVar[int]
    ROLE_FIELD_NUMBER: _ClassVar[int]
    SIGNAL_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    STOPPED_FIELD_NUMBER: _ClassVar[int]
    TASK_COUNTS_FIELD_NUMBER: _ClassVar[int]
    USER_FIELD_NUMBER: _ClassVar[int]
    cancelling_users: _containers.RepeatedScalarFieldContainer[str]
    changed_input_repeats: int
    comment: str
    create_time: _timestamp_pb2.Timestamp
    data_warnings: _containers.RepeatedScalarFieldContainer[str]
    end_time: _timestamp_pb2.Timestamp
    exit_code: int
    files_expire_time: _timestamp_pb2.Timestamp
    framework_id: str
    job_id: str
    labels: _containers.ScalarMap[str, str]
    locality: JobLocality
    lost_output_repeats: int
    name: str
    number: int
    occupancy: _common_pb2.Occupancy
    open: bool
    option_warnings: _containers.RepeatedScalarFieldContainer[str]
    power_cut_task_count: int
    progress: JobProgress
    reason: _common_pb2.FailureReason
    requeues: int
    resume_report: ResumeReport
    reused_by: str
    role: str
    signal: int
    state: JobState
    stopped: bool
    task_counts: TaskCounts
    user: str
    def __init__(self, job_id: _Optional[str] = ..., name: _Optional[str] = ..., user: _Optional[str] = ..., labels: _Optional[_Mapping[str, str]] = ..., state: _Optional[_Union[JobState, str]] = ..., task_counts: _Optional[_Union[TaskCounts, _Mapping]] = ..., open: bool = ..., create_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., end_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., files_expire_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., cancelling_users: _Optional[_Iterable[str]] = ..., locality: _Optional[_Union[JobLocality, _Mapping]] = ..., reason: _Optional[_Union[_common_pb2.FailureReason, str]] = ..., exit_code: _Optional[int] = ..., signal: _Optional[int] = ..., stopped: bool = ..., power_cut_task_count: _Optional[int] = ..., progress: _Optional[_Union[JobProgress, _Mapping]] = ..., framework_id: _Optional[str] = ..., lost_output_repeats: _Optional[int] = ..., changed_input_repeats: _Optional[int] = ..., requeues: _Optional[int] = ..., data_warnings: _Optional[_Iterable[str]] = ..., role: _Optional[str] = ..., resume_report: _Optional[_Union[ResumeReport, _Mapping]] = ..., reused_by: _Optional[str] = ..., option_warnings: _Optional[_Iterable[str]] = ..., number: _Optional[int] = ..., comment: _Optional[str] = ..., occupancy: _Optional[_Union[_common_pb2.Occupancy, _Mapping]] = ...) -> None: ...

class JobLocality(_message.Message):
    __slots__ = ["node_local_starts", "rack_local_starts", "remote_bytes", "remote_starts"]
    NODE_LOCAL_STARTS_FIELD_NUMBER: _ClassVar[int]
    RACK_LOCAL_STARTS_FIELD_NUMBER: _ClassVar[int]
    REMOTE_BYTES_FIELD_NUMBER: _ClassVar[int]
    REMOTE_STARTS_FIELD_NUMBER: _ClassVar[int]
    node_local_starts: int
    rack_local_starts: int
    remote_bytes: int
    remote_starts: int
    def __init__(self, node_local_starts: _Optional[int] = ..., rack_local_starts: _Optional[int] = ..., remote_starts: _Optional[int] = ..., remote_bytes: _Optional[int] = ...) -> None: ...

class JobProgress(_message.Message):
    __slots__ = ["completed", "failed", "running", "total", "unit"]
    COMPLETED_FIELD_NUMBER: _ClassVar[int]
    FAILED_FIELD_NUMBER: _ClassVar[int]
    RUNNING_FIELD_NUMBER: _ClassVar[int]
    TOTAL_FIELD_NUMBER: _ClassVar[int]
    UNIT_FIELD_NUMBER: _ClassVar[int]
    completed: int
    failed: int
    running: int
    total: int
    unit: str
    def __init__(self, unit: _Optional[str] = ..., total: _Optional[int] = ..., running: _Optional[int] = ..., completed: _Optional[int] = ..., failed: _Optional[int] = ...) -> None: ...

class JobSpec(_message.Message):
    __slots__ = ["allow_pending", "comment", "defaults", "hold", "labels", "local_files", "max_failures", "name", "notify", "open", "role", "script_path", "singleton", "submit_directory", "tasks", "terminal"]
    class LabelsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    ALLOW_PENDING_FIELD_NUMBER: _ClassVar[int]
    COMMENT_FIELD_NUMBER: _ClassVar[int]
    DEFAULTS_FIELD_NUMBER: _ClassVar[int]
    HOLD_FIELD_NUMBER: _ClassVar[int]
    LABELS_FIELD_NUMBER: _ClassVar[int]
    LOCAL_FILES_FIELD_NUMBER: _ClassVar[int]
    MAX_FAILURES_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    NOTIFY_FIELD_NUMBER: _ClassVar[int]
    OPEN_FIELD_NUMBER: _ClassVar[int]
    ROLE_FIELD_NUMBER: _ClassVar[int]
    SCRIPT_PATH_FIELD_NUMBER: _ClassVar[int]
    SINGLETON_FIELD_NUMBER: _ClassVar[int]
    SUBMIT_DIRECTORY_FIELD_NUMBER: _ClassVar[int]
    TASKS_FIELD_NUMBER: _ClassVar[int]
    TERMINAL_FIELD_NUMBER: _ClassVar[int]
    allow_pending: bool
    comment: str
    defaults: TaskSpec
    hold: bool
    labels: _containers.ScalarMap[str, str]
    local_files: LocalFiles
    max_failures: int
    name: str
    notify: _channel_pb2.NotifySpec
    open: bool
    role: str
    script_path: str
    singleton: bool
    submit_directory: str
    tasks: _containers.RepeatedCompositeFieldContainer[TaskSpec]
    terminal: bool
    def __init__(self, name: _Optional[str] = ..., labels: _Optional[_Mapping[str, str]] = ..., max_failures: _Optional[int] = ..., hold: bool = ..., allow_pending: bool = ..., open: bool = ..., terminal: bool = ..., defaults: _Optional[_Union[TaskSpec, _Mapping]] = ..., tasks: _Optional[_Iterable[_Union[TaskSpec, _Mapping]]] = ..., local_files: _Optional[_Union[LocalFiles, _Mapping]] = ..., role: _Optional[str] = ..., comment: _Optional[str] = ..., submit_directory: _Optional[str] = ..., script_path: _Optional[str] = ..., singleton: bool = ..., notify: _Optional[_Union[_channel_pb2.NotifySpec, _Mapping]] = ...) -> None: ...

class LocalFile(_message.Message):
    __slots__ = ["change_time", "name", "size_bytes"]
    CHANGE_TIME_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    SIZE_BYTES_FIELD_NUMBER: _ClassVar[int]
    change_time: _timestamp_pb2.Timestamp
    name: str
    size_bytes: int
    def __init__(self, name: _Optional[str] = ..., size_bytes: _Optional[int] = ..., change_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ...) -> None: ...

class LocalFiles(_message.Message):
    __slots__ = ["complete", "files"]
    COMPLETE_FIELD_NUMBER: _ClassVar[int]
    FILES_FIELD_NUMBER: _ClassVar[int]
    complete: bool
    files: _containers.RepeatedCompositeFieldContainer[LocalFile]
    def __init__(self, files: _Optional[_Iterable[_Union[LocalFile, _Mapping]]] = ..., complete: bool = ...) -> None: ...

class ResourceChange(_message.Message):
    __slots__ = ["added_cpus", "added_disk_bytes", "added_memory_bytes", "added_time_limit", "cpus", "disk_bytes", "dropped_constraint", "gpus", "memory_bytes", "nodes", "time_limit"]
    ADDED_CPUS_FIELD_NUMBER: _ClassVar[int]
    ADDED_DISK_BYTES_FIELD_NUMBER: _ClassVar[int]
    ADDED_MEMORY_BYTES_FIELD_NUMBER: _ClassVar[int]
    ADDED_TIME_LIMIT_FIELD_NUMBER: _ClassVar[int]
    CPUS_FIELD_NUMBER: _ClassVar[int]
    DISK_BYTES_FIELD_NUMBER: _ClassVar[int]
    DROPPED_CONSTRAINT_FIELD_NUMBER: _ClassVar[int]
    GPUS_FIELD_NUMBER: _ClassVar[int]
    MEMORY_BYTES_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    TIME_LIMIT_FIELD_NUMBER: _ClassVar[int]
    added_cpus: float
    added_disk_bytes: int
    added_memory_bytes: int
    added_time_limit: _duration_pb2.Duration
    cpus: float
    disk_bytes: int
    dropped_constraint: str
    gpus: float
    memory_bytes: int
    nodes: int
    time_limit: _duration_pb2.Duration
    def __init__(self, cpus: _Optional[float] = ..., memory_bytes: _Optional[int] = ..., disk_bytes: _Optional[int] = ..., added_cpus: _Optional[float] = ..., added_memory_bytes: _Optional[int] = ..., added_disk_bytes: _Optional[int] = ..., time_limit: _Optional[_Union[_duration_pb2.Duration, _Mapping]] = ..., added_time_limit: _Optional[_Union[_duration_pb2.Duration, _Mapping]] = ..., gpus: _Optional[float] = ..., nodes: _Optional[int] = ..., dropped_constraint: _Optional[str] = ...) -> None: ...

class ResumeOptions(_message.Message):
    __slots__ = ["dry_run", "job_id", "rerun"]
    DRY_RUN_FIELD_NUMBER: _ClassVar[int]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    RERUN_FIELD_NUMBER: _ClassVar[int]
    dry_run: bool
    job_id: str
    rerun: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, job_id: _Optional[str] = ..., rerun: _Optional[_Iterable[str]] = ..., dry_run: bool = ...) -> None: ...

class ResumeReport(_message.Message):
    __slots__ = ["reasons", "renamed_job_id", "reused_task_count", "run_task_count", "warnings"]
    REASONS_FIELD_NUMBER: _ClassVar[int]
    RENAMED_JOB_ID_FIELD_NUMBER: _ClassVar[int]
    REUSED_TASK_COUNT_FIELD_NUMBER: _ClassVar[int]
    RUN_TASK_COUNT_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    reasons: _containers.RepeatedCompositeFieldContainer[RunReason]
    renamed_job_id: str
    reused_task_count: int
    run_task_count: int
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, reused_task_count: _Optional[int] = ..., run_task_count: _Optional[int] = ..., reasons: _Optional[_Iterable[_Union[RunReason, _Mapping]]] = ..., warnings: _Optional[_Iterable[str]] = ..., renamed_job_id: _Optional[str] = ...) -> None: ...

class RetryPolicy(_message.Message):
    __slots__ = ["delay", "exit_codes", "limit", "reasons"]
    DELAY_FIELD_NUMBER: _ClassVar[int]
    EXIT_CODES_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    REASONS_FIELD_NUMBER: _ClassVar[int]
    delay: _duration_pb2.Duration
    exit_codes: _containers.RepeatedScalarFieldContainer[int]
    limit: int
    reasons: _containers.RepeatedScalarFieldContainer[_common_pb2.FailureReason]
    def __init__(self, limit: _Optional[int] = ..., delay: _Optional[_Union[_duration_pb2.Duration, _Mapping]] = ..., exit_codes: _Optional[_Iterable[int]] = ..., reasons: _Optional[_Iterable[_Union[_common_pb2.FailureReason, str]]] = ...) -> None: ...

class RunReason(_message.Message):
    __slots__ = ["reason", "task_id"]
    REASON_FIELD_NUMBER: _ClassVar[int]
    TASK_ID_FIELD_NUMBER: _ClassVar[int]
    reason: str
    task_id: str
    def __init__(self, task_id: _Optional[str] = ..., reason: _Optional[str] = ...) -> None: ...

class SignalWarning(_message.Message):
    __slots__ = ["lead_time", "signal"]
    LEAD_TIME_FIELD_NUMBER: _ClassVar[int]
    SIGNAL_FIELD_NUMBER: _ClassVar[int]
    lead_time: _duration_pb2.Duration
    signal: str
    def __init__(self, signal: _Optional[str] = ..., lead_time: _Optional[_Union[_duration_pb2.Duration, _Mapping]] = ...) -> None: ...

class TaskCounts(_message.Message):
    __slots__ = ["blocked", "cancelled", "completed", "dependency_failed", "failed", "not_needed", "pending", "queued", "running", "total"]
    BLOCKED_FIELD_NUMBER: _ClassVar[int]
    CANCELLED_FIELD_NUMBER: _ClassVar[int]
    COMPLETED_FIELD_NUMBER: _ClassVar[int]
    DEPENDENCY_FAILED_FIELD_NUMBER: _ClassVar[int]
    FAILED_FIELD_NUMBER: _ClassVar[int]
    NOT_NEEDED_FIELD_NUMBER: _ClassVar[int]
    PENDING_FIELD_NUMBER: _ClassVar[int]
    QUEUED_FIELD_NUMBER: _ClassVar[int]
    RUNNING_FIELD_NUMBER: _ClassVar[int]
    TOTAL_FIELD_NUMBER: _ClassVar[int]
    blocked: int
    cancelled: int
    completed: int
    dependency_failed: int
    failed: int
    not_needed: int
    pending: int
    queued: int
    running: int
    total: int
    def __init__(self, total: _Optional[int] = ..., pending: _Optional[int] = ..., running: _Optional[int] = ..., completed: _Optional[int] = ..., failed: _Optional[int] = ..., cancelled: _Optional[int] = ..., blocked: _Optional[int] = ..., dependency_failed: _Optional[int] = ..., not_needed: _Optional[int] = ..., queued: _Optional[int] = ...) -> None: ...

class TaskSpec(_message.Message):
    __slots__ = ["apart", "apart_by", "append_output", "array", "begin_time", "checkpoint", "command", "constraints", "cpus", "custom_resources", "deadline", "dependencies", "directory", "disk_bytes", "driver", "env", "exclusive", "gpus", "grace_period", "image", "inherited_env", "inputs", "labels", "max_memory_bytes", "memory_bytes", "mounts", "network", "nodes", "on_node_loss", "outputs", "per_node", "placement", "prefer", "priority", "pull", "retry", "same_rack", "secrets", "shell_command", "stderr_path", "stdin", "stdout_path", "stream_stdin", "task_id", "time_limit", "umask", "uploads", "warning"]
    class CustomResourcesEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: int
        def __init__(self, key: _Optional[str] = ..., value: _Optional[int] = ...) -> None: ...
    class EnvEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    class InheritedEnvEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    class LabelsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    APART_BY_FIELD_NUMBER: _ClassVar[int]
    APART_FIELD_NUMBER: _ClassVar[int]
    APPEND_OUTPUT_FIELD_NUMBER: _ClassVar[int]
    ARRAY_FIELD_NUMBER: _ClassVar[int]
    BEGIN_TIME_FIELD_NUMBER: _ClassVar[int]
    CHECKPOINT_FIELD_NUMBER: _ClassVar[int]
    COMMAND_FIELD_NUMBER: _ClassVar[int]
    CONSTRAINTS_FIELD_NUMBER: _ClassVar[int]
    CPUS_FIELD_NUMBER: _ClassVar[int]
    CUSTOM_RESOURCES_FIELD_NUMBER: _ClassVar[int]
    DEADLINE_FIELD_NUMBER: _ClassVar[int]
    DEPENDENCIES_FIELD_NUMBER: _ClassVar[int]
    DIRECTORY_FIELD_NUMBER: _ClassVar[int]
    DISK_BYTES_FIELD_NUMBER: _ClassVar[int]
    DRIVER_FIELD_NUMBER: _ClassVar[int]
    ENV_FIELD_NUMBER: _ClassVar[int]
    EXCLUSIVE_FIELD_NUMBER: _ClassVar[int]
    GPUS_FIELD_NUMBER: _ClassVar[int]
    GRACE_PERIOD_FIELD_NUMBER: _ClassVar[int]
    IMAGE_FIELD_NUMBER: _ClassVar[int]
    INHERITED_ENV_FIELD_NUMBER: _ClassVar[int]
    INPUTS_FIELD_NUMBER: _ClassVar[int]
    LABELS_FIELD_NUMBER: _ClassVar[int]
    MAX_MEMORY_BYTES_FIELD_NUMBER: _ClassVar[int]
    MEMORY_BYTES_FIELD_NUMBER: _ClassVar[int]
    MOUNTS_FIELD_NUMBER: _ClassVar[int]
    NETWORK_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    ON_NODE_LOSS_FIELD_NUMBER: _ClassVar[int]
    OUTPUTS_FIELD_NUMBER: _ClassVar[int]
    PER_NODE_FIELD_NUMBER: _ClassVar[int]
    PLACEMENT_FIELD_NUMBER: _ClassVar[int]
    PREFER_FIELD_NUMBER: _ClassVar[int]
    PRIORITY_FIELD_NUMBER: _ClassVar[int]
    PULL_FIELD_NUMBER: _ClassVar[int]
    RETRY_FIELD_NUMBER: _ClassVar[int]
    SAME_RACK_FIELD_NUMBER: _ClassVar[int]
    SECRETS_FIELD_NUMBER: _ClassVar[int]
    SHELL_COMMAND_FIELD_NUMBER: _ClassVar[int]
    STDERR_PATH_FIELD_NUMBER: _ClassVar[int]
    STDIN_FIELD_NUMBER: _ClassVar[int]
    STDOUT_PATH_FIELD_NUMBER: _ClassVar[int]
    STREAM_STDIN_FIELD_NUMBER: _ClassVar[int]
    TASK_ID_FIELD_NUMBER: _ClassVar[int]
    TIME_LIMIT_FIELD_NUMBER: _ClassVar[int]
    UMASK_FIELD_NUMBER: _ClassVar[int]
    UPLOADS_FIELD_NUMBER: _ClassVar[int]
    WARNING_FIELD_NUMBER: _ClassVar[int]
    apart: str
    apart_by: FailureDomain
    append_output: bool
    array: ArraySpec
    begin_time: _timestamp_pb2.Timestamp
    checkpoint: CheckpointPolicy
    command: _containers.RepeatedScalarFieldContainer[str]
    constraints: _containers.RepeatedCompositeFieldContainer[_common_pb2.Constraint]
    cpus: float
    custom_resources: _containers.ScalarMap[str, int]
    deadline: _duration_pb2.Duration
    dependencies: _containers.RepeatedCompositeFieldContainer[Dependency]
    directory: str
    disk_bytes: int
    driver: str
    env: _containers.ScalarMap[str, str]
    exclusive: bool
    gpus: float
    grace_period: _duration_pb2.Duration
    image: str
    inherited_env: _containers.ScalarMap[str, str]
    inputs: _containers.RepeatedScalarFieldContainer[str]
    labels: _containers.ScalarMap[str, str]
    max_memory_bytes: int
    memory_bytes: int
    mounts: _containers.RepeatedCompositeFieldContainer[_common_pb2.Mount]
    network: _common_pb2.NetworkMode
    nodes: int
    on_node_loss: NodeLossAction
    outputs: _containers.RepeatedScalarFieldContainer[str]
    per_node: int
    placement: _common_pb2.PlacementRule
    prefer: _containers.RepeatedCompositeFieldContainer[_common_pb2.Constraint]
    priority: int
    pull: _common_pb2.PullPolicy
    retry: RetryPolicy
    same_rack: bool
    secrets: _containers.RepeatedScalarFieldContainer[str]
    shell_command: str
    stderr_path: str
    stdin: bytes
    stdout_path: str
    stream_stdin: bool
    task_id: str
    time_limit: _duration_pb2.Duration
    umask: int
    uploads: _containers.RepeatedScalarFieldContainer[str]
    warning: SignalWarning
    def __init__(self, task_id: _Optional[str] = ..., command: _Optional[_Iterable[str]] = ..., shell_command: _Optional[str] = ..., array: _Optional[_Union[ArraySpec, _Mapping]] = ..., dependencies: _Optional[_Iterable[_Union[Dependency, _Mapping]]] = ..., cpus: _Optional[float] = ..., memory_bytes: _Optional[int] = ..., max_memory_bytes: _Optional[int] = ..., disk_bytes: _Optional[int] = ..., custom_resources: _Optional[_Mapping[str, int]] = ..., time_limit: _Optional[_Union[_duration_pb2.Duration, _Mapping]] = ..., warning: _Optional[_Union[SignalWarning, _Mapping]] = ..., grace_period: _Optional[_Union[_duration_pb2.Duration, _Mapping]] = ..., deadline: _Optional[_Union[_duration_pb2.Duration, _Mapping]] = ..., begin_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., priority: _Optional[int] = ..., retry: _Optional[_Union[RetryPolicy, _Mapping]] = ..., on_node_loss: _Optional[_Union[NodeLossAction, str]] = ..., env: _Optional[_Mapping[str, str]] = ..., inherited_env: _Optional[_Mapping[str, str]] = ..., secrets: _Optional[_Iterable[str]] = ..., umask: _Optional[int] = ..., directory: _Optional[str] = ..., stdin: _Optional[bytes] = ..., stream_stdin: bool = ..., stdout_path: _Optional[str] = ..., stderr_path: _Optional[str] = ..., append_output: bool = ..., inputs: _Optional[_Iterable[str]] = ..., uploads: _Optional[_Iterable[str]] = ..., outputs: _Optional[_Iterable[str]] = ..., checkpoint: _Optional[_Union[CheckpointPolicy, _Mapping]] = ..., labels: _Optional[_Mapping[str, str]] = ..., constraints: _Optional[_Iterable[_Union[_common_pb2.Constraint, _Mapping]]] = ..., prefer: _Optional[_Iterable[_Union[_common_pb2.Constraint, _Mapping]]] = ..., placement: _Optional[_Union[_common_pb2.PlacementRule, str]] = ..., exclusive: bool = ..., apart: _Optional[str] = ..., apart_by: _Optional[_Union[FailureDomain, str]] = ..., image: _Optional[str] = ..., driver: _Optional[str] = ..., mounts: _Optional[_Iterable[_Union[_common_pb2.Mount, _Mapping]]] = ..., network: _Optional[_Union[_common_pb2.NetworkMode, str]] = ..., pull: _Optional[_Union[_common_pb2.PullPolicy, str]] = ..., gpus: _Optional[float] = ..., nodes: _Optional[int] = ..., same_rack: bool = ..., per_node: _Optional[int] = ...) -> None: ...

class DependencyCondition(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class NodeLossAction(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class FailureDomain(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class JobState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
