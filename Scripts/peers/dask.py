"""Dask: a scheduler and four workers, each a process, and tasks that are Python functions."""

import os
import subprocess
import sys
import time

from distributed import Client, __version__, wait

from peers.measure import measure, true

LOCAL = ["--host", "127.0.0.1", "--scheduler-file", "scheduler", "--no-dashboard"]
# Small tasks run faster if the scheduler sends them to the workers without queueing.
os.environ["DASK_DISTRIBUTED__SCHEDULER__WORKER_SATURATION"] = "inf"


def start(role, *options):
    subprocess.Popen([sys.executable, "-m", f"distributed.cli.dask_{role}", *LOCAL, *options])


start("scheduler", "--port", "0")
for _ in range(4):
    start("worker", "--nthreads", "1", "--no-nanny")
client = Client(scheduler_file="scheduler")
client.wait_for_workers(4)


def run(tasks):
    futures = client.map(true, range(tasks), pure=False)
    wait(futures)
    client.gather(futures)


def chain(hops):
    last = None
    for _ in range(hops):
        last = client.submit(true, last, pure=False)
    last.result()


def accept(tasks):
    start = time.perf_counter()
    futures = client.map(true, range(tasks), pure=False, resources={"what no worker has": 1})
    while client.run_on_scheduler(lambda dask_scheduler: len(dask_scheduler.tasks)) < tasks:
        time.sleep(0.05)
    return time.perf_counter() - start


measure(
    "dask",
    __version__,
    run,
    tasks=2000,
    chain=chain,
    hops=100,
    accept=accept,
    accepted=[("accept_100k", 100_000)],
)
