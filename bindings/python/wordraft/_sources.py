"""The ways to pass texts and options."""

from __future__ import annotations

import io
import json
import operator
import os
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import IO, TYPE_CHECKING, Any, TypeAlias, TypedDict

if TYPE_CHECKING:
    from ._native import Input


@dataclass(frozen=True)
class Text:
    """A string to use as a text. A bare string would be taken for a path."""

    text: str
    name: str | None = None


OneSource: TypeAlias = str | os.PathLike[str] | Text | IO[bytes] | Mapping[Any, str | bytes]
Source: TypeAlias = OneSource | Iterable[OneSource]


class Options(TypedDict, total=False):
    """The options of every function. The package's docstring describes them."""

    mode: str
    fields: str
    encoding: str
    column: str | int
    sheet: str | int
    rows: bool
    threads: int


def inputs(source: object) -> list[Input]:
    """Flattens a source into paths, and pairs of name and content."""
    return [
        item if isinstance(item, str) else (f"text {number}" if item[0] is None else item[0], item[1])
        for number, item in enumerate(_flattened(source), 1)
    ]


def _flattened(source: object) -> Iterator[str | tuple[str | None, str | bytes]]:
    if isinstance(source, (str, os.PathLike)):
        yield os.path.expanduser(os.fsdecode(source))
    elif isinstance(source, Text):
        yield _content(source.name, source.text)
    elif isinstance(source, Mapping):
        yield from (_content(str(name), content) for name, content in source.items())
    elif isinstance(source, (bytes, bytearray, memoryview)):
        yield None, bytes(source)
    elif isinstance(source, io.IOBase) or hasattr(source, "read"):
        name = getattr(source, "name", None)
        yield _content(name if isinstance(name, str) else None, source.read())
    elif isinstance(source, Iterable):
        for item in source:
            yield from _flattened(item)
    else:
        raise TypeError(f"texts must be paths, wordraft.Text, files or dicts, not {type(source).__name__}")


def _content(name: str | None, content: object) -> tuple[str | None, str | bytes]:
    if isinstance(content, str):
        # Lone surrogates, which a wrong decoding leaves behind, cannot be converted to UTF-8.
        return name, content if content.isascii() else content.encode(errors="replace").decode()
    if isinstance(content, bytes):
        return name, content
    raise TypeError(f"the text {name or ''} must be str or bytes, not {content!r:.40}; drop missing values first")


def encode(options: Mapping[str, Any]) -> str:
    """Converts options to JSON. NumPy's integers become numbers, and a single word a list."""
    encoded = dict(options)
    for name in ("stop_words", "without"):
        if (words := encoded.get(name)) is not None:
            encoded[name] = [words] if isinstance(words, str) else list(words)
    for name in ("column", "sheet"):
        if encoded.get(name) is not None:
            encoded[name] = str(encoded[name])
    return json.dumps(encoded, default=operator.index)
