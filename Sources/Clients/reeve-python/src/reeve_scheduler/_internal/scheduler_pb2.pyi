from reeve_scheduler._internal import columns_pb2 as _columns_pb2
from reeve_scheduler._internal import job_pb2 as _job_pb2
from reeve_scheduler._internal import pool_pb2 as _pool_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class Ancestor(_message.Message):
    __slots__ = ["job", "phase", "task"]
    JOB_FIELD_NUMBER: _ClassVar[int]
    PHASE_FIELD_NUMBER: _ClassVar[int]
    TASK_FIELD_NUMBER: _ClassVar[int]
    job: str
    phase: str
    task: str
    def __init__(self, job: _Optional[str] = ..., task: _Optional[str] = ..., phase: _Optional[str] = ...) -> None: ...

class Answer(_message.Message):
    __slots__ = ["explanation", "file_needs", "frameworks", "jobs", "next", "nodes", "offers", "overview", "policy", "pools", "problem", "racks", "roles", "tasks", "users"]
    EXPLANATION_FIELD_NUMBER: _ClassVar[int]
    FILE_NEEDS_FIELD_NUMBER: _ClassVar[int]
    FRAMEWORKS_FIELD_NUMBER: _ClassVar[int]
    JOBS_FIELD_NUMBER: _ClassVar[int]
    NEXT_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    OFFERS_FIELD_NUMBER: _ClassVar[int]
    OVERVIEW_FIELD_NUMBER: _ClassVar[int]
    POLICY_FIELD_NUMBER: _ClassVar[int]
    POOLS_FIELD_NUMBER: _ClassVar[int]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    RACKS_FIELD_NUMBER: _ClassVar[int]
    ROLES_FIELD_NUMBER: _ClassVar[int]
    TASKS_FIELD_NUMBER: _ClassVar[int]
    USERS_FIELD_NUMBER: _ClassVar[int]
    explanation: Explanation
    file_needs: FileNeeds
    frameworks: _containers.RepeatedCompositeFieldContainer[FrameworkView]
    jobs: _containers.RepeatedCompositeFieldContainer[JobProgress]
    next: int
    nodes: _containers.RepeatedCompositeFieldContainer[NodeView]
    offers: _containers.RepeatedCompositeFieldContainer[OfferView]
    overview: ClusterOverview
    policy: PolicyOrder
    pools: _pool_pb2.PoolsView
    problem: Problem
    racks: _containers.RepeatedCompositeFieldContainer[RackView]
    roles: _containers.RepeatedCompositeFieldContainer[RoleView]
    tasks: TaskViewColumns
    users: _containers.RepeatedCompositeFieldContainer[UserView]
    def __init__(self, jobs: _Optional[_Iterable[_Union[JobProgress, _Mapping]]] = ..., next: _Optional[int] = ..., nodes: _Optional[_Iterable[_Union[NodeView, _Mapping]]] = ..., racks: _Optional[_Iterable[_Union[RackView, _Mapping]]] = ..., problem: _Optional[_Union[Problem, _Mapping]] = ..., explanation: _Optional[_Union[Explanation, _Mapping]] = ..., tasks: _Optional[_Union[TaskViewColumns, _Mapping]] = ..., policy: _Optional[_Union[PolicyOrder, _Mapping]] = ..., frameworks: _Optional[_Iterable[_Union[FrameworkView, _Mapping]]] = ..., offers: _Optional[_Iterable[_Union[OfferView, _Mapping]]] = ..., roles: _Optional[_Iterable[_Union[RoleView, _Mapping]]] = ..., users: _Optional[_Iterable[_Union[UserView, _Mapping]]] = ..., overview: _Optional[_Union[ClusterOverview, _Mapping]] = ..., file_needs: _Optional[_Union[FileNeeds, _Mapping]] = ..., pools: _Optional[_Union[_pool_pb2.PoolsView, _Mapping]] = ...) -> None: ...

class AttemptView(_message.Message):
    __slots__ = ["assigned_micros", "attempt", "node", "over", "rack"]
    ASSIGNED_MICROS_FIELD_NUMBER: _ClassVar[int]
    ATTEMPT_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    OVER_FIELD_NUMBER: _ClassVar[int]
    RACK_FIELD_NUMBER: _ClassVar[int]
    assigned_micros: int
    attempt: _columns_pb2.PastAttempt
    node: str
    over: bool
    rack: str
    def __init__(self, attempt: _Optional[_Union[_columns_pb2.PastAttempt, _Mapping]] = ..., node: _Optional[str] = ..., rack: _Optional[str] = ..., over: bool = ..., assigned_micros: _Optional[int] = ...) -> None: ...

class BlockedShape(_message.Message):
    __slots__ = ["framework", "shape"]
    FRAMEWORK_FIELD_NUMBER: _ClassVar[int]
    SHAPE_FIELD_NUMBER: _ClassVar[int]
    framework: str
    shape: _job_pb2.Resources
    def __init__(self, framework: _Optional[str] = ..., shape: _Optional[_Union[_job_pb2.Resources, _Mapping]] = ...) -> None: ...

class CancelOrder(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class CloseOrder(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class ClusterOverview(_message.Message):
    __slots__ = ["assigned", "at_micros", "ended", "frameworks", "free", "free_gpu_millis", "gpu_millis", "jobs", "locality", "nodes", "nodes_up", "open_jobs", "policy", "racks", "racks_connected", "retried", "started", "tasks", "total"]
    ASSIGNED_FIELD_NUMBER: _ClassVar[int]
    AT_MICROS_FIELD_NUMBER: _ClassVar[int]
    ENDED_FIELD_NUMBER: _ClassVar[int]
    FRAMEWORKS_FIELD_NUMBER: _ClassVar[int]
    FREE_FIELD_NUMBER: _ClassVar[int]
    FREE_GPU_MILLIS_FIELD_NUMBER: _ClassVar[int]
    GPU_MILLIS_FIELD_NUMBER: _ClassVar[int]
    JOBS_FIELD_NUMBER: _ClassVar[int]
    LOCALITY_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    NODES_UP_FIELD_NUMBER: _ClassVar[int]
    OPEN_JOBS_FIELD_NUMBER: _ClassVar[int]
    POLICY_FIELD_NUMBER: _ClassVar[int]
    RACKS_CONNECTED_FIELD_NUMBER: _ClassVar[int]
    RACKS_FIELD_NUMBER: _ClassVar[int]
    RETRIED_FIELD_NUMBER: _ClassVar[int]
    STARTED_FIELD_NUMBER: _ClassVar[int]
    TASKS_FIELD_NUMBER: _ClassVar[int]
    TOTAL_FIELD_NUMBER: _ClassVar[int]
    assigned: int
    at_micros: int
    ended: _containers.RepeatedCompositeFieldContainer[ReasonCount]
    frameworks: int
    free: _job_pb2.Resources
    free_gpu_millis: int
    gpu_millis: int
    jobs: int
    locality: _columns_pb2.LocalityCounts
    nodes: int
    nodes_up: int
    open_jobs: int
    policy: str
    racks: int
    racks_connected: int
    retried: _containers.RepeatedCompositeFieldContainer[ReasonCount]
    started: int
    tasks: JobProgress
    total: _job_pb2.Resources
    def __init__(self, at_micros: _Optional[int] = ..., nodes: _Optional[int] = ..., nodes_up: _Optional[int] = ..., racks: _Optional[int] = ..., racks_connected: _Optional[int] = ..., frameworks: _Optional[int] = ..., total: _Optional[_Union[_job_pb2.Resources, _Mapping]] = ..., free: _Optional[_Union[_job_pb2.Resources, _Mapping]] = ..., jobs: _Optional[int] = ..., open_jobs: _Optional[int] = ..., tasks: _Optional[_Union[JobProgress, _Mapping]] = ..., policy: _Optional[str] = ..., assigned: _Optional[int] = ..., started: _Optional[int] = ..., ended: _Optional[_Iterable[_Union[ReasonCount, _Mapping]]] = ..., retried: _Optional[_Iterable[_Union[ReasonCount, _Mapping]]] = ..., locality: _Optional[_Union[_columns_pb2.LocalityCounts, _Mapping]] = ..., gpu_millis: _Optional[int] = ..., free_gpu_millis: _Optional[int] = ...) -> None: ...

class DeleteFilesOrder(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class DemandView(_message.Message):
    __slots__ = ["constraints", "count", "declines", "key", "offered", "rests_micros", "shape"]
    CONSTRAINTS_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    DECLINES_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    OFFERED_FIELD_NUMBER: _ClassVar[int]
    RESTS_MICROS_FIELD_NUMBER: _ClassVar[int]
    SHAPE_FIELD_NUMBER: _ClassVar[int]
    constraints: _containers.RepeatedCompositeFieldContainer[_job_pb2.AttributeConstraint]
    count: int
    declines: int
    key: int
    offered: int
    rests_micros: int
    shape: _job_pb2.Resources
    def __init__(self, key: _Optional[int] = ..., shape: _Optional[_Union[_job_pb2.Resources, _Mapping]] = ..., count: _Optional[int] = ..., offered: _Optional[int] = ..., declines: _Optional[int] = ..., rests_micros: _Optional[int] = ..., constraints: _Optional[_Iterable[_Union[_job_pb2.AttributeConstraint, _Mapping]]] = ...) -> None: ...

class DrainOrder(_message.Message):
    __slots__ = ["ends", "nodes", "within_micros"]
    ENDS_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    WITHIN_MICROS_FIELD_NUMBER: _ClassVar[int]
    ends: bool
    nodes: _containers.RepeatedScalarFieldContainer[str]
    within_micros: int
    def __init__(self, nodes: _Optional[_Iterable[str]] = ..., ends: bool = ..., within_micros: _Optional[int] = ...) -> None: ...

class Event(_message.Message):
    __slots__ = ["cluster", "job", "problem", "task"]
    CLUSTER_FIELD_NUMBER: _ClassVar[int]
    JOB_FIELD_NUMBER: _ClassVar[int]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    TASK_FIELD_NUMBER: _ClassVar[int]
    cluster: ClusterOverview
    job: JobProgress
    problem: Problem
    task: TaskViewColumns
    def __init__(self, cluster: _Optional[_Union[ClusterOverview, _Mapping]] = ..., job: _Optional[_Union[JobProgress, _Mapping]] = ..., task: _Optional[_Union[TaskViewColumns, _Mapping]] = ..., problem: _Optional[_Union[Problem, _Mapping]] = ...) -> None: ...

class EventsRequest(_message.Message):
    __slots__ = ["cluster", "jobs", "tasks"]
    CLUSTER_FIELD_NUMBER: _ClassVar[int]
    JOBS_FIELD_NUMBER: _ClassVar[int]
    TASKS_FIELD_NUMBER: _ClassVar[int]
    cluster: bool
    jobs: _containers.RepeatedScalarFieldContainer[str]
    tasks: _containers.RepeatedCompositeFieldContainer[TaskSelector]
    def __init__(self, cluster: bool = ..., jobs: _Optional[_Iterable[str]] = ..., tasks: _Optional[_Iterable[_Union[TaskSelector, _Mapping]]] = ...) -> None: ...

class ExplainedTerm(_message.Message):
    __slots__ = ["name", "value", "weight"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    WEIGHT_FIELD_NUMBER: _ClassVar[int]
    name: str
    value: float
    weight: float
    def __init__(self, name: _Optional[str] = ..., value: _Optional[float] = ..., weight: _Optional[float] = ...) -> None: ...

class Explanation(_message.Message):
    __slots__ = ["ahead", "code", "priority_source", "racks", "sentence", "task", "terms", "waits_for", "waits_for_count"]
    AHEAD_FIELD_NUMBER: _ClassVar[int]
    CODE_FIELD_NUMBER: _ClassVar[int]
    PRIORITY_SOURCE_FIELD_NUMBER: _ClassVar[int]
    RACKS_FIELD_NUMBER: _ClassVar[int]
    SENTENCE_FIELD_NUMBER: _ClassVar[int]
    TASK_FIELD_NUMBER: _ClassVar[int]
    TERMS_FIELD_NUMBER: _ClassVar[int]
    WAITS_FOR_COUNT_FIELD_NUMBER: _ClassVar[int]
    WAITS_FOR_FIELD_NUMBER: _ClassVar[int]
    ahead: int
    code: str
    priority_source: PrioritySource
    racks: _containers.RepeatedCompositeFieldContainer[RackFunnel]
    sentence: str
    task: TaskViewColumns
    terms: _containers.RepeatedCompositeFieldContainer[ExplainedTerm]
    waits_for: _containers.RepeatedCompositeFieldContainer[Ancestor]
    waits_for_count: int
    def __init__(self, code: _Optional[str] = ..., sentence: _Optional[str] = ..., ahead: _Optional[int] = ..., racks: _Optional[_Iterable[_Union[RackFunnel, _Mapping]]] = ..., waits_for: _Optional[_Iterable[_Union[Ancestor, _Mapping]]] = ..., waits_for_count: _Optional[int] = ..., task: _Optional[_Union[TaskViewColumns, _Mapping]] = ..., terms: _Optional[_Iterable[_Union[ExplainedTerm, _Mapping]]] = ..., priority_source: _Optional[_Union[PrioritySource, _Mapping]] = ...) -> None: ...

class FileNeeds(_message.Message):
    __slots__ = ["inputs", "kept_for_micros", "recent", "unfinished", "unknown"]
    INPUTS_FIELD_NUMBER: _ClassVar[int]
    KEPT_FOR_MICROS_FIELD_NUMBER: _ClassVar[int]
    RECENT_FIELD_NUMBER: _ClassVar[int]
    UNFINISHED_FIELD_NUMBER: _ClassVar[int]
    UNKNOWN_FIELD_NUMBER: _ClassVar[int]
    inputs: _containers.RepeatedScalarFieldContainer[str]
    kept_for_micros: int
    recent: _containers.RepeatedScalarFieldContainer[str]
    unfinished: _containers.RepeatedScalarFieldContainer[str]
    unknown: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, kept_for_micros: _Optional[int] = ..., unfinished: _Optional[_Iterable[str]] = ..., recent: _Optional[_Iterable[str]] = ..., inputs: _Optional[_Iterable[str]] = ..., unknown: _Optional[_Iterable[str]] = ...) -> None: ...

class FileNeedsQuery(_message.Message):
    __slots__ = ["inputs", "jobs"]
    INPUTS_FIELD_NUMBER: _ClassVar[int]
    JOBS_FIELD_NUMBER: _ClassVar[int]
    inputs: bool
    jobs: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, jobs: _Optional[_Iterable[str]] = ..., inputs: bool = ...) -> None: ...

class FilesReply(_message.Message):
    __slots__ = ["data", "ends", "files", "problem"]
    DATA_FIELD_NUMBER: _ClassVar[int]
    ENDS_FIELD_NUMBER: _ClassVar[int]
    FILES_FIELD_NUMBER: _ClassVar[int]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    data: bytes
    ends: bool
    files: _containers.RepeatedCompositeFieldContainer[TaskFile]
    problem: str
    def __init__(self, files: _Optional[_Iterable[_Union[TaskFile, _Mapping]]] = ..., data: _Optional[bytes] = ..., ends: bool = ..., problem: _Optional[str] = ...) -> None: ...

class FilesRequest(_message.Message):
    __slots__ = ["content", "node", "paths"]
    CONTENT_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    PATHS_FIELD_NUMBER: _ClassVar[int]
    content: bool
    node: str
    paths: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, node: _Optional[str] = ..., paths: _Optional[_Iterable[str]] = ..., content: bool = ...) -> None: ...

class ForgetNodeReply(_message.Message):
    __slots__ = ["problem", "waited"]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    WAITED_FIELD_NUMBER: _ClassVar[int]
    problem: Problem
    waited: int
    def __init__(self, waited: _Optional[int] = ..., problem: _Optional[_Union[Problem, _Mapping]] = ...) -> None: ...

class ForgetNodeRequest(_message.Message):
    __slots__ = ["node"]
    NODE_FIELD_NUMBER: _ClassVar[int]
    node: str
    def __init__(self, node: _Optional[str] = ...) -> None: ...

class ForgetRoleOrder(_message.Message):
    __slots__ = ["name"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    name: str
    def __init__(self, name: _Optional[str] = ...) -> None: ...

class FrameworkView(_message.Message):
    __slots__ = ["code", "demands", "failover_micros", "fair_share", "id", "job", "leaves_micros", "name", "offered", "role", "sentence", "share", "state", "used", "user"]
    CODE_FIELD_NUMBER: _ClassVar[int]
    DEMANDS_FIELD_NUMBER: _ClassVar[int]
    FAILOVER_MICROS_FIELD_NUMBER: _ClassVar[int]
    FAIR_SHARE_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    JOB_FIELD_NUMBER: _ClassVar[int]
    LEAVES_MICROS_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    OFFERED_FIELD_NUMBER: _ClassVar[int]
    ROLE_FIELD_NUMBER: _ClassVar[int]
    SENTENCE_FIELD_NUMBER: _ClassVar[int]
    SHARE_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    USED_FIELD_NUMBER: _ClassVar[int]
    USER_FIELD_NUMBER: _ClassVar[int]
    code: str
    demands: _containers.RepeatedCompositeFieldContainer[DemandView]
    failover_micros: int
    fair_share: float
    id: str
    job: JobProgress
    leaves_micros: int
    name: str
    offered: _job_pb2.Resources
    role: str
    sentence: str
    share: float
    state: str
    used: _job_pb2.ResourceSet
    user: str
    def __init__(self, id: _Optional[str] = ..., name: _Optional[str] = ..., role: _Optional[str] = ..., user: _Optional[str] = ..., state: _Optional[str] = ..., leaves_micros: _Optional[int] = ..., failover_micros: _Optional[int] = ..., used: _Optional[_Union[_job_pb2.ResourceSet, _Mapping]] = ..., offered: _Optional[_Union[_job_pb2.Resources, _Mapping]] = ..., share: _Optional[float] = ..., fair_share: _Optional[float] = ..., demands: _Optional[_Iterable[_Union[DemandView, _Mapping]]] = ..., job: _Optional[_Union[JobProgress, _Mapping]] = ..., code: _Optional[str] = ..., sentence: _Optional[str] = ...) -> None: ...

class FrameworksQuery(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class HoldOrder(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class JobProgress(_message.Message):
    __slots__ = ["assigned", "blocked", "cancelled", "cancelled_by", "completed", "dependency_failures", "ended_micros", "failed", "hit_by_power_cut", "id", "kept_until_micros", "labels", "locality", "name", "open", "queued", "reason", "running", "skipped", "status", "stopped", "submitted_micros", "tasks", "user"]
    ASSIGNED_FIELD_NUMBER: _ClassVar[int]
    BLOCKED_FIELD_NUMBER: _ClassVar[int]
    CANCELLED_BY_FIELD_NUMBER: _ClassVar[int]
    CANCELLED_FIELD_NUMBER: _ClassVar[int]
    COMPLETED_FIELD_NUMBER: _ClassVar[int]
    DEPENDENCY_FAILURES_FIELD_NUMBER: _ClassVar[int]
    ENDED_MICROS_FIELD_NUMBER: _ClassVar[int]
    FAILED_FIELD_NUMBER: _ClassVar[int]
    HIT_BY_POWER_CUT_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    KEPT_UNTIL_MICROS_FIELD_NUMBER: _ClassVar[int]
    LABELS_FIELD_NUMBER: _ClassVar[int]
    LOCALITY_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    OPEN_FIELD_NUMBER: _ClassVar[int]
    QUEUED_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    RUNNING_FIELD_NUMBER: _ClassVar[int]
    SKIPPED_FIELD_NUMBER: _ClassVar[int]
    STATUS_FIELD_NUMBER: _ClassVar[int]
    STOPPED_FIELD_NUMBER: _ClassVar[int]
    SUBMITTED_MICROS_FIELD_NUMBER: _ClassVar[int]
    TASKS_FIELD_NUMBER: _ClassVar[int]
    USER_FIELD_NUMBER: _ClassVar[int]
    assigned: int
    blocked: int
    cancelled: int
    cancelled_by: _containers.RepeatedScalarFieldContainer[str]
    completed: int
    dependency_failures: int
    ended_micros: int
    failed: int
    hit_by_power_cut: int
    id: str
    kept_until_micros: int
    labels: _containers.RepeatedCompositeFieldContainer[_job_pb2.Variable]
    locality: _columns_pb2.LocalityCounts
    name: str
    open: bool
    queued: int
    reason: str
    running: int
    skipped: int
    status: int
    stopped: bool
    submitted_micros: int
    tasks: int
    user: str
    def __init__(self, id: _Optional[str] = ..., name: _Optional[str] = ..., user: _Optional[str] = ..., labels: _Optional[_Iterable[_Union[_job_pb2.Variable, _Mapping]]] = ..., submitted_micros: _Optional[int] = ..., ended_micros: _Optional[int] = ..., tasks: _Optional[int] = ..., blocked: _Optional[int] = ..., queued: _Optional[int] = ..., assigned: _Optional[int] = ..., running: _Optional[int] = ..., completed: _Optional[int] = ..., failed: _Optional[int] = ..., cancelled: _Optional[int] = ..., reason: _Optional[str] = ..., status: _Optional[int] = ..., skipped: _Optional[int] = ..., open: bool = ..., stopped: bool = ..., dependency_failures: _Optional[int] = ..., kept_until_micros: _Optional[int] = ..., cancelled_by: _Optional[_Iterable[str]] = ..., locality: _Optional[_Union[_columns_pb2.LocalityCounts, _Mapping]] = ..., hit_by_power_cut: _Optional[int] = ...) -> None: ...

class JobsQuery(_message.Message):
    __slots__ = ["all", "before", "job", "label", "limit", "state", "user"]
    ALL_FIELD_NUMBER: _ClassVar[int]
    BEFORE_FIELD_NUMBER: _ClassVar[int]
    JOB_FIELD_NUMBER: _ClassVar[int]
    LABEL_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    USER_FIELD_NUMBER: _ClassVar[int]
    all: bool
    before: int
    job: str
    label: _job_pb2.Variable
    limit: int
    state: str
    user: str
    def __init__(self, job: _Optional[str] = ..., all: bool = ..., limit: _Optional[int] = ..., user: _Optional[str] = ..., before: _Optional[int] = ..., state: _Optional[str] = ..., label: _Optional[_Union[_job_pb2.Variable, _Mapping]] = ...) -> None: ...

class LogsReply(_message.Message):
    __slots__ = ["attempt", "data", "ended", "files", "missing", "offset", "problem", "size", "stderr"]
    ATTEMPT_FIELD_NUMBER: _ClassVar[int]
    DATA_FIELD_NUMBER: _ClassVar[int]
    ENDED_FIELD_NUMBER: _ClassVar[int]
    FILES_FIELD_NUMBER: _ClassVar[int]
    MISSING_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    SIZE_FIELD_NUMBER: _ClassVar[int]
    STDERR_FIELD_NUMBER: _ClassVar[int]
    attempt: int
    data: bytes
    ended: TaskViewColumns
    files: FilesReply
    missing: Problem
    offset: int
    problem: Problem
    size: int
    stderr: bool
    def __init__(self, stderr: bool = ..., data: _Optional[bytes] = ..., problem: _Optional[_Union[Problem, _Mapping]] = ..., missing: _Optional[_Union[Problem, _Mapping]] = ..., ended: _Optional[_Union[TaskViewColumns, _Mapping]] = ..., attempt: _Optional[int] = ..., offset: _Optional[int] = ..., size: _Optional[int] = ..., files: _Optional[_Union[FilesReply, _Mapping]] = ...) -> None: ...

class LogsRequest(_message.Message):
    __slots__ = ["attempt", "files", "follow", "job", "last_lines", "stderr", "stdout", "task"]
    ATTEMPT_FIELD_NUMBER: _ClassVar[int]
    FILES_FIELD_NUMBER: _ClassVar[int]
    FOLLOW_FIELD_NUMBER: _ClassVar[int]
    JOB_FIELD_NUMBER: _ClassVar[int]
    LAST_LINES_FIELD_NUMBER: _ClassVar[int]
    STDERR_FIELD_NUMBER: _ClassVar[int]
    STDOUT_FIELD_NUMBER: _ClassVar[int]
    TASK_FIELD_NUMBER: _ClassVar[int]
    attempt: int
    files: FilesRequest
    follow: bool
    job: str
    last_lines: int
    stderr: bool
    stdout: bool
    task: str
    def __init__(self, job: _Optional[str] = ..., task: _Optional[str] = ..., stdout: bool = ..., stderr: bool = ..., follow: bool = ..., attempt: _Optional[int] = ..., last_lines: _Optional[int] = ..., files: _Optional[_Union[FilesRequest, _Mapping]] = ...) -> None: ...

class MoveNodesOrder(_message.Message):
    __slots__ = ["nodes", "rack"]
    NODES_FIELD_NUMBER: _ClassVar[int]
    RACK_FIELD_NUMBER: _ClassVar[int]
    nodes: _containers.RepeatedScalarFieldContainer[str]
    rack: str
    def __init__(self, nodes: _Optional[_Iterable[str]] = ..., rack: _Optional[str] = ...) -> None: ...

class MoveRackOrder(_message.Message):
    __slots__ = ["address", "rack"]
    ADDRESS_FIELD_NUMBER: _ClassVar[int]
    RACK_FIELD_NUMBER: _ClassVar[int]
    address: str
    rack: str
    def __init__(self, rack: _Optional[str] = ..., address: _Optional[str] = ...) -> None: ...

class NodeView(_message.Message):
    __slots__ = ["address", "attributes", "data", "doubt", "drain", "free", "gpu_remainders", "images", "interruption", "name", "number", "problem", "rack", "running", "state", "total", "units", "units_free", "use"]
    ADDRESS_FIELD_NUMBER: _ClassVar[int]
    ATTRIBUTES_FIELD_NUMBER: _ClassVar[int]
    DATA_FIELD_NUMBER: _ClassVar[int]
    DOUBT_FIELD_NUMBER: _ClassVar[int]
    DRAIN_FIELD_NUMBER: _ClassVar[int]
    FREE_FIELD_NUMBER: _ClassVar[int]
    GPU_REMAINDERS_FIELD_NUMBER: _ClassVar[int]
    IMAGES_FIELD_NUMBER: _ClassVar[int]
    INTERRUPTION_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    RACK_FIELD_NUMBER: _ClassVar[int]
    RUNNING_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    TOTAL_FIELD_NUMBER: _ClassVar[int]
    UNITS_FIELD_NUMBER: _ClassVar[int]
    UNITS_FREE_FIELD_NUMBER: _ClassVar[int]
    USE_FIELD_NUMBER: _ClassVar[int]
    address: str
    attributes: _containers.RepeatedCompositeFieldContainer[_job_pb2.Variable]
    data: _columns_pb2.DataFigures
    doubt: str
    drain: _job_pb2.Drain
    free: _job_pb2.Resources
    gpu_remainders: _containers.RepeatedScalarFieldContainer[int]
    images: _job_pb2.NodeImages
    interruption: str
    name: str
    number: int
    problem: str
    rack: str
    running: int
    state: str
    total: _job_pb2.Resources
    units: _containers.RepeatedCompositeFieldContainer[_job_pb2.Units]
    units_free: _containers.RepeatedCompositeFieldContainer[_job_pb2.Units]
    use: _columns_pb2.NodeUse
    def __init__(self, number: _Optional[int] = ..., name: _Optional[str] = ..., rack: _Optional[str] = ..., state: _Optional[str] = ..., total: _Optional[_Union[_job_pb2.Resources, _Mapping]] = ..., free: _Optional[_Union[_job_pb2.Resources, _Mapping]] = ..., running: _Optional[int] = ..., address: _Optional[str] = ..., attributes: _Optional[_Iterable[_Union[_job_pb2.Variable, _Mapping]]] = ..., drain: _Optional[_Union[_job_pb2.Drain, _Mapping]] = ..., units: _Optional[_Iterable[_Union[_job_pb2.Units, _Mapping]]] = ..., units_free: _Optional[_Iterable[_Union[_job_pb2.Units, _Mapping]]] = ..., gpu_remainders: _Optional[_Iterable[int]] = ..., data: _Optional[_Union[_columns_pb2.DataFigures, _Mapping]] = ..., problem: _Optional[str] = ..., interruption: _Optional[str] = ..., doubt: _Optional[str] = ..., use: _Optional[_Union[_columns_pb2.NodeUse, _Mapping]] = ..., images: _Optional[_Union[_job_pb2.NodeImages, _Mapping]] = ...) -> None: ...

class NodesQuery(_message.Message):
    __slots__ = ["images"]
    IMAGES_FIELD_NUMBER: _ClassVar[int]
    images: bool
    def __init__(self, images: bool = ...) -> None: ...

class OfferView(_message.Message):
    __slots__ = ["age_micros", "count", "expires_micros", "framework", "id", "rack", "role", "shape"]
    AGE_MICROS_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    EXPIRES_MICROS_FIELD_NUMBER: _ClassVar[int]
    FRAMEWORK_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    RACK_FIELD_NUMBER: _ClassVar[int]
    ROLE_FIELD_NUMBER: _ClassVar[int]
    SHAPE_FIELD_NUMBER: _ClassVar[int]
    age_micros: int
    count: int
    expires_micros: int
    framework: str
    id: int
    rack: str
    role: str
    shape: _job_pb2.Resources
    def __init__(self, id: _Optional[int] = ..., framework: _Optional[str] = ..., role: _Optional[str] = ..., rack: _Optional[str] = ..., shape: _Optional[_Union[_job_pb2.Resources, _Mapping]] = ..., count: _Optional[int] = ..., age_micros: _Optional[int] = ..., expires_micros: _Optional[int] = ...) -> None: ...

class OffersQuery(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class OrderReply(_message.Message):
    __slots__ = ["ordered", "problem"]
    ORDERED_FIELD_NUMBER: _ClassVar[int]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    ordered: int
    problem: Problem
    def __init__(self, ordered: _Optional[int] = ..., problem: _Optional[_Union[Problem, _Mapping]] = ...) -> None: ...

class OrderRequest(_message.Message):
    __slots__ = ["cancel", "close", "delete_files", "drain", "forget_role", "hold", "move_nodes", "move_rack", "placement", "policy", "pools", "priority", "release", "remove_framework", "remove_node", "resume", "retry", "role", "what"]
    CANCEL_FIELD_NUMBER: _ClassVar[int]
    CLOSE_FIELD_NUMBER: _ClassVar[int]
    DELETE_FILES_FIELD_NUMBER: _ClassVar[int]
    DRAIN_FIELD_NUMBER: _ClassVar[int]
    FORGET_ROLE_FIELD_NUMBER: _ClassVar[int]
    HOLD_FIELD_NUMBER: _ClassVar[int]
    MOVE_NODES_FIELD_NUMBER: _ClassVar[int]
    MOVE_RACK_FIELD_NUMBER: _ClassVar[int]
    PLACEMENT_FIELD_NUMBER: _ClassVar[int]
    POLICY_FIELD_NUMBER: _ClassVar[int]
    POOLS_FIELD_NUMBER: _ClassVar[int]
    PRIORITY_FIELD_NUMBER: _ClassVar[int]
    RELEASE_FIELD_NUMBER: _ClassVar[int]
    REMOVE_FRAMEWORK_FIELD_NUMBER: _ClassVar[int]
    REMOVE_NODE_FIELD_NUMBER: _ClassVar[int]
    RESUME_FIELD_NUMBER: _ClassVar[int]
    RETRY_FIELD_NUMBER: _ClassVar[int]
    ROLE_FIELD_NUMBER: _ClassVar[int]
    WHAT_FIELD_NUMBER: _ClassVar[int]
    cancel: CancelOrder
    close: CloseOrder
    delete_files: DeleteFilesOrder
    drain: DrainOrder
    forget_role: ForgetRoleOrder
    hold: HoldOrder
    move_nodes: MoveNodesOrder
    move_rack: MoveRackOrder
    placement: PlacementOrder
    policy: PolicyOrder
    pools: _pool_pb2.PoolOrder
    priority: PriorityOrder
    release: ReleaseOrder
    remove_framework: RemoveFrameworkOrder
    remove_node: RemoveNodeOrder
    resume: ResumeOrder
    retry: RetryOrder
    role: RoleOrder
    what: _containers.RepeatedCompositeFieldContainer[TaskSelector]
    def __init__(self, what: _Optional[_Iterable[_Union[TaskSelector, _Mapping]]] = ..., cancel: _Optional[_Union[CancelOrder, _Mapping]] = ..., hold: _Optional[_Union[HoldOrder, _Mapping]] = ..., release: _Optional[_Union[ReleaseOrder, _Mapping]] = ..., priority: _Optional[_Union[PriorityOrder, _Mapping]] = ..., retry: _Optional[_Union[RetryOrder, _Mapping]] = ..., policy: _Optional[_Union[PolicyOrder, _Mapping]] = ..., close: _Optional[_Union[CloseOrder, _Mapping]] = ..., role: _Optional[_Union[RoleOrder, _Mapping]] = ..., forget_role: _Optional[_Union[ForgetRoleOrder, _Mapping]] = ..., remove_framework: _Optional[_Union[RemoveFrameworkOrder, _Mapping]] = ..., drain: _Optional[_Union[DrainOrder, _Mapping]] = ..., resume: _Optional[_Union[ResumeOrder, _Mapping]] = ..., move_rack: _Optional[_Union[MoveRackOrder, _Mapping]] = ..., move_nodes: _Optional[_Union[MoveNodesOrder, _Mapping]] = ..., placement: _Optional[_Union[PlacementOrder, _Mapping]] = ..., delete_files: _Optional[_Union[DeleteFilesOrder, _Mapping]] = ..., remove_node: _Optional[_Union[RemoveNodeOrder, _Mapping]] = ..., pools: _Optional[_Union[_pool_pb2.PoolOrder, _Mapping]] = ...) -> None: ...

class OverviewQuery(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class PlacementOrder(_message.Message):
    __slots__ = ["rule"]
    RULE_FIELD_NUMBER: _ClassVar[int]
    rule: str
    def __init__(self, rule: _Optional[str] = ...) -> None: ...

class PolicyOrder(_message.Message):
    __slots__ = ["backfill", "criteria", "name", "placement", "preempt", "reservations_max"]
    BACKFILL_FIELD_NUMBER: _ClassVar[int]
    CRITERIA_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    PLACEMENT_FIELD_NUMBER: _ClassVar[int]
    PREEMPT_FIELD_NUMBER: _ClassVar[int]
    RESERVATIONS_MAX_FIELD_NUMBER: _ClassVar[int]
    backfill: bool
    criteria: _job_pb2.PriorityCriteria
    name: str
    placement: str
    preempt: bool
    reservations_max: int
    def __init__(self, name: _Optional[str] = ..., backfill: bool = ..., criteria: _Optional[_Union[_job_pb2.PriorityCriteria, _Mapping]] = ..., preempt: bool = ..., placement: _Optional[str] = ..., reservations_max: _Optional[int] = ...) -> None: ...

class PolicyQuery(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class PoolsQuery(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class PriorityOrder(_message.Message):
    __slots__ = ["priority"]
    PRIORITY_FIELD_NUMBER: _ClassVar[int]
    priority: int
    def __init__(self, priority: _Optional[int] = ...) -> None: ...

class PrioritySource(_message.Message):
    __slots__ = ["priority", "task"]
    PRIORITY_FIELD_NUMBER: _ClassVar[int]
    TASK_FIELD_NUMBER: _ClassVar[int]
    priority: int
    task: str
    def __init__(self, priority: _Optional[int] = ..., task: _Optional[str] = ...) -> None: ...

class Problem(_message.Message):
    __slots__ = ["code", "field", "hint", "message"]
    CODE_FIELD_NUMBER: _ClassVar[int]
    FIELD_FIELD_NUMBER: _ClassVar[int]
    HINT_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    code: str
    field: str
    hint: str
    message: str
    def __init__(self, code: _Optional[str] = ..., field: _Optional[str] = ..., message: _Optional[str] = ..., hint: _Optional[str] = ...) -> None: ...

class Query(_message.Message):
    __slots__ = ["explain", "file_needs", "frameworks", "jobs", "nodes", "offers", "overview", "policy", "pools", "queue", "racks", "roles", "tasks", "users"]
    EXPLAIN_FIELD_NUMBER: _ClassVar[int]
    FILE_NEEDS_FIELD_NUMBER: _ClassVar[int]
    FRAMEWORKS_FIELD_NUMBER: _ClassVar[int]
    JOBS_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    OFFERS_FIELD_NUMBER: _ClassVar[int]
    OVERVIEW_FIELD_NUMBER: _ClassVar[int]
    POLICY_FIELD_NUMBER: _ClassVar[int]
    POOLS_FIELD_NUMBER: _ClassVar[int]
    QUEUE_FIELD_NUMBER: _ClassVar[int]
    RACKS_FIELD_NUMBER: _ClassVar[int]
    ROLES_FIELD_NUMBER: _ClassVar[int]
    TASKS_FIELD_NUMBER: _ClassVar[int]
    USERS_FIELD_NUMBER: _ClassVar[int]
    explain: TaskSelector
    file_needs: FileNeedsQuery
    frameworks: FrameworksQuery
    jobs: JobsQuery
    nodes: NodesQuery
    offers: OffersQuery
    overview: OverviewQuery
    policy: PolicyQuery
    pools: PoolsQuery
    queue: QueueQuery
    racks: RacksQuery
    roles: RolesQuery
    tasks: TasksQuery
    users: UsersQuery
    def __init__(self, jobs: _Optional[_Union[JobsQuery, _Mapping]] = ..., tasks: _Optional[_Union[TasksQuery, _Mapping]] = ..., nodes: _Optional[_Union[NodesQuery, _Mapping]] = ..., racks: _Optional[_Union[RacksQuery, _Mapping]] = ..., queue: _Optional[_Union[QueueQuery, _Mapping]] = ..., policy: _Optional[_Union[PolicyQuery, _Mapping]] = ..., explain: _Optional[_Union[TaskSelector, _Mapping]] = ..., frameworks: _Optional[_Union[FrameworksQuery, _Mapping]] = ..., offers: _Optional[_Union[OffersQuery, _Mapping]] = ..., roles: _Optional[_Union[RolesQuery, _Mapping]] = ..., users: _Optional[_Union[UsersQuery, _Mapping]] = ..., overview: _Optional[_Union[OverviewQuery, _Mapping]] = ..., file_needs: _Optional[_Union[FileNeedsQuery, _Mapping]] = ..., pools: _Optional[_Union[PoolsQuery, _Mapping]] = ...) -> None: ...

class QueueQuery(_message.Message):
    __slots__ = ["limit"]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    limit: int
    def __init__(self, limit: _Optional[int] = ...) -> None: ...

class Quota(_message.Message):
    __slots__ = ["amounts"]
    AMOUNTS_FIELD_NUMBER: _ClassVar[int]
    amounts: _job_pb2.ResourceSet
    def __init__(self, amounts: _Optional[_Union[_job_pb2.ResourceSet, _Mapping]] = ...) -> None: ...

class RackFunnel(_message.Message):
    __slots__ = ["connected", "drained", "failing", "fits_now", "free", "large_enough", "matching", "nodes", "rack", "unhealthy"]
    CONNECTED_FIELD_NUMBER: _ClassVar[int]
    DRAINED_FIELD_NUMBER: _ClassVar[int]
    FAILING_FIELD_NUMBER: _ClassVar[int]
    FITS_NOW_FIELD_NUMBER: _ClassVar[int]
    FREE_FIELD_NUMBER: _ClassVar[int]
    LARGE_ENOUGH_FIELD_NUMBER: _ClassVar[int]
    MATCHING_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    RACK_FIELD_NUMBER: _ClassVar[int]
    UNHEALTHY_FIELD_NUMBER: _ClassVar[int]
    connected: bool
    drained: int
    failing: int
    fits_now: int
    free: _job_pb2.Resources
    large_enough: int
    matching: int
    nodes: int
    rack: str
    unhealthy: int
    def __init__(self, rack: _Optional[str] = ..., connected: bool = ..., nodes: _Optional[int] = ..., large_enough: _Optional[int] = ..., fits_now: _Optional[int] = ..., free: _Optional[_Union[_job_pb2.Resources, _Mapping]] = ..., matching: _Optional[int] = ..., drained: _Optional[int] = ..., unhealthy: _Optional[int] = ..., failing: _Optional[int] = ...) -> None: ...

class RackView(_message.Message):
    __slots__ = ["address", "assigned", "free", "generation", "name", "nodes", "number", "state", "total"]
    ADDRESS_FIELD_NUMBER: _ClassVar[int]
    ASSIGNED_FIELD_NUMBER: _ClassVar[int]
    FREE_FIELD_NUMBER: _ClassVar[int]
    GENERATION_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    TOTAL_FIELD_NUMBER: _ClassVar[int]
    address: str
    assigned: int
    free: _job_pb2.Resources
    generation: str
    name: str
    nodes: int
    number: int
    state: str
    total: _job_pb2.Resources
    def __init__(self, number: _Optional[int] = ..., name: _Optional[str] = ..., state: _Optional[str] = ..., address: _Optional[str] = ..., nodes: _Optional[int] = ..., total: _Optional[_Union[_job_pb2.Resources, _Mapping]] = ..., free: _Optional[_Union[_job_pb2.Resources, _Mapping]] = ..., assigned: _Optional[int] = ..., generation: _Optional[str] = ...) -> None: ...

class RacksQuery(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class ReasonCount(_message.Message):
    __slots__ = ["count", "reason"]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    count: int
    reason: str
    def __init__(self, reason: _Optional[str] = ..., count: _Optional[int] = ...) -> None: ...

class ReleaseOrder(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class RemoveFrameworkOrder(_message.Message):
    __slots__ = ["id"]
    ID_FIELD_NUMBER: _ClassVar[int]
    id: str
    def __init__(self, id: _Optional[str] = ...) -> None: ...

class RemoveNodeOrder(_message.Message):
    __slots__ = ["node"]
    NODE_FIELD_NUMBER: _ClassVar[int]
    node: str
    def __init__(self, node: _Optional[str] = ...) -> None: ...

class ResizeReply(_message.Message):
    __slots__ = ["problem", "resources"]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    RESOURCES_FIELD_NUMBER: _ClassVar[int]
    problem: Problem
    resources: _job_pb2.Resources
    def __init__(self, problem: _Optional[_Union[Problem, _Mapping]] = ..., resources: _Optional[_Union[_job_pb2.Resources, _Mapping]] = ...) -> None: ...

class ResizeRequest(_message.Message):
    __slots__ = ["attempt", "change", "node"]
    ATTEMPT_FIELD_NUMBER: _ClassVar[int]
    CHANGE_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    attempt: int
    change: _job_pb2.ResourceChange
    node: str
    def __init__(self, attempt: _Optional[int] = ..., node: _Optional[str] = ..., change: _Optional[_Union[_job_pb2.ResourceChange, _Mapping]] = ...) -> None: ...

class ResumeOrder(_message.Message):
    __slots__ = ["nodes"]
    NODES_FIELD_NUMBER: _ClassVar[int]
    nodes: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, nodes: _Optional[_Iterable[str]] = ...) -> None: ...

class RetryOrder(_message.Message):
    __slots__ = ["cancelled"]
    CANCELLED_FIELD_NUMBER: _ClassVar[int]
    cancelled: bool
    def __init__(self, cancelled: bool = ...) -> None: ...

class RoleOrder(_message.Message):
    __slots__ = ["guarantee", "limit", "name", "weight"]
    GUARANTEE_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    WEIGHT_FIELD_NUMBER: _ClassVar[int]
    guarantee: Quota
    limit: Quota
    name: str
    weight: float
    def __init__(self, name: _Optional[str] = ..., weight: _Optional[float] = ..., guarantee: _Optional[_Union[Quota, _Mapping]] = ..., limit: _Optional[_Union[Quota, _Mapping]] = ...) -> None: ...

class RoleView(_message.Message):
    __slots__ = ["blocked", "fair_share", "frameworks", "history", "offered", "preempted", "role", "share", "used", "wasted_core_micros"]
    BLOCKED_FIELD_NUMBER: _ClassVar[int]
    FAIR_SHARE_FIELD_NUMBER: _ClassVar[int]
    FRAMEWORKS_FIELD_NUMBER: _ClassVar[int]
    HISTORY_FIELD_NUMBER: _ClassVar[int]
    OFFERED_FIELD_NUMBER: _ClassVar[int]
    PREEMPTED_FIELD_NUMBER: _ClassVar[int]
    ROLE_FIELD_NUMBER: _ClassVar[int]
    SHARE_FIELD_NUMBER: _ClassVar[int]
    USED_FIELD_NUMBER: _ClassVar[int]
    WASTED_CORE_MICROS_FIELD_NUMBER: _ClassVar[int]
    blocked: BlockedShape
    fair_share: float
    frameworks: int
    history: ShareHistory
    offered: _job_pb2.Resources
    preempted: int
    role: _job_pb2.Role
    share: float
    used: _job_pb2.ResourceSet
    wasted_core_micros: int
    def __init__(self, role: _Optional[_Union[_job_pb2.Role, _Mapping]] = ..., frameworks: _Optional[int] = ..., used: _Optional[_Union[_job_pb2.ResourceSet, _Mapping]] = ..., offered: _Optional[_Union[_job_pb2.Resources, _Mapping]] = ..., share: _Optional[float] = ..., fair_share: _Optional[float] = ..., history: _Optional[_Union[ShareHistory, _Mapping]] = ..., blocked: _Optional[_Union[BlockedShape, _Mapping]] = ..., preempted: _Optional[int] = ..., wasted_core_micros: _Optional[int] = ...) -> None: ...

class RolesQuery(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class ShareHistory(_message.Message):
    __slots__ = ["fair_share", "fair_shares", "share", "shares"]
    FAIR_SHARES_FIELD_NUMBER: _ClassVar[int]
    FAIR_SHARE_FIELD_NUMBER: _ClassVar[int]
    SHARES_FIELD_NUMBER: _ClassVar[int]
    SHARE_FIELD_NUMBER: _ClassVar[int]
    fair_share: float
    fair_shares: _containers.RepeatedScalarFieldContainer[float]
    share: float
    shares: _containers.RepeatedScalarFieldContainer[float]
    def __init__(self, share: _Optional[float] = ..., fair_share: _Optional[float] = ..., shares: _Optional[_Iterable[float]] = ..., fair_shares: _Optional[_Iterable[float]] = ...) -> None: ...

class SubmitChunk(_message.Message):
    __slots__ = ["commit", "head", "tasks"]
    COMMIT_FIELD_NUMBER: _ClassVar[int]
    HEAD_FIELD_NUMBER: _ClassVar[int]
    TASKS_FIELD_NUMBER: _ClassVar[int]
    commit: SubmitCommit
    head: _job_pb2.JobSpec
    tasks: _job_pb2.TaskColumns
    def __init__(self, head: _Optional[_Union[_job_pb2.JobSpec, _Mapping]] = ..., tasks: _Optional[_Union[_job_pb2.TaskColumns, _Mapping]] = ..., commit: _Optional[_Union[SubmitCommit, _Mapping]] = ...) -> None: ...

class SubmitCommit(_message.Message):
    __slots__ = ["tasks"]
    TASKS_FIELD_NUMBER: _ClassVar[int]
    tasks: int
    def __init__(self, tasks: _Optional[int] = ...) -> None: ...

class SubmitReply(_message.Message):
    __slots__ = ["id", "known", "problem", "tasks"]
    ID_FIELD_NUMBER: _ClassVar[int]
    KNOWN_FIELD_NUMBER: _ClassVar[int]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    TASKS_FIELD_NUMBER: _ClassVar[int]
    id: str
    known: bool
    problem: Problem
    tasks: int
    def __init__(self, id: _Optional[str] = ..., tasks: _Optional[int] = ..., known: bool = ..., problem: _Optional[_Union[Problem, _Mapping]] = ...) -> None: ...

class SubmitRequest(_message.Message):
    __slots__ = ["job"]
    JOB_FIELD_NUMBER: _ClassVar[int]
    job: _job_pb2.JobSpec
    def __init__(self, job: _Optional[_Union[_job_pb2.JobSpec, _Mapping]] = ...) -> None: ...

class TaskDetails(_message.Message):
    __slots__ = ["after", "attempts", "cancelled_by", "command", "container", "durable_micros", "environment", "live", "message", "outputs", "place", "priority_source", "queued_micros", "stderr_tail", "stdout_tail", "value"]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    ATTEMPTS_FIELD_NUMBER: _ClassVar[int]
    CANCELLED_BY_FIELD_NUMBER: _ClassVar[int]
    COMMAND_FIELD_NUMBER: _ClassVar[int]
    CONTAINER_FIELD_NUMBER: _ClassVar[int]
    DURABLE_MICROS_FIELD_NUMBER: _ClassVar[int]
    ENVIRONMENT_FIELD_NUMBER: _ClassVar[int]
    LIVE_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    OUTPUTS_FIELD_NUMBER: _ClassVar[int]
    PLACE_FIELD_NUMBER: _ClassVar[int]
    PRIORITY_SOURCE_FIELD_NUMBER: _ClassVar[int]
    QUEUED_MICROS_FIELD_NUMBER: _ClassVar[int]
    STDERR_TAIL_FIELD_NUMBER: _ClassVar[int]
    STDOUT_TAIL_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    after: _containers.RepeatedScalarFieldContainer[str]
    attempts: _containers.RepeatedCompositeFieldContainer[AttemptView]
    cancelled_by: str
    command: _containers.RepeatedScalarFieldContainer[str]
    container: _job_pb2.ContainerSpec
    durable_micros: int
    environment: _containers.RepeatedCompositeFieldContainer[_job_pb2.Variable]
    live: _columns_pb2.LiveUse
    message: str
    outputs: _containers.RepeatedCompositeFieldContainer[_job_pb2.Variable]
    place: int
    priority_source: PrioritySource
    queued_micros: int
    stderr_tail: bytes
    stdout_tail: bytes
    value: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, command: _Optional[_Iterable[str]] = ..., environment: _Optional[_Iterable[_Union[_job_pb2.Variable, _Mapping]]] = ..., after: _Optional[_Iterable[str]] = ..., message: _Optional[str] = ..., stdout_tail: _Optional[bytes] = ..., stderr_tail: _Optional[bytes] = ..., place: _Optional[int] = ..., attempts: _Optional[_Iterable[_Union[AttemptView, _Mapping]]] = ..., live: _Optional[_Union[_columns_pb2.LiveUse, _Mapping]] = ..., outputs: _Optional[_Iterable[_Union[_job_pb2.Variable, _Mapping]]] = ..., durable_micros: _Optional[int] = ..., queued_micros: _Optional[int] = ..., priority_source: _Optional[_Union[PrioritySource, _Mapping]] = ..., value: _Optional[_Iterable[str]] = ..., container: _Optional[_Union[_job_pb2.ContainerSpec, _Mapping]] = ..., cancelled_by: _Optional[str] = ...) -> None: ...

class TaskFile(_message.Message):
    __slots__ = ["executable", "kind", "modified_micros", "path", "problem", "size", "target"]
    class Kind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    DIRECTORY: TaskFile.Kind
    EXECUTABLE_FIELD_NUMBER: _ClassVar[int]
    FILE: TaskFile.Kind
    KIND_FIELD_NUMBER: _ClassVar[int]
    LINK: TaskFile.Kind
    MODIFIED_MICROS_FIELD_NUMBER: _ClassVar[int]
    OTHER: TaskFile.Kind
    PATH_FIELD_NUMBER: _ClassVar[int]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    SIZE_FIELD_NUMBER: _ClassVar[int]
    TARGET_FIELD_NUMBER: _ClassVar[int]
    executable: bool
    kind: TaskFile.Kind
    modified_micros: int
    path: str
    problem: str
    size: int
    target: str
    def __init__(self, path: _Optional[str] = ..., kind: _Optional[_Union[TaskFile.Kind, str]] = ..., size: _Optional[int] = ..., modified_micros: _Optional[int] = ..., executable: bool = ..., target: _Optional[str] = ..., problem: _Optional[str] = ...) -> None: ...

class TaskKind(_message.Message):
    __slots__ = ["begin_micros", "constraints", "inputs", "job", "labels", "memory_max", "output_files", "outputs", "placement", "resources", "submitted_micros", "time_limit_micros"]
    BEGIN_MICROS_FIELD_NUMBER: _ClassVar[int]
    CONSTRAINTS_FIELD_NUMBER: _ClassVar[int]
    INPUTS_FIELD_NUMBER: _ClassVar[int]
    JOB_FIELD_NUMBER: _ClassVar[int]
    LABELS_FIELD_NUMBER: _ClassVar[int]
    MEMORY_MAX_FIELD_NUMBER: _ClassVar[int]
    OUTPUTS_FIELD_NUMBER: _ClassVar[int]
    OUTPUT_FILES_FIELD_NUMBER: _ClassVar[int]
    PLACEMENT_FIELD_NUMBER: _ClassVar[int]
    RESOURCES_FIELD_NUMBER: _ClassVar[int]
    SUBMITTED_MICROS_FIELD_NUMBER: _ClassVar[int]
    TIME_LIMIT_MICROS_FIELD_NUMBER: _ClassVar[int]
    begin_micros: int
    constraints: _containers.RepeatedCompositeFieldContainer[_job_pb2.AttributeConstraint]
    inputs: _containers.RepeatedScalarFieldContainer[str]
    job: str
    labels: _containers.RepeatedCompositeFieldContainer[_job_pb2.Variable]
    memory_max: int
    output_files: _job_pb2.OutputFiles
    outputs: _containers.RepeatedScalarFieldContainer[str]
    placement: _job_pb2.PlacementRequest
    resources: _job_pb2.Resources
    submitted_micros: int
    time_limit_micros: int
    def __init__(self, job: _Optional[str] = ..., submitted_micros: _Optional[int] = ..., resources: _Optional[_Union[_job_pb2.Resources, _Mapping]] = ..., time_limit_micros: _Optional[int] = ..., labels: _Optional[_Iterable[_Union[_job_pb2.Variable, _Mapping]]] = ..., inputs: _Optional[_Iterable[str]] = ..., outputs: _Optional[_Iterable[str]] = ..., constraints: _Optional[_Iterable[_Union[_job_pb2.AttributeConstraint, _Mapping]]] = ..., placement: _Optional[_Union[_job_pb2.PlacementRequest, _Mapping]] = ..., memory_max: _Optional[int] = ..., output_files: _Optional[_Union[_job_pb2.OutputFiles, _Mapping]] = ..., begin_micros: _Optional[int] = ...) -> None: ...

class TaskSelector(_message.Message):
    __slots__ = ["job", "label", "state", "task", "user"]
    JOB_FIELD_NUMBER: _ClassVar[int]
    LABEL_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    TASK_FIELD_NUMBER: _ClassVar[int]
    USER_FIELD_NUMBER: _ClassVar[int]
    job: str
    label: _job_pb2.Variable
    state: str
    task: str
    user: str
    def __init__(self, job: _Optional[str] = ..., task: _Optional[str] = ..., state: _Optional[str] = ..., label: _Optional[_Union[_job_pb2.Variable, _Mapping]] = ..., user: _Optional[str] = ...) -> None: ...

class TaskViewColumns(_message.Message):
    __slots__ = ["attempt_counts", "attempts", "cpu_micros", "details", "ended_micros", "indices", "kind_places", "kinds", "marks", "memory_peak", "names", "node_names", "nodes", "numbers", "priorities", "rack_names", "racks", "read_bytes", "reasons", "short_values", "started_micros", "states", "statuses", "write_bytes"]
    ATTEMPTS_FIELD_NUMBER: _ClassVar[int]
    ATTEMPT_COUNTS_FIELD_NUMBER: _ClassVar[int]
    CPU_MICROS_FIELD_NUMBER: _ClassVar[int]
    DETAILS_FIELD_NUMBER: _ClassVar[int]
    ENDED_MICROS_FIELD_NUMBER: _ClassVar[int]
    INDICES_FIELD_NUMBER: _ClassVar[int]
    KINDS_FIELD_NUMBER: _ClassVar[int]
    KIND_PLACES_FIELD_NUMBER: _ClassVar[int]
    MARKS_FIELD_NUMBER: _ClassVar[int]
    MEMORY_PEAK_FIELD_NUMBER: _ClassVar[int]
    NAMES_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    NODE_NAMES_FIELD_NUMBER: _ClassVar[int]
    NUMBERS_FIELD_NUMBER: _ClassVar[int]
    PRIORITIES_FIELD_NUMBER: _ClassVar[int]
    RACKS_FIELD_NUMBER: _ClassVar[int]
    RACK_NAMES_FIELD_NUMBER: _ClassVar[int]
    READ_BYTES_FIELD_NUMBER: _ClassVar[int]
    REASONS_FIELD_NUMBER: _ClassVar[int]
    SHORT_VALUES_FIELD_NUMBER: _ClassVar[int]
    STARTED_MICROS_FIELD_NUMBER: _ClassVar[int]
    STATES_FIELD_NUMBER: _ClassVar[int]
    STATUSES_FIELD_NUMBER: _ClassVar[int]
    WRITE_BYTES_FIELD_NUMBER: _ClassVar[int]
    attempt_counts: _containers.RepeatedScalarFieldContainer[int]
    attempts: _containers.RepeatedScalarFieldContainer[int]
    cpu_micros: _containers.RepeatedScalarFieldContainer[int]
    details: _containers.RepeatedCompositeFieldContainer[TaskDetails]
    ended_micros: _containers.RepeatedScalarFieldContainer[int]
    indices: _containers.RepeatedScalarFieldContainer[int]
    kind_places: _containers.RepeatedScalarFieldContainer[int]
    kinds: _containers.RepeatedCompositeFieldContainer[TaskKind]
    marks: bytes
    memory_peak: _containers.RepeatedScalarFieldContainer[int]
    names: _job_pb2.PackedStrings
    node_names: _containers.RepeatedScalarFieldContainer[str]
    nodes: _containers.RepeatedScalarFieldContainer[int]
    numbers: _containers.RepeatedScalarFieldContainer[int]
    priorities: _containers.RepeatedScalarFieldContainer[int]
    rack_names: _containers.RepeatedScalarFieldContainer[str]
    racks: _containers.RepeatedScalarFieldContainer[int]
    read_bytes: _containers.RepeatedScalarFieldContainer[int]
    reasons: _containers.RepeatedScalarFieldContainer[int]
    short_values: _containers.RepeatedScalarFieldContainer[str]
    started_micros: _containers.RepeatedScalarFieldContainer[int]
    states: bytes
    statuses: _containers.RepeatedScalarFieldContainer[int]
    write_bytes: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, numbers: _Optional[_Iterable[int]] = ..., names: _Optional[_Union[_job_pb2.PackedStrings, _Mapping]] = ..., states: _Optional[bytes] = ..., kinds: _Optional[_Iterable[_Union[TaskKind, _Mapping]]] = ..., kind_places: _Optional[_Iterable[int]] = ..., marks: _Optional[bytes] = ..., indices: _Optional[_Iterable[int]] = ..., priorities: _Optional[_Iterable[int]] = ..., attempt_counts: _Optional[_Iterable[int]] = ..., attempts: _Optional[_Iterable[int]] = ..., reasons: _Optional[_Iterable[int]] = ..., statuses: _Optional[_Iterable[int]] = ..., node_names: _Optional[_Iterable[str]] = ..., nodes: _Optional[_Iterable[int]] = ..., rack_names: _Optional[_Iterable[str]] = ..., racks: _Optional[_Iterable[int]] = ..., started_micros: _Optional[_Iterable[int]] = ..., ended_micros: _Optional[_Iterable[int]] = ..., cpu_micros: _Optional[_Iterable[int]] = ..., memory_peak: _Optional[_Iterable[int]] = ..., read_bytes: _Optional[_Iterable[int]] = ..., write_bytes: _Optional[_Iterable[int]] = ..., details: _Optional[_Iterable[_Union[TaskDetails, _Mapping]]] = ..., short_values: _Optional[_Iterable[str]] = ...) -> None: ...

class TasksQuery(_message.Message):
    __slots__ = ["after", "details", "limit", "node", "what"]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    DETAILS_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    WHAT_FIELD_NUMBER: _ClassVar[int]
    after: int
    details: bool
    limit: int
    node: str
    what: TaskSelector
    def __init__(self, what: _Optional[_Union[TaskSelector, _Mapping]] = ..., after: _Optional[int] = ..., limit: _Optional[int] = ..., details: bool = ..., node: _Optional[str] = ...) -> None: ...

class Upload(_message.Message):
    __slots__ = ["checksum", "size"]
    CHECKSUM_FIELD_NUMBER: _ClassVar[int]
    SIZE_FIELD_NUMBER: _ClassVar[int]
    checksum: bytes
    size: int
    def __init__(self, checksum: _Optional[bytes] = ..., size: _Optional[int] = ...) -> None: ...

class UserView(_message.Message):
    __slots__ = ["fair_share", "history", "name", "share", "used"]
    FAIR_SHARE_FIELD_NUMBER: _ClassVar[int]
    HISTORY_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    SHARE_FIELD_NUMBER: _ClassVar[int]
    USED_FIELD_NUMBER: _ClassVar[int]
    fair_share: float
    history: ShareHistory
    name: str
    share: float
    used: _job_pb2.ResourceSet
    def __init__(self, name: _Optional[str] = ..., used: _Optional[_Union[_job_pb2.ResourceSet, _Mapping]] = ..., share: _Optional[float] = ..., fair_share: _Optional[float] = ..., history: _Optional[_Union[ShareHistory, _Mapping]] = ...) -> None: ...

class UsersQuery(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class WatchRequest(_message.Message):
    __slots__ = ["jobs"]
    JOBS_FIELD_NUMBER: _ClassVar[int]
    jobs: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, jobs: _Optional[_Iterable[str]] = ...) -> None: ...

class WriteInputReply(_message.Message):
    __slots__ = ["attempt", "closed", "problem", "stored", "taken"]
    ATTEMPT_FIELD_NUMBER: _ClassVar[int]
    CLOSED_FIELD_NUMBER: _ClassVar[int]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    STORED_FIELD_NUMBER: _ClassVar[int]
    TAKEN_FIELD_NUMBER: _ClassVar[int]
    attempt: int
    closed: bool
    problem: Problem
    stored: bool
    taken: int
    def __init__(self, problem: _Optional[_Union[Problem, _Mapping]] = ..., attempt: _Optional[int] = ..., taken: _Optional[int] = ..., closed: bool = ..., stored: bool = ...) -> None: ...

class WriteInputRequest(_message.Message):
    __slots__ = ["attempt", "data", "ends", "job", "offset", "task", "upload"]
    ATTEMPT_FIELD_NUMBER: _ClassVar[int]
    DATA_FIELD_NUMBER: _ClassVar[int]
    ENDS_FIELD_NUMBER: _ClassVar[int]
    JOB_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    TASK_FIELD_NUMBER: _ClassVar[int]
    UPLOAD_FIELD_NUMBER: _ClassVar[int]
    attempt: int
    data: bytes
    ends: bool
    job: str
    offset: int
    task: str
    upload: Upload
    def __init__(self, job: _Optional[str] = ..., task: _Optional[str] = ..., attempt: _Optional[int] = ..., offset: _Optional[int] = ..., data: _Optional[bytes] = ..., ends: bool = ..., upload: _Optional[_Union[Upload, _Mapping]] = ...) -> None: ...
