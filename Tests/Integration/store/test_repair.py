"""Flipped bits in the files of masters, and results from a lost part of the journal."""

import json
import os
import pathlib
import shutil

import pytest

from servers import Servers, flip, start_etcd
from support import PATIENCE_SECONDS, wait_for

pytestmark = [pytest.mark.etcd, pytest.mark.needs("etcd", "etcdctl")]

FILES = ["journal/*.segment", "snapshots/*/part-0", "snapshots/*/manifest", "history/*.ends", "history/*.details", "term"]


class Damaged(Servers):
    def submit(self):
        return int(self.do("submit", "-q", "--hold", "--", "true"))

    def journal_end(self):
        """The journal's file, and the offset of its next entry."""
        path = max(self.directory.glob("a/master/journal/*.segment"))
        content, offset = path.read_bytes(), 4096
        while length := int.from_bytes(content[offset + 8 : offset + 12], "little"):
            offset += (24 + length + 7) // 8 * 8
        return path, offset

    def damage(self, pattern):
        """Flips a bit in the newest file. A part without a manifest doesn't count."""
        paths = self.directory.glob(pattern)
        flip(max(path for path in paths if path.name != "part-0" or path.with_name("manifest").exists()), 20)

    def fail_once(self):
        assert self.patiently("run", "--id", "job", "--", "sh", "-c", "mkdir once && echo why >&2 && exit 7; true").returncode == 7

    def retry(self):
        self.do("retry", "job")
        self.do("wait", "job")

    def exit_code(self, master="a"):
        return json.loads(wait_for("an answer", lambda: self.ask(master, "ps", "job", "-o", "jsonl").stdout)).get("exitCode")

    def create_login(self):
        """Returns the ID of a new token, and a function that tells whether it works."""
        known = set(self.reeve("token", "list", "-o", "name").split())
        path = self.directory / f"login-{os.urandom(4).hex()}"
        path.touch(0o600)
        path.write_text(self.reeve("token", "create", "--user", "ada"))
        [name] = set(self.reeve("token", "list", "-o", "name").split()) - known
        return name, lambda: self.try_reeve("ps", env=self.environment | {"REEVE_TOKEN_FILE": path}).returncode == 0

    def await_snapshots(self, master):
        def is_trimmed():
            self.try_reeve("secret", "set", "FILLER", input=os.urandom(4000).hex())
            seen.update(path.parent for path in self.directory.glob(f"{master}/snapshots/*/manifest"))
            return len(seen) > 4

        seen = set()
        wait_for("the snapshots", is_trimmed)


def test_a_repair_lists_the_losses_keeps_a_copy_and_skips_numbers():
    cluster = Damaged()
    cluster.start_master()
    cluster.start_node()
    cluster.fail_once()
    journal, end = cluster.journal_end()
    cluster.retry()
    lost = cluster.submit()
    assert "in use by a master" in cluster.rejection("store", "repair", "--yes")
    cluster.stop()
    assert "nothing was changed" in cluster.reeve("store", "repair")
    flip(journal, end + 24)
    damaged = journal.read_bytes()
    assert "reeve store repair" in cluster.rejection("master")
    unconfirmed = cluster.try_reeve("store", "repair")
    assert f"lost: job {lost} " in unconfirmed.stdout and "--yes" in unconfirmed.stderr

    report = json.loads(cluster.reeve("store", "repair", "--yes", "--json"))
    assert [job["id"] for job in report["lost"]["jobs"]] == [str(lost)]
    assert pathlib.Path(report["files"], "journal", journal.name).read_bytes() == damaged
    cluster.reeve("store", "check")
    cluster.start_master()
    assert cluster.exit_code() == 7
    assert cluster.submit() > lost
    cluster.retry()
    cluster.close()


def test_a_repair_that_loses_a_new_token_requires_another_one():
    cluster = Damaged()
    cluster.start_master()
    cluster.do("submit", "--id=open", "--open")
    cluster.do("submit", "--job=open", "--hold", "--", "true")
    journal, end = cluster.journal_end()
    cluster.submit()
    cluster.stop()
    assert cluster.reeve("store", "check").startswith("2 jobs")
    token = cluster.directory / "a/token"
    old = token.read_text()
    cluster.reeve("token", "replace", "--yes")
    flip(journal, end + 24)
    for manifest in cluster.directory.glob("a/master/snapshots/*/manifest"):
        flip(manifest, 20)
    cluster.reeve("store", "repair", "--yes")
    assert "reeve token replace" in cluster.rejection("master")
    cluster.reeve("token", "replace", "--yes")
    cluster.start_master()
    assert cluster.do("ps", "--all", "-o", "name").split() == ["open"]
    cluster.stop()
    token.write_text(old)
    assert "replaced by a newer one" in cluster.rejection("master")
    cluster.close()


def test_a_damaged_revocation_at_the_end_needs_a_repair_which_ends_the_login():
    cluster = Damaged()
    cluster.start_master()
    login, works = cluster.create_login()
    assert works()
    journal, end = cluster.journal_end()
    cluster.reeve("token", "revoke", login)
    cluster.stop()
    flip(journal, end + 24)
    assert cluster.try_reeve("store", "check").returncode == 3
    assert "1 login will end" in cluster.try_reeve("store", "repair", "--yes").stderr
    cluster.start_master()
    assert not works()
    cluster.close()


@pytest.mark.parametrize("kind", ["files", "etcd"])
def test_a_restore_keeps_only_the_logins_that_are_known_to_be_valid(kind):
    cluster = Damaged()
    store = [start_etcd(cluster)] if kind == "etcd" else []
    cluster.start_master(*store)
    (revoked, revoked_works), (_, other_works) = cluster.create_login(), cluster.create_login()
    cluster.reeve("store", "save", "backup", *store)
    cluster.reeve("token", "revoke", revoked)

    def restore():
        cluster.reeve("store", "restore", "backup", "--yes", *store)
        cluster.start_master(*store)
        valid = [revoked_works(), other_works()]
        cluster.stop()
        return valid

    cluster.stop()
    assert restore() == restore() == [False, True]
    # An older copy of the store may have been put back.
    cluster.reeve("store", "reset", "--keep", "--yes", *store)
    cluster.start_master(*store)
    assert not other_works()
    cluster.stop()
    shutil.rmtree(cluster.directory / "a")
    store = [option.replace("/test", "/empty") for option in store]
    assert restore() == [False, False]
    cluster.close()


@pytest.mark.long
def test_a_leader_writes_deleted_files_again():
    cluster = Damaged()
    cluster.start_master("--snapshot-every=1B")
    numbers = [cluster.submit()]
    cluster.await_snapshots("a/master")
    cluster.stop()
    cluster.start_master()
    for name in ["journal", "snapshots"]:
        shutil.rmtree((cluster.directory / "a/master" / name).rename(cluster.directory / name))
    numbers.append(cluster.submit())
    cluster.stop()
    cluster.reeve("store", "check")
    cluster.start_master()
    assert sorted(map(int, cluster.do("ps", "-o", "name").split())) == numbers
    cluster.close()


@pytest.mark.long
def test_a_leader_rejects_jobs_until_it_can_replace_its_damaged_journal():
    cluster = Damaged()
    cluster.start_master()
    journal, end = cluster.journal_end()
    numbers = [cluster.submit()]
    # A file has the name of the folder in which a snapshot is written.
    obstacle = cluster.directory / "a/master/snapshots/new"
    obstacle.touch()
    flip(journal, end + 24)
    wait_for("the failure", lambda: "not accepting" in cluster.log("a"))
    assert "impaired: journal" in cluster.do("masters")
    assert "no jobs are accepted" in cluster.rejection("submit", "--connect-timeout=0s", "--hold", "--", "true")
    obstacle.unlink()
    numbers.append(int(wait_for("a job", lambda: cluster.try_reeve("submit", "-q", "--hold", "--", "true").stdout)))
    cluster.server.kill()
    cluster.server.wait()
    cluster.start_master()
    assert sorted(map(int, cluster.do("ps", "-o", "name").split())) == numbers
    cluster.close()


@pytest.mark.long
def test_a_damaged_last_entry_skips_numbers():
    cluster = Damaged()
    cluster.start_master()
    cluster.submit()
    journal, end = cluster.journal_end()
    lost = cluster.submit()
    cluster.stop()
    flip(journal, end + 24)
    cluster.start_master()
    assert "may have been acknowledged" in cluster.log("a")
    assert cluster.submit() > lost
    cluster.close()


@pytest.mark.long
def test_a_job_with_the_number_of_a_vanished_job_gets_none_of_its_files():
    cluster = Damaged()
    cluster.start_master()
    cluster.start_node()
    journal, end = cluster.journal_end()
    run = ["run", "--checkpoint", "saved", "--checkpoint-every", "1s", "--", "sh", "-c"]
    saved = f"until find {cluster.directory}/n1 -name '*.tar.zst' | grep -q .; do sleep 0.3; done"
    assert cluster.patiently(*run, f"echo secret | tee saved/state; {saved}; exit 7").returncode == 7
    cluster.stop()
    journal.write_bytes(journal.read_bytes()[:end].ljust(journal.stat().st_size, b"\0"))
    cluster.start_master()
    assert cluster.do(*run, "ls saved") == ""
    assert cluster.do("logs", "1") == ""
    cluster.close()


@pytest.mark.long
@pytest.mark.parametrize("pattern", [*FILES, "cluster"])
def test_a_flipped_bit_outside_the_entries_loses_no_job(pattern):
    cluster = Damaged()
    cluster.start_master("--snapshot-every=1B")
    cluster.start_node()
    cluster.fail_once()
    number = cluster.submit()
    cluster.await_snapshots("a/master")
    cluster.stop()
    cluster.damage(f"a/master/{pattern}")
    assert cluster.try_reeve("store", "check").returncode != 0 or pattern == "term"
    assert "lost:" not in cluster.reeve("store", "repair", "--yes")
    cluster.start_master()
    assert cluster.do("ps", "--all", "-o", "name").split() == [str(number), "job"]
    assert cluster.submit() > number
    cluster.close()


@pytest.mark.long
def test_a_standby_with_etcd_replaces_each_damaged_file():
    cluster = Damaged()
    options = [start_etcd(cluster), "--snapshot-every=1B"]
    first = cluster.start_master(*options)
    cluster.start_node()
    cluster.start_master(*options, name="b")
    cluster.fail_once()
    cluster.await_snapshots("b/masters/*")
    for pattern in FILES:
        cluster.stop()
        cluster.damage(f"b/masters/*/{pattern}")
        cluster.start_master(*options, name="b")
        cluster.await_snapshots("b/masters/*")
    first.terminate()
    first.wait(PATIENCE_SECONDS)
    assert cluster.exit_code("b") == 7
    cluster.close()


@pytest.mark.long
def test_no_master_keeps_a_result_from_after_the_backup():
    cluster = Damaged()
    store = start_etcd(cluster)
    first = cluster.start_master(store)
    cluster.start_node()
    cluster.start_master(store, name="b")
    cluster.fail_once()
    cluster.reeve("store", "save", "backup", store)
    cluster.retry()
    first.terminate()
    first.wait(PATIENCE_SECONDS)
    assert cluster.exit_code("b") == 0
    cluster.stop()

    cluster.reeve("store", "restore", "backup", store, "--yes")
    first = cluster.start_master(store)
    assert cluster.exit_code() == 7
    cluster.start_master(store, name="b")
    wait_for("the copy", lambda: "archive copied" in cluster.log("b"))
    first.terminate()
    first.wait(PATIENCE_SECONDS)
    assert cluster.exit_code("b") == 7
    cluster.close()


def test_a_leader_writes_a_damaged_list_of_files_again():
    cluster = Damaged()
    cluster.start_master()
    cluster.start_node()
    cluster.do("run", "--output", "listed-file", "--", "touch", "listed-file")
    [path] = wait_for("the details", lambda: list(cluster.directory.glob("a/master/history/*.details")))
    wait_for("the list", lambda: b"listed-file" in path.read_bytes())
    flip(path, path.read_bytes().rindex(b"listed-file"))
    wait_for("the repair", lambda: "damaged results written again" in cluster.log("a"))
    assert b"listed-file" in path.read_bytes() and "damaged" not in cluster.try_reeve("store", "check").stderr
    cluster.close()
