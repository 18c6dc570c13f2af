"""The queue of `reeve bench site-queue` on fewer nodes, with real processes. It uses only `sbatch` and `squeue`.

A job runs until it reads a line from a pipe. Therefore jobs end at the same rate with each scheduler.
"""

import os
import random
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from statistics import mean, median
from typing import NamedTuple

from peers.measure import seconds, tell


class Size(NamedTuple):
    nodes: int
    jobs: int
    # The time in which jobs end and arrive.
    seconds: int


class Request(NamedTuple):
    nodes: int
    cpus_per_node: int
    gpus_per_node: int


# By default, Slurm holds 10,000 jobs, and backfills every 30 s. A shorter time could miss that work.
QUEUE_SIZE = Size(nodes=32, jobs=5000, seconds=30)
USERS, LANES = 200, 3000
CPUS_PER_NODE, GPUS_PER_NODE = 64, 4
ENDS_PER_SECOND = 5
SUBMITTERS = 4
LISTINGS = 5
FIRST_USER_ID = 47100
# Each job appends its number of CPUs to USAGE when it starts, and the negative number when it ends.
ENDS, USAGE = Path("ends"), Path("usage")


def size_from_arguments():
    return Size(*map(int, sys.argv[1:]))


def add_users():
    """Adds accounts that only the driver's mount namespace has, and lets them enter its directory."""
    os.umask(0o022)
    os.chmod(".", 0o755)
    for name, pattern in ("passwd", "user{0}:x:{0}:{0}::/:/bin/sh\n"), ("group", "user{0}:x:{0}:\n"):
        lines = [pattern.format(FIRST_USER_ID + user) for user in range(USERS)]
        Path(name).write_text(Path("/etc", name).read_text() + "".join(lines))
        subprocess.run(["mount", "--bind", name, f"/etc/{name}"], check=True)


def draw_request(chance):
    """3 % of the requests are gangs, and 20 % have GPUs, as in `QueueWorkload.swift`."""
    percentile = chance.randrange(100)
    if percentile < 3:
        return Request(chance.choice([2, 4, 8]), CPUS_PER_NODE // 2, 0)
    if percentile < 23:
        gpus = chance.choice([1, 2, 4])
        return Request(1, 4 * gpus, gpus)
    return Request(1, chance.choice([1, 2, 4, 8, 16, 32, 64]), 0)


def run_as(user, *command):
    """Returns the output. The command gets few variables, because each job stores them."""
    variables = {name: os.environ[name] for name in ("PATH", "SLURM_CONF", "REEVE_DATA") if name in os.environ}
    account = FIRST_USER_ID + user
    return subprocess.check_output(command, env=variables, user=account, group=account, extra_groups=[], text=True)


def submit(number):
    """Submits the job with a number from 0 on. The lanes take turns, and so do the users."""
    lane = number % LANES
    request = draw_request(random.Random(lane))
    # No job reaches its limit.
    options = [f"--nodes={request.nodes}", f"--cpus-per-task={request.cpus_per_node}", f"--time={60 + lane // USERS}"]
    if request.gpus_per_node:
        options.append(f"--gres=gpu:{request.gpus_per_node}")
    cpus = request.nodes * request.cpus_per_node
    script = f"echo {cpus} >>{USAGE}; read line <{ENDS}; echo -{cpus} >>{USAGE}"
    run_as(lane % USERS, "sbatch", "--output=/dev/null", *options, f"--wrap={script}")


def submit_all(numbers):
    with ThreadPoolExecutor(SUBMITTERS) as submitters:
        list(submitters.map(submit, numbers))


def list_jobs(expected_count):
    count = run_as(0, "squeue", "--noheader").count("\n")
    if count != expected_count:
        raise RuntimeError(f"squeue lists {count} jobs instead of {expected_count}")


def usage_changes():
    return [int(line) for line in USAGE.read_text().split()]


def cpu_seconds(pids):
    ticks = 0
    for pid in pids:
        fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
        user_ticks, system_ticks = map(int, fields[11:13])
        ticks += user_ticks + system_ticks
    return ticks / os.sysconf("SC_CLK_TCK")


def measure_turnover(peer, size, controllers, pipe):
    """Ends and submits jobs at a steady rate. A slow `sbatch` doesn't delay the next end."""
    earlier_count = len(usage_changes())
    earlier_cpu_seconds = cpu_seconds(controllers)
    start = time.monotonic()
    busy_cpus, submissions = [], []
    with ThreadPoolExecutor(SUBMITTERS) as submitters:
        for step in range(size.seconds * ENDS_PER_SECOND):
            os.write(pipe, b"\n")
            submissions.append(submitters.submit(submit, size.jobs + step))
            time.sleep(max(0, start + (step + 1) / ENDS_PER_SECOND - time.monotonic()))
            busy_cpus.append(sum(usage_changes()))
    for submission in submissions:
        submission.result()
    duration = time.monotonic() - start
    changes = usage_changes()[earlier_count:]
    tell(peer, "controller_cpu", 100 * (cpu_seconds(controllers) - earlier_cpu_seconds) / duration)
    tell(peer, "ends_per_second", sum(change < 0 for change in changes) / duration)
    tell(peer, "starts_per_second", sum(change > 0 for change in changes) / duration)
    tell(peer, "cpus_busy", 100 * mean(busy_cpus) / (size.nodes * CPUS_PER_NODE))


def measure(peer, size, controllers):
    """Measures and prints each figure once. `controllers` are the IDs of the processes that schedule."""
    os.mkfifo(ENDS)
    pipe = os.open(ENDS, os.O_RDWR)
    USAGE.touch()
    USAGE.chmod(0o666)
    tell(peer, "sbatch_per_second", size.jobs / seconds(submit_all, range(size.jobs)))
    tell(peer, "squeue", median(seconds(list_jobs, size.jobs) for _ in range(LISTINGS)) * 1e3)
    measure_turnover(peer, size, controllers, pipe)
