"""Masters with full disks, flipped bits in their archives, and gaps in their journals."""

import contextlib
import json
import os
import random
import shutil
import sqlite3
import time

import pytest

from archiving import FAILING_NODE, Archiving, started
from servers import flip, start_etcd
from support import PATIENCE_SECONDS, free_address, output_of, wait_for

pytestmark = [pytest.mark.etcd, pytest.mark.needs("etcd", "etcdctl"), pytest.mark.long]


def mount_disk(folder):
    folder.mkdir()
    output_of("mount", "-t", "tmpfs", "-o", "size=100m,mode=700", "tmpfs", folder)


def fill(folder):
    with pytest.raises(OSError):
        (folder / "filler").write_bytes(bytes(100 << 20))


def use_up_journal(cluster):
    """Submits jobs until the leader rejects a small one."""
    for size in [50_000, 5_000, 500, 1]:
        while not cluster.try_reeve("submit", "--connect-timeout=0s", "--hold", "--", "echo", os.urandom(size).hex()).returncode:
            pass


def execute(archive, statement):
    with contextlib.closing(sqlite3.connect(archive, timeout=PATIENCE_SECONDS, isolation_level=None)) as database:
        return database.execute(statement).fetchall()


class Pair(Archiving):
    """Two masters with small disks of their own, and the first answer about each job."""

    def __init__(self):
        super().__init__()
        self.store = [start_etcd(self, 256 << 20)]
        self.answers, self.processes = {}, {}
        for name in "ab":
            mount_disk(self.directory / name)
        self.resume("a")
        shutil.copy(self.directory / "a/token", self.directory / "b")
        self.addresses["b"] = free_address()
        self.resume("b")
        self.start_node(*FAILING_NODE)
        self.environment["REEVE_ADDRESS"] = ",".join(self.addresses.values())
        self.add_job()

    def resume(self, name):
        self.processes[name] = self.start_master(name=name)

    def halt(self, name):
        self.processes[name].terminate()
        assert self.processes[name].wait(PATIENCE_SECONDS) == 0

    def health(self):
        """By name, the leader first."""
        names = {address: name for name, address in self.addresses.items()}
        return {names[each["address"]]: each["health"] for each in json.loads(self.do("masters", "--json"))}

    def await_health(self):
        wait_for(lambda: f"health, not {self.health()}", lambda: list(self.health().values()) == ["healthy"] * 2, pause=0.3)

    def await_leader(self, name):
        wait_for(f"leader {name}", lambda: list(self.health())[:1] == [name], pause=0.3)

    def archive_of(self, name):
        return self.directory / name / "masters" / self.addresses[name] / "archive/jobs.db"

    def add_job(self):
        job = f"job{len(self.answers)}"
        self.fail(job)
        self.answers[job] = self.do("ps", job, "-o", "jsonl")
        self.await_move()
        self.await_snapshots(next(iter(self.health())))
        return job

    def differences(self):
        """Lets each master lead, and returns the jobs about which one gives another answer."""
        jobs = set()
        for _ in "ab":
            self.await_health()
            jobs |= {job for job, answer in self.answers.items() if self.patiently("ps", job, "-o", "jsonl").stdout != answer}
            leader, _ = self.health()
            self.halt(leader)
            self.resume(leader)
        return jobs

    def fill_disk(self, leader, standby, _):
        fill(self.directory / leader)
        start = time.monotonic()
        self.await_leader(standby)
        job = self.do("submit", "-q", "--", "false").strip()
        print(f"a new leader accepted job {job} after {time.monotonic() - start:.1f} s")
        self.add_job()
        wait_for("the fault", lambda: "disk" in self.health().get(leader, ""))
        assert self.has_result("job0", leader), "it passes requests on"
        assert "impaired" in self.rejection("masters", "promote", "--connect-timeout=0s", self.addresses[leader])
        (self.directory / leader / "filler").unlink()

    def flip_bit(self, leader, standby, chance):
        archive = self.archive_of(leader)
        execute(archive, "PRAGMA wal_checkpoint(TRUNCATE)")
        [frame] = chance.choice(execute(archive, "SELECT frame FROM records"))
        flip(archive, archive.read_bytes().index(frame) + chance.randrange(len(frame) // 2), chance.randrange(8))
        for job in filter(self.answers.get, self.answers):
            said = self.patiently("submit", "--id", job, "--", "false").stderr
            assert "already exists" in said or "archive" in said
        self.await_leader(standby)

    def return_late(self, leader, standby, chance):
        self.halt(standby)
        forgotten = chance.choice(sorted(job for job, answer in self.answers.items() if answer and job != "job0"))
        self.do("delete", "--forget", forgotten)
        self.answers[forgotten] = ""
        missed = self.add_job()
        self.halt(leader)
        self.resume(standby)
        for job in [missed, forgotten]:
            assert "can't tell whether" in self.ask(standby, "show", "--connect-timeout=0s", job).stderr
        self.resume(leader)
        self.await_leader(leader)


@pytest.mark.isolated
@pytest.mark.own_process
def test_all_masters_answer_alike_after_random_faults():
    chance = random.Random(os.environ.get("REEVE_CHAOS_SEED", "1"))
    cluster = Pair()
    cluster.add_job()
    for fault in chance.sample([cluster.fill_disk, cluster.flip_bit, cluster.return_late], 3):
        cluster.await_health()
        fault(*cluster.health(), chance)
        assert not cluster.differences(), fault.__name__
    assert (cluster.log("a") + cluster.log("b")).count("handing over") == 3

    # A planted loss that no master can notice.
    for table, column in [("names", "job"), ("results", "job"), ("jobs", "number"), ("records", "job")]:
        execute(cluster.archive_of("b"), f"DELETE FROM {table} WHERE {column} = 1")
    assert cluster.differences() == {"job0"}
    cluster.close()


def test_a_damaged_page_loses_only_its_own_jobs():
    cluster = started(*FAILING_NODE)
    for i in range(12):
        cluster.do("submit", "--id", f"job{i}", "--", "false", os.urandom(600).hex())
    cluster.await_move()
    cluster.await_snapshots()
    before = cluster.do("ps", "--all", "-o", "jsonl").splitlines()

    def damage(table, offset):
        cluster.stop()
        cluster.sql("PRAGMA wal_checkpoint(TRUNCATE)")
        pages = cluster.sql(f"SELECT pgoffset, ncell FROM dbstat WHERE name = '{table}' AND pagetype = 'leaf'")
        start, rows = pages[len(pages) // 2]
        flip(cluster.archive, start + offset)
        count = cluster.log("a").count("archive salvaged")
        cluster.start_master()
        assert cluster.log("a").count("archive salvaged") == count + 1, table
        return rows, cluster.do("ps", "--all", "-o", "jsonl").splitlines()

    for table, offset in [("jobs", 0), ("jobs", 4070), ("names", 0), ("names_name", 4094), ("results_job", 0)]:
        assert damage(table, offset)[1] == before and "healthy" in cluster.do("masters"), table
    lost, after = damage("records", 0)
    assert len(after) == len(before) - lost > 0 and set(after) < set(before)
    assert "impaired: archive" in cluster.do("masters")
    cluster.close()


@pytest.mark.isolated
@pytest.mark.own_process
def test_the_only_master_forgets_jobs_on_a_full_disk():
    cluster = Archiving()
    mount_disk(cluster.directory / "a")
    cluster.start_master("--snapshot-every=1GiB")
    cluster.start_node()
    cluster.do("run", "--id", "old", "--", "sh", "-c", "echo $((6 * 7))-marker")
    cluster.sync_and_await_move()
    fill(cluster.directory / "a")
    use_up_journal(cluster)
    assert "impaired: disk" in cluster.do("masters")
    cluster.reeve("delete", "--forget", "old")
    assert "not found" in cluster.rejection("show", "old") and "old" not in cluster.do("ps", "--all", "-o", "name")
    wait_for("the removal", lambda: cluster.run("grep", "-rqs", "42-marker", "n1").returncode != 0)
    (cluster.directory / "a/filler").unlink()
    wait_for("a job with its ID", lambda: not cluster.try_reeve("submit", "--id", "old", "--hold", "--", "true").returncode)
    wait_for("the deletion", lambda: not cluster.sql("SELECT id FROM jobs WHERE number = 1"))
    cluster.close()
