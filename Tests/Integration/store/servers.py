"""Servers with their own data directories, and an agent that outlives them."""

import os
import re
import shutil

import support
from support import checked_output, free_address, wait_for


def start_etcd(cluster, quota_bytes=8 << 20):
    """Starts etcd, and returns the option for it. The lease outlasts stalls of the machine."""
    address = free_address()
    urls = [f"--{name}-client-urls=http://{address}" for name in ["listen", "advertise"]]
    cluster.start("etcd", "etcd", *urls, f"--listen-peer-urls=http://{free_address()}", f"--quota-backend-bytes={quota_bytes}")
    cluster.environment.update(ETCDCTL_ENDPOINTS=address, ETCDCTL_COMMAND_TIMEOUT="60s", ETCDCTL_DIAL_TIMEOUT="60s")
    wait_for("etcd", lambda: cluster.run("etcdctl", "endpoint", "health").returncode == 0)
    return f"--store=etcd://{address}/test?lease=30s"


def flip(path, offset, bit=0):
    with open(path, "r+b", buffering=0) as file:
        os.pwrite(file.fileno(), bytes([os.pread(file.fileno(), 1, offset)[0] ^ 1 << bit]), offset)


class Servers(support.Cluster):
    def __init__(self):
        super().__init__()
        self.addresses = {"a": support.free_address()}
        self.environment.update(REEVE_DATA=self.directory / "a", REEVE_ADDRESS=self.addresses["a"], ETCDCTL_API="3")

    def start_master(self, *options, name="a"):
        """Starts a master, which nothing restarts."""
        if name not in self.addresses:
            self.addresses[name] = support.free_address()
            (self.directory / name).mkdir(0o700)
            shutil.copy(self.directory / "a/token", self.directory / name)
        self.server = self.start(name, "reeve", "master", "--data", name, "--address", self.addresses[name], *options)

        def answers():
            assert self.server.poll() is None, self.log(name)
            return re.search(rf"{self.addresses[name]} +(leading|standby)", self.ask(name, "masters").stdout)

        wait_for(f"master {name}", answers)
        return self.server

    def ask(self, master, *words):
        return self.try_reeve(*words, env=self.environment | {"REEVE_ADDRESS": self.addresses[master]})

    def start_node(self, *options):
        shutil.copy(self.directory / "a/token", self.directory)
        common = ["--master", self.addresses["a"], "--token-file", "token", "--address", "127.0.0.1:0"]
        self.start("rack", "reeve", "rack", *common)
        options = options or ["--data", self.directory / "n1", "--allow-root"]
        self.agent = self.start("agent", "reeve", "agent", *common, "--name", "n1", "--cpus", "2", *options)
        wait_for("the node", lambda: re.search("n1.* up ", self.try_reeve("nodes").stdout))

    def patiently(self, command, *words):
        return self.try_reeve(command, "--connect-timeout", "2m", *words)

    def do(self, *words):
        return checked_output(self.patiently(*words))

    def rejection(self, *words):
        ended = self.try_reeve(*words)
        assert ended.returncode != 0, ended
        return ended.stderr
