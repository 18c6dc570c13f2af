"""Shows that the comparison with the last release finds each kind of breaking change."""
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import compatibility
import pytest
from released.release import Release

pytestmark = pytest.mark.api

PROTOS = Path(__file__).parents[3] / "proto"
RELEASED = """
syntax = "proto3";
package reeve.api.v1;
import "reeve/api/v1/http.proto";
option go_package = "old";
service Shop {
  rpc Buy(Order) returns (Bill) { option (http) = { post: "/v1/orders" body: "*" }; }
  rpc Ask(Order) returns (Bill);
}
message Order {
  reserved 7;
  reserved "gift";
  string item = 1;
  int32 count = 2;
  optional bool urgent = 3;
  map<string, string> notes = 4;
  Size size = 5;
}
message Bill { oneof payment { string card = 1; string bank = 2; } }
message Unused {}
enum Size { reserved 9; SIZE_UNSPECIFIED = 0; SIZE_SMALL = 1; }
"""

# The released text, its replacement, and the element that must be reported.
BREAKING = {
    "removed field": ("int32 count = 2;", "", "field Order 2"),
    "removed and reserved field": ("int32 count = 2;", "reserved 2;", "field Order 2"),
    "renamed field": ("int32 count", "int32 amount", "field Order 2"),
    "other JSON name": ("count = 2", 'count = 2 [json_name = "n"]', "field Order 2"),
    "other number": ("count = 2", "count = 6", "field Order 2"),
    "reused number": ("int32 count = 2;", "int32 count = 6; int32 price = 2;", "field Order 2"),
    "reused reserved number": ("reserved 7;", "bool wrapped = 7;", "reserved Order 7"),
    "reused reserved name": ('reserved "gift";', "bool gift = 8;", "reserved Order gift"),
    "other type": ("int32 count", "int64 count", "field Order 2"),
    "repeated field": ("string item", "repeated string item", "field Order 1"),
    "lost presence": ("optional bool", "bool", "field Order 3"),
    "other values of a map": ("string, string", "string, bytes", "field Order.NotesEntry 2"),
    "field leaves a oneof": ("string bank = 2; }", "} string bank = 2;", "field Bill 2"),
    "removed message": ("message Unused {}", "", "message Unused"),
    "removed enum value": ("SIZE_SMALL = 1;", "", "value Size 1"),
    "renamed enum value": ("SIZE_SMALL", "SIZE_TINY", "value Size 1"),
    "reused enum number": ("reserved 9; SIZE_UNSPECIFIED = 0;", "SIZE_UNSPECIFIED = 0; SIZE_X = 9;", "reserved Size 9"),
    "renamed service": ("service Shop", "service Store", "service Shop"),
    "removed method": ("rpc Ask(Order) returns (Bill);", "", "method Shop.Ask"),
    "other request": ("Ask(Order)", "Ask(Bill)", "method Shop.Ask"),
    "streamed response": ("returns (Bill);", "returns (stream Bill);", "method Shop.Ask"),
    "other path": ("/v1/orders", "/v1/purchases", "http Shop.Buy"),
    "other HTTP method": ("post:", "patch:", "http Shop.Buy"),
    "other body": ('body: "*"', 'body: "item"', "http Shop.Buy"),
    "other Go package": ('"old"', '"new"', "option reeve/api/v1/shop.proto go_package"),
    "other package": ("package reeve.api.v1;", "package reeve.api.v1.shop;", "file reeve/api/v1/shop.proto"),
}

COMPATIBLE = {
    "new field": ("Size size = 5;", "Size size = 5; string colour = 6;"),
    "new enum value": ("SIZE_SMALL = 1;", "SIZE_SMALL = 1; SIZE_LARGE = 2;"),
    "new method": ("rpc Ask", "rpc Return(Order) returns (Bill); rpc Ask"),
    "new path": ("returns (Bill);", 'returns (Bill) { option (http) = { get: "/v1/price" }; }'),
    "deprecated field": ("count = 2", "count = 2 [deprecated = true]"),
    "new comment": ("message Order", "// An order.\nmessage Order"),
}

INTERNAL = {
    "journal.proto": 'import "reeve/internal/v1/session.proto"; message Fact { Order order = 1; bool synced = 2; }',
    "session.proto": """
        service Session { rpc Open(Hello) returns (Hello); }
        message Hello { Order order = 1; int32 load = 2; }
        message Order { map<string, Item> items = 1; bool paid = 2; }
        message Item { Colour colour = 1; string name = 2; }
        enum Colour { NONE = 0; RED = 1; }
        message EndDetail { int32 signal = 1; }
    """,
}
# A text to remove from the internal files, and the element that must be reported.
STORED = {
    "bool synced = 2;": "field internal.Fact 2",
    "bool paid = 2;": "field internal.Order 2",
    "string name = 2;": "field internal.Item 2",
    "RED = 1;": "value internal.Colour 1",
    "int32 signal = 1;": "field internal.EndDetail 1",
}


class CompatibilityTests(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.folder = self.root / "reeve/api/v1"
        self.folder.mkdir(parents=True)
        shutil.copy(PROTOS / "reeve/api/v1/http.proto", self.folder)
        self.released = self.describe("", "")

    def describe(self, old, new):
        self.assertIn(old, RELEASED)
        (self.folder / "shop.proto").write_text(RELEASED.replace(old, new, 1))
        return compatibility.describe(self.root)

    def test_each_breaking_change_is_reported(self):
        for name, (old, new, element) in BREAKING.items():
            with self.subTest(name):
                changes = compatibility.breaking_changes(self.released, self.describe(old, new))
                self.assertTrue(any(change.startswith(f"{element} was") for change in changes), changes)

    def test_additions_are_compatible(self):
        for name, (old, new) in COMPATIBLE.items():
            with self.subTest(name):
                self.assertEqual(compatibility.breaking_changes(self.released, self.describe(old, new)), [])

    def describe_internal(self, old, new):
        folder = self.root / "reeve/internal/v1"
        folder.mkdir(parents=True, exist_ok=True)
        self.assertIn(old, "".join(INTERNAL.values()))
        for name, text in INTERNAL.items():
            (folder / name).write_text(f'syntax = "proto3"; package reeve.internal.v1; {text.replace(old, new, 1)}')
        return compatibility.describe(self.root)

    def test_stored_messages_and_their_contents_are_frozen(self):
        released = self.describe_internal("", "")
        self.assertEqual(compatibility.breaking_changes(self.released, released), [])
        for old, element in STORED.items():
            with self.subTest(old):
                changes = compatibility.breaking_changes(released, self.describe_internal(old, ""))
                self.assertEqual([change.partition(" was removed")[0] for change in changes], [element])

    def test_the_other_internal_messages_can_change(self):
        released = self.describe_internal("", "")
        for old in ["int32 load = 2;", "service Session { rpc Open(Hello) returns (Hello); }"]:
            with self.subTest(old):
                self.assertEqual(self.describe_internal(old, ""), released)

    def test_a_breaking_change_fails_and_cannot_be_released(self):
        record = self.root / "released.txt"
        record.touch()
        self.assertEqual(self.release().returncode, 0)
        self.assertEqual(compatibility.read(record), self.released)
        self.describe("int32 count = 2;", "")
        result = self.release()
        self.assertEqual(result.returncode, 1)
        self.assertIn("field Order 2 was removed", result.stderr)
        self.assertEqual(compatibility.read(record), self.released)

    def release(self, *options):
        command = [sys.executable, compatibility.__file__, "--release", *options, self.root, self.root / "released.txt"]
        return subprocess.run(command, capture_output=True, text=True)

    def commit(self):
        compatibility.git(self.root, "add", "released.txt")
        compatibility.git(self.root, "-c", "user.name=Ada", "-c", "user.email=ada@localhost", "commit", "-m", "Release")
        return compatibility.git(self.root, "rev-parse", "HEAD").strip()

    def test_a_released_line_cannot_be_dropped_by_recording_anew(self):
        record = self.root / "released.txt"
        record.touch()
        compatibility.git(self.root, "init")
        self.assertEqual(self.release().returncode, 0)
        first_commit = self.commit()
        self.describe("message Unused {}", "message Unused {} message Later {}")
        self.assertEqual(self.release("--since", first_commit).returncode, 0)
        self.commit()

        self.describe("int32 count", "int64 count")
        record.write_text("")
        self.assertEqual(self.release("--since", first_commit).returncode, 1)
        self.assertEqual(record.read_text(), "")

        self.assertEqual(self.release().returncode, 0)
        self.commit()
        result = self.release("--since", first_commit)
        self.assertEqual(result.returncode, 1)
        self.assertIn("field Order 2 was changed", result.stderr)
        self.assertIn("message Later was removed", result.stderr)

    def test_a_missing_history_is_reported(self):
        (self.root / "released.txt").touch()
        result = self.release("--since", "0000000")
        self.assertEqual(result.returncode, 0)
        self.assertIn("lacks the commit 0000000", result.stderr)


@pytest.mark.skipif(not Release.first().exists, reason=Release.first().skip_reason)
def test_the_list_has_the_whole_api_of_the_first_release(tmp_path):
    Release.first().extract(tmp_path, "proto")
    facts = compatibility.describe(tmp_path / "proto")
    assert compatibility.breaking_changes(facts, compatibility.read(PROTOS / "released-api.txt")) == []
