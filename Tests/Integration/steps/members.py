"""Starts the members of a task as agents do, without a cluster."""

import contextlib
import ctypes
import os
import signal
import subprocess
import tempfile
from pathlib import Path

from support import PATIENCE_SECONDS, processes, send_signal, wait_for

PURPOSE_STOP = 1


class Members:
    """`hosts` has a network namespace and an address for each member. By default, all use loopback addresses."""

    def __init__(self, *command, count=2, per_node=None, hosts=None, input="", ranks=None, **variables):
        self.directory = Path(tempfile.mkdtemp(prefix="gang-"))
        self.hosts = hosts or [(None, f"127.0.0.{rank + 1}") for rank in range(count)]
        self.command, self.running = command, {}
        self.variables = {"REEVE_CPUS": "2", "REEVE_STEP_PER_NODE": str(per_node or ""), "SHARED": self.directory} | variables
        (self.directory / "input").write_text(input)
        key = os.urandom(32)
        for rank in range(len(self.hosts)):
            for name in "work", "step", "tmp":
                self.path(rank, name).mkdir(parents=True)
            self.path(rank, "step/key").write_bytes(key)
        for rank in range(len(self.hosts)) if ranks is None else ranks:
            self.start(rank)

    def path(self, rank, name):
        return self.directory / str(rank) / name

    def start(self, rank):
        namespace, address = self.hosts[rank]
        variables = os.environ | {
            "REEVE_NODE_RANK": str(rank),
            "REEVE_NODE_COUNT": str(len(self.hosts)),
            "REEVE_STEP_ADDRESS": address,
            "REEVE_STEP_FIRST": self.hosts[0][1],
            "REEVE_STEP_DIRECTORY": self.path(rank, "step"),
            "REEVE_SANDBOX": self.path(rank, "work"),
            "TMPDIR": self.path(rank, "tmp"),
            "CUDA_VISIBLE_DEVICES": f"{2 * rank},{2 * rank + 1}",
        }
        prefix = ["/usr/bin/nsenter", f"--net=/run/netns/{namespace}", f"--uts=/run/{namespace}"] if namespace else []
        with open(self.path(rank, "out.log"), "w") as output, open(self.path(rank, "err.log"), "w") as errors:
            with open(self.directory / "input") as input:
                options = {"stdin": input, "stdout": output, "stderr": errors, "cwd": self.path(rank, "work")}
                command = [*prefix, "reeve-step", *self.command]
                self.running[rank] = subprocess.Popen(command, env=variables | self.variables, start_new_session=True, **options)

    def processes(self, rank):
        return [each.pid for each in processes(f"REEVE_SANDBOX={self.path(rank, 'work')}")]

    def stop(self, rank, number=signal.SIGTERM):
        """Signals each process group of a member, oldest first, as the driver of a site may do."""
        groups = [self.running[rank].pid]
        for pid in self.processes(rank):
            with contextlib.suppress(ProcessLookupError):
                groups.append(os.getpgid(pid))
        for group in dict.fromkeys(groups):
            send_signal(-group, number)

    def delegate_stop(self, rank):
        """Stops a member as the supervisor does."""
        assert ctypes.CDLL(None).sigqueue(self.running[rank].pid, signal.SIGTERM, ctypes.c_void_p(PURPOSE_STOP)) == 0

    def wait(self, rank=0):
        return self.running[rank].wait(PATIENCE_SECONDS)

    def finish(self, code=0):
        """Checks the exit code and that no process remains. Returns the sorted lines of the output."""
        assert self.wait() == code, self.errors
        for member in self.running.values():
            if member.poll() is None:
                send_signal(-member.pid, signal.SIGTERM)
        wait_for(lambda: f"the end of {processes(self.directory)}", lambda: not processes(self.directory))
        return self.lines

    def await_lines(self, text, count):
        wait_for(lambda: f"{text} in {self.lines}: {self.errors}", lambda: sum(text in line for line in self.lines) >= count)

    def failure(self, rank=0):
        file = self.path(rank, "step/failure")
        return file.read_text() if file.exists() else None

    @property
    def lines(self):
        return sorted(self.path(0, "out.log").read_text().splitlines())

    @property
    def errors(self):
        return self.path(0, "err.log").read_text()
