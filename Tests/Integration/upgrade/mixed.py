"""The previous release and this one, and a cluster in which each process can run either."""

import contextlib
import functools
import json
import os
import shutil
import sqlite3

import support
from store.servers import start_etcd
from support import BUILD, PATIENCE_SECONDS, PROGRAMS, REPOSITORY, checked_output, free_address, wait_for


class Build:
    def __init__(self, directory):
        self.program = directory / "reeve"

    @functools.cached_property
    def version(self):
        assert self.program.exists(), f"{self.program} is missing: run Scripts/test --suite upgrade, or correct REEVE_UPGRADE_FROM"
        return support.output_of(self.program, "--version").strip()

    @property
    def series(self):
        return self.version.rpartition(".")[0]


# `build-released` makes the link.
OLD, NEW = Build(REPOSITORY / os.environ.get("REEVE_UPGRADE_FROM", BUILD / "upgrade/released")), Build(PROGRAMS)


class MixedCluster(support.Cluster):
    """Masters m1…, rack schedulers r1… and agents n1…. With etcd, each master has its own data directory."""

    def __init__(self, store, masters=1, racks=1, nodes=1, node_timeout="1h"):
        super().__init__(REEVE_CONNECT_TIMEOUT="2m")
        self.program, self.running, self.builds = OLD.program, {}, {}
        self.store = [start_etcd(self, quota_bytes=256 << 20).replace("30s", "15s")] if store == "etcd" else []
        self.addresses = {f"m{i + 1}": free_address() for i in range(masters)}
        self.racks, self.nodes = [f"r{i + 1}" for i in range(racks)], [f"n{i + 1}" for i in range(nodes)]
        self.token = self.data("m1") / "token"
        self.environment.update(REEVE_ADDRESS=",".join(self.addresses.values()), REEVE_DATA=self.data("m1"))
        self.commands = {}
        for name, address in self.addresses.items():
            # Snapshots and the archive are written all the time. A stalled machine loses no node.
            options = ["--snapshot-every=2KiB", "--archive-after=0", f"--node-timeout={node_timeout}", *self.store]
            self.commands[name] = ["master", "--data", self.data(name), "--address", address, *options]
        for name in self.racks:
            self.commands[name] = ["rack", "--name", name, "--address", free_address(), "--token-file", self.token]
        for i, name in enumerate(self.nodes):
            options = ["--rack", self.racks[i % racks], "--cpus=8", "--allow-root", "--token-file", self.token]
            self.commands[name] = ["agent", "--name", name, "--data", self.directory / name, *options]

    def data(self, master):
        return self.directory / (master if self.store else "m1")

    # MARK: Processes

    def halt(self, *names):
        for process in [self.running.pop(name) for name in names if name in self.running]:
            process.terminate()
            process.wait(PATIENCE_SECONDS)

    def launch(self, build, name):
        """Replaces a process, and doesn't wait for the new one."""
        self.halt(name)
        self.builds[name] = build
        self.running[name] = self.start(name, build.program, *self.commands[name])

    def install(self, build, *names):
        """Replaces one process after the other. Each must be listed with its version before the next one stops."""
        for name in names:
            if name in self.addresses and self.token.exists() and not self.data(name).exists():
                self.data(name).mkdir(0o700)
                shutil.copy(self.token, self.data(name))
            self.launch(build, name)
            wait_for(f"{name} with version {build.version}", lambda: self.is_serving(name), pause=0.3)

    def is_serving(self, name):
        assert self.running[name].poll() is None, self.log(name)[-4000:]
        row, pid = self.row(name), self.running[name].pid
        is_connected = row.get("pid") == pid if name in self.addresses else row.get("state") in ["connected", "up", "unhealthy"]
        return is_connected and row["version"] == self.builds[name].version

    def row(self, name):
        """The process in its list. Empty: it isn't listed, or the cluster doesn't answer."""
        kind = "masters" if name in self.addresses else "racks" if name in self.racks else "nodes"
        rows = map(json.loads, self.try_reeve(kind, "-o", "jsonl", "--connect-timeout=3s").stdout.splitlines())
        rows = (row for row in rows if kind != "masters" or row["state"] != "lost")
        return next((row for row in rows if row.get("name", row.get("address")) == self.addresses.get(name, name)), {})

    def leader(self):
        (address,) = [row["address"] for row in self.json("masters") if row["state"] == "leading"]
        return next(name for name in self.addresses if self.addresses[name] == address)

    def await_health(self, master):
        wait_for(f"a healthy {master}", lambda: self.row(master).get("health") == "healthy")

    def promote(self, name):
        """Makes a master the leader, and restarts the former one."""
        if (former := self.leader()) != name:
            self.await_health(name)
            self.reeve("masters", "promote", self.addresses[name])
            self.running[former].wait(PATIENCE_SECONDS)
            self.install(self.builds[former], former)
            assert self.leader() == name

    # MARK: Stored data

    def way_back(self, master):
        """The data directory that a master has saved before its migration."""
        return self.data(master) / f"before-{NEW.series}"

    def go_back(self, master):
        """Takes the steps of the manual, with the backup of this master."""
        self.halt(*self.addresses)
        checked_output(self.run(OLD.program, "store", "save", "old.backup", "--data", self.way_back(master)))
        checked_output(self.on_store(OLD, "restore", "old.backup", "--yes"))
        self.install(OLD, *self.addresses)

    def on_store(self, build, *words):
        return self.run(build.program, "store", *words, *self.store)

    def archive(self, master):
        (path,) = self.data(master).glob("master*/**/archive/jobs.db")
        return path

    def sql(self, master, statement):
        with contextlib.closing(sqlite3.connect(f"file:{self.archive(master)}?mode=ro", PATIENCE_SECONDS, uri=True)) as database:
            return database.execute(statement).fetchall()

    def archive_series(self, master):
        ((number,),) = self.sql(master, "PRAGMA user_version")
        return f"{number // 1_000_000}.{number // 1000 % 1000}"

    def archive_job(self, job):
        """Runs a job that exits with 7, and waits until it is in the archive."""
        ended = self.try_reeve("run", "--id", job, "--constraint", "node=n1", "--", "sh", "-c", "exit 7")
        assert ended.returncode == 7, ended
        # Otherwise the agent waits before it syncs the files of the task.
        self.install(self.builds["n1"], "n1")
        leader = self.leader()
        wait_for(f"{job} in the archive", lambda: (job,) in self.sql(leader, "SELECT id FROM jobs"))

    def has_result(self, job):
        return '"exitCode":7' in self.try_reeve("ps", job, "-o", "jsonl").stdout
