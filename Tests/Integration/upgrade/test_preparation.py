"""The parts of the suite `upgrade` that need no second build, and therefore run by default."""

from pathlib import Path

import pytest
from support import REPOSITORY, output_of, run
from workload import Ledger

pytestmark = pytest.mark.scripts


def test_the_patch_of_the_next_version_applies():
    patch = Path(__file__).with_name("next-version.patch")
    ended = run("git", "apply", "--check", patch, cwd=REPOSITORY)
    assert ended.returncode == 0, f"{ended.stderr}adapt {patch} to your change"


def test_the_ledger_finds_lost_and_repeated_tasks(tmp_path):
    ledger = Ledger(tmp_path)
    ledger.release()
    for name, count in {"lost": 0, "right": 1, "twice": 2}.items():
        command = ledger.command(name, is_long=True)
        for _ in range(count):
            output_of(*command)
    assert ledger.faults() == ["missing: start lost/0", "missing: end lost/0", "surplus: start twice/0", "surplus: end twice/0"]
