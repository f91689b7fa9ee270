"""The IO of the native client, which decides where a request goes and whether it is repeated."""

from __future__ import annotations

import _thread
import functools
import hashlib
import http.client
import json
import ssl
import threading
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator, Mapping
from typing import Any, TypeAlias

from . import _native
from ._results import Error

CERTIFICATE_BYTES_MAX = 1 << 16
PIECE_BYTES_MAX = 1 << 20
FOR_EVER = 1e9
# On Windows, Ctrl-C does not end a wait.
WAIT_SECONDS_MAX = 1

# Method, URL, headers and body.
Request: TypeAlias = tuple[str, str, list[tuple[str, str]], bytes]


class Connection:
    def __init__(self, link: str, timeout: float | None) -> None:
        address = _native.address(link)
        self.link, self.timeout = link, timeout
        self.name = f"{address['origins'][0]}/r/{address['room']}"
        self.client = _native.Client(link, FOR_EVER if timeout is None else timeout)
        self.http = Http(address, timeout)

    def __reduce__(self) -> tuple[type[Connection], tuple[str, float | None]]:
        return Connection, (self.link, self.timeout)

    def fetch(
        self, method: str, path: str, body: bytes = b"", headers: Mapping[str, str] | None = None
    ) -> tuple[int | None, bytes]:
        """Returns a key's version, if the response has one, and the body."""
        request = json.dumps({"method": method, "path": path, "headers": headers or {}})
        version, content = self.run(self.client.fetch(request, body))
        return version, content

    def run(self, task: _native.Task, stop: Stop | None = None) -> Any:
        """Drives a task to its end. Returns None if it is stopped first."""
        stop = stop or Stop()
        try:
            while True:
                stop.wake.clear()
                if stop.is_set:
                    return None
                state, value = task.poll()
                if state == "done":
                    return value
                if state == "failed":
                    raise Error(*value)
                steps, seconds = value
                for step in steps:
                    _in_thread(functools.partial(self.http.step, *step), stop.wake)
                stop.wake.wait(min(seconds, WAIT_SECONDS_MAX))
        finally:
            # This cancels it. A traceback would keep it, and might free it on another thread.
            del task


class Stop:
    """Ends `Connection.run` from another thread."""

    def __init__(self) -> None:
        self.is_set, self.wake = False, threading.Event()

    def set(self) -> None:
        self.is_set = True
        self.wake.set()


def _in_thread(work: Callable[[], None], done: threading.Event) -> None:
    def run() -> None:
        work()
        done.set()

    try:
        # Freeing a `threading.Thread` runs a weakref callback, in which Python would discard a Ctrl-C.
        _thread.start_new_thread(run, ())
    except RuntimeError:
        # Python 3.12 starts no threads in `atexit` functions.
        run()


class Http:
    def __init__(self, address: Mapping[str, Any], timeout: float | None) -> None:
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

    def step(self, of: Request | Iterator[object], callback: _native.Callback) -> None:
        """Takes the next item of a new or running exchange. If the client gives up, the socket's timeout ends this."""
        exchange = self.exchange(*of) if isinstance(of, tuple) else of
        try:
            callback.succeed((exchange, next(exchange, None)))
        except urllib.error.URLError as error:
            # urllib raises this until the whole request is sent.
            was_connected = isinstance(error.reason, (BrokenPipeError, ConnectionResetError))
            callback.fail("lost" if was_connected else "unsent", str(error.reason))
        except Exception as error:
            callback.fail("silent" if isinstance(error, TimeoutError) else "lost", str(error))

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
