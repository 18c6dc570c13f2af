"""Opens the recorded data of each release."""

import contextlib
import hashlib
import json
import os
import shutil
import sqlite3
from pathlib import Path

import pytest
from recording import Recording, Roles, declared_kinds, kinds_in, stored_messages
from reflected import Client
from support import PATIENCE_SECONDS, checksums, output_of, wait_for

pytestmark = pytest.mark.api
RELEASES = Path(__file__).with_name("releases")
# A version, and the commit if several formats have that version.
RECORDINGS = sorted(path.name.removesuffix(".tar.xz") for path in RELEASES.glob("*.tar.xz"))
EARLY, LATE = "0.1-c27f9f47", "0.1-05307849d"


def current_version():
    return output_of("reeve", "--version").split()[-1].rsplit(".", 1)[0]


def unpacked(recording):
    cluster = Roles()
    cluster.output("tar", "--no-same-owner", "-xf", RELEASES / f"{recording}.tar.xz")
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
    assert api.ListMasters()["cluster_version"] == current_version()
    for method, request, recorded in json.loads((cluster.directory / "answers.json").read_text()):
        assert known_part(api.call(method, **request), recorded) == recorded, (method, request)


def change_archive(cluster, statement):
    with contextlib.closing(sqlite3.connect(cluster.data / "master/archive/jobs.db", isolation_level=None)) as database:
        database.execute(statement)


def test_the_recording_of_this_version_has_its_formats_and_every_kind_of_entry():
    path = RELEASES / f"{current_version()}.tar.xz"
    if os.environ.get("REEVE_RECORD_RELEASE") and not path.exists():
        Recording().record(path)
    cluster = unpacked(current_version())
    hint = "a changed format needs a new version and a new recording: see CONTRIBUTING.md"
    assert json.loads((cluster.directory / "formats.json").read_text()) == stored_messages(), hint
    assert kinds_in(cluster.data) == set(declared_kinds().values()), hint


def test_no_recording_was_replaced_or_removed():
    listed = {name: checksum for checksum, name in map(str.split, (RELEASES / "SHA256SUMS").read_text().splitlines())}
    found = {str(path.relative_to(RELEASES)): hashlib.sha256(path.read_bytes()).hexdigest() for path in RELEASES.rglob("*.tar.xz")}
    assert found == listed


@pytest.mark.parametrize("recording", RECORDINGS)
@pytest.mark.parametrize("source", ["snapshot", "journal", "backup"])
def test_a_recorded_cluster_gives_the_same_answers_and_continues(recording, source):
    cluster = unpacked(recording)
    if source == "journal":
        shutil.rmtree(cluster.data / "master/snapshots")
    if source == "backup":
        shutil.rmtree(cluster.data / "master")
        cluster.reeve("store", "restore", "backup")
    stored = checksums(cluster.data / "master")
    cluster.reeve("store", "check")
    assert checksums(cluster.data / "master") == stored

    # The second start must find nothing to migrate.
    for _ in range(2):
        if cluster.server:
            cluster.stop()
        cluster.start_master()
        check_answers(cluster)
    is_migrated = source != "backup" and recording != current_version()
    assert cluster.log("master").count("cluster migrated") == is_migrated
    assert checksums(cluster.data / f"before-{current_version()}/master") == (stored if is_migrated else {})

    if source == "snapshot":
        daemons = [cluster.start_agent("n1"), cluster.start_rack()]
        wait_for("the old output", lambda: cluster.try_reeve("logs", "1").stdout == "hello\n")
        for daemon in daemons:
            daemon.terminate()
            daemon.wait(PATIENCE_SECONDS)
    else:
        for node in Client().ListNodes()["nodes"]:
            Client().RemoveNode(node=node["name"], discard_files=True)
    cluster.close()
    cluster.reeve("store", "check")


def check_rejection(cluster, commands, message):
    before = checksums(cluster.data / "master")
    for command in commands:
        ended = cluster.try_reeve(*command.split())
        assert ended.returncode > 0 and message in ended.stderr and "hint:" in ended.stderr, ended
        assert checksums(cluster.data / "master") == before
    assert not list(cluster.data.glob("before-*")) and not list(cluster.data.glob(f"master/version-{current_version()}"))


@pytest.mark.parametrize(
    "recording, statement",
    [
        (EARLY, "ALTER TABLE jobs ADD COLUMN head INTEGER"),
        (LATE, "ALTER TABLE status DROP COLUMN reached"),
    ],
)
def test_an_archive_of_a_development_build_is_rejected_and_stays_intact(recording, statement):
    cluster = unpacked(recording)
    change_archive(cluster, statement)
    check_rejection(cluster, ["store check", "master"], "development build")


@pytest.mark.parametrize("recording, other", [(EARLY, LATE), (LATE, EARLY)])
@pytest.mark.parametrize("source", ["snapshot", "journal"])
def test_a_format_between_two_releases_is_rejected_and_stays_intact(recording, other, source):
    cluster = unpacked(recording)
    shutil.copy(unpacked(other).data / "master/archive/jobs.db", cluster.data / "master/archive")
    if source == "journal":
        shutil.rmtree(cluster.data / "master/snapshots")
    check_rejection(cluster, ["store check", "master"], "development build")


def test_files_of_a_later_version_are_rejected_and_stay_intact():
    cluster = unpacked(LATE)
    (cluster.data / "master/version-9.7").touch()
    with open(cluster.directory / "backup", "r+b") as backup:
        backup.write(b"reeve-backup 9.7  ")
    commands = ["master", "token replace --yes", "store restore backup"]
    check_rejection(cluster, commands, f"has version 9.7, but this is Reeve {current_version()}")
