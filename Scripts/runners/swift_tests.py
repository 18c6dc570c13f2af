"""Finds the Swift tests in their sources, so that a filter selects targets before they are built."""

import functools
import re

from workspace import ROOT

# `swift format` indents each member further than its type.
DECLARATION = re.compile(r"(?:^|[ )])(struct|class|enum|extension|func) (`[^`]+`|[\w.]+)")
TEXT = re.compile(r'(?s)(#*)""".*?"""\1|`[^`\n]*`|"(?:\\.|[^"\\\n])*"|//[^\n]*')


def read_tests(target, file):
    """Yields the IDs of a file's tests, as Swift Testing filters them. They lack the labels of arguments, and the line."""
    code = TEXT.sub(lambda text: text[0] if text[0].startswith("`") else '""', file.read_text())
    types, is_test = [], False
    for line in code.splitlines():
        is_test = is_test or "@Test" in line
        if not (declaration := DECLARATION.search(line)):
            continue
        indent, (kind, name) = len(line) - len(line.lstrip()), declaration.groups()
        types = [(depth, outer) for depth, outer in types if depth < indent]
        if kind != "func":
            types.append((indent, name.replace(".", "/")))
        elif is_test:
            yield f"{target}.{'/'.join([*(outer for _, outer in types), name])}()/{file.name}"
        is_test = False


@functools.cache
def all_tests():
    """Returns the IDs by target."""
    folders = [*ROOT.glob("Tests/*Tests"), *ROOT.glob("Tests/Unit/*Tests")]
    tests = {each.name: [test for file in each.rglob("*.swift") for test in read_tests(each.name, file)] for each in folders}
    return {target: found for target, found in sorted(tests.items()) if found}


def matches(pattern, test):
    """A pattern also selects a test by the ID of one of its suites."""
    return any(re.search(pattern, test[: end.start()]) for end in re.finditer("/|$", test))


def targets_with(pattern, without=()):
    """Returns the targets with a test that matches `pattern`, and none of `without`."""

    def is_selected(test):
        return matches(pattern, test) and not any(re.search(each, test) for each in without)

    return [target for target, tests in all_tests().items() if any(map(is_selected, tests))]
