"""Reads the examples of pages, in the notation of the first release.

In a block that is marked `sh`, a line that starts with `$ ` is a command, and the following lines are its output.
A block with a title is a file. A line `<!-- test: MARKER -->` names a need of the page.
"""

import re
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

from released.release import Release

MANUAL = "Sources/Manual/"
HELP_PAGE = "help"
BLOCK = re.compile(r"^```([^\n]*)\n(.*?)^```$", re.MULTILINE | re.DOTALL)


@dataclass(frozen=True)
class Example:
    command: str
    shown: tuple[str, ...] = ()
    """The lines of output on the page."""
    occurrence: int = 1
    """Counts equal commands of a page."""
    exit_code: int = 0
    is_data: bool = False
    """Whether to compare the output, even if the command also prints Reeve's wording."""


@dataclass(frozen=True)
class Page:
    name: str
    examples: tuple[Example, ...]
    markers: frozenset[str]


def parse_page(name: str, text: str) -> Page:
    steps = []
    for kind, content in BLOCK.findall(text):
        if kind == "sh":
            steps += [step.splitlines() for step in re.split(r"^\$ ", content, flags=re.MULTILINE)[1:]]
        elif title := re.search(r'title="(.+)"', kind):
            # The path isn't quoted, so that the shell expands `~`.
            steps.append([f"cat >{title[1]} <<'END_OF_FILE'\n{content}END_OF_FILE"])
    examples = []
    counts: Counter[str] = Counter()
    for command, *shown in steps:
        counts[command] += 1
        examples.append(Example(command, tuple(shown), counts[command]))
    markers = re.findall(r"^<!-- test: (.+) -->$", text, re.MULTILINE)
    return Page(name, tuple(examples), frozenset(markers))


def manual_pages(release: Release) -> list[Page]:
    texts = release.texts("README.md", ".md") | release.texts(MANUAL, ".md")
    pages = [parse_page(path.removeprefix(MANUAL), text) for path, text in texts.items()]
    return [page for page in pages if page.examples and "no examples" not in page.markers]


def program_pages() -> list[Page]:
    """Returns a page for each section of programs.md, which runs the programs in Examples."""
    text = Path(__file__).with_name("programs.md").read_text()
    sections = re.split(r"^## ", text, flags=re.MULTILINE)[1:]
    return [parse_page(section.partition("\n")[0], section) for section in sections]


def help_page(release: Release) -> Page:
    """Returns a page that asks each command of the manual's reference for its options."""
    examples = []
    for text in release.texts("Tests/TidyTests/Help", ".txt").values():
        command = re.findall(r"^Usage: (reeve(?: [a-z][a-z-]*)*)", text, re.MULTILINE)[0]
        spellings = re.findall(r"^  (?:(-\w), )?(--[\w-]+)", text, re.MULTILINE)
        options = [option for pair in spellings for option in pair if option]
        examples.append(Example(f"{command} --help", (command, *options)))
    return Page(HELP_PAGE, tuple(examples), frozenset(["no cluster"]))


def all_pages(release: Release) -> dict[str, Page]:
    """Returns the pages by their names. Empty: this clone lacks the commit."""
    pages = [*manual_pages(release), *program_pages(), help_page(release)] if release.exists else []
    return {page.name: page for page in pages}
