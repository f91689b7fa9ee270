"""Prints the exports of the Python package as an outline, in the form that xtask/src/compatibility/listing.rs reads."""

import dis
import importlib
import inspect
import re
import sys
from collections.abc import Callable, Iterator
from typing import Any
from unittest import mock


def nested(line: str, children: Iterator[str]) -> Iterator[str]:
    yield line
    yield from (f"  {child}" for child in children)


def properties(parameter: inspect.Parameter) -> Iterator[str]:
    if parameter.default is not parameter.empty:
        yield f"default {parameter.default!r}"
    for values in re.findall(r"Literal\[(.*?)\]", str(parameter.annotation)):
        yield from (f"= {value}" for value in values.split(", "))


def parameters(function: Callable[..., Any]) -> Iterator[str]:
    listed = [it for it in inspect.signature(function).parameters.values() if it.name != "self"]
    for position, parameter in enumerate(listed, 1):
        if parameter.kind in (parameter.VAR_KEYWORD, parameter.VAR_POSITIONAL):
            if options := re.fullmatch(r"Unpack\[(\w+)\]", str(parameter.annotation)):
                yield from function.__globals__[options[1]].__annotations__
            continue
        yield from nested(parameter.name, properties(parameter))
        if parameter.kind is not parameter.KEYWORD_ONLY:
            yield f"  argument {position}"
        if parameter.default is parameter.empty:
            yield f"! requires {parameter.name}"


def members(kind: type) -> Iterator[str]:
    own = [base for base in kind.__mro__ if base.__module__.split(".")[0] == "wordraft"]
    yield from (f"is a {base.__name__}" for base in kind.__mro__[:-1] if base not in own)
    attributes = {name for base in own for name in [*vars(base), *inspect.get_annotations(base)]}
    if inspect.isfunction(constructor := inspect.getattr_static(kind, "__init__")):
        attributes |= {step.argval for step in dis.get_instructions(constructor) if step.opname == "STORE_ATTR"}
    if not issubclass(kind, Warning):
        yield from nested("()", parameters(kind))
    for name in attributes:
        if not name.startswith("_"):
            yield from describe(f".{name}", getattr(kind, name, None))


def describe(name: str, value: Any) -> Iterator[str]:
    if inspect.isclass(value):
        return nested(f"class {name}", members(value))
    if inspect.isfunction(value):
        return nested(f"{name}()", parameters(value))
    return iter([name])


# The signatures are all in the Python files, so the native module need not be built.
sys.modules["wordraft._native"] = mock.Mock()
package = importlib.import_module("wordraft")
for export in package.__all__:
    if hasattr(package, export):
        print(*describe(export, getattr(package, export)), sep="\n")
