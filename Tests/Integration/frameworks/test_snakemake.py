"""The unmodified Snakemake with `--executor reeve`, on two racks."""

import getpass
import os
import re
import signal
import textwrap

import pytest
import support
from frameworks.programs.stored import files_with
from frameworks.racks import PROGRAMS

pytestmark = pytest.mark.frameworks

# Each attempt names itself in the file `starts`. It completes when the test writes that name into the file `gate`.
GATED = """
    rule last:
        input: "gated"
        output: "last"
        shell: "cp {input} {output}"
    rule gated:
        output: "gated"
        shell:
            "echo begun >{output}; echo $REEVE_ATTEMPT $REEVE_TASK_ID $REEVE_NODE >>starts;"
            "until grep -qsxF $REEVE_ATTEMPT gate; do sleep 0.2; done; echo ended >>{output}"
"""


class Snakemake:
    """One start of Snakemake."""

    def __init__(self, racks, directory, snakefile, *options, **variables):
        self.racks, self.directory = racks, directory
        (directory / "Snakefile").write_text(textwrap.dedent(snakefile))
        (directory / "starts").write_text("")
        (directory / "snakemake.log").write_text("")
        # A test runner in the background ignores SIGINT, and its children would inherit that.
        command = ["env", "--default-signal=INT", "snakemake", "--executor", "reeve", "--jobs", "20", *options]
        self.process = support.start_daemon(
            *command, log=directory / "snakemake.log", cwd=directory, env=racks.environment | variables, process_group=0
        )

    def read(self, name="snakemake.log"):
        return (self.directory / name).read_text()

    def job(self):
        return support.wait_for(self.read, lambda: re.search(r"is the Reeve task (\d+)/", self.read()))[1]

    def starts(self):
        return [line.split() for line in self.read("starts").splitlines()]

    def next_start(self, after=None):
        """Waits for an attempt of the rule `gated` that is newer than `after`. Returns its ID, task and node."""
        return support.wait_for(self.read, lambda: [each for each in self.starts()[-1:] if each[0] != after])[0]

    def wait(self, code, open_gate=False):
        def has_ended():
            if open_gate:
                (self.directory / "gate").write_text(self.starts()[-1][0])
            return self.process.poll() is not None

        support.wait_for(self.read, has_ended)
        assert self.process.returncode == code, self.read()
        return self.read()


@pytest.fixture
def snakemake(racks, tmp_path):
    yield lambda *arguments, **variables: Snakemake(racks, tmp_path, *arguments, **variables)
    racks.wait_until_idle()


def test_tasks_get_the_resources_of_their_rules(racks, snakemake):
    snakefile = """
        rule all:
            input: "large/a b.1", "second"
        rule large:
            output: "large/{sample}"
            threads: 2
            priority: 7
            resources: mem="700MB", disk_mb=20, gpu=1, runtime="2h", reeve_constraints="node=node-2,node-3 node!=node-2"
            shell: 'echo {threads} $REEVE_CPUS $REEVE_NODE $CUDA_VISIBLE_DEVICES "$SECRET" >{output:q}'
        rule first:
            output: "first"
            group: "pair"
            shell: "echo $REEVE_TASK_ID >{output}"
        rule second:
            input: "first"
            output: "second"
            group: "pair"
            shell: "echo $REEVE_TASK_ID | cat {input} - >{output}"
    """
    options = ["--prioritize", "second", "--envvars", "SECRET", "--reeve-overhead-mb", "200", "--default-resources"]
    run = snakemake(snakefile, *options, SECRET="it's $secret")
    run.wait(0)
    assert run.read("large/a b.1") == "2 2 node-3 0 it's $secret\n"
    assert run.read("second") == "pair_first_second\n" * 2
    large, pair = (racks.json("show", f"{run.job()}/{task}") for task in ["large-a-b-1", "pair_first_second"])
    assert (large["memory"], large["disk"], large["time"], pair["disk"]) == (900 * 10**6, 20 * 10**6, 7_200, 0)
    assert (large["priority"], pair["priority"]) == (7, 8)
    assert racks.json("show", run.job())["state"] == "completed"

    jobs = racks.reeve("ps", "--all", "-o", "name")
    assert "Nothing to be done" in snakemake(snakefile).wait(0)
    assert racks.reeve("ps", "--all", "-o", "name") == jobs


def test_the_tests_of_snakemake_for_executor_plugins_pass(racks):
    options = ["--noconftest", "-p", "no:cacheprovider"]
    assert "2 passed" in racks.output("python3", "-m", "pytest", *options, PROGRAMS / "snakemake_cases.py", timeout=540)


def test_a_small_rule_of_a_large_snakefile_sees_the_variables_of_a_local_run(racks, snakemake):
    snakefile = """
        import os
        TABLE = bytes([1]) * 200_000_000
        envvars: "KEY"
        rule show:
            output: "seen"
            params: build=os.environ.get("BUILD", "default")
            resources: mem_mb=5
            shell: "(echo {params.build}; greet; printenv KEY odd.name) >{output}"
    """
    needle = os.urandom(8).hex()
    variables = {"KEY": needle, "BUILD": needle, "odd.name": "it's\n%{index} é", "BASH_FUNC_greet%%": "() { echo hi; }"}
    seen = []
    for executor in ["local", "reeve"]:
        run = snakemake(snakefile, "--forceall", "--executor", executor, **variables)
        run.wait(0)
        seen.append(run.read("seen"))
    assert seen[0] == seen[1] and needle in seen[0]
    master = racks.directory / "data/master"
    assert files_with("--target-jobs", master) and not files_with(needle, master)
    assert not list(run.directory.glob(".snakemake/tmp.*"))


def test_a_workflow_waits_at_a_limit_unless_it_can_never_fit_or_is_cancelled(racks, snakemake, request):
    def start_waiting():
        run = snakemake(snakefile, "--rerun-incomplete")
        support.wait_for(run.read, lambda: "waiting at a limit" in run.read())
        return run

    snakefile = "rule all:\n input: 'a.out', 'b.out'\nrule make:\n output: '{name}.out'\n shell: 'touch {output}'\n"
    user = "users", "set", getpass.getuser()
    request.addfinalizer(lambda: racks.reeve(*user, "--reset"))
    racks.reeve(*user, "--max-pending", "0")
    assert "is limited to 0 pending tasks" in snakemake(snakefile).wait(1)
    racks.reeve(*user, "--max-pending", "1")
    held = racks.reeve("submit", "-q", "--hold", "--", "true").strip()
    run = start_waiting()
    racks.reeve("cancel", str(int(held) + 1))
    run.wait(1)
    run = start_waiting()
    racks.reeve("release", held)
    assert run.wait(0).count("waiting at a limit") == 1


def test_each_failure_names_its_cause_and_other_rules_continue(snakemake):
    snakefile = """
        rule all:
            input: "good", "broken", "hungry", "wide", "model", "licensed", "misspelt", "invalid"
        rule good:
            output: "good"
            shell: "echo good >{output}"
        rule broken:
            output: "broken"
            group: "alone"
            shell: "touch {output}; python3 -c 'import absent_package'"
        rule hungry:
            output: "hungry"
            resources: mem_mb=250
            shell: "python3 -c 'import signal; data = bytes([1]) * 600_000_000; signal.pause()'"
    """
    rejected = {
        "wide": ("threads: 64", "64 CPUs.*\n.*--reeve-allow-pending"),
        "model": ("resources: gpu=1, gpu_model='a100'", "gpu=a100"),
        "licensed": ("resources: reeve_resources='licence=2'", "licence"),
        "misspelt": ("resources: reeve_constraint='zone=a'", "reeve_constraint: unknown resource"),
        "invalid": ("resources: gpu='a100:2'", 'gpu: invalid amount "a100:2"'),
    }
    rules = [f"rule {name}:\n output: '{name}'\n {line}\n shell: 'true'\n" for name, (line, _) in rejected.items()]
    run = snakemake(textwrap.dedent(snakefile) + "".join(rules), "--keep-going")
    log = run.wait(1)
    assert run.read("good") == "good\n" and not (run.directory / "broken").exists()
    assert "No module named 'absent_package'" in log and f"`reeve logs {run.job()}/alone_broken`" in log
    assert re.search("/hungry .*out-of-memory.*the resource mem", log), log
    for name, (_, cause) in rejected.items():
        assert re.search(f"rule {name}:\n.*Reeve rejected the task: .*{cause}", log), log


def test_the_result_survives_a_kill_a_drain_a_new_leader_and_a_lost_node(racks, snakemake):
    run = snakemake(GATED, "--retries", "1")
    attempt, task, _ = run.next_start()
    racks.kill_task(task)
    attempt, task, node = run.next_start(after=attempt)
    assert task == "gated-2" and re.search("/gated .*(signal|exit-code)", run.read()), run.read()
    with racks.drained_node(node, "--deadline", "1s"):
        attempt, _, node = run.next_start(after=attempt)
    racks.replace_leader()
    with racks.lost_node(node):
        run.next_start(after=attempt)
        run.wait(0, open_gate=True)
    # The returned node stops its old attempt, which must not delete the output of the new one.
    racks.wait_until_idle()
    assert run.read("gated") == run.read("last") == "begun\nended\n"
    assert run.read().count("/gated-2 runs again") == 2, run.read()
    assert racks.try_reeve("wait", run.job()).returncode == 0


@pytest.mark.parametrize(("number", "code"), [(signal.SIGINT, 1), (signal.SIGKILL, -signal.SIGKILL)])
def test_tasks_end_with_snakemake(racks, snakemake, number, code):
    run = snakemake(GATED)
    job = run.job()
    run.next_start()
    os.killpg(run.process.pid, number)
    run.wait(code)
    racks.wait_until_idle()
    assert racks.json("show", job)["state"] == "cancelled"
    support.wait_for("the end of the watchdog", lambda: not support.processes("reeve-watchdog"))
    assert not list(run.directory.glob(".snakemake/tmp.*/variables"))
    # Half a file must never count as a result.
    again = racks.output("snakemake", "--dry-run", "--rerun-incomplete", cwd=run.directory)
    assert "rule gated:" in again


def test_a_pending_task_is_explained_and_its_job_is_named_by_the_next_start(racks, snakemake):
    snakefile = "rule wide:\n output: 'wide'\n threads: 64\n shell: 'true'\n"
    run = snakemake(snakefile, "--reeve-allow-pending")
    support.wait_for(run.read, lambda: "/wide waits: " in run.read())
    job = run.job()
    assert f"`reeve cancel {job}`" in snakemake(snakefile, "--nolock").wait(1)
    racks.reeve("cancel", job)
    assert re.search("/wide .*cancelled", run.wait(1))


def test_a_node_with_another_python_names_the_missing_package(snakemake, tmp_path):
    # Another version of Python has another directory of packages. The option -S has the same effect.
    (tmp_path / "job.sh").write_text('#!/bin/sh\nbare() {{ python=$1; shift; "$python" -S "$@"; }}\nbare {exec_job}\n')
    assert "No module named snakemake" in snakemake(GATED, "--jobscript", "job.sh").wait(1)


def test_nothing_starts_without_a_cluster_or_with_immediate_submission(snakemake):
    log = snakemake(GATED, REEVE_ADDRESS=support.free_address(), REEVE_CONNECT_TIMEOUT="0").wait(1)
    assert "cannot submit to Reeve" in log and "Traceback" not in log, log
    assert "doesn't support --immediate-submit" in snakemake(GATED, "--immediate-submit", "--notemp").wait(1)
