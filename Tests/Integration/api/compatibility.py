"""Compares the public API and the stored messages with the list of their releases.

The list has one line for each fact that a client can depend on. A later API may add lines. It must not change or
remove any, so a number can never get a second meaning. The rest of the internal protocol can change freely.
"""
import argparse
import subprocess
import sys
import tempfile
from importlib.resources import files
from pathlib import Path

from google.protobuf import descriptor_pb2, descriptor_pool, message_factory
from grpc_tools import protoc

Field = descriptor_pb2.FieldDescriptorProto
HEADER = "# The released public API and stored messages. Don't edit this file: `Scripts/check-api --release` adds to it.\n"
INTERNAL_PACKAGE = "reeve.internal.v1"
# The messages of these internal files outlive a process. Released client libraries send those of task.proto.
FROZEN_FILES = ["attempt.proto", "journal.proto", "snapshot.proto", "storage.proto", "task.proto"]
# The store has these messages as plain bytes, so no field names their type.
FROZEN_MESSAGES = ["EndDetail"]


def compile_protos(root: Path, folder: str = "api") -> descriptor_pb2.FileDescriptorSet:
    with tempfile.NamedTemporaryFile() as output:
        sources = sorted(str(path) for path in root.glob(f"reeve/{folder}/*/*.proto"))
        includes = [f"-I{root}", f"-I{files('grpc_tools') / '_proto'}"]
        if protoc.main(["protoc", *includes, "--include_imports", f"-o{output.name}", *sources]) != 0:
            raise SystemExit(f"the files in {root} don't compile")
        return descriptor_pb2.FileDescriptorSet.FromString(output.read())


def describe(root: Path) -> dict[str, str]:
    """Returns the facts of the API under `root`. Keys name an element, and values describe it."""
    descriptors, pool, facts = compile_protos(root, "*"), descriptor_pool.DescriptorPool(), {}
    for file in descriptors.file:
        pool.Add(file)
    frozen = frozen_types(descriptors, pool)
    for file in descriptors.file:
        if file.package == INTERNAL_PACKAGE:
            messages = [message for message in file.message_type if message.name in frozen]
            enums = [enum for enum in file.enum_type if enum.name in frozen]
            add_types(facts, messages, enums, "internal.", Path(file.name).name)
        if not file.name.startswith("reeve/api/"):
            continue
        facts[f"file {file.name}"] = f"package {file.package}"
        for option, value in file.options.ListFields():
            facts[f"option {file.name} {option.name}"] = str(value)
        for field in file.extension:
            facts[f"extension {field.extendee[1:]} {field.number}"] = describe_field(field, None)
        add_types(facts, file.message_type, file.enum_type, "", Path(file.name).name)
        for service in file.service:
            facts[f"service {service.name}"] = f"in {Path(file.name).name}"
            for method in service.method:
                add_method(facts, f"{service.name}.{method.name}", method, pool)
    return facts


def frozen_types(descriptors, pool) -> set[str]:
    """Returns the top-level names of the frozen internal messages, and of all types that they contain."""
    waiting = [
        pool.FindMessageTypeByName(f"{file.package}.{message.name}")
        for file in descriptors.file
        for message in file.message_type
        if file.package == INTERNAL_PACKAGE and (Path(file.name).name in FROZEN_FILES or message.name in FROZEN_MESSAGES)
    ]
    found = set()
    while waiting:
        message = waiting.pop()
        if message.full_name not in found:
            found.add(message.full_name)
            found.update(field.enum_type.full_name for field in message.fields if field.enum_type)
            waiting += [field.message_type for field in message.fields if field.message_type]
    return {short(f".{name}").partition(".")[0] for name in found if name.startswith(INTERNAL_PACKAGE)}


def add_types(facts, messages, enums, scope, file):
    for message in messages:
        name = scope + message.name
        facts[f"message {name}"] = "entry of a map" if message.options.map_entry else f"in {file}"
        for field in message.field:
            facts[f"field {name} {field.number}"] = describe_field(field, message)
        add_reserved(facts, name, message, is_end_included=False)
        add_types(facts, message.nested_type, message.enum_type, f"{name}.", file)
    for enum in enums:
        facts[f"enum {scope}{enum.name}"] = f"in {file}"
        for value in enum.value:
            facts[f"value {scope}{enum.name} {value.number}"] = value.name
        add_reserved(facts, scope + enum.name, enum, is_end_included=True)


def add_reserved(facts, name, owner, is_end_included):
    for numbers in owner.reserved_range:
        facts[f"reserved {name} {numbers.start}"] = f"to {numbers.end if is_end_included else numbers.end - 1}"
    for word in owner.reserved_name:
        facts[f"reserved {name} {word}"] = "name"


def describe_field(field, message) -> str:
    label = "repeated " if field.label == Field.LABEL_REPEATED else "optional " if field.proto3_optional else ""
    kind = short(field.type_name) or Field.Type.Name(field.type).removeprefix("TYPE_").lower()
    is_in_oneof = field.HasField("oneof_index") and not field.proto3_optional
    oneof = f", oneof {message.oneof_decl[field.oneof_index].name}" if is_in_oneof else ""
    return f"{label}{kind} {field.name}, JSON {field.json_name}{oneof}"


def add_method(facts, name, method, pool):
    request = "stream " * method.client_streaming + short(method.input_type)
    response = "stream " * method.server_streaming + short(method.output_type)
    facts[f"method {name}"] = f"({request}) returns ({response})"
    # Only a class of the same pool can read the option.
    extension = pool.FindExtensionByName("reeve.api.v1.http")
    message_factory.GetMessageClass(extension.message_type)
    options = message_factory.GetMessageClass(extension.containing_type).FromString(method.options.SerializeToString())
    if options.HasExtension(extension):
        rule = options.Extensions[extension]
        facts[f"http {name}"] = ", ".join(f"{field.name} {value}" for field, value in rule.ListFields())


def short(type_name: str) -> str:
    return type_name.removeprefix(".reeve.api.v1").removeprefix(".reeve.internal.v1").removeprefix(".")


def breaking_changes(released: dict[str, str], current: dict[str, str]) -> list[str]:
    return [
        f"{key} was changed from `{fact}` to `{current[key]}`" if key in current else f"{key} was removed: `{fact}`"
        for key, fact in released.items()
        if current.get(key) != fact
    ]


def read(path: Path) -> dict[str, str]:
    return parse(path.read_text())


def parse(text: str) -> dict[str, str]:
    return dict(line.split(": ", 1) for line in text.splitlines() if not line.startswith("#"))


def git(directory: Path, *words: str) -> str:
    return subprocess.run(["git", "-C", directory, *words], capture_output=True, text=True, check=True).stdout


def committed_public_facts(path: Path, first_commit: str) -> dict[str, str]:
    """Returns each public line that the list has had since a commit. Its oldest form counts."""
    try:
        later_commits = git(path.parent, "rev-list", f"{first_commit}..HEAD", "--", path.name).split()
    except subprocess.CalledProcessError:
        print(f"skipped the history of {path}: this clone lacks the commit {first_commit}", file=sys.stderr)
        return {}
    facts = {}
    for commit in [*later_commits, first_commit]:
        facts |= parse(git(path.parent, "show", f"{commit}:./{path.name}"))
    return {key: fact for key, fact in facts.items() if not key.split()[1].startswith(("internal.", "reeve/internal/"))}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--release", action="store_true", help="record the API if it is compatible")
    parser.add_argument("--since", metavar="COMMIT", help="the list must keep each public line of this and later commits")
    parser.add_argument("protos", type=Path)
    parser.add_argument("released", type=Path)
    arguments = parser.parse_args()
    current, released = describe(arguments.protos), read(arguments.released)
    committed = committed_public_facts(arguments.released, arguments.since) if arguments.since else {}
    if edits := breaking_changes(committed, released):
        print(f"{arguments.released} has lost released lines:", *edits, sep="\n  ", file=sys.stderr)
        print("hint: restore these lines, because the public API can only grow", file=sys.stderr)
        return 1
    changes = breaking_changes(released, current)
    if changes:
        print("These changes break clients or stored data of a release:", *changes, sep="\n  ", file=sys.stderr)
        print("hint: keep the old element, mark it as deprecated, and add a new one", file=sys.stderr)
        return 1
    if arguments.release:
        arguments.released.write_text(HEADER + "".join(f"{key}: {fact}\n" for key, fact in current.items()))
    return 0


if __name__ == "__main__":
    sys.exit(main())
