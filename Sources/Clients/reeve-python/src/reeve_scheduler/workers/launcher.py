"""Checks the Python of a node, waits for the secrets, and becomes the worker.

The task gets this text, because the node may lack the package. It must run in any Python 3.
"""

import json
import os
import sys
import time
from importlib.util import find_spec


def _read_secrets() -> "dict[str, str]":
    path = os.environ.get("REEVE_MESSAGES") or sys.exit("this driver can't pass messages to tasks: use another one")
    # The group replaces a requeued worker. Another attempt of its task must therefore not start.
    prefix = os.environ["REEVE_ATTEMPT"] + " "
    while True:
        if os.path.exists(path):
            with open(path) as lines:
                for line in lines:
                    if line.startswith(prefix) and line.endswith("\n"):
                        return dict(json.loads(line[len(prefix) :]))
        time.sleep(0.005)


def version() -> str:
    """Returns a text such as "cpython 3.11". Pickled functions work only within one such version."""
    return "{} {}.{}".format(sys.implementation.name, *sys.version_info)


if __name__ == "__main__":
    expected, *packages = os.environ.pop("REEVE_WORKER_NEEDS").split(",")
    if version() != expected:
        sys.exit(f"the Python version of {sys.executable} is {version()}, but your program runs in {expected}")
    for package in packages:
        if not find_spec(package):
            sys.exit(f'{sys.executable} lacks the package "{package}"')
    os.execve(sys.executable, [sys.executable, *sys.argv[1:]], {**os.environ, **_read_secrets()})
