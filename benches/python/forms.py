"""Counts one corpus in the forms in which people have it. `cargo xtask bench words` starts this.

The text keeps its capitals and punctuation, except where the programs' word rules would differ. So the answers must
be equal.
"""

import argparse
import csv
import html
import json
import re
import statistics
import subprocess
import time
import zipfile
from collections.abc import Callable, Mapping
from functools import partial
from pathlib import Path
from typing import Any

import chdb  # type: ignore
import duckdb  # type: ignore
import pyarrow  # type: ignore
import pyarrow.parquet  # type: ignore

DOCUMENT_BYTES = 2000
FILES = 20_000
THREADS = 2
RARE_WORD = "zebra"

#: Runs a program, and returns its answer.
Contender = Callable[[], object]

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
FORMS = ["txt", "txt.gz", "txt.zst", "jsonl", "jsonl.gz", "jsonl.zst", "csv", "parquet", "files"]


def documents_of(source: Path) -> list[str]:
    text = re.sub(r"[^\n!-~]+|_", " ", source.read_text())
    # Unicode's rules keep `can't` and `3.4` together, and ours rejoin a word that a line end has split.
    text = re.sub(r"(?<=\w)[.,:;'](?=\w)|-(?= ?\n)", " ", text)
    text = re.sub(r"\s*\n\s*", "\n", re.sub(" +", " ", text))
    return re.findall(rf"(?s).{{{DOCUMENT_BYTES}}}[^\n]*\n", text)


def write_forms(documents: list[str], folder: Path) -> None:
    def lines(line: Callable[[int, str], str]) -> str:
        return "".join(line(number, text) + "\n" for number, text in enumerate(documents))

    paragraphs = lines(lambda _, text: f"<p>{html.escape(text, quote=False)}</p>")
    for extension, content in {
        "txt": "".join(documents),
        "jsonl": lines(lambda number, text: json.dumps({"id": number, "source": "dictionary", "text": text})),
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


def wordraft(program: str, *arguments: object) -> Any:
    command = [program, *map(str, arguments), "--local", "--json", f"--threads={THREADS}"]
    return json.loads(subprocess.run(command, capture_output=True, check=True).stdout)


def counts(program: str, folder: Path, form: str, length: int) -> dict[str, Contender]:
    """Each returns the number of words or phrases, of different ones, and of the most frequent one."""
    path, kind = folder / f"corpus.{form}", form.partition(".")[0]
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


def race(name: str, contenders: Mapping[str, Contender], rounds: int) -> None:
    """Prints the median time of the first contender, and how many times as long each other one takes."""
    seconds: dict[str, list[float]] = {who: [] for who in contenders}
    for _ in range(rounds):
        answers = {}
        for who, run in contenders.items():
            start = time.perf_counter()
            answers[who] = run()
            seconds[who].append(time.perf_counter() - start)
        if len(set(map(str, answers.values()))) > 1:
            raise SystemExit(f"the answers for {name} differ: {answers}")
    (first, own), *others = seconds.items()
    ratios = [
        f"{who} {statistics.median(their / our for their, our in zip(times, own, strict=True)):.2f}"
        for who, times in others
    ]
    print(f"| {name} | {first} {statistics.median(own):.3f} | {', '.join(ratios)} |", flush=True)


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
    print("| | seconds | times as long |\n|---|--:|---|")
    for form in FORMS:
        race(form, counts(program, folder, form, 1), rounds)
    race("phrases in jsonl", counts(program, folder, "jsonl", 3), rounds)

    def figure(keys: list[str], *arguments: object, form: str = "txt") -> object:
        answer = wordraft(program, *arguments, folder / f"corpus.{form}")
        for key in keys:
            answer = answer[key]
        return answer

    def ripgrep() -> int:
        return int(subprocess.check_output(["rg", "--count-matches", "-iw", RARE_WORD, folder / "corpus.txt"]))

    race("a rare word", {"ripgrep": ripgrep, "dispersion": partial(figure, ["hits"], "dispersion", RARE_WORD)}, rounds)
    plain = {form: partial(figure, ["total"], "count", form=form) for form in ("txt", "html", "xml", "zip")}
    race("count", {**plain, "variety": partial(figure, ["together", "total"], "variety")}, rounds)
    race("words", {form: partial(figure, ["total"], "words", form=form) for form in ("txt", "zip")}, rounds)
    # Phrases end with each text of the archive, so only the most frequent one is the same.
    phrases = {form: partial(figure, ["max", "word"], "ngrams", form=form) for form in ("txt", "zip")}
    race("ngrams", phrases, rounds)


if __name__ == "__main__":
    main()
