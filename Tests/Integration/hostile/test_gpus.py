"""Eve tries to open GPUs that she hasn't got."""

import os
import shlex
import signal

import pytest
from hostile import stand_in_gpus
from hostile.strangers import Site

import support

pytestmark = [pytest.mark.hostile, pytest.mark.isolated]

PROBE = stand_in_gpus.probe()


@pytest.fixture(scope="module")
def site():
    """Bob's job `holder` has the first of three GPUs, which is /dev/nvidia2."""
    stand_in_gpus.create(3)
    stand_in_gpus.arrange_on_bus(2, 0, 1)
    site = Site().open()
    site.bob.submit("--id=holder", "--cpus=0.1", "--gpus=1", "--", "sh", "-c", "touch held; sleep 999")
    support.wait_for("Bob's task", (site.bob.directory / "held").exists)
    return site


def probe(user, *words):
    return user.reeve(*words, "--", *PROBE).strip()


def test_tasks_and_guests_open_only_their_own_gpus(site):
    assert ",gpus," in site.reeve("nodes")
    with site.attack("gpus"):
        # Each task could get the control group of the one before.
        assert probe(site.eve, "run", "--gpus=2") == "nvidia0 nvidia1 nvidiactl 0,1"
        assert probe(site.eve, "run", "--env=CUDA_VISIBLE_DEVICES=0") == "nvidiactl 0"
        assert probe(site.eve, "run", "--gpus=0.5") == "nvidia0 nvidiactl 0"
        assert probe(site.bob, "exec", "holder") == "nvidia2 nvidiactl 0"


def test_steps_number_the_gpus_of_their_task_from_0(site):
    script = f"#!/bin/sh\n#SBATCH --gpus=2 --ntasks=2 --output=steps\nsrun --mpi=none --gpus-per-task=1 {shlex.join(PROBE)}\n"
    site.eve.submit("--wait", site.eve.write("steps.sh", script))
    lines = sorted((site.eve.directory / "steps").read_text().splitlines())
    assert lines == ["nvidia0 nvidia1 nvidiactl 0", "nvidia0 nvidia1 nvidiactl 1"]


@pytest.mark.long
def test_the_filter_outlasts_agent_and_supervisor(site):
    script = f"touch waits; until [ -e continue ]; do sleep 0.1; done; {PROBE[-1]}"
    job = site.eve.submit("--gpus=1", "--", "sh", "-c", script)
    support.wait_for("Eve's task", (site.eve.directory / "waits").exists)
    # The agent then restarts itself.
    os.kill(int((site.data / "agent/node-0/spawn.pid").read_text()), signal.SIGKILL)
    assert probe(site.eve, "run", "--gpus=1") == "nvidia1 nvidiactl 0"
    (site.eve.directory / "continue").touch()
    site.eve.reeve("wait", job)
    assert site.eve.reeve("logs", job) == "nvidia0 nvidiactl 0\n"


@pytest.mark.long
def test_each_member_of_a_gang_opens_the_gpu_of_its_node(site):
    other = Site().open("--nodes=3", "--racks=2", "--cpus=1")
    other.eve.reeve("run", "--nodes=3", "--per-node=1", "--gpus=1", "--", "sh", "-c", f"({PROBE[-1]}) >>members")
    assert sorted((other.eve.directory / "members").read_text().splitlines()) == [f"nvidia{n} nvidiactl 0" for n in range(3)]
    other.close()


@pytest.mark.long
@pytest.mark.parametrize("option", ["--no-gpu-isolation", "--limits=none"])
def test_without_isolation_tasks_get_the_numbers_of_the_node(site, option):
    other = Site().open("--nodes=1", "--resource=gpu=[2]", option)
    assert "gpus" not in other.reeve("nodes")
    assert probe(other.eve, "run", "--gpus=1") == "nvidia0 nvidia1 nvidia2 nvidiactl 2"
    other.close()
