"""A room of a cluster: its texts, its keys and its events."""

from __future__ import annotations

import copy
import json
import os
import socket
from collections.abc import Callable, Generator, Iterator
from contextlib import AbstractContextManager
from typing import TYPE_CHECKING, Any, NamedTuple
from urllib.parse import quote, urlencode

from . import _questions
from ._connection import Connection
from ._lock import Lock, hold
from ._results import Error, Table, table
from ._sources import Options, Source, encode, numbered_inputs

if TYPE_CHECKING:
    from typing_extensions import Unpack


class Entry(NamedTuple):
    """The value of a key, and the version of its last change."""

    value: bytes
    version: int


class Event(NamedTuple):
    """An event of the HTTP API, with its JSON."""

    name: str
    data: Any


def connect(link: str, *, timeout: float = 120) -> Cluster:
    """Connects to the room of a link, such as ``http://127.0.0.1:3000/r/lobby#SECRET``.

    A link may name several relays, as in ``http://a:3000,b:3000/r/lobby``. `timeout` is the number of seconds that
    a relay may be silent, and that an upload waits for one to return.

    >>> cluster = connect(LINK)
    >>> _ = cluster.add({"Birch 1901": "The sea, the open sea."}, fields="author year")
    >>> cluster.where("year<1910").count(limit=1)
    word  count
    sea       2
    """
    cluster = Cluster(Connection(link, timeout))
    cluster.status()
    return cluster


class Cluster(_questions.Stored):
    """The texts and keys of a room. It has the package's functions as methods. See `connect`."""

    __module__ = "wordraft"

    def __init__(self, connection: Connection) -> None:
        self._connection, self._selection = connection, None

    def __repr__(self) -> str:
        where = f" where {self._selection}" if self._selection else ""
        return f"<wordraft.Cluster {self._connection.name}{where}>"

    ask = _questions.ask
    collocates = _questions.collocates
    compare = _questions.compare
    count = _questions.count
    dispersion = _questions.dispersion
    find = _questions.find
    frequencies = _questions.frequencies
    keywords = _questions.keywords
    mentions = _questions.mentions
    changes = _questions.changes
    ngrams = _questions.ngrams
    parts = _questions.parts
    passage = _questions.passage
    read = _questions.read
    texts = _questions.texts
    trend = _questions.trend
    variety = _questions.variety
    words = _questions.words

    def where(self, selection: str) -> Cluster:
        """Selects texts by ids, names or conditions, such as ``"author=Austen & year<1815"``. A comma means "or".

        ``cluster.where(a).compare(cluster.where(b))`` compares two selections, and
        ``cluster.where(a).compare(cluster)`` one with the other texts that have its fields.
        """
        if self._selection is not None:
            raise ValueError("these texts are already selected; join the conditions with & instead")
        selected = copy.copy(self)
        selected._selection = selection
        return selected

    def add(
        self, source: Source, *, replace: bool = False, keep_both: bool = False, **options: Unpack[Options]
    ) -> Table:
        """Stores texts, and lists them as `documents` does.

        Texts with the same name and content count once, so running a cell again changes no figure. `documents` lists
        each copy. A text that may be a new version of a stored one fails with the code ``may_be_version``. With
        `replace`, it takes the place and the fields of that. With `keep_both`, both count.
        """
        sources, unnamed = numbered_inputs(source, options)
        encoded = encode({**options, "replace": replace, "keep_both": keep_both, "unnamed": unnamed})
        added = self._connection.run(self._connection.client.add(sources, encoded))
        return table(added, stacklevel=1)

    def documents(self) -> Table:
        """Lists the stored texts with their fields.

        If all rows of a table are selected, the table stands for them, and `rows` has their number. `texts` returns
        each row.
        """
        return _questions._ask("documents", [self], {})

    def rename(self, document: str, name: str) -> None:
        """Renames the text with this id. It keeps its fields and results."""
        body, headers = json.dumps({"name": name}).encode(), {"content-type": "application/json"}
        self._connection.fetch("PATCH", f"documents/{quote(document, safe='')}", body, headers)

    def restore(self, document: str) -> None:
        """Lets the earlier version with this id count again, instead of the current one."""
        body = json.dumps({"documents": [document]}).encode()
        self._connection.fetch("PATCH", "versions", body, {"content-type": "application/json"})

    def remove(self, document: str, *, keep_results: bool = False) -> None:
        """Deletes the text with this id, its earlier versions and, without `keep_results`, its counts' results."""
        query = "?keep_results=true" if keep_results else ""
        self._connection.fetch("DELETE", f"documents/{quote(document, safe='')}{query}")

    def status(self) -> Any:
        """Returns the members, the leader and the health of the cluster."""
        return json.loads(self._connection.fetch("GET", "cluster")[1])

    def word_rules(self) -> str:
        """Returns the word rules of the room, which each count and question without `mode` uses."""
        return str(json.loads(self._connection.fetch("GET", "word-rules")[1])["mode"])

    def set_word_rules(self, mode: str) -> None:
        """Sets the word rules of the room for everyone, such as ``"words,elision"``."""
        self._connection.fetch("PUT", "word-rules", json.dumps({"mode": mode}).encode())

    def get(self, key: str) -> Entry | None:
        """Reads a key, linearizably. Returns None if it does not exist."""
        try:
            version, value = self._connection.fetch("GET", _key_path(key))
        except Error as error:
            if error.code == "not_found":
                return None
            raise
        return Entry(value, version or 0)

    def put(self, key: str, value: str | bytes, *, ttl: float | None = None, if_version: int | None = None) -> int:
        """Sets a key for `ttl` seconds or for good, and returns its version.

        With `if_version`, it fails with the code ``conflict`` unless the key has that version. 0 means that it must
        not exist.
        """
        if not isinstance(value, (str, bytes)):
            raise TypeError(f"a value must be str or bytes, not {type(value).__name__}; convert it with json.dumps")
        path = _key_path(key) + ("" if ttl is None else f"?ttl={round(ttl * 1000)}ms")
        condition = (
            {} if if_version is None else {"If-Match": f'"{if_version}"'} if if_version else {"If-None-Match": "*"}
        )
        body = value.encode() if isinstance(value, str) else value
        return int(json.loads(self._connection.fetch("PUT", path, body, condition)[1])["version"])

    def delete(self, key: str) -> None:
        """Deletes a key. It fails with the code ``not_found`` if there is none."""
        self._connection.fetch("DELETE", _key_path(key))

    def keys(self, prefix: str = "") -> Iterator[str]:
        """Lists the keys in order."""
        query = {"prefix": prefix, "limit": 1000}
        while True:
            page = json.loads(self._connection.fetch("GET", f"kv?{urlencode(query)}")[1])
            yield from (entry["key"] for entry in page["keys"])
            if page["cursor"] is None:
                return
            query["cursor"] = page["cursor"]

    def watch(self, prefix: str = "", *, after: int | None = None) -> Generator[Event, None, None]:
        """Yields ``watching``, then each change after a version, once and in order: ``put``, ``delete``, ``expire``.

        Without `after`, the changes start when you take the first event.
        """
        query = {"watch": "true", "consistency": "linearizable", "prefix": prefix}
        query |= {} if after is None else {"after": str(after)}
        return self._events(f"kv?{urlencode(query)}")

    def events(self) -> Generator[Event, None, None]:
        """Yields what happens: ``cluster`` first, then ``job``, ``progress``, ``document`` and others."""
        return self._events("cluster/events")

    def lock(
        self, name: str, *, ttl: float = 20, timeout: float | None = None, on_lost: Callable[[], object] | None = None
    ) -> AbstractContextManager[Lock]:
        """Waits for the lock with this key, and holds it during a ``with`` block.

        The lock outlives a holder that has died by `ttl` seconds, and survives an outage of half that time. If it is
        lost, `on_lost` is called on another thread, and leaving the block fails with the code ``conflict``. After
        `timeout` seconds of waiting, it fails with the code ``timeout``.

        >>> with connect(LINK).lock("report") as lock:
        ...     lock.token > 0
        True
        """
        holder = f"Python on {socket.gethostname()}, process {os.getpid()}"
        return hold(self._connection, self._connection.client.lease(name, holder, ttl), timeout, on_lost)

    def _events(self, path: str) -> Generator[Event, None, None]:
        events = self._connection.client.events(path)
        while True:
            name, data = self._connection.run(events.next())
            yield Event(name, json.loads(data))


def _key_path(key: str) -> str:
    return f"kv/{quote(key, safe='')}"
