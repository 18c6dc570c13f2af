"""Clients learn a master that their login doesn't name, and use it when the first one no longer answers."""
import contextlib
import os
import signal
import socket
import sys

import pytest
from support import REPOSITORY, Cluster, free_address, start_daemon, wait_for

pytestmark = pytest.mark.api
PYTHON_CALL = "from reeve_scheduler import Client\nwith Client() as client: list(client.jobs())"


def listen(address):
    with contextlib.suppress(OSError):
        return socket.create_server(("127.0.0.1", int(address.split(":")[1])))


def test_commands_and_python_follow_a_replaced_master():
    operator = Cluster(REEVE_CONNECT_TIMEOUT="3m")
    first, second = free_address(), free_address()
    # The loop restarts the master, because the standby kills it if the machine stalls.
    loop = f"while :; do reeve master --address {first}; done"
    former = start_daemon("sh", "-c", loop, start_new_session=True, **operator.defaults)
    wait_for("the first master", lambda: operator.try_reeve("masters").returncode == 0)
    login = operator.directory / "login"
    login.touch(0o600)
    login.write_text(operator.reeve("token", "create", "--user", "ada"))
    operator.server = operator.start("second", "reeve", "master", "--address", second)
    variables = {"REEVE_TOKEN_FILE": login, "PYTHONPATH": REPOSITORY / "Sources/Clients/reeve-python/src"}
    commands = ["reeve", "ps", "--connect-timeout=3m"], [sys.executable, "-c", PYTHON_CALL]
    users = [(Cluster(**variables), command) for command in commands]

    def known_masters(user, command):
        user.output(*command)
        return "".join(file.read_text() for file in user.directory.glob(".config/reeve/masters/*")).strip().split(",")

    for user, command in users:
        wait_for("the second master", lambda: second in known_masters(user, command))
    os.killpg(former.pid, signal.SIGKILL)
    # Like a suspended master, this socket accepts connections and sends nothing.
    with wait_for("the free port", lambda: listen(first)):
        for user, command in users:
            assert known_masters(user, command) == [second, first]
    operator.close()
