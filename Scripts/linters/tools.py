"""The formatters and linters of each language. Paths are relative to the root, which is the current directory."""

import subprocess
from dataclasses import dataclass

from languages import Language


@dataclass
class Call:
    tool: str
    """The name in the report."""
    command: list[str]

    def run(self) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            self.command,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            errors="replace",
        )


@dataclass
class Tool:
    """A program that takes all files of its languages at once."""

    name: str
    languages: set[Language]
    command: str
    check_options: str = ""
    fix_options: str | None = None
    """`None`: the tool changes no file."""

    def call(self, options: str, paths: list[str]) -> Call:
        # With "./", no path looks like an option.
        return Call(self.name, [*self.command.split(), *options.split(), *(f"./{path}" for path in paths)])


TOOLS = [
    Tool("swift format", {Language.SWIFT}, "swift format", "lint --strict --parallel", "format --in-place --parallel"),
    Tool("ruff check", {Language.PYTHON}, "ruff check --no-cache", fix_options="--select=I --fix-only"),
    Tool("ruff format", {Language.PYTHON}, "ruff format --no-cache", "--diff", fix_options=""),
    # Debian's default version doesn't know C23.
    Tool("clang-format", {Language.C, Language.JAVASCRIPT}, "clang-format-19", "--dry-run --Werror", "-i"),
    Tool(
        "ESLint",
        {Language.JAVASCRIPT},
        # Only Debian's own Node.js finds Debian's modules without this variable.
        "env NODE_PATH=/usr/share/nodejs /usr/bin/eslint",
        "--no-eslintrc --no-ignore --config=Scripts/linters/eslint.json --format=unix",
    ),
    Tool("shfmt", {Language.SHELL}, "shfmt --indent=2 --case-indent", "--diff", "--write"),
    Tool("ShellCheck", {Language.SHELL}, "shellcheck"),
]
