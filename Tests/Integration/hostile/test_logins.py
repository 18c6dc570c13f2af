"""Eve tries to get further identities, to go on after she is disabled, and to erase the audit file."""

import queue

import grpc
import pytest
from api.reflected import Client, reason
from support import wait_for

pytestmark = [pytest.mark.hostile, pytest.mark.isolated]


def test_a_user_id_without_an_account_gets_no_login(site):
    ended = site.eve.try_reeve("ps", user=231072, group=231072, cwd="/", env=site.eve.environment | {"HOME": "/nonexistent"})
    assert ended.returncode == 5 and "231072 has no account" in ended.stderr, ended


def test_a_disabled_user_sends_nothing_into_running_tasks(site, request):
    eve, api = site.eve, Client(site.eve.token())
    job = eve.submit("--", "sleep", "3000")
    wait_for("the start", lambda: eve.try_reeve("exec", job, "--", "true").returncode == 0)
    keys = queue.SimpleQueue()
    request.addfinalizer(lambda: keys.put(None))
    keys.put({"start": {"job_id": job, "task_id": "sleep", "command": ["sh", "-c", "echo; cat"]}})
    shell = api.stream("Exec", iter(keys.get, None))
    next(shell)
    site.reeve("users", "set", eve.name, "--disable")
    request.addfinalizer(lambda: site.reeve("users", "set", eve.name, "--enable"))

    assert "is disabled" in eve.try_reeve("exec", job, "--", "true").stderr
    denial = ("PERMISSION_DENIED", "denied")
    assert api.failure("SetSecret", name="KEY", value="x")[:2] == denial
    assert api.failure("WriteStdin", job_id=job, task_id="sleep", data="eAo=")[:2] == denial
    with pytest.raises(grpc.RpcError) as error:
        wait_for("the end of the open shell", lambda: keys.put({"stdin": "eAo="}) or next(shell) is None)
    assert reason(error.value)[:2] == denial
    site.reeve("exec", job, "--", "true")
    eve.reeve("cancel", job)


@pytest.mark.long
def test_a_flood_of_changes_leaves_the_audit_file_to_the_others(site):
    job = site.eve.submit("--hold", "--id", "x" * 60, "--", "true")
    audit, overflow = site.data / "log/audit.jsonl", site.data / "log/audit-overflow.jsonl"
    api = Client(site.eve.token())
    with site.attack("audit-flood"):
        while not overflow.exists():
            assert audit.stat().st_size < 2 << 20
            try:
                api.HoldJob(job_id=job)
            except grpc.RpcError as error:
                assert error.code() == grpc.StatusCode.RESOURCE_EXHAUSTED
    site.bob.submit("--id", "afterwards", "--", "true")
    wait_for("Bob's line", lambda: '"afterwards"' in audit.read_text())
