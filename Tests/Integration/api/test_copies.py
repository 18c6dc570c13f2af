"""Logs and results outlive the disk of any one node.

The judge knows the bytes of each file before its task runs, and counts their copies by searching the disks.
"""

import os
import random
import shutil
import signal

import pytest
from separate_nodes import Nodes
from support import PATIENCE_SECONDS, wait_for

pytestmark = pytest.mark.api

FAULTS = int(os.environ.get("REEVE_CHAOS_COPY_FAULTS", "4"))
SEED = int(os.environ.get("REEVE_CHAOS_COPY_SEED", "1"))


class Site(Nodes):
    def __init__(self):
        super().__init__()
        self.random = random.Random(SEED)
        self.ledger = {}

    def run_job(self, job, node, sizes=(40, 40, 40)):
        """Runs a task that prints to both streams, and leaves a declared output and another file."""
        source = self.directory / "sources" / job
        source.mkdir(parents=True)
        self.ledger[job] = {}
        for name, size in zip(["stdout", "stderr", "result", "scratch"], [*sizes, 40], strict=True):
            self.ledger[job][name] = self.random.randbytes(size // 2).hex() + "\n"
            (source / name).write_text(self.ledger[job][name])
        script = (
            f"cat {source}/stdout; cat {source}/stderr >&2; mkdir out; cp {source}/result out; cp {source}/scratch ."
        )
        self.reeve(
            "submit",
            f"--id={job}",
            "--wait",
            f"--constraint=node={node}",
            "--output=out/result",
            "--",
            "sh",
            "-c",
            script,
        )

    def holders(self, text):
        """The nodes that have a complete file with this text. Files can vanish during the search."""

        def has_text(path):
            try:
                return text.encode() in path.read_bytes()
            except OSError:
                return False

        def files(node):
            for folder in ["finished", "store/objects"]:
                for parent, _, names in os.walk(self.directory / node / "agent" / node / folder):
                    yield from (self.directory / parent / name for name in names)

        return {node for node in self.agents if any(map(has_text, files(node)))}

    def await_copies(self):
        def lacking():
            return [
                f"{job}:{name}"
                for job, files in self.ledger.items()
                for name in ["stdout", "stderr", "result"]
                if len(self.holders(files[name])) < 2
            ]

        wait_for(lambda: f"second copies of {lacking()}", lambda: not lacking())

    def fetch(self, job, *paths):
        target = self.directory / "fetched"
        shutil.rmtree(target, ignore_errors=True)
        self.reeve("get", job, *paths, "--to", target)
        return {path.name: path for path in target.rglob("*") if not path.is_dir()}

    def check_ledger(self):
        for job, files in self.ledger.items():
            logs = self.try_reeve("logs", job)
            assert (logs.returncode, logs.stdout, logs.stderr) == (0, files["stdout"], files["stderr"]), job
            assert self.fetch(job, "out/result")["result"].read_text() == files["result"], job

    def lose(self, node):
        self.destroy(node)
        wait_for(f"the loss of {node}", lambda: self.states()[node] == "lost")


@pytest.fixture
def site():
    site = Site()
    yield site
    site.close()


def test_nothing_is_lost_in_a_series_of_faults(site):
    def remove(node):
        site.reeve("nodes", "remove", node)
        site.destroy(node)

    def replace_disk(node):
        site.destroy(node)
        site.add(node)
        site.reeve("run", f"--constraint=node={node}", "--", "true")

    def lose_without_master(node):
        site.server.kill()
        site.server.wait()
        site.destroy(node)
        site.start_master()
        wait_for(f"the loss of {node}", lambda: site.states()[node] == "lost")

    faults = [site.lose, remove, replace_disk, lose_without_master]
    nodes = ["n0", "n1"]
    site.add(*nodes)
    for number in range(FAULTS):
        sizes = site.random.sample([40, 4000, 5000, 700_000], 3)
        site.run_job(f"job-{number}", site.random.choice(nodes), sizes)
        site.await_copies()
        # The older node goes, so that no file keeps the two nodes that it began with.
        victim, fault = nodes.pop(0), faults[number % len(faults)]
        fault(victim)
        site.check_ledger()
        nodes.append(victim if fault is replace_disk else f"n{number + 2}")
        if fault is not replace_disk:
            site.add(nodes[-1])
    assert site.reeve("run", "--input=job-0:out/result", "--", "cat", "out/result") == site.ledger["job-0"]["result"]


def test_a_node_that_joins_later_gets_the_files_of_an_earlier_agent(site):
    site.add("n1")
    site.run_job("early", "n1")
    site.agents["n1"].terminate()
    site.agents["n1"].wait(PATIENCE_SECONDS)
    site.add("n1", "n2")
    site.reeve("run", "--id=silent", "--constraint=node=n1", "--", "true")
    site.run_job("late", "n1")
    site.await_copies()
    site.reeve("get", "late", "out/result", "--to=twice")
    site.destroy("n1")
    # The master hasn't given the node up yet.
    assert site.reeve("logs", "late") == site.ledger["late"]["stdout"]
    assert site.reeve("logs", "silent") == ""
    wait_for("the loss of n1", lambda: site.states()["n1"] == "lost")
    site.reeve("get", "late", "--to=twice")
    assert "only the declared outputs are left" in site.try_reeve("get", "late", "scratch", "--to=twice").stderr


def test_full_and_hanging_nodes_and_those_on_the_same_disk_are_passed_over(site):
    site.add("hanging", "sibling")
    site.add("full", options=[f"--min-free-disk={shutil.disk_usage(site.directory).free * 3 // 4}B"])
    site.add("n1", options=["--same-disk=sibling"])
    site.agents["hanging"].send_signal(signal.SIGSTOP)
    site.run_job("made", "n1")
    wait_for("the warning", lambda: "files have no second copy" in site.log("n1"))
    site.add("good")
    site.await_copies()
    assert site.holders(site.ledger["made"]["stdout"]) == site.holders(site.ledger["made"]["result"]) == {"n1", "good"}


def test_deleting_a_job_deletes_its_copies(site):
    site.add("n1", "n2")
    site.run_job("secret", "n1")
    site.await_copies()
    site.reeve("delete", "secret")
    wait_for("the deletion", lambda: not any(map(site.holders, site.ledger["secret"].values())))
    assert "deleted" in site.try_reeve("logs", "secret").stderr


def test_a_removed_node_hands_over_sandboxes_and_checkpoints(site):
    site.add("n1")
    script = """if [ -e state/step ]; then cat state/step; exit; fi
        echo 100 >state/step; reeve task checkpoint; exit 1"""
    site.try_reeve("submit", "--id=train", "--wait", "--checkpoint=state", "--", "sh", "-c", script)
    script = "echo logged; mkdir -p deep/er; echo tool >deep/er/tool; chmod +x deep/er/tool; ln -s deep/er/tool link; touch empty"
    site.reeve("submit", "--id=files", "--wait", "--sandbox", "--stdout=log", "--", "sh", "-c", script)
    assert "would lose the logs, files and checkpoints" in site.try_reeve("nodes", "remove", "n1").stderr
    for old, new in [("n1", "n2"), ("n2", "n3")]:
        site.add(new)
        site.reeve("nodes", "remove", old)
        site.destroy(old)
    files = site.fetch("files")
    assert {name: path.read_text() for name, path in files.items()} == {
        "log": "logged\n",
        "tool": "tool\n",
        "link": "tool\n",
        "empty": "",
    }
    assert files["link"].is_symlink() and os.access(files["tool"], os.X_OK)
    assert site.reeve("logs", "files") == "logged\n"
    site.reeve("retry", "train")
    site.reeve("wait", "train")
    assert site.reeve("logs", "train") == "100\n"


def test_a_machine_that_shuts_down_hands_over_its_sandboxes(site):
    site.add("n1")
    site.add("spot", options=["--shutdown-grace=10m"])
    site.run_job("made", "spot")
    site.agents["spot"].terminate()
    site.agents["spot"].wait(PATIENCE_SECONDS)
    site.destroy("spot")
    site.check_ledger()
    assert site.fetch("made")["scratch"].read_text() == site.ledger["made"]["scratch"]
