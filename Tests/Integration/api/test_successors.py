"""The room of a task that ends goes to the most urgent task that can use it."""

import contextlib

import pytest
from support import Cluster, free_address

pytestmark = pytest.mark.api


@pytest.mark.parametrize("need", ["--gpus=1", "--resource=licence=1", "--apart=train"])
def test_less_urgent_tasks_dont_take_the_cpus_between_two_urgent_ones(need):
    with contextlib.closing(Cluster()) as cluster:
        options = ["--stop-tasks", "--cpus=2", "--resource=gpu=1", "--resource=licence=1"]
        cluster.environment.update(cluster.up(f"--address={free_address()}", *options))
        cluster.reeve("submit", "--sandbox", "--id=train", "--array=1-3", "--priority=100", need, "--", "sleep", "2")
        cluster.reeve("submit", "--sandbox", "--id=prepare", "--array=1-9", "--", "sleep", "3600")
        cluster.reeve("wait", "--timeout=60s", "train")
