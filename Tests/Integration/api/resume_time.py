"""Compares the time of `reeve submit` with and without --resume, on virtual nodes.

Usage, with `reeve` in PATH: PYTHONPATH=Tests/Integration python3 Tests/Integration/api/resume_time.py [TASKS]
"""
import contextlib
import json
import os
import statistics
import sys
import tempfile
import time
from pathlib import Path

from support import Cluster

RUNS = 5


def measure(cluster, name, tasks, count):
    (cluster.directory / "job.json").write_text(json.dumps({"tasks": tasks}))
    first = cluster.reeve("submit", "-q", "--wait", "-f", "job.json").strip()
    seconds = {"submit": [], "resume": []}
    for _ in range(RUNS):
        for kind, options in [("submit", []), ("resume", ["--resume", first])]:
            start = time.monotonic()
            answer = cluster.json("submit", "--hold", "-f", "job.json", *options)
            seconds[kind].append(time.monotonic() - start)
            assert answer.get("reused", count) == count, answer
    submit, resume = map(statistics.median, seconds.values())
    print(f"{name}: submit {submit * 1000:.0f} ms, resume {resume * 1000:.0f} ms, ratio {resume / submit:.2f}")


def main(count=100_000):
    with tempfile.TemporaryDirectory() as directory:
        os.environ["TMPDIR"] = directory
        os.environ.setdefault("LANG", "C.UTF-8")
        with contextlib.closing(Cluster(Path(directory), REEVE_DATA=f"{directory}/data")) as cluster:
            cluster.up("--virtual", "4", "--cpus", "256")
            measure(cluster, "array", [{"id": "a", "command": ["true"], "array": f"1-{count}"}], count)
            tree = [{"id": f"t{i}", "command": ["true", str(i)], "after": [f"t{i // 2}"] if i else []} for i in range(count)]
            measure(cluster, "graph", tree, count)


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
