"""dask-jobqueue starts workers as jobs, and survives the loss of one."""

import os
import subprocess

from dask_jobqueue import SLURMCluster
from distributed import Client

options = {"host": "127.0.0.1", "dashboard_address": None}
with SLURMCluster(cores=1, memory="1GB", queue="main", log_directory="logs", scheduler_options=options) as cluster:
    cluster.scale(jobs=2)
    with Client(cluster) as client:
        client.wait_for_workers(2)
        jobs = sorted(client.run(os.getenv, "SLURM_JOB_ID").values())
        assert jobs == sorted(job.job_id for job in cluster.workers.values())
        squares = client.map(lambda x: x * x, range(100))
        subprocess.run(["scancel", jobs[0]], check=True)
        assert client.submit(sum, squares).result() == 328350
