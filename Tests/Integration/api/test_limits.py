"""Tests the limits of one user. It needs a master that may open 512 files."""
import unittest

import grpc
from reflected import Client, reason, until

CONNECTIONS_MAX = 512 // 8


def succeeds(client: Client) -> bool:
    try:
        return bool(client.GetVersion())
    except grpc.RpcError as error:
        assert reason(error)[0] == "UNAVAILABLE", error
        return False


class LimitTests(unittest.TestCase):
    def test_a_user_with_too_many_connections_keeps_nobody_else_out(self):
        operator = Client()
        until(lambda: succeeds(operator))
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
        until(lambda: succeeds(late))
