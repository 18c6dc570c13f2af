"""Masters with full disks, flipped bits in their files, and gaps in their journals."""

import collections
import contextlib
import itertools
import json
import os
import random
import shutil
import signal
import sqlite3
import time

import pytest

from archiving import FAILING_NODE, Archiving, started
from servers import flip, start_etcd
from support import PATIENCE_SECONDS, free_address, output_of, wait_for

pytestmark = [pytest.mark.etcd, pytest.mark.needs("etcd", "etcdctl")]

FLIPS = int(os.environ.get("REEVE_CHAOS_FAULTS", "20"))
# The kinds of files, relative to a master's own directory. The leader has no copy of the second group in its memory.
IN_MEMORY = ["journal/*.segment", "snapshots/*[0-9]/part-*", "snapshots/*[0-9]/manifest", "term", "cluster", "token"]
ON_DISK = ["history/*.ends", "history/*.details", "archive/jobs.db", "archive/jobs.db-wal"]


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


class Masters(Archiving):
    """The masters "a" and "b", and the first answer about each job."""

    def __init__(self):
        super().__init__()
        self.answers, self.processes = {}, {}

    def start_both(self):
        self.resume("a")
        if not (self.directory / "b/token").exists():
            shutil.copy(self.directory / "a/token", self.directory / "b")
        self.addresses["b"] = free_address()
        self.resume("b")
        self.start_node(*FAILING_NODE)
        self.environment["REEVE_ADDRESS"] = ",".join(self.addresses.values())

    def resume(self, name):
        self.processes[name] = self.start_master(name=name)

    def halt(self, name):
        self.processes[name].terminate()
        status = self.processes[name].wait(PATIENCE_SECONDS)
        # After a hand-over, a master restarts its program, and has no handler for a moment.
        was_restarting = "handing over" in self.log(name).rpartition("running as standby")[2].rpartition("became leader")[2]
        assert status == 0 or status == -signal.SIGTERM and was_restarting

    def health(self):
        """By name, the leader first."""
        names = {address: name for name, address in self.addresses.items()}
        return {names[each["address"]]: each["health"] for each in json.loads(self.do("masters", "--json")) if each["pid"]}

    def await_health(self):
        wait_for(lambda: f"health, not {self.health()}", lambda: list(self.health().values()) == ["healthy"] * 2, pause=0.3)


class Pair(Masters):
    """Two masters with small disks of their own."""

    def __init__(self):
        super().__init__()
        self.store = [start_etcd(self, 256 << 20)]
        for name in "ab":
            mount_disk(self.directory / name)
        self.start_both()
        self.add_job()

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


def used_offsets(path, content):
    """Leaves out the padding, so that a flipped bit is a fault."""
    if path.suffix != ".segment":
        return range(len(content.rstrip(b"\0 \n")))
    offsets, start = list(range(64)), 4096
    while length := int.from_bytes(content[start + 8 : start + 12], "little"):
        offsets += range(start, start + 24 + length)
        start += (24 + length + 7) // 8 * 8
    return offsets


class Flipped(Masters):
    """Two masters, whose leader gets flipped bits while it accepts jobs. Without etcd, they share their files."""

    def __init__(self, uses_etcd, chance):
        super().__init__()
        self.chance, self.jobs, self.outcomes = chance, set(), collections.Counter()
        self.store = [start_etcd(self, 256 << 20)] if uses_etcd else []
        self.snapshot_bytes = "16KiB"
        (self.directory / "a").mkdir(0o700)
        if uses_etcd:
            (self.directory / "b").mkdir(0o700)
        else:
            (self.directory / "b").symlink_to("a")
        self.start_both()
        self.environment["REEVE_TOKEN_FILE"] = self.directory / "token"
        self.await_snapshots()

    def folder(self, name):
        return self.directory / (f"{name}/masters/{self.addresses[name]}" if self.store else "a/master")

    def submit(self, *options):
        job = self.do("submit", "-q", *options, "--", "false").strip()
        self.jobs.add(job)
        return job

    def add_result(self, leader, *options):
        """The result of an open job stays in the history. Any other moves to the archive."""
        job = self.submit(*options)
        wait_for("the result", lambda: self.has_result(job, leader))
        self.answers[job] = self.do("ps", job, "-o", "jsonl").strip()
        archive = self.folder(leader) / "archive/jobs.db"
        wait_for("the move", lambda: options or execute(archive, f"SELECT 1 FROM jobs WHERE id = '{job}'"))

    def flip_bit(self, leader, kind):
        """Returns the file, and its content up to the flipped bit. `None`: no such file has content now."""
        self.processes[leader].send_signal(signal.SIGSTOP)
        try:
            os.waitid(os.P_PID, self.processes[leader].pid, os.WSTOPPED)
            paths = sorted((self.directory / leader if kind == "token" else self.folder(leader)).glob(kind))
            for path in self.chance.sample(paths, len(paths)):
                if offsets := used_offsets(path, path.read_bytes()):
                    offset, bit = self.chance.choice(offsets), self.chance.randrange(8)
                    flip(path, offset, bit)
                    print(f"flipped bit {bit} of byte {offset} in {path}")
                    return path, path.read_bytes()[: offset + 1]
            return None
        finally:
            self.processes[leader].send_signal(signal.SIGCONT)

    def damage(self, leader, kinds):
        """Returns the flips that the leader can undo by itself."""
        flips = {}
        # SQLite's log comes first. If it is empty, a new result must fill it while all files are intact.
        for kind in sorted(kinds, key=lambda kind: not kind.endswith("-wal")):
            while not (flipped := self.flip_bit(leader, kind)):
                assert not flips, f"no file {kind}"
                self.add_result(leader)
                if not self.store:
                    self.save()
            flips[kind] = flipped
        return [flipped for kind, flipped in flips.items() if kind in IN_MEMORY or kind.endswith("-wal")]

    def restart_both(self, leader, standby):
        if not self.store:
            self.reeve("store", "repair", "--yes")
        self.resume(leader)
        self.resume(standby)

    def stop_in_order(self, leader, standby, _):
        self.halt(standby)
        self.halt(leader)
        self.restart_both(leader, standby)

    def crash_later(self, leader, standby, flips):
        def is_undone(path, content):
            with contextlib.suppress(FileNotFoundError):
                return not path.read_bytes().startswith(content)
            return True

        wait_for(lambda: f"new files for {[path for path, _ in flips]}", lambda: all(is_undone(*each) for each in flips))
        for name in [standby, leader]:
            self.processes[name].kill()
            self.processes[name].wait()
        self.restart_both(leader, standby)

    def hand_over(self, leader, standby, flips):
        # A new standby must get past the damage. It can't start with a wrong token or cluster.
        if not any(path.name in ["token", "cluster"] for path, _ in flips):
            self.halt(standby)
            self.resume(standby)
        self.halt(leader)
        self.resume(leader)

    def is_intact(self):
        return all(self.try_reeve("store", "check", "--data", name).returncode == 0 for name in "ab"[: 2 if self.store else 1])

    def losses(self):
        """The jobs that are missing, and those with another result."""
        missing = self.jobs - set(self.do("ps", "--all", "--limit=100000", "-o", "name").split())
        lines = self.patiently("ps", *self.answers, "-o", "jsonl").stdout.splitlines() if not missing else []
        return missing, {job for job, answer in self.answers.items() if answer not in lines}

    def use_backup_if_impaired(self):
        """Without etcd, only a backup has a second copy of archive and history. The leader must say that it is needed."""
        wait_for("a verdict", lambda: self.is_intact() or "archive" in self.do("masters"))
        if self.is_intact():
            return
        if self.losses()[0]:
            assert "may be missing" in self.patiently("ps", "--all").stderr
        self.outcomes["imported backups"] += 1
        shutil.copy(self.directory / "backup", self.directory / "a/import.backup")
        self.hand_over(*self.health(), [])
        self.reeve("store", "accept-loss", "--yes")

    def play(self, kinds, ending):
        leader, standby = self.health()
        self.add_result(leader, "--open")
        self.add_result(leader)
        needs_backup = not self.store and set(kinds) & set(ON_DISK)
        if needs_backup:
            self.save()
        wait_for("the standby's start", lambda: all(each["behind"] == 0 for each in self.json("masters")))
        flips = self.damage(leader, kinds)
        for _ in range(3):
            self.submit("--hold")
        ending(leader, standby, flips)
        if needs_backup:
            self.use_backup_if_impaired()
        wait_for(lambda: f"intact files after {kinds}", self.is_intact)
        self.await_health()
        assert self.losses() == (set(), set()), (kinds, ending.__name__)
        self.outcomes.update([*kinds, ending.__name__])


@pytest.mark.own_process
@pytest.mark.seconds_max(600 + 20 * FLIPS)
@pytest.mark.parametrize("store", ["files", "etcd"])
def test_no_accepted_job_is_lost_after_bits_flip_under_a_leader(store):
    chance = random.Random(os.environ.get("REEVE_CHAOS_SEED", "1"))
    cluster = Flipped(store == "etcd", chance)
    endings = itertools.cycle([cluster.stop_in_order, cluster.crash_later, cluster.hand_over])
    # Ten flips reach each kind of file once.
    for _ in range(0, FLIPS, 10):
        kinds = chance.sample(IN_MEMORY + ON_DISK, 10)
        cut = chance.randrange(1, 10)
        for some in [kinds[:cut], kinds[cut:]]:
            cluster.play(some, next(endings))
    print(dict(cluster.outcomes))
    cluster.close()


def test_a_damaged_schema_in_the_log_of_the_archive_loses_no_job_in_silence():
    cluster = started(*FAILING_NODE)
    log, jobs = cluster.archive.with_name("jobs.db-wal"), set()

    def has_logged_schema():
        """SQLite logs the first page whenever the file grows."""
        jobs.add(cluster.do("submit", "-q", "--", "false", os.urandom(8000).hex()).strip())
        cluster.await_move()
        cluster.await_snapshots()
        cluster.server.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, cluster.server.pid, os.WSTOPPED)
        if (offset := log.read_bytes().rfind(b"CREATE TABLE records")) >= 0:
            flip(log, offset)
        cluster.server.send_signal(signal.SIGCONT)
        return offset >= 0

    wait_for("the schema in the log", has_logged_schema)
    cluster.stop()
    cluster.start_master()
    listed = cluster.patiently("ps", "--all", "-o", "name")
    assert set(listed.stdout.split()) == jobs or "may be missing" in listed.stderr
    cluster.close()


@pytest.mark.long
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


@pytest.mark.long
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
    (cluster.directory / "sacct").symlink_to(shutil.which("reeve"))
    for command in [["reeve", "ps", "--all"], ["./sacct"]]:
        assert "may be missing" in cluster.run(*command).stderr, command
    cluster.close()


@pytest.mark.long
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
