"""The ways to pass texts and options."""

from __future__ import annotations

import importlib
import io
import json
import operator
import os
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import IO, TYPE_CHECKING, Any, Literal, Protocol, TypeAlias, TypedDict

from . import _native

if TYPE_CHECKING:
    from ._native import Input


class ArrowStream(Protocol):
    """A table or a column of pyarrow, pandas, Polars or DuckDB."""

    def __arrow_c_stream__(self, requested_schema: Any = None) -> object: ...


class ArrowArray(Protocol):
    def __arrow_c_array__(self, requested_schema: Any = None) -> object: ...


Content: TypeAlias = "str | bytes | _native.Frame | _native.File"


@dataclass(frozen=True)
class Text:
    """A string, or a column of pandas, Polars or pyarrow, to use as one text. Bare strings would be taken for paths."""

    text: str | ArrowStream | ArrowArray
    name: str | None = None


OneSource: TypeAlias = str | os.PathLike[str] | Text | IO[bytes] | Mapping[Any, str | bytes] | ArrowStream
Source: TypeAlias = OneSource | Iterable[OneSource]


class Options(TypedDict, total=False):
    """The options of every function. The package's docstring describes them."""

    mode: str
    fields: str
    encoding: str
    column: str | int
    sheet: str | int
    rows: bool
    read_as: Literal["transcript", "prose"]
    threads: int


class QuestionOptions(Options, total=False):
    """The options of counts and questions."""

    documents: str
    mentioning: str | Iterable[str]


class FormOptions(QuestionOptions, total=False):
    """The options of functions that can group word forms."""

    forms: str
    lemmas: OneSource


class ListOptions(FormOptions, total=False):
    """The options of functions that list words."""

    keep_negations: bool
    keep_words: str


class PartOptions(QuestionOptions, total=False):
    """The options of functions that can divide texts."""

    parts: str | int
    headings: str


class SearchOptions(FormOptions, total=False):
    """The options of functions that search."""

    regex: bool
    matches: Literal["auto", "always", "never"]


class CollocateOptions(ListOptions, SearchOptions):
    """Lists of words, and searches."""


class KeywordOptions(ListOptions, PartOptions):
    """Word forms and parts."""


class TrendOptions(SearchOptions, PartOptions):
    """Searches and parts."""


def inputs(source: object, options: Mapping[str, Any]) -> list[Input]:
    """Flattens a source into paths, and pairs of name and content."""
    return numbered_inputs(source, options)[0]


def numbered_inputs(source: object, options: Mapping[str, Any]) -> tuple[list[Input], list[str]]:
    """Also returns the names that it has given to contents without one."""
    items: list[Input] = []
    unnamed: list[str] = []
    for number, item in enumerate(_flattened(source, options), 1):
        if isinstance(item, str):
            items.append(item)
            continue
        name, content = item
        if name is None:
            name = f"text {number}"
            unnamed.append(name)
        items.append((name, content))
    return items, unnamed


def _flattened(source: object, options: Mapping[str, Any]) -> Iterator[str | tuple[str | None, Content]]:
    if isinstance(source, (str, os.PathLike)):
        yield os.path.expanduser(os.fsdecode(source))
    elif isinstance(source, Text):
        yield _content(source.name, source.text)
    elif isinstance(source, _native.File):
        yield None, source
    elif _library(source) == "datasets" and hasattr(source, "column_names"):
        yield from _data_set(None, source, options)
    elif isinstance(source, Mapping):
        yield from (_content(str(name), content) for name, content in source.items())
    elif isinstance(source, (bytes, bytearray, memoryview)):
        yield None, bytes(source)
    elif _is_table(source, options.get("column")):
        yield None, _table(source, options)
    elif isinstance(source, io.IOBase) or hasattr(source, "read"):
        name = getattr(source, "name", None)
        yield _content(name if isinstance(name, str) else None, source.read())
    elif isinstance(source, Iterable):
        for item in source:
            yield from _flattened(item, options)
    else:
        raise TypeError(f"texts must be paths, wordraft.Text, files or dicts, not {type(source).__name__}")


def _data_set(name: str | None, data: Any, options: Mapping[str, Any]) -> Iterator[tuple[str | None, Content]]:
    """Takes a data set of Hugging Face, or each of its splits, as a table."""
    if isinstance(data, Mapping):
        for split, part in data.items():
            yield from _data_set(str(split), part, options)
        return
    if not hasattr(data, "num_rows"):
        raise TypeError(f"this {type(data).__name__} is not in memory; load it without streaming, or pass its files")

    if options.get("column") in data.column_names and not options.get("rows"):
        data = data.select_columns([options["column"]])
    # Unlike its own table, this has only the rows that were selected.
    yield name, _frame(data.with_format("arrow")[:])


def _is_column(value: Any) -> bool:
    return hasattr(type(value), "to_frame") or (_library(value) == "pyarrow" and hasattr(value, "type"))


def _library(value: object) -> str:
    return type(value).__module__.partition(".")[0]


def _is_table(value: Any, column: object) -> bool:
    """A series lists paths, and so does a Polars frame of nothing but strings, unless it has the wanted column."""
    if _is_column(value):
        return False
    if _library(value) == "polars" and hasattr(value, "height") and {str(kind) for kind in value.dtypes} <= {"String"}:
        return column is not None and str(column).lower() in map(str.lower, value.columns)
    return hasattr(type(value), "__arrow_c_stream__") or hasattr(type(value), "columns")


def _table(table: Any, options: Mapping[str, Any]) -> _native.Frame:
    column = options.get("column")
    if _library(table) == "pandas" and isinstance(column, int) and column in table.columns:
        raise TypeError(f"column={column} could be a label or a position; pass wordraft.Text(frame[{column}])")
    if _library(table) in ("pandas", "polars") and hasattr(table, "shape") and not options.get("rows"):
        # Converting the other columns could fail, or copy them.
        return _frame(table[[column]], column) if column in list(table.columns) else _frame(table)
    return _frame(table)


def _frame(table: Any, column: str | None = None) -> _native.Frame:
    if _library(table) == "pandas":
        # A named index is a field. Any other would become a column too.
        table = _without_mixed_columns(table.reset_index(drop=True) if column or None in table.index.names else table)
    elif _library(table) == "polars" and hasattr(table, "height"):
        # Polars exports a column of nothing but missing values in a way that Arrow does not allow.
        table = table.cast({name: str for name, kind in table.schema.items() if str(kind) == "Null"})
    if not hasattr(type(table), "__arrow_c_stream__"):
        raise TypeError(f"this {type(table).__name__} is not in memory; collect or compute it, or use wordraft.dask")
    return _native.frame_of(table, column)


def _without_mixed_columns(frame: Any) -> Any:
    """Arrow has one type for each column, but in a spreadsheet an answer such as 5 is a number among strings."""
    infer = importlib.import_module("pandas").api.types.infer_dtype
    for position, (_, cells) in enumerate(frame.items()):
        is_mixed = cells.dtype == object and infer(cells, skipna=True).startswith("mixed")
        if is_mixed and any(isinstance(cell, str) for cell in cells):
            frame = frame.copy(deep=False)
            frame.isetitem(position, cells.astype("string"))
    return frame


def _content(name: str | None, content: Any) -> tuple[str | None, Content]:
    if _library(content) == "datasets" and hasattr(content, "column_name"):
        content = importlib.import_module("pyarrow").array(content[:])
    if _is_column(content):
        if _library(content) == "pyarrow":
            return name, _frame(importlib.import_module("pyarrow").table({"text": content}), "text")
        column = content.name if isinstance(content.name, str) and content.name else "text"
        return name, _frame(content.to_frame(column), column)
    if isinstance(content, str):
        # Lone surrogates, which a wrong decoding leaves behind, cannot be converted to UTF-8.
        return name, content if content.isascii() else content.encode(errors="replace").decode()
    if isinstance(content, bytes):
        return name, content
    raise TypeError(
        f"the text {name or ''} must be a column, str or bytes, not {content!r:.40}; drop missing values first"
    )


def joined(words: str | Iterable[str]) -> str:
    """Writes a list of searches as the HTTP API takes it."""
    return words if isinstance(words, str) else ",".join(words)


def encode(options: Mapping[str, Any]) -> str:
    """Converts options to JSON. NumPy's integers become numbers, and a single word a list."""
    encoded = dict(options)
    for name in ("stop_words", "without"):
        if (words := encoded.get(name)) is not None:
            encoded[name] = [words] if isinstance(words, str) else list(words)
    if encoded.get("mentioning") is not None:
        encoded["mentioning"] = joined(encoded["mentioning"])
    for name in ("column", "sheet", "parts"):
        if encoded.get(name) is not None:
            encoded[name] = str(encoded[name])
    return json.dumps(encoded, default=operator.index)
