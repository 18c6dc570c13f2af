"""Eve keeps the supervisor or the prologs of a node busy."""

import contextlib
import fcntl
import os
import time
from pathlib import Path

import pytest
from api.reflected import Client
from hostile.strangers import Site
from support import wait_for

pytestmark = [pytest.mark.hostile, pytest.mark.isolated]
# Each of its processes has an environment of nearly 2 MB.
CROWD = """
import os, signal, sys, time
if len(sys.argv) == 1:
    os.execve(sys.executable, [sys.executable, "-S", "crowd.py", "again"], {f"V{n}": "x" * 100_000 for n in range(18)})
signal.signal(signal.SIGUSR1, lambda *_: open("last", "w").close())
if all(os.fork() for _ in range(300)):
    open("ready", "w").close()
time.sleep(3000)
"""
# It leaves 3,000 filters behind. Each has its own session, and reads a pipe that stays open.
FILTERS = """
import os, time
os.dup2(os.pipe()[0], 0)
for _ in range(3000):
    if os.fork() == 0:
        os.setsid()
        os.execv("/bin/sleep", ["sleep", "3000"])
open("forked", "w").close()
while not os.path.exists("leave"):
    time.sleep(0.1)
"""


@contextlib.contextmanager
def small_part_of_supervisor(site, burst_seconds=0.5):
    """Limits the supervisor's CPU time in the block to a fifth of the time, after a burst."""

    def cpu_seconds():
        (path,) = site.data.glob("agent/*/spawn.pid")
        fields = Path(f"/proc/{int(path.read_text())}/stat").read_text().split()
        return (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")

    start, before = time.monotonic(), cpu_seconds()
    yield
    used, passed = cpu_seconds() - before, time.monotonic() - start
    print(f"supervisor: {used:.2f} s of CPU time in {passed:.1f} s")
    assert used < burst_seconds + passed / 5


@pytest.fixture
def filters(site):
    """A running job of Eve with 3,000 processes."""
    for flag in "forked", "leave":
        (site.eve.directory / flag).unlink(missing_ok=True)
    job = site.eve.submit("--cpus=1", "--memory=2GiB", "--", "/usr/bin/python3", site.eve.write("filters.py", FILTERS))
    wait_for("the processes", (site.eve.directory / "forked").exists)
    yield job
    site.eve.reeve("cancel", job)
    site.eve.try_reeve("wait", "-q", job)


def test_a_task_ends_without_a_search_of_other_tasks(site, filters):
    with site.attack("ends"), small_part_of_supervisor(site):
        job = site.eve.submit("--array=1-200", "--cpus=0.1", "--memory=16MiB", "--", "sh", "-c", "sleep 3000 & sleep 0.25")
        site.eve.reeve("wait", "-q", job)


def test_a_task_stops_without_a_search_of_other_tasks(site, filters):
    command = "touch running-$$; sleep 3000 & wait"
    job = site.eve.submit("--array=1-150", "--cpus=0.01", "--memory=16MiB", "--", "sh", "-c", command)
    wait_for("the tasks", lambda: len(list(site.eve.directory.glob("running-*"))) == 150)
    with site.attack("stops"), small_part_of_supervisor(site):
        for index in range(1, 51):
            site.eve.reeve("cancel", f"{job}.{index}")
        site.eve.reeve("cancel", job)
        site.eve.try_reeve("wait", "-q", job)


def test_samples_take_a_small_part_of_the_supervisor(site, filters):
    # Each resize causes a sample of all tasks.
    command = "for size in $(seq 100 150); do reeve task resize --memory ${size}MiB || exit; done"
    with site.attack("samples"), small_part_of_supervisor(site):
        site.eve.reeve("run", "--cpus=0.1", "--memory=200MiB", "--", "sh", "-c", command)


def test_leftover_processes_take_a_small_part_of_the_supervisor(site, filters):
    # The burst includes killing and reaping the processes.
    with site.attack("leftovers"), small_part_of_supervisor(site, burst_seconds=1):
        site.eve.write("leave", "")
        site.eve.try_reeve("wait", "-q", filters)


def test_signals_take_a_small_part_of_the_supervisor(site):
    job = site.eve.submit("--", "/usr/bin/python3", site.eve.write("crowd.py", CROWD))
    wait_for("the processes", (site.eve.directory / "ready").exists)
    site.reeve("users", "set", site.eve.name, "--max-requests", "none")
    api = Client(site.eve.token())
    with site.attack("signals"), small_part_of_supervisor(site):
        start = time.monotonic()
        while time.monotonic() < start + 5:
            api.SignalTasks(selectors=[{"job_id": job}], signal="WINCH", target="SIGNAL_TARGET_STEPS")
        site.eve.reeve("signal", "USR1", job)
        wait_for("the last signal", (site.eve.directory / "last").exists)
    site.eve.reeve("cancel", job)


def test_slow_prologs_of_one_user_delay_no_other():
    site = Site()
    prolog = f'[ $REEVE_JOB_USER != {site.eve.name} ] || {{ touch {site.public}/$REEVE_ATTEMPT; flock -s {site.directory}/gate true; }}'
    with open(site.directory / "gate", "w") as gate:
        fcntl.flock(gate, fcntl.LOCK_EX)
        site.open("--nodes=1", "--cpus=4", "--prolog", prolog, "--hook-timeout=1h")
        site.eve.submit("--array", "1-20", "--cpus", "0.1", "--memory", "16MiB", "--", "true")
        wait_for("Eve's prologs", lambda: len(list(site.public.iterdir())) == 16)
        assert site.bob.reeve("run", "--", "echo", "in time") == "in time\n"
