"""Makes a Python that has the wheel of a release, instead of the package of this checkout."""

import fcntl
import shutil
import tempfile
from pathlib import Path

from support import BUILD, output_of

from released.release import Release

PACKAGE = "Sources/Clients/reeve-python"


def python_with_wheel(release: Release, tools: Path) -> Path:
    """Returns the folder `bin` of a virtual environment. It borrows all other packages from that with `tools`."""
    assert tools.exists(), f"{tools} is missing: run Scripts/setup released frameworks"
    environment = BUILD / "released-wheels" / f"{release.commit}-{tools.parent.name}"
    environment.parent.mkdir(exist_ok=True)
    requirements = (tools.parent / "requirements.txt").read_text()
    installed = environment / "requirements.txt"
    # Several pages start at the same time.
    with open(f"{environment}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not installed.exists() or installed.read_text() != requirements:
            output_of(tools / "python3", "-m", "venv", "--clear", "--without-pip", environment)
            install_wheel(release, tools, environment)
            borrow_packages(tools, environment)
            installed.write_text(requirements)
    return environment / "bin"


def install_wheel(release: Release, tools: Path, environment: Path) -> None:
    offline = ["--disable-pip-version-check", "--no-index", "--no-deps"]
    with tempfile.TemporaryDirectory() as name:
        sources = Path(name)
        release.extract(sources, PACKAGE)
        output_of(tools / "pip", "wheel", *offline, "--no-build-isolation", "--wheel-dir", sources, sources / PACKAGE)
        output_of(tools / "pip", "--python", environment / "bin/python3", "install", *offline, *sources.glob("*.whl"))


def borrow_packages(tools: Path, environment: Path) -> None:
    # Python ignores the .pth files of a borrowed folder, and so the editable package of this checkout.
    (borrowed,) = tools.parent.glob("lib/python*/site-packages")
    (packages,) = environment.glob("lib/python*/site-packages")
    (packages / "borrowed.pth").write_text(f"{borrowed}\n")
    shutil.copy(borrowed / "bytecode.pth", packages)
    # Commands such as `snakemake` name their Python in their first lines.
    for script in tools.iterdir():
        copy = environment / "bin" / script.name
        if script.is_file() and not copy.exists():
            copy.write_bytes(script.read_bytes().replace(bytes(tools), bytes(copy.parent)))
            copy.chmod(0o755)
