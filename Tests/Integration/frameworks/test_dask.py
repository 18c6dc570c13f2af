"""`ReeveCluster` with the real Dask."""

import pytest

from frameworks.racks import PROGRAMS

pytestmark = pytest.mark.libraries


def test_dask_passes_its_cases_and_leaves_no_worker(racks):
    options = ["--noconftest", "--exitfirst", "--show-capture=no"]
    racks.output("python3", "-m", "pytest", *options, PROGRAMS / "dask_cases.py", timeout=540)
    racks.wait_until_idle()
