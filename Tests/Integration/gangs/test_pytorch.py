"""The manual's training with the unmodified PyTorch, on separate hosts without a shared directory or a name server."""

import os
import re
import shutil
from pathlib import Path

import pytest

from network.deployment import Deployment
from network.hosts import Host, numbers
from support import BASE, REPOSITORY, TOOLS, output_of, processes, wait_for

TORCHRUN = TOOLS / "pytorch/bin/torchrun"
pytestmark = [pytest.mark.mpi, pytest.mark.isolated, pytest.mark.needs("nft", TORCHRUN)]

RANKS_PER_NODE, EPOCHS = 2, 100


def steps(output):
    """The weights after each step, by epoch and rank."""
    return {(int(epoch), int(rank)): weights for rank, epoch, weights in re.findall(r"(\d+) (\d+) (\[.*)", output)}


@pytest.fixture(scope="module")
def deployment():
    return Deployment("--node-timeout=10s")


@pytest.fixture(scope="module")
def project(deployment):
    folder = deployment.user.directory / "project"
    folder.mkdir()
    [script] = re.findall("```python\n(.*?)```", (REPOSITORY / "Sources/Manual/guides/mpi.md").read_text(), re.DOTALL)
    (folder / "train.py").write_text(script)
    shutil.copy(Path(__file__).with_name("observe_training.py"), folder)
    return folder


@pytest.fixture(scope="module")
def uninterrupted(project, tmp_path_factory):
    """The steps of a run on one machine, without Reeve."""
    variables = os.environ | {"REEVE_CHECKPOINT": tmp_path_factory.mktemp("state")}
    options = [f"--nproc-per-node={2 * RANKS_PER_NODE}", "--master-addr=127.0.0.1", "--master-port=29400"]
    found = steps(output_of(TORCHRUN, *options, "observe_training.py", project, cwd=project, env=variables))
    assert len(found) == EPOCHS * 2 * RANKS_PER_NODE
    return found


@pytest.mark.parametrize("lost_rank", [0, 1])
def test_a_training_continues_from_its_checkpoint_after_the_loss_of_a_node(deployment, project, uninterrupted, lost_rank):
    deployment.add_nodes([Host(f"node-{next(numbers)}") for _ in range(3 - len(deployment.nodes))], cpus=RANKS_PER_NODE)
    user, job = deployment.user, f"train-{lost_rank}"
    options = ["--nodes=2", "--same-rack", f"--cpus={RANKS_PER_NODE}", "--time=10m", "--per-node=1"]
    options += ["--checkpoint=state", f"--upload={project.name}", f"--env=PATH={TORCHRUN.parent}:{os.environ['PATH']}"]
    command = ["torchrun", f"--nproc-per-node={RANKS_PER_NODE}", "observe_training.py", BASE / job]
    user.reeve("submit", f"--id={job}", *options, "--", *command)

    def log():
        return user.try_reeve("logs", job, "--stderr").stdout

    def hosts():
        names = [member["node"] for member in user.json("show", f"{job}/torchrun")["members"]]
        return [next(node for node in deployment.nodes if node.name == name) for name in names]

    wait_for(log, lambda: "hanging" in log())
    lost = hosts()[lost_rank]
    (BASE / job).touch()
    lost.power_off()
    deployment.nodes.remove(lost)
    assert user.try_reeve("wait", job).returncode == 0, log()

    assert set(hosts()) == set(deployment.nodes)
    resumed = steps(user.reeve("logs", job, "--stdout"))
    first_epoch, _ = min(resumed)
    assert first_epoch > 0
    # The final weights alone would prove little, because the model converges from any start.
    assert resumed == {step: weights for step, weights in uninterrupted.items() if step[0] >= first_epoch}
    wait_for("the end of all processes", lambda: not processes("REEVE_SANDBOX="))
