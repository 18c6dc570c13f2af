"""A forecast runs inside the leader, so no state and no request may make it trap."""

import itertools

import grpc
import pytest
from api.reflected import Client
from support import wait_for

pytestmark = [pytest.mark.hostile, pytest.mark.isolated]
UP_OPTIONS = ["--nodes=3", "--cpus=2"]
SLEEP = ["--", "sleep", "3000"]
JOBS = {
    "gang": ["--nodes", "2", "--cpus", "0.5", "--grace", "30s", "--", "sh", "-c", "trap '' TERM; sleep 3000"],
    "shrunk": ["--array", "1-3", "--cpus", "1.5", "--time", "3650d", *SLEEP],
    "filler": ["--array", "1-100000", "--cpus", "0.7", "--time", "1s", "--", "true"],
    "late": ["--begin", "now+3000days", "--time", "3650d", *SLEEP],
    "held": ["--hold", *SLEEP],
    "giant": ["--allow-pending", "--nodes", "4096", "--gpus", "8", *SLEEP],
    "alone": ["--exclusive", "--after", "shrunk", *SLEEP],
}


def test_forecasts_of_odd_states_leave_the_leader_alive(site):
    operator, masters = Client(), site.masters()
    names = (f"viewer-{number}" for number in itertools.count())

    def forecast_all():
        # Each viewer has a fresh budget, and the new job makes the shared forecast outdated.
        newest = site.eve.submit("--hold", "--", "true")
        viewer, eve = operator.login(next(names), "VIEWER"), Client(site.eve.token())
        assert viewer.ForecastJobs(job_ids=[newest, *JOBS, *JOBS])["forecasts"]
        tasks = ["", "sleep", "sleep.0", "true.100000", "true.4294967296", "*", "."]
        calls = [(viewer, {"job_ids": [job], "task_ids": [task], "include_steps": True}) for job in JOBS for task in tasks]
        calls += [(viewer, {"job_ids": ids}) for ids in ([], [""], ["0"], [str(2**64)], ["@"], ["gang"] * 1000)]
        calls += [(eve, {"job_ids": [job], "include_advice": True}) for job in ("giant", "alone")]
        for client, request in calls:
            try:
                client.ForecastJobs(**request)
            except grpc.RpcError as error:
                assert error.code() not in (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.INTERNAL), request
        assert site.masters() == masters

    for job, words in JOBS.items():
        site.eve.submit("--id", job, *words)
        if job in ("gang", "shrunk"):
            wait_for(f"the start of {job}", lambda: "pending" not in operator.GetJob(job_id=job)["task_counts"])
    site.eve.reeve("resize", "shrunk", "--cpus", "0.1")
    forecast_all()
    # The gang's other member outlives the node of its first one.
    (task,) = operator.ListTasks(job_id="gang")["tasks"]
    operator.RemoveNode(node=task["node"], discard_files=True)
    forecast_all()
