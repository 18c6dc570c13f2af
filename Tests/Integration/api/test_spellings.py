"""A call with one possible meaning works. A setting with the name of another interface gets the right name."""

import json
import re
import sys
from unittest import mock

import pytest
from support import REPOSITORY

with mock.patch.object(sys, "path", [str(REPOSITORY / "Sources/Clients/reeve-python/src"), *sys.path]):
    from reeve_scheduler import TaskSpec

pytestmark = pytest.mark.api
REFERENCE = (REPOSITORY / "Sources/Manual/reference/submit-options.md").read_text()
NAMES = re.findall(r"(?m)^\| `--([a-z-]+)` \| `(\w+):`.*\| `(\w+)=` \|$", REFERENCE)
JOB = {"tasks": [{"id": "a", "command": "exit 4"}]}


def test_the_table_has_the_names():
    assert ("time", "time", "time_limit") in NAMES


@pytest.mark.parametrize(("option", "key", "keyword"), NAMES)
def test_an_error_names_the_right_spelling(api_cluster, option, key, keyword):
    # This key isn't one of a task.
    spellings = {option, keyword} if key == "max" else {option, key, keyword}
    for wrong in spellings - {option}:
        assert f"hint: use --{option}" in api_cluster.try_reeve("submit", f"--{wrong}", "1", "--", "true").stderr
    for wrong in spellings - {key}:
        text = json.dumps({"tasks": [{"id": "a", "command": "true", wrong: 1}]})
        assert re.search(f'hint: .*"{key}"', api_cluster.try_reeve("submit", "-f", "-", input=text).stderr)
    for wrong in {name.replace("-", "_") for name in spellings} - {keyword}:
        with pytest.raises(TypeError, match=f"Did you mean '{keyword}'"):
            TaskSpec("a", "true", **{wrong: 1})


@pytest.mark.parametrize("options", [[], ["-c", "1"], ["--sandbox", "--time=1m", "-n"]])
def test_run_needs_no_dashes(api_cluster, options):
    assert api_cluster.reeve("run", *options, "echo", "hello", "-c", "2") == "hello -c 2\n"


@pytest.mark.parametrize("words", ["submit job.json --wait", "submit --wait -J named job.json", "run -f job.json", "run job.json"])
def test_a_job_file_is_recognised(api_cluster, words):
    (api_cluster.directory / "job.json").write_text(json.dumps(JOB))
    assert api_cluster.try_reeve(*words.split()).returncode == 4


def test_retry_can_wait(api_cluster):
    api_cluster.try_reeve("submit", "--id=second", "--wait", "--", "sh", "-c", "test -e tried && exit 7; touch tried; false")
    assert api_cluster.try_reeve("retry", "--wait", "second").returncode == 7


@pytest.mark.parametrize("plural", ["secrets", "tokens"])
def test_a_plural_means_its_command(api_cluster, plural):
    assert api_cluster.reeve(plural, "list") == api_cluster.reeve(plural[:-1], "list")
