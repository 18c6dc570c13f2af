"""Unmodified MPI programs on separate hosts, without a shared directory or a name server."""

import shutil

import pytest

from gangs.libraries import COMPILERS, MPIRUN, SEARCH_PATH, YIELD, build
from network.deployment import Deployment
from network.hosts import Host, numbers, partition
from support import BASE, Cluster, processes, wait_for

pytestmark = [pytest.mark.mpi, pytest.mark.isolated, pytest.mark.needs("nft", *COMPILERS.values())]

OPTIONS = ["--nodes=2", "--cpus=2", f"--env={YIELD}"]
IMPATIENT = "--env=REEVE_STEP_TIMEOUT=5"
WHOLE, RESUMED = "ranks=4 first=0 total=60\n", "ranks=4 first=5 total=60\n"
SUM_IN_PYTHON = """from mpi4py.MPI import COMM_WORLD as world
total = sum(world.allreduce(world.rank) for _ in range(10))
if world.rank == 0:
    print(f"ranks={world.size} first=0 total={total}")
"""


@pytest.fixture(scope="module")
def deployment():
    return Deployment("--node-timeout=10s")


@pytest.fixture
def cluster(deployment):
    """Three living nodes. After each test, no process or key may be left."""
    if hosts := [Host(f"node-{next(numbers)}") for _ in range(3 - len(deployment.nodes))]:
        deployment.add_nodes(hosts, racks=2, cpus=2)
    yield deployment
    wait_for("the end of all processes", lambda: not processes("REEVE_SANDBOX="))
    wait_for("the removal of the keys", lambda: not any(list(node.directory.glob("data/agent/*/steps/*")) for node in deployment.nodes))


def launch(library, launcher):
    return [f"--env={SEARCH_PATH[library]}", "--", *MPIRUN[library]] if launcher == "mpirun" else ["--per-node=2", "--"]


def output(cluster, job):
    cluster.user.reeve("wait", job)
    return cluster.user.reeve("logs", "--stdout", job).replace("0: ", "")


def show(cluster, job):
    return cluster.user.json("show", cluster.user.reeve("ps", job, "-o", "name").strip())


def start_and_pause(cluster, library, launcher, *options):
    """Returns a job that has saved its checkpoint, and its hosts. It continues when BASE/JOB exists."""
    job = f"sum-{next(numbers)}"
    command = [*launch(library, launcher), build("sum", library), BASE / job]
    cluster.user.reeve("submit", f"--id={job}", "--checkpoint=state", *OPTIONS, *options, *command)
    wait_for("the checkpoint", lambda: "saved" in cluster.user.try_reeve("logs", job).stdout)
    hosts = {node.name: node for node in cluster.nodes}
    return job, [hosts[member["node"]] for member in show(cluster, job)["members"]]


@pytest.mark.parametrize("launcher", ["mpirun", "ranks", "srun", "sbatch-mpirun"])
@pytest.mark.parametrize("library", ["openmpi", "mpich", "mpi4py"])
def test_an_uploaded_program_adds_its_ranks(cluster, library, launcher):
    job = f"{library}-{launcher}"
    folder = cluster.user.directory / job
    folder.mkdir()
    if library == "mpi4py":
        (folder / "sum.py").write_text(SUM_IN_PYTHON)
        library, program = "openmpi", ["/usr/bin/python3", "sum.py"]
    else:
        shutil.copy(build("sum", library), folder / "sum")
        program = ["./sum"]
    if launcher in ("mpirun", "ranks"):
        words = [*OPTIONS, *launch(library, launcher), *program]
    else:
        line = " ".join((["srun"] if launcher == "srun" else MPIRUN[library]) + program)
        (folder / "job.sh").write_text(f"#!/bin/bash\n#SBATCH --nodes=2 --ntasks-per-node=2\n{YIELD} {line}\n")
        words = [f"--env={SEARCH_PATH[library]}", f"{job}/job.sh"]
    cluster.user.reeve("submit", f"--id={job}", f"--upload={job}", "--time=1m", *words)
    assert output(cluster, job) == WHOLE


@pytest.mark.own_process
def test_nodes_can_share_a_machine():
    local = Cluster()
    local.up("--nodes=2", "--cpus=2")
    for library in COMPILERS:
        for launcher in "mpirun", "ranks":
            assert local.reeve("run", "--time=1m", *OPTIONS, *launch(library, launcher), build("sum", library)).endswith(WHOLE)


def test_mpirun_outlasts_a_restart_of_the_server_and_its_agents(cluster):
    job, hosts = start_and_pause(cluster, "openmpi", "mpirun")
    [server] = cluster.servers
    for host in server, *hosts:
        host.stop()
    server.serve("server", f"--address={server.ip}:7070", *cluster.options)
    for host in hosts:
        host.serve("agent", *host.options)
    cluster.wait_for_nodes(cluster.nodes, "up")
    (BASE / job).touch()
    assert output(cluster, job) == "saved\n" + WHOLE


@pytest.mark.parametrize("library, launcher, rank", [("openmpi", "mpirun", 1), ("mpich", "ranks", 0)])
def test_the_task_continues_from_its_checkpoint_after_the_loss_of_a_node(cluster, library, launcher, rank):
    job, hosts = start_and_pause(cluster, library, launcher)
    hosts[rank].power_off()
    cluster.nodes.remove(hosts[rank])
    assert output(cluster, job) == RESUMED


@pytest.mark.parametrize("launcher", ["mpirun", "ranks"])
def test_a_partition_between_members_requeues_the_task(cluster, launcher):
    job, hosts = start_and_pause(cluster, "openmpi", launcher, IMPATIENT)
    # Otherwise the next attempt could start during the partition.
    cluster.user.reeve("hold", job)
    with partition(hosts[:1], hosts[1:]):
        wait_for("the end of the attempt", lambda: show(cluster, job)["state"] != "running")
    cluster.user.reeve("release", job)
    assert output(cluster, job) == RESUMED


@pytest.mark.parametrize("job, action", [("drop", "drop"), ("reject", "meta l4proto tcp reject with tcp reset")])
def test_members_behind_a_firewall_name_the_address(cluster, job, action):
    with partition(cluster.nodes, cluster.nodes, action=action):
        cluster.user.try_reeve("run", f"--id={job}", "--sandbox", *OPTIONS, IMPATIENT, "--", "true")
    task = show(cluster, job)
    assert task["reason"] == "could-not-start" and any(node.ip in task["message"] for node in cluster.nodes)
