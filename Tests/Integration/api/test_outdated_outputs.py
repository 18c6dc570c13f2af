"""Files of earlier rounds survive on absent nodes and in checkpoints."""
import getpass
import json

import pytest
from support import PATIENCE_SECONDS

pytestmark = pytest.mark.api
UP_OPTIONS = ["--nodes", "1"]


def test_returning_node_reads_the_new_files(api_cluster):
    cluster = api_cluster
    join = next(line for line in cluster.reeve("nodes", "invite").splitlines() if "--join" in line).split()[-1]
    command = [cluster.program, "agent", "--name", "away", "--rack", "far", "--data", cluster.directory / "away", "--allow-root"]
    command.append("--same-disk=node-0")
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
    # A resume in a later test would wait for it.
    cluster.reeve("nodes", "remove", "away", "--discard-files")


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


@pytest.mark.parametrize("change", ["retry", "resume"])
def test_retry_mixes_no_versions_of_the_file_of_another_job(api_cluster, change):
    cluster, source, job = api_cluster, f"source-{change}", f"readers-{change}"
    make = ["submit", "--wait", "--id", source, "--output", "rows"]
    cluster.reeve(*make, "--", "sh", "-c", "echo %{attempt} >rows")
    read = f"cat rows; test %{{index}} = 0 -o -e {cluster.directory / job}"
    cluster.try_reeve("submit", "--wait", "--id", job, "--array", "0-1", "--input", f"{source}:rows", "--", "sh", "-c", read)
    (cluster.directory / job).touch()
    if change == "resume":
        cluster.reeve(*make, "--resume", source, "--", "sh", "-c", "echo edited >rows")
        # The inputs still name the files of the earlier job.
        cluster.reeve("retry", job)
    else:
        cluster.reeve("retry", "--completed", source)
        cluster.reeve("wait", source)
        assert f'has read "rows" before the results of {source}/sh changed' in cluster.try_reeve("retry", job).stderr
        cluster.reeve("retry", "--completed", job)
    cluster.reeve("wait", job)
    assert cluster.reeve("logs", f"{job}.0") == cluster.reeve("logs", f"{job}.1") != ""


@pytest.mark.parametrize("is_equal", [False, True])
def test_reader_notices_two_versions_through_resumed_jobs(api_cluster, is_equal):
    cluster, split, fit = api_cluster, f"split-{is_equal}", f"fit-{is_equal}"
    make = ["submit", "--wait", "--id", split, "--output=train", "--output=test"]
    learn = ["submit", "--wait", "--id", fit, f"--input={split}:train", "--output=model"]
    score = ["run", f"--input={fit}:model", f"--input={split}:test", "--", "cmp", "model", "test"]
    cluster.reeve(*make, "--", "sh", "-c", "echo 1 | tee train >test")
    cluster.reeve(*learn, "--", "cp", "train", "model")
    cluster.reeve(*learn, "--resume", fit, "--", "cp", "train", "model")
    cluster.try_reeve(*make, "--resume", split, "--", "sh", "-c", "exit 1")
    cluster.reeve(*make, "--resume", split, "--", "sh", "-c", f"echo {1 if is_equal else 2} | tee test >train")
    if not is_equal:
        message = cluster.try_reeve(*score).stderr.replace(f"{getpass.getuser()}@", "")
        assert f'"model" of {fit}/cp comes from an older one than "test" of {split}/sh' in message
        cluster.reeve(*learn, "--resume", fit, "--", "cp", "train", "model")
    cluster.reeve(*score)
