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
EXPLANATION_CODE_ARRAY_LIMIT: ExplanationCode
EXPLANATION_CODE_AWAITS_MACHINE: ExplanationCode
EXPLANATION_CODE_AWAITS_NODE: ExplanationCode
EXPLANATION_CODE_BACK_OFF: ExplanationCode
EXPLANATION_CODE_BEGIN_TIME: ExplanationCode
EXPLANATION_CODE_BEHIND_OTHERS: ExplanationCode
EXPLANATION_CODE_CONSTRAINTS: ExplanationCode
EXPLANATION_CODE_DEPENDENCY: ExplanationCode
EXPLANATION_CODE_DISK_LOW: ExplanationCode
EXPLANATION_CODE_DRAINED: ExplanationCode
EXPLANATION_CODE_ENDED: ExplanationCode
EXPLANATION_CODE_FAILING: ExplanationCode
EXPLANATION_CODE_GATHERING: ExplanationCode
EXPLANATION_CODE_HELD: ExplanationCode
EXPLANATION_CODE_LIMIT: ExplanationCode
EXPLANATION_CODE_LOCALITY_WAIT: ExplanationCode
EXPLANATION_CODE_LOCATING_DATA: ExplanationCode
EXPLANATION_CODE_NOT_YET_CONSIDERED: ExplanationCode
EXPLANATION_CODE_NO_RACK: ExplanationCode
EXPLANATION_CODE_OFFERED: ExplanationCode
EXPLANATION_CODE_PREEMPTING: ExplanationCode
EXPLANATION_CODE_RESERVED: ExplanationCode
EXPLANATION_CODE_RESOURCES: ExplanationCode
EXPLANATION_CODE_RUNNING: ExplanationCode
EXPLANATION_CODE_STARTING: ExplanationCode
EXPLANATION_CODE_TOO_LARGE: ExplanationCode
EXPLANATION_CODE_UNHEALTHY: ExplanationCode
EXPLANATION_CODE_UNSPECIFIED: ExplanationCode
EXPLANATION_CODE_WAITS_AT_RACK: ExplanationCode
PENDING_PHASE_ASSIGNED: PendingPhase
PENDING_PHASE_BACKING_OFF: PendingPhase
PENDING_PHASE_BLOCKED: PendingPhase
PENDING_PHASE_FETCHING_IMAGE: PendingPhase
PENDING_PHASE_FETCHING_INPUTS: PendingPhase
PENDING_PHASE_QUEUED: PendingPhase
PENDING_PHASE_UNSPECIFIED: PendingPhase
PENDING_REASON_ARRAY_LIMIT: PendingReason
PENDING_REASON_ASSIGNED: PendingReason
PENDING_REASON_BACK_OFF: PendingReason
PENDING_REASON_BEGIN_TIME: PendingReason
PENDING_REASON_BEHIND_OTHERS: PendingReason
PENDING_REASON_DEPENDENCY: PendingReason
PENDING_REASON_HELD: PendingReason
PENDING_REASON_HELD_BY_OPERATOR: PendingReason
PENDING_REASON_LIMIT: PendingReason
PENDING_REASON_NO_NODE: PendingReason
PENDING_REASON_RESERVED: PendingReason
PENDING_REASON_RESOURCES: PendingReason
PENDING_REASON_UNSPECIFIED: PendingReason
TASK_HOOK_EPILOG: TaskHook
TASK_HOOK_PROLOG: TaskHook
TASK_HOOK_UNSPECIFIED: TaskHook
TASK_STATE_CANCELLED: TaskState
TASK_STATE_COMPLETED: TaskState
TASK_STATE_FAILED: TaskState
TASK_STATE_PENDING: TaskState
TASK_STATE_RUNNING: TaskState
TASK_STATE_UNSPECIFIED: TaskState

class Attempt(_message.Message):
    __slots__ = ["assign_time", "attempt_id", "driver", "end_time", "ended", "exit_code", "fitting_node_count", "image_digest", "node", "placement_cause", "placement_message", "rack", "reason", "send_time", "signal", "start_time"]
    ASSIGN_TIME_FIELD_NUMBER: _ClassVar[int]
    ATTEMPT_ID_FIELD_NUMBER: _ClassVar[int]
    DRIVER_FIELD_NUMBER: _ClassVar[int]
    ENDED_FIELD_NUMBER: _ClassVar[int]
    END_TIME_FIELD_NUMBER: _ClassVar[int]
    EXIT_CODE_FIELD_NUMBER: _ClassVar[int]
    FITTING_NODE_COUNT_FIELD_NUMBER: _ClassVar[int]
    IMAGE_DIGEST_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    PLACEMENT_CAUSE_FIELD_NUMBER: _ClassVar[int]
    PLACEMENT_MESSAGE_FIELD_NUMBER: _ClassVar[int]
    RACK_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    SEND_TIME_FIELD_NUMBER: _ClassVar[int]
    SIGNAL_FIELD_NUMBER: _ClassVar[int]
    START_TIME_FIELD_NUMBER: _ClassVar[int]
    assign_time: _timestamp_pb2.Timestamp
    attempt_id: str
    driver: str
    end_time: _timestamp_pb2.Timestamp
    ended: bool
    exit_code: int
    fitting_node_count: int
    image_digest: str
    node: str
    placement_cause: str
    placement_message: str
    rack: str
    reason: _common_pb2.FailureReason
    send_time: _timestamp_pb2.Timestamp
    signal: int
    start_time: _timestamp_pb2.Timestamp
    def __init__(self, attempt_id: _Optional[str] = ..., node: _Optional[str] = ..., rack: _Optional[str] = ..., ended: bool = ..., reason: _Optional[_Union[_common_pb2.FailureReason, str]] = ..., exit_code: _Optional[int] = ..., signal: _Optional[int] = ..., start_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., end_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., driver: _Optional[str] = ..., image_digest: _Optional[str] = ..., placement_message: _Optional[str] = ..., placement_cause: _Optional[str] = ..., fitting_node_count: _Optional[int] = ..., assign_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., send_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ...) -> None: ...

class CheckpointStatus(_message.Message):
    __slots__ = ["problem", "resumed_save_time", "save_time", "size_bytes"]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    RESUMED_SAVE_TIME_FIELD_NUMBER: _ClassVar[int]
    SAVE_TIME_FIELD_NUMBER: _ClassVar[int]
    SIZE_BYTES_FIELD_NUMBER: _ClassVar[int]
    problem: str
    resumed_save_time: _timestamp_pb2.Timestamp
    save_time: _timestamp_pb2.Timestamp
    size_bytes: int
    def __init__(self, save_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., size_bytes: _Optional[int] = ..., resumed_save_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., problem: _Optional[str] = ...) -> None: ...

class Explanation(_message.Message):
    __slots__ = ["code", "message", "priority_source", "queue_position", "racks", "rank_terms", "task", "unmet_dependencies", "unmet_dependency_count"]
    CODE_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    PRIORITY_SOURCE_FIELD_NUMBER: _ClassVar[int]
    QUEUE_POSITION_FIELD_NUMBER: _ClassVar[int]
    RACKS_FIELD_NUMBER: _ClassVar[int]
    RANK_TERMS_FIELD_NUMBER: _ClassVar[int]
    TASK_FIELD_NUMBER: _ClassVar[int]
    UNMET_DEPENDENCIES_FIELD_NUMBER: _ClassVar[int]
    UNMET_DEPENDENCY_COUNT_FIELD_NUMBER: _ClassVar[int]
    code: ExplanationCode
    message: str
    priority_source: str
    queue_position: int
    racks: _containers.RepeatedCompositeFieldContainer[RackFit]
    rank_terms: _containers.RepeatedCompositeFieldContainer[RankTerm]
    task: Task
    unmet_dependencies: _containers.RepeatedCompositeFieldContainer[UnmetDependency]
    unmet_dependency_count: int
    def __init__(self, task: _Optional[_Union[Task, _Mapping]] = ..., code: _Optional[_Union[ExplanationCode, str]] = ..., message: _Optional[str] = ..., queue_position: _Optional[int] = ..., unmet_dependencies: _Optional[_Iterable[_Union[UnmetDependency, _Mapping]]] = ..., unmet_dependency_count: _Optional[int] = ..., racks: _Optional[_Iterable[_Union[RackFit, _Mapping]]] = ..., rank_terms: _Optional[_Iterable[_Union[RankTerm, _Mapping]]] = ..., priority_source: _Optional[str] = ...) -> None: ...

class LiveUsage(_message.Message):
    __slots__ = ["cpus", "memory_bytes", "process_count"]
    CPUS_FIELD_NUMBER: _ClassVar[int]
    MEMORY_BYTES_FIELD_NUMBER: _ClassVar[int]
    PROCESS_COUNT_FIELD_NUMBER: _ClassVar[int]
    cpus: _containers.RepeatedScalarFieldContainer[float]
    memory_bytes: _containers.RepeatedScalarFieldContainer[int]
    process_count: int
    def __init__(self, cpus: _Optional[_Iterable[float]] = ..., memory_bytes: _Optional[_Iterable[int]] = ..., process_count: _Optional[int] = ...) -> None: ...

class RackFit(_message.Message):
    __slots__ = ["available_nodes", "connected", "drained_nodes", "failing_nodes", "free", "free_slots", "large_enough_nodes", "matching_nodes", "rack", "unhealthy_nodes"]
    AVAILABLE_NODES_FIELD_NUMBER: _ClassVar[int]
    CONNECTED_FIELD_NUMBER: _ClassVar[int]
    DRAINED_NODES_FIELD_NUMBER: _ClassVar[int]
    FAILING_NODES_FIELD_NUMBER: _ClassVar[int]
    FREE_FIELD_NUMBER: _ClassVar[int]
    FREE_SLOTS_FIELD_NUMBER: _ClassVar[int]
    LARGE_ENOUGH_NODES_FIELD_NUMBER: _ClassVar[int]
    MATCHING_NODES_FIELD_NUMBER: _ClassVar[int]
    RACK_FIELD_NUMBER: _ClassVar[int]
    UNHEALTHY_NODES_FIELD_NUMBER: _ClassVar[int]
    available_nodes: int
    connected: bool
    drained_nodes: int
    failing_nodes: int
    free: _common_pb2.Resources
    free_slots: int
    large_enough_nodes: int
    matching_nodes: int
    rack: str
    unhealthy_nodes: int
    def __init__(self, rack: _Optional[str] = ..., connected: bool = ..., available_nodes: _Optional[int] = ..., matching_nodes: _Optional[int] = ..., large_enough_nodes: _Optional[int] = ..., free_slots: _Optional[int] = ..., drained_nodes: _Optional[int] = ..., unhealthy_nodes: _Optional[int] = ..., failing_nodes: _Optional[int] = ..., free: _Optional[_Union[_common_pb2.Resources, _Mapping]] = ...) -> None: ...

class RankTerm(_message.Message):
    __slots__ = ["name", "value", "weight"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    WEIGHT_FIELD_NUMBER: _ClassVar[int]
    name: str
    value: float
    weight: float
    def __init__(self, name: _Optional[str] = ..., value: _Optional[float] = ..., weight: _Optional[float] = ...) -> None: ...

class Task(_message.Message):
    __slots__ = ["array_index", "array_value_preview", "attempt_count", "attempt_id", "awaits_node", "create_time", "details", "end_time", "exit_code", "gpu_usage", "held", "hook", "job_id", "labels", "node", "node_count", "pending_phase", "pending_reason", "power_cut", "priority", "rack", "reason", "resources", "reused_from", "signal", "start_time", "state", "task_id", "usage"]
    class LabelsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    ARRAY_INDEX_FIELD_NUMBER: _ClassVar[int]
    ARRAY_VALUE_PREVIEW_FIELD_NUMBER: _ClassVar[int]
    ATTEMPT_COUNT_FIELD_NUMBER: _ClassVar[int]
    ATTEMPT_ID_FIELD_NUMBER: _ClassVar[int]
    AWAITS_NODE_FIELD_NUMBER: _ClassVar[int]
    CREATE_TIME_FIELD_NUMBER: _ClassVar[int]
    DETAILS_FIELD_NUMBER: _ClassVar[int]
    END_TIME_FIELD_NUMBER: _ClassVar[int]
    EXIT_CODE_FIELD_NUMBER: _ClassVar[int]
    GPU_USAGE_FIELD_NUMBER: _ClassVar[int]
    HELD_FIELD_NUMBER: _ClassVar[int]
    HOOK_FIELD_NUMBER: _ClassVar[int]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    LABELS_FIELD_NUMBER: _ClassVar[int]
    NODE_COUNT_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    PENDING_PHASE_FIELD_NUMBER: _ClassVar[int]
    PENDING_REASON_FIELD_NUMBER: _ClassVar[int]
    POWER_CUT_FIELD_NUMBER: _ClassVar[int]
    PRIORITY_FIELD_NUMBER: _ClassVar[int]
    RACK_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    RESOURCES_FIELD_NUMBER: _ClassVar[int]
    REUSED_FROM_FIELD_NUMBER: _ClassVar[int]
    SIGNAL_FIELD_NUMBER: _ClassVar[int]
    START_TIME_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    TASK_ID_FIELD_NUMBER: _ClassVar[int]
    USAGE_FIELD_NUMBER: _ClassVar[int]
    array_index: int
    array_value_preview: str
    attempt_count: int
    attempt_id: str
    awaits_node: bool
    create_time: _timestamp_pb2.Timestamp
    details: TaskDetails
    end_time: _timestamp_pb2.Timestamp
    exit_code: int
    gpu_usage: _common_pb2.GpuUsage
    held: bool
    hook: TaskHook
    job_id: str
    labels: _containers.ScalarMap[str, str]
    node: str
    node_count: int
    pending_phase: PendingPhase
    pending_reason: PendingReason
    power_cut: bool
    priority: int
    rack: str
    reason: _common_pb2.FailureReason
    resources: _common_pb2.Resources
    reused_from: str
    signal: int
    start_time: _timestamp_pb2.Timestamp
    state: TaskState
    task_id: str
    usage: TaskUsage
    def __init__(self, job_id: _Optional[str] = ..., task_id: _Optional[str] = ..., array_index: _Optional[int] = ..., state: _Optional[_Union[TaskState, str]] = ..., pending_phase: _Optional[_Union[PendingPhase, str]] = ..., held: bool = ..., reason: _Optional[_Union[_common_pb2.FailureReason, str]] = ..., exit_code: _Optional[int] = ..., signal: _Optional[int] = ..., node: _Optional[str] = ..., rack: _Optional[str] = ..., attempt_id: _Optional[str] = ..., attempt_count: _Optional[int] = ..., priority: _Optional[int] = ..., resources: _Optional[_Union[_common_pb2.Resources, _Mapping]] = ..., labels: _Optional[_Mapping[str, str]] = ..., create_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., start_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., end_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., usage: _Optional[_Union[TaskUsage, _Mapping]] = ..., details: _Optional[_Union[TaskDetails, _Mapping]] = ..., power_cut: bool = ..., awaits_node: bool = ..., array_value_preview: _Optional[str] = ..., reused_from: _Optional[str] = ..., node_count: _Optional[int] = ..., gpu_usage: _Optional[_Union[_common_pb2.GpuUsage, _Mapping]] = ..., hook: _Optional[_Union[TaskHook, str]] = ..., pending_reason: _Optional[_Union[PendingReason, str]] = ...) -> None: ...

class TaskDetails(_message.Message):
    __slots__ = ["apart", "apart_by", "append_output", "array_value", "attempts", "begin_time", "cancelling_user", "checkpoint", "command", "comment", "commit_time", "constraints", "custom_resources", "dependencies", "driver", "env", "exclusive", "failure_hint", "gpus", "image", "inherited_priority", "inputs", "job_number", "live_usage", "max_memory_bytes", "members", "message", "mounts", "network", "outputs", "parameters", "per_node", "placement", "power_cut_message", "prefer", "priority_source", "progress", "progress_message", "pull", "queue_time", "redacted", "rerun_message", "resource_ids", "results", "same_rack", "script_path", "secrets", "settings_only", "stderr_path", "stderr_tail", "stdout_path", "stdout_tail", "submit_directory", "time_limit"]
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
    class ResourceIdsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    class ResultsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    APART_BY_FIELD_NUMBER: _ClassVar[int]
    APART_FIELD_NUMBER: _ClassVar[int]
    APPEND_OUTPUT_FIELD_NUMBER: _ClassVar[int]
    ARRAY_VALUE_FIELD_NUMBER: _ClassVar[int]
    ATTEMPTS_FIELD_NUMBER: _ClassVar[int]
    BEGIN_TIME_FIELD_NUMBER: _ClassVar[int]
    CANCELLING_USER_FIELD_NUMBER: _ClassVar[int]
    CHECKPOINT_FIELD_NUMBER: _ClassVar[int]
    COMMAND_FIELD_NUMBER: _ClassVar[int]
    COMMENT_FIELD_NUMBER: _ClassVar[int]
    COMMIT_TIME_FIELD_NUMBER: _ClassVar[int]
    CONSTRAINTS_FIELD_NUMBER: _ClassVar[int]
    CUSTOM_RESOURCES_FIELD_NUMBER: _ClassVar[int]
    DEPENDENCIES_FIELD_NUMBER: _ClassVar[int]
    DRIVER_FIELD_NUMBER: _ClassVar[int]
    ENV_FIELD_NUMBER: _ClassVar[int]
    EXCLUSIVE_FIELD_NUMBER: _ClassVar[int]
    FAILURE_HINT_FIELD_NUMBER: _ClassVar[int]
    GPUS_FIELD_NUMBER: _ClassVar[int]
    IMAGE_FIELD_NUMBER: _ClassVar[int]
    INHERITED_PRIORITY_FIELD_NUMBER: _ClassVar[int]
    INPUTS_FIELD_NUMBER: _ClassVar[int]
    JOB_NUMBER_FIELD_NUMBER: _ClassVar[int]
    LIVE_USAGE_FIELD_NUMBER: _ClassVar[int]
    MAX_MEMORY_BYTES_FIELD_NUMBER: _ClassVar[int]
    MEMBERS_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    MOUNTS_FIELD_NUMBER: _ClassVar[int]
    NETWORK_FIELD_NUMBER: _ClassVar[int]
    OUTPUTS_FIELD_NUMBER: _ClassVar[int]
    PARAMETERS_FIELD_NUMBER: _ClassVar[int]
    PER_NODE_FIELD_NUMBER: _ClassVar[int]
    PLACEMENT_FIELD_NUMBER: _ClassVar[int]
    POWER_CUT_MESSAGE_FIELD_NUMBER: _ClassVar[int]
    PREFER_FIELD_NUMBER: _ClassVar[int]
    PRIORITY_SOURCE_FIELD_NUMBER: _ClassVar[int]
    PROGRESS_FIELD_NUMBER: _ClassVar[int]
    PROGRESS_MESSAGE_FIELD_NUMBER: _ClassVar[int]
    PULL_FIELD_NUMBER: _ClassVar[int]
    QUEUE_TIME_FIELD_NUMBER: _ClassVar[int]
    REDACTED_FIELD_NUMBER: _ClassVar[int]
    RERUN_MESSAGE_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_IDS_FIELD_NUMBER: _ClassVar[int]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    SAME_RACK_FIELD_NUMBER: _ClassVar[int]
    SCRIPT_PATH_FIELD_NUMBER: _ClassVar[int]
    SECRETS_FIELD_NUMBER: _ClassVar[int]
    SETTINGS_ONLY_FIELD_NUMBER: _ClassVar[int]
    STDERR_PATH_FIELD_NUMBER: _ClassVar[int]
    STDERR_TAIL_FIELD_NUMBER: _ClassVar[int]
    STDOUT_PATH_FIELD_NUMBER: _ClassVar[int]
    STDOUT_TAIL_FIELD_NUMBER: _ClassVar[int]
    SUBMIT_DIRECTORY_FIELD_NUMBER: _ClassVar[int]
    TIME_LIMIT_FIELD_NUMBER: _ClassVar[int]
    apart: str
    apart_by: _job_pb2.FailureDomain
    append_output: bool
    array_value: str
    attempts: _containers.RepeatedCompositeFieldContainer[Attempt]
    begin_time: _timestamp_pb2.Timestamp
    cancelling_user: str
    checkpoint: CheckpointStatus
    command: _containers.RepeatedScalarFieldContainer[str]
    comment: str
    commit_time: _timestamp_pb2.Timestamp
    constraints: _containers.RepeatedCompositeFieldContainer[_common_pb2.Constraint]
    custom_resources: _containers.ScalarMap[str, int]
    dependencies: _containers.RepeatedScalarFieldContainer[str]
    driver: str
    env: _containers.ScalarMap[str, str]
    exclusive: bool
    failure_hint: str
    gpus: float
    image: str
    inherited_priority: int
    inputs: _containers.RepeatedScalarFieldContainer[str]
    job_number: int
    live_usage: LiveUsage
    max_memory_bytes: int
    members: _containers.RepeatedCompositeFieldContainer[TaskMember]
    message: str
    mounts: _containers.RepeatedCompositeFieldContainer[_common_pb2.Mount]
    network: _common_pb2.NetworkMode
    outputs: _containers.RepeatedScalarFieldContainer[str]
    parameters: _containers.RepeatedCompositeFieldContainer[TaskParameter]
    per_node: int
    placement: _common_pb2.PlacementRule
    power_cut_message: str
    prefer: _containers.RepeatedCompositeFieldContainer[_common_pb2.Constraint]
    priority_source: str
    progress: float
    progress_message: str
    pull: _common_pb2.PullPolicy
    queue_time: _timestamp_pb2.Timestamp
    redacted: bool
    rerun_message: str
    resource_ids: _containers.ScalarMap[str, str]
    results: _containers.ScalarMap[str, str]
    same_rack: bool
    script_path: str
    secrets: _containers.RepeatedScalarFieldContainer[str]
    settings_only: bool
    stderr_path: str
    stderr_tail: bytes
    stdout_path: str
    stdout_tail: bytes
    submit_directory: str
    time_limit: _duration_pb2.Duration
    def __init__(self, redacted: bool = ..., command: _Optional[_Iterable[str]] = ..., env: _Optional[_Mapping[str, str]] = ..., secrets: _Optional[_Iterable[str]] = ..., array_value: _Optional[str] = ..., parameters: _Optional[_Iterable[_Union[TaskParameter, _Mapping]]] = ..., results: _Optional[_Mapping[str, str]] = ..., message: _Optional[str] = ..., stdout_tail: _Optional[bytes] = ..., stderr_tail: _Optional[bytes] = ..., dependencies: _Optional[_Iterable[str]] = ..., attempts: _Optional[_Iterable[_Union[Attempt, _Mapping]]] = ..., progress: _Optional[float] = ..., progress_message: _Optional[str] = ..., cancelling_user: _Optional[str] = ..., time_limit: _Optional[_Union[_duration_pb2.Duration, _Mapping]] = ..., begin_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., max_memory_bytes: _Optional[int] = ..., custom_resources: _Optional[_Mapping[str, int]] = ..., resource_ids: _Optional[_Mapping[str, str]] = ..., constraints: _Optional[_Iterable[_Union[_common_pb2.Constraint, _Mapping]]] = ..., prefer: _Optional[_Iterable[_Union[_common_pb2.Constraint, _Mapping]]] = ..., inputs: _Optional[_Iterable[str]] = ..., outputs: _Optional[_Iterable[str]] = ..., stdout_path: _Optional[str] = ..., stderr_path: _Optional[str] = ..., live_usage: _Optional[_Union[LiveUsage, _Mapping]] = ..., checkpoint: _Optional[_Union[CheckpointStatus, _Mapping]] = ..., power_cut_message: _Optional[str] = ..., image: _Optional[str] = ..., driver: _Optional[str] = ..., mounts: _Optional[_Iterable[_Union[_common_pb2.Mount, _Mapping]]] = ..., network: _Optional[_Union[_common_pb2.NetworkMode, str]] = ..., pull: _Optional[_Union[_common_pb2.PullPolicy, str]] = ..., gpus: _Optional[float] = ..., settings_only: bool = ..., placement: _Optional[_Union[_common_pb2.PlacementRule, str]] = ..., exclusive: bool = ..., apart: _Optional[str] = ..., apart_by: _Optional[_Union[_job_pb2.FailureDomain, str]] = ..., append_output: bool = ..., priority_source: _Optional[str] = ..., inherited_priority: _Optional[int] = ..., commit_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., queue_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., failure_hint: _Optional[str] = ..., rerun_message: _Optional[str] = ..., same_rack: bool = ..., per_node: _Optional[int] = ..., members: _Optional[_Iterable[_Union[TaskMember, _Mapping]]] = ..., comment: _Optional[str] = ..., submit_directory: _Optional[str] = ..., script_path: _Optional[str] = ..., job_number: _Optional[int] = ...) -> None: ...

class TaskMember(_message.Message):
    __slots__ = ["attempt", "live_usage", "usage"]
    ATTEMPT_FIELD_NUMBER: _ClassVar[int]
    LIVE_USAGE_FIELD_NUMBER: _ClassVar[int]
    USAGE_FIELD_NUMBER: _ClassVar[int]
    attempt: Attempt
    live_usage: LiveUsage
    usage: TaskUsage
    def __init__(self, attempt: _Optional[_Union[Attempt, _Mapping]] = ..., usage: _Optional[_Union[TaskUsage, _Mapping]] = ..., live_usage: _Optional[_Union[LiveUsage, _Mapping]] = ...) -> None: ...

class TaskParameter(_message.Message):
    __slots__ = ["name", "value"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    name: str
    value: str
    def __init__(self, name: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...

class TaskUsage(_message.Message):
    __slots__ = ["cpu_time", "peak_memory_bytes", "read_bytes", "write_bytes"]
    CPU_TIME_FIELD_NUMBER: _ClassVar[int]
    PEAK_MEMORY_BYTES_FIELD_NUMBER: _ClassVar[int]
    READ_BYTES_FIELD_NUMBER: _ClassVar[int]
    WRITE_BYTES_FIELD_NUMBER: _ClassVar[int]
    cpu_time: _duration_pb2.Duration
    peak_memory_bytes: int
    read_bytes: int
    write_bytes: int
    def __init__(self, cpu_time: _Optional[_Union[_duration_pb2.Duration, _Mapping]] = ..., peak_memory_bytes: _Optional[int] = ..., read_bytes: _Optional[int] = ..., write_bytes: _Optional[int] = ...) -> None: ...

class UnmetDependency(_message.Message):
    __slots__ = ["job_id", "state", "task_id"]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    TASK_ID_FIELD_NUMBER: _ClassVar[int]
    job_id: str
    state: TaskState
    task_id: str
    def __init__(self, job_id: _Optional[str] = ..., task_id: _Optional[str] = ..., state: _Optional[_Union[TaskState, str]] = ...) -> None: ...

class TaskState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class PendingPhase(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class PendingReason(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class ExplanationCode(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class TaskHook(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
