"""Tests the public API while the leader changes. It needs a cluster with two masters."""
import os
import unittest

import grpc
import pytest
from grpc_health.v1.health_pb2 import HealthCheckRequest, HealthCheckResponse as Status
from grpc_health.v1.health_pb2_grpc import HealthStub
from reflected import Client, Session, connect
from support import PATIENCE_SECONDS, wait_for

pytestmark = [pytest.mark.api, pytest.mark.usefixtures("api_cluster")]
UP_OPTIONS = ["--masters", "2"]


class StandbyTests(unittest.TestCase):
    def masters(self, address: str) -> list[dict]:
        """The masters, or none while the leader changes."""
        try:
            return Client(address=address).ListMasters()["masters"]
        except grpc.RpcError as error:
            self.assertEqual(error.code(), grpc.StatusCode.UNAVAILABLE)
            return []

    def pair(self) -> list[dict]:
        """Waits until there is a leader and a standby."""
        return wait_for("two masters", lambda: len(found := self.masters(os.environ["API_ADDRESS"])) == 2 and found)

    def successor(self, leader: dict, address: str) -> dict:
        """Asks at an address until another process leads, and returns its first description of itself."""
        def other():
            found = self.masters(address)
            return found and found[0]["pid"] != leader["pid"] and found[0]

        # A pause would miss the first milliseconds of the new leader.
        return wait_for("another leader", other, pause=0)

    def test_the_first_answer_of_a_new_leader_has_its_addresses(self):
        for _ in range(5):
            leader, standby = self.pair()
            try:
                Client(address=leader["address"]).PromoteMaster()
            except grpc.RpcError as error:
                self.assertEqual(error.code(), grpc.StatusCode.UNAVAILABLE)
            self.assertLessEqual({"address", "http_address"}, set(self.successor(leader, standby["address"])))

    def test_a_standby_is_healthy_and_takes_the_frameworks_over(self):
        leader, standby = self.pair()
        api = Client(address=leader["address"])
        self.assertEqual(("leader" in leader, "leader" in standby), (True, False))
        watch = HealthStub(connect(None, standby["address"])).Watch(HealthCheckRequest(), timeout=PATIENCE_SECONDS)
        self.assertEqual(next(watch).status, Status.SERVING)
        subscription = {"framework_id": "survivor", "failover_timeout": "3000s"}
        session = Session(api, **subscription)
        session.next("subscribed")

        # The leader exits shortly after its last messages, so a busy machine can lose them.
        try:
            self.assertEqual(api.PromoteMaster(), {"address": standby["address"]})
            self.assertEqual(next(watch).status, Status.NOT_SERVING)
        except grpc.RpcError as error:
            self.assertEqual(error.code(), grpc.StatusCode.UNAVAILABLE)
        self.assertEqual(session.end()[0], "UNAVAILABLE")

        self.assertEqual(self.successor(leader, standby["address"])["address"], standby["address"])
        session = Session(Client(address=standby["address"]), **subscription)
        self.addCleanup(session.close)
        self.assertTrue(session.next("subscribed")["resumed"])
