"""Sources of credentials, their order, and servers that aren't the master."""

import asyncio
from pathlib import Path

import grpc
import pytest
from certificates import authority, server_credentials
from fake_login import login_socket, login_text, write_private
from fake_master import TOKEN, FakeMaster, MasterStream, connection_error, fake_master

from reeve_scheduler import Cluster, Framework, ReeveError, SessionEnded
from reeve_scheduler.configuration import configured_variables


def test_each_source_of_credentials_takes_precedence_over_the_later_ones(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("reeve_scheduler.cluster.SERVICE_SOCKET", tmp_path / "service.sock")
    data = tmp_path / ".local/state/reeve"
    environment = {"HOME": str(tmp_path)}
    write_private(data / "token", "0123456789abcdef.file")
    write_private(data / "ca.pem", authority().certificate)

    def expect(ending: str, address: str = "login:1") -> None:
        cluster = Cluster.find(environment)
        assert cluster.token.endswith(ending)
        assert (cluster.addresses, cluster.authority) == ([address], authority().certificate)
        assert Cluster.find({**environment, "REEVE_ADDRESS": "named:2"}).addresses == ["named:2"]

    with (
        login_socket(tmp_path / "service.sock"),
        login_socket(data / "login.sock"),
        login_socket(tmp_path / "task.sock") as task,
    ):
        # Without `address`, the token in the data directory is stale.
        expect("service.sock-1")
        write_private(data / "address", "data:1")
        expect("file", "data:1")
        (data / "token").unlink()
        expect("login.sock-1")
        write_private(tmp_path / ".config/reeve/login", login_text("installed"))
        expect("installed")
        write_private(tmp_path / "config/reeve/login", login_text("configured"))
        environment["XDG_CONFIG_HOME"] = str(tmp_path / "config")
        expect("configured")
        (data / "address").unlink()
        environment["REEVE_DATA"] = str(data)
        expect("login.sock-3")
        environment["REEVE_LOGIN_SOCKET"] = task
        expect("task.sock-1")
        write_private(tmp_path / "config/reeve/clusters/prod", login_text("prod"))
        environment["REEVE_CLUSTER"] = "prod"
        expect("prod")
        environment["REEVE_TOKEN_FILE"] = write_private(tmp_path / "login", login_text("named"))
        expect("named")


def test_the_name_of_a_cluster_takes_precedence_over_all_variables(tmp_path: Path) -> None:
    write_private(tmp_path / ".config/reeve/clusters/prod", login_text("prod"))
    write_private(tmp_path / ".config/reeve/login", login_text("installed"))
    data = tmp_path / ".local/state/reeve"
    write_private(data / "token", "0123456789abcdef.file")
    write_private(data / "ca.pem", authority().certificate)
    write_private(data / "address", "data:1")
    environment = {"HOME": str(tmp_path), "REEVE_ADDRESS": "a:1", "REEVE_TOKEN_FILE": "/nowhere", "REEVE_CLUSTER": "x"}
    prod = Cluster.find(environment, name="prod")
    assert prod.addresses == ["login:1"] and prod.token.endswith("prod")
    assert Cluster.find(environment, name="local").addresses == ["data:1"]
    for name in ("test", "../login", ""):
        with pytest.raises(ReeveError, match=f'cluster "{name}" not found'):
            Cluster.find(environment, name=name)


def test_the_configuration_file_names_clusters(tmp_path: Path) -> None:
    write_private(tmp_path / "data/token", "0123456789abcdef.file")
    write_private(tmp_path / "data/ca.pem", authority().certificate)
    write_private(tmp_path / "data/address", "data:1")
    text = """# My clusters
clusters:
  lab:
    address: "lab:1"  # through the tunnel
    tokenFile: ~/data/token

  test:
    data: ~/data
  typo:
    adress: a:1
  empty:
"""
    write_private(tmp_path / ".config/reeve/config.yaml", text)
    environment = {"HOME": str(tmp_path)}
    assert Cluster.find(environment, name="lab").addresses == ["lab:1"]
    assert Cluster.find({**environment, "REEVE_CLUSTER": "test", "REEVE_DATA": "/nowhere"}).addresses == ["data:1"]
    assert Cluster.find({**environment, "REEVE_CLUSTER": "lab", "REEVE_ADDRESS": "b:1"}).addresses == ["b:1"]
    (tmp_path / ".config/reeve/login").symlink_to("clusters/lab")
    assert Cluster.find(environment).addresses == ["lab:1"]
    for name, problem in (
        ("typo", 'line 10: unknown key "adress"'),
        ("empty", "either tokenFile or data"),
        ("data", "not found"),
    ):
        with pytest.raises(ReeveError, match=problem):
            Cluster.find(environment, name=name)


@pytest.mark.parametrize(
    "text",
    [
        '{"clusters": {"no": {"address": "10:30", "data": "\\u002fa #b"}}}',
        "clusters: {no: &self {<<: [{data: '/a #b'}, {data: /c, address: b}, *self], address: 10:30}}",
        "clusters:\t{no:\t{address: 10:30, data: '/a #b'}}",
        "%YAML 1.1\n---\nclusters:\n  first: &shared {address: 10:30, data: '/a #b'}\n  no: *shared\n...\n",
        "\ufeffclusters:\r\n  'no':\r\n    address:\r\n      !!str 10:30\r\n    data: >-\r\n      /a\r\n      #b\r\n",
    ],
)
def test_the_configuration_file_can_have_any_style(tmp_path: Path, text: str) -> None:
    (path := tmp_path / "config.yaml").write_bytes(text.encode())
    assert configured_variables("no", path, "") == {"REEVE_ADDRESS": "10:30", "REEVE_DATA": "/a #b"}


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        (b"clusters:\n  a: {data: /a]", "line 2: invalid YAML"),
        (b"clusters: {a: {data: /a}}\n---\nclusters:", "line 2: invalid YAML"),
        (b"\xff", "invalid YAML"),
        pytest.param(b"a:\t" + b"[" * 100, "more than 64 levels", id="nested"),
        (b"default: a", 'unknown key "default"'),
        (b"clusters: [a]", "expected KEY: VALUE"),
        (b"clusters: {[a]: b}", "expected KEY: VALUE"),
        (b"clusters: {a: {data: /a}, a: {data: /b}}", 'repeated key "a"'),
        (b"clusters: {a: {data: /a, address: null}}", "address needs a text"),
        (b"clusters: {a: &a {data: *a}}", "data needs a text"),
        (b"clusters: {a: {data: here}}", 'invalid path "here"'),
    ],
)
def test_mistakes_in_the_configuration_file_are_named(tmp_path: Path, text: bytes, problem: str) -> None:
    (path := tmp_path / "config.yaml").write_bytes(text)
    with pytest.raises(ReeveError, match=problem):
        configured_variables("a", path, "")


@pytest.mark.parametrize("settings", ["data: /nowhere", "data: /nowhere, address: 'h:1'", "tokenFile: /nowhere/token"])
def test_a_wrong_path_gets_a_hint_about_the_configuration_file(tmp_path: Path, settings: str) -> None:
    write_private(tmp_path / ".config/reeve/config.yaml", f"clusters:\n  a: {{{settings}}}")
    with pytest.raises(ReeveError, match="/nowhere/") as caught:
        Cluster.find({"HOME": str(tmp_path)}, name="a")
    assert "config.yaml" in caught.value.hint
    assert "REEVE_" not in str(caught.value)


def test_the_certificate_is_next_to_the_token_after_resolving_links(tmp_path: Path) -> None:
    (tmp_path / "link").symlink_to(write_private(tmp_path / "data/token", TOKEN))
    environment = {"REEVE_ADDRESS": "a:1", "REEVE_TOKEN_FILE": str(tmp_path / "link")}
    with pytest.raises(ReeveError, match=r'data/ca.pem" \(No such file or directory\)\nhint: copy `ca.pem`'):
        Cluster.find(environment)
    write_private(tmp_path / "data/ca.pem", "")
    with pytest.raises(ReeveError, match="holds no complete certificate"):
        Cluster.find(environment)
    write_private(tmp_path / "data/ca.pem", authority().certificate)
    assert Cluster.find(environment).authority == authority().certificate


def test_a_cluster_needs_an_authority() -> None:
    with pytest.raises(ReeveError, match=r"ca\.pem"):
        Cluster(["a:1"], TOKEN, "")


def test_a_login_that_is_truncated_or_public_is_rejected(tmp_path: Path) -> None:
    text, path = login_text("named"), tmp_path / "login"
    for length in range(1, len(text) - 1):
        with pytest.raises(ReeveError, match="is truncated: it has no ") as error:
            Cluster.find({"REEVE_TOKEN_FILE": write_private(path, text[:length])})
        assert "0123456789" not in str(error.value)
    write_private(path, text)
    path.chmod(0o640)
    with pytest.raises(ReeveError, match="chmod 600"):
        Cluster.find({"REEVE_TOKEN_FILE": str(path)})


def test_failures_of_a_login_socket_are_explained(tmp_path: Path) -> None:
    path = tmp_path / "login.sock"
    environment = {"REEVE_DATA": str(tmp_path)}
    with (
        login_socket(path, answer="error=User 1234 has no name.\n"),
        pytest.raises(ReeveError, match="failed: User 1234"),
    ):
        Cluster.find(environment)
    with login_socket(path, answer="addresses="), pytest.raises(ReeveError, match="the answer is truncated"):
        Cluster.find(environment)
    with pytest.raises(ReeveError, match=r"\(Connection refused\)\nhint: check that the cluster is running"):
        Cluster.find(environment)


def test_a_login_socket_that_says_nothing_is_asked_again(tmp_path: Path) -> None:
    with login_socket(tmp_path / "task.sock", answer="") as path:
        assert Cluster.find({"REEVE_LOGIN_SOCKET": path}).token.endswith("task.sock-2")


async def next_stream(master: FakeMaster, token: str) -> MasterStream:
    stream = await master.stream()
    assert stream.metadata["authorization"] == f"Bearer reeve1.0123456789.{token}"
    return stream


def test_each_connection_gets_a_new_token_and_outlasts_the_socket(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("reeve_scheduler.stream._RENEWAL_SECONDS_MAX", 60)
    path = tmp_path / ("long" * 30) / "task.sock"

    async def run() -> None:
        async with fake_master() as master:
            with login_socket(path, master.cluster.addresses[0]):
                framework = Framework(cluster=Cluster.find({"REEVE_LOGIN_SOCKET": str(path)}))
                entering = asyncio.create_task(framework.__aenter__())
                stream = await next_stream(master, "task.sock-2")
                await stream.subscribe()
                await entering
                stream.end(grpc.StatusCode.UNAUTHENTICATED, "The token has expired.")
                stream = await next_stream(master, "task.sock-3")
            stream.end()
            stream = await next_stream(master, "task.sock-1")
            with login_socket(path):
                stream.end(grpc.StatusCode.UNAUTHENTICATED, "The token has expired.")
                # A new token that is rejected ends the session.
                (await master.stream()).end(grpc.StatusCode.UNAUTHENTICATED, "The token is from another cluster.")
                with pytest.raises(SessionEnded, match="another cluster"):
                    await anext(framework.offers())
            await framework.__aexit__(None, None, None)

    asyncio.run(asyncio.wait_for(run(), 180))


def test_a_revoked_login_ends_the_session_with_the_message_of_the_master() -> None:
    async def run() -> None:
        async with fake_master() as master:
            entering = asyncio.create_task(Framework(cluster=master.cluster).__aenter__())
            (await master.stream()).end(grpc.StatusCode.UNAUTHENTICATED, "Token 7 was revoked.")
            with pytest.raises(SessionEnded, match="Token 7 was revoked") as error:
                await entering
            assert error.value.code == "denied"

    asyncio.run(asyncio.wait_for(run(), 180))


@pytest.mark.parametrize(("cluster", "host"), [("foreign", "reeve"), ("own", "node")])
def test_a_server_without_the_certificate_of_a_master_gets_no_token(cluster: str, host: str) -> None:
    async def run() -> None:
        async with fake_master(server_credentials(cluster, host)) as master:
            assert "no valid certificate of a master of this cluster" in str(await connection_error(master.cluster))
            assert not master.was_called

    asyncio.run(asyncio.wait_for(run(), 180))
