"""Calls every public method with every access level and without a token, with gRPC and with HTTP."""
import getpass
import unittest

import grpc
import pytest
from reflected import Client, Session, http_rule, methods, reason, request_http
from support import wait_for

pytestmark = [pytest.mark.api, pytest.mark.usefixtures("api_cluster")]

# The viewer has the owner's name. The other user doesn't own the jobs.
ANONYMOUS, VIEWER, OTHER, OWNER, OPERATOR = range(5)

HELD = {"hold": True, "tasks": [{"command": ["true"]}]}
DONE = {"job_id": "done"}
DONE_TASK = {"job_id": "done", "task_id": "task"}
WAITING = {"job_id": "waiting"}
SELECTED = {"selectors": [WAITING]}
POOL = {"name": "tested", "provider": "/bin/true", "resources": {"cpus": 1, "memory_bytes": 1 << 30}, "max_machines": 0}

# For each method: the least rank, a request, and the error code for callers of that rank. Empty: the call succeeds.
CALLS = {
    "CreateJob": (OTHER, {"spec": HELD}, ""),
    "CreateJobFromStream": (OTHER, {"spec": HELD, "last": True}, ""),
    "RunJobs": (OTHER, {}, "invalid"),
    "AddTasks": (OWNER, {"job_id": "open", **HELD}, ""),
    "GetJob": (VIEWER, DONE, ""),
    "GetJobGraph": (VIEWER, DONE, ""),
    "GetJobStateMap": (VIEWER, DONE, ""),
    "GetJobFailures": (VIEWER, DONE, ""),
    "GetJobTimeline": (VIEWER, DONE, ""),
    "GetJobUsage": (VIEWER, DONE, ""),
    "GetJobSpec": (OWNER, DONE, ""),
    "ExplainJobs": (VIEWER, {}, ""),
    "ForecastJobs": (VIEWER, {"job_ids": ["done", "waiting"]}, ""),
    "ForecastNewJob": (OTHER, {"spec": HELD}, ""),
    "ListJobs": (VIEWER, {}, ""),
    "WatchJob": (VIEWER, DONE, ""),
    "CancelJob": (OWNER, DONE, ""),
    "RetryJob": (OWNER, WAITING, ""),
    "HoldJob": (OWNER, WAITING, ""),
    # The owner couldn't release the job that the operator has just held.
    "ReleaseJob": (OWNER, DONE, ""),
    "UpdateJob": (OWNER, {**WAITING, "priority": 1}, ""),
    "CloseJob": (OWNER, {"job_id": "closing"}, ""),
    "DeleteJob": (OWNER, {"job_id": "busy"}, "conflict"),
    "BatchGetJobs": (VIEWER, {"job_ids": ["done", "busy"]}, ""),
    "WatchJobs": (VIEWER, {"job_ids": ["done"]}, ""),
    "BatchCloseJobs": (OWNER, {"job_ids": ["closing"]}, ""),
    "BatchDeleteJobs": (OWNER, {"job_ids": ["busy"]}, "conflict"),
    "SetSchedule": (OTHER, {"name": "s", "cron": "@yearly", "job": {"spec": HELD}}, ""),
    "ListSchedules": (OTHER, {}, ""),
    **{f"{verb}Schedule": (OTHER, {"name": "none"}, "not-found") for verb in ["Get", "Pause", "Resume", "Run", "Delete"]},
    "SetSecret": (OTHER, {"name": "KEY", "value": "hunter2"}, ""),
    "ListSecrets": (OTHER, {}, ""),
    "DeleteSecret": (OTHER, {"name": "NONE"}, "not-found"),
    "SetChannel": (OPERATOR, {"name": "chat", "webhook_url": "http://127.0.0.1:1"}, ""),
    "ListChannels": (VIEWER, {}, ""),
    "DeleteChannel": (OPERATOR, {"name": "none"}, "not-found"),
    "TestChannel": (OTHER, {"name": "none"}, "not-found"),
    "ListMessages": (VIEWER, {}, ""),
    "GetTask": (VIEWER, DONE_TASK, ""),
    "ListTasks": (VIEWER, DONE, ""),
    "StreamTasks": (VIEWER, DONE, ""),
    "StreamRecords": (VIEWER, {"since": "2020-01-01T00:00:00Z"}, ""),
    "WatchTasks": (VIEWER, DONE, ""),
    "StreamLogs": (OWNER, DONE_TASK, ""),
    "ExplainTask": (VIEWER, DONE_TASK, ""),
    "ResizeTasks": (OWNER, {"selector": {"job_id": "busy"}, "change": {"cpus": 0.5}}, ""),
    "CancelTasks": (OWNER, {"selectors": [DONE]}, ""),
    "RetryTasks": (OWNER, SELECTED, ""),
    "HoldTasks": (OWNER, SELECTED, ""),
    "RequeueTasks": (OWNER, {"selectors": [DONE]}, ""),
    "SignalTasks": (OWNER, {"selectors": [DONE], "signal": "USR1"}, ""),
    "ReleaseTasks": (OWNER, {"selectors": [DONE]}, ""),
    "UpdateTasks": (OWNER, {**SELECTED, "priority": 2}, ""),
    "WriteUpload": (OTHER, {"sha256": "0" * 64, "size_bytes": 1}, ""),
    "WriteStdin": (OWNER, {"job_id": "busy", "task_id": "task"}, ""),
    "Exec": (OWNER, {"start": {"job_id": "busy", "task_id": "task", "command": ["true"]}}, ""),
    "ListFiles": (OWNER, DONE_TASK, ""),
    "ReadFiles": (OWNER, {**DONE_TASK, "paths": ["a"]}, ""),
    "GetNode": (VIEWER, {"node": "node-0"}, ""),
    "ListNodes": (VIEWER, {}, ""),
    "DrainNodes": (OPERATOR, {"nodes": ["none"]}, "not-found"),
    "ResumeNodes": (OPERATOR, {"nodes": ["node-0"]}, ""),
    "MoveNodes": (OPERATOR, {"nodes": ["node-0"], "as_labelled": True}, ""),
    "RemoveNode": (OPERATOR, {"node": "none"}, "not-found"),
    "ForgetNode": (OPERATOR, {"node": "none"}, "not-found"),
    "ListImages": (VIEWER, {}, ""),
    "ListDataSets": (VIEWER, {}, ""),
    "LocateData": (VIEWER, {"data_set": "none"}, "not-found"),
    "AcceptData": (OPERATOR, {"data_set": "none", "node": "none"}, "not-found"),
    "ListRacks": (VIEWER, {}, ""),
    "MoveRack": (OPERATOR, {"rack": "none", "address": "127.0.0.1:1"}, "not-found"),
    "GetVersion": (VIEWER, {}, ""),
    "GetCaller": (VIEWER, {}, ""),
    "GetOverview": (VIEWER, {}, ""),
    "GetUsage": (VIEWER, {}, ""),
    "GetUsageHistory": (VIEWER, {}, ""),
    "WatchTopics": (VIEWER, {"tasks": ["done/task"]}, ""),
    "CreateLoginLink": (VIEWER, {}, ""),
    "GetQueue": (VIEWER, {}, ""),
    "GetPolicy": (VIEWER, {}, ""),
    "UpdatePolicy": (OPERATOR, {"policy": {"placement": "PLACEMENT_RULE_PACK"}}, ""),
    "ListRoles": (VIEWER, {}, ""),
    "UpdateRole": (OPERATOR, {"role": "tested", "weight": 2}, ""),
    "ResetRole": (OPERATOR, {"role": "none"}, "not-found"),
    "ListUsers": (VIEWER, {}, ""),
    "GetUser": (VIEWER, {"user": "tested"}, ""),
    "UpdateUser": (OPERATOR, {"user": "tested", "disabled": True}, ""),
    "ListFrameworks": (VIEWER, {}, ""),
    # The owner of the job is checked first. The job isn't a framework.
    "RemoveFramework": (OWNER, {"framework_id": "done"}, "not-found"),
    "ListOffers": (VIEWER, {}, ""),
    "ListPools": (VIEWER, {}, ""),
    "SetPools": (OPERATOR, {"pools": [POOL]}, ""),
    "RemovePool": (OPERATOR, {"pool": "none"}, "not-found"),
    "GetPoolLimit": (VIEWER, {}, ""),
    "UpdatePoolLimit": (OPERATOR, {"max_machines": 3}, ""),
    "ListMasters": (VIEWER, {}, ""),
    "ConfirmUpgrade": (OPERATOR, {"version": "99.0"}, "conflict"),
    "PromoteMaster": (OPERATOR, {"address": "127.0.0.1:1"}, "not-found"),
    "CreateToken": (OPERATOR, {"user": "nobody"}, ""),
    "CreateInvitation": (OPERATOR, {}, ""),
    "ListTokens": (OPERATOR, {}, ""),
    "RevokeToken": (OPERATOR, {"token_id": "0000000000000001"}, "not-found"),
    # Without a subscription, the master rejects the session after it has checked the level.
    "OpenSession": (OTHER, {"heartbeat": {}}, "invalid"),
}


def is_admitted(name: str, rank: int) -> bool:
    # Added tasks run under the owner's account, so not even an operator can add some.
    return rank == OWNER if name == "AddTasks" else rank >= CALLS[name][0]


class AccessTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        me, admin = getpass.getuser(), Client()
        logins = [(me, "VIEWER"), ("bin" if me == "nobody" else "nobody", "USER"), (me, "USER"), ("daemon", "OPERATOR")]
        cls.clients = [Client(None)] + [admin.login(*each) for each in logins]
        owner = cls.clients[OWNER]
        for job_id, spec in {
            "done": {"tasks": [{"task_id": "task", "command": ["echo", "hunter2"], "env": {"A": "hunter2"}}]},
            "busy": {"tasks": [{"task_id": "task", "command": ["sleep", "3000"], "cpus": 0.5}]},
            "waiting": {"tasks": [{"command": ["true"], "dependencies": [{"job_id": "busy"}]}]},
            "open": {"open": True},
            "closing": {"open": True},
        }.items():
            owner.CreateJob(job_id=job_id, spec=spec)
        for job_id, state in [("done", "COMPLETED"), ("busy", "RUNNING")]:
            wait_for("the state of the job", lambda: owner.GetJob(job_id=job_id)["state"] == f"JOB_STATE_{state}")

    def test_each_method_has_a_call(self):
        self.assertEqual(sorted(methods()), sorted(CALLS), "add each new method to CALLS")

    def test_grpc_admits_exactly_the_right_callers(self):
        for rank, client in enumerate(self.clients):
            for name, (_, fields, code) in CALLS.items():
                with self.subTest(method=name, rank=rank):
                    try:
                        client.call(name, **fields)
                        found = ("OK", "")
                    except grpc.RpcError as error:
                        found = reason(error)[:2]
                    if is_admitted(name, rank):
                        self.assertEqual((found[0] == "OK", found[1]), (not code, code))
                    else:
                        self.assertEqual(found, ("PERMISSION_DENIED" if rank else "UNAUTHENTICATED", "denied"))

    def test_http_admits_exactly_the_right_callers(self):
        for name, (_, fields, code) in CALLS.items():
            rule = http_rule(methods()[name])
            self.assertEqual(rule is None, methods()[name].client_streaming, name)
            for rank, client in enumerate(self.clients if rule else []):
                with self.subTest(method=name, rank=rank):
                    found = request_http(rule, fields, client.token)
                    if is_admitted(name, rank):
                        self.assertEqual(found, ({"": 200, "not-found": 404, "conflict": 409}[code], code))
                    else:
                        self.assertEqual(found, (403 if rank else 401, "denied"))

    def test_only_the_owner_and_operators_see_commands(self):
        for rank in [VIEWER, OTHER, OWNER, OPERATOR]:
            for name, fields in [
                ("GetTask", DONE_TASK),
                ("WatchTopics", {"tasks": ["done/task"]}),
                *[(name, {**DONE, "include_details": True}) for name in ["ListTasks", "StreamTasks", "WatchTasks"]],
            ]:
                with self.subTest(method=name, rank=rank):
                    self.assertEqual("hunter2" in str(self.clients[rank].call(name, **fields)), rank >= OWNER)
            found = self.clients[rank].ListTasks(text="hunter2")
            self.assertEqual(bool(found.get("tasks")), rank >= OWNER, rank)

    def test_only_the_owner_and_operators_see_the_paths_in_records(self):
        task = {"command": ["true"], "directory": "/private", "stdout_path": "out"}
        job = self.clients[OWNER].CreateJob(spec={"hold": True, "tasks": [task]})
        for rank in [VIEWER, OTHER, OWNER, OPERATOR]:
            found = self.clients[rank].call("StreamRecords", numbers=[job["job_id"]], include_details=True)
            self.assertEqual(str(found).count("/private"), 2 if rank >= OWNER else 0, rank)

    def test_only_operators_see_the_options_of_pools(self):
        secrets = {"options_json": '{"a": "hunter2"}', "package_url": "https://hunter2", "agent_arguments": ["hunter2"]}
        self.clients[OPERATOR].SetPools(pools=[{**POOL, **secrets, "package_sha256": "0" * 64}])
        for rank in [VIEWER, OWNER, OPERATOR]:
            self.assertEqual(str(self.clients[rank].ListPools()).count("hunter2"), 3 if rank == OPERATOR else 0)

    def test_a_framework_belongs_to_its_owner(self):
        own = Session(self.clients[OWNER], framework_id="owned", failover_timeout="3000s")
        self.addCleanup(own.close)
        own.next("subscribed")
        other = self.clients[OTHER]
        denied = ("PERMISSION_DENIED", "denied", "framework_id")
        self.assertEqual(other.failure("RemoveFramework", framework_id="owned"), denied)
        namesake = Session(other, framework_id="owned")
        self.addCleanup(namesake.close)
        namesake.next("subscribed")
        self.assertEqual(other.RemoveFramework(framework_id="owned"), {})
        self.assertEqual(namesake.end()[0], "ABORTED")
        self.assertEqual(self.clients[OWNER].RemoveFramework(framework_id="owned"), {})
        self.assertEqual(own.end()[0], "ABORTED")
