"""The IO of the native client, which decides where a request goes and whether it is repeated."""

from __future__ import annotations

import functools
import hashlib
import http.client
import json
import ssl
import threading
import urllib.error
import urllib.request
from collections.abc import Iterator, Mapping
from typing import Any

from . import _native

CERTIFICATE_BYTES_MAX = 1 << 16
PIECE_BYTES_MAX = 1 << 20


class Connection:
    def __init__(self, link: str, timeout: float) -> None:
        address = _native.address(link)
        self.link, self.timeout = link, timeout
        self.name = f"{address['origins'][0]}/r/{address['room']}"
        self.client = _native.Client(link, Http(address, timeout), timeout)

    def __reduce__(self) -> tuple[type[Connection], tuple[str, float]]:
        return Connection, (self.link, self.timeout)

    def fetch(
        self, method: str, path: str, body: bytes = b"", headers: Mapping[str, str] | None = None
    ) -> tuple[int | None, bytes]:
        """Returns a key's version, if the response has one, and the body."""
        return self.client.fetch(json.dumps({"method": method, "path": path, "headers": headers or {}}), body)


class Http:
    def __init__(self, address: Mapping[str, Any], timeout: float) -> None:
        self.authority, self.is_loopback, self.timeout = address["authority"], address["is_loopback"], timeout
        self.context: ssl.SSLContext | None = None

    def exchange(self, method: str, url: str, headers: list[tuple[str, str]], body: bytes) -> Iterator[object]:
        """Yields the status and the headers, and then the pieces of the body. Dropping it closes the connection."""
        request = urllib.request.Request(url, body or None, method=method)
        defaults = {"user-agent": f"wordraft-python/{_native.VERSION}", "content-type": "application/octet-stream"}
        for name, value in (defaults | dict(headers)).items():
            request.add_unredirected_header(name, value)
        try:
            response = self.open(request, self.trust(url))
        except urllib.error.HTTPError as refusal:
            response = refusal
        with response:
            yield response.status, response.headers.items()
            while piece := response.read1(PIECE_BYTES_MAX):
                yield piece
            if response.length:
                raise http.client.IncompleteRead(b"", response.length)

    def step(self, exchange: Iterator[object], callback: _native.Callback) -> None:
        """Takes the next item on a thread. If the client gives up, the thread ends with the socket's timeout."""

        def run() -> None:
            try:
                callback.succeed(next(exchange, None))
            except urllib.error.URLError as error:
                # urllib raises this until the whole request is sent.
                was_connected = isinstance(error.reason, (BrokenPipeError, ConnectionResetError))
                callback.fail("lost" if was_connected else "unsent", str(error.reason))
            except Exception as error:
                callback.fail("silent" if isinstance(error, TimeoutError) else "lost", str(error))

        threading.Thread(target=run, daemon=True).start()

    def open(self, request: urllib.request.Request | str, context: ssl.SSLContext | None) -> Any:
        if self.is_loopback:
            return _direct_opener(context).open(request, timeout=self.timeout)
        return urllib.request.urlopen(request, timeout=self.timeout, context=context)

    def trust(self, url: str) -> ssl.SSLContext | None:
        """Downloads a relay's own certificate authority without TLS, and trusts it if the link has its fingerprint."""
        if self.authority and not self.context and url.startswith("https:"):
            with self.open(f"http://{url.split('/')[2]}/wordraft.crt", None) as response:
                certificate = response.read(CERTIFICATE_BYTES_MAX)
            if not hashlib.sha256(certificate).hexdigest().startswith(self.authority):
                raise urllib.error.URLError("its certificate authority is not the one in the link")
            self.context = ssl.create_default_context(cadata=certificate)
        return self.context


@functools.lru_cache(maxsize=8)
def _direct_opener(context: ssl.SSLContext | None) -> urllib.request.OpenerDirector:
    """For this machine. A proxy would reach its own machine instead, and would see the token."""
    return urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context))
