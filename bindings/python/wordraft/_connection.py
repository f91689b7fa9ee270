"""HTTP requests to the relays of a link."""

from __future__ import annotations

import hashlib
import http.client
import ssl
import urllib.error
import urllib.request
from collections.abc import Mapping
from typing import Any

from . import _native
from ._results import Error

NETWORK_ERRORS = (OSError, http.client.HTTPException)
CERTIFICATE_BYTES_MAX = 1 << 16


class Connection:
    def __init__(self, link: str, timeout: float) -> None:
        address = _native.address(link)
        self.origins: list[str] = address["origins"]
        self.room, self.authority, self.timeout = address["room"], address["authority"], timeout
        self.headers = {"User-Agent": f"wordraft-python/{_native.VERSION}"}
        if address["token"]:
            self.headers["Authorization"] = f"Bearer {address['token']}"
        self.context: ssl.SSLContext | None = None

    def send(self, method: str, path: str, body: bytes | None, content_type: str) -> tuple[int, bytes]:
        status, _, content = self.fetch(method, path, body, {"Content-Type": content_type})
        return status, content

    def fetch(self, method: str, path: str, body: bytes | None, headers: Mapping[str, str]) -> tuple[int, Any, bytes]:
        """Returns status, headers and body."""
        with self.open(method, path, body, headers) as response:
            try:
                return response.status, response.headers, response.read()
            except NETWORK_ERRORS as error:
                # A relay that fails after sending the status describes the error, then breaks off.
                partial = getattr(error, "partial", b"")
                if partial.lstrip().startswith(b'{"error"'):
                    raise _native.response_error(response.status, partial) from None
                raise self.unreachable(method, error) from None

    def open(self, method: str, path: str, body: bytes | None, headers: Mapping[str, str]) -> Any:
        """Returns the response, with any status. Only reads are repeated at the next relay."""
        attempts = len(self.origins) if method == "GET" else 1
        while True:
            origin = self.origins[0]
            request = urllib.request.Request(f"{origin}/api/v1/rooms/{self.room}/{path}", body, method=method)
            for name, value in {**self.headers, **headers}.items():
                request.add_unredirected_header(name, value)
            try:
                return urllib.request.urlopen(request, timeout=self.timeout, context=self.trust(origin))
            except urllib.error.HTTPError as response:
                return response
            except NETWORK_ERRORS as error:
                failure = self.unreachable(method, error)
            self.origins = [*self.origins[1:], origin]
            attempts -= 1
            if attempts == 0:
                raise failure

    def trust(self, origin: str) -> ssl.SSLContext | None:
        """Downloads a relay's own certificate authority without TLS, and trusts it if the link has its fingerprint."""
        if self.authority and not self.context and origin.startswith("https:"):
            url = f"http{origin.removeprefix('https')}/wordraft.crt"
            with urllib.request.urlopen(url, timeout=self.timeout) as response:
                certificate = response.read(CERTIFICATE_BYTES_MAX)
            if not hashlib.sha256(certificate).hexdigest().startswith(self.authority):
                raise ssl.SSLError(1, "its certificate authority is not the one in the link")
            self.context = ssl.create_default_context(cadata=certificate)
        return self.context

    def unreachable(self, method: str, error: Exception) -> Error:
        hint = "check the link, and that the relay is running"
        if method != "GET":
            hint += ". The change may or may not have been made"
        return Error("unreachable", f"{self.origins[0]} cannot be reached: {getattr(error, 'reason', error)}", hint)
