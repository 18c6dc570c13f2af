"""Checks that idle machines stop without losing files, with real clusters and a real S3 server."""
import contextlib
import json
import os
import re
import select
import signal
import socket
import threading
import urllib.request
from pathlib import Path

import pytest
from storage import weed
from support import PATIENCE_SECONDS, REPOSITORY, Cluster, processes, wait_for

pytestmark = [pytest.mark.s3, pytest.mark.own_process]

PROVIDER = REPOSITORY / "Examples/pools/local"


class PoolCluster(Cluster):
    """`reeve up` with a pool of one machine that stops after one idle second."""

    def __init__(self, environment, *options, machines=""):
        """`machines` is a shell command that changes the environment of the pool's machines."""
        super().__init__(**environment)
        self.options = ["--data", "data", "--nodes", "0", *options]
        provider = self.directory / "provider"
        provider.write_text(f"#!/bin/sh\n{machines}\nexec '{PROVIDER}' \"$@\"\n")
        provider.chmod(0o755)
        self.environment.update(self.up(*self.options))
        self.reeve("pools", "set", "p", "--provider", "./provider", "--cpus", "2", "--memory", "1GiB", "--max", "1", "--idle", "1s")

    def restart(self, *more):
        self.stop()
        self.environment.update(self.up(*self.options, *more))

    def add_node(self, name):
        """Starts an agent of no pool, without access to the storage."""
        self.start(name, "reeve", "agent", "--name", name, "--data", str(self.directory / "own"), "--cpus", "1", "--memory", "1GiB",
                   "--attribute", "stays=yes", "--allow-root", AWS_SECRET_ACCESS_KEY="wrong",
                   REEVE_JOIN=re.search(r"--join (\S+)", self.reeve("nodes", "invite")).group(1))
        wait_for(f"{name} has joined", lambda: name in self.reeve("nodes", "-o", "name").split())

    def submit(self, job, script, *options):
        self.reeve("submit", "--id", job, "--sandbox", "--wait", *options, "--", "sh", "-c", script)

    def read_outputs_of_make(self, *options):
        inputs = ["--input", "make:result", "--input", "make:tool"]
        assert self.reeve("run", *options, *inputs, "--", "sh", "-c", "./tool; wc -l <result") == "ran\n1300000\n"

    def http(self, path):
        address = re.search(r"http://[\d.]+:\d+", self.log("up")).group()
        token = Path(self.environment["REEVE_TOKEN_FILE"]).read_text().strip()
        request = urllib.request.Request(address + path, headers={"Authorization": f"Bearer {token}"})
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=PATIENCE_SECONDS) as answer:
            return answer.read().decode()

    @property
    def pool(self):
        return self.json("pools")[0]

    def wait_until_kept(self, reason):
        wait_for(f"the machine is kept with {reason}", lambda: re.search(reason, self.pool["reason"] or ""))
        assert self.pool["running"] == 1

    def wait_until_gone(self):
        def is_gone():
            pool = self.pool
            return not any(pool[state] for state in ("ordered", "starting", "running", "stopping"))
        wait_for("the machine is gone", is_gone)
        assert not list(self.directory.glob(".local/state/reeve-machines/*/*/*"))


class Gate:
    """Passes connections on to the S3 server while it is open."""

    def __init__(self, s3):
        self.target, self.open = (s3.host, s3.port), threading.Event()
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.url = f"http://127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            threading.Thread(target=self.forward, args=(self.listener.accept()[0],), daemon=True).start()

    def forward(self, client):
        self.open.wait()
        with contextlib.suppress(OSError), client, socket.create_connection(self.target) as server:
            while data := (source := select.select([client, server], [], [])[0][0]).recv(1 << 16):
                (server if source is client else client).sendall(data)


NUMBERS = "".join(f"{number}\n" for number in range(1, 1_300_001))
MAKE = """seq 1300000; echo warning >&2; seq 1300000 >result; printf '#!/bin/sh\\necho ran\\n' >tool; chmod +x tool
    mkdir -p sub/empty; echo a >sub/a.txt; echo b >'sub/b ü+.txt'; : >nothing; ln -s sub/a.txt link"""


def test_files_outlive_the_machine(s3):
    s3.bucket("kept")
    cluster = PoolCluster(s3.environment, "--storage", "s3://kept/shared")
    cluster.reeve("pools", "set", "p", "--idle", "1h")
    cluster.submit("make", MAKE, "--output", "result", "--output", "tool")
    cluster.submit("many", "echo task %{index}", "--array", "1-100")
    cluster.submit("chosen", "echo in a file", "--stdout", "own.log")
    cluster.submit("quiet", "true")
    assert cluster.try_reeve("submit", "--id", "fails", "--wait", "--", "sh", "-c", "echo why; exit 3").returncode
    (cluster.directory / "sent").mkdir()
    (cluster.directory / "sent/file").write_text("uploaded\n")
    cluster.reeve("submit", "--id", "held", "--hold", "--upload", "sent", "--", "cat", "file")
    node = cluster.reeve("nodes", "-o", "name").strip()
    cluster.reeve("pools", "set", "p", "--idle", "1s")
    cluster.wait_until_gone()
    assert len([key for key in s3.keys("kept") if "/jobs/many/" in key]) < 25
    # The log needs two parts. The sandbox refers to the published file instead of a copy in a third one.
    assert len([key for key in s3.keys("kept") if "/jobs/make/parts/" in key]) == 2
    cluster.restart()
    check_stored_files(cluster)

    cluster.reeve("release", "held")
    cluster.read_outputs_of_make()
    assert cluster.reeve("logs", "-f", "held") == "uploaded\n"
    # A later machine may have the same name, and needs no access to the storage.
    cluster.add_node(node)
    assert cluster.reeve("logs", "many.7") == "task 7\n"
    cluster.reeve("pools", "set", "p", "--max", "0")
    cluster.wait_until_gone()
    cluster.read_outputs_of_make("--constraint", "stays=yes")

    cluster.reeve("delete", "make")
    assert not [key for key in s3.keys("kept") if "/jobs/make/" in key]
    assert cluster.reeve("logs", "many.8") == "task 8\n"


def check_stored_files(cluster):
    assert cluster.reeve("nodes", "-o", "name") == ""
    logs = cluster.try_reeve("logs", "make")
    assert (logs.returncode, logs.stdout == NUMBERS, logs.stderr) == (0, True, "warning\n"), logs.stderr
    assert cluster.reeve("logs", "--stdout", "-f", "-n", "2", "make") == "1299999\n1300000\n"
    assert sorted(cluster.reeve("logs", "--no-prefix", "many").splitlines()) == sorted(f"task {i}" for i in range(1, 101))
    assert [cluster.reeve("logs", job) for job in ("chosen", "quiet", "fails")] == ["in a file\n", "", "why\n"]
    task = json.loads(cluster.http("/v1/tasks?job_id=fails"))["tasks"][0]["taskId"]
    assert "d2h5Cg==" in cluster.http(f"/v1/jobs/fails/tasks/{task}/logs")

    cluster.reeve("get", "make", "--to", "all")
    got = next((cluster.directory / "all").rglob("result")).parent
    assert sorted(str(path.relative_to(got)) for path in got.rglob("*")) == [
        "link", "nothing", "result", "sub", "sub/a.txt", "sub/b ü+.txt", "sub/empty", "tool"]
    assert (got / "result").read_text() == NUMBERS and (got / "sub/b ü+.txt").read_text() == "b\n"
    assert os.readlink(got / "link") == "sub/a.txt" and os.access(got / "tool", os.X_OK)
    cluster.reeve("get", "make", "sub/a.*", "--to", "some")
    assert [path.name for path in (cluster.directory / "some").rglob("*.txt")] == ["a.txt"]
    assert "not found" in cluster.try_reeve("get", "make", "missing").stderr


def test_a_missing_bucket_keeps_the_machine_across_restarts(s3):
    keys = dict(zip(("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"), weed.WRITER))
    cluster = PoolCluster({**s3.environment, **keys}, "--storage", "s3://late")
    cluster.submit("job", "echo kept; echo data >out", "--output", "out")
    cluster.wait_until_kept("aren't in the object storage: .*late.*The master can't use")
    assert "aren't in the object storage" in cluster.reeve("explain", "job")
    machine = next(cluster.directory.glob(".local/state/reeve-machines/*/*/*"))
    for process in processes(f"REEVE_DATA={machine}\0"):
        if process.words[1:2] == ["agent"]:
            os.kill(process.pid, signal.SIGKILL)
    cluster.start("again", "sh", str(machine / "user-data"), "--allow-root", REEVE_DATA=str(machine),
                  REEVE_NODE_NAME=machine.name)
    cluster.restart()
    cluster.wait_until_kept("aren't in the object storage: .*late")
    s3.bucket("late")
    cluster.wait_until_gone()
    assert cluster.reeve("logs", "job") == "kept\n"
    assert any("/jobs/job/data/" in key for key in s3.keys("late"))

    cluster.restart("--keep-finished", "1s")
    wait_for("the files have expired", lambda: not [key for key in s3.keys("late") if "/jobs/" in key])
    assert "has expired" in cluster.try_reeve("logs", "job").stderr


def test_a_read_only_bucket_keeps_the_machine_until_the_files_are_deleted(s3):
    s3.bucket("read-only")
    keys = "export AWS_ACCESS_KEY_ID=%s AWS_SECRET_ACCESS_KEY=%s" % weed.READER
    cluster = PoolCluster(s3.environment, "--storage", "s3://read-only", machines=keys)
    cluster.submit("job", "echo kept")
    cluster.wait_until_kept("aren't in the object storage: .*[Dd]enied")
    assert cluster.reeve("logs", "job") == "kept\n"
    cluster.reeve("delete", "job")
    cluster.wait_until_gone()


def test_a_slow_bucket_keeps_the_machine_and_clusters_share_it(s3):
    s3.bucket("slow")
    gate = Gate(s3)
    slow = PoolCluster(s3.environment, "--storage", "s3://slow/both", machines=f"export AWS_ENDPOINT_URL_S3={gate.url}")
    other = PoolCluster(s3.environment, "--storage", "s3://slow/both", machines="unset AWS_ENDPOINT_URL_S3")
    slow.submit("job", "echo slow")
    other.submit("job", "echo other")
    slow.wait_until_kept("the copy to s3://slow/both has taken|didn't answer")
    gate.open.set()
    for cluster in (slow, other):
        cluster.wait_until_gone()
    assert other.reeve("logs", "job") == "other\n"
    other.reeve("delete", "job")
    assert slow.reeve("logs", "job") == "slow\n"


def test_without_storage_outputs_move_to_a_node_that_stays():
    cluster = PoolCluster({})
    cluster.submit("make", MAKE, "--output", "result", "--output", "tool")
    cluster.wait_until_kept('has outputs of job "make"')
    cluster.add_node("home")
    cluster.wait_until_gone()
    cluster.read_outputs_of_make("--constraint", "stays=yes")


def test_an_upload_in_several_parts_wakes_an_empty_pool(s3):
    s3.bucket("first")
    cluster = PoolCluster(s3.environment, "--storage", "s3://first/shared")
    (cluster.directory / "project").mkdir()
    (cluster.directory / "project/numbers").write_text(NUMBERS)
    assert cluster.reeve("run", "--upload", "project", "--", "wc", "-l", "numbers") == "1300000 numbers\n"
