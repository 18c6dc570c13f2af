"""joblib for rounds.py."""

import contextlib

from joblib import Parallel, delayed, parallel_config

import reeve_scheduler.joblib


@contextlib.contextmanager
def connect(**settings):
    with parallel_config(backend="reeve", n_jobs=2, **settings):
        yield lambda function, items: Parallel()(map(delayed(function), items))
