"""The measurement of `Scripts/bench-mpi`."""

import os
import statistics
import sys
import time
from pathlib import Path

sys.path[0] = str(Path(__file__).resolve().parents[1])

import support
from gangs.libraries import COMPILERS, MPIRUN, SEARCH_PATH, YIELD, build
from network.deployment import Deployment
from network.hosts import Host

RANKS, ROUNDS = 4, 9


def seconds_until_init(host, command):
    """The time from the start of the command until the last rank has left MPI_Init."""
    start = time.monotonic()
    rows = [line.split()[-2:] for line in host.output(*command).splitlines()]
    assert [int(size) for _, size in rows] == [RANKS] * RANKS, rows
    return max(float(moment) for moment, _ in rows) - start


def measure():
    # Without names, MPICH waits for the name server.
    names = support.BASE / "hosts"
    names.write_text("127.0.0.1 localhost\n")
    support.output_of("mount", "--bind", names, "/etc/hosts")
    cluster = Deployment()
    cluster.add_nodes([Host(f"node-{index}") for index in range(RANKS)], racks=2, cpus=1)
    names.write_text(names.read_text() + "".join(f"{host.ip} {host.name}\n" for host in [cluster.user, *cluster.nodes]))
    assert "node-0" in cluster.user.reeve("run", "--sandbox", f"--nodes={RANKS}", "--", "printenv", "REEVE_HOSTS")
    run = ["reeve", "run", "-n", "--sandbox", f"--nodes={RANKS}", f"--env={YIELD}"]
    for library, mpirun in MPIRUN.items():
        program = build("started", library)
        commands = {
            "plain": ["env", YIELD, SEARCH_PATH[library], "OMPI_MCA_rmaps_base_oversubscribe=1", *mpirun, "-n", RANKS, program],
            "per-node": [*run, "--per-node=1", "--", program],
            "mpirun": [*run, f"--env={SEARCH_PATH[library]}", "--", *mpirun, program],
        }
        # The commands take turns, so that a change of the load hits all. The first round fills the caches.
        rounds = [{name: seconds_until_init(cluster.user, words) for name, words in commands.items()} for _ in range(ROUNDS + 1)]
        medians = {name: statistics.median(each[name] for each in rounds[1:]) for name in commands}
        medians |= {f"{name}.extra": medians[name] - medians["plain"] for name in ("per-node", "mpirun")}
        for name, seconds in medians.items():
            print(f"{library}.{name} {seconds:.3f} s", flush=True)


def main(words):
    if words == ["--in-sandbox"]:
        return measure()
    if reason := support.skip_reason(COMPILERS.values(), is_isolated=True):
        return f"bench-mpi: {reason}"
    sandbox = support.Sandbox("bench-mpi", [sys.executable, os.path.abspath(__file__), "--in-sandbox"], is_isolated=True)
    try:
        if sandbox.process.wait():
            return "bench-mpi: the measurement failed. Its logs are in .build/test-attachments/bench-mpi"
    finally:
        sandbox.close()


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
