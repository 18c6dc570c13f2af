"""Waits, commands, clusters and sandboxes for all suites. As a program, it is the first process of a sandbox."""

import collections
import contextlib
import ctypes
import functools
import hashlib
import json
import os
import random
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import traceback
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[2]
BUILD = REPOSITORY / ".build"
PROGRAMS, TOOLS = Path(os.environ.get("REEVE_PROGRAMS", BUILD / "release")), BUILD / "tools"
# `Scripts/test` sets both variables. Without it, the programs are those in .build/release.
IS_OPTIMISED = "REEVE_PROGRAMS" not in os.environ or os.environ.get("REEVE_OPTIMISED") == "1"
# Recorded workloads, which aren't part of the repository.
SHARED_DATA = Path(os.environ.get("REEVE_SHARED_DATA", REPOSITORY.parent / "shared/data")).resolve()
# The private files of an isolated sandbox. Its folder `bin` has the programs, because containers have their own /tmp.
BASE = Path("/run/tests")
SYSTEM_PATH = "/usr/sbin:/usr/bin:/sbin:/bin:/usr/local/bin"
# It is outside of SYSTEM_PATH.
SWIFT = Path(os.environ.get("REEVE_SWIFT") or shutil.which("swift") or "swift")
# Only a failing test waits this long.
PATIENCE_SECONDS = 180

# MARK: Waits and processes


def wait_for(event, condition, seconds=PATIENCE_SECONDS, pause=0.02):
    """Returns the first true value of `condition`. `event` is a text, or a function that makes one.

    The pause grows, because many conditions start a process.
    """
    deadline = time.monotonic() + seconds
    while not (value := condition()):
        assert time.monotonic() < deadline, f"waited in vain: {event() if callable(event) else event}"
        time.sleep(pause)
        pause = min(pause * 1.5, 0.3)
    return value


def run(*command, **options):
    """Runs a command to its end, and returns its exit code and output. `options` are those of `subprocess.run`."""
    defaults = {"timeout": PATIENCE_SECONDS, "stdin": None if "input" in options else subprocess.DEVNULL}
    return subprocess.run([str(word) for word in command], capture_output=True, text=True, **defaults | options)


def checked_output(ended):
    assert ended.returncode == 0, f"{ended.args} exited with {ended.returncode}: {ended.stdout[-4000:]}{ended.stderr[-4000:]}"
    return ended.stdout


def output_of(*command, **options):
    return checked_output(run(*command, **options))


def checksums(directory, *ignored_names):
    """Describes the stored data in a directory. Leaves out empty files, and those with which processes exclude each other."""
    files = [path for path in directory.rglob("*") if path.is_file() and path.name not in ["lock", "jobs.db-shm", *ignored_names]]
    return {path.relative_to(directory): hashlib.sha256(content).hexdigest() for path in files if (content := path.read_bytes())}


def start_daemon(*command, log=None, **options):
    """Starts a process that ends with the sandbox at the latest. The default log is PROGRAM.log."""
    with open(log or f"{command[0]}.log", "a") as file:
        return subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=file, stderr=file, **options)


Process = collections.namedtuple("Process", "pid parent user words variables")


def processes(mentioning=""):
    """The living processes with a text in their command line or their variables, in the order of their IDs."""
    found = []
    for directory in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            words, variables = (directory / "cmdline").read_text(errors="replace"), ""
            with contextlib.suppress(PermissionError):
                variables = words and (directory / "environ").read_text(errors="replace")
            if words and str(mentioning) in words + variables:
                status = (directory / "status").read_text(errors="replace")
                parent, user = map(int, re.findall(r"^(?:PPid|Uid):\s+(\d+)", status, re.MULTILINE))
                found.append(Process(int(directory.name), parent, user, words.rstrip("\0").split("\0"), variables.split("\0")))
    return sorted(found)


def send_signal(pid, number):
    with contextlib.suppress(ProcessLookupError):
        os.kill(pid, number)


def free_address():
    """An address whose port the kernel never assigns by itself, so that a master can restart on it.

    Like `Loopback.freePorts`, it claims the UDP port with the same number. The claim ends with this process.
    """
    while True:
        port = random.randrange(22_000, 32_000)
        with contextlib.suppress(OSError), socket.socket(type=socket.SOCK_DGRAM) as claim:
            claim.bind(("127.0.0.1", port))
            socket.create_server(("127.0.0.1", port)).close()
            claim.detach()
            return f"127.0.0.1:{port}"


# MARK: Clusters


class Cluster:
    """The home directory, variables and daemons of one cluster. Its files stay until the sandbox ends."""

    # The report of a failed test describes these clusters.
    in_use = []
    program = "reeve"

    def __init__(self, directory=None, **variables):
        self.directory = directory or Path(tempfile.mkdtemp(prefix="cluster-"))
        self.environment = {name: os.environ[name] for name in ["PATH", "LANG", "TMPDIR"]}
        self.environment.update(variables, HOME=variables.get("HOME", self.directory))
        # The options of `subprocess` for all commands.
        self.defaults = {"cwd": self.directory, "env": self.environment}
        self.server = None
        self.in_use.append(self)

    def start(self, name, *command, **variables):
        """Starts a daemon with the log `name`, and with more variables."""
        options = self.defaults | {"env": self.environment | variables}
        return start_daemon(*command, log=self.directory / f"{name}.log", **options)

    def log(self, name):
        return (self.directory / f"{name}.log").read_text()

    def up(self, *options, **variables):
        """Starts `reeve up`, and returns the variables that it prints when it is ready."""
        (self.directory / "up.log").write_text("")
        self.server = self.start("up", self.program, "up", *options, **variables)

        def is_ready():
            assert self.server.poll() is None, self.log("up")
            return re.search("export REEVE_TOKEN_FILE=.*\n", self.log("up"))

        wait_for("the cluster", is_ready)
        return dict(re.findall(r"export (\w+)=(.*)", self.log("up")))

    def export(self, variables):
        """Lets this process and its children find the cluster. `variables` are the result of `up`."""
        self.environment.update(variables)
        token = Path(variables["REEVE_TOKEN_FILE"])
        os.environ.update(
            variables,
            API_ADDRESS=variables["REEVE_ADDRESS"].split(",")[0],
            API_URL=re.sub("/login.*", "", self.reeve("ui", "--print")).strip(),
            API_TOKEN=token.read_text().strip(),
            API_CA_FILE=str(token.with_name("ca.pem")),
        )

    def stop(self):
        """Ends the server like Ctrl-C."""
        self.server.send_signal(signal.SIGINT)
        self.server.wait(PATIENCE_SECONDS)

    def close(self):
        self.in_use.remove(self)
        self.stop()

    def masters(self):
        """The process IDs of the server's masters."""
        return [each.pid for each in processes() if each.parent == self.server.pid and each.words[1:2] == ["master"]]

    def run(self, *command, **options):
        return run(*command, **self.defaults | options)

    def output(self, *command, **options):
        return checked_output(self.run(*command, **options))

    def try_reeve(self, *words, **options):
        """Runs `reeve`, which may fail."""
        return self.run(self.program, *words, **options)

    def reeve(self, *words, **options):
        """Runs `reeve`, which must succeed, and returns its output."""
        return checked_output(self.try_reeve(*words, **options))

    def json(self, *words):
        return json.loads(self.reeve(*words, "--json"))

    def describe(self):
        try:
            return "".join(self.try_reeve(word, timeout=5).stdout[-3000:] for word in ["pools", "nodes", "ps"])
        except (OSError, subprocess.TimeoutExpired) as error:
            return str(error)


# MARK: Sandboxes

UNSHARE = ["unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
STOP_SIGNALS = [signal.SIGINT, signal.SIGTERM, signal.SIGHUP]
# An exit code that pytest doesn't use.
CLEAN_UP_FAILED = 70
PR_SET_CHILD_SUBREAPER = 36
# The end of a log explains a failure, and the logs of Kubernetes have many megabytes.
LOG_BYTES_MAX = 200_000


@functools.cache
def isolation_problem():
    if os.geteuid() != 0:
        return "needs root"
    ended = run(*UNSHARE, "unshare", "--user", "true")
    return f"this machine has no namespaces: {ended.stderr.strip()}" if ended.returncode else None


def skip_reason(needs, is_isolated):
    """Why this machine can't run a sandbox with these programs and absolute paths. `None`: it can."""
    if is_isolated and isolation_problem():
        return isolation_problem()
    for name in [*needs, "ip"] if is_isolated else needs:
        if not any(Path(folder, name).exists() for folder in SYSTEM_PATH.split(":")):
            return f"{Path(name).name} isn't installed"
    return None


class Sandbox:
    """Runs a command in a new directory, with clean variables. No process, mount or control group outlives it.

    If the command fails, all logs are copied to .build/test-attachments/NAME.
    """

    def __init__(self, name, command, is_isolated, **options):
        self.directory = tempfile.mkdtemp(prefix="reeve-")
        if is_isolated:
            # It is also the TMPDIR of other users.
            os.chmod(self.directory, 0o1777)
        variables = {"HOME": self.directory, "TMPDIR": self.directory, "PYTHONPYCACHEPREFIX": BUILD / "python-cache"}
        variables.update(PATH=f"{BASE / 'bin' if is_isolated else PROGRAMS}:{SYSTEM_PATH}", LANG="C.UTF-8")
        variables.update(REEVE_SHARED_DATA=SHARED_DATA, REEVE_PROGRAMS=PROGRAMS, REEVE_SWIFT=SWIFT)
        passed_prefixes = ("REEVE_CHAOS_", "REEVE_SLURM_", "REEVE_WORKFLOWS_", "REEVE_RECORD", "REEVE_UPGRADE_FROM", "REEVE_OPTIMISED")
        passed_prefixes += ("REEVE_RELEASED_COMMIT",)
        variables.update({name: value for name, value in os.environ.items() if name.startswith(passed_prefixes)})
        command = [*(UNSHARE if is_isolated else []), sys.executable, Path(__file__).resolve(), name, *command]
        self.process = subprocess.Popen(
            command, cwd=self.directory, env=variables, umask=0o022, stdin=subprocess.PIPE, start_new_session=True, **options
        )

    def close(self):
        """Kills the command if it still runs, and returns its exit code."""
        self.process.stdin.close()
        self.process.wait()
        shutil.rmtree(self.directory, ignore_errors=True)
        return self.process.returncode


def remove_with_sandbox(*paths):
    """Registers control groups or sockets outside the sandbox. They needn't exist yet."""
    with open(Path(os.environ["TMPDIR"], "outside-paths"), "a") as file:
        file.writelines(f"{path}\n" for path in paths)


def hierarchies(types="cgroup,cgroup2"):
    """The mount points of control groups."""
    return [Path(path) for path in run("findmnt", "--noheadings", "--list", "--types", types, "--output", "TARGET").stdout.split()]


def reserve_control_group():
    """A name for the top of each hierarchy. Groups of this name are removed with the sandbox."""
    name = f"test-{Path(os.environ['TMPDIR']).name}"
    remove_with_sandbox(*(hierarchy / name for hierarchy in hierarchies()))
    return name


def bind(source, target):
    target.mkdir(parents=True)
    output_of("mount", "--bind", source, target)


def overlay(name, *layers):
    """Makes the directory /NAME of an isolated sandbox private, and lays other directories over it."""
    upper, work, lower = BASE / name / "upper", BASE / name / "work", ":".join(map(str, [*layers, f"/{name}"]))
    upper.mkdir(parents=True)
    work.mkdir()
    output_of("mount", "-t", "overlay", "-o", f"lowerdir={lower},upperdir={upper},workdir={work}", name, f"/{name}")


# MARK: The first process of a sandbox


def supervise(command):
    """Runs a command until it or the standard input ends. Then kills all its descendants, and returns its exit code."""
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    child = subprocess.Popen(command, stdin=subprocess.DEVNULL, close_fds=False)

    def kill_children(*_):
        for pid in Path(f"/proc/self/task/{os.getpid()}/children").read_text().split():
            send_signal(int(pid), signal.SIGKILL)

    def watch_input():
        os.read(0, 1)
        if child.returncode is None:
            kill_children()

    for number in STOP_SIGNALS:
        signal.signal(number, kill_children)
    threading.Thread(target=watch_input, daemon=True).start()
    while (ended := os.wait())[0] != child.pid:
        pass
    child.returncode = os.waitstatus_to_exitcode(ended[1])
    # The children of a killed process become children of this one.
    with contextlib.suppress(ChildProcessError):
        while True:
            kill_children()
            os.wait()
    return child.returncode


def files_below(root):
    """Yields the paths of files, without those of other file systems."""
    for parent, folders, names in os.walk(root):
        folders[:] = [name for name in folders if not os.path.ismount(f"{parent}/{name}")]
        yield from (Path(parent, name) for name in names)


def try_remove(path):
    """Removes a socket, or a control group with its subgroups. Returns whether it is gone."""
    if Path(path).is_socket():
        os.unlink(path)
    for group, _, _ in os.walk(path, topdown=False):
        with contextlib.suppress(OSError):
            os.rmdir(group)
    return not os.path.exists(path)


def clean_up(root, attachments):
    """Removes the paths that files below `root` list, and copies the logs. `attachments` is `None` after a success."""
    for file in files_below(root):
        # A supervisor lists its control groups.
        if file.name == "outside-paths" or file.match("agent/*/groups"):
            for path in file.read_text().splitlines():
                wait_for(f"the removal of {path}", lambda: try_remove(path))
        elif attachments and file.name.endswith((".log", "console")) and file.is_file():
            # A log that can't be copied must not end the clean-up.
            with contextlib.suppress(OSError):
                copy = attachments / file.relative_to(root)
                copy.parent.mkdir(parents=True, exist_ok=True)
                copy.write_bytes(file.read_bytes()[-LOG_BYTES_MAX:])


def main(name, *command):
    roots = [Path.cwd()]
    if os.getpid() == 1:
        output_of("ip", "link", "set", "lo", "up")
        output_of("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", "/run")
        bind(PROGRAMS, BASE / "bin")
        roots.append(Path("/run"))
    code = supervise(command)
    for root in roots:
        try:
            clean_up(root, BUILD / "test-attachments" / name if code else None)
        except (AssertionError, OSError):
            traceback.print_exc()
            code = CLEAN_UP_FAILED
    return code


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
