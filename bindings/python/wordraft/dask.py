"""Counts files or a column on a Dask cluster. It needs the extra ``dask`` of this package.

Dask's current scheduler does the work: that of the latest ``distributed.Client``, or else threads. Every worker needs
this package, and must find the files under the same paths as this process.
"""

from __future__ import annotations

import functools
import heapq
import importlib
import os
import warnings
from collections.abc import Iterable
from typing import TYPE_CHECKING, Any, TypeAlias

from . import _native, _partial
from ._partial import PartialCount
from ._questions import Words
from ._results import Error, ReadWarning, Table
from ._sources import Options, Text, inputs

if TYPE_CHECKING:
    from typing_extensions import Unpack

__all__ = ["count", "ngrams", "partial_count"]

#: Paths, folders and patterns, or a series or frame of ``dask.dataframe``.
Source: TypeAlias = str | os.PathLike[str] | Iterable[Any]

# Each task sorts and sends its vocabulary, so a few long ones are the fastest.
_TASK_BYTES = 256 << 20
_TASKS_MIN = 4
_MERGED_AT_ONCE = 8


def count(
    source: Source,
    *,
    limit: int | None = None,
    min: int = 1,
    stop_words: Words = None,
    without: Words = None,
    partitions: int | None = None,
    **options: Unpack[Options],
) -> Table:
    """Like `wordraft.count`. Files are shared out between `partitions` tasks, by default one for each 256 MB."""
    return _table(source, 1, partitions, options, limit=limit, min=min, stop_words=stop_words, without=without)


def ngrams(
    source: Source,
    length: int = 3,
    *,
    limit: int | None = None,
    min: int = 1,
    stop_words: Words = None,
    without: Words = None,
    partitions: int | None = None,
    **options: Unpack[Options],
) -> Table:
    """Like `wordraft.ngrams`. All different phrases must fit in the memory of one worker."""
    if length == 1:
        raise Error("bad_request", "length must be between 2 and 5, not 1", "use count for single words")
    return _table(source, length, partitions, options, limit=limit, min=min, stop_words=stop_words, without=without)


def partial_count(source: Source, length: int = 1, *, partitions: int | None = None, **options: Unpack[Options]) -> Any:
    """Returns a ``dask.delayed`` whose result is the `wordraft.PartialCount` of all texts."""
    delayed = importlib.import_module("dask").delayed
    # Dask runs a task on each core already.
    options = {"threads": 1, **options}
    # This checks the options before any worker does.
    empty = _partial.partial_count([], length, **options)
    if hasattr(source, "to_delayed"):
        if partitions is not None:
            raise Error("bad_request", "partitions applies only to files", "use the frame's repartition")
        parts = _partitions(source, options)
    else:
        parts = [delayed(paths, traverse=False) for paths in _shares(source, partitions)]
    counts = [delayed(functools.partial(_count_part, length, options))(part) for part in parts] or [delayed(empty)]
    while len(counts) > 1:
        starts = range(0, len(counts), _MERGED_AT_ONCE)
        counts = [delayed(_merge)(counts[start : start + _MERGED_AT_ONCE]) for start in starts]
    return counts[0]


def _table(source: Source, length: int, partitions: int | None, options: Options, **shown: Any) -> Table:
    shown = {name: list(value) if hasattr(value, "__next__") else value for name, value in shown.items()}
    # A wrong option should not wait for the count.
    _partial.partial_count([], length, **options).table(**shown)
    counts: PartialCount = partial_count(source, length, partitions=partitions, **options).compute()
    return counts.table(**shown)


def _partitions(frame: Any, options: Options) -> list[Any]:
    if hasattr(type(frame), "to_frame") == (options.get("column") is not None) or not hasattr(frame, "dtypes"):
        raise Error("bad_request", "pass a series, or a frame with the option column", 'for example frame["text"]')
    if not options.get("rows") and options.get("column") in list(getattr(frame, "columns", [])):
        # Dask then reads no other column.
        frame = frame[[options["column"]]]
    return list(frame.to_delayed())


def _shares(source: Source, partitions: int | None) -> list[list[str]]:
    """Shares the files out, each to the task that has the least so far."""
    items = inputs(source, {})
    patterns = [item for item in items if isinstance(item, str)]
    if len(patterns) < len(items) or not patterns or "" in patterns:
        raise Error("bad_request", "Dask counts paths, or a Dask series or frame", "for others, use wordraft.count")
    if partitions is not None and partitions < 1:
        raise Error("bad_request", "partitions must be at least 1")
    paths, notes = _native.expand(patterns)
    for note in notes:
        warnings.warn(note, ReadWarning, stacklevel=3)
    try:
        files = sorted(((os.path.getsize(path), os.path.abspath(path)) for path in paths), reverse=True)
    except OSError as error:
        raise Error("not_found", f"{error.filename} cannot be read: {error.strerror}", "check the path") from error
    tasks = partitions or max(_TASKS_MIN, sum(size for size, _ in files) // _TASK_BYTES)
    shares: list[tuple[int, int, list[str]]] = [(0, number, []) for number in range(tasks)]
    for size, path in files:
        total, number, share = shares[0]
        share.append(path)
        heapq.heapreplace(shares, (total + size + 1, number, share))
    return [share for _, _, share in shares if share]


def _count_part(length: int, options: Options, part: Any) -> PartialCount:
    # A filter can leave a partition without rows, which is no fault.
    source = [] if len(part) == 0 else Text(part) if hasattr(type(part), "to_frame") else part
    return _partial.partial_count(source, length, **options)


def _merge(parts: list[PartialCount]) -> PartialCount:
    return PartialCount.merge(parts)
