"""Notes the files that a worker reads. A stored result is valid only while they are unchanged."""

import functools
import os
import stat
import sys
import time
from collections import deque
from collections.abc import Callable, Iterator
from contextlib import suppress
from typing import Any

from . import frames, pickling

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
        self._examined: set[str] = set()
        self._newly_examined: dict[str, float] = {}
        self.reported: dict[str, float] = {}
        """All results of `take_new`."""

    def watch(self) -> None:
        """Starts to note files. It can't be undone."""
        sys.addaudithook(self._audit)
        # These raise no audit event. `os.path` and `pathlib` call them.
        os.stat = self._watched(os.stat)
        os.lstat = self._watched(os.lstat)
        os.access = _watched_access(os.access)
        os.scandir = _watched_scandir(os.scandir)

    def take_new(self) -> dict[str, float]:
        """Returns the paths that are new since the last call, each with the time of its first use."""
        new = dict(self._new.popleft() for _ in range(len(self._new)))
        with suppress(KeyError):
            while True:
                path, used = self._newly_examined.popitem()
                new[path] = min(used, new.get(path, used))
        new = {path: used for path, used in new.items() if path not in self.reported}
        # Only tracebacks read the main program. Its code is a part of each call.
        new.pop(vars(pickling.main).get("__file__", ""), None)
        self.reported.update(new)
        return new

    def _watched(self, function: Callable[..., os.stat_result]) -> Any:
        def watched(path: Any, **options: Any) -> os.stat_result:
            used = time.time()
            is_directory = False
            try:
                status = function(path, **options)
                is_directory = stat.S_ISDIR(status.st_mode)
                return status
            finally:
                if options.get("dir_fd") is None:
                    self._note_examined(path, is_directory, used)

        return _disguised(watched, function)

    def _note_examined(self, file: Any, is_directory: bool, used: float) -> None:
        if path := self._path(file):
            # `realpath` and `makedirs` examine directories whose entries don't matter.
            path += frames.ONLY_EXISTENCE if is_directory else ""
            if path not in self._seen and path not in self._examined:
                self._examined.add(path)
                self._newly_examined[path] = used

    def _audit(self, event: str, arguments: tuple[Any, ...]) -> None:
        if event == "open":
            self._note(arguments[0], is_read=arguments[2] & os.O_ACCMODE == os.O_RDONLY)
        elif event == "exec":
            self._note(getattr(arguments[0], "co_filename", None), is_read=True)
        elif event == "import":
            # Only the event for a compiled module has a file.
            self._note(arguments[1], is_read=True)
        elif event in ("os.mkdir", "os.rename"):
            created = arguments[0] if event == "os.mkdir" else arguments[1]
            self._newly_examined.pop(self._path(created), None)
        elif event == "sqlite3.connect":
            self._note(arguments[0], is_read=True)
        elif event in ("os.listdir", "os.scandir"):
            # Each import lists the caller's directory, where most programs also save their results.
            module = sys._getframe(1).f_globals.get("__name__", "")
            if not module.startswith(_IMPORT_MODULES):
                self._note(arguments[0] or ".", is_read=True)

    def _note(self, file: Any, is_read: bool) -> None:
        path = self._path(file)
        if path and path not in self._seen:
            self._seen.add(path)
            if is_read:
                self._new.append((path, time.time()))
            else:
                # Programs often check for their own output before they create it.
                self._newly_examined.pop(path, None)

    def _path(self, file: Any) -> str:
        """Returns the absolute path. Empty: the file is ignored."""
        try:
            path = os.path.abspath(os.fsdecode(file))
        except (OSError, TypeError):
            return ""
        return "" if path.startswith(self._ignored) or path.endswith(".pyc") else path


def _disguised(watched: Callable[..., Any], function: Callable[..., Any]) -> Any:
    """Makes pickles and `shutil` take a replacement for the original function of `os`."""
    functools.update_wrapper(watched, function, assigned=("__name__", "__qualname__", "__doc__"))
    watched.__module__ = "os"
    for functions in (os.supports_fd, os.supports_dir_fd, os.supports_follow_symlinks, os.supports_effective_ids):
        if function in functions:
            functions.add(watched)
    return watched


def _watched_access(function: Callable[..., bool]) -> Any:
    def watched(path: Any, mode: int, **options: Any) -> bool:
        if options.get("dir_fd") is None:
            # The watched `os.stat` notes the path.
            os.path.exists(path)
        return function(path, mode, **options)

    return _disguised(watched, function)


def _watched_scandir(function: Callable[..., Any]) -> Any:
    def watched(path: Any = None) -> Any:
        return function(path) if isinstance(path, int) else _Listing(function(path))

    return _disguised(watched, function)


class _Listing(Iterator["_Entry"]):
    """The result of `os.scandir`, with watched entries."""

    def __init__(self, entries: Any) -> None:
        self._entries = entries
        self.close = entries.close

    def __next__(self) -> "_Entry":
        return _Entry(next(self._entries))

    def __enter__(self) -> "_Listing":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class _Entry:
    """Stands in for an `os.DirEntry`, whose method `stat` can't be replaced."""

    # `isinstance` must take it for the original.
    __class__: Any = os.DirEntry

    def __init__(self, entry: "os.DirEntry[Any]") -> None:
        self._entry = entry

    def __getattr__(self, name: str) -> Any:
        return getattr(self._entry, name)

    def __fspath__(self) -> Any:
        return self._entry.path

    def __repr__(self) -> str:
        return repr(self._entry)

    def stat(self, *, follow_symlinks: bool = True) -> os.stat_result:
        """Notes the path through the watched `os.stat`, and returns the status."""
        os.path.exists(self._entry.path)
        return self._entry.stat(follow_symlinks=follow_symlinks)
