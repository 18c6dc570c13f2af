"""Two masters on one data directory, of which the standby hangs."""

import signal

import pytest

from servers import Servers
from support import PATIENCE_SECONDS, free_address, wait_for

pytestmark = [pytest.mark.etcd, pytest.mark.long]


@pytest.fixture
def cluster():
    cluster = Servers()
    cluster.start_master()
    cluster.start_node()
    address = cluster.addresses["b"] = free_address()
    cluster.standby = cluster.start("b", "reeve", "master", "--data", "a", "--address", address)
    wait_for("the standby", lambda: address in (cluster.directory / "a/address").read_text())
    yield cluster
    cluster.standby.kill()
    cluster.close()


def test_a_first_command_leaves_the_only_master_that_it_was_given(cluster):
    script = f"echo started; until [ -e {cluster.directory}/end ]; do sleep 0.1; done; echo ended"
    command = cluster.start("run", "reeve", "run", "--", "sh", "-c", script, REEVE_ADDRESS=cluster.addresses["b"])
    wait_for("the output", lambda: "started" in cluster.log("run"))
    cluster.standby.send_signal(signal.SIGSTOP)
    (cluster.directory / "end").touch()
    assert command.wait(PATIENCE_SECONDS) == 0
    assert "ended" in cluster.log("run")


@pytest.mark.parametrize("is_idle", [False, True])
def test_a_standby_is_promoted_only_if_it_catches_up(cluster, is_idle):
    cluster.do("run", "--", "true")
    wait_for("the standby's start", lambda: all(each["behind"] == 0 for each in cluster.json("masters")))
    cluster.standby.send_signal(signal.SIGSTOP)
    if not is_idle:
        cluster.do("submit", "--", "true")
    assert "stays behind" in cluster.rejection("masters", "promote", "--connect-timeout=0s")
    assert cluster.server.poll() is None
    cluster.standby.send_signal(signal.SIGCONT)
    assert "is now the leader" in cluster.reeve("masters", "promote", "--connect-timeout=2m")


@pytest.mark.parametrize("hanging", ["b", "c"])
def test_the_default_successor_is_the_standby_that_works(cluster, hanging):
    cluster.addresses["c"] = free_address()
    standbys = {"b": cluster.standby, "c": cluster.start("c", "reeve", "master", "--data", "a", "--address", cluster.addresses["c"])}
    wait_for("both standbys", lambda: [each.get("behind") for each in cluster.json("masters")] == [0, 0, 0])
    standbys.pop(hanging).send_signal(signal.SIGSTOP)
    (working,) = standbys
    assert cluster.addresses[working] in cluster.reeve("masters", "promote", "--connect-timeout=2m")
