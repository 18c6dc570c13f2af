"""Decides whether a command has behaved as documented. Reeve's sentences and tables can change, but its data can't."""

import re
from dataclasses import dataclass

from released.matching import matches_line, matches_lines
from released.pages import Example

QUOTED = re.compile(r"""'[^']*'|"[^"]*\"""")
# A call of `reeve` with its own arguments, which end at the command of a task.
CALL = re.compile(r"\breeve (.*?)(?= -- |[;&|()]|$)")
# These calls print only data, or their output is redirected.
DATA_CALL = re.compile(r"^(run|logs|exec|version)\b| (-q|--json|--print|-o (name|jsonl?|csv))\b| >")
MESSAGE_PREFIXES = ("reeve: ", "hint: ")
# A row of a table with a job or a task, and its state.
STATE_ROW = re.compile(r"([^\s…]+) +(?:[^\s…]+ +)?(pending|running|completed|failed|cancelled)\b")


@dataclass(frozen=True)
class Outcome:
    exit_code: int
    pipeline_exit_code: int
    """The code of the first command in the last pipeline."""
    stdout: tuple[str, ...]
    stderr: tuple[str, ...]


def find_fault(example: Example, outcome: Outcome) -> str:
    """Returns how an outcome contradicts an example. Empty: it doesn't."""
    # A search for Reeve's wording can find nothing, so the code of `reeve` counts.
    searches_wording = re.match(r"reeve .*\| grep ", example.command) and prints_wording(example)
    exit_code = outcome.pipeline_exit_code if searches_wording else outcome.exit_code
    if exit_code != example.exit_code:
        return f"the exit code is {exit_code} instead of {example.exit_code}"
    if example.command.endswith(" --help"):
        return find_missing_options(example, outcome)
    if prints_wording(example):
        return find_missing_row(example, outcome)
    return find_changed_data(example, outcome)


def prints_wording(example: Example) -> bool:
    if example.is_data:
        return False
    searches_messages = "2>&1 | grep " in example.command
    calls = CALL.findall(QUOTED.sub("_", example.command))
    return searches_messages or any(not DATA_CALL.search(call) for call in calls)


def find_missing_options(example: Example, outcome: Outcome) -> str:
    text = "\n".join(outcome.stdout)
    missing = [name for name in example.shown if not re.search(rf"(?<![\w-]){name}(?![\w-])", text)]
    return f"the help lacks {', '.join(missing)}" if missing else ""


def find_missing_row(example: Example, outcome: Outcome) -> str:
    """A table must list the page's jobs and tasks in their order and with their states. Its columns can change."""
    if not example.command.startswith(("reeve ps", "reeve results")):
        return ""
    remaining_rows = (set(line.split()) for line in outcome.stdout)
    for row in filter(None, map(STATE_ROW.match, example.shown)):
        name, state = row.groups()
        if not any({name, state} <= cells for cells in remaining_rows):
            return f"the table lacks {name} as {state}, or has another order"
    return ""


def find_changed_data(example: Example, outcome: Outcome) -> str:
    shown = [line for line in example.shown if not line.startswith(MESSAGE_PREFIXES)]
    printed = [line for line in outcome.stdout if not line.startswith(MESSAGE_PREFIXES)]
    if example.exit_code and " --json" in example.command:
        # An error in JSON goes to standard error.
        printed += [line for line in outcome.stderr if line.startswith("{")]
    if example.command.startswith("reeve logs "):
        # A page mixes both streams of a task.
        shown = [line for line in shown if not any(matches_line(line, error) for error in outcome.stderr)]
    return "" if matches_lines(shown, printed) else "the output differs from the page"
