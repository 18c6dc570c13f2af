"""Slurm with four nodes, and with settings for many small tasks."""

import time

from peers.measure import measure
from peers.slurm_cluster import ask, start, version

SETTINGS = """
SchedulerParameters=batch_sched_delay=0,default_queue_depth=10000
MaxArraySize=10001
"""


def submit(*options):
    command = ["sbatch", "--parsable", "--output=/dev/null", *options, "--wrap=/bin/true"]
    return ask(*command).strip()


def wait():
    while ask("squeue", "--noheader"):
        time.sleep(0.02)
    failed = ask("squeue", "--noheader", "--states=FAILED")
    if failed:
        raise RuntimeError(f"jobs of Slurm failed: {failed}")


def run(tasks):
    submit(f"--array=1-{tasks}")
    wait()


def one():
    ask("srun", "/bin/true")


def chain(hops):
    last = submit()
    for _ in range(hops - 1):
        last = submit(f"--dependency=afterok:{last}")
    wait()


# The nodes claim extra cores, because Slurm reassigns free cores only about once a second.
start(4, "CPUs=64", SETTINGS)
measure("slurm", version(), run, tasks=300, one=one, chain=chain, hops=5)
