"""The state of a pool that outlives its process."""

import hashlib
import logging
import os
import secrets
import sqlite3
import stat
from collections.abc import Iterable, Mapping
from pathlib import Path

from ..errors import ReeveError
from ..workers import tls
from . import frames

log = logging.getLogger("reeve")

_SCHEMA = """
create table if not exists pool (name text primary key, value text not null);
create table if not exists workers (task text primary key);
create table if not exists results (key blob primary key, succeeded integer not null, outcome blob not null);
create table if not exists sources (path blob primary key, stamp text not null, digest blob not null);
"""


def _make_private(directory: Path) -> Path:
    """Returns the database's file. Other users must not read its key or write its pickles, because both run code."""
    directory.mkdir(mode=0o700, parents=True, exist_ok=True)
    status = directory.stat()
    if status.st_uid not in (0, os.geteuid()) or status.st_mode & 0o002:
        raise ReeveError("denied", f'other users can write to "{directory}"', "state", "use a directory of your own")
    path = directory / "pool.db"
    # SQLite gives its other files the mode of the database.
    if not path.exists():
        path.touch(mode=0o600)
    return path


def _status(path: str | bytes) -> os.stat_result | None:
    """Returns `None` unless this machine has a regular file or a directory there."""
    try:
        status = os.stat(path)
    except (OSError, ValueError):
        return None
    return status if stat.S_ISREG(status.st_mode) or stat.S_ISDIR(status.st_mode) else None


def _is_newer(path: bytes, used: float) -> bool:
    status = _status(path)
    return status is not None and status.st_ctime > used and not path.endswith(frames.ONLY_EXISTENCE.encode())


def _stamp(path: bytes) -> str:
    """Returns a text that changes with each write. Unlike the time of modification, `st_ctime` can't be restored."""
    status = _status(path)
    if status and path.endswith(frames.ONLY_EXISTENCE.encode()):
        return f"present {status.st_mode} {status.st_uid} {status.st_gid}"
    return f"{status.st_size} {status.st_ctime_ns}" if status else "absent"


def _digest(path: bytes) -> bytes:
    """Hashes a module, so that a new copy of it changes nothing. Empty: another file, which may be too large."""
    try:
        return hashlib.sha256(Path(os.fsdecode(path)).read_bytes()).digest() if path.endswith(b".py") else b""
    except OSError:
        return b""


def _is_unchanged(path: bytes, stamp: str, digest: bytes) -> bool:
    return _stamp(path) == stamp or (bool(digest) and _digest(path) == digest)


def are_current(sources: Mapping[str, float]) -> bool:
    """Whether no file has changed since a worker has read it."""
    return not any(_is_newer(os.fsencode(path), used) for path, used in sources.items())


class Record:
    """Stores the pool's settings, its workers' tasks, the results of its calls and the files that these have read.

    Writes aren't synced. If the machine crashes, some calls are run again.
    """

    def __init__(self, directory: Path) -> None:
        self._database = sqlite3.connect(_make_private(directory), check_same_thread=False, timeout=0)
        try:
            self._database.execute("pragma locking_mode = exclusive")
            self._database.execute("pragma journal_mode = wal")
            self._database.execute("pragma synchronous = off")
            self._database.executescript(_SCHEMA)
        except sqlite3.OperationalError as error:
            raise ReeveError(
                "conflict", f'cannot use "{directory}": {error}', "state", "check whether another executor uses it"
            ) from error

    def name(self, name: str, default: str) -> str:
        """Returns the value of a name. If it has none, stores and returns `default`."""
        row = self._database.execute("select value from pool where name = ?", [name]).fetchone()
        if row:
            return str(row[0])
        self.set_name(name, default)
        return default

    def set_name(self, name: str, value: str) -> None:
        """Stores the value of a name."""
        with self._database:
            self._database.execute("insert or replace into pool values (?, ?)", [name, value])

    def identity(self, id: str | None, setup: str) -> str:
        """Returns `id`, else the recorded ID, else a new one.

        Another ID or setup discards the recorded workers. A changed file also discards all results.
        """
        known = self.name("id", id or f"executor-{secrets.token_hex(5)}")
        is_outdated = self._drop_outdated_results()
        if is_outdated or self.name("setup", setup) != setup or (id and id != known):
            self.forget()
            self.set_name("id", id or known)
            self.set_name("setup", setup)
        return id or known

    def _drop_outdated_results(self) -> bool:
        sources = self._database.execute("select path, stamp, digest from sources").fetchall()
        changed = next((path for path, stamp, digest in sources if not _is_unchanged(path, stamp, digest)), None)
        if changed:
            log.warning("file changed, all calls run again path=%r", os.fsdecode(changed))
            with self._database:
                self._database.execute("delete from results")
                self._database.execute("delete from sources")
        return bool(changed)

    def add_sources(self, sources: Mapping[str, float]) -> None:
        """Records the state of files that a worker has read at these times. Call it before its results are stored."""
        with self._database:
            for name, used in sources.items():
                path = os.fsencode(name)
                stamp = _stamp(path)
                known = self._database.execute("select stamp, digest from sources where path = ?", [path]).fetchone()
                if _is_newer(path, used) or (known and not _is_unchanged(path, *known)):
                    # Results come from two versions, so no state of the file matches.
                    self._database.execute("insert or replace into sources values (?, '', x'')", [path])
                elif not known:
                    self._database.execute("insert into sources values (?, ?, ?)", [path, stamp, _digest(path)])

    def credential(self) -> str:
        """Returns the pool's credential for TLS, and creates it on first use."""
        return self.name("credential", tls.new_credential())

    def workers(self) -> set[str]:
        """Returns the tasks that may still run."""
        return {task for (task,) in self._database.execute("select task from workers")}

    def add_workers(self, tasks: Iterable[str]) -> None:
        """Records tasks. Call it before they are started, so that none is forgotten."""
        with self._database:
            self._database.executemany("insert or ignore into workers values (?)", [[task] for task in tasks])

    def remove_workers(self, tasks: Iterable[str]) -> None:
        """Removes tasks that have ended."""
        with self._database:
            self._database.executemany("delete from workers where task = ?", [[task] for task in tasks])

    def result(self, key: bytes) -> frames.Result | None:
        """Returns the recorded result of a call. `None`: it has none."""
        row = self._database.execute("select succeeded, outcome from results where key = ?", [key]).fetchone()
        return frames.Result(key, bool(row[0]), row[1], 0) if row else None

    def has_results(self) -> bool:
        """Whether any call has a recorded result."""
        return bool(self._database.execute("select 1 from results limit 1").fetchone())

    def add_results(self, results: Iterable[frames.Result]) -> None:
        """Stores results, and ignores duplicates."""
        with self._database:
            self._database.executemany(
                "insert or ignore into results values (?, ?, ?)",
                [(result.key, result.succeeded, result.outcome) for result in results],
            )

    def forget(self) -> None:
        """Forgets the framework and the failed calls. Successful results stay for the next executor."""
        with self._database:
            self._database.execute("delete from pool")
            self._database.execute("delete from workers")
        self.forget_failures()

    def forget_failures(self) -> None:
        """Lets the failed calls run again."""
        with self._database:
            self._database.execute("delete from results where not succeeded")

    def close(self) -> None:
        """Closes the database, so that another executor can use the directory."""
        self._database.close()
