"""Tests the files and variables that a job takes from its submitter."""

import os
from pathlib import Path
from unittest import mock

from reeve_scheduler.client import local_files, spec, submission

JOB = """
params: {table: null, samples: [a]}
tasks:
  - {command: "cat <%{params.table}", outputs: [out]}
  - {command: [tool, unseen], outputs: [out]}
  - {command: [cat, "%{value}.%{index}"], values: "%{params.samples}"}
"""


def test_a_job_file_records_the_files_that_its_tasks_can_see(tmp_path: Path) -> None:
    directory = str(tmp_path)
    for name in ["table", "tool", "unseen", "b.1"]:
        Path(directory, name).touch()
    request = submission.create_job_from_file(JOB, "", [])
    request.submitter.directory = request.submitter.env["PATH"] = directory
    request.file_options.params.update(table=f"{directory}/table", samples="a,b")
    found = local_files.of_job_file(request)
    assert found.complete
    names = {file.name: file.parameter for file in found.files}
    assert names == {f"{directory}/table": True, "tool": False, "b.1": False}


def test_the_search_ends_early_in_a_large_array() -> None:
    task = spec.TaskSpec("a", ["echo", "%{index}"], array=10**7)
    assert not (local_files.of_tasks(*spec.encode_tasks([task], {})).complete)


def test_generated_variables_pass_only_if_they_have_changed() -> None:
    marks = {"REEVE_GENERATED": "SAME:1 CHANGED:1 SECRET PATH:/step"}
    variables = {"SAME": "1", "CHANGED": "12", "SECRET": "x", "PATH": "/mine:/step:/bin"}
    with mock.patch.dict(os.environ, marks | variables, clear=True):
        assert spec.user_environment() == marks | {"CHANGED": "12", "PATH": "/mine:/bin"}
