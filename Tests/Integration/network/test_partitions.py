"""Three masters, three members of etcd and six nodes in three racks lose no task in any partition."""

import signal

import pytest

import support
from network.deployment import NEEDS, Deployment, Load
from network.hosts import Host, partition

pytestmark = [pytest.mark.network, pytest.mark.isolated, pytest.mark.needs(*NEEDS)]


@pytest.fixture(scope="module")
def cluster():
    cluster = Deployment("--node-timeout=10s", "--node-losses=20", servers=3, etcd_members=3)
    cluster.add_nodes([Host(f"node-{index}") for index in range(6)], racks=3)
    return cluster


@pytest.mark.parametrize("direction", ["both", "in", "out"])
def test_a_standby_replaces_an_isolated_leader(cluster, direction):
    with Load(cluster) as load, partition([cluster.leader()], direction=direction):
        load.expect_progress()


def test_a_leader_that_loses_only_etcd_is_replaced(cluster):
    with Load(cluster) as load:
        # The nodes now prefer a master that soon accepts connections without reaching the leader.
        load.expect_progress()
        former = cluster.leader()
        with partition([former], cluster.etcd, "in"):
            earlier = len(former.log("server"))
            support.wait_for("the restart as a standby", lambda: "standby failed" in former.log("server")[earlier:])
            load.expect_progress()


def test_a_waiting_command_leaves_a_suspended_leader(cluster):
    user = cluster.user
    command = user.start("run", "reeve", "run", "-n", "--id=endless", "--sandbox", "--", "sh", "-c", "echo begun; sleep 1h")
    support.wait_for("the output", lambda: "begun" in user.log("run"))
    [leader] = [each for each in support.processes(f"{cluster.leader().ip}:7070") if each.words[1:2] == ["master"]]
    # Its kernel still acknowledges all packets.
    support.send_signal(leader.pid, signal.SIGSTOP)
    try:
        support.wait_for("the next leader", lambda: user.try_reeve("cancel", "endless").returncode == 0)
        command.wait(support.PATIENCE_SECONDS)
    finally:
        support.send_signal(leader.pid, signal.SIGCONT)


def test_tasks_outlast_a_lost_quorum(cluster):
    def names_etcd():
        return "etcd" in cluster.user.try_reeve("nodes", "--connect-timeout=10s").stderr

    with Load(cluster) as load:
        with partition(cluster.etcd, cluster.etcd):
            support.wait_for("an error that names etcd", names_etcd)
        load.expect_progress()


@pytest.mark.parametrize("direction", ["in", "out"])
def test_only_tasks_that_allow_it_are_repeated_when_a_rack_is_lost(cluster, direction):
    with Load(cluster) as load:
        rack = next(node.rack for node in cluster.nodes if (load.long_job, "wait", "1") in load.count("start", [node]))
        lost = [node for node in cluster.nodes if node.rack == rack]
        others = [node for node in cluster.nodes if node.rack != rack]
        movable = {task for task in load.tasks(load.long_job) if task[1] == "requeue"}
        with partition(lost, direction=direction):
            cluster.wait_for_nodes(lost, "lost")
            support.wait_for("the requeued tasks", lambda: movable <= set(load.count("start", others)))
            load.expect_progress(others)


def test_a_rack_moves_to_a_rack_scheduler_that_its_nodes_reach(cluster):
    nodes = [node for node in cluster.nodes if node.rack == "rack-0"]
    with Load(cluster) as load:
        former = support.wait_for("the rack scheduler", lambda: cluster.scheduler("rack-0"))
        # Only one of the two other rack schedulers is a good choice.
        blocked = [former, next(server for server in cluster.servers if server is not former)]
        with partition(nodes, blocked, "out", "tcp dport 7071"):
            load.expect_progress(nodes)


@pytest.mark.own_process
def test_all_masters_are_replaced_under_load(cluster):
    # This rack scheduler is only told the address of the first master.
    first, scheduler = cluster.servers[0], Host("scheduler")
    support.output_of("cp", "-p", first.directory / "data/token", scheduler.directory)
    options = [f"--master={first.ip}:7070", f"--address={scheduler.ip}:7071", "--token-file=token", "--name=rack-0"]
    scheduler.serve("rack", *options)
    with Load(cluster) as load:
        for old in list(cluster.servers):
            new = cluster.add_server()
            support.wait_for("the new master", lambda: f"{new.ip}:7070" in cluster.user.reeve("masters"))
            load.expect_progress()
            old.power_off()
            cluster.servers.remove(old)
            load.expect_progress()
        # Restarted processes depend on the addresses that they have stored.
        node = cluster.nodes[0]
        node.stop()
        scheduler.stop()
        support.wait_for("the rack to leave", lambda: cluster.scheduler("rack-0"))
        node.serve("agent", *node.options)
        scheduler.serve("rack", *options)
        support.wait_for("the rack to return", lambda: f"{scheduler.ip}:" in cluster.user.reeve("racks", "--json"))
        load.expect_progress()
