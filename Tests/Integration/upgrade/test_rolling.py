"""A busy cluster is upgraded one process at a time."""

import json

import pytest
from mixed import NEW, OLD, MixedCluster
from support import checked_output, wait_for
from workload import Workload

pytestmark = [pytest.mark.upgrade, pytest.mark.needs("etcd", "etcdctl"), pytest.mark.own_process, pytest.mark.seconds_max(1200)]


def roll(cluster, work, build, *names):
    for name in names:
        cluster.install(build, name)
        # A master that has missed trimmed entries needs the leader, from which it copies the archive.
        if name in cluster.addresses:
            cluster.await_health(name)
        work.await_progress()


def await_snapshot(cluster):
    leader = cluster.leader()
    count = cluster.log(leader).count("snapshot written")
    wait_for("a snapshot", lambda: cluster.log(leader).count("snapshot written") > count)


def completed_jobs(cluster):
    return set(cluster.reeve("ps", "--all", "--state", "completed", "-o", "name").split())


def go_half_way_and_back(cluster, work):
    roll(cluster, work, NEW, "m2")
    cluster.promote("m2")
    roll(cluster, work, NEW, "m3", "r1", "n1", "n2")
    if OLD.series != NEW.series:
        wait_for("the outdated processes", lambda: [name for name in cluster.commands if cluster.row(name).get("outdated")] == ["m1", "r2", "n3"])
        ended = cluster.confirm()
        names = [cluster.addresses["m1"], "r2", "n3", OLD.version]
        assert ended.returncode and all(name in ended.stdout + ended.stderr for name in names), ended

    # The old version must read everything that the new leader writes.
    cluster.archive_job("half-way")
    await_snapshot(cluster)
    cluster.promote("m1")
    roll(cluster, work, OLD, "n1", "r1", "m2", "m3", "n2")
    cluster.promote("m2")
    assert cluster.has_result("half-way")


def restore(cluster, build, backup):
    """Lets a master lead that learns of the restore from the store."""
    cluster.halt(*cluster.addresses)
    checked_output(cluster.on_store(build, "restore", backup, "--yes"))
    cluster.install(build, *cluster.addresses)
    cluster.promote("m3")
    assert cluster.has_result("before") and not cluster.has_result("confirmed")
    assert {cluster.archive_series(master) for master in cluster.addresses} == {OLD.series}


@pytest.mark.parametrize("store", ["etcd", "files"])
def test_no_task_is_lost_or_runs_twice(store):
    cluster = MixedCluster(store, masters=3, racks=2, nodes=3)
    cluster.install(OLD, *cluster.commands)
    cluster.archive_job("before")
    checked_output(cluster.on_store(OLD, "save", "old.backup"))
    work = Workload(cluster)
    go_half_way_and_back(cluster, work)

    # This time the leader stops without a promotion.
    roll(cluster, work, NEW, "m1", "m3", "m2", *cluster.racks, *cluster.nodes)
    earlier_jobs = set(work.completed_jobs)
    copy = json.loads(checked_output(cluster.confirm()))["backup"]
    wait_for("the migrations", lambda: {cluster.archive_series(master) for master in cluster.addresses} == {NEW.series})
    cluster.archive_job("confirmed")
    await_snapshot(cluster)
    for master in cluster.addresses:
        cluster.promote(master)
        work.await_progress()
        assert all(map(cluster.has_result, ["before", "half-way", "confirmed"]))
    work.finish()
    assert work.ledger.faults() == []
    assert completed_jobs(cluster) == set(work.completed_jobs)
    assert all(process.poll() is None for process in cluster.running.values())
    print(f"{OLD.version} to {NEW.version}: each of {len(work.ledger.expected) // 2} processes ran once")

    restore(cluster, NEW, "old.backup")
    cluster.install(NEW, *cluster.racks, *cluster.nodes)
    cluster.archive_job("restored")
    if OLD.series != NEW.series:
        # The next confirmation may use the same name.
        cluster.output("cp", copy, "copy.backup")
        checked_output(cluster.confirm())
        restore(cluster, OLD, "copy.backup")
        assert completed_jobs(cluster) >= earlier_jobs
        cluster.reeve("run", "--", "true")
