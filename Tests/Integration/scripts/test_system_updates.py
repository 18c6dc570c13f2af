"""After an update of the system, a kept build gives the same program as a new one. Other packages cost no build."""

import os
import shutil
from pathlib import Path

import pytest
import support
from support import SWIFT
from tiny_package import MANIFEST, Clone

pytestmark = [pytest.mark.scripts, pytest.mark.needs(SWIFT, "cc", "ar")]

SOURCES = {
    "Package.swift": MANIFEST.replace('["CShim"]),', '["CShim", "Native"]), .target(name: "Native"),').replace(
        "  ]\n", "  ],\n  cxxLanguageStandard: .cxx17\n"
    ),
    "Sources/System/CShim/module.modulemap": 'module CShim [system] { header "shim.h" link "number" }',
    "Sources/System/CShim/shim.h": "#include <for_swift.h>\nint library(void), c(void), cxx(void);\n",
    "Sources/Native/include/Native.h": "",
    "Sources/Native/c.c": "#include <for_c.h>\nint c(void) { return FOR_C; }\n",
    "Sources/Native/cxx.cpp": '#include <array>\nextern "C" int cxx() { return FOR_CXX; }\n',
    "Sources/reeve/main.swift": "import CShim\nprint(FOR_SWIFT, c(), cxx(), library())\n",
}
# The program prints a number from each of these files.
FILES = {
    "for_swift.h": "#define FOR_SWIFT {}\n",
    "for_c.h": "#define FOR_C {}\n",
    "for_cxx.h": "#pragma once\n#define FOR_CXX {}\n",
    "libnumber.a": "int library(void) {{ return {}; }}\n",
}
PACKAGE_TIME = 1_700_000_000


class Machine:
    """A clone, and a directory with the headers and libraries of its system."""

    def __init__(self, root):
        self.system = root / "the system"
        self.system.mkdir()
        # The build precompiles this header.
        (self.system / "array").write_text("#pragma once\n#include <for_cxx.h>\n#include_next <array>\n")
        self.numbers = {}
        for name in FILES:
            self.install(name, 1)
        self.clone = Clone(root / "clone", root / "kept")
        for name, text in SOURCES.items():
            (self.clone.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.clone.root / name).write_text(text)
        self.variables = self.clone.options["env"]
        self.variables.update(dict.fromkeys(["C_INCLUDE_PATH", "CPLUS_INCLUDE_PATH", "LIBRARY_PATH"], str(self.system)))
        self.log = self.clone.root / ".build/unoptimised/build.log"

    def install(self, name, number, time=PACKAGE_TIME):
        """Replaces a file as dpkg does."""
        new, text = self.system / f"{name}.dpkg-new", FILES[name].format(number)
        if name.endswith(".a"):
            support.output_of("cc", "-c", "-x", "c", "-", "-o", "number.o", input=text, cwd=self.system)
            support.output_of("ar", "rc", new, "number.o", cwd=self.system)
        else:
            new.write_text(text)
        os.utime(new, (time, time))
        new.rename(self.system / name)
        self.numbers[name] = number

    def check_program(self):
        assert self.clone.output().split() == [str(number) for number in self.numbers.values()]

    def check_nothing_is_built(self):
        self.check_program()
        assert self.log.read_text() == ""

    def check_build_from_start(self, cause):
        assert f"Building from the start, because {cause}" in support.checked_output(self.clone.build())
        self.check_nothing_is_built()


@pytest.fixture(scope="module")
def shared_machine(tmp_path_factory):
    return Machine(tmp_path_factory.mktemp("machine"))


@pytest.fixture
def machine(shared_machine):
    shared_machine.check_program()
    return shared_machine


@pytest.mark.parametrize("name", FILES)
def test_a_new_content_of_the_same_size_and_time_is_built(machine, name):
    machine.install(name, machine.numbers[name] + 1, (machine.system / name).stat().st_mtime)
    machine.check_program()


@pytest.mark.parametrize("seconds", [-1000, 1000])
def test_a_precompiled_header_with_another_time_does_not_break_the_next_edit(machine, seconds):
    machine.install("for_cxx.h", machine.numbers["for_cxx.h"], PACKAGE_TIME + seconds)
    with open(machine.clone.root / "Sources/Native/cxx.cpp", "a") as source:
        source.write("// An edit.\n")
    machine.check_program()


def test_an_edit_keeps_the_inputs_of_the_other_files(machine):
    with open(machine.clone.root / "Sources/reeve/main.swift", "a") as source:
        source.write("print()\n")
    machine.check_program()
    assert "Linking reeve" in machine.log.read_text()
    assert "c.c" not in machine.log.read_text()
    assert "libnumber.a" not in machine.log.read_text()
    machine.install("for_c.h", machine.numbers["for_c.h"] + 1)
    machine.check_program()


def test_a_removed_header_fails_the_build_until_it_is_back(machine):
    (machine.system / "for_c.h").unlink()
    ended = machine.clone.build()
    machine.install("for_c.h", machine.numbers["for_c.h"] + 1)
    assert ended.returncode == 1
    assert "'for_c.h' file not found" in ended.stderr
    machine.check_program()


def test_an_unrelated_package_and_a_reinstalled_one_build_nothing(machine):
    for content in ("installed", "updated"):
        for name in ("unrelated.h", "libunrelated.a"):
            (machine.system / name).write_text(content)
        machine.check_nothing_is_built()
    for name, number in machine.numbers.items():
        machine.install(name, number, (machine.system / name).stat().st_mtime)
    machine.check_nothing_is_built()


@pytest.mark.parametrize("name", ["for_swift.h", "unrelated.h"])
def test_an_update_during_a_build_counts_only_if_the_build_has_read_the_file(tmp_path, name):
    machine = Machine(tmp_path)
    header, swift = machine.system / name, tmp_path / "bin/swift"
    swift.parent.mkdir()
    swift.write_text(f'#!/bin/sh\n"{SWIFT}" "$@" && echo "// An update." >>"{header}" && rm "$0"\n')
    swift.chmod(0o755)
    machine.variables["PATH"] = f"{swift.parent}:{machine.variables['PATH']}"
    machine.check_program()
    assert "An update" in header.read_text()
    if name in FILES:
        machine.check_build_from_start(header)
    else:
        machine.check_nothing_is_built()


@pytest.mark.isolated
@pytest.mark.own_process
def test_a_new_toolchain_of_the_same_version_builds_from_the_start(machine):
    toolchain = SWIFT.resolve().parents[1]
    if not (toolchain / "bin/swift-frontend").exists():
        pytest.skip("swift is a proxy")
    support.overlay(str(toolchain.relative_to("/")))
    machine.check_nothing_is_built()
    for name in ("bin/swift-frontend", "bin/clang", "lib/swift/linux/libswiftCore.so"):
        before = (toolchain / name).stat()
        with open(toolchain / name, "ab") as file:
            file.write(b"\0")
        os.utime(toolchain / name, ns=(before.st_atime_ns, before.st_mtime_ns))
        machine.check_build_from_start(toolchain / name)


@pytest.mark.isolated
@pytest.mark.own_process
def test_a_newer_gcc_beside_the_old_one_builds_from_the_start(machine):
    support.overlay("usr")
    old = Path(support.output_of("cc", "-print-libgcc-file-name").strip()).parent
    for folder in [old, *Path("/usr/include").glob(f"**/c++/{old.name}")]:
        shutil.copytree(folder, folder.with_name("99"), symlinks=True)
    machine.check_build_from_start(old.with_name("99"))
