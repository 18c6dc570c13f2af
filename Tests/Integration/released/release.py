"""The files of a released commit, from the history of this clone."""

import functools
import io
import os
import subprocess
import tarfile
from dataclasses import dataclass
from pathlib import Path

from support import REPOSITORY

FIRST_RELEASE = "05307849d"


def git(*words: str) -> bytes:
    return subprocess.run(["git", "-C", REPOSITORY, *words], capture_output=True, check=True).stdout


@dataclass(frozen=True)
class Release:
    name: str
    """A commit, a tag or a branch."""

    @staticmethod
    @functools.cache
    def first() -> "Release":
        return Release(FIRST_RELEASE)

    @staticmethod
    @functools.cache
    def named() -> "Release":
        return Release(os.environ.get("REEVE_RELEASED_COMMIT") or FIRST_RELEASE)

    @functools.cached_property
    def commit(self) -> str:
        """The full hash. Empty: this clone lacks the commit."""
        try:
            return git("rev-parse", "--verify", f"{self.name}^{{commit}}").decode().strip()
        except subprocess.CalledProcessError:
            return ""

    @property
    def exists(self) -> bool:
        return bool(self.commit)

    @property
    def skip_reason(self) -> str:
        return f"the history of this clone lacks the commit {self.name}"

    def archive(self, *paths: str) -> tarfile.TarFile:
        return tarfile.open(fileobj=io.BytesIO(git("archive", self.commit, "--", *paths)))

    def texts(self, path: str, suffix: str) -> dict[str, str]:
        """Returns the files at or below a path, by their paths from the root of the repository."""
        texts = {}
        with self.archive(path) as archive:
            for member in archive:
                if member.name.endswith(suffix) and (file := archive.extractfile(member)):
                    texts[member.name] = file.read().decode()
        return texts

    def extract(self, directory: Path, *paths: str) -> None:
        with self.archive(*paths) as archive:
            archive.extractall(directory)
