"""Makes a machine of each instance: namespaces on a bridge, which run its user data and have a metadata service."""

import contextlib
import json
import os
import signal
import subprocess
import threading
import time
from pathlib import Path

from support import BASE, SYSTEM_PATH, hierarchies, reserve_control_group
from werkzeug.wrappers import Request, Response

HOST = "10.77.0.1"
METADATA = "169.254.169.254"


def make_systemd_group():
    """A control group of version 2 for the instances that boot systemd. `None`: this machine can't boot it."""
    if os.access("/lib/systemd/systemd", os.X_OK) and (unified := hierarchies("cgroup2")):
        with contextlib.suppress(OSError):
            group = unified[0] / reserve_control_group()
            group.mkdir()
            return group
    return None


def ip(*commands):
    subprocess.run(["ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)


def timestamp(seconds):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))


class Instance:
    def __init__(self, launch, number, systemd_group):
        self.id, self.address, self.directory = launch.id, f"10.77.0.{number}", BASE / launch.id
        self.notice = self.halted = None
        self.directory.mkdir()
        (self.directory / "user-data").write_bytes(launch.user_data)
        (self.directory / "user-data").chmod(0o700)
        screen, self.terminal = os.openpty()
        threading.Thread(target=self.read_console, args=[screen], daemon=True).start()
        command = [
            "unshare",
            "--mount",
            "--net",
            "--uts",
            "--ipc",
            "--cgroup",
            "--pid",
            "--fork",
            "--kill-child",
            "--mount-proc",
        ]
        command += [BASE / "boot", self.directory, os.ttyname(self.terminal), "systemd" if systemd_group else "plain"]
        if systemd_group:
            (systemd_group / self.id).mkdir()
            command = ["sh", "-c", f'echo 0 >{systemd_group}/{self.id}/cgroup.procs && exec "$@"', "sh", *command]
        self.process = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=self.terminal, stderr=self.terminal, env={"PATH": SYSTEM_PATH}
        )
        while os.readlink(f"/proc/{self.process.pid}/ns/net") == os.readlink("/proc/self/ns/net"):
            time.sleep(0.002)
        ip(f"link add v{number} type veth peer name eth0 netns {self.process.pid}", f"link set v{number} master vpc up")
        with self.process.stdin as pipe:
            pipe.write(f"{self.address}\n".encode())

    def read_console(self, screen):
        with open(self.directory / "console", "wb", buffering=0) as file:
            while True:
                file.write(os.read(screen, 65536))

    @property
    def console(self):
        return (self.directory / "console").read_text(errors="replace")

    @property
    def has_booted(self):
        """Whether the user data has returned."""
        return (self.directory / "booted").exists()

    @property
    def agent_starts(self):
        """The time and the PID in the instance of each start. The program in the package notes them."""
        file = self.directory / "starts"
        return [(float(line.split()[0]), line.split()[1]) for line in file.read_text().splitlines()] if file.exists() else []

    def run(self, *command):
        first = Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().strip()
        return subprocess.run(
            ["nsenter", "--all", "--target", first, *command], check=True, capture_output=True, text=True
        ).stdout

    def kill_agent(self):
        self.run("sh", "-c", f"kill -KILL {self.agent_starts[-1][1]}")

    def shut_down(self):
        """Stops the agent as the shutdown of a system does. The master may terminate the instance at any moment."""
        pid = self.agent_starts[-1][1]
        with contextlib.suppress(subprocess.CalledProcessError, FileNotFoundError):
            self.run("sh", "-c", f"kill -TERM {pid}; while kill -0 {pid}; do sleep 0.1; done")

    def announce_interruption(self):
        self.notice = json.dumps({"action": "terminate", "time": timestamp(time.time() + 120)})

    def halt(self):
        self.halted = self.halted or time.time()
        self.process.send_signal(signal.SIGKILL)
        self.process.wait()


class Instances(dict):
    """The instances by ID. It is also the WSGI application of the metadata service, which requires IMDSv2."""

    def __init__(self, region, master_credentials):
        super().__init__()
        self.systemd_group = make_systemd_group()
        ip("link add vpc type bridge", "link set vpc address 02:00:00:00:00:01 up")
        ip(f"address add {HOST}/24 dev vpc", f"address add {METADATA}/32 dev vpc")
        role = {**master_credentials, "Code": "Success", "Expiration": timestamp(time.time() + 3600)}
        self.of_master = {
            "placement/region": region,
            "iam/security-credentials/": "reeve-master",
            "iam/security-credentials/reeve-master": json.dumps(role),
        }

    def boot(self, launch):
        """The default image has systemd, as the real one."""
        is_default = launch.settings["ImageId"].startswith("resolve:")
        self[launch.id] = Instance(launch, len(self) + 2, self.systemd_group if is_default else None)

    def halt(self, id):
        self[id].halt()

    def __call__(self, environ, start_response):
        return self.answer(Request(environ))(environ, start_response)

    def answer(self, request):
        token = f"token-of-{request.remote_addr}"
        if (request.method, request.path) == ("PUT", "/latest/api/token"):
            return Response(token, 200 if "X-aws-ec2-metadata-token-ttl-seconds" in request.headers else 400)
        if request.headers.get("X-aws-ec2-metadata-token") != token:
            return Response(status=401)
        instance = next((each for each in list(self.values()) if each.address == request.remote_addr), None)
        values = {"instance-id": instance.id, "spot/instance-action": instance.notice} if instance else self.of_master
        value = values.get(request.path.removeprefix("/latest/meta-data/"))
        return Response(value, 200 if value else 404)
