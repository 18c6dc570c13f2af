"""Tests the providers in Examples/pools for Google Cloud, Azure and Kubernetes, without these services.

A stand-in for each tool replays answers.json. Its answers have the form of the tools' published output, and only some fields.
"""
import json
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import pytest

pytestmark = pytest.mark.pools

HERE = Path(__file__).resolve().parent
ANSWERS = json.loads((HERE / "answers.json").read_text())
USER_DATA = "#!/bin/sh\nexport REEVE_JOIN=hunter2\n"

# The stand-in notes its arguments, its input, and the files that its arguments name.
TOOL = r"""#!/bin/sh
call=$(mktemp "$FOLDER/call.XXXXXX")
printf '%s\n' "$@" >"$call"
cat >"$call-input"
for word; do if [ -f "${word##*=}" ]; then cat "${word##*=}" >>"$call-input"; fi; done
case " $* " in
  *" list "* | *" get "*) cat "$FOLDER/list" ;;
  *" create "*) if [ -s "$FOLDER/error" ]; then cat "$FOLDER/error" >&2; exit 1; fi; cat "$FOLDER/create" ;;
esac
"""


class ProviderTests:
    def call(self, *arguments, error="", options=None):
        """Returns the provider's exit code and answer."""
        with tempfile.TemporaryDirectory() as name:
            folder, answers = Path(name), ANSWERS[self.tool]
            (folder / self.tool).write_text(TOOL)
            (folder / self.tool).chmod(0o755)
            (folder / "error").write_text(error)
            for verb in ["list", "create"]:
                (folder / verb).write_text(json.dumps(answers.get(verb)))
            variables = {
                "PATH": f"{folder}:/usr/bin:/bin",
                "FOLDER": name,
                "TMPDIR": name,
                "PYTHONDONTWRITEBYTECODE": "1",
                "REEVE_POOL_TAG": "c0ffee00",
                "REEVE_POOL": "mine",
                "REEVE_POOL_CPUS": "2",
                "REEVE_POOL_MEMORY": "1073741824",
                "REEVE_POOL_OPTIONS": json.dumps(self.options if options is None else options),
            }
            command = [sys.executable, HERE.parents[2] / "Examples/pools" / self.script, *arguments]
            done = subprocess.run(command, env=variables, input=USER_DATA, capture_output=True, text=True)
            self.assertEqual(done.stderr, "")
            calls = sorted(folder.glob("call.??????"))
            self.calls = [(call.read_text().split("\n"), Path(f"{call}-input").read_text()) for call in calls]
            return done.returncode, json.loads(done.stdout or "{}")

    def sent(self, verb):
        """The arguments and the input of all calls with a verb, as two texts."""
        calls = [call for call in self.calls if verb in call[0]]
        return " ".join(" ".join(words) for words, _ in calls), "".join(text for _, text in calls)

    def test_list_has_only_the_machines_of_the_pool(self):
        states = [("k1-1", "running"), ("k1-2", "starting"), ("k0-1", "stopping")]
        machines = [{"id": f"reeve-c0ffee00-{name}", "key": name[:2], "state": state} for name, state in states]
        self.assertEqual(self.call("list"), (0, {"machines": machines}))

    def test_start_labels_the_machines_and_keeps_the_invitation_off_the_command_line(self):
        self.assertEqual(self.call("start", "mine", "2", "k2"), (0, {}))
        names = ["reeve-c0ffee00-k2-1", "reeve-c0ffee00-k2-2"]
        words, text = self.sent("create")
        for wanted in [*names, "reeve-cluster", "reeve-pool", "reeve-key", *self.options.values()]:
            self.assertIn(wanted, words + text)
        self.assertIn("hunter2", text)
        self.assertNotIn("hunter2", words)

    def test_the_same_key_starts_only_missing_machines(self):
        self.assertEqual(self.call("start", "mine", "2", "k1"), (0, {}))
        self.assertEqual(self.sent("create"), ("", ""))
        self.assertEqual(self.call("start", "mine", "3", "k1"), (0, {}))
        self.assertEqual([f"k1-{n}" in "".join(self.sent("create")) for n in [1, 2, 3]], [False, False, True])

    def test_stop_deletes_only_existing_machines_of_the_pool(self):
        names = ["reeve-c0ffee00-k1-1", "reeve-c0ffee00-gone-1", "other"]
        self.assertEqual(self.call("stop", *names), (0, {}))
        self.assertEqual([name in self.sent("delete")[0] for name in names], [True, False, False])
        self.assertEqual(self.call("stop", "reeve-c0ffee00-gone-1"), (0, {}))
        self.assertEqual(self.sent("delete"), ("", ""))

    def test_errors_get_their_kind(self):
        for kind, text in ANSWERS[self.tool]["errors"].items():
            with self.subTest(kind):
                expected = {"error": kind, "message": " ".join(text.split())}
                self.assertEqual(self.call("start", "mine", "1", "k2", error=text), (1, expected))

    def test_missing_and_unknown_options_are_invalid(self):
        for options in [{}, {**self.options, "colour": "red"}]:
            status, answer = self.call("list", options=options)
            self.assertEqual((status, answer["error"], self.calls), (1, "invalid", []))


class GoogleCloudTests(ProviderTests, unittest.TestCase):
    script, tool = "google-cloud", "gcloud"
    options = {"project": "my-project", "zone": "europe-west4-a", "template": "my-template"}


class AzureTests(ProviderTests, unittest.TestCase):
    script, tool = "azure", "az"
    options = {"group": "my-group", "size": "Standard_D8s_v5", "image": "Ubuntu2204", "subnet": "my-subnet"}


class KubernetesTests(ProviderTests, unittest.TestCase):
    script, tool = "kubernetes", "kubectl"
    options = {"namespace": "my-namespace", "image": "my-image"}
