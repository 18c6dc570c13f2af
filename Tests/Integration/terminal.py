"""Runs a command in a real pseudo-terminal, as a user would."""

import os
import re
import select
import subprocess
import termios

from support import PATIENCE_SECONDS, wait_for


class Terminal:
    """`options` are those of `subprocess.Popen`. The terminal has 24 rows and 80 columns."""

    def __init__(self, *command, **options):
        self.keyboard, self.device = os.openpty()
        self.resize(24, 80)
        self.settings, self.unread = termios.tcgetattr(self.device), ""
        streams = dict.fromkeys(["stdin", "stdout", "stderr"], self.device)
        self.process = subprocess.Popen(["setsid", "--ctty", *command], **streams, **options)

    def resize(self, rows, columns):
        termios.tcsetwinsize(self.keyboard, (rows, columns))

    def type(self, keys):
        """Waits for the raw mode first. Otherwise this terminal would handle the keys."""
        wait_for(lambda: f"the raw mode: {self.read()}", lambda: termios.tcgetattr(self.device) != self.settings)
        os.write(self.keyboard, keys.encode())

    def read(self):
        while select.select([self.keyboard], [], [], 0.01)[0]:
            self.unread += os.read(self.keyboard, 65536).decode(errors="replace")
        return self.unread

    def expect(self, pattern):
        """Consumes the output up to a pattern, and returns the match."""

        def search():
            has_ended = self.process.poll() is not None
            found = re.search(pattern, self.read())
            assert found or not has_ended, f"{pattern!r} is missing in {self.unread!r}"
            return found

        found = wait_for(lambda: f"{pattern!r} in {self.unread!r}", search)
        self.unread = self.unread[found.end() :]
        return found

    def ask(self, line):
        """Returns the output of a command line in the shell."""
        self.type(f'echo "<$((6 * 7))$({line})>"\n')
        return self.expect(r"<42([^>]*)>")[1]

    def finish(self):
        """Returns the exit code. The terminal must have its settings back."""
        code = self.process.wait(PATIENCE_SECONDS)
        assert termios.tcgetattr(self.device) == self.settings, self.read()
        return code
