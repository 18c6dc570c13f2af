"""Reads expectations.toml and exceptions.toml, which amend the examples of pages."""

import dataclasses
import functools
import tomllib
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from released.pages import Example


@dataclass(frozen=True)
class Amendment:
    """An entry of either file. expectations.toml describes the keys."""

    page: str
    command: str
    occurrence: int = 1
    exit_code: int | None = None
    shown: Sequence[str] | None = None
    without: Sequence[str] = ()

    def names(self, page: str, example: Example) -> bool:
        return (self.page, self.command, self.occurrence) == (page, example.command, example.occurrence)

    def apply(self, example: Example) -> Example:
        shown = example.shown if self.shown is None else self.shown
        return dataclasses.replace(
            example,
            exit_code=example.exit_code if self.exit_code is None else self.exit_code,
            shown=tuple(line for line in shown if line not in self.without),
            is_data=example.is_data or self.shown is not None,
        )


@dataclass(frozen=True, kw_only=True)
class AllowedBreak(Amendment):
    """An entry of exceptions.toml."""

    version: str
    changelog: str
    until: str = ""

    def holds_in(self, version: str) -> bool:
        return version_numbers(version) >= version_numbers(self.version)

    def is_in_changelog(self, changelog: str) -> bool:
        """Whether a heading or a bold title in the section of the version names this break."""
        sections = [section for section in changelog.split("\n## ")[1:] if section.split()[0] == self.version]
        titles = [f"**{self.changelog}**", f"**{self.changelog}.**", f"### {self.changelog}\n"]
        return any(title in section for section in sections for title in titles)


def version_numbers(version: str) -> list[int]:
    return [int(part) for part in version.split(".")]


@functools.cache
def read_expectations() -> list[Amendment]:
    pages = tomllib.loads(Path(__file__).with_name("expectations.toml").read_text())
    return [Amendment(page, **entry) for page, entries in pages.items() for entry in entries]


def read_exceptions() -> list[AllowedBreak]:
    pages = tomllib.loads(Path(__file__).with_name("exceptions.toml").read_text())
    return [AllowedBreak(page, **entry) for page, entries in pages.items() for entry in entries]
