"""Tests the limits of one user."""
import os
import resource
import signal
import unittest

import grpc
import pytest
from reflected import Client, reason
from support import wait_for

pytestmark = pytest.mark.api

FILES_MAX = 512
CONNECTIONS_MAX = FILES_MAX // 8


@pytest.fixture(autouse=True)
def limit_files(api_cluster):
    # The next master inherits the limit, and derives its own limits from it.
    resource.prlimit(api_cluster.server.pid, resource.RLIMIT_NOFILE, (FILES_MAX, FILES_MAX))
    (old,) = api_cluster.masters()
    os.kill(old, signal.SIGKILL)
    wait_for("another master", lambda: set(api_cluster.masters()) - {old})


def succeeds(client: Client) -> bool:
    try:
        return bool(client.GetVersion())
    except grpc.RpcError as error:
        assert reason(error)[0] == "UNAVAILABLE", error
        return False


class LimitTests(unittest.TestCase):
    def test_a_user_with_too_many_connections_keeps_nobody_else_out(self):
        operator = Client()
        wait_for("the master", lambda: succeeds(operator))
        token = operator.login("greedy", "USER").token
        clients = [Client(token) for _ in range(CONNECTIONS_MAX)]
        self.assertTrue(all(succeeds(client) for client in clients))

        late = Client(token)
        with self.assertRaises(grpc.RpcError) as caught:
            late.GetVersion()
        self.assertIn(f"the limit of {CONNECTIONS_MAX} connections", caught.exception.details())
        self.assertTrue(succeeds(operator.login("modest", "USER")))
        self.assertTrue(succeeds(Client()))
        self.assertTrue(succeeds(clients[0]))

        clients.pop().channel.close()
        wait_for("a free connection", lambda: succeeds(late))
