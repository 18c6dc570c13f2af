"""Parsl, Toil, PSI/J, ReFrame and two tools for reports run unmodified on Reeve's commands."""

import json
import re
from pathlib import Path

import pytest
from sites import Reeve
from support import BUILD, wait_for

# `Scripts/setup slurm` installs the packages of requirements.txt here.
SLURM_TOOLS = BUILD / "slurm-tools/bin"
CLIENTS = Path(__file__).with_name("clients")
pytestmark = [pytest.mark.slurm, pytest.mark.needs(SLURM_TOOLS / "reframe")]


@pytest.fixture
def site():
    site = Reeve()
    site.environment["PATH"] = f"{SLURM_TOOLS}:{site.environment['PATH']}"
    # Otherwise each of the many short processes compiles its modules again.
    site.environment["PYTHONPYCACHEPREFIX"] = BUILD / "python-cache"
    yield site
    wait_for("the end of all jobs", lambda: not site.output("squeue", "-h"))
    site.close()


def ended_states(site):
    wait_for("the end of all jobs", lambda: not site.output("squeue", "-h"))
    return sorted(site.output("squeue", "-h", "-t", "all", "-o", "%t").split())


def submit(site, *options):
    return site.output("sbatch", "--parsable", *options).strip()


def test_parsl_gets_a_result_and_notices_a_failed_block(site):
    site.output("python3", CLIENTS / "with_parsl.py")
    assert set(ended_states(site)) == {"CA", "F"}


def test_toil_retries_a_failed_job(site):
    options = ["--batchSystem=slurm", "--retryCount=1", "--caching=false", "--disableChaining=true"]
    options.append(f"--batchLogsDir={site.directory}")
    site.output("python3", CLIENTS / "with_toil.py", site.directory / "store", *options)
    assert ended_states(site).count("F") == 1


def test_psij_sees_how_jobs_end(site):
    site.output("python3", CLIENTS / "with_psij.py")
    # Its script writes the exit code into a file, and succeeds.
    assert ended_states(site) == ["CA", "CD", "CD"]


def test_reframe_passes_and_fails_checks(site):
    files = [f"--config-file={CLIENTS}/reframe_site.py", f"--checkpath={CLIENTS}/reframe_checks.py", "--report-file=report.json"]
    ended = site.run("reframe", *files, "--flex-alloc-nodes=all", "--run")
    assert ended.returncode == 1, ended.stdout + ended.stderr
    cases = json.loads((site.directory / "report.json").read_text())["runs"][0]["testcases"]
    results = {f"{case['name']} {case['partition']}": case["result"] for case in cases}
    assert results == {"AllNodes slurm": "pass", "AllNodes squeue": "pass", "Failing slurm": "fail"}, ended.stdout
    assert "FAILED != COMPLETED" in ended.stdout


def test_reportseff_shows_states_and_efficiencies(site):
    size = ["--mem=100", "--time=1"]
    # `sacct` has whole seconds, so a shorter job has no efficiency.
    plain = submit(site, *size, "--wrap=python3 -c 'import time\nwhile time.process_time() < 2: pass'")
    array = submit(site, *size, "--array=0-1", "--wrap=exit $SLURM_ARRAY_TASK_ID")
    assert ended_states(site) == ["CD", "CD", "F"]
    # Without arguments, it finds the jobs by their output files.
    for arguments in [[plain, array], ["--user", site.environment["USER"]], []]:
        output = site.output("reportseff", "--parsable", "--format=JobID,State,TimeEff,CPUEff,MemEff", *arguments)
        rows = [line.split("|") for line in output.splitlines()[1:]]
        assert [re.search(r"\d+(_\d)?", row[0])[0] for row in rows] == [plain, f"{array}_0", f"{array}_1"], output
        assert [row[1] for row in rows] == ["COMPLETED", "COMPLETED", "FAILED"]
        assert float(rows[0][2]) > 0, f"no share of the time limit: {output}"
        assert float(rows[0][3]) > 0, f"no share of the CPU: {output}"
        # It reads MaxRSS only in the rows of steps.
        assert float(rows[0][4]) > 0, f"no share of the memory: {output}"


def test_more_gpus_than_a_node_has_need_several_nodes(site):
    assert "use --nodes" in site.run("sbatch", "--gpus=8", "--wrap=true").stderr
    assert site.run("sbatch", "--test-only", "--gpus=8", "--nodes=2", "--wrap=true").returncode == 0


def test_slurm_gpustat_counts_used_and_free_gpus(site):
    assert site.run("sbatch", "--wait", "--gres=gpu:4", "--wrap=false").returncode == 1
    job = submit(site, "--gres=gpu:3", "--mem=100", "--nodelist=node-1", "--wrap=sleep 600")
    wait_for("the job's start", lambda: site.output("squeue", "-h", "-j", job, "-o", "%t") == "R\n")
    table = site.run("slurm_gpustat", "--color=0")
    details = site.run("slurm_gpustat", "--color=0", "--verbose")
    site.output("scancel", job)
    assert re.search(r"(?m)^total +12 +12 +9$", table.stdout), table.stdout + table.stderr
    assert re.search(rf"(?m)^{site.environment['USER']} +3 ", table.stdout), table.stdout
    assert re.search(r"node-1: 1 \w+ \[billing: 1/4, cpu: 1/4, gres/gpu: 3/4, mem: ", details.stdout), details.stdout + details.stderr
