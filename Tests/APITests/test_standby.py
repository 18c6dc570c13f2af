"""Tests the public API while the leader changes. It needs a cluster with two masters."""
import unittest

import grpc
from grpc_health.v1.health_pb2 import HealthCheckRequest, HealthCheckResponse as Status
from grpc_health.v1.health_pb2_grpc import HealthStub
from reflected import PATIENCE, Client, Session, connect, until


class StandbyTests(unittest.TestCase):
    def test_a_standby_is_healthy_and_takes_the_frameworks_over(self):
        api = Client()
        until(lambda: len(api.ListMasters()["masters"]) == 2)
        leader, standby = api.ListMasters()["masters"]
        self.assertEqual(("leader" in leader, "leader" in standby), (True, False))
        watch = HealthStub(connect(None, standby["address"])).Watch(HealthCheckRequest(), timeout=PATIENCE)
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

        def leads():
            try:
                return Client(address=standby["address"]).ListMasters()["masters"][0]["address"] == standby["address"]
            except grpc.RpcError as error:
                self.assertEqual(error.code(), grpc.StatusCode.UNAVAILABLE)

        until(leads)
        session = Session(Client(address=standby["address"]), **subscription)
        self.addCleanup(session.close)
        self.assertTrue(session.next("subscribed")["resumed"])
