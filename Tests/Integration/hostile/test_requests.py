"""Eve sends too many requests, or doesn't read the answers."""

import contextlib
import functools
import json
import os
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPConnection
from pathlib import Path

import grpc
import pytest
from api.reflected import Client, Session, methods, reason
from hostile.deaf import DeafClient, encode, leave_unread, open_socket
from support import PATIENCE_SECONDS, REPOSITORY, wait_for

pytestmark = [pytest.mark.hostile, pytest.mark.isolated]

FLOOD_SECONDS = 8
# The budget of 128 MiB, and memory that the allocator hasn't returned yet.
GROWTH_MIB_MAX = 320
# The allocator keeps up to 64 MiB at the end of a heap, and more of the program is loaded.
REMAINING_MIB_MAX = 120
OUTPUT_BYTES = 12_000_000
PAGE = {"job_id": "wide", "page_size": 10_000}
LOUD = "tasks: [{id: t, command: head -c 2000000 /dev/zero}]"


@functools.cache
def idle_mebibytes(site):
    """The size before the first attack. Otherwise the remains of one attack would hide the growth in the next."""
    return site.master_mebibytes("VmRSS")


@contextlib.contextmanager
def bounded_memory(site):
    idle = idle_mebibytes(site)
    for pid in site.masters():
        Path(f"/proc/{pid}/clear_refs").write_text("5")
    yield
    peak = site.master_mebibytes("VmHWM")
    print(f"the master grew from {idle} to {peak} MiB")
    assert peak < idle + GROWTH_MIB_MAX
    wait_for("the return of the memory", lambda: site.master_mebibytes("VmRSS") < idle + REMAINING_MIB_MAX)


def get(path, token):
    with contextlib.closing(HTTPConnection(os.environ["API_URL"].removeprefix("http://"), timeout=PATIENCE_SECONDS)) as web:
        web.request("GET", path, headers={"Authorization": f"Bearer {token}"})
        response = web.getresponse()
        return response.status, response.getheader("Retry-After"), json.load(response).get("code")


def rejection(client):
    """Calls until the rate is used up."""
    with pytest.raises(grpc.RpcError) as caught:
        for _ in range(1_000):
            client.GetVersion()
    return caught.value


@pytest.fixture
def limited(site):
    site.reeve("users", "set", site.eve.name, "--max-requests", "3")
    yield Client(site.eve.token())
    site.reeve("users", "set", site.eve.name, "--reset")


@pytest.fixture(scope="module")
def jobs(site):
    """Jobs of Eve with a large definition, with many tasks, and with much output."""
    site.eve.submit("--id", "fat", "--hold", "--", "true", *["x" * 100_000] * 15)
    site.eve.submit("--id", "wide", "--hold", "--array", "1-100000", "--", "true")
    site.eve.reeve("wait", site.eve.submit("--id", "loud", "-f", site.eve.write("loud.yaml", LOUD)))


def test_requests_beyond_the_rate_get_a_time_to_retry(site, limited):
    error = rejection(limited)
    assert reason(error) == ("RESOURCE_EXHAUSTED", "rate-limited", "")
    assert 0 < int(dict(error.trailing_metadata())["reeve-retry-ms"]) <= 334
    wait_for("status 429", lambda: get("/v1/jobs", limited.token) == (429, "1", "rate-limited"), pause=0)
    assert get("/v1/jobs", site.bob.token())[0] == 200


def test_commands_and_frameworks_wait_and_continue(site, limited):
    rejection(limited)
    assert site.eve.reeve("run", "--", "echo", "late") == "late\n"
    rejection(limited)
    with contextlib.closing(Session(limited, framework_id="late")) as session:
        assert session.ask(reconcile={}) == {}


@pytest.mark.long
def test_python_and_exec_wait_and_continue(site, limited):
    script = "from reeve_scheduler import Client\nwith Client() as client: [list(client.jobs()) for _ in range(25)]"
    login = site.directory / "eve.login"
    login.touch(0o600)
    login.write_text(site.reeve("token", "create", "--user", site.eve.name))
    variables = {"REEVE_TOKEN_FILE": login, "PYTHONPATH": REPOSITORY / "Sources/Clients/reeve-python/src"}
    site.output(sys.executable, "-c", script, env=os.environ | variables)
    job = site.eve.submit("--", "sleep", "600")
    wait_for("the task", lambda: site.try_reeve("exec", job, "--", "true").returncode == 0)
    rejection(limited)
    assert site.eve.reeve("exec", job, "--", "echo", "in") == "in\n"
    rejection(limited)
    site.eve.reeve("cancel", job)


@pytest.mark.parametrize("window", [0, pytest.param(1 << 30, marks=pytest.mark.long)])
@pytest.mark.parametrize(
    ("name", "fields"),
    [
        ("GetJobSpec", {"job_id": "fat"}),
        pytest.param("StreamTasks", PAGE, marks=pytest.mark.long),
        pytest.param("StreamTasks", PAGE | {"order_by": "state"}, marks=pytest.mark.long),
        pytest.param("StreamTasks", {"job_id": "fat", "include_details": True}, marks=pytest.mark.long),
        pytest.param("WatchTasks", {"job_id": "wide"}, marks=pytest.mark.long),
        pytest.param("StreamLogs", {"job_id": "loud", "task_id": "t"}, marks=pytest.mark.long),
    ],
)
def test_unread_answers_take_bounded_memory(site, jobs, name, fields, window):
    clients = [DeafClient(site.eve.token(), window) for _ in range(6)]
    with site.attack(f"unread-{name}-{list(fields)[-1]}-{'socket' if window else 'stream'}"), bounded_memory(site):
        leave_unread(clients, name, fields)
        if methods()[name].server_streaming:
            # A stream waits with one answer at most, so all of them may fit into the budget.
            time.sleep(FLOOD_SECONDS)
        else:
            wait_for("closed connections", lambda: sum(each.is_closed() for each in clients) >= 3, pause=0.1)
        for client in clients:
            client.line.close()


@pytest.mark.long
def test_streams_that_continue_together_take_bounded_memory(site, jobs):
    clients = [DeafClient(site.eve.token(), 1 << 30) for _ in range(3)]
    with site.attack("streams-together"), bounded_memory(site):
        # The large answers block the sockets, so that the streams wait before their first page.
        leave_unread(clients, "GetJobSpec", {"job_id": "fat"}, calls=5)
        site.eve.reeve("ps")
        leave_unread(clients, "StreamTasks", PAGE)
        site.eve.reeve("show", "wide")
        for client in clients:
            with client.line.makefile("rb") as answers:
                answers.read(5 * 1_500_000)
        time.sleep(FLOOD_SECONDS)
        for client in clients:
            client.line.close()


@pytest.mark.long
def test_unread_answers_over_http_take_bounded_memory(site, jobs):
    token = site.eve.token()
    request = f"GET /v1/jobs/fat/spec HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {token}\r\n\r\n"
    with site.attack("unread-http"), bounded_memory(site), contextlib.ExitStack() as lines:
        for _ in range(150):
            line = lines.enter_context(open_socket(os.environ["API_URL"]))
            line.sendall(request.encode() * 5)
            assert line.recv(12) == b"HTTP/1.1 200"
        site.eve.reeve("ps")


@pytest.mark.long
def test_unread_streams_over_http_take_bounded_memory(site, jobs):
    path = "/v1/tasks:stream?job_id=wide&page_size=10000"
    request = f"GET {path} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {site.eve.token()}\r\n\r\n"
    with site.attack("unread-http-streams"), bounded_memory(site), contextlib.ExitStack() as stack:
        lines = [stack.enter_context(open_socket(os.environ["API_URL"])) for _ in range(60)]
        for line in lines:
            line.sendall(request.encode())
        assert lines[0].recv(12) == b"HTTP/1.1 200"
        time.sleep(2 * FLOOD_SECONDS)


@pytest.mark.long
@pytest.mark.parametrize("size", [100_000, 20_000_000])
def test_messages_behind_a_waiting_request_count(site, size):
    first = {"spec": {"tasks": [{"command": ["true"]}], "hold": True}}
    client = Client(site.eve.token())
    messages = [encode("RunJobs", first)[5:]] + [encode("RunJobs", {"job_id": "x" * size})[5:]] * 200
    run_jobs = client.channel.stream_stream("/reeve.api.v1.JobService/RunJobs")
    with site.attack(f"queued-{size}"), bounded_memory(site):
        calls = [run_jobs(iter(messages), timeout=PATIENCE_SECONDS) for _ in range(20)]
        assert calls[0].code() == grpc.StatusCode.UNAVAILABLE
        client.channel.close()


@pytest.mark.long
def test_large_results_of_many_tasks_fit_into_the_budget(site):
    task = {"id": "t", "array": "1-20", "command": f"{{ yes $(seq 99) || :; }} | head -c {OUTPUT_BYTES} | tee out", "outputs": ["out"]}
    job = site.eve.submit("-f", site.eve.write("large.json", {"tasks": [task]}))
    site.eve.reeve("wait", job)
    is_same = site.eve.reeve("logs", job) == site.reeve("logs", job)
    assert is_same
    site.eve.reeve("get", job, "--to", "results")
    assert [path.stat().st_size for path in site.eve.directory.glob("results/*/out")] == [OUTPUT_BYTES] * 20


@pytest.mark.long
@pytest.mark.parametrize("pause", [3000, 0.001])
def test_dropped_streams_cut_no_shell_of_another_user(site, pause):
    script = f"while :; do echo; sleep {pause}; done"
    noisy, quiet = site.eve.submit("--", "sh", "-c", script), site.bob.submit("--", "sleep", "3000")
    wait_for("the task", lambda: site.try_reeve("exec", quiet, "--", "true").returncode == 0)
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    shell = subprocess.Popen(["reeve", "exec", quiet, "--", "sh", "-c", "echo; cat"], **pipes, **site.bob.defaults)
    shell.stdout.readline()
    with site.attack(f"dropped-streams-{pause}"):
        for _ in range(5):
            client = Client(site.eve.token())
            streams = [client.stream("StreamLogs", [{"job_id": noisy, "task_id": "sh", "follow": True}]) for _ in range(90)]
            for stream in streams:
                next(stream)
            client.channel.close()
    answer = shell.communicate(b"alive")[0]
    site.reeve("cancel", noisy, quiet)
    assert answer == b"alive"


def call_many(name, fields, count):
    def flood(site, token, is_over):
        client, request = Client(token), encode(name, fields)[5:]
        method = client.channel.unary_unary(f"/{methods()[name].containing_service.full_name}/{name}")
        calls = []
        while not is_over.wait(0.01):
            calls = [call for call in calls if not call.done()]
            calls += [method.future(request) for _ in range(count - len(calls))]
        client.channel.close()

    return flood


def send_batches(site, token, is_over):
    with contextlib.closing(Session(Client(token), framework_id=f"flood-{threading.get_native_id()}")) as session:
        while not is_over.wait(0.1):
            session.send(batch={"requests": [{"reconcile": {"task_ids": ["a"]}}] * 500})


def get_pages(site, token, is_over):
    while not is_over.is_set():
        assert get("/v1/tasks?job_id=wide", token)[0] in (200, 429)


def log_in(site, token, is_over):
    script = f"""
import socket, time
end = time.monotonic() + {FLOOD_SECONDS}
while time.monotonic() < end:
    with socket.socket(socket.AF_UNIX) as line: line.connect("{site.data}/login.sock")
"""
    site.eve.output("/usr/bin/python3", "-c", script)


FLOODS = {
    "calls": call_many("GetVersion", {}, 100),
    "lists": call_many("ListTasks", PAGE, 100),
    "messages": send_batches,
    "http": get_pages,
    "logins": log_in,
}


@pytest.mark.long
@pytest.mark.parametrize("name", FLOODS)
def test_a_flood_leaves_others_their_work(site, jobs, name):
    is_over = threading.Event()
    with site.attack(f"flood-{name}"), bounded_memory(site), ThreadPoolExecutor(4) as threads:
        floods = [threads.submit(FLOODS[name], site, site.eve.token(), is_over) for _ in range(4)]
        time.sleep(FLOOD_SECONDS)
        is_over.set()
        for flood in floods:
            flood.result()


def test_output_that_is_read_in_parts_is_complete(site):
    expected = site.output("seq", "300000")
    outputs = [site.eve.reeve("run", "--id", "parts", "--", "seq", "300000"), site.eve.reeve("logs", "parts")]
    assert [output == expected for output in outputs] == [True, True]
