"""Measures the time from `scale(1)` to the start of a Dask worker. It needs an idle cluster on this machine."""

import os
import statistics
import time
from pathlib import Path

from distributed import Client

from reeve_scheduler.dask import ReeveCluster


def process_start():
    """The seconds from the boot to the start of this process. The kernel rounds down, so one tick is added."""
    ticks = int(Path("/proc/self/stat").read_text().rpartition(")")[2].split()[19])
    return (ticks + 1) / os.sysconf("SC_CLK_TCK")


times = {"process started": [], "worker connected": []}
with ReeveCluster() as cluster, Client(cluster) as client:
    for _ in range(7):
        demanded = time.clock_gettime(time.CLOCK_BOOTTIME)
        cluster.scale(1)
        client.wait_for_workers(1)
        times["worker connected"].append(time.clock_gettime(time.CLOCK_BOOTTIME) - demanded)
        times["process started"].append(max(client.run(process_start).values()) - demanded)
        cluster.scale(0)
        time.sleep(1)
for event, seconds in times.items():
    print(f"{event}: median {statistics.median(seconds):.2f} s, longest {max(seconds):.2f} s")
