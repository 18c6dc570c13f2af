"""The calls of mypy."""

from pathlib import Path

from tools import Call

PACKAGE = "Sources/Clients/reeve-python"
# Scripts import from these directories, and from their own.
IMPORT_ROOTS = ["Scripts", "Scripts/runners", "Tests/Integration"]


def is_test(path: Path) -> bool:
    return path.parts[0] == "Tests" or "tests" in path.parent.parts or path.name.startswith("test_")


def mypy_calls(paths: list[str], exempt: set[str]) -> list[Call]:
    """Returns one call for each source, because scripts in different directories may have the same name."""
    # Exempt modules have no types. A source may call them, and their own errors aren't reported.
    exempt_modules = [Path(path) for path in exempt if path.endswith(".py") and not path.startswith(PACKAGE)]
    untyped_names = {name for module in exempt_modules for name in (module.stem, *module.parent.parts)}
    script_options = ["--config-file=", "--follow-imports=silent"]
    script_options += [f"--untyped-calls-exclude={name}" for name in sorted(untyped_names) if name.isidentifier()]

    calls = []
    for path in paths:
        if is_test(Path(path)):
            continue
        options = [f"--config-file={PACKAGE}/pyproject.toml"] if path.startswith(PACKAGE) else script_options
        mypy = ["mypy", "--strict", "--cache-dir=.build/mypy-lint", *options, f"./{path}"]
        calls.append(Call("mypy", ["env", f"MYPYPATH={':'.join(IMPORT_ROOTS)}", *mypy]))
    return calls
