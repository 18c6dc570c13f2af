"""An agent finds the tool of a built-in driver without a restart."""

import shutil

import pytest
from support import Cluster, wait_for

pytestmark = [pytest.mark.bubblewrap, pytest.mark.isolated, pytest.mark.needs("bwrap")]


def test_a_tool_that_is_installed_later_is_found():
    cluster = Cluster()
    tools, data = cluster.directory / "bin", cluster.directory / "data"
    tools.mkdir()
    (tools / "true").symlink_to(shutil.which("true"))
    cluster.program = shutil.which("reeve")
    cluster.up("--nodes", "1", "--data", data, PATH=str(tools))
    log = data / "log/node-0.log"
    wait_for("the first search", lambda: "bwrap not found" in log.read_text())
    (tools / "bwrap").symlink_to(shutil.which("bwrap"))
    wait_for(log.read_text, lambda: "driver available" in log.read_text())
