"""Reeve, measured by `reeve bench`. That command also measures this machine without a scheduler."""

import signal
import subprocess
import sys

from peers.measure import tell

# For each scenario, maps the compared figures to their column and their name here.
FIGURES = {
    "latency": {
        "latency.floor_spawn_p50": ("floor", "latency_p50"),
        "latency.api_p50": ("reeve", "latency_p50"),
        "latency.api_p99": ("reeve", "latency_p99"),
        "latency.two_calls_p50": ("reeve", "two_calls_latency_p50"),
    },
    "chain": {"chain.hop": ("reeve", "chain_hop")},
    "submit": {
        "submit.api": ("reeve", "accept_100k"),
        "submit.million": ("reeve", "accept_million"),
    },
    "spawn": {
        "spawn.floor": ("floor", "true_per_second"),
        "spawn.unlimited.tasks_per_second": ("reeve", "unlimited_true_per_second"),
        "spawn.tasks_per_second": ("reeve", "true_per_second"),
    },
}

signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
for scenario, wanted in FIGURES.items():
    command = ["reeve", "bench", scenario, "--repeats", "1"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as bench:
        try:
            for line in bench.stdout:
                name, value, _ = line.split()
                if name in wanted:
                    tell(*wanted.pop(name), value)
                if not wanted:
                    break  # The rest is not compared.
        finally:
            bench.terminate()
    if wanted:
        sys.exit(f"`reeve bench {scenario}` did not tell {', '.join(wanted)}")
