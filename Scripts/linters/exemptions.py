"""Follows the exempt files of the baseline commit through the history, up to the working tree."""

import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from checkout import Checkout

BASELINE = Path(__file__).with_name("baseline").read_text().strip()
# With --break-rewrites, Git also finds a move if a new file takes the old path at once.
DIFF_OPTIONS = ["--raw", "--no-abbrev", "--find-renames", "--break-rewrites", "-l0"]


@dataclass
class Change:
    status: str
    """Git's letter: A (added), D (deleted), R (moved), C (moved, and the old path has another file), or another."""
    old_path: str
    new_path: str
    old_blob: str
    new_blob: str


def exempt_files(checkout: Checkout, named_paths: set[str]) -> set[str]:
    """Returns the present paths of the exempt files. `named_paths` aren't exempt if there is no history at all."""
    if checkout.contains(BASELINE):
        return follow_files(checkout, BASELINE)
    if checkout.contains("HEAD"):
        warn(
            f"this clone lacks commit {BASELINE[:9]}, so all committed files are exempt, except Swift",
            "if the clone is shallow, run `git fetch --unshallow`",
        )
        return follow_files(checkout, "HEAD")
    warn("this directory has no history, so all files are exempt, except Swift", "name each file that you have added")
    return set(filter(can_be_exempt, checkout.files())) - named_paths


def warn(problem: str, hint: str) -> None:
    print(f"lint: {problem}\nhint: {hint}", file=sys.stderr)


def can_be_exempt(path: str) -> bool:
    is_package_swift = path.endswith(".swift") and path.startswith(("Package.swift", "Sources/", "Tests/"))
    return not is_package_swift


def follow_files(checkout: Checkout, start: str) -> set[str]:
    exempt = set(filter(can_be_exempt, checkout.fields("ls-tree", "-r", "--name-only", start)))
    deleted_blobs: set[str] = set()
    for step in steps_since(checkout, start):
        departures = [change for change in step if change.status in "DRC" and change.old_path in exempt]
        moved = {change.new_path for change in departures if change.status != "D"}
        restored = {change.new_path for change in step if change.status == "A" and change.new_blob in deleted_blobs}
        deleted_blobs |= {change.old_blob for change in departures if change.status == "D"}
        exempt -= {change.old_path for change in departures}
        exempt |= moved | restored
    return exempt


def steps_since(checkout: Checkout, start: str) -> Iterator[list[Change]]:
    """Yields the changes of each commit, and last the uncommitted ones.

    A single comparison with `start` would lose a moved file, once its edits add up to half of it.
    """
    commits = checkout.git("rev-list", "--reverse", "--topo-order", "--no-merges", f"{start}..HEAD")
    yield from parse_steps(checkout.fields("diff-tree", "--stdin", "-r", *DIFF_OPTIONS, stdin=commits))
    yield from parse_steps(checkout.fields("diff-index", "--cached", *DIFF_OPTIONS, "HEAD"))


def parse_steps(output: list[str]) -> list[list[Change]]:
    """Parses Git's raw format, in which the ID of a commit precedes its changes."""
    steps: list[list[Change]] = [[]]
    fields = iter(output)
    for field in fields:
        if not field.startswith(":"):
            steps.append([])
            continue
        _, _, old_blob, new_blob, scored_status = field.split()
        status = scored_status[0]
        old_path = next(fields)
        new_path = next(fields) if status in "RC" else old_path
        steps[-1].append(Change(status, old_path, new_path, old_blob, new_blob))
    return steps
