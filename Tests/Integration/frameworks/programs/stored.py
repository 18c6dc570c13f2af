"""Searches the files of a cluster. `grep` would miss the compressed entries of the journal."""

import contextlib
import re
import subprocess

ZSTD_MAGIC = re.escape(bytes.fromhex("28b52ffd"))


def files_with(text, directory):
    found = []
    for path in directory.rglob("*"):
        with contextlib.suppress(FileNotFoundError):
            data = path.read_bytes() if path.is_file() and not path.is_symlink() else b""
            frames = (data[match.start() :] for match in re.finditer(ZSTD_MAGIC, data))
            contents = (subprocess.run(["zstd", "-dc"], input=frame, capture_output=True).stdout for frame in frames)
            if any(text.encode() in content for content in [data, *contents]):
                found.append(str(path))
    return found
