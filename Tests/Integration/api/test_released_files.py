"""Opens the files that the nodes of each release have kept, on their disk and in a bucket."""

import os
import shutil
from pathlib import Path

import pytest
from recording import Roles
from support import PATIENCE_SECONDS, output_of, wait_for

RECORDINGS = Path(__file__).with_name("releases") / "files"
BUCKET = "recorded"
# The second attempt prints the state that the first one has saved.
TRAINING = "cat state/step && exit; echo 41 >state/step; reeve task checkpoint; exit 1"


class NodeFiles(Roles):
    """A cluster whose one node has a checkpoint, an upload, an output and logs. `s3` is the server of its bucket."""

    def __init__(self, s3=None):
        super().__init__()
        self.s3, self.storage = s3, []
        if s3:
            s3.bucket(BUCKET)
            self.environment.update(s3.environment)
            self.storage = [f"--storage=s3://{BUCKET}/reeve"]

    def start_roles(self, node):
        self.start_master(*self.storage)
        self.daemons = [self.start_agent(node, *self.storage), self.start_rack()]
        wait_for("the node", lambda: any(row["name"] == node and row["state"] == "up" for row in self.json("nodes")))

    def stop_roles(self):
        for daemon in self.daemons:
            daemon.terminate()
            daemon.wait(PATIENCE_SECONDS)
        self.close()

    def record(self, path):
        self.hide_checkout()
        self.start_roles("n1")
        (self.directory / "project").mkdir()
        (self.directory / "project/fit.sh").write_text("echo fitted\n")
        self.reeve("submit", "--id=upload", "--upload=project", "--hold", "--", "sh", "fit.sh")
        script = "echo to stdout; echo to stderr >&2; echo rows >table"
        self.reeve("submit", "--id=result", "--output=table", "--wait", "--", "sh", "-c", script)
        assert (
            self.try_reeve(
                "submit", "--id=training", "--checkpoint=state", "--wait", "--", "sh", "-c", TRAINING
            ).returncode
            == 1
        )
        if self.s3:
            # The command waits until the bucket has everything.
            self.reeve("nodes", "remove", "n1")
        self.stop_roles()
        for key in self.s3.keys(BUCKET) if self.s3 else []:
            (self.directory / "bucket" / key).parent.mkdir(parents=True, exist_ok=True)
            (self.directory / "bucket" / key).write_bytes(self.s3.get(BUCKET, key))
        self.pack(path, "data/token", "data/master", "bucket" if self.s3 else "data/agent/n1")

    def unpack(self, path):
        self.output("tar", "--no-same-owner", "-xf", path)
        objects = self.directory / "bucket"
        for file in filter(Path.is_file, objects.rglob("*")):
            self.s3.put(BUCKET, str(file.relative_to(objects)), file.read_bytes())

    def check_files(self):
        logs = self.try_reeve("logs", "result")
        assert (logs.returncode, logs.stdout, logs.stderr) == (0, "to stdout\n", "to stderr\n")
        self.reeve("get", "result", "--to", "fetched")
        assert [file.read_text() for file in (self.directory / "fetched").rglob("table")] == ["rows\n"]
        assert self.reeve("run", "--input=result:table", "--", "cat", "table") == "rows\n"
        for job, command, printed in [("upload", "release", "fitted\n"), ("training", "retry", "41\n")]:
            self.reeve(command, job)
            self.reeve("wait", job)
            assert self.reeve("logs", job) == printed


def cases(place, suite):
    return [pytest.param(path, marks=suite, id=path.name) for path in sorted(RECORDINGS.glob(f"*-{place}.tar.xz"))]


@pytest.mark.own_process
@pytest.mark.parametrize("path", cases("node", pytest.mark.api) + cases("bucket", pytest.mark.s3))
def test_the_checkpoint_the_upload_the_output_and_the_logs_are_still_there(path, request):
    is_in_bucket = path.name.endswith("-bucket.tar.xz")
    cluster = NodeFiles(request.getfixturevalue("s3") if is_in_bucket else None)
    cluster.unpack(path)
    cluster.start_roles("n2" if is_in_bucket else "n1")
    cluster.check_files()


@pytest.mark.own_process
@pytest.mark.skipif(
    "REEVE_RECORD_FILES" not in os.environ, reason="it only records, if REEVE_RECORD_FILES names a release"
)
@pytest.mark.parametrize(
    "place", [pytest.param("node", marks=pytest.mark.api), pytest.param("bucket", marks=pytest.mark.s3)]
)
def test_a_new_recording_has_all_files(place, request):
    s3 = request.getfixturevalue("s3") if place == "bucket" else None
    draft = Path("recording.tar.xz").resolve()
    NodeFiles(s3).record(draft)
    names = output_of("tar", "-tf", draft)
    assert all(part in names for part in ["checkpoints/", "result"]), names
    with (
        open(draft, "rb") as source,
        open(RECORDINGS / f"{os.environ['REEVE_RECORD_FILES']}-{place}.tar.xz", "xb") as target,
    ):
        shutil.copyfileobj(source, target)
