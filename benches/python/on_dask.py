"""Counts 1 GB on two Dask workers, compared with the command line and `dask.bag`.

`cargo xtask bench python` starts this. The text has only lower-case letters, digits and white space, so `str.split`
finds the same words.
"""

import argparse
import contextlib
import csv
import logging
import os
import re
import signal
import subprocess
import tempfile
from collections import Counter
from collections.abc import Iterable
from pathlib import Path
from typing import Any

import dask.bag
import distributed
import wordraft
from race import HEAD, Timed, race, timed

BYTES = 10**9
FILE_BYTES = 25 * 10**6


class DieOnce(distributed.WorkerPlugin):
    """Kills the first worker that has finished a task, whose result is then lost."""

    def __init__(self, marker: Path) -> None:
        self.marker = marker

    def transition(self, key: object, start: str, finish: str, **_: Any) -> None:
        if (start, finish) == ("executing", "memory"):
            with contextlib.suppress(FileExistsError):
                self.marker.touch(exist_ok=False)
                os.kill(os.getpid(), signal.SIGKILL)


def count_lines(lines: Iterable[str]) -> Counter[str]:
    return Counter("".join(lines).split())


def add(parts: Iterable[Counter[str]]) -> Counter[str]:
    whole: Counter[str] = Counter()
    for part in parts:
        whole.update(part)
    return whole


def compare(program: str, folder: Path, client: Any, rounds: int) -> None:
    def local() -> Timed:
        command = [program, "count", "--local", "--threads=2", "--csv", str(folder)]
        table, seconds = timed(lambda: subprocess.check_output(command, text=True))
        return Timed({word: int(count) for word, count in csv.reader(table.splitlines()[1:])}, seconds)

    def ours() -> Timed:
        table, seconds = timed(lambda: wordraft.dask.count(folder))
        return Timed({row["word"]: row["count"] for row in table}, seconds)

    def bag() -> object:
        lines: Any = dask.bag.read_text(f"{folder}/*.txt")  # type: ignore[no-untyped-call]
        return lines.reduction(count_lines, add).compute()

    # The workers import the package.
    ours()
    print(HEAD)
    race("1 GB", {"--local": local, "wordraft.dask": ours}, rounds)
    race("1 GB, once", {"wordraft.dask": ours, "dask.bag and Counter": bag}, 1)
    client.register_plugin(DieOnce(folder / ".killed"))
    race("a worker is killed", {"--local": local, "wordraft.dask": ours}, 1)
    assert (folder / ".killed").exists()


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("program")
    parser.add_argument("text", type=Path)
    parser.add_argument("--rounds", type=int, default=5)
    arguments = parser.parse_args()
    text = re.sub(rb"[^a-z0-9\n]+", b" ", arguments.text.read_bytes().lower())
    options = {"host": "127.0.0.1", "dashboard_address": None, "silence_logs": logging.CRITICAL}
    client = distributed.Client(n_workers=2, threads_per_worker=1, **options)  # type: ignore[no-untyped-call]
    with client, tempfile.TemporaryDirectory(dir=arguments.text.parent) as folder:
        for start in range(0, BYTES, FILE_BYTES):
            Path(folder, f"{start}.txt").write_bytes((text[start % len(text) :] + text)[:FILE_BYTES])
        os.sync()
        compare(arguments.program, Path(folder), client, arguments.rounds)


if __name__ == "__main__":
    main()
