"""Each way to submit a job names the options that won't act."""
import json

import pytest
from reflected import Client

pytestmark = pytest.mark.api
WARNING = "the deadline has no effect"


def warnings(cluster, *words):
    ended = cluster.try_reeve(*words)
    assert ended.returncode == 0, ended
    return ended.stderr


def test_all_sources_get_the_same_warning(api_cluster):
    script, file = api_cluster.directory / "late.sh", api_cluster.directory / "late.json"
    script.write_text("#!/bin/sh\n#REEVE --deadline 1h\n")
    file.write_text(json.dumps({"defaults": {"deadline": "1h"}, "tasks": [{"command": "true"}, {"command": ["id"]}]}))
    command = ["--deadline", "1h", "--", "true"]
    for words in [["submit", *command], ["run", "-n", *command], ["submit", script], ["submit", "-f", file]]:
        assert warnings(api_cluster, *words).count(WARNING) == 1
    assert WARNING in json.loads(api_cluster.reeve("submit", "--json", *command))["optionWarnings"][0]
    assert WARNING in str(Client().CreateJob(job_file=file.read_text()))


def test_options_that_need_others(api_cluster):
    assert "one node" in warnings(api_cluster, "submit", "--dry-run", "--same-rack", "--", "true")
    assert "add later" in warnings(api_cluster, "submit", "--id", "empty", "--open", "--hold")
    api_cluster.reeve("close", "empty")


@pytest.mark.parametrize("options", ["--signal=USR1", "--time=1 --signal=USR1", "--time=1 --signal=USR1@0"])
def test_a_script_for_slurm_is_accepted(api_cluster, options):
    script = api_cluster.directory / "signal.sh"
    script.write_text(f"#!/bin/sh\n#SBATCH {options}\n")
    assert "line 2: --signal is " in warnings(api_cluster, "submit", "--dry-run", script)


def test_habits_from_sbatch_are_named(api_cluster):
    script = api_cluster.directory / "habits.sh"
    script.write_text("#!/bin/sh\necho $SLURM_ARRAY_TASK_ID\n")
    assert "SLURM_ARRAY_TASK_ID isn't set" in warnings(api_cluster, "submit", "--dry-run", "-a", "1-2", script)
    script.write_text("#!/bin/sh\n#SBATCH -t 1\n")
    assert "--stdout" in warnings(api_cluster, "submit", "--dry-run", "--output=job.log", script)
    rejected = api_cluster.try_reeve("submit", "--output=job-%j.log", script)
    assert rejected.returncode == 2 and "sbatch" in rejected.stderr


def test_env_all_passes_no_variable_of_an_enclosing_job_to_a_script_for_slurm(api_cluster):
    script, output = api_cluster.directory / "inner.sh", api_cluster.directory / "inner.out"
    script.write_text(f'#!/bin/sh\n#SBATCH --export=NONE -o {output}\necho "$COLOUR ${{SLURM_ARRAY_TASK_ID:-unset}}"\n')
    api_cluster.output("env", "COLOUR=red", "SLURM_ARRAY_TASK_ID=4", "reeve", "submit", "--wait", "--env-all", script)
    assert output.read_text() == "red unset\n"
