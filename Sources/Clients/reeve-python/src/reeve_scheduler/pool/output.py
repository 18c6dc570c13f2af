"""Copies the output of `print` and `logging` in a worker."""

import codecs
import io
import logging
import os
from collections.abc import Callable
from typing import Any, TextIO

from . import frames


def copying_stream(descriptor: int, forward: Callable[[frames.Output], None]) -> TextIO:
    """Returns a replacement for `sys.stdout` or `sys.stderr` that also passes each line to `forward`."""
    buffer = io.BufferedWriter(_CopyingFile(descriptor, forward))
    return io.TextIOWrapper(buffer, "utf-8", "backslashreplace", line_buffering=True)


class _CopyingFile(io.FileIO):
    def __init__(self, descriptor: int, forward: Callable[[frames.Output], None]) -> None:
        super().__init__(descriptor, "w", closefd=False)
        self._forward = forward
        self._decoder = codecs.getincrementaldecoder("utf-8")("replace")
        self._process = os.getpid()

    def write(self, data: Any) -> int:
        count = super().write(data)
        # A forked process would corrupt the TLS connection.
        if os.getpid() == self._process:
            self._forward(frames.Output(self.fileno(), self._decoder.decode(data[:count])))
        return count


class LogForwarder(logging.Handler):
    """Passes records to `forward`. All values become numbers or text, so that the caller can unpickle them."""

    def __init__(self, forward: Callable[[frames.Log], None]) -> None:
        super().__init__()
        self._forward = forward
        self._process = os.getpid()

    def emit(self, record: logging.LogRecord) -> None:
        """Also writes the record to the task's log."""
        try:
            os.write(2, f"{self.format(record)}\n".encode(errors="backslashreplace"))
            if os.getpid() == self._process:
                values = vars(record) | {"msg": record.message, "args": None, "exc_info": None}
                self._forward(frames.Log({name: _plain(value) for name, value in values.items()}))
        except Exception:
            self.handleError(record)


def _plain(value: object) -> object:
    return value if value is None or type(value) in (bool, int, float) else str(value)
