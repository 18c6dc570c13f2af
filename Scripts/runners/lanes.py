"""A lane is one process that runs tests."""

import functools
from collections.abc import Callable
from dataclasses import dataclass, field

from build import TEST_PROGRAM, programs_directory
from results import read_junit, read_swift_events
from swift_tests import targets_with
from workspace import ROOT

LOGS = ROOT / ".build/test-logs"
# Tests that fail leave the logs of their clusters here.
ATTACHMENTS = ROOT / ".build/test-attachments"

NODE_PROGRAMS = ["reeve-spawn", "reeve-driver", "reeve-step", "reeve-pmix", "reeve-relay"]
CLUSTER_PROGRAMS = ["reeve", *NODE_PROGRAMS]
ALL_PROGRAMS = [*CLUSTER_PROGRAMS, "reeve-lab", "reeve-words"]
# The programs that the tests of a Swift target start.
STARTED_PROGRAMS = {
    "ReeveNodeTests": NODE_PROGRAMS,
    "ChaosTests": CLUSTER_PROGRAMS,
    "ClusterTests": ALL_PROGRAMS,
    "TidyTests": ALL_PROGRAMS,
}


@dataclass
class Lane:
    name: str
    """The suite, or the suite with a suffix after a hyphen."""
    command: list
    """The arguments of `env`."""
    needs: list = field(default_factory=list)
    """The programs and test targets that must be built first."""
    reader: Callable | None = None
    """The reader of the report. `None`: the command is one test."""
    stage: int | None = None
    """`None`: the lane runs beside all stages."""
    track: int | None = None

    @property
    def suite(self):
        return self.name.partition("-")[0]

    def wrapped(self, *prefix):
        """Returns the lane with variables or another command in front of its own."""
        self.command = [*prefix, "env", *self.command]
        return self


def report_path(name):
    return LOGS / f"{name}.report"


def swift_lane(name, pattern, skipped, is_optimised, width):
    """Runs `width` tests at a time. Without a width, cluster tests run one after the other."""
    # `swift test` would plan the build again, and lock it against a second call.
    command = [programs_directory(is_optimised) / TEST_PROGRAM, "--testing-library", "swift-testing"]
    command += ["--attachments-path", ATTACHMENTS, "--filter", pattern]
    command += ["--event-stream-version", "6.3", "--event-stream-output-path", report_path(name)]
    for each in skipped:
        command += ["--skip", each]
    variables = [f"SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH={width}"] if width else []
    # Otherwise each thrown error unwinds the stack. The allocator throws its reasons, which cost a fifth of the simulator's time.
    variables.append("SWT_SWIFT_ERROR_BACKTRACING_ENABLED=0")
    targets = targets_with(pattern, without=skipped)
    programs = [program for target in targets for program in STARTED_PROGRAMS.get(target, [])]
    return Lane(name, variables + command, targets + programs, functools.partial(read_swift_events, is_queued=(width or 1) > 1))


def pytest_lane(name, marker, options, needs):
    options = ["-m", marker, f"--junitxml={report_path(name)}", *options]
    return Lane(name, [".build/integration-tools/bin/pytest", "Tests/Integration", *options], needs, read_junit)


def shell_lane(name, script, needs=()):
    return Lane(name, ["bash", "-c", script], list(needs))


def can_start(lane, running, tracks_max):
    """Whether a lane may start beside the running ones. Ask for the waiting lanes in their order."""
    others = [other for other in running if (other.stage is None) == (lane.stage is None)]
    return len(others) < tracks_max and all(other.stage == lane.stage and other.track != lane.track for other in others)
