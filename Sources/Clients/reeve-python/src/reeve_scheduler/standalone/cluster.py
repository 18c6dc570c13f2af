"""A head on this machine, and a group of workers."""

import asyncio
import atexit
import importlib.metadata
import json
import logging
import math
import os
import signal
import socket
import subprocess
import sys
import tempfile
import time
from abc import ABC, abstractmethod
from contextlib import ExitStack, suppress
from dataclasses import asdict, replace
from pathlib import Path
from typing import ClassVar, Self, Unpack

from .. import quantity
from ..client.spec import Time
from ..errors import ReeveError
from ..workers import tls
from ..workers.group import Worker, WorkerGroup, check_count, final_state
from ..workers.loop import LoopThread
from ..workers.template import Program, WorkerSettings
from . import supervisor
from .daemons import Plan

log = logging.getLogger("reeve")

# The daemons of both systems need almost half of this.
_MEMORY_BYTES_MIN = 1 << 30
_HEAD_START_SECONDS_MAX = 300
# The end of the head's output has the reason for its exit.
_OUTPUT_BYTES_MAX = 3_000
_POLL_SECONDS = 0.1
_WATCH_SECONDS = 1


class StandaloneCluster(ABC):
    """Starts a head, and requests workers. It doesn't wait for them.

    Args:
        workers: The number of workers.
        retire_timeout: The time that a leaving worker gets to finish its work. An earlier deadline takes precedence.
        settings: The settings of each worker. `memory` must be at least 1 GiB (default: 2 GiB).

    Raises `ReeveError` if a setting is invalid, a worker fits on no node, or the head doesn't start.
    If no worker is left and none can start, your computations fail, and the `with` block raises the cause.
    """

    address: str
    """The address of the head."""
    _kind: ClassVar[str]
    _package: ClassVar[str]

    def __init__(self, workers: int = 1, *, retire_timeout: Time = "2m", **settings: Unpack[WorkerSettings]) -> None:
        check_count(workers)
        self._retire_seconds = quantity.micros(retire_timeout, "retire_timeout") / 1e6
        if settings.get("memory") is None:
            settings["memory"] = "2GiB"
        self._group = WorkerGroup(
            self._kind, settings, on_retire=self._retire, on_end=self._disconnect_worker, on_failure=self._fail
        )
        shape = self._group.shape
        if shape.memory < _MEMORY_BYTES_MIN:
            problem = f"{settings['memory']!r} is too little for a worker of {self._kind.title()}"
            raise ReeveError("invalid", problem, "memory", 'use at least "1GiB"')
        self._plan = Plan(
            self._package,
            importlib.metadata.version(self._package),
            self._secret(),
            cpus=max(1, shape.cpu_millis // 1_000),
            gpus=math.ceil(settings.get("gpus") or 0),
            memory_bytes=shape.memory,
            resources=dict(settings.get("resources") or {}),
        )
        self._connections: dict[str, asyncio.StreamWriter] = {}
        self._error: ReeveError | None = None
        self._state = final_state(None)
        self._pid = os.getpid()
        self._is_closed = self._is_stranded = False
        self._cleanup = ExitStack()
        atexit.register(self.close)
        try:
            self._start()
            self.scale(workers)
        except BaseException as error:
            self._state = final_state(error)
            self.close()
            raise

    @property
    def job_id(self) -> str:
        """The job of the workers, for `reeve ps` and `reeve logs`."""
        return self._group.framework.job_id

    def scale(self, workers: int) -> None:
        """Sets the number of workers, and returns at once. Surplus workers finish their work first.

        Raises `ReeveError` if the cluster has failed or is closed.
        """

        async def scale() -> None:
            self._group.scale(workers)
            self._group.retire(self._group.surplus())

        self._check_running()
        self._loop.run(scale())

    def wait_for_workers(self, count: int | None = None, timeout: Time | None = None) -> None:
        """Waits until `count` workers have joined (default: all). Raises `TimeoutError`, or `ReeveError` like `scale`."""
        self._check_running()
        if count is not None and count > self._group.target:
            problem = f"{count} is more than the {self._group.target} requested workers"
            raise ReeveError("invalid", problem, "count", f"call scale({count}) first")
        seconds = None if timeout is None else quantity.micros(timeout, "timeout") / 1e6
        try:
            self._loop.run(asyncio.wait_for(self._group.wait_ready(count), seconds))
        except TimeoutError:
            raise TimeoutError(f"too few workers have joined after {seconds:g}s: see `reeve frameworks`") from None
        self._check_running()

    def close(self) -> None:
        """Disconnects this program, and ends the workers and the head. You can call it again."""
        # The cluster doesn't belong to a forked child.
        if os.getpid() == self._pid:
            self._is_closed = True
            atexit.unregister(self.close)
            self._cleanup.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, _type: object, error: BaseException | None, _traceback: object) -> None:
        self._state = final_state(error)
        self.close()
        if self._error and self._is_stranded and isinstance(error, Exception) and error is not self._error:
            raise self._error

    # The parts that differ between systems.

    @abstractmethod
    def _secret(self) -> str:
        """Returns the secret for the system's authentication. Raises `ReeveError` if this program couldn't use it."""

    @abstractmethod
    def _prepare_driver(self) -> None:
        """Sets `address`, and lets this program connect. It registers the reverse with `_cleanup`."""

    @abstractmethod
    def _fail_computations(self) -> None:
        """Fails the computations that wait for workers."""

    # Start and end.

    def _check_running(self) -> None:
        if self._error or self._is_closed:
            raise self._error or ReeveError("conflict", "the cluster is closed", hint="create a new one")

    def _start(self) -> None:
        directory = tempfile.TemporaryDirectory(prefix="reeve-", ignore_cleanup_errors=True)
        self._directory = Path(self._cleanup.enter_context(directory))
        self._loop = LoopThread(f"reeve-{self._kind}")
        self._cleanup.callback(self._loop.close)
        credential = tls.new_credential()
        context = tls.context(credential, is_server=True)
        try:
            server = self._loop.run(
                asyncio.start_server(self._serve, self._group.host, 0, ssl=context, backlog=socket.SOMAXCONN)
            )
        except OSError as error:
            problem = f'cannot listen on "{self._group.host}" ({error.strerror})'
            raise ReeveError("invalid", problem, "host", "use an address of this machine") from None
        self._cleanup.callback(self._loop.loop.call_soon_threadsafe, server.close)
        self._cleanup.callback(
            lambda: self._loop.run(self._group.close("failed" if self._is_stranded else self._state))
        )
        arguments = ["-m", supervisor.__name__, *map(str, server.sockets[0].getsockname()[:2])]
        secrets = {supervisor.CREDENTIAL_VARIABLE: credential}
        self._loop.run(self._group.start(Program(arguments, [self._package], secrets=secrets)))
        self._start_head(arguments, secrets)
        self._prepare_driver()
        self._watcher = asyncio.run_coroutine_threadsafe(self._watch(), self._loop.loop)

    def _start_head(self, arguments: list[str], secrets: dict[str, str]) -> None:
        self._head_log = self._cleanup.enter_context((self._directory / "head.log").open("a+b"))
        self._head = subprocess.Popen(
            [sys.executable, "-P", *arguments],
            env=os.environ | secrets | {supervisor.HEAD_DIRECTORY_VARIABLE: str(self._directory)},
            stdin=subprocess.DEVNULL,
            stdout=self._head_log,
            stderr=self._head_log,
            start_new_session=True,  # so that it survives Ctrl-C in a notebook
        )
        self._cleanup.callback(self._kill_head)
        deadline = time.monotonic() + _HEAD_START_SECONDS_MAX
        while not self._plan.head:
            if self._head.poll() is not None or time.monotonic() > deadline:
                raise self._head_error("doesn't start")
            time.sleep(_POLL_SECONDS)

    def _kill_head(self) -> None:
        with suppress(ProcessLookupError):
            os.killpg(self._head.pid, signal.SIGKILL)
        self._head.wait()

    def _head_error(self, problem: str) -> ReeveError:
        self._head_log.seek(0)
        output = self._head_log.read()[-_OUTPUT_BYTES_MAX:].decode(errors="replace").strip()
        return ReeveError("unavailable", f"the head of {self._kind.title()} on this machine {problem}:\n{output}")

    async def _watch(self) -> None:
        while not self._is_closed:
            if self._head.poll() is not None:
                self._fail(self._head_error("has exited"))
                self._group.scale(0)
                self._group.kill(self._group.surplus())
            # Both systems would wait for workers forever, also with later computations.
            if self._error and not self._group.workers:
                self._is_stranded = True
                try:
                    self._fail_computations()
                except Exception:
                    log.debug("computations not cancelled", exc_info=True)
            await asyncio.sleep(_WATCH_SECONDS)

    def _fail(self, error: ReeveError) -> None:
        if not self._error:
            self._error = error
            log.error("%s", error)

    # Supervisors.

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        # asyncio logs an error for a cancelled handler.
        with suppress(OSError, asyncio.CancelledError):
            name = (await reader.readline()).decode().strip()
            if name == supervisor.HEAD or name in self._group.workers:
                self._connections[name] = writer
                writer.write(f"{json.dumps(asdict(self._plan))}\n".encode())
                async for address in reader:
                    if name == supervisor.HEAD:
                        self._plan = replace(self._plan, head=address.decode().strip())
                    else:
                        self._group.mark_ready(name)
        writer.transport.abort()

    async def _retire(self, worker: Worker) -> None:
        self._connections[worker.id].write(b"retire\n")
        # The end of the worker cancels this wait.
        await asyncio.sleep(self._retire_seconds)
        self._connections[worker.id].transport.abort()

    def _disconnect_worker(self, worker: Worker, cause: str) -> None:
        if worker.is_ready and not worker.is_leaving:
            log.warning("%s", cause)
        if connection := self._connections.pop(worker.id, None):
            connection.transport.abort()
