"""Tests `reeve submit --resume` with two racks."""
import contextlib
import json
import os
import signal

import pytest
from support import Cluster, wait_for

pytestmark = pytest.mark.api


@pytest.fixture(scope="module")
def cluster():
    with contextlib.closing(Cluster()) as cluster:
        cluster.environment["REEVE_DATA"] = cluster.directory / "data"
        cluster.up("--nodes", "2", "--racks", "2", "--cpus", "2", "--stop-tasks")
        (cluster.directory / "work").mkdir()
        cluster.defaults["cwd"] = cluster.directory / "work"
        yield cluster


def submit(cluster, job, tasks, *options):
    """Submits a job file, and waits for its end."""
    (cluster.directory / "work/job.json").write_text(json.dumps({"id": job, "tasks": tasks}))
    answer = cluster.json("submit", "-f", "job.json", *options)
    if "id" in answer:
        cluster.try_reeve("wait", job)
    return answer


def reasons(cluster, job, tasks, *options):
    answer = submit(cluster, job, tasks, "--resume", job, "--dry-run", *options)
    return {each["task"]: each["reason"] for each in answer["reasons"]}


def flow(samples, program="cat", **first):
    return [
        {"id": "seed", "command": "cp word seed.1; reeve task output n=7; echo seeded", "outputs": ["seed.*"]} | first,
        {"id": "map", "values": samples, "after": ["seed"], "inputs": ["seed.1"], "outputs": ["%{value}.txt"],
         "command": "echo %{value} $(cat seed.1) %{seed.n} > %{value}.txt"},
        {"id": "check", "values": samples, "after": [{"task": "map", "each": True}], "command": "true"},
        {"id": "join", "after": ["map"], "inputs": ["*.txt"], "outputs": ["all"], "command": f"{program} *.txt > all"},
    ]


def test_only_affected_tasks_run_and_reused_results_survive_deletions_and_a_restart(cluster):
    word, upload = cluster.directory / "work/word", ["--upload", "."]
    word.write_text("old")
    submit(cluster, "flow", flow(["b", "c"], "catt"), *upload)
    os.utime(word, (1, 1))
    second = submit(cluster, "flow", flow(["b", "c"], memory="200MiB"), "--resume", "flow", *upload)
    assert (second["reused"], second["toRun"], second["warnings"]) == (5, 1, [])
    assert reasons(cluster, "flow", flow(["b"]), *upload) == {"join": "dependencies changed"}
    changed = reasons(cluster, "flow", flow(["b", "c"], env={"A": "1"}), *upload)
    assert (changed["seed"], changed["check.1"]) == ("variable A changed", "depends on map.1, which runs")
    assert list(reasons(cluster, "flow", flow(["b", "c"]), "--rerun", "map.1", *upload)) == ["map.1", "check.1", "join"]
    cluster.reeve("delete", second["renamedJob"])
    (master,) = cluster.masters()
    os.kill(master, signal.SIGKILL)
    wait_for("the nodes", lambda: cluster.try_reeve("logs", "flow/seed").stdout == "seeded\n")

    samples = ["a", "b", "c"]
    third = submit(cluster, "flow", flow(samples), "--resume", "flow", *upload)
    assert (third["reused"], third["toRun"]) == (5, 3)
    cluster.reeve("delete", third["renamedJob"])
    assert cluster.reeve("run", "--input", "flow:all", "--", "cat", "all") == "a old 7\nb old 7\nc old 7\n"
    assert cluster.json("show", "flow/map.1")["reusedFrom"] == f"{second['renamedJob']}/map.0"
    assert "b.txt" in cluster.reeve("ls", "flow/map.1")
    word.write_text("new")
    assert reasons(cluster, "flow", flow(samples), *upload)["seed"] == "upload changed"

    def stored():
        return [path for path in cluster.directory.glob("data/**/store/objects/*") if path.read_bytes() == b"b old 7\n"]

    assert stored()
    cluster.reeve("delete", "flow")
    assert not stored()


def test_inputs_of_other_jobs_count_by_content_and_lost_outputs_are_noticed(cluster):
    def source(command):
        return [{"id": "make", "command": f"{command} > in", "outputs": ["in"]}]

    reader = [{"id": "read", "command": "cat in in > out", "inputs": ["source:in"], "outputs": ["out"]}]
    submit(cluster, "source", source("echo 1"))
    submit(cluster, "reader", reader)
    assert submit(cluster, "source", source("expr 1"), "--resume", "source")["warnings"] == ["no task is reused: command changed"]
    assert reasons(cluster, "reader", reader) == {}
    submit(cluster, "source", source("echo 2"), "--resume", "source")
    assert reasons(cluster, "reader", reader) == {"read": "input source:in changed"}
    for path in cluster.directory.glob("data/**/store/objects/*"):
        if path.read_bytes() == b"2\n":
            path.unlink()
    assert reasons(cluster, "source", source("echo 2")) == {"make": "output in is lost"}


def test_a_reused_task_can_be_repeated_and_its_dependants_are_then_outdated(cluster):
    tasks = [{"id": "a", "command": "echo $REEVE_ATTEMPT"}, {"id": "b", "command": "true", "after": ["a"]},
             {"id": "alarm", "command": "false", "after": [{"task": "a", "when": "failed"}]}]
    submit(cluster, "plain", tasks, "--env-all", "--label", "kind=plain")
    cluster.environment["SSH_TTY"] = "/dev/pts/9"
    answer = submit(cluster, "plain", tasks, "--resume", "plain", "--env-all")
    assert "your directory" in answer["warnings"][0] and cluster.json("show", "plain")["state"] == "completed"
    assert "reuses its results" in cluster.try_reeve("retry", "--completed", answer["renamedJob"]).stderr
    assert "reuses" not in cluster.try_reeve("retry", "@kind=plain").stderr
    cluster.reeve("retry", "--completed", "plain/a")
    cluster.reeve("wait", "plain")
    assert cluster.reeve("logs", "plain/a") != cluster.reeve("logs", f"{answer['renamedJob']}/a")
    assert reasons(cluster, "plain", tasks, "--env-all")["b"] == "a dependency ran again after it"


def test_bad_input_names_the_next_step_and_changes_nothing(cluster):
    cluster.reeve("submit", "--id", "held", "--hold", "--", "true")
    for job in ["done", "gone"]:
        cluster.reeve("run", "--id", job, "--", "echo", "a")
    cluster.reeve("delete", "gone")
    token = cluster.directory / "other.token"
    token.touch(0o600)
    token.write_text(cluster.reeve("token", "create", "--user", "stranger"))
    before = cluster.json("ps", "--all")
    for options, problem, variables in [
        ("--resume held", "hasn't ended", {}),
        ("--resume done --id held", "hasn't ended", {}),
        ("--resume gone", "were deleted", {}),
        ("--resume nothing", "not found", {}),
        ("--resume done --rerun typo", '"typo" not found', {}),
        ("--resume done --cpus 999", "999", {}),
        ("--rerun echo", "needs --resume", {}),
        ("--resume done --id mine", "belongs to", {"REEVE_TOKEN_FILE": token}),
    ]:
        ended = cluster.try_reeve("submit", *options.split(), "--", "echo", "a", env=cluster.environment | variables)
        assert ended.returncode != 0 and problem in ended.stderr and "hint:" in ended.stderr, (options, ended.stderr)
    assert cluster.json("ps", "--all") == before
