"""A framework that knows only the .proto files. It meets drains, a long queue and a new leader."""
import os
import signal
import time

import grpc
import pytest
from reflected import Client, Session
from support import wait_for

pytestmark = pytest.mark.api
UP_OPTIONS = ["--masters", "2", "--nodes", "2", "--racks", "2", "--resource", "port=[20000-20009]", "--snapshot-every", "1KiB"]


@pytest.fixture
def subscribe(api_cluster):
    """Opens sessions of one framework at the leader, and removes that framework afterwards."""
    sessions = []

    def try_session(fields):
        sessions.append(Session(Client(), framework_id="judge", failover_timeout="3000s", **fields))
        try:
            sessions[-1].job_id = sessions[-1].next("subscribed")["job_id"]
            return sessions[-1]
        except grpc.RpcError as error:
            assert error.code() == grpc.StatusCode.UNAVAILABLE

    yield lambda **fields: wait_for("a session", lambda: try_session(fields))
    api_cluster.reeve("frameworks", "remove", "judge")
    for session in sessions:
        session.close()


def offers(session, count=1, cpus=1, **fields) -> list[dict]:
    assert "error" not in session.ask(set_demand={"demands": [{"resources": {"cpus": cpus}, "count": count, **fields}]})
    found = []
    while len(found) < count:
        found += session.next("offers")["offers"]
    return found


def launch(session, offer, name, script) -> dict:
    accept = {"offer_ids": [offer["offer_id"]], "tasks": [{"task_id": name, "shell_command": script}], "request_id": name}
    assert "error" not in session.ask(accept=accept)
    return accept


def test_a_new_leader_knows_ports_results_and_accepted_nodes(api_cluster, subscribe):
    reeve, session = api_cluster.reeve, subscribe()
    launch(session, *offers(session), "bad", "echo broken >&2; exit 3")
    failed = session.update("bad", "FAILED")
    assert "exit code 3" in failed["message"] and "broken" in failed["message"]
    session.ask(acknowledge={"update_ids": [failed["update_id"]]})
    (offer,) = offers(session, pinned=True, custom_resources={"port": 2})
    accept = launch(session, offer, "server", "echo $REEVE_PORT; exec sleep 3000")
    ports = wait_for("the output", lambda: api_cluster.try_reeve("logs", f"{session.job_id}/server").stdout.strip())
    assert session.update("server", "RUNNING")["resource_ids"] == {"port": ports}
    (unused,) = offers(session)

    os.kill(Client().ListMasters()["masters"][0]["pid"], signal.SIGKILL)
    session = subscribe(job_id=session.job_id)
    assert session.update("server", "RUNNING")["resource_ids"] == {"port": ports}
    assert f"port {ports}" in reeve("show", f"{session.job_id}/server")
    assert session.ask(accept=accept) == {"count": "1"}
    unsent = {"offer_ids": [unused["offer_id"]], "tasks": [{"task_id": "new", "command": ["true"]}], "request_id": "new"}
    assert session.ask(accept=unsent)["error"]["code"] == "conflict"
    session.ask(reconcile={"task_ids": ["bad"]})
    assert session.update("bad", "FAILED") | {"update_id": failed["update_id"]} == failed

    reeve("nodes", "drain", offer["node"])
    (announced,) = session.next("inverse_offers")["offers"]
    reeve("nodes", "resume", offer["node"])
    assert session.next("inverse_offers")["offers"] == [announced | {"rescinded": True}]
    reeve("nodes", "drain", offer["node"], "--at", "now+1h", "--for", "1h")
    (announced,) = session.next("inverse_offers")["offers"]
    assert announced["reason"].endswith("MAINTENANCE") and 3000 < float(announced.pop("time_left")[:-1]) <= 3600
    reeve("nodes", "resume", "--all", "--cancel-windows")
    assert session.next("inverse_offers")["offers"] == [announced | {"rescinded": True}]
    reeve("nodes", "drain", offer["node"], "--deadline", "1ms")
    pending = session.update("server", "PENDING")
    assert pending["reason"] == "FAILURE_REASON_PREEMPTED" and offer["node"] in pending["message"]
    reeve("run", "--cpus", "2", "--", "true")  # The other node is still empty.
    reeve("nodes", "resume", offer["node"])
    assert session.update("server", "RUNNING")["node"] == offer["node"]


def test_a_decline_ignores_a_rescinded_offer_and_refuses_its_own_node(api_cluster, subscribe):
    session = subscribe()
    drained, refused = offers(session, count=2, cpus=2, pinned=True)
    api_cluster.reeve("nodes", "drain", drained["node"])
    assert session.next("rescinded") == {"offer_ids": [drained["offer_id"]], "reason": "RESCIND_REASON_NODE_DRAINED"}
    assert session.ask(decline={"offer_ids": [drained["offer_id"], refused["offer_id"]], "duration": "3000s"}) == {"count": "1"}
    api_cluster.reeve("nodes", "resume", drained["node"])
    for _ in range(2):
        (offer,) = session.next("offers")["offers"]
        assert offer["node"] == drained["node"]
        session.ask(decline={"offer_ids": [offer["offer_id"]], "duration": "0.3s"})


@pytest.mark.long
def test_a_framework_keeps_its_offer_for_the_declared_time(api_cluster, subscribe):
    session = subscribe(answer_time="5s")
    (offer,) = offers(session)
    api_cluster.reeve("submit", "--id", "queue", "--array", "1-1000", "--", "sleep", "3000")
    time.sleep(1.2)
    launch(session, offer, "considered", "true")
    api_cluster.reeve("cancel", "queue")
