"""A worker of `ReeveCluster`. It has no nanny, because its group replaces it."""

import asyncio
import base64
import os
import pickle
import socket
import sys
from contextlib import suppress

import dask
from distributed import Worker
from distributed.comm import Comm


def tolerate_busy_peer(comm: Comm) -> None:
    """Keeps a connection open while its peer reads nothing. TCP's keepalive still detects a lost machine."""
    # Other systems lack the option, and a closed connection has no socket.
    with suppress(AttributeError):
        comm.stream.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, 0)


async def _serve(scheduler: str) -> None:
    sys.path[:] = dict.fromkeys(map(os.path.abspath, os.environ["REEVE_DASK_PATH"].split(os.pathsep) + sys.path))
    configuration, options = pickle.loads(base64.b64decode(os.environ.pop("REEVE_DASK_SETTINGS")))
    dask.config.update(dask.config.config, configuration)
    if "dashboard_address" not in options:
        # Dask's HTTP server has no authentication.
        dask.config.set({"distributed.worker.http.routes": []})
    async with Worker(scheduler, name=os.environ["REEVE_TASK_ID"], **options) as worker:
        tolerate_busy_peer(worker.batched_stream.comm)
        await worker.finished()
    # The threads of unfinished calls would delay a normal exit.
    os._exit(0)


if __name__ == "__main__":
    asyncio.run(_serve(sys.argv[1]))
