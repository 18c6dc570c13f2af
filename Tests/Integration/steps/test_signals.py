"""Signals of the real supervisor. Members, runners and srun all get them, but each rank must get them once."""

import sys

import pytest
from support import wait_for

pytestmark = [pytest.mark.steps, pytest.mark.long]
UP_OPTIONS = ["--nodes", "2"]

PROGRAM = r"""
import os, signal, time
def report(number, _):
    os.write(1, f"{signal.Signals(number).name}\n".encode())
    if number == signal.SIGTERM:
        time.sleep(3)
        os.write(1, b"saved\n")
        os._exit(0)
signal.signal(signal.SIGUSR1, report)
signal.signal(signal.SIGTERM, report)
time.sleep(999)
"""


@pytest.mark.parametrize("header", ["#REEVE --nodes 2 --per-node 1", "#SBATCH --nodes=2", "#SBATCH --nodes=1 --ntasks=2"])
def test_each_rank_gets_one_warning_one_stop_and_its_grace_period(api_cluster, header):
    (api_cluster.directory / "program.py").write_text(PROGRAM)
    launcher = "srun" if "SBATCH" in header else ""
    (api_cluster.directory / "job.sh").write_text(f"#!/bin/sh\n{header}\n{launcher} '{sys.executable}' program.py\necho wrapper\n")
    job = api_cluster.reeve("submit", "-q", "--time=600s", "--warn=USR1@590s", "--grace=60s", "job.sh").strip()

    def events():
        return sorted(line.split()[-1] for line in api_cluster.try_reeve("logs", job).stdout.splitlines())

    wait_for("the warnings", lambda: len(events()) >= 2)
    api_cluster.reeve("cancel", job)
    wait_for(lambda: f"the saves after {events()}", lambda: events().count("saved") == 2)
    assert events() == sorted(2 * ["SIGUSR1", "SIGTERM", "saved"])
