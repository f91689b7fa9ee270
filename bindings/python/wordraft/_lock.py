"""A lock that is renewed in the background."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from . import _native
from ._connection import Connection, Stop
from ._results import Error


class Lock:
    """A lock that this program holds. See `Cluster.lock`.

    `token` is larger for each later holder: pass it to whatever the lock protects, so that it can refuse earlier ones.
    `lost` is set when the work must stop.
    """

    __module__ = "wordraft"

    def __init__(self, lease: _native.Lease, token: int) -> None:
        self.token, self.lost = token, threading.Event()
        self._lease = lease
        self._error: Error | None = None

    def check(self) -> None:
        """Fails with the code ``conflict`` if the lock is lost, or may have expired while this process was paused."""
        if self._error:
            raise self._error
        self._lease.check()


@contextmanager
def hold(
    connection: Connection, lease: _native.Lease, timeout: float | None, on_lost: Callable[[], object] | None
) -> Iterator[Lock]:
    done = Stop()

    def keep(lock: Lock) -> None:
        try:
            connection.run(lease.keep(), done)
        except Error as error:
            lock._error = error
            lock.lost.set()
            if on_lost:
                on_lost()

    try:
        lock = Lock(lease, connection.run(lease.acquire(timeout)))
        renewer = threading.Thread(target=keep, args=[lock], daemon=True)
        renewer.start()
        try:
            yield lock
            lock.check()
        finally:
            done.set()
            renewer.join()
    finally:
        connection.run(lease.release())
