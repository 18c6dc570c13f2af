#!/usr/bin/env python3
"""Compares a grid search on Reeve with one on joblib's own backend, and fails above 1.1 times its duration.

Use a release build and an idle machine. Each fit takes one second of CPU time. The times include the start of the workers.
"""

import argparse
import os
import shutil
import statistics
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
sys.path[0] = str(Path(__file__).resolve().parents[1])
import support
from frameworks.racks import ADAPTER_TOOLS, Racks

RATIO_MAX = 1.1
SEARCH = """
import sys, time
import joblib, reeve_scheduler.joblib
from sklearn.datasets import load_digits
from sklearn.linear_model import RidgeClassifier
from sklearn.model_selection import GridSearchCV

class SlowClassifier(RidgeClassifier):
    def fit(self, samples, labels):
        end = time.thread_time() + 1
        super().fit(samples, labels)
        while time.thread_time() < end:
            sum(range(10_000))
        return self

backend, workers = sys.argv[1], int(sys.argv[2])
data = load_digits(return_X_y=True)
search = GridSearchCV(SlowClassifier(), {"alpha": [10**n for n in range(2 * workers)]}, cv=5, refit=False)
start = time.monotonic()
with joblib.parallel_config(backend=backend, n_jobs=workers, inner_max_num_threads=1):
    search.fit(*data)
print(time.monotonic() - start, search.best_score_)
"""

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("--workers", type=int, choices=range(2, 9), default=2, help="each runs ten fits (default: 2)")
parser.add_argument("--rounds", type=int, default=3, help="the median counts (default: 3)")
options = parser.parse_args()
os.environ.update(PATH=f"{support.PROGRAMS}:{support.SYSTEM_PATH}", LANG="C.UTF-8", TMPDIR=tempfile.gettempdir())
racks = Racks(ADAPTER_TOOLS)
times, scores = {"loky": [], "reeve": []}, set()
try:
    for backend in [*times] * options.rounds:
        seconds, score = map(float, racks.output("python3", "-c", SEARCH, backend, options.workers).split())
        print(f"{backend:5} {seconds:.2f} s", flush=True)
        times[backend].append(seconds)
        scores.add(score)
finally:
    racks.close()
    shutil.rmtree(racks.directory)
assert len(scores) == 1, f"the searches have different results: {scores}"
ratio = statistics.median(times["reeve"]) / statistics.median(times["loky"])
print(f"ratio {ratio:.3f} (limit: {RATIO_MAX})")
sys.exit(ratio > RATIO_MAX)
