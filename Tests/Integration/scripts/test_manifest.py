"""The manifest declares each import. SwiftPM also accepts a module that only a dependency declares."""

import json
import os
import re

import pytest
import support
from support import REPOSITORY, SWIFT

pytestmark = [pytest.mark.scripts, pytest.mark.needs(SWIFT)]

IMPORT = re.compile(r"(?m)^ *(?:[@\w]+ )*import (?:[a-z]+ )?([A-Z]\w*)[\w.]*$")
TOOLCHAIN_MODULES = {
    "CoreFoundation",
    "Dispatch",
    "Foundation",
    "FoundationEssentials",
    "Glibc",
    "Synchronization",
    "Testing",
}
UNIT_TESTS = {folder.name for folder in REPOSITORY.glob("Tests/Unit/*Tests")}
OTHER_TESTS = {folder.name for folder in REPOSITORY.glob("Tests/*Tests") if any(folder.rglob("*.swift"))}


def read_targets(scratch, **variables):
    command = [SWIFT, "package", "--package-path", REPOSITORY, "--scratch-path", scratch, "dump-package"]
    return json.loads(support.output_of(*command, env=os.environ | variables))["targets"]


def names_of_tests(targets):
    return {target["name"] for target in targets if target["type"] == "test"}


def test_each_target_declares_the_modules_that_it_imports(tmp_path):
    targets = read_targets(tmp_path, REEVE_BUILD_SELECTION=" ".join(UNIT_TESTS | OTHER_TESTS))
    assert names_of_tests(targets) == UNIT_TESTS | OTHER_TESTS
    undeclared = set()
    for target in targets:
        declared = {details[0] for dependency in target["dependencies"] for details in dependency.values()}
        files = (REPOSITORY / target["path"]).rglob("*.swift")
        imported = {module for file in files for module in IMPORT.findall(file.read_text())}
        undeclared |= {f"{target['name']} imports {module}" for module in imported - declared - TOOLCHAIN_MODULES}
    assert undeclared == set()


def test_plain_swift_test_has_all_unit_tests_and_no_others(tmp_path):
    assert names_of_tests(read_targets(tmp_path)) == UNIT_TESTS


def test_plain_swift_run_builds_each_program_that_reeve_starts(tmp_path):
    targets = {target["name"]: target for target in read_targets(tmp_path)}
    programs = {name for name, target in targets.items() if target["type"] == "executable"}
    helpers = {name for name in programs if targets[name]["path"].startswith("Sources/")} - {"ReeveProgram"}
    dependencies = {details[0] for each in targets["ReeveProgram"]["dependencies"] for details in each.values()}
    assert dependencies & programs == helpers
