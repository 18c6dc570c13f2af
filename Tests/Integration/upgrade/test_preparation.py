"""The judge of the suite `upgrade`. It needs no second build, and therefore runs by default."""

import pytest
from support import output_of
from workload import Ledger

pytestmark = pytest.mark.scripts


def test_the_ledger_finds_lost_and_repeated_tasks(tmp_path):
    ledger = Ledger(tmp_path)
    ledger.release()
    for name, count in {"lost": 0, "right": 1, "twice": 2}.items():
        command = ledger.command(name, is_long=True)
        for _ in range(count):
            output_of(*command)
    assert ledger.faults() == ["missing: start lost/0", "missing: end lost/0", "surplus: start twice/0", "surplus: end twice/0"]
