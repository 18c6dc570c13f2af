"""Sends a directory to the cluster, by the rules of `reeve submit --upload`."""

import hashlib
import os
import stat
import subprocess
import tarfile
import tempfile
import zlib
from collections.abc import Iterator
from pathlib import Path
from typing import IO

from .._api import file_service_pb2 as pb
from ..errors import ReeveError
from .connection import Connection
from .spec import FilePath

# Each task unpacks a copy, so more is better kept on a shared file system.
_BYTES_MAX, _FILES_MAX = 100 << 20, 100_000
# After a change, only the affected archives are sent again. Smaller ones aren't worth a request.
_ARCHIVE_BYTES_MIN, _ARCHIVE_BYTES_MAX = 1 << 20, 4 << 20
_PART_BYTES = 1 << 20
# Answers without progress, such as while the nodes that keep an archive change.
_IDLE_ANSWERS_MAX = 20
# A node takes a file with this name for the standard input.
_RESERVED_NAME = ".reeve-stdin"


def send_directory(connection: Connection, directory: FilePath) -> list[str]:
    """Returns the value for `TaskSpec.uploads`. Raises `OSError` if a file can't be read."""
    if not os.fspath(directory):
        raise _invalid("the directory has no name", 'pass "." for the current one')
    root = Path(directory).resolve(strict=True)
    checksums = []
    for names in _divide(_sizes(root)):
        with tempfile.TemporaryFile() as archive:
            with tarfile.open(fileobj=archive, mode="w") as tar:
                for name in names:
                    tar.add(root / name, name, recursive=False, filter=_without_owner)
            checksums.append(_send(connection, archive))
    return checksums


def _invalid(message: str, hint: str) -> ReeveError:
    return ReeveError("invalid", message, "upload", hint)


def _sizes(root: Path) -> dict[str, int]:
    """Returns the bytes of each file to send."""
    if not root.is_dir():
        raise _invalid(f'"{root}" isn\'t a directory', "pass the directory of your project")
    if Path.home().resolve().is_relative_to(root):
        raise _invalid(f'"{root}" contains your home directory', "pass the directory of your project")
    has_git = any((each / ".git").exists() for each in (root, *root.parents))
    advice = "add files to .gitignore" if has_git else "choose a smaller directory"
    sizes = {}
    for path, size in _walk(root, has_git):
        sizes[str(path.relative_to(root))] = size
        if len(sizes) > _FILES_MAX:
            raise _invalid(f'"{root}" has more than {_FILES_MAX:,} files', advice)
    if not sizes:
        raise _invalid(f'"{root}" has no files' + has_git * " that Git doesn't ignore", "pass another directory")
    if _RESERVED_NAME in sizes:
        raise _invalid(f'tasks can\'t have a file named "{_RESERVED_NAME}"', "rename the file")
    if sum(sizes.values()) > _BYTES_MAX:
        largest = max(sizes, key=sizes.__getitem__)
        raise _invalid(f'"{root}" has more than {_BYTES_MAX >> 20} MiB, and its largest file is "{largest}"', advice)
    return sizes


def _walk(directory: Path, has_git: bool) -> Iterator[tuple[Path, int]]:
    for name in _names_from_git(directory) if has_git else os.listdir(directory):
        path = directory / name
        try:
            found = path.lstat()
        except (FileNotFoundError, NotADirectoryError):
            # Git also names files that were deleted.
            continue
        if stat.S_ISREG(found.st_mode) or stat.S_ISLNK(found.st_mode):
            yield path, found.st_size
        elif stat.S_ISDIR(found.st_mode) and (not has_git or (path / ".git").exists()):
            yield from _walk(path, has_git)


def _names_from_git(directory: Path) -> list[str]:
    command = ["git", "ls-files", "--cached", "--others", "--exclude-standard", "-z"]
    ended = subprocess.run(command, cwd=directory, capture_output=True)
    if ended.returncode:
        raise _invalid(f'git can\'t list the files of "{directory}"', "check the repository with `git status`")
    return os.fsdecode(ended.stdout).split("\0")[:-1]


def _divide(sizes: dict[str, int]) -> Iterator[list[str]]:
    """Yields the names for each archive. The boundaries depend on names, so that most stay after a change."""
    names: list[str] = []
    total = 0
    for name, size in sorted(sizes.items()):
        is_boundary = total >= _ARCHIVE_BYTES_MIN and zlib.crc32(os.fsencode(name)) % 16 == 0
        if names and (is_boundary or total + size > _ARCHIVE_BYTES_MAX):
            yield names
            names, total = [], 0
        names.append(name)
        total += size + tarfile.BLOCKSIZE
    yield names


def _without_owner(entry: tarfile.TarInfo) -> tarfile.TarInfo:
    entry.uid, entry.gid, entry.uname, entry.gname = 0, 0, "", ""
    entry.mode, entry.mtime = 0o755 if entry.mode & stat.S_IXUSR else 0o644, int(entry.mtime)
    return entry


def _send(connection: Connection, archive: IO[bytes]) -> str:
    checksum = hashlib.sha256()
    archive.seek(0)
    while part := archive.read(_PART_BYTES):
        checksum.update(part)
    # The first request has no data, because the cluster may have the archive.
    request = pb.WriteUploadRequest(sha256=checksum.hexdigest(), size_bytes=archive.tell())
    idle_answers = 0
    while not (response := connection.call("FileService/WriteUpload", request, pb.WriteUploadResponse)).complete:
        idle_answers = 0 if response.received_bytes > request.offset else idle_answers + 1
        if idle_answers == _IDLE_ANSWERS_MAX:
            raise ReeveError("unavailable", "the nodes didn't accept the uploaded files", hint="try again later")
        request.offset = archive.seek(response.received_bytes)
        request.data = archive.read(_PART_BYTES)
    return request.sha256
