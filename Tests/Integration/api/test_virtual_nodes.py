"""Virtual nodes have a useful size, and never share a cluster with real ones."""
import json
import os
import re
import signal

import pytest
from support import REPOSITORY, Cluster, free_address, wait_for

pytestmark = pytest.mark.api


@pytest.mark.parametrize(("first", "second"), [("--nodes=1", "--virtual=1"), ("--virtual=1", "--nodes=1")])
def test_a_data_directory_keeps_its_kind_of_nodes(first, second):
    cluster = Cluster()
    cluster.up(first)
    cluster.stop()
    ended = cluster.try_reeve("up", second)
    assert ended.returncode == 3 and "can't join a cluster for" in ended.stderr
    cluster.up(first)
    assert len(cluster.json("nodes")) == 1
    cluster.close()


def test_a_virtual_agent_beside_real_nodes_exits(api_cluster):
    ended = api_cluster.try_reeve("agent", "--virtual=20", "--name=sim", "--address=127.0.0.1:0")
    assert ended.returncode == 3 and "can't join a cluster for real nodes" in ended.stderr
    assert "sim-" not in api_cluster.reeve("nodes")


def test_a_virtual_node_has_room_for_a_large_task():
    cluster = Cluster()
    cluster.up("--virtual=1")
    cluster.reeve("submit", "--wait", "--cpus=16", "--memory=64GiB", "--", "true")
    cluster.close()


def test_the_outputs_of_an_array_take_little_memory_and_return_from_the_archive():
    cluster = Cluster()
    cluster.up("--virtual=4", "--archive-after=0", "--snapshot-every=64KiB", "--address", free_address())
    login = cluster.directory / "eve.login"
    login.touch(0o600)
    login.write_text(cluster.reeve("token", "create", "--user=eve"))
    eve = cluster.environment | {"REEVE_TOKEN_FILE": str(login)}
    cluster.reeve("users", "set", "eve", "--max-stored=100KiB")
    make = {"id": "make", "array": "1-2000", "command": "true", "outputs": ["out-%{index}"]}
    (cluster.directory / "job.json").write_text(json.dumps({"tasks": [make]}))
    job = cluster.reeve("submit", "--quiet", "-f", "job.json", env=eve).strip()
    cluster.reeve("wait", job, env=eve)
    os.kill(cluster.masters()[0], signal.SIGKILL)
    cluster.reeve("submit", "--wait", "--input", f"{job}:out-1234", "--", "true", env=eve)
    missing = cluster.try_reeve("submit", "--input", f"{job}:out-2001", "--", "true", env=eve)
    assert "has ended without the output" in missing.stderr
    cluster.close()


@pytest.mark.long
def test_the_example_for_sizing_uses_its_cpus():
    page = (REPOSITORY / "Sources/Manual/operators/sizing.md").read_text()
    up, submit = re.search("reeve up (.*)\nreeve submit (.*)", page).groups()
    cluster = Cluster()
    cluster.environment.update(cluster.up("--address", free_address(), *up.split()))
    job = cluster.reeve("submit", "--quiet", *submit.split()).strip()
    wait_for("most CPUs are busy", lambda: cluster.json("show", job)["running"] > 50_000, pause=0.5)
    cluster.close()
