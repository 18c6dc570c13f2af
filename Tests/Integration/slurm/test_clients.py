"""Slurm's clients from PyPI run unmodified on Reeve. The manual's page "Coming from Slurm" has the plain cases, and Hydra."""

from pathlib import Path

import pytest
from frameworks.racks import FRAMEWORK_TOOLS
from sites import Reeve
from support import wait_for

pytestmark = [pytest.mark.frameworks, pytest.mark.own_process]
CLIENTS = Path(__file__).with_name("clients")


@pytest.fixture
def site():
    site = Reeve()
    site.environment["PATH"] = f"{FRAMEWORK_TOOLS}:{site.environment['PATH']}"
    site.defaults["timeout"] = 400
    yield site
    wait_for("the end of all jobs", lambda: not site.output("squeue", "-h"))


@pytest.mark.parametrize("client", ["submitit", "dask"])
def test_a_program_gets_its_results(site, client):
    site.output("python3", CLIENTS / f"with_{client}.py")


def test_snakemake_retries_failed_and_cancelled_jobs(site):
    options = ["--executor=slurm", "--jobs=3", "--slurm-init-seconds-before-status-checks=5", "--seconds-between-status-checks=5"]
    site.output("snakemake", "--snakefile", CLIENTS / "Snakefile", "--retries=1", *options)
    assert (site.directory / "all").read_text() == "plain 2\nfailed 2\ncancelled 2\n"
    assert sorted(site.output("squeue", "-h", "-t", "all", "-o", "%t").split()) == ["CA", "CD", "CD", "CD", "CD", "F"]
