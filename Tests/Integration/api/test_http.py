"""Tests how HTTP requests under /v1/ become calls of the public API. It needs a cluster."""
import gzip
import json
import os
import re
import unittest
from http.client import HTTPConnection
from pathlib import Path

import pytest
from reflected import OPERATOR
from support import wait_for

pytestmark = pytest.mark.api


@pytest.fixture(scope="module", autouse=True)
def submit_jobs(api_cluster):
    global reeve
    reeve = api_cluster.reeve
    reeve("submit", "--id", "done", "--wait", "--array", "0-2", "--", "echo", "hello")
    reeve("submit", "--id", "held", "--hold", "--", "true")


class HTTPTests(unittest.TestCase):
    def open(self, method, path, body=None, token=OPERATOR, **headers):
        token = os.environ["API_TOKEN"] if token == OPERATOR else token
        self.connection = connection = HTTPConnection(os.environ["API_URL"].removeprefix("http://"))
        self.addCleanup(connection.close)
        headers = {name.replace("_", "-"): value for name, value in headers.items()}
        if token:
            headers["Authorization"] = f"Bearer {token}"
        connection.request(method, path, json.dumps(body) if isinstance(body, dict) else body, headers)
        return connection.getresponse()

    def ask(self, *request, **options):
        response = self.open(*request, **options)
        body = response.read()
        self.assertEqual(response.status, 200, body)
        return json.loads(body)

    def failure(self, *request, **options):
        self.response = self.open(*request, **options)
        self.error = json.load(self.response)
        self.assertEqual(self.response.headers["Content-Type"], "application/json")
        self.assertEqual(list(self.error), ["code", "field", "message", "hint"])
        return self.response.status, self.error["code"], self.error["field"]

    def test_the_path_and_the_query_set_fields(self):
        self.assertEqual(self.ask("GET", "/v1/jobs/d%6Fne/tasks/echo.1")["taskId"], "echo.1")
        for query in ["jobId=done&pageSize=2&includeDetails=true", "job_id=done&page_size=2&include_details=true"]:
            tasks = self.ask("GET", f"/v1/tasks?{query}")["tasks"]
            self.assertEqual([task["details"]["command"] for task in tasks], [["echo", "hello"]] * 2)
        query = "states=JOB_STATE_COMPLETED&states=1&orderBy=create_time+desc&since=2001-01-01T00:00:00%2B01:00"
        found = [job["jobId"] for job in self.ask("GET", f"/v1/jobs?{query}")["jobs"]]
        self.assertEqual([name for name in found if name in ("done", "held")], ["held", "done"])

    def test_the_body_sets_fields_and_may_be_empty(self):
        spec = {"hold": True, "tasks": [{"command": ["true"], "memoryBytes": 2 << 20, "time_limit": "90s"}]}
        self.assertEqual(self.ask("POST", "/v1/jobs", {"jobId": "body", "spec": spec})["state"], "JOB_STATE_PENDING")
        self.ask("PATCH", "/v1/jobs/body", {"jobId": "body", "priority": 7})
        task = self.ask("GET", "/v1/jobs/body/tasks/0")
        self.assertEqual((task["priority"], task["resources"]["memoryBytes"]), (7, "2097152"))
        self.assertEqual(task["details"]["timeLimit"], "90s")
        self.assertEqual(self.ask("POST", "/v1/jobs/body:cancel")["state"], "JOB_STATE_CANCELLED")
        policy = self.ask("GET", "/v1/policy")
        self.assertEqual(self.ask("POST", "/v1/policy:set", policy), policy)

    def test_a_wrong_parameter_is_named(self):
        for query, code, field in [
            ("pagesize=1", "unknown-key", "pagesize"),
            ("pageSize=1&page_size=2", "duplicate", "page_size"),
            ("pageSize=many", "invalid", "page_size"),
            ("pageSize=99999999999", "invalid", "page_size"),
            ("pageSize", "invalid", "pageSize"),
            ("states=failed", "invalid", "states[0]"),
            ("states=77", "invalid", "states"),
            ("includeDetails=yes", "invalid", "include_details"),
            ("since=yesterday", "invalid", "since"),
            ("user=%ff", "invalid", "user"),
        ]:
            for path in ["/v1/tasks", "/v1/tasks:stream"]:
                with self.subTest(f"{path}?{query}"):
                    self.assertEqual(self.failure("GET", f"{path}?{query}"), (400, code, field))
                    self.assertTrue(self.error["hint"])

    def test_a_wrong_body_is_named_and_changes_nothing(self):
        for task, code, field in [
            ({"cpu": 1}, "unknown-key", "spec.tasks[1].cpu"),
            ({"cpus": "all"}, "invalid", "spec.tasks[1].cpus"),
            ({"command": "true"}, "invalid", "spec.tasks[1].command"),
            ({"command": [None]}, "invalid", "spec.tasks[1].command[0]"),
            ({"array": 5}, "invalid", "spec.tasks[1].array"),
            ({"timeLimit": "5m"}, "invalid", "spec.tasks[1].time_limit"),
            ({"onNodeLoss": "PANIC"}, "invalid", "spec.tasks[1].on_node_loss"),
            ({"onNodeLoss": 77}, "invalid", "spec.tasks[1].on_node_loss"),
            ({"env": {"A": 1}}, "invalid", 'spec.tasks[1].env["A"]'),
        ]:
            with self.subTest(task):
                body = {"jobId": "wrong", "spec": {"tasks": [{"command": ["true"]}, {"command": ["true"], **task}]}}
                self.assertEqual(self.failure("POST", "/v1/jobs", body), (400, code, field))
        self.assertEqual(self.failure("POST", "/v1/jobs", '{"jobId": "wrong"')[:2], (400, "syntax"))
        self.assertEqual(self.failure("POST", "/v1/jobs", "[]")[:2], (400, "invalid"))
        self.assertEqual(self.failure("GET", "/v1/jobs/wrong")[:2], (404, "not-found"))

    def test_the_error_for_yaml_says_where_a_job_file_goes(self):
        for status, headers in [(400, {}), (415, {"Content_Type": "application/yaml"})]:
            self.assertEqual(self.failure("POST", "/v1/jobs", "tasks:\n- command: ls\n", **headers)[0], status)
            self.assertIn('"jobFile"', self.error["hint"])

    def test_no_part_of_a_request_is_ignored(self):
        cancel = ("POST", "/v1/jobs/held:cancel")
        self.assertEqual(self.failure(*cancel, {"jobId": "done"}), (400, "invalid", "job_id"))
        self.assertEqual(self.failure("POST", "/v1/jobs/held:cancel?jobId=done"), (400, "unknown-key", "jobId"))
        self.assertEqual(self.failure(*cancel, "{}", Content_Type="text/xml"), (415, "invalid", "Content-Type"))
        self.assertEqual(self.failure(*cancel, " " * (4 << 20) + "{}")[:2], (413, "too-large"))
        self.assertEqual(self.failure("GET", "/v1/jobs", {"user": "ada"})[:2], (400, "invalid"))
        self.assertEqual(self.ask("GET", "/v1/jobs/held")["state"], "JOB_STATE_PENDING")

    def test_unknown_paths_and_methods_are_errors_of_the_api(self):
        for path in ["/v1", "/v1/nothing", "/v1/jobs/", "/v1/jobs/done/tasks/0.0/more"]:
            self.assertEqual(self.failure("GET", path)[:2], (404, "not-found"))
        self.assertEqual(self.failure("GET", "/v1/jobs/held:cancel")[0], 405)
        self.assertEqual(self.response.headers["Allow"], "POST")

    def test_the_gate_protects_each_path(self):
        for path in ["/v1/jobs", "/v1/jobs/done:watch", "/v1/openapi.json"]:
            self.assertEqual(self.failure("GET", path, token=None)[:2], (401, "denied"))
            self.assertEqual(self.response.headers["WWW-Authenticate"], "Bearer")
            self.assertEqual(self.failure("GET", path, token=None, Host="evil.example"), (403, "denied", "Host"))
        found = self.failure("POST", "/v1/jobs/held:cancel", token=None, Origin="http://evil.example")
        self.assertEqual(found, (403, "denied", "Origin"))
        self.assertEqual(self.response.headers["X-Content-Type-Options"], "nosniff")

    def test_a_stream_has_three_formats(self):
        path = "/v1/tasks:stream?jobId=done&pageSize=2"
        items = self.ask("GET", path)
        self.assertEqual([len(item["result"]["tasks"]) for item in items], [2, 1])
        pages = [item["result"]["tasks"] for item in items]
        lines = self.open("GET", path, Accept="application/x-ndjson")
        self.assertEqual([json.loads(line)["result"]["tasks"] for line in lines], pages)
        text = self.open("GET", path, Accept="text/event-stream").read().decode()
        events = re.findall(r"event: (\w+)\ndata: (.*)\n\n", text)
        self.assertEqual([(kind, json.loads(data).get("tasks")) for kind, data in events],
                         [("result", pages[0]), ("result", pages[1]), ("end", None)])
        self.assertEqual(self.failure("GET", "/v1/jobs/missing:watch")[:2], (404, "not-found"))

    def test_a_stream_ends_with_an_error_when_its_token_is_revoked(self):
        reeve("submit", "--id", "watched", "--hold", "--", "true")
        token = re.search("^token=(.*)", reeve("token", "create", "--user", "eve", "--access", "viewer"), re.M)[1]
        stream = self.open("GET", "/v1/jobs/watched:watch", token=token, Accept="application/x-ndjson")
        self.assertEqual(json.loads(stream.readline())["result"]["state"], "JOB_STATE_PENDING")
        self.assertEqual(self.failure("POST", "/v1/jobs/watched:cancel", token=token)[:2], (403, "denied"))
        reeve("token", "revoke", *reeve("token", "list", "-o", "name").split())
        reeve("cancel", "watched")
        self.assertEqual([json.loads(line)["error"]["code"] for line in stream], ["denied"])

    def test_an_abandoned_stream_does_not_break_other_calls_to_its_node(self):
        spec = {"tasks": [{"command": ["sh", "-c", "echo started; sleep 300"], "cpus": 0.5}]}
        self.ask("POST", "/v1/jobs", {"jobId": "resized", "spec": spec})
        self.addCleanup(reeve, "cancel", "resized")
        wait_for("the start", lambda: self.ask("GET", "/v1/jobs/resized")["state"] == "JOB_STATE_RUNNING")
        for _ in range(200):
            self.open("GET", "/v1/jobs/resized/tasks/0/logs").close()
            self.connection.close()
            self.ask("POST", "/v1/jobs/resized/tasks/0:resize", {"cpus": 0.5})

    def test_both_prefixes_are_compressed_as_the_client_accepts(self):
        for path in ["/v1/openapi.json", "/api/v1/openapi.json"]:
            for accepted, encoding in [("gzip, zstd", "zstd"), ("gzip;q=0", None), ("zstd;q=0, GZIP", "gzip")]:
                response = self.open("GET", path, Accept_Encoding=accepted)
                self.assertEqual(response.headers["Content-Encoding"], encoding)
            self.assertEqual(json.loads(gzip.decompress(response.read())), self.ask("GET", path))

    def test_the_description_is_complete(self):
        description = self.ask("GET", "/v1/openapi.json")
        operations = [operation for path in description["paths"].values() for operation in path.values()]
        self.assertEqual(len({operation["operationId"] for operation in operations}), len(operations))
        for operation in operations:
            self.assertTrue(operation["summary"] and operation["tags"], operation["operationId"])
            self.assertLessEqual({"200", "400", "401", "403", "404", "409", "503"}, set(operation["responses"]))
        models = description["components"]["schemas"]
        references = set(re.findall(r'"\$ref": "([^"]*)"', json.dumps(description)))
        self.assertLessEqual(references, {f"#/components/schemas/{name}" for name in models})
        self.assertEqual(models["Job"]["properties"]["createTime"]["format"], "date-time")
        self.assertEqual(models["JobFile"]["required"], ["tasks"])
        # Each method that takes a single request has a path.
        protos = "".join(path.read_text() for path in (Path(__file__).parents[3] / "proto/reeve/api/v1").iterdir())
        self.assertEqual({each["operationId"] for each in operations}, set(re.findall(r"rpc (\w+)\((?!stream )", protos)))
