"""The clusters that a user has named in `~/.config/reeve/config.yaml`."""

import re
from pathlib import Path

from .errors import ReeveError

_VARIABLES = {"address": "REEVE_ADDRESS", "tokenFile": "REEVE_TOKEN_FILE", "data": "REEVE_DATA"}
_LINE = re.compile(r"""( *)([^\s:]+):\s*(["']?)(.*?)\3\s*""")
_HINT = "run `reeve clusters` to check the file"


def configured_variables(name: str, path: Path, home: str) -> dict[str, str] | None:
    """Returns the variables that lead to a cluster of the file, or `None` if it has no such cluster.

    Raises `ReeveError` (`invalid`) if the file can't be read, or if the entry of this cluster is wrong.
    """
    try:
        lines = path.read_text(errors="replace").splitlines()
    except (FileNotFoundError, NotADirectoryError):
        return None
    except OSError as error:
        raise ReeveError("invalid", f'cannot read "{path}" ({error.strerror})', hint=_HINT) from None
    found: dict[str, str] | None = None
    name_depth = 0
    for number, whole in enumerate(lines, 1):
        line = whole.partition(" #")[0]
        if line.startswith("#") or not line.strip():
            continue
        wrong = ReeveError("invalid", f'{path}, line {number}: unexpected line "{line.strip()}"', hint=_HINT)
        if not (match := _LINE.fullmatch(line)):
            raise wrong
        depth, key, value = len(match[1]), match[2], match[4]
        name_depth = name_depth or depth
        if depth <= name_depth:
            if found is not None:
                break
            if value or (depth == 0 and key != "clusters"):
                raise wrong
            found = {} if depth > 0 and key == name else None
        elif found is not None:
            value = home + value[1:] if value.startswith("~/") else value
            if key not in _VARIABLES or _VARIABLES[key] in found or not (key == "address" or value.startswith("/")):
                raise wrong
            found[_VARIABLES[key]] = value
    if found is None:
        return None
    if ("REEVE_TOKEN_FILE" in found) == ("REEVE_DATA" in found):
        raise ReeveError("invalid", f'{path}: cluster "{name}" needs either tokenFile or data', hint=_HINT)
    return {"REEVE_DATA": str(Path(found.get("REEVE_TOKEN_FILE", "")).parent), **found}
