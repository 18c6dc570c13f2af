"""Eve lets her tasks fail on one node, so that it seems to be broken."""

import pytest
from support import wait_for

pytestmark = [pytest.mark.hostile, pytest.mark.isolated]
UP_OPTIONS = ["--nodes=2", "--cpus=4"]


def test_a_node_that_fails_one_user_still_serves_the_others(site):
    def is_failing():
        return "failing" in site.reeve("nodes")

    def running_count(job):
        return sum(task["state"] == "running" for task in site.bob.json("ps", job))

    with site.attack("failing-nodes"):
        script = "test $REEVE_NODE = node-0 && sleep 3000"
        attack = site.eve.submit("--array=1-100000", "--cpus=2.5", "--", "sh", "-c", script)
        wait_for("the exclusion", is_failing)
        small = ["--cpus=0.1", "--memory=64MiB", "--", "sleep", "3000"]
        pinned, gang = site.bob.submit("--array=1-2", "--constraint=node=node-1", *small), site.bob.submit("--nodes=2", *small)
        wait_for("Bob's tasks on the failing node", lambda: (running_count(pinned), running_count(gang)) == (2, 1) and is_failing())
        site.eve.reeve("cancel", attack)
        site.bob.reeve("cancel", pinned, gang)
