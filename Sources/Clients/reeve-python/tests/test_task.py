"""Tests the requests of a task to its node, with a fake node that records them."""

import socket
import struct
import threading
import time
from collections.abc import Iterator
from datetime import timedelta
from pathlib import Path

import pytest

from reeve_scheduler import task
from reeve_scheduler._node import task_pb2


class Node:
    """A fake node that answers each request with `reply`."""

    def __init__(self, path: str) -> None:
        self.heard: list[task_pb2.TaskRequest] = []
        self.reply = task_pb2.TaskReply()
        # If set, the node closes the next connection after this many seconds, without an answer.
        self.hangs_up_after: float | None = None
        self.listener = socket.socket(socket.AF_UNIX)
        self.listener.bind(path)
        self.listener.listen()
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self) -> None:
        while True:
            try:
                line, _ = self.listener.accept()
            except OSError:
                return
            with line:
                (length,) = struct.unpack("<I", line.recv(4, socket.MSG_WAITALL))
                self.heard.append(task_pb2.TaskRequest.FromString(line.recv(length, socket.MSG_WAITALL)))
                if self.hangs_up_after is not None:
                    time.sleep(self.hangs_up_after)
                    self.hangs_up_after = None
                    continue
                message = self.reply.SerializeToString()
                line.sendall(struct.pack("<I", len(message)) + message)


@pytest.fixture
def node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Node]:
    path = str(tmp_path / "task.sock")
    monkeypatch.setenv("REEVE_SOCKET", path)
    monkeypatch.setenv("REEVE_ATTEMPT", "3.17")
    node = Node(path)
    yield node
    node.listener.shutdown(socket.SHUT_RDWR)
    node.listener.close()


def test_requests(node: Node) -> None:
    task.progress(0.25, "a quarter")
    task.checkpoint()
    said, saved = node.heard
    assert (said.attempt, said.progress.fraction, said.progress.message) == ("3.17", 0.25, "a quarter")
    assert saved.WhichOneof("request") == "checkpoint"


def test_what_it_hands_to_others(node: Node) -> None:
    task.output(rows=1042, best=0.93)
    task.output({"best-score": "high"})
    task.publish("./tile-1.png", Path("tiles") / "2.png")
    said = [[(value.name, value.value) for value in heard.outputs.values] for heard in node.heard[:2]]
    assert said == [[("rows", "1042"), ("best", "0.93")], [("best-score", "high")]]
    assert node.heard[2].publish.paths == ["tile-1.png", "tiles/2.png"]


def test_resize(node: Node) -> None:
    task.resize(cpus="+0.5", memory="2GiB", disk="-1GiB")
    change = node.heard[0].resize
    assert (change.cpu_millis.amount, change.cpu_millis.relative) == (500, True)
    assert (change.memory.amount, change.memory.relative) == (2 << 30, False)
    assert (change.disk.amount, change.disk.relative) == (-1 << 30, True)


def test_only_a_total_is_sent_again_after_a_restart_of_the_agent(node: Node) -> None:
    node.hangs_up_after = 0
    with pytest.raises(task.TaskError, match="doesn't answer"):
        task.resize(cpus=2, memory="+100MiB")
    assert len(node.heard) == 1
    node.hangs_up_after = 0
    task.resize(memory="100MiB")
    assert len(node.heard) == 3


def test_warning(node: Node) -> None:
    node.reply.warning.reason = "preempted"
    node.reply.warning.left_millis = 5_000
    assert task.warning() == task.Warning("preempted", timedelta(seconds=5))


def test_what_the_node_says_against_it(node: Node) -> None:
    node.reply.error = "Nothing of this task is saved."
    with pytest.raises(task.TaskError, match="Nothing of this task"):
        task.checkpoint()


def test_a_node_that_is_gone(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setenv("REEVE_SOCKET", str(tmp_path / "nowhere"))
    monkeypatch.setenv("REEVE_ATTEMPT", "3.17")
    monkeypatch.setenv("REEVE_CONNECT_TIMEOUT", "100ms")
    with pytest.raises(task.TaskError, match="doesn't answer"):
        task.progress(1)


def test_an_agent_that_restarts_is_waited_for(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    path = str(tmp_path / "task.sock")
    monkeypatch.setenv("REEVE_SOCKET", path)
    monkeypatch.setenv("REEVE_ATTEMPT", "3.17")
    monkeypatch.setenv("REEVE_CONNECT_TIMEOUT", "1m")
    nodes: list[Node] = []
    restart = threading.Timer(0.2, lambda: nodes.append(Node(path)))
    restart.start()
    task.progress(0.5)
    # The node may answer before it is in the list.
    restart.join()
    assert nodes[0].heard[0].progress.fraction == 0.5
    nodes[0].listener.close()


def test_a_long_wait_for_an_answer_uses_up_no_patience(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("REEVE_CONNECT_TIMEOUT", "100ms")
    node.hangs_up_after = 0.3
    task.checkpoint()
    assert len(node.heard) == 2


def test_a_socket_below_a_long_path(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    deep = tmp_path / ("a" * 100) / ("b" * 100)
    deep.mkdir(parents=True)
    monkeypatch.chdir(deep)
    node = Node("task.sock")
    monkeypatch.chdir("/")
    monkeypatch.setenv("REEVE_SOCKET", str(deep / "task.sock"))
    monkeypatch.setenv("REEVE_ATTEMPT", "3.17")
    task.progress(0.5)
    assert node.heard[0].progress.fraction == 0.5
    node.listener.close()


def test_outside_of_a_task_nothing_happens(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("REEVE_SOCKET", raising=False)
    task.progress(0.5)
    task.checkpoint()
    assert task.warning() is None
