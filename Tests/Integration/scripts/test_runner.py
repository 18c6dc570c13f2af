"""`Scripts/test` builds the targets of a filter, and continues an interrupted run."""

import importlib
import re

import pytest
import support
from support import BUILD, IS_OPTIMISED, REPOSITORY

pytestmark = pytest.mark.scripts


@pytest.fixture
def runner(monkeypatch):
    """Imports a module of the runner."""
    monkeypatch.syspath_prepend(REPOSITORY / "Scripts/runners")
    return importlib.import_module


def test_the_sources_name_the_same_tests_as_swift_testing(runner):
    program = BUILD / ("release" if IS_OPTIMISED else "unoptimised") / "reevePackageTests.xctest"
    listed = support.output_of(program, "--testing-library", "swift-testing", "--list-tests").splitlines()
    expected = {re.sub(r"\([\w:]*\)$", "()", test) for test in listed}
    # The program may have only some of the targets.
    targets = {test.partition(".")[0] for test in expected}
    found = {test.rpartition("/")[0] for target in targets for test in runner("swift_tests").all_tests()[target]}
    assert found and found == expected


@pytest.mark.parametrize(
    "pattern, targets",
    [
        ("BackfillingTests$", ["ReeveCoreTests"]),
        ("each planted bug is found|^ChaosTests", ["ChaosTests", "ReeveSimulationTests"]),
        ("NoSuchTests", []),
    ],
)
def test_a_filter_needs_only_its_targets(runner, pattern, targets):
    assert runner("swift_tests").targets_with(pattern) == targets


@pytest.fixture
def interrupted(runner, tmp_path):
    """Returns a function that continues a run, in which one lane has passed and one has failed."""
    progress, result = runner("progress"), runner("results").Result
    (tmp_path / ".build").mkdir()
    (tmp_path / "source").write_text("1")
    first = progress.PassedLanes(["all"], continues=False, root=tmp_path)
    first.add("unit", [result("group", "test", "passed")])
    first.add("api", [result("group", "test", "passed"), result("group", "other", "failed")])
    return lambda *arguments: progress.PassedLanes(["all", *arguments], continues=True, root=tmp_path)


def test_only_lanes_without_a_failure_are_kept(interrupted):
    assert {lane: [each.outcome for each in results] for lane, results in interrupted().results.items()} == {"unit": ["passed"]}


def test_results_of_other_files_or_arguments_are_rejected(interrupted, tmp_path, capsys):
    with pytest.raises(SystemExit):
        interrupted("--optimised")
    assert "the arguments have changed" in capsys.readouterr().err
    (tmp_path / "source").write_text("2")
    with pytest.raises(SystemExit):
        interrupted()
    assert "the files have changed" in capsys.readouterr().err
