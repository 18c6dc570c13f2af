"""Two ordinary users share four nodes in two racks. Eve tries everything to get more than half of their eight CPUs."""
import contextlib
import os
import signal

import grpc
import pytest
from reflected import Client, Session
from support import wait_for

pytestmark = pytest.mark.api
UP_OPTIONS = ["--nodes", "4", "--racks", "2"] + (["--run-as", "root"] if os.geteuid() == 0 else [])
EVE, BOB = "eve", "bob"
SLEEP = ["--sandbox", "--", "sleep", "3000"]


class User:
    def __init__(self, name):
        token = api.CreateToken(user=name, access_level="ACCESS_LEVEL_USER")
        self.name, self.secret, self.api = name, token["secret"], Client(token["secret"])
        login = cluster.directory / f"{name}.login"
        login.touch(0o600)
        login.write_text(token["login"])
        self.environment = cluster.environment | {"REEVE_TOKEN_FILE": str(login)}

    def __call__(self, *words, status=0):
        ended = cluster.try_reeve(*words, env=self.environment)
        assert ended.returncode == status, ended
        return ended.stdout + ended.stderr

    def denied(self, *words):
        return self(*words, status=5)

    def cpus(self):
        return api.GetUser(user=self.name)["used"].get("cpus", 0)


@pytest.fixture(scope="module", autouse=True)
def users(api_cluster):
    global api, cluster, eve, bob
    api, cluster = Client(), api_cluster
    eve, bob = User(EVE), User(BOB)
    cluster.reeve("policy", "set", "priority", "--backfill", "--preempt")


@pytest.fixture(autouse=True)
def idle_cluster():
    yield
    for job in api.ListJobs()["jobs"]:
        # The job of a framework may have ended without tasks.
        with contextlib.suppress(grpc.RpcError):
            api.CancelJob(job_id=job["job_id"])
    limit("--reset", "--enable")
    wait_for("free nodes", lambda: [node["free"].get("cpus") for node in api.ListNodes()["nodes"]] == [2] * 4)
    wait_for("an idle cluster", lambda: "users" not in api.ListUsers())


def limit(*options):
    cluster.reeve("users", "set", EVE, *options)


def await_start(job_id):
    wait_for("the start", lambda: api.GetJob(job_id=job_id)["state"] == "JOB_STATE_RUNNING")


@pytest.mark.parametrize("trick", ["--priority=1000000", "--exclusive", "--nodes=2", "frameworks"])
def test_no_trick_gets_more_than_half_without_any_limit(trick, request):
    options = {"--exclusive": ["--exclusive", "--cpus", "0.01"], "frameworks": []}.get(trick, [trick])
    name = trick.strip("-=012")
    notice = eve("submit", "--id", name, "--hold", "--array", "1-20", *options, *SLEEP)
    assert ("counts as 0 against other users" in notice) == (name == "priority")
    bob("submit", "--id", f"after-{name}", "--hold", "--array", "1-20", *SLEEP)
    # A limit of 0 lets the whole demand gather.
    cluster.reeve("users", "set", "--default", "--limit", "cpus=0")
    cluster.reeve("release", name, f"after-{name}")
    wait_for("the waiting users", lambda: [user["name"] for user in api.ListUsers().get("users", [])] == [BOB, EVE])
    for number in range(3 if trick == "frameworks" else 0):
        session = Session(eve.api, framework_id=f"greedy-{number}")
        request.addfinalizer(session.close)
        demand = {"key": 1, "resources": {"cpus": 1}, "count": 20, "allow_pending": True}
        assert session.ask(set_demand={"demands": [demand]}) == {"count": "1"}
    cluster.reeve("users", "set", "--default", "--reset")
    assert bob.cpus() >= 4 >= eve.cpus()


def test_a_task_of_another_user_inherits_only_the_highest_priority():
    limit("--max-priority", "3")
    job = cluster.reeve("submit", "-q", "--hold", *SLEEP).strip()
    eve("submit", "--priority", "1000", "--after", job, *SLEEP)
    assert "inherits priority 3 from" in cluster.reeve("explain", job)


def test_roles_and_holds_belong_to_operators():
    cluster.reeve("roles", "set", "gold", "--weight", "100")
    for role in ["invented", "gold"]:
        assert Session(eve.api, framework_id="climber", role=role).end()[1] == "denied"
    limit("--roles", "*")
    assert Session(eve.api, framework_id="climber", role="invented").end()[1] == "denied"
    session = Session(eve.api, framework_id="climber", role="gold")
    session.next("subscribed")
    session.close()
    eve.denied("users", "set", EVE, "--max-priority", "9")
    eve("submit", "--id", "harmful", "--hold", *SLEEP)
    cluster.reeve("hold", "harmful")
    eve("hold", "harmful")
    eve("cancel", "harmful")
    eve("retry", "--cancelled", "harmful")
    assert "an operator holds" in eve.denied("release", "harmful")
    assert "Only an operator" in eve("explain", "harmful")
    cluster.reeve("release", "harmful")
    await_start("harmful")


def test_the_jobs_of_a_team_run_and_count_in_its_role():
    cluster.reeve("roles", "set", "team", "--limit", "cpus=1")
    quick = ["--sandbox", "--", "sleep", "0.01"]
    assert 'the role "team"' in eve.denied("submit", "--role", "team", *quick)
    limit("--roles", "team,batch")
    eve("submit", "--id", "too-wide", "--cpus", "2", *quick)
    eve("run", "--role", "batch", "--cpus", "2", *quick)
    eve("run", *quick)
    assert eve.api.GetJob(job_id="too-wide")["role"] == "team"
    assert 'role "team" is limited to 1 CPU' in eve("explain", "too-wide")
    assert "team" in cluster.reeve("usage", "--by", "role")
    assert 'user "eve"' in cluster.try_reeve("roles", "forget", "team").stderr


def test_an_older_job_can_be_repeated_and_retried_under_new_limits():
    task = {"command": ["sleep", "3000"], "cpus": 0.5, "array": {"indices": "1-2"}}
    request = {"job_id": "older", "request_id": "older", "spec": {"tasks": [task], "hold": True}}
    eve.api.CreateJob(**request)
    limit("--max-time", "2h", "--limit", "cpus=1.5")
    eve.api.CreateJob(**request)
    eve("cancel", "older")
    eve("retry", "--cancelled", "older")
    states = lambda: [task["state"] for task in api.ListTasks(job_id="older")["tasks"]]
    wait_for("both starts", lambda: states() == ["TASK_STATE_RUNNING"] * 2)
    assert "requests 2h1m" in eve.denied("resize", "older", "--time", "+1m")
    assert "--limit" in eve.denied("resize", "older", "--cpus", "1")
    assert eve.cpus() == 1


def test_each_way_to_add_work_meets_the_limits():
    global api
    eve("submit", "--id", "old", "--hold", "--array", "1-3", *SLEEP)
    eve("cancel", "old")
    limit("--limit", "cpus=1.5", "--max-pending", "4", "--max-time", "2h", "--default-time", "1h", "--max-stored", "100KiB")
    assert "limited to 1.5 CPUs" in eve.denied("submit", "--cpus", "2", *SLEEP)
    assert "fewer tasks" in eve.denied("submit", "--array", "1-5", *SLEEP)
    assert "exclusive" in eve.denied("submit", "--exclusive", *SLEEP)
    assert "--max-time" in eve.denied("submit", "--time", "3h", *SLEEP)
    assert "--max-time" in eve.denied("retry", "--cancelled", "--time", "3h", "old")
    assert "grace period" in eve.denied("submit", "--time", "2h", "--grace", "1h", *SLEEP)
    assert "warning of 5m" in eve.denied("submit", "--time", "2h", "--checkpoint", "state", "--checkpoint-warn", "USR1@5m", *SLEEP)
    assert "--max-stored" in eve.denied("submit", *SLEEP, "0" * 110_000)
    eve.api.WriteUpload(sha256="a" * 64, size_bytes=60_000)
    assert eve.api.failure("WriteUpload", sha256="b" * 64, size_bytes=60_000)[1] == "denied"
    eve.api.CreateJob(job_id="open", spec={"open": True, "hold": True, "tasks": [{"command": ["true"]}] * 2})
    assert eve.api.failure("AddTasks", job_id="open", tasks=[{"command": ["true"]}] * 3)[1] == "denied"
    assert "--max-pending" in eve.denied("retry", "--cancelled", "--time", "1h", "old")
    assert "--max-pending" in eve.denied("submit", "--resume", "old", "--array", "1-3", *SLEEP)
    assert "--limit" in eve.denied("resize", "open", "--cpus", "2")
    eve("submit", "--id", "growing", *SLEEP)
    await_start("growing")
    assert "requests 2h1m" in eve.denied("resize", "growing", "--time", "+61m")
    cluster.reeve("resize", "growing", "--time", "3h")
    eve("resize", "growing", "--cpus", "1.5")
    assert eve.cpus() == 1.5
    assert "uses 1.5 CPUs" in eve.denied("resize", "growing", "--cpus", "+0.01")
    eve("submit", "--id", "small", "--cpus", "0.5", *SLEEP)
    os.kill(cluster.masters()[0], signal.SIGKILL)
    wait_for("the next master", lambda: "limited to 1.5 CPUs and uses 1.5" in cluster.try_reeve("explain", "small").stdout)
    api, eve.api = Client(), Client(eve.secret)


def test_tasks_of_a_disabled_or_revoked_user_get_no_login():
    global eve
    script = "while sleep 0.3; do reeve policy 2>&1; done"
    eve("submit", "--id", "lurker", "--sandbox", "--", "sh", "-c", script)

    def await_line(text):
        wait_for(text, lambda: text in cluster.try_reeve("logs", "lurker").stdout)

    await_line("priority")
    limit("--disable")
    assert "is disabled" in eve.denied("submit", *SLEEP)
    await_line("is disabled")
    limit("--enable")
    (token,) = (each for each in api.ListTokens()["tokens"] if each["user"] == EVE)
    api.RevokeToken(token_id=token["token_id"])
    await_line("was revoked")
    eve = User(EVE)


def test_one_user_cannot_use_up_the_job_numbers():
    script = cluster.directory / "huge.sh"
    script.write_text("#!/bin/sh\n#SBATCH --hold --array=1-999999\n")
    greedy = User("greedy")
    for _ in range(10):
        greedy("submit", script)
    assert "job numbers a day" in greedy.denied("submit", script)
    bob("submit", script)
