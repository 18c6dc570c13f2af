"""Failure groups, timelines, usage, descriptions and reasons of jobs, also after a change of the leader."""
import json
import os
import signal

import pytest
from reflected import Client
from support import wait_for

pytestmark = pytest.mark.api
UP_OPTIONS = ["--nodes", "2", "--racks", "2"]

TASKS = [
    {"id": "cut-1", "command": "#!/bin/sh\nsleep 0.2", "cpus": 0.5, "memory": "100MiB"},
    {"id": "cut-2", "command": "true", "cpus": 0.5},
    {"id": "tile", "array": "1-4", "command": "test %{index} = 4 && echo other >&2 || echo hunter %{index} >&2; exit 3"},
    {"id": "word", "array": "1-7", "command": "echo %{index} | tr 1-7 a-g >&2; exit 1"},
    {"id": "join", "command": "true", "after": ["tile"]},
]


@pytest.fixture(scope="module")
def api(api_cluster):
    (api_cluster.directory / "flow.json").write_text(json.dumps({"id": "flow", "tasks": TASKS}))
    api_cluster.reeve("submit", "-f", "flow.json")
    api_cluster.try_reeve("wait", "flow")
    return Client()


def groups(client, job="flow"):
    found = client.GetJobFailures(job_id=job)["groups"]
    return [(each["step"], each["task_count"], each.get("last_line"), "mixed" in each) for each in found]


def test_failures_are_grouped_and_only_readers_see_lines(api, api_cluster):
    words = [("word", 1, letter, False) for letter in "abcde"]
    assert groups(api) == [("tile", 3, "hunter 1", False), ("word", 2, "f", True), ("tile", 1, "other", False), *words]
    shown = api_cluster.reeve("show", "flow")
    assert "3 tasks of tile: exit code 3" in shown and "hunter 1" in shown
    other = api.login("daemon", "USER")
    assert groups(other) == [("word", 7, None, False), ("tile", 4, None, False)]
    assert other.GetJobFailures(job_id="flow")["groups"][0]["example"]["details"] == {"redacted": True}


def test_tasks_that_reach_a_limit_get_one_hint_for_their_array(api, api_cluster):
    command = "echo %{index} | tr 12 ab >&2; sleep 600"
    api_cluster.try_reeve("submit", "--id", "slow", "--array", "1-2", "--time", "500ms", "--wait", "--", "sh", "-c", command)
    (group,) = api.GetJobFailures(job_id="slow")["groups"]
    assert "`reeve retry slow/sh --time 1s`" in group["example"]["details"]["failure_hint"]


def test_the_bins_of_a_timeline_add_up_to_its_bars(api):
    timeline = api.GetJobTimeline(job_id="flow", bin_count=7)
    assert [(row["name"], row["task_count"]) for row in timeline["rows"]] == [("cut", 2), ("tile", 4), ("word", 7), ("join", 1)]
    cut, length = timeline["rows"][0], float(timeline["duration"][:-1])
    for series, start, end in [("waiting", "create", "start"), ("completed", "start", "end")]:
        seconds = sum(bar.get(f"{end}_seconds", 0) - bar.get(f"{start}_seconds", 0) for bar in cut["bars"])
        assert sum(cut[series]) * length / 7 == pytest.approx(seconds, abs=length / 1000)
    rows = api.GetJobTimeline(job_id="flow", rows="TIMELINE_ROWS_NODE")["rows"]
    assert sum(row["task_count"] for row in rows if row["name"].startswith("node-")) == 13


def test_a_large_job_has_bins_but_no_bars(api):
    api.CreateJob(job_id="large", spec={"hold": True, "tasks": [{"command": ["true"], "array": {"count": 10_500}}]})
    rows = api.GetJobTimeline(job_id="large", bin_count=2)["rows"]
    api.CancelJob(job_id="large")
    assert rows == [{"name": "tasks", "task_count": 10_500, "waiting": [10_500] * 2}]


def test_usage_and_orders_follow_the_tasks(api):
    cut, *others = api.GetJobUsage(job_id="flow")["steps"]
    assert [each["step"] for each in others] == ["tile", "word"]
    assert cut["requested"] == {"cpus": 0.5, "memory_bytes": str(100 << 20)}
    tasks = api.ListTasks(job_id="flow", order_by="peak_memory desc")["tasks"]
    peaks = {task["task_id"]: int(task.get("usage", {}).get("peak_memory_bytes", 0)) for task in tasks}
    assert list(peaks.values()) == sorted(peaks.values(), reverse=True)
    assert int(cut.get("max_memory_bytes", 0)) == max(peaks["cut-1"], peaks["cut-2"])
    assert api.ListTasks(job_id="flow", order_by="run_time")["tasks"][0]["task_id"] == "join"


def test_a_description_runs_again_with_its_upload(api, api_cluster):
    spec = api.GetJobSpec(job_id="flow")["spec"]
    assert [task["shell_command"] for task in spec["tasks"]] == [task["command"] for task in TASKS]
    assert "PATH" in spec["defaults"]["inherited_env"]
    foreign = api.login("daemon", "OPERATOR").GetJobSpec(job_id="flow")
    assert foreign["warnings"] and "PATH" not in str(foreign["spec"])

    (api_cluster.directory / "sent").mkdir()
    (api_cluster.directory / "sent/file").write_text("content")
    api_cluster.reeve("submit", "--id", "first", "--upload", "sent", "--wait", "--", "cat", "file")
    api.CreateJob(job_id="second", spec=api.GetJobSpec(job_id="first")["spec"])
    api_cluster.reeve("wait", "second")
    api_cluster.reeve("retry", "--completed", "second", "--cpus", "0.25")
    api_cluster.reeve("wait", "second")
    assert api.GetJobUsage(job_id="second")["steps"][0]["requested"]["cpus"] == 0.25


def test_a_description_has_the_default_role(api):
    assert api.GetJobSpec(job_id="flow")["spec"]["role"] == "batch"


def test_a_stuck_task_is_found_behind_others(api):
    def reasons(**fields):
        jobs = api.ExplainJobs(**fields).get("jobs", [])
        return [(each["job"]["job_id"], each["explanation"]["code"].removeprefix("EXPLANATION_CODE_"), "stuck" in each) for each in jobs]

    task = {"command": ["true"]}
    api.CreateJob(job_id="held", spec={"hold": True, "tasks": [task]})
    blocked = task | {"dependencies": [{"job_id": "held"}]}
    api.CreateJob(job_id="huge", spec={"allow_pending": True, "tasks": [blocked, task | {"cpus": 99}]})
    held, huge = ("held", "HELD", False), ("huge", "TOO_LARGE", True)
    wait_for("both reasons", lambda: reasons() == [huge, held] and reasons(stuck_only=True) == [huge])
    assert (reasons(job_id="held"), reasons(job_id="flow"), api.ExplainJobs(limit=1)["omitted_count"]) == ([held], [], 1)


def test_a_new_leader_has_the_history_and_the_failures(api, api_cluster):
    file = api_cluster.directory / "data/usage-history"
    wait_for("a stored sample", lambda: file.exists() and "failedCount" in file.read_text())
    sample = next(each for each in api.GetUsageHistory()["samples"] if "failed_count" in each)
    before, causes = api.GetOverview(), groups(api)
    os.kill(api.ListMasters()["masters"][0]["pid"], signal.SIGKILL)
    wait_for("a new leader", lambda: api_cluster.try_reeve("show", "flow").returncode == 0)
    api = Client()
    after = api.GetOverview()
    assert int(after["term"]) > int(before["term"]) and after["leader_start_time"] != before["leader_start_time"]
    assert {"reason": "FAILURE_REASON_EXIT_CODE", "count": "11"} in after["counters"]["unsuccessful"]
    assert (after["task_counts"]["dependency_failed"], groups(api)) == (1, causes)
    wait_for("the old sample", lambda: sample in api.GetUsageHistory().get("samples", []))
