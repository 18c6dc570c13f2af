"""A kept build gives the same program as a new one. A tiny package takes the place of Reeve, and SwiftPM builds it."""

import fcntl
import os
import subprocess

import pytest
import support
from support import SWIFT
from tiny_package import BUILD, Clone

pytestmark = [pytest.mark.scripts, pytest.mark.needs(SWIFT)]


@pytest.fixture(scope="module")
def kept(tmp_path_factory):
    return tmp_path_factory.mktemp("kept")


@pytest.fixture
def first(tmp_path, kept):
    clone = Clone(tmp_path / "first", kept, main="print(word())", Word='func word() -> String { "old" }')
    assert clone.output() == "old\n"
    return clone


def test_a_new_clone_with_the_same_sources_compiles_nothing(first, kept, tmp_path):
    second = Clone(tmp_path / "second", kept, main="print(word())", Word='func word() -> String { "old" }')
    assert second.output() == "old\n"
    assert (second.root / ".build/unoptimised/build.log").read_text() == ""


def test_a_change_of_the_same_size_and_time_is_built_and_leaves_other_clones_alone(first, kept, tmp_path):
    second = Clone(tmp_path / "second", kept, main="print(word())", Word='func word() -> String { "new" }')
    assert second.output() == "new\n"
    assert support.output_of(first.root / ".build/unoptimised/reeve") == "old\n"


def test_a_changed_header_of_a_system_library_is_built(kept, tmp_path):
    clone = Clone(tmp_path, kept, main="import CShim\nprint(NUMBER)")
    assert clone.output() == "1\n"
    (tmp_path / "Sources/System/CShim/shim.h").write_text("#define NUMBER 2")
    assert clone.output() == "2\n"


def test_a_deleted_file_fails_the_build_and_the_error_names_the_clone(first):
    (first.root / "Sources/reeve/Word.swift").unlink()
    ended = first.build()
    assert ended.returncode == 1 and f"{first.root}/Sources/reeve/main.swift:1:7: error:" in ended.stderr


def test_damage_is_found_although_size_and_time_stay(first, kept):
    program = kept / "unoptimised/reeve/.build/release/reeve"
    before = program.stat()
    program.write_bytes(program.read_bytes().replace(b"old", b"bad"))
    os.utime(program, ns=(before.st_atime_ns, before.st_mtime_ns))
    assert first.output() == "old\n"


def test_a_build_waits_for_the_lock(first, kept):
    with open(kept / "unoptimised.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        build = subprocess.Popen(BUILD, stdout=subprocess.PIPE, text=True, **first.options)
        assert "Waiting for another build" in build.stdout.readline()
    build.communicate()
    assert build.returncode == 0


@pytest.mark.parametrize("obstacle", ["kept", "kept/unoptimised/notes"])
def test_a_directory_with_other_files_stays_and_the_clone_has_the_build(tmp_path, obstacle):
    (tmp_path / obstacle).parent.mkdir(parents=True, exist_ok=True)
    (tmp_path / obstacle).write_text("mine")
    assert Clone(tmp_path / "clone", tmp_path / "kept", main='print("own")').output() == "own\n"
    assert (tmp_path / obstacle).read_text() == "mine"
