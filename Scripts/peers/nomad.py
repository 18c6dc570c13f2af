"""Nomad: one agent in development mode, which keeps its state in memory, and batch jobs without isolation."""

import json
import subprocess
import sys
import time
import uuid
from contextlib import suppress
from http.client import HTTPConnection
from pathlib import Path

from peers.measure import measure

# The node has room for more tasks than the other peers, because each takes about a second.
SLOTS, TASK_MHZ = 64, 100
SETTINGS = {
    "disable_update_check": True,
    "log_level": "error",
    "client": {
        "cpu_total_compute": SLOTS * TASK_MHZ,
        # Otherwise each start waits for the removal of an old task.
        "gc_max_allocs": 10_000,
        # The agent has no network in which it could detect a cloud.
        "options": {"fingerprint.denylist": ",".join(f"env_{name}" for name in ("aws", "azure", "digitalocean", "gce"))},
    },
}
TASK = {
    "Name": "true",
    "Driver": "raw_exec",
    "Config": {"command": "/bin/true"},
    "Resources": {"CPU": TASK_MHZ, "MemoryMB": 32},
    # Each task would get another process for its output.
    "LogConfig": {"Disabled": True},
}


def ask(method, path, body=None):
    server.request(method, f"/v1/{path}", body and json.dumps(body).encode())
    response = server.getresponse()
    if response.status != 200:
        raise ConnectionError(f"Nomad rejected {path}: {response.read().decode()}")
    return json.load(response)


def run(tasks):
    job = uuid.uuid4().hex
    group = {"Name": "all", "Count": tasks, "Tasks": [TASK], "RestartPolicy": {"Attempts": 0, "Mode": "fail"}}
    ask("POST", "jobs", {"Job": {"ID": job, "Type": "batch", "TaskGroups": [group]}})
    seen = completed = 0
    while completed < tasks:
        # Nomad answers when the summary is newer than the index.
        summary = ask("GET", f"job/{job}/summary?index={seen}")
        counts = summary["Summary"]["all"]
        if counts["Failed"] or counts["Lost"]:
            raise RuntimeError(f"tasks of Nomad failed: {counts}")
        seen, completed = summary["ModifyIndex"], counts["Complete"]


def is_ready():
    with suppress(ConnectionError):
        return any(node["Status"] == "ready" for node in ask("GET", "nodes"))
    server.close()
    return False


Path("nomad.json").write_text(json.dumps(SETTINGS))
agent = subprocess.Popen(["nomad", "agent", "-dev", "-config=nomad.json"], stdout=sys.stderr)
server = HTTPConnection("127.0.0.1", 4646)
while not is_ready():
    if agent.poll() is not None:
        sys.exit("Nomad's agent ended. It wants to be root.")
    time.sleep(0.1)

measure("nomad", ask("GET", "nodes")[0]["Version"], run, tasks=200)
