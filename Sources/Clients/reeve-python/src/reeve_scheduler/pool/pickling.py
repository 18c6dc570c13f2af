"""Pickles the code of the main program by value, and rebuilds it in one module `__main__` per worker.

cloudpickle alone gives each pickle its own global variables. A call then wouldn't see those that the initializer has set.
"""

import functools
import hashlib
import io
import pickle
import pkgutil
import re
import sys
from collections.abc import Callable
from types import CodeType, FunctionType, MethodType, ModuleType
from typing import Any

import cloudpickle

from . import mapped

main = ModuleType("__main__")
"""In a worker, the copy of the caller's main program."""
# The caller's latest value of each global variable. If `main` has another one, the worker has assigned it.
_received: dict[str, object] = dict(vars(main))
# The variables that the initializer uses. It may have changed their values in place.
_pinned: set[str] = set()
# For each variable with a random generator, the caller's latest pickle and the worker's generator.
_generators: dict[str, tuple[bytes, object]] = {}

_GENERATOR_TYPES = [("random", "Random"), ("numpy.random", "Generator"), ("numpy.random", "RandomState")]
# The generators behind functions such as `random.gauss`, by the name of their type.
_DEFAULT_GENERATORS = {"Random": ("random", "_inst"), "RandomState": ("numpy.random.mtrand", "_rand")}
_CLASS_ID = re.compile(pickle.SHORT_BINUNICODE + rb"\x20([0-9a-f]{32})")


def dumps(value: object) -> bytes:
    """Pickles a value for a worker. Functions and classes of modules are pickled by name."""
    file = io.BytesIO()
    _Pickler(file).dump(value)
    return file.getvalue()


def fingerprint(pickled: bytes) -> bytes:
    """Hashes a result of `dumps` without the IDs of its classes, because those differ in each run of a program."""
    classes = cloudpickle.cloudpickle._DYNAMIC_CLASS_TRACKER_BY_ID
    stable = _CLASS_ID.sub(lambda match: b"" if match[1].decode() in classes else match[0], pickled)
    return hashlib.blake2b(stable, digest_size=16).digest()


def pin_globals() -> None:
    """Keeps the current variables of `main`, even if later calls bring other values."""
    _pinned.update(vars(main))


def _imported(module: str, name: str) -> Any:
    """Returns a variable of a module. If the module isn't imported, returns a tuple that matches no type."""
    return getattr(sys.modules.get(module), name, ())


class _Pickler(cloudpickle.Pickler):  # type: ignore[misc]
    def reducer_override(self, value: Any) -> Any:
        if isinstance(value, functools._lru_cache_wrapper) and value.__module__ == "__main__":
            return _make_cache, (value.__wrapped__, value.cache_parameters())
        # Before Python 3.12, it has a lock.
        if type(value) is functools.cached_property:
            return functools.cached_property, (value.func,), {"attrname": value.attrname}
        # With copies, all workers would draw the same numbers.
        if (place := _DEFAULT_GENERATORS.get(type(value).__name__)) and value is _imported(*place):
            return pkgutil.resolve_name, (":".join(place),)
        if isinstance(value, (_imported("numpy", "ndarray"), _imported("numpy", "void"))) and mapped.is_shared(value):
            return mapped.reduce(value)
        # cloudpickle would copy a class method, and so cut it off from the variables of its module.
        if isinstance(value, MethodType) and isinstance(kind := value.__self__, type):
            is_imported = super().reducer_override(kind) is NotImplemented
            if is_imported and getattr(kind, value.__name__, None) == value:
                return getattr, (kind, value.__name__)
        reduced = super().reducer_override(value)
        match reduced:
            case (make, arguments, state, None, None, set_state):
                variables = vars(sys.modules["__main__"])
                if isinstance(value, FunctionType):
                    # The file of a notebook's cell is left out, because its name changes with each kernel.
                    has_file = value.__code__.co_filename == value.__globals__.get("__file__")
                    arguments = (make, value.__globals__ is variables, has_file, *arguments)
                    return _make_function, arguments, (set_state, state), None, None, _fill_function
                if make is cloudpickle.cloudpickle._make_skeleton_class and "__slots__" in vars(value):
                    # cloudpickle sets the slots too late. Results would have a `__dict__`, unlike the caller's class.
                    _, _, _, namespace, *_ = arguments
                    namespace["__slots__"] = value.__slots__
                if isinstance(value, type) and variables.get(value.__name__) is value:
                    return make, arguments, (set_state, state), None, None, _fill_class
        return reduced


# Workers call these functions while they unpickle.


def _make_cache(function: FunctionType, parameters: dict[str, Any]) -> object:
    return functools.lru_cache(**parameters)(function)


def _make_function(make: Callable[..., object], is_main: bool, has_file: bool, *arguments: Any) -> object:
    code, variables, *rest = arguments
    if has_file:
        code = _with_file(code, variables["__file__"])
    if is_main:
        _receive(variables)
    return make(code, vars(main) if is_main else variables, *rest)


def _with_file(code: CodeType, file: str) -> CodeType:
    """Restores the name that cloudpickle has removed, so that tracebacks show the source."""
    constants = tuple(_with_file(each, file) if isinstance(each, CodeType) else each for each in code.co_consts)
    return code.replace(co_filename=file, co_consts=constants)


def _fill_function(function: FunctionType, packed: Any) -> None:
    set_state, (attributes, slots) = packed
    if function.__globals__ is vars(main):
        _receive(slots["__globals__"])
        slots["__globals__"] = {}
    set_state(function, (attributes, slots))


def _fill_class(kind: type, packed: Any) -> None:
    set_state, (attributes, slots) = packed
    if kind.__name__ not in _pinned or vars(main).get(kind.__name__) is not kind:
        attributes = {name: _continued(f"{kind.__name__}.{name}", value) for name, value in attributes.items()}
        set_state(kind, (attributes, slots))
        # Results then refer to the class by name. A copy would replace the methods of the caller's class.
        _receive({kind.__name__: kind})


def _receive(variables: dict[str, object]) -> None:
    for name, value in variables.items():
        if name not in _pinned and vars(main).get(name) is _received.get(name):
            vars(main)[name] = _received[name] = _continued(name, value)


def _continued(name: str, value: object) -> object:
    """Replaces an unchanged random generator with its earlier copy. A new copy would repeat the same numbers."""
    if not any(type(value) is _imported(*place) for place in _GENERATOR_TYPES):
        return value
    pickled = pickle.dumps(value)
    if name not in _generators or _generators[name][0] != pickled:
        _generators[name] = pickled, value
    return _generators[name][1]
