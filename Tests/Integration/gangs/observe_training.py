"""Runs train.py, and prints `RANK EPOCH WEIGHTS` after each step. Rank 0 hangs midway, unless the file in the argument exists."""

import os
import signal
import subprocess
import sys
from pathlib import Path

import torch
from torch.optim.optimizer import register_optimizer_step_post_hook

SAVED_EPOCH, HANGING_EPOCH = 5, 8
training = {}


def observe(*_):
    rank, epoch = torch.distributed.get_rank(), training["epoch"]
    weights = [each.tolist() for each in training["model"].parameters()]
    # The ranks of a node share their output, so a line must be one write.
    os.write(1, f"{rank} {epoch} {weights}\n".encode())
    if rank != 0 or Path(sys.argv[1]).exists():
        return
    if epoch == SAVED_EPOCH:
        subprocess.run(["reeve", "task", "checkpoint"], check=True)
    if epoch == HANGING_EPOCH:
        os.write(2, b"hanging\n")
        signal.pause()


register_optimizer_step_post_hook(observe)
torch.manual_seed(0)
exec(Path("train.py").read_text(), training)
