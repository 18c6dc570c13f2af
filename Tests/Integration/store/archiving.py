"""Clusters that archive each job at once."""

import contextlib
import os
import sqlite3

from servers import Servers
from support import PATIENCE_SECONDS, wait_for

# The jobs of a virtual node move at once, because it has no files to sync.
FAILING_NODE = ["--virtual=1", "--fail=1"]


class Archiving(Servers):
    """Its masters archive each job at once, and their journals keep nothing for long."""

    def __init__(self):
        super().__init__()
        self.archive = self.directory / "a/master/archive/jobs.db"
        self.store = []
        self.snapshot_bytes = "1B"

    def start_master(self, *options, name="a"):
        return super().start_master("--archive-after=0", f"--snapshot-every={self.snapshot_bytes}", *self.store, *options, name=name)

    def await_move(self):
        """Waits until the master's state has no jobs."""
        wait_for("the move", lambda: self.try_reeve("store", "check", *self.store).stdout.startswith("0 jobs"))

    def sync_and_await_move(self):
        """Restarts the agent, which otherwise waits before it syncs the files of tasks."""
        self.agent.terminate()
        self.agent.wait(PATIENCE_SECONDS)
        self.agent = self.start("agent", *self.agent.args)
        self.await_move()

    def await_snapshots(self, leader="a"):
        """Waits until the journal has lost all entries so far."""
        count = self.log(leader).count("snapshot written")

        def is_trimmed():
            self.try_reeve("secret", "set", "FILLER", input=os.urandom(4000).hex())
            return self.log(leader).count("snapshot written") >= count + 3

        wait_for("the snapshots", is_trimmed)

    def save(self):
        """Makes a backup. The frequent snapshots can disturb a try."""
        return wait_for("the backup", lambda: self.try_reeve("store", "save", "backup", *self.store).stdout)

    def fail(self, job):
        self.do("submit", "--id", job, "--", "false")
        assert self.patiently("wait", job).returncode == 1

    def has_result(self, job, master="a"):
        return '"exitCode":1' in self.ask(master, "ps", job, "-o", "jsonl", "--connect-timeout", "2m").stdout

    def sql(self, statement):
        with contextlib.closing(sqlite3.connect(self.archive, timeout=PATIENCE_SECONDS, isolation_level=None)) as database:
            return database.execute(statement).fetchall()


def started(*node_options):
    cluster = Archiving()
    cluster.start_master()
    cluster.start_node(*node_options)
    return cluster
