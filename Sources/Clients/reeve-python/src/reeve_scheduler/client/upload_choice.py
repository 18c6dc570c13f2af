"""Chooses the files of a directory to upload. `UploadDirectory.swift` has the same rules."""

import os
import re
import subprocess
from collections.abc import Sequence
from fnmatch import fnmatchcase
from pathlib import Path
from typing import NamedTuple

from ..errors import ReeveError

_FILES_MAX = 100_000


def invalid(message: str, hint: str) -> ReeveError:
    """Returns an error for the setting `upload`."""
    return ReeveError("invalid", message, "upload", hint)


class _Rule(NamedTuple):
    depth: int
    parts: list[str]
    ignores: bool
    needs_directory: bool


def _read_rules(file: Path) -> list[_Rule]:
    rules = []
    for raw in file.read_text("utf-8-sig", "surrogateescape").split("\n") if file.exists() else []:
        line = re.sub(r"(?<!\\) +$", "", raw)
        # Python's patterns have neither backslashes nor [^a].
        pattern = line.removeprefix("!").replace("[^", "[!")
        pattern = re.sub(r"\\(.)", lambda sign: f"[{sign[1]}]" if sign[1] in "*?[" else sign[1], pattern)
        if (parts := [part for part in pattern.split("/") if part]) and not line.startswith("#"):
            start = ["**"] if len(parts) == 1 and not pattern.startswith("/") else []
            rules.append(_Rule(len(file.parent.parts), start + parts, line[0] != "!", line[-1] == "/"))
    return rules


def _matches(parts: Sequence[str], names: Sequence[str]) -> bool:
    if not parts or not names:
        return not parts and not names
    if parts[0] == "**":
        return len(parts) == 1 or any(_matches(parts[1:], names[i:]) for i in range(len(names)))
    return _matches(parts[1:], names[1:]) and fnmatchcase(names[0], parts[0])


def _git(directory: Path, *words: str) -> subprocess.CompletedProcess[bytes]:
    return subprocess.run(["git", "--no-optional-locks", *words], cwd=directory, capture_output=True)


def _ignored_by_git(directory: Path, repository: Path) -> set[Path]:
    options = ["--porcelain", "-z", "--no-renames", "--ignored=matching", "-unormal", "--ignore-submodules"]
    if (ended := _git(directory, "status", *options, ".")).returncode:
        raise invalid(f'git can\'t list the files of "{directory}"', "check the repository with `git status`")
    return {repository / line[3:] for line in os.fsdecode(ended.stdout).split("\0") if line.startswith("!! ")}


class Choice:
    """The files to send. `sizes` has their bytes by name, and the name of an empty directory ends with a slash."""

    def __init__(self, root: Path) -> None:
        self.sizes: dict[str, int] = {}
        self._root, self._uses_gitignore = root, True
        self._ignored: set[Path] = set()
        self._special: set[str] = set()
        top = next((each for each in (root, *root.parents) if (each / ".git").exists()), None)
        # The user has named the directory, so it is sent even if its repository ignores it.
        asks_git = top and (top == root or _git(top, "check-ignore", "-q", str(root)).returncode)
        self._collect(root, [], [], _ignored_by_git(root, top) if top and asks_git else None)
        # Files such as .gitkeep only keep an ignored directory in its repository.
        is_inside = top not in (None, root)
        if self._ignored and all(name[-1] == "/" or (is_inside and name.startswith(".git")) for name in self.sizes):
            self._uses_gitignore, self._ignored = False, set()
            self._collect(root, [], [], None)

    def _collect(self, directory: Path, own: list[_Rule], gitignore: list[_Rule], by_git: set[Path] | None) -> None:
        own = own + _read_rules(directory / ".reeveignore")
        if by_git is None and self._uses_gitignore:
            gitignore = gitignore + _read_rules(directory / ".gitignore")
        elif by_git is not None and directory != self._root and (directory / ".git").exists():
            by_git = _ignored_by_git(directory, directory)
        rules = (gitignore + own)[::-1]
        for entry in [each for each in os.scandir(directory) if each.name != ".git"]:
            path, is_directory = Path(entry), entry.is_dir(follow_symlinks=False)
            name = str(path.relative_to(self._root))
            verdicts = (
                rule.ignores
                for rule in rules
                if (is_directory or not rule.needs_directory) and _matches(rule.parts, path.parts[rule.depth :])
            )
            if next(verdicts, path in (by_git or ())):
                self._ignored.add(path)
            elif is_directory and os.listdir(path):
                self._collect(path, own, gitignore, by_git)
            elif is_directory or entry.is_symlink():
                self.sizes[name + "/" * is_directory] = 0
            elif entry.is_file():
                self.sizes[name] = entry.stat().st_size
            else:
                self._special.add(name)
            if len(self.sizes) > _FILES_MAX:
                raise invalid(f'"{self._root}" has more than {_FILES_MAX:,} files', "add some to .reeveignore")

    def _misses_target(self, link: Path) -> bool:
        path = link.parent
        for name in link.readlink().parts if link.is_symlink() else []:
            path = path.parent if name == ".." else path / name
            if path in self._ignored or not path.is_relative_to(self._root):
                return True
        return False

    def warnings(self) -> list[str]:
        """Returns a text for each kind of file that tasks won't find as it is here."""
        links = [name for name in self.sizes if self._misses_target(self._root / name)]
        problems = {
            "isn't sent, because it is a pipe, a socket or a device": list(self._special),
            "is a link to a file that isn't sent": links,
            "is sent, although .gitignore excludes all files": [] if self._uses_gitignore else list(self.sizes),
        }
        return [
            f'upload: "{min(names)}" {problem}' + (len(names) > 1) * f" (and {len(names) - 1} more)"
            for problem, names in problems.items()
            if names
        ]
