#!/usr/bin/env python3
"""Estimates pi by throwing darts, and resumes where an earlier attempt of the same task stopped.

Usage: pi.py BATCHES

The state is a small file in the directory that REEVE_CHECKPOINT names. Reeve saves this directory periodically.
The file is written under another name and then renamed, so a checkpoint never contains a partial file.
"""

import json
import os
import random
import sys

DARTS = 20_000  # in a batch


def load(path):
    try:
        with open(path, encoding="utf-8") as file:
            return json.load(file)
    except FileNotFoundError:
        return {"batch": 0, "hits": 0}


def store(path, state):
    with open(path + ".new", "w", encoding="utf-8") as file:
        json.dump(state, file)
    os.replace(path + ".new", path)


def throw(batch):
    """Throws one batch. Each batch has a fixed seed, so that interruptions don't change the result."""
    dice = random.Random(batch)
    return sum(dice.random() ** 2 + dice.random() ** 2 < 1 for _ in range(DARTS))


def main():
    batches = int(sys.argv[1])
    path = os.path.join(os.environ.get("REEVE_CHECKPOINT", "."), "pi.json")
    state = load(path)
    print(f"begins at batch {state['batch']}", file=sys.stderr, flush=True)
    while state["batch"] < batches:
        state["hits"] += throw(state["batch"])
        state["batch"] += 1
        store(path, state)
    print(f"{4 * state['hits'] / (batches * DARTS):.6f}")


if __name__ == "__main__":
    main()
