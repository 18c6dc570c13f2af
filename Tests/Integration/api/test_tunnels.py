"""Tests nodes that accept no connections. The suite `network` has real firewalls."""
import os
import socket
import ssl
import subprocess
import time

import pytest
from reflected import Client
from support import PATIENCE_SECONDS, wait_for

pytestmark = pytest.mark.api

UP_OPTIONS = ["--nodes", "1"]


def start_agent(cluster, name, advertised, kept_output="1GiB"):
    options = ["--name", name, "--data", name, "--cpus", "2", "--attribute", f"place={name}", "--keep-output", kept_output]
    # Without second copies, each file must come from the node that wrote it.
    options += ["--same-disk", "node-0,twin,silent,moving"]
    agent = cluster.start(name, "reeve", "agent", *options, "--allow-root", "--advertise", advertised)
    expected = {"name": name, "state": "up", "address": advertised}
    wait_for(name, lambda: any(expected.items() <= node.items() for node in cluster.json("nodes")))
    return agent


def on(node, script):
    return ["--constraint", f"place={node}", "--cpus", "0.1", "--sandbox", "--", "sh", "-c", script]


@pytest.fixture(scope="module")
def cluster(api_cluster):
    """The address of `silent` never answers. That of `twin` leads to another node, as in two private networks."""
    with socket.create_server(("127.0.0.1", 0)) as silent:
        start_agent(api_cluster, "twin", api_cluster.json("nodes")[0]["address"], kept_output="1MiB")
        start_agent(api_cluster, "silent", f"127.0.0.1:{silent.getsockname()[1]}")
        yield api_cluster


def test_input_uploads_output_and_files_arrive(cluster):
    (cluster.directory / "project").mkdir()
    (cluster.directory / "project/head").write_text("head\n")
    (cluster.directory / "project/several-parts").write_bytes(os.urandom(6 << 20))
    text = "line\n" * 100_000
    output = cluster.reeve("run", "--id", "all", "--upload", "project", *on("silent", "cat head - | tee copy"), input=text)
    cluster.reeve("get", "all", "copy")
    assert {output, (cluster.directory / "copy").read_text()} == {"head\n" + text}


@pytest.mark.parametrize("writer, reader", [("silent", "twin"), ("twin", "silent")])
def test_the_master_relays_data_between_nodes(cluster, writer, reader):
    made = cluster.reeve("run", "--id", writer, "--output", "part", *on(writer, "head -c 1M /dev/urandom >part; cksum part"))
    assert cluster.reeve("run", "--input", f"{writer}:part", *on(reader, "cksum part")) == made


def test_a_stalled_reader_and_many_followers_block_no_other_call(cluster):
    script = "truncate -s 40M large; echo small >small; echo ready; sleep 3000"
    cluster.reeve("submit", "--id", "busy", *on("twin", script))
    client, task = Client(), {"job_id": "busy", "task_id": "sh"}
    # Each follower has two calls to the node. By default, NIO allows a hundred per connection.
    followers = [client.stream("StreamLogs", [task | {"follow": True}]) for _ in range(55)]
    for follower in followers:
        next(part for part in follower if part.get("data"))
    stalled = client.stream("ReadFiles", [task | {"paths": ["large"]}])
    next(stalled)
    cluster.reeve("get", "busy", "small")
    assert (cluster.directory / "small").read_text() == "small\n"
    client.channel.close()
    cluster.reeve("cancel", "busy")


def connect(protocol):
    context = ssl.create_default_context(cafile=os.environ["API_CA_FILE"])
    context.set_alpn_protocols([protocol])
    plain = socket.create_connection(os.environ["API_ADDRESS"].split(":"), PATIENCE_SECONDS)
    return context.wrap_socket(plain, server_hostname="reeve")


@pytest.mark.parametrize("record_bytes", [1, 7, 16_384])
def test_frames_may_be_divided_at_any_byte(cluster, record_bytes):
    def frame(kind, payload, flags=0):
        return len(payload).to_bytes(3, "big") + bytes([kind, flags, 0, 0, 0, 0]) + payload

    settings, ping, unknown = 4, 6, 99
    sent = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(settings, b"") + frame(unknown, bytes(record_bytes)) * 9 + frame(ping, b"the last")
    with connect("h2") as connection:
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for start in range(0, len(sent), record_bytes):
            connection.sendall(sent[start : start + record_bytes])
            # Otherwise the master would read many records at once.
            time.sleep(0.002)
        received = b""
        while frame(ping, b"the last", flags=1) not in received:
            received += connection.recv(1000) or pytest.fail(f"closed after {received}")


def test_a_client_without_a_certificate_gets_no_tunnel(cluster):
    with connect("reeve-tunnel") as connection:
        assert (connection.selected_alpn_protocol(), connection.recv(1)) == ("reeve-tunnel", b"")


def run_unread(cluster, node):
    """Returns a `reeve run` whose task has ended with more output than all buffers can take."""
    words = ["reeve", "run", "-n", "--id", f"long-{node}", *on(node, "head -c 80M /dev/zero; echo; echo end")]
    command = subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, **cluster.defaults)
    assert command.stdout.read(1)
    cluster.reeve("wait", f"long-{node}")
    return command


def expect_incomplete_output(command, reason):
    errors = command.communicate(timeout=PATIENCE_SECONDS)[1]
    assert command.returncode == 125 and reason in errors and "exit code 0, but its output is incomplete" in errors, errors


def test_run_fails_if_output_was_discarded(cluster):
    expect_incomplete_output(run_unread(cluster, "twin"), "--keep-output")


def test_output_is_missing_until_the_agent_is_back_at_another_address(cluster):
    agent = start_agent(cluster, "moving", "127.0.0.1:1")
    command = run_unread(cluster, "moving")
    agent.kill()
    expect_incomplete_output(command, "its node is unreachable")
    start_agent(cluster, "moving", "127.0.0.1:2")
    assert cluster.reeve("logs", "--tail", "1", "long-moving") == "end\n"
