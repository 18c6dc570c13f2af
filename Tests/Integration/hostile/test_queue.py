"""Eve fills the queue with tasks that wait for two busy nodes. Bob's tasks fit on a third one."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from api.reflected import Client
from support import wait_for

pytestmark = [pytest.mark.hostile, pytest.mark.isolated, pytest.mark.long]
LICENSED = {"command": "true", "cpus": 0.1, "time": "1h", "resources": {"licence": 1}}
CLIENT_THREADS = 16


@pytest.fixture(scope="module", autouse=True)
def busy_nodes(site):
    for name in "first", "second":
        options = [f"--name={name}", "--data", site.directory / name, "--cpus=0.5", "--memory=2GiB", "--resource=licence=1"]
        site.start(name, site.program, "agent", *options)
    wait_for("the nodes", lambda: len(site.json("nodes")) == 3)
    job = site.eve.submit("--array=1-2", "--cpus=0.5", "--resource=licence=1", "--time=1h", "--", "sleep", "3000")
    wait_for("both tasks", lambda: Client().GetJob(job_id=job)["task_counts"].get("running") == 2)
    site.reeve("users", "set", site.eve.name, "--max-requests=none", "--max-stored=1GiB")


def submit_different(site, count, **keys):
    tasks = [LICENSED | keys | {"memory": f"{16_384 + index}KiB"} for index in range(count)]
    return site.eve.submit("-f", site.eve.write("job.json", {"tasks": tasks}))


@pytest.mark.parametrize(("name", "count", "nodes"), [("different-requests", 100_000, 1), ("waiting-gangs", 1000, 2)])
def test_a_long_queue_leaves_time_for_others(site, name, count, nodes):
    with site.attack(name):
        job = submit_different(site, count, nodes=nodes)
        # Each start and end is a change for the allocator.
        for _ in range(20):
            site.bob.reeve("run", "--cpus=0.1", "--", "sleep", "0.2")
        site.eve.reeve("cancel", job)


def test_single_submissions_and_cancels_leave_time_for_others(site):
    eve = Client(site.eve.token())
    task = {"command": ["true"], "cpus": 0.1, "custom_resources": {"licence": 1}}
    with site.attack("single-cancels"), ThreadPoolExecutor(CLIENT_THREADS) as threads:
        queued = submit_different(site, 10_000)
        jobs = list(threads.map(lambda _: eve.CreateJob(spec={"tasks": [task]})["job_id"], range(10_000)))
        list(threads.map(lambda job: eve.CancelJob(job_id=job), jobs))
        site.eve.reeve("cancel", queued)
