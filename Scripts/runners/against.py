"""Compares two builds for `Scripts/bench --against`."""

import argparse
import json
import sys
from statistics import median

from figures import find_program, measure


def compare(rounds):
    """Yields a row for each figure. A round has the figures of this build and of the other one."""
    for key in dict.fromkeys(key for pair in rounds for figures in pair for key in figures):
        pairs = [(this.get(key), other.get(key)) for this, other in rounds]
        # Both runs of a round are close in time, so a drift of the machine hardly changes their ratio.
        ratios = [this / other for this, other in pairs if this is not None and other]
        row = {"name": key[0], "unit": key[1]}
        for column, values in zip(["this", "other", "ratio"], [*zip(*pairs), ratios]):
            known = [value for value in values if value is not None]
            row[column] = median(known) if known else None
        yield row | {"lowest": min(ratios, default=None), "highest": max(ratios, default=None)}


def cell(value):
    return value if isinstance(value, str) else "-" if value is None else f"{round(value, 3):.12g}"


def print_table(rows):
    lines = [[column.upper() for column in rows[0]]] + [list(map(cell, row.values())) for row in rows]
    widths = [max(map(len, column)) for column in zip(*lines)]
    for line in lines:
        print("  ".join(map(str.ljust, line, widths)).rstrip())


def main():
    usage = "%(prog)s --against DIRECTORY [--rounds N] [SCENARIO...] [--json] [OPTION...]"
    parser = argparse.ArgumentParser("Scripts/bench", usage, add_help=False, allow_abbrev=False)
    parser.add_argument("build", type=find_program)
    parser.add_argument("--against", type=find_program, required=True)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--json", action="store_true")
    options, words = parser.parse_known_args()
    if options.rounds < 2:
        parser.error(f"invalid --rounds {options.rounds}. A spread needs at least 2")
    rounds = []
    for index in range(options.rounds):
        print(f"round {index + 1} of {options.rounds}", file=sys.stderr)
        # The order alternates, so that neither build always pays for the writes of the other one.
        step = -1 if index % 2 else 1
        rounds.append([measure(program, *words) for program in [options.build, options.against][::step]][::step])
    if options.json:
        print(*map(json.dumps, compare(rounds)), sep="\n")
    else:
        print_table(list(compare(rounds)))


if __name__ == "__main__":
    main()
