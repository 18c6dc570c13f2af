"""Wrong versions and interrupted migrations. Each message names the versions and the next step, and no data is lost."""

import itertools
import shutil
import signal

import pytest
from mixed import NEW, OLD, MixedCluster
from support import PATIENCE_SECONDS, checked_output, checksums, output_of, wait_for

pytestmark = [pytest.mark.upgrade, pytest.mark.needs("etcd", "etcdctl"), pytest.mark.own_process]
each_store = pytest.mark.parametrize("store", ["etcd", "files"])


def with_old_job(cluster):
    """Gives the cluster an archived job of the old version, and stops it."""
    cluster.install(OLD, *cluster.commands)
    cluster.archive_job("before")
    cluster.halt(*cluster.commands)
    return cluster


def check_rejection(ended, *builds):
    text = (ended.stdout + ended.stderr).replace("127.0.0.1", "")
    assert ended.returncode > 0 and "hint" in text and all(build.series in text for build in builds), ended
    print(text)


def contents(cluster):
    keys = [cluster.output("etcdctl", "get", "--prefix", "--hex", f"/test/{key}") for key in ["journal", "snapshot"] if cluster.store]
    return checksums(cluster.data("m1"), "lease") | {"etcd": keys}


def check_rejections(cluster, build, commands):
    """Each command must name both versions, and change nothing."""
    before = contents(cluster)
    for words in commands:
        check_rejection(cluster.run(build.program, *words), OLD, NEW)
        assert contents(cluster) == before, words


def changing_commands(cluster):
    commands = [["token", "replace", "--yes"], ["store", "reset", "--keep", "--yes"]]
    return [words + cluster.store for words in commands] + ([] if cluster.store else [["store", "repair", "--yes"]])


@each_store
def test_the_old_version_changes_nothing_after_the_migration(store):
    cluster = with_old_job(MixedCluster(store, masters=2))
    cluster.install(NEW, "m1")
    cluster.halt("m1")
    checked_output(cluster.on_store(NEW, "save", "backup"))
    readers = [["store", "check"], ["store", "save", "other"], ["store", "restore", "backup", "--yes"]]
    check_rejections(cluster, OLD, [*(words + cluster.store for words in readers), *changing_commands(cluster), cluster.commands["m1"]])
    check_rejection(cluster.run(OLD.program, *cluster.commands["m2"]), OLD, NEW)
    cluster.install(NEW, "m2")
    assert cluster.has_result("before")


@each_store
def test_only_a_master_migrates_and_other_commands_read_the_old_data(store):
    cluster = with_old_job(MixedCluster(store))
    check_rejections(cluster, NEW, changing_commands(cluster))
    checked_output(cluster.on_store(NEW, "check"))
    checked_output(cluster.on_store(NEW, "save", "backup"))
    cluster.install(OLD, "m1")
    assert cluster.has_result("before")
    cluster.halt("m1")
    checked_output(cluster.on_store(NEW, "restore", "backup", "--yes"))
    cluster.install(NEW, "m1")
    assert cluster.has_result("before")


@each_store
def test_an_old_standby_stops_when_a_new_master_leads(store):
    cluster = with_old_job(MixedCluster(store, masters=3))
    cluster.install(OLD, "m1", "m2")
    cluster.install(NEW, "m3")
    cluster.await_health("m3")
    cluster.reeve("masters", "promote", cluster.addresses["m3"])
    assert cluster.running["m2"].wait(PATIENCE_SECONDS) > 0
    assert f"has version {NEW.series}, but this is Reeve {OLD.version}" in cluster.log("m2")
    assert cluster.has_result("before")


@each_store
def test_a_second_upgrade_saves_a_new_backup(store):
    cluster = with_old_job(MixedCluster(store))
    cluster.install(NEW, "m1")
    cluster.go_back("m1")
    cluster.install(OLD, "r1", "n1")
    cluster.archive_job("between")
    cluster.install(NEW, "m1")
    cluster.go_back("m1")
    assert cluster.has_result("before") and cluster.has_result("between")


@each_store
@pytest.mark.isolated
@pytest.mark.needs("strace")
@pytest.mark.parametrize("fault", ["signal=KILL", "error=ENOSPC"])
def test_an_interrupted_migration_loses_nothing(store, fault):
    """Each start gets further, and meets the fault at its next rename."""
    cluster = with_old_job(MixedCluster(store))
    for number in itertools.count(1):
        log = f"strace-{number}"
        options = ["-f", "-o", "/dev/null", "--trace=/^rename", f"--inject=/^rename:{fault}:when={number}"]
        master = cluster.start(log, "strace", *options, NEW.program, *cluster.commands["m1"])
        wait_for("the end of the start", lambda: master.poll() is not None or "became leader" in cluster.log(log))  # noqa: B023
        if "became leader" in cluster.log(log):
            break
        assert master.returncode != 0
    assert number > 2, "no fault has met the migration"
    output_of("pkill", f"-{signal.SIGKILL.value}", "--parent", master.pid)
    master.wait(PATIENCE_SECONDS)
    cluster.install(NEW, "m1")
    assert cluster.has_result("before") and cluster.archive_series("m1") == NEW.series
    assert cluster.way_back("m1").stat().st_mode & 0o777 == 0o700
    cluster.go_back("m1")
    assert cluster.has_result("before")


@each_store
@pytest.mark.isolated
def test_a_full_disk_keeps_the_old_version(store):
    cluster = MixedCluster(store)
    filler = cluster.data("m1") / "filler"
    filler.parent.mkdir()
    output_of("mount", "-t", "tmpfs", "-o", "size=200m,mode=700", "tmpfs", filler.parent)
    with_old_job(cluster)
    filler.write_bytes(bytes(shutil.disk_usage(filler.parent).free - (1 << 20)))
    check_rejection(cluster.run(NEW.program, *cluster.commands["m1"]), NEW)
    filler.unlink()
    cluster.install(OLD, "m1")
    assert cluster.has_result("before")
    cluster.install(NEW, "m1")
    assert cluster.has_result("before")
