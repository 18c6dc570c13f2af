"""Eve keeps the supervisor or the prologs of a node busy."""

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


def test_signals_take_a_small_part_of_the_supervisor(site):
    def supervisor_seconds():
        (path,) = site.data.glob("agent/*/spawn.pid")
        fields = Path(f"/proc/{int(path.read_text())}/stat").read_text().split()
        return (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")

    job = site.eve.submit("--", "/usr/bin/python3", site.eve.write("crowd.py", CROWD))
    wait_for("the processes", (site.eve.directory / "ready").exists)
    site.reeve("users", "set", site.eve.name, "--max-requests", "none")
    api = Client(site.eve.token())
    with site.attack("signals"):
        start, before = time.monotonic(), supervisor_seconds()
        while time.monotonic() < start + 5:
            api.SignalTasks(selectors=[{"job_id": job}], signal="WINCH", target="SIGNAL_TARGET_STEPS")
        site.eve.reeve("signal", "USR1", job)
        wait_for("the last signal", (site.eve.directory / "last").exists)
        assert supervisor_seconds() - before < 0.5 + (time.monotonic() - start) / 5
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
