"""A temporary directory that ends together with all processes, mounts and control groups that were made in it."""

import contextlib
import ctypes
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
STOP_SIGNALS = signal.SIGINT, signal.SIGTERM, signal.SIGHUP
PR_SET_PDEATHSIG, PR_SET_CHILD_SUBREAPER = 1, 36
libc = ctypes.CDLL(None)


def minutes(seconds):
    return f"{int(seconds) // 60}:{int(seconds) % 60:02}"


def descendants(ancestor):
    """Returns the IDs of the living processes below a process."""
    children = {}
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError, ValueError):
            state, parent = Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()[:2]
            if state != b"Z":
                children.setdefault(int(parent), []).append(int(pid))
    found = children.pop(ancestor, [])
    for pid in found:
        found += children.pop(pid, [])
    return found


def send_signal(pids, number):
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


def remove_control_groups(directory):
    """Removes the groups that killed supervisors have listed in their files."""
    for parent, _, files in os.walk(directory):
        if "groups" in files and "spawn.log" in files:
            for group in Path(parent, "groups").read_text().split():
                if group.startswith("/sys/fs/cgroup/") and "/reeve-" in group:
                    subprocess.run(["find", group, "-depth", "-type", "d", "-delete"], stderr=subprocess.DEVNULL)


def continue_in_own_session():
    """Continues in a child that gets SIGTERM when this process dies. It can clean up even after SIGKILL to the group."""
    sys.stdout.flush()
    if child := os.fork():
        for number in STOP_SIGNALS:
            signal.signal(number, lambda number, _: send_signal([child], number))
        sys.exit(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))
    libc.prctl(PR_SET_PDEATHSIG, signal.SIGTERM)
    os.setsid()


def exit_on_signals():
    """The first signal raises `SystemExit`. Further ones would interrupt the clean-up, so they are ignored."""

    def stop(received, _):
        for number in STOP_SIGNALS:
            signal.signal(number, signal.SIG_IGN)
        sys.exit(128 + received)

    for number in STOP_SIGNALS:
        signal.signal(number, stop)


class Workspace:
    """A context with a directory `path`. Its end stops all descendants of this process, unless `is_kept` is set."""

    def __enter__(self):
        continue_in_own_session()
        # Supervisors and tasks outlive their parents. They then become children of this process.
        libc.prctl(PR_SET_CHILD_SUBREAPER, 1)
        exit_on_signals()
        # The path of a socket has at most 107 bytes, so TMPDIR may be too long.
        self.path = Path(tempfile.mkdtemp(prefix="reeve-", dir="/tmp"))
        self.is_kept = False
        return self

    def __exit__(self, *_):
        if self.is_kept:
            return
        for number in STOP_SIGNALS:
            signal.signal(number, signal.SIG_IGN)
        self.stop_processes()
        remove_control_groups(self.path)
        for line in reversed(Path("/proc/self/mounts").read_text().splitlines()):
            if (mount := line.split()[1]).startswith(f"{self.path}/"):
                subprocess.run(["umount", "--lazy", mount], check=True)
        # Some tasks make their directories unreadable.
        subprocess.run(["chmod", "-Rf", "u+rwX", self.path])
        shutil.rmtree(self.path)

    def stop_processes(self):
        """Gives all processes ten seconds for their own clean-up, and then kills them."""
        start, asked = time.monotonic(), descendants(os.getpid())
        send_signal(asked, signal.SIGTERM)
        send_signal(asked, signal.SIGCONT)
        while pids := descendants(os.getpid()):
            if time.monotonic() > start + 30:
                sys.exit(f"the processes {pids} don't end, so {self.path} stays")
            if time.monotonic() > start + 10:
                send_signal(pids, signal.SIGKILL)
            time.sleep(0.05)
