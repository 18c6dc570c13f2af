#!/usr/bin/env python3
"""Compares `reeve bench s3` with curl on the same SeaweedFS, and fails below 70 % of curl's speed.

Use a release build and an idle machine with 10 GiB of free disk space. It measures the `reeve` of your PATH, or else
that of the build. curl sends one request and computes no checksum.
"""
import argparse
import json
import os
import statistics
import subprocess
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
from weed import ADMIN, NOT_INSTALLED, PROGRAM, REGION, Weed

MIB = 1024
ROUNDS = 3
RATIO_MIN = 0.7
BUILD = Path(__file__).resolve().parents[3] / ".build/release"


def curl(*arguments):
    """Returns MiB per second."""
    start = time.monotonic()
    subprocess.run(["curl", "--silent", "--show-error", "--fail", "--noproxy", "*", "--user", ":".join(ADMIN),
                    "--aws-sigv4", f"aws:amz:{REGION}:s3", "--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD",
                    *arguments], check=True)
    return MIB / (time.monotonic() - start)


def plain(s3):
    url, source, copy = f"{s3.url}/bench/plain", s3.directory / "source", s3.directory / "copy"
    with open(source, "wb") as file:
        for _ in range(MIB):
            file.write(os.urandom(1 << 20))
    upload = curl("--upload-file", source, url)
    source.unlink()
    download = curl("--output", copy, url)
    copy.unlink()
    return {"curl.upload": upload, "curl.download": download}


def reeve(s3):
    environment = {**os.environ, **s3.environment, "PATH": f"{os.environ['PATH']}:{BUILD}"}
    command = ["reeve", "bench", "s3", "--bucket", "s3://bench", "--repeats", "1", "--json"]
    lines = subprocess.run(command, env=environment, check=True, stdout=subprocess.PIPE).stdout.splitlines()
    return {figure["name"]: figure["value"] for figure in map(json.loads, lines)}


def measure(client):
    # Each client gets a new server and an idle disk, so that it doesn't pay for the writes of the one before.
    os.sync()
    with Weed() as s3:
        s3.bucket("bench")
        s3.put("bench", "first", bytes(1 << 20))
        return client(s3)


def main():
    rounds = [measure(plain) | measure(reeve) for _ in range(ROUNDS)]
    median = {name: statistics.median(one[name] for one in rounds) for name in rounds[0]}
    for name, value in median.items():
        unit = "MiB" if "memory" in name else "MiB/s"
        print(f"{name} {value:.0f} {unit} ({', '.join(f'{one[name]:.0f}' for one in rounds)})")
    ratios = {way: median[f"s3.{way}"] / median[f"curl.{way}"] for way in ("upload", "download")}
    for way, ratio in ratios.items():
        print(f"{way}.ratio {ratio:.2f}")
    return int(min(ratios.values()) < RATIO_MIN)


if __name__ == "__main__":
    argparse.ArgumentParser(description=__doc__).parse_args()
    if not PROGRAM:
        sys.exit(NOT_INSTALLED)
    sys.exit(main())
