"""Tests the daemons of Spark and Ray, without these systems."""

import os
import subprocess
import sys

from reeve_scheduler.standalone.daemons import SparkDaemon

PARENT_OF_A_ZOMBIE = """
import os, sys
os.waitid(os.P_PID, os.fork() or os._exit(0), os.WEXITED | os.WNOWAIT)
print(flush=True)
sys.stdin.read()
"""


def test_only_a_living_child_counts_as_an_executor_of_spark() -> None:
    command = [sys.executable, "-c", PARENT_OF_A_ZOMBIE]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as worker:
        assert worker.stdout
        worker.stdout.readline()
        assert not SparkDaemon.has_work(worker.pid)
        assert SparkDaemon.has_work(os.getpid())
