"""Repeats each method that changes the cluster, at the same leader and at the next one."""
import contextlib
import os
import signal

import grpc
import pytest
from reflected import Client, Session, http_rule, methods, request_http
from support import wait_for

pytestmark = [pytest.mark.api, pytest.mark.usefixtures("api_cluster")]
UP_OPTIONS = ["--masters", "2", "--nodes", "2", "--attribute", "share=set"]

READS = ("Get", "BatchGet", "List", "Watch", "Explain", "Forecast", "Stream", "Read", "Locate")
# The manual says how to repeat these.
WITHOUT_HEADER = {"RunJobs", "OpenSession", "WriteUpload", "WriteStdin", "CreateLoginLink", "Exec"}
# These answers show the current state of a resource.
CURRENT = {"Job", "Channel", "Schedule", "AddTasksResponse", "Policy", "Role", "User", "SetPoolsResponse", "PoolLimit"}
MIB = 1 << 20
TASK = {"task_id": "t", "command": ["sleep", "600"], "memory_bytes": 100 * MIB, "time_limit": "1000s"}
HELD = {"tasks": [TASK], "hold": True}
MORE = {"added_memory_bytes": MIB, "added_time_limit": "1s"}
SUBMISSIONS = {
    "CreateJob": {"spec": HELD},
    "CreateJobFromStream": {"spec": HELD, "last": True},
    "AddTasks": {"job_id": "open", "tasks": [{"command": ["true"]}], "hold": True},
}


def commands(api):
    """Prepares a valid request for each command, in a possible order."""
    for name in "a", "b":
        api.CreateJob(job_id=name, spec=HELD)
        api.CancelJob(job_id=name)
    api.CreateJob(job_id="open", spec=HELD | {"open": True})
    api.CreateJob(job_id="waits", spec={"tasks": [TASK | {"cpus": 99}], "allow_pending": True})
    api.CreateJob(job_id="ended", spec={"tasks": [TASK | {"cpus": 99}], "allow_pending": True})
    api.CancelJob(job_id="ended")
    api.CreateJob(job_id="runs", spec={"tasks": [TASK]})
    wait_for("the start", lambda: api.GetTask(job_id="runs", task_id="t")["state"] == "TASK_STATE_RUNNING")
    busy = api.GetTask(job_id="runs", task_id="t")["node"]
    (idle,) = {node["name"] for node in api.ListNodes()["nodes"]} - {busy}
    api.MoveNodes(nodes=[idle], rack="extra")
    address = wait_for("the new rack", lambda: api.ListRacks()["racks"][0].get("address"))
    job, tasks = {"job_id": "waits"}, {"selectors": [{"job_id": "waits"}]}
    retry = {"include_cancelled": True, "change": MORE}
    schedule = {"cron": "@yearly", "job": {"spec": HELD}}
    pool = {"name": "p", "provider": "/bin/true", "resources": {"cpus": 1, "memory_bytes": MIB}}
    return {
        "HoldJob": job,
        "ReleaseTasks": tasks,
        "HoldTasks": tasks,
        "ReleaseJob": job,
        "UpdateJob": job | {"priority": 1},
        "UpdateTasks": tasks | {"priority": 2},
        "CancelJob": job,
        "RetryTasks": tasks | retry,
        "CancelTasks": tasks,
        "RetryJob": job | retry,
        "ResizeTasks": {"selector": {"job_id": "runs"}, "change": MORE},
        "SignalTasks": {"selectors": [{"job_id": "runs"}], "signal": "WINCH"},
        "RequeueTasks": {"selectors": [{"job_id": "ended"}], "include_ended": True},
        "CloseJob": {"job_id": "open"},
        "BatchCloseJobs": {"job_ids": ["open"]},
        "DeleteJob": {"job_id": "a", "forget": True},
        "BatchDeleteJobs": {"job_ids": ["b"], "forget": True},
        "SetSchedule": {"name": "s"} | schedule,
        **{f"{verb}Schedule": {"name": "s"} for verb in ["Pause", "Resume", "Run"]},
        "DeleteSchedule": {"name": api.SetSchedule(name="old", **schedule)["name"]},
        "SetSecret": {"name": "KEY", "value": "x"},
        "DeleteSecret": {"name": "KEY"},
        "SetChannel": {"name": "chat", "webhook_url": "http://127.0.0.1:1"},
        "TestChannel": {"name": "chat"},
        "DeleteChannel": {"name": "chat"},
        "CreateToken": {"user": "ada"},
        "CreateInvitation": {},
        "RevokeToken": {"token_id": api.CreateToken(user="bob")["token"]["token_id"]},
        "UpdatePolicy": {"reset_fields": ["preempt"]},
        "UpdateRole": {"role": "lab", "weight": 2},
        "ResetRole": {"role": "lab"},
        "UpdateUser": {"user": "bob", "disabled": True},
        "RemoveFramework": {"framework_id": "f"},
        "SetPools": {"pools": [pool]},
        "RemovePool": {"pool": "p"},
        "UpdatePoolLimit": {"max_machines": 3},
        "AcceptData": {"data_set": "set", "node": busy},
        "DrainNodes": {"nodes": [idle]},
        "ResumeNodes": {"nodes": [idle]},
        "MoveNodes": {"nodes": [idle], "rack": "extra"},
        "MoveRack": {"rack": "extra", "address": address},
        "RemoveNode": {"node": idle},
        "ForgetNode": {"node": idle},
        "ConfirmUpgrade": {"version": api.GetVersion()["version"]},
        "PromoteMaster": {},
    }


@contextlib.contextmanager
def request_id(api, text):
    api.metadata = [("idempotency-key", text)]
    yield
    api.metadata = []


def answer(api, name, fields):
    """Calls a method with its name as the request ID. Returns the part of the answer that a repeat must get, too."""
    with request_id(api, name):
        response = api.call(name, **fields)
    if name != "DeleteJob" and methods()[name].output_type.name in CURRENT:
        return response.get("job_id"), response.get("task_ids")
    # These texts contain the addresses of the current masters.
    return {field: value for field, value in response.items() if field not in ("login", "invitation")}


def leader(besides=None):
    """Waits for a leader with a standby."""
    def find():
        with contextlib.suppress(grpc.RpcError):
            masters = Client().ListMasters()["masters"]
            return len(masters) == 2 and masters[0]["pid"] != besides and masters[0]

    return wait_for("two masters", find)


def limits(api, job):
    task = api.GetTask(job_id=job, task_id="t")
    return int(task["resources"]["memory_bytes"]) // MIB, task["details"]["time_limit"]


def test_an_id_belongs_to_one_user_in_both_protocols():
    for user in "cem", "dan":
        api = Client().login(user, "USER")
        api.CreateJob(job_id="mine", spec=HELD)
        fields = {"selector": {"job_id": "mine"}, "change": MORE}
        rule = http_rule(methods()["ResizeTasks"])
        for _ in range(2):
            assert request_http(rule, fields, api.token, {"Idempotency-Key": "ResizeTasks"}) == (200, "")
        assert answer(api, "ResizeTasks", fields)["changed_count"] == 1
        assert limits(api, "mine") == (101, "1001s")
        api.CancelJob(job_id="mine")
        forget = {"job_ids": ["mine"], "forget": True}
        assert answer(api, "BatchDeleteJobs", forget) == answer(api, "BatchDeleteJobs", forget)


def test_a_resize_that_has_stopped_halfway_continues():
    api = Client()
    tasks = [TASK | {"cpus": 0.1, "memory_bytes": 200 * MIB}, TASK | {"task_id": "u", "cpus": 0.1}]
    api.CreateJob(job_id="pair", spec={"tasks": tasks})
    wait_for("the starts", lambda: {task["state"] for task in api.ListTasks(job_id="pair")["tasks"]} == {"TASK_STATE_RUNNING"})
    fields = {"selector": {"job_id": "pair"}, "change": MORE | {"added_memory_bytes": -100 * MIB}}
    with request_id(api, "half"):
        api.failure("ResizeTasks", **fields)
    api.ResizeTasks(selector={"job_id": "pair", "task_id": "u"}, change={"memory_bytes": 200 * MIB})
    with request_id(api, "half"):
        assert api.ResizeTasks(**fields)["changed_count"] == 2
    wait_for("the new limits", lambda: limits(api, "pair") == (100, "1001s"))
    api.CancelJob(job_id="pair")


def test_each_method_takes_effect_once():
    first = leader()
    api = Client(address=first["address"])
    requests = SUBMISSIONS | commands(api)
    assert {name for name in methods() if not name.startswith(READS)} == set(requests) | WITHOUT_HEADER
    answers = {}
    with contextlib.closing(Session(api, framework_id="f", failover_timeout="600s")) as session:
        session.next("subscribed")
        for name, fields in requests.items():
            answers[name] = answer(api, name, fields)
            assert name == "PromoteMaster" or answer(api, name, fields) == answers[name], name
    second = int(leader(besides=first["pid"])["pid"])
    os.kill(second, signal.SIGKILL)
    api = Client(address=leader(besides=second)["address"])
    api.CreateJob(job_id="a", spec=HELD)
    for name, fields in reversed(requests.items()):
        assert answer(api, name, fields) == answers[name], name
        if name not in SUBMISSIONS:
            with request_id(api, name):
                assert api.failure("DeleteJob", job_id="a")[1:] == ("conflict", "request_id"), name
    assert limits(api, "waits") == (102, "1002s") and api.GetJob(job_id="waits")["state"] == "JOB_STATE_PENDING"
    wait_for("the report of the node", lambda: limits(api, "runs") == (101, "1001s"))
    assert not api.ListSecrets()
