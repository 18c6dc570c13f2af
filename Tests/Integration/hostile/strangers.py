"""A cluster of root with two ordinary accounts. Eve attacks, and Bob's work must not suffer."""

import contextlib
import hashlib
import json
import os
import pwd
import re
import statistics
import subprocess
from pathlib import Path

import support
from api.reflected import Client

# Commands of other users need a fork. During calls of other threads, the fork handlers of gRPC hang or crash.
os.environ["GRPC_ENABLE_FORK_SUPPORT"] = "0"

# The second step waits for the end of the attack. Its files and values lie on the nodes meanwhile.
WORKFLOW = """
tasks:
  - {id: make, array: 1-2, command: "seq %{index} 999 >part-%{index}", outputs: ["part-%{index}"], SIZE}
  - id: count
    after: [make]
    command: reeve task output rows=5; touch DIRECTORY/started; until [ -e DIRECTORY/over ]; do sleep 0.1; done
    cpus: 0.1
    memory: 128MiB
  - {id: report, after: [make, count], inputs: ["part-*"], command: "echo %{count.rows} $(cat part-* | sha256sum)", SIZE}
""".replace("SIZE", "cpus: 0.1, memory: 64MiB")
PARTS = "".join(f"{number}\n" for first in (1, 2) for number in range(first, 1000))
REPORT = f"5 {hashlib.sha256(PARTS.encode()).hexdigest()} -\n"
# It has its own process, because an attacker's thread can hold the lock of the interpreter for seconds.
TIMER = """
import select, subprocess, time
while True:
    start = time.monotonic()
    subprocess.run(["reeve", "run", "--", "true"], stdin=subprocess.DEVNULL, check=True)
    print(time.monotonic() - start)
    if select.select([0], [], [], 0.5)[0]: break
"""


class Account(support.Cluster):
    """Runs the commands of `Cluster` as a local user, which gets its login from the master's socket."""

    def __init__(self, name, site):
        super().__init__(site.directory / name, REEVE_DATA=str(site.data))
        self.in_use.remove(self)
        entry = pwd.getpwnam(name)
        self.name, self.uid = name, entry.pw_uid
        self.directory.mkdir(0o700)
        os.chown(self.directory, entry.pw_uid, entry.pw_gid)
        self.defaults.update(user=entry.pw_uid, group=entry.pw_gid, extra_groups=[])

    def token(self):
        """A token for `api.reflected.Client`, or for HTTP."""
        return Client().CreateToken(user=self.name, access_level="ACCESS_LEVEL_USER")["secret"]

    def submit(self, *words):
        """Returns the ID of the new job."""
        return self.reeve("submit", "-q", *words).strip()

    def write(self, name, content):
        """Writes a text, or a value as JSON, into the user's directory. Returns the name."""
        (self.directory / name).write_text(content if isinstance(content, str) else json.dumps(content))
        return name


class Site(support.Cluster):
    """Its own commands are those of the operator. Both users can write to `public`."""

    def __init__(self):
        super().__init__()
        self.directory.chmod(0o755)
        self.data, self.public = self.directory / "data", self.directory / "public"
        self.public.mkdir()
        self.public.chmod(0o1777)
        self.eve, self.bob = Account("nobody", self), Account("daemon", self)

    def open(self, *options):
        """Starts `reeve up`. Without `options`, it has one node with four CPUs."""
        self.export(self.up("--data", self.data, "--address", support.free_address(), *(options or ["--nodes=1", "--cpus=4"])))
        return self

    @contextlib.contextmanager
    def attack(self, name):
        """Runs a workflow and short commands of Bob during the block. They need 1.1 CPUs, and must give the right results.

        Prints the times of the commands for `Scripts/bench-hostile`.
        """
        started, over = self.bob.directory / "started", self.bob.directory / "over"
        for flag in started, over:
            flag.unlink(missing_ok=True)
        job = self.bob.submit("-f", self.bob.write("flow.yaml", WORKFLOW.replace("DIRECTORY", str(self.bob.directory))))
        support.wait_for("Bob's workflow", started.exists)
        timer = subprocess.Popen(["/usr/bin/python3", "-c", TIMER], stdin=subprocess.PIPE, stdout=subprocess.PIPE, **self.bob.defaults)
        try:
            yield
        finally:
            over.touch()
            seconds = [float(line) for line in timer.communicate(timeout=support.PATIENCE_SECONDS)[0].split()]
        assert timer.returncode == 0
        self.bob.reeve("wait", "-q", job)
        assert self.bob.reeve("logs", f"{job}/report") == REPORT
        print(f"attack.{name}.median {statistics.median(seconds):.3f} s\nattack.{name}.longest {max(seconds):.3f} s")

    def master_mebibytes(self, field):
        """A size from /proc/PID/status, such as VmRSS, of the largest master."""
        return max(int(re.search(rf"{field}:\s+(\d+)", Path(f"/proc/{pid}/status").read_text())[1]) for pid in self.masters()) >> 10
