"""A busy cluster is upgraded one process at a time, and then goes back."""

import pytest
from mixed import NEW, OLD, MixedCluster
from support import checked_output, wait_for
from workload import Ledger, Workload

pytestmark = [pytest.mark.upgrade, pytest.mark.needs("etcd", "etcdctl"), pytest.mark.own_process, pytest.mark.seconds_max(1200)]
each_store = pytest.mark.parametrize("store", ["etcd", "files"])


def await_snapshot(cluster):
    leader = cluster.leader()
    count = cluster.log(leader).count("snapshot written")
    wait_for("a snapshot", lambda: cluster.log(leader).count("snapshot written") > count)


def completed_jobs(cluster):
    return set(cluster.reeve("ps", "--all", "--state", "completed", "-o", "name").split())


@each_store
def test_no_task_is_lost_or_runs_twice(store):
    cluster = MixedCluster(store, masters=3, racks=2, nodes=3)
    cluster.install(OLD, *cluster.commands)
    cluster.archive_job("before")
    checked_output(cluster.on_store(OLD, "save", "manual.backup"))
    work = Workload(cluster)

    # New standbys follow the old leader, also across its snapshots.
    assert cluster.leader() == "m1"
    for standby in ["m2", "m3"]:
        cluster.install(NEW, standby)
        cluster.await_health(standby)
        work.await_progress()
    cluster.archive_job("half-way")
    await_snapshot(cluster)
    earlier_jobs = set(work.completed_jobs)

    cluster.install(NEW, "m1", *cluster.racks, *cluster.nodes)
    cluster.program = NEW.program
    cluster.archive_job("after")
    await_snapshot(cluster)
    for master in cluster.addresses:
        cluster.promote(master)
        work.await_progress()
        assert all(map(cluster.has_result, ["before", "half-way", "after"]))
        assert cluster.archive_series(master) == NEW.series
    work.finish()
    assert work.ledger.faults() == []
    assert completed_jobs(cluster) == set(work.completed_jobs)
    assert all(process.poll() is None for process in cluster.running.values())
    print(f"{OLD.version} to {NEW.version}: each of {len(work.ledger.expected) // 2} processes ran once")

    cluster.go_back("m1")
    cluster.install(OLD, *cluster.racks, *cluster.nodes)
    assert cluster.has_result("half-way") and not cluster.has_result("after")
    assert completed_jobs(cluster) >= earlier_jobs
    cluster.reeve("run", "--", "true")

    # The new version also restores a backup of the old one. The last master learns of that from the store.
    cluster.halt(*cluster.addresses)
    checked_output(cluster.on_store(NEW, "restore", "manual.backup", "--yes"))
    cluster.install(NEW, *cluster.commands)
    cluster.promote("m3")
    assert cluster.has_result("before") and not cluster.has_result("half-way")
    cluster.archive_job("restored")


@each_store
def test_a_node_with_an_older_process_keeps_its_tasks_and_gets_no_new_ones(store):
    cluster = MixedCluster(store, nodes=2, node_timeout="10s")
    cluster.install(OLD, *cluster.commands)
    ledger = Ledger(cluster.directory)
    cluster.reeve("submit", "--id", "long", "--constraint", "node=n2", "--", *ledger.command("long", is_long=True))
    ledger.await_start("long")
    cluster.program = NEW.program

    def await_problem(node, process):
        wait_for(f"the problem of {node}", lambda: f"its {process} has version {OLD.version}" in (cluster.row(node).get("problem") or ""))

    def outlast_node_timeout():
        """A node that stops now is lost only after the older ones would be."""
        cluster.commands["witness"] = [word for word in cluster.commands["n1"] if word not in ["--name", "n1", "--data", cluster.directory / "n1"]]
        cluster.commands["witness"] += ["--name", "witness", "--data", cluster.directory / "witness", "--attribute=kind=witness"]
        cluster.install(OLD, "witness")
        cluster.running.pop("witness").kill()
        wait_for("the loss of the witness", lambda: cluster.row("witness").get("state") == "lost")

    cluster.install(NEW, "m1")
    await_problem("n1", "rack scheduler")
    cluster.reeve("submit", "--id", "new", "--array=0-11", "--", *ledger.command("new", 12, "%{index}"))
    outlast_node_timeout()
    cluster.install(NEW, "r1")
    await_problem("n1", "agent")
    outlast_node_timeout()
    assert {task["state"] for task in cluster.json("ps", "new")} == {"pending"}
    assert "pending: unhealthy" in cluster.reeve("explain", "new")

    cluster.install(NEW, "n1")
    cluster.reeve("wait", "new")
    assert {task["node"] for task in cluster.json("ps", "new")} == {"n1"}
    ledger.release()
    cluster.reeve("wait", "long")
    assert cluster.row("n2")["state"] == "unhealthy"
    assert ledger.faults() == []
