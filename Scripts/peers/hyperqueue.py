"""HyperQueue, from its Python package: a server and four workers of one core in one process."""

import multiprocessing
import os
import signal
import subprocess
import time
from importlib.metadata import version

from hyperqueue import Client
from hyperqueue.cluster import LocalCluster, WorkerConfig
from hyperqueue.ffi.protocol import JobDescription, TaskDescription

from peers.measure import measure

HERE = os.getcwd()

# Its workers leave Nagle's algorithm on: task updates would wait 40 ms for an acknowledgement.
for address in "127.0.0.0/8", "127.0.0.1":
    route = ["local", address, "dev", "lo", "table", "local", "src", "127.0.0.1", "quickack", "1"]
    subprocess.run(["ip", "route", "replace", *route], check=True)


def serve(name, workers, ready):
    os.dup2(2, 1)  # it prints a table
    cluster = LocalCluster(f"{HERE}/{name}")
    for _ in range(workers):
        cluster.start_worker(WorkerConfig(cores=1))
    ready.set()
    signal.pause()


def start(name, workers):
    ready = multiprocessing.Event()
    multiprocessing.Process(target=serve, args=(name, workers, ready), daemon=True).start()
    if not ready.wait(30):
        raise RuntimeError("HyperQueue's server did not start")
    return Client(f"{HERE}/{name}").connection


def job(tasks, chained=False):
    """Describes tasks as `Job.program` does, but without its overhead in Python."""
    return JobDescription(
        name=None,
        max_fails=None,
        tasks=[
            TaskDescription(
                id=i,
                args=["/bin/true", str(i)],
                dependencies=[i - 1] if chained and i else [],
                cwd="/",
                env={},
                stdin=None,
                stdout=None,
                stderr=None,
                task_dir=False,
                priority=0,
                resource_request=[],
                crash_limit=None,
            )
            for i in range(tasks)
        ],
    )


class NotYet(Exception):
    pass


def check(jobs):
    if not all(job["completed"] for job in jobs.values()):
        raise NotYet


def run(tasks, chained=False):
    submitted = server.submit_job(job(tasks, chained))
    # By default, `wait_for_jobs` asks once a second.
    while True:
        try:
            failed = server.wait_for_jobs([submitted], check)
            break
        except NotYet:
            time.sleep(0.01 if tasks > 1 else 0.001)
    if failed:
        raise RuntimeError(f"tasks of HyperQueue's job {submitted} failed")


def accept(tasks):
    idle = start(f"idle-{tasks}", workers=0)
    description = job(tasks)
    begin = time.perf_counter()
    idle.submit_job(description)
    return time.perf_counter() - begin


server = start("server", workers=4)
measure(
    "hyperqueue",
    version("hyperqueue"),
    run,
    tasks=3000,
    chain=lambda hops: run(hops, chained=True),
    hops=30,
    accept=accept,
    accepted=[("accept_100k", 100_000), ("accept_million", 1_000_000)],
)
