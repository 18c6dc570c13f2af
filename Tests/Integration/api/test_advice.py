"""Forecasts of new jobs, and advice that works. One task occupies half of node-0 for an hour."""
import json
import os
import re
import shlex
import signal
import struct
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timezone
from pathlib import Path

import grpc
import pytest
from reflected import Client
from support import wait_for

pytestmark = pytest.mark.api
UP_OPTIONS = ["--nodes", "2", "--racks", "2", "--masters", "2", "--resource", "gpu=[0,1]"]
PINNED = "--constraint node=node-0"
WIDE = f"{PINNED} --cpus 2 --time 2h"
OTHER_NODE = "--constraint node=node-1 --cpus 2"


def submit(cluster, options):
    return cluster.reeve("submit", "-q", *options.split(), "--", "sleep", "600").strip()


def await_start(cluster, job):
    wait_for(f"the start of {job}", lambda: cluster.try_reeve("ps", job, "--state", "running", "-o", "name").stdout)


def cancel(cluster, *jobs):
    cluster.reeve("cancel", *jobs)
    cluster.try_reeve("wait", *jobs)


def forecast(cluster, options):
    return cluster.reeve("submit", "--forecast", *options.split(), "--", "true")


@pytest.fixture(scope="module")
def cluster(api_cluster):
    await_start(api_cluster, submit(api_cluster, f"--id busy {PINNED} --gpus 1 --time 1h"))
    return api_cluster


@pytest.mark.parametrize(
    "requests, change",
    [
        ([WIDE], "--cpus 1"),
        ([WIDE], "--drop-constraint=node"),
        ([f"{PINNED} --gpus 2"], "--gpus 1"),
        (["--nodes 2 --cpus 2"], "--nodes 1"),
        (["--cpus 9 --allow-pending"], "--cpus 2"),
        ([WIDE, f"{PINNED} --time 5h"], "--time 45m"),
        ([f"{OTHER_NODE} --time 9h", WIDE, "--cpus 2 --time 5h"], "--cpus 1 --time 45m"),
    ],
)
def test_a_task_starts_after_the_advised_command(cluster, requests, change):
    jobs = [submit(cluster, options) for options in requests]
    try:
        command = f"reeve resize {jobs[-1]} {change}"
        assert f"With `{command}`, it starts now." in cluster.reeve("explain", "--advice", jobs[-1])
        assert cluster.reeve("ps", jobs[-1], "--state", "pending", "-o", "name")
        cluster.reeve(*shlex.split(command)[1:])
        await_start(cluster, jobs[-1])
    finally:
        cancel(cluster, *jobs)


@pytest.mark.parametrize("option", ["--gpus", "--nodes"])
def test_resize_rejects_a_sign_before_a_total(cluster, option):
    result = cluster.try_reeve("resize", "busy", option, "+1")
    assert result.returncode == 2 and "give the new total" in result.stderr


def test_a_task_in_its_grace_period_delays_the_start(cluster):
    overdue, done = cluster.directory / "overdue", cluster.directory / "done"
    script = f"trap 'touch {overdue}' TERM; until test -e {done}; do sleep 0.1; done"
    job = cluster.reeve("submit", "-q", *OTHER_NODE.split(), "--time", "2s", "--grace", "10m", "--", "sh", "-c", script).strip()
    try:
        wait_for("the grace period", overdue.exists)
        wait_for("a later start", lambda: forecast(cluster, OTHER_NODE).startswith("Starts at about"))
    finally:
        done.touch()
        cluster.try_reeve("wait", job)


def test_all_commands_show_the_same_start(cluster):
    job = submit(cluster, f"{WIDE} --array 1-2")
    start = datetime.fromisoformat(cluster.json("show", "busy/sleep")["started"]).timestamp() + 3600

    def hours(row, event):
        """From the end of the running task. A slow master leaves the forecast out."""
        return row.get("forecast") and round((datetime.fromisoformat(row["forecast"][event]["likely"]).timestamp() - start) / 3600, 1)

    def slurm(name, *words):
        return cluster.run("env", "SLURM_TIME_FORMAT=%s", cluster.directory / "slurm" / name, *words).stdout

    cluster.reeve("slurm", "install", cluster.directory / "slurm")
    wait_for("the starts", lambda: [hours(row, "start") for row in cluster.json("ps", "--queue")] == [0, 2])
    wait_for("the job's end", lambda: hours(cluster.json("show", job), "end") == 4)
    assert hours(cluster.json("explain", job), "end") == 2
    for words in ["explain", job], ["show", job], ["show", f"{job}.2"], ["ps", "--queue"]:
        wait_for(f"the text of {words}", lambda: re.search(r"at about \d\d:\d\d", cluster.reeve(*words)))
    seconds, node = slurm("squeue", "--start", "-h", "-o", "%S %Y").split()
    assert abs(int(seconds) - start) < 180 and node == "node-0"
    wait_for("StartTime", lambda: re.search(r"StartTime=\d", slurm("scontrol", "show", "job", job)))
    cancel(cluster, job)


def test_the_queue_says_that_its_forecast_is_old(cluster):
    library, offset = cluster.directory / "clock.so", cluster.directory / "offset"
    cluster.output("cc", "-shared", "-fPIC", "-o", library, Path(__file__).parents[1] / "clock_offset.c")
    offset.write_bytes(struct.pack("l", 120))
    later = cluster.environment | {"LD_PRELOAD": library, "CLOCK_OFFSET_FILE": offset}
    job = submit(cluster, WIDE)

    def queue_with_forecast():
        ended = cluster.try_reeve("ps", "--queue", env=later)
        return "at about" in ended.stdout and ended

    notices = wait_for("the forecast", queue_with_forecast).stderr
    cancel(cluster, job)
    assert re.search(r"the forecast is \dm.* old", notices)


def test_the_waiting_tasks_of_a_running_array_drop_their_constraint(cluster):
    job = submit(cluster, "--array 1-3%1 --constraint node!=absent")
    await_start(cluster, job)
    assert "second command" in cluster.try_reeve("resize", job, "--drop-constraint=node", "--time=2h").stderr
    assert cluster.reeve("resize", job, "--drop-constraint=node") == "resized: 2 tasks\n"
    assert ["absent" in cluster.reeve("show", f"{job}.{index}") for index in (1, 2, 3)] == [True, False, False]
    cancel(cluster, job)


def test_running_tasks_and_other_users_get_no_advice(cluster):
    job = submit(cluster, "--array 1-2 --cpus 2 --time 1h")
    await_start(cluster, job)
    assert [each["command"] for each in cluster.json("explain", "--advice", job)["advice"]] == [f"reeve resize {job}/sleep.2 --cpus 1"]
    assert "keeps its GPUs" in cluster.try_reeve("resize", f"{job}.1", "--gpus", "1").stderr
    other = Client().login("ada", "USER")
    assert "likely_time" in other.ForecastJobs(job_ids=[job])["forecasts"][0]["start"]
    assert other.failure("ForecastJobs", job_ids=[job], include_advice=True)[1] == "denied"
    assert other.failure("ForecastJobs", job_ids=["missing"])[1:] == ("not-found", "job_ids")
    assert other.failure("ForecastJobs", job_ids=[job], task_ids=["missing"])[1:] == ("not-found", "task_ids")
    cancel(cluster, job)


def test_the_forecast_of_a_new_job_changes_nothing(cluster):
    before = Client().ListJobs()
    (cluster.directory / "code").mkdir()
    (cluster.directory / "code/file").write_text("text")
    assert forecast(cluster, "--upload code --time 1h").startswith("Starts now")
    assert "has no time limit" in forecast(cluster, "")
    assert "waiting isn't enough" in forecast(cluster, "--cpus 9 --allow-pending")
    assert cluster.try_reeve("submit", "--forecast", "--cpus", "9", "--", "true").returncode != 0
    cluster.reeve("slurm", "install", cluster.directory / "links")
    line = cluster.run(cluster.directory / "links/sbatch", "--test-only", "-w", "node-0", "-c", "2", "--wrap", "true").stderr
    (start,) = re.findall(r"^sbatch: Job 0 to start at (\S+) using 2 processors on nodes node-0 in partition main$", line)
    assert 3000 < (datetime.fromisoformat(start).astimezone() - datetime.now(timezone.utc)).total_seconds() < 3602
    assert [job["job_id"] for job in Client().ListJobs()["jobs"]] == [job["job_id"] for job in before["jobs"]]


@pytest.mark.parametrize("known, other", [("sleep 0", "sleep 9"), (["sleep", "0"], ["sleep", "9"])])
def test_a_run_time_counts_only_for_its_own_command(cluster, known, other):
    def file(command):
        (cluster.directory / "job.json").write_text(json.dumps({"name": "nightly", "tasks": [{"id": "a", "command": command, "time": "1h"}]}))
        return cluster.directory / "job.json"

    def hours(command):
        end = cluster.json("submit", "--forecast", "-f", file(command))["end"]
        return [round((datetime.fromisoformat(end[key]).timestamp() - time.time()) / 3600) for key in ("likely", "late")]

    cluster.reeve("submit", "--wait", "-f", file(known))
    assert (hours(known), hours(other)) == ([0, 1], [1, 1])


@pytest.mark.long
def test_constant_questions_stay_within_the_budgets(cluster):
    job = submit(cluster, "--array 1-1000000 --time 1m")
    leader, api = Path("/proc", str(Client().ListMasters()["masters"][0]["pid"])), Client().login("bob", "USER")

    def cpu_seconds():
        return sum(map(int, (leader / "stat").read_text().split()[13:15])) / os.sysconf("SC_CLK_TCK")

    def mebibytes(name):
        return int(re.findall(rf"{name}:\s+(\d+)", (leader / "status").read_text())[0]) / 1024

    (leader / "clear_refs").write_text("5")
    cpu, memory, begin = cpu_seconds(), mebibytes("VmRSS"), time.monotonic()
    assert "not_before_time" in api.ForecastJobs(job_ids=[job])["forecasts"][0]["end"]
    assert cpu_seconds() - cpu < 10 and mebibytes("VmHWM") < memory + max(48, memory / 2)
    spec = {"tasks": [{"command": ["true"], "dependencies": [{"job_id": job}]}]}
    with pytest.raises(grpc.RpcError, match="used up your time for forecasts"):
        while cpu_seconds() - cpu < 22 + 0.1 * (time.monotonic() - begin):
            api.ForecastNewJob(spec=spec)
    assert api.ForecastJobs(job_ids=[job])["forecasts"] and Client().login("eve", "USER").ForecastNewJob(spec=spec)
    cancel(cluster, job)


@pytest.mark.optimised
def test_an_old_forecast_gives_no_start_that_has_passed(cluster):
    job = submit(cluster, "--array 1-1000000 --time 1s --cpus 0.5")
    api = Client().login("carol", "USER")

    def forecast_of(*jobs):
        return api.ForecastJobs(job_ids=jobs)["forecasts"][0]

    first = forecast_of(job, "busy")
    assert "likely_time" in first["start"]
    # Lists use a costly forecast again for a long time. A single job gets a new one.
    wait_for("the start to become unknown", lambda: "likely_time" not in forecast_of(job, "busy")["start"])
    api = Client().login("dave", "USER")
    assert "likely_time" in forecast_of(job)["start"]
    cancel(cluster, job)


@pytest.mark.long
def test_a_million_tasks_and_a_fail_over_get_a_bounded_answer(cluster):
    submit(cluster, "--array 1-1000000 --time 1h --id many")
    leader = int(Client().ListMasters()["masters"][0]["pid"])

    def cpu_ticks():
        return int(Path(f"/proc/{leader}/stat").read_text().split()[13])

    with ThreadPoolExecutor() as pool:
        before, answer = cpu_ticks(), pool.submit(forecast, cluster, "--after many")
        wait_for("the forecast", lambda: cpu_ticks() > before + 20)
        os.kill(leader, signal.SIGKILL)
        assert answer.result().startswith("Starts probably after")
