from reeve_scheduler._internal import job_pb2 as _job_pb2
from reeve_scheduler._internal import task_pb2 as _task_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class AttemptColumns(_message.Message):
    __slots__ = ["attempts", "tasks"]
    ATTEMPTS_FIELD_NUMBER: _ClassVar[int]
    TASKS_FIELD_NUMBER: _ClassVar[int]
    attempts: _containers.RepeatedScalarFieldContainer[int]
    tasks: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, attempts: _Optional[_Iterable[int]] = ..., tasks: _Optional[_Iterable[int]] = ...) -> None: ...

class CheckpointStatus(_message.Message):
    __slots__ = ["bytes", "problem", "resumed_from_micros", "saved_micros"]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    RESUMED_FROM_MICROS_FIELD_NUMBER: _ClassVar[int]
    SAVED_MICROS_FIELD_NUMBER: _ClassVar[int]
    bytes: int
    problem: str
    resumed_from_micros: int
    saved_micros: int
    def __init__(self, saved_micros: _Optional[int] = ..., bytes: _Optional[int] = ..., resumed_from_micros: _Optional[int] = ..., problem: _Optional[str] = ...) -> None: ...

class DataColumns(_message.Message):
    __slots__ = ["checksums", "names", "origins", "sizes"]
    CHECKSUMS_FIELD_NUMBER: _ClassVar[int]
    NAMES_FIELD_NUMBER: _ClassVar[int]
    ORIGINS_FIELD_NUMBER: _ClassVar[int]
    SIZES_FIELD_NUMBER: _ClassVar[int]
    checksums: bytes
    names: _job_pb2.PackedStrings
    origins: _containers.RepeatedScalarFieldContainer[int]
    sizes: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, names: _Optional[_Union[_job_pb2.PackedStrings, _Mapping]] = ..., sizes: _Optional[_Iterable[int]] = ..., checksums: _Optional[bytes] = ..., origins: _Optional[_Iterable[int]] = ...) -> None: ...

class DataExchange(_message.Message):
    __slots__ = ["holders", "last_answered", "located", "queries", "sought"]
    HOLDERS_FIELD_NUMBER: _ClassVar[int]
    LAST_ANSWERED_FIELD_NUMBER: _ClassVar[int]
    LOCATED_FIELD_NUMBER: _ClassVar[int]
    QUERIES_FIELD_NUMBER: _ClassVar[int]
    SOUGHT_FIELD_NUMBER: _ClassVar[int]
    holders: InputHolderColumns
    last_answered: int
    located: LocationColumns
    queries: InputQueryColumns
    sought: _job_pb2.PackedStrings
    def __init__(self, sought: _Optional[_Union[_job_pb2.PackedStrings, _Mapping]] = ..., located: _Optional[_Union[LocationColumns, _Mapping]] = ..., queries: _Optional[_Union[InputQueryColumns, _Mapping]] = ..., holders: _Optional[_Union[InputHolderColumns, _Mapping]] = ..., last_answered: _Optional[int] = ...) -> None: ...

class DataFigures(_message.Message):
    __slots__ = ["bytes", "cached_bytes", "fetched_bytes", "files", "local_bytes", "served_bytes"]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    CACHED_BYTES_FIELD_NUMBER: _ClassVar[int]
    FETCHED_BYTES_FIELD_NUMBER: _ClassVar[int]
    FILES_FIELD_NUMBER: _ClassVar[int]
    LOCAL_BYTES_FIELD_NUMBER: _ClassVar[int]
    SERVED_BYTES_FIELD_NUMBER: _ClassVar[int]
    bytes: int
    cached_bytes: int
    fetched_bytes: int
    files: int
    local_bytes: int
    served_bytes: int
    def __init__(self, files: _Optional[int] = ..., bytes: _Optional[int] = ..., cached_bytes: _Optional[int] = ..., local_bytes: _Optional[int] = ..., fetched_bytes: _Optional[int] = ..., served_bytes: _Optional[int] = ...) -> None: ...

class EndColumns(_message.Message):
    __slots__ = ["attempts", "cpu_micros", "details", "earlier", "ended_micros", "epochs", "memory_peak", "memory_steps", "nodes", "placements", "preemptors", "read_bytes", "reasons", "started_micros", "statuses", "tasks", "write_bytes"]
    ATTEMPTS_FIELD_NUMBER: _ClassVar[int]
    CPU_MICROS_FIELD_NUMBER: _ClassVar[int]
    DETAILS_FIELD_NUMBER: _ClassVar[int]
    EARLIER_FIELD_NUMBER: _ClassVar[int]
    ENDED_MICROS_FIELD_NUMBER: _ClassVar[int]
    EPOCHS_FIELD_NUMBER: _ClassVar[int]
    MEMORY_PEAK_FIELD_NUMBER: _ClassVar[int]
    MEMORY_STEPS_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    PLACEMENTS_FIELD_NUMBER: _ClassVar[int]
    PREEMPTORS_FIELD_NUMBER: _ClassVar[int]
    READ_BYTES_FIELD_NUMBER: _ClassVar[int]
    REASONS_FIELD_NUMBER: _ClassVar[int]
    STARTED_MICROS_FIELD_NUMBER: _ClassVar[int]
    STATUSES_FIELD_NUMBER: _ClassVar[int]
    TASKS_FIELD_NUMBER: _ClassVar[int]
    WRITE_BYTES_FIELD_NUMBER: _ClassVar[int]
    attempts: _containers.RepeatedScalarFieldContainer[int]
    cpu_micros: _containers.RepeatedScalarFieldContainer[int]
    details: _containers.RepeatedCompositeFieldContainer[EndDetail]
    earlier: _containers.RepeatedScalarFieldContainer[int]
    ended_micros: _containers.RepeatedScalarFieldContainer[int]
    epochs: _containers.RepeatedScalarFieldContainer[int]
    memory_peak: _containers.RepeatedScalarFieldContainer[int]
    memory_steps: _containers.RepeatedScalarFieldContainer[int]
    nodes: _containers.RepeatedScalarFieldContainer[int]
    placements: PlacementColumns
    preemptors: _containers.RepeatedScalarFieldContainer[int]
    read_bytes: _containers.RepeatedScalarFieldContainer[int]
    reasons: _containers.RepeatedScalarFieldContainer[int]
    started_micros: _containers.RepeatedScalarFieldContainer[int]
    statuses: _containers.RepeatedScalarFieldContainer[int]
    tasks: _containers.RepeatedScalarFieldContainer[int]
    write_bytes: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, attempts: _Optional[_Iterable[int]] = ..., tasks: _Optional[_Iterable[int]] = ..., nodes: _Optional[_Iterable[int]] = ..., reasons: _Optional[_Iterable[int]] = ..., statuses: _Optional[_Iterable[int]] = ..., started_micros: _Optional[_Iterable[int]] = ..., ended_micros: _Optional[_Iterable[int]] = ..., cpu_micros: _Optional[_Iterable[int]] = ..., memory_peak: _Optional[_Iterable[int]] = ..., read_bytes: _Optional[_Iterable[int]] = ..., write_bytes: _Optional[_Iterable[int]] = ..., details: _Optional[_Iterable[_Union[EndDetail, _Mapping]]] = ..., earlier: _Optional[_Iterable[int]] = ..., preemptors: _Optional[_Iterable[int]] = ..., memory_steps: _Optional[_Iterable[int]] = ..., epochs: _Optional[_Iterable[int]] = ..., placements: _Optional[_Union[PlacementColumns, _Mapping]] = ...) -> None: ...

class EndDetail(_message.Message):
    __slots__ = ["image", "locality", "message", "outputs", "past", "place", "stderr_tail", "stdout_tail"]
    IMAGE_FIELD_NUMBER: _ClassVar[int]
    LOCALITY_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    OUTPUTS_FIELD_NUMBER: _ClassVar[int]
    PAST_FIELD_NUMBER: _ClassVar[int]
    PLACE_FIELD_NUMBER: _ClassVar[int]
    STDERR_TAIL_FIELD_NUMBER: _ClassVar[int]
    STDOUT_TAIL_FIELD_NUMBER: _ClassVar[int]
    image: ImageUse
    locality: LocalityCounts
    message: str
    outputs: _containers.RepeatedCompositeFieldContainer[_job_pb2.Variable]
    past: _containers.RepeatedCompositeFieldContainer[PastAttempt]
    place: int
    stderr_tail: bytes
    stdout_tail: bytes
    def __init__(self, place: _Optional[int] = ..., message: _Optional[str] = ..., stdout_tail: _Optional[bytes] = ..., stderr_tail: _Optional[bytes] = ..., past: _Optional[_Iterable[_Union[PastAttempt, _Mapping]]] = ..., outputs: _Optional[_Iterable[_Union[_job_pb2.Variable, _Mapping]]] = ..., image: _Optional[_Union[ImageUse, _Mapping]] = ..., locality: _Optional[_Union[LocalityCounts, _Mapping]] = ...) -> None: ...

class EpochRange(_message.Message):
    __slots__ = ["first", "last"]
    FIRST_FIELD_NUMBER: _ClassVar[int]
    LAST_FIELD_NUMBER: _ClassVar[int]
    first: int
    last: int
    def __init__(self, first: _Optional[int] = ..., last: _Optional[int] = ...) -> None: ...

class ImageUse(_message.Message):
    __slots__ = ["digest", "driver"]
    DIGEST_FIELD_NUMBER: _ClassVar[int]
    DRIVER_FIELD_NUMBER: _ClassVar[int]
    digest: str
    driver: str
    def __init__(self, driver: _Optional[str] = ..., digest: _Optional[str] = ...) -> None: ...

class InputHolderColumns(_message.Message):
    __slots__ = ["bytes", "nodes", "queries"]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    QUERIES_FIELD_NUMBER: _ClassVar[int]
    bytes: _containers.RepeatedScalarFieldContainer[int]
    nodes: _containers.RepeatedScalarFieldContainer[int]
    queries: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, queries: _Optional[_Iterable[int]] = ..., nodes: _Optional[_Iterable[int]] = ..., bytes: _Optional[_Iterable[int]] = ...) -> None: ...

class InputQueryColumns(_message.Message):
    __slots__ = ["ends", "files", "ids", "images"]
    ENDS_FIELD_NUMBER: _ClassVar[int]
    FILES_FIELD_NUMBER: _ClassVar[int]
    IDS_FIELD_NUMBER: _ClassVar[int]
    IMAGES_FIELD_NUMBER: _ClassVar[int]
    ends: _containers.RepeatedScalarFieldContainer[int]
    files: _job_pb2.PackedStrings
    ids: _containers.RepeatedScalarFieldContainer[int]
    images: _job_pb2.PackedStrings
    def __init__(self, ids: _Optional[_Iterable[int]] = ..., ends: _Optional[_Iterable[int]] = ..., files: _Optional[_Union[_job_pb2.PackedStrings, _Mapping]] = ..., images: _Optional[_Union[_job_pb2.PackedStrings, _Mapping]] = ...) -> None: ...

class KillColumns(_message.Message):
    __slots__ = ["attempts", "reasons"]
    ATTEMPTS_FIELD_NUMBER: _ClassVar[int]
    REASONS_FIELD_NUMBER: _ClassVar[int]
    attempts: _containers.RepeatedScalarFieldContainer[int]
    reasons: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, attempts: _Optional[_Iterable[int]] = ..., reasons: _Optional[_Iterable[int]] = ...) -> None: ...

class LaunchColumns(_message.Message):
    __slots__ = ["arguments", "attempts", "indices", "names", "new_templates", "outputs", "priorities", "tasks", "templates", "values"]
    ARGUMENTS_FIELD_NUMBER: _ClassVar[int]
    ATTEMPTS_FIELD_NUMBER: _ClassVar[int]
    INDICES_FIELD_NUMBER: _ClassVar[int]
    NAMES_FIELD_NUMBER: _ClassVar[int]
    NEW_TEMPLATES_FIELD_NUMBER: _ClassVar[int]
    OUTPUTS_FIELD_NUMBER: _ClassVar[int]
    PRIORITIES_FIELD_NUMBER: _ClassVar[int]
    TASKS_FIELD_NUMBER: _ClassVar[int]
    TEMPLATES_FIELD_NUMBER: _ClassVar[int]
    VALUES_FIELD_NUMBER: _ClassVar[int]
    arguments: _job_pb2.PackedLists
    attempts: _containers.RepeatedScalarFieldContainer[int]
    indices: _containers.RepeatedScalarFieldContainer[int]
    names: _job_pb2.PackedStrings
    new_templates: _containers.RepeatedCompositeFieldContainer[NumberedTemplate]
    outputs: _containers.RepeatedCompositeFieldContainer[LaunchOutputs]
    priorities: _containers.RepeatedScalarFieldContainer[int]
    tasks: _containers.RepeatedScalarFieldContainer[int]
    templates: _containers.RepeatedScalarFieldContainer[int]
    values: _job_pb2.PackedStrings
    def __init__(self, attempts: _Optional[_Iterable[int]] = ..., tasks: _Optional[_Iterable[int]] = ..., templates: _Optional[_Iterable[int]] = ..., names: _Optional[_Union[_job_pb2.PackedStrings, _Mapping]] = ..., arguments: _Optional[_Union[_job_pb2.PackedLists, _Mapping]] = ..., new_templates: _Optional[_Iterable[_Union[NumberedTemplate, _Mapping]]] = ..., indices: _Optional[_Iterable[int]] = ..., values: _Optional[_Union[_job_pb2.PackedStrings, _Mapping]] = ..., priorities: _Optional[_Iterable[int]] = ..., outputs: _Optional[_Iterable[_Union[LaunchOutputs, _Mapping]]] = ...) -> None: ...

class LaunchOutputs(_message.Message):
    __slots__ = ["more", "place", "values"]
    MORE_FIELD_NUMBER: _ClassVar[int]
    PLACE_FIELD_NUMBER: _ClassVar[int]
    VALUES_FIELD_NUMBER: _ClassVar[int]
    more: int
    place: int
    values: _containers.RepeatedCompositeFieldContainer[ReferredOutput]
    def __init__(self, place: _Optional[int] = ..., values: _Optional[_Iterable[_Union[ReferredOutput, _Mapping]]] = ..., more: _Optional[int] = ...) -> None: ...

class LiveUse(_message.Message):
    __slots__ = ["checkpoint", "cpu_millis", "memory", "processes", "progress"]
    CHECKPOINT_FIELD_NUMBER: _ClassVar[int]
    CPU_MILLIS_FIELD_NUMBER: _ClassVar[int]
    MEMORY_FIELD_NUMBER: _ClassVar[int]
    PROCESSES_FIELD_NUMBER: _ClassVar[int]
    PROGRESS_FIELD_NUMBER: _ClassVar[int]
    checkpoint: CheckpointStatus
    cpu_millis: _containers.RepeatedScalarFieldContainer[int]
    memory: _containers.RepeatedScalarFieldContainer[int]
    processes: int
    progress: _task_pb2.TaskProgress
    def __init__(self, cpu_millis: _Optional[_Iterable[int]] = ..., memory: _Optional[_Iterable[int]] = ..., processes: _Optional[int] = ..., checkpoint: _Optional[_Union[CheckpointStatus, _Mapping]] = ..., progress: _Optional[_Union[_task_pb2.TaskProgress, _Mapping]] = ...) -> None: ...

class LocalityCounts(_message.Message):
    __slots__ = ["node_local", "rack_local", "remote", "remote_bytes"]
    NODE_LOCAL_FIELD_NUMBER: _ClassVar[int]
    RACK_LOCAL_FIELD_NUMBER: _ClassVar[int]
    REMOTE_BYTES_FIELD_NUMBER: _ClassVar[int]
    REMOTE_FIELD_NUMBER: _ClassVar[int]
    node_local: int
    rack_local: int
    remote: int
    remote_bytes: int
    def __init__(self, node_local: _Optional[int] = ..., rack_local: _Optional[int] = ..., remote: _Optional[int] = ..., remote_bytes: _Optional[int] = ...) -> None: ...

class LocationColumns(_message.Message):
    __slots__ = ["addresses", "items", "remote"]
    ADDRESSES_FIELD_NUMBER: _ClassVar[int]
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    REMOTE_FIELD_NUMBER: _ClassVar[int]
    addresses: _job_pb2.PackedLists
    items: DataColumns
    remote: _containers.RepeatedScalarFieldContainer[bool]
    def __init__(self, items: _Optional[_Union[DataColumns, _Mapping]] = ..., addresses: _Optional[_Union[_job_pb2.PackedLists, _Mapping]] = ..., remote: _Optional[_Iterable[bool]] = ...) -> None: ...

class LostColumns(_message.Message):
    __slots__ = ["attempts", "nodes", "tasks"]
    ATTEMPTS_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    TASKS_FIELD_NUMBER: _ClassVar[int]
    attempts: _containers.RepeatedScalarFieldContainer[int]
    nodes: _containers.RepeatedScalarFieldContainer[int]
    tasks: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, attempts: _Optional[_Iterable[int]] = ..., tasks: _Optional[_Iterable[int]] = ..., nodes: _Optional[_Iterable[int]] = ...) -> None: ...

class MessageColumns(_message.Message):
    __slots__ = ["attempts", "lines"]
    ATTEMPTS_FIELD_NUMBER: _ClassVar[int]
    LINES_FIELD_NUMBER: _ClassVar[int]
    attempts: _containers.RepeatedScalarFieldContainer[int]
    lines: _containers.RepeatedScalarFieldContainer[bytes]
    def __init__(self, attempts: _Optional[_Iterable[int]] = ..., lines: _Optional[_Iterable[bytes]] = ...) -> None: ...

class NodeUse(_message.Message):
    __slots__ = ["cpu_millis", "cpu_pressure", "disk_free", "io_pressure", "load", "memory", "memory_pressure", "received", "sent"]
    CPU_MILLIS_FIELD_NUMBER: _ClassVar[int]
    CPU_PRESSURE_FIELD_NUMBER: _ClassVar[int]
    DISK_FREE_FIELD_NUMBER: _ClassVar[int]
    IO_PRESSURE_FIELD_NUMBER: _ClassVar[int]
    LOAD_FIELD_NUMBER: _ClassVar[int]
    MEMORY_FIELD_NUMBER: _ClassVar[int]
    MEMORY_PRESSURE_FIELD_NUMBER: _ClassVar[int]
    RECEIVED_FIELD_NUMBER: _ClassVar[int]
    SENT_FIELD_NUMBER: _ClassVar[int]
    cpu_millis: int
    cpu_pressure: int
    disk_free: int
    io_pressure: int
    load: int
    memory: int
    memory_pressure: int
    received: int
    sent: int
    def __init__(self, cpu_millis: _Optional[int] = ..., memory: _Optional[int] = ..., disk_free: _Optional[int] = ..., load: _Optional[int] = ..., cpu_pressure: _Optional[int] = ..., memory_pressure: _Optional[int] = ..., io_pressure: _Optional[int] = ..., received: _Optional[int] = ..., sent: _Optional[int] = ...) -> None: ...

class NodeWrites(_message.Message):
    __slots__ = ["lost", "unsynced"]
    LOST_FIELD_NUMBER: _ClassVar[int]
    UNSYNCED_FIELD_NUMBER: _ClassVar[int]
    lost: EpochRange
    unsynced: EpochRange
    def __init__(self, unsynced: _Optional[_Union[EpochRange, _Mapping]] = ..., lost: _Optional[_Union[EpochRange, _Mapping]] = ...) -> None: ...

class NumberedTemplate(_message.Message):
    __slots__ = ["job", "number", "role", "template", "user"]
    JOB_FIELD_NUMBER: _ClassVar[int]
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    ROLE_FIELD_NUMBER: _ClassVar[int]
    TEMPLATE_FIELD_NUMBER: _ClassVar[int]
    USER_FIELD_NUMBER: _ClassVar[int]
    job: str
    number: int
    role: int
    template: _job_pb2.TaskTemplate
    user: str
    def __init__(self, number: _Optional[int] = ..., job: _Optional[str] = ..., template: _Optional[_Union[_job_pb2.TaskTemplate, _Mapping]] = ..., role: _Optional[int] = ..., user: _Optional[str] = ...) -> None: ...

class PastAttempt(_message.Message):
    __slots__ = ["attempt", "cause", "choices", "ended_micros", "image", "lead_millis", "node", "rack", "reason", "started_micros", "status"]
    ATTEMPT_FIELD_NUMBER: _ClassVar[int]
    CAUSE_FIELD_NUMBER: _ClassVar[int]
    CHOICES_FIELD_NUMBER: _ClassVar[int]
    ENDED_MICROS_FIELD_NUMBER: _ClassVar[int]
    IMAGE_FIELD_NUMBER: _ClassVar[int]
    LEAD_MILLIS_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    RACK_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    STARTED_MICROS_FIELD_NUMBER: _ClassVar[int]
    STATUS_FIELD_NUMBER: _ClassVar[int]
    attempt: int
    cause: int
    choices: int
    ended_micros: int
    image: ImageUse
    lead_millis: int
    node: int
    rack: int
    reason: int
    started_micros: int
    status: int
    def __init__(self, attempt: _Optional[int] = ..., node: _Optional[int] = ..., rack: _Optional[int] = ..., cause: _Optional[int] = ..., choices: _Optional[int] = ..., lead_millis: _Optional[int] = ..., started_micros: _Optional[int] = ..., ended_micros: _Optional[int] = ..., reason: _Optional[int] = ..., status: _Optional[int] = ..., image: _Optional[_Union[ImageUse, _Mapping]] = ...) -> None: ...

class PlacementColumns(_message.Message):
    __slots__ = ["causes", "choices", "lead_millis"]
    CAUSES_FIELD_NUMBER: _ClassVar[int]
    CHOICES_FIELD_NUMBER: _ClassVar[int]
    LEAD_MILLIS_FIELD_NUMBER: _ClassVar[int]
    causes: bytes
    choices: _containers.RepeatedScalarFieldContainer[int]
    lead_millis: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, causes: _Optional[bytes] = ..., choices: _Optional[_Iterable[int]] = ..., lead_millis: _Optional[_Iterable[int]] = ...) -> None: ...

class ReferredOutput(_message.Message):
    __slots__ = ["name", "problem", "value"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    name: str
    problem: str
    value: str
    def __init__(self, name: _Optional[str] = ..., value: _Optional[str] = ..., problem: _Optional[str] = ...) -> None: ...

class StartColumns(_message.Message):
    __slots__ = ["attempts", "nodes", "placements", "started_micros", "tasks"]
    ATTEMPTS_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    PLACEMENTS_FIELD_NUMBER: _ClassVar[int]
    STARTED_MICROS_FIELD_NUMBER: _ClassVar[int]
    TASKS_FIELD_NUMBER: _ClassVar[int]
    attempts: _containers.RepeatedScalarFieldContainer[int]
    nodes: _containers.RepeatedScalarFieldContainer[int]
    placements: PlacementColumns
    started_micros: _containers.RepeatedScalarFieldContainer[int]
    tasks: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, attempts: _Optional[_Iterable[int]] = ..., tasks: _Optional[_Iterable[int]] = ..., nodes: _Optional[_Iterable[int]] = ..., started_micros: _Optional[_Iterable[int]] = ..., placements: _Optional[_Union[PlacementColumns, _Mapping]] = ...) -> None: ...
