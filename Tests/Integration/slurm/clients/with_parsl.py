"""Parsl runs apps in a block of workers, and notices a block that fails."""

import parsl
from parsl.executors import HighThroughputExecutor
from parsl.executors.errors import BadStateException
from parsl.launchers import SrunLauncher
from parsl.providers import SlurmProvider


def executor(label, worker_init):
    blocks = {"init_blocks": 1, "max_blocks": 1, "cores_per_node": 1, "exclusive": False}
    provider = SlurmProvider(partition="main", launcher=SrunLauncher(), worker_init=worker_init, **blocks)
    return HighThroughputExecutor(label=label, address="127.0.0.1", max_workers_per_node=1, provider=provider)


@parsl.python_app(executors=["good"])
def job_id():
    import os

    return os.environ["SLURM_JOB_ID"]


@parsl.python_app(executors=["broken"])
def never_runs():
    pass


# Parsl would ask for the states of blocks only once per minute.
SlurmProvider.status_polling_interval = 1
good = executor("good", "")
broken = executor("broken", "exit 3")
with parsl.load(parsl.Config(executors=[good, broken], strategy_period=1)):
    failing = never_runs()
    assert job_id().result() == good.blocks_to_job_id["0"]
    assert isinstance(failing.exception(), BadStateException), failing.exception()
