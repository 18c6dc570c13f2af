"""A script for `ProcessPoolExecutor`. With the argument "reeve", only its import changes."""

import dataclasses
import enum
import functools
import logging
import multiprocessing
import os
import shutil
import sqlite3
import sys
from pathlib import Path
from random import Random, random

if sys.argv[1] == "reeve":
    from reeve_scheduler import ReeveExecutor as ProcessPoolExecutor
else:
    from concurrent.futures import ProcessPoolExecutor

database = None
options = {}
call_count = 0
unit = "m"
generator = Random(1)


class Sign(enum.Enum):
    PLUS = "+"


class Model:
    weight = 0


class Rejected(Exception):
    pass


class Trial:
    generator = Random(2)

    @functools.cached_property
    def seeded(self):
        return generator.random(), self.generator.random()

    def run(self):
        logging.getLogger("trial").info("drew %s and %s", *self.seeded)
        return random()


@dataclasses.dataclass(slots=True)
class Length:
    value: int
    sign: Sign = Sign.PLUS

    def __str__(self):
        return f"{self.sign.value}{self.value}{unit}"


def prepare(factor):
    global database
    database, options["factor"], Model.weight = sqlite3.connect(":memory:"), factor, 100
    print("prepared", flush=True)


@functools.cache
def fibonacci(n):
    return n if n < 2 else fibonacci(n - 1) + fibonacci(n - 2)


def measure(length):
    global call_count
    call_count += 1
    (value,) = database.execute("select ? * ?", [fibonacci(length.value), options["factor"]]).fetchone()
    return dataclasses.replace(length, value=value + Model.weight)


def look_around():
    Path(sys.argv[1]).write_text(Path("input").read_text())
    raise Rejected(call_count, shutil.which("python3"), os.environ["COLOUR"], __file__)


os.environ["COLOUR"] = "green"
logging.basicConfig(level=logging.INFO, stream=sys.stdout, format="%(name)s in %(funcName)s: %(message)s")
shared = multiprocessing.Manager().list()
with ProcessPoolExecutor(1, multiprocessing.get_context("fork"), prepare, (2,)) as pool:
    lengths = list(pool.map(measure, map(Length, [1, 10, 80])))
    print(len(set(pool.map(Trial.run, [Trial(), Trial()]))))
    pool.submit(shared.append, "shared").result()
    try:
        pool.submit(look_around).result()
    except Rejected as error:
        print(error, Path(sys.argv[1]).read_text())
unit = "km"
print(*lengths, shared)
