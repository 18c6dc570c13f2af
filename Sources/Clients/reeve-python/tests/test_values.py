"""Tests amounts, demands and cluster discovery."""

from pathlib import Path
from typing import Any

import pytest
from certificates import authority

from reeve_scheduler import Cluster, Constraint, Demand, ReeveError, ReeveExecutor, Resources, TaskSpec, quantity, wire


@pytest.mark.parametrize(
    ("text", "bytes"),
    [
        ("512MiB", 512 << 20),
        ("1.5 GiB", 3 << 29),
        ("2g", 2 << 30),
        ("2Ki", 2048),
        ("100MB", 100_000_000),
        ("7B", 7),
        ("0.3KiB", 308),
        (1, 1),
        ("1EiB", 1 << 60),
    ],
)
def test_sizes(text: int | str, bytes: int) -> None:
    assert quantity.size(text, "memory") == bytes


@pytest.mark.parametrize(
    ("text", "millis"), [(2, 2_000), (0.1, 100), ("0.5", 500), ("500m", 500), (0.0001, 1), ("2", 2_000)]
)
def test_cores(text: float | str, millis: int) -> None:
    assert quantity.cpu_millis(text, "cpus") == millis


@pytest.mark.parametrize(
    ("text", "micros"),
    [
        ("90s", 90 * 10**6),
        ("1h30m", 5_400 * 10**6),
        ("250ms", 250_000),
        (0.5, 500_000),
        (0, 0),
        ("0", 0),
        ("1d 2h", 93_600 * 10**6),
    ],
)
def test_times(text: float | str, micros: int) -> None:
    assert quantity.micros(text, "time") == micros


@pytest.mark.parametrize(
    ("read", "text", "message"),
    [
        (quantity.size, "512", "invalid size"),
        (quantity.size, "2XB", "invalid size"),
        (quantity.size, "-1GiB", "invalid size"),
        (quantity.size, -1, "is negative"),
        (quantity.size, "2EiB", "more than 1EiB"),
        (quantity.size, "", "invalid size"),
        (quantity.cpu_millis, "two", "invalid number of CPUs"),
        (quantity.cpu_millis, -1, "is negative"),
        (quantity.cpu_millis, float("nan"), "invalid amount"),
        (quantity.cpu_millis, float("inf"), "invalid amount"),
        (quantity.cpu_millis, "1e400", "invalid number of CPUs"),
        (quantity.cpu_millis, 2e6, "more than a million CPUs"),
        (quantity.micros, "10", "invalid duration"),
        (quantity.micros, "", "invalid duration"),
        (quantity.micros, "1m1h", "invalid duration"),
        (quantity.micros, "9999999h", "more than ten years"),
    ],
)
def test_nonsense_is_refused_with_field_value_and_what_would_be_right(read: object, text: object, message: str) -> None:
    assert callable(read)
    with pytest.raises(ReeveError, match=message) as error:
        read(text, "field")
    assert error.value.code == "invalid"
    assert error.value.field == "field"
    assert str(text) in str(error.value)
    assert error.value.hint.startswith("use ")


def test_a_cluster_is_found_in_the_data_directory(tmp_path: Path) -> None:
    (tmp_path / "address").write_text("127.0.0.1:7070\n")
    token = tmp_path / "token"
    token.write_text("0123456789abcdef\n")
    token.chmod(0o600)
    (tmp_path / "ca.pem").write_text(authority().certificate)
    cluster = Cluster.find({"REEVE_DATA": str(tmp_path), "REEVE_ADDRESS": ""})
    assert cluster == Cluster(["127.0.0.1:7070"], "0123456789abcdef", authority().certificate)
    assert "0123456789abcdef" not in repr(cluster)
    several = Cluster.find({"REEVE_DATA": str(tmp_path), "REEVE_ADDRESS": "127.0.0.1:1, [::1]:2"})
    assert several.addresses == ["127.0.0.1:1", "[::1]:2"]


@pytest.mark.parametrize(
    ("environment", "code", "message"),
    [
        ({}, "unavailable", "/nowhere/.local/state/reeve/address"),
        ({"REEVE_ADDRESS": "here"}, "invalid", 'invalid address "here"'),
        ({"REEVE_ADDRESS": "a:70000"}, "invalid", 'invalid address "a:70000"'),
        ({"REEVE_ADDRESS": ","}, "invalid", "no address"),
        ({"REEVE_ADDRESS": "a:1", "REEVE_TOKEN_FILE": "/nowhere"}, "denied", "cannot read"),
        ({"REEVE_ADDRESS": "a:1", "REEVE_TOKEN_FILE": "/dev/null"}, "denied", "holds no token"),
    ],
)
def test_a_cluster_that_is_not_there_is_told(
    environment: dict[str, str], code: str, message: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("reeve_scheduler.cluster.SERVICE_SOCKET", Path("/nowhere"))
    with pytest.raises(ReeveError, match=message.replace("[", r"\[")) as error:
        Cluster.find({"HOME": "/nowhere", **environment})
    assert error.value.code == code


@pytest.mark.parametrize(
    ("mode", "text", "message"), [(0o644, "x" * 32, "chmod 600"), (0o600, "short", "holds no token")]
)
def test_a_token_is_its_owners_alone(tmp_path: Path, mode: int, text: str, message: str) -> None:
    token = tmp_path / "token"
    token.write_text(text)
    token.chmod(mode)
    with pytest.raises(ReeveError, match=message):
        Cluster.find({"REEVE_ADDRESS": "a:1", "REEVE_TOKEN_FILE": str(token)})


def test_a_demand_says_what_nodes_must_be() -> None:
    constraints = [Constraint("zone", ["a", "b"]), Constraint("disk", ["hdd"], excluded=True)]
    told = wire.demand([Demand(Resources(1), 3, constraints=constraints)]).demands[0].constraints
    assert [(each.attribute, list(each.values), each.negated) for each in told] == [
        ("zone", ["a", "b"], False),
        ("disk", ["hdd"], True),
    ]


@pytest.mark.parametrize(
    ("key", "value", "advice"),
    [
        ("constraints", ["rack=rack-1"], "Constraint("),
        ("constraints", {"rack": "rack-1"}, "Constraint("),
        ("prefer", Constraint("node", ["node-1"]), "Constraint("),
        ("array", [1, 5], '"1,5"'),
        ("checkpoint", "state", "help(Settings)"),
        ("env", ["A=1"], "help(Settings)"),
    ],
)
def test_a_setting_of_another_type_gets_advice(key: str, value: Any, advice: str) -> None:
    with pytest.raises(ReeveError) as caught:
        TaskSpec("t", ["true"], **{key: value})
    assert caught.value.field == key
    assert advice in caught.value.hint


@pytest.mark.parametrize("key", ["constraints", "prefer"])
def test_an_executor_rejects_constraints_as_texts_at_once(key: str) -> None:
    settings: dict[str, Any] = {key: ["rack=rack-1"]}
    with pytest.raises(ReeveError, match="invalid constraints"):
        ReeveExecutor(1, **settings)
