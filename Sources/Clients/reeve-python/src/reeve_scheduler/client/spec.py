"""The description of tasks to submit."""

import difflib
import json
import os
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any, Literal, SupportsIndex, TypedDict, Unpack, cast

from google.protobuf.duration_pb2 import Duration
from google.protobuf.timestamp_pb2 import Timestamp

from .. import quantity
from .._api import common_pb2, job_pb2, job_service_pb2
from ..errors import ReeveError
from ..model import Constraint
from .status import Job, TaskStatus, encode_word, encode_words

Time = timedelta | float | str
"""A `timedelta`, a number of seconds, or a text such as "1h30m"."""
FilePath = str | os.PathLike[str]
Command = str | Sequence[FilePath | float]
"""A list with a program and its arguments, or a text for Bash. With an image, `[]` runs its own command."""
Target = Job | TaskStatus | str | int
"""A job or task, or a text as on the command line: "JOB", "JOB/TASK" or "JOB/ARRAY.1-10"."""

# The variables that tasks inherit. `reeve submit` uses the same list.
_INHERITED = ("CONDA_PREFIX", "LANG", "LANGUAGE", "LD_LIBRARY_PATH", "PATH", "PYTHONPATH", "VIRTUAL_ENV")


@dataclass(frozen=True, slots=True)
class After:
    """A dependency with a condition. With `each`, a task of an array waits only for the same position of the other array."""

    target: Target
    condition: Literal["succeeded", "failed", "ended", "started", "unsuccessful"] = "succeeded"
    each: bool = False
    alternative: bool = False
    """Whether one of the dependencies with this flag suffices. The target must be in another job."""
    follows_slurm: bool = False
    """Whether an unknown job meets the condition, and `each` pairs tasks by their indices."""


Dependencies = Target | After | Iterable[Target | After]


@dataclass(frozen=True, slots=True)
class Retry:
    """Retries a task up to `limit` times, doubling the delay. Without `exit_codes` and `reasons`, any failure counts."""

    limit: int
    delay: Time = "1s"
    exit_codes: Sequence[int] = ()
    reasons: Sequence[str] = ()


@dataclass(frozen=True, slots=True)
class Signal:
    """Sends a signal, such as "USR1", some time before a time limit or checkpoint."""

    name: str
    before: Time


@dataclass(frozen=True, slots=True)
class Checkpoint:
    """Saves a directory of the sandbox regularly, and restores it for the next attempt."""

    directory: str
    interval: Time = "10m"
    warning: Signal | None = None


class Settings(TypedDict, total=False):
    """The keyword arguments that describe a task. `None` is the same as leaving one out.

    Attributes:
        cpus: The CPUs to reserve (default: 1).
        memory: The memory to reserve and its limit, such as "2GiB" (default: 64 MiB reserved, no limit).
        max_memory: The memory to which the task may grow. Set it together with `memory`.
        disk: The disk space to reserve and its limit (default: none).
        gpus: The number of GPUs, or a fraction of one, such as 0.25 (default: 0).
        resources: Custom resources, such as `{"licence": 2}`.
        nodes: The number of nodes on which the task runs at once. Resources apply to each (default: 1).
        per_node: The number of ranks on each node (default 0: the command runs once, on the first node).
        same_rack: Whether all nodes must be in one rack (default: as few racks as possible).
        time_limit: The time limit of one attempt, such as "10m" (default: unlimited).
        warning: A signal before the time limit.
        grace_period: The time between SIGTERM and SIGKILL (default: 5s).
        deadline: The time after submission by which the task should have ended. It never stops a task.
        begin_time: The earliest start. A `datetime` without a time zone is local time.
        priority: Larger is more urgent under the priority policy (default: 0).
        retries: The number of automatic retries, or a `Retry` (default: 0).
        on_node_loss: The reaction if the task's node is lost (default: "requeue"). With "fail", it never runs twice.
        env: Environment variables. Tasks also inherit PATH, the locale and the variables of virtual environments.
        secrets: Names from `Client.set_secret`, which the task gets as variables.
        directory: The working directory (default: your current one, or the sandbox for tasks with files or checkpoints).
        sandbox: Whether the task starts in an empty directory of its own.
        stdin: The standard input, at most 16 MiB.
        stdout, stderr: Files on the node for the output, such as "logs/%{index}.txt" (default: Reeve keeps the output).
        append_output: Whether the task appends to these files.
        inputs, outputs: Files that Reeve copies into the sandbox, and files that the task leaves there for others.
        checkpoint: A directory to save regularly.
        labels: Labels by which you can find the task.
        constraints: Conditions on the attributes of the node.
        prefer: Conditions for the nodes that the task waits for briefly. In an array, a value can be "%{value}".
        placement: The rule that chooses the node (default: the cluster's).
        exclusive: Whether the node runs no other task at the same time.
        apart, apart_by: Tasks with the same `apart` never share a node, or with `apart_by="rack"` a rack.
        image: The container image to run in, such as "python:3.13", or its path. "" ignores the job's image.
        driver: The driver that runs the container, such as "docker" (default: any that takes the image).
        mounts: Paths of the node for the container, each as "SOURCE[:TARGET][:ro]". They add to those of the job.
        network: The network of the container (default: "host").
        pull: When the node pulls the image (default: "missing").
    """

    cpus: float | str | None
    memory: int | str | None
    max_memory: int | str | None
    disk: int | str | None
    gpus: float | None
    resources: Mapping[str, int] | None
    nodes: int | None
    per_node: int | None
    same_rack: bool | None
    time_limit: Time | None
    warning: Signal | None
    grace_period: Time | None
    deadline: Time | None
    begin_time: datetime | None
    priority: int | None
    retries: int | Retry | None
    on_node_loss: Literal["requeue", "wait", "fail"] | None
    env: Mapping[str, object] | None
    secrets: Sequence[str] | None
    directory: FilePath | None
    sandbox: bool | None
    stdin: str | bytes | None
    stdout: FilePath | None
    stderr: FilePath | None
    append_output: bool | None
    inputs: Sequence[str] | None
    outputs: Sequence[str] | None
    checkpoint: Checkpoint | None
    labels: Mapping[str, str] | None
    constraints: Sequence[Constraint] | None
    prefer: Sequence[Constraint] | None
    placement: Literal["pack", "spread"] | None
    exclusive: bool | None
    apart: str | None
    apart_by: Literal["node", "rack"] | None
    image: FilePath | None
    driver: str | None
    mounts: Sequence[FilePath] | None
    network: Literal["host", "none"] | None
    pull: Literal["missing", "always", "never"] | None


@dataclass(frozen=True, slots=True)
class Resume:
    """Lets a new job reuse the results of an ended one, like `reeve submit --resume`."""

    job: Target
    rerun: str | Sequence[str] = ()
    """The tasks or arrays that run in any case."""
    dry_run: bool = False
    """Whether to submit nothing. Only `resume_report` of the returned job is set then."""


class JobSettings(Settings, total=False):
    """The keyword arguments that describe a job. Those of `Settings` apply to all its tasks, and `labels` to the job.

    Attributes:
        id: An ID of your choice (default: a number). A used ID raises the code `conflict`, unless you `resume` its job.
        name: A name for display.
        role: The role whose share, guarantee and limit apply (default: your default role).
        comment: A note that all users can read (default: none).
        singleton: Whether to wait for your earlier jobs with the same name. It needs one task or array (default: no).
        notify: The events that send a message: "failed", "ended" or "started" (default: none).
        notify_channel: One of `Client.channels` (default: the first for mail).
        notify_to: Mail addresses (default: yours).
        hold: Whether the tasks wait for `Client.release`.
        allow_pending: Whether to accept tasks that fit on no current node.
        max_failures: The number of failed tasks at which the others are cancelled (default: no limit).
        open: Whether you can add tasks. The job then doesn't end before `Client.close_job`.
        upload: A directory of at most 100 MiB. Each task starts in a copy of it, without the files that
            .gitignore or .reeveignore exclude. Files that can't arrive intact cause a warning.
            You get `OSError` if a file can't be read.
        resume: An ended job, or a `Resume`. Its unchanged, completed tasks don't run again.
    """

    id: str | None
    name: str | None
    role: str | None
    comment: str | None
    singleton: bool | None
    notify: str | Sequence[str] | None
    notify_channel: str | None
    notify_to: str | Sequence[str] | None
    hold: bool | None
    allow_pending: bool | None
    max_failures: int | None
    open: bool | None
    upload: FilePath | None
    resume: Target | Resume | None


class TaskSpec:
    """One task or array, for a job of `Client` or for `Framework.accept`.

        TaskSpec("render", ["./render", "%{index}"], array=100, after="fetch", memory="2GiB")

    Args:
        id: The ID in the job. The tasks of the array "render" are "render.0", "render.1" and so on.
        command: A list with a program and its arguments, or a text for `bash -eo pipefail`.
        array: The number of tasks, a `range`, or indices such as "1-10,20". The command gets each as `%{index}`.
        values: One task for each of these. The command gets it as `%{value}`. Dictionaries and lists become JSON.
        grid: One task for each combination, such as {"lr": [0.1, 0.01]}. The command gets `%{value.lr}`.
        max_parallel: The limit on tasks of the array that run at once (default: none).
        after: The tasks that must succeed first, or `After` for other conditions. A text is a task of the same job.
            For another job, pass its `Job`, a `TaskStatus` or "JOB/TASK".
        settings: See `Settings`.
    """

    __slots__ = ("_message", "_settings")

    def __init__(
        self,
        id: str,
        command: Command,
        *,
        array: int | range | str | None = None,
        values: Iterable[object] | None = None,
        grid: Mapping[str, Iterable[object]] | None = None,
        max_parallel: int = 0,
        after: Dependencies = (),
        **settings: Unpack[Settings],
    ) -> None:
        self._settings = given(settings)
        self._message = _encode_settings(self._settings)
        self._message.task_id = id
        if isinstance(command, str):
            self._message.shell_command = command
        else:
            self._message.command.extend(map(_text, command))
        if array is not None or values is not None or grid is not None or max_parallel:
            self._message.array.CopyFrom(_array(array, values, max_parallel))
            for name, axis in (grid or {}).items():
                self._message.array.grid.add(name=name, values=_values(axis, f"grid.{name}"))
        self._message.dependencies.extend(map(_dependency, dependencies(after)))


def given(settings: Mapping[str, Any]) -> dict[str, Any]:
    """Returns the settings that aren't `None`."""
    return {key: value for key, value in settings.items() if value is not None}


def dependencies(after: Dependencies) -> list[After]:
    """Returns one dependency or several as a list."""
    targets = [after] if isinstance(after, Target | After) else after
    return [each if isinstance(each, After) else After(each) for each in targets]


def other_jobs(after: Dependencies) -> list[After]:
    """Returns dependencies in which a name without a slash is a job, not a task."""
    return [replace(each, target="/".join(split(each.target))) for each in dependencies(after)]


def split(target: Target) -> tuple[str, str]:
    """Returns the IDs of the job and the task. The second is empty for a whole job."""
    job, _, task = str(target).partition("/")
    # An empty ID would select all jobs.
    if not isinstance(target, Target) or not job:
        raise ReeveError(
            "invalid", f"invalid job or task {target!r}", hint='pass a Job, a TaskStatus, "JOB" or "JOB/TASK"'
        )
    return job, task


def user_environment() -> Mapping[str, str]:
    """Returns the variables of this process, without those that Reeve has set for the task in which it runs."""
    if "REEVE_GENERATED" not in os.environ:
        return os.environ
    # GeneratedVariables.swift describes the marks.
    marks = f" {os.environ['REEVE_GENERATED']} "
    kept = {
        key: value for key, value in os.environ.items() if f" {key} " not in marks and f" {key}:{value} " not in marks
    }
    if "PATH" in kept:
        kept["PATH"] = ":".join(part for part in kept["PATH"].split(":") if f" PATH:{part} " not in marks)
    return kept


def inherited_environment() -> dict[str, str]:
    """Returns the variables that tasks inherit from this process."""
    variables = user_environment()
    return {name: variables[name] for name in variables if name in _INHERITED or name.startswith("LC_")}


def inherited_umask() -> int | None:
    """Returns the umask of this process, if /proc has it. `os.umask` would change it for other threads."""
    try:
        with open("/proc/self/status", "rb", buffering=0) as status:
            return int(status.read(256).partition(b"\nUmask:\t")[2][:4], 8)
    except (OSError, ValueError):
        return None


def encode_tasks(
    tasks: Iterable[TaskSpec], defaults: dict[str, Any]
) -> tuple[job_pb2.TaskSpec, list[job_pb2.TaskSpec]]:
    """Returns the messages for the defaults and the tasks, with the directory and variables of this process."""
    shared = _encode_settings(defaults)
    shared.inherited_env.update(inherited_environment())
    if (umask := inherited_umask()) is not None:
        shared.umask = umask
    shared.directory = _directory(defaults, {})
    if shared_pwd := _inherited_directory(defaults, {}):
        shared.inherited_env["PWD"] = shared_pwd
    messages = []
    for task in tasks:
        changes: dict[str, Any] = {}
        if task._settings and (directory := _directory(task._settings, defaults)) != shared.directory:
            changes["directory"] = directory
        if task._settings and (pwd := _inherited_directory(task._settings, defaults)) != shared_pwd:
            changes["inherited_env"] = {"PWD": pwd}
        message = task._message
        if changes:
            # The caller may submit the same `TaskSpec` again, with other defaults.
            message = job_pb2.TaskSpec(**changes)
            message.MergeFrom(task._message)
        messages.append(message)
    return shared, messages


def encode_framework_task(task: TaskSpec) -> job_pb2.TaskSpec:
    """Returns the message of a task that inherits nothing, so that a restarted framework repeats the same accept."""
    if not (directory := _directory(task._settings, {"sandbox": True})):
        return task._message
    message = job_pb2.TaskSpec(directory=directory)
    message.MergeFrom(task._message)
    return message


def encode_file_options(
    params: Mapping[str, object], after: Dependencies, settings: Mapping[str, Any]
) -> job_service_pb2.JobFileOptions:
    """Returns the values that take precedence over those in a job file."""
    fields = {field.name: value for field, value in _encode_settings(given(settings)).ListFields()}
    options = job_service_pb2.JobFileOptions(dependencies=map(_dependency, other_jobs(after)), **fields)
    for name, value in given(params).items():
        is_list = isinstance(value, Iterable) and not isinstance(value, str | bytes | Mapping)
        item = list(cast("Iterable[object]", value)) if is_list else value
        options.params[name] = json.dumps(item, default=_text) if isinstance(item, list | dict | bool) else _text(item)
    return options


def _inherited_directory(own: Mapping[str, Any], defaults: Mapping[str, Any]) -> str:
    """The value of PWD that tells the node that the working directory of an image takes precedence. Empty: none."""
    is_named = "directory" in own or ("directory" in defaults and "sandbox" not in own)
    return _directory(own, defaults) if own.get("image", defaults.get("image")) and not is_named else ""


def _directory(own: Mapping[str, Any], defaults: Mapping[str, Any]) -> str:
    """Chooses the working directory as `reeve submit` does. Empty: the sandbox."""
    for settings in (own, defaults):
        if "directory" in settings:
            if settings.get("sandbox"):
                raise ReeveError("invalid", "both directory and sandbox are set", "sandbox", "remove one of them")
            return _start_directory(_text(settings["directory"]))
        if "sandbox" in settings:
            return "" if settings["sandbox"] else os.getcwd()
    has_files = any(own.get(key, defaults.get(key)) for key in ("inputs", "outputs", "checkpoint"))
    return "" if has_files else os.getcwd()


def _start_directory(path: str) -> str:
    """Makes a path absolute, as `reeve submit` does. Only the node can resolve "..", which may follow a link."""
    if not path:
        raise ReeveError("invalid", "the directory is empty", "directory", "give a path, or leave it out")
    # No shell expands "~" or "$HOME", so the master rejects them.
    if path.startswith(("/", "~", "$")):
        return path
    return os.getcwd() if path == "." else os.path.join(os.getcwd(), path)


def _values(values: Iterable[object], field: str) -> list[str]:
    if isinstance(values, str | bytes) or not isinstance(values, Iterable):
        raise ReeveError("invalid", f'"{_text(values)}" is a single text or number', field, "pass a list")
    if isinstance(values, Mapping) or hasattr(values, "columns"):
        hint = 'pass a list, such as `frame.to_dict("records")`, or use grid'
        raise ReeveError("invalid", f"a {type(values).__name__} would give only its keys as values", field, hint)
    return [
        json.dumps(each, default=_text) if isinstance(each, dict | list | tuple) else _text(each) for each in values
    ]


def _array(indices: int | range | str | None, values: Iterable[object] | None, max_parallel: int) -> job_pb2.ArraySpec:
    array = job_pb2.ArraySpec(values=_values(() if values is None else values, "values"))
    array.max_parallel = max_parallel
    if (values is not None and not array.values) or (indices is not None and not indices):
        raise ReeveError("invalid", "the array has no tasks", "array" if values is None else "values")
    if isinstance(indices, range):
        array.indices = f"{indices[0]}-{indices[-1]}:{indices.step}"
    elif isinstance(indices, str):
        array.indices = indices
    elif isinstance(indices, SupportsIndex):
        array.count = indices
    elif indices is not None:
        hint = 'pass a number of tasks, a range, or a text such as "1,5"'
        raise ReeveError("invalid", f"a {type(indices).__name__} can't give the indices", "array", hint)
    return array


def _dependency(after: After) -> job_pb2.Dependency:
    is_own = isinstance(after.target, str) and "/" not in after.target
    job, task = ("", str(after.target)) if is_own else split(after.target)
    condition = encode_word(job_pb2.DependencyCondition, after.condition, "after")
    return job_pb2.Dependency(
        job_id=job,
        task_id=task,
        condition=condition,
        each=after.each,
        alternative=after.alternative,
        follows_slurm=after.follows_slurm,
    )


def _text(value: object) -> str:
    return os.fsdecode(value) if isinstance(value, os.PathLike | bytes) else str(value)


def texts(values: str | Iterable[object]) -> list[str]:
    """Returns one text or several as a list."""
    return [values] if isinstance(values, str) else [_text(value) for value in values]


def duration(time: Time, field: str) -> Duration:
    """Converts a time span. Raises `ReeveError` with `field` if it is invalid."""
    seconds, micros = divmod(quantity.micros(time, field), 10**6)
    return Duration(seconds=seconds, nanos=micros * 1_000)


def timestamp(time: datetime) -> Timestamp:
    """Converts a time. Without a time zone it is local time."""
    return Timestamp(seconds=int(time.replace(microsecond=0).timestamp()), nanos=time.microsecond * 1_000)


def _signal(signal: Signal, field: str) -> job_pb2.SignalWarning:
    return job_pb2.SignalWarning(signal=signal.name, lead_time=duration(signal.before, field))


def _retry(retry: int | Retry, field: str) -> job_pb2.RetryPolicy:
    if not isinstance(retry, Retry):
        return job_pb2.RetryPolicy(limit=retry)
    reasons = encode_words(common_pb2.FailureReason, retry.reasons, field)
    delay = duration(retry.delay, field)
    return job_pb2.RetryPolicy(limit=retry.limit, delay=delay, exit_codes=retry.exit_codes, reasons=reasons)


def _checkpoint(rule: Checkpoint, field: str) -> job_pb2.CheckpointPolicy:
    warning = _signal(rule.warning, field) if rule.warning else None
    return job_pb2.CheckpointPolicy(directory=rule.directory, interval=duration(rule.interval, field), warning=warning)


def encode_constraints(constraints: Iterable[Constraint], field: str = "constraints") -> list[common_pb2.Constraint]:
    """Converts the constraints of a task or a demand."""
    try:
        return [
            common_pb2.Constraint(attribute=each.attribute, values=texts(each.values), negated=each.excluded)
            for each in constraints
        ]
    except (AttributeError, TypeError):
        hint = 'pass a list such as [reeve_scheduler.Constraint("rack", ["rack-1"])]'
        raise ReeveError("invalid", f"invalid constraints {constraints!r}", field, hint) from None


def encode_image(image: FilePath, _: str) -> str:
    """Makes a path absolute, as `reeve submit` does."""
    text = _text(image)
    is_path = not isinstance(image, str) or text.startswith(".") or (text.endswith(".sif") and ":" not in text)
    return _absolute(text) if is_path else text


def _absolute(path: str) -> str:
    # The master rejects "~", because the home directory may be another one on the node.
    if path.startswith(("/", "~")):
        return path
    start = Path.cwd()
    parts = list(Path(path).parts)
    # A later ".." may follow a link, so only the node can resolve it.
    while parts[:1] == [".."]:
        start = start.parent
        del parts[0]
    return str(start.joinpath(*parts))


def _mount(text: str, field: str) -> common_pb2.Mount:
    paths = text.split(":")
    mode = paths.pop() if len(paths) > 1 and paths[-1] in ("ro", "rw") else "rw"
    if len(paths) > 2 or "" in paths:
        hint = 'write "SOURCE[:TARGET][:ro]", such as "/data" or "/data:/mnt:ro"'
        raise ReeveError("invalid", f'invalid mount "{text}"', field, hint)
    return common_pb2.Mount(source=_absolute(paths[0]), target="".join(paths[1:]), read_only=mode == "ro")


def _same(value: object, _: str) -> object:
    return value


# For each setting, its field in the API and a function of its value and its name.
_FIELDS: dict[str, tuple[str, Callable[[Any, str], Any]]] = {
    "cpus": ("cpus", lambda cpus, field: quantity.cpu_millis(cpus, field) / 1_000),
    "memory": ("memory_bytes", quantity.size),
    "max_memory": ("max_memory_bytes", quantity.size),
    "disk": ("disk_bytes", quantity.size),
    "gpus": ("gpus", _same),
    "resources": ("custom_resources", _same),
    "nodes": ("nodes", _same),
    "per_node": ("per_node", _same),
    "same_rack": ("same_rack", _same),
    "time_limit": ("time_limit", duration),
    "warning": ("warning", _signal),
    "grace_period": ("grace_period", duration),
    "deadline": ("deadline", duration),
    "begin_time": ("begin_time", lambda time, _: timestamp(time)),
    "priority": ("priority", _same),
    "retries": ("retry", _retry),
    "on_node_loss": ("on_node_loss", lambda word, field: encode_word(job_pb2.NodeLossAction, word, field)),
    "env": ("env", lambda env, _: {name: _text(value) for name, value in env.items()}),
    "secrets": ("secrets", lambda names, _: texts(names)),
    "stdin": ("stdin", lambda data, _: data.encode() if isinstance(data, str) else data),
    "stdout": ("stdout_path", lambda path, _: _text(path)),
    "stderr": ("stderr_path", lambda path, _: _text(path)),
    "append_output": ("append_output", _same),
    "inputs": ("inputs", lambda paths, _: texts(paths)),
    "outputs": ("outputs", lambda paths, _: texts(paths)),
    "checkpoint": ("checkpoint", _checkpoint),
    "labels": ("labels", _same),
    "constraints": ("constraints", encode_constraints),
    "prefer": ("prefer", encode_constraints),
    "placement": ("placement", lambda word, field: encode_word(common_pb2.PlacementRule, word, field)),
    "exclusive": ("exclusive", _same),
    "apart": ("apart", _same),
    "apart_by": ("apart_by", lambda word, field: encode_word(job_pb2.FailureDomain, word, field)),
    "image": ("image", encode_image),
    "driver": ("driver", _same),
    "mounts": ("mounts", lambda mounts, field: [_mount(text, field) for text in texts(mounts)]),
    "network": ("network", lambda word, field: encode_word(common_pb2.NetworkMode, word, field)),
    "pull": ("pull", lambda word, field: encode_word(common_pb2.PullPolicy, word, field)),
}


# Names of the command line and of other schedulers that aren't spelled like their setting.
_OTHER_NAMES = {
    "time": "time_limit",
    "timeout": "time_limit",
    "walltime": "time_limit",
    "mem": "memory",
    "cores": "cpus",
    "gpu": "gpus",
    "begin": "begin_time",
    "grace": "grace_period",
    "warn": "warning",
    "apartBy": "apart_by",
    "memory_max": "max_memory",
    "cwd": "directory",
    "environment": "env",
}


def check_name(key: str, known: Collection[str], subject: str) -> None:
    """Raises `TypeError` with a suggestion if a setting is unknown."""
    if key not in known:
        similar = difflib.get_close_matches(_OTHER_NAMES.get(key, key), known, n=1)
        raise TypeError(f"unknown {subject} setting {key!r}" + (f". Did you mean {similar[0]!r}?" if similar else ""))


def _encode_settings(settings: Mapping[str, Any]) -> job_pb2.TaskSpec:
    fields = {}
    for key, value in settings.items():
        if key in _FIELDS:
            field, convert = _FIELDS[key]
            try:
                fields[field] = convert(value, key)
            except AttributeError as error:
                hint = "see its type with `help(Settings)`"
                raise ReeveError("invalid", f"{key} can't be a {type(value).__name__}", key, hint) from error
        else:
            check_name(key, Settings.__annotations__, "task")
    return job_pb2.TaskSpec(**fields)
