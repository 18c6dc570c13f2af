"""The numbers, restart counts and dependencies of scripts for Slurm."""

import json

import pytest
from reflected import Client

pytestmark = pytest.mark.api
UP_OPTIONS = ["--nodes", "2", "--cpus", "2"]


@pytest.fixture
def submit(api_cluster):
    def submit(directives, text="true", *options):
        script = api_cluster.directory / "job.sh"
        script.write_text(f"#!/bin/sh\n#SBATCH {directives}\n{text}\n")
        return api_cluster.reeve("submit", "-q", *options, script).strip()

    return submit


def blocked(cluster, *jobs):
    return [cluster.json("show", job)["blocked"] for job in jobs]


def test_the_number_of_a_task_selects_only_that_task(api_cluster, submit):
    submit("-H -a 3,7 -o %A-%5j-%2a --comment=why", "echo $SLURM_JOB_ID $SLURM_ARRAY_JOB_ID", "--id=sweep")
    number = api_cluster.json("show", "sweep")["number"]
    job, first, second = (str(number + i) for i in range(3))
    after = submit(f"-d afterok:{second}")
    assert int(after) == number + 3
    api_cluster.reeve("cancel", first)
    api_cluster.reeve("release", job)
    api_cluster.reeve("wait", after)
    counts = json.loads(api_cluster.try_reeve("wait", "--json", job).stdout)
    assert (counts["cancelled"], counts["completed"]) == (1, 1)
    assert api_cluster.reeve("logs", "-f", second) == f"{second} {job}\n"
    task = api_cluster.json("show", second)
    assert task["stdoutFile"] == f"{api_cluster.directory}/{job}-{second:0>5}-07"
    assert (task["comment"], task["submitDirectory"]) == ("why", str(api_cluster.directory))
    assert "is one task" in api_cluster.try_reeve("delete", second).stderr
    resumed = submit("-a 3,7 -o %A-%5j-%2a", "echo $SLURM_JOB_ID $SLURM_ARRAY_JOB_ID", "--resume=sweep", "--wait")
    assert api_cluster.reeve("logs", f"{resumed}.7") == f"{second} {job}\n"
    assert api_cluster.json("show", job)["id"] == job


def test_restarts_count_over_all_rounds(api_cluster, submit):
    job = submit("-a 1", "echo $SLURM_JOB_ID:${SLURM_RESTART_COUNT-} >>runs; [ 1 -le 0$SLURM_RESTART_COUNT ]", "--retries=1", "--wait")
    api_cluster.reeve("retry", "--completed", job)
    api_cluster.reeve("wait", job)
    assert (api_cluster.directory / "runs").read_text().split() == [f"{int(job) + 1}:{count}" for count in ["", 1, 2]]


def test_a_singleton_waits_for_all_earlier_jobs_with_its_name(api_cluster, submit):
    first, second = submit("-H -J one"), submit("-J one -d singleton")
    third = submit("-J one -d singleton", "true", "--id=third")
    assert "already exists" in api_cluster.try_reeve("submit", "--id=third", "job.sh").stderr
    api_cluster.reeve("cancel", second)
    assert blocked(api_cluster, third, submit("-J other -d singleton")) == [1, 0]
    api_cluster.reeve("cancel", first)
    api_cluster.reeve("wait", third)


def test_starts_alternatives_and_unknown_jobs(api_cluster, submit):
    a, b = submit("-H", "sleep 600"), submit("-H")
    started, either, neither = (
        submit(f"-d {text}") for text in [f"after:{a}", f"afternotok:{a}?afterok:{b}", f"afterok:{a}?afterok:{b}"]
    )
    api_cluster.reeve("wait", submit(f"-d afterok:{a}?afterok:{int(neither) + 1}"))
    api_cluster.reeve("cancel", b)
    assert blocked(api_cluster, started, either, neither) == [1, 1, 1]
    api_cluster.reeve("release", a)
    api_cluster.reeve("wait", started)
    api_cluster.reeve("cancel", a)
    api_cluster.reeve("wait", either)
    assert api_cluster.json("show", neither)["reason"] == "dependency-failed"


def test_arrays_pair_by_index(api_cluster, submit):
    array = submit("-H -a 1-2")
    same = submit(f"-a 1-2 -d aftercorr:{array}")
    shifted = submit(f"-a 2-3 -d aftercorr:{array}")
    api_cluster.reeve("release", f"{array}.2")
    api_cluster.reeve("wait", f"{same}.2", f"{shifted}.2")
    # An index without a counterpart waits for the whole array.
    assert blocked(api_cluster, same, shifted) == [1, 1]
    api_cluster.reeve("cancel", array)


def test_commands_take_the_names_that_slurm_prints(api_cluster, submit):
    job = submit("-H -a 1-4", "exit $SLURM_ARRAY_TASK_ID")
    api_cluster.reeve("release", f"{job}_[2-3%4]")
    for name in [f"{job}_3", f"{job}.3", str(int(job) + 3)]:
        assert api_cluster.try_reeve("wait", name).returncode == 3
    assert api_cluster.try_reeve("wait", f"{job}_[2-3]").returncode == 1
    assert api_cluster.try_reeve("wait", "--timeout=1s", f"{job}_1").returncode == 124
    assert api_cluster.try_reeve("wait", f"{job}_2", "@no=label").returncode == 4
    assert blocked(api_cluster, submit("-J later", "true", f"--after={job}_1")) == [1]
    assert api_cluster.json("explain", f"{job}_1")["code"] == "held"
    api_cluster.reeve("cancel", job)


def test_an_ordinary_user_can_change_a_task_by_the_name_that_slurm_prints(api_cluster):
    user = Client().login("first.last_name", "USER")
    job = user.CreateJob(spec={"hold": True, "tasks": [{"task_id": "t", "command": ["true"], "array": {"count": 4}}]})["job_id"]
    assert user.CancelTasks(selectors=[{"job_id": f"{job}_3"}])["changed_count"] == 1
    api_cluster.reeve("cancel", job)


def test_the_indices_of_slurm_are_positions_in_a_workflow(api_cluster, submit):
    file = api_cluster.directory / "steps.json"
    tasks = [{"id": "first", "command": ["true"]}, {"id": "bad", "command": ["false"]}, {"id": "all", "array": "0-1", "command": ["true"]}]
    file.write_text(json.dumps({"tasks": tasks}))
    job = api_cluster.reeve("submit", "-q", "--hold", "-f", file).strip()
    after_first = submit(f"-d afterok:{job}_0")
    after_bad = submit(f"-d afterok:{job}_1")
    api_cluster.reeve("release", f"{job}_[1-3]")
    assert api_cluster.try_reeve("wait", after_bad).returncode != 0
    assert api_cluster.json("show", after_bad)["reason"] == "dependency-failed"
    assert blocked(api_cluster, after_first) == [1]
    names = [api_cluster.json("explain", name)["task"] for name in [f"{job}_0", f"{job}_2", f"{job}.0"]]
    assert names == [f"{job}/first", f"{job}/all.0", f"{job}/all.0"]
    api_cluster.reeve("cancel", job, after_first)


def test_a_job_with_two_names_is_awaited_once(api_cluster, submit):
    job = submit("-J twice", "exit 5", "--id=20260105_1200")
    ended = api_cluster.try_reeve("wait", "--json", job, str(api_cluster.json("show", job)["number"]))
    assert ended.returncode == 5
    assert len(ended.stdout.splitlines()) == 1
