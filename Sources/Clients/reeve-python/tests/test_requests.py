"""The client without a cluster: invalid arguments, lost answers, expired tokens and repeated output."""

import subprocess
import sys
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import grpc
import pytest
from certificates import authority, server_credentials
from fake_login import login_socket
from google.protobuf import descriptor_pb2, descriptor_pool

from reeve_scheduler import AsyncClient, Client, Cluster, FailureReason, JobState, NodeState, ReeveError, TaskState
from reeve_scheduler._api import common_pb2, job_pb2, job_service_pb2, node_service_pb2, task_pb2
from reeve_scheduler._api.task_service_pb2 import StreamLogsResponse
from reeve_scheduler.client.logs import LogReader
from reeve_scheduler.client.spec import _FIELDS, Settings, _inherited_directory
from reeve_scheduler.client.status import decode_job, encode_word


def cluster(*addresses: str, socket: Path | None = None) -> Cluster:
    return Cluster(addresses, "0123456789abcdef", authority().certificate, socket)


@contextmanager
def master(
    create_job: Callable[[job_service_pb2.CreateJobRequest, grpc.ServicerContext], job_pb2.Job],
) -> Iterator[str]:
    method: Any = grpc.unary_unary_rpc_method_handler(
        create_job, job_service_pb2.CreateJobRequest.FromString, job_pb2.Job.SerializeToString
    )
    with ThreadPoolExecutor(2) as threads:
        server = grpc.server(
            threads, [grpc.method_handlers_generic_handler("reeve.api.v1.JobService", {"CreateJob": method})]
        )
        port = server.add_secure_port("127.0.0.1:0", server_credentials())
        server.start()
        try:
            yield f"127.0.0.1:{port}"
        finally:
            server.stop(None).wait()


def test_a_submission_is_repeated_with_the_same_request_id() -> None:
    ids = []

    def create(request: job_service_pb2.CreateJobRequest, context: grpc.ServicerContext) -> job_pb2.Job:
        ids.append(dict(context.invocation_metadata())["idempotency-key"])
        if len(ids) == 1:
            context.abort(grpc.StatusCode.UNAVAILABLE, "the answer was lost")
        return job_pb2.Job(job_id="7")

    with master(create) as address, Client(cluster("127.0.0.1:1", address)) as client:
        assert client.submit(["true"]).id == client.submit(["true"]).id == "7"
    assert ids[0] == ids[1] != ids[2]
    with pytest.raises(ReeveError, match="the client is closed"):
        client.submit(["true"])


def test_a_rejected_token_is_renewed_once(tmp_path: Path) -> None:
    tokens = []

    def create(_: job_service_pb2.CreateJobRequest, context: grpc.ServicerContext) -> job_pb2.Job:
        tokens.append(dict(context.invocation_metadata())["authorization"])
        if len(tokens) != 2:
            context.abort(grpc.StatusCode.UNAUTHENTICATED, "the token has expired")
        return job_pb2.Job(job_id="7")

    path = tmp_path / "login.sock"
    with login_socket(path), master(create) as address, Client(cluster(address, socket=path)) as client:
        assert client.submit(["true"]).id == "7"
        with pytest.raises(ReeveError, match="has expired"):
            client.submit(["true"])
    assert (len(tokens), len(set(tokens))) == (4, 3)


def test_an_unreachable_cluster_is_reported_with_its_address() -> None:
    with Client(cluster("127.0.0.1:1"), connect_timeout=0) as client, pytest.raises(ReeveError) as error:
        client.wait("1")
    assert error.value.code == "unavailable" and error.value.message.startswith("127.0.0.1:1: cannot reach")


@pytest.mark.parametrize(
    ("call", "message"),
    [
        (lambda client: client.submit(["true"], array=0), "the array has no tasks"),
        (lambda client: client.submit(["true"], values=[]), "the array has no tasks"),
        (lambda client: client.submit(["true"], values="abc"), "is a single text"),
        (lambda client: client.submit(["true"], memory="2 gigs"), 'memory: invalid size "2 gigs"'),
        (lambda client: client.submit(["true"], directory="a", sandbox=True), "both directory and sandbox"),
        (lambda client: client.submit(["true"], memroy=1), "Did you mean 'memory'"),
        (lambda client: client.submit(["true"], time="1m"), "Did you mean 'time_limit'"),
        (lambda client: list(client.tasks(state="done")), "use one of pending, running, completed"),
        (lambda client: client.cancel(""), "invalid job or task"),
        (lambda client: client.cancel(None), "invalid job or task"),
        (lambda client: client.delete("1/a"), "expected a job"),
    ],
)
def test_invalid_arguments_are_rejected_before_any_call(call: Callable[[Client], object], message: str) -> None:
    with (
        Client(cluster("127.0.0.1:1"), connect_timeout=0) as client,
        pytest.raises((ReeveError, TypeError), match=message),
    ):
        call(client)


def test_repeated_output_is_dropped_and_lines_are_joined(caplog: pytest.LogCaptureFixture) -> None:
    chunks = [(1, 0, b"a\n\xc3"), (2, 0, b"error\n"), (1, 0, b"a\n"), (1, 2, b"\xc3\xa4\nb"), (2, 9, b"late\n")]
    messages = [StreamLogsResponse(offset=offset, data=data) for _, offset, data in chunks]
    for message, (stream, _, _) in zip(messages, chunks, strict=True):
        message.stream = stream  # type: ignore[assignment]
    assert list(LogReader("1/a").lines(messages)) == ["a", "error", "ä", "late", "b"]
    assert caplog.messages == ["node discarded output task=1/a bytes=3"]


@pytest.mark.parametrize(
    ("kind", "wire"),
    [
        (JobState, job_pb2.JobState),
        (TaskState, task_pb2.TaskState),
        (NodeState, node_service_pb2.NodeState),
        (FailureReason, common_pb2.FailureReason),
    ],
)
def test_each_enum_has_all_values_of_the_api(kind: Any, wire: Any) -> None:
    words = [member for member in kind if member != "unknown" or kind is NodeState]
    assert {encode_word(wire, word, "") for word in words} == set(wire.values()) - {0}


def test_only_a_task_with_an_image_and_no_directory_of_its_own_inherits_pwd() -> None:
    assert _inherited_directory({}, {"image": "app"}) == str(Path.cwd())
    assert _inherited_directory({"directory": "."}, {"image": "app"}) == _inherited_directory({}, {}) == ""


def test_each_setting_is_converted() -> None:
    # These two settings choose the working directory together.
    assert set(Settings.__annotations__) == set(_FIELDS) | {"directory", "sandbox"}


def test_a_state_of_a_newer_cluster_is_unknown() -> None:
    assert decode_job(job_pb2.Job(state=99)).state is JobState.UNKNOWN  # type: ignore[arg-type]


def test_both_clients_have_the_same_methods() -> None:
    assert {name for name in vars(Client) if name[0] != "_"} == {name for name in vars(AsyncClient) if name[0] != "_"}


def test_the_package_leaves_room_for_code_that_users_generate(tmp_path: Path) -> None:
    file = descriptor_pb2.FileDescriptorProto(name="reeve/api/v1/job.proto", package="reeve.api.v1")
    file.message_type.add(name="Job")
    descriptor_pool.Default().AddSerializedFile(file.SerializeToString())
    imported = subprocess.run([sys.executable, "-c", "import reeve"], cwd=tmp_path, capture_output=True, text=True)
    assert "No module named 'reeve'" in imported.stderr
