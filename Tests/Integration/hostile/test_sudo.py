"""Eve may run commands of Slurm as root, and tries to choose their variables."""

import shutil

import pytest
from hostile.strangers import Site

pytestmark = [pytest.mark.hostile, pytest.mark.isolated, pytest.mark.needs("cc")]
# Like sudo, it becomes root entirely, and waits for a command with a clean environment.
SUDO = """
#define _GNU_SOURCE
#include <sys/wait.h>
#include <unistd.h>
int main(int count, char **words) {
  int status;
  if (setresgid(0, 0, 0) != 0 || setresuid(0, 0, 0) != 0) return 99;
  if (fork() == 0) return execve(words[1], words + 1, (char *[]){"PATH=/usr/bin:/bin", "TMPDIR=/tmp", NULL});
  wait(&status);
  return WEXITSTATUS(status);
}
"""


@pytest.mark.parametrize("program, command", [("reeve-step", "srun /usr/bin/env"), ("reeve", "squeue")])
def test_a_command_takes_no_variables_from_before_sudo(program, command):
    site = Site()
    sudo = site.directory / "sudo"
    site.output("cc", "-x", "c", "-o", sudo, "-", input=SUDO)
    sudo.chmod(0o4755)
    (site.directory / command.split()[0]).symlink_to(shutil.which(program))
    variables = ["REEVE_SLURM_COMMANDS=/links", f"REEVE_SANDBOX={site.public}", "REEVE_TOKEN_FILE=/of/eve", "SLURM_JOB_ID=7"]

    def output(wrapper):
        ended = site.eve.run("env", *variables, "sh", "-c", f"{wrapper} {site.directory}/{command} 2>&1; true")
        assert ended.stdout
        return ended.stdout

    assert "/of/eve" in output("env -i")
    assert "/of/eve" not in output(sudo)
