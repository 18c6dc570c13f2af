"""Workers wait at the limits of their user that pass with time. test_snakemake.py has the cases of Snakemake."""

import getpass
import os

import pytest

import support

pytestmark = [pytest.mark.libraries, pytest.mark.long]


def executor(arguments=""):
    return "python3", "-c", f"import reeve_scheduler as r; print(r.ReeveExecutor(1, {arguments}).submit(abs, -7).result())"


@pytest.fixture
def limit(racks):
    yield lambda *options: racks.reeve("users", "set", getpass.getuser(), *options)
    racks.reeve("users", "set", getpass.getuser(), "--reset")


def test_workers_are_never_pending(racks, limit):
    limit("--max-pending", "0")
    assert racks.output(*executor()) == "7\n"


@pytest.mark.parametrize("stored", ["80KiB", "120KiB"], ids=["subscription", "launch"])
def test_workers_wait_for_the_end_of_another_job(racks, limit, stored):
    job = racks.reeve("submit", "-q", "--hold", "--", "echo", "x" * 100_000).strip()
    limit("--max-stored", stored)
    program = racks.start(stored, *executor("env={'LARGE': 'x' * 30_000}"))
    support.wait_for(lambda: racks.log(stored), lambda: "waiting at a limit" in racks.log(stored))
    racks.reeve("cancel", job)
    support.wait_for(lambda: racks.log(stored), lambda: program.poll() is not None)
    assert racks.log(stored).endswith("7\n")


def test_workers_fail_if_no_job_can_make_room(racks, limit):
    racks.output("python3", "-c", "import reeve_scheduler as r; r.Client().set_secret('LARGE', 'x' * 16_000)")
    limit("--max-stored", "16KiB")
    assert "--max-stored" in racks.run(*executor()).stderr
    racks.reeve("secret", "remove", "LARGE")


def test_an_upload_waits_unless_it_exceeds_the_limit_alone(racks, limit):
    for name, size in {"first": 600_000, "second": 600_000, "large": 2_000_000}.items():
        (racks.directory / name).mkdir()
        (racks.directory / name / "data").write_bytes(os.urandom(size))
    limit("--max-stored", "1MiB")
    racks.reeve("run", "--upload", racks.directory / "first", "--", "true")
    assert "of uploads in an hour" in racks.run(*executor("upload='large'")).stderr
    program = racks.start("upload", *executor("upload='second'"))
    support.wait_for(lambda: racks.log("upload"), lambda: "waiting at a limit" in racks.log("upload"))
    limit("--max-stored", "none")
    assert program.wait() == 0, racks.log("upload")
