"""A machine within an isolated sandbox: a user, registries, and the engine of one driver."""

import http.client
import json
import os
import socket
from pathlib import Path

import images
import support
from support import BASE, REPOSITORY, TOOLS, bind, output_of, wait_for

HOME = BASE / "home"
USER, UID, GID, TEAM = "driver-tester", 47001, 47002, 47003
AS_USER = {"user": UID, "group": GID, "extra_groups": [TEAM]}
# The programs of each driver. The example is Examples/driver/chroot.
NEEDS = {
    "bubblewrap": ["busybox", "bwrap", "skopeo", "umoci"],
    "charliecloud": ["busybox", "ch-run", "skopeo", "umoci"],
    "apptainer": ["busybox", TOOLS / "apptainer/bin/apptainer"],
    "docker": ["busybox", "dockerd"],
    "podman": ["busybox", "podman", "runc"],
    "example": ["busybox", "setpriv"],
}
WITH_DAEMON = ["docker", "podman"]


def prepare(driver):
    """Makes /etc private, and adds the user. The examples and tools get paths that the user can reach."""
    (HOME / ".docker").mkdir(parents=True)
    support.overlay("etc")
    with open("/etc/passwd", "a") as users, open("/etc/group", "a") as groups:
        users.write(f"{USER}:x:{UID}:{GID}::{HOME}:/bin/sh\n")
        groups.write(f"{USER}:x:{GID}:\ndriver-team:x:{TEAM}:{USER}\n")
    output_of("cp", "--recursive", REPOSITORY / "Examples", BASE / "examples")
    output_of("chmod", "--recursive", "a+rX", BASE / "examples")
    if driver == "apptainer":
        bind(TOOLS / "apptainer", BASE / "apptainer")
        os.environ["PATH"] += f":{BASE}/apptainer/bin"
    # The engines would keep caches here.
    output_of("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", "/var/lib")
    del os.environ["PYTHONPYCACHEPREFIX"]
    os.environ.update(HOME=str(BASE), REEVE_DATA=str(BASE / "data"))
    os.chdir(BASE)


def start_registries():
    """Returns an open registry, and one whose password only the user has."""
    public, private = images.Registry(), images.Registry(login="ada:secret")
    Path("/etc/containers").mkdir(exist_ok=True)
    Path("/etc/containers/registries.conf").write_text(
        "".join(f'[[registry]]\nlocation = "{each.address}"\ninsecure = true\n' for each in [public, private])
    )
    (HOME / ".docker/config.json").write_text(json.dumps({"auths": {private.address: {"auth": private.login}}}))
    output_of("chown", "-R", f"{UID}:{GID}", HOME)
    HOME.chmod(0o700)
    return public, private


def imitate_gpu_toolkit():
    """Stands in for the NVIDIA Container Toolkit: a hook that Docker calls, and devices that Podman looks up."""
    hook = BASE / "hooks/nvidia-container-runtime-hook"
    hook.parent.mkdir()
    hook.write_text("#!/bin/sh\n")
    hook.chmod(0o755)
    os.environ["PATH"] += f":{hook.parent}"
    devices = [{"name": str(index), "containerEdits": {"env": [f"HAS_GPU_{index}=yes"]}} for index in range(4)]
    Path("/etc/cdi").mkdir(exist_ok=True)
    Path("/etc/cdi/nvidia.json").write_text(json.dumps({"cdiVersion": "0.5.0", "kind": "nvidia.com/gpu", "devices": devices}))


class Daemon:
    """The service of Docker or Podman, at its usual socket. If it `is_open`, all users may use it."""

    def __init__(self, driver, is_open=False):
        self.is_open = is_open
        if driver == "docker":
            self.socket = "/run/docker.sock"
            Path("/etc/docker").mkdir(exist_ok=True)
            Path("/etc/docker/daemon.json").write_text(json.dumps({"cgroup-parent": f"/{support.reserve_control_group()}"}))
            self.command = ["dockerd", "--storage-driver=overlay2", "--iptables=false", "--bridge=none", "--live-restore"]
            # With systemd as the manager, the parent would have to be a slice.
            self.command.append("--exec-opt=native.cgroupdriver=cgroupfs")
        else:
            self.socket = "/run/podman/podman.sock"
            Path("/run/podman").mkdir()
            # crun rejects machines with both versions of control groups. Root may lack the right to raise limits.
            Path("/etc/containers/containers.conf").write_text(
                '[containers]\ndefault_ulimits = ["nofile=1024:1024", "nproc=4096:4096"]\n'
                '[engine]\nruntime = "runc"\ncgroup_manager = "cgroupfs"\nevents_logger = "file"\nlock_type = "file"\n'
            )
            self.command = ["podman", "system", "service", "--time=0", f"unix://{self.socket}"]
            # No setting changes this name. If the groups exist, they belong to another Podman.
            groups = [hierarchy / "libpod_parent" for hierarchy in support.hierarchies()]
            support.remove_with_sandbox(*(group for group in groups if not group.exists()))
        self.start()

    def start(self):
        self.process = support.start_daemon(*self.command, log=BASE / "engine.log")
        wait_for("the engine", self.answers)
        if self.is_open:
            os.chmod(self.socket, 0o666)

    def answers(self):
        assert self.process.poll() is None, (BASE / "engine.log").read_text()[-3000:]
        try:
            return self.containers() is not None
        except (OSError, http.client.HTTPException):
            return False

    def kill(self):
        self.process.kill()
        self.process.wait()

    def containers(self):
        connection = http.client.HTTPConnection("engine")
        with socket.socket(socket.AF_UNIX) as connection.sock:
            connection.sock.connect(self.socket)
            connection.request("GET", "/containers/json?all=1")
            response = connection.getresponse()
            return [each["Names"] for each in json.load(response)] if response.status == 200 else None
