"""The clusters that a user has named in `~/.config/reeve/config.yaml`."""

from collections.abc import Collection
from pathlib import Path

import yaml

from .errors import ReeveError

_VARIABLES = {"address": "REEVE_ADDRESS", "tokenFile": "REEVE_TOKEN_FILE", "data": "REEVE_DATA"}
_NULL = "tag:yaml.org,2002:null"
_HINT = "run `reeve clusters` to check the file"
# Composing is recursive, so deeper files could overflow the stack.
_NESTING_MAX = 64


def configured_variables(name: str, path: Path, home: str) -> dict[str, str] | None:
    """Returns the variables that lead to a cluster of the file, or `None` if it has no such cluster.

    Raises `ReeveError` (`invalid`) if the file can't be read, or if the entry of this cluster is wrong.
    """
    try:
        root = _compose(path.read_bytes())
    except (FileNotFoundError, NotADirectoryError):
        return None
    except OSError as error:
        raise ReeveError("invalid", f'cannot read "{path}" ({error.strerror})', hint=_HINT) from None
    except yaml.MarkedYAMLError as error:
        line = error.problem_mark.line + 1 if error.problem_mark else 1
        raise ReeveError("invalid", f"{path}, line {line}: invalid YAML ({error.problem})", hint=_HINT) from None
    except yaml.YAMLError as error:
        raise ReeveError("invalid", f"{path}: invalid YAML ({str(error).splitlines()[0]})", hint=_HINT) from None
    clusters = _entries(_entries(root, path, ["clusters"]).get("clusters"), path)
    if name not in clusters:
        return None
    found = {}
    for key, node in _entries(clusters[name], path, _VARIABLES).items():
        if not isinstance(node, yaml.ScalarNode) or node.tag == _NULL or not node.value or "\0" in node.value:
            raise _mistake(path, node, f"{key} needs a text")
        value = home + node.value[1:] if node.value.startswith("~/") else node.value
        if key != "address" and not value.startswith("/"):
            raise _mistake(path, node, f'invalid path "{value}"', "start it with / or ~/")
        found[_VARIABLES[key]] = value
    if ("REEVE_TOKEN_FILE" in found) == ("REEVE_DATA" in found):
        raise ReeveError("invalid", f'{path}: cluster "{name}" needs either tokenFile or data', hint=_HINT)
    return {"REEVE_DATA": str(Path(found.get("REEVE_TOKEN_FILE", "")).parent), **found}


def _compose(content: bytes) -> yaml.Node | None:
    """Nodes keep their lines and their text. Loading would turn the name `no` into `False`."""
    depth = 0
    # PyYAML's parser in Python rejects tabs between tokens. All its wheels have libyaml.
    for event in yaml.parse(content, yaml.CSafeLoader):
        depth += isinstance(event, yaml.CollectionStartEvent) - isinstance(event, yaml.CollectionEndEvent)
        if depth > _NESTING_MAX:
            raise yaml.YAMLError(f"more than {_NESTING_MAX} levels")
    root: yaml.Node | None = yaml.compose(content, yaml.CSafeLoader)
    return root


def _entries(node: yaml.Node | None, path: Path, keys: Collection[str] = ()) -> dict[str, yaml.Node]:
    """Returns the entries of a mapping, and of those that it merges with `<<`. Without `keys`, all keys are allowed."""
    entries: dict[str, yaml.Node] = {}
    pending, visited = [node], set()
    while pending:
        # An alias can form a cycle.
        if (mapping := pending.pop()) not in visited:
            visited.add(mapping)
            entries = _written_entries(mapping, path, keys) | entries
            merged = entries.pop("<<", None)
            pending += reversed(merged.value) if isinstance(merged, yaml.SequenceNode) else [merged]
    return entries


def _written_entries(node: yaml.Node | None, path: Path, keys: Collection[str]) -> dict[str, yaml.Node]:
    if node is None or node.tag == _NULL:
        return {}
    if not isinstance(node, yaml.MappingNode):
        raise _mistake(path, node, "expected KEY: VALUE")
    entries = {}
    for key, value in node.value:
        if not isinstance(key, yaml.ScalarNode):
            raise _mistake(path, key, "expected KEY: VALUE")
        if keys and key.value not in (*keys, "<<"):
            raise _mistake(path, key, f'unknown key "{key.value}"', f"use one of: {', '.join(keys)}")
        if key.value in entries:
            raise _mistake(path, key, f'repeated key "{key.value}"', "set it once")
        entries[key.value] = value
    return entries


def _mistake(path: Path, node: yaml.Node, problem: str, hint: str = _HINT) -> ReeveError:
    return ReeveError("invalid", f"{path}, line {node.start_mark.line + 1}: {problem}", hint=hint)
