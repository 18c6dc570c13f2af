"""Masters on etcd that are overloaded or stalled."""

import signal

import grpc
import pytest

from servers import Servers, start_etcd
from support import PATIENCE_SECONDS, wait_for

pytestmark = [pytest.mark.etcd, pytest.mark.needs("etcd", "etcdctl")]


def connect(cluster):
    """Returns a channel to the first master, and the metadata of an operator's calls."""
    credentials = grpc.ssl_channel_credentials((cluster.directory / "a/ca.pem").read_bytes())
    metadata = [("authorization", f"Bearer {(cluster.directory / 'a/token').read_text().strip()}")]
    return grpc.secure_channel(cluster.addresses["a"], credentials, [("grpc.ssl_target_name_override", "reeve")]), metadata


def test_a_leader_answers_a_burst_of_calls_that_wait_for_etcd():
    cluster = Servers()
    leader = cluster.start_master(start_etcd(cluster))
    channel, metadata = connect(cluster)
    with channel:
        list_masters = channel.unary_unary("/reeve.api.v1.ClusterService/ListMasters")
        # These are also more than one connection admits at a time.
        calls = [list_masters.future(b"", PATIENCE_SECONDS, metadata) for _ in range(300)]
        assert all(cluster.addresses["a"].encode() in call.result() for call in calls)
    assert leader.poll() is None, cluster.log("a")


def test_a_standby_can_be_promoted_just_after_a_stall_has_ended_its_lease():
    cluster = Servers()
    store = start_etcd(cluster)
    cluster.start_master(store)
    standby = cluster.start_master(store.replace("30s", "5s"), name="b")
    address = cluster.addresses["b"]
    channel, metadata = connect(cluster)
    with channel:
        grpc.channel_ready_future(channel).result(PATIENCE_SECONDS)
        standby.send_signal(signal.SIGSTOP)
        wait_for("the end of its lease", lambda: {row["address"]: row["state"] for row in cluster.json("masters")}[address] == "lost")
        promote = channel.unary_unary("/reeve.api.v1.ClusterService/PromoteMaster")
        call = promote.future(bytes([10, len(address)]) + address.encode(), PATIENCE_SECONDS, metadata)
        standby.send_signal(signal.SIGCONT)
        assert address.encode() in call.result()
    wait_for("the new leader", lambda: "became leader" in cluster.log("b"))
