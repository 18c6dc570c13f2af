"""Files of earlier rounds survive on absent nodes and in checkpoints."""
import json

import pytest
from support import PATIENCE_SECONDS

pytestmark = pytest.mark.api
UP_OPTIONS = ["--nodes", "1"]


def test_returning_node_reads_the_new_files(api_cluster):
    cluster = api_cluster
    join = next(line for line in cluster.reeve("nodes", "invite").splitlines() if "--join" in line).split()[-1]
    command = [cluster.program, "agent", "--name", "away", "--rack", "far", "--data", cluster.directory / "away", "--allow-root"]
    tasks = [{"id": name, "command": f"echo %{{attempt}} | tee {name}", "outputs": [output]} for name, output in [("a", "a"), ("b", "b*")]]
    path = cluster.directory / "job.json"
    path.write_text(json.dumps({"id": "made", "tasks": tasks}))
    cluster.reeve("nodes", "drain", "node-0")
    agent = cluster.start("away", *command, "--join", join)
    try:
        cluster.reeve("submit", "-f", path, "--allow-pending", "--wait")
        cluster.reeve("nodes", "drain", "away")
        agent.kill()
        agent.wait(PATIENCE_SECONDS)
        cluster.reeve("nodes", "resume", "node-0")
        cluster.reeve("retry", "--completed", "made")
        cluster.reeve("wait", "made")
        agent = cluster.start("away", *command)
        cluster.reeve("nodes", "resume", "away")
        inputs = ["--input", "made:a", "--input", "made:b"]
        read = cluster.reeve("run", "--allow-pending", "--constraint", "node=away", *inputs, "--", "cat", "a", "b")
        assert read.split() == [cluster.reeve("logs", f"made/{name}").strip() for name in "ab"]
    finally:
        agent.terminate()
        agent.wait(PATIENCE_SECONDS)


@pytest.mark.parametrize(("content", "continues"), [("same", True), ("%{attempt}", False)])
def test_checkpoint_counts_only_with_the_same_input(api_cluster, content, continues):
    cluster, job = api_cluster, f"saved-{continues}"
    train = f"ls state; touch state/old; reeve task checkpoint; test -e {cluster.directory}/{job}"
    tasks = [
        {"id": "split", "command": f"echo {content} > rows", "outputs": ["rows"]},
        {"id": "train", "command": train, "after": ["split"], "inputs": ["rows"], "checkpoint": "state"},
        {"id": "end", "command": "true", "after": [{"task": "train", "when": "ended"}]},
    ]
    path = cluster.directory / f"{job}.json"
    path.write_text(json.dumps({"id": job, "tasks": tasks}))
    cluster.reeve("submit", "-f", path)
    cluster.reeve("run", "--after", f"{job}/end", "--", "touch", cluster.directory / job)
    cluster.reeve("retry", "--completed", job)
    cluster.reeve("wait", job)
    assert cluster.reeve("logs", f"{job}/train").split() == ["old"] * continues
