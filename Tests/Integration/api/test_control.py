"""Requeues and signals real tasks, with the commands of Reeve and of Slurm."""

import re
import signal
import subprocess
from pathlib import Path

import pytest
from support import PATIENCE_SECONDS, Cluster, free_address, wait_for

pytestmark = pytest.mark.api
UP_OPTIONS = ["--nodes", "2", "--racks", "2"]
# Logs its start and its signals under a name. It starts no child that a signal could kill.
LISTENER = """for name in USR1 USR2 HUP; do trap "echo $1 $name >>$2" $name; done
trap "echo $1 TERM >>$2; exit 143" TERM
echo $1 $$ >>$2
while :; do read -t 0.1 <>never; done
"""


@pytest.fixture(scope="module")
def cluster(api_cluster):
    api_cluster.reeve("slurm", "install", "bin")
    api_cluster.output("mkfifo", "never")
    (api_cluster.directory / "listen").write_text(LISTENER)
    return api_cluster


def sbatch(cluster, script, *options):
    return cluster.output("bin/sbatch", "--parsable", *options, input=f"#!/bin/bash\n{script}\n").strip()


def lines(cluster, name, count):
    file = cluster.directory / name
    wait_for(f"{count} lines", lambda: file.exists() and file.read_text().count("\n") >= count)
    return file.read_text().splitlines()


def await_start(cluster, job):
    """A task can write before the master knows of its start. Until then, signals skip it."""
    wait_for("the start", lambda: cluster.json("ps", job)[0]["phase"] == "running")


def are_stopped(starts):
    return {"(stopped)" in Path(f"/proc/{line.split()[1]}/status").read_text() for line in starts}


def test_a_script_requeues_itself_and_keeps_its_output(cluster):
    script = """trap stopped=1 TERM; echo start $SLURM_RESTART_COUNT
    [ $SLURM_RESTART_COUNT ] || { scontrol requeue $SLURM_JOB_ID; echo answer $?; until [ $stopped ]; do :; done; }"""
    job = sbatch(cluster, script, "--output=again", "--wait")
    cluster.output("bin/scontrol", "requeue", job)
    output = lines(cluster, "again", 5)
    assert re.search(rf"JOB {job} ON node-\d CANCELLED AT \S+ DUE TO JOB REQUEUE", output.pop(2))
    assert output == ["start", "answer 0", "start 1", "start 2"]
    job = sbatch(cluster, ":", "--no-requeue", "--wait")
    assert "presently disabled" in cluster.run("bin/scontrol", "requeue", job).stderr


@pytest.mark.parametrize("nodes", [1, 2])
def test_a_drain_fails_a_script_with_no_requeue_even_if_it_exits_with_0(cluster, nodes):
    log = f"booked{nodes}"
    job = sbatch(cluster, f"trap 'exit 0' TERM; echo $REEVE_NODE >>{log}; sleep 600 & wait", "--no-requeue", f"-N{nodes}")
    [node] = lines(cluster, log, 1)
    cluster.reeve("nodes", "drain", node, "--deadline", "1s")
    try:
        wait_for("the end", lambda: cluster.output("bin/sacct", "-nXj", job, "-oState").strip() == "PREEMPTED")
    finally:
        cluster.reeve("nodes", "resume", node)
    assert lines(cluster, log, 1) == [node]


WAITING_CLIENTS = {
    "run": ["reeve", "run", "--", "sh", "-c"],
    "submit": ["reeve", "submit", "--wait", "--", "sh", "-c"],
    "sbatch": ["bin/sbatch", "--wait", "--wrap"],
}


@pytest.mark.parametrize("client", WAITING_CLIENTS)
def test_a_waiting_client_reports_a_repeat(cluster, client):
    script = f"[ -e ran-{client} ] || {{ touch ran-{client}; {cluster.program} requeue $REEVE_JOB_ID; sleep 600; }}"
    program, *words = WAITING_CLIENTS[client]
    ended = cluster.run(cluster.program if program == "reeve" else program, *words, script)
    assert ended.returncode == 0 and re.search("1 task ran again|took 2 attempts", ended.stderr), ended


@pytest.mark.parametrize("nodes", [1, 2])
def test_each_target_gets_its_signal_once(cluster, nodes):
    log = f"targets{nodes}"
    job = sbatch(cluster, f"srun bash listen rank {log} & bash listen child {log} & . ./listen shell {log}", f"-N{nodes}")
    ranks, seen = ["rank"] * nodes, len(lines(cluster, log, nodes + 2))
    await_start(cluster, job)
    everyone = ["child", *ranks, "shell"]
    for options, name, receivers in (
        (["-sUSR1"], "USR1", ranks), (["-bsUSR2"], "USR2", ["shell"]), (["-fs1"], "HUP", everyone), ([], "TERM", everyone),
    ):
        cluster.output("bin/scancel", *options, job)
        assert sorted(lines(cluster, log, seen + len(receivers))[seen:]) == [f"{each} {name}" for each in receivers]
        seen += len(receivers)


def test_the_only_rank_gets_a_signal_without_its_variables(cluster):
    job = sbatch(cluster, "srun env -i bash listen rank bare; :")
    lines(cluster, "bare", 1)
    await_start(cluster, job)
    cluster.output("bin/scancel", "-sUSR1", job)
    assert lines(cluster, "bare", 2)[1:] == ["rank USR1"]
    cluster.output("bin/scancel", job)


def test_srun_names_a_rank_that_has_crashed(cluster):
    sbatch(cluster, "srun sh -c '[ $SLURM_PROCID = 0 ] || kill -KILL $$' 2>crash", "-N2")
    line = lines(cluster, "crash", 1)[0]
    assert line.startswith("srun: error: rank 1 on ") and line.endswith("died of signal 9")


def test_a_paused_gang_gets_its_grace_period(cluster):
    job = sbatch(cluster, "srun bash listen rank gang", "-N2")
    starts = lines(cluster, "gang", 2)
    await_start(cluster, job)
    for name in "STOP", "CONT", "STOP":
        cluster.output("bin/scancel", f"--signal={name}", job)
        wait_for(name, lambda: are_stopped(starts) == {name == "STOP"})
    cluster.output("bin/scancel", job)
    assert lines(cluster, "gang", 4)[2:] == ["rank TERM"] * 2


@pytest.mark.parametrize(
    ("name", "header", "command"),
    [
        ("substitution", "", "exec > >(cat | tee $LOG); $PROGRAM"),
        ("pipe", "", "$PROGRAM | tee $LOG"),
        ("step", "#SBATCH --nodes=2", "srun -N1 -n1 $PROGRAM | tee $LOG"),
    ],
)
def test_a_filter_passes_on_the_lines_after_a_stop(cluster, name, header, command):
    (cluster.directory / "saver").write_text("trap 'sleep 0.3; echo saved; exit 143' TERM; echo started; while :; do sleep 0.1; done")
    # The idle pipeline has no handler, so it must end long before the grace period.
    script = f"#!/bin/bash\n{header}\nLOG={name}.log PROGRAM='sh saver'\nsleep 999 | sleep 999 &\n{command}\n"
    (cluster.directory / "filtered.sh").write_text(script)
    cluster.reeve("submit", f"--id={name}", "--grace=1h", f"--directory={cluster.directory}", "filtered.sh")
    lines(cluster, f"{name}.log", 1)
    cluster.reeve("cancel", name)
    cluster.try_reeve("wait", name)
    assert lines(cluster, f"{name}.log", 1) == ["started", "saved"]


def test_a_paused_task_ends_at_its_time_limit(cluster):
    cluster.reeve("submit", "--id=paused", "--time=8s", f"--directory={cluster.directory}", "--", "bash", "listen", "task", "paused")
    starts = lines(cluster, "paused", 1)
    await_start(cluster, "paused")
    cluster.reeve("signal", "STOP", "paused", "--to=all")
    wait_for("the pause", lambda: are_stopped(starts) == {True})
    cluster.try_reeve("wait", "paused")
    assert cluster.json("show", "paused/listen")["reason"] == "timed-out"
    assert lines(cluster, "paused", 2)[1:] == ["task TERM"]


def test_scontrol_changes_the_number_of_parallel_tasks(cluster):
    job = sbatch(cluster, "sleep 600", "--array=1-6%1", "--mem=10M", "--hold")
    cluster.reeve("resize", job, "--cpus=0.1")

    def throttle(count):
        cluster.output("bin/scontrol", "update", f"JobId={job}", f"ArrayTaskThrottle={count}")

    def await_tasks(running, limited):
        def is_reached():
            reasons = cluster.output("bin/squeue", "-hrj", job, "-o%t %r")
            return [reasons.count("R "), reasons.count("JobArrayTaskLimit")] == [running, limited]

        wait_for(f"{running} running and {limited} limited tasks", is_reached)

    cluster.output("bin/scontrol", "release", job)
    await_tasks(1, 5)
    throttle(3)
    await_tasks(3, 3)
    throttle(1)
    cluster.output("bin/scancel", f"{job}_1", f"{job}_2")
    await_tasks(1, 3)
    assert "ArrayTaskThrottle=1" in cluster.output("bin/scontrol", "show", "job", job)
    throttle(0)
    await_tasks(4, 0)
    throttle(4)
    cluster.output("bin/scontrol", "requeue", f"{job}_1")
    await_tasks(4, 1)
    cluster.output("bin/scancel", job)


@pytest.mark.parametrize("verb", ["suspend", "resume"])
def test_scontrol_suspends_no_job(cluster, verb):
    ended = cluster.run("bin/scontrol", verb, "1")
    assert ended.returncode == 1 and "doesn't suspend jobs" in ended.stderr


def test_two_signals_at_once_cancel_the_job_of_run(cluster):
    command = ["reeve", "run", "-n", "--id=signalled", "--", "sh", "-c", "echo begun; exec sleep 600"]
    client = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, **cluster.defaults)
    assert client.stdout.readline() == "begun\n"
    # The kernel could merge two equal signals.
    for number in signal.SIGINT, signal.SIGTERM:
        client.send_signal(number)
    assert "may still run" not in client.communicate(timeout=PATIENCE_SECONDS)[1]
    assert cluster.json("ps", "signalled")[0]["state"] == "cancelled"


def test_down_with_stop_tasks_ends_idle_supervisors():
    cluster = Cluster()
    data = cluster.directory / "data"
    cluster.up("--data", data, "--address", free_address(), "--nodes=2")
    assert len(list(data.glob("agent/*/spawn.sock"))) == 2
    cluster.reeve("down", "--stop-tasks", "--data", data)
    assert not list(data.glob("agent/*/spawn.sock"))
    cluster.close()
