"""NumPy arrays in mapped files. A worker gets a copy, so a write must raise an exception. Otherwise it would be lost."""

import mmap
import pickle
import sys
import zlib
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

# In a worker, the bytes of each copy that has arrived since the last check, and their checksum.
_unchecked: list[tuple[Any, int]] = []


def is_shared(array: Any) -> bool:
    """Whether an array or a record is a view of memory that other processes can map."""
    owner = array
    while (base := owner.obj if isinstance(owner, memoryview) else getattr(owner, "base", None)) is not None:
        owner = base
    if isinstance(owner, mmap.mmap):
        # The mode has no attribute. Writes to a private mapping reach no file on one machine either.
        return "ACCESS_COPY" not in repr(owner)
    if isinstance(owner, bytes | bytearray) or getattr(getattr(owner, "flags", None), "owndata", False):
        return False
    # ctypes and DLPack hide the owner.
    address = array.__array_interface__["data"][0]
    with suppress(OSError), open("/proc/self/maps", "rb") as regions:
        for bounds, rights, _ in (region.split(maxsplit=2) for region in regions):
            if rights.endswith(b"s") and address in range(*(int(bound, 16) for bound in bounds.split(b"-"))):
                return True
    return False


def reduce(value: Any) -> Any:
    """Returns the recipe with which `pickle` makes a read-only copy of an array or a record."""
    array = sys.modules["numpy"].asanyarray(value)
    return _protect, (_Copy(array), array is not value)


def check_unchanged() -> None:
    """Raises `ValueError` if a new copy has changed. Compiled code and `setflags` can bypass the protection."""
    if any(zlib.crc32(data) != checksum for data, checksum in _unchecked):
        hint = "pass the path of the file, and open it in the call"
        raise ValueError(f"the call has changed its read-only copy of a memory-mapped array\nhint: {hint}")


def forget_copies() -> bool:
    """Ends the checks of the current copies, so that their memory can be freed. Returns whether there were any."""
    had_copies = bool(_unchecked)
    _unchecked.clear()
    return had_copies


@dataclass
class _Copy:
    array: Any

    def __reduce__(self) -> Any:
        return self.array.__reduce_ex__(pickle.HIGHEST_PROTOCOL)


def _protect(array: Any, is_record: bool) -> Any:
    array.flags.writeable = False
    if array.nbytes and not array.dtype.hasobject:
        data = sys.modules["numpy"].asarray(array).ravel("K").view("u1")
        _unchecked.append((data, zlib.crc32(data)))
    return array[()] if is_record else array
