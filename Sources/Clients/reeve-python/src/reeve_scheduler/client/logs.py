"""Joins the chunks of a task's output."""

import logging
from collections.abc import Iterable, Iterator

from .._api.task_service_pb2 import StreamLogsResponse

log = logging.getLogger("reeve")


class LogReader:
    """Drops the bytes that a repeated call sends again."""

    def __init__(self, task: str) -> None:
        self._task = task
        self._offsets: dict[tuple[str, int], int] = {}

    @property
    def has_begun(self) -> bool:
        """Whether any output has arrived."""
        return bool(self._offsets)

    def new_bytes(self, chunk: StreamLogsResponse) -> bytes:
        """Returns the part of the chunk that is new. Logs a warning if output is missing."""
        if chunk.warning:
            log.warning("output is incomplete task=%s reason=%r", self._task, chunk.warning)
        if not chunk.data:
            return b""
        key = (chunk.attempt_id, chunk.stream)
        known = self._offsets.get(key, chunk.offset)
        if chunk.offset > known:
            log.warning("node discarded output task=%s bytes=%d", self._task, chunk.offset - known)
        self._offsets[key] = max(known, chunk.offset + len(chunk.data))
        return chunk.data[max(0, known - chunk.offset) :]

    def lines(self, chunks: Iterable[StreamLogsResponse]) -> Iterator[str]:
        """Yields whole lines without their newline. Lines of different streams and attempts aren't mixed."""
        partial: dict[tuple[str, int], bytearray] = {}
        for chunk in chunks:
            data = self.new_bytes(chunk)
            rest = partial.setdefault((chunk.attempt_id, chunk.stream), bytearray())
            rest += data
            if b"\n" in data:
                *lines, rest[:] = rest.split(b"\n")
                yield from (line.decode(errors="replace") for line in lines)
        yield from (rest.decode(errors="replace") for rest in partial.values() if rest)
