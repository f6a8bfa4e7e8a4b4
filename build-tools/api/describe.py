"""Prints the public names and parameters of the package `holdfast` in PYTHONPATH, for the script `check`."""

import importlib
import inspect
import pkgutil
import re
from collections.abc import Iterator
from inspect import Parameter
from typing import Any

PROTOCOLS = {"__enter__", "__exit__", "__aenter__", "__aexit__", "__await__", "__iter__", "__aiter__"}


def parameters(name: str, function: Any) -> Iterator[str]:
    if inspect.iscoroutinefunction(function):
        yield f"{name} is async"
    for position, it in enumerate(inspect.signature(function).parameters.values()):
        if it.kind is Parameter.VAR_POSITIONAL:
            yield f"{name} takes any number of arguments"
        elif it.kind is Parameter.VAR_KEYWORD:
            options = re.fullmatch(r"Unpack\[(.+)]", str(it.annotation))
            keys = eval(options[1], inspect.unwrap(function).__globals__).__annotations__ if options else ["**"]
            yield from (f"{name} takes {key}=" for key in keys)
        else:
            if it.kind is not Parameter.KEYWORD_ONLY:
                yield f"{name} takes {it.name} at position {position}"
            if it.kind is not Parameter.POSITIONAL_ONLY:
                yield f"{name} takes {it.name}="
            if it.default is Parameter.empty:
                yield f"{name} needs {it.name}"


def is_public(name: str) -> bool:
    return not name.startswith("_")


def members(name: str, kind: type) -> Iterator[str]:
    if issubclass(kind, Exception):
        yield from (f"{name} extends {it.__name__}" for it in kind.__mro__[1:] if is_public(it.__name__))
    yield from (f"{name} has {field} at position {i}" for i, field in enumerate(getattr(kind, "_fields", ())))
    for owner in (it for it in kind.__mro__ if it.__module__.startswith("holdfast")):
        assigned = re.findall(r"self\.(\w+)(?:: [^=\n]+)? = ", inspect.getsource(owner))
        for member in (*vars(owner), *vars(owner).get("__annotations__", ()), *assigned):
            value = getattr(kind, member, None)
            # Only the client calls the constructors of its classes, except for those of errors and of the test double.
            is_constructed = member == "__init__" and (issubclass(kind, Exception) or "testing" in name)
            if is_public(member) or is_constructed:
                yield from describe(f"{name}.{member}", value)
            elif member in PROTOCOLS:
                yield f"{name}.{member}"


def describe(name: str, value: object) -> Iterator[str]:
    yield name
    if inspect.isclass(value):
        yield from members(name, value)
    elif inspect.isfunction(value) or inspect.ismethod(value):
        yield from parameters(name, value)


if __name__ == "__main__":
    found = pkgutil.walk_packages(importlib.import_module("holdfast").__path__, "holdfast.")
    for path in ["holdfast", *(it.name for it in found if "._" not in it.name)]:
        module = importlib.import_module(path)
        for export in module.__all__:
            print(*describe(f"{path}.{export}", getattr(module, export)), sep="\n")
