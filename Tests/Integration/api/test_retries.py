"""Changes the requests of failed, pending and running tasks, and repeats tasks for their outputs."""
import json
import re
import shlex
from datetime import datetime

import pytest
from reflected import Client
from support import wait_for

pytestmark = pytest.mark.api
UP_OPTIONS = ["--nodes", "2", "--racks", "2"]


def submit(cluster, job, *tasks):
    path = cluster.directory / f"{job}.json"
    path.write_text(json.dumps({"id": job, "tasks": tasks}))
    cluster.reeve("submit", "-f", path)


def task(job, name):
    return Client().GetTask(job_id=job, task_id=name)


def test_hint_works_as_printed(api_cluster):
    submit(api_cluster, "late", {"id": "a;b", "command": "sleep 600", "time": "100ms"})
    report = api_cluster.try_reeve("wait", "late").stderr
    rejected = api_cluster.try_reeve("retry", "late", "--cpus", "99", "--time", "1h")
    assert rejected.returncode != 0 and "request at most 2" in rejected.stderr
    assert "reeve retry" in api_cluster.try_reeve("resize", "late", "--time", "1h").stderr
    assert task("late", "a;b")["details"]["time_limit"] == "0.100s"
    api_cluster.reeve(*shlex.split(re.search("`reeve (retry .*?)`", report)[1]))
    assert "--time 400ms`" in api_cluster.try_reeve("wait", "late").stderr


def test_script_for_slurm_sees_its_new_request(api_cluster):
    path = api_cluster.directory / "amounts.sh"
    path.write_text("#!/bin/sh\n#SBATCH -c 1 --mem 100M\nsrun printenv SLURM_CPUS_PER_TASK SLURM_MEM_PER_NODE\n")
    api_cluster.reeve("submit", "--wait", "--id", "amounts", "--stdout", "amounts.out", path)
    api_cluster.reeve("retry", "--completed", "amounts", "--cpus", "2", "--memory", "200MiB")
    api_cluster.reeve("wait", "amounts")
    assert path.with_suffix(".out").read_text().split()[-2:] == ["2", "200"]


def test_slurm_shows_the_time_of_a_retry(api_cluster):
    api_cluster.reeve("slurm", "install", "links")
    job = api_cluster.reeve("submit", "-q", "--retries=1", "--retry-delay=5m", "--", "false").strip()
    wait_for("the failure", lambda: "Reason=BeginTime" in api_cluster.output("links/scontrol", "show", "job", job))
    times = re.search(r"SubmitTime=(\S+) EligibleTime=(\S+)", api_cluster.output("links/scontrol", "show", "job", job)).groups()
    submitted, eligible = map(datetime.fromisoformat, times)
    assert 300 <= (eligible - submitted).total_seconds() < 600
    api_cluster.reeve("cancel", job)


def test_resize_reaches_running_and_pending_tasks(api_cluster):
    submit(api_cluster, "both", {"id": "a", "command": "sleep 600"}, {"id": "b", "command": "true", "after": ["a"]})
    wait_for("the start", lambda: task("both", "a")["state"] == "TASK_STATE_RUNNING")
    assert "resized: 2 tasks" in api_cluster.reeve("resize", "both", "--cpus", "+0.5", "--time", "1h")
    for name in "ab":
        assert re.match("1.5 CPUs.*time limit 2h", api_cluster.reeve("resize", f"both/{name}", "--time", "+1h"))
    assert "would stop it" in api_cluster.try_reeve("resize", "both/a", "--time", "1ms").stderr
    api_cluster.reeve("cancel", "both")


def test_reader_in_another_rack_gets_the_output_of_the_new_round(api_cluster):
    make = {"id": "make", "command": "echo %{attempt} | tee made", "outputs": ["made"], "constraints": ["node=node-0"]}
    use = {"id": "use", "command": "cat made", "inputs": ["made"], "after": ["make"], "constraints": ["node=node-1"]}
    submit(api_cluster, "twice", make, use)
    api_cluster.reeve("wait", "twice")
    first = api_cluster.reeve("logs", "twice/use")
    api_cluster.reeve("retry", "--completed", "twice")
    api_cluster.reeve("wait", "twice")
    assert first != api_cluster.reeve("logs", "twice/use") == api_cluster.reeve("logs", "twice/make")


@pytest.mark.long
def test_task_outlives_its_first_time_limit(api_cluster):
    submit(api_cluster, "longer", {"id": "a", "command": "sleep 35", "time": "30s"})
    wait_for("the start", lambda: task("longer", "a")["state"] == "TASK_STATE_RUNNING")
    api_cluster.reeve("resize", "longer", "--time", "1h")
    api_cluster.reeve("wait", "longer")


@pytest.mark.long
def test_outputs_of_a_removed_node(api_cluster):
    """This test comes last, because it removes a node."""
    api_cluster.reeve("nodes", "drain", "node-1")
    gate = {"id": "gate", "command": "true", "after": ["make"], "constraints": ["node=node-1"]}
    use = {"id": "use", "command": "cat made.1", "inputs": ["made.1"], "after": ["gate"]}
    for choice in ["requeue", "fail"]:
        make = {"id": "make", "array": "0-1", "command": "touch made.%{index}", "outputs": ["made.*"], "onNodeLoss": choice}
        submit(api_cluster, choice, make, gate, use)
        wait_for("the outputs", lambda: all(task(choice, f"make.{i}")["state"] == "TASK_STATE_COMPLETED" for i in "01"))
    api_cluster.reeve("nodes", "remove", "node-0", "--discard-files")
    api_cluster.reeve("nodes", "resume", "node-1")
    api_cluster.reeve("wait", "requeue")
    assert 'ran again because its output "made.1" was lost' in api_cluster.reeve("show", "requeue/make.1")
    assert "ran again" not in api_cluster.reeve("show", "requeue/make.0")
    api_cluster.reeve(*shlex.split(re.search("`reeve (retry .*?)`", api_cluster.try_reeve("wait", "fail").stderr)[1]))
    api_cluster.reeve("wait", "fail")
