"""Notes the files that a worker reads. A stored result is valid only while they are unchanged."""

import os
import sys
import time
from collections import deque
from contextlib import suppress
from typing import Any

from . import pickling

# These files describe a machine.
_SYSTEM_PATHS = ("/dev/", "/proc/", "/run/", "/sys/")
_IMPORT_MODULES = ("importlib", "_frozen_importlib", "pkg_resources", "pkgutil")


class Sources:
    """The modules that this process has run, and the paths that it has read through Python, unless it wrote them."""

    def __init__(self) -> None:
        # Each worker has a new sandbox. The executor compares the upload itself.
        self._ignored = (*_SYSTEM_PATHS, os.environ["REEVE_SANDBOX"] + "/")
        self._seen: set[str] = set()
        self._new: deque[tuple[str, float]] = deque()
        self.reported: dict[str, float] = {}
        """All results of `take_new`."""

    def watch(self) -> None:
        """Starts to note files. It can't be undone."""
        sys.addaudithook(self._audit)

    def take_new(self) -> dict[str, float]:
        """Returns the paths that are new since the last call, each with the time of its first use."""
        new = dict(self._new.popleft() for _ in range(len(self._new)))
        # Only tracebacks read the main program. Its code is a part of each call.
        new.pop(vars(pickling.main).get("__file__", ""), None)
        self.reported.update(new)
        return new

    def _audit(self, event: str, arguments: tuple[Any, ...]) -> None:
        if event == "open":
            self._note(arguments[0], is_read=arguments[2] & os.O_ACCMODE == os.O_RDONLY)
        elif event == "exec":
            self._note(getattr(arguments[0], "co_filename", None), is_read=True)
        elif event == "import":
            # Only the event for a compiled module has a file.
            self._note(arguments[1], is_read=True)
        elif event == "sqlite3.connect":
            self._note(arguments[0], is_read=True)
        elif event in ("os.listdir", "os.scandir"):
            # Each import lists the caller's directory, where most programs also save their results.
            module = sys._getframe(1).f_globals.get("__name__", "")
            if not module.startswith(_IMPORT_MODULES):
                self._note(arguments[0] or ".", is_read=True)

    def _note(self, file: Any, is_read: bool) -> None:
        with suppress(OSError, TypeError):
            path = os.path.abspath(os.fsdecode(file))
            if path not in self._seen and not path.startswith(self._ignored) and not path.endswith(".pyc"):
                self._seen.add(path)
                if is_read:
                    self._new.append((path, time.time()))
