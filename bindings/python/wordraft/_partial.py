"""Counts that engines such as Dask and Spark can make in parts."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from . import _native
from ._questions import Words
from ._results import Error, Table, table
from ._sources import Options, Source, encode, inputs

if TYPE_CHECKING:
    from typing_extensions import Unpack


@dataclass(frozen=True)
class PartialCount:
    """The words or phrases of some texts. It can be pickled, and added to others in any order.

    >>> (partial_count(Text("the sea")) + partial_count(Text("the ship"))).table(limit=1)
    word  count
    the       2
    """

    __module__ = "wordraft"

    _counts: _native.Partial = field(repr=False)
    _has_texts: bool = field(repr=False)
    #: They are issued with the table, since a worker's would be lost.
    warnings: frozenset[str]

    @staticmethod
    def merge(parts: Iterable[PartialCount]) -> PartialCount:
        """Adds up several parts at once, which is faster than ``+``."""
        if not (parts := list(parts)):
            raise ValueError("there are no parts to merge; partial_count([]) is an empty one")
        return PartialCount(
            parts[0]._counts.merge([part._counts for part in parts[1:]]),
            any(part._has_texts for part in parts),
            frozenset(warning for part in parts for warning in part.warnings),
        )

    def __add__(self, other: PartialCount) -> PartialCount:
        return self.merge([self, other]) if isinstance(other, PartialCount) else NotImplemented

    def __radd__(self, zero: int) -> PartialCount:
        """Lets ``sum`` start with 0."""
        return self if zero == 0 else NotImplemented

    def __sizeof__(self) -> int:
        return self._counts.__sizeof__()

    def table(
        self, *, limit: int | None = None, min: int = 1, stop_words: Words = None, without: Words = None
    ) -> Table:
        """Returns what `count` or `ngrams` gives for all the texts together."""
        if self.warnings and not self._has_texts:
            raise Error("unreadable_file", f"no text could be read: {sorted(self.warnings)[0]}")
        rows, _ = self._counts.table(encode({"limit": limit, "min": min, "stop_words": stop_words, "without": without}))
        return table((rows, sorted(self.warnings)), stacklevel=1)


def partial_count(source: Source, length: int = 1, **options: Unpack[Options]) -> PartialCount:
    """Counts the words of a part of a corpus, or with a `length` of 2 to 5 its phrases.

    Columns in memory count as parts of one column, so the result does not depend on how that was split. A part may
    have only a piece of a text, so `documents`, `mentioning`, `by` and `by_text` are refused.
    """
    counts, texts, warnings = _native.Partial.of(inputs(source, options), encode({**options, "length": length}))
    return PartialCount(counts, texts > 0, frozenset(warnings))
