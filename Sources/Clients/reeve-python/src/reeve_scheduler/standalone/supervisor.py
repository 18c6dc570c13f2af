"""Runs a daemon while its cluster is connected. The arguments are the cluster's host and port."""

import asyncio
import importlib.metadata
import json
import math
import os
import re
import shutil
import signal
import sys
import tempfile
from contextlib import suppress
from pathlib import Path

from ..workers import tls
from .daemons import Plan, RayDaemon, SparkDaemon

CREDENTIAL_VARIABLE = "REEVE_WORKER_CREDENTIAL"
HEAD_DIRECTORY_VARIABLE = "REEVE_HEAD_DIRECTORY"
HEAD = "head"

_POLL_SECONDS = 0.5
# Spark logs the command line of each executor.
_LINE_BYTES_MAX = 16 << 20


def _environment(variables: dict[str, str], plan: Plan) -> dict[str, str]:
    """Adds a daemon's variables to those of this process. Their marks keep them from the jobs that its tasks submit."""
    marks = os.environ.get("REEVE_GENERATED", "").split()
    for name, value in variables.items():
        # GeneratedVariables.swift describes the marks. None of them can select a part of PYTHONPATH.
        if value != os.environ.get(name) and name != "PYTHONPATH":
            marks.append(name if " " in value or value == plan.secret else f"{name}:{value}")
    return os.environ | variables | {"REEVE_GENERATED": " ".join(marks)}


async def _supervise(name: str, directory: Path) -> str | None:
    """Returns the reason of a failure. `None`: the daemon has retired, or the cluster is gone."""
    context = tls.context(os.environ.pop(CREDENTIAL_VARIABLE), is_server=False)
    # The handshake needs the program's global lock.
    reader, writer = await asyncio.open_connection(
        sys.argv[1], int(sys.argv[2]), ssl=context, ssl_handshake_timeout=math.inf
    )
    writer.write(f"{name}\n".encode())
    if not (line := await reader.readline()):
        return None
    plan = Plan(**json.loads(line))
    if (version := importlib.metadata.version(plan.package)) != plan.version:
        return f"this node has {plan.package} {version}, but the program has {plan.version}: install the same version"
    host = writer.get_extra_info("sockname" if plan.head else "peername")[0]
    daemon = (RayDaemon if plan.package == "ray" else SparkDaemon)(plan, host, directory)
    process = await asyncio.create_subprocess_exec(
        *daemon.command, env=_environment(daemon.env, plan), stdout=asyncio.subprocess.PIPE, limit=_LINE_BYTES_MAX
    )
    is_retiring = False

    async def forward_output() -> None:
        assert process.stdout
        async for line in process.stdout:
            os.write(sys.stderr.fileno(), line)
            if ready := re.search(daemon.ready_pattern.encode(), line):
                writer.write(ready[1] + b"\n")

    async def follow_cluster() -> None:
        nonlocal is_retiring
        with suppress(OSError):
            async for _ in reader:
                is_retiring = True
                process.send_signal(signal.Signals[daemon.retire_signal])

    output, connection = asyncio.create_task(forward_output()), asyncio.create_task(follow_cluster())
    # `process.wait` would also wait for children that have inherited the output.
    while process.returncode is None:
        if connection.done() or (is_retiring and not daemon.has_work(process.pid)):
            process.kill()
        await asyncio.sleep(_POLL_SECONDS)
    await asyncio.wait([output], timeout=_POLL_SECONDS)
    return None if is_retiring or connection.done() else f"{plan.package} exited with code {process.returncode}"


def _main() -> None:
    if not (directory := os.environ.pop(HEAD_DIRECTORY_VARIABLE, "")):
        sys.exit(asyncio.run(_supervise(os.environ["REEVE_TASK_ID"], Path(tempfile.gettempdir()))))
    try:
        print(asyncio.run(_supervise(HEAD, Path(directory))), flush=True)
    except Exception as error:
        print(repr(error), flush=True)
    finally:
        # For a worker, its node does this.
        shutil.rmtree(directory, ignore_errors=True)
        os.killpg(os.getpid(), signal.SIGKILL)


if __name__ == "__main__":
    _main()
