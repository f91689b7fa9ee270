"""Read, count, search and compare texts.

>>> import wordraft
>>> wordraft.count(wordraft.Text("The sea, the open sea."), limit=2)
word  count
sea       2
the       2

Every function takes its texts first: a file, a folder, a pattern such as ``"novels/*.docx"``, a `Text`, an open binary
file, a dict of names and contents, a data frame with `column`, a list of these, or a `Cluster`. It returns a `Table`,
which ``pandas.DataFrame`` takes directly. `wordraft.dask` counts on a Dask cluster.

The functions also accept these options:

mode
    The word rules: ``"words"``, ``"words,case"``, ``"unicode"``, ``"ascii"`` and others. By default, a `Cluster` uses
    those of its room, and files are read with ``"words"``.
fields
    Takes fields from file names: ``"author year"`` for ``Austen 1815.txt``, or ``"author/title"`` to use the folder.
encoding
    The encoding of plain texts, if it is not detected correctly.
column
    Reads only this column of tables. With ``rows=True``, each row is a text, and its other cells are its fields.
sheet
    Reads only this sheet of workbooks. `preview` shows the sheets and columns of a file.
read_as
    ``"transcript"`` leaves out the speakers' labels of interviews and plays, and ``"prose"`` keeps them.
    By default, it is detected.
threads
    By default, one per core.

Most questions also accept these:

documents
    Selects texts by names or conditions, such as ``"author=Austen & year<1815"``. Not for `compare`.
mentioning
    Keeps the texts that have a hit of a search, such as ``"delet*"``. Of several searches, in a list or separated by
    commas, one is enough. Like `documents`, it also works for `count`, `ngrams`, `texts` and `read`.
length
    Makes `words`, `keywords`, `changes` and `compare` work on phrases of so many words, up to 5.
by_text
    Gives each row of a table its own figures. Otherwise a table stands for its rows.
keep_negations
    Shows words such as "not", although `stop_words` has them. Phrases always keep them.
keep_words
    Shows these words, although `stop_words` has them: ``"war,die"``.
forms, lemmas
    Group word forms by the stemmer of a language such as ``"english"``, or by a file with lines such as
    ``go -> goes, went``. Except in `count` and `ngrams`, the summary's `forms` lists the members.
regex
    Reads each word of a search as a regular expression.
parts, headings
    Take each part of a text as a text: ``"chapters"``, a number of equal parts, or a regular expression for headings.
"""

from . import dask as dask
from ._cluster import Cluster, Entry, Event, connect
from ._lock import Lock
from ._native import VERSION as __version__
from ._partial import PartialCount, partial_count
from ._questions import (
    ask,
    changes,
    collocates,
    compare,
    count,
    dispersion,
    find,
    frequencies,
    keywords,
    mentions,
    ngrams,
    parts,
    passage,
    preview,
    read,
    texts,
    trend,
    variety,
    words,
)
from ._results import Error, Matrix, ReadWarning, Table
from ._sources import Text

__all__ = [
    "Cluster",
    "Entry",
    "Error",
    "Event",
    "Lock",
    "Matrix",
    "PartialCount",
    "ReadWarning",
    "Table",
    "Text",
    "__version__",
    "ask",
    "changes",
    "collocates",
    "compare",
    "connect",
    "count",
    "dispersion",
    "find",
    "frequencies",
    "keywords",
    "mentions",
    "ngrams",
    "partial_count",
    "parts",
    "passage",
    "preview",
    "read",
    "texts",
    "trend",
    "variety",
    "words",
]
