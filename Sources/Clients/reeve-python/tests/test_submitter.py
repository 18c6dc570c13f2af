"""Tests the files and variables that a job takes from its submitter."""

import os
from pathlib import Path
from unittest import mock

from reeve_scheduler.client import local_files, spec, submission

JOB = """
params: {table: null, samples: [a]}
tasks:
  - {command: "cat <%{params.table}", outputs: [out]}
  - {command: [tool, sub/unseen], outputs: [out]}
  - {command: [cat, "%{value}.%{index}"], values: "%{params.samples}"}
"""


def test_a_job_file_records_the_files_that_its_tasks_can_see(tmp_path: Path) -> None:
    directory = str(tmp_path)
    Path(directory, "sub").mkdir()
    for name in ["table", "tool", "sub/unseen", "b.1"]:
        Path(directory, name).touch()
    request = submission.create_job_from_file(JOB, "", [])
    request.submitter.directory = request.submitter.env["PATH"] = directory
    request.file_options.params.update(table=f"{directory}/table", samples="a,b")
    found = local_files.of_job_file(request, local_files.BRIEF)
    assert found.complete
    assert {file.name for file in found.files} == {f"{directory}/table", "tool", "b.1"}


def test_the_search_ends_early_in_a_large_array() -> None:
    task = spec.TaskSpec("a", ["echo", "%{index}"], array=10**7)
    assert not (local_files.of_tasks(*spec.encode_tasks([task], {}), local_files.BRIEF).complete)


def test_a_shell_command_names_the_files_that_it_may_read(tmp_path: Path) -> None:
    read = {"run.py", "a b", "conf", "in", "home"}
    for name in [*read, "log", "comment"]:
        (tmp_path / name).touch()
    task = spec.TaskSpec("a", "# comment\npython run.py 'a b' --set=conf ${HERE}/home <in >> \"log\"")
    settings = {"directory": tmp_path, "env": {"HERE": tmp_path}}
    found = local_files.of_tasks(*spec.encode_tasks([task], settings), local_files.BRIEF)
    assert {file.name for file in found.files} - {"python", "bash"} == read - {"home"} | {"${HERE}/home"}


def test_generated_variables_pass_only_if_they_have_changed() -> None:
    marks = {"REEVE_GENERATED": "SAME:1 CHANGED:1 SECRET PATH:/step"}
    variables = {"SAME": "1", "CHANGED": "12", "SECRET": "x", "PATH": "/mine:/step:/bin"}
    with mock.patch.dict(os.environ, marks | variables, clear=True):
        assert spec.user_environment() == marks | {"CHANGED": "12", "PATH": "/mine:/bin"}
