"""Breaks the workflow of Examples/genomics in three ways. Each time, only the necessary tasks may run again."""

import collections
import re
import shutil
import signal

import pytest
from support import REPOSITORY, Cluster, processes, send_signal, wait_for

pytestmark = [pytest.mark.genomics, pytest.mark.isolated, pytest.mark.own_process]
pytestmark += [pytest.mark.needs("minimap2", "samtools", "bcftools")]

ALIGN = ["align.0", "align.1", "align.2"]
ALL = ["reference", "reads.0", "reads.1", "reads.2", *ALIGN, "call", "check"]


class Laboratory(Cluster):
    """A cluster with a copy of the example. The shell of each task notes its start, independently of Reeve."""

    def __init__(self):
        super().__init__()
        self.file = shutil.copytree(REPOSITORY / "Examples/genomics", self.directory / "project") / "workflow.yaml"
        (self.directory / "note-start").write_text(f"echo $REEVE_TASK_ID >>{self.directory}/starts\n")
        self.environment.update(self.up("--data", "data", "--nodes", "0"))
        self.add_node("first")

    def add_node(self, name):
        invitation = re.search(r"--join (\S+)", self.reeve("nodes", "invite")).group(1)
        options = ["--name", name, "--data", f"{self.directory}/{name}", "--cpus", "2", "--memory", "2GiB", "--allow-root"]
        self.start(name, "reeve", "agent", *options, "--same-disk=first,second", REEVE_JOIN=invitation)
        wait_for(f"{name} has joined", lambda: name in self.reeve("nodes", "-o", "name").split())

    def submit(self, *options):
        note = f"BASH_ENV={self.directory}/note-start"
        return self.try_reeve("submit", "-f", self.file, "--upload", "project", "--env", note, *options)

    def complete(self, *tasks):
        """Releases tasks of a held job, and waits for them."""
        for task in tasks:
            self.reeve("release", f"variants/{task}")
            wait_for(task, lambda: self.json("show", f"variants/{task}")["state"] == "completed")

    def check(self, repeated):
        self.reeve("wait", "variants", timeout=400)
        assert "found 75 of 75 variants, and 0 false ones" in self.reeve("logs", "variants/check")
        assert collections.Counter((self.directory / "starts").read_text().split()) == collections.Counter(ALL + repeated)


def test_after_a_typo_only_its_step_is_repeated():
    lab = Laboratory()
    text = lab.file.read_text()
    lab.file.write_text(text.replace("bcftools call", "bcftools cal"))
    assert "unrecognized command 'cal'" in lab.submit("--wait").stderr
    lab.file.write_text(text)
    resumed = lab.submit("--resume", "variants")
    assert "7 reused, 2 to run" in resumed.stdout, resumed
    lab.check(repeated=["call"])
    lab.reeve("get", "variants/call", "variants.vcf")
    assert "ada\tben\tcleo" in (lab.directory / "variants.vcf").read_text()


def test_after_too_little_memory_only_the_killed_tasks_are_repeated():
    lab = Laboratory()
    failed = lab.submit("--wait", "--param", "align-memory=8MiB", "--param", "bases=200000")
    assert "out of memory" in failed.stderr, failed
    lab.reeve("retry", "variants/align", "--memory", "512MiB")
    lab.check(repeated=ALIGN)


def test_after_the_death_of_a_node_only_its_needed_outputs_are_made_again():
    lab = Laboratory()
    assert lab.submit("--hold").returncode == 0
    lab.complete(*ALL[:6])
    lab.add_node("second")
    lab.reeve("nodes", "drain", "first")
    lab.complete("align.2")
    for process in processes(f"{lab.directory}/second"):
        send_signal(process.pid, signal.SIGKILL)
    lab.reeve("nodes", "remove", "second", "--discard-files")
    lab.reeve("nodes", "resume", "first")
    lab.reeve("release", "variants")
    lab.check(repeated=["align.2"])
    assert "cleo.bam\" was lost" in lab.reeve("show", "variants/align.2")
