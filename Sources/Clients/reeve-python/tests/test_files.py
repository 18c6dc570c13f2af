"""Downloads from a node that is hostile, or whose connection breaks."""

from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, cast

import pytest

from reeve_scheduler import ReeveError
from reeve_scheduler._api import file_service_pb2 as pb
from reeve_scheduler.client.connection import Connection
from reeve_scheduler.client.files import _PATHS_MAX, Sandbox


class FakeNode:
    """Each file contains its path. The list and each file begin twice, as after an outage."""

    def __init__(self, files: tuple[pb.TaskFile, ...]) -> None:
        self.files = files

    def stream(self, method: str, request: Callable[[], Any], *_: object, **__: object) -> Iterator[Any]:
        if method == "FileService/ListFiles":
            yield from 2 * [pb.ListFilesResponse(files=self.files, attempt_id="1.7")]
            return
        assert request().attempt_id == "1.7" and len(request().paths) <= 10
        for path in request().paths:
            yield pb.ReadFilesResponse(path=path, data=b"before the outage")
            if path == "lost":
                raise ReeveError("unavailable", "the node is lost")
            yield pb.ReadFilesResponse(path=path, data=path.encode(), last=True, problem="no" * (path == "secret"))


def download(root: Path, *files: pb.TaskFile) -> list[Path]:
    return Sandbox(cast(Connection, FakeNode(files)), {}, "").download(root, overwrite=True)


def file(path: str) -> pb.TaskFile:
    return pb.TaskFile(path=path, kind=pb.FILE_KIND_FILE)


def link(path: str, target: str) -> pb.TaskFile:
    return pb.TaskFile(path=path, kind=pb.FILE_KIND_LINK, link_target=target)


def test_paths_and_links_that_lead_outside_are_left_out(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    files = [file(path) for path in ["../a", f"{tmp_path}/a", "a/../../b", "a//b", ".", "", "a\0b"]]
    files += [link("a/b", target) for target in ["../..", "/etc", "", "c/../d", "./.././../e", "\0"]]
    assert download(tmp_path / "copy", *files) == []
    assert not any(tmp_path.iterdir()) and len(caplog.records) == len(files)


def test_nothing_is_written_through_a_link(tmp_path: Path) -> None:
    for files in [(link("a/b", ".."), link("a/b/c", "../..")), (file("a/b/c"),)]:
        with pytest.raises(ReeveError, match="is a link"):
            download(tmp_path, *files)
        assert [each.name for each in tmp_path.iterdir()] == ["a"]


def test_many_files_arrive_once_despite_outages(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    assert _PATHS_MAX <= 10_000, "the limit of ReadFilesRequest.paths"
    monkeypatch.setattr("reeve_scheduler.client.files._PATHS_MAX", 10)
    names = [str(i) for i in range(21)]
    assert [each.read_text() for each in download(tmp_path, *map(file, names))] == names


@pytest.mark.parametrize(("name", "left"), [("secret", ["a", "z"]), ("lost", ["a"])])
def test_a_failure_leaves_only_complete_files(tmp_path: Path, name: str, left: list[str]) -> None:
    with pytest.raises(ReeveError, match=name):
        download(tmp_path, file("a"), file(name), file("z"))
    assert sorted(each.name for each in tmp_path.iterdir()) == left
