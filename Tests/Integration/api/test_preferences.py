"""Tasks and demands get the nodes that they prefer."""
import contextlib
import json

import pytest
from reflected import Client, Session
from support import wait_for

pytestmark = pytest.mark.api
UP_OPTIONS = ["--nodes", "4", "--racks", "2", "--locality-wait", "1m"]


def starts(cluster, job):
    shown = cluster.json("show", job)
    return [shown[field] for field in ["nodeLocalStarts", "rackLocalStarts", "remoteStarts"]]


def test_each_task_of_an_array_has_its_own_nodes(api_cluster):
    lines = api_cluster.directory / "blocks"
    lines.write_text("node-3\nnode-1,node-2\nnode-2,gone\n" * 4)
    command = ["sh", "-c", "echo %{value} | grep %{node}"]
    api_cluster.reeve("submit", "--id=array", "--wait", "--each-line", lines, "--prefer=node=%{value}", "--", *command)
    assert starts(api_cluster, "array") == [12, 0, 0]


def test_a_task_of_a_file_replaces_the_default(api_cluster):
    tasks = [
        {"id": "a", "command": "test $REEVE_NODE = node-3"},
        {"id": "b", "command": "test $REEVE_NODE = node-2", "prefer": ["rack=rack-0", "node!=node-0"]},
        {"id": "c", "command": "true", "array": "0-1", "prefer": ["rack=rack-%{index}"]},
    ]
    file = api_cluster.directory / "job.json"
    file.write_text(json.dumps({"defaults": {"prefer": ["node=node-3"]}, "tasks": tasks}))
    api_cluster.reeve("submit", "--id=file", "--wait", "-f", file)
    assert starts(api_cluster, "file") == [4, 0, 0]


def test_a_task_waits_for_a_busy_node_but_not_for_a_drained_one(api_cluster):
    api_cluster.reeve("submit", "--id=full", "--cpus=2", "--constraint=node=node-3", "--", "sleep", "600")
    wait_for("the node is busy", lambda: api_cluster.json("show", "full")["state"] == "running")
    api_cluster.reeve("submit", "--id=waits", "--prefer=node=node-3", "--", "true")
    wait_for("the task waits", lambda: "preferred nodes are busy" in api_cluster.reeve("explain", "waits"))
    api_cluster.reeve("nodes", "drain", "node-3")
    api_cluster.reeve("wait", "waits")
    assert "preferred nodes weren't available" in api_cluster.reeve("show", "waits/true", "--json")
    api_cluster.reeve("cancel", "full")
    api_cluster.reeve("nodes", "resume", "node-3")


@pytest.mark.parametrize("options, is_accepted, text", [
    ("--prefer=node=gone", True, 'preferred node "gone" not found'),
    ("--prefer=zone=a", True, "no node in service"),
    ("--prefer=node=node-1 --constraint=node=node-2", True, "that the task needs"),
    ("--prefer=node", False, "--prefer"),
    ("--prefer=node=%{node}", False, "has no value"),
    ("--prefer=time-left=1h", False, "make it a constraint"),
])
def test_a_preference_that_cannot_act_is_named(api_cluster, options, is_accepted, text):
    ended = api_cluster.try_reeve("submit", "--wait", *options.split(), "--", "true")
    assert (ended.returncode == 0) == is_accepted and text in ended.stderr, ended


def test_tasks_inherit_the_preference_of_their_demand(api_cluster):
    with contextlib.closing(Session(Client(), framework_id="blocks")) as session:
        session.next("subscribed")
        for name, nodes in [("a", ["node-2"]), ("b", ["node-1"]), ("gang", ["node-1", "node-2"])]:
            prefer = [{"attribute": "node", "values": [*nodes, "gone"]}]
            demand = {"resources": {"cpus": 1, "memory_bytes": 64 << 20}, "count": 1, "nodes": len(nodes), "prefer": prefer}
            session.ask(set_demand={"demands": [demand]})
            (offer,) = session.next("offers")["offers"]
            assert sorted(offer.get("nodes") or [offer["node"]]) == nodes
            accept = {"offer_ids": [offer["offer_id"]], "tasks": [{"task_id": name, "command": ["true"]}], "request_id": name}
            for _ in range(2):
                assert "count" in session.ask(accept=accept)
        wait_for("all starts count", lambda: starts(api_cluster, "blocks") == [3, 0, 0])
