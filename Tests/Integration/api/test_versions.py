"""Calls a master as clients of other releases would. The suite `upgrade` runs real ones."""
import re
from pathlib import Path

import grpc
import pytest
from reflected import connect

pytestmark = pytest.mark.api

CLIENTS = Path(__file__).parents[3] / "Sources/Clients"


@pytest.fixture(scope="module")
def version(api_cluster):
    return api_cluster.reeve("--version").strip()


def later(version, steps):
    major, minor, _ = version.split(".")
    return f"{major}.{int(minor) + steps}.0"


def error_of(method, request, version):
    try:
        list(connect().unary_stream(f"/reeve.{method}")(request, metadata=[("reeve-version", version)]))
    except grpc.RpcError as error:
        return error.details()
    return ""


def test_all_processes_and_packages_have_one_version(api_cluster, version):
    for kind in "masters", "racks", "nodes":
        assert {(row["version"], row["outdated"]) for row in api_cluster.json(kind)} == {(version, False)}
    for path in "libreeve/Makefile", "reeve-python/pyproject.toml":
        assert re.search(r'(?im)^version = "?([\d.]+)', (CLIENTS / path).read_text())[1] == version


@pytest.mark.parametrize("method", ["Scheduler/Submit", "Scheduler/SubmitLarge", "Scheduler/Submissions", "Foreground/Run"])
def test_only_the_public_api_serves_a_later_version(version, method):
    newer = later(version, 1)
    assert not error_of("api.v1.ClusterService/GetVersion", b"", newer)
    assert not error_of(f"internal.v1.{method}", b"", later(version, -1))
    assert f"{newer}, which is too new for version {version}; upgrade" in error_of(f"internal.v1.{method}", b"", newer)
