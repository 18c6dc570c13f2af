"""The measurement of `Scripts/bench-year`."""

import contextlib
import http.client
import json
import os
import re
import statistics
import sys
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import support
from servers import start_etcd

TASKS_PER_JOB = 100
CLIENTS = 10
# The sizes rise and fall with snapshots, so they are sampled after each round.
JOBS_PER_ROUND = 500


def connect():
    return http.client.HTTPConnection(os.environ["API_URL"].removeprefix("http://"), timeout=support.PATIENCE_SECONDS)


def call(connection, path, body=None):
    headers = {"Authorization": f"Bearer {os.environ['API_TOKEN']}", "Content-Type": "application/json"}
    connection.request("POST" if body else "GET", path, body and json.dumps(body).encode(), headers)
    response = connection.getresponse()
    answer = json.load(response)
    assert response.status == 200, answer
    return answer


def submit(numbers):
    with contextlib.closing(connect()) as connection:
        for number in numbers:
            # Each job has its own command and key, so that the master can't share them.
            task = {"command": ["true", f"{number:09}"], "array": {"count": TASKS_PER_JOB}}
            call(connection, "/v1/jobs", {"spec": {"tasks": [task]}, "requestId": str(uuid.uuid4())})


def completed_tasks():
    with contextlib.closing(connect()) as connection:
        return int(call(connection, "/v1/overview")["taskCounts"].get("completed", 0))


def disk_bytes(*paths):
    """The size of the largest path. Files may vanish meanwhile."""
    lines = support.run("du", "--summarize", "--bytes", os.devnull, *paths).stdout.splitlines()
    return max(int(line.split()[0]) for line in lines)


def sizes(cluster, master, files):
    found = {
        "memory": int(re.search(r"VmRSS:\s+(\d+)", Path(f"/proc/{master}/status").read_text())[1]) << 10,
        "snapshot": disk_bytes(*files.glob("snapshots/*")),
        "history": disk_bytes(files / "history"),
    }
    if "ETCDCTL_ENDPOINTS" in cluster.environment:
        found["store"] = json.loads(cluster.output("etcdctl", "endpoint", "status", "-w", "json"))[0]["Status"]["dbSizeInUse"]
    return found


def measure(store, jobs="200000"):
    jobs, cluster = int(jobs), support.Cluster()
    options = [start_etcd(cluster, quota_bytes=256 << 20)] if store == "etcd" else []
    # For 200,000 jobs, these are the defaults.
    options += [f"--archive-after={jobs // 20}", f"--snapshot-every={max(64, 16_384 * jobs // 200_000)}KiB"]
    cluster.export(cluster.up("--data=data", "--virtual=8", "--cpus=1000", "--memory=1TiB", *options))
    [history] = cluster.directory.rglob("history")
    [master], peaks, start = cluster.masters(), [], time.monotonic()
    with ThreadPoolExecutor(CLIENTS) as pool:
        for tenth in range(10):
            samples = []
            last = jobs * (tenth + 1) // 10
            for first in range(jobs * tenth // 10, last, JOBS_PER_ROUND):
                end = min(first + JOBS_PER_ROUND, last)
                list(pool.map(submit, (range(first + client, end, CLIENTS) for client in range(CLIENTS))))
                support.wait_for("the end of all tasks", lambda: completed_tasks() == end * TASKS_PER_JOB)
                samples.append(sizes(cluster, master, history.parent))
            peaks.append({name: max(sample[name] for sample in samples) for name in samples[0]})
            # The peak of the memory includes a second state, if a sample meets the writing of a snapshot.
            peaks[-1]["memory_median"] = statistics.median(sample["memory"] for sample in samples)
            for name, size in peaks[-1].items():
                print(f"year.{name}.tenth_{tenth + 1} {size / 2**20:.2f} MiB", flush=True)
    for name, size in peaks[0].items():
        print(f"year.{name}.growth {peaks[-1][name] / size if size else float('nan'):.2f} ratio")
    print(f"year.archive {disk_bytes(history.with_name('archive')) / 2**20:.2f} MiB")
    print(f"year.time {time.monotonic() - start:.0f} s")
    oldest = cluster.reeve("ps", "1", "-o", "jsonl")
    assert oldest.count('"exitCode":0') == TASKS_PER_JOB, oldest
    cluster.close()


if __name__ == "__main__":
    if sys.argv[1] == "--in-sandbox":
        sys.exit(measure(*sys.argv[2:]))
    program = ["env", f"PYTHONPATH={Path(support.__file__).resolve().parent}", sys.executable, os.path.abspath(__file__)]
    with contextlib.closing(support.Sandbox("bench-year", [*program, "--in-sandbox", *sys.argv[1:]], is_isolated=False)) as sandbox:
        sys.exit(sandbox.process.wait())
