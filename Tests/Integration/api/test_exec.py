"""Tests `reeve exec` and `reeve run --pty`. The tests of drivers cover containers."""

import json
import os
import signal
import subprocess
import threading

import grpc
import pytest
from reflected import Client
from support import PATIENCE_SECONDS, processes, wait_for
from terminal import Terminal

pytestmark = pytest.mark.api
UP_OPTIONS = ["--nodes", "2", "--racks", "2", "--node-timeout", "5m"]
SHELL = ["bash", "--norc", "--noediting"]
# It says that it runs, and leaves a process in another session.
LINGER = "setsid sleep 4321 & echo ready; sleep 4321"


@pytest.fixture(scope="module", autouse=True)
def host(api_cluster):
    global cluster
    cluster = api_cluster
    cluster.reeve("secret", "set", "KEY", input="hunter2")
    submit("host", "--env", "COLOUR=blue", "--secret", "KEY")


def task(job):
    return cluster.json("ps", job)[0]


def submit(job, *options, script="exec sleep 3000"):
    cluster.reeve("submit", "--id", job, "--cpus", "0.1", *options, "--", "sh", "-c", script)
    wait_for("the start", lambda: task(job)["state"] == "running")


def enter(job, script):
    """Starts a script, and waits for its line `ready`."""
    streams = dict.fromkeys(["stdin", "stdout", "stderr"], subprocess.PIPE)
    process = subprocess.Popen(["reeve", "exec", job, "--", "sh", "-c", script], text=True, **streams, **cluster.defaults)
    assert process.stdout.readline() == "ready\n", process.stderr.read()
    return process


def shell(*words):
    return Terminal("reeve", *words, "--pty", "--", *SHELL, cwd=cluster.directory, env=cluster.environment | {"TERM": "vt100"})


def await_no_guests():
    def guests():
        return [each.words for each in processes(cluster.directory) if "4321" in each.words or each.words[0].endswith("reeve-relay")]

    wait_for(guests, lambda: not guests())


def test_the_command_has_the_surroundings_of_the_task_and_is_audited():
    ended = cluster.try_reeve("exec", "host", "--", "sh", "-c", "cat; echo $COLOUR $KEY; pwd >&2; exit 7", input="in\n")
    assert (ended.returncode, ended.stdout, ended.stderr) == (7, "in\nblue hunter2\n", f"{cluster.directory}\n")
    assert (task("host")["state"], cluster.reeve("logs", "host")) == ("running", "")
    audit = cluster.directory / "data/log/audit.jsonl"
    wait_for("the audit file", audit.exists)
    line = wait_for("the audit", lambda: [each for each in audit.read_text().split("\n")[:-1] if "enter-job" in each])[0]
    assert json.loads(line)["object"].startswith("host/sh ") and "program=sh" in line and "COLOUR" not in line


def test_large_streams_arrive_complete():
    text = os.urandom(2 << 20).hex()
    is_complete = cluster.reeve("exec", "host", "--", "cat", input=text) == text
    assert is_complete
    assert cluster.reeve("exec", "host", "--", "head", "-c", "5", input=text) == text[:5]
    assert cluster.run("bash", "-o", "pipefail", "-c", "reeve exec host -- yes 4321 | head -1").returncode == 141
    await_no_guests()


def test_each_failure_has_its_code_and_reason():
    cluster.reeve("submit", "--id", "held", "--hold", "--", "true")
    cluster.reeve("run", "--id", "done", "--", "true")
    for words, code, text in [
        (["held", "--", "true"], 3, "reeve explain held/true"),
        (["done", "--", "true"], 3, "it has ended"),
        (["host", "--node-rank", "1", "--", "true"], 3, "no node with rank 1"),
        (["host", "--", "no-such-program"], 127, "no-such-program"),
        (["host", "--", "sh", "-c", "kill -9 $$"], 137, ""),
    ]:
        ended = cluster.try_reeve("exec", *words)
        assert ended.returncode == code and text in ended.stderr, ended


def test_the_api_rejects_invalid_messages():
    start = {"job_id": "host", "task_id": "sh", "command": ["sleep", "4321"]}
    for change, code, field in [
        ({"command": []}, "invalid", "start.command"),
        ({"command": ["a\0b"]}, "invalid", "start.command"),
        ({"command": ["a" * 200_000]}, "too-large", "start.command"),
        ({"terminal": {"rows": -1}}, "invalid", "start.terminal.rows"),
        ({"node_rank": -1}, "invalid", "start.node_rank"),
        ({"attempt_id": "99.99"}, "conflict", ""),
        ({"command": [], "terminal": {}, "attach": True}, "conflict", ""),
    ]:
        assert Client().failure("Exec", start=start | change)[1:] == (code, field)
    with pytest.raises(grpc.RpcError, match="INVALID_ARGUMENT"):
        list(Client().stream("Exec", [{"start": start}, {"signal": 300}]))
    await_no_guests()


def test_a_signal_overtakes_unread_input():
    script = "trap 'exit 9' TERM; head -c 300000 >/dev/null; echo ready; while :; do sleep 0.1; done"
    with open("/dev/zero") as zeros:
        process = subprocess.Popen(["reeve", "exec", "host", "--", "sh", "-c", script], stdin=zeros, stdout=subprocess.PIPE, **cluster.defaults)
    assert process.stdout.readline() == b"ready\n"
    process.terminate()
    assert process.wait(PATIENCE_SECONDS) == 9


def test_a_filter_passes_on_the_last_output():
    script = "exec > >(sort); sleep 1000 & echo last"
    assert cluster.reeve("exec", "host", "--", "bash", "-c", script) == "last\n"


def test_a_filter_finishes_its_file():
    cluster.reeve("exec", "host", "--", "bash", "-c", "exec &>/dev/null; exec > >(sleep 0.3; cat >filtered); echo last")
    assert cluster.reeve("exec", "host", "--", "cat", "filtered") == "last\n"


KILLED_FILTERS = {
    "unread input": ("exec > >(sleep 1000; cat); seq 3", 137),
    "open file": ("echo data > >(exec >unfinished; read; sleep 1000)", 137),
    "own failure": ("exec > >(sleep 1000; cat); seq 3; exit 3", 3),
    "daemon": ("echo | sleep 1000 >daemon.log 2>&1 &", 0),
}


@pytest.mark.parametrize("words", [["run", "--cpus", "0.1"], ["exec", "host"]], ids=["run", "exec"])
@pytest.mark.parametrize("case", KILLED_FILTERS)
def test_a_killed_filter_is_reported_and_fails_the_command_if_it_had_data(words, case):
    script, code = KILLED_FILTERS[case]
    ended = cluster.try_reeve(*words, "--", "bash", "-c", script)
    assert (ended.returncode, ended.stderr.count("its output may be incomplete")) == (code, 1), ended.stderr


def test_no_process_outlives_its_client_or_its_task():
    enter("host", LINGER).kill()
    await_no_guests()
    for job, end in [("ending", (cluster.directory / "ending").touch), ("stopped", lambda: cluster.reeve("cancel", "stopped"))]:
        submit(job, "--grace", "1h", script=f"until [ -e {job} ]; do sleep 0.1; done")
        process = enter(job, f"trap '' TERM HUP; {LINGER}")
        end()
        assert process.wait(PATIENCE_SECONDS) == 125
        assert f"cut off in {job}/sh" in process.stderr.read()
        assert cluster.try_reeve("wait", job).returncode == (0 if job == "ending" else 143)
        await_no_guests()


def test_a_lost_client_does_not_complete_the_input():
    enter("host", "trap '' HUP; echo ready; cat && touch complete").kill()
    await_no_guests()
    assert not (cluster.directory / "complete").exists()


@pytest.mark.long
def test_only_the_own_lack_of_memory_fails_a_task():
    """The kernel logs only ten kills in five seconds, so this can't run next to the other tests of limits."""
    if cluster.run("dmesg").returncode or "/reeve-" not in cluster.reeve("run", "--", "cat", "/proc/self/cgroup"):
        pytest.skip("needs control groups and the kernel's log")
    for job, start, reason in [("innocent", "true", None), ("greedy", "tail /dev/zero", "out-of-memory")]:
        # The task is larger than the guest can become.
        hold = f"import os; held = b'x' * (70 << 20); os.system('echo full; until [ -e {job} ]; do sleep 0.1; done')"
        submit(job, "--memory", "128MiB", script=f'{start}; python3 -c "{hold}"')
        wait_for("the allocation", lambda: "full" in cluster.reeve("logs", job))
        assert cluster.try_reeve("exec", job, "--", "sh", "-c", "tail /dev/zero; tail /dev/zero").returncode == 137
        (cluster.directory / job).touch()
        cluster.try_reeve("wait", job)
        assert task(job).get("reason") == reason


def test_a_revoked_token_ends_the_command():
    created, done = Client().CreateToken(user="daemon", access_level="ACCESS_LEVEL_OPERATOR"), threading.Event()

    def requests():
        yield {"start": {"job_id": "host", "task_id": "sh", "command": ["sleep", "4321"]}}
        done.wait()

    client = Client(created["secret"])
    responses = client.stream("Exec", requests())
    assert next(responses) == {"started": True}
    Client().RevokeToken(token_id=created["token"]["token_id"])
    await_no_guests()
    done.set()


@pytest.mark.parametrize("words", [["exec", "host"], ["run"]], ids=["exec", "run"])
def test_a_terminal_has_its_size_and_its_keys(words):
    terminal = shell(*words)
    assert terminal.ask("echo $TERM $(stty size)") == "vt100 24 80"
    terminal.resize(50, 132)
    wait_for("the new size", lambda: terminal.ask("stty size") == "50 132")
    for key, status in [("\x03", "130"), ("\x1a", "148")]:
        terminal.type("PS1='status $?;'; cat -n\nline\n")
        terminal.expect(r"1\s+line")
        terminal.type(key)
        terminal.expect(f"status {status};")
    terminal.type("exec sh -c 'setsid sleep 4321 & seq 20000; exit 3'\n")
    terminal.expect("19999\r\n20000\r\n")
    assert terminal.finish() == 3
    await_no_guests()


@pytest.mark.parametrize("words", [["exec", "host"], ["run", "--grace", "0s"]], ids=["exec", "run"])
def test_a_terminated_client_restores_its_terminal(words):
    terminal = shell(*words)
    terminal.ask("true")
    terminal.process.terminate()
    assert terminal.finish() == 143
    await_no_guests()


def test_a_stopping_task_can_write_to_a_terminal_that_has_lost_its_client():
    terminal = shell("run", "--id", "deserted", "--grace", "1h")
    terminal.type("exec sh -c 'trap \"seq 200000 && touch cleaned\" TERM; echo $((6 * 7)) ready; sleep 4321 & wait'\n")
    terminal.expect("42 ready")
    terminal.process.kill()
    terminal.process.wait()
    cluster.reeve("cancel", "deserted")
    assert cluster.try_reeve("wait", "deserted").returncode == 143
    assert (cluster.directory / "cleaned").exists()


def test_a_command_without_pty_leaves_the_terminal_alone():
    for words in ["run"], ["exec", "host"]:
        assert Terminal("reeve", *words, "--", "true", **cluster.defaults).finish() == 0


def test_a_task_with_a_terminal_is_never_repeated():
    terminal = shell("run", "--retries", "1")
    terminal.expect("can't have retries")
    terminal = shell("run", "--id", "short", "--time", "1s", "--grace", "0s")
    terminal.expect("Start it again with `--time 2s`")
    assert "had a terminal" in cluster.try_reeve("retry", "short").stderr
    terminal = shell("run", "--id", "evicted", "--grace", "0s", "--constraint", f"node!={task('host')['node']}")
    node = terminal.ask("echo $REEVE_NODE")
    cluster.reeve("nodes", "drain", node, "--deadline", "0s")
    assert terminal.finish() != 0
    cluster.try_reeve("wait", "evicted")
    cluster.reeve("nodes", "resume", node)
    assert (task("evicted")["state"], task("evicted")["attempts"], cluster.reeve("logs", "evicted")) == ("failed", 1, "")


def test_each_node_of_a_task_can_be_entered():
    terminal = shell("run", "--id", "gang", "--nodes", "2")
    first = terminal.ask("echo $REEVE_NODE")
    assert terminal.ask("srun -N 2 -n 2 printenv REEVE_NODE_RANK </dev/null | sort | xargs") == "0 1"
    script = "echo $REEVE_NODE_RANK $REEVE_NODE $REEVE_HOSTS"
    # The agent may not know of the member's start yet.
    output = wait_for("the member", lambda: cluster.try_reeve("exec", "gang", "--node-rank", "1", "--", "sh", "-c", script).stdout)
    rank, node, hosts = output.split()
    assert (rank, len(hosts.split(","))) == ("1", 2) and node != first
    terminal.type("exit\n")
    assert terminal.finish() == 0


@pytest.mark.parametrize("role", ["master", "agent"])
def test_a_restart_ends_exec_but_not_the_terminal_of_a_task(role):
    terminal, process = shell("run"), enter("host", LINGER)
    pid = terminal.ask("echo $$")
    for each in processes():
        if each.parent == cluster.server.pid and each.words[1:2] == [role]:
            os.kill(each.pid, signal.SIGKILL)
    assert process.wait(PATIENCE_SECONDS) == 125
    terminal.expect("connected again")
    assert terminal.ask("echo $$") == pid
    terminal.type("exit\n")
    assert terminal.finish() == 0
    wait_for("the node", lambda: cluster.try_reeve("exec", "host", "--", "printenv", "KEY").stdout == "hunter2\n")
    await_no_guests()


@pytest.mark.long
def test_a_terminal_without_a_client_is_closed():
    terminal = shell("run", "--id", "left")
    terminal.ask("true")
    terminal.process.kill()
    assert cluster.try_reeve("wait", "left").returncode == 128 + signal.SIGHUP
    assert "no client" in cluster.output("sh", "-c", "reeve logs left 2>&1")
