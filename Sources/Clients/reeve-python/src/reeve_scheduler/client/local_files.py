"""Records the files that a job names, for a later resume. `LocalFileSearch` of the command line has the same rules."""

import itertools
import json
import math
import os
import re
import stat
import threading
from collections.abc import Iterable, Iterator, Mapping, Sequence
from concurrent.futures import Future
from typing import Any

import yaml

from .._api import job_pb2
from .._api import job_service_pb2 as pb

# The nodes have their own versions of these files.
_NODE_PATHS = ("/bin/", "/usr/bin/", "/proc/", "/sys/")
# These limits keep the search short. Each file that is found allows more lookups.
_FILES_MAX, _WORDS_MAX, _LOOKUPS, _LOOKUPS_PER_FILE = 2_000, 10_000, 500, 8
# A file system may not answer. The job then has no record, so that a resume warns.
_SECONDS_MAX = 5
_JOB_FILE_CHARACTERS_MAX = 64 << 10
_PARAMETER = re.compile(r"%\{params\.([\w.-]+)\}")


def of_tasks(
    defaults: job_pb2.TaskSpec, tasks: Iterable[job_pb2.TaskSpec], parameters: Sequence[str] = ()
) -> job_pb2.LocalFiles:
    """Returns the files that programs, arguments, variables, parameters and values name."""
    result: Future[job_pb2.LocalFiles] = Future()

    def search() -> None:
        try:
            result.set_result(_search(defaults, tasks, parameters))
        except Exception as error:
            result.set_exception(error)

    try:
        # No thread starts while the program exits.
        threading.Thread(target=search, daemon=True).start()
        return result.result(_SECONDS_MAX)
    except (RuntimeError, TimeoutError):
        return job_pb2.LocalFiles()


def _search(
    defaults: job_pb2.TaskSpec, tasks: Iterable[job_pb2.TaskSpec], parameters: Sequence[str]
) -> job_pb2.LocalFiles:
    found, lookups = job_pb2.LocalFiles(), _LOOKUPS
    known = set()
    for count, word in enumerate(word for task in tasks for word in _words(defaults, task, parameters)):
        if count == _WORDS_MAX or lookups <= 0 or len(found.files) == _FILES_MAX:
            return found
        if word in known:
            continue
        known.add(word)
        name, directory, search_path = word
        for path in filter(os.path.isabs, (os.path.join(directory, part, name) for part in search_path.split(":"))):
            if not (status := _status(path)):
                lookups -= 1
                continue
            lookups += _LOOKUPS_PER_FILE
            if not path.startswith(_NODE_PATHS):
                file = found.files.add(name=name, size_bytes=status.st_size, parameter=name in parameters)
                file.modify_time.seconds, file.modify_time.nanos = divmod(status.st_mtime_ns, 10**9)
            break
    found.complete = True
    return found


def _status(path: str) -> os.stat_result | None:
    try:
        status = os.stat(path)
    except (OSError, ValueError):
        return None
    return status if stat.S_ISREG(status.st_mode) else None


def _words(
    defaults: job_pb2.TaskSpec, task: job_pb2.TaskSpec, parameters: Sequence[str]
) -> Iterator[tuple[str, str, str]]:
    """Yields each word with the task's directory. Only the program has a search path."""
    directory = task.directory if task.HasField("directory") else defaults.directory
    image = task.image if task.HasField("image") else defaults.image
    env = {**defaults.inherited_env, **defaults.env, **task.env}
    command = list(task.command) or ["bash", task.shell_command]
    if not image and "/" not in command[0]:
        yield command[0], directory, env.get("PATH", "")
    words = [*command, *env.values(), image, *(mount.source for mount in (*defaults.mounts, *task.mounts))]
    yield from ((word, directory, "") for word in (*parameters, *words) if word)
    patterns = [word for word in words if "%{" in word]
    if patterns or task.array.values or task.array.grid:
        for index, parts in zip(_indices(task.array), _value_parts(task.array), strict=False):
            expanded = [_expand(word, parts | {"index": str(index)}) for word in patterns]
            yield from ((word, directory, "") for word in (*expanded, *parts.values()))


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


def of_job_file(request: pb.CreateJobRequest) -> job_pb2.LocalFiles:
    """Like `of_tasks`. A large or unusual file gets no record, so that a resume warns. The master reports errors."""
    if len(request.job_file) > _JOB_FILE_CHARACTERS_MAX:
        return job_pb2.LocalFiles()
    try:
        job = _parse(request.job_file)
        params = job.pop("params", {})
        for name, text in request.file_options.params.items():
            is_list = isinstance(params.get(name), list)
            params[name] = _parse(text if text.startswith("[") else f"[{text}]") if is_list else text
        tasks = (_task(job.get("defaults", {}), task, params, request) for task in job["tasks"])
        values = [text for value in params.values() for text in _texts(value, {})]
        return of_tasks(job_pb2.TaskSpec(inherited_env=request.submitter.env), tasks, values)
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
