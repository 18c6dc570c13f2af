"""Two users choose the same names, and an operator reads their usage."""
import json
import os
import signal
from datetime import date

import pytest
from reflected import Client
from support import checked_output, wait_for

pytestmark = pytest.mark.api
UP_OPTIONS = ["--nodes", "1", "--run-as", "root"] if os.geteuid() == 0 else ["--nodes", "1"]


class User:
    def __init__(self, cluster, name):
        token = cluster.directory / f"{name}.token"
        token.touch(0o600)
        token.write_text(cluster.reeve("token", "create", "--user", name))
        self.cluster, self.name, self.variables = cluster, name, cluster.environment | {"REEVE_TOKEN_FILE": token}

    def __call__(self, words, *more):
        return checked_output(self.cluster.try_reeve(*words.split(), *more, env=self.variables))

    def notices(self, words):
        ended = self.cluster.try_reeve(*words.split(), env=self.variables)
        checked_output(ended)
        return ended.stderr

    def error(self, words):
        ended = self.cluster.try_reeve(*words.split(), env=self.variables)
        assert ended.returncode != 0
        return ended.stderr


@pytest.fixture(scope="module")
def users(api_cluster):
    users = User(api_cluster, "ann"), User(api_cluster, "bob")
    for user in users:
        user("run --id sweep --output out -- sh -c", f"echo {user.name} $REEVE_JOB_ID | tee out")
    return users


def test_an_id_means_the_callers_own_job(users):
    ann, bob = users
    for user in users:
        assert user("logs sweep") == user("run --after sweep --input sweep:out -- cat out") == f"{user.name} sweep\n"
    assert {"sweep", "ann@sweep"} <= set(bob("ps --all -o name").split())
    assert "tee" not in bob("show ann@sweep/sh --json") and "tee" in bob("show sweep/sh --json")
    for words in ["logs ann@sweep", "delete ann@sweep", "run --input ann@sweep:out -- true"]:
        assert 'belongs to "ann"' in bob.error(words)
    ann("submit --wait --id array --array 1-2 -- echo mine")
    for words in ["wait array", "ps array", "ps array.2"]:
        assert bob.notices(words).count("this is ann@array") == 1 and "this is" not in ann.notices(words)
    assert "this is" not in bob.notices("wait ann@array") + bob.notices("ps ann@array") + bob.notices("ps sweep")
    assert bob("ps sweep -o name") == "sweep/sh\n"
    assert "write ann@array" in bob.error("run --after array -- true")
    bob("run --id array.1 --after ann@array -- true")
    assert ann("logs array.1") == "mine\n"


def test_an_operator_names_the_owner(api_cluster, users):
    assert "ann@sweep or bob@sweep" in api_cluster.try_reeve("cancel", "sweep").stderr
    # Only the files of the first user's job have its plain ID as their name.
    for user in users:
        assert api_cluster.reeve("logs", f"{user.name}@sweep") == f"{user.name} sweep\n"
        assert "out" in api_cluster.reeve("ls", f"{user.name}@sweep/sh").split()
    api_cluster.reeve("wait", "ann@sweep", "bob@sweep")
    assert "'job_id': 'bob@sweep'" in str(Client().call("WatchTopics", job_ids=["bob@sweep"]))


def test_additions_logins_and_groups_belong_to_their_user(users):
    for user in users:
        user("submit --id open --open --apart web -- sleep 600")
    for user in users:
        wait_for("both tasks on one node", lambda: json.loads(user("ps open --json"))[0]["state"] == "running")
    for user in reversed(users):
        user("submit --job open -- reeve cancel open")
        user("cancel open/sleep")
        wait_for("the task's own command", lambda: json.loads(user("show open --json"))["state"] == "cancelled")


def test_usage_outlasts_its_job_and_its_master(api_cluster, users):
    bob = users[1]
    bob("run --id good --label team=a --cpus 2 --memory 1GiB -- sleep 0.2")
    bob.error("run --label team=b -- timeout 0.2 sleep 600")
    assert "requested 1GiB, used " in bob("usage good")

    def teams():
        rows = Client().GetUsage(groups=["user", "label=team"])["rows"]
        return {(row["user"], row["label"]): row["sum"] for row in rows if "label" in row}

    before = teams()
    good, bad = before["bob", "team=a"], before["bob", "team=b"]
    assert good["requested_cpu_seconds"] == pytest.approx(2 * good["run_seconds"]) and "wasted_cpu_seconds" not in good
    assert bad["wasted_cpu_seconds"] == bad["requested_cpu_seconds"] > 0
    bob("delete --forget good")
    for pid in api_cluster.masters():
        os.kill(pid, signal.SIGKILL)
    assert "bob,batch,team=a" in bob("usage --by user,role,label -o name --connect-timeout 3m").split()
    assert teams() == before
    assert api_cluster.json("usage", "--until", "3d") == []
    report = Client().GetUsage()
    assert (date.fromisoformat(report["end_time"][:10]) - date.fromisoformat(report["start_time"][:10])).days == 30
    assert 'invalid group "node"' in bob.error("usage --by node")
    header, url = f"Authorization: Bearer {os.environ['API_TOKEN']}", api_cluster.reeve("ui", "--print").split("/login")[0]
    metrics = api_cluster.output("curl", "-sH", header, f"{url}/metrics")
    assert 'reeve_usage_cpu_seconds_total{user="bob",role="batch",kind="wasted"}' in metrics


def test_a_retry_needs_the_files_of_its_inputs(users):
    ann = users[0]
    ann("run --id source --output v -- touch v")
    ann("run --id reader --input source:v --output w -- cp v w")
    ann("delete source")
    assert "source/touch: " in ann.error("get source")
    assert "delete --forget source" in ann.error("submit --id source -- true")
    assert "retry --completed source" in ann.error("retry --completed reader")
    for job in "source", "reader":
        ann("retry --completed", job)
        ann("wait", job)
    ann("delete --forget source")
    assert "was forgotten" in ann.error("retry --completed reader")
    ann("run --input reader:w -- cat w")


def test_a_job_without_files_can_be_deleted(users):
    ann = users[0]
    ann("submit --wait --id silent --array 1-2 -- true")
    assert "kept until" in ann("show silent")
    ann("delete silent")
    assert "kept until" not in ann("show silent")


def test_a_job_can_be_forgotten_with_the_job_that_resumed_it(users):
    ann = users[0]
    ann("submit --wait --id old -- echo once")
    ann("submit --wait --id new --resume old -- echo once")
    assert "delete job new first" in ann.error("delete --forget old")
    assert ann("logs new") == "once\n"
    assert "records of 2 tasks" in ann("delete --forget old new")


def test_a_task_without_its_inputs_has_no_output(api_cluster):
    # An invalid name fails at once. A missing file would be awaited.
    file = api_cluster.directory / "unfed.json"
    tasks = [
        {"id": "a", "command": "reeve task output path=../v"},
        {"id": "b", "command": "true", "after": ["a"], "inputs": ["%{a.path}"]},
    ]
    file.write_text(json.dumps({"tasks": tasks}))
    assert "data missing" in api_cluster.try_reeve("submit", "--wait", "--id", "unfed", "-f", file).stderr
    logs = api_cluster.try_reeve("logs", "unfed/b")
    assert logs.returncode == 4 and "without its inputs" in logs.stderr


def test_a_large_log_is_rotated(api_cluster):
    logs = api_cluster.directory / "data/log"
    for number in "123":
        (logs / f"node-0.log.{number}").write_text(number)
    os.truncate(logs / "node-0.log", 11 << 20)
    # This ends the pause between two checks.
    api_cluster.server.send_signal(signal.SIGCHLD)
    wait_for("the rotation", lambda: (logs / "node-0.log").stat().st_size < 1 << 20)
    sizes = [path.stat().st_size >> 20 for path in sorted(logs.glob("node-0.log.*"))]
    assert sizes == [11, 0, 0] and (logs / "node-0.log.3").read_text() == "2"
