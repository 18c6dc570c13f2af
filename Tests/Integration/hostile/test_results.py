"""Eve's tasks end together, with results that exceed the limit of a message."""

import os
import signal
import sqlite3

import pytest
import support

pytestmark = [pytest.mark.hostile, pytest.mark.isolated]
UP_OPTIONS = ["--nodes=1", "--cpus=4", "--archive-after=0"]
COUNT, FILES = 40, 500
# Each result has 1.7 MiB.
FOLDER = "/".join(["a" * 254] * 14)


@pytest.mark.long
def test_large_results_reach_a_new_master_and_its_archive(site):
    site.reeve("users", "set", "nobody", "--max-stored", "1GiB")
    home, store = site.eve.directory, site.data / "agent/node-0/store/objects"
    task = {"id": "make", "array": f"1-{COUNT}", "cpus": 0.01, "memory": "16MiB", "outputs": [f"{FOLDER}/*"]}
    task["command"] = (
        f"mkdir -p {FOLDER}; cd {FOLDER}; touch $(seq -f %{{index}}-%g {FILES}) {home}/ready-%{{index}}; "
        f"until [ -e {home}/continue ]; do sleep 1; done"
    )
    job = site.eve.submit("-f", site.eve.write("job.json", {"tasks": [task]}))
    support.wait_for("the tasks", lambda: len(list(home.glob("ready-*"))) == COUNT)
    [master] = site.masters()
    os.kill(master, signal.SIGSTOP)
    try:
        (home / "continue").touch()
        support.wait_for("the results", lambda: sum(len(files) for _, _, files in os.walk(store)) >= COUNT * FILES, pause=1)
    finally:
        os.kill(master, signal.SIGKILL)
    site.eve.reeve("wait", "-q", job)
    site.bob.reeve("run", "--", "true")
    archive = sqlite3.connect(site.data / "master/archive/jobs.db", timeout=60)
    query = "SELECT count(*) FROM results WHERE length(frame_with_files)"
    support.wait_for("the archive", lambda: archive.execute(query).fetchall() == [(COUNT,)], pause=0.5)
    assert "completed" in site.eve.reeve("show", f"{job}/make.{COUNT}")
    site.reeve("store", "save", "--data", site.data, "backup")
