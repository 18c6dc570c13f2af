"""Recognises the language of a file."""

import enum
import re
from pathlib import Path


class Language(enum.Enum):
    SWIFT = "Swift"
    PYTHON = "Python"
    C = "C"
    JAVASCRIPT = "JavaScript"
    SHELL = "shell"


SUFFIXES = {
    ".swift": Language.SWIFT,
    ".py": Language.PYTHON,
    ".pyi": Language.PYTHON,
    ".c": Language.C,
    ".h": Language.C,
    ".js": Language.JAVASCRIPT,
    ".mjs": Language.JAVASCRIPT,
    ".sh": Language.SHELL,
    ".bash": Language.SHELL,
}
FIRST_LINES = {
    re.compile(rb"#!.*[/ ]python[\d.]*\s"): Language.PYTHON,
    re.compile(rb"#!.*[/ ](ba|da)?sh\s"): Language.SHELL,
}
# Linux reads no more of the first line of a script.
FIRST_LINE_BYTES_MAX = 256


def language_of(path: Path) -> Language | None:
    if path.suffix in SUFFIXES:
        return SUFFIXES[path.suffix]
    with path.open("rb") as file:
        first_line = file.readline(FIRST_LINE_BYTES_MAX)
    return next((language for pattern, language in FIRST_LINES.items() if pattern.match(first_line)), None)
