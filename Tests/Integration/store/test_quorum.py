"""Three members of etcd with TLS, set up by the commands in the manual."""

import functools
import json
import re
import signal
from pathlib import Path

import pytest

import support
from servers import Servers
from support import wait_for

pytestmark = [pytest.mark.etcd, pytest.mark.long, pytest.mark.isolated, pytest.mark.needs("etcd", "etcdctl", "openssl")]

PAGE = (support.REPOSITORY / "Sources/Manual/operators/etcd.md").read_text()


def block(text):
    return next(each for each in re.findall(r"```bash\n(.*?)```", PAGE, re.DOTALL) if text in each)


def test_a_leader_survives_elections_and_a_lost_quorum_is_named():
    cluster, starters = Servers(), {}
    support.overlay("etc")
    cluster.output("bash", "-ec", block("openssl") + block("/etc/etcd member"))
    for n in "123":
        support.output_of("ip", "address", "add", f"10.0.0.{n}/32", "dev", "lo")
        cluster.output("bash", "-ec", block("/etc/default/etcd").replace("name=e1 ip=10.0.0.1", f"name=e{n} ip=10.0.0.{n}"))
        variables = dict(line.split("=", 1) for line in Path("/etc/default/etcd").read_text().splitlines())
        variables["ETCD_DATA_DIR"] = f"etcd{n}"
        starters[f"https://10.0.0.{n}:2379"] = functools.partial(cluster.start, f"etcd{n}", "etcd", **variables)
    members = {url: start() for url, start in starters.items()}
    cluster.environment.update(re.findall(r"(ETCDCTL_\w+)=(\S+)", block("endpoint health")))

    def wait_for_etcd():
        wait_for("etcd", lambda: cluster.run("bash", "-ec", block("endpoint health")).returncode == 0)

    wait_for_etcd()
    store = "--store=" + re.search("'(etcd://.*)'", PAGE)[1].replace("/etc/reeve", str(cluster.directory))
    leader = cluster.start_master(store)
    cluster.start_master(store, name="b")
    for _ in range(3):
        rows = json.loads(cluster.output("etcdctl", "endpoint", "status", "-w", "json"))
        url = next(row["Endpoint"] for row in rows if row["Status"]["leader"] == row["Status"]["header"]["member_id"])
        members[url].send_signal(signal.SIGSTOP)
        support.checked_output(cluster.patiently("submit", "--", "true"))
        # A suspended leader of etcd 3.4 may revoke all leases when it continues.
        members[url].kill()
        members[url].wait()
        members[url] = starters[url]()
        wait_for_etcd()
        assert leader.poll() is None, cluster.log("a")

    for member in list(members.values())[:2]:
        member.send_signal(signal.SIGSTOP)
    for master in "ab":
        message = cluster.ask(master, "submit", "--", "true").stderr
        assert "no quorum" in message and "start the cluster" not in message, message
    for member in members.values():
        member.send_signal(signal.SIGCONT)
    wait_for("a new leader", lambda: cluster.ask("b", "ps").returncode == 0)
