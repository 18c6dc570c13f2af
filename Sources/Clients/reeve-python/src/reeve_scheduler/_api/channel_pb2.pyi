from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor
MESSAGE_EVENT_ENDED: MessageEvent
MESSAGE_EVENT_FAILED: MessageEvent
MESSAGE_EVENT_NEW_LEADER: MessageEvent
MESSAGE_EVENT_NODE_DRAINED: MessageEvent
MESSAGE_EVENT_NODE_LOST: MessageEvent
MESSAGE_EVENT_NODE_UNHEALTHY: MessageEvent
MESSAGE_EVENT_STARTED: MessageEvent
MESSAGE_EVENT_TEST: MessageEvent
MESSAGE_EVENT_UNSPECIFIED: MessageEvent
MESSAGE_STATE_FAILED: MessageState
MESSAGE_STATE_PENDING: MessageState
MESSAGE_STATE_SENT: MessageState
MESSAGE_STATE_UNSPECIFIED: MessageState

class Channel(_message.Message):
    __slots__ = ["mail_domains", "name", "page_url", "rate_limit", "recipients", "sender", "subscriptions"]
    MAIL_DOMAINS_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    PAGE_URL_FIELD_NUMBER: _ClassVar[int]
    RATE_LIMIT_FIELD_NUMBER: _ClassVar[int]
    RECIPIENTS_FIELD_NUMBER: _ClassVar[int]
    SENDER_FIELD_NUMBER: _ClassVar[int]
    SUBSCRIPTIONS_FIELD_NUMBER: _ClassVar[int]
    mail_domains: _containers.RepeatedScalarFieldContainer[str]
    name: str
    page_url: str
    rate_limit: int
    recipients: _containers.RepeatedScalarFieldContainer[str]
    sender: str
    subscriptions: _containers.RepeatedScalarFieldContainer[MessageEvent]
    def __init__(self, name: _Optional[str] = ..., mail_domains: _Optional[_Iterable[str]] = ..., sender: _Optional[str] = ..., subscriptions: _Optional[_Iterable[_Union[MessageEvent, str]]] = ..., recipients: _Optional[_Iterable[str]] = ..., rate_limit: _Optional[int] = ..., page_url: _Optional[str] = ...) -> None: ...

class ChannelMessage(_message.Message):
    __slots__ = ["channel", "create_time", "event", "job_number", "message_id", "problem", "recipients", "state", "subject", "try_count", "user"]
    CHANNEL_FIELD_NUMBER: _ClassVar[int]
    CREATE_TIME_FIELD_NUMBER: _ClassVar[int]
    EVENT_FIELD_NUMBER: _ClassVar[int]
    JOB_NUMBER_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_ID_FIELD_NUMBER: _ClassVar[int]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    RECIPIENTS_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    TRY_COUNT_FIELD_NUMBER: _ClassVar[int]
    USER_FIELD_NUMBER: _ClassVar[int]
    channel: str
    create_time: _timestamp_pb2.Timestamp
    event: MessageEvent
    job_number: int
    message_id: int
    problem: str
    recipients: _containers.RepeatedScalarFieldContainer[str]
    state: MessageState
    subject: str
    try_count: int
    user: str
    def __init__(self, message_id: _Optional[int] = ..., create_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., event: _Optional[_Union[MessageEvent, str]] = ..., channel: _Optional[str] = ..., recipients: _Optional[_Iterable[str]] = ..., user: _Optional[str] = ..., job_number: _Optional[int] = ..., subject: _Optional[str] = ..., state: _Optional[_Union[MessageState, str]] = ..., try_count: _Optional[int] = ..., problem: _Optional[str] = ...) -> None: ...

class DeleteChannelRequest(_message.Message):
    __slots__ = ["name"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    name: str
    def __init__(self, name: _Optional[str] = ...) -> None: ...

class DeleteChannelResponse(_message.Message):
    __slots__ = ["pending_count"]
    PENDING_COUNT_FIELD_NUMBER: _ClassVar[int]
    pending_count: int
    def __init__(self, pending_count: _Optional[int] = ...) -> None: ...

class ListChannelsRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class ListChannelsResponse(_message.Message):
    __slots__ = ["channels"]
    CHANNELS_FIELD_NUMBER: _ClassVar[int]
    channels: _containers.RepeatedCompositeFieldContainer[Channel]
    def __init__(self, channels: _Optional[_Iterable[_Union[Channel, _Mapping]]] = ...) -> None: ...

class ListMessagesRequest(_message.Message):
    __slots__ = ["job_id", "message_id"]
    JOB_ID_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_ID_FIELD_NUMBER: _ClassVar[int]
    job_id: str
    message_id: int
    def __init__(self, job_id: _Optional[str] = ..., message_id: _Optional[int] = ...) -> None: ...

class ListMessagesResponse(_message.Message):
    __slots__ = ["messages"]
    MESSAGES_FIELD_NUMBER: _ClassVar[int]
    messages: _containers.RepeatedCompositeFieldContainer[ChannelMessage]
    def __init__(self, messages: _Optional[_Iterable[_Union[ChannelMessage, _Mapping]]] = ...) -> None: ...

class NotifySpec(_message.Message):
    __slots__ = ["best_effort", "channel", "events", "recipients"]
    BEST_EFFORT_FIELD_NUMBER: _ClassVar[int]
    CHANNEL_FIELD_NUMBER: _ClassVar[int]
    EVENTS_FIELD_NUMBER: _ClassVar[int]
    RECIPIENTS_FIELD_NUMBER: _ClassVar[int]
    best_effort: bool
    channel: str
    events: _containers.RepeatedScalarFieldContainer[MessageEvent]
    recipients: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, events: _Optional[_Iterable[_Union[MessageEvent, str]]] = ..., channel: _Optional[str] = ..., recipients: _Optional[_Iterable[str]] = ..., best_effort: bool = ...) -> None: ...

class SetChannelRequest(_message.Message):
    __slots__ = ["mail_domains", "name", "page_url", "rate_limit", "recipients", "reset_fields", "sender", "subscriptions", "webhook_url"]
    MAIL_DOMAINS_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    PAGE_URL_FIELD_NUMBER: _ClassVar[int]
    RATE_LIMIT_FIELD_NUMBER: _ClassVar[int]
    RECIPIENTS_FIELD_NUMBER: _ClassVar[int]
    RESET_FIELDS_FIELD_NUMBER: _ClassVar[int]
    SENDER_FIELD_NUMBER: _ClassVar[int]
    SUBSCRIPTIONS_FIELD_NUMBER: _ClassVar[int]
    WEBHOOK_URL_FIELD_NUMBER: _ClassVar[int]
    mail_domains: _containers.RepeatedScalarFieldContainer[str]
    name: str
    page_url: str
    rate_limit: int
    recipients: _containers.RepeatedScalarFieldContainer[str]
    reset_fields: _containers.RepeatedScalarFieldContainer[str]
    sender: str
    subscriptions: _containers.RepeatedScalarFieldContainer[MessageEvent]
    webhook_url: str
    def __init__(self, name: _Optional[str] = ..., mail_domains: _Optional[_Iterable[str]] = ..., sender: _Optional[str] = ..., subscriptions: _Optional[_Iterable[_Union[MessageEvent, str]]] = ..., recipients: _Optional[_Iterable[str]] = ..., rate_limit: _Optional[int] = ..., page_url: _Optional[str] = ..., webhook_url: _Optional[str] = ..., reset_fields: _Optional[_Iterable[str]] = ...) -> None: ...

class TestChannelRequest(_message.Message):
    __slots__ = ["name", "recipients"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    RECIPIENTS_FIELD_NUMBER: _ClassVar[int]
    name: str
    recipients: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, name: _Optional[str] = ..., recipients: _Optional[_Iterable[str]] = ...) -> None: ...

class TestChannelResponse(_message.Message):
    __slots__ = ["message_id"]
    MESSAGE_ID_FIELD_NUMBER: _ClassVar[int]
    message_id: int
    def __init__(self, message_id: _Optional[int] = ...) -> None: ...

class MessageEvent(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class MessageState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
