"""Runs pages of the first release with a wrapper around `reeve`, which breaks documented use or only changes wording."""

import dataclasses
import shutil

import pytest

from released.amendments import AllowedBreak, read_exceptions
from released.pages import all_pages, parse_page
from released.release import Release
from released.runner import run_page

RELEASE = Release.first()
pytestmark = [
    pytest.mark.released,
    pytest.mark.seconds_max(3600),
    pytest.mark.skipif(not RELEASE.exists, reason=RELEASE.skip_reason),
]

DROPS_CPUS = """
words=()
while [ $# -gt 0 ]; do
  if [ "$1" = --cpus ]; then shift; else words+=("$1"); fi
  shift
done
exec "$reeve" "${words[@]}"
"""
RENAMES_FIELD = """set -o pipefail; { "$reeve" "$@" 2>&1 >&3 | sed 's/"field":/"path":/' >&2; } 3>&1"""
REWORDS_MESSAGE = RENAMES_FIELD.replace('"field":/"path":', "not found/is unknown")
CHANGES_EXIT_CODE = '"$reeve" "$@"; code=$?; exit $((code == 3 ? 1 : code))'
CHANGES_WORDING = """
set -o pipefail
if [ "$1" = run ]; then echo "Running your command" >&2; exec "$reeve" "$@"; fi
"$reeve" "$@" 2>&1 | tr a-z A-Z
"""
REJECTED_COMMAND = "reeve submit --json --after nothing -- true"
NEW_EXIT_CODE = AllowedBreak(
    "reference/exit-codes.md", REJECTED_COMMAND, exit_code=1, version="0.1.0", changelog="Codes"
)


@pytest.fixture
def run_wrapped(tmp_path):
    """Returns a function that runs a page, and returns the command and the first line of each fault."""

    def run(name, wrapper, *exceptions):
        program = tmp_path / "reeve"
        program.write_text(f"#!/bin/bash\nreeve='{shutil.which('reeve')}'\n{wrapper}\n")
        program.chmod(0o755)
        faults = run_page(RELEASE, all_pages(RELEASE)[name], [*exceptions, *read_exceptions()], tmp_path)
        return [fault.splitlines()[:2] for fault in faults]

    return run


@pytest.mark.own_process
def test_a_dropped_option_is_found(run_wrapped):
    [(command, fault)] = run_wrapped("reference/task-environment.md", DROPS_CPUS)
    assert "--cpus 2" in command
    assert fault == "the output differs from the page"


@pytest.mark.own_process
def test_a_renamed_field_is_found(run_wrapped):
    faults = run_wrapped("reference/exit-codes.md", RENAMES_FIELD)
    assert faults == [[f"$ {REJECTED_COMMAND}", "the output differs from the page"]]


@pytest.mark.own_process
def test_a_reworded_message_in_json_is_accepted(run_wrapped):
    assert run_wrapped("reference/exit-codes.md", REWORDS_MESSAGE) == []


@pytest.mark.own_process
def test_a_changed_exit_code_is_found(run_wrapped):
    faults = run_wrapped("reference/exit-codes.md", CHANGES_EXIT_CODE)
    assert faults == [[f"$ {REJECTED_COMMAND}", "the exit code is 1 instead of 3"]]


@pytest.mark.own_process
def test_changed_wording_is_accepted(run_wrapped):
    assert run_wrapped("README.md", CHANGES_WORDING) == []


@pytest.mark.own_process
def test_an_exception_allows_its_break(run_wrapped):
    assert run_wrapped("reference/exit-codes.md", CHANGES_EXIT_CODE, NEW_EXIT_CODE) == []


def run_without_cluster(session, *exceptions):
    page = parse_page("page", f"<!-- test: no cluster -->\n```sh\n{session}\n```")
    return [fault.splitlines()[1] for fault in run_page(RELEASE, page, exceptions)]


def exception(command, **keys):
    return AllowedBreak("page", command, version="0.1.0", changelog="Codes", **keys)


def test_an_exception_allows_no_other_break():
    assert run_without_cluster("$ (exit 2)", exception("(exit 2)", exit_code=1)) == ["the exit code is 2 instead of 1"]


def test_an_exception_of_a_later_version_allows_nothing():
    later = dataclasses.replace(exception("false", exit_code=1), version="999.0.0")
    assert run_without_cluster("$ false", later) == ["the exit code is 1 instead of 0"]


def test_a_needless_exception_fails():
    [fault] = run_without_cluster("$ true", exception("true", exit_code=1))
    assert "remove its entry" in fault


def test_an_exception_can_replace_the_condition_of_a_loop():
    loop = "until grep -q ready log; do sleep 0.1; done"
    new_condition = exception(loop, until="grep up log", exit_code=1)
    assert run_without_cluster(f"$ echo up >log\n$ {loop}", new_condition) == []
    [fault] = run_without_cluster(f"$ echo up and ready >log\n$ {loop}", new_condition)
    assert "remove its entry" in fault


def test_a_page_fails_if_its_shell_ends_early():
    assert run_without_cluster("$ exit\n$ true") == ["the command doesn't end"]
