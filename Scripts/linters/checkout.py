"""The files of a checkout as Git sees them, including uncommitted and untracked ones."""

import os
import shutil
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


class Checkout:
    """Runs Git with a copy of the index in `scratch`, so that the user's index stays as it is."""

    def __init__(self, scratch: Path) -> None:
        self.environment = dict(os.environ)
        if (ROOT / ".git").exists():
            index = ROOT / self.git("rev-parse", "--git-path", "index").rstrip("\n")
            if index.exists():
                # Git compares the time of the index with that of each file.
                shutil.copy2(index, scratch / "index")
        else:
            # A source archive gets an empty repository, so that .gitignore and .gitattributes apply.
            self.environment.update(GIT_DIR=str(scratch / "repository"), GIT_WORK_TREE=str(ROOT))
            self.git("init", "--quiet")
        self.environment["GIT_INDEX_FILE"] = str(scratch / "index")
        # Git then finds a move, also if the new path is untracked.
        self.git("add", "--all", "--intent-to-add")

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
        paths = sorted(set(self.fields("ls-files")))
        return [path for path in paths if (ROOT / path).is_file() and not (ROOT / path).is_symlink()]

    def generated_files(self, paths: list[str]) -> set[str]:
        fields = self.fields("check-attr", "--stdin", "linguist-generated", stdin="\0".join(paths))
        values = zip(fields[0::3], fields[2::3], strict=True)
        return {path for path, value in values if value in ("set", "true")}
