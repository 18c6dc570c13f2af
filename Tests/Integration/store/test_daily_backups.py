"""The backups that a leader makes by itself."""

import os
import shutil

import pytest
from servers import Servers, start_etcd
from support import output_of, wait_for

pytestmark = [pytest.mark.etcd, pytest.mark.needs("etcd", "etcdctl")]

DAY_SECONDS = 86_400


def let_a_day_pass(cluster):
    for path in [*(cluster.directory / "a").rglob("cluster"), *cluster.directory.glob("a/backups/*")]:
        earlier = path.stat().st_mtime - DAY_SECONDS
        os.utime(path, (earlier, earlier))


@pytest.mark.parametrize("uses_etcd", [False, True], ids=["files", "etcd"])
def test_a_daily_backup_replaces_the_oldest_one_and_restores_the_jobs(uses_etcd):
    cluster = Servers()
    store = [start_etcd(cluster)] if uses_etcd else []
    cluster.start_master(*store)
    cluster.start_node()
    assert cluster.patiently("run", "--id", "ended", "--", "sh", "-c", "exit 7").returncode == 7
    cluster.do("submit", "--id", "held", "--hold", "--", "true")
    folder = cluster.directory / "a/backups"
    assert not folder.exists()
    folder.mkdir(0o700)
    earlier = [f"daily-2020-01-0{day}.backup" for day in (1, 2, 3)]
    for name in [*earlier, "daily-2020-01-04.backup.77.new", "mine.backup"]:
        (folder / name).touch()

    let_a_day_pass(cluster)
    wait_for("the backup", lambda: "daily backup saved" in cluster.log("a"))
    *kept, newest, foreign = sorted(folder.iterdir())
    assert [path.name for path in [*kept, foreign]] == [*earlier[1:], "mine.backup"]
    assert newest.stat().st_mode & 0o777 == 0o600

    cluster.stop()
    shutil.move(newest, cluster.directory / "backup")
    shutil.rmtree(cluster.directory / "a")
    cluster.reeve("store", "restore", "backup")
    cluster.start_master()
    assert sorted(cluster.do("ps", "--all", "-o", "name").split()) == ["ended", "held"]
    assert '"exitCode":7' in cluster.do("ps", "ended", "-o", "jsonl")
    cluster.close()


@pytest.mark.isolated
def test_a_low_disk_keeps_the_earlier_backups_and_the_cluster_working():
    cluster = Servers()
    cluster.start_master()
    folder = cluster.directory / "a/backups"
    folder.mkdir()
    output_of("mount", "-t", "tmpfs", "-o", "size=100M", "backups", folder)
    earlier = [folder / f"daily-2020-01-0{day}.backup" for day in (1, 2, 3)]
    for path in earlier:
        path.touch()
    let_a_day_pass(cluster)
    wait_for("the failure", lambda: "daily backup failed" in cluster.log("a"))
    assert "MiB free" in cluster.log("a")
    assert sorted(folder.iterdir()) == earlier
    cluster.do("submit", "--hold", "--", "true")
    cluster.close()
