"""Runs Reeve and its peers in alternating rounds, and prints medians and ratios for `Scripts/bench-peers`."""

import json
import os
import signal
import subprocess
import sys
import tempfile
from statistics import median

ROUNDS = 3
PATIENCE = 300  # seconds; a driver normally takes 10 to 60

NAMES = {
    "floor": "no scheduler",
    "reeve": "Reeve",
    "ray": "Ray",
    "hyperqueue": "HyperQueue",
    "dask": "Dask",
    "slurm": "Slurm",
    "parallel": "GNU parallel",
}
# The unit and the table row of each figure, in the order of the table.
FIGURES = {
    "true_per_second": ("tasks/s", "`/bin/true` as a process, thousands at once: tasks/s"),
    "unlimited_true_per_second": ("tasks/s", "the same, with `--limits none`"),
    "latency_p50": ("ms", "one `/bin/true`, from submission to known end: ms, median"),
    "latency_p99": ("ms", "the same, 99th percentile"),
    "two_calls_latency_p50": ("ms", "the median, with one call to submit and one to wait"),
    "chain_hop": ("ms", "`/bin/true` after `/bin/true`: ms a hop"),
    "accept_100k": ("s", "100,000 different tasks taken on in one submission: s"),
    "accept_million": ("s", "1,000,000 of them: s"),
}

# Each driver gets its own network and PID namespaces, so that no port is exposed and no process outlives it.
ALONE = ["unshare", "--net", "--uts", "--pid", "--mount-proc", "--kill-child"]
if os.getuid() != 0:
    ALONE.append("--map-root-user")
ALONE += ["sh", "-c", 'hostname localhost && ip link set lo up && "$@"', "sh"]


def sample(peer):
    """Runs a driver once. Each result has the scheduler, the name of the figure and its value."""
    with (
        tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as directory,
        tempfile.TemporaryFile("w+") as log,
    ):
        driver = subprocess.Popen(
            [*ALONE, sys.executable, "-m", f"peers.{peer}"],
            cwd=directory,
            env=os.environ | {"HOME": directory, "TMPDIR": directory},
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


def measure(peers):
    """Returns the medians by scheduler and figure, and the versions. Peers that fail are removed from the list."""
    samples, versions = {}, {}
    for _ in range(ROUNDS):
        for peer in ["reeve", *peers]:
            try:
                lines = sample(peer)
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
                    samples.setdefault((who, what), []).append(float(value))
    return {key: median(values) for key, values in samples.items()}, versions


def rounded(value):
    """Formats a value with no more digits than the measurement can reproduce."""
    return round(value) if value >= 100 else float(f"{value:.3g}")


def compared(figures, peers):
    """Name, value and unit of each figure, and then of each ratio."""
    for who in ["floor", "reeve", *peers]:
        for what, (unit, _) in FIGURES.items():
            if (who, what) in figures:
                yield f"peers.{who}.{what}", rounded(figures[who, what]), unit
    for who in ["floor", *peers]:
        for what, (unit, _) in FIGURES.items():
            # The other schedulers don't limit their tasks here.
            other = figures.get((who, what.removeprefix("unlimited_").removeprefix("two_calls_")))
            if other and ("reeve", what) in figures:
                reeve = figures["reeve", what]
                better = reeve / other if unit == "tasks/s" else other / reeve
                yield f"peers.reeve_to_{who}.{what.removesuffix('_per_second')}", rounded(better), "ratio"


def table(figures, versions, peers):
    columns = ["floor", "reeve", *peers]
    yield ["", *(f"{NAMES[who]} {versions.get(who, '')}".strip() for who in columns)]
    yield ["---"] * (len(columns) + 1)
    for what, (_, row) in FIGURES.items():
        cells = [figures.get((who, what)) for who in columns]
        yield [row, *("" if cell is None else f"{rounded(cell):,}" for cell in cells)]


def main(form, *peers):
    peers = list(peers)
    for number in signal.SIGINT, signal.SIGTERM:
        signal.signal(number, lambda number, _: sys.exit(128 + number))
    figures, versions = measure(peers)
    if form == "markdown":
        for cells in table(figures, versions, peers):
            print(f"| {' | '.join(cells)} |".replace("  ", " "))
        return
    for name, value, unit in compared(figures, peers):
        if form == "json":
            print(json.dumps({"name": name, "value": value, "unit": unit}, separators=(",", ":")))
        else:
            print(name, value, unit)


main(*sys.argv[1:])
