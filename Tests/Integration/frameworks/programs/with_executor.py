"""`ReeveExecutor` for rounds.py."""

import contextlib

from reeve_scheduler import ReeveExecutor


@contextlib.contextmanager
def connect(**settings):
    with ReeveExecutor(2, **settings) as pool:
        yield pool.map
