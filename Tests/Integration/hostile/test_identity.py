"""Eve keeps connections, descriptors and kernel objects beyond the end of her task."""

import contextlib
import os
import signal
import socket
import struct

import pytest
import support

pytestmark = [pytest.mark.hostile, pytest.mark.isolated, pytest.mark.needs("/usr/bin/python3")]

PYTHON = ["/usr/bin/python3", "-ISc"]
SMALL = ["--cpus=0.1", "--memory=64MiB"]
# Opens a descriptor for each expression that it gets, and sends it to the test.
LENDER = """
import os, socket, sys
def connect(name="REEVE_SOCKET"):
    line = socket.socket(socket.AF_UNIX)
    line.connect(os.environ[name])
    return line.detach()
test = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
test.connect(sys.argv[1])
test.send(f"{os.environ['REEVE_ATTEMPT']} {os.getpid()}".encode())
while expression := test.recv(999):
    socket.send_fds(test, [b"x"], [eval(expression)])
"""
FLOOD = """
import collections, contextlib, itertools, os, random, socket
kept = collections.deque(maxlen=200)
for count in itertools.count():
    line = socket.socket(socket.AF_UNIX)
    with contextlib.suppress(OSError):
        line.connect(os.environ[random.choice(["REEVE_SOCKET", "REEVE_LOGIN_SOCKET"])])
        line.send(random.choice([b"", b"garbage", bytes(9999), bytes([0, 0, 16, 0])]), socket.MSG_DONTWAIT)
    if count % 2:
        kept.append(line)
    if count == 20000:
        print("flooding", flush=True)
"""
# Prints whether the call has succeeded.
CALL = "import ctypes, sys; print(eval(sys.argv[1], {'c': ctypes.CDLL(None), 'flags': int(sys.argv[2], 8)}) >= 0)"
OBJECTS = ["c.shmget(77, 4096, flags)", "c.msgget(77, flags)", "c.semget(77, 1, flags)"]
OBJECTS += ["c.mq_open(b'/q', flags & 64, 511, None)"]
RANK = """
import ctypes, os, time
print(os.environ["PMIX_SERVER_URI2"].rpartition(":")[2], flush=True)
while not os.path.exists("go"):
    time.sleep(0.05)
pmix = ctypes.CDLL("libpmix.so.2", ctypes.RTLD_GLOBAL)
assert pmix.PMIx_Init(None, None, None) == pmix.PMIx_Fence(None, None, None, None) == pmix.PMIx_Finalize(None, None) == 0
"""


class Lender(contextlib.AbstractContextManager):
    """A task that runs until the end of the block."""

    def __init__(self, account):
        path = account.directory / "test.sock"
        with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as listener:
            listener.settimeout(support.PATIENCE_SECONDS)
            listener.bind(str(path))
            listener.listen()
            path.chmod(0o666)
            self.account, self.job = account, account.submit(*SMALL, "--", *PYTHON, LENDER, path)
            self.line = listener.accept()[0]
        path.unlink()
        self.attempt, self.pid = self.line.recv(99).decode().split()

    def __exit__(self, *_):
        self.line.close()
        self.account.reeve("wait", "-q", self.job)

    def open(self, expression):
        self.line.send(expression.encode())
        return socket.recv_fds(self.line, 1, 1)[1][0]

    def connect(self, name="REEVE_SOCKET"):
        line = socket.socket(fileno=self.open(f"connect({name!r})"))
        line.settimeout(support.PATIENCE_SECONDS)
        return line


def can_speak(line, attempt):
    """Whether the node accepts a report of progress."""
    request = bytes([10, len(attempt)]) + attempt.encode() + bytes([18, 0])
    with contextlib.suppress(ConnectionError):
        line.sendall(struct.pack("<I", len(request)) + request)
        return line.recv(999) == bytes(4)
    return False


def find_agent():
    return next(each.pid for each in support.processes() if each.words[1:2] == ["agent"])


def socket_of(account):
    os.seteuid(account.uid)
    try:
        return socket.socket()
    finally:
        os.seteuid(0)


def test_a_connection_speaks_for_one_attempt_and_ends_with_it(site):
    with site.attack("kept-connection"):
        with Lender(site.eve) as task, Lender(site.bob) as victim:
            unused, used = task.connect(), task.connect()
            assert can_speak(used, task.attempt) and not can_speak(used, victim.attempt)
        with unused, used:
            assert used.recv(1) == unused.recv(1) == b""


@pytest.mark.long
def test_a_waiting_connection_does_not_follow_its_process_id(site):
    agent = find_agent()
    with Lender(site.bob) as victim, Lender(site.eve) as task:
        os.kill(agent, signal.SIGSTOP)
        try:
            support.wait_for("the stop", lambda: support.output_of("ps", "-o", "state=", agent) == "T\n")
            line, login = task.connect(), task.connect("REEVE_LOGIN_SOCKET")
            task.line.close()
            support.wait_for("the end", lambda: not os.path.exists(f"/proc/{task.pid}"))

            def is_reused():
                support.output_of("sh", "-c", f"echo {int(task.pid) - 1} >/proc/sys/kernel/ns_last_pid")
                os.close(victim.open("os.spawnlp(os.P_NOWAIT, 'sleep', 'sleep', '999') and 0"))
                return any(each.pid == int(task.pid) for each in support.processes("999"))

            support.wait_for("a process of Bob with this ID", is_reused)
        finally:
            os.kill(agent, signal.SIGCONT)
        with line, login:
            assert not can_speak(line, victim.attempt) and login.recv(6) == b"error="


@pytest.mark.long
def test_idle_connections_take_none_from_another_user(site):
    with site.attack("idle-connections"), contextlib.ExitStack() as stack:
        for account, count in [(site.eve, 140)] * 5 + [(site.bob, 100)]:
            task = stack.enter_context(Lender(account))
            lines = [stack.enter_context(task.connect()) for _ in range(count)]
        assert all(can_speak(line, task.attempt) for line in lines)


@pytest.mark.long
def test_a_flood_of_connections_and_requests_leaves_the_node_to_others(site):
    agent = find_agent()
    with site.attack("connection-flood"):
        job = site.eve.submit(*SMALL, "--", *PYTHON, FLOOD)
        support.wait_for("the flood", lambda: site.eve.try_reeve("logs", job).stdout)
        site.bob.reeve("run", "--", "sh", "-ec", "reeve task progress 1; reeve ps")
        site.eve.reeve("cancel", job)
    assert find_agent() == agent


def test_no_kept_descriptor_leads_to_a_task_of_another_user(site):
    paths = ["'/dev/shm'", "'/proc/self/ns/ipc'", "'/proc/self/ns/mnt'", "os.environ['TMPDIR']", "os.environ['REEVE_SANDBOX']"]
    expressions = [f"os.open({path}, os.O_RDONLY)" for path in paths] + ["1", "2"]
    with Lender(site.eve) as task:
        kept = [task.open(expression) for expression in expressions]
    # Bob first gets the slots that he has used before.
    with contextlib.ExitStack() as stack:
        for file in kept:
            stack.callback(os.close, file)
        slot = os.readlink(f"/proc/self/fd/{kept[4]}")
        while os.path.exists(slot) and os.stat(slot).st_uid == site.eve.uid:
            task = stack.enter_context(Lender(site.bob))
            assert [each for each, file in zip(expressions, kept) if os.path.sameopenfile(file, task.open(each))] == []


def test_files_in_the_shared_memory_of_an_ended_task_are_dropped(site):
    with Lender(site.eve) as task:
        directory = task.open("os.open('/dev/shm', os.O_RDONLY)")
    os.mkdir("late", dir_fd=directory)

    def is_unmounted():
        site.bob.reeve("run", "--", "true")
        return os.readlink(f"/proc/self/fd/{directory}") == "/"

    support.wait_for("the removal", is_unmounted)


def test_a_task_sees_the_shared_memory_of_the_node_however_it_spells_the_path(site):
    device = site.output("stat", "-c%d", "/dev/shm")
    assert site.bob.reeve("run", "--", "stat", "-c%d", "/dev/shm") != device
    assert site.bob.reeve("run", "--", "//dev/./shm/../../usr/bin/stat", "-c%d", "/dev/shm") == device


@pytest.mark.parametrize("call", OBJECTS, ids=["memory", "messages", "semaphores", "posix-queue"])
def test_ipc_objects_end_with_their_task(site, call):
    assert [site.eve.reeve("run", "--", *PYTHON, CALL, call, flags) for flags in ["1777", "0"]] == ["True\n", "False\n"]


@pytest.mark.parametrize(
    "options",
    [
        pytest.param([], id="plain"),
        pytest.param(["--stdout=/dev/shm/../null"], id="shm-of-node", marks=pytest.mark.long),
        pytest.param(["--driver=bubblewrap"], id="container", marks=[pytest.mark.long, pytest.mark.needs("bwrap")]),
    ],
)
def test_only_ranks_and_guests_share_ipc_objects(site, options):
    script, seen = "readlink /proc/self/ns/ipc", site.bob.directory / "seen"
    seen.unlink(missing_ok=True)
    job = site.bob.submit("--per-node=2", *options, "--", "sh", "-c", f"{script} >>seen; sleep 999")
    support.wait_for("both ranks", lambda: seen.exists() and seen.read_text().count("\n") == 2)
    guest = site.bob.reeve("exec", job, "--", *script.split())
    assert seen.read_text() == guest * 2
    assert guest not in [site.output(*script.split()), site.bob.reeve("run", "--", *script.split())]
    site.bob.reeve("cancel", job)


def test_pmix_closes_connections_of_strangers_and_waits_for_no_idle_one(site):
    job = site.bob.submit("--per-node=2", "--", *PYTHON, RANK)
    port = int(support.wait_for("the port", lambda: site.bob.try_reeve("logs", job).stdout).split()[-1])
    with socket_of(site.eve) as foreign, socket_of(site.bob) as idle:
        for line in idle, foreign:
            line.settimeout(support.PATIENCE_SECONDS)
            line.connect(("127.0.0.1", port))
        assert foreign.recv(1) == b""
        (site.bob.directory / "go").touch()
        site.bob.reeve("wait", "-q", job)
