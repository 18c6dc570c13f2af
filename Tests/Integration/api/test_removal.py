"""Outputs and uploads outlive their nodes."""

import pytest
from separate_nodes import Nodes
from support import wait_for

pytestmark = pytest.mark.api


class Site(Nodes):
    def write_outputs(self):
        script = "mkdir out; echo one >out/a; echo two >b; chmod +x b; echo scratch >c"
        self.reeve("submit", "--id=made", "--wait", "--constraint=node=n1", "--output=out/a", "--output=b", "--", "sh", "-c", script)

    def hold_job_with_upload(self):
        (self.directory / "project").mkdir()
        (self.directory / "project/data").write_text("uploaded\n")
        self.reeve("submit", "--id=later", "--hold", "--upload=project", "--", "cat", "data")

    def check_upload(self):
        self.reeve("release", "later")
        self.reeve("wait", "later")
        assert self.reeve("logs", "later") == "uploaded\n"


@pytest.fixture
def cluster():
    cluster = Site()
    yield cluster
    cluster.close()


def test_outputs_and_uploads_move_from_node_to_node(cluster):
    cluster.add("n1")
    cluster.write_outputs()
    cluster.hold_job_with_upload()
    cluster.reeve("submit", "--id=busy", "--", "sleep", "600")
    wait_for("the task", lambda: " running " in cluster.reeve("ps", "busy"))
    rejection = cluster.try_reeve("nodes", "remove", "n1").stderr
    assert 'would lose 2 outputs of job "made", 1 upload' in rejection and "--discard-files" in rejection
    assert cluster.states() == {"n1": "up"} and " running " in cluster.reeve("ps", "busy")

    cluster.add("n2")
    assert cluster.reeve("nodes", "remove", "n1") == "removed node n1, 1 task ran there, moved 3 files to n2\n"
    cluster.reeve("cancel", "busy")
    cluster.destroy("n1")
    cluster.reeve("get", "made", "out/*", "--to=first")
    assert [path.read_text() for path in (cluster.directory / "first").rglob("*") if path.is_file()] == ["one\n"]

    # The new machine has the name of the one that wrote the files.
    cluster.reeve("nodes", "forget", "n1")
    cluster.add("n3")
    assert cluster.json("nodes", "remove", "n2")["movedTo"] == "n3"
    cluster.destroy("n2")
    cluster.add("n1")
    cluster.reeve("get", "made", "--to=second")
    files = {path.name: path for path in (cluster.directory / "second").rglob("*") if path.is_file()}
    assert {name: path.read_text() for name, path in files.items()} == {"a": "one\n", "b": "two\n", "c": "scratch\n"}
    assert files["b"].stat().st_mode & 0o100
    assert cluster.reeve("run", "--input=made:out/a", "--input=made:b", "--", "cat", "out/a", "b") == "one\ntwo\n"
    cluster.check_upload()
    cluster.reeve("delete", "made")
    assert cluster.try_reeve("get", "made", "b", "--to=third").returncode != 0


def test_a_dead_node_is_removed_with_a_warning(cluster):
    cluster.add("n1", "n2")
    cluster.write_outputs()
    cluster.destroy("n1")
    removal = cluster.try_reeve("nodes", "remove", "n1")
    assert removal.stdout == "removed node n1\n"
    assert "the files that only it has" in removal.stderr and "are lost" in removal.stderr


def test_an_upload_survives_the_loss_of_both_its_nodes_in_turn(cluster):
    cluster.add("n1")
    cluster.hold_job_with_upload()
    cluster.add("n2")
    wait_for("the second copy", lambda: cluster.log("master").count("copy of upload restored") == 1)
    cluster.add("n3")
    cluster.destroy("n1")
    wait_for("the copy on n3", lambda: cluster.log("master").count("copy of upload restored") == 2)
    cluster.destroy("n2")
    cluster.reeve("nodes", "remove", "n2", "--discard-files")
    cluster.check_upload()


def test_a_node_keeps_its_files_while_its_rack_scheduler_is_away(cluster):
    cluster.add("n1", "n2")
    cluster.write_outputs()
    for process in [cluster.rack, cluster.server]:
        process.kill()
        process.wait()
    cluster.start_master()
    rejection = cluster.try_reeve("nodes", "remove", "n1").stderr
    assert "would lose" in rejection and "--discard-files" in rejection
    cluster.start_rack()
    wait_for("the nodes", lambda: cluster.states() == {"n1": "up", "n2": "up"})
    assert cluster.json("nodes", "remove", "n1")["movedFiles"] == 2
