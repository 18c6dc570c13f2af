"""Starts a command with variables that the master must not store.

The variables arrive as lines of a private file. For a worker, this file has the messages of its task, and the launcher
first checks the Python of the node. Other tasks run `launcher FILE SECONDS COMMAND...`, and wait that long for the file.

A worker's task gets this text, because the node may lack the package. It must run in any Python 3.
"""

import base64
import json
import os
import signal
import sys
import time
import zlib
from importlib.util import find_spec

# A message has at most 64 KiB.
_PART_BYTES = 60000


def encode(inherited: "dict[str, str]", overrides: "dict[str, str]") -> "list[str]":
    """Returns the lines. The task's own variables replace `inherited`, and `overrides` replace both."""
    data = base64.b64encode(zlib.compress(json.dumps([inherited, overrides]).encode()))
    parts = [data[start : start + _PART_BYTES].decode() for start in range(0, len(data), _PART_BYTES)]
    return [f"{zlib.crc32(data)} {index} {len(parts)} {part}" for index, part in enumerate(parts)]


def _decode(lines: "list[str]") -> "dict[str, str]":
    """Returns all variables. Empty: a part is missing."""
    # Messages can be lost or repeated, and a restarted program may send other values.
    versions: dict[str, dict[int, str]] = {}
    for checksum, index, count, part in map(str.split, lines):
        parts = versions.setdefault(checksum, {})
        parts[int(index)] = part
        if len(parts) == int(count):
            data = base64.b64decode("".join(parts[each] for each in sorted(parts)))
            inherited, overrides = json.loads(zlib.decompress(data))
            return {**inherited, **os.environ, **overrides}
    return {}


def _launch(command: "list[str]", path: str, prefix: str, seconds: float) -> None:
    deadline = time.monotonic() + seconds
    while True:
        try:
            with open(path) as file:
                lines = [line[len(prefix) :] for line in file if line.startswith(prefix) and line.endswith("\n")]
        except FileNotFoundError:
            lines = []
        variables = _decode(lines)
        if variables:
            # Python ignores this signal, and the command would inherit that.
            signal.signal(signal.SIGPIPE, signal.SIG_DFL)
            os.execvpe(command[0], command, variables)
        if time.monotonic() > deadline:
            sys.exit(f'the file "{path}" with your variables is missing\nhint: share its directory with this node')
        time.sleep(0.005)


def _launch_worker(expected: str, *packages: str) -> None:
    if version() != expected:
        sys.exit(f"the Python version of {sys.executable} is {version()}, but your program runs in {expected}")
    for package in packages:
        if not find_spec(package):
            sys.exit(f'{sys.executable} lacks the package "{package}"')
    path = os.environ.get("REEVE_MESSAGES") or sys.exit("this driver can't pass messages to tasks: use another one")
    # The group replaces a requeued worker. Another attempt of its task must therefore not start.
    _launch([sys.executable, *sys.argv[1:]], path, os.environ["REEVE_ATTEMPT"] + " ", float("inf"))


def version() -> str:
    """Returns a text such as "cpython 3.11". Pickled functions work only within one such version."""
    return "{} {}.{}".format(sys.implementation.name, *sys.version_info)


if __name__ == "__main__":
    if "REEVE_WORKER_NEEDS" in os.environ:
        _launch_worker(*os.environ.pop("REEVE_WORKER_NEEDS").split(","))
    else:
        _launch(sys.argv[3:], sys.argv[1], "", float(sys.argv[2]))
