"""Runs tasks on several nodes of one machine, and breaks their parts."""

import signal

import pytest
from support import processes, send_signal, wait_for

pytestmark = pytest.mark.api
UP_OPTIONS = ["--nodes", "4", "--racks", "2"]
TWO_RANKS = ["--nodes=2", "--per-node=1"]


@pytest.fixture
def cluster(api_cluster):
    """After each test, no process, key or reservation may be left."""
    yield api_cluster
    wait_for("the end of all processes", lambda: not processes(f"REEVE_SANDBOX={api_cluster.directory}"))
    wait_for("the removal of the keys", lambda: not list(api_cluster.directory.glob("data/agent/*/steps/*")))
    wait_for("free CPUs", lambda: all(node["cpusFree"] == node["cpus"] for node in api_cluster.json("nodes")))


def lines(cluster, script, *options, **more):
    return sorted(cluster.reeve("run", *options, "--", "sh", "-ec", script, **more).splitlines())


def start(cluster, job, *options, before=":"):
    """Starts two ranks that run until the file JOB exists. Returns their nodes."""
    path = cluster.directory / job
    script = f"{before}; echo $REEVE_NODE >>{path}.$RANK; until [ -e {path} ]; do sleep 0.2; done"
    cluster.reeve("submit", f"--id={job}", *TWO_RANKS, *options, "--", "sh", "-c", script)
    return [wait_for("the ranks", lambda: starts(cluster, job, rank))[0] for rank in (0, 1)]


def starts(cluster, job, rank):
    file = cluster.directory / f"{job}.{rank}"
    return file.read_text().split() if file.exists() else []


def restart(cluster, role, job):
    """Kills all processes of a role, and waits until the job can be reached again."""
    victims = [each.pid for each in processes() if each.parent == cluster.server.pid and each.words[1:2] == [role]]
    assert victims
    for pid in victims:
        send_signal(pid, signal.SIGKILL)
    wait_for("the restart", lambda: cluster.try_reeve("exec", job, "--node-rank=1", "--", "true").returncode == 0)


def finish(cluster, job):
    (cluster.directory / job).touch()
    cluster.reeve("wait", job)


def result(cluster, job):
    cluster.try_reeve("wait", job)
    return cluster.json("show", f"{job}/sh")


def test_a_later_member_beyond_its_disk_request_fails_the_task(cluster):
    script = "[ $RANK = 0 ] || head -c 5000000 /dev/urandom >file"
    cluster.reeve("submit", "--id=large", *TWO_RANKS, "--disk=1MiB", "--sandbox", "--", "sh", "-c", script)
    assert result(cluster, "large")["reason"] == "out-of-disk"


def test_each_rank_runs_the_script_with_its_variables(cluster):
    (cluster.directory / "ranks.sh").write_text("#!/bin/sh\necho $REEVE_NODE_RANK $LOCAL_RANK $WORLD_SIZE $OMP_NUM_THREADS\n")
    cluster.reeve("submit", "--id=ranks", "--nodes=3", "--per-node=2", "--cpus=2", "--wait", "ranks.sh")
    assert sorted(cluster.reeve("logs", "ranks").splitlines()) == [f"{rank}: {rank // 2} {rank % 2} 6 1" for rank in range(6)]
    assert cluster.reeve("logs", "ranks", "--rank=3") == "1 1 6 1\n"
    assert lines(cluster, "echo $REEVE_NODE_COUNT", "--per-node=2") == ["0: 1", "1: 1"]


def test_all_members_get_uploads_secrets_and_a_login_but_only_the_first_gets_input(cluster):
    (cluster.directory / "sent").mkdir()
    (cluster.directory / "sent/file").write_text("uploaded")
    cluster.reeve("secret", "set", "KEY", input="secret")
    script = 'test . -ef "$REEVE_SANDBOX"; HOME=/none reeve ps >/dev/null; echo $(cat file) $KEY $(cat)'
    seen = lines(cluster, script, *TWO_RANKS, "--upload=sent", "--secret=KEY", input="input")
    assert seen == ["0: uploaded secret input", "1: uploaded secret"]


def test_outputs_belong_to_the_first_member(cluster):
    script = "if [ $RANK = 0 ]; then echo made >file; else ! reeve task checkpoint 2>&1; fi"
    assert "first node" in lines(cluster, script, "--id=maker", *TWO_RANKS, "--output=file")[0]
    assert lines(cluster, "cat file", "--nodes=4", "--per-node=1", "--input=maker:file") == [f"{rank}: made" for rank in range(4)]


def test_srun_uses_all_nodes_of_a_script(cluster):
    script = "#!/bin/bash\n#SBATCH -N2 -n3\ntest $SLURM_JOB_ID -gt 0 && srun -l printenv REEVE_NODE_RANK | sort\n"
    (cluster.directory / "steps.sh").write_text(script)
    cluster.reeve("submit", "--id=steps", "--wait", "steps.sh")
    assert cluster.reeve("logs", "steps") == "0: 0\n1: 0\n2: 1\n"


def test_an_output_of_a_later_member_is_a_failure(cluster):
    cluster.reeve("submit", "--id=parts", *TWO_RANKS, "--output=part-*", "--", "sh", "-c", "touch part-$RANK")
    task = result(cluster, "parts")
    assert task["reason"] == "data-missing" and '"part-1" is on node-' in task["message"]


KILL = "cd $TMPDIR; mkfifo f; srun -n1 sh -c 'echo; exec sleep 999' >f & exec <f; read; kill $!; cat"


@pytest.mark.parametrize(
    "script, expected",
    [
        (f"for c in '' -c2; do srun -n1 $c printenv OMP_NUM_THREADS; done; {KILL}", "1 2"),
        ("PATH=/bin; export OMP_NUM_THREADS=1; srun -n1 -c2 printenv OMP_NUM_THREADS; absent 2>&-; echo $?", "1 127"),
    ],
    ids=["defaults", "own"],
)
def test_srun_adapts_only_the_default_threads_and_can_be_killed(cluster, script, expected):
    (cluster.directory / "threads.sh").write_text(f"#!/bin/bash\n#SBATCH -N1 -n2 --export=NONE\n{script}\n")
    job = cluster.reeve("submit", "-q", "--wait", "threads.sh").strip()
    assert cluster.reeve("logs", job).split() == expected.split()


def test_a_failed_rank_ends_the_task(cluster):
    cluster.reeve("submit", "--id=early", *TWO_RANKS, "--", "sh", "-c", "[ $RANK = 0 ] || exit 7; sleep 1h")
    task = result(cluster, "early")
    assert (task["reason"], task["exitCode"]) == ("exit-code", 7)
    ended = cluster.try_reeve("run", "--nodes=2", "--", "no-such-program")
    assert ended.returncode == 127 and "no-such-program" in ended.stderr


def test_a_cancel_kills_ranks_that_ignore_it(cluster):
    start(cluster, "deaf", "--grace=200ms", before="trap '' TERM")
    cluster.reeve("cancel", "deaf")
    assert result(cluster, "deaf")["state"] == "cancelled"


def test_open_mpi_binds_ranks_only_on_an_exclusive_node(cluster):
    script = "echo ${OMPI_MCA_hwloc_base_binding_policy-default}"
    assert lines(cluster, script) + lines(cluster, script, "--exclusive") == ["none", "default"]


@pytest.mark.long
def test_a_lack_of_memory_on_another_node_is_the_reason_of_the_task(cluster):
    script = "[ $RANK = 1 ] || sleep 1h; (head -c 300M /dev/zero && sleep 1h) | tail"
    cluster.reeve("submit", "--id=greedy", *TWO_RANKS, "--memory=32MiB", "--", "sh", "-c", script)
    assert result(cluster, "greedy")["reason"] == "out-of-memory"


@pytest.mark.long
def test_a_hanging_rank_ends_at_the_time_limit(cluster):
    cluster.reeve("submit", "--id=late", *TWO_RANKS, "--time=2s", "--", "sh", "-c", "[ $RANK = 0 ] || sleep 1h")
    assert result(cluster, "late")["reason"] == "timed-out"


@pytest.mark.long
@pytest.mark.parametrize("job, rank", [("first", 0), ("second", 1), ("restarted", 1)])
def test_a_drain_moves_the_task_with_its_checkpoint(cluster, job, rank):
    node = start(cluster, job, "--checkpoint=state", before="[ $RANK = 1 ] || { echo run >>state/runs; cat state/runs; }")[rank]
    if job == "restarted":
        restart(cluster, "agent", job)
    cluster.reeve("nodes", "drain", node, "--deadline=1s")
    wait_for("the second attempt", lambda: len(starts(cluster, job, 0)) == 2)
    finish(cluster, job)
    cluster.reeve("nodes", "resume", node)
    assert cluster.reeve("logs", job, "--stdout") == "0: run\n0: run\n"


@pytest.mark.long
@pytest.mark.parametrize("role", ["master", "rack", "agent"])
def test_a_restart_disturbs_neither_a_running_nor_a_waiting_task(cluster, role):
    start(cluster, role, "--cpus=2")
    cluster.reeve("submit", f"--id=after-{role}", "--nodes=4", "--", "true")
    restart(cluster, role, job=role)
    finish(cluster, role)
    cluster.reeve("wait", f"after-{role}")
    assert [len(starts(cluster, role, rank)) for rank in (0, 1)] == [1, 1]


@pytest.mark.long
@pytest.mark.parametrize("rank", [0, 1])
def test_a_killed_step_server_requeues_the_task(cluster, rank):
    job = f"killed-{rank}"
    start(cluster, job, before="{ sleep 1h >/dev/null 2>&1 & }")
    member = {each.pid: each for each in processes(cluster.directory / job) if f"REEVE_NODE_RANK={rank}" in each.variables}
    [server] = [each for each in member.values() if each.parent not in member and each.words[0].endswith("reeve-step")]
    send_signal(server.pid, signal.SIGKILL)
    wait_for("the second attempt", lambda: len(starts(cluster, job, 0)) == 2)
    finish(cluster, job)


def test_only_the_time_limit_of_a_running_task_can_change(cluster):
    start(cluster, "longer", "--time=1h")
    wait_for("the start", lambda: cluster.reeve("ps", "longer", "--state=running", "-o", "name"))
    assert "2h" in cluster.reeve("resize", "longer", "--time=+1h")
    assert "only its time limit" in cluster.try_reeve("resize", "longer", "--cpus=0.5").stderr
    finish(cluster, "longer")
