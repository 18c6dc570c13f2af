"""Selects the files for `Scripts/lint`, runs the tools, and prints their findings."""

import argparse
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from c_analysis import clang_tidy_calls
from checkout import ROOT, Checkout
from exemptions import exempt_files
from languages import Language, language_of
from python_types import mypy_calls
from tools import TOOLS, Call


class Selection:
    """The files to check, which are those at or below `targets`."""

    def __init__(self, checkout: Checkout, targets: list[Path]) -> None:
        files = checkout.files()
        self.exempt = exempt_files(checkout, named_paths={str(target) for target in targets})
        skipped = self.exempt | checkout.generated_files(files)
        wanted = [path for path in files if any(map(Path(path).is_relative_to, targets))]
        self.languages = {path: language_of(Path(path)) for path in wanted if path not in skipped}

    def paths_in(self, *languages: Language) -> list[str]:
        return [path for path, language in self.languages.items() if language in languages]


def fix_calls(selection: Selection) -> list[Call]:
    calls = []
    for tool in TOOLS:
        paths = selection.paths_in(*tool.languages)
        if paths and tool.fix_options is not None:
            calls.append(tool.call(tool.fix_options, paths))
    return calls


def check_calls(selection: Selection, scratch: Path) -> list[Call]:
    calls = [tool.call(tool.check_options, paths) for tool in TOOLS if (paths := selection.paths_in(*tool.languages))]
    calls += mypy_calls(selection.paths_in(Language.PYTHON), selection.exempt)
    calls += clang_tidy_calls(selection.paths_in(Language.C), scratch)
    return calls


def run_calls(calls: list[Call]) -> set[str]:
    """Prints the output of each call that fails, and returns the names of their tools."""
    failed_tools = set()
    for call in calls:
        ended = call.run()
        if ended.returncode != 0:
            print(f"--- {call.tool}\n{ended.stdout}", flush=True)
            failed_tools.add(call.tool)
    return failed_tools


def lint(targets: list[Path], applies_fixes: bool, scratch: Path) -> int:
    selection = Selection(Checkout(scratch), targets)
    failed_tools = run_calls(fix_calls(selection)) if applies_fixes else set()
    failed_tools |= run_calls(check_calls(selection, scratch))
    if failed_tools:
        print(f"lint: failed: {', '.join(sorted(failed_tools))}")
        if not applies_fixes:
            print("hint: `Scripts/lint --fix` corrects the format")
        return 1
    print(f"lint: passed, files checked: {len(selection.paths_in(*Language))}")
    return 0


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("--fix", action="store_true")
    parser.add_argument("paths", nargs="*", type=Path)
    options = parser.parse_intermixed_args()
    paths = options.paths or [ROOT]
    for path in paths:
        if not path.is_relative_to(ROOT):
            print(f'lint: "{path}" is outside of the checkout\nhint: name a path in {ROOT}', file=sys.stderr)
            return 2
    os.chdir(ROOT)
    try:
        with tempfile.TemporaryDirectory(prefix="reeve-lint-") as scratch:
            return lint([path.relative_to(ROOT) for path in paths], options.fix, Path(scratch))
    except subprocess.CalledProcessError as error:
        print(f"lint: `{' '.join(error.cmd[:2])}` exited with {error.returncode}", file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main())
