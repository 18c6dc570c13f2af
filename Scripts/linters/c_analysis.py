"""The calls of clang-tidy, which must compile each file."""

import subprocess
import sys
from pathlib import Path

from tools import Call

INCLUDE_DIRECTORIES = ["Sources/Clients/libreeve", "Sources/Node", "Tests/Sanitizers"]


def clang_tidy_calls(paths: list[str], scratch: Path) -> list[Call]:
    if not paths:
        return []
    flags = ["-std=gnu23", "-Wall", "-Wextra", f"-isystem{generate_headers(scratch)}"]
    flags += [f"-I{directory}" for directory in INCLUDE_DIRECTORIES]
    mpi_flags = library_flags("mpi")
    flags += library_flags("pmix") + mpi_flags

    calls = []
    for path in paths:
        if not mpi_flags and b"#include <mpi.h>" in Path(path).read_bytes():
            print(f"lint: clang-tidy skips {path}, which needs MPI\nhint: run `Scripts/setup mpi`", file=sys.stderr)
            continue
        # SwiftPM keeps the public headers of a target there.
        own_flags = [f"-I{Path(path).parent / 'include'}"]
        if path.endswith(".h"):
            # The files that include a header define this macro, and use its functions and constants.
            own_flags += ["-xc-header", "-D_GNU_SOURCE=", "-Wno-unused-function", "-Wno-unused-const-variable"]
        calls.append(Call("clang-tidy", ["clang-tidy-19", "--quiet", f"./{path}", "--", *flags, *own_flags]))
    return calls


def library_flags(name: str) -> list[str]:
    """Returns no flags if the library isn't installed."""
    answer = subprocess.run(["pkg-config", "--cflags-only-I", name], capture_output=True, text=True)
    return [f"-isystem{flag.removeprefix('-I')}" for flag in answer.stdout.split()]


def generate_headers(scratch: Path) -> Path:
    """Generates the messages that libreeve includes, and returns their directory."""
    directory = scratch / "messages"
    directory.mkdir()
    protos = [*map(str, Path("proto").glob("reeve/api/v1/*.proto"))]
    protos += [f"proto/reeve/internal/v1/{name}.proto" for name in ("job", "task")]
    protos += [f"google/protobuf/{name}.proto" for name in ("descriptor", "duration", "timestamp")]
    subprocess.run(["protoc-c", "-Iproto", "-I/usr/include", f"--c_out={directory}", *protos], check=True)
    return directory
