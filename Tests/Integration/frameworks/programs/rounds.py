"""The program of test_faults.py: `rounds.py ADAPTER SETTINGS`. Each line of its input names the directory of a round.

The module `with_ADAPTER` has a context manager `connect(**settings)`. It starts two workers, and yields a function like `map`.
"""

import functools
import importlib
import json
import os
import sys
import time
from pathlib import Path


def publish(path, value):
    draft = path.with_name(f"draft-{os.urandom(8).hex()}")
    draft.write_text(json.dumps(value))
    draft.rename(path)


def square(directory, number):
    publish(directory / f"worker-{os.environ['REEVE_TASK_ID']}", [os.environ["REEVE_TASK_ID"], os.environ["REEVE_NODE"]])
    while not (directory / "continue").exists():
        time.sleep(0.1)
    return number * number


with importlib.import_module(f"with_{sys.argv[1]}").connect(**json.loads(sys.argv[2])) as map_on_workers:
    for directory in (Path(line.strip()) for line in sys.stdin):
        publish(directory / "result", list(map_on_workers(functools.partial(square, directory), list(range(6)))))
