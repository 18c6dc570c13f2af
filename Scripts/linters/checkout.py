"""The files of a checkout as Git sees them, including uncommitted and untracked ones."""

import os
import shutil
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


class Checkout:
    """Stages the working tree in an index of its own, so that Git also finds a move to an untracked path.

    The index and the new objects are in `scratch`, and the user's repository stays as it is.
    """

    def __init__(self, scratch: Path) -> None:
        self.environment = dict(os.environ)
        if not (ROOT / ".git").exists():
            # A source archive gets an empty repository, so that .gitignore and .gitattributes apply.
            self.environment.update(GIT_DIR=str(scratch / "repository"), GIT_WORK_TREE=str(ROOT))
            self.git("init", "--quiet")
        index, objects = self.git_path("index"), self.git_path("objects")
        if index.exists():
            # The copy keeps its time, because Git compares it with that of each file.
            shutil.copy2(index, scratch / "index")
        (scratch / "objects/info").mkdir(parents=True)
        (scratch / "objects/info/alternates").write_text(f"{objects}\n")
        self.environment.update(GIT_INDEX_FILE=str(scratch / "index"), GIT_OBJECT_DIRECTORY=str(scratch / "objects"))
        self.git("add", "--all")

    def git_path(self, name: str) -> Path:
        return ROOT / self.git("rev-parse", "--git-path", name).rstrip("\n")

    def git(self, *arguments: str, stdin: str = "") -> str:
        output = subprocess.check_output(["git", *arguments], input=os.fsencode(stdin), cwd=ROOT, env=self.environment)
        return os.fsdecode(output)

    def fields(self, command: str, *arguments: str, stdin: str = "") -> list[str]:
        """Returns the fields of a command's output. Paths aren't quoted."""
        return self.git(command, "-z", *arguments, stdin=stdin).split("\0")[:-1]

    def contains(self, commit: str) -> bool:
        """Whether the commit is HEAD or one of its ancestors."""
        command = ["git", "merge-base", "--is-ancestor", commit, "HEAD"]
        return subprocess.run(command, cwd=ROOT, env=self.environment, stderr=subprocess.DEVNULL).returncode == 0

    def files(self) -> list[str]:
        """Returns the regular files that Git doesn't ignore, relative to the root."""
        paths = self.fields("ls-files")
        return [path for path in paths if (ROOT / path).is_file() and not (ROOT / path).is_symlink()]

    def generated_files(self, paths: list[str]) -> set[str]:
        fields = self.fields("check-attr", "--stdin", "linguist-generated", stdin="\0".join(paths))
        values = zip(fields[0::3], fields[2::3], strict=True)
        return {path for path, value in values if value in ("set", "true")}
