"""The ended additions of an open job move to the archive, and all views and commands still find them."""

import json
import re
import urllib.request

import pytest

from archiving import Archiving
from support import PATIENCE_SECONDS, free_address, wait_for

pytestmark = pytest.mark.etcd
COUNT = 12
FAILING = {4, 7, 9}


class OpenJob(Archiving):
    def __init__(self):
        super().__init__()
        self.http = free_address()
        self.start_master()
        self.start_node()

    def start_master(self):
        return super().start_master("--http", self.http)

    def call(self, path, body=None):
        """Returns the answer. That of a stream is a list."""
        headers = {"authorization": f"Bearer {(self.directory / 'token').read_text().strip()}", "content-type": "application/json"}
        request = urllib.request.Request(f"http://{self.http}/v1/{path}", body and json.dumps(body).encode(), headers)
        with urllib.request.urlopen(request, timeout=PATIENCE_SECONDS) as response:
            return json.load(response)

    def add(self, name, script, **settings):
        task = {"taskId": name, "command": ["sh", "-c", script], **settings}
        return self.call("jobs/flow:addTasks", {"tasks": [task], "requestId": name})

    def await_tasks(self):
        wait_for("the ends", lambda: not re.search("pending|running", self.do("ps", "flow", "-o", "csv")))

    def await_additions(self, count):
        self.agent.terminate()
        self.agent.wait(PATIENCE_SECONDS)
        self.agent = self.start("agent", *self.agent.args)
        wait_for("the move", lambda: self.sql("SELECT count(*) FROM jobs WHERE head > 0 AND is_current") >= [(count,)])

    def views(self):
        paths = ["jobs/flow/graph", "jobs/flow/spec", "jobs/flow/failures", "jobs/flow/usage", "jobs/flow/state-map"]
        paths += ["jobs/flow/state-map?startPosition=6&limit=3", "jobs/flow/tasks/t8/explanation"]
        lists = ["", "&startPosition=7", "&text=t1", "&states=TASK_STATE_FAILED", "&orderBy=state"]
        records = [record for page in self.call("records:stream?since=2020-01-01T00:00:00Z") for record in page["result"].get("records", [])]
        return {
            "documents": json.loads(json.dumps([self.call(path) for path in paths]), object_hook=lasting),
            "lists": [[task["taskId"] for task in self.call(f"tasks?jobId=flow{query}").get("tasks", [])] for query in lists],
            "records": sorted(json.dumps(record, sort_keys=True) for record in records),
            "table": self.do("ps", "flow", "-o", "jsonl"),
            "jobs": self.do("ps", "--all", "-o", "name"),
        }


def lasting(message):
    """Leaves out the times that only the first leader knows."""
    return {key: value for key, value in message.items() if not re.fullmatch("(durable|queue|assign)Time", key)}


def test_views_and_commands_find_archived_additions():
    cluster = OpenJob()
    cluster.call("jobs", {"jobId": "flow", "spec": {"open": True}})
    for i in range(COUNT):
        check = f"[ -e {cluster.directory}/fixed ]" if i in FAILING else "true"
        cluster.add(f"t{i}", f"echo log {i}; echo {i} >f{i}; {check}", outputs=[f"f{i}"])
    cluster.add("after", "true", dependencies=[{"taskId": "t9"}])
    cluster.await_tasks()
    before = cluster.views()
    assert before["lists"][1] == [*(f"t{i}" for i in range(7, COUNT)), "after"] and len(before["records"]) == COUNT + 1

    # The first two additions stay, and the first with each kind of failure.
    cluster.await_additions(COUNT - 3)
    cluster.await_snapshots()
    cluster.stop()
    cluster.start_master()
    assert cluster.views() == before
    wait_for("the log", lambda: cluster.patiently("logs", "flow/t6").stdout == "log 6\n")
    assert cluster.add("t5", "echo log 5; echo 5 >f5; true", outputs=["f5"])["job"] == cluster.call("jobs/flow")
    assert cluster.views() == before
    with pytest.raises(urllib.error.HTTPError) as rejection:
        cluster.call("jobs/flow:addTasks", {"tasks": [{"taskId": "t6", "command": ["true"]}]})
    assert b"already exists" in rejection.value.read()
    assert cluster.do("run", "--after", "flow/t8", "--input", "flow:f10", "--", "cat", "f10") == "10\n"

    (cluster.directory / "fixed").touch()
    assert "4 tasks" in cluster.do("retry", "flow")
    cluster.await_tasks()
    cluster.await_additions(COUNT - 3)
    cluster.call("jobs/flow:close", {"jobId": "flow"})
    cluster.do("wait", "flow")
    before = cluster.views()
    cluster.sync_and_await_move()
    assert cluster.views() == before
    watched = [task["taskId"] for page in cluster.call("jobs/flow/tasks:watch") for task in page["result"].get("tasks", [])]
    assert watched == before["lists"][0]

    cluster.do("delete", "--forget", "flow")
    assert cluster.sql("SELECT number FROM jobs WHERE id = 'flow'") == []
    cluster.close()
