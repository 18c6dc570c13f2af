from google.protobuf import duration_pb2 as _duration_pb2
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
INVERSE_OFFER_REASON_DRAIN: InverseOfferReason
INVERSE_OFFER_REASON_INTERRUPTION: InverseOfferReason
INVERSE_OFFER_REASON_MAINTENANCE: InverseOfferReason
INVERSE_OFFER_REASON_RECLAIM: InverseOfferReason
INVERSE_OFFER_REASON_UNSPECIFIED: InverseOfferReason
RESCIND_REASON_BEYOND_LIMIT: RescindReason
RESCIND_REASON_EXPIRED: RescindReason
RESCIND_REASON_NODE_DRAINED: RescindReason
RESCIND_REASON_NODE_LOST: RescindReason
RESCIND_REASON_NODE_UNAVAILABLE: RescindReason
RESCIND_REASON_NOT_DEMANDED: RescindReason
RESCIND_REASON_RACK_LOST: RescindReason
RESCIND_REASON_UNSPECIFIED: RescindReason
RESCIND_REASON_WANTED_BY_OTHERS: RescindReason

class AcceptOffers(_message.Message):
    __slots__ = ["offer_ids", "request_id", "tasks"]
    OFFER_IDS_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    TASKS_FIELD_NUMBER: _ClassVar[int]
    offer_ids: _containers.RepeatedScalarFieldContainer[int]
    request_id: str
    tasks: _containers.RepeatedCompositeFieldContainer[_job_pb2.TaskSpec]
    def __init__(self, offer_ids: _Optional[_Iterable[int]] = ..., tasks: _Optional[_Iterable[_Union[_job_pb2.TaskSpec, _Mapping]]] = ..., request_id: _Optional[str] = ...) -> None: ...

class AcknowledgeUpdates(_message.Message):
    __slots__ = ["update_ids"]
    UPDATE_IDS_FIELD_NUMBER: _ClassVar[int]
    update_ids: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, update_ids: _Optional[_Iterable[int]] = ...) -> None: ...

class DeclineOffers(_message.Message):
    __slots__ = ["duration", "offer_ids"]
    DURATION_FIELD_NUMBER: _ClassVar[int]
    OFFER_IDS_FIELD_NUMBER: _ClassVar[int]
    duration: _duration_pb2.Duration
    offer_ids: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, offer_ids: _Optional[_Iterable[int]] = ..., duration: _Optional[_Union[_duration_pb2.Duration, _Mapping]] = ...) -> None: ...

class Demand(_message.Message):
    __slots__ = ["allow_pending", "constraints", "count", "custom_resources", "driver", "gpus", "image", "inputs", "key", "nodes", "pinned", "prefer", "preference_timeout", "preferred_racks", "resources", "same_rack"]
    class CustomResourcesEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: int
        def __init__(self, key: _Optional[str] = ..., value: _Optional[int] = ...) -> None: ...
    ALLOW_PENDING_FIELD_NUMBER: _ClassVar[int]
    CONSTRAINTS_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    CUSTOM_RESOURCES_FIELD_NUMBER: _ClassVar[int]
    DRIVER_FIELD_NUMBER: _ClassVar[int]
    GPUS_FIELD_NUMBER: _ClassVar[int]
    IMAGE_FIELD_NUMBER: _ClassVar[int]
    INPUTS_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    PINNED_FIELD_NUMBER: _ClassVar[int]
    PREFERENCE_TIMEOUT_FIELD_NUMBER: _ClassVar[int]
    PREFERRED_RACKS_FIELD_NUMBER: _ClassVar[int]
    PREFER_FIELD_NUMBER: _ClassVar[int]
    RESOURCES_FIELD_NUMBER: _ClassVar[int]
    SAME_RACK_FIELD_NUMBER: _ClassVar[int]
    allow_pending: bool
    constraints: _containers.RepeatedCompositeFieldContainer[_common_pb2.Constraint]
    count: int
    custom_resources: _containers.ScalarMap[str, int]
    driver: str
    gpus: float
    image: str
    inputs: _containers.RepeatedScalarFieldContainer[str]
    key: int
    nodes: int
    pinned: bool
    prefer: _containers.RepeatedCompositeFieldContainer[_common_pb2.Constraint]
    preference_timeout: _duration_pb2.Duration
    preferred_racks: _containers.RepeatedScalarFieldContainer[str]
    resources: _common_pb2.Resources
    same_rack: bool
    def __init__(self, key: _Optional[int] = ..., resources: _Optional[_Union[_common_pb2.Resources, _Mapping]] = ..., count: _Optional[int] = ..., constraints: _Optional[_Iterable[_Union[_common_pb2.Constraint, _Mapping]]] = ..., preferred_racks: _Optional[_Iterable[str]] = ..., preference_timeout: _Optional[_Union[_duration_pb2.Duration, _Mapping]] = ..., pinned: bool = ..., gpus: _Optional[float] = ..., custom_resources: _Optional[_Mapping[str, int]] = ..., inputs: _Optional[_Iterable[str]] = ..., image: _Optional[str] = ..., driver: _Optional[str] = ..., allow_pending: bool = ..., nodes: _Optional[int] = ..., same_rack: bool = ..., prefer: _Optional[_Iterable[_Union[_common_pb2.Constraint, _Mapping]]] = ...) -> None: ...

class FileLocation(_message.Message):
    __slots__ = ["input", "nodes", "racks", "size_bytes"]
    INPUT_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    RACKS_FIELD_NUMBER: _ClassVar[int]
    SIZE_BYTES_FIELD_NUMBER: _ClassVar[int]
    input: str
    nodes: _containers.RepeatedScalarFieldContainer[str]
    racks: _containers.RepeatedScalarFieldContainer[str]
    size_bytes: int
    def __init__(self, input: _Optional[str] = ..., size_bytes: _Optional[int] = ..., nodes: _Optional[_Iterable[str]] = ..., racks: _Optional[_Iterable[str]] = ...) -> None: ...

class Heartbeat(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class InverseOffer(_message.Message):
    __slots__ = ["node", "reason", "rescinded", "task_ids", "time_left"]
    NODE_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    RESCINDED_FIELD_NUMBER: _ClassVar[int]
    TASK_IDS_FIELD_NUMBER: _ClassVar[int]
    TIME_LEFT_FIELD_NUMBER: _ClassVar[int]
    node: str
    reason: InverseOfferReason
    rescinded: bool
    task_ids: _containers.RepeatedScalarFieldContainer[str]
    time_left: _duration_pb2.Duration
    def __init__(self, node: _Optional[str] = ..., task_ids: _Optional[_Iterable[str]] = ..., reason: _Optional[_Union[InverseOfferReason, str]] = ..., time_left: _Optional[_Union[_duration_pb2.Duration, _Mapping]] = ..., rescinded: bool = ...) -> None: ...

class InverseOffers(_message.Message):
    __slots__ = ["offers"]
    OFFERS_FIELD_NUMBER: _ClassVar[int]
    offers: _containers.RepeatedCompositeFieldContainer[InverseOffer]
    def __init__(self, offers: _Optional[_Iterable[_Union[InverseOffer, _Mapping]]] = ...) -> None: ...

class KillTasks(_message.Message):
    __slots__ = ["task_ids"]
    TASK_IDS_FIELD_NUMBER: _ClassVar[int]
    task_ids: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, task_ids: _Optional[_Iterable[str]] = ...) -> None: ...

class LocateFiles(_message.Message):
    __slots__ = ["inputs"]
    INPUTS_FIELD_NUMBER: _ClassVar[int]
    inputs: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, inputs: _Optional[_Iterable[str]] = ...) -> None: ...

class Offer(_message.Message):
    __slots__ = ["attributes", "count", "custom_resources", "demand_key", "gpus", "host", "node", "nodes", "offer_id", "rack", "resources", "ttl"]
    class AttributesEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    class CustomResourcesEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: int
        def __init__(self, key: _Optional[str] = ..., value: _Optional[int] = ...) -> None: ...
    ATTRIBUTES_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    CUSTOM_RESOURCES_FIELD_NUMBER: _ClassVar[int]
    DEMAND_KEY_FIELD_NUMBER: _ClassVar[int]
    GPUS_FIELD_NUMBER: _ClassVar[int]
    HOST_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    OFFER_ID_FIELD_NUMBER: _ClassVar[int]
    RACK_FIELD_NUMBER: _ClassVar[int]
    RESOURCES_FIELD_NUMBER: _ClassVar[int]
    TTL_FIELD_NUMBER: _ClassVar[int]
    attributes: _containers.ScalarMap[str, str]
    count: int
    custom_resources: _containers.ScalarMap[str, int]
    demand_key: int
    gpus: float
    host: str
    node: str
    nodes: _containers.RepeatedScalarFieldContainer[str]
    offer_id: int
    rack: str
    resources: _common_pb2.Resources
    ttl: _duration_pb2.Duration
    def __init__(self, offer_id: _Optional[int] = ..., demand_key: _Optional[int] = ..., resources: _Optional[_Union[_common_pb2.Resources, _Mapping]] = ..., count: _Optional[int] = ..., rack: _Optional[str] = ..., node: _Optional[str] = ..., ttl: _Optional[_Union[_duration_pb2.Duration, _Mapping]] = ..., gpus: _Optional[float] = ..., custom_resources: _Optional[_Mapping[str, int]] = ..., attributes: _Optional[_Mapping[str, str]] = ..., host: _Optional[str] = ..., nodes: _Optional[_Iterable[str]] = ...) -> None: ...

class Offers(_message.Message):
    __slots__ = ["offers"]
    OFFERS_FIELD_NUMBER: _ClassVar[int]
    offers: _containers.RepeatedCompositeFieldContainer[Offer]
    def __init__(self, offers: _Optional[_Iterable[_Union[Offer, _Mapping]]] = ...) -> None: ...

class OffersRescinded(_message.Message):
    __slots__ = ["offer_ids", "reason"]
    OFFER_IDS_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    offer_ids: _containers.RepeatedScalarFieldContainer[int]
    reason: RescindReason
    def __init__(self, offer_ids: _Optional[_Iterable[int]] = ..., reason: _Optional[_Union[RescindReason, str]] = ...) -> None: ...

class OpenSessionRequest(_message.Message):
    __slots__ = ["accept", "acknowledge", "batch", "decline", "heartbeat", "kill", "locate", "reconcile", "send_message", "serial", "set_demand", "set_progress", "subscribe", "tear_down"]
    ACCEPT_FIELD_NUMBER: _ClassVar[int]
    ACKNOWLEDGE_FIELD_NUMBER: _ClassVar[int]
    BATCH_FIELD_NUMBER: _ClassVar[int]
    DECLINE_FIELD_NUMBER: _ClassVar[int]
    HEARTBEAT_FIELD_NUMBER: _ClassVar[int]
    KILL_FIELD_NUMBER: _ClassVar[int]
    LOCATE_FIELD_NUMBER: _ClassVar[int]
    RECONCILE_FIELD_NUMBER: _ClassVar[int]
    SEND_MESSAGE_FIELD_NUMBER: _ClassVar[int]
    SERIAL_FIELD_NUMBER: _ClassVar[int]
    SET_DEMAND_FIELD_NUMBER: _ClassVar[int]
    SET_PROGRESS_FIELD_NUMBER: _ClassVar[int]
    SUBSCRIBE_FIELD_NUMBER: _ClassVar[int]
    TEAR_DOWN_FIELD_NUMBER: _ClassVar[int]
    accept: AcceptOffers
    acknowledge: AcknowledgeUpdates
    batch: RequestBatch
    decline: DeclineOffers
    heartbeat: Heartbeat
    kill: KillTasks
    locate: LocateFiles
    reconcile: ReconcileTasks
    send_message: SendTaskMessage
    serial: int
    set_demand: SetDemand
    set_progress: _job_pb2.JobProgress
    subscribe: Subscribe
    tear_down: TearDown
    def __init__(self, serial: _Optional[int] = ..., subscribe: _Optional[_Union[Subscribe, _Mapping]] = ..., set_demand: _Optional[_Union[SetDemand, _Mapping]] = ..., accept: _Optional[_Union[AcceptOffers, _Mapping]] = ..., decline: _Optional[_Union[DeclineOffers, _Mapping]] = ..., acknowledge: _Optional[_Union[AcknowledgeUpdates, _Mapping]] = ..., kill: _Optional[_Union[KillTasks, _Mapping]] = ..., reconcile: _Optional[_Union[ReconcileTasks, _Mapping]] = ..., send_message: _Optional[_Union[SendTaskMessage, _Mapping]] = ..., tear_down: _Optional[_Union[TearDown, _Mapping]] = ..., heartbeat: _Optional[_Union[Heartbeat, _Mapping]] = ..., batch: _Optional[_Union[RequestBatch, _Mapping]] = ..., locate: _Optional[_Union[LocateFiles, _Mapping]] = ..., set_progress: _Optional[_Union[_job_pb2.JobProgress, _Mapping]] = ...) -> None: ...

class OpenSessionResponse(_message.Message):
    __slots__ = ["batch", "heartbeat", "inverse_offers", "offers", "reply", "rescinded", "subscribed", "updates"]
    BATCH_FIELD_NUMBER: _ClassVar[int]
    HEARTBEAT_FIELD_NUMBER: _ClassVar[int]
    INVERSE_OFFERS_FIELD_NUMBER: _ClassVar[int]
    OFFERS_FIELD_NUMBER: _ClassVar[int]
    REPLY_FIELD_NUMBER: _ClassVar[int]
    RESCINDED_FIELD_NUMBER: _ClassVar[int]
    SUBSCRIBED_FIELD_NUMBER: _ClassVar[int]
    UPDATES_FIELD_NUMBER: _ClassVar[int]
    batch: ResponseBatch
    heartbeat: Heartbeat
    inverse_offers: InverseOffers
    offers: Offers
    reply: SessionReply
    rescinded: OffersRescinded
    subscribed: Subscribed
    updates: TaskUpdates
    def __init__(self, subscribed: _Optional[_Union[Subscribed, _Mapping]] = ..., offers: _Optional[_Union[Offers, _Mapping]] = ..., rescinded: _Optional[_Union[OffersRescinded, _Mapping]] = ..., updates: _Optional[_Union[TaskUpdates, _Mapping]] = ..., reply: _Optional[_Union[SessionReply, _Mapping]] = ..., heartbeat: _Optional[_Union[Heartbeat, _Mapping]] = ..., batch: _Optional[_Union[ResponseBatch, _Mapping]] = ..., inverse_offers: _Optional[_Union[InverseOffers, _Mapping]] = ...) -> None: ...

class ReconcileTasks(_message.Message):
    __slots__ = ["task_ids"]
    TASK_IDS_FIELD_NUMBER: _ClassVar[int]
    task_ids: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, task_ids: _Optional[_Iterable[str]] = ...) -> None: ...

class RequestBatch(_message.Message):
    __slots__ = ["requests"]
    REQUESTS_FIELD_NUMBER: _ClassVar[int]
    requests: _containers.RepeatedCompositeFieldContainer[OpenSessionRequest]
    def __init__(self, requests: _Optional[_Iterable[_Union[OpenSessionRequest, _Mapping]]] = ...) -> None: ...

class ResponseBatch(_message.Message):
    __slots__ = ["responses"]
    RESPONSES_FIELD_NUMBER: _ClassVar[int]
    responses: _containers.RepeatedCompositeFieldContainer[OpenSessionResponse]
    def __init__(self, responses: _Optional[_Iterable[_Union[OpenSessionResponse, _Mapping]]] = ...) -> None: ...

class SendTaskMessage(_message.Message):
    __slots__ = ["line", "task_id"]
    LINE_FIELD_NUMBER: _ClassVar[int]
    TASK_ID_FIELD_NUMBER: _ClassVar[int]
    line: bytes
    task_id: str
    def __init__(self, task_id: _Optional[str] = ..., line: _Optional[bytes] = ...) -> None: ...

class SessionReply(_message.Message):
    __slots__ = ["count", "error", "locations", "serial", "used_slices"]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    LOCATIONS_FIELD_NUMBER: _ClassVar[int]
    SERIAL_FIELD_NUMBER: _ClassVar[int]
    USED_SLICES_FIELD_NUMBER: _ClassVar[int]
    count: int
    error: _http_pb2.ApiError
    locations: _containers.RepeatedCompositeFieldContainer[FileLocation]
    serial: int
    used_slices: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, serial: _Optional[int] = ..., error: _Optional[_Union[_http_pb2.ApiError, _Mapping]] = ..., count: _Optional[int] = ..., locations: _Optional[_Iterable[_Union[FileLocation, _Mapping]]] = ..., used_slices: _Optional[_Iterable[int]] = ...) -> None: ...

class SetDemand(_message.Message):
    __slots__ = ["demands"]
    DEMANDS_FIELD_NUMBER: _ClassVar[int]
    demands: _containers.RepeatedCompositeFieldContainer[Demand]
    def __init__(self, demands: _Optional[_Iterable[_Union[Demand, _Mapping]]] = ...) -> None: ...

class Subscribe(_message.Message):
    __slots__ = ["answer_time", "batches", "display_name", "failover_timeout", "framework_id", "job_id", "pings", "role"]
    ANSWER_TIME_FIELD_NUMBER: _ClassVar[int]
    BATCHES_FIELD_NUMBER: _ClassVar[int]
    DISPLAY_NAME_FIELD_NUMBER: _ClassVar[int]
    FAILOVER_TIMEOUT_FIELD_NUMBER: _ClassVar[int]
    FRAMEWORK_ID_FIELD_NUMBER: _ClassVar[int]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    PINGS_FIELD_NUMBER: _ClassVar[int]
    ROLE_FIELD_NUMBER: _ClassVar[int]
    answer_time: _duration_pb2.Duration
    batches: bool
    display_name: str
    failover_timeout: _duration_pb2.Duration
    framework_id: str
    job_id: str
    pings: bool
    role: str
    def __init__(self, framework_id: _Optional[str] = ..., display_name: _Optional[str] = ..., role: _Optional[str] = ..., failover_timeout: _Optional[_Union[_duration_pb2.Duration, _Mapping]] = ..., batches: bool = ..., pings: bool = ..., job_id: _Optional[str] = ..., answer_time: _Optional[_Union[_duration_pb2.Duration, _Mapping]] = ...) -> None: ...

class Subscribed(_message.Message):
    __slots__ = ["framework_id", "job_id", "resumed"]
    FRAMEWORK_ID_FIELD_NUMBER: _ClassVar[int]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    RESUMED_FIELD_NUMBER: _ClassVar[int]
    framework_id: str
    job_id: str
    resumed: bool
    def __init__(self, framework_id: _Optional[str] = ..., resumed: bool = ..., job_id: _Optional[str] = ...) -> None: ...

class TaskUpdate(_message.Message):
    __slots__ = ["attempt_id", "exit_code", "message", "node", "reason", "resource_ids", "signal", "state", "task_id", "update_id"]
    class ResourceIdsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    ATTEMPT_ID_FIELD_NUMBER: _ClassVar[int]
    EXIT_CODE_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_IDS_FIELD_NUMBER: _ClassVar[int]
    SIGNAL_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    TASK_ID_FIELD_NUMBER: _ClassVar[int]
    UPDATE_ID_FIELD_NUMBER: _ClassVar[int]
    attempt_id: str
    exit_code: int
    message: str
    node: str
    reason: _common_pb2.FailureReason
    resource_ids: _containers.ScalarMap[str, str]
    signal: int
    state: _task_pb2.TaskState
    task_id: str
    update_id: int
    def __init__(self, update_id: _Optional[int] = ..., task_id: _Optional[str] = ..., state: _Optional[_Union[_task_pb2.TaskState, str]] = ..., reason: _Optional[_Union[_common_pb2.FailureReason, str]] = ..., exit_code: _Optional[int] = ..., signal: _Optional[int] = ..., node: _Optional[str] = ..., attempt_id: _Optional[str] = ..., resource_ids: _Optional[_Mapping[str, str]] = ..., message: _Optional[str] = ...) -> None: ...

class TaskUpdates(_message.Message):
    __slots__ = ["updates"]
    UPDATES_FIELD_NUMBER: _ClassVar[int]
    updates: _containers.RepeatedCompositeFieldContainer[TaskUpdate]
    def __init__(self, updates: _Optional[_Iterable[_Union[TaskUpdate, _Mapping]]] = ...) -> None: ...

class TearDown(_message.Message):
    __slots__ = ["state"]
    STATE_FIELD_NUMBER: _ClassVar[int]
    state: _job_pb2.JobState
    def __init__(self, state: _Optional[_Union[_job_pb2.JobState, str]] = ...) -> None: ...

class RescindReason(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class InverseOfferReason(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
