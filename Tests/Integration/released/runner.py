"""Runs a page on a new cluster of today's programs, and collects its faults."""

import os
import re
import sys
from collections.abc import Sequence
from pathlib import Path

import support
from frameworks.racks import ADAPTER_TOOLS, FRAMEWORK_TOOLS

from released.amendments import AllowedBreak, read_expectations
from released.judge import Outcome, find_fault
from released.pages import Example, Page
from released.release import Release
from released.shell import Shell
from released.wheel import python_with_wheel

# Only a command that hangs takes this long.
COMMAND_SECONDS_MAX = 900
# After a fault, the test has failed. Later commands may wait for something that never comes.
SECONDS_AFTER_FAULT = 15
# The manual is written for these nodes. With this timeout, a slow machine loses none of them.
CLUSTER_OPTIONS = ["--nodes", "4", "--racks", "2", "--cpus", "2", "--memory", "4GiB", "--node-timeout", "1h"]
# The folder Examples, and the files from which its programs are built.
EXAMPLE_SOURCES = ["Examples", "proto", "Sources/Clients/libreeve", "Tests/Sanitizers/flags.mk"]


def run_page(
    release: Release, page: Page, exceptions: Sequence[AllowedBreak], wrappers: Path | None = None
) -> list[str]:
    """Returns a description of each fault. The commands of the page find the programs in `wrappers` first."""
    cluster = prepare_cluster(release, page)
    version = cluster.reeve("--version").strip()
    valid_exceptions = [exception for exception in exceptions if exception.holds_in(version)]
    steps = [Step(page, example, valid_exceptions) for example in page.examples]
    folders = [wrappers, find_python(release, page), os.environ["PATH"]]
    variables = cluster.environment | {"PATH": ":".join(str(folder) for folder in folders if folder)}
    shell = Shell([step.command for step in steps], cluster.directory, variables)

    faults: list[str] = []
    for index, step in enumerate(steps):
        outcome = shell.wait_for_outcome(index, SECONDS_AFTER_FAULT if faults else COMMAND_SECONDS_MAX)
        if not outcome:
            return [*faults, f"$ {step.command}\nthe command doesn't end\n{shell.read(index, 'stderr')}"]
        if fault := step.judge(outcome):
            faults.append(describe(step.example, fault, outcome))
    return faults


def prepare_cluster(release: Release, page: Page) -> support.Cluster:
    cluster = support.Cluster()
    work = cluster.directory / "work"
    work.mkdir()
    if page.name.startswith("Examples/"):
        release.extract(work, *EXAMPLE_SOURCES)
    if "no cluster" not in page.markers:
        options = ["--data", cluster.directory / "data", "--address", support.free_address()]
        cluster.environment.update(cluster.up(*options, *CLUSTER_OPTIONS))
    return cluster


def find_python(release: Release, page: Page) -> Path | None:
    """Returns the folder with the `python3` of a page. `None`: that of the system."""
    if "frameworks" in page.markers:
        return python_with_wheel(release, FRAMEWORK_TOOLS)
    if "Python package" in page.markers:
        return python_with_wheel(release, ADAPTER_TOOLS)
    return Path(sys.executable).parent if "code generators" in page.markers else None


class Step:
    """An example with its expectation and its exception."""

    def __init__(self, page: Page, example: Example, exceptions: Sequence[AllowedBreak]) -> None:
        for expectation in read_expectations():
            if expectation.names(page.name, example):
                example = expectation.apply(example)
        self.example = example
        self.exception = next((each for each in exceptions if each.names(page.name, example)), None)

    @property
    def command(self) -> str:
        if not self.exception or not self.exception.until:
            return self.example.command
        # The old condition runs once, and so shows whether the exception is needed.
        old_condition = re.findall(r"^until (.+?); do ", self.example.command)[0]
        return f"until {{ {self.exception.until}; }} >/dev/null; do sleep 0.1; done; {old_condition}"

    def judge(self, outcome: Outcome) -> str:
        fault = find_fault(self.example, outcome)
        if not self.exception:
            return fault
        if not fault:
            return "the example works as documented, so remove its entry from exceptions.toml"
        return find_fault(self.exception.apply(self.example), outcome)


def describe(example: Example, fault: str, outcome: Outcome) -> str:
    streams = {"page": example.shown, "stdout": outcome.stdout, "stderr": outcome.stderr}
    lines = [f"  {name:>6} | {line}" for name, content in streams.items() for line in content[-30:]]
    return "\n".join([f"$ {example.command}", fault, *lines])
