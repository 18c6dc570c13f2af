#!/usr/bin/env python3
"""Checks that idle machines stop without losing files, with real clusters and a real S3 server.

    Tests/Integration/storage/idle_machines.py [SCENARIO...]

It runs the scenarios at the same time, with the `reeve` of the search path. The exit code is 77 if SeaweedFS isn't
installed.
"""
import concurrent.futures
import contextlib
import json
import os
import re
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import traceback
import urllib.request
from pathlib import Path

sys.dont_write_bytecode = True
import weed  # noqa: E402

PROVIDER = Path(__file__).resolve().parents[3] / "Examples/pools/local"
PATIENCE = 180


def wait(claim, condition):
    deadline = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < deadline, f"timeout: {claim}"
        time.sleep(0.25)


def processes(variable):
    """The processes with `NAME=VALUE` in their environment, with their arguments."""
    found = {}
    for path in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if variable.encode() in (path / "environ").read_bytes().split(b"\0"):
                found[int(path.name)] = (path / "cmdline").read_text().split("\0")
    return found


class Cluster:
    """`reeve up` with a pool of one machine that stops after one idle second."""

    def __init__(self, environment, *options, machines=""):
        """`machines` is a shell command that changes the environment of the pool's machines."""
        self.home = Path(tempfile.mkdtemp(prefix="reeve-idle-"))
        self.mark = f"HOME={self.home}"
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(self.home), "LANG": "C.UTF-8", **environment}
        self.options, self.children = list(options), []
        provider = self.home / "provider"
        provider.write_text(f"#!/bin/sh\n{machines}\nexec '{PROVIDER}' \"$@\"\n")
        provider.chmod(0o755)

    def __enter__(self):
        try:
            self.start()
            self.reeve("pools", "set", "p", "--provider", "./provider", "--cpus", "2", "--memory", "1GiB", "--max", "1",
                       "--idle", "1s")
        except BaseException:
            self.__exit__(*sys.exc_info())
            raise
        return self

    def __exit__(self, failure, *_):
        if failure:
            with contextlib.suppress(subprocess.TimeoutExpired):
                print(self.run("pools").stdout, self.run("nodes").stdout, file=sys.stderr)
            for log in [*self.home.glob("data/log/master.log"), *self.home.glob("**/console")]:
                print(f"--- {log}\n{log.read_text()[-3000:]}", file=sys.stderr)
        for number in (signal.SIGTERM, signal.SIGKILL):
            deadline = time.monotonic() + 5
            for pid in processes(self.mark):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, number)
            while processes(self.mark) and time.monotonic() < deadline:
                time.sleep(0.1)
        for child in self.children:
            child.wait()
        shutil.rmtree(self.home, ignore_errors=True)

    def begin(self, *command, log, **variables):
        with open(self.home / log, "w") as file:
            self.children.append(subprocess.Popen(command, cwd=self.home, env={**self.environment, **variables},
                                                  stdin=subprocess.DEVNULL, stdout=file, stderr=file))
        return self.children[-1]

    def start(self, *more):
        self.up = self.begin("reeve", "up", "--data", "data", "--nodes", "0", *self.options, *more, log="up")
        wait("the cluster is up", lambda: "export REEVE_TOKEN_FILE=" in (self.home / "up").read_text())
        self.environment.update(re.findall(r"export (\w+)=(.*)", (self.home / "up").read_text()))

    def restart(self, *more):
        self.up.send_signal(signal.SIGINT)
        self.up.wait()
        self.start(*more)

    def add_node(self, name):
        """Starts an agent of no pool, without access to the storage."""
        self.begin("reeve", "agent", "--name", name, "--data", str(self.home / "own"), "--cpus", "1", "--memory", "1GiB",
                   "--attribute", "stays=yes", "--allow-root", log=name, AWS_SECRET_ACCESS_KEY="wrong",
                   REEVE_JOIN=re.search(r"--join (\S+)", self.reeve("nodes", "invite")).group(1))
        wait(f"{name} has joined", lambda: name in self.reeve("nodes", "-o", "name").split())

    def run(self, *arguments):
        return subprocess.run(["reeve", *arguments], cwd=self.home, env=self.environment, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=PATIENCE)

    def reeve(self, *arguments):
        ended = self.run(*arguments)
        assert ended.returncode == 0, f"reeve {' '.join(arguments)}: {ended.returncode} {ended.stderr[-2000:]}"
        return ended.stdout

    def submit(self, job, script, *options):
        self.reeve("submit", "--id", job, "--sandbox", "--wait", *options, "--", "sh", "-c", script)

    def read_outputs_of_make(self, *options):
        inputs = ["--input", "make:result", "--input", "make:tool"]
        assert self.reeve("run", *options, *inputs, "--", "sh", "-c", "./tool; wc -l <result") == "ran\n1300000\n"

    def http(self, path):
        address = re.search(r"http://[\d.]+:\d+", (self.home / "up").read_text()).group()
        token = Path(self.environment["REEVE_TOKEN_FILE"]).read_text().strip()
        request = urllib.request.Request(address + path, headers={"Authorization": f"Bearer {token}"})
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=PATIENCE) as answer:
            return answer.read().decode()

    @property
    def pool(self):
        return json.loads(self.reeve("pools", "--json"))[0]

    def wait_until_kept(self, reason):
        wait(f"the machine is kept with {reason}", lambda: re.search(reason, self.pool["reason"] or ""))
        assert self.pool["running"] == 1

    def wait_until_gone(self):
        def is_gone():
            pool = self.pool
            return not any(pool[state] for state in ("ordered", "starting", "running", "stopping"))
        wait("the machine is gone", is_gone)
        assert not list(self.home.glob(".local/state/reeve-machines/*/*/*"))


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


def files_outlive_the_machine(s3):
    s3.bucket("kept")
    with Cluster(s3.environment, "--storage", "s3://kept/shared") as cluster:
        cluster.reeve("pools", "set", "p", "--idle", "1h")
        cluster.submit("make", MAKE, "--output", "result", "--output", "tool")
        cluster.submit("many", "echo task %{index}", "--array", "1-100")
        cluster.submit("chosen", "echo in a file", "--stdout", "own.log")
        cluster.submit("quiet", "true")
        assert cluster.run("submit", "--id", "fails", "--wait", "--", "sh", "-c", "echo why; exit 3").returncode
        (cluster.home / "sent").mkdir()
        (cluster.home / "sent/file").write_text("uploaded\n")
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
    logs = cluster.run("logs", "make")
    assert (logs.returncode, logs.stdout == NUMBERS, logs.stderr) == (0, True, "warning\n"), logs.stderr
    assert cluster.reeve("logs", "--stdout", "-f", "-n", "2", "make") == "1299999\n1300000\n"
    assert sorted(cluster.reeve("logs", "--no-prefix", "many").splitlines()) == sorted(f"task {i}" for i in range(1, 101))
    assert [cluster.reeve("logs", job) for job in ("chosen", "quiet", "fails")] == ["in a file\n", "", "why\n"]
    task = json.loads(cluster.http("/v1/tasks?job_id=fails"))["tasks"][0]["taskId"]
    assert "d2h5Cg==" in cluster.http(f"/v1/jobs/fails/tasks/{task}/logs")
    assert "why" in cluster.http(f"/api/v1/jobs/fails/tasks/{task}/logs/stdout")

    cluster.reeve("get", "make", "--to", "all")
    got = next((cluster.home / "all").rglob("result")).parent
    assert sorted(str(path.relative_to(got)) for path in got.rglob("*")) == [
        "link", "nothing", "result", "sub", "sub/a.txt", "sub/b ü+.txt", "sub/empty", "tool"]
    assert (got / "result").read_text() == NUMBERS and (got / "sub/b ü+.txt").read_text() == "b\n"
    assert os.readlink(got / "link") == "sub/a.txt" and os.access(got / "tool", os.X_OK)
    cluster.reeve("get", "make", "sub/a.*", "--to", "some")
    assert [path.name for path in (cluster.home / "some").rglob("*.txt")] == ["a.txt"]
    assert "not found" in cluster.run("get", "make", "missing").stderr


def a_missing_bucket_keeps_the_machine_across_restarts(s3):
    keys = dict(zip(("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"), weed.WRITER))
    with Cluster({**s3.environment, **keys}, "--storage", "s3://late") as cluster:
        cluster.submit("job", "echo kept; echo data >out", "--output", "out")
        cluster.wait_until_kept("aren't in the object storage: .*late.*The master can't use")
        assert "aren't in the object storage" in cluster.reeve("explain", "job")
        machine = next(cluster.home.glob(".local/state/reeve-machines/*/*/*"))
        for pid, arguments in processes(f"REEVE_DATA={machine}").items():
            if arguments[1:2] == ["agent"]:
                os.kill(pid, signal.SIGKILL)
        cluster.begin("sh", str(machine / "user-data"), "--allow-root", log="again", REEVE_DATA=str(machine),
                      REEVE_NODE_NAME=machine.name)
        cluster.restart()
        cluster.wait_until_kept("aren't in the object storage: .*late")
        s3.bucket("late")
        cluster.wait_until_gone()
        assert cluster.reeve("logs", "job") == "kept\n"
        assert any("/jobs/job/data/" in key for key in s3.keys("late"))

        cluster.restart("--keep-finished", "1s")
        wait("the files have expired", lambda: not [key for key in s3.keys("late") if "/jobs/" in key])
        assert "has expired" in cluster.run("logs", "job").stderr


def a_read_only_bucket_keeps_the_machine_until_the_files_are_deleted(s3):
    s3.bucket("read-only")
    keys = "export AWS_ACCESS_KEY_ID=%s AWS_SECRET_ACCESS_KEY=%s" % weed.READER
    with Cluster(s3.environment, "--storage", "s3://read-only", machines=keys) as cluster:
        cluster.submit("job", "echo kept")
        cluster.wait_until_kept("aren't in the object storage: .*[Dd]enied")
        assert cluster.reeve("logs", "job") == "kept\n"
        cluster.reeve("delete", "job")
        cluster.wait_until_gone()


def a_slow_bucket_keeps_the_machine_and_clusters_share_it(s3):
    s3.bucket("slow")
    gate = Gate(s3)
    slow = Cluster(s3.environment, "--storage", "s3://slow/both", machines=f"export AWS_ENDPOINT_URL_S3={gate.url}")
    with slow, Cluster(s3.environment, "--storage", "s3://slow/both", machines="unset AWS_ENDPOINT_URL_S3") as other:
        slow.submit("job", "echo slow")
        other.submit("job", "echo other")
        slow.wait_until_kept("the copy to s3://slow/both has taken|didn't answer")
        gate.open.set()
        for cluster in (slow, other):
            cluster.wait_until_gone()
        assert other.reeve("logs", "job") == "other\n"
        other.reeve("delete", "job")
        assert slow.reeve("logs", "job") == "slow\n"


def without_storage_outputs_move_to_a_node_that_stays(_):
    with Cluster({}) as cluster:
        cluster.submit("make", MAKE, "--output", "result", "--output", "tool")
        cluster.wait_until_kept('has outputs of job "make"')
        cluster.add_node("home")
        cluster.wait_until_gone()
        cluster.read_outputs_of_make("--constraint", "stays=yes")


SCENARIOS = [files_outlive_the_machine, a_missing_bucket_keeps_the_machine_across_restarts,
             a_read_only_bucket_keeps_the_machine_until_the_files_are_deleted,
             a_slow_bucket_keeps_the_machine_and_clusters_share_it, without_storage_outputs_move_to_a_node_that_stays]


def passes(scenario, s3):
    start = time.monotonic()
    try:
        scenario(s3)
    except Exception:
        print(f"FAILED {scenario.__name__}\n{traceback.format_exc()}", file=sys.stderr)
        return False
    print(f"passed {scenario.__name__} in {time.monotonic() - start:.0f} s", file=sys.stderr)
    return True


if __name__ == "__main__":
    if not weed.PROGRAM:
        print("skipped: SeaweedFS isn't installed; run Scripts/test", file=sys.stderr)
        sys.exit(weed.NOT_RUN)
    chosen = [globals()[name] for name in sys.argv[1:]] or SCENARIOS
    with weed.Weed() as server, concurrent.futures.ThreadPoolExecutor(len(chosen)) as threads:
        sys.exit(not all(list(threads.map(lambda scenario: passes(scenario, server), chosen))))
