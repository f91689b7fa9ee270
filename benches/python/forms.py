"""Counts one corpus in the forms in which people have it. `cargo xtask bench words` starts this.

The text keeps its capitals and punctuation, except where the programs' word rules would differ. So the answers must
be equal.
"""

import argparse
import csv
import html
import json
import re
import subprocess
import tempfile
import zipfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial, reduce
from operator import getitem
from pathlib import Path
from typing import Any

import chdb  # type: ignore
import duckdb  # type: ignore
import pyarrow  # type: ignore
import pyarrow.parquet  # type: ignore
from race import HEAD, Contender, Timed, race, timed

DOCUMENT_BYTES = 2000
FILES = 20_000
THREADS = 2
RARE_WORD = "zebra"
MAIL_HEAD = "From ash@example.org Sat Jan  3 01:05:34 2026\nFrom: ash@example.org\nTo: birch@example.org\n\n"

#: For each extension, ClickHouse's format and DuckDB's reader.
READERS = {
    "txt": (
        "LineAsString, 'text String'",
        "read_csv('{}', columns={{'text': 'VARCHAR'}}, delim=chr(1), quote='', header=false)",
    ),
    "jsonl": ("JSONEachRow, 'text String'", "read_ndjson('{}', columns={{'text': 'VARCHAR'}})"),
    "csv": ("CSVWithNames, 'id UInt32, text String'", "read_csv('{}')"),
    "parquet": ("Parquet", "read_parquet('{}')"),
    "files": ("RawBLOB, 'text String'", "(SELECT content AS text FROM read_text('{}'))"),
}
FORMS = ["txt", "txt.gz", "txt.zst", "jsonl", "jsonl.gz", "jsonl.zst", "lines.jsonl", "csv", "parquet", "files"]


def documents_of(source: Path) -> list[str]:
    text = re.sub(r"[^\n!-~]+|_", " ", source.read_text())
    # Unicode's rules keep `can't` and `3.4` together, and ours rejoin a word that a line end has split.
    text = re.sub(r"(?<=\w)[.,:;'](?=\w)|-(?= ?\n)", " ", text)
    # Only wordraft would remove the HTML tags and entities that a dictionary of computing quotes.
    text = re.sub(r"[<&](?=[\w/#])", r"\g<0> ", text)
    # It would also leave out the speakers' names in the dialogues of The Devil's Dictionary.
    text = re.sub(r"(?<=[A-Za-z]):", " ", text)
    text = re.sub(r"\s*\n\s*", "\n", re.sub(" +", " ", text))
    return re.findall(rf"(?s).{{{DOCUMENT_BYTES}}}[^\n]*\n", text)


def write_forms(documents: list[str], folder: Path) -> None:
    def lines(line: Callable[[int, str], str]) -> str:
        return "".join(line(number, text) + "\n" for number, text in enumerate(documents))

    paragraphs = lines(lambda _, text: f"<p>{html.escape(text, quote=False)}</p>")
    for extension, content in {
        "txt": "".join(documents),
        "jsonl": lines(lambda number, text: json.dumps({"id": number, "source": "dictionary", "text": text})),
        "lines.jsonl": "".join(json.dumps({"text": line}) + "\n" for text in documents for line in text.splitlines()),
        "mbox": lines(lambda _, text: MAIL_HEAD + re.sub(r"(?m)^(>|From |--)", r". \1", text)),
        "html": f"<!doctype html><body>{paragraphs}",
        "xml": f'<?xml version="1.0"?><corpus>{paragraphs}</corpus>',
    }.items():
        (folder / f"corpus.{extension}").write_text(content)
    for name in FORMS:
        if codec := {"gz": "gzip", "zst": "zstd"}.get(name.rpartition(".")[2]):
            path = folder / f"corpus.{name}"
            with pyarrow.CompressedOutputStream(str(path), codec) as packed:
                packed.write(path.with_suffix("").read_bytes())
    with (folder / "corpus.csv").open("w", newline="") as file:
        csv.writer(file).writerows([("id", "text"), *enumerate(documents)])
    table = pyarrow.table({"text": documents})
    pyarrow.parquet.write_table(table, folder / "corpus.parquet", row_group_size=2000, compression="zstd")
    (folder / "corpus.files").mkdir()
    for number, text in enumerate(documents[:FILES]):
        (folder / f"corpus.files/{number}.txt").write_text(text)
    with zipfile.ZipFile(folder / "corpus.zip", "w") as archive:
        for start in range(0, len(documents), 4):
            archive.writestr(f"{start}.txt", "".join(documents[start : start + 4]))


def run(program: str, *arguments: object) -> Any:
    return json.loads(subprocess.run([program, *map(str, arguments), "--json"], capture_output=True, check=True).stdout)


def wordraft(program: str, *arguments: object) -> Any:
    return run(program, *arguments, "--local", f"--threads={THREADS}")


def counts(program: str, folder: Path, form: str, length: int) -> dict[str, Contender]:
    """Each returns the number of words or phrases, of different ones, and of the most frequent one."""
    path, kind = folder / f"corpus.{form}", next(part for part in form.split(".") if part in READERS)
    pattern = f"{path}/*.txt" if kind == "files" else path

    def ours() -> list[int]:
        column = [] if kind in ("txt", "files") else ["--column=text"]
        report = wordraft(program, *(["count"] if length == 1 else ["ngrams", f"--length={length}"]), path, *column)
        return [report["total"], report["unique"], report["top"][0]["count"]]

    def clickhouse() -> list[int]:
        items = "t" if length == 1 else f"arrayShingles(t, {length})"
        joined = items if length == 1 else f"arrayMap(words -> arrayStringConcat(words, ' '), {items})"
        rows = f"SELECT tokens(lower(text)) AS t FROM file('{pattern}', {READERS[kind][0]})"
        groups = f"SELECT arrayJoin({joined}) AS w, count() AS n FROM ({rows}) WHERE length(t) >= {length} GROUP BY w"
        answer = chdb.query(f"SELECT sum(n), count(), max(n) FROM ({groups}) SETTINGS max_threads = {THREADS}")
        return [int(number) for number in str(answer).split(",")]

    def duck() -> list[int]:
        rows = f"SELECT regexp_extract_all(lower(text), '[a-z0-9]+') AS t FROM {READERS[kind][1].format(pattern)}"
        phrase = " || ' ' || ".join(f"t[i + {offset}]" for offset in range(length))
        items = "t" if length == 1 else f"list_transform(range(1, len(t) - {length - 2}), lambda i: {phrase})"
        groups = f"SELECT count(*) AS n FROM (SELECT unnest({items}) AS w FROM ({rows})) GROUP BY w"
        with duckdb.connect(config={"threads": THREADS}) as database:
            return list(database.sql(f"SELECT sum(n), count(*), max(n) FROM ({groups})").fetchall()[0])

    return {"wordraft": ours, "ClickHouse": clickhouse, "DuckDB": duck}


@contextmanager
def cluster(program: str) -> Iterator[str]:
    """Runs three nodes in one process, and yields the link to their room."""
    with tempfile.TemporaryDirectory() as data:
        command = [program, "relay", "--nodes=3", "--listen=127.0.0.1:0", f"--data={data}"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as relay:
            try:
                yield next(link[0] for line in relay.stdout or [] if (link := re.search(r"http://\S+", line)))
            finally:
                relay.kill()


def many_texts(program: str, folder: Path, question: str, keys: list[str]) -> dict[str, Contender]:
    """The same words in one file, in an archive, and stored in a cluster. `keys` lead to the answer."""

    def local(form: str) -> object:
        return reduce(getitem, keys, wordraft(program, question, folder / f"corpus.{form}"))

    def stored() -> Timed:
        # A cluster keeps its results, so each round needs a new one.
        with cluster(program) as link:
            run(program, "documents", "add", folder / "corpus.zip", "--fields=number", f"--relay={link}")
            arguments = [question, "--documents=number>=0", f"--relay={link}"]
            return timed(lambda: reduce(getitem, keys, run(program, *arguments)))

    return {"txt": partial(local, "txt"), "zip": partial(local, "zip"), "cluster": stored}


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("program")
    parser.add_argument("text", type=Path)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--rounds", type=int, default=5)
    arguments = parser.parse_args()
    program, folder, rounds = arguments.program, arguments.folder, arguments.rounds
    documents = documents_of(arguments.text)
    write_forms(documents, folder)
    chdb.query("SELECT 1")
    print(f"{sum(map(len, documents)) / 1e6:.0f} MB in {len(documents):,} documents; medians of {rounds} rounds\n")
    print(HEAD)
    for form in FORMS:
        race(form, counts(program, folder, form, 1), rounds)
    for form in ("jsonl", "lines.jsonl"):
        race(f"phrases in {form}", counts(program, folder, form, 3), rounds)

    def figure(keys: list[str], *arguments: object, form: str = "txt") -> object:
        return reduce(getitem, keys, wordraft(program, *arguments, folder / f"corpus.{form}"))

    def ripgrep() -> int:
        return int(subprocess.check_output(["rg", "--count-matches", "-iw", RARE_WORD, folder / "corpus.txt"]))

    race("a rare word", {"ripgrep": ripgrep, "dispersion": partial(figure, ["hits"], "dispersion", RARE_WORD)}, rounds)
    plain = {form: partial(figure, ["total"], "count", form=form) for form in ("txt", "html", "xml", "zip", "mbox")}
    race("count", {**plain, "variety": partial(figure, ["together", "total"], "variety")}, rounds)
    race("words", many_texts(program, folder, "words", ["total"]), rounds)
    # Phrases end with each text, so only the most frequent one is the same.
    race("ngrams", many_texts(program, folder, "ngrams", ["max", "word"]), rounds)


if __name__ == "__main__":
    main()
