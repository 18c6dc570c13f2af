"""Opens the recorded data directories of the versions that this one can continue."""

import json
import os
import shutil
from pathlib import Path

import pytest
from recording import Recording, Roles, declared_kinds, kinds_in
from reflected import Client
from support import PATIENCE_SECONDS, output_of, wait_for

pytestmark = pytest.mark.api
RELEASES = Path(__file__).with_name("releases")
VERSIONS = sorted(path.name.removesuffix(".tar.xz") for path in RELEASES.glob("*.tar.xz"))


def current_version():
    return output_of("reeve", "--version").split()[-1].rsplit(".", 1)[0]


def unpacked(version):
    cluster = Roles()
    cluster.output("tar", "--no-same-owner", "-xf", RELEASES / f"{version}.tar.xz")
    return cluster


def known_part(answer, recorded):
    """Leaves out the fields that later versions have added."""
    if isinstance(answer, dict) and isinstance(recorded, dict):
        return {name: known_part(answer.get(name), value) for name, value in recorded.items()}
    if isinstance(answer, list) and len(answer) == len(recorded):
        return list(map(known_part, answer, recorded))
    return answer


def check_answers(cluster):
    api = Client()
    for method, request, recorded in json.loads((cluster.directory / "answers.json").read_text()):
        assert known_part(api.call(method, **request), recorded) == recorded, (method, request)


def test_the_recording_of_this_version_has_every_kind_of_entry():
    if os.environ.get("REEVE_RECORD_RELEASE"):
        Recording().record(RELEASES)
    assert kinds_in(unpacked(current_version()).data) == set(declared_kinds().values())


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize("source", ["snapshot", "journal", "backup"])
def test_a_recorded_cluster_gives_the_same_answers_and_continues(version, source):
    cluster = unpacked(version)
    if source == "journal":
        shutil.rmtree(cluster.data / "master/snapshots")
    if source == "backup":
        shutil.rmtree(cluster.data / "master")
        cluster.reeve("store", "restore", "backup")
    cluster.reeve("store", "check")
    cluster.start_master()
    assert Client().ListMasters()["cluster_version"] == version
    check_answers(cluster)
    if source == "snapshot":
        daemons = [cluster.start_agent("n1"), cluster.start_rack()]
        wait_for("the old output", lambda: cluster.try_reeve("logs", "1").stdout == "hello\n")
        for daemon in daemons:
            daemon.terminate()
            daemon.wait(PATIENCE_SECONDS)
    else:
        for node in Client().ListNodes()["nodes"]:
            Client().RemoveNode(node=node["name"], discard_files=True)
        for other in "0.0", f"{current_version()}.99", "99.0":
            assert f"{other}, because the leader runs" in cluster.try_reeve("masters", "confirm", other).stderr
        assert cluster.json("masters", "confirm", current_version())["clusterVersion"] == current_version()
    cluster.close()
    cluster.reeve("store", "check")


def test_files_of_a_later_version_are_rejected_and_stay_intact():
    cluster = unpacked(current_version())
    (cluster.data / "master/version-9.7").touch()
    with open(cluster.directory / "backup", "r+b") as backup:
        backup.write(b"reeve-backup 9.7  ")

    def change_times():
        return {path: path.stat().st_ctime_ns for path in cluster.data.glob("master/**/*")}

    before = change_times()
    for command in ["master", "token replace --yes", "store restore backup"]:
        ended = cluster.try_reeve(*command.split())
        assert ended.returncode and f"has version 9.7, but this is Reeve {current_version()}" in ended.stderr
        assert "use Reeve 9.7, or a later version if `reeve masters` shows one" in ended.stderr
    assert change_times() == before
