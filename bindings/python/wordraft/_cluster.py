"""A room of a cluster: its texts, its keys and its events."""

from __future__ import annotations

import copy
import json
import time
from collections.abc import Generator, Iterator
from typing import TYPE_CHECKING, Any, NamedTuple
from urllib.parse import quote, urlencode

from . import _native, _questions
from ._connection import NETWORK_ERRORS, Connection
from ._results import Error, Table, table
from ._sources import Options, Source, encode, inputs

if TYPE_CHECKING:
    from typing_extensions import Unpack

RECONNECT_SECONDS = 1
RECONNECTS_MAX = 30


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

    `timeout` is the number of seconds that a relay may be silent.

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
        self._connection, self._send, self._selection = connection, connection.send, None

    def __repr__(self) -> str:
        where = f" where {self._selection}" if self._selection else ""
        return f"<wordraft.Cluster {self._connection.origins[0]}/r/{self._connection.room}{where}>"

    collocates = _questions.collocates
    compare = _questions.compare
    count = _questions.count
    dispersion = _questions.dispersion
    find = _questions.find
    frequencies = _questions.frequencies
    ngrams = _questions.ngrams
    read = _questions.read
    texts = _questions.texts
    variety = _questions.variety
    words = _questions.words

    def where(self, selection: str) -> Cluster:
        """Selects texts by ids, names or conditions, such as ``"author=Austen & year<1815"``. A comma means "or".

        ``cluster.where(a).compare(cluster.where(b))`` compares two selections, and
        ``cluster.where(a).compare(cluster)`` one with all other texts.
        """
        if self._selection is not None:
            raise ValueError("these texts are already selected; join the conditions with & instead")
        selected = copy.copy(self)
        selected._selection = selection
        return selected

    def add(self, source: Source, **options: Unpack[Options]) -> Table:
        """Stores texts, and lists them.

        Texts with the same name and content count once, so running a cell again changes no figure. `documents` lists
        each copy. An edited text does not replace its earlier version: `remove` that.
        """
        return table(_native.add(self._send, inputs(source), encode(options)), stacklevel=1)

    def documents(self) -> Table:
        """Lists the stored texts with their fields."""
        return _questions._ask("documents", [self], {})

    def remove(self, document: str, *, keep_results: bool = False) -> None:
        """Deletes the text with this id, and the results of its counts unless `keep_results` is set."""
        query = "?keep_results=true" if keep_results else ""
        self._fetch("DELETE", f"documents/{quote(document, safe='')}{query}")

    def status(self) -> Any:
        """Returns the members, the leader and the health of the cluster."""
        return json.loads(self._fetch("GET", "cluster")[1])

    def get(self, key: str) -> Entry | None:
        """Reads a key, linearizably. Returns None if it does not exist."""
        try:
            headers, value = self._fetch("GET", _key_path(key))
        except Error as error:
            if error.code == "not_found":
                return None
            raise
        return Entry(value, int(headers["ETag"].removeprefix("W/").strip('"')))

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
        return int(json.loads(self._fetch("PUT", path, body, condition)[1])["version"])

    def delete(self, key: str) -> None:
        """Deletes a key. It fails with the code ``not_found`` if there is none."""
        self._fetch("DELETE", _key_path(key))

    def keys(self, prefix: str = "") -> Iterator[str]:
        """Lists the keys in order."""
        query = {"prefix": prefix, "limit": 1000}
        while True:
            page = json.loads(self._fetch("GET", f"kv?{urlencode(query)}")[1])
            yield from (entry["key"] for entry in page["keys"])
            if page["cursor"] is None:
                return
            query["cursor"] = page["cursor"]

    def watch(self, prefix: str = "", *, after: int | None = None) -> Generator[Event, None, None]:
        """Yields ``watching``, then each change after a version, once and in order: ``put``, ``delete``, ``expire``.

        Without `after`, the changes start when you take the first event.
        """
        query = {"watch": "true", "prefix": prefix} | ({} if after is None else {"after": after})
        return self._events(f"kv?{urlencode(query)}")

    def events(self) -> Generator[Event, None, None]:
        """Yields what happens: ``cluster`` first, then ``job``, ``progress``, ``document`` and others."""
        return self._events("cluster/events")

    def _fetch(
        self, method: str, path: str, body: bytes | None = None, headers: dict[str, str] | None = None
    ) -> tuple[Any, bytes]:
        status, received, content = self._connection.fetch(method, path, body, headers or {})
        if status >= 300:
            raise _native.response_error(status, content)
        return received, content

    def _events(self, path: str) -> Generator[Event, None, None]:
        """Reads server-sent events. After a lost connection it resumes behind the last one."""
        headers: dict[str, str] = {}
        failures = 0
        while True:
            try:
                with self._connection.open("GET", path, None, headers) as response:
                    if response.status >= 300:
                        raise _native.response_error(response.status, response.read())
                    for fields in _server_sent_events(response):
                        failures = 0
                        if "id" in fields:
                            headers["Last-Event-ID"] = fields["id"]
                        yield Event(fields["event"], json.loads(fields["data"]))
            except Error as error:
                if error.code not in ("unreachable", "no_quorum", "not_ready", "no_node") or failures >= RECONNECTS_MAX:
                    raise
            except NETWORK_ERRORS:
                pass
            failures += 1
            time.sleep(RECONNECT_SECONDS)


def _key_path(key: str) -> str:
    return f"kv/{quote(key, safe='')}"


def _server_sent_events(lines: Iterator[bytes]) -> Iterator[dict[str, str]]:
    """A relay sends each field on one line, and comments to keep the connection alive."""
    fields: dict[str, str] = {}
    for line in lines:
        if line == b"\n":
            if "data" in fields:
                yield fields
            fields = {}
        elif line.endswith(b"\n"):
            name, _, value = line[:-1].decode().partition(": ")
            fields[name] = value
