"""Wrong versions and interrupted migrations. Each message names both versions and the next step, and no data is lost."""

import contextlib
import json
import shutil
import signal
import sqlite3

import pytest
from mixed import NEW, OLD, TOO_NEW, MixedCluster, checksums
from support import PATIENCE_SECONDS, checked_output, output_of, wait_for
from workload import Ledger

pytestmark = [pytest.mark.upgrade, pytest.mark.needs("etcd", "etcdctl"), pytest.mark.own_process]
each_store = pytest.mark.parametrize("store", ["etcd", "files"])
with_three_versions = pytest.mark.skipif(not TOO_NEW, reason="REEVE_UPGRADE_FROM gives only two versions")


@pytest.fixture(autouse=True)
def require_two_versions():
    if OLD.series == NEW.series:
        pytest.skip(f"both builds have version {NEW.series}")


def upgraded(cluster):
    """Gives the cluster an archived job of the old version. All its processes then run the new one, unconfirmed."""
    cluster.install(OLD, *cluster.commands)
    cluster.archive_job("before")
    cluster.install(NEW, *cluster.commands)
    return cluster


def check_rejection(ended, *builds):
    text = (ended.stdout + ended.stderr).replace("127.0.0.1", "")
    assert ended.returncode > 0 and "hint" in text and all(build.series in text for build in builds), ended
    print(text)


def check_store_is_untouched(cluster, build, stored):
    """Runs each command of `build` that opens the store, which has the version of `stored`."""

    def contents():
        keys = [cluster.output("etcdctl", "get", "--prefix", "--hex", f"/test/{key}") for key in ["journal", "snapshot"] if cluster.store]
        return checksums(cluster.data("m1")) | {"etcd": keys}

    cluster.halt(*cluster.commands)
    checked_output(cluster.on_store(NEW, "save", "backup"))
    before = contents()
    commands = [["store", "check"], ["store", "save", "other"], ["store", "restore", "backup", "--yes"], ["token", "replace", "--yes"]]
    commands += [] if cluster.store else [["store", "repair", "--yes"]]
    for words in [*(words + cluster.store for words in commands), cluster.commands["m1"]]:
        check_rejection(cluster.run(build.program, *words), build, stored)
        assert contents() == before, words


@each_store
@with_three_versions
def test_a_jump_over_two_versions_changes_nothing(store):
    cluster = upgraded(MixedCluster(store))
    check_store_is_untouched(cluster, TOO_NEW, OLD)
    # The backup of the new version still has the old format.
    checked_output(cluster.on_store(OLD, "restore", "backup", "--yes"))
    cluster.install(OLD, "m1")
    assert cluster.has_result("before")


@each_store
def test_the_old_version_changes_nothing_after_the_confirmation(store):
    cluster = upgraded(MixedCluster(store, masters=2))
    cluster.halt("m2")
    cluster.install(NEW, "r1", "n1")
    checked_output(cluster.confirm())
    cluster.archive_job("confirmed")
    check_rejection(cluster.run(OLD.program, *cluster.commands["m2"]), OLD, NEW)
    server = ["server", "--data", cluster.data("m2"), "--address", cluster.addresses["m2"], *cluster.store]
    check_rejection(cluster.run(OLD.program, *server), OLD, NEW)
    cluster.install(NEW, "m2")
    cluster.promote("m2")
    assert cluster.has_result("before") and cluster.has_result("confirmed") and cluster.archive_series("m2") == NEW.series

    cluster.promote("m1")
    check_store_is_untouched(cluster, OLD, NEW)
    checked_output(cluster.on_store(NEW, "restore", "backup", "--yes"))
    cluster.install(NEW, "m1")
    assert cluster.has_result("before") and cluster.has_result("confirmed")


@with_three_versions
def test_a_backup_that_is_too_old_asks_for_no_confirmation():
    cluster = upgraded(MixedCluster("files"))
    way_back = json.loads(checked_output(cluster.confirm()))["backup"]
    shutil.copy(cluster.directory / way_back, cluster.data("m1") / "import.backup")
    cluster.install(TOO_NEW, "m1")
    (line,) = [line for line in cluster.log("m1").splitlines() if "backup not imported" in line]
    assert "import a later backup" in line and "masters confirm" not in line


def test_the_confirmation_warns_of_an_incomplete_backup():
    cluster = upgraded(MixedCluster("files"))
    with contextlib.closing(sqlite3.connect(cluster.archive("m1"), PATIENCE_SECONDS, isolation_level=None)) as database:
        database.execute("UPDATE status SET is_complete = 0")
    ended = cluster.confirm()
    assert ended.returncode == 0 and "old jobs may be missing" in ended.stderr


@each_store
def test_a_later_backup_is_imported_only_after_the_confirmation(store):
    cluster = upgraded(MixedCluster(store))
    way_back = json.loads(checked_output(cluster.confirm()))["backup"]
    # A repeated confirmation can't know whether the file is the latest one.
    assert not json.loads(checked_output(cluster.confirm()))["backup"]
    checked_output(cluster.on_store(NEW, "save", "later"))
    cluster.halt(*cluster.commands)
    checked_output(cluster.on_store(OLD, "restore", way_back, "--yes"))
    cluster.install(OLD, "m1")
    waiting = cluster.data("m1") / "import.backup"
    shutil.copy(cluster.directory / "later", waiting)
    cluster.install(NEW, "m1")
    assert waiting.exists() and f"masters confirm {NEW.series}" in cluster.log("m1")
    cluster.install(OLD, "m1")
    assert cluster.has_result("before")

    cluster.install(NEW, *cluster.commands)
    checked_output(cluster.confirm())
    cluster.install(NEW, "m1")
    assert not waiting.exists() and cluster.has_result("before")


@with_three_versions
def test_processes_that_are_too_old_are_rejected_and_their_tasks_continue():
    cluster = upgraded(MixedCluster("files"))
    checked_output(cluster.confirm())
    ledger = Ledger(cluster.directory)
    cluster.reeve("submit", "--id", "long", "--", *ledger.command("long", is_long=True))
    ledger.await_start("long")
    cluster.program = NEW.program
    cluster.install(TOO_NEW, "m1")
    check_rejection(cluster.run(OLD.program, "submit", "--", "true"), OLD, TOO_NEW)

    def explains(text):
        return any(all(word in line for word in [OLD.version, TOO_NEW.version, "upgrade"]) for line in text.splitlines())

    # The agent's rack scheduler is only one version ahead of it.
    for name in ["n1", "r1"]:
        cluster.launch(OLD, name)
        wait_for(f"the reason in the log of {name}", lambda: explains(cluster.log(name)))
        if name in cluster.nodes:
            wait_for("the reason in the list", lambda: explains(str(cluster.row(name))))
        cluster.install(TOO_NEW, name)
    ledger.release()
    cluster.reeve("wait", "long")
    assert ledger.faults() == []


def check_way_back(cluster):
    """Checks that the old master still runs the cluster, and upgrades it again."""
    assert not list(cluster.data("m1").glob("*.backup")), "an unfinished copy has its final name"
    cluster.install(OLD, "m1")
    assert cluster.has_result("before")
    cluster.install(NEW, *cluster.commands)


def check_recovery(cluster):
    """Checks that another confirmation succeeds, and that the old version can restore its copy."""
    checked_output(cluster.confirm())
    assert cluster.archive_series("m1") == NEW.series and cluster.has_result("before")
    cluster.halt(*cluster.commands)
    checked_output(cluster.on_store(NEW, "check"))
    (copy,) = cluster.data("m1").glob("*.backup")
    assert copy.stat().st_mode & 0o777 == 0o600
    checked_output(cluster.on_store(OLD, "restore", copy, "--yes"))
    cluster.install(OLD, "m1")
    assert cluster.has_result("before")


@each_store
@pytest.mark.isolated
@pytest.mark.needs("strace")
@pytest.mark.parametrize("fault", ["signal=KILL", "error=ENOSPC"])
def test_an_interrupted_migration_loses_nothing(store, fault):
    cluster = upgraded(MixedCluster(store))

    def interrupt(calls, path, first=1):
        master = cluster.running["m1"]
        log = f"strace-{master.pid}"
        options = [f"--attach={master.pid}", f"--trace-path={path}", f"--inject={calls}:{fault}:when={first}+"]
        tracer = cluster.start(log, "strace", "-f", *options)
        wait_for("strace", lambda: "attached" in cluster.log(log))
        ended = cluster.run(NEW.program, "masters", "confirm", NEW.series, "--connect-timeout=5s")
        if "KILL" in fault:
            assert ended.returncode and master.wait(PATIENCE_SECONDS) == -signal.SIGKILL, ended
        else:
            check_rejection(ended, OLD, NEW)
            cluster.halt("m1")
        tracer.wait(PATIENCE_SECONDS)

    draft = cluster.data("m1") / "upgrading/backup"
    interrupt("pwrite64", f"{draft}.{cluster.running['m1'].pid}.new", first=2)
    check_way_back(cluster)
    interrupt("/^rename", draft)
    check_way_back(cluster)

    # The journal has the new version by then.
    tables = cluster.sql("m1", "SELECT sql FROM sqlite_schema")
    interrupt("pwrite64", f"{cluster.archive('m1')}-wal", first=2)
    assert (cluster.archive_series("m1"), cluster.sql("m1", "SELECT sql FROM sqlite_schema")) == (OLD.series, tables)
    check_rejection(cluster.run(OLD.program, *cluster.commands["m1"]), OLD, NEW)
    cluster.install(NEW, "m1")
    wait_for("the migration", lambda: cluster.archive_series("m1") == NEW.series)
    check_recovery(cluster)


@each_store
@pytest.mark.isolated
def test_a_full_disk_keeps_the_old_version(store):
    cluster = MixedCluster(store)
    filler = cluster.data("m1") / "filler"
    filler.parent.mkdir()
    output_of("mount", "-t", "tmpfs", "-o", "size=200m,mode=700", "tmpfs", filler.parent)
    upgraded(cluster)
    with pytest.raises(OSError):
        filler.write_bytes(bytes(200 << 20))
    check_rejection(cluster.confirm(), OLD, NEW)
    filler.unlink()
    check_way_back(cluster)
    check_recovery(cluster)
