"""Runs sessions of FrameworkService, and the programs in its manual. It needs an idle cluster."""
import base64
import os
import re
import subprocess
import sys
import time
import unittest
from pathlib import Path

import pytest
from reflected import Client, Session
from support import PATIENCE_SECONDS, REPOSITORY, wait_for

pytestmark = pytest.mark.api
UP_OPTIONS = ["--nodes", "3", "--racks", "2"]

SLICE = {"cpus": 1, "memory_bytes": str(64 << 20)}
TASK = {"task_id": "a", "command": ["true"]}


@pytest.fixture(scope="module", autouse=True)
def connect_client(api_cluster):
    global api
    api = Client()


def demand(**fields) -> dict:
    return {"demands": [{"key": 7, "resources": SLICE, "count": 1, **fields}]}


def line(text: bytes) -> str:
    return base64.b64encode(text).decode()


def listed(framework_id: str) -> dict | None:
    return next((each for each in api.ListFrameworks()["frameworks"] if each["framework_id"] == framework_id), None)


class FrameworkTests(unittest.TestCase):
    def subscribe(self, framework_id: str, **fields) -> Session:
        session = Session(api, framework_id=framework_id, **fields)
        self.addCleanup(session.close)
        self.subscribed = session.next("subscribed")
        return session

    def launch(self, session: Session, **task) -> dict:
        """Demands one slice, and launches a task in it. Returns the request."""
        self.assertEqual(session.ask(set_demand=demand()), {"count": "1"})
        (offer,) = session.next("offers")["offers"]
        accept = {"offer_ids": [offer["offer_id"]], "tasks": [task], "request_id": task["task_id"]}
        self.assertEqual(session.ask(accept=accept), {"count": "1", "used_slices": [1]})
        return accept

    def test_tasks_run_in_offered_slices_and_report_their_ends(self):
        session = self.subscribe("whole", display_name="A test", role="lab")
        self.assertEqual(self.subscribed, {"framework_id": "whole", "job_id": "whole"})
        script = 'until grep -qx end "$REEVE_MESSAGES"; do sleep 0.05; done 2>/dev/null; cat "$REEVE_MESSAGES"; exit 3'
        accept = self.launch(session, task_id="reader", shell_command=script)
        running = session.update("reader", "RUNNING")
        self.assertEqual((listed("whole")["offer_counts"], api.GetJob(job_id="whole")["framework_id"]), ({"accepted": "1"}, "whole"))
        loads = [load for node in api.ListNodes(loads=True)["nodes"] for load in node.get("loads", [])]
        self.assertIn({"framework_id": "whole", "user": api.GetCaller()["user"], "task_count": 1, "cpus": 1, "part": 0.5}, loads)
        self.assertNotIn("exit_code", running)
        self.assertEqual(session.ask(accept=accept), {"count": "1"})
        shown = listed("whole")
        self.assertEqual((shown["display_name"], shown["role"], shown["used"]), ("A test", "lab", SLICE))
        self.assertEqual(shown["task_counts"], {"total": 1, "running": 1})
        for text in [b"hello", b"end"]:
            self.assertNotIn("error", session.ask(send_message={"task_id": "reader", "line": line(text)}))
        ended = session.update("reader", "FAILED")
        self.assertEqual((ended["reason"], ended["exit_code"]), ("FAILURE_REASON_EXIT_CODE", 3))
        self.assertEqual((ended["node"], ended["attempt_id"]), (running["node"], running["attempt_id"]))
        output = api.StreamLogs(job_id="whole", task_id="reader", stream="LOG_STREAM_STDOUT")
        self.assertEqual(output["data"], line(b"hello\nend\n"))

        self.launch(session, task_id="sleeper", command=["sleep", "3000"])
        self.assertEqual(session.ask(kill={"task_ids": ["sleeper"]}), {"count": "1"})
        self.assertEqual(session.update("sleeper", "CANCELLED")["reason"], "FAILURE_REASON_CANCELLED")
        self.assertEqual(session.ask(reconcile={"task_ids": ["none"]}), {})
        self.assertEqual(session.update("none", None), {"task_id": "none"})
        self.assertEqual(session.ask(tear_down={}), {})
        self.assertEqual(session.end()[0], "ABORTED")
        resumed = Session(api, framework_id="whole", job_id="whole")
        self.assertEqual(resumed.end(), ("ABORTED", "conflict", "subscribe.framework_id"))

    def test_a_result_comes_again_until_it_is_acknowledged(self):
        first = self.subscribe("again", failover_timeout="3000s")
        self.launch(first, **TASK)
        self.assertEqual(first.update("a", "COMPLETED")["exit_code"], 0)
        second = self.subscribe("again", failover_timeout="3000s")
        self.assertEqual((self.subscribed.get("resumed"), first.end()[0]), (True, "ABORTED"))
        second.send(acknowledge={"update_ids": [second.update("a", "COMPLETED")["update_id"]]})
        # This is the next reply, so the request without a serial got none.
        self.assertEqual(second.ask(reconcile={}), {})
        second.close()
        self.assertIn("remaining_failover", wait_for("the disconnection", lambda: "connected" not in listed("again") and listed("again")))
        api.RemoveFramework(framework_id="again")
        self.assertIsNone(listed("again"))

    def test_offers_are_declined_and_rescinded(self):
        session = self.subscribe("choosy")
        session.ask(set_demand=demand(pinned=True, constraints=[{"attribute": "node", "values": ["node-1"]}]))
        (offer,) = session.next("offers")["offers"]
        self.assertEqual([offer[key] for key in ["demand_key", "resources", "count", "node"]], [7, SLICE, 1, "node-1"])
        (shown,) = api.ListOffers()["offers"]
        self.assertEqual((shown["offer_id"], shown["framework_id"]), (offer["offer_id"], "choosy"))
        self.assertEqual(listed("choosy")["wait_reason"], "FRAMEWORK_WAIT_REASON_OFFERED")
        self.assertEqual(session.ask(decline={"offer_ids": [1, offer["offer_id"]]}), {"count": "1"})
        (offer,) = session.next("offers")["offers"]
        session.send(set_demand={})
        rescinded = {"offer_ids": [offer["offer_id"]], "reason": "RESCIND_REASON_NOT_DEMANDED"}
        self.assertEqual(session.next("rescinded"), rescinded)
        self.assertEqual(listed("choosy")["offer_counts"], {"declined": "1", "rescinded": "1"})
        session.close()
        wait_for("the end of the framework", lambda: listed("choosy") is None)

    def test_a_wrong_request_names_its_field_and_the_session_continues(self):
        session = self.subscribe("clumsy")
        session.ask(set_demand=demand())
        offer_ids = [session.next("offers")["offers"][0]["offer_id"]]

        def accept(**task):
            return {"accept": {"offer_ids": offer_ids, "tasks": [{**TASK, **task}]}}

        first = "set_demand.demands[0]"
        for request, code, field in [
            ({}, "invalid", "request"),
            ({"subscribe": {"framework_id": "clumsy"}}, "invalid", "subscribe"),
            ({"set_demand": demand(count=-1)}, "invalid", f"{first}.count"),
            ({"set_demand": demand(resources={})}, "invalid", f"{first}.resources"),
            ({"set_demand": demand(resources={"cpus": "NaN"})}, "invalid", f"{first}.resources.cpus"),
            ({"set_demand": demand(resources={"cpus": 999})}, "exceeds-largest-node", f"{first}.resources.cpus"),
            ({"set_demand": demand(preferred_racks=["none"])}, "not-found", f"{first}.preferred_racks"),
            ({"set_demand": demand(preference_timeout="-1s")}, "invalid", f"{first}.preference_timeout"),
            ({"set_demand": {"demands": demand()["demands"] * 2}}, "duplicate", "set_demand.demands[1].key"),
            ({"set_demand": {"demands": demand()["demands"] * 257}}, "too-large", "set_demand.demands"),
            ({"set_demand": demand(resources={"cpus": 1, "memory_bytes": 5})}, "invalid", f"{first}.resources.memory_bytes"),
            ({"set_demand": demand(gpus=1.5)}, "invalid", f"{first}.gpus"),
            ({"set_demand": demand(custom_resources={"port": 0})}, "invalid", f"{first}.custom_resources.port"),
            ({"set_demand": demand(inputs=["../a"])}, "invalid", f"{first}.inputs[0]"),
            ({"locate": {"inputs": ["a"] * 1001}}, "too-large", "locate.inputs"),
            ({"set_progress": {"unit": "calls", "total": 1, "completed": 1, "failed": 1}}, "invalid", "set_progress.failed"),
            ({"tear_down": {"state": "JOB_STATE_RUNNING"}}, "invalid", "tear_down.state"),
            ({"accept": {"offer_ids": offer_ids}}, "invalid", "accept.tasks"),
            ({"accept": {"tasks": [TASK]}}, "invalid", "accept.offer_ids"),
            ({"accept": {"offer_ids": [1], "tasks": [TASK]}}, "conflict", "accept.offer_ids[0]"),
            ({"accept": {"offer_ids": offer_ids, "tasks": [TASK], "request_id": "a b"}}, "invalid", "accept.request_id"),
            (accept(command=[]), "invalid", "accept.tasks[0].command"),
            (accept(task_id="a/b"), "invalid", "accept.tasks[0].task_id"),
            (accept(cpus=2), "too-large", "accept.tasks[0]"),
            (accept(begin_time="1970-01-01T00:00:00Z"), "invalid", "accept.tasks"),
            (accept(begin_time=time.strftime("%FT%TZ", time.gmtime(time.time() + 86_400))), "invalid", "accept.tasks"),
            ({"batch": {"requests": [{"tear_down": {}}]}}, "invalid", "batch"),
            ({"decline": {}}, "invalid", "decline.offer_ids"),
            ({"decline": {"offer_ids": offer_ids, "duration": "-1s"}}, "invalid", "decline.duration"),
            ({"kill": {}}, "invalid", "kill.task_ids"),
            ({"reconcile": {"task_ids": ["a"] * 10_001}}, "too-large", "reconcile.task_ids"),
            ({"send_message": {"task_id": "none"}}, "not-found", "send_message.task_id"),
            ({"send_message": {"task_id": "a", "line": line(b"a\nb")}}, "invalid", "send_message.line"),
        ]:
            with self.subTest(request=str(request)[:200]):
                error = session.ask(**request)["error"]
                self.assertEqual((error["code"], error["field"]), (code, field))
        session.send(kill={})
        self.assertEqual(list(session.next("reply")), ["error"])
        self.assertEqual(listed("clumsy")["task_counts"], {})
        self.assertEqual(api.HoldJob(job_id="clumsy")["job_id"], "clumsy")

    def test_each_request_of_a_batch_gets_its_own_reply(self):
        wrong = [{"kill": {}}, {"subscribe": {"framework_id": "a"}}, {"batch": {"requests": [{"tear_down": {}}]}}]
        right = [{"serial": serial, "acknowledge": {}} for serial in range(1, 101)]
        for batches in [False, True]:
            session = Session(api, framework_id=f"batches-{batches}", batches=batches)
            self.addCleanup(session.close)
            session.send(batch={"requests": [*wrong, {"heartbeat": {}}, *right]})
            replies = []
            while len(replies) < len(wrong + right):
                event = next(session.responses)
                self.assertTrue(batches or "batch" not in event)
                replies += [each["reply"] for each in event.get("batch", {}).get("responses", [event]) if "reply" in each]
            self.assertEqual([reply["error"]["field"] for reply in replies[:3]], ["kill.task_ids", "subscribe", "batch"])
            self.assertEqual(replies[3:], [{"serial": str(request["serial"])} for request in right])
            session.close()
            wait_for("the end of the framework", lambda: listed(f"batches-{batches}") is None)

    def test_a_flood_of_reconciles_does_not_reach_the_core(self):
        session = self.subscribe("flood")
        session.send(batch={"requests": [{"serial": 1, "reconcile": {}}] * 20})
        codes = [session.next("reply").get("error", {}).get("code") for _ in range(20)]
        self.assertEqual(codes, ["unavailable"] * 16 + [None] * 4)
        self.assertEqual(session.ask(reconcile={}), {})
        session.close()
        wait_for("the end of the framework", lambda: listed("flood") is None)

    def test_a_wrong_subscription_ends_the_session(self):
        for fields, field in [
            ({}, "framework_id"),
            ({"framework_id": "queue"}, "framework_id"),
            ({"framework_id": "a", "role": "a b"}, "role"),
            ({"framework_id": "a", "display_name": "a\nb"}, "display_name"),
            ({"framework_id": "a", "failover_timeout": "-1s"}, "failover_timeout"),
            ({"framework_id": "a", "answer_time": "6s"}, "answer_time"),
        ]:
            self.assertEqual(Session(api, **fields).end(), ("INVALID_ARGUMENT", "invalid", f"subscribe.{field}"))
        self.assertIsNone(listed("a"))

    @pytest.mark.usefixtures("generated_code")
    def test_the_programs_of_the_manual_run_all_their_tasks(self):
        page = (REPOSITORY / "Sources/Manual/programs/frameworks.md").read_text()
        programs = re.findall(r"```python\n(.*?)```", page, re.DOTALL)
        programs.append((REPOSITORY / "Examples/api/framework_with_grpc.py").read_text())
        self.assertEqual(len(programs), 2)
        environment = {**os.environ, "PYTHONPATH": f"{Path.cwd()}:{REPOSITORY}/Sources/Clients/reeve-python/src"}
        for program in programs:
            command = [sys.executable, "-c", program]
            ended = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=PATIENCE_SECONDS)
            self.assertEqual(ended.returncode, 0, ended.stderr)
            self.assertEqual({each.split(":")[0] for each in ended.stdout.splitlines()}, {f"frame-{n}" for n in range(5)})
            self.assertNotIn("failed", ended.stdout.lower())
