"""Writes to each kind of view of a mapped file through joblib. The same call within this process is the judge."""

import ctypes
import itertools
import mmap
from pathlib import Path
from types import SimpleNamespace

import joblib
import numpy

import reeve_scheduler.joblib  # noqa: F401

RECORD = [("a", "i8"), ("b", "i8")]
VIEWS = {
    "whole": lambda array: array,
    "slice": lambda array: array[1:3],
    "stride": lambda array: array[::2, 1::2],
    "backwards": lambda array: array[::-1, ::-2],
    "transpose": lambda array: array.T,
    "no-axis": lambda array: array[1, 1, ...],
    "asarray": numpy.asarray,
    "column": lambda array: numpy.asarray(array)[:, 1],
    "other-type": lambda array: array.view("u1", numpy.ndarray),
    "field": lambda array: array.view(RECORD)["b"],
    "fields": lambda array: array.view(RECORD)[["a"]],
    "record": lambda array: array.view(RECORD)[1, 1],
    "recarray": lambda array: array.view(RECORD, numpy.recarray),
    "masked": numpy.ma.masked_array,
    "matrix": numpy.asmatrix,
    "as-strided": lambda array: numpy.lib.stride_tricks.as_strided(array, (3,), (16,)),
    "buffer": lambda array: numpy.frombuffer(memoryview(array), "i8"),
    "dlpack": numpy.from_dlpack,
    "pointer": lambda array: numpy.ctypeslib.as_array(array.ctypes.data_as(ctypes.POINTER(ctypes.c_int64)), (4,)),
    "memoryview": lambda array: memoryview(array).cast("B"),
    "copy": lambda array: array.copy(),
    "selection": lambda array: array[[0, 2]],
    "sum": lambda array: array + 1,
}


def mapped(path, mode):
    numpy.arange(16).tofile(path)
    if mode != "mmap":
        return numpy.memmap(path, "i8", mode, shape=(4, 4))
    with open(path, "r+b") as file:
        return numpy.ndarray((4, 4), "i8", mmap.mmap(file.fileno(), 0))


def write(nested):
    """Returns the earlier values, and whether the write was accepted."""
    view = nested["views"][0].view
    values = view.tolist() if hasattr(view, "dtype") else list(view)
    try:
        view[... if isinstance(view, numpy.ndarray) else 0] = 99
    except (TypeError, ValueError):
        return values, False
    return values, True


def unlock(array):
    array.setflags(write=True)
    array[0] = 99


def check_views(parallel):
    for (name, make), mode in itertools.product(VIEWS.items(), ["r+", "w+", "r", "c", "mmap"]):
        # The judge would crash.
        if (name, mode) == ("pointer", "r"):
            continue
        arrays = mapped("judged", mode), mapped("sent", mode)
        judged, sent = ({"views": [SimpleNamespace(view=make(array))]} for array in arrays)
        values, is_accepted = write(judged)
        (result,) = parallel([joblib.delayed(write)(sent)])
        is_lost = Path("judged").read_bytes() != Path("sent").read_bytes()
        # As with loky, a memoryview arrives as bytes.
        assert result == (values, is_accepted and not is_lost and name != "memoryview"), (name, mode, result)


with joblib.parallel_config(backend="reeve", n_jobs=2):
    check_views(joblib.Parallel())
# An exception would make joblib replace its workers.
with reeve_scheduler.ReeveExecutor(1) as pool:
    array = mapped("sent", "r+")
    for call in [(unlock, array), (unlock, array.T[1]), (lambda: numpy.add.at(array[0], [1], 1),)] * 2:
        assert isinstance(pool.submit(*call).exception(), ValueError), call
    assert pool.submit(numpy.sum, array).result() == 120
