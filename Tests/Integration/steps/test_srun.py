"""srun in a script on one node, where it has no step server."""

import os

import pytest
from support import PROGRAMS, checked_output, processes, run, wait_for

pytestmark = pytest.mark.steps


@pytest.fixture
def shell(tmp_path):
    (tmp_path / "srun").symlink_to(PROGRAMS / "reeve-step")
    job = {"PATH": f"{tmp_path}:{os.environ['PATH']}", "REEVE_SANDBOX": tmp_path, "SLURM_JOB_ID": "7"}
    yield lambda script: run("bash", "-c", script, cwd=tmp_path, env=os.environ | job)
    wait_for("the end of all ranks", lambda: not processes(f"REEVE_SANDBOX={tmp_path}"))


SCRIPTS = {
    "one rank": ("srun -n1 --mem 50 sh -c 'echo $SLURM_PROCID/$SLURM_NTASKS; exit 3'; echo $?", "0/1 3"),
    "highest code": ("SLURM_NTASKS=3 srun -l sh -c 'printf x; exit $SLURM_PROCID' >out; echo $?; sort out", "2 0: x 1: x 2: x"),
    "files": ("srun -n3 -o %j_%2t.out sh -c 'echo $SLURM_PROCID; echo e >&2'; sort 7_02.out", "2 e"),
    "ignored signal": ("trap '' USR1; for n in 1 2; do srun -n$n sh -c 'kill -USR1 $$'; echo $?; done", "138 138"),
    "per node": ("srun -n1 --ntasks-per-node=2 echo a; srun --ntasks-per-node=2 echo b", "a b b"),
    "export": ("export A=1 B=2; for e in ALL A; do srun --export=$e,C=3 sh -c 'echo $A$B$C'; done", "123 13"),
    "too large": ("for o in -n3 -c3 '-n3 -O' -n2; do SLURM_CPUS_ON_NODE=2 srun $o true; echo $?; done", "1 1 0 0"),
    "threads": ("for n in 2 3; do REEVE_STEP_THREADS=2 OMP_NUM_THREADS=$n srun -c4 printenv OMP_NUM_THREADS; done", "4 3"),
    "step IDs": ("srun printenv SLURM_STEP_ID; srun -n2 printenv SLURM_STEP_ID", "0 1 1"),
    "waiting": ("for i in 1 2 3; do SLURM_CPUS_ON_NODE=1 srun sh -c 'mkdir b && sleep .05 && rmdir b' 2>&1 & done; wait", ""),
    "input": ("seq 200000 | srun -n2 wc -l; echo a | srun -n2 -l -i1 cat; echo b | srun -i none cat", "200000 200000 1: a"),
    "unread input": ("seq 200000 | srun -n2 -K sh -c '[ $SLURM_PROCID = 0 ] || sleep 999; wc -l; exit 1'; echo $?", "200000 1"),
    "no room for input": ("seq 200000 | TMPDIR=/none srun -n2 sh -c 'sleep ${SLURM_PROCID}000; wc -l' >out; echo $?", "1"),
    "time": ("srun -t 0:01 sleep 999; echo $?; for t in 0 60 1:00:00 1-0 1-2:3:4; do srun -t $t true || echo $t; done", "143"),
    "whole lines": ("srun -n3 sh -c 'yes abcdefghijkl | head -n 100000' | uniq -c", "300000 abcdefghijkl"),
    "closed pipe": ("srun -n2 yes | head -n 1", "y"),
    "full disk": ("srun -n2 echo a >/dev/full; echo $?", "1"),
    "wait": ("srun -n2 -W1 sh -c 'sleep ${SLURM_PROCID}000'; echo $?", "1"),
    "daemon": ("srun -n2 setsid -f sh -c 'exec sleep 999 >/dev/null 2>&1'", ""),
    "filter": ("srun -n2 bash -c 'exec > >(sort); sleep 999 & echo last'", "last last"),
    "killed filter": ("srun -n2 bash -c 'exec > >(sleep 999; cat); seq 3' 2>said; echo $?; grep -c incomplete said", "1 1"),
    "heir of the input": ("srun -n2 bash -c '(sleep 1; echo alive) <&0 &' < <(echo)", ""),
    "signal": ("mkfifo f; srun -n2 sh -c 'echo; exec sleep 999' >f & exec <f; read; read; kill -USR1 $!; wait $!; echo $?", "138"),
    "killed": ("mkfifo f; srun -n2 sh -c 'setsid sleep 999 & echo; wait' >f & exec <f; read; read; kill -KILL $!", ""),
    "tuning": ("srun --cpu-bind=cores --hint=nomultithread true 2>&1", ""),
    "element": ("SLURM_ARRAY_JOB_ID=5 SLURM_ARRAY_TASK_ID=1 srun -o %A_%a_%j_%2J true; echo 5*", "5_1_7_07.0"),
    "counts": ("for o in -u -E; do SLURM_NNODES=3 srun $o printenv SLURM_NNODES; done; srun -n2 printenv SLURM_GTIDS", "1 3 0,1 0,1"),
    "missing program": ("for n in 1 2; do srun -n$n /missing 2>e; echo $?; grep -c '/missing: No such' e; done", "2 1 2 1"),
}


@pytest.mark.parametrize("name", SCRIPTS)
def test_a_script_has_the_output_that_it_has_in_slurm(shell, name):
    script, expected = SCRIPTS[name]
    assert checked_output(shell(script)).split() == expected.split()


@pytest.mark.parametrize(
    "words, message",
    [
        ("-n4", "missing command"),
        ("-n", "-n needs a value"),
        ("-N2 true", "--nodes=2: the job has only 1"),
        ("-n x true", "--ntasks=x is invalid; use a whole number"),
        ("-w other true", "--nodelist: other "),
        ("-m plane=2 true", "--distribution=plane=2 isn't supported"),
        ("--gpus-per-task=1 true", "the step needs 1 GPUs on a node, but the job has 0"),
        ("--container-image=x true", "--container-image=x isn't supported"),
        ("--mpi=cray true", "--mpi=cray isn't supported"),
        ("-t 1h true", "--time=1h is invalid"),
        ("-n1 true : -n1 false", '":" between commands'),
        ("-n2 cat <.", "cannot read the input: Is a directory"),
    ],
)
def test_a_wrong_call_is_refused(shell, words, message):
    ended = shell(f"srun {words}")
    assert ended.returncode == 1 and ended.stderr.startswith(f"srun: error: {message}"), ended


def test_only_an_explicit_request_needs_pmix(shell):
    ended = shell("mkdir alone; cp srun alone; alone/srun -n2 echo a; alone/srun -n2 --mpi=pmix echo b")
    assert (ended.returncode, ended.stdout) == (1, "a\na\n") and "libpmix2, or use mpirun" in ended.stderr
