"""Scripts on unsuitable machines, the clean-up after an interrupted run, the comparison of builds, and a plot."""

import os
import select
import shutil
import signal
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree

import pytest
import support
from support import PROGRAMS, REPOSITORY

pytestmark = pytest.mark.scripts

SWIFT = "echo Swift version 6.3.1"


@pytest.mark.parametrize("script", ["demo", "test"])
@pytest.mark.parametrize(
    "programs, message",
    [
        ({}, "swift isn't in your PATH"),
        ({"swift": "echo Swift version 5.10.1"}, "Swift 5.10 is too old"),
        ({"swift": SWIFT}, "apt-get is missing"),
        ({"swift": SWIFT, "apt-get": "exit 9", "id": "echo 1000"}, "you can't use sudo"),
        ({"swift": SWIFT, "apt-get": "exit 9", "id": "echo 0", "df": "echo disk 900 800 100 89% /"}, "has 100 MiB of free"),
    ],
    ids=["no-swift", "old-swift", "no-apt", "no-sudo", "full-disk"],
)
def test_an_unsuitable_machine_is_rejected_with_the_packages_to_install(script, programs, message, tmp_path):
    shutil.copytree(REPOSITORY / "Scripts", tmp_path / "Scripts")
    for name in {"bash", "dirname", "realpath", "id", "df", "tail", "sort"} - programs.keys():
        (tmp_path / name).symlink_to(shutil.which(name))
    for name, line in programs.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{line}\n")
        (tmp_path / name).chmod(0o755)
    ended = subprocess.run([tmp_path / "Scripts" / script], env={"PATH": str(tmp_path)}, capture_output=True, text=True)
    assert ended.returncode == 2 and message in ended.stderr
    assert "zstd" in ended.stderr.partition("Packages to install")[2]
    assert not (tmp_path / ".build").exists()


RUN = """
import subprocess, time
from workspace import Workspace
with Workspace() as workspace:
    # Only root can mount. The daemon leaves its session and its parent, as a supervisor does.
    script = "mkdir disk; mount -t tmpfs reeve disk; setsid sleep 600 >/dev/null & echo $!"
    print(workspace.path, int(subprocess.check_output(script, shell=True, cwd=workspace.path)), flush=True)
    while True: time.sleep(0.1)
"""


@pytest.mark.parametrize("name", ["SIGINT", "SIGHUP", "SIGKILL"])
def test_an_interrupted_run_leaves_no_process_mount_or_file(name):
    options = {"cwd": REPOSITORY / "Scripts/runners", "stdout": subprocess.PIPE, "text": True, "start_new_session": True}
    with subprocess.Popen([sys.executable, "-B", "-c", RUN], **options) as run:
        directory, daemon = run.stdout.readline().split()
        process = os.pidfd_open(int(daemon))
        os.killpg(run.pid, signal.Signals[name])
        # The output ends after the clean-up.
        run.stdout.read()
    assert run.returncode != 0 and not Path(directory).exists()
    assert directory not in Path("/proc/self/mounts").read_text()
    assert select.select([process], [], [], 0)[0], "the daemon still runs"


def compare_builds(other, *words):
    return support.run(sys.executable, "-B", REPOSITORY / "Scripts/runners/against.py", PROGRAMS, "--against", other, *words)


def test_builds_are_compared_round_by_round(monkeypatch):
    monkeypatch.syspath_prepend(REPOSITORY / "Scripts/runners")
    from against import compare

    hop, new, lost = ("hop", "ms"), ("new", "s"), ("lost", "tasks")
    rounds = [({hop: this, new: 7, lost: 1}, {hop: other, lost: 0}) for this, other in [(1, 2), (9, 3), (8, 4)]]
    assert [tuple(row.values()) for row in compare(rounds)] == [
        (*hop, 8, 3, 2, 0.5, 3),
        (*new, 7, None, None, None, None),
        (*lost, 1, 0, None, None, None),
    ]


def test_a_comparison_fails_with_the_reason(tmp_path):
    for other, word, reason in (tmp_path, "chain", "lacks reeve"), (PROGRAMS, "chains", "unknown scenario"):
        ended = compare_builds(other, word)
        assert ended.returncode and reason in ended.stderr and not ended.stdout


@pytest.mark.needs("gnuplot")
def test_the_cost_per_end_is_plotted_against_users_and_lanes(monkeypatch, capsys):
    monkeypatch.syspath_prepend(REPOSITORY / "Scripts/runners")
    from growth import plot_queue

    picture = plot_queue(PROGRAMS / "reeve", (3, 7, 11), (13, 17, 19), ["--virtual=10", "--jobs=50"])
    sizes = [line.partition(":")[0] for line in capsys.readouterr().out.splitlines()]
    assert sizes == [f"{users} users, {lanes} lanes" for users, lanes in [(3, 17), (7, 17), (11, 17), (7, 13), (7, 19)]]
    texts = {text.strip() for text in ElementTree.fromstring(picture).itertext()}
    assert texts >= {"17 lanes", "3", "7", "11", "7 users", "13", "17", "19"}
