"""In a generated busy cluster, all views agree with each other, with what was submitted, and with the journal."""

import collections
import csv
import json
import os
import random
import re
import signal
import urllib.request

import pytest
from reflected import Client
from support import Cluster, free_address, wait_for

pytestmark = pytest.mark.api
USERS = ["ada", "bob", "eve"]
ROLES = {"ada": "batch", "bob": "batch", "eve": "lab"}
JOB_COUNT = 18
# The codes of `reeve explain` that refine a reason in lists, and the reason in `squeue`.
REASONS = {
    "held": (["held"], "JobHeldUser"),
    "dependency": (["dependency"], "Dependency"),
    "begin-time": (["begin-time"], "BeginTime"),
    "array-limit": (["array-limit"], "JobArrayTaskLimit"),
    "no-node": (["too-large", "constraints"], "ReqNodeNotAvail"),
    "limit": (["limit"], "AssociationResourceLimit"),
    "reserved": (["reserved"], "Priority"),
    "behind-others": (["behind-others"], "Priority"),
    "resources": (["resources", "gathering"], "Resources"),
    "assigned": (["waits-at-rack"], "Resources"),
}


class Site(Cluster):
    """Six virtual nodes, on which no task ends. `requests` has the user and the amounts per task of each job."""

    def __init__(self, seed):
        super().__init__()
        nodes = ["--virtual=6", "--racks=2", "--cpus=8", "--resource=gpu=2", "--run-time=10h"]
        self.export(self.up(f"--address={free_address()}", f"--data={self.directory}/data", *nodes))
        self.reeve("slurm", "install", "bin")
        self.reeve("roles", "set", "lab", "--weight=2")
        self.reeve("users", "set", "eve", "--roles=lab")
        self.reeve("users", "set", "bob", "--limit=cpus=6")
        self.requests = {}
        chance = random.Random(seed)
        logins = {user: self.login(user) for user in USERS}
        for _ in range(JOB_COUNT):
            user = chance.choice(USERS)
            self.submit(user, logins[user], chance)

    def login(self, user):
        path = self.directory / f"{user}.login"
        path.touch(0o600)
        path.write_text(Client().CreateToken(user=user, access_level="ACCESS_LEVEL_USER")["login"])
        return self.environment | {"REEVE_TOKEN_FILE": str(path)}

    def submit(self, user, environment, chance):
        cpus = chance.choice([1, 1, 2, 3])
        gpus = chance.choice([0, 0, 1])
        nodes = chance.choice([1, 1, 1, 2])
        options = [f"--cpus={cpus}", f"--nodes={nodes}", *[f"--gpus={gpus}"] * gpus]
        options += chance.choice([[], ["--array=1-4"], ["--array=1-9"], ["--array=1-5%2"]])
        own_jobs = [f"--after={job}" for job, request in self.requests.items() if request["user"] == user]
        options += chance.choice([[]] * 6 + [["--hold"], ["--begin=now+9h"], ["--constraint=zone=moon"], own_jobs[:1]])
        job = self.reeve("submit", "-q", "--sandbox", "--allow-pending", *options, "--", "true", env=environment).strip()
        self.requests[job] = {"user": user, "cpus": cpus * nodes, "gpus": gpus * nodes}

    def http(self, path):
        """The page shows these answers."""
        headers = {"Authorization": f"Bearer {os.environ['API_TOKEN']}"}
        with urllib.request.urlopen(urllib.request.Request(os.environ["API_URL"] + path, headers=headers)) as response:
            return json.load(response)

    def tasks(self):
        return {task["id"]: task for task in self.json("ps", *self.requests)}

    def held_amounts(self, tasks, owner_of):
        """Adds up the requests of the running tasks."""
        sums = collections.defaultdict(collections.Counter)
        for task in tasks.values():
            request = self.requests[task["job"]]
            if task["state"] == "running":
                sums[owner_of(task["job"])].update(cpus=request["cpus"], gpus=request["gpus"])
        return {owner: (amounts["cpus"], amounts["gpus"]) for owner, amounts in sums.items()}


def word(constant, prefix):
    return constant.removeprefix(prefix).lower().replace("_", "-")


def compare_tasks(site, tasks):
    table = [line.split() for line in site.reeve("ps", *site.requests).splitlines()]
    reasons = {row[0]: (row[1], row[table[0].index("REASON")]) for row in table[1:]}
    assert reasons == {name: (task["state"], task["reason"] or "-") for name, task in tasks.items()}
    for each in site.http("/v1/tasks")["tasks"]:
        task = tasks[f"{each['jobId']}/{each['taskId']}"]
        assert word(each["state"], "TASK_STATE_") == task["state"]
        assert word(each.get("pendingReason", "UNSPECIFIED"), "PENDING_REASON_") == (task["reason"] or "unspecified")
    for row in site.json("ps", "--queue"):
        assert row["reason"] == tasks[row["id"]]["reason"]


def compare_reasons(site, tasks):
    api = Client()
    lines = dict(csv.reader(site.output("bin/squeue", "-h", "-r", "-o", "%i,%T %r").splitlines()))
    assert len(lines) == len(tasks)
    earlier_states = set()
    for task in tasks.values():
        state, reason = lines[task["job"] + ("" if task["index"] is None else f"_{task['index']}")].split()
        assert state.lower() == task["state"], task
        if task["state"] == "running":
            continue
        codes, slurm_reason = REASONS[task["reason"]]
        explanation = api.ExplainTask(job_id=task["job"], task_id=task["name"])
        assert word(explanation["code"], "EXPLANATION_CODE_") in codes, (task["reason"], explanation)
        # As in Slurm, the waiting tasks of an array have the reason of the first.
        if (task["job"], task["phase"]) not in earlier_states:
            assert reason == slurm_reason, task
        earlier_states.add((task["job"], task["phase"]))


def compare_amounts(site, tasks):
    def shown(rows, name):
        amounts = {row[name]: (row["cpus"], (row["resources"] or {}).get("gpu", 0)) for row in rows}
        return {owner: pair for owner, pair in amounts.items() if pair != (0, 0)}

    assert shown(site.json("users"), "name") == site.held_amounts(tasks, lambda job: site.requests[job]["user"])
    assert shown(site.json("roles"), "name") == site.held_amounts(tasks, lambda job: ROLES[site.requests[job]["user"]])
    total = site.held_amounts(tasks, lambda _: "queue")
    assert shown(site.json("frameworks"), "id") == total
    top = site.reeve("top", "--once")
    assert "{} of 48 CPUs".format(*total["queue"]) in top
    assert "{1} of 12 GPUs".format(*total["queue"]) in top
    by_job = site.held_amounts(tasks, lambda job: job)
    largest = site.http("/v1/jobs?orderBy=size%20desc")["jobs"]
    amounts = [{each["name"]: each.get("reserved", 0) for each in job["occupancy"]["resources"]} for job in largest]
    assert {job["jobId"]: (each["cpus"], each["gpu"]) for job, each in zip(largest, amounts)} == by_job
    sizes = [max(each["cpus"] / 48, each["gpu"] / 12) for each in amounts]
    assert sizes == sorted(sizes, reverse=True)


def compare_counts(site, tasks):
    counts = collections.Counter((task["job"], task["state"]) for task in tasks.values())
    for job in site.json("ps"):
        assert (job["running"], job["pending"]) == (counts[job["id"], "running"], counts[job["id"], "pending"])


def compare_views(site):
    """Returns the running tasks. A comparison counts only if no task has changed during it."""

    def is_compared():
        tasks = site.tasks()
        try:
            for compare in [compare_tasks, compare_reasons, compare_amounts, compare_counts]:
                compare(site, tasks)
        except (AssertionError, KeyError):
            if tasks == site.tasks():
                raise
        return tasks == site.tasks() and tasks

    tasks = wait_for("a calm cluster", is_compared)
    return {name: task["node"] for name, task in tasks.items() if task["state"] == "running"}


@pytest.mark.parametrize("seed", range(1, 4))
def test_all_views_agree(seed):
    site = Site(seed)
    running = compare_views(site)
    assert running
    # The next master knows only the journal.
    (leader,) = site.masters()
    os.kill(leader, signal.SIGKILL)
    wait_for("the nodes", lambda: leader not in site.masters() and site.try_reeve("nodes").stdout.count(" up ") == 6)
    assert compare_views(site).items() >= running.items()
    site.close()


def test_an_exclusive_task_gets_the_gpus_of_its_node():
    cluster = Cluster()
    cluster.export(cluster.up(f"--address={free_address()}", "--nodes=1", "--resource=gpu=4"))
    assert cluster.reeve("run", "--exclusive", "--", "printenv", "CUDA_VISIBLE_DEVICES") == "0,1,2,3\n"
    job = cluster.reeve("submit", "-q", "--exclusive", "--cpus=0.5", "--", "sleep", "600").strip()
    wait_for("the start", lambda: cluster.json("show", job)["running"])
    (cpus,) = {cluster.json(view)[0]["cpus"] for view in ["users", "roles", "frameworks"]}
    assert cpus >= 1
    cluster.close()


def test_a_fair_share_includes_the_guarantee():
    cluster = Cluster()
    cluster.export(cluster.up(f"--address={free_address()}", "--virtual=1", "--cpus=8", "--run-time=10h"))
    cluster.reeve("roles", "set", "lab", "--guarantee=cpus=6")
    for role in ["batch", "lab"]:
        cluster.reeve("submit", "--sandbox", f"--role={role}", "--array=1-20", "--", "true")
    assert {role["name"]: role["fairShare"] for role in cluster.json("roles")} == {"batch": 0.25, "lab": 0.75}
    cluster.close()


def test_a_task_that_waits_for_its_retry_shows_its_failure(api_cluster):
    job = api_cluster.reeve("submit", "-q", "--retries=1", "--retry-delay=1h", "--", "sh", "-c", "exit 3").strip()
    wait_for("the failure", lambda: api_cluster.json("explain", job)["code"] == "back-off")
    assert "1. failed (exit code 3)" in api_cluster.reeve("show", job)
    api_cluster.reeve("cancel", job)


def test_nodes_on_one_machine_count_its_measured_use_once():
    cluster = Cluster()
    cluster.export(cluster.up(f"--address={free_address()}", "--nodes=4"))
    client = Client()
    wait_for("the measurements", lambda: all("usage" in node for node in client.ListNodes()["nodes"]))
    machine = max(int(node["usage"]["memory_bytes"]) for node in client.ListNodes()["nodes"])
    number, unit = re.search(r"in use .* ([\d.]+)([KMG])iB memory", cluster.reeve("top", "--once")).groups()
    assert float(number) * 1024 ** " KMG".index(unit) < 2 * machine
    cluster.close()


def test_json_has_results_values_and_failures(api_cluster):
    ended = api_cluster.try_reeve("submit", "--wait", "--json", "--each-line=-", "--", "sh", "-c", "echo bad >&2; exit 3", input="a\nb\n")
    job = json.loads(ended.stdout)
    assert (job["state"], job["failed"], job["known"]) == ("failed", 2, False)
    assert [task["shortValue"] for task in api_cluster.json("ps", job["id"])] == ["a", "b"]
    (group,) = api_cluster.json("show", job["id"])["failures"]
    assert (group["tasks"], group["exitCode"], group["lastLine"]) == (2, 3, "bad")


def test_a_wide_list_has_the_resources_of_running_jobs(api_cluster):
    api_cluster.reeve("submit", "--id=holder", "--array=1-2", "--cpus=0.5", "--memory=100MiB", "--", "sleep", "600")
    api_cluster.reeve("submit", "--id=waiter", "--hold", "--", "true")
    wait_for("the starts", lambda: [task["phase"] for task in api_cluster.json("ps", "holder")] == ["running"] * 2)
    rows = {line.split()[0]: line for line in api_cluster.reeve("ps", "-o", "wide").splitlines()}
    assert rows["JOB"].endswith("HOLDS") and rows["waiter"].endswith("-")
    assert "1 of 2 CPUs, 200MiB of 4GiB memory" in rows["holder"]
    api_cluster.reeve("cancel", "holder", "waiter")
