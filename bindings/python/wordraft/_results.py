"""What a call gives back: a table, warnings, or an error."""

from __future__ import annotations

import html
import importlib
import warnings
from array import array
from collections.abc import Iterable
from typing import TYPE_CHECKING, Any, NamedTuple

if TYPE_CHECKING:
    from ._native import Result

SHOWN_ROWS = 20
SHOWN_CHARACTERS = 60


class Error(Exception):
    """A call failed. `code` is that of the HTTP API, such as ``not_found``, and `hint` says what to do."""

    __module__ = "wordraft"

    def __init__(self, code: str, message: str, hint: str = "") -> None:
        super().__init__(code, message, hint)
        self.code, self.message, self.hint = code, message, hint

    def __str__(self) -> str:
        return f"{self.message}\n  {self.hint}" if self.hint else self.message


class ReadWarning(UserWarning):
    """A text was left out, or a file or option may not have been read as intended."""

    __module__ = "wordraft"


class Matrix(NamedTuple):
    """A document-term matrix with the names of its rows and columns. See `Table.to_scipy`.

    >>> counts, groups, vocabulary = words({"a": "sea sea", "b": "sea barn"}, by_text=True).to_scipy()
    >>> counts.toarray().tolist(), groups, vocabulary
    ([[0, 2], [1, 1]], ['a', 'b'], ['barn', 'sea'])
    """

    #: A ``scipy.sparse.csr_array`` with a row for each group and a column for each word.
    counts: Any
    groups: list[str]
    words: list[str]


Matrix.__module__ = "wordraft"


class Table(list[dict[str, Any]]):
    """A list of rows, each a dict. `to_pandas`, `to_polars`, `to_arrow` and `to_scipy` convert it.

    `columns` names the keys, even if there are no rows. `summary` has the rest of the answer, such as totals.
    """

    __module__ = "wordraft"

    def __init__(self, rows: Iterable[dict[str, Any]], columns: list[str], summary: dict[str, Any]) -> None:
        super().__init__(rows)
        self.columns, self.summary = columns, summary

    def to_polars(self) -> Any:
        """Returns a Polars frame. ``polars.DataFrame(table)`` fails if the first 100 cells of a column are None."""
        polars = importlib.import_module("polars")
        return polars.DataFrame(self, schema=self.columns, infer_schema_length=None)

    def to_pandas(self) -> Any:
        """Returns a pandas frame, which has its columns even without rows."""
        return importlib.import_module("pandas").DataFrame(self, columns=self.columns)

    def to_arrow(self) -> Any:
        """Returns a pyarrow table."""
        return importlib.import_module("pyarrow").table(
            {name: [row.get(name) for row in self] for name in self.columns}
        )

    def to_scipy(self) -> Matrix:
        """Turns the result of `words` with `by` or `by_text` into a sparse document-term matrix.

        The groups keep their order, and the words are sorted. A group that lists no word has no row.
        """
        if self.columns != ["group", "word", "count"]:
            hint = 'call wordraft.words with by_text=True, or with a field such as by="author"'
            raise Error("bad_request", "a matrix needs a word list for each group", hint)
        sparse = importlib.import_module("scipy.sparse")

        groups = list(dict.fromkeys(row["group"] for row in self))
        words = sorted({row["word"] for row in self})
        counts = array("q", (row["count"] for row in self))
        cells = (self._positions("group", groups), self._positions("word", words))
        return Matrix(sparse.csr_array((counts, cells), shape=(len(groups), len(words))), groups, words)

    def _positions(self, column: str, names: list[str]) -> array[int]:
        """The position of each row's value among the names. Parts of scikit-learn take only indices of 32 bits."""
        positions = {name: position for position, name in enumerate(names)}
        return array("i", (positions[row[column]] for row in self))

    def __repr__(self) -> str:
        columns = []
        for name in self.columns:
            cells = [name, *(_shown(row.get(name)) for row in self[:SHOWN_ROWS])]
            align = str.rjust if self._is_right_aligned(name) else str.ljust
            width = max(map(len, cells))
            columns.append([align(cell, width) for cell in cells])
        lines = ["  ".join(cells).rstrip() for cells in zip(*columns, strict=True)]
        return "\n".join(lines + self._rest())

    def _repr_html_(self) -> str:
        def line(tag: str, row: dict[str, Any]) -> str:
            cells = (
                f'<{tag} style="text-align: {"right" if self._is_right_aligned(name) else "left"}">'
                # Jupyter would typeset the text between two dollar signs as a formula.
                f"{html.escape(_shown(row.get(name))).replace('$', '<span>$</span>')}</{tag}>"
                for name in self.columns
            )
            return f"<tr>{''.join(cells)}</tr>"

        head = line("th", {name: name for name in self.columns})
        body = "".join(line("td", row) for row in self[:SHOWN_ROWS])
        return f"<table><thead>{head}</thead><tbody>{body}</tbody></table>{''.join(self._rest())}"

    def _is_right_aligned(self, name: str) -> bool:
        return name == "left" or any(isinstance(row.get(name), (int, float)) for row in self[:SHOWN_ROWS])

    def _rest(self) -> list[str]:
        return [f"... {len(self):,} rows in all"] if len(self) > SHOWN_ROWS else []


def _shown(cell: object) -> str:
    text = f"{cell:.3f}" if isinstance(cell, float) else " ".join(str(cell)[: 4 * SHOWN_CHARACTERS].split())
    text = "".join(letter if letter.isprintable() else ascii(letter)[1:-1] for letter in text)
    return text if len(text) <= SHOWN_CHARACTERS else text[: SHOWN_CHARACTERS - 3] + "..."


def count_template() -> dict[str, Any]:
    """A row of a count. Its copies share their keys (PEP 412), which halves their memory and the time to make them."""

    class Row:
        def __init__(self) -> None:
            self.word, self.count = "", 0

    # CPython reserves space for 30 attributes, and one fewer with each instance.
    return vars([Row() for _ in range(30)][-1])


def table(result: Result, stacklevel: int) -> Table:
    """Issues the warnings of a result. `stacklevel` is the number of calls between the user's code and this one."""
    rows, messages = result
    for message in messages:
        warnings.warn(message, ReadWarning, stacklevel=stacklevel + 2)
    return rows
