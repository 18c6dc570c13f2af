"""A worker of `ReeveCluster`. It has no nanny, because its group replaces it."""

import asyncio
import base64
import os
import pickle
import sys

import dask
from distributed import Worker


async def _serve(scheduler: str) -> None:
    sys.path[:] = dict.fromkeys(map(os.path.abspath, os.environ["REEVE_DASK_PATH"].split(os.pathsep) + sys.path))
    configuration, options = pickle.loads(base64.b64decode(os.environ.pop("REEVE_DASK_SETTINGS")))
    dask.config.update(dask.config.config, configuration)
    if "dashboard_address" not in options:
        # Dask's HTTP server has no authentication.
        dask.config.set({"distributed.worker.http.routes": []})
    async with Worker(scheduler, name=os.environ["REEVE_TASK_ID"], **options) as worker:
        await worker.finished()
    # The threads of unfinished calls would delay a normal exit.
    os._exit(0)


if __name__ == "__main__":
    asyncio.run(_serve(sys.argv[1]))
