"""Unmodified MPI programs under the step server, on hosts in network namespaces and without a cluster."""

import os
import re
import shutil
from pathlib import Path

import pytest
from steps.members import Members
from support import TOOLS, output_of, run

MPICH = TOOLS / "mpich/bin"
NEEDS = ["mpicc.openmpi", MPICH / "mpiexec", "/usr/lib/python3/dist-packages/mpi4py"]
pytestmark = [pytest.mark.mpi, pytest.mark.isolated, pytest.mark.needs(*NEEDS)]

HOSTS = [(f"h{index}", f"10.9.0.{index}") for index in (1, 2, 3)]
SLURM = {"SLURM_JOB_ID": "7", "SLURM_JOBID": "7", "SLURM_NTASKS": "4", "SLURM_NNODES": "3", "SLURM_TASKS_PER_NODE": "2,1(x2)"}
SLURM |= {"SLURM_NODEID": "0", "SLURM_JOB_NUM_NODES": "3"}


@pytest.fixture(scope="module", autouse=True)
def hosts():
    """Three hosts without DNS. All have the same address on docker0."""
    script = "mount -t tmpfs tmpfs /dev/shm; ip netns add switch; ip -n switch link add lan up type bridge"
    for name, address in HOSTS:
        script += f"""
            ip netns add {name}; touch /run/{name}; unshare --uts=/run/{name} hostname {name}
            ip -n switch link add {name} up master lan type veth peer name eth0 netns {name}
            ip -n {name} link add docker0 up type bridge; ip -n {name} address add 172.17.0.1/16 dev docker0
            ip -n {name} address add {address}/24 dev eth0; ip -n {name} link set eth0 up; ip -n {name} link set lo up"""
    output_of("sh", "-ec", script)
    os.environ.update(OMPI_ALLOW_RUN_AS_ROOT="1", OMPI_ALLOW_RUN_AS_ROOT_CONFIRM="1", OMPI_MCA_hwloc_base_binding_policy="none")


@pytest.fixture(scope="module", params=["openmpi", "mpich"])
def library(request):
    """The variables of a task that uses this library. SUM is the program."""
    variables = {"SUM": str(Path(request.param).absolute()), "MPICH_CC": "cc"}
    if request.param == "mpich":
        variables.update(PATH=f"{MPICH}:{os.environ['PATH']}", LD_RUN_PATH=MPICH.with_name("lib"))
    output_of("mpicc", Path(__file__).with_name("sum.c"), "-o", variables["SUM"], env=os.environ | variables)
    return variables


def check_sum(lines, size):
    assert re.findall(r"sum \d+ of \d+", "\n".join(lines)) == size * [f"sum {sum(range(size))} of {size}"], lines


@pytest.mark.parametrize("nodes", [HOSTS[:2], HOSTS[:1], 2 * [(None, "127.0.0.1")]], ids=["two", "one", "same-host"])
@pytest.mark.parametrize("is_direct", [True, False], ids=["ranks", "mpirun"])
def test_ranks_find_each_other(library, nodes, is_direct):
    command = [library["SUM"]] if is_direct else ["mpirun", library["SUM"]]
    check_sum(Members(*command, hosts=nodes, per_node=is_direct and 2, **library).finish(), 2 * len(nodes))


@pytest.mark.parametrize(
    "launcher, size",
    [("srun", 4), ("srun -m cyclic --mpi=pmix", 4), ("mpirun", 4), ("srun -n1 -r1", 1), ("srun -n1 mpirun", 4), ("", 1)],
)
def test_a_script_for_slurm_starts_its_ranks(library, launcher, size):
    check_sum(Members("sh", "-c", f"{launcher} $SUM", hosts=HOSTS, **library, **SLURM).finish(), size)


@pytest.mark.parametrize(
    "launcher, size",
    [("srun", 2), ("srun -n1", 1), ("mpirun", 2), ("srun -n1 mpirun", 1), ("srun -n1 --preserve-env mpirun -n 2", 2)],
)
def test_a_script_on_one_node_needs_no_server(library, launcher, size, tmp_path):
    (tmp_path / "srun").symlink_to(shutil.which("reeve-step"))
    job = SLURM | {"SLURM_NTASKS": "2", "SLURM_NNODES": "1", "SLURM_TASKS_PER_NODE": "2", "SLURM_JOB_CPUS_PER_NODE": "2"}
    job |= {"SLURM_JOB_NUM_NODES": "1"} | dict.fromkeys(["SLURM_JOB_NODELIST", "SLURM_NODELIST", "SLURMD_NODENAME"], os.uname().nodename)
    check_sum([output_of("sh", "-c", f"PATH={tmp_path}:$PATH; {launcher} $SUM", env=os.environ | library | job)], size)


@pytest.mark.parametrize("per_node", [1, None], ids=["ranks", "mpirun"])
def test_mpi4py_works(per_node):
    code = r"from mpi4py.MPI import COMM_WORLD as w; print(f'sum {w.allreduce(w.rank)} of {w.size}\n', end='')"
    command = ([] if per_node else ["mpirun"]) + ["/usr/bin/python3", "-c", code]
    check_sum(Members(*command, hosts=HOSTS, per_node=per_node, REEVE_CPUS="1").finish(), 3)


@pytest.mark.parametrize("words, is_in_path", [("./show", True), ("-n 1 ./show : -n 1 ./show", True), ("./show", False)])
def test_mpirun_uses_the_sandbox_and_gpus_of_each_node(library, words, is_in_path):
    script = f"A=a mpirun {words}"
    if not is_in_path:
        script = f"PATH={library.get('PATH', '/usr/bin')}:$PATH; {script}"
        library = library | {"PATH": str(Path(shutil.which("reeve-step")).parent)}
    gang = Members("/bin/bash", "-c", script, hosts=HOSTS[:2], ranks=[], REEVE_CPUS="1", **library)
    for rank in 0, 1:
        gang.path(rank, "work/show").write_text(f"#!/bin/sh\necho {rank} $A $CUDA_VISIBLE_DEVICES $(pwd -P)")
        gang.path(rank, "work/show").chmod(0o755)
        gang.start(rank)
    assert gang.finish() == [f"0 a 0,1 {gang.path(0, 'work')}", f"1 a 2,3 {gang.path(1, 'work')}"]


def test_mpirun_tells_the_members_of_one_machine_apart(library):
    gang = Members("mpirun", "printenv", "REEVE_NODE_RANK", hosts=3 * [(None, "127.0.0.1")], **library)
    assert gang.finish() == list("001122")


@pytest.mark.parametrize("shell", ["/bin/tcsh", "/usr/sbin/nologin"])
def test_mpirun_works_with_any_login_shell(library, shell, tmp_path):
    (tmp_path / "passwd").write_text(f"root:x:0:0::/root:{shell}\n")
    script = f"mount --bind {tmp_path}/passwd /etc/passwd && mpirun $SUM"
    gang = Members("unshare", "--mount", "sh", "-c", script, hosts=HOSTS, REEVE_CPUS="1", **library)
    check_sum(gang.finish(), 3)
    assert gang.errors == ""


@pytest.mark.parametrize("option, count", [("", 1), ("-wdir /proc/self/cwd", 0)])
def test_mpirun_with_a_full_path_gets_one_warning(library, option, count):
    gang = Members("sh", "-c", f"{shutil.which('mpirun', path=library.get('PATH'))} {option} true", hosts=HOSTS, **library)
    gang.finish()
    assert gang.errors.count("use `mpirun -wdir") == count


@pytest.mark.parametrize("action", ["abort", "leave", "kill"])
def test_a_failed_rank_ends_the_others(library, action):
    before = set(Path("/dev/shm").glob("vader*"))
    gang = Members("srun", "-n4", library["SUM"], action, hosts=HOSTS[:2], **library)
    # Another rank may notice the failure first.
    assert gang.wait() != 0 and "srun: error: rank " in gang.errors
    gang.finish(7 if action == "abort" else gang.wait())
    assert set(Path("/dev/shm").glob("vader*")) == before


def test_without_pmix_no_rank_runs_as_a_job_of_its_own(library, tmp_path):
    ended = run(shutil.copy(shutil.which("reeve-step"), tmp_path / "srun"), "-n2", library["SUM"])
    if library["SUM"].endswith("mpich"):
        check_sum([ended.stdout], 2)
    else:
        assert ended.returncode != 0 and "libpmix2" in ended.stderr, ended


def test_a_partition_is_a_loss_and_prevents_a_start():
    running = Members("sh", "-c", "echo ready; sleep 999", hosts=HOSTS[:2], per_node=1, REEVE_STEP_TIMEOUT="3")
    running.await_lines("ready", 2)
    output_of("ip", "-n", "switch", "link", "set", "h2", "nomaster")
    try:
        starting = Members("true", hosts=HOSTS[:2], REEVE_STEP_TIMEOUT="3")
        assert starting.wait(1) == running.wait(1) == 125
        running.finish(125)
    finally:
        output_of("ip", "-n", "switch", "link", "set", "h2", "master", "lan")
    starting.stop(0)
    assert running.failure(0).startswith("node-lost") and running.failure(1).startswith("node-lost")
    assert starting.failure(1).startswith("could-not-start cannot reach the first node of the task at 10.9.0.1")


def test_a_partition_between_later_members_is_a_loss():
    gang = Members("sh", "-c", "sleep 8; echo ready; sleep 999", hosts=HOSTS, REEVE_STEP_TIMEOUT="3")
    gang.await_lines("ready", 1)
    output_of("ip", "-n", "h2", "route", "add", "blackhole", "10.9.0.3")
    try:
        gang.finish(125)
    finally:
        output_of("ip", "-n", "h2", "route", "delete", "blackhole", "10.9.0.3")
    assert gang.failure(0).startswith("node-lost")
    assert "10.9.0.3" in str(gang.failure(1)) or "10.9.0.2" in str(gang.failure(2))
