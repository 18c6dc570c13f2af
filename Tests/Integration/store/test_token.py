"""The replacement of the cluster's token."""

import re
import shutil
import signal

import httpx
import pytest

from servers import Servers, start_etcd
from support import PATIENCE_SECONDS, free_address, wait_for
from thief import Thief

pytestmark = [pytest.mark.etcd, pytest.mark.needs("etcd", "etcdctl", "openssl", "strace")]


class Leaked(Servers):
    def __init__(self, kind, lease="30s"):
        super().__init__()
        self.store = [start_etcd(self).replace("30s", lease)] if kind == "etcd" else []
        self.token = self.directory / "a/token"
        self.ports = {name: free_address() for name in ["rack", "n1", "guest"]}
        self.daemons = []
        self.environment["REEVE_CONNECT_TIMEOUT"] = "2m"
        self.lead()
        self.reeve("secret", "set", "KEY", input="value")

    def lead(self, name="a"):
        self.daemons.append(self.start_master("--node-timeout", "1h", *self.store, name=name))

    def start_role(self, name, *words):
        self.daemons.append(self.start(name, "reeve", *words, "--address", self.ports[name]))

    def agent(self, name):
        return ["agent", "--name", name, "--data", self.directory / name, "--cpus", "2", "--allow-root"]

    def invite(self):
        return re.search(r"--join (\S+)", self.reeve("nodes", "invite", "--count", "9"))[1]

    def start_guest(self):
        self.start_role("rack", "rack")
        self.start_role("guest", *self.agent("guest"), "--join", self.invite())
        self.await_node("guest")

    def await_node(self, name):
        wait_for(name, lambda: re.search(f"{name} .* up ", self.reeve("nodes")))

    def stop_all(self):
        while self.daemons:
            daemon = self.daemons.pop()
            daemon.terminate()
            daemon.wait(PATIENCE_SECONDS)

    def replace(self, *options):
        return self.json("token", "replace", "--yes", *self.store, *options)

    def page(self):
        return self.reeve("ui", "--print").split("/login")[0]

    def secret(self):
        return self.reeve("run", "--secret", "KEY", "--", "printenv", "KEY").strip()

    def close(self):
        self.stop_all()
        super().close()


def test_a_new_token_keeps_the_secrets_and_the_old_one_never_returns():
    cluster = Leaked("files")
    cluster.stop_all()
    old = cluster.token.read_text()
    cluster.reeve("store", "save", "backup")
    assert [cluster.replace()["secrets"] for _ in range(2)] == [1, 1]
    cluster.token.write_text(old)
    assert "replaced by a newer one" in cluster.rejection("master")
    cluster.reeve("store", "restore", "backup", "--yes")
    assert "reeve token replace" in cluster.rejection("master")
    cluster.reeve("store", "reset", "--yes")
    cluster.lead()
    assert cluster.token.read_text() != old
    cluster.close()


@pytest.mark.long
@pytest.mark.parametrize("kind", ["files", "etcd"])
def test_no_old_credential_works_and_all_work_stays(kind):
    cluster = Leaked(kind)
    if cluster.store:
        cluster.lead("b")
    cluster.start_guest()
    of_task = cluster.reeve("run", "--id", "old", "--", "reeve", "token", "print").strip()
    script = "echo start >>starts; until [ -e go ]; do sleep 0.3; done; ! reeve token print 2>&1"
    cluster.reeve("submit", "--id", "long", "--", "sh", "-c", script)
    wait_for("the start", (cluster.directory / "starts").exists)
    cluster.start_role("n1", *cluster.agent("n1"))
    cluster.reeve("store", "save", "backup", *cluster.store)

    identity = cluster.directory / "guest/agent/guest/identity"
    old_identity, invitation = identity.read_text(), cluster.invite()
    thief = Thief(cluster, cluster.token.read_text().strip(), old_identity)
    thief.tokens.update(task=of_task, listed=re.search("token=(.*)", cluster.reeve("token", "create", "--user", "ada"))[1])
    login = httpx.post(cluster.page() + "/login", json={"token": thief.token}, timeout=PATIENCE_SECONDS)
    link = cluster.reeve("ui", "--print").strip().split("/login")[1]
    servers = dict.fromkeys(cluster.addresses.values(), "reeve")
    servers.update({address: "rack.reeve" if name == "rack" else "node.reeve" for name, address in cluster.ports.items()})

    def attempts():
        page = cluster.page()
        # The name of the cookie changes with the token, but it isn't secret.
        [name] = httpx.post(page + "/login", json={"token": cluster.token.read_text().strip()}, timeout=PATIENCE_SECONDS).cookies
        headers = {"Cookie": f"{name}={next(iter(login.cookies.values()))}", "Reeve-Page-Key": login.headers["Reeve-Page-Key"]}
        session = httpx.get(page + "/v1/jobs", headers=headers, timeout=PATIENCE_SECONDS)
        return thief.attempts(servers, page) | {"web session": session.status_code != 401}

    assert [name for name, works in attempts().items() if not works] == []
    assert "in use by a master" in cluster.rejection("token", "replace", "--yes", *cluster.store)
    cluster.stop_all()
    assert "--yes" in cluster.rejection("token", "replace", *cluster.store)
    assert cluster.replace() == {"file": str(cluster.token), "nodes": 1, "secrets": 1, "unreadable": 0}

    if cluster.store:
        for words in [["master", "--address", cluster.addresses["b"]], ["token", "replace", "--yes"]]:
            assert "token differs" in cluster.rejection(*words, "--data", "b", *cluster.store)
        shutil.copy(cluster.token, cluster.directory / "b")
        cluster.lead("b")
    cluster.lead()
    assert cluster.reeve("token", "list", "-o", "name") == ""
    parts = invitation.split("/")
    parts[1] = cluster.invite().split("/")[1]
    for name in ["guest", "stranger"]:
        assert "invitation was changed" in cluster.rejection(*cluster.agent(name), "--join", "/".join(parts))
    cluster.start_guest()
    cluster.start_role("n1", *cluster.agent("n1"))
    assert re.search("\nkey=(.*)", old_identity)[1] not in identity.read_text()
    assert [name for name, works in attempts().items() if works] == []
    assert not httpx.get(f"{cluster.page()}/login{link}", timeout=PATIENCE_SECONDS).cookies

    (cluster.directory / "go").touch()
    cluster.reeve("wait", "long")
    assert "gets no login" in cluster.reeve("logs", "long")
    assert (cluster.directory / "starts").read_text() == "start\n"
    assert cluster.reeve("logs", "old").strip() == of_task
    assert cluster.secret() == "value"
    cluster.reeve("run", "--", "reeve", "ps")
    cluster.stop_all()

    # Neither an old invitation, nor the old file, nor an old backup brings the token back.
    assert "token was replaced" in cluster.rejection(*cluster.agent("guest"), "--join", invitation)
    cluster.token.write_text(thief.token)
    assert "file `token`" in cluster.rejection("master", "--address", cluster.addresses["a"], *cluster.store)
    cluster.reeve("store", "restore", "backup", "--yes", *cluster.store)
    assert "reeve token replace" in cluster.rejection("server", *cluster.store)
    assert cluster.replace()["secrets"] == 1
    cluster.close()


@pytest.mark.long
@pytest.mark.parametrize("fault", ["signal=KILL", "error=EIO"])
@pytest.mark.parametrize("kind", ["files", "etcd"])
def test_a_replacement_that_is_interrupted_at_any_step_can_be_repeated(kind, fault):
    cluster = Leaked(kind, lease="5s")
    cluster.stop_all()
    data = cluster.token.parent
    calls = ["openat", "write", "fsync", "/^rename"]
    steps = [(call, "token.next.new") for call in calls] + [("fsync", ".")]
    steps += [] if cluster.store else [("/^pwrite", "master/journal/*"), ("fdatasync", "master/journal/*")]
    steps += [(call, "ca.pem.new") for call in calls] + [("/^rename", "token.next")]
    for call, name in steps:
        old = cluster.token.read_text()
        # The repetition is interrupted, too.
        for _ in range(2):
            paths = [f"--trace-path={path}" for path in (data.glob(name) if "*" in name else [data / name])]
            ended = cluster.run("strace", "-f", *paths, f"--inject={call}:{fault}", "reeve", "token", "replace", "--yes", *cluster.store)
            assert ended.returncode == -signal.SIGKILL or ended.returncode and "INJECTED" in ended.stderr, (call, name, ended)
        assert cluster.token.read_text() == old
        if (data / "token.next").exists():
            assert "reeve token replace" in cluster.rejection("master", *cluster.store)
        assert cluster.replace()["secrets"] == 1, (call, name)
        assert cluster.token.read_text() != old
    assert [path.name for path in data.glob("token*")] == ["token"]
    cluster.reeve("store", "check", *cluster.store)
    cluster.lead()
    cluster.start_guest()
    assert cluster.secret() == "value"
    cluster.close()


@pytest.mark.long
def test_pools_keep_their_tag_and_trusted_jobs_their_logins():
    cluster = Leaked("files")
    script, tags = cluster.directory / "provider", cluster.directory / "tags"
    script.write_text(f"#!/bin/sh\necho $REEVE_POOL_TAG >>{tags}\necho '{{\"machines\": []}}'\n")
    script.chmod(0o700)
    cluster.reeve("submit", "--id", "held", "--hold", "--", "reeve", "ps")
    cluster.reeve("pools", "set", "mine", "--provider", script, "--cpus", "1", "--memory", "1GiB")
    seen = set()
    for _ in range(3):
        seen.update(wait_for("a call", lambda: tags.exists() and tags.read_text().split()))
        cluster.stop_all()
        tags.unlink()
        cluster.replace("--trust-jobs")
        cluster.lead()
    assert len(seen) == 1
    cluster.start_guest()
    cluster.reeve("release", "held")
    cluster.reeve("wait", "held")
    cluster.close()


@pytest.mark.long
def test_a_lost_token_costs_only_the_secrets_and_a_node_joins_no_other_cluster():
    cluster, other = Leaked("etcd"), Leaked("files")
    cluster.start_guest()
    cluster.stop_all()
    assert "another cluster" in cluster.rejection(*cluster.agent("guest"), "--join", other.invite())
    cluster.token.unlink()
    assert "secrets are lost" in cluster.rejection("token", "replace", *cluster.store)
    assert cluster.replace()["unreadable"] == 1
    cluster.lead()
    cluster.start_guest()
    cluster.close()
    other.close()
