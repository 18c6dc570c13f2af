"""A save that Reeve has confirmed has the bytes of the directory, and is on a second node if there is one."""

import json
import shutil
import signal

import pytest
from support import Cluster, free_address, processes, send_signal, wait_for

pytestmark = [pytest.mark.pools, pytest.mark.own_process]

# Linux changes the times of a file only at the first write to a mapped page.
MAPPED_WRITES = """
import mmap, os, subprocess
with open("counter", "w+b") as file:
    file.truncate(5)
    memory = mmap.mmap(file.fileno(), 5)
    for text in [b"first", b"later"]:
        memory[:] = text
        subprocess.run(["reeve", "task", "checkpoint"], check=True)
"""


class Site(Cluster):
    """Tasks run on the node `worker`. Other nodes only take copies."""

    def __init__(self):
        address = free_address()
        super().__init__(REEVE_ADDRESS=address)
        self.environment["REEVE_TOKEN_FILE"] = self.directory / "master/token"
        self.start("master", "reeve", "master", "--address", address, "--data", "master", "--node-timeout", "1h")
        wait_for("the token", (self.directory / "master/token").exists)
        self.start("rack", "reeve", "rack")
        self.add_node("worker", works=True)

    def add_node(self, name, works=False):
        options = [
            "--name",
            name,
            "--data",
            self.directory / name,
            "--cpus",
            "2",
            "--min-free-disk",
            "0B",
            "--allow-root",
        ]
        agent = self.start(name, "reeve", "agent", *options, "--attribute", f"works={works}")

        def is_up():
            nodes = json.loads(self.try_reeve("nodes", "--json").stdout or "[]")
            return any(node["name"] == name and node["state"] == "up" for node in nodes)

        wait_for(f"the node {name}", is_up)
        return agent

    def submit(self, first_attempt):
        """The first attempt runs a script in its checkpoint directory. A second one copies that directory to `found`."""
        script = f"""set -e; cd "$REEVE_CHECKPOINT"
            if ! mkdir "$SITE/began"; then cp -r . "$SITE/found"; exit; fi
            {first_attempt}
        """
        options = [
            "--id",
            "job",
            "--checkpoint",
            "state",
            "--constraint",
            "works=True",
            "--env",
            f"SITE={self.directory}",
        ]
        self.reeve("submit", *options, "--grace", "1h", "--retries", "1", "--retry-on", "7", "--", "sh", "-c", script)

    def found(self):
        self.reeve("wait", "job")
        return {path.name: path.read_bytes() for path in (self.directory / "found").iterdir()}

    def saves(self, node):
        return sorted(path.name for path in (self.directory / node).glob("agent/*/checkpoints/*/*.zst"))

    def problem(self):
        return self.json("show", "job/sh")["checkpointProblem"] or ""

    def await_file(self, name):
        wait_for(f"the file {name}", (self.directory / name).exists)


def test_an_emptied_directory_is_a_state():
    site = Site()
    site.submit("touch invoice; reeve task checkpoint; rm invoice; reeve task checkpoint; exit 7")
    assert site.found() == {}


def test_a_write_to_a_mapped_file_is_saved():
    site = Site()
    (site.directory / "mapped.py").write_text(MAPPED_WRITES)
    site.submit('python3 "$SITE/mapped.py"; exit 7')
    assert site.found() == {"counter": b"later"}


def test_a_task_can_save_when_it_is_told_to_stop():
    site = Site()
    site.submit("""trap 'echo new >step; reeve task checkpoint; kill -KILL $$' TERM
        echo old >step; touch "$SITE/ready"; while :; do sleep 0.1 || true; done""")
    site.await_file("ready")
    site.reeve("requeue", "job")
    assert site.found() == {"step": b"new\n"}


def test_a_deleted_directory_is_an_error_and_the_last_save_stays():
    site = Site()
    site.submit("""echo 1 >step; reeve task checkpoint; cd ..; rm -r state
        reeve task checkpoint 2>"$SITE/error" || exit 7""")
    assert site.found() == {"step": b"1\n"}
    assert "is missing" in (site.directory / "error").read_text()


def test_only_a_new_state_is_kept():
    site = Site()
    site.submit("""reeve task checkpoint; echo 1 >step; for i in 1 2 3; do cat step; reeve task checkpoint; done
        touch "$SITE/saved"; sleep 1000""")
    site.await_file("saved")
    [save] = site.saves("worker")
    assert save.endswith("-1.tar.zst")


def test_a_confirmed_save_survives_the_disk_of_its_node():
    site = Site()
    site.add_node("holder")
    # The task stops its agent at once, so no later transfer can help.
    [agent] = [each.pid for each in processes(site.directory / "worker") if each.words[1:2] == ["agent"]]
    site.submit(f"""head -c 30000000 /dev/urandom | tee "$SITE/weights" >weights
        reeve task checkpoint; kill -STOP {agent}; touch "$SITE/saved"; sleep 1000""")
    site.await_file("saved")
    assert site.saves("holder") == site.saves("worker") != []
    for process in processes(site.directory / "worker"):
        send_signal(process.pid, signal.SIGKILL)
    wait_for("the end of the node", lambda: not processes(site.directory / "worker"))
    shutil.rmtree(site.directory / "worker")
    site.add_node("worker", works=True)
    assert site.found() == {"weights": (site.directory / "weights").read_bytes()}


def test_a_node_that_joins_later_gets_the_copy():
    site = Site()
    site.submit('echo 1 >step; reeve task checkpoint; touch "$SITE/saved"; sleep 1000')
    site.await_file("saved")
    wait_for("the problem", lambda: "no second copy" in site.problem())
    site.add_node("holder")
    wait_for("the copy", lambda: site.saves("holder") == site.saves("worker"))
    wait_for("the end of the problem", lambda: not site.problem())


def test_a_hanging_node_delays_a_save_and_gets_the_copy_later():
    site = Site()
    holder = site.add_node("holder")
    holder.send_signal(signal.SIGSTOP)
    site.submit('echo 1 >step; reeve task checkpoint; touch "$SITE/saved"; sleep 1000')
    site.await_file("saved")
    wait_for("the problem", lambda: "no second copy" in site.problem())
    holder.send_signal(signal.SIGCONT)
    wait_for("the copy", lambda: site.saves("holder") == site.saves("worker"))
