"""Eve tries to keep her rights after an operator has ended them."""

import contextlib

import grpc
import pytest
from api.reflected import Client, Session
from support import wait_for

pytestmark = [pytest.mark.hostile, pytest.mark.isolated]
UP_OPTIONS = ["--nodes=1", "--cpus=2", "--local-access=viewer"]
JOB = {"spec": {"tasks": [{"command": ["true"]}]}}


def create_token(site, **fields):
    """Returns the ID of a new token of Eve, a client, and the variables for her commands."""
    created = Client().CreateToken(user=site.eve.name, access_level="ACCESS_LEVEL_USER", **fields)
    login = site.eve.directory / site.eve.write("login", created["login"])
    login.chmod(0o600)
    site.output("chown", site.eve.name, login)
    return created["token"]["token_id"], Client(created["secret"]), site.eve.environment | {"REEVE_TOKEN_FILE": str(login)}


@pytest.mark.parametrize("end", ["revoked", "disabled", "expired"])
def test_the_login_of_an_ended_task_ends_with_the_rights_of_its_owner(site, end):
    operator = Client()
    token, eve, variables = create_token(site)
    stolen = Client(site.eve.reeve("run", "--sandbox", "--", "reeve", "token", "print", env=variables).strip())
    if end != "revoked":
        stolen.SetSchedule(name="stay", cron="@yearly", job=JOB)
    with contextlib.closing(Session(stolen, framework_id=end)) as session:
        session.ask(reconcile={})
        if end == "disabled":
            operator.UpdateUser(user=site.eve.name, disabled=True)
        else:
            # The framework's job has no tasks, so Eve has no work.
            if end == "expired":
                create_token(site, lifetime="2s")
            operator.RevokeToken(token_id=token)
        with pytest.raises(grpc.RpcError) as error:
            wait_for("the end of the stream", lambda: session.ask(reconcile={}) is None)
        assert error.value.code() == grpc.StatusCode.UNAVAILABLE

    def rejection():
        try:
            stolen.SetSchedule(name="stay", cron="@yearly", job=JOB)
        except grpc.RpcError as error:
            return error.code() == grpc.StatusCode.UNAUTHENTICATED and error.details()
        pytest.fail("the login is still valid")

    assert end in wait_for("a new connection", rejection)
    if end == "disabled":
        operator.UpdateUser(user=site.eve.name, disabled=False)
        operator.RevokeToken(token_id=token)


def test_the_pause_of_an_operator_binds_the_owner(site):
    _, eve, _ = create_token(site)
    eve.SetSchedule(name="s", cron="@yearly", job=JOB)
    eve.PauseSchedule(name="s")
    Client().PauseSchedule(name=f"{site.eve.name}@s")
    eve.PauseSchedule(name="s")
    assert eve.SetSchedule(name="s", cron="@daily", job=JOB)["paused"]
    for verb in "Resume", "Run":
        assert eve.failure(f"{verb}Schedule", name="s")[1] == "denied"
    Client().ResumeSchedule(name=f"{site.eve.name}@s")
    eve.PauseSchedule(name="s")
    assert not eve.ResumeSchedule(name="s").get("paused")
