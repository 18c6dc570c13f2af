"""A cluster whose nodes have a disk each."""

import shutil
import signal

from support import PATIENCE_SECONDS, Cluster, free_address, processes, send_signal, wait_for


class Nodes(Cluster):
    """A server whose agents nothing restarts."""

    def __init__(self):
        super().__init__()
        self.environment.update(REEVE_DATA=self.directory / "data", REEVE_ADDRESS=free_address())
        self.start_master()
        self.start_rack()
        self.agents = {}

    def start_master(self):
        self.server = self.start(
            "master", "reeve", "master", "--address", self.environment["REEVE_ADDRESS"], "--node-timeout=10s"
        )
        wait_for("the master", lambda: self.try_reeve("masters").returncode == 0)

    def start_rack(self):
        self.rack = self.start("rack", "reeve", "rack", "--address", "127.0.0.1:0")

    def add(self, *names, options=()):
        for name in names:
            words = [
                "--name",
                name,
                "--data",
                self.directory / name,
                "--cpus=2",
                "--allow-root",
                "--address=127.0.0.1:0",
            ]
            self.agents[name] = self.start(name, "reeve", "agent", *words, *options)
        wait_for("the nodes", lambda: all(self.states().get(name) == "up" for name in names))

    def states(self):
        return {node["name"]: node["state"] for node in self.json("nodes")}

    def destroy(self, name):
        for process in processes(f"{self.directory}/{name}"):
            send_signal(process.pid, signal.SIGKILL)
        self.agents[name].wait(PATIENCE_SECONDS)
        shutil.rmtree(self.directory / name, ignore_errors=True)

    def close(self):
        for name in self.agents:
            self.destroy(name)
        super().close()
