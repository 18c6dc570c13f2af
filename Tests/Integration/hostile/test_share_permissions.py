"""Eve wants private files of a share, or keeps its node busy."""

import os
import time
from pathlib import Path

import pytest
from api.reflected import Client
from hostile.strangers import Site
from support import wait_for

pytestmark = [pytest.mark.hostile, pytest.mark.isolated]


@pytest.fixture(scope="module")
def site():
    site = Site().open()
    site.share = site.directory / "share"
    site.share.mkdir(0o755)
    options = ["--name=holder", "--cpus=1", "--data", site.directory / "holder", f"--share=set={site.share}"]
    site.holder = site.start("holder", site.program, "agent", *options)
    wait_for("the share", lambda: "ready" in site.reeve("data"))
    return site


def read(user, node, name, path):
    return user.try_reeve("run", "--constraint", f"node={node}", "--input", f"set:{name}", "--", "cat", path)


def test_a_private_file_is_private_on_each_node(site):
    for directory in "open", "closed":
        (site.share / directory).mkdir()
        (site.share / directory / "file").write_text("salaries")
    for path, mode in ("open/file", 0o600), ("closed", 0o700):
        os.chown(site.share / path, site.bob.uid, 0)
        (site.share / path).chmod(mode)
    (site.share / "link").symlink_to("closed/file")
    for name, path in ("open/file", "open/file"), ("op*", "open/file"), ("closed", "closed/file"), ("link", "link"):
        # Bob leaves a copy in the cache of the other node.
        assert read(site.bob, "node-0", name, path).stdout == "salaries"
        for node in "holder", "node-0":
            ended = read(site.eve, node, name, path)
            assert not ended.stdout and "can't be read by your account" in ended.stderr, ended
    (site.share / "open/file").chmod(0o644)
    assert read(site.eve, "node-0", "open", "open/file").stdout == "salaries"


def test_checksums_for_one_user_delay_no_other_and_stop_with_their_tasks(site):
    def bytes_read():
        return int(Path(f"/proc/{site.holder.pid}/io").read_text().split()[1])

    def rests():
        before = bytes_read()
        time.sleep(1)
        return bytes_read() - before < 1 << 20

    # An idle node would hash all files by itself.
    busy = site.bob.submit("--constraint", "node=holder", "--", "sleep", "3000")
    wait_for("the busy node", lambda: Client().GetJob(job_id=busy)["task_counts"].get("running"))
    for name, size in [(f"huge-{index}", 1 << 40) for index in range(6)] + [("large", 65 << 20)]:
        with open(site.share / name, "w") as file:
            file.truncate(size)
    job = site.eve.submit("--array", "0-5", "--cpus", "0.1", "--constraint", "node=node-0", "--input", "set:huge-%{index}", "--", "true")
    wait_for("Eve's checksums", lambda: sum("huge-" in os.path.realpath(link) for link in Path(f"/proc/{site.holder.pid}/fd").iterdir()) >= 4)
    site.bob.reeve("run", "--constraint", "node=node-0", "--input", "set:large", "--", "true")
    site.eve.reeve("cancel", job)
    wait_for("the end of the reads", rests)
