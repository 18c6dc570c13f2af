"""seeds.py DIRECTORY: writes the first inputs of each fuzzer into a folder with its name.

A replay can't lengthen a field within a frame, so some seeds have long ones.
"""

import base64
import json
import struct
import sys
from pathlib import Path


def pack(layout, *numbers):
    return struct.pack(f"<{layout}", *numbers)


def words(*texts):
    return b"".join(text.encode() + b"\0" for text in texts)


def compact(**values):
    return json.dumps(values, separators=",:").encode()


# MARK: The driver


def response(body, status=200):
    return b"HTTP/1.1 %d OK\r\nContent-Length: %d\r\n\r\n%s" % (status, len(body), body)


def chunked(*chunks):
    body = b"".join(b"%x\r\n%s\r\n" % (len(chunk), chunk) for chunk in [*chunks, b""])
    return b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n" + body


def until_closed(body):
    return b"HTTP/1.0 200 OK\r\n\r\n" + body


def pod(**state):
    return until_closed(compact(status={"containerStatuses": [{"name": "task", "state": state}]}))


def sif(configuration):
    header = bytes(88) + pack("QQ", 1, 104)
    descriptor = (bytes(17) + pack("Q", 104 + 585)).ljust(73, b"\0") + b"oci-config.json"
    return header + descriptor.ljust(585, b"\0") + configuration


DRIVER = {
    "accounts": [b"root:x:0:0::/root:/bin/sh\nada:x:1000:1000::/home/ada:/bin/sh\n", b"sudo:x:27:ada\n:\nada:x:1000"],
    "engine": [
        chunked(compact(status="pulling"), compact(errorDetail={"message": "denied"})),
        response(compact(message="gone"), 404),
        until_closed(compact(error="denied")),
    ],
    "http": [response(b"body"), chunked(b"first", b"the second chunk"), until_closed(b"body")],
    "image": [
        compact(manifests=[{"digest": "sha256:1"}], config={"digest": "sha256:2", "WorkingDir": "/app"}),
        sif(compact(WorkingDir="/app")),
        b"V413d31 C7368 D2f\n\033[31mFATAL:\033[0m no image\r\n",
    ],
    "kubernetes": [
        until_closed(b"2026-01-01T12:00:00.123456789+01:00 first\n2026-01-01T11:00:01Z second"),
        pod(waiting={"reason": "ErrImagePull", "message": "denied"}),
        pod(terminated={"reason": "StartError", "exitCode": 128, "message": "not found\n"}),
    ],
    "passwords": [
        compact(auths={"https://index.docker.io/v1/": {"auth": base64.b64encode(b"ada:secret").decode()}}),
        compact(auths={"docker.io": {"identitytoken": "t"}}),
        compact(auths={"docker.io": {}}, credHelpers={"docker.io": "pass"}),
    ],
}

# MARK: The supervisor. See protocol.h and exits.h


def string(text):
    return pack("I", len(text)) + text


def listed(*items):
    return pack("I", len(items)) + b"".join(items)


def request(kind, *parts):
    return string(bytes([kind]) + b"".join(parts))


def spawn(attempt, *limits):
    command = listed(string(b"sh")) + listed(string(b"A=1")) + string(b"tag") + listed(*(pack("BQ", *each) for each in limits))
    return request(2, pack("Q", attempt), string(b"slot"), string(b"/"), command, string(b"out"), string(b""), b"\1")


def record(kind, *parts):
    body = bytes([kind]) + b"".join(parts)
    return pack("II", len(body), 0) + body


def task_record(attempt):
    return record(7, pack("QQQQIBQQ", attempt, 0, 0, 0, 0, 0, 0, 9), string(b"tag"), string(b"slot"), pack("Q", 0))


HELLO, FIRST = request(1, pack("I", 2)), pack("Q", 1)
EXITS = b"REEVEXIT" + pack("I", 4) + record(6, b"boot 0")
SUPERVISOR = {
    "spawn_frames": [
        HELLO + spawn(1, (1, 1 << 30), (40, 4096)) + request(11, FIRST, string(b"socket"), listed(string(b"ls"))),
        HELLO + spawn(1) + spawn(2) + request(8, pack("Q", 2), string(b"new"), listed()) + request(3, pack("QBI", 2, 1, 0)),
        HELLO + request(6, FIRST, b"\17") + request(10, FIRST) + request(20, FIRST, listed()) + request(21, FIRST) + request(7)
        + request(9) + request(5, pack("I", 0)) + request(4, listed(FIRST)),
        HELLO + spawn(1, *[(10, 1)] * 300),
    ],
    "spawn_exits": [
        EXITS + task_record(1) + record(5, pack("QIQ", 1, 2, 0)) + record(1, pack("QBQI", 1, 1, 0, 0)),
        EXITS + task_record(1) + record(2, FIRST) + record(3, pack("Q", 2)) + record(4, listed(FIRST)),
    ],
    "spawn_processes": [
        b"2 (a) b) S 1 2 2 0 -1 0 0 0 0 0 5 6 7 8 20 0 1 0 100 4096 3 0\n",
        b"6,1,2,-;oom-kill:,task_memcg=/reeve-1-2/user-0/17/own,task=a,pid=1,pid=47,uid=0: Killed process 47 (a) oom_score_adj:997\n",
    ],
}

# MARK: Steps and the relay. See frame.h and frames.h

FRAME_TYPES = """join step members warn stop end command variables limits pmix rank start input signal
output error pmi fence initialized finalized abort exit failed done""".split()


def frame(kind, number=0, body=b""):
    return pack("IiI", FRAME_TYPES.index(kind), number, len(body)) + body


def member(rank):
    return words(str(rank), "61000", "2", f"n{rank}", "::1", "a b", "", "/w", "/s", "/t", "n")


def handshake(kind, body):
    """A record of TLS 1.2."""
    return b"\x16\3\3" + struct.pack(">HBxH", len(body) + 4, kind, len(body)) + body


def relayed(kind, body=b""):
    return pack("IB", len(body), kind) + body


PMI = b"cmd=init pmi_version=1\ncmd=put key=k value=%s\ncmd=get key=k\ncmd=barrier_in\ncmd=get_maxes\ncmd=finalize\n"
CLIENT_HELLO = b"\3\3" + bytes(32) + b"\0" + b"\0\2\0\xa8" + b"\1\0"
STEPS = {
    "pmix": [frame("pmix", 1, words("reeve.1", "n0", "0,1", "n1", "2"))],
    "relay": [
        relayed(1, pack("BHH", 1, 24, 80) + words("xterm", "sh", "-i"))
        + relayed(2, b"ls\n") + relayed(4, pack("HH", 50, 132)) + relayed(5, b"\2") + relayed(3),
        relayed(1, pack("BHH", 0, 0, 0) + words("", "echo", *["a"] * 2000)),
    ],
    "step_client": [
        frame("output", 1, b"line\npart") + frame("error", 0, b"50%\r") + frame("input") + frame("exit", 1, b"256") + frame("done"),
        frame("pmi", 0, PMI % b"v") + frame("pmi", 1, b"cmd=barrier_in\ncmd=abort exitcode=3\ncmd=other\n"),
        frame("pmi", 0, PMI % (b"v" * 5000)),
        frame("initialized", 1) + frame("fence", 0, b"data") + frame("finalized", 1) + frame("abort", 1, b"3") + frame("stop")
        + frame("failed", 0, b"no such file"),
    ],
    "step_handshake": [handshake(1, CLIENT_HELLO) + handshake(16, b"\0\5reeve")],
    "step_member": [
        frame("join", 2, member(1)) + frame("warn", 10) + frame("end", 1, b"result") + frame("stop"),
        frame("members", 61001, member(0) + member(1)) + frame("warn", 64) + frame("end", 0, b"*.csv\nout"),
    ],
    "step_runner": [
        frame("command", 3, words("/first/work", "ls", "/first/work/a")) + frame("variables", 0, words("A=/first/work", "B"))
        + frame("pmix", 0, words("reeve.1")) + frame("rank", 0, words("REEVE_STEP_GPUS=1")) + frame("start", -1)
        + frame("input", 0, b"text") + frame("pmi", -1, b"answer") + frame("signal", 15) + frame("input"),
        frame("limits", 0o22, bytes(200)),
    ],
}

for fuzzer, seeds in (DRIVER | SUPERVISOR | STEPS).items():
    folder = Path(sys.argv[1], fuzzer)
    folder.mkdir(parents=True)
    for number, seed in enumerate(seeds):
        (folder / str(number)).write_bytes(seed)
