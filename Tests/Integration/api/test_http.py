"""Tests how HTTP requests under /v1/ become calls of the public API. It needs a cluster."""
import base64
import gzip
import io
import json
import os
import re
import unittest
from http.client import HTTPConnection
from pathlib import Path

import pytest
from google.protobuf import message_factory, proto
from reflected import OPERATOR, methods
from support import wait_for

pytestmark = pytest.mark.api
PROTOBUF = "application/x-protobuf"


def message(name):
    pool = methods()["GetJob"].containing_service.file.pool
    return message_factory.GetMessageClass(pool.FindMessageTypeByName(f"reeve.api.v1.{name}"))


def encoded(name, **fields):
    return message(name)(**fields).SerializeToString()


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

    def listed(self, kind, query, token=""):
        """The IDs of the jobs or tasks on all pages."""
        page = self.ask("GET", f"/v1/{kind}s?{query}&pageToken={token}")
        rest = self.listed(kind, query, page["nextPageToken"]) if "nextPageToken" in page else []
        return [each[f"{kind}Id"] for each in page.get(f"{kind}s", [])] + rest

    def failure(self, *request, **options):
        self.response = self.open(*request, **options)
        self.error = json.load(self.response)
        self.assertEqual(self.response.headers["Content-Type"], "application/json")
        self.assertEqual(list(self.error), ["code", "field", "message", "hint"])
        return self.response.status, self.error["code"], self.error["field"]

    def decoded(self, name, status, *request, **options):
        response = self.open(*request, **{"Content_Type": PROTOBUF, **options})
        self.assertEqual((response.status, response.headers["Content-Type"]), (status, PROTOBUF))
        return message(name).FromString(response.read())

    def test_protobuf_is_accepted_and_returned(self):
        body = encoded("CreateJobRequest", job_id="binary", request_id="binary", spec={"tasks": [{"command": ["seq", "9999"]}]})
        self.assertEqual(self.decoded("Job", 200, "POST", "/v1/jobs", body).job_id, "binary")
        self.addCleanup(self.ask, "DELETE", "/v1/jobs/binary")
        self.ask("POST", "/v1/jobs", body, Content_Type=PROTOBUF, Accept=f"{PROTOBUF}; q=0.5, application/json")
        reeve("wait", "binary")
        stream, output = io.BytesIO(self.open("GET", "/v1/jobs/binary/tasks/0/logs", Accept=PROTOBUF).read()), b""
        while (item := proto.parse_length_prefixed(message("StreamItem"), stream)) is not None:
            self.assertFalse(item.HasField("error"))
            output += message("StreamLogsResponse").FromString(item.result).data
        self.assertEqual(list(map(int, output.split())), list(range(1, 10_000)))
        policy = self.decoded("Policy", 200, "GET", "/v1/policy")
        change = message("UpdatePolicyRequest")(policy=policy)
        self.assertEqual(self.decoded("Policy", 200, "PATCH", "/v1/policy", change.SerializeToString()), policy)

    def test_errors_are_protobuf_too(self):
        for status, code, *request in [
            (404, "not-found", "GET", "/v1/jobs/missing:watch"),
            (404, "not-found", "GET", "/v1/nothing"),
            (401, "denied", "GET", "/v1/jobs", None, None),
            (400, "syntax", "POST", "/v1/jobs", b"{}"),
            (400, "unknown-key", "POST", "/v1/jobs", b"\xf8\x07\x01"),
            (400, "invalid", "POST", "/v1/jobs/done:cancel", encoded("CancelJobRequest", job_id="held")),
            # The encoded path would complete this field.
            (400, "syntax", "POST", "/v1/jobs/done:cancel", b"\x0a\x06"),
        ]:
            self.assertEqual(self.decoded("ApiError", status, *request).code, code, request)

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
        self.assertEqual(self.ask("PATCH", "/v1/policy", {"policy": policy}), policy)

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

    def test_a_wrong_value_is_named(self):
        logs = "jobs/done/tasks/echo.0/logs"
        for path, status, field in [
            ("jobs?pageToken=x", 400, "page_token"),
            ("jobs?label=red", 400, "label"),
            ("jobs/%FF%FE", 400, "job_id"),
            ("jobs/../../../etc/passwd", 404, ""),
            ("jobs/done/tasks/..%2F..%2Fetc%2Fpasswd/logs", 400, "task_id"),
            ("jobs/missing/graph", 404, "job_id"),
            ("jobs/missing/failures", 404, "job_id"),
            ("jobs/done/timeline?binCount=501", 400, "bin_count"),
            ("jobs:explain?jobId=missing", 404, "job_id"),
            ("jobs:explain?limit=-1", 400, "limit"),
            ("jobs/missing/state-map", 404, "job_id"),
            ("jobs/done/state-map?startPosition=-1", 400, "start_position"),
            ("jobs/done/state-map?limit=1000001", 400, "limit"),
            ("tasks?node=missing", 404, "node"),
            ("tasks?startPosition=1", 400, "job_id"),
            ("tasks?jobId=missing&startPosition=1", 404, "job_id"),
            ("tasks?jobId=done&startPosition=-1", 400, "start_position"),
            ("tasks?jobId=done&startPosition=1&orderBy=end_time", 400, "start_position"),
            (f"{logs}?tailBytes=-1", 400, "tail_bytes"),
            (f"{logs}?tailBytes=1&tailLines=1", 400, "tail_bytes"),
            ("topics:watch", 400, "job_ids"),
            ("topics:watch?jobIds=a+b", 400, "job_ids"),
            ("topics:watch?" + "&".join(f"jobIds={i}" for i in range(101)), 400, "job_ids"),
            *[(f"topics:watch?tasks={task}", 400, "tasks") for task in ["", "done", "done/", "/a", "a+b/c"]],
        ]:
            with self.subTest(path):
                self.assertEqual(self.failure("GET", f"/v1/{path}")[::2], (status, field))

    def test_a_wrong_job_file_is_named_and_changes_nothing(self):
        for task, status, key in [("id: a", 400, "command"), ("command: a, cpus: -1", 400, "cpus"),
                                  ("command: a, cpus: 900", 422, "cpus")]:
            body = {"jobId": "wrong", "jobFile": f"tasks: [{{{task}}}]"}
            self.assertEqual(self.failure("POST", "/v1/jobs", body)[::2], (status, f"job_file.tasks[0].{key}"))
        self.assertEqual(self.failure("POST", "/v1/jobs", " " * (64 << 20) + "{}")[:2], (413, "too-large"))
        self.assertEqual(self.failure("GET", "/v1/jobs/wrong")[0], 404)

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
        binary, item = self.open("GET", "/v1/jobs/watched:watch", token=token, Accept=PROTOBUF), message("StreamItem")
        self.assertFalse(proto.parse_length_prefixed(item, binary).HasField("error"))
        stream = self.open("GET", "/v1/jobs/watched:watch", token=token, Accept="application/x-ndjson")
        self.assertEqual(json.loads(stream.readline())["result"]["state"], "JOB_STATE_PENDING")
        self.assertEqual(self.failure("POST", "/v1/jobs/watched:cancel", token=token)[:2], (403, "denied"))
        reeve("token", "revoke", *reeve("token", "list", "-o", "name").split())
        reeve("cancel", "watched")
        self.assertEqual([json.loads(line)["error"]["code"] for line in stream], ["denied"])
        *_, last = iter(lambda: proto.parse_length_prefixed(item, binary), None)
        self.assertEqual(last.error.code, "denied")

    def test_an_abandoned_stream_does_not_break_other_calls_to_its_node(self):
        spec = {"tasks": [{"command": ["sh", "-c", "echo started; sleep 300"], "cpus": 0.5}]}
        self.ask("POST", "/v1/jobs", {"jobId": "resized", "spec": spec})
        self.addCleanup(reeve, "cancel", "resized")
        wait_for("the start", lambda: self.ask("GET", "/v1/jobs/resized")["state"] == "JOB_STATE_RUNNING")
        for _ in range(200):
            self.open("GET", "/v1/jobs/resized/tasks/0/logs").close()
            self.connection.close()
            self.ask("POST", "/v1/tasks:resize", {"selector": {"jobId": "resized"}, "change": {"cpus": 0.5}})

    def test_responses_are_compressed_as_the_client_accepts(self):
        path = "/v1/openapi.json"
        for accepted, encoding in [("gzip, zstd", "zstd"), ("gzip;q=0", None), ("zstd;q=0, GZIP", "gzip")]:
            response = self.open("GET", path, Accept_Encoding=accepted)
            self.assertEqual(response.headers["Content-Encoding"], encoding)
        self.assertEqual(json.loads(gzip.decompress(response.read())), self.ask("GET", path))

    def test_output_is_also_plain_text(self):
        path = "/v1/jobs/done/tasks/echo.0/logs"
        for headers in [{"Accept": "text/plain"}, {"Sec_Fetch_Mode": "navigate"}]:
            response = self.open("GET", path, **headers)
            self.assertEqual((response.headers["Content-Type"], response.read()), ("text/plain; charset=utf-8", b"hello\n"))
        tail = self.ask("GET", f"{path}?tailBytes=3", Accept="application/json, text/plain")[0]["result"]
        self.assertEqual((tail["offset"], base64.b64decode(tail["data"])), ("3", b"lo\n"))

    def test_a_login_link_works_once(self):
        link = self.ask("POST", "/v1/login-links")
        self.assertEqual(f"http://{link['address']}", os.environ["API_URL"])
        logins = [self.open("GET", f"/login?code={link['code']}", token=None) for _ in range(2)]
        self.assertEqual(["Set-Cookie" in each.headers for each in logins], [True, False])

    def test_the_graph_and_the_positions_of_a_job_include_its_additions(self):
        def task(name, command, after=None, **more):
            return {"taskId": name, "command": [command], "dependencies": [{"taskId": after}] if after else [], **more}

        tasks = [task("first", "true"), task("tile", "false", "first", array={"count": 5})]
        self.ask("POST", "/v1/jobs", {"jobId": "graph", "spec": {"open": True, "hold": True, "tasks": tasks}})
        self.ask("POST", "/v1/jobs/graph:addTasks", {"tasks": [task("last", "true", "tile"), task("more", "true", "first")]})
        self.assertEqual(self.ask("GET", "/v1/jobs/graph/graph"), {"entries": [
            {"taskId": "first", "taskCount": 1},
            {"taskId": "tile", "startPosition": 1, "taskCount": 5, "dependencies": [0]},
            {"taskId": "last", "startPosition": 6, "taskCount": 1, "dependencies": [1]},
            {"taskId": "more", "startPosition": 7, "taskCount": 1, "dependencies": [0]},
        ]})
        unmet = self.ask("GET", "/v1/jobs/graph/tasks/more/explanation")["unmetDependencies"]
        self.assertEqual(unmet, [{"jobId": "graph", "taskId": "first", "state": "TASK_STATE_PENDING"}])
        for verb in ["release", "close"]:
            self.ask("POST", f"/v1/jobs/graph:{verb}")
        self.ask("GET", "/v1/jobs/graph:watch")
        names = ["first", *[f"tile.{i}" for i in range(5)], "last", "more"]
        for start in range(10):
            found = self.ask("GET", f"/v1/jobs/graph/state-map?startPosition={start}&limit=2")
            self.assertEqual((found.get("states", ""), found["taskCount"]), ("sfffffks"[start:start + 2], 8))
            self.assertEqual(self.listed("task", f"jobId=graph&startPosition={start}&pageSize=3"), names[start:])
        for filters in ["jobId=graph&states=TASK_STATE_FAILED&pageSize=3", "text=GRAPH&pageSize=4"]:
            self.assertEqual(self.listed("task", f"{filters}&reasons=FAILURE_REASON_EXIT_CODE"), names[1:6])

    def test_the_list_of_recent_jobs_skips_none_of_them(self):
        for filters in ["pageSize=1", "states=JOB_STATE_COMPLETED&pageSize=1", "states=JOB_STATE_PENDING", "text=held"]:
            self.assertEqual(self.listed("job", f"{filters}&recent=true"), self.listed("job", filters))

    def test_one_stream_has_several_topics(self):
        query = "overview=true&jobIds=done&jobIds=missing&tasks=done/echo.1"
        stream = self.open("GET", f"/v1/topics:watch?{query}", Accept="application/x-ndjson")
        found = {}
        while len(found) < 4:
            event = json.loads(stream.readline())["result"]
            found[event.get("topic", "")] = event
        self.assertEqual(found[""]["overview"]["sampleTime"], found[""]["eventTime"])
        self.assertEqual(found["done"]["job"], self.ask("GET", "/v1/jobs/done"))
        self.assertEqual(found["done/echo.1"]["task"], self.ask("GET", "/v1/jobs/done/tasks/echo.1"))
        self.assertEqual(found["missing"]["error"]["code"], "not-found")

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
