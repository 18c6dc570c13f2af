"""Requests tasks on several nodes through each interface, and reads what they show."""
import contextlib
import json
import re

import pytest
from reflected import Client, Session
from support import Cluster, wait_for

pytestmark = pytest.mark.api
UP_OPTIONS = ["--nodes", "2", "--racks", "2"]
NODES = ["node-0", "node-1"]


def timeline_rows(job):
    return [row["name"] for row in Client().GetJobTimeline(job_id=job, rows="TIMELINE_ROWS_NODE")["rows"]]


def test_each_rank_has_its_log(api_cluster):
    task = {"task_id": "a", "shell_command": "echo one; echo rank $RANK", "nodes": 2, "per_node": 2}
    Client().CreateJob(job_id="ranks", spec={"tasks": [task]})
    api_cluster.reeve("wait", "ranks")
    assert api_cluster.reeve("logs", "--rank", "3", "--tail", "1", "ranks").strip() == "rank 3"
    assert "0 to 3" in api_cluster.try_reeve("logs", "--rank", "4", "ranks").stderr
    assert timeline_rows("ranks") == NODES


def test_running_and_waiting_tasks_show_their_nodes(api_cluster):
    def show(command, name):
        return json.loads(api_cluster.reeve(command, "--json", name))

    def measured_nodes():
        return sorted(member["node"] for member in show("show", "first/sleep")["members"] if member["memoryUsed"])

    options = ["-N2", "--cpus", "2", "--time", "1h", "--", "sleep", "600"]
    api_cluster.reeve("submit", "--id", "first", *options)
    wait_for("the usage of both members", lambda: measured_nodes() == NODES)
    assert timeline_rows("first") == NODES
    api_cluster.reeve("submit", "--id", "second", *options)
    wait_for("the plan", lambda: show("explain", "second/sleep")["code"] == "gathering")
    assert api_cluster.reeve("nodes").count("second/sleep") == 2
    api_cluster.reeve("cancel", "second", "first")


def test_a_retried_gang_is_one_task_without_an_old_reason():
    with contextlib.closing(Cluster()) as cluster:
        data = cluster.directory / "data"
        cluster.environment.update(cluster.up("--data", data, *UP_OPTIONS))
        # After a forgotten job, the files of the next one get another name than its ID.
        cluster.reeve("run", "--id", "again", "--", "true")
        cluster.reeve("delete", "--forget", "again")
        script = f"mkdir {cluster.directory}/tried && exit 3; sleep 600"
        cluster.reeve("submit", "--id", "again", "-N2", "--retries", "1", "--", "sh", "-c", script)
        wait_for("the second attempt", lambda: "2. running" in cluster.reeve("show", "again/sh"))
        assert re.search(r"1\. failed \(exit code 3\) on node-\d and 1 other node\n", cluster.reeve("show", "again/sh"))
        assert "exit-code" not in cluster.reeve("ps", "again")
        cluster.reeve("down", "--data", data)
        assert "stopping 1 task: again/sh\n" in cluster.try_reeve("down", "--stop-tasks", "--data", data).stderr


def test_script_gets_the_fewest_nodes_for_its_processes(api_cluster):
    script = api_cluster.directory / "three.sh"
    script.write_text("#!/bin/sh\n#SBATCH --ntasks=3\nsrun sh -c 'echo $SLURM_PROCID@$SLURM_NODEID' | sort\n")
    assert "gets 2 nodes" in api_cluster.try_reeve("submit", "--id", "three", "--wait", script).stderr
    assert api_cluster.reeve("logs", "three").split() == ["0@0", "1@0", "2@1"]


def test_framework_gets_all_nodes_in_one_offer(api_cluster):
    session = Session(Client(), framework_id="solver", failover_timeout="3600s")
    session.ask(set_demand={"demands": [{"resources": {"cpus": 1}, "count": 1, "nodes": 2}]})
    (offer,) = session.next("offers")["offers"]
    assert sorted(offer["nodes"]) == NODES
    task = {"task_id": "a", "command": ["printenv", "REEVE_NODE_COUNT"]}
    session.ask(accept={"offer_ids": [offer["offer_id"]], "tasks": [task]})
    assert api_cluster.reeve("logs", "-f", "solver/a").strip() == "2"
