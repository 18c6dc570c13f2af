"""Tests FileService. It needs a cluster."""
import hashlib
import io
import json
import os
import re
import tarfile
from base64 import b64decode, b64encode

import grpc
import pytest
from reflected import Client, http_rule, methods, request_http
from support import wait_for

pytestmark = pytest.mark.api

# With a third node, a damaged archive could be passed on for ever.
UP_OPTIONS = ["--nodes", "3"]
DONE = {"job_id": "done", "task_id": "0"}
UPLOAD = {"sha256": "0" * 64, "size_bytes": 4}
STATUSES = {
    "invalid": ("INVALID_ARGUMENT", 400),
    "not-found": ("NOT_FOUND", 404),
    "conflict": ("FAILED_PRECONDITION", 409),
    "too-large": ("RESOURCE_EXHAUSTED", 413),
}


def encoded(data: bytes) -> str:
    return b64encode(data).decode()


def submit(client, job_id, command, hold=False, **settings):
    client.CreateJob(job_id=job_id, spec={"hold": hold, "tasks": [{"shell_command": command, "cpus": 0.1, **settings}]})
    return {"job_id": job_id, "task_id": "0"}


def wait(client, job_id):
    assert list(client.stream("WatchJob", [{"job_id": job_id}]))[-1]["state"] == "JOB_STATE_COMPLETED"


def read(client, path, **task):
    content = b""
    for part in client.stream("ReadFiles", [{**task, "paths": [path]}]):
        assert (part["path"], int(part.get("offset", 0)), part.get("problem")) == (path, len(content), None)
        content += b64decode(part.get("data", ""))
    assert part["last"]
    return content


@pytest.fixture(scope="module")
def client(api_cluster):
    client = Client(os.environ["API_TOKEN"])
    submit(client, "done", "mkdir out; touch out/{1..600}; echo a > a; ln -s /etc etc; ln -s a link; mkfifo pipe")
    submit(client, "held", "true", hold=True, array={"count": 2})
    client.CancelTasks(selectors=[{"job_id": "held", "task_id": "0.1"}])
    wait(client, "done")
    return client


def test_an_upload_continues_after_its_last_byte_and_reaches_tasks(client):
    content, archive, entry = bytes(range(256)) * 2_000, io.BytesIO(), tarfile.TarInfo("in")
    entry.size = len(content)
    with tarfile.open(fileobj=archive, mode="w") as tar:
        tar.addfile(entry, io.BytesIO(content))
    data = archive.getvalue()
    upload = {"sha256": hashlib.sha256(data).hexdigest(), "size_bytes": len(data)}
    for start, end, received in [(0, 0, 0), (0, 10, 10), (20, 30, 10), (5, 20, 20), (20, None, len(data)), (0, 0, len(data))]:
        response = client.WriteUpload(**upload, offset=start, data=encoded(data[start:end]))
        assert (int(response.get("received_bytes", 0)), "complete" in response) == (received, received == len(data))
    task = submit(client, "copy", "cp in out", uploads=[upload["sha256"]])
    wait(client, "copy")
    assert read(client, "out", **task) == content


def test_an_archive_with_a_wrong_checksum_is_discarded(client):
    assert client.WriteUpload(**UPLOAD, data=encoded(b"ab")) == {"received_bytes": "2"}
    assert client.failure("WriteUpload", **UPLOAD, offset=2, data=encoded(b"cd")) == ("INVALID_ARGUMENT", "invalid", "sha256")
    assert client.WriteUpload(**UPLOAD) == {}


def test_each_byte_of_standard_input_arrives_once(client):
    task = submit(client, "reader", "cat > got", stream_stdin=True)
    wait_for("the start", lambda: client.WriteStdin(**task, data=encoded(b"abc")).get("received_bytes") == "3")
    for wrong in [{"offset": 4}, {"offset": 3, "attempt_id": "99.1"}]:
        response = client.WriteStdin(**task, **wrong, data=encoded(b"x"), last=True)
        assert response == {"attempt_id": client.GetTask(**task)["attempt_id"], "received_bytes": "3"}
    assert client.WriteStdin(**task, offset=2, data=encoded(b"cd"), last=True)["closed"]
    wait(client, "reader")
    assert read(client, "got", **task) == b"abcd"
    assert client.WriteStdin(**task) == {"closed": True}


def test_a_list_has_pages_and_takes_patterns(client):
    files = []
    for page in client.stream("ListFiles", [DONE]):
        assert int(page.get("offset", 0)) == len(files)
        files += page.get("files", [])
    assert page["last"] and len(files) == 605 and files[1]["link_target"] == "/etc"
    assert [file["path"] for file in client.ListFiles(**DONE, path="out/6?0")["files"]] == ["out/600"]


def test_only_regular_files_are_read(client):
    paths = ["etc/passwd", "link", "pipe", "out", "missing", "a"]
    parts = [(part["path"], "problem" in part, "data" in part) for part in client.stream("ReadFiles", [{**DONE, "paths": paths}])]
    assert parts == [(path, path != "a", path == "a") for path in paths]


def test_an_attempt_must_belong_to_the_task(client, api_cluster):
    mark = api_cluster.directory / "mark"
    task = submit(client, "twice", f"echo x >> {mark}; wc -l < {mark} > n; grep 2 n", retry={"limit": 1, "delay": "0.01s"})
    wait(client, "twice")
    first = client.GetTask(**task)["details"]["attempts"][0]["attempt_id"]
    assert (read(client, "n", **task, attempt_id=first), read(client, "n", **task)) == (b"1\n", b"2\n")
    assert client.failure("ReadFiles", **DONE, attempt_id=first, paths=["n"]) == ("NOT_FOUND", "not-found", "attempt_id")


def test_uploads_count_for_each_different_task_of_a_job_file(client):
    job_file = json.dumps({"tasks": [{"command": [f"program-{i}"]} for i in range(3_000)]})
    with pytest.raises(grpc.RpcError, match="3000 different tasks with 1000 uploads"):
        client.CreateJob(job_file=job_file, submitter={"directory": "/", "uploads": [f"{i:064}" for i in range(1_000)]})


def test_a_wrong_request_names_its_field(client):
    cases = [
        ("WriteUpload", {**UPLOAD, "sha256": "A" * 64}, "invalid", "sha256"),
        *[("WriteUpload", {**UPLOAD, "size_bytes": size}, "invalid", "size_bytes") for size in [-1, 0, 1 << 30]],
        *[("WriteUpload", {**UPLOAD, "offset": offset}, "invalid", "offset") for offset in [-1, 5]],
        ("WriteUpload", {**UPLOAD, "offset": 3, "data": encoded(b"ab")}, "invalid", "data"),
        ("WriteUpload", {**UPLOAD, "data": encoded(bytes((4 << 20) + 1))}, "too-large", "data"),
        *[("WriteStdin", {**DONE, "offset": offset}, "invalid", "offset") for offset in [-1, str((1 << 63) - 1)]],
        ("WriteStdin", {**DONE, "data": encoded(bytes((1 << 20) + 1))}, "too-large", "data"),
        *[("ListFiles", {**DONE, "path": path}, "invalid", "path") for path in ["..", "/etc", "../\u0301", "a\0"]],
        ("ListFiles", {**DONE, "path": "etc/passwd"}, "not-found", ""),
        ("ListFiles", {"job_id": "held", "task_id": "0.0"}, "conflict", "task_id"),
        ("ListFiles", {"job_id": "held", "task_id": "0.1"}, "not-found", "task_id"),
        ("ReadFiles", DONE, "invalid", "paths"),
        ("ReadFiles", {**DONE, "paths": ["a", "../a"]}, "invalid", "paths[1]"),
        ("ReadFiles", {**DONE, "paths": ["a"] * 10_001}, "too-large", "paths"),
        ("CreateJob", {"job_file": "{}", "submitter": {"directory": "/", "uploads": [""]}}, "invalid", "submitter.uploads[0]"),
    ]
    for name, valid in [("WriteStdin", DONE), ("ListFiles", DONE), ("ReadFiles", {**DONE, "paths": ["a"]})]:
        cases += [
            (name, {**valid, "job_id": "missing"}, "not-found", "job_id"),
            (name, {**valid, "task_id": "missing"}, "not-found", "task_id"),
            (name, {**valid, "job_id": "held"}, "invalid", "task_id"),
            (name, {**valid, "attempt_id": "first"}, "invalid", "attempt_id"),
        ]
    for name, fields, code, field in cases:
        case = f"{name} {fields}"[:200]
        assert client.failure(name, **fields) == (STATUSES[code][0], code, field), case
        assert request_http(http_rule(methods()[name]), fields, client.token) == (STATUSES[code][1], code), case


def test_get_takes_the_attempt_that_a_conflict_names(api_cluster):
    script = "echo %{attempt} > n; mkdir $0 && exit 1; exit 0"
    words = ["--id=both", "--sandbox", "--wait", "--retries=1", "--retry-delay=10ms"]
    api_cluster.reeve("submit", *words, "--", "sh", "-c", script, api_cluster.directory / "tried")
    api_cluster.reeve("get", "both", "--attempt=1", "--to=both")
    first, _ = re.findall(r"\(attempt ([0-9.]+)\)", api_cluster.try_reeve("get", "both", "--to=both").stderr)
    assert "already here" in api_cluster.reeve("get", "both", f"--attempt={first}", "--to=both")


def test_get_gives_each_reason_for_copying_nothing(api_cluster):
    tasks = [{"id": "a", "array": "1-2", "command": "false"}, {"id": "b", "after": ["a"], "command": "true"}]
    api_cluster.try_reeve("submit", "--wait", "-f", "-", input=json.dumps({"id": "bare", "tasks": tasks}))
    ended = api_cluster.try_reeve("get", "bare")
    assert ended.returncode == 4 and "bare/b never ran" in ended.stderr, ended.stderr
    assert "has no files in its sandbox (likewise for 1 other task)" in ended.stderr
