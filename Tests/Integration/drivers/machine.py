"""A machine within the namespaces of `run`: a user, registries, the engine of one driver, and a cluster."""

import http.client
import json
import os
import shutil
import socket
import subprocess
import time
import unittest
from pathlib import Path

import images

REPOSITORY = Path(__file__).resolve().parents[3]
DRIVER = os.environ["DRIVER"]
RUNS_ALL = bool(os.environ["RUNS_ALL"])
GROUPS_FILE = Path(os.environ["GROUPS_FILE"])
BASE = Path("/run/tests")
HOME = BASE / "home"
USER, UID, GID, TEAM = "driver-tester", 47001, 47002, 47003
AS_USER = {"user": UID, "group": GID, "extra_groups": [TEAM]}
# Only a failing test waits this long.
PATIENCE_SECONDS = 180


def wait_for(event, condition):
    """Returns the first true value of `condition`. `event` is a text, or a function that makes one."""
    deadline = time.monotonic() + PATIENCE_SECONDS
    pause = 0.01
    while not (value := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"waited in vain for {event() if callable(event) else event}")
        time.sleep(pause)
        pause = min(pause * 1.5, 0.25)
    return value


def call(*command):
    subprocess.run([str(word) for word in command], check=True)


def bind(source, target):
    target.mkdir()
    call("mount", "--bind", source, target)


def processes():
    """Yields the ID, the user and the words of each living process."""
    for directory in Path("/proc").glob("[0-9]*"):
        try:
            words = (directory / "cmdline").read_text(errors="replace").split("\0")[:-1]
            user = int((directory / "status").read_text().split("Uid:")[1].split()[0])
        except OSError:
            continue
        if words:
            yield int(directory.name), user, words


def prepare():
    """Makes /run and /etc private, and adds the user. The programs get paths that the user can reach."""
    assert os.getppid() == 1, "start this program with Tests/Integration/drivers/run"
    os.umask(0o022)
    call("ip", "link", "set", "lo", "up")
    programs = Path(shutil.which("reeve")).resolve().parent
    apptainer = shutil.which("apptainer") if DRIVER == "apptainer" else None
    call("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", "/run")
    for name in ["etc/upper", "etc/work", "home/.docker"]:
        (BASE / name).mkdir(parents=True)
    call("mount", "-t", "overlay", "-o", f"lowerdir=/etc,upperdir={BASE}/etc/upper,workdir={BASE}/etc/work", "etc", "/etc")
    with open("/etc/passwd", "a") as users, open("/etc/group", "a") as groups:
        users.write(f"{USER}:x:{UID}:{GID}::{HOME}:/bin/sh\n")
        groups.write(f"{USER}:x:{GID}:\ndriver-team:x:{TEAM}:{USER}\n")
    # The engines would keep caches here.
    call("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", "/var/lib")
    bind(programs, BASE / "bin")
    bind(REPOSITORY / "Examples", BASE / "examples")
    path = f"{BASE}/bin:/usr/sbin:/usr/bin:/sbin:/bin"
    if apptainer:
        bind(Path(apptainer).resolve().parents[1], BASE / "apptainer")
        path += f":{BASE}/apptainer/bin"
    os.environ.clear()
    os.environ.update(PATH=path, HOME=str(BASE), LANG="C.UTF-8", REEVE_DATA=str(BASE / "data"))
    os.chdir(BASE)


def start_registries():
    """Returns an open registry, and one whose password only the user has."""
    public, private = images.Registry(), images.Registry(login="ada:secret")
    Path("/etc/containers").mkdir(exist_ok=True)
    Path("/etc/containers/registries.conf").write_text(
        "".join(f'[[registry]]\nlocation = "{each.address}"\ninsecure = true\n' for each in [public, private])
    )
    (HOME / ".docker/config.json").write_text(json.dumps({"auths": {private.address: {"auth": private.login}}}))
    call("chown", "-R", f"{UID}:{GID}", HOME)
    HOME.chmod(0o700)
    return public, private


class Daemon:
    """The service of Docker or Podman, at its usual socket."""

    def __init__(self):
        if DRIVER == "docker":
            self.socket = "/run/docker.sock"
            Path("/etc/docker").mkdir(exist_ok=True)
            Path("/etc/docker/daemon.json").write_text("{}")
            self.command = ["dockerd", "--storage-driver=overlay2", "--iptables=false", "--bridge=none", "--live-restore"]
        else:
            self.socket = "/run/podman/podman.sock"
            Path("/run/podman").mkdir()
            # crun rejects machines with both versions of control groups. Root may lack the right to raise limits.
            Path("/etc/containers/containers.conf").write_text(
                '[containers]\ndefault_ulimits = ["nofile=1024:1024", "nproc=4096:4096"]\n'
                '[engine]\nruntime = "runc"\ncgroup_manager = "cgroupfs"\nevents_logger = "file"\nlock_type = "file"\n'
            )
            self.command = ["podman", "system", "service", "--time=0", f"unix://{self.socket}"]
        self.start()

    def start(self):
        with open(BASE / "engine.log", "a") as log:
            self.process = subprocess.Popen(self.command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        wait_for("the engine", self.answers)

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


class Cluster:
    """Two nodes with agents of root. `reeve up` restarts agents that die."""

    def __init__(self):
        options = ["--nodes", "2", "--cpus", "2", "--memory", "4GiB", "--min-free-disk", "0B"]
        if DRIVER == "example":
            options += ["--driver", f"example={BASE}/examples/driver/chroot"]
        with open(BASE / "up.log", "w") as log:
            self.process = subprocess.Popen(["reeve", "up", *options], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        wait_for("the cluster", self.is_ready)
        self.groups = [Path(line) for file in BASE.glob("data/agent/*/groups") for line in file.read_text().split()]
        GROUPS_FILE.write_text("".join(f"{group}\n" for group in self.groups))
        self.wait_for_driver()

    def is_ready(self):
        log = (BASE / "up.log").read_text()
        assert self.process.poll() is None, log
        return "REEVE_TOKEN_FILE" in log

    def operate(self, *words):
        return images.output_of("reeve", *words)

    def wait_for_driver(self):
        def nodes():
            return json.loads(self.operate("nodes", "-o", "json"))

        def has_driver(node):
            return node["state"] == "up" and DRIVER in str(node["attributes"].get("driver"))

        wait_for(lambda: f"the driver on two nodes: {nodes()}", lambda: sum(map(has_driver, nodes())) == 2)


class TimedResult(unittest.TextTestResult):
    """Prints the duration of each test that passes."""

    def startTest(self, test):
        super().startTest(test)
        self.start = time.monotonic()

    def addSuccess(self, test):
        self.stream.write(f"{time.monotonic() - self.start:.1f} s ")
        super().addSuccess(test)


def run_tests(**options):
    runner = unittest.TextTestRunner(verbosity=2, descriptions=False, resultclass=TimedResult, **options)
    unittest.main(testRunner=runner)
