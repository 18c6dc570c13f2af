"""Slurm's commands. Reeve must give the answers in `sessions`, and the suite `slurm` shows that Slurm gives the same."""

import pytest
from session import SESSIONS, faults
from sites import Reeve, Slurm
from support import TOOLS

pytestmark = pytest.mark.own_process
# Slurm's shortest time limit is a minute.
NAMES = [pytest.param(file.stem, marks=[pytest.mark.long] * (file.stem == "limits")) for file in sorted(SESSIONS.glob("*.txt"))]


def check(name, site):
    if found := list(faults(name, site)):
        pytest.fail("\n\n".join(found), pytrace=False)


@pytest.mark.steps
@pytest.mark.parametrize("name", NAMES)
def test_reeve_answers_as_recorded(name):
    check(name, Reeve())


@pytest.mark.slurm
@pytest.mark.isolated
@pytest.mark.needs(TOOLS / "slurm/usr/sbin/slurmdbd")
@pytest.mark.parametrize("name", NAMES)
def test_slurm_and_reeve_give_the_same_answers(name):
    check(name, Slurm())
    # Slurm is still installed, as on the machines of a site that moves to Reeve.
    check(name, Reeve())
