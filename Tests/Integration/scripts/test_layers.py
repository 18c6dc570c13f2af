"""The files of each program in C form layers. The symbols of their objects show which file uses which."""

import graphlib
import itertools

import pytest

import support

pytestmark = [pytest.mark.scripts, pytest.mark.needs("cc", "nm", "pkg-config")]

SOURCES = support.REPOSITORY / "Sources"
FOLDERS = sorted({path.parent for pattern in ("Node/*/*.c", "System/*/*.c") for path in SOURCES.glob(pattern)})


def symbols_of(path, selection):
    return {line.split()[0] for line in support.output_of("nm", "--portability", "--extern-only", selection, path).splitlines()}


def check_layers(directory):
    objects = sorted(directory.glob("*.o"))
    assert len(objects) > 1
    defined = {path.stem: symbols_of(path, "--defined-only") for path in objects}
    needed = {path.stem: symbols_of(path, "--undefined-only") for path in objects}
    users = {file: [user for user in needed if needed[user] & defined[file]] for file in defined}
    try:
        graphlib.TopologicalSorter(users).prepare()
    except graphlib.CycleError as error:
        steps = itertools.pairwise(error.args[1])
        lines = [f"{user}.c uses {', '.join(sorted(needed[user] & defined[file]))} of {file}.c" for user, file in steps]
        raise AssertionError("\n".join(["these files form a cycle:", *lines])) from None


@pytest.mark.parametrize("folder", FOLDERS, ids=lambda folder: folder.name)
def test_the_files_of_a_program_form_no_cycle(folder, tmp_path):
    pmix_options = support.output_of("pkg-config", "--cflags", "pmix").split()
    support.output_of("cc", "-c", f"-I{folder}/include", *pmix_options, *folder.glob("*.c"), cwd=tmp_path)
    check_layers(tmp_path)


@pytest.mark.needs("make", "protoc-c", "/usr/include/grpc/grpc.h")
def test_the_files_of_libreeve_form_no_cycle(tmp_path):
    support.output_of("make", "-C", SOURCES / "Clients/libreeve", f"BUILD={tmp_path}", "CFLAGS=-O0", tmp_path / "libreeve.a")
    check_layers(tmp_path / "release")
