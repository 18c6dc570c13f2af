"""Virtual nodes have a useful size, and don't disturb real ones."""
import re

import pytest
from support import REPOSITORY, Cluster, free_address, wait_for

pytestmark = pytest.mark.api


def test_real_nodes_keep_the_uploads(api_cluster):
    agent = api_cluster.start("virtual", api_cluster.program, "agent", "--virtual=20", "--name=sim", "--address=127.0.0.1:0")
    wait_for("the nodes are up", lambda: len(re.findall("(?m)^sim.* up ", api_cluster.reeve("nodes"))) == 20)
    api_cluster.reeve("submit", "--wait", "--cpus=16", "--memory=64GiB", "--", "true")
    for name in "abc":
        folder = api_cluster.directory / name
        folder.mkdir()
        (folder / "file").write_text(name)
        assert api_cluster.reeve("run", "--upload", folder, "--constraint=simulated!=yes", "--", "cat", "file") == name
    agent.terminate()


@pytest.mark.long
def test_the_example_for_sizing_uses_its_cpus():
    page = (REPOSITORY / "Sources/Manual/operators/sizing.md").read_text()
    up, submit = re.search("reeve up (.*)\nreeve submit (.*)", page).groups()
    cluster = Cluster()
    cluster.environment.update(cluster.up("--address", free_address(), *up.split()))
    job = cluster.reeve("submit", "--quiet", *submit.split()).strip()
    wait_for("most CPUs are busy", lambda: cluster.json("show", job)["running"] > 50_000, pause=0.5)
    cluster.close()
