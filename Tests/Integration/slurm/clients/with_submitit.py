"""submitit runs arrays and ranks, reports failures, and requeues a job at its time limit."""

import os
import signal

import pytest
import submitit


class Training(submitit.helpers.Checkpointable):
    """Its first run lasts until the time limit."""

    runs = 0

    def __call__(self, is_long):
        self.runs += 1
        while is_long and self.runs == 1:
            signal.pause()
        return self.runs, os.environ.get("SLURM_RESTART_COUNT")


def executor(**parameters):
    made = submitit.AutoExecutor("logs")
    assert made.cluster == "slurm"
    made.update_parameters(**{"timeout_min": 10, "mem_gb": 0.5} | parameters)
    return made


def rank():
    job = submitit.JobEnvironment()
    return job.global_rank, job.node, job.local_rank, len(job.hostnames)


short = executor(timeout_min=1, slurm_signal_delay_s=30)
trainings = [short.submit(Training(), True), *short.map_array(Training(), [True, False])]

squares = executor(slurm_array_parallelism=2).map_array(lambda x: x * x, range(4))
assert [job.result() for job in squares] == [0, 1, 4, 9]

ranks = executor(nodes=2, tasks_per_node=2, gpus_per_node=2).submit(rank)
assert ranks.results() == [(0, 0, 0, 2), (1, 0, 1, 2), (2, 1, 0, 2), (3, 1, 1, 2)]

with pytest.raises(submitit.core.utils.FailedJobError, match="ZeroDivisionError"):
    executor().submit(lambda: 1 / 0).result()

held = executor(slurm_additional_parameters={"hold": True}).submit(print)
assert held.get_info()["State"] == "PENDING"
held.cancel()
assert held.get_info()["State"] == "CANCELLED"

assert [job.result() for job in trainings] == [(2, "1"), (2, "1"), (1, None)]
