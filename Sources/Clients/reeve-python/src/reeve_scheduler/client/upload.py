"""Sends a directory to the cluster, by the rules of `reeve submit --upload`."""

import hashlib
import io
import os
import stat
import tarfile
import tempfile
import time
import warnings
import zlib
from collections.abc import Iterator
from pathlib import Path
from typing import IO

from .._api import file_service_pb2 as pb
from ..errors import ReeveError
from .connection import Connection
from .spec import FilePath
from .upload_choice import Choice, invalid

# Each task unpacks a copy, so more is better kept on a shared file system.
_BYTES_MAX = 100 << 20
# After a change, only the affected archives are sent again. Smaller ones aren't worth a request.
_ARCHIVE_BYTES_MIN, _ARCHIVE_BYTES_MAX = 1 << 20, 4 << 20
# Each part costs a round trip. On a slow link, a small one loses less time if the connection breaks.
_PART_BYTES, _FAST_PART_BYTES = 1 << 20, 4 << 20
# Answers without progress, such as while the nodes that keep an archive change.
_IDLE_ANSWERS_MAX = 20
# A node takes a file with this name for the standard input.
_RESERVED_NAME = ".reeve-stdin"


def send_directory(connection: Connection, directory: FilePath, job_file: bytes = b"") -> list[str]:
    """Returns the value for `TaskSpec.uploads`. Raises `OSError` if a file can't be read.

    A file with the content `job_file` is left out. Otherwise each edit of a step would change all steps.
    """
    if not os.fspath(directory):
        raise invalid("the directory has no name", 'pass "." for the current one')
    root = Path(directory).resolve(strict=True)
    checksums, digest = [], hashlib.sha256()
    for names in _divide(sizes_to_send(root, job_file)):
        with tempfile.TemporaryFile() as archive:
            with tarfile.open(fileobj=archive, mode="w") as tar:
                for name in names:
                    digest.update(_add(tar, root, name))
            checksums.append(_send(connection, archive))
    return [f"{checksum}#{digest.hexdigest()}" for checksum in checksums]


def sizes_to_send(root: Path, job_file: bytes) -> dict[str, int]:
    """Returns the bytes of each file to send."""
    if not root.is_dir():
        raise invalid(f'"{root}" isn\'t a directory', "pass the directory of your project")
    if Path.home().resolve().is_relative_to(root):
        raise invalid(f'"{root}" contains your home directory', "pass the directory of your project")
    choice = Choice(root)
    sizes = {
        name: size
        for name, size in choice.sizes.items()
        if not size or size != len(job_file) or (root / name).read_bytes() != job_file
    }
    if not choice.sizes:
        raise invalid(f'"{root}" has no files to send', "pass another directory")
    if _RESERVED_NAME in sizes:
        raise invalid(f'tasks can\'t have a file named "{_RESERVED_NAME}"', "rename the file")
    if sum(sizes.values()) > _BYTES_MAX:
        largest = max(sizes, key=sizes.__getitem__)
        message = f'"{root}" has more than {_BYTES_MAX >> 20} MiB, and its largest file is "{largest}"'
        raise invalid(message, "add it to .reeveignore")
    for warning in choice.warnings():
        warnings.warn(warning, stacklevel=2)
    return sizes


def _add(tar: tarfile.TarFile, root: Path, name: str) -> bytes:
    """Adds a file, and returns its part of the digest. The command `reeve` computes the same."""
    path, entry, content = root / name, tarfile.TarInfo(name), b""
    found = path.lstat()
    if stat.S_ISLNK(found.st_mode):
        entry.type, entry.linkname = tarfile.SYMTYPE, os.readlink(path)
    elif name.endswith("/"):
        entry.type = tarfile.DIRTYPE
    else:
        content = path.read_bytes()
    is_executable = bool(found.st_mode & stat.S_IXUSR) and not entry.issym()
    entry.size, entry.mode, entry.mtime = len(content), 0o755 if is_executable else 0o644, int(found.st_mtime)
    tar.addfile(entry, io.BytesIO(content))
    return os.fsencode(f"{name}\0{is_executable:d}\0{entry.linkname}\0{hashlib.sha256(content).hexdigest()}")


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


def _send(connection: Connection, archive: IO[bytes]) -> str:
    checksum = hashlib.sha256()
    archive.seek(0)
    while part := archive.read(_PART_BYTES):
        checksum.update(part)
    # The first request has no data, because the cluster may have the archive.
    request = pb.WriteUploadRequest(sha256=checksum.hexdigest(), size_bytes=archive.tell())
    idle_answers, start = 0, 0.0
    while not (response := connection.call("FileService/WriteUpload", request, pb.WriteUploadResponse)).complete:
        idle_answers = 0 if response.received_bytes > request.offset else idle_answers + 1
        if idle_answers == _IDLE_ANSWERS_MAX:
            raise ReeveError("unavailable", "the nodes didn't accept the uploaded files", hint="try again later")
        request.offset = archive.seek(response.received_bytes)
        is_fast = bool(request.data) and time.monotonic() - start < 1
        request.data, start = archive.read(_FAST_PART_BYTES if is_fast else _PART_BYTES), time.monotonic()
    return request.sha256
