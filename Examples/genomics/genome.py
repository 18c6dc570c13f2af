"""Makes a random genome and reads with planted variants, and checks that the workflow has found them.

usage: genome.py reference BASES | reads SAMPLE | check SAMPLE...

Each result follows from the arguments, so that a repeated task writes the same file.
"""

import random
import sys
from pathlib import Path

READ_BASES, COVERAGE, VARIANTS = 150, 20, 25
COMPLEMENT = str.maketrans("ACGT", "TGCA")


def load_genome():
    return Path("genome.fa").read_text().split()[1]


def planted(sample, genome):
    """The changed bases of a sample, by their offsets. Few reads cover the ends of the genome, so these have none."""
    rng = random.Random(sample)
    offsets = rng.sample(range(500, len(genome) - 500, 50), VARIANTS)
    return {offset: rng.choice("ACGT".replace(genome[offset], "")) for offset in offsets}


def reference(bases):
    print(">chromosome", "".join(random.Random(1).choices("ACGT", k=int(bases))), sep="\n")


def reads(sample):
    genome, rng = load_genome(), random.Random(f"reads of {sample}")
    changes = planted(sample, genome)
    genome = "".join(changes.get(offset, base) for offset, base in enumerate(genome))
    for number in range(len(genome) * COVERAGE // READ_BASES):
        start = rng.randrange(len(genome) - READ_BASES)
        read = genome[start : start + READ_BASES]
        # A sequencer makes mistakes, and reads both strands.
        if rng.random() < 0.2:
            offset = rng.randrange(READ_BASES)
            read = read[:offset] + rng.choice("ACGT") + read[offset + 1 :]
        if rng.random() < 0.5:
            read = read.translate(COMPLEMENT)[::-1]
        print(f"@{number}", read, "+", "?" * READ_BASES, sep="\n")


def check(*samples):
    genome, found = load_genome(), set(sys.stdin.read().splitlines())
    expected = {f"{sample} {offset + 1} {base}" for sample in samples for offset, base in planted(sample, genome).items()}
    print(f"found {len(found & expected)} of {len(expected)} variants, and {len(found - expected)} false ones")
    sys.exit(found != expected)


if __name__ == "__main__":
    commands = {"reference": reference, "reads": reads, "check": check}
    if len(sys.argv) < 3 or sys.argv[1] not in commands:
        sys.exit(__doc__)
    commands[sys.argv[1]](*sys.argv[2:])
