"""Lists and copies the files of a sandbox. Their paths come from a task and its node, so they aren't trusted."""

import filecmp
import logging
import os
import stat
import uuid
from collections import deque
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from itertools import dropwhile, islice
from pathlib import Path
from typing import Any, Literal

from .._api import file_service_pb2 as pb
from ..errors import ReeveError
from .connection import Connection

log = logging.getLogger("reeve")

FileKind = Literal["file", "directory", "link", "other"]
_KINDS: dict[int, FileKind] = {
    pb.FILE_KIND_FILE: "file",
    pb.FILE_KIND_DIRECTORY: "directory",
    pb.FILE_KIND_LINK: "link",
}
# The limit of ReadFiles.
_PATHS_MAX = 10_000
_EPOCH = datetime.fromtimestamp(0, UTC)
# The extended attribute that names the source of a copy. `reeve get` uses it, too.
_ORIGIN = "user.reeve.origin"


@dataclass(frozen=True, slots=True)
class TaskFile:
    """An entry in the sandbox of a task.

    Attributes:
        path: The path relative to the sandbox.
        kind: The type. "other" is a pipe, a socket or a device.
        size: The bytes of a regular file.
        modify_time: The time of the last change.
        executable: Whether it is a regular file that its owner can run.
        link_target: The target of a link. It can lead out of the sandbox.
        problem: The reason why the entry can't be read. Empty: none is known.
    """

    path: str
    kind: FileKind
    size: int
    modify_time: datetime
    executable: bool
    link_target: str
    problem: str


class Sandbox:
    """The files of a task's latest attempt that match `path`. `ids` are the fields that name the task."""

    def __init__(self, connection: Connection, ids: dict[str, Any], path: str) -> None:
        self.files: list[TaskFile] = []
        self._connection = connection
        request = pb.ListFilesRequest(**ids, path=path.removeprefix("./").removesuffix("/") or path)
        for page in connection.stream("FileService/ListFiles", lambda: request, pb.ListFilesResponse, is_long=False):
            # After an outage, the list begins again.
            self.files[page.offset :] = map(_decode, page.files)
            self._ids = {**ids, "attempt_id": page.attempt_id}
            self._origin = f"{request.job_id}/{request.task_id} (attempt {page.attempt_id})"

    def download(self, root: Path, overwrite: bool) -> list[Path]:
        """See `Client.download`."""
        problems = {file.path: file.problem for file in self.files if file.problem}
        wanted = []
        for file in self.files:
            if reason := _reason_to_omit(file):
                log.warning("file left out path=%r reason=%r", file.path, reason)
            else:
                wanted.append(file)
        missing = [file for file in wanted if _is_missing(file, root, overwrite, self._origin)]
        # Equal sizes and times prove nothing for files of other attempts, so these are read and compared first.
        present = (file for file in set(wanted).difference(missing) if file.kind == "file")
        pending = deque(file for file in present if _origin_of(root / file.path) != self._origin)
        pending.extend(file for file in missing if file.kind == "file")
        while pending:
            self._read(pending, root, overwrite, problems)
        for file in missing:
            if file.kind == "directory":
                _prepare(file, root).mkdir(exist_ok=True)
            elif file.kind == "link":
                _prepare(file, root).unlink(missing_ok=True)
                (root / file.path).symlink_to(file.link_target)
        if problems:
            path, problem = min(problems.items())
            hint = "the readable files were copied, so try again or choose a path"
            raise ReeveError("unavailable", f'can\'t read "{path}": {problem}', hint=hint)
        return [root / file.path for file in wanted if file.kind != "directory"]

    def _read(self, pending: deque[TaskFile], root: Path, overwrite: bool, problems: dict[str, str]) -> None:
        """Copies the first files, and removes them from `pending`. After an outage, the current file begins again."""

        def request() -> pb.ReadFilesRequest:
            return pb.ReadFilesRequest(**self._ids, paths=[file.path for file in islice(pending, _PATHS_MAX)])

        name, partial = f".reeve-part-{uuid.uuid4().hex}", None
        try:
            for part in self._connection.stream("FileService/ReadFiles", request, pb.ReadFilesResponse, is_long=False):
                file = pending[0]
                if partial is None:
                    partial = _prepare(file, root).with_name(name)
                    partial.touch(0o777 if file.executable else 0o666, exist_ok=False)
                with partial.open("ab" if part.offset else "wb") as output:
                    output.write(part.data)
                if not part.last:
                    continue
                if part.problem:
                    problems[file.path] = part.problem
                    partial.unlink()
                else:
                    os.utime(partial, ns=(_nanos(file), _nanos(file)))
                    self._finish(partial, root / file.path, overwrite)
                partial = None
                pending.popleft()
                if not pending:
                    return
        finally:
            if partial:
                partial.unlink(missing_ok=True)

    def _finish(self, partial: Path, path: Path, overwrite: bool) -> None:
        if overwrite or not path.exists():
            partial.replace(path)
        elif filecmp.cmp(partial, path, shallow=False):
            partial.unlink()
        else:
            raise _conflict(path, self._origin, "pass overwrite=True")
        # Not all systems can record the origin. The next download then compares the content.
        with suppress(OSError, AttributeError):
            os.setxattr(path, _ORIGIN, self._origin.encode(), follow_symlinks=False)


def _origin_of(path: Path) -> str:
    """Returns the attempt from which a file was copied. Empty: unknown."""
    try:
        return os.getxattr(path, _ORIGIN, follow_symlinks=False).decode(errors="replace")
    except (OSError, AttributeError):
        return ""


def _conflict(path: Path, origin: str, step: str) -> ReeveError:
    message = f'"{path}" would be replaced'
    if (earlier := _origin_of(path)) not in ("", origin):
        message += f": your copy is from {earlier}, and the new one from {origin}"
    return ReeveError("conflict", message, "to", f"{step}, or choose another directory")


def _decode(file: pb.TaskFile) -> TaskFile:
    kind, time = _KINDS.get(file.kind, "other"), file.modify_time.ToDatetime(UTC)
    return TaskFile(file.path, kind, file.size_bytes, time, file.executable, file.link_target, file.problem)


def _nanos(file: TaskFile) -> int:
    return (file.modify_time - _EPOCH) // timedelta(microseconds=1) * 1_000


def _reason_to_omit(file: TaskFile) -> str:
    if file.problem:
        return file.problem
    if "\0" in file.path or {"", ".", ".."} & set(file.path.split("/")):
        return "its path leads out of the sandbox"
    if file.kind == "link":
        # After a name, ".." could follow another link.
        steps = Path(file.link_target).parts
        leaves = steps.count("..") > file.path.count("/") or ".." in dropwhile("..".__eq__, steps)
        if leaves or file.link_target[:1] in ("", "/") or "\0" in file.link_target:
            return f'a link to "{file.link_target}"'
    return "a pipe, a socket or a device" if file.kind == "other" else ""


def _check_parents(file: TaskFile, root: Path) -> None:
    # Several links together could lead anywhere, even if each one stays inside.
    for parent in Path(file.path).parents[:-1]:
        if (root / parent).is_symlink():
            raise ReeveError("conflict", f'"{root / parent}" is a link', "to", "remove it, or choose another directory")


def _prepare(file: TaskFile, root: Path) -> Path:
    """Creates the directories above a file, and returns its path."""
    _check_parents(file, root)
    (root / file.path).parent.mkdir(parents=True, exist_ok=True)
    return root / file.path


def _is_missing(file: TaskFile, root: Path, overwrite: bool, origin: str) -> bool:
    """Raises `ReeveError` if something else is in the way."""
    _check_parents(file, root)
    path = root / file.path
    try:
        found = path.lstat()
    except FileNotFoundError:
        return True
    if file.kind == "directory":
        is_same = stat.S_ISDIR(found.st_mode)
    elif file.kind == "link":
        is_same = stat.S_ISLNK(found.st_mode) and os.readlink(path) == file.link_target
    else:
        is_same = stat.S_ISREG(found.st_mode) and (found.st_size, found.st_mtime_ns) == (file.size, _nanos(file))
    is_replaceable = file.kind != "directory" and not stat.S_ISDIR(found.st_mode)
    if not is_same and not (overwrite and is_replaceable):
        raise _conflict(path, origin, "pass overwrite=True" if is_replaceable else "remove it")
    return not is_same
