"""`global_lock.py ADAPTER SECONDS` holds the global lock in this program and in a worker. No worker may end."""

import ctypes
import importlib
import os
import sys

import reeve_scheduler


def hold_lock(seconds):
    ctypes.PyDLL(None).sleep(seconds)
    return os.environ.get("REEVE_JOB_ID")


with importlib.import_module(f"with_{sys.argv[1]}").connect(failover="1s") as map_on_workers:
    (job,) = map_on_workers(hold_lock, [int(sys.argv[2])])
    with reeve_scheduler.Client() as client:
        hold_lock(int(sys.argv[2]))
        counts = client.job(job).counts
    assert not counts.failed and not counts.cancelled, counts
    assert list(map_on_workers(hold_lock, [0])) == [job]
