"""Slurm with a long queue. Its scheduler has the default parameters."""

from pathlib import Path

from peers.long_queue import CPUS_PER_NODE, GPUS_PER_NODE, add_users, measure, size_from_arguments
from peers.measure import tell
from peers.slurm_cluster import start, version

size = size_from_arguments()
add_users()
# Slurm takes any device for a GPU.
Path("gres.conf").write_text("".join(f"Name=gpu File=/dev/{name}\n" for name in ["null", "zero", "full", "random"]))
controller = start(size.nodes, f"CPUs={CPUS_PER_NODE} Gres=gpu:{GPUS_PER_NODE}", "GresTypes=gpu")
tell("slurm", "version", version())
measure("slurm", size, [controller])
