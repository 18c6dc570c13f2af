"""`Scripts/lint` finds a planted fault with each tool, and leaves exempt and generated files alone."""

import os
import re
import shutil

import pytest
import support
from support import BUILD, REPOSITORY

pytestmark = pytest.mark.scripts

PACKAGE = "Sources/Clients/reeve-python"
TOOLS = BUILD / "adapters-tools"
COPIED_FILES = [
    *(".clang-format", ".clang-tidy", ".gitattributes", ".gitignore", ".shellcheckrc", ".swift-format", "ruff.toml"),
    *("Scripts/lint", "Scripts/prepare.sh", "Scripts/python-tools"),
    *(f"{PACKAGE}/install", f"{PACKAGE}/pyproject.toml", f"{PACKAGE}/tests/requirements.txt"),
]

CLEAN_FILES = {
    "Examples/New.swift": "let answer = 42\n",
    "Scripts/new.py": "def double(number: int) -> int:\n    return 2 * number\n",
    "Scripts/new-python": '#!/usr/bin/env python3\nprint("hello")\n',
    "Scripts/new-shell": '#!/bin/sh\necho "$1"\n',
    "Sources/new.c": '#include "new.h"\n\nint share(int total) {\n  int parts = 2;\n  return twice(total) / parts;\n}\n',
    "Sources/new.h": "static inline int twice(int number) {\n  return 2 * number;\n}\n",
    "Sources/new.js": "export class List {\n  #rows = [];\n  first() {\n    return this.#rows[0]?.name;\n  }\n}\n",
    f"{PACKAGE}/src/new.py": '"""A module."""\n\nANSWER: int = 42\n',
    "Tests/test_new.py": "def test_sum(number):\n    assert number + 0 == number\n",
}
# Each fault has its tool, its file, and a replacement in that file.
FORMAT_FAULTS = [
    ("swift format", "Examples/New.swift", " = ", "  =  "),
    ("ruff format", "Tests/test_new.py", " + ", "+"),
    ("clang-format", "Sources/new.c", " / ", "/"),
    ("clang-format", "Sources/new.js", " = ", "="),
    ("shfmt", "Scripts/new-shell", "echo", "   echo"),
]
OTHER_FAULTS = [
    ("swift format", "Examples/New.swift", "42", 'Int("42")!'),
    ("ruff check", "Tests/test_new.py", "+ 0", "+ undefined"),
    ("mypy", "Scripts/new.py", "number: int", "number"),
    ("mypy", "Scripts/new-python", '"hello"', '"hello" + 1'),
    ("mypy", f"{PACKAGE}/src/new.py", "42", '"42"'),
    ("clang-tidy", "Sources/new.c", "parts = 2", "parts = 0"),
    ("clang-tidy", "Sources/new.h", "2 * number", "number - number"),
    ("ESLint", "Sources/new.js", "this.#rows[0]", "rows[0]"),
    ("ShellCheck", "Scripts/new-shell", '"$1"', "$1"),
]


def faulty_script(word):
    """A script that ShellCheck rejects. Scripts with different words share almost no line."""
    return "#!/bin/sh\n" + "".join(f"echo $1 {word} {word} {number}\n" for number in range(40))


OLD_FILES = {
    "old.sh": faulty_script("old"),
    "Examples/Old.swift": "let old  =  1\n",
    "Scripts/runners/old.py": "import os\ndef greet(name): return 'hello ' + name\nwrong: int = ''\n",
    "Sources/Old.swift": "let old = 1\n",
    "Sources/old.c": "int old(void){return 1/0;}\n",
    "Sources/old.js": "var old=unknown\n",
}


class Clone:
    def __init__(self, root):
        self.root = root

    def git(self, *arguments):
        author = ["-c", "user.name=Test", "-c", "user.email=test@example.org"]
        return support.output_of("git", *author, *arguments, cwd=self.root)

    def commit(self):
        self.git("add", "--all")
        self.git("commit", "--message=A change")

    def write(self, files):
        for path, text in files.items():
            (self.root / path).parent.mkdir(parents=True, exist_ok=True)
            (self.root / path).write_text(text)

    def replace(self, path, old, new):
        text = (self.root / path).read_text()
        assert old in text
        self.write({path: text.replace(old, new)})

    def move(self, source, target):
        (self.root / source).rename(self.root / target)

    def lint(self, *arguments):
        # The clone uses the installed tools.
        tools = self.root / ".build" / TOOLS.name
        if not tools.exists():
            tools.parent.mkdir()
            tools.symlink_to(TOOLS)
        variables = os.environ | {"PATH": f"{os.environ['PATH']}:{support.SWIFT.parent}"}
        return support.run(self.root / "Scripts/lint", *arguments, cwd=self.root, env=variables)

    def rejected_scripts(self, *arguments):
        ended = self.lint(*arguments)
        scripts = set(re.findall(r"^In \./(.*) line \d+:$", ended.stdout, re.MULTILINE))
        assert failed_tools(ended) == (["ShellCheck"] if scripts else []), ended.stdout
        assert ended.returncode == (1 if scripts else 0), ended.stderr
        return scripts


def failed_tools(ended):
    summary = re.search(r"^lint: failed: (.*)$", ended.stdout, re.MULTILINE)
    return summary[1].split(", ") if summary else []


@pytest.fixture
def clone(tmp_path):
    """A repository whose baseline has `Scripts/lint` and `OLD_FILES`."""
    # Otherwise the clone would install its own package into the tools of this checkout.
    for path in "pyproject.toml", "tests/requirements.txt":
        source = REPOSITORY / PACKAGE / path
        assert (TOOLS / source.name).read_text() == source.read_text(), "run Scripts/setup scripts"
    clone = Clone(tmp_path / "clone")
    for directory in "Scripts/linters", "proto":
        shutil.copytree(REPOSITORY / directory, clone.root / directory)
    for path in COPIED_FILES:
        (clone.root / path).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(REPOSITORY / path, clone.root / path)
    clone.write(OLD_FILES)
    clone.git("init", "--initial-branch=main")
    clone.commit()
    clone.write({"Scripts/linters/baseline": clone.git("rev-parse", "HEAD")})
    clone.commit()
    return clone


# MARK: Tools


@pytest.mark.parametrize("tool, path, old, new", FORMAT_FAULTS + OTHER_FAULTS)
def test_a_planted_fault_fails_only_its_tool(clone, tool, path, old, new):
    clone.write(CLEAN_FILES)
    clone.replace(path, old, new)
    ended = clone.lint(path)
    assert ended.returncode == 1, ended.stderr
    assert failed_tools(ended) == [tool], ended.stdout
    assert path in ended.stdout


def test_fix_formats_new_files_and_no_exempt_one(clone):
    clone.write(CLEAN_FILES)
    for _, path, old, new in FORMAT_FAULTS:
        clone.replace(path, old, new)
    output = support.checked_output(clone.lint("--fix"))
    assert f"files checked: {len([*CLEAN_FILES, 'Sources/Old.swift'])}\n" in output
    expected = CLEAN_FILES | OLD_FILES
    assert {path: (clone.root / path).read_text() for path in expected} == expected


def test_new_python_may_call_an_exempt_module_without_types(clone):
    clone.write({"Scripts/runners/new.py": 'from old import greet\n\nprint(greet("you"))\n'})
    assert "files checked: 1\n" in support.checked_output(clone.lint("Scripts"))


def test_old_swift_in_sources_is_checked(clone):
    clone.replace("Sources/Old.swift", " = ", "  =  ")
    assert failed_tools(clone.lint()) == ["swift format"]


# MARK: Files


def test_new_files_are_checked_unless_generated_or_ignored(clone):
    clone.write({"committed.sh": faulty_script("a")})
    clone.commit()
    others = ["staged.sh", "untracked ü.sh", "Sources/Shared/ReeveWire/Generated/made.sh", ".build-2/ignored.sh"]
    clone.write(dict.fromkeys(others, faulty_script("b")))
    clone.git("add", "staged.sh")
    status = clone.git("status", "--short")
    assert clone.rejected_scripts() == {"committed.sh", "staged.sh", "untracked ü.sh"}
    assert clone.git("status", "--short") == status


def test_a_file_stays_exempt_through_moves_and_rewrites(clone):
    clone.move("old.sh", "moved.sh")
    assert clone.rejected_scripts() == set()
    clone.commit()
    clone.write({"moved.sh": faulty_script("rewritten")})
    assert clone.rejected_scripts() == set()
    clone.commit()
    clone.move("moved.sh", "Scripts/last")
    clone.replace("Scripts/last", " 7\n", " seven\n")
    clone.commit()
    assert clone.rejected_scripts() == set()


def test_a_move_on_a_merged_branch_keeps_the_exemption(clone):
    clone.git("switch", "--create", "side")
    clone.move("old.sh", "moved.sh")
    clone.commit()
    clone.git("switch", "main")
    clone.replace("old.sh", " 7\n", " seven\n")
    clone.write({"new.sh": faulty_script("new")})
    clone.commit()
    clone.git("merge", "--no-edit", "side")
    assert clone.rejected_scripts() == {"new.sh"}


def test_a_copy_is_checked(clone):
    clone.write({"copy.sh": OLD_FILES["old.sh"]})
    assert clone.rejected_scripts() == {"copy.sh"}


def test_a_new_file_at_the_path_of_a_moved_one_is_checked(clone):
    clone.move("old.sh", "moved.sh")
    clone.write({"old.sh": faulty_script("successor")})
    assert clone.rejected_scripts() == {"old.sh"}
    clone.commit()
    assert clone.rejected_scripts() == {"old.sh"}


def test_the_path_of_a_deleted_file_is_exempt_only_if_that_file_returns(clone):
    (clone.root / "old.sh").unlink()
    clone.commit()
    clone.write({"old.sh": faulty_script("successor")})
    assert clone.rejected_scripts() == {"old.sh"}
    clone.write({"old.sh": OLD_FILES["old.sh"]})
    assert clone.rejected_scripts() == set()


def test_a_shallow_clone_warns_and_checks_uncommitted_files(clone, tmp_path):
    shallow = Clone(tmp_path / "shallow")
    clone.git("clone", "--depth=1", clone.root.as_uri(), shallow.root)
    shallow.write({"new.sh": faulty_script("new")})
    assert shallow.rejected_scripts() == {"new.sh"}
    assert "git fetch --unshallow" in shallow.lint().stderr


def test_a_source_archive_warns_and_checks_swift_and_named_files(clone):
    shutil.rmtree(clone.root / ".git")
    clone.write({"new.sh": faulty_script("new")})
    assert clone.rejected_scripts("new.sh") == {"new.sh"}
    clone.replace("Sources/Old.swift", " = ", "  =  ")
    ended = clone.lint()
    assert failed_tools(ended) == ["swift format"]
    assert "no history" in ended.stderr
    assert not (clone.root / ".git").exists()


@pytest.mark.parametrize("argument, message", [("--fast", "unknown"), ("lost.py", "not found"), ("..", "outside")])
def test_an_invalid_argument_is_rejected(clone, argument, message):
    ended = clone.lint(argument)
    assert ended.returncode == 2
    assert message in ended.stderr
