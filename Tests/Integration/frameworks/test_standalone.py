"""Spark and Ray: GPUs, authentication, retirement, and the end of the head. test_faults.py has their faults."""

import signal
import tempfile
from pathlib import Path

import pytest

import support
from frameworks.racks import PROGRAMS

pytestmark = [pytest.mark.frameworks, pytest.mark.seconds_max(1200)]


@pytest.mark.parametrize("driver", ["ray", "spark"])
def test_a_private_cluster_uses_a_gpu_retires_its_worker_and_ends_with_its_program(racks, driver):
    # Clusters often have a long TMPDIR, which leaves little room for the names of sockets.
    temporary = Path(tempfile.gettempdir(), "scratch-of-a-user-and-a-job")
    temporary.mkdir()
    # One program makes all checks, because these systems take long to start.
    program = racks.start(driver, "python3", PROGRAMS / "standalone.py", driver, MARK=racks.directory, TMPDIR=temporary)
    support.wait_for(lambda: racks.log(driver), lambda: program.poll() is not None, seconds=900)
    assert program.returncode == -signal.SIGKILL, racks.log(driver)[-8000:]
    mark = f"MARK={racks.directory}"
    support.wait_for(lambda: [each.words for each in support.processes(mark)], lambda: not support.processes(mark))
    assert not list(Path(tempfile.gettempdir()).glob("reeve-*"))
    assert not list(temporary.glob("reeve-*"))
