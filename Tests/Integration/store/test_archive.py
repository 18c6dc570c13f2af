"""Archived jobs: the commands that find them, faults of the file, and its copies in backups and on other masters."""

import json
import os
import random
import shutil
import time

import pytest

from archiving import FAILING_NODE, Archiving, started
from servers import start_etcd
from support import PATIENCE_SECONDS, free_address, output_of, wait_for

pytestmark = [pytest.mark.etcd, pytest.mark.needs("etcd", "etcdctl")]


def test_commands_find_an_archived_job():
    cluster = started()
    script = f"echo out; echo data >f%{{index}}; [ %{{index}} = 1 ] || [ -e {cluster.directory}/fixed ] || exit 7"
    submission = ["submit", "--id", "old", "--array", "1-2", "--output", "f%{index}", "--", "sh", "-c", script]
    cluster.do(*submission)
    assert cluster.patiently("wait", "old").returncode != 0
    before = cluster.do("ps", "old", "-o", "jsonl")
    attempt = json.loads(cluster.do("show", "old.2", "--json"))["history"][0] | {"assigned": None}  # Only that leader knows this time.
    cluster.sync_and_await_move()
    cluster.await_snapshots()
    cluster.stop()
    shutil.rmtree(cluster.directory / "a/master/history")
    cluster.start_master()

    assert cluster.do("ps", "old", "-o", "jsonl") == before
    assert cluster.do("ps", "--all", "-o", "name") == "old\n"
    cluster.do("submit", "--id", "later", "--hold", "--", "true")
    assert "exit code 7" in cluster.do("show", "old")
    assert json.loads(cluster.do("show", "old.2", "--json"))["history"] == [attempt]
    cluster.do("cancel", "later")
    wait_for("the log", lambda: cluster.patiently("logs", "old.1").stdout == "out\n")
    cluster.do("get", "old.1", "--to", "got")
    assert [file.read_text() for file in (cluster.directory / "got").rglob("f1")] == ["data\n"]
    assert "already exists" in cluster.patiently("submit", "--id", "old", "--", "true").stderr
    assert "already exists" in cluster.patiently(*submission).stderr
    assert cluster.do("run", "--after", "old.1", "--input", "old:f1", "--", "cat", "f1") == "data\n"

    cluster.sync_and_await_move()
    (cluster.directory / "fixed").touch()
    cluster.do("retry", "old")
    cluster.do("wait", "old")
    cluster.sync_and_await_move()
    after = cluster.do("ps", "old", "-o", "jsonl").splitlines()
    assert after[0] == before.splitlines()[0] and '"exitCode":0' in after[1]

    cluster.do("delete", "--forget", "old")
    assert cluster.sql("SELECT id FROM jobs WHERE id = 'old'") == []
    cluster.stop()
    cluster.start_master("--keep-history=1s")
    wait_for("the expiry", lambda: not cluster.sql("SELECT job FROM records UNION SELECT job FROM results UNION SELECT job FROM names"))
    cluster.close()


def test_numbers_find_an_archived_job_and_its_tasks():
    cluster = started(*FAILING_NODE)
    (cluster.directory / "job.sh").write_text("#!/bin/sh\n#SBATCH --hold --array=1-1234\n")
    cluster.do("submit", "--id", "sweep", "job.sh")
    cluster.do("cancel", "1")
    cluster.await_move()
    cluster.await_snapshots()
    cluster.stop()
    cluster.start_master()
    assert json.loads(cluster.do("show", "1", "--json"))["id"] == "sweep"
    for number in [2, 567, 1235]:
        assert cluster.do("ps", str(number), "-o", "name") == f"sweep/job.sh.{number - 1}\n"
    assert "not found" in cluster.rejection("show", "1236")
    assert cluster.do("submit", "-q", "--after", "567:ended", "--", "true") == "1236\n"
    cluster.close()


def test_each_fault_of_the_file_is_named_and_a_backup_repairs_it():
    cluster = started(*FAILING_NODE)
    cluster.fail("old")
    cluster.await_move()
    shutil.rmtree(cluster.archive.parent.rename(cluster.directory / "deleted"))
    cluster.fail("other")
    cluster.await_move()
    assert "archive was deleted" in cluster.log("a") and cluster.has_result("old")
    cluster.await_snapshots()
    assert "and the archive" in cluster.save()
    cluster.stop()

    cluster.sql("PRAGMA user_version = 99999")
    cluster.sql("PRAGMA application_id = 99999")
    assert "has version 0.99" in cluster.rejection("master", "--address", free_address())
    cluster.archive.write_bytes(os.urandom(10_000))
    assert "is damaged" in cluster.rejection("store", "check")
    cluster.start_master()
    assert "archive damaged" in cluster.log("a") and "impaired: archive" in cluster.do("masters")
    for command in [["show", "old"], ["cancel", "old"], ["submit", "--id=old", "--", "true"]]:
        assert "can't tell whether" in cluster.rejection(command[0], "--connect-timeout=0s", *command[1:])
    late = cluster.do("submit", "-q", "--", "false").strip()
    assert cluster.patiently("wait", late).returncode == 1
    cluster.await_move()
    cluster.await_snapshots()
    cluster.stop()
    assert "missing or incomplete" in cluster.rejection("store", "check")

    shutil.copy(cluster.directory / "backup", cluster.directory / "a/import.backup")
    cluster.start_master()
    assert cluster.has_result("old") and cluster.has_result(late)
    assert "impaired" in cluster.do("masters"), "jobs from after the backup may be lost"
    cluster.reeve("store", "accept-loss", "--yes")
    cluster.stop()
    assert "the archive" not in cluster.try_reeve("store", "check").stderr
    cluster.reeve("store", "restore", "backup", "--yes")
    cluster.sql("UPDATE records SET frame = randomblob(99) WHERE job = 2")
    cluster.start_master()
    assert cluster.has_result("old") and "impaired: archive" in cluster.do("masters")
    cluster.reeve("store", "accept-loss", "--yes")
    assert "not found" in cluster.rejection("show", "other") and not cluster.has_result(late)
    cluster.close()


def test_the_check_of_a_master_on_etcd_reads_its_own_archive():
    cluster = Archiving()
    cluster.store = [start_etcd(cluster)]
    cluster.start_master()
    cluster.start_node(*FAILING_NODE)
    cluster.do("submit", "--open", "--", "false")
    cluster.stop()
    assert cluster.reeve("store", "check").startswith("1 job")
    [archive] = cluster.directory.glob("a/masters/*/archive/jobs.db")
    for file in archive.parent.glob("jobs.db*"):
        file.write_bytes(os.urandom(10_000))
    assert f"{archive} is damaged" in cluster.rejection("store", "check")
    cluster.close()


def test_a_new_master_copies_the_archive_and_the_results_of_the_leader():
    cluster = Archiving()
    cluster.store = [start_etcd(cluster)]
    first = cluster.start_master()
    cluster.start_node(*FAILING_NODE)
    cluster.fail("old")
    cluster.await_move()
    cluster.do("submit", "--id", "open", "--open", "--", "false")
    wait_for("the result", lambda: cluster.has_result("open"))
    cluster.await_snapshots()
    cluster.start_master(name="b")
    wait_for("the copy", lambda: "archive copied" in cluster.log("b"))
    cluster.fail("late")
    wait_for("the move", lambda: cluster.try_reeve("store", "check", *cluster.store).stdout.startswith("1 job"))
    cluster.save()
    first.terminate()
    first.wait(PATIENCE_SECONDS)
    jobs = ["old", "open", "late"]
    assert all(cluster.has_result(job, "b") for job in jobs)

    cluster.stop()
    cluster.addresses["b"] = free_address()
    cluster.start_master(name="b")
    assert all(cluster.has_result(job, "b") for job in jobs), "after a change of the address"

    cluster.stop()
    cluster.reeve("store", "restore", "backup", "--yes", *cluster.store)
    cluster.start_master()
    assert all(cluster.has_result(job) for job in jobs), "after a restore"
    cluster.close()


@pytest.mark.long
def test_the_data_of_an_archived_job_expires_like_that_of_others():
    cluster = started()
    cluster.do("run", "--output", "result", "--", "sh", "-c", "echo $((6 * 7))-marker >result")
    cluster.sync_and_await_move()

    def has_data():
        return cluster.run("grep", "-rqs", "42-marker", "n1").returncode == 0

    assert has_data()
    cluster.stop()
    cluster.start_master("--keep-finished=1s")
    cluster.sync_and_await_move()
    wait_for("the removal", lambda: not has_data())
    cluster.close()


@pytest.mark.long
@pytest.mark.isolated
@pytest.mark.own_process
def test_jobs_stay_in_memory_while_the_disk_of_the_archive_is_full():
    cluster = Archiving()
    folder = cluster.archive.parent
    folder.mkdir(parents=True)
    output_of("mount", "-t", "tmpfs", "-o", "size=1m", "tmpfs", folder)
    cluster.start_master()
    cluster.start_node(*FAILING_NODE)
    cluster.fail("old")
    cluster.await_move()
    with pytest.raises(OSError):
        (folder / "filler").write_bytes(bytes(1 << 20))
    cluster.fail("late")
    wait_for("the message", lambda: "disk is full" in cluster.log("a"))
    assert cluster.has_result("old") and cluster.has_result("late")
    (folder / "filler").unlink()
    cluster.await_move()
    assert cluster.has_result("late")
    cluster.close()


@pytest.mark.long
@pytest.mark.parametrize("uses_etcd", [False, True])
def test_no_job_is_lost_if_leaders_are_killed_during_moves(uses_etcd):
    cluster = Archiving()
    del cluster.environment["REEVE_ADDRESS"]
    cluster.store = [start_etcd(cluster, 64 << 20).replace("30s", "3s")] if uses_etcd else []
    cluster.up("--masters=2", "--archive-after=0", "--snapshot-every=4KiB", *FAILING_NODE, *cluster.store)
    jobs = [f"job{i}" for i in range(6)]
    for job in jobs:
        leader = wait_for("a leader", lambda: [each for each in cluster.json("masters") if each["state"] == "leading"])[0]
        cluster.do("submit", "--id", job, "--array", "1-20", "--", "false")
        cluster.patiently("wait", job)
        time.sleep(random.choice([0, 0.005, 0.2]))
        os.kill(leader["pid"], 9)
        cluster.do("ps")
    cluster.await_move()
    assert sorted(cluster.do("ps", "--all", "-o", "name").split()) == jobs
    assert [cluster.do("ps", job, "-o", "jsonl").count('"exitCode":1') for job in jobs] == [20] * len(jobs)
    cluster.close()
