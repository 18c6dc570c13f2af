"""Reeve, measured with its Python client and by `reeve bench`. That command also measures this machine without a scheduler."""

import signal
import subprocess
import sys

from reeve_scheduler import Client

from peers.measure import tell, tell_latencies

# For each scenario, maps the compared figures to their column and their name here.
FIGURES = {
    "latency": {
        "latency.floor_spawn_p50": ("floor", "latency_p50"),
        "latency.api_p50": ("reeve", "swift_latency_p50"),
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


def check(job):
    if job.state != "completed":
        raise RuntimeError(f"Reeve's job {job} didn't complete")


signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
try:
    # `reeve bench` starts the same cluster.
    subprocess.run(["reeve", "up", "--detach", "--nodes", "4", "--racks", "2"], stdout=sys.stderr, check=True)
    with Client() as client:
        check(client.wait(client.submit(["/bin/true"], array=100)))  # Warm up.
        tell_latencies("reeve", lambda: check(client.run(["/bin/true"])))
finally:
    subprocess.run(["reeve", "down"], stdout=sys.stderr)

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
