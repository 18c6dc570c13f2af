"""Measures locality and the use of GPUs through real processes, for the manual's page "Quality of scheduling"."""

import collections
import csv
import itertools
import json
import random
import re
import urllib.request
from datetime import datetime

import pytest

import support

# Other tests would delay the starts, and so leave CPUs idle.
pytestmark = [pytest.mark.quality, pytest.mark.own_process, pytest.mark.alone, pytest.mark.parametrize("racks", [1, 4, 25])]

NODES, CPUS_PER_NODE, BLOCKS_PER_NODE, BLOCK_BYTES = 25, 2, 24, 4096
# The inventory is this many times as large as its sample.
SAMPLE_STEP = 10
REQUESTED_SHARE = 1.3


class RackCluster(support.Cluster):
    """A master, and one process for each rack. The sandbox ends them."""

    def __init__(self, racks):
        super().__init__()
        self.racks = [f"rack-{index}" for index in range(racks)]
        self.environment["REEVE_DATA"] = self.directory / "data"
        self.server = self.start("master", self.program, "master")
        support.wait_for("the master", lambda: self.try_reeve("nodes").returncode == 0)
        for rack in self.racks:
            self.start(rack, self.program, "rack", "--name", rack)

    def start_agent(self, name, racks, *options):
        self.start(name, self.program, "agent", "--name", name, *(f"--rack={rack}" for rack in racks), *options)

    def wait_for_nodes(self, count, files=0):
        def is_ready():
            return sum(node["state"] == "up" and (node["dataFiles"] or 0) == files for node in self.json("nodes")) == count

        support.wait_for(f"{count} nodes with {files} files each", is_ready)
        assert {node["rack"] for node in self.json("nodes")} == set(self.racks)

    def submit_each(self, tasks):
        """Submits one job for each task, with its index as the name. HTTP saves a process for each job."""
        url = re.sub("/login.*", "/v1/jobs", self.reeve("ui", "--print")).strip()
        headers = {"Authorization": f"Bearer {(self.directory / 'data/token').read_text().strip()}"}
        for index, task in enumerate(tasks):
            body = json.dumps({"spec": {"name": str(index), "allowPending": True, "tasks": [task]}}).encode()
            with urllib.request.urlopen(urllib.request.Request(url, body, headers), timeout=support.PATIENCE_SECONDS) as reply:
                reply.read()


# MARK: Blocks


def spread_blocks(nodes, replicas, chance):
    """The nodes of each block. All nodes get the same number of blocks."""
    holders = []
    for _ in range(BLOCKS_PER_NODE):
        ring = chance.sample(nodes, len(nodes)) * 2
        holders += [ring[first : first + replicas] for first in range(len(nodes))]
    return chance.sample(holders, len(holders))


def busy_share(tasks):
    """The share of the CPUs that ran a task, from the submission to the last start."""
    submissions, starts, ends = (
        [datetime.fromisoformat(task[field]).timestamp() for task in tasks] for field in ["submitted", "started", "ended"]
    )
    last_start = max(starts)
    busy_seconds = sum(min(end, last_start) - start for start, end in zip(starts, ends))
    return busy_seconds / ((last_start - min(submissions)) * NODES * CPUS_PER_NODE)


@pytest.mark.parametrize(("replicas", "target"), [(1, 0.92), (3, 0.98)])
def test_tasks_start_on_the_nodes_of_their_blocks(racks, replicas, target):
    cluster, chance = RackCluster(racks), random.Random(1)
    rack_of = {f"node-{index}": cluster.racks[index % racks] for index in range(NODES)}
    holders = spread_blocks(list(rack_of), replicas, chance)
    for block, nodes in enumerate(holders):
        content = chance.randbytes(BLOCK_BYTES)
        for node in nodes:
            (cluster.directory / node).mkdir(exist_ok=True)
            (cluster.directory / node / str(block)).write_bytes(content)
    for node, rack in rack_of.items():
        options = [f"--cpus={CPUS_PER_NODE}", "--limits=none", "--allow-root", f"--share=blocks={cluster.directory / node}"]
        cluster.start_agent(node, [rack], *options, f"--same-disk={','.join(rack_of)}")
    cluster.wait_for_nodes(NODES, files=BLOCKS_PER_NODE * replicas)

    seconds = [round(chance.uniform(1, 3), 2) for _ in holders]
    array = {"values": seconds, "command": "test -s %{index} && exec sleep %{value}", "inputs": ["blocks:%{index}"]}
    cluster.reeve("submit", "--wait", "--file", "-", input=json.dumps({"id": "read", "tasks": [array]}))

    tasks, job = cluster.json("ps", "read"), cluster.json("show", "read")
    on_node = sum(task["node"] in holders[task["index"]] for task in tasks)
    in_rack = sum(rack_of[task["node"]] in map(rack_of.get, holders[task["index"]]) for task in tasks)
    remote = len(holders) - in_rack
    print(f"node-local starts: {on_node / len(holders):.1%}, CPUs busy while tasks wait: {busy_share(tasks):.1%}")
    assert [job["nodeLocalStarts"], job["rackLocalStarts"], job["remoteStarts"]] == [on_node, in_rack - on_node, remote]
    assert job["remoteBytes"] == remote * BLOCK_BYTES
    assert on_node / len(holders) >= target
    assert busy_share(tasks) >= 0.9


# MARK: Pods


def read_columns(path, *names):
    file = support.SHARED_DATA / path
    if not file.exists():
        pytest.skip(f"{file} not found")
    return [tuple(int(row[name]) for name in names) for row in csv.DictReader(file.read_text().splitlines())]


def sample_nodes():
    """Alibaba's nodes with GPUs. Sorting keeps the proportion of each kind."""
    nodes = read_columns("inventory/openb_node_list_all_node.csv", "gpu", "cpu_milli", "memory_mib")
    return sorted(node for node in nodes if node[0])[SAMPLE_STEP // 2 :: SAMPLE_STEP]


def draw_pods(requested_gpus, has_fractions):
    pods = read_columns("traces/openb_pod_list_gpuspec33.csv", "num_gpu", "gpu_milli", "cpu_milli", "memory_mib")
    random.Random(1).shuffle(pods)
    while requested_gpus > 0:
        count, gpu_millis, cpu_millis, memory_mib = pods.pop()
        gpus = count * gpu_millis / 1000 if has_fractions else count
        requested_gpus -= gpus
        yield {"command": ["pod"], "gpus": gpus, "cpus": cpu_millis / 1000, "memoryBytes": memory_mib << 20}


@pytest.mark.parametrize(("requests", "target"), [("whole", 0.98), ("fractions", 0.93)])
def test_pods_fill_the_gpus(racks, requests, target):
    nodes = sample_nodes()
    total = sum(gpus for gpus, _, _ in nodes)
    pods = list(draw_pods(total * REQUESTED_SHARE, has_fractions=requests == "fractions"))
    cluster = RackCluster(racks)
    next_racks = itertools.cycle(cluster.racks)
    for kind, ((gpus, cpu_millis, memory_mib), count) in enumerate(collections.Counter(nodes).items()):
        size = [f"--resource=gpu={gpus}", f"--cpus={cpu_millis // 1000}", f"--memory={memory_mib}MiB"]
        kind_racks = dict.fromkeys(itertools.islice(next_racks, count))
        cluster.start_agent(f"kind-{kind}", kind_racks, f"--virtual={count}", "--run-time=7d", *size)
    cluster.wait_for_nodes(len(nodes))

    cluster.submit_each(pods)

    # Pods never end, so the share only grows.
    shares = [0]

    def has_settled_above_target():
        jobs = cluster.json("ps", "--limit", len(pods))
        shares.append(sum(pods[int(job["name"])]["gpus"] for job in jobs if job["running"]) / total)
        return shares[-1] == shares[-2] >= target

    support.wait_for(lambda: f"{target:.0%} of the GPUs in use, instead of {shares[-1]:.1%}", has_settled_above_target, pause=0.3)
    print(f"GPUs in use: {shares[-1]:.1%} of {total}, on {len(nodes)} nodes, with {len(pods)} pods")
    assert shares[-1] <= 1
