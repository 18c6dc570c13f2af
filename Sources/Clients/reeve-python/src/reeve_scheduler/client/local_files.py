"""Records the files that a job names, for a later resume. `LocalFileSearch` of the command line has the same rules."""

import itertools
import json
import math
import os
import re
import stat
import threading
from collections.abc import Iterable, Iterator, Mapping
from concurrent.futures import Future
from typing import Any, NamedTuple

import yaml

from .._api import job_pb2
from .._api import job_service_pb2 as pb

# The nodes have their own versions of these files.
_NODE_PATHS = ("/bin/", "/usr/bin/", "/proc/", "/sys/")
_FILES_MAX, _LOOKUPS_PER_FILE = 2_000, 8
_PARAMETER = re.compile(r"%\{params\.([\w.-]+)\}")
_TARGET = re.compile(r""">[ \t"']*[^ \t"';&|()<>`]*""")
_PARTS = [re.compile(f"[^\"'{separators}]+") for separators in ["", " \t;&|()<`", " \t;&|()<`=,:@"]]
_START = re.compile(r"^(~|\$\{?(\w+)\}?)(?=/|$)")


class Effort(NamedTuple):
    """The limits of a search. If a file system doesn't answer in time, the job has no record."""

    names: int
    lookups: int
    """Each file that is found allows more lookups."""
    files: float
    seconds: float
    job_file_characters: float


BRIEF = Effort(names=10_000, lookups=500, files=_FILES_MAX, seconds=5, job_file_characters=64 << 10)
"""A later resume judges the remaining files by their times."""
THOROUGH = Effort(names=5_000_000, lookups=5_000_000, files=math.inf, seconds=120, job_file_characters=math.inf)
"""For a resume. The limits only protect the memory of this process."""


class _Name(NamedTuple):
    text: str
    path: str
    directory: str
    search_path: str


def of_tasks(defaults: job_pb2.TaskSpec, tasks: Iterable[job_pb2.TaskSpec], effort: Effort) -> job_pb2.LocalFiles:
    """Returns the files that commands, variables and values name."""
    result: Future[job_pb2.LocalFiles] = Future()

    def search() -> None:
        try:
            result.set_result(_search((name for task in tasks for name in _task_names(defaults, task)), effort))
        except Exception as error:
            result.set_exception(error)

    try:
        # No thread starts while the program exits.
        threading.Thread(target=search, daemon=True).start()
        return result.result(effort.seconds)
    except (RuntimeError, TimeoutError):
        return job_pb2.LocalFiles()


def _search(names: Iterable[_Name], effort: Effort) -> job_pb2.LocalFiles:
    files: list[job_pb2.LocalFile] = []
    known, lookups, is_complete = set(), effort.lookups, True
    for count, name in enumerate(names):
        if count == effort.names or lookups <= 0 or len(files) >= effort.files:
            is_complete = False
            break
        if name in known:
            continue
        known.add(name)
        is_program = name.search_path and not re.search("[/ %$]", name.text)
        programs = [f"{part}/{name.text}" for part in name.search_path.split(":")] if is_program else []
        for candidates in [name.path], programs:
            for path in filter(os.path.isabs, (os.path.join(name.directory, each) for each in candidates)):
                file = _stamp(name.text, path)
                lookups += _LOOKUPS_PER_FILE if file else -1
                if file:
                    files += [] if path.startswith(_NODE_PATHS) else [file]
                    break
    files.sort(key=lambda file: -file.change_time.ToNanoseconds())
    return job_pb2.LocalFiles(files=files[:_FILES_MAX], complete=is_complete and len(files) <= _FILES_MAX)


def _stamp(name: str, path: str) -> job_pb2.LocalFile | None:
    try:
        status, link = os.stat(path), os.lstat(path)
    except (OSError, ValueError):
        return None
    file = job_pb2.LocalFile(name=name, size_bytes=status.st_size)
    file.change_time.FromNanoseconds(max(status.st_ctime_ns, link.st_ctime_ns))
    return file if stat.S_ISREG(status.st_mode) else None


def _names(argument: str) -> list[str]:
    """Returns an argument, its quoted parts, its words and their parts, without comment lines and targets of `>`."""
    lines = [line for line in argument.split("\n") if not line.lstrip(" \t").startswith("#")]
    texts = [text for line in lines for text in _TARGET.split(line)]
    return list(dict.fromkeys([argument, *(name for text in texts for part in _PARTS for name in part.findall(text))]))


def _task_names(defaults: job_pb2.TaskSpec, task: job_pb2.TaskSpec) -> Iterator[_Name]:
    directory = task.directory if task.HasField("directory") else defaults.directory
    image = task.image if task.HasField("image") else defaults.image
    chosen = {**defaults.env, **task.env}
    env = {**defaults.inherited_env, **chosen}

    def variable(use: re.Match[str]) -> str:
        return env.get(use[2] or "HOME") or os.environ.get(use[2] or "HOME") or use[0]

    def located(texts: Iterable[str], search_path: str = "") -> Iterator[_Name]:
        return (_Name(text, _START.sub(variable, text), directory, search_path) for text in texts if text)

    words = [*(task.command or ["bash", task.shell_command]), *chosen.values()]
    names = [name for word in words for name in _names(word)]
    names += [image, *(mount.source for mount in (*defaults.mounts, *task.mounts))]
    yield from located(names, "" if image else env.get("PATH", ""))
    yield from located(env.values())
    patterns = [name for name in names if "%{" in name]
    if patterns or task.array.values or task.array.grid:
        for index, parts in zip(_indices(task.array), _value_parts(task.array), strict=False):
            expanded = [_expand(name, parts | {"index": str(index)}) for name in patterns]
            yield from located([*expanded, *parts.values(), *_names(parts.get("value", ""))])


def _expand(word: str, texts: Mapping[str, str]) -> str:
    return re.sub(r"%\{([\w.-]+)\}", lambda use: texts.get(use[1], use[0]), word)


def _value_parts(array: job_pb2.ArraySpec) -> Iterator[dict[str, str]]:
    """Yields the value and the fields of each task, by their placeholders. It never ends."""
    if array.grid:
        for texts in itertools.product(*(axis.values for axis in array.grid)):
            yield {f"value.{axis.name}": text for axis, text in zip(array.grid, texts, strict=True)}
    for value in array.values:
        try:
            fields = json.loads(value, parse_int=str, parse_float=str).items()
        except (AttributeError, RecursionError, ValueError):
            fields = ()
        yield {"value": value} | {f"value.{name}": text for name, text in fields if isinstance(text, str)}
    yield from itertools.repeat({})


def _indices(array: job_pb2.ArraySpec) -> Iterator[int]:
    if not array.indices:
        sizes = [len(axis.values) for axis in array.grid] or [len(array.values)]
        yield from range(array.count or math.prod(sizes))
    for first, last, step in re.findall(r"(\d+)(?:-(\d+))?(?::([1-9]\d*))?", array.indices.partition("%")[0]):
        yield from range(int(first), int(last or first) + 1, int(step or 1))


def of_job_file(request: pb.CreateJobRequest, effort: Effort) -> job_pb2.LocalFiles:
    """Like `of_tasks`. An unusual file gets no record, so that a resume warns. The master reports errors."""
    if len(request.job_file) > effort.job_file_characters:
        return job_pb2.LocalFiles()
    try:
        job = _parse(request.job_file)
        params = job.pop("params", {})
        for name, text in request.file_options.params.items():
            is_list = isinstance(params.get(name), list)
            params[name] = _parse(text if text.startswith("[") else f"[{text}]") if is_list else text
        tasks = (_task(job.get("defaults", {}), task, params, request) for task in job["tasks"])
        return of_tasks(job_pb2.TaskSpec(inherited_env=request.submitter.env), tasks, effort)
    except (yaml.YAMLError, AttributeError, LookupError, TypeError, ValueError):
        return job_pb2.LocalFiles()


def _parse(text: str) -> Any:
    """Reads all scalars as texts."""
    return yaml.load(text, getattr(yaml, "CBaseLoader", yaml.BaseLoader))


def _texts(value: str | list[str], params: Mapping[str, Any]) -> list[str]:
    """Inserts the parameters into a text or a list."""
    texts = []
    for item in value if isinstance(value, list) else [value]:
        if whole := _PARAMETER.fullmatch(item):
            texts += _texts(params[whole[1]], {})
        else:
            texts.append(_PARAMETER.sub(lambda use: " ".join(_texts(params[use[1]], {})), item))
    return texts


def _task(
    defaults: dict[str, Any], own: dict[str, Any], params: Mapping[str, Any], request: pb.CreateJobRequest
) -> job_pb2.TaskSpec:
    keys = defaults | own.get("<<", {}) | own

    def text(key: str) -> str:
        return " ".join(_texts(keys.get(key, ""), params))

    env = {
        name: " ".join(_texts(each, params)) for name, each in (defaults.get("env", {}) | keys.get("env", {})).items()
    }
    task = job_pb2.TaskSpec(env=env | dict(request.file_options.env), image=text("image"))
    command = keys.get("command", [])
    task.command.extend(_texts(command if isinstance(command, list) else ["bash", command], params))
    task.array.indices = text("array")
    task.array.values.extend(_texts(keys.get("values", []), params))
    for name, values in keys.get("grid", {}).items():
        task.array.grid.add(name=name, values=_texts(values, params))
    has_files = request.submitter.uploads or any(keys.get(key) for key in ("inputs", "outputs", "checkpoint"))
    if "directory" in keys or text("sandbox") == "false" or not (text("sandbox") or has_files):
        task.directory = os.path.join(request.submitter.directory, text("directory"))
    return task
