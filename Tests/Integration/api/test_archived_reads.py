"""Commands and API calls give the same results before and after jobs move to the archive."""

import contextlib
import tempfile
from pathlib import Path

import pytest
from reflected import Client, Session
from support import wait_for

pytestmark = pytest.mark.api
UP_OPTIONS = ["--archive-after", "0"]

WORKFLOW = """
tasks:
  - {id: part, array: 0-1, command: "echo part %{index}; test %{index} = 0"}
  - {id: report, command: "true", after: [part]}
"""
SCRIPT = ["--", "sh", "-c", "echo hi | tee o o0 o1"]
ARRAY = ["--output", "o%{index}", *SCRIPT]
# One task of each job.
TASKS = {"single": "sh", "again": "sh", "array": "sh.0", "partly": "sh.0", "flow": "report", "failed": "false", "framework": "a"}
JOB_METHODS = "GetJob GetJobGraph GetJobStateMap GetJobFailures GetJobTimeline GetJobUsage GetJobSpec ExplainJobs WatchJob"


def run_jobs(cluster, client):
    def submit(job, *words, status=0):
        ended = cluster.try_reeve("submit", "--wait", "--id", job, *words)
        assert ended.returncode == status, ended.stderr

    submit("again", "--output", "o", *SCRIPT)
    submit("again", "--resume", "again", "--output", "o", *SCRIPT)
    submit("single", "--after", "again", *SCRIPT)
    submit("array", "--array", "0-0", *ARRAY)
    submit("partly", "--resume", "array", "--array", "0-1", *ARRAY)
    (cluster.directory / "flow.yaml").write_text(WORKFLOW)
    submit("flow", "-f", cluster.directory / "flow.yaml", status=1)
    submit("failed", "--label", "team=a", "--", "false", status=1)
    submit("deleted", "--output", "o", *SCRIPT)
    submit("reader", "--input", "deleted:o", "--", "true")
    cluster.reeve("delete", "deleted")
    with contextlib.closing(Session(client, framework_id="framework", failover_timeout="3000s")) as session:
        session.ask(set_demand={"demands": [{"key": 1, "resources": {"cpus": 1, "memory_bytes": 64 << 20}, "count": 1}]})
        offer = session.next("offers")["offers"][0]["offer_id"]
        session.ask(accept={"offer_ids": [offer], "request_id": "a", "tasks": [{"task_id": "a", "shell_command": "echo hi"}]})
        session.update("a", "COMPLETED")
        client.RemoveFramework(framework_id="framework")
    cluster.try_reeve("wait", "framework")


def read_all(cluster, client):
    results = {}

    def call(method, **fields):
        results[f"{method} {fields}"] = list(client.stream(method, [fields]))

    def command(*words):
        ended = cluster.try_reeve(*words)
        results[" ".join(words)] = ended.returncode, ended.stdout, ended.stderr

    def records(**fields):
        messages = client.stream("StreamRecords", [{"since": "2020-01-01T00:00:00Z", **fields}])
        found = [record for message in messages for record in message.get("records", []) if record["job_id"] in TASKS]
        return sorted(found, key=lambda record: int(record["number"]))

    results["records"], results["details"] = records(), records(include_details=True)
    assert {record["job_id"] for record in results["records"]} == set(TASKS)
    assert records(numbers=[str(record["number"]) for record in results["records"]] + ["999"]) == results["records"]
    call("BatchGetJobs", job_ids=list(TASKS))
    for job, task in TASKS.items():
        for method in JOB_METHODS.split():
            call(method, job_id=job)
        for method in "ListTasks", "StreamTasks", "WatchTasks":
            call(method, job_id=job, include_details=True)
        for method in "GetTask", "ExplainTask":
            call(method, job_id=job, task_id=task)
        call("ListJobs", text=job)
        call("ListTasks", job_id=job, text=task)
        call("ListTasks", job_id=job, start_position=1)
        command("ps", job, "--json")
        command("show", f"{job}/{task}", "--json")
        for verb in "logs", "ls", "explain":
            command(verb, f"{job}/{task}")
        with tempfile.TemporaryDirectory(dir=cluster.directory) as folder:
            cluster.try_reeve("get", f"{job}/{task}", "--to", folder)
            results[f"get {job}"] = {file.name: file.read_text() for file in Path(folder).rglob("*") if file.is_file()}
    return results


def test_archived_jobs_look_the_same(api_cluster):
    cluster, client = api_cluster, Client()
    run_jobs(cluster, client)
    # Jobs stay in memory while another one depends on them.
    cluster.reeve("submit", "--id", "keeper", "--hold", *[f"--after={job}:ended" for job in TASKS], "--", "true")
    cluster.reeve("submit", "--id", "other", "--hold", "--", "true")
    before = read_all(cluster, client)
    assert before["logs again/sh"][1] == before["get partly"]["o0"] == "hi\n"

    cluster.reeve("cancel", "keeper")
    wait_for("the move", lambda: [task["job_id"] for task in client.ListTasks()["tasks"]] == ["other"])
    after = read_all(cluster, client)
    assert after == before
    assert [job["keptUntil"] for job in cluster.json("ps", "--name", "deleted")] == [None]
    assert "which were deleted" in cluster.try_reeve("retry", "--completed", "reader").stderr

    cluster.reeve("submit", "--wait", "--id", "late", "--resume", "partly", "--array", "0-1", *ARRAY)
    assert [task["reused_from"] for task in client.ListTasks(job_id="late")["tasks"]] == ["array/sh.0", "partly/sh.1"]
    cluster.reeve("submit", "--id", "recent", "--hold", "--label", "team=a", "--output", "o", *SCRIPT)
    cluster.reeve("submit", "--hold", "--after", "recent", "--", "true")
    cluster.reeve("release", "recent")
    cluster.reeve("wait", "recent")
    assert "archived jobs" in cluster.try_reeve("retry", "@team=a").stderr
    assert "such as failed/false" in cluster.try_reeve("explain", "@team=a").stderr


def test_a_label_selects_archived_tasks_and_current_ones_in_their_order(api_cluster):
    cluster, client = api_cluster, Client()
    for job, words in ("one", ["--wait", "--array", "0-1"]), ("two", ["--hold"]), ("three", ["--wait"]):
        cluster.reeve("submit", "--id", job, "--label", "team=b", *words, "--", "echo", job)
    cluster.reeve("submit", "--id", "unlabelled", "--wait", "--", "true")
    wait_for("the move", lambda: not {"one", "three"} & {task["job_id"] for task in client.ListTasks()["tasks"]})
    assert cluster.reeve("ps", "@team=b", "-o", "name").split() == ["one/echo.0", "one/echo.1", "two/echo", "three/echo"]
    jobs, page = [], {"next_page_token": ""}
    while "next_page_token" in page:
        page = client.ListTasks(label="team=b", page_size=1, page_token=page["next_page_token"])
        jobs += [task["job_id"] for task in page.get("tasks", [])]
    assert jobs == ["one", "one", "two", "three"]
    cluster.reeve("cancel", "two")
    assert "three" in cluster.try_reeve("logs", "@team=b").stdout


def test_schedules_show_the_results_of_archived_jobs(api_cluster):
    cluster, client = api_cluster, Client()
    cluster.reeve("schedules", "set", "failing", "--cron", "@yearly", "--", "false")
    job = str(client.RunSchedule(name="failing")["job_id"])
    wait_for("the move", lambda: job not in [task["job_id"] for task in client.ListTasks().get("tasks", [])])
    assert [run["result"] for run in cluster.json("schedules", "show", "failing")["runs"]] == ["failed"]
    assert "failed" in cluster.reeve("schedules")
