"""srun and salloc outside of a job, and Slurm's commands inside of one."""

import os
import signal
import subprocess

import pytest
from support import PATIENCE_SECONDS, output_of, run, wait_for
from terminal import Terminal

pytestmark = pytest.mark.api
UP_OPTIONS = ["--nodes", "2", "--racks", "2", "--masters", "2"]


@pytest.fixture(scope="module", autouse=True)
def commands(api_cluster):
    os.environ["LINKS"] = str(api_cluster.directory / "links")
    api_cluster.reeve("slurm", "install", os.environ["LINKS"])
    os.environ["PATH"] = f"{os.environ['LINKS']}:{os.environ['PATH']}"


def start(script, *options):
    """Returns srun and its job. The script prints the job's ID when it is ready."""
    client = subprocess.Popen(["srun", *options, "sh", "-c", script], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    return client, client.stdout.readline().strip()


def state(job):
    return output_of("squeue", "-h", "-t", "all", "-o", "%T", "-j", job).strip()


SCRIPTS = {
    "streams": ("seq 99999 | srun -N2 -n3 -l sh -c 'wc -l; exit $SLURM_PROCID' >o; echo $?; sort o", "2 0: 99999 1: 99999 2: 99999"),
    "literal words": ("srun echo '%{job}' --jobid", "%{job} --jobid"),
    "shell": ("echo 'srun -N1 -r1 printenv SLURM_NNODES; exit 3' | SHELL=/bin/sh salloc -N2; echo $?", "1 3"),
    "forecast": ("srun --test-only -J trial echo ran 2>&1 | head -1 | cut -d' ' -f-5; squeue -h -t all -n trial", "srun: Job 0 to start"),
    "partition": ("srun -N2 -p a,b printenv SLURM_JOB_PARTITION", "a a"),
    "no exports": ("srun -N2 -J bare --export=NONE squeue -h --me -n bare -o %j", "bare bare"),
    "login shell": ("srun -N2 -J login bash -lc 'env squeue -h -n login -o %j'", "login login"),
    "no variables": (
        "salloc -N2 -J empty sh -c 'env -i $LINKS/srun printenv SLURM_JOB_NAME; env -i $(which squeue) -h -n empty -o %D; true'",
        "empty empty 2",
    ),
}


@pytest.mark.parametrize("name", SCRIPTS)
def test_a_call_has_the_output_that_it_has_in_slurm(name):
    script, expected = SCRIPTS[name]
    ended = run("bash", "-c", script)
    assert ended.stdout.split() == expected.split(), ended


def test_a_job_gets_signals_and_steps_and_ends_with_its_client():
    client, job = start("trap 'echo caught' USR1 INT; echo $SLURM_JOB_ID; while :; do sleep 0.1; done")
    for number in signal.SIGUSR1, signal.SIGINT:
        client.send_signal(number)
        assert client.stdout.readline() == "caught\n"
    for caller in [], ["salloc"]:
        assert output_of(*caller, "srun", "--overlap", f"--jobid={job}", "printenv", "SLURM_JOB_ID").strip() == job
    client.kill()
    wait_for("the end of the job", lambda: state(job) == "CANCELLED")
    assert "Unable to confirm allocation" in run("srun", f"--jobid={job}", "true").stderr


@pytest.mark.parametrize("command", ["srun -n2 --pty sh", "salloc -N2 srun -N1 -r1 --pty sh"])
def test_the_first_process_gets_the_terminal(command):
    terminal = Terminal(*command.split())
    terminal.expect("[$#] ")
    assert terminal.ask("stty size </dev/tty") == "24 80"
    terminal.resize(30, 100)
    wait_for("the new size", lambda: terminal.ask("stty size") == "30 100")
    terminal.type("exit 3\n")
    assert terminal.finish() == 3


@pytest.mark.long
def test_srun_and_the_commands_in_its_job_survive_the_loss_of_the_masters(api_cluster):
    client, _ = start("echo $SLURM_JOB_ID; read line; echo $line; squeue -h -j $SLURM_JOB_ID -o %T")
    for master in api_cluster.masters():
        os.kill(master, signal.SIGKILL)
    assert client.communicate("again\n", PATIENCE_SECONDS)[0] == "again\nRUNNING\n" and client.returncode == 0
