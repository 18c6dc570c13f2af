"""Records the files of the machine that a build has read: headers, libraries and the toolchain.

A build is valid while each of them keeps its content and its time. SwiftPM would miss most changes, and clang would reject
its precompiled headers. The compilers and the linker name the files, so other packages of the system have no effect.
"""

import functools
import hashlib
import json
import os
import re
import subprocess
from collections.abc import Iterable
from pathlib import Path

RECORD = "inputs.json"
LINKED_FILES = "linked-files.d"
# With these options of `swift build`, the linker prints a line for each file, or for each member of an archive.
TRACE_OPTIONS = ["-Xlinker", "--trace"]
TRACE_LINE = re.compile(r"(?m)^(/[^:\n]+?\.(?:o|a|so[.\d]*))(?:\(.+\))?\n")


@functools.cache
def toolchain_program(name: str) -> str:
    """The toolchain is asked for its place, because the programs in the PATH may be proxies."""
    target = json.loads(subprocess.check_output(["swiftc", "-print-target-info"]))
    return str(Path(target["paths"]["runtimeResourcePath"]).resolve().parents[1] / "bin" / name)


def current_toolchain() -> set[str]:
    """Returns the compilers, and a file of the GCC whose C++ headers and libraries clang chooses."""
    clang = toolchain_program("clang")
    gcc_library = subprocess.check_output([clang, "-print-libgcc-file-name"], text=True).strip()
    return {toolchain_program("swift-frontend"), clang, gcc_library}


def fingerprint(path: str) -> str:
    """The time alone isn't enough, because dpkg gives each file the time of its package."""
    try:
        with open(path, "rb") as file:
            return f"{os.fstat(file.fileno()).st_mtime_ns} {hashlib.file_digest(file, 'sha256').hexdigest()}"
    except OSError:
        return "unreadable"


def read_record(directory: Path) -> dict[str, str]:
    """Returns the fingerprint of each input of the build in a directory."""
    record = directory / RECORD
    fingerprints: dict[str, str] = json.loads(record.read_text()) if record.exists() else {}
    return fingerprints


def find_changed_input(directory: Path) -> str | None:
    """Returns a file that isn't as the build in a directory has read it. `None`: the build is valid."""
    recorded = read_record(directory)
    paths = sorted(current_toolchain() | recorded.keys())
    return next((path for path in paths if fingerprint(path) != recorded.get(path)), None)


def move_linker_trace(log: Path, directory: Path) -> None:
    """Turns the linker's lines in a log into a dependency file, so that they don't hide the messages."""
    text = log.read_text(errors="surrogateescape")
    paths = sorted({path.replace(" ", r"\ ") for path in TRACE_LINE.findall(text)})
    with open(directory / LINKED_FILES, "a", errors="surrogateescape") as file:
        file.writelines(f"{path}\n" for path in paths if not path.startswith(f"{directory}/"))
    log.write_text(TRACE_LINE.sub("", text), errors="surrogateescape")


def read_dependency_file(path: Path) -> list[str]:
    """Returns the words of a file in the format of make."""
    words = os.fsdecode(path.read_bytes()).replace(r"\ ", "\0").split()
    return [word.replace("\0", " ") for word in set(words)]


def list_module_headers(modules: list[Path]) -> list[str]:
    """Returns the headers in clang's compiled modules. The dependency files of Swift lack them."""
    if not modules:
        return []
    command = [toolchain_program("clang"), "-cc1", "-module-file-info", "-fmodule-format=obj", *map(str, modules)]
    return re.findall(r"(?m)^ +Input file: (.+?)(?: \[[\w, ]+\])?$", os.fsdecode(subprocess.check_output(command)))


def find_inputs(directory: Path, outputs: list[Path]) -> set[str]:
    """Returns the files outside a directory from which its outputs were made."""
    paths = set(list_module_headers([output for output in outputs if output.suffix == ".pcm"]))
    for output in outputs:
        if output.suffix == ".d":
            paths.update(read_dependency_file(output))
    files = [path for path in paths if os.path.isabs(path) and os.path.isfile(path)]
    own_prefix = f"{directory.resolve()}/"
    return {path for path in files if not os.path.realpath(path).startswith(own_prefix)}


def record_inputs(directory: Path, written: Iterable[str], start_ns: int) -> None:
    """Adds the inputs of the files that a build has written in a directory since its start."""
    recorded = read_record(directory)
    inputs = current_toolchain() | find_inputs(directory, [directory / name for name in written])
    for path in inputs - recorded.keys():
        # The compilers may have read the earlier content.
        has_changed = os.path.exists(path) and os.stat(path).st_ctime_ns >= start_ns
        recorded[path] = "changed during the build" if has_changed else fingerprint(path)
    (directory / RECORD).write_text(json.dumps(recorded, indent=0, sort_keys=True))
