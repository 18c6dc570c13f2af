"""Runs Dask, Spark, a scikit-learn search and a batch workflow on static partitions, and then on a shared cluster.

It starts its own cluster, checks all results, prints the times, and draws the shares. It needs Java and about four minutes.
"""

import argparse
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from pathlib import Path

from plot import draw
from workloads import CPUS

# The second at which each role begins, and its number of steps. Sharing helps only if the demands differ.
WORKLOADS = {"spark": (0, 60), "dask": (0, 180), "batch": (0, 30), "scikit-learn": (30, 60)}
PARTITION = f"cpus={CPUS // len(WORKLOADS)}"
SAMPLE_SECONDS = 0.5


def reeve(*words):
    return subprocess.run(["reeve", *words], check=True, stdout=subprocess.PIPE, text=True).stdout


@contextmanager
def started(command, log):
    """Runs a process until the end of the block."""
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    with log.open("w") as file, subprocess.Popen(command, stderr=file, **pipes) as process:
        try:
            yield process
        finally:
            process.terminate()


def expect(process, text, log):
    if not any(line.startswith(text) for line in process.stdout):
        sys.exit(f"{log.read_text()[-4000:]}\nsharing: {log.stem} has failed, see {log}")


def measure(mode, output):
    """Runs all workloads. Returns their times in seconds, and samples of the CPUs that each role holds."""
    logs = {role: output / f"{mode}-{role}.log" for role in WORKLOADS}

    def run(role):
        time.sleep(WORKLOADS[role][0])
        begin = time.monotonic()
        print(file=programs[role].stdin, flush=True)
        expect(programs[role], "correct", logs[role])
        seconds = time.monotonic() - begin
        if programs[role].wait():
            sys.exit(f"sharing: {role} has failed after its result, see {logs[role]}")
        return seconds

    with ThreadPoolExecutor(len(WORKLOADS)) as threads, ExitStack() as stack:
        programs = {}
        for role, (_, steps) in WORKLOADS.items():
            reeve("roles", "set", role, "--guarantee", PARTITION, "--limit", PARTITION if mode == "static" else "none")
            command = [sys.executable, Path(__file__).with_name("workloads.py"), role, str(steps)]
            programs[role] = stack.enter_context(started(command, logs[role]))
        for role, program in programs.items():
            expect(program, "ready", logs[role])
        start, samples = time.monotonic(), []
        runs = {role: threads.submit(run, role) for role in WORKLOADS}
        while len(times := {role: each.result() for role, each in runs.items() if each.done()}) < len(runs):
            roles = map(json.loads, reeve("roles", "-o", "jsonl").splitlines())
            samples.append((time.monotonic() - start, {role["name"]: role["cpus"] for role in roles}))
            time.sleep(SAMPLE_SECONDS)
    times["all"] = max(WORKLOADS[role][0] + seconds for role, seconds in times.items())
    return {"seconds": times, "samples": samples}


def main():
    parser = argparse.ArgumentParser("Examples/sharing/run", description=__doc__)
    parser.add_argument("output", type=Path, help="directory for sharing.svg, sharing.json and the logs")
    output = parser.parse_args().output
    if not shutil.which("reeve"):
        parser.error("reeve not found: install it, or add it to PATH")
    output.mkdir(parents=True, exist_ok=True)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    # The experiment must not change the roles of another cluster.
    for name in [name for name in os.environ if name.startswith("REEVE_")]:
        del os.environ[name]
    up = f"reeve up --stop-tasks --racks 2 --nodes {CPUS // 2} --cpus 2 --memory 4GiB --data".split()
    results = {}
    with tempfile.TemporaryDirectory() as data, started([*up, data], output / "cluster.log") as cluster:
        expect(cluster, "export REEVE_TOKEN_FILE", output / "cluster.log")
        os.environ["REEVE_DATA"] = data
        for mode in ("static", "shared"):
            print(f"running: {mode}", file=sys.stderr)
            results[mode] = measure(mode, output)
    (output / "sharing.json").write_text(json.dumps(results))
    charts = {"Static partitions": results["static"]["samples"], "Shared cluster": results["shared"]["samples"]}
    (output / "sharing.svg").write_text(draw(charts, list(WORKLOADS), CPUS))
    print("| Workload | Static | Shared | Speed-up |\n|---|---|---|---|")
    for role, static in results["static"]["seconds"].items():
        shared = results["shared"]["seconds"][role]
        print(f"| {role} | {static:.0f} s | {shared:.0f} s | {static / shared:.2f} |")
    print(f"\nAll results are correct. The plot is in {output / 'sharing.svg'}.")


if __name__ == "__main__":
    main()
