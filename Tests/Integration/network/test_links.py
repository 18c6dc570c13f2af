"""Nodes and users behind NAT, and behind slow or unsteady links."""

import concurrent.futures
import json

import pytest

import support
from network.deployment import NEEDS, Deployment, Load, on
from network.hosts import HOME, Host, partition, slow_link
from network.scenarios import BAD_LINK, cut_briefly, manage_everything, transfer_everything

pytestmark = [pytest.mark.network, pytest.mark.isolated, pytest.mark.needs(*NEEDS)]

FILE_BYTES = 8 << 20


@pytest.fixture(scope="module")
def cluster():
    return Deployment()


def pass_file(cluster, source, target):
    """Lets a task on `target` check a file from `source`. Returns the bytes that the server has received meanwhile."""
    write = {"id": "write", "command": f"head -c {FILE_BYTES} /dev/urandom >file; md5sum file >sum", "outputs": ["file", "sum"]}
    read = {"id": "read", "command": "md5sum -c sum", "inputs": ["file", "sum"], "after": ["write"]}
    tasks = [task | {"constraints": [f"host={node.name}"]} for task, node in [(write, source), (read, target)]]
    before = cluster.servers[0].received_bytes()
    cluster.user.reeve("submit", "--wait", "--allow-pending", "--file=-", input=json.dumps({"tasks": tasks}))
    return cluster.servers[0].received_bytes() - before


@pytest.mark.own_process
def test_commands_work_and_no_node_is_lost_on_a_bad_link(cluster):
    node, user = Host("far-node"), cluster.add_user("far-user")
    with slow_link([node, user], **BAD_LINK):
        cluster.add_nodes([node])
        with cluster.expect_no_loss(node), concurrent.futures.ThreadPoolExecutor() as pool:
            managed = pool.submit(manage_everything, node, user.reeve)
            transfer_everything(user, node, user.reeve)
            managed.result()
        # Lost packets can justify the notice, but not for each command.
        assert any(user.try_reeve("nodes").stderr == "" for _ in range(5))


@pytest.mark.own_process
def test_short_cuts_do_not_add_up_to_a_lost_node(cluster):
    [node] = cluster.add_nodes([Host("unsteady")])
    with cluster.expect_no_loss(node):
        for _ in range(14):
            cut_briefly(cluster, node)


def test_nodes_behind_nat_need_no_open_port(cluster):
    nodes = [Host("hidden-0"), Host("hidden-1")]
    for node in nodes:
        node.hide_behind_nat()
    cluster.add_nodes(nodes, racks=2)
    transfer_everything(cluster.user, nodes[0], cluster.user.reeve)
    assert pass_file(cluster, *nodes) > FILE_BYTES


def test_a_node_changes_its_address_and_still_sends_files_directly(cluster):
    # Second copies for the hidden nodes would pass the server, too.
    [node] = cluster.add_nodes([Host("roaming")], cpus=12, options=["--same-disk=hidden-0,hidden-1"])
    with Load(cluster) as load:
        node.set_address(3)
        load.expect_progress([node])
    transfer_everything(cluster.user, node, cluster.user.reeve)
    # If a process stalls, a peer uses the relay for some minutes.
    peers = (cluster.add_nodes([Host(f"peer-{index}")])[0] for index in range(3))
    assert any(pass_file(cluster, node, peer) < FILE_BYTES / 2 for peer in peers)


def test_run_fails_if_it_cannot_deliver_the_output(cluster):
    [node], user = cluster.add_nodes([Host("mute")]), cluster.add_user("reader")
    script = f"echo first; until [ -e {HOME}/go ]; do sleep 0.2; done; echo second"
    command = user.start("run", "reeve", "run", "-n", "--id=mute", *on(node, script))
    support.wait_for("the first line", lambda: "first\n" in user.log("run"))
    # The result still arrives through the rack scheduler.
    with partition([node], direction="out", match="tcp dport != 7071"):
        (node.directory / "go").touch()
        cluster.user.reeve("wait", "mute")
        assert command.wait(support.PATIENCE_SECONDS) == 125, user.log("run")
    support.wait_for("the output", lambda: user.try_reeve("logs", "mute").stdout == "first\nsecond\n")
