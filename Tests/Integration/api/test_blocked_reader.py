"""A reader of live output pauses, like a pager."""

import re
import subprocess
from pathlib import Path

import pytest
from support import PATIENCE_SECONDS, wait_for

pytestmark = pytest.mark.api

# The first block enlarges the connection's buffer, and the second one fills the pipe.
BLOCK_BYTES, LINES = 200_000, 300
SCRIPT = f"""
head -c {BLOCK_BYTES} /dev/zero
until [ -e $0/paused ]; do sleep 0.1; done
head -c {BLOCK_BYTES} /dev/zero
for i in $(seq {LINES}); do printf '%200d\\n' $i; sleep 0.04; done
touch $0/written
until [ -e $0/read ]; do sleep 0.1; done
"""


def memory_kib(process):
    return int(re.search(r"RssAnon:\s+(\d+)", Path(f"/proc/{process.pid}/status").read_text())[1])


def read(process, count):
    return subprocess.check_output(["head", "-c", str(count)], stdin=process.stdout, timeout=PATIENCE_SECONDS)


def test_unread_lines_take_little_memory_and_arrive_later(api_cluster):
    directory = api_cluster.directory
    api_cluster.reeve("submit", "--id", "paged", "--", "sh", "-c", SCRIPT, directory)
    command = [api_cluster.program, "logs", "-f", "paged"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, **api_cluster.defaults) as logs:
        try:
            assert read(logs, BLOCK_BYTES) == bytes(BLOCK_BYTES)
            before = memory_kib(logs)
            (directory / "paused").touch()
            wait_for("the last line", (directory / "written").exists, seconds=3 * PATIENCE_SECONDS)
            assert memory_kib(logs) - before < 8 << 10
            rest = bytes(BLOCK_BYTES) + b"".join(b"%200d\n" % (i + 1) for i in range(LINES))
            assert read(logs, len(rest)) == rest
            (directory / "read").touch()
            assert logs.wait(PATIENCE_SECONDS) == 0
        finally:
            logs.kill()
