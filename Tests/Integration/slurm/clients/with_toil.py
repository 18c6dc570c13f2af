"""Toil retries a job that fails, and passes its result on."""

import os
import sys
from pathlib import Path

from toil.common import Toil
from toil.job import Job

SIZE = {"cores": 1, "memory": "500M", "disk": "1M"}


def fail_once(directory):
    with open(Path(directory, "attempts"), "a") as file:
        print(os.environ["SLURM_JOB_ID"], file=file)
    if len(Path(directory, "attempts").read_text().split()) == 1:
        os._exit(3)
    return 21


def double(number):
    return 2 * number


def start(job, directory):
    first = job.addChildFn(fail_once, directory, **SIZE)
    return job.addFollowOnFn(double, first.rv(), **SIZE).rv()


if __name__ == "__main__":
    options = Job.Runner.getDefaultArgumentParser().parse_args(sys.argv[1:])
    with Toil(options) as toil:
        assert toil.start(Job.wrapJobFn(start, os.getcwd(), **SIZE)) == 42
    assert len(set(Path("attempts").read_text().split())) == 2
