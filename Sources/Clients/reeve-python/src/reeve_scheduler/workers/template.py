"""The settings of workers, as a demand and as tasks."""

import inspect
import os
import site
import socket
import sys
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Literal, TypedDict

from ..client import spec
from ..client.client import Client
from ..client.spec import FilePath, TaskSpec, Time
from ..client.submission import prepare_tasks
from ..cluster import Cluster
from ..errors import ReeveError
from ..model import Constraint, Demand, Resources
from . import launcher
from .limits import LimitWait

# The master's limit for one demand.
_LOCATED_INPUTS_MAX = 64
_LAUNCH = "import os; exec(os.environ.pop('REEVE_WORKER_LAUNCHER'))"


class WorkerSettings(TypedDict, total=False):
    """The keyword arguments that describe workers. `JobSettings` describes those that aren't listed here.

    Attributes:
        memory: The memory to reserve for each worker, and its limit (default: no reservation and no limit).
        name, role, id: The framework's values in `reeve frameworks`.
        cluster: A `Cluster`, or the name of one (default: the one that the command line uses).
        failover: The time after which the workers end if your program is disconnected (default: 30s).
        python: The interpreter on the nodes (default: the path of yours, or "python3" with an image).
        host: The address at which workers reach this machine (default: the one from which it reaches the master).
        start_timeout: The time in which a running worker must connect (default: 2m).
    """

    cpus: float | str | None
    memory: int | str | None
    disk: int | str | None
    gpus: float | None
    resources: Mapping[str, int] | None
    constraints: Sequence[Constraint] | None
    prefer: Sequence[Constraint] | None
    allow_pending: bool | None
    priority: int | None
    time_limit: Time | None
    grace_period: Time | None
    env: Mapping[str, object] | None
    secrets: Sequence[str] | None
    directory: FilePath | None
    sandbox: bool | None
    upload: FilePath | None
    inputs: Sequence[str] | None
    labels: Mapping[str, str] | None
    image: FilePath | None
    driver: str | None
    mounts: Sequence[FilePath] | None
    pull: Literal["missing", "always", "never"] | None
    name: str | None
    role: str | None
    id: str | None
    cluster: Cluster | str | None
    failover: Time | None
    python: FilePath | None
    host: str | None
    start_timeout: Time | None


@dataclass(frozen=True)
class Program:
    """The Python program of each worker. It finds its ID in the variable `REEVE_TASK_ID`."""

    arguments: Sequence[str]
    """The arguments of the interpreter, such as `["-m", MODULE, ADDRESS]`."""
    packages: Sequence[str] = ()
    """The top-level modules that the node needs besides this package."""
    env: Mapping[str, str] = field(default_factory=dict)
    """Variables. The user's `env` takes precedence."""
    secrets: Mapping[str, str] = field(default_factory=dict, repr=False)
    """Variables that reach the worker as a message, so that they aren't in the journal."""


class Template:
    """Captures the directory and the variables of this process, and sends the files of `upload`."""

    def __init__(self, cluster: Cluster, settings: dict[str, Any]) -> None:
        def extract(*keys: str) -> dict[str, Any]:
            return {key: settings.pop(key) for key in keys if key in settings}

        self.python = os.fspath(settings.pop("python", "python3" if settings.get("image") else sys.executable))
        shape = Resources(**extract("cpus", "memory", "disk", "gpus", "resources"))
        placement = extract("constraints", "prefer", "allow_pending")
        with Client(cluster) as client:
            wait = LimitWait(cluster, upload=settings.get("upload"))
            self._defaults, _ = wait.call(lambda: prepare_tasks(client._connection, [TaskSpec("", [])], dict(settings)))
        inputs = [each for each in self._defaults.inputs if "%{" not in each][:_LOCATED_INPUTS_MAX]
        if placement.get("prefer"):
            inputs = []
        self.demand = Demand(
            shape, 0, inputs=inputs, image=self._defaults.image, driver=self._defaults.driver, **placement
        )
        self._launcher = inspect.getsource(launcher)

    def task(self, id: str, program: Program) -> TaskSpec:
        """Returns the task of a worker. It has the size of its slice."""
        env = {
            "PYTHONUNBUFFERED": "1",  # so that output reaches the task's log at once
            "REEVE_WORKER_LAUNCHER": self._launcher,
            "REEVE_WORKER_NEEDS": ",".join([launcher.version(), *program.packages, "reeve_scheduler"]),
            **program.env,
        }
        task = TaskSpec(id, [self.python, "-c", _LAUNCH, *program.arguments], env=env)
        task._message.MergeFrom(self._defaults)
        return task


def checked(settings: WorkerSettings) -> dict[str, Any]:
    """Returns the settings that aren't `None`. Raises `TypeError` for an unknown one."""
    for key in settings:
        spec.check_name(key, WorkerSettings.__annotations__, "worker")
    # Demands are sent later, by another thread.
    spec.encode_constraints(settings.get("constraints") or ())
    spec.encode_constraints(settings.get("prefer") or (), "prefer")
    return spec.given(settings)


def module_path(settings: Mapping[str, Any]) -> list[str]:
    """Returns `sys.path` for workers with these settings. Relative entries are in the uploaded directory."""
    paths = [Path(path).resolve() for path in sys.path]
    if settings.get("image") or settings.get("python"):
        # Another installation of Python has its own packages.
        roots = [os.path.dirname(os.__file__), *site.getsitepackages(), site.getusersitepackages()]
        paths = [path for path in paths if not any(path.is_relative_to(Path(root).resolve()) for root in roots)]
    if upload := settings.get("upload"):
        root = Path(upload).resolve()
        paths = [*(path.relative_to(root) for path in paths if path.is_relative_to(root)), Path(), *paths]
    return [str(path) for path in paths]


def local_host(cluster: Cluster) -> str:
    """Returns the IP address from which this machine reaches a master. Raises `ReeveError` if it has no route."""
    problem = ""
    for address in cluster.addresses:
        host, _, port = address.rpartition(":")
        try:
            # IPv4 comes first, because not all systems support IPv6.
            family, kind, _, _, peer = min(socket.getaddrinfo(host.strip("[]"), port, type=socket.SOCK_DGRAM))
            with socket.socket(family, kind) as probe:
                probe.connect(peer)  # sends nothing
                return str(probe.getsockname()[0])
        except OSError as error:
            problem = f"cannot reach the master at {address} ({error.strerror})"
    raise ReeveError("unavailable", problem, hint="check the cluster with `reeve status`")
