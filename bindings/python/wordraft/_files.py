"""The files that Dask's workers count: on their own disks, or wherever fsspec finds them."""

from __future__ import annotations

import functools
import importlib
import os
import re
import warnings
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any

from . import _native
from ._results import Error, ReadWarning

_URL = re.compile(r"[A-Za-z][A-Za-z0-9+]+(://|::)")
# Each request to a store takes milliseconds, and the readers ask for a few kilobytes at a time.
_BLOCK_BYTES = 4 << 20
_BLOCKS_KEPT = 8


@dataclass(frozen=True)
class File:
    """A file, or one of several shares of it. It can be pickled."""

    path: str
    size: int
    #: An fsspec file system, or None for the disk.
    system: Any = None
    share: int = 0
    shares: int = 1


class _Blocks:
    """Reads a file in a store. Several threads may call it."""

    def __init__(self, file: File, cached: Callable[[_Blocks, int], bytes]) -> None:
        self.file = file
        self.cached = cached
        self.name: str = file.system.unstrip_protocol(file.path)
        self.failure: Exception | None = None

    def fetch(self, number: int) -> bytes:
        start = number * _BLOCK_BYTES
        end = min(start + _BLOCK_BYTES, self.file.size)
        try:
            block: bytes = self.file.system.cat_file(self.file.path, start=start, end=end)
            if len(block) != end - start:
                raise OSError("its size has changed, or its server cannot send a part of it")
        except Exception as error:
            self.failure = error
            raise
        return block

    def __call__(self, start: int, end: int) -> bytes:
        pieces = []
        while start < end:
            number, offset = divmod(start, _BLOCK_BYTES)
            pieces.append(self.cached(self, number)[offset : offset + end - start])
            start += len(pieces[-1])
        return b"".join(pieces)


@contextmanager
def opened(files: list[File]) -> Iterator[list[_native.File]]:
    """A store that fails raises an error. The readers might take it for a damaged file, and only leave that out."""
    cached = functools.lru_cache(_BLOCKS_KEPT)(_Blocks.fetch)
    readers = [None if file.system is None else _Blocks(file, cached) for file in files]
    try:
        yield [
            _native.File(blocks.name if blocks else file.path, file.size, blocks, file.share, file.shares)
            for file, blocks in zip(files, readers, strict=True)
        ]
    finally:
        cached.cache_clear()
        for blocks in readers:
            if blocks and blocks.failure:
                raise _unreadable(blocks.name, blocks.failure) from blocks.failure


class _Store:
    """What the native module needs in order to expand a folder or a pattern."""

    def __init__(self, system: Any) -> None:
        self.system = system
        self.sizes: dict[str, int | None] = {}
        self.failure: Exception | None = None

    def is_folder(self, path: str) -> bool | None:
        try:
            about = self.system.info(path)
        except Exception as error:
            self.failure = error
            return None
        self.sizes[path] = about.get("size")
        return bool(about["type"] == "directory")

    def list(self, folder: str) -> Iterable[tuple[str, bool]]:
        entries = []
        for about in self.system.ls(folder, detail=True):
            path = about["name"].rstrip("/")
            # Some programs mark a folder with an empty object.
            if path != folder.rstrip("/"):
                name = path.rpartition("/")[2]
                self.sizes[f"{folder.rstrip('/')}/{name}"] = about.get("size")
                entries.append((name, about["type"] == "directory"))
        return entries

    def read(self, path: str) -> Any:
        return self.system.cat_file(path)


def find(patterns: list[str], storage_options: Mapping[str, Any] | None) -> list[File]:
    """Expands paths and URLs to their files, and warns about those that are skipped."""
    urls = [pattern for pattern in patterns if _URL.match(pattern)]
    if storage_options and not urls:
        raise Error("bad_request", "storage_options applies only to URLs", "pass a URL such as s3://bucket/folder")

    paths, notes = _native.expand([pattern for pattern in patterns if not _URL.match(pattern)])
    try:
        files = [File(os.path.abspath(path), os.path.getsize(path)) for path in paths]
    except OSError as error:
        raise Error("not_found", f"{error.filename} cannot be read: {error.strerror}", "check the path") from error

    for url in urls:
        found, more = _find_in_store(url, storage_options or {})
        files += found
        notes += more
    for note in notes:
        warnings.warn(note, ReadWarning, stacklevel=4)
    return files


def _find_in_store(url: str, options: Mapping[str, Any]) -> tuple[list[File], list[str]]:
    try:
        system, pattern = importlib.import_module("fsspec.core").url_to_fs(url, **options)
    except (ImportError, ValueError) as error:
        hint = "check its protocol, and install that protocol's package, such as s3fs"
        raise Error("bad_request", f"{url} cannot be opened: {error}", hint) from error

    # fsspec reuses its file systems, and their listings may be from an earlier call.
    system.invalidate_cache()
    store = _Store(system)
    paths, notes = _native.expand_in(store, pattern)
    files = []
    for path in paths:
        if (size := store.sizes.get(path)) is None:
            raise _unreadable(url, store.failure or OSError("its server does not state its size")) from store.failure
        files.append(File(path, size, system))
    return files, notes


def _unreadable(name: str, error: Exception) -> Error:
    if isinstance(error, FileNotFoundError):
        return Error("not_found", f"{name} cannot be read: there is no such file", "check the URL")
    hint = "check the connection, and the credentials in storage_options"
    return Error("unreadable_file", f"{name} cannot be read: {error}", hint)
