"""Tests of the provider `aws`. Each gets a cluster of its own, and all share the region. Pools have unique names."""

import fcntl
import json
import os
import signal
import sys
import sysconfig
from collections import Counter

import pytest
from support import BUILD, run, wait_for

# `Scripts/python-tools aws` installs moto here. The modules that use it are imported late, because it is optional.
PACKAGES = sysconfig.get_path("purelib", "venv", {"base": BUILD / "aws-tools"})
# Each test boots several machines.
pytestmark = [pytest.mark.aws, pytest.mark.isolated, pytest.mark.alone, pytest.mark.needs("curl", "zstd", f"{PACKAGES}/moto")]

SMALL = {"types": ["c6i.large"]}
CHOICE = {"types": ["c6i.4xlarge", "c5.4xlarge"]}


@pytest.fixture(scope="module")
def cloud():
    global Server, access
    if (probe := run("unshare", "--net", "ip", "link", "add", "vpc", "type", "bridge")).returncode:
        pytest.skip(f"this machine has no network bridges: {probe.stderr.strip()}")
    sys.path.append(PACKAGES)
    from cloud import Cloud, Server  # It configures moto, so it comes first.

    import access

    return Cloud()


@pytest.fixture
def cluster(cloud):
    server = Server(cloud)
    yield server
    server.close()
    assert not cloud.ec2.crashes, cloud.ec2.crashes[0]


def equal(found, expected):
    assert found == expected, f"{found!r} instead of {expected!r}"


def contains(text, part):
    assert part in text, f"{part!r} isn't in {text!r}"


def test_a_machine_comes_and_goes(cloud, cluster):
    options = {**SMALL, "subnets": cloud.subnets[0], "securityGroups": [cloud.group], "instanceProfile": "reeve-node"}
    options |= {"tags": {"team": "a&b <c>"}, "setup": 'echo "it\'s ready" >/run/setup'}
    cluster.set_pools(cluster.pool("timed", options, idle="2s", disk="1GiB"))
    times = cluster.directory / "shared/times"
    cluster.submit("first", script=f"cat /run/setup >{times}; date +%s.%N >>{times}")
    wait_for("the task", lambda: times.exists() and times.read_text().count("\n") == 2)
    setup, started = times.read_text().splitlines()
    equal(setup, "it's ready")
    (launch,), (machine,) = cloud.ec2.launches_of("timed"), cloud.machines("timed")
    equal(cluster.json("ps", "first")[0]["node"], machine.id)
    cluster.wait_until_empty("timed")
    assert machine.has_booted, "the user data hasn't returned"

    assert machine.halted - float(started) >= 2, "the machine has ended before its idle time"

    equal(launch.action, "RunInstances")
    equal((launch.tags["team"], launch.tags["Name"]), ("a&b <c>", "reeve-timed"))
    expected = {"SubnetId": cloud.subnets[0], "SecurityGroupIds": [cloud.group], "InstanceMarketOptions": None}
    equal({name: launch.settings.get(name) for name in expected}, expected)
    check_safe_settings(launch, "/dev/xvda", 8 + 1 + 20)


def check_safe_settings(launch, device, size):
    equal(launch.settings["MetadataOptions"]["HttpTokens"], "required")
    equal(launch.settings["InstanceInitiatedShutdownBehavior"], "terminate")
    volume = {"VolumeSize": size, "VolumeType": "gp3", "DeleteOnTermination": True}
    equal(launch.settings["BlockDeviceMappings"], [{"DeviceName": device, "Ebs": volume}])


def test_500_tasks_survive_two_interruptions(cloud, cluster):
    """The first 250 tasks end at once. The others save a state, wait for a lock, and note the state that they end with."""
    cloud.ec2.faults["spot"].late_templates = 1
    cloud.ec2.faults["spot"].flickers = True
    options = {**CHOICE, "subnets": cloud.subnets}
    # With the default time, two machines would be enough for such short tasks.
    cluster.set_pools(cluster.pool("spot", options, cpus=8, max=4, finishWithin="1s", attributes={"lifecycle": "spot"}))
    shared = cluster.directory / "shared"
    script = f"""
        cd "$REEVE_CHECKPOINT"
        if [ ! -e state ]; then echo $REEVE_NODE >state; echo %{{index}} >>{shared}/begun; fi
        [ %{{index}} -le 250 ] || flock --shared {shared}/gate true
        read -r first <state
        echo %{{index}} $first $REEVE_NODE >>{shared}/ended
    """

    def notes(name):
        return [line.split() for line in (shared / name).read_text().splitlines()] if (shared / name).exists() else []

    with open(shared / "gate", "w") as gate:
        fcntl.flock(gate, fcntl.LOCK_EX)
        cluster.submit("big", "--array", "1-500", "--checkpoint", "state", "--retries", "0", script=script)
        wait_for("32 tasks in the middle", lambda: sum(int(index) > 250 for (index,) in notes("begun")) == 32)
        victims = {machine.id: machine for machine in cloud.living("spot")[:2]}

        def on_victims():
            tasks = cluster.json("ps", "big")
            return {task["index"] for task in tasks if task["node"] in victims and task["state"] == "running"}

        # The master hears of a start a little later.
        wait_for("16 tasks on the two machines", lambda: len(on_victims()) == 16)
        moved = on_victims()
        for machine in victims.values():
            machine.announce_interruption()
        wait_for("the end of the interrupted attempts", lambda: not on_victims())
        for machine in victims.values():
            machine.shut_down()
            cloud.ec2.end(machine.id)
        wait_for("two new machines", lambda: len(cloud.living("spot")) == 4)
    cluster.reeve("wait", "big")

    for name in ["begun", "ended"]:
        counts = Counter(int(words[0]) for words in notes(name))
        equal({f"{name} {index}": counts[index] for index in range(1, 501) if counts[index] != 1}, {})
    equal({int(index) for index, first, last in notes("ended") if first != last}, moved)
    equal(
        {task["index"]: task["attempts"] for task in cluster.json("ps", "big") if task["attempts"] != 1},
        dict.fromkeys(moved, 2),
    )
    cluster.reeve("pools", "set", "spot", "--idle", "1s")
    cluster.wait_until_empty("spot")
    equal((cluster.json("nodes"), cluster.status("spot")["error"], len(cloud.machines("spot"))), ([], None, 6))

    launch = cloud.ec2.launches_of("spot")[0]
    equal(launch.request["TargetCapacitySpecification"], {"TotalTargetCapacity": 4, "DefaultTargetCapacityType": "spot"})
    choices = [(each["InstanceType"], each["SubnetId"]) for each in launch.request["LaunchTemplateConfigs"][0]["Overrides"]]
    equal(choices, [(type, subnet) for type in CHOICE["types"] for subnet in cloud.subnets])
    check_safe_settings(launch, "/dev/xvda", 8 + 20)
    equal(templates_of(cloud, "spot"), [])


def templates_of(cloud, pool):
    return [id for id in cloud.ec2.backend.launch_templates if cloud.ec2.backend.tags[id].get("reeve:pool") == pool]


def test_each_failure_has_its_reason_and_the_next_pool_gets_the_order(cloud, cluster):
    reasons = {
        "wrong": ({**SMALL, "profile": "wrong"}, "denied", "the credentials were rejected"),
        "expired": ({**SMALL, "profile": "expired"}, "denied", "the session token has expired"),
        "no-run": ({**SMALL, "profile": "no-run"}, "denied", "aws doesn't allow ec2:RunInstances"),
        "no-pass": ({**SMALL, "instanceProfile": "reeve-master"}, "denied", "aws doesn't allow iam:PassRole"),
        "no-type": ({"types": ["c4.large"], "region": "eu-north-1"}, "invalid", "aws doesn't offer c4.large in eu-north-1"),
        "no-image": ({**SMALL, "image": "ami-00000000"}, "invalid", "aws has no image ami-00000000"),
        "no-template": ({"template": "missing"}, "invalid", "The launch template missing does not exist"),
        "tiny": ({"types": ["t3.nano"]}, "invalid", "t3.nano has 512MiB of memory"),
        "mixed": ({"types": ["c6i.large", "c6g.large"]}, "invalid", "c6g.large can't run the pool's image"),
        "throttled": (SMALL, "busy", "aws limits the rate"),
        "dies": (SMALL, "not-joined", "ended before its node joined (Client.VolumeLimitExceeded)"),
        "quota": (SMALL, "quota", "no more vCPUs for c6i.large in eu-west-1"),
        "spot-quota": ({**CHOICE, "spot": True}, "quota", "no more vCPUs for c6i.4xlarge or c5.4xlarge (spot)"),
        "full": ({"types": ["c6i.4xlarge"]}, "capacity", "aws has no capacity for c6i.4xlarge in eu-west-1"),
        "full-fleet": (CHOICE, "capacity", "aws has no capacity for c6i.4xlarge or c5.4xlarge"),
    }
    faults = cloud.ec2.faults
    faults["quota"].error, faults["spot-quota"].error = "VcpuLimitExceeded", "MaxSpotInstanceCountExceeded"
    faults["full"].capacity = faults["full-fleet"].capacity = 0
    faults["dies"].dies_of = "Client.VolumeLimitExceeded"
    faults["throttled"].throttled, faults["spare"].throttled = 1000, 2
    cluster.reeve("pools", "limit", "--machines", "50")
    broken = [cluster.pool(name, options, attributes={"state": "broken"}) for name, (options, *_) in reasons.items()]
    spare = cluster.pool("spare", {**SMALL, "image": cloud.own_image, "volume": "40GB", "spot": True})
    # The last two pools have no capacity.
    cluster.set_pools(*broken[-2:], spare)
    cluster.submit("falls-over")
    cluster.reeve("wait", "falls-over")

    cluster.set_pools(*broken[:-2])
    cluster.submit("waits", "--constraint", "state=broken")

    # While a pool is retried, the explanation names its order instead.
    def explain_all():
        text = " ".join(cluster.reeve("explain", "waits").split())
        explained.update(name for name, (*_, reason) in reasons.items() if reason in text)
        return len(explained) == len(reasons)

    explained = set()
    wait_for("all reasons in `reeve explain`", explain_all)
    pools, table = {pool["name"]: pool for pool in cluster.json("pools")}, cluster.reeve("pools")
    for name, (_, error, reason) in reasons.items():
        equal((name, pools[name]["error"]), (name, error))
        for text in [pools[name]["reason"], table]:
            contains(" ".join(text.split()), reason)
        wait_for(f"the deletion of the templates of {name}", lambda: not templates_of(cloud, name))
    assert access.ACCOUNT not in table

    (launch,), (machine,) = cloud.ec2.launches_of("spare"), cloud.machines("spare")
    assert machine.has_booted, "the user data hasn't returned"
    equal(launch.settings["InstanceMarketOptions"]["SpotOptions"]["SpotInstanceType"], "one-time")
    check_safe_settings(launch, "/dev/sda1", 38)
    spare["options"]["region"] = "eu-north-1"
    moved = cluster.try_reeve("pools", "set", "-f", "-", input=json.dumps({"pools": [spare]}))
    contains(moved.stderr, "still has machines")


def test_templates_and_partial_starts(cloud, cluster):
    data = {"ImageId": cloud.own_image, "InstanceType": "c6i.large"}
    template = cloud.ec2.backend.create_launch_template("mine", "", data, {})
    cloud.ec2.faults["by-name"].capacity = cloud.ec2.faults["by-id"].capacity = 1
    by_name = cluster.pool("by-name", {"template": "mine"})
    by_id = cluster.pool("by-id", {"template": template.id, "templateVersion": 1, "subnets": cloud.subnets})
    cluster.set_pools(by_name, by_id)
    cluster.submit("three", "--array", "1-3", "--cpus", "2", script="sleep 1000")
    wait_for("two nodes", lambda: [pool["running"] for pool in cluster.json("pools")] == [1, 1])
    contains(cluster.status("by-name")["reason"], "started 1 of 3 machines")
    contains(cluster.status("by-id")["reason"], "started 1 of 2 machines")
    for pool, action in [("by-name", "RunInstances"), ("by-id", "CreateFleet")]:
        (launch,) = cloud.ec2.launches_of(pool)
        equal((launch.action, launch.settings["MetadataOptions"]["HttpTokens"]), (action, "required"))
    assert template.id in cloud.ec2.backend.launch_templates


def test_wrong_options_are_rejected(cloud, cluster):
    for options, settings, *parts in [
        ({**SMALL, "subnet": "subnet-00000000"}, {}, 'unknown option "subnet"', 'did you mean "subnets"?'),
        ({}, {}, "the pool has no instance type"),
        ({"types": ["c6i 4xlarge"]}, {}, 'invalid value "c6i 4xlarge" for the option types'),
        ({"types": ["c5.large", "c5.large"]}, {}, "is given twice"),
        ({**SMALL, "securityGroups": "default"}, {}, "sg-0123456789abcdef0"),
        ({**SMALL, "region": "eu-west-1a"}, {}, "eu-west-1"),
        ({**SMALL, "spot": "yes"}, {}, "true or false"),
        ({**SMALL, "volume": 100}, {}, "has no unit"),
        ({**SMALL, "volume": "50GiB"}, {"disk": "50GiB"}, "more than the pool's disk"),
        ({**SMALL, "tags": {"reeve:pool": "other"}}, {}, "is reserved"),
        ({"template": "mine", "image": cloud.own_image}, {}, "image can't be combined with a template"),
        (SMALL, {"package": "s3://bucket/reeve.tar.gz"}, "use an http or https URL"),
        (SMALL, {"package": "", "packageSHA256": ""}, "the default image doesn't contain Reeve"),
    ]:
        ended = cluster.try_reeve(
            "pools", "set", "-f", "-", input=json.dumps({"pools": [cluster.pool("bad", options, **settings)]})
        )
        assert ended.returncode != 0, options
        for part in parts:
            contains(ended.stderr, part)
    equal(cluster.json("pools"), [])


@pytest.mark.long
def test_a_new_leader_starts_nothing_twice(cloud, cluster):
    """The master dies after EC2 has started the instances, and before it has deleted its template."""
    faults = cloud.ec2.faults["repeated"]

    def kill_master():
        faults.before_answer = None
        (master,) = cluster.masters()
        os.kill(master, signal.SIGKILL)

    faults.before_answer = kill_master
    cluster.set_pools(cluster.pool("repeated", CHOICE))
    cluster.submit("two", "--array", "1-2", "--cpus", "2")
    wait_for("the launch", lambda: not faults.before_answer)
    cluster.reeve("wait", "two")
    wait_for("the deletion of both templates", lambda: not templates_of(cloud, "repeated"))
    equal((len(cloud.machines("repeated")), cluster.status("repeated")["error"]), (2, None))


@pytest.mark.long
def test_a_key_of_a_lost_journal_is_used_again(cloud, cluster):
    """EC2 knows the client token of the first order, but has no machines for it."""
    cloud.ec2.faults["forgetful"].known_key = "1-1"
    cluster.set_pools(cluster.pool("forgetful", SMALL))
    cluster.submit("one")
    cluster.reeve("wait", "one")
    equal([launch.tags["reeve:key"] for launch in cloud.ec2.launches_of("forgetful")], ["1-1"])


@pytest.mark.long
def test_systemd_restarts_an_agent_and_its_task_continues(cloud, cluster):
    if not cloud.instances.systemd_group:
        pytest.skip("needs systemd and control groups of version 2")
    cluster.set_pools(cluster.pool("restarted", SMALL))
    shared = cluster.directory / "shared"
    with open(shared / "gate", "w") as gate:
        fcntl.flock(gate, fcntl.LOCK_EX)
        cluster.submit("lasts", script=f"touch {shared}/begun; flock --shared {shared}/gate true")
        wait_for("the task", (shared / "begun").exists)
        (machine,) = cloud.machines("restarted")
        machine.kill_agent()
        wait_for("the second agent", lambda: len(machine.agent_starts) == 2)
    cluster.reeve("wait", "lasts")
    equal(cluster.json("ps", "lasts")[0]["attempts"], 1)
    contains(machine.console, "reeve-pool-agent")
    equal(machine.run("stat", "--format=%a", "/run/reeve-pool-agent.sh"), "600\n")


def test_the_policy_of_the_manual_allows_only_actions_that_were_used(cloud, request):
    """It reads the actions of all other tests, so it comes last."""
    usual = {item.name for item in request.node.parent.collect() if not item.get_closest_marker("long")}
    if not usual <= {item.name for item in request.session.items}:
        pytest.skip("needs the other tests of its module")
    equal(access.used_actions, {action for each in access.POLICY["Statement"] for action in access.listed(each["Action"])})
