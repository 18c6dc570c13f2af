"""Reeve with a long queue, through its own `sbatch` and `squeue`."""

import os
import shutil
import signal
import subprocess
import sys
from pathlib import Path

from peers.long_queue import CPUS_PER_NODE, GPUS_PER_NODE, add_users, measure, size_from_arguments


def reeve(*words):
    subprocess.run(["reeve", *words], stdout=sys.stderr, check=True)


def share_programs():
    """Puts the programs and Slurm's commands into the PATH, because other users may be unable to enter the checkout."""
    os.mkdir("programs")
    subprocess.run(["mount", "--bind", Path(shutil.which("reeve")).parent, "programs"], check=True)
    os.environ["PATH"] = f"{Path.cwd()}/commands:{Path.cwd()}/programs:{os.environ['PATH']}"
    reeve("slurm", "install", "commands")


def find_process(role):
    """Returns the ID of the only process with this role in the driver's PID namespace."""
    return int(subprocess.check_output(["pgrep", "--full", f"^[^ ]*reeve {role} "]))


size = size_from_arguments()
add_users()
share_programs()
signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
try:
    # Each job reserves 64 MiB, so only CPUs and GPUs are scarce, as with Slurm.
    resources = [f"--cpus={CPUS_PER_NODE}", f"--memory={64 * CPUS_PER_NODE}MiB", f"--resource=gpu={GPUS_PER_NODE}"]
    reeve("up", "--detach", f"--nodes={size.nodes}", *resources)
    # Slurm's controller does the work of both.
    measure("reeve", size, [find_process("master"), find_process("rack")])
finally:
    reeve("down", "--stop-tasks")
