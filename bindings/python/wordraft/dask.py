"""Counts files or a column on a Dask cluster. It needs the extra ``dask`` of this package.

Dask's current scheduler does the work: that of the latest ``distributed.Client``, or else threads. Every worker needs
this package, and must find the files under the same paths or URLs as this process.
"""

from __future__ import annotations

import dataclasses
import functools
import heapq
import importlib
import math
import os
import sys
from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Any, TypeAlias, cast

from . import _files, _partial
from ._files import File
from ._partial import PartialCount
from ._questions import Words
from ._results import Error, Table
from ._sources import Options, Text, encode, inputs

if TYPE_CHECKING:
    from typing_extensions import Unpack

__all__ = ["count", "ngrams", "partial_count"]

#: Paths, folders, patterns and fsspec's URLs, or a series or frame of ``dask.dataframe``.
Source: TypeAlias = str | os.PathLike[str] | Iterable[Any]

# Each task sorts and sends its vocabulary, so a few long ones are the fastest.
_TASK_BYTES = 256 << 20
_TASKS_MIN = 4
# Unless the user asks for partitions, no task gets a smaller share of a file.
_SHARE_BYTES_MIN = 8 << 20
_MERGED_AT_ONCE = 8


def count(
    source: Source,
    *,
    limit: int | None = None,
    min: int = 1,
    stop_words: Words = None,
    without: Words = None,
    partitions: int | None = None,
    storage_options: Mapping[str, Any] | None = None,
    **options: Unpack[Options],
) -> Table:
    """Like `wordraft.count`, but it takes neither `documents` nor `mentioning`. Filter the files or the frame first.

    Files are shared out between `partitions` tasks: by default one for each 256 MB, and for each of the cluster's
    threads. A large file of Parquet, Arrow, JSON Lines or plain text is divided. `storage_options` go to fsspec.
    """
    if "length" in options:
        raise Error("bad_request", 'count has no option "length"', "use ngrams for phrases")
    shown = {"limit": limit, "min": min, "stop_words": stop_words, "without": without}
    return _table(source, 1, partitions, storage_options, options, shown)


def ngrams(
    source: Source,
    length: int = 3,
    *,
    limit: int | None = None,
    min: int = 1,
    stop_words: Words = None,
    without: Words = None,
    partitions: int | None = None,
    storage_options: Mapping[str, Any] | None = None,
    **options: Unpack[Options],
) -> Table:
    """Like `wordraft.ngrams`. All different phrases must fit in the memory of one worker. No file is divided."""
    if length == 1:
        raise Error("bad_request", "length must be between 2 and 5, not 1", "use count for single words")
    shown = {"limit": limit, "min": min, "stop_words": stop_words, "without": without}
    return _table(source, length, partitions, storage_options, options, shown)


def partial_count(
    source: Source,
    length: int = 1,
    *,
    partitions: int | None = None,
    storage_options: Mapping[str, Any] | None = None,
    **options: Unpack[Options],
) -> Any:
    """Returns a ``dask.delayed`` whose result is the `wordraft.PartialCount` of all texts."""
    delayed = importlib.import_module("dask").delayed
    # Dask runs a task on each core already.
    options = {"threads": 1, **options}
    # This checks the options before any worker does.
    empty = _partial.partial_count([], length, **options)
    if hasattr(source, "to_delayed"):
        if partitions is not None or storage_options:
            name = "storage_options" if partitions is None else "partitions"
            raise Error("bad_request", f"{name} applies only to files", "use the frame's repartition, or its reader")
        count_part = delayed(functools.partial(_count_part, length, options))
        return _merged([count_part(part) for part in _partitions(source, options)] or [delayed(empty)])

    def count_files(files: list[File]) -> Any:
        return delayed(functools.partial(_count_files, length, options, files))()

    whole, divided = _plan(_files_of(source, storage_options), partitions, encode({**options, "length": length}))
    counts = [count_files(files) for files in whole]
    for shares in divided:
        counts.append(delayed(_complete)(_merged([count_files([share]) for share in shares])))
    return _merged(counts or [delayed(empty)])


def _merged(counts: list[Any]) -> Any:
    delayed = importlib.import_module("dask").delayed
    while len(counts) > 1:
        starts = range(0, len(counts), _MERGED_AT_ONCE)
        counts = [delayed(_merge)(counts[start : start + _MERGED_AT_ONCE]) for start in starts]
    return counts[0]


def _table(
    source: Source,
    length: int,
    partitions: int | None,
    storage_options: Mapping[str, Any] | None,
    options: Options,
    shown: dict[str, Any],
) -> Table:
    shown = {name: list(value) if hasattr(value, "__next__") else value for name, value in shown.items()}
    # A wrong option should not wait for the count.
    _partial.partial_count([], length, **options).table(**shown)
    counting = partial_count(source, length, partitions=partitions, storage_options=storage_options, **options)
    counts: PartialCount = counting.compute()
    return counts.table(**shown)


def _partitions(frame: Any, options: Options) -> list[Any]:
    if hasattr(type(frame), "to_frame") == (options.get("column") is not None) or not hasattr(frame, "dtypes"):
        raise Error("bad_request", "pass a series, or a frame with the option column", 'for example frame["text"]')
    if not options.get("rows") and options.get("column") in list(getattr(frame, "columns", [])):
        # Dask then reads no other column.
        frame = frame[[options["column"]]]
    return list(frame.to_delayed())


def _files_of(source: Source, storage_options: Mapping[str, Any] | None) -> list[File]:
    items = inputs(source, {})
    patterns = [item for item in items if isinstance(item, str)]
    if len(patterns) < len(items) or not patterns or "" in patterns:
        raise Error("bad_request", "Dask counts paths, or a Dask series or frame", "for others, use wordraft.count")
    return _files.find(patterns, storage_options)


def _cluster_threads() -> int:
    """Without a client, `distributed` need not be installed."""
    try:
        return int(sum(sys.modules["distributed"].default_client().nthreads().values()))
    except (KeyError, ValueError):
        return 0


def _plan(files: list[File], partitions: int | None, options: str) -> tuple[list[list[File]], list[list[File]]]:
    """Returns the whole files of each task, and the shares of each file that is too large for one."""
    if partitions is not None and partitions < 1:
        raise Error("bad_request", "partitions must be at least 1")
    total = sum(file.size for file in files)
    tasks = partitions or max(_TASKS_MIN, total // _TASK_BYTES, min(_cluster_threads(), total // _SHARE_BYTES_MIN))
    task_bytes = max(math.ceil(total / tasks), 1 if partitions else _SHARE_BYTES_MIN)

    whole = []
    divided = []
    for file in files:
        shares = round(file.size / task_bytes)
        if shares > 1 and _can_divide(file, options):
            divided.append([dataclasses.replace(file, share=share, shares=shares) for share in range(shares)])
        else:
            whole.append(file)
    return _share_out(whole, max(1, tasks - sum(map(len, divided)))), divided


def _can_divide(file: File, options: str) -> bool:
    with _files.opened([file]) as [opened]:
        return opened.can_divide(options)


def _share_out(files: list[File], tasks: int) -> list[list[File]]:
    """Gives each file to the task that has the least so far."""
    loads: list[tuple[int, int, list[File]]] = [(0, number, []) for number in range(tasks)]
    for file in sorted(files, key=lambda file: file.size, reverse=True):
        total, number, own = loads[0]
        own.append(file)
        heapq.heapreplace(loads, (total + file.size + 1, number, own))
    return [own for _, _, own in loads if own]


def _count_files(length: int, options: Options, files: list[File]) -> PartialCount:
    with _files.opened(files) as opened:
        return _partial.partial_count(cast("list[Any]", opened), length, **options)


def _complete(shares: PartialCount) -> PartialCount:
    return dataclasses.replace(shares, _counts=shares._counts.completed())


def _count_part(length: int, options: Options, part: Any) -> PartialCount:
    # A filter can leave a partition without rows, which is no fault.
    source = [] if len(part) == 0 else Text(part) if hasattr(type(part), "to_frame") else part
    return _partial.partial_count(source, length, **options)


def _merge(parts: list[PartialCount]) -> PartialCount:
    return PartialCount.merge(parts)
