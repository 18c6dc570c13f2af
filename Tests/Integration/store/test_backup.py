"""Backups, moves between files and etcd, and a full etcd."""

import os
import re
import shutil

import pytest

from servers import Servers, start_etcd
from support import PATIENCE_SECONDS, checked_output, free_address, wait_for

pytestmark = [pytest.mark.etcd, pytest.mark.needs("etcd", "etcdctl")]


def test_a_task_keeps_running_while_its_cluster_moves_to_etcd_and_back():
    cluster = Servers()
    store = start_etcd(cluster)
    cluster.start_master()
    cluster.start_node()
    assert cluster.patiently("run", "--id", "old", "--", "sh", "-c", "exit 7").returncode == 7
    script = "echo start >>starts; until [ -e go ]; do sleep 0.3; done"
    checked_output(cluster.patiently("submit", "--id", "long", "--", "sh", "-c", script))
    wait_for("the start", (cluster.directory / "starts").exists)

    for source, target, problem in [([], [store], "journal in files"), ([store], [], "journal in etcd")]:
        cluster.stop()
        assert problem in cluster.rejection("master", *target)
        assert "2 jobs" in cluster.reeve("store", "save", "backup", *source)
        cluster.reeve("store", "restore", "backup", *target)
        assert "keeps its journal in" in cluster.rejection("server", *source)
        cluster.start_master(*target)
        assert '"exitCode":7' in cluster.patiently("ps", "old", "-o", "jsonl").stdout

    (cluster.directory / "go").touch()
    checked_output(cluster.patiently("wait", "long"))
    assert (cluster.directory / "starts").read_text() == "start\n"
    cluster.close()


def test_jobs_after_a_restore_get_neither_numbers_nor_checkpoints_of_lost_jobs():
    cluster = Servers()
    cluster.start_master()
    cluster.start_node()
    cluster.reeve("store", "save", "backup")
    backup = cluster.directory / "backup"
    assert backup.stat().st_mode & 0o777 == 0o600
    assert "in use by a master" in cluster.rejection("store", "restore", "backup")
    (cluster.directory / "short").write_bytes(backup.read_bytes()[:-9])
    assert "damaged or incomplete" in cluster.rejection("store", "restore", "short")
    assert "isn't a backup" in cluster.rejection("store", "restore", "token")

    def leave_checkpoint():
        script = f"ls saved; touch saved/state; until find {cluster.directory}/n1 -name '*.tar.zst' | grep -q .; do sleep 0.3; done; exit 7"
        ended = cluster.patiently("run", "--checkpoint", "saved", "--checkpoint-every", "1s", "--", "sh", "-c", script)
        assert (ended.returncode, ended.stdout) == (7, ""), ended
        return int(checked_output(cluster.patiently("ps", "--all", "-o", "name")))

    numbers = [leave_checkpoint()]
    for _ in range(2):
        cluster.stop()
        assert re.search(r"return to 2\d+-.*lose all later changes", cluster.rejection("store", "restore", "backup"))
        cluster.reeve("store", "restore", "backup", "--yes")
        cluster.start_master()
        numbers.append(leave_checkpoint())
    assert numbers[0] < numbers[1] < numbers[2]
    cluster.close()


@pytest.mark.long
def test_a_job_with_the_id_of_a_lost_job_lacks_its_files():
    cluster = Servers()
    cluster.start_master()
    cluster.start_node()
    cluster.reeve("store", "save", "backup")
    cluster.reeve("run", "--id", "named", "--output", "old", "--", "sh", "-c", "echo secret >old")
    cluster.stop()
    cluster.reeve("store", "restore", "backup", "--yes")
    cluster.start_master()
    cluster.reeve("run", "--id", "named", "--output", "new", "--", "sh", "-c", "echo public >new")
    assert cluster.reeve("run", "--input", "named:new", "--", "cat", "new") == "public\n"
    assert "without the output" in cluster.rejection("run", "--input", "named:old", "--", "cat", "old")
    cluster.close()


def test_a_new_standby_has_no_lag_until_it_has_caught_up():
    cluster = Servers()
    store = start_etcd(cluster)
    cluster.start_master(store)
    cluster.reeve("store", "save", "backup", store)
    cluster.stop()
    cluster.reeve("store", "restore", "backup", store, "--yes")
    cluster.start_master(store)
    # The record of a standby that hasn't read the journal yet.
    address = free_address()
    cluster.output("etcdctl", "put", f"/test/masters/{address}", f"1 1 0 {address} -".ljust(256))
    [behind] = [master["behind"] for master in cluster.json("masters") if master["address"] == address]
    assert behind is None
    cluster.close()


@pytest.mark.long
def test_masters_on_other_machines_follow_a_restore_in_etcd():
    cluster = Servers()
    store = start_etcd(cluster)
    first = cluster.start_master(store)
    cluster.reeve("submit", "--id", "early", "--", "true")
    cluster.reeve("store", "save", "backup", store)
    cluster.reeve("submit", "--id", "late", "--", "true")
    second = cluster.start_master(store, name="b")
    first.terminate()
    first.wait(PATIENCE_SECONDS)
    wait_for("the take-over", lambda: "late" in cluster.ask("b", "ps").stdout)
    second.terminate()
    second.wait(PATIENCE_SECONDS)
    shutil.rmtree(cluster.directory / "a")
    cluster.reeve("store", "restore", "backup", store, "--yes")
    cluster.start_master(store, name="b")
    assert cluster.ask("b", "ps", "-o", "name").stdout == "early\n"

    # The copy of a master replaces a lost etcd.
    cluster.stop()
    empty = store.replace("/test", "/empty")
    assert "store in etcd is empty" in cluster.rejection("master", empty, "--address", free_address())
    assert "may be behind" in cluster.try_reeve("store", "save", "backup", "--data", "b").stderr
    cluster.reeve("store", "restore", "backup", "--data", "b", empty)
    cluster.start_master(empty, name="b")
    assert cluster.ask("b", "ps", "-o", "name").stdout == "early\n"
    cluster.close()


def test_a_full_etcd_is_named_by_the_leader_and_by_a_new_master():
    cluster = Servers()
    store = start_etcd(cluster)
    cluster.start_master(store)
    wait_for("a full etcd", lambda: "space exceeded" in cluster.run("etcdctl", "put", "filler", input=os.urandom(700_000).hex()).stderr)
    submit = cluster.start("submit", "reeve", "submit", "--connect-timeout", "3m", "--id", "waiting", "--", "true")
    wait_for("the reason", lambda: "etcd" in cluster.log("submit"))

    def is_named():
        return "etcd is full" in cluster.try_reeve("ps", "--connect-timeout", "0s").stderr

    wait_for("the leader's answer", is_named)
    cluster.server.kill()
    cluster.server.wait()
    cluster.server = cluster.start("a", *cluster.server.args)
    wait_for("the standby's answer", is_named)

    revision = cluster.output("etcdctl", "del", "filler", "-w", "fields").split('"Revision" : ')[1].split()[0]
    for words in [["compact", "--physical", revision], ["defrag"], ["alarm", "disarm"]]:
        cluster.output("etcdctl", *words)
    assert submit.wait(PATIENCE_SECONDS) == 0, cluster.log("submit")
    cluster.close()


@pytest.mark.long
def test_a_master_on_another_machine_continues_the_usage_history():
    cluster = Servers()
    store = start_etcd(cluster)
    first = cluster.start_master(store)
    cluster.start_node()
    cluster.start_master(store, name="b")
    assert cluster.patiently("run", "--", "false").returncode == 1
    wait_for("a stored sample", lambda: "failedCount" in cluster.output("etcdctl", "get", "--prefix", "/test/usage/"))
    first.terminate()
    first.wait(PATIENCE_SECONDS)
    url = wait_for("the take-over", lambda: cluster.ask("b", "ui", "--print").stdout).split("/login")[0]
    header = "Authorization: Bearer " + checked_output(cluster.ask("b", "token", "print")).strip()
    wait_for("the old sample", lambda: "failedCount" in cluster.output("curl", "-sH", header, f"{url}/v1/usage-history"))
    cluster.close()
