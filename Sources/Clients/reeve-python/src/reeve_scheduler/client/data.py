"""The directories that nodes share, as in `reeve data`."""

import enum
from dataclasses import dataclass

from .._api import node_service_pb2
from .status import decode_word


class DataState(enum.StrEnum):
    """The state of shared files. It equals its text. Tasks can read them unless they are unavailable or damaged."""

    READY = "ready"
    HASHING = "hashing"
    SCANNING = "scanning"
    UNAVAILABLE = "unavailable"
    DAMAGED = "damaged"
    UNKNOWN = "unknown"


@dataclass(frozen=True, slots=True)
class DataSet:
    """A directory that nodes share under one name."""

    name: str
    state: DataState
    nodes: int
    size: int
    """The bytes of one copy of each file."""
    files: int
    copies: float
    """The average number of nodes that have a file."""
    conflicts: int
    """The number of paths whose copies differ."""


@dataclass(frozen=True, slots=True)
class DataCopy:
    """The part of a shared directory that one node has. The size is in bytes."""

    node: str
    rack: str
    state: DataState
    size: int
    files: int
    conflicts: int
    """The number of files that differ from the version on most nodes. Without a path: 0."""
    problem: str


def decode_data_set(share: node_service_pb2.DataSet) -> DataSet:
    """Converts a message of the API."""
    state = decode_word(node_service_pb2.DataState, DataState, share.state)
    return DataSet(
        share.name, state, share.node_count, share.size_bytes, share.file_count, share.copies, share.conflict_count
    )


def decode_data_copy(copy: node_service_pb2.DataCopy) -> DataCopy:
    """Converts a message of the API."""
    state = decode_word(node_service_pb2.DataState, DataState, copy.state)
    return DataCopy(copy.node, copy.rack, state, copy.size_bytes, copy.file_count, copy.conflict_count, copy.problem)
