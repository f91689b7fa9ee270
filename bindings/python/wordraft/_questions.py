"""The functions that read texts and answer questions about them, in this process or on a cluster."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Any, Literal, TypeAlias

from . import _native
from ._connection import Connection
from ._results import Table, table
from ._sources import (
    CollocateOptions,
    KeywordOptions,
    ListOptions,
    OneSource,
    Options,
    PartOptions,
    QuestionOptions,
    SearchOptions,
    Source,
    TrendOptions,
    encode,
    inputs,
    joined,
)

if TYPE_CHECKING:
    from typing_extensions import Unpack


class Stored:
    """Texts on a cluster."""

    _connection: Connection
    _selection: str | None


Words: TypeAlias = str | Iterable[str] | None


def _ask(function: str, sides: list[Source | Stored], options: Mapping[str, Any], **own: Any) -> Table:
    given = {**options, **own}
    for name in ("lemmas", "reference_list"):
        if given.get(name) is not None:
            given[name] = _ask("list", [given[name]], {}).summary["list"]
    encoded = encode(given)
    stored = [side for side in sides if isinstance(side, Stored)]
    if not stored:
        return table(_native.on_files(function, [inputs(side, options) for side in sides], encoded), stacklevel=2)
    if len(stored) < len(sides) or stored[0]._connection is not stored[-1]._connection:
        raise TypeError("both sides must be files, or both be texts of the same connection")
    connection = stored[0]._connection
    return table(connection.run(connection.client.ask(function, [side._selection for side in stored], encoded)), 2)


def ask(source: Source | Stored, question: str, /, **options: Any) -> Table:
    """Asks a question by the name of its command. The question's own options are those of the HTTP API.

    >>> ask(Text("The sea, the open sea."), "find", phrase="open")[0]["at"]
    13
    """
    return _ask(question, [source], options)


def read(source: Source | Stored, **options: Unpack[QuestionOptions]) -> str:
    """Returns the text of a file. Several texts are joined by blank lines.

    >>> read({"menu.html": b"<h1>Caf&eacute;</h1><script>track()</script>"}).strip()
    'Café'
    """
    return "\n\n".join(row["text"] for row in _ask("texts", [source], options))


def texts(source: Source | Stored, *, limit: int | None = None, **options: Unpack[QuestionOptions]) -> Table:
    """Returns a row for each selected text: its name, the whole text and its fields. Each row of a table is a text.

    Files keep their order, and stored texts are sorted by name. The summary's `total` includes those beyond `limit`.

    >>> texts({"Birch 1901": "The sea.", "Birch 1902": "The barn."}, fields="author year", mentioning="sea")
    name        text      author  year
    Birch 1901  The sea.  Birch   1901
    """
    return _ask("texts", [source], options, limit=limit)


def preview(source: Source, *, records: int | None = None, **options: Unpack[Options]) -> Table:
    """Shows what is understood of files: a row for each column. `is_text` marks the one that most likely has the texts.

    The summary's `files` also have the kind, the sheets, the first `records`, and notes on what is left out.

    >>> [(row["column"], row["is_text"]) for row in preview({"a.csv": b"rating,answer\\n1,Too late\\n5,A calm sea"})]
    [('rating', False), ('answer', True)]
    """
    return _ask("preview", [source], options, records=records)


def count(
    source: Source | Stored,
    *,
    limit: int | None = None,
    min: int = 1,
    stop_words: Words = None,
    without: Words = None,
    **options: Unpack[ListOptions],
) -> Table:
    """Counts words, most frequent first. The summary has `total` (tokens) and `unique` (types).

    `stop_words` hides the function words of languages such as ``"english"``, and `without` your own words. Totals stay
    the same.

    >>> count(Text("The sea, the open sea."), stop_words="english")
    word  count
    sea       2
    open      1
    """
    return _ask("count", [source], options, limit=limit, min=min, stop_words=stop_words, without=without)


def ngrams(
    source: Source | Stored,
    length: int = 3,
    *,
    limit: int | None = None,
    min: int = 1,
    stop_words: Words = None,
    without: Words = None,
    **options: Unpack[ListOptions],
) -> Table:
    """Counts phrases of 2 to 5 words. A phrase is hidden if it begins or ends with a hidden word.

    >>> ngrams(Text("To be, or not to be."), 2, min=2)
    word   count
    to be      2
    """
    return _ask(
        "ngrams", [source], options, length=length, limit=limit, min=min, stop_words=stop_words, without=without
    )


def words(
    source: Source | Stored,
    *,
    by: str | None = None,
    by_text: bool = False,
    length: int = 1,
    prefix: str = "",
    order: Literal["count", "word", "bytes"] = "count",
    limit: int | None = None,
    min: int = 1,
    stop_words: Words = None,
    without: Words = None,
    **options: Unpack[ListOptions],
) -> Table:
    """Lists words with their frequency, the number of texts that have them, and Gries' DP (0 is even).

    >>> words({"a": "sea ship", "b": "sea barn"}, prefix="s")
    word  count  per_million  texts     dp
    sea       2   500000.000      2  0.000
    ship      1   250000.000      1  0.500

    With `by` or `by_text`, each value of that field or each text has its own list, to which `limit` and `min` apply.
    `Table.to_scipy` turns these into a document-term matrix.

    >>> words({"a": "open sea, open sea", "b": "old barn"}, by_text=True, length=2, limit=1)
    group  word      count
    a      open sea      2
    b      old barn      1
    """
    own = {"limit": limit, "min": min, "stop_words": stop_words, "without": without}
    return _ask("words", [source], options, by=by, by_text=by_text, length=length, prefix=prefix, order=order, **own)


def find(
    source: Source | Stored,
    phrase: str,
    *,
    any: bool = False,
    width: int | None = None,
    sort: Literal["text", "left", "right"] = "text",
    limit: int | None = None,
    sample: int | None = None,
    seed: int | None = None,
    **options: Unpack[SearchOptions],
) -> Table:
    """Finds a word or phrase, with `width` (8) words of context on each side. `at` is its byte offset.

    ``*`` matches any letters or a whole word, ``?`` one letter, and ``|`` either side. `sample` draws so many hits at
    random. The summary's `searches` has the words that matched, and those that nearly did. With `any`, the phrase is a
    list such as ``"open sea, ship*"``, and all of its entries are found.

    >>> find({"log": "We saw the open sea at dawn."}, "the * sea", width=1)
    name  at  left  match         right
    log    7   saw  the open sea  at
    """
    own = {"limit": limit, "sample": sample, "seed": seed}
    return _ask("find", [source], options, phrase=phrase, any=any, width=width, sort=sort, **own)


def collocates(
    source: Source | Stored,
    word: str,
    *,
    left: int | None = None,
    right: int | None = None,
    min: int | None = None,
    sort: Literal["log_dice", "mi", "g2", "together"] = "log_dice",
    limit: int | None = None,
    stop_words: Words = None,
    without: Words = None,
    **options: Unpack[CollocateOptions],
) -> Table:
    """Finds words that occur at least `min` (3) times within `left` (5) words before and `right` (5) after another.

    >>> [row["word"] for row in collocates(Text("The open sea. A barn. " * 5), "sea", left=1, right=0)]
    ['open']
    """
    own = {"limit": limit, "min": min, "stop_words": stop_words, "without": without}
    return _ask("collocates", [source], options, word=word, left=left, right=right, sort=sort, **own)


def dispersion(
    source: Source | Stored,
    phrase: str,
    *,
    by: str | None = None,
    by_text: bool = False,
    **options: Unpack[TrendOptions],
) -> Table:
    """Shows how often a word or phrase occurs in each text, or for each value of the field `by`.

    `places` has positions from 0 (the start) to 1. The summary has `dp`, `dp_norm` and `juilland_d`.

    >>> dispersion({"A 1901": "sea sea", "B 1902": "sea barn"}, "sea", by="year", fields="author year")
    year  texts  total  hits  per_million
    1901      1      2     2  1000000.000
    1902      1      2     1   500000.000
    """
    return _ask("dispersion", [source], options, phrase=phrase, by=by, by_text=by_text)


def frequencies(
    source: Source | Stored,
    words: str | Iterable[str],
    *,
    by: str | None = None,
    by_text: bool = False,
    names: bool = False,
    **options: Unpack[TrendOptions],
) -> Table:
    """Returns a row for each of the words or phrases in each text, or for each value of the field `by`.

    Commas and semicolons always separate words. To search for "1,000", use `dispersion`. With `names`, a row can have
    a name, as for `trend`.

    >>> frequencies({"log": "sea sea ship barn"}, ["sea", "s*"])
    word  name  total  hits  per_million
    sea   log       4     2   500000.000
    s*    log       4     3   750000.000
    """
    return _ask("frequencies", [source], options, words=joined(words), by=by, by_text=by_text, names=names)


def trend(
    source: Source | Stored,
    words: str | Iterable[str],
    *,
    by: str | None = None,
    by_text: bool = False,
    group: str | None = None,
    **options: Unpack[TrendOptions],
) -> Table:
    """Follows words along the field `by`, for each value of the field `group`.

    The summary's `headline` says what stands out.

    >>> trend(Text("sea bay " * 9 + "hay cow " * 9), "water = sea|bay", parts=2).summary["headline"]
    '“water” is most frequent in Part 1'
    """
    return _ask("trend", [source], options, words=joined(words), by=by, by_text=by_text, group=group)


def changes(
    source: Source | Stored,
    *,
    by: str,
    length: int = 1,
    top: int | None = None,
    stop_words: Words = None,
    without: Words = None,
    **options: Unpack[ListOptions],
) -> Table:
    """Finds the words that rise, fall or peak along a field of numbers or dates, beyond what chance explains.

    >>> rows = "".join(f"{year},{'steam' if year > 1900 else 'sail'} ho\\n" for year in range(1880, 1920))
    >>> found = changes({"log.csv": f"year,text\\n{rows}".encode()}, by="year", column="text", rows=True)
    >>> sorted((row["word"], row["change"]) for row in found)
    [('sail', 'falls'), ('steam', 'rises')]
    """
    return _ask("changes", [source], options, by=by, length=length, top=top, stop_words=stop_words, without=without)


def mentions(
    source: Source | Stored,
    words: str | Iterable[str],
    *,
    by: str | None = None,
    by_text: bool = False,
    group: str | None = None,
    **options: Unpack[TrendOptions],
) -> Table:
    """Like `trend`, with the share of texts that mention a word. Dates take a period, as in ``by="date:month"``.

    >>> posts = {"posts.csv": b"date,text\\n17.10.2023,late again\\n30.10.2023,on time"}
    >>> [row["percent"] for row in mentions(posts, "late", by="date:month", column="text", rows=True)]
    [50]
    """
    return _ask("mentions", [source], options, words=joined(words), by=by, by_text=by_text, group=group)


def parts(source: Source | Stored, **options: Unpack[PartOptions]) -> Table:
    """Lists the chapters or other parts of texts. `at` is a byte offset.

    >>> parts({"log": "Day 1\\nCalm sea.\\nDay 2\\nStorm."}, headings="^Day")
    name  title  at  total
    log   Day 1   0      4
    log   Day 2  16      3
    """
    return _ask("parts", [source], options)


def passage(
    source: Source | Stored,
    at: int = 0,
    *,
    bytes: int | None = None,
    mark: str | None = None,
    **options: Unpack[SearchOptions],
) -> Table:
    """Returns about `bytes` (8,000) of one text as paragraphs, with the offsets of the hits of `mark`.

    The summary's `next` is the `at` of the next page.

    >>> passage(Text("Calm.\\n\\nTwo ships."), mark="ship", lemmas=Text("ship -> ships"))[1]
    {'at': 7, 'text': 'Two ships.', 'hits': [11]}
    """
    return _ask("passage", [source], options, at=at, bytes=bytes, mark=mark)


def keywords(
    source: Source | Stored,
    *,
    by: str | None = None,
    by_text: bool = False,
    length: int = 1,
    top: int | None = None,
    min: int | None = None,
    exclusive: bool = False,
    stop_words: Words = None,
    without: Words = None,
    **options: Unpack[KeywordOptions],
) -> Table:
    """Finds the `top` (5) keywords of each text, part or value of the field `by`, compared with all the others.

    With `exclusive`, it lists the words that no other has instead.

    >>> [(row["name"], row["word"]) for row in keywords({"a": "the sea " * 9, "b": "the barn " * 9})]
    [('a', 'sea'), ('b', 'barn')]
    """
    return _ask(
        "keywords",
        [source],
        options,
        by=by,
        by_text=by_text,
        length=length,
        top=top,
        min=min,
        exclusive=exclusive,
        stop_words=stop_words,
        without=without,
    )


def variety(
    source: Source | Stored, *, window: int | None = None, by_text: bool = False, **options: Unpack[PartOptions]
) -> Table:
    """Measures each text's vocabulary. The standardised and moving type-token ratios use `window` (1,000) words.

    >>> variety({"log": "sea sea ship barn"}, window=2)
    name  total  different  once    ttr  standardised_ttr  moving_ttr
    log       4          3     2  0.750             0.750       0.833
    """
    return _ask("variety", [source], options, window=window, by_text=by_text)


def compare(
    a: Source | Stored,
    b: Source | Stored | None = None,
    *,
    reference_list: OneSource | None = None,
    length: int = 1,
    limit: int | None = None,
    min: int | None = None,
    stop_words: Words = None,
    without: Words = None,
    **options: Unpack[ListOptions],
) -> Table:
    """Finds up to `limit` keywords of each side: words that are significantly more frequent there (p < 0.05).

    `g2` is the evidence and `log_ratio` the effect size. Both are positive for the keywords of `a`. Instead of `b`, the
    reference can be a file with a word and its frequency in each row. `mentioning` selects on both sides. Without a
    reference, it divides `a` into the texts that have a hit and those that have none.

    >>> [(row["side"], row["word"]) for row in compare(Text("the sea " * 9), Text("the barn " * 9))]
    [('a', 'sea'), ('b', 'barn')]
    >>> compare(Text("the sea " * 9), reference_list=Text("the 900\\nbarn 899\\nsea 1"))[0]["word"]
    'sea'
    """
    own = {"limit": limit, "min": min, "stop_words": stop_words, "without": without}
    return _ask("compare", [a] if b is None else [a, b], options, reference_list=reference_list, length=length, **own)
