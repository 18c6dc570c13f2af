"""Compares printed lines with those of a page.

`…` matches any text within a line. Alone on a line, it matches any number of lines. The number of blanks doesn't matter.
JSON must have the fields and values of the page, in any order and beside any others.
"""

import json
import re
from collections.abc import Sequence

ANY = "…"
# An object, with a prefix if it is a server-sent event. Or one field that grep has cut out.
JSON_LINE = re.compile(r'(?P<prefix>data: )?(?P<object>\{["…}].*)|(?P<field>"\w+":.*?),?')
JSON_STRING = r'"(?:\\.|[^"\\])*"'
# The manual says that these texts can change.
WORDING_FIELDS = {"message", "hint"}


def matches_lines(shown: Sequence[str], printed: Sequence[str]) -> bool:
    if not shown:
        return not printed
    if shown[0].strip() == ANY:
        return any(matches_lines(shown[1:], printed[start:]) for start in range(len(printed) + 1))
    return bool(printed) and matches_line(shown[0], printed[0]) and matches_lines(shown[1:], printed[1:])


def matches_line(shown: str, printed: str) -> bool:
    shown_json = JSON_LINE.fullmatch(shown.strip())
    if not shown_json:
        return matches_text(shown, printed)
    printed_json = JSON_LINE.fullmatch(printed.strip())
    if not printed_json or printed_json["prefix"] != shown_json["prefix"]:
        return False
    try:
        value = json.loads(object_text(printed_json))
    except ValueError:
        return False
    return matches_value(parse_abridged(object_text(shown_json)), value)


def matches_text(shown: str, printed: str) -> bool:
    parts = " ".join(shown.split()).split(ANY)
    pattern = ".*".join(re.escape(part) for part in parts)
    return bool(re.fullmatch(pattern, " ".join(printed.split())))


def object_text(line: re.Match[str]) -> str:
    return line["object"] or "{" + line["field"] + "}"


def parse_abridged(text: str) -> object:
    """Parses JSON in which `…` stands for a value, or for further fields."""

    def replace_outside_strings(pattern: str, replacement: str, text: str) -> str:
        return re.sub(f"({JSON_STRING})|{pattern}", lambda found: found[1] or replacement, text)

    text = replace_outside_strings(f":{ANY}", f':"{ANY}"', text)
    text = replace_outside_strings(f",?{ANY}(?=[]}}])|{ANY}", "", text)
    # A `…` can also hide closing braces.
    structure = re.sub(JSON_STRING, "", text)
    unclosed = structure.count("{") - structure.count("}")
    return json.loads(text + "}" * unclosed)


def matches_value(shown: object, printed: object) -> bool:
    if isinstance(shown, dict) and isinstance(printed, dict):
        stable_keys = shown.keys() - WORDING_FIELDS
        return shown.keys() <= printed.keys() and all(matches_value(shown[key], printed[key]) for key in stable_keys)
    if isinstance(shown, list) and isinstance(printed, list):
        return len(shown) == len(printed) and all(map(matches_value, shown, printed))
    if isinstance(shown, str) and isinstance(printed, str):
        return matches_text(shown, printed)
    return shown in (ANY, printed)
