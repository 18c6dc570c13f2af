"""Runs real tasks between a prolog and an epilog, and measures their GPUs with a stand-in for `nvidia-smi`."""

import signal

import pytest
from support import Cluster, free_address, processes, send_signal, wait_for

pytestmark = pytest.mark.api
# Files named after the job and the program let it wait, or fail once.
HOOK = """#!/bin/sh
cd ${0%/*}
env >$REEVE_JOB_ID.$1.env
echo $1 $REEVE_RESULT $REEVE_EXIT_CODE >>$REEVE_JOB_ID.calls
while [ -e $REEVE_JOB_ID.$1.wait ]; do sleep 0.05; done
if rm $REEVE_JOB_ID.$1.fail 2>/dev/null; then echo first; echo GPU is stuck >&2; exit 1; fi
"""
SMI = """#!/bin/sh
[ -e $0.hang ] && touch $0.hangs && sleep 600
: >$0.answered.$PPID
printf '1, GPU-b, [N/A], [N/A]\\n0, GPU-a, 25, 2048\\n'
"""
ON_FIRST = ["--constraint", "node=node-0"]


class Site(Cluster):
    def submit(self, job, *options, marks=(), script=":"):
        for mark in marks:
            (self.directory / f"{job}.{mark}").touch()
        script = f"echo task >>{self.directory}/{job}.calls; {script}"
        self.reeve("submit", "--id", job, "--gpus", "1", *options, "--", "sh", "-c", script)

    def calls(self, job):
        file = self.directory / f"{job}.calls"
        return file.read_text().splitlines() if file.exists() else []

    def task(self, job):
        return self.json("show", f"{job}/sh")

    def await_phase(self, job, phase):
        wait_for(phase, lambda: self.task(job)["phase"] == phase)

    def release(self, name):
        (self.directory / f"{name}.wait").unlink()

    def await_drain(self, reason):
        row = wait_for("the drain", lambda: [row for row in self.reeve("nodes").splitlines() if " drained " in row])[0]
        assert reason in row
        return row.split()[0]

    def kill(self, role):
        for each in processes():
            if each.parent == self.server.pid and each.words[1:2] == [role]:
                send_signal(each.pid, signal.SIGKILL)


def start(*options):
    site = Site()
    for name, text in [("hook", HOOK), ("nvidia-smi", SMI)]:
        (site.directory / name).write_text(text)
        (site.directory / name).chmod(0o755)
    options += ("--nodes", "2", "--racks", "2", "--cpus", "2", "--resource", "gpu=1", "--address", free_address())
    options += ("--prolog", f"{site.directory}/hook prolog", "--epilog", f"{site.directory}/hook epilog")
    site.environment.update(site.up(*options, PATH=f"{site.directory}:{site.environment['PATH']}"))
    return site


@pytest.fixture(scope="module")
def site():
    return start()


def test_the_programs_get_the_result_and_nothing_that_a_user_could_abuse(site):
    (site.directory / "job.yaml").write_text("tasks: [{id: '-$(id);*', command: [sh, -c, exit 3], gpus: 0.5, env: {MINE: x}}]")
    site.reeve("submit", "--id", "names", "-f", "job.yaml")
    site.try_reeve("wait", "names")
    assert site.calls("names") == ["prolog", "epilog exit-code 3"]
    variables = set((site.directory / "names.epilog.env").read_text().split())
    assert {"REEVE_TASK_ID=___id___", "REEVE_GPUS=0.5", "REEVE_GPU_IDS=0"} <= variables and "MINE=x" not in variables


@pytest.mark.parametrize("nodes", [1, 2])
def test_a_failed_prolog_drains_its_node_and_costs_no_attempt(site, nodes):
    job = f"moved{nodes}"
    site.submit(job, "--nodes", nodes, "--on-node-loss", "fail", marks=["prolog.fail", "epilog.wait"])
    node = site.await_drain("prolog failed: GPU is stuck")
    if nodes == 1:
        wait_for("the other node", lambda: "task" in site.calls(job))
    site.release(f"{job}.epilog")
    site.reeve("nodes", "resume", node)
    site.reeve("wait", job)
    assert site.task(job)["attempts"] == site.calls(job).count("task") == 1
    assert len(site.calls(job)) == 1 + 2 * site.calls(job).count("prolog")


def test_no_task_gets_a_gpu_before_its_epilog_has_passed(site):
    script = f"[ $REEVE_ARRAY_INDEX != 20 ] || touch {site.directory}/first.epilog.fail"
    site.submit("first", *ON_FIRST, "--array", "1-40", script=script)
    site.await_drain("epilog failed: GPU is stuck")
    cycle = ["prolog", "task", "epilog completed 0"]
    assert site.calls("first") == 20 * cycle
    site.reeve("nodes", "resume", "node-0")
    site.reeve("wait", "first")
    assert site.calls("first") == 40 * cycle


def test_a_cancel_waits_for_both_programs(site):
    site.submit("early", marks=["prolog.wait"])
    site.await_phase("early", "prolog")
    wait_for("the prolog", lambda: site.calls("early"))
    site.submit("late", script="sleep 600")
    site.reeve("cancel", "early")
    wait_for("the task", lambda: "task" in site.calls("late"))
    site.reeve("cancel", "late")
    site.await_phase("late", "cancelled")
    assert site.calls("late")[2:] == ["epilog cancelled 143"] and site.calls("early") == ["prolog"]
    site.release("early.prolog")
    site.await_phase("early", "cancelled")
    assert site.calls("early") == ["prolog", "epilog not-started"]


@pytest.mark.long
@pytest.mark.parametrize("role", ["agent", "rack", "master"])
@pytest.mark.parametrize("step", ["prolog", "running", "epilog"])
def test_the_epilog_survives_a_crash(site, role, step):
    job = f"{role}-{step}"
    script = f"while [ -e {site.directory}/{job}.running.wait ]; do sleep 0.05; done"
    site.submit(job, *ON_FIRST, marks=[f"{step}.wait"], script=script)
    site.await_phase(job, step)
    site.kill(role)
    site.submit(f"{job}-next", *ON_FIRST)
    site.reeve("run", "--constraint", "node=node-1", "--", "sleep", "2")
    assert site.calls(f"{job}-next") == []
    site.release(f"{job}.{step}")
    site.reeve("wait", job, f"{job}-next")
    before = {"agent-prolog": ["prolog", "epilog unknown"], "rack-prolog": ["prolog", "epilog not-started"]}.get(job, [])
    assert site.calls(job) == before + ["prolog", "task"] + ["epilog completed 0"] * (2 if job == "agent-epilog" else 1)
    assert site.task(job)["attempts"] == 1


@pytest.mark.long
def test_a_time_out_drains_the_node_and_neither_program_counts_towards_the_time_limit():
    site = start("--hook-timeout", "8s")
    site.submit("slow", "--time", "1s", marks=["prolog.wait", "epilog.wait"])
    site.await_phase("slow", "prolog")
    site.release("slow.prolog")
    site.reeve("wait", "slow")
    site.await_drain("timed out after 8 s")
    site.close()


@pytest.mark.long
def test_a_task_keeps_its_result_if_its_node_is_lost_during_the_epilog():
    site = start()
    site.submit("done", *ON_FIRST, marks=["epilog.wait"])
    site.await_phase("done", "epilog")
    agents = [each.pid for each in processes() if each.parent == site.server.pid and each.words[1:2] == ["agent"]]
    for pid in agents:
        send_signal(pid, signal.SIGSTOP)
    try:
        site.await_phase("done", "succeeded")
    finally:
        for pid in agents:
            send_signal(pid, signal.SIGCONT)
    site.release("done.epilog")
    site.submit("next", *ON_FIRST)
    site.reeve("wait", "next")
    assert site.calls("done") == ["prolog", "task", "epilog completed 0"]
    site.close()


def test_usage_shows_idle_gpus_although_the_program_hangs_later(site):
    script = f"until [ -e {site.directory}/nvidia-smi.hangs ]; do sleep 0.05; done"
    for mark in site.directory.glob("*.answered.*"):
        mark.unlink()
    site.submit("idle", "--nodes", "2", "--label", "kind=idle", script=script)
    wait_for("a sample", lambda: site.task("idle")["gpuLoad"] == 0.25)
    wait_for("samples on both nodes", lambda: len(list(site.directory.glob("*.answered.*"))) == 2)
    (site.directory / "nvidia-smi.hang").touch()
    site.reeve("wait", "idle")
    assert "25 % mean load, 2GiB peak memory" in site.reeve("show", "idle/sh")
    assert "25 %" in site.reeve("usage", "idle")
    [row] = [row for row in site.json("usage", "--by", "label") if row["label"] == "kind=idle"]
    assert row["idleGpuHours"] == pytest.approx(0.75 * row["gpuHours"], rel=0.01)
    site.submit("blind")
    site.reeve("wait", "blind")
    assert site.task("blind")["gpuLoad"] is None
