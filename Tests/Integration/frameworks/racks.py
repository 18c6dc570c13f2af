"""A cluster with two racks for the tests of adapters, and its faults."""

import contextlib
import signal
from pathlib import Path

import support

# The programs that Scripts/setup installs for the suites `libraries` and `frameworks`.
ADAPTER_TOOLS, FRAMEWORK_TOOLS = support.BUILD / "adapters-tools/bin", support.BUILD / "frameworks-tools/bin"
PROGRAMS = Path(__file__).with_name("programs")


class Racks(support.Cluster):
    """Four nodes in two racks, each with 2 CPUs, 4 GiB and one GPU. Commands find `python3` in `tools`."""

    def __init__(self, tools, *options):
        assert tools.exists(), f"{tools} is missing: run Scripts/setup libraries frameworks"
        super().__init__()
        nodes = ["--nodes", "4", "--racks", "2", "--cpus", "2", "--memory", "4GiB", "--resource", "gpu=1"]
        self.environment.update(self.up("--data", self.directory / "data", *nodes, *options))
        self.environment["PATH"] = f"{tools}:{self.environment['PATH']}"

    def task_processes(self, *variables):
        """The processes of tasks that have all these variables, such as "REEVE_NODE=node-1"."""
        found = support.processes(f"REEVE_SANDBOX={self.directory}")
        return [each for each in found if set(variables) <= set(each.variables)]

    def wait_until_idle(self):
        """Waits until all jobs have ended, and no process of a task is left."""
        for state in ["pending", "running"]:
            support.wait_for(f"the end of {state} jobs", lambda: not self.reeve("ps", "--state", state, "-o", "name").strip())
        support.wait_for(lambda: [each.words for each in self.task_processes()], lambda: not self.task_processes())

    def kill_task(self, task):
        processes = self.task_processes(f"REEVE_TASK_ID={task}")
        assert processes
        for each in processes:
            support.send_signal(each.pid, signal.SIGKILL)

    @contextlib.contextmanager
    def lost_node(self, node):
        """Suspends the agent and its tasks. Their connections stay open, as after a power cut."""
        (agent,) = [each for each in support.processes(self.directory) if each.words[1:2] == ["agent"] and node in each.words]
        processes = [agent, *self.task_processes(f"REEVE_NODE={node}")]
        try:
            for each in processes:
                support.send_signal(each.pid, signal.SIGSTOP)
            yield
        finally:
            for each in processes:
                support.send_signal(each.pid, signal.SIGCONT)

    @contextlib.contextmanager
    def drained_node(self, node, *options):
        self.reeve("nodes", "drain", node, *options)
        try:
            yield
        finally:
            self.reeve("nodes", "resume", node)

    def replace_leader(self):
        """Kills the masters, and waits for a new leader."""
        assert (masters := self.masters())
        for pid in masters:
            support.send_signal(pid, signal.SIGKILL)
        support.wait_for("a leader", lambda: self.try_reeve("nodes").returncode == 0)
