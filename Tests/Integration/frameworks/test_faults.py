"""Under each fault, an adapter gives the right result or an exception with the cause. No worker is left."""

import contextlib
import json
import re
import signal
import subprocess
import tempfile
from pathlib import Path

import pytest

import support
from frameworks.racks import PROGRAMS

ADAPTERS = sorted(path.stem.removeprefix("with_") for path in PROGRAMS.glob("with_*.py"))
UP_OPTIONS = ["--node-timeout", "20s"]
# Each value of `driver` has its own process and cluster.
pytestmark = [pytest.mark.frameworks, pytest.mark.parametrize("driver", ADAPTERS), pytest.mark.seconds_max(1200)]


class Program:
    """A running programs/rounds.py."""

    def __init__(self, racks, adapter, **settings):
        self.racks, self.adapter = racks, adapter
        command = ["python3", PROGRAMS / "rounds.py", adapter, json.dumps(settings)]
        with open(racks.directory / f"{adapter}.log", "w") as log:
            files = {"stdin": subprocess.PIPE, "stdout": log, "stderr": log, "bufsize": 0}
            self.process = subprocess.Popen(command, process_group=0, **files, **racks.defaults)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()

    def output(self):
        return self.racks.log(self.adapter)

    def read(self, pattern):
        def find():
            assert self.process.poll() is None, self.output()
            return next(self.round.glob(pattern), None)

        return json.loads(support.wait_for(lambda: f"{pattern}\n{self.output()}", find, seconds=300).read_text())

    def submit(self):
        self.round = Path(tempfile.mkdtemp(dir=self.racks.directory))
        with contextlib.suppress(BrokenPipeError):
            self.process.stdin.write(f"{self.round}\n".encode())

    def begin_round(self):
        """Returns the task and the node of a worker that is in the middle of a call."""
        self.submit()
        return self.read("worker-*")

    def finish_round(self):
        (self.round / "continue").touch()
        assert self.read("result") == [0, 1, 4, 9, 16, 25]

    def exit_code(self):
        self.process.stdin.close()
        support.wait_for(self.output, lambda: self.process.poll() is not None)
        self.racks.wait_until_idle()
        return self.process.returncode


def test_results_are_right_after_a_new_leader_a_killed_worker_a_drain_and_a_lost_node(racks, driver):
    # One program meets all faults, because some systems take long to start. It loses more workers than it has.
    with Program(racks, driver, id="faults") as program:
        program.begin_round()
        racks.replace_leader()
        program.finish_round()

        task, _ = program.begin_round()
        racks.kill_task(task)
        program.finish_round()

        # Without a deadline, only the adapter can end the worker.
        _, node = program.begin_round()
        with racks.drained_node(node):
            program.finish_round()
            support.wait_for("an empty node", lambda: not racks.task_processes(f"REEVE_NODE={node}"))

        _, node = program.begin_round()
        with racks.lost_node(node):
            program.finish_round()
        assert program.exit_code() == 0, program.output()
    assert racks.json("show", "faults")["state"] == "completed"


def test_workers_outlast_calls_that_hold_the_global_lock(racks, driver):
    racks.output("python3", PROGRAMS / "global_lock.py", driver, "16", timeout=600)
    racks.wait_until_idle()


@pytest.mark.parametrize("name", ["SIGINT", "SIGKILL"])
def test_workers_end_with_their_program(racks, driver, name):
    with Program(racks, driver) as program:
        program.begin_round()
        # A terminal sends Ctrl-C to the whole process group.
        support.send_signal(-program.process.pid if name == "SIGINT" else program.process.pid, signal.Signals[name])
        assert program.exit_code() != 0


def test_workers_end_if_their_program_is_suspended(racks, driver):
    with Program(racks, driver, failover="1s") as program:
        program.begin_round()
        program.process.send_signal(signal.SIGSTOP)
        racks.wait_until_idle()


@pytest.mark.parametrize(
    "settings, cause",
    [
        pytest.param({"cpus": 64}, "cpus: .*64", id="too-large"),
        pytest.param({"env": {"A=B": "c"}}, "env.*A=B", id="rejected"),
        pytest.param({"python": "bare/bin/python3"}, r'lacks the package "\w+"', id="missing-package"),
        pytest.param({"python": "pypy3"}, r"is pypy 3\.\d+, but .* cpython 3", id="other-python", marks=pytest.mark.needs("pypy3")),
    ],
)
def test_an_exception_says_why_workers_cannot_start(racks, driver, settings, cause):
    racks.output("python3", "-m", "venv", "--without-pip", "bare")
    with Program(racks, driver, **settings) as program:
        program.submit()
        assert program.exit_code() == 1, program.output()
        assert re.search(f"(?s)Traceback.*{cause}", program.output()), program.output()
