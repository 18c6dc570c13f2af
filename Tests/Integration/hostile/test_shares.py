"""Eve wants private files of a share, or keeps its node busy."""

import os

import pytest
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
