"""Requeues, signals and suspends real tasks, with the commands of Reeve and of Slurm."""

import signal
import time
from pathlib import Path

import pytest
from support import processes, send_signal, wait_for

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
    """A task can write before the master knows of its start. Until then, signals and suspensions skip it."""
    wait_for("the start", lambda: cluster.json("ps", job)[0]["phase"] == "running")


def are_stopped(starts):
    return {"(stopped)" in Path(f"/proc/{line.split()[1]}/status").read_text() for line in starts}


def test_a_script_requeues_itself_and_keeps_its_output(cluster):
    script = """trap : TERM; echo start $SLURM_RESTART_COUNT
    [ $SLURM_RESTART_COUNT ] || { scontrol requeue $SLURM_JOB_ID; echo answer $?; }"""
    job = sbatch(cluster, script, "--output=again", "--wait")
    cluster.output("bin/scontrol", "requeue", job)
    assert lines(cluster, "again", 4) == ["start", "answer 0", "start 1", "start 2"]
    job = sbatch(cluster, ":", "--no-requeue", "--wait")
    assert "presently disabled" in cluster.run("bin/scontrol", "requeue", job).stderr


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


def test_srun_names_a_rank_that_has_crashed(cluster):
    sbatch(cluster, "srun sh -c '[ $SLURM_PROCID = 0 ] || kill -KILL $$' 2>crash", "-N2")
    line = lines(cluster, "crash", 1)[0]
    assert line.startswith("srun: error: rank 1 on ") and line.endswith("died of signal 9")


def test_a_suspended_gang_gets_its_grace_period(cluster):
    job = sbatch(cluster, "srun bash listen rank gang", "-N2")
    starts = lines(cluster, "gang", 2)
    await_start(cluster, job)
    for verb, state in ("suspend", "S"), ("resume", "R"), ("suspend", "S"):
        cluster.output("bin/scontrol", verb, job)
        wait_for(verb, lambda: are_stopped(starts) == {state == "S"})
        assert cluster.output("bin/squeue", "-ho%t", "-j", job).strip() == state
    assert cluster.run("bin/scancel", "-fsCONT", job).returncode == 1
    assert "because it is suspended" in cluster.run("reeve", "exec", job, "--", "true").stderr
    cluster.output("bin/scancel", "--state=S")
    assert lines(cluster, "gang", 4)[2:] == ["rank TERM"] * 2


@pytest.mark.long
def test_a_suspension_outlasts_all_roles_and_the_time_limit(cluster):
    options = ["--time=8s", "--warn=B:USR1@2s", "--checkpoint=state", f"--directory={cluster.directory}"]
    cluster.reeve("submit", "--id=paused", *options, "--", "bash", "listen", "task", "paused")
    starts, end = lines(cluster, "paused", 1), time.monotonic() + 10
    await_start(cluster, "paused")
    cluster.reeve("suspend", "paused")
    wait_for("the suspension", lambda: are_stopped(starts) == {True})
    for each in processes():
        if each.parent == cluster.server.pid and each.words[1:2] in (["master"], ["rack"], ["agent"]):
            send_signal(each.pid, signal.SIGKILL)
    wait_for("the old limit", lambda: time.monotonic() > end and cluster.json("show", "paused/listen")["phase"] == "suspended")
    assert are_stopped(starts) == {True}
    cluster.reeve("resume", "paused")
    assert lines(cluster, "paused", 3)[1:] == ["task USR1", "task TERM"]
