"""A leader on etcd with more blocking calls than it has threads."""

import grpc
import pytest

from servers import Servers, start_etcd
from support import PATIENCE_SECONDS

pytestmark = [pytest.mark.etcd, pytest.mark.needs("etcd", "etcdctl")]


def test_a_leader_answers_a_burst_of_calls_that_wait_for_etcd():
    cluster = Servers()
    leader = cluster.start_master(start_etcd(cluster))
    credentials = grpc.ssl_channel_credentials((cluster.directory / "a/ca.pem").read_bytes())
    metadata = [("authorization", f"Bearer {(cluster.directory / 'a/token').read_text().strip()}")]
    with grpc.secure_channel(cluster.addresses["a"], credentials, [("grpc.ssl_target_name_override", "reeve")]) as channel:
        list_masters = channel.unary_unary("/reeve.api.v1.ClusterService/ListMasters")
        # These are also more than one connection admits at a time.
        calls = [list_masters.future(b"", PATIENCE_SECONDS, metadata) for _ in range(300)]
        assert all(cluster.addresses["a"].encode() in call.result() for call in calls)
    assert leader.poll() is None, cluster.log("a")
