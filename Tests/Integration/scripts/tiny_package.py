"""A tiny package that takes the place of Reeve in the tests of the build. SwiftPM builds it."""

import os
import shutil
import sys

import support
from support import REPOSITORY, SWIFT

MANIFEST = """// swift-tools-version: 6.3
import PackageDescription
let package = Package(
  name: "reeve",
  targets: [
    .executableTarget(name: "reeve", dependencies: ["CShim"]),
    .systemLibrary(name: "CShim", path: "Sources/System/CShim"),
    .target(name: "SelectedPrograms", dependencies: ["reeve"]),
  ]
)
"""
BUILD = [sys.executable, "-B", "Scripts/runners/build.py", "--unoptimised", "reeve"]


class Clone:
    def __init__(self, root, kept, **sources):
        variables = {"PATH": f"{SWIFT.parent}:{os.environ['PATH']}", "REEVE_BUILD_DIRECTORY": str(kept)}
        self.root = root
        self.options = {"cwd": root, "env": os.environ | variables}
        shutil.copytree(REPOSITORY / "Scripts/runners", root / "Scripts/runners")
        files = {"Package.swift": MANIFEST, "Sources/SelectedPrograms/Empty.swift": ""}
        files["Sources/System/CShim/module.modulemap"] = 'module CShim [system] { header "shim.h" }'
        files["Sources/System/CShim/shim.h"] = "#define NUMBER 1"
        files.update({f"Sources/reeve/{name}.swift": text for name, text in sources.items()})
        for name, text in files.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
            # All clones have the same times, so only the contents show a change.
            os.utime(root / name, (0, 0))

    def build(self):
        return support.run(*BUILD, **self.options)

    def output(self):
        support.checked_output(self.build())
        return support.output_of(self.root / ".build/unoptimised/reeve")
