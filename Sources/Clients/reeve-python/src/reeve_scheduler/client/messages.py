"""Channels and their messages, as in `reeve channels`."""

import enum
from collections.abc import Sequence
from dataclasses import dataclass

from .._api import channel_pb2
from .status import decode_word, encode_words


class MessageState(enum.StrEnum):
    """The state of a delivery. It equals its text."""

    PENDING = "pending"
    SENT = "sent"
    FAILED = "failed"
    UNKNOWN = "unknown"


@dataclass(frozen=True, slots=True)
class Message:
    """A mail or a call of a webhook."""

    id: int
    channel: str
    recipients: tuple[str, ...]
    subject: str
    state: MessageState
    problem: str
    """The reason why the last try failed, or why there was none."""


def decode_message(row: channel_pb2.ChannelMessage) -> Message:
    """Converts a message of the API."""
    state = decode_word(channel_pb2.MessageState, MessageState, row.state)
    return Message(row.message_id, row.channel, tuple(row.recipients), row.subject, state, row.problem)


def split_words(words: str | Sequence[str] | None) -> Sequence[str]:
    """Accepts a list, or a comma-separated text."""
    return words.split(",") if words and isinstance(words, str) else words or ()


def encode_notify(
    events: str | Sequence[str] | None, channel: str | None, to: str | Sequence[str] | None
) -> channel_pb2.NotifySpec | None:
    """Converts the settings `notify`, `notify_channel` and `notify_to`."""
    if not (events or channel or to):
        return None
    numbers = encode_words(channel_pb2.MessageEvent, split_words(events), "notify")
    return channel_pb2.NotifySpec(events=numbers, channel=channel, recipients=split_words(to))
