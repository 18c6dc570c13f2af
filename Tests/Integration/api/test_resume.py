"""Tests `reeve submit --resume` with two racks."""
import contextlib
import json
import os
import signal
import time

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
    assert (second["reused"], second["toRun"]) == (5, 1)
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


def edit(path, text):
    """Keeps the time of modification, as `cp -p` does."""
    now = time.time()
    path.write_text(text)
    path.chmod(0o755)
    # The kernel's time of a change can be a tick too early.
    wait_for("a later time", lambda: os.utime(path, (1, 1)) or path.stat().st_ctime > now, pause=0.005)


def test_named_files_count_and_others_cause_a_warning(cluster):
    work = cluster.directory / "work"
    for name in ["tool", "table", "setting", "a.csv", "b.csv"]:
        edit(work / name, "#!/bin/sh\n")
    tasks = [
        {"id": "program", "command": ["tool"], "env": {"PATH": str(work)}, "sandbox": True},
        {"id": "parameter", "command": "cat <%{params.table}", "sandbox": True},
        {"id": "shell", "command": "true; tool", "env": {"PATH": f"{work}:/bin"}, "sandbox": True},
        {"id": "quoted", "command": 'true --table="$WORK/table"', "env": {"WORK": str(work)}, "sandbox": True},
        {"id": "log", "command": "echo a >>log"},
        {"id": "variable", "command": ["true"], "env": {"SETTING": "setting"}},
        {"id": "each", "command": ["cat", "%{value}.csv"], "values": ["a", "b"]},
        {"id": "writer", "command": ["cp", "a.csv", "copy"]},
        {"id": "text", "command": f"cat {work}/*.csv", "sandbox": True},
        {"id": "closed", "command": "echo a/b", "sandbox": True},
    ]
    job = {"params": {"table": f"{work}/table"}, "defaults": {"env": {"PATH": "/usr/bin:/bin"}}, "tasks": tasks}
    (work / "named.json").write_text(json.dumps(job))
    options = ["submit", "-f", "named.json"]
    environment = cluster.environment | {name: "" for name in ["PYTHONPATH", "VIRTUAL_ENV", "LD_LIBRARY_PATH", "CONDA_PREFIX"]}
    cluster.reeve(*options, "--id", "named", "--wait", env=environment)
    for name in ["tool", "table", "setting", "b.csv", "log"]:
        edit(work / name, "#!/bin/sh\n")
    plan = json.loads(cluster.reeve(*options, "--resume", "named", "--dry-run", "--json", env=environment))
    assert [each["task"] for each in plan["reasons"]] == ["program", "parameter", "shell", "quoted", "variable", "each.1"]
    assert [each.split(": ")[-1] for each in plan["warnings"]] == ["log, each, writer, text", "writer"]


@pytest.mark.parametrize("is_restored", [False, True])
def test_a_file_that_was_edited_for_a_retry_counts(cluster, is_restored):
    job, script = f"edited-{is_restored}", cluster.directory / "work/step.sh"
    tasks = [{"id": "step", "command": "sh step.sh %{index}", "array": "0-1"}]
    edit(script, "exit $1")
    submit(cluster, job, tasks)
    edit(script, "exit  0")
    cluster.reeve("retry", job)
    cluster.reeve("wait", job)
    if is_restored:
        edit(script, "exit $1")
    assert reasons(cluster, job, tasks) == {f"step.{index}": "file step.sh changed" for index in range(1 + is_restored)}


@pytest.mark.parametrize("edited", [[2_099], range(2_100)])
def test_files_beyond_the_record_count(cluster, edited):
    job, files = f"many-{len(edited)}", [cluster.directory / f"work/many-{number}" for number in range(2_100)]
    for file in files:
        file.touch()
    # Files that are as young as the job could be its outputs.
    wait_for("older files", lambda: time.time() > files[-1].stat().st_ctime + 0.02, pause=0.01)
    tasks = [{"id": f"t{start}", "command": ["true", *(file.name for file in files[start : start + 50])]} for start in range(0, 2_100, 50)]
    submit(cluster, job, tasks)
    edit(cluster.directory / "work/clock", "")
    for number in edited:
        files[number].touch()
    assert set(reasons(cluster, job, tasks)) == {f"t{number - number % 50}" for number in edited}


def test_an_index_in_the_name_of_a_log_counts(cluster):
    task = {"id": "log", "command": ["echo", "%{value}"], "stdout": "%{index}.log"}
    submit(cluster, "logs", [task | {"values": ["b"]}])
    assert reasons(cluster, "logs", [task | {"values": ["a", "b"]}])["log.1"] == "index changed"


def test_the_resources_of_a_script_do_not_count_but_its_share_of_the_work_does(cluster):
    def script(options):
        text = f"#!/bin/sh\n#SBATCH -o %A_%a.out {options}\necho $SLURM_ARRAY_TASK_COUNT\n"
        edit(cluster.directory / "work/job.sh", text)
        return "job.sh"

    job = cluster.reeve("submit", "-q", "--wait", script("-a 1-2 --mem=64M")).strip()
    for options, reused in [("-a 1-2 --mem=99M -c 2", 2), ("-a 1-3 --mem=64M", 0)]:
        plan = json.loads(cluster.reeve("submit", "--json", "--dry-run", "--resume", job, script(options)))
        assert plan["reused"] == reused, plan


@pytest.mark.parametrize("options, launcher", [("-a 7", ""), ("-c 2", "srun -c1"), ("-N 2", "srun")])
def test_a_job_inherits_from_a_task_only_the_variables_of_the_user(cluster, options, launcher):
    child = "child" + options[1]
    call = f"[ $SLURM_PROCID != $((SLURM_NNODES - 1)) ] || reeve submit --id {child} --env-all --cpus 2 -- printenv"
    edit(cluster.directory / "work/parent.sh", f"#!/bin/bash\n#SBATCH {options}\n"
         f"export OMPI_MCA_hwloc_base_binding_policy=core\n{launcher} bash -c '{call}'\n")
    cluster.reeve("secret", "set", "HIDDEN", input="password")
    cluster.reeve("submit", "--wait", "--secret", "HIDDEN", "parent.sh")
    cluster.reeve("wait", child)
    direct = cluster.reeve("run", "--env-all", "--cpus", "2", "--", "printenv").splitlines()
    added = set(cluster.reeve("logs", child).splitlines()) - set(direct)
    assert [each for each in added if not each.startswith(("REEVE_", "TMPDIR=", "SHLVL=", "_=", "OLDPWD="))] == [
        "OMPI_MCA_hwloc_base_binding_policy=core"]


def test_an_upload_with_only_the_job_file_stays_the_same(cluster):
    file = cluster.directory / "alone/job.json"
    file.parent.mkdir()
    words = ["submit", "-f", file, "--upload", file.parent, "--wait"]
    tasks = [{"id": "first", "command": "test ! -e job.json"}]
    file.write_text(json.dumps({"id": "alone", "tasks": tasks}))
    cluster.reeve(*words)
    file.write_text(json.dumps({"id": "alone", "tasks": [*tasks, {"id": "second", "command": "true"}]}))
    assert cluster.json(*words, "--resume", "alone")["reused"] == 1
