"""Tests of pilot jobs. Each has a Slurm of its own. They mostly wait, so they run at the same time."""

import os
import re
import signal

import pytest
from login_node import OTHER, LoginNode, account, prepare
from support import TOOLS, wait_for

pytestmark = [pytest.mark.slurm, pytest.mark.isolated, pytest.mark.own_process, pytest.mark.needs(TOOLS / "slurm/usr/bin/sbatch")]

# It notes its node, and runs until the file `done` exists.
WAITS = 'echo $REEVE_NODE >>~/starts; until [ -e ~/done ]; do sleep 0.2; done'


@pytest.fixture
def login():
    prepare()
    return LoginNode()


def submit(login, name, script, *options):
    login.reeve("submit", "-q", "--id", name, *options, "--", "sh", "-c", script)


def finish(login, name):
    (login.home / "done").touch()
    login.reeve("wait", name)


def wait_until_empty(login):
    wait_for("the end of all pilots", lambda: not login.pilots() and not login.json("pools", "--machines"))
    assert login.json("nodes") == []
    assert not any(login.processes_of(pilot) for pilot in login.pilots("all"))


def test_grows_from_zero_and_shrinks(login):
    login.set_pool("--resource=gpu=2", partition="batch", setup="echo set up", arguments=["--comment=mine"])
    submit(login, "a", f"env >~/env-$REEVE_NODE; {WAITS}", "--array=1-2", "--resource=gpu=2")
    wait_for("two tasks", lambda: len(login.lines("starts")) == 2)
    pilots = login.pilots()
    assert sorted(login.lines("starts")) == [f"p-{pilot}" for pilot in pilots]
    assert len(list(login.home.glob("scratch/*"))) == 2
    assert login.output("squeue", "-h", "-o", "%P %C %m %l %k").splitlines() == ["batch 1 512M 1:00:00 mine"] * 2
    assert (login.home / f".local/state/reeve-pilots/p-{pilots[0]}.log").read_text().startswith("set up\n")

    variables = [line for pilot in pilots for line in login.lines(f"env-p-{pilot}")]
    assert [line for line in variables if re.match("SLURM(?!_CONF)|REEVE_JOIN", line)] == []
    gpus = sorted(line for line in variables if line.startswith("CUDA_VISIBLE_DEVICES"))
    assert gpus == ["CUDA_VISIBLE_DEVICES=0,1", "CUDA_VISIBLE_DEVICES=2,3"], gpus

    script = login.output("scontrol", "write", "batch_script", pilots[0], "-")
    secret = re.search("REEVE_JOIN=(.*)", script)[1].strip("'")
    look = f"scontrol show job; scontrol write batch_script {pilots[0]} -; cat /proc/*/cmdline /proc/*/environ | tr -cd '[:print:]'"
    assert secret not in login.run("sh", "-c", look, **account(OTHER)).stdout
    assert login.run("grep", "-rlsF", secret, login.home.parent, **account(OTHER)).stdout == ""

    finish(login, "a")
    wait_until_empty(login)
    assert list(login.home.glob("scratch/*")) == []


def test_a_task_continues_after_the_end_of_its_allocation(login):
    login.set_pool("--time=20s", "--max=1", "--cpus=2")
    script = """cd $REEVE_CHECKPOINT; echo $REEVE_NODE >>~/starts; [ -e state ] && exec cp state ~/restored
        trap 'echo saved >state' USR1; while :; do sleep 0.2; done"""
    submit(login, "a", script, "--checkpoint=state", "--checkpoint-warn=USR1@1s")
    first = wait_for("the first start", lambda: login.lines("starts"))[0]

    def is_too_old():
        left = [node["attributes"]["time-left"] for node in login.json("nodes") if node["name"] == first]
        return not left or int(left[0].rstrip("s")) < 8

    wait_for("a node with less than 8s", is_too_old)
    submit(login, "b", "echo $REEVE_NODE >~/long", "--time=8s")
    login.reeve("wait", "a", "b")
    assert login.lines("restored") == ["saved"]
    assert first not in login.lines("long") + login.lines("starts")[1:]
    # The first pilot ends by itself, unless the master cancels it first because its node is empty.
    pilot = first.removeprefix("p-")
    wait_for("the end of the first pilot", lambda: pilot not in login.pilots())
    assert pilot in login.pilots("COMPLETED,CANCELLED"), login.output("squeue", "-t", "all")
    wait_for("the end of its processes", lambda: not login.processes_of(pilot))

    rejected = login.try_reeve("submit", "--time=1m", "--", "true")
    assert "the task needs 1m" in rejected.stderr, rejected.stderr


def test_a_pilot_ends_by_itself_without_its_master(login):
    login.set_pool("--time=40s", "--max=1")
    submit(login, "a", WAITS)
    pilot = wait_for("the start", lambda: login.lines("starts"))[0].removeprefix("p-")
    login.stop()
    wait_for("the end of the pilot", lambda: not login.pilots())
    assert pilot in login.pilots("COMPLETED"), login.output("squeue", "-t", "all")
    wait_for("the end of its processes", lambda: not login.processes_of(pilot))
    assert list(login.home.glob("scratch/*")) == []


def test_a_pilot_that_is_cancelled_during_its_clean_up_removes_its_directory(login):
    # This `rm` is a program that takes until the test has cancelled the pilot.
    slow = """rm() { sh -c 'touch ~/removing; until [ -e ~/cancelled ]; do sleep 0.2; done; sleep 2; rm "$@"' rm "$@"; }"""
    login.set_pool("--max=1", setup=slow)
    submit(login, "a", WAITS)
    pilot = wait_for("the start", lambda: login.lines("starts"))[0].removeprefix("p-")
    login.stop()
    os.kill(login.agent_of(pilot), signal.SIGKILL)
    wait_for("the clean-up", (login.home / "removing").exists)
    login.output("scancel", pilot)
    (login.home / "cancelled").touch()
    wait_for("the end of the pilot", lambda: not login.pilots())
    assert list(login.home.glob("scratch/*")) == []


def test_tasks_end_with_a_cancelled_or_killed_pilot(login):
    login.set_pool("--max=1", "--agent-argument=--shutdown-grace=3s")
    submit(login, "a", f"setsid sh -c 'sleep 999; :' & {WAITS}")
    for count, how in enumerate(["scancel --signal=KILL --full {}", "scancel {}"], start=1):
        wait_for(f"start {count}", lambda: len(login.lines("starts")) == count)
        pilot = login.lines("starts")[-1].removeprefix("p-")
        assert any("reeve-spawn" in line for line in login.processes_of(pilot).values())
        login.output(*how.format(pilot).split())
        wait_for("the end of the supervisor and the task", lambda: not login.processes_of(pilot))
    wait_for("the third start", lambda: len(login.lines("starts")) == 3)

    pilot = login.lines("starts")[-1].removeprefix("p-")
    agent = login.agent_of(pilot)
    login.reeve("pools", "set", "p", "--max=0")
    os.kill(agent, signal.SIGKILL)
    wait_until_empty(login)
    assert "REEVE_JOIN" not in (login.home / f".local/state/reeve-pilots/p-{pilot}.log").read_text()


def test_wrong_settings_are_reported(login):
    for words, options, message in [
        ([], {"partition": "nope"}, "invalid partition"),
        ([], {"partition": "staff"}, "not permitted"),
        ([], {"arguments": ["--nonsense"]}, "unrecognized option"),
        (["--memory=1TiB"], {}, "node configuration is not available"),
        (["--agent-argument=--alow-root"], {}, "invalid agentArguments"),
        (["--time=3h"], {}, "time limit"),
    ]:
        ended = login.run(*login.pool_command(*words, **options))
        assert ended.returncode != 0 and message in ended.stderr, ended.stderr
    assert login.json("pools") == []

    login.set_pool(setup="no-such-module")
    submit(login, "a", "true")
    reason = wait_for("the failure", lambda: login.pool()["reason"] if login.pool()["error"] else None)
    log = re.search(r"ended before its node joined \(.*see (.*)\)", reason)
    assert log and "no-such-module" in login.output("cat", log[1]), reason

    login.output("scontrol", "update", "partition=batch", "state=drain", **account(0))
    login.set_pool()
    wait_for("the drained partition", lambda: login.pool()["error"] == "capacity")
    assert "partition not available" in login.reeve("explain", "a")
    login.output("scontrol", "update", "partition=batch", "state=up", **account(0))
    login.set_pool()
    login.reeve("wait", "a")


def test_queued_pilots_outlast_restarts(login):
    blocker = login.output("sbatch", "--parsable", "-c4", "-o/dev/null", "--wrap=sleep 999", **account(OTHER)).strip()
    login.set_pool()
    submit(login, "a", WAITS)
    wait_for("Slurm's reason", lambda: "queue: Resources" in " ".join(login.reeve("explain", "a").split()))
    pilots = login.pilots()
    login.set_pool("--join-within=1s")
    assert "queue: Resources" in login.pool()["reason"] and login.pool()["hours"] == 0
    login.set_pool("--join-within=3m", "--idle=3m")

    login.stop()
    login.controller.terminate()
    login.controller.wait()
    login.start_reeve()
    wait_for("the missing controller", lambda: login.pool()["error"] == "busy")
    assert "Unable to contact slurm controller" in login.pool()["reason"]
    login.start_controller()
    wait_for("the controller", lambda: login.run("scancel", blocker, **account(OTHER)).returncode == 0)
    wait_for("the task", lambda: login.lines("starts"))
    assert login.pilots("all") == pilots and login.lines("starts") == [f"p-{pilots[0]}"]
