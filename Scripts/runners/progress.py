"""Shows and records how far a run of the tests has come."""

import collections
import dataclasses
import json
import os
import sys
import threading
import time

from build import checksum, list_files
from lanes import LOGS
from results import Result
from workspace import ROOT, minutes

TICK_SECONDS = 60


class Ticker:
    """A context that prints the result of a function each minute."""

    def __init__(self, describe):
        self.describe, self.end = describe, threading.Event()

    def __enter__(self):
        threading.Thread(target=self.tick, daemon=True).start()

    def __exit__(self, *_):
        self.end.set()

    def tick(self):
        while not self.end.wait(TICK_SECONDS):
            print(self.describe())


class CPUTimes:
    """The elapsed time and the CPU time of each lane. Daemons that have left their lane share one row."""

    def __init__(self):
        self.start = time.monotonic()
        self.seconds, self.cpu_seconds = collections.Counter(), collections.Counter()

    def elapsed(self):
        return minutes(time.monotonic() - self.start)

    def add(self, suite, lane, seconds, cpu_seconds):
        self.seconds[suite, lane] += seconds
        self.cpu_seconds[suite, lane] += cpu_seconds

    def write(self):
        suites = collections.Counter()
        for (suite, _), cpu_seconds in self.cpu_seconds.items():
            suites[suite] += cpu_seconds
        lines = ["suite\tsuite_cpu_seconds\tlane\tcpu_seconds\tseconds"]
        for key in sorted(self.seconds, key=lambda key: (-suites[key[0]], key)):
            lines.append(f"{key[0]}\t{suites[key[0]]:.0f}\t{key[1]}\t{self.cpu_seconds[key]:.0f}\t{self.seconds[key]:.0f}")
        (LOGS / "times.tsv").write_text("\n".join(lines) + "\n")


class PassedLanes:
    """The results of the lanes without a failure, for `--continue`. They count only for the same arguments and files."""

    def __init__(self, arguments, continues, root=ROOT):
        names = list_files(root, ignored=[".build", ".git", "__pycache__"])
        files = checksum(root, set(names) - {"Package.resolved"})
        variables = {name: value for name, value in os.environ.items() if name.startswith(("REEVE_", "FUZZ_"))}
        self.run = {"arguments": arguments, "variables": variables, "files": files}
        # Each tier has its own file, so that a short run doesn't replace the progress of a long one.
        self.path = root / f".build/passed-{arguments[0]}.json"
        self.results = self.read() if continues else {}

    def read(self):
        try:
            earlier = json.loads(self.path.read_text())
            changes = [name for name, value in self.run.items() if earlier[name] != value]
            problem = changes and f"the {' and the '.join(changes)} have changed since the last run"
        except (OSError, ValueError):
            problem = "no earlier run is recorded"
        if problem:
            print(f"test: can't continue, because {problem}\nhint: start again without --continue", file=sys.stderr)
            sys.exit(2)
        print(f"These lanes have passed earlier: {' '.join(earlier['results']) or 'none'}")
        return {lane: [Result(**each) for each in results] for lane, results in earlier["results"].items()}

    def add(self, lane, results):
        if not any(result.outcome == "failed" for result in results):
            self.results[lane] = results
        self.write()

    def write(self):
        results = {lane: list(map(dataclasses.asdict, each)) for lane, each in self.results.items()}
        temporary = self.path.with_suffix(".new")
        temporary.write_text(json.dumps(self.run | {"results": results}))
        temporary.replace(self.path)
