"""Runs a file in `sessions`. It has commands for one shell, and the answers that both Slurm and Reeve must give.

    $ command             continued by lines that start with ">"
    text                  a line on stdout. Spaces at its end don't count
    ! text                a line on stderr
    [3]                   the exit code, unless it is 0
    slurm(NAME): line     expected only of Slurm, or with `reeve` only of Reeve. NAME is a key of DIFFERENCES

"…" matches any text, and alone on a line any number of lines. `{J}` and `{J:>8}` are the value of the shell's variable J,
or a key of PATTERNS.
"""

import re
from dataclasses import dataclass, field
from pathlib import Path

SESSIONS = Path(__file__).with_name("sessions")
# Reeve differs from Slurm on purpose in these points, and in no others.
DIFFERENCES = {
    "cancelled": "The state is a plain CANCELLED. Snakemake and TorchX don't understand `CANCELLED by 0`.",
    "directory": "The directory of an output file is created, as by newer versions of Slurm.",
    "element": "`scancel` accepts the number of an element. Slurm 22.05 doesn't find it.",
    "empty": "An option with an empty value counts as absent, because templates write such lines.",
    "hosts": "The variables list hosts with commas, so that scripts can split them.",
    "inherited": "A job gets no variables that describe the job that submitted it.",
    "loud": "A request that can't be answered fails. Slurm prints an empty or wrong answer, and exits with 0.",
    "retry": "Without a master, `sbatch` says `Socket timed out`, so that Nextflow tries again.",
    "version": "Reeve reports a newer version, because clients choose their options by it.",
    "warning": "A dependency on an unknown job causes a warning.",
}
PATTERNS = {"TIME": r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d", "USED": r"\d+:\d\d", "NUMBER": r"\d+", "NODE": r"node-\d", "WORD": r"[\w.-]+"}


@dataclass
class Command:
    line: int
    text: str
    stdout: list = field(default_factory=list)
    stderr: list = field(default_factory=list)
    code: int = 0


def read_commands(name, site):
    commands = []
    for number, line in enumerate((SESSIONS / f"{name}.txt").read_text().splitlines(), 1):
        if only := re.fullmatch(r"(slurm|reeve)\((\w+)\): (.*)", line):
            assert only[2] in DIFFERENCES, line
            line = only[3] if only[1] == site else ""
        if line.startswith("$ "):
            commands.append(Command(number, line[2:]))
        elif line.startswith(">"):
            commands[-1].text += f"\n{line[2:]}"
        elif line.startswith("! "):
            commands[-1].stderr.append(line[2:])
        elif re.fullmatch(r"\[\d+\]", line):
            commands[-1].code = int(line[1:-1])
        elif line and not line.startswith("#"):
            commands[-1].stdout.append(line)
    return commands


def matches(lines, output, variables):
    def translate(part):
        if name := part[1]:
            return PATTERNS.get(name) or re.escape(part[0].format(**variables))
        return ".*" if part[0] == "…" else re.escape(part[0])

    patterns = ["(?:.*\n)*" if line == "…" else re.sub(r"\{(\w+).*?\}|.", translate, line) + " *\n" for line in lines]
    return re.fullmatch("".join(patterns), output)


def faults(name, site):
    """Runs a session, and describes each unexpected answer."""
    commands, results, work = read_commands(name, site.name), site.directory / "results", site.directory / "work"
    results.mkdir()
    work.mkdir()
    script = (SESSIONS / "functions.sh").read_text()
    for command in commands:
        file = results / str(command.line)
        script += f"{{ {command.text}\n}} >{file}.out 2>{file}.err\necho $? >{file}.code\nprint_variables >{file}.variables\n"
    (results / "script").write_text(script)
    site.run("bash", results / "script", cwd=work, timeout=500)
    for command in commands:
        file = results / str(command.line)
        stdout, stderr = (file.with_suffix(suffix).read_text() for suffix in [".out", ".err"])
        answer = f"{name}.txt:{command.line}: $ {command.text}\n{stdout}" + re.sub(r"(?m)^(?=.)", "! ", stderr)
        if not file.with_suffix(".code").exists():
            yield f"{answer}The shell ended here."
            return
        code = int(file.with_suffix(".code").read_text())
        variables = dict(re.findall(r"(\w+)=(.*)", file.with_suffix(".variables").read_text()))
        if not (code == command.code and matches(command.stdout, stdout, variables) and matches(command.stderr, stderr, variables)):
            yield f"{answer}[{code}]"
