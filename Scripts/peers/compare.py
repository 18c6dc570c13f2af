"""Runs Reeve and its peers in alternating rounds, and prints medians, ranges and ratios for `Scripts/bench-peers`."""

import json
import math
import os
import signal
import subprocess
import sys
import tempfile
from statistics import median
from typing import NamedTuple

from peers.long_queue import QUEUE_SIZE

PATIENCE = 600  # seconds; a driver normally takes 10 to 60, and that of Nomad 250

NAMES = {
    "floor": "no scheduler",
    "reeve": "Reeve",
    "ray": "Ray",
    "hyperqueue": "HyperQueue",
    "dask": "Dask",
    "slurm": "Slurm",
    "nomad": "Nomad",
    "parallel": "GNU parallel",
}
# The unit and the table row of each figure, in the order of the table.
TASK_FIGURES = {
    "true_per_second": ("tasks/s", "`/bin/true` as a process, thousands at once: tasks/s"),
    "unlimited_true_per_second": ("tasks/s", "the same, with `--limits none`"),
    "latency_p50": ("ms", "one `/bin/true`, from submission to known end: ms, median"),
    "latency_p99": ("ms", "the same, 99th percentile"),
    "swift_latency_p50": ("ms", "the median, from Swift instead of Python"),
    "chain_hop": ("ms", "`/bin/true` after `/bin/true`: ms a hop"),
    "accept_100k": ("s", "100,000 different tasks taken on in one submission: s"),
    "accept_million": ("s", "1,000,000 of them: s"),
}
QUEUE_FIGURES = {
    "sbatch_per_second": ("jobs/s", "`sbatch`, four at once, until the queue is full: jobs/s"),
    "squeue": ("ms", "`squeue` with all jobs: ms, median"),
    "controller_cpu": ("%", "the controller, while jobs end and arrive: % of one CPU"),
    "ends_per_second": ("jobs/s", "ends in that time: jobs/s"),
    "starts_per_second": ("jobs/s", "starts in that time: jobs/s"),
    "cpus_busy": ("%", "CPUs of the nodes that were busy in that time: %"),
}
# These figures only show whether the schedulers did the same work.
WITHOUT_RATIO = {"ends_per_second", "starts_per_second", "cpus_busy"}

# Each driver gets its own network and PID namespaces, so that no port is exposed and no process outlives it.
ALONE = ["unshare", "--net", "--uts", "--pid", "--mount-proc", "--kill-child"]
if os.getuid() != 0:
    ALONE.append("--map-root-user")
ALONE += ["sh", "-c", 'hostname localhost && ip link set lo up && "$@"', "sh"]


class Figure(NamedTuple):
    """The result of all rounds, and the range of the single rounds."""

    value: float
    lowest: float
    highest: float


class Comparison(NamedTuple):
    """One kind of work. A scheduler's driver is the module with its name and `suffix`, and gets `arguments`."""

    figures: dict
    rounds: int
    # The columns before those of the peers.
    baselines: tuple
    suffix: str = ""
    arguments: tuple = ()


COMPARISONS = {
    "tasks": Comparison(TASK_FIGURES, rounds=5, baselines=("floor", "reeve")),
    "queue": Comparison(QUEUE_FIGURES, rounds=1, baselines=("reeve",), suffix="_queue", arguments=QUEUE_SIZE),
}


def sample(comparison, peer):
    """Runs a driver once. Each result has the scheduler, the name of the figure and its value."""
    # These variables would lead to your own cluster.
    variables = {name: value for name, value in os.environ.items() if not name.startswith(("REEVE_", "XDG_"))}
    with (
        tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as directory,
        tempfile.TemporaryFile("w+") as log,
    ):
        driver = subprocess.Popen(
            [*ALONE, sys.executable, "-m", f"peers.{peer}{comparison.suffix}", *map(str, comparison.arguments)],
            cwd=directory,
            env=variables | {"HOME": directory, "TMPDIR": directory, "REEVE_DATA": f"{directory}/reeve"},
            stdout=subprocess.PIPE,
            stderr=log,
            text=True,
            start_new_session=True,
        )
        try:
            lines, _ = driver.communicate(timeout=PATIENCE)
        except subprocess.TimeoutExpired:
            raise RuntimeError(f"not through in {PATIENCE} s") from None
        finally:
            if driver.returncode is None:
                # `reeve bench` tidies up.
                os.killpg(driver.pid, signal.SIGTERM)
                try:
                    driver.wait(5)
                except subprocess.TimeoutExpired:
                    driver.kill()
        if driver.returncode != 0:
            log.seek(0)
            raise RuntimeError("".join(log.readlines()[-5:]).strip())
        return [line.split() for line in lines.splitlines()]


def measure(comparison, peers):
    """Returns the samples of each round by scheduler and figure, and the versions. Peers that fail are removed from the list."""
    samples, versions = {}, {}
    for number in range(comparison.rounds):
        for peer in ["reeve", *peers]:
            try:
                lines = sample(comparison, peer)
            except RuntimeError as error:
                if peer == "reeve":
                    sys.exit(f"bench-peers: {error}")
                print(f"bench-peers: {NAMES[peer]} is left out: {error}", file=sys.stderr)
                peers.remove(peer)
                continue
            for who, what, value in lines:
                if what == "version":
                    versions[who] = value
                else:
                    samples.setdefault((who, what), {}).setdefault(number, []).append(float(value))
    return samples, versions


def percentile_99(values):
    return sorted(values)[math.ceil(len(values) * 99 / 100) - 1]


def summarised(samples):
    """Returns each `Figure` by scheduler and name."""
    figures = {}
    for (who, what), rounds in samples.items():
        statistics = {"latency_p50": median, "latency_p99": percentile_99} if what == "latency" else {what: median}
        for name, statistic in statistics.items():
            each = [statistic(values) for values in rounds.values()]
            figures[who, name] = Figure(statistic(sum(rounds.values(), [])), min(each), max(each))
    return figures


def rounded(value):
    """Formats a value with no more digits than the measurement can reproduce."""
    return round(value) if value >= 100 else float(f"{value:.3g}")


def compared(comparison, figures, peers):
    """Name, value and unit of each figure, and then of each ratio."""
    columns = [*comparison.baselines, *peers]
    suffixes = ["", ".lowest", ".highest"] if comparison.rounds > 1 else [""]
    for who in columns:
        for what, (unit, _) in comparison.figures.items():
            if (who, what) in figures:
                for suffix, value in zip(suffixes, figures[who, what]):
                    yield f"peers.{who}.{what}{suffix}", rounded(value), unit
    columns.remove("reeve")
    for who in columns:
        for what, (unit, _) in comparison.figures.items():
            # The other schedulers don't limit their tasks here.
            other = figures.get((who, what.removeprefix("unlimited_").removeprefix("swift_")))
            if other and ("reeve", what) in figures and what not in WITHOUT_RATIO:
                reeve, other = figures["reeve", what].value, other.value
                better = reeve / other if unit.endswith("/s") else other / reeve
                yield f"peers.reeve_to_{who}.{what.removesuffix('_per_second')}", rounded(better), "ratio"


def table(comparison, figures, versions, peers):
    columns = [*comparison.baselines, *peers]
    pattern = "{:,} ({:,}–{:,})" if comparison.rounds > 1 else "{:,}"
    yield ["", *(f"{NAMES[who]} {versions.get(who, '')}".strip() for who in columns)]
    yield ["---"] * (len(columns) + 1)
    for what, (_, row) in comparison.figures.items():
        cells = [figures.get((who, what)) for who in columns]
        yield [row, *("" if cell is None else pattern.format(*map(rounded, cell)) for cell in cells)]


def main(work, form, *peers):
    comparison = COMPARISONS[work]
    peers = list(peers)
    for number in signal.SIGINT, signal.SIGTERM:
        signal.signal(number, lambda number, _: sys.exit(128 + number))
    samples, versions = measure(comparison, peers)
    figures = summarised(samples)
    if form == "markdown":
        for cells in table(comparison, figures, versions, peers):
            print(f"| {' | '.join(cells)} |".replace("  ", " "))
        return
    for name, value, unit in compared(comparison, figures, peers):
        if form == "json":
            print(json.dumps({"name": name, "value": value, "unit": unit}, separators=(",", ":")))
        else:
            print(name, value, unit)


if __name__ == "__main__":
    main(*sys.argv[1:])
