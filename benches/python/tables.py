"""Stores a table of reviews row by row, and asks about it. `cargo xtask bench tables` starts this.

The reviews have only small letters and spaces, so all programs find the same words, and the answers must be equal.
"""

import argparse
import csv
import datetime
import json
import random
import re
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any

import chdb.session  # type: ignore
import duckdb  # type: ignore
from race import HEAD, race
from room import Room

THREADS = 2
SEARCHED = ["water", "horse", "money"]
GROUPS = {"stars": "stars", "shop": "shop", "date:year": "year(date)"}

Rows = list[list[str]]


def write_table(source: Path, path: Path, rows: int) -> None:
    words = re.findall(r"[a-z]+", source.read_text().lower())
    chance = random.Random(rows)
    with path.open("w", newline="") as file:
        table = csv.writer(file)
        table.writerow(["date", "stars", "shop", "review"])
        for _ in range(rows):
            day = datetime.date(2020, 1, 1) + datetime.timedelta(chance.randrange(5 * 365))
            first = chance.randrange(len(words) - 100)
            review = " ".join(words[first : first + chance.randint(10, 100)])
            table.writerow([day, chance.randint(1, 5), f"shop{chance.randrange(20)}", review])


def as_text(rows: Iterable[Iterable[object]]) -> Rows:
    return [[str(cell) for cell in row] for row in rows]


class Programs:
    """Each has its own copy of the table on disk."""

    def __init__(self, room: Room, folder: Path) -> None:
        self.room = room
        self.session = chdb.session.Session(str(folder / "clickhouse"))
        self.session.query(f"SET max_threads = {THREADS}")
        self.connection = duckdb.connect(str(folder / "duckdb"), config={"threads": THREADS})

    def ours(self, *arguments: str) -> Any:
        return json.loads(self.room.run(*arguments, "--json"))

    def clickhouse(self, query: str) -> Rows:
        return list(csv.reader(str(self.session.query(query, "CSV")).splitlines()))

    def duckdb(self, query: str) -> Rows:
        return as_text(self.connection.execute(query).fetchall())

    def race(
        self,
        name: str,
        values: list[str],
        ours: Callable[[str], Rows | None],
        queries: Callable[[str], tuple[str, str]],
        *,
        is_compared: bool = True,
    ) -> None:
        """Each round takes the next of the `values`, so that no cache has its answer."""

        def contender(run: Callable[[str], Rows | None]) -> Callable[[], Rows | None]:
            turns = iter(values)

            def take_turn() -> Rows | None:
                answer = run(next(turns))
                return answer if is_compared else None

            return take_turn

        contenders = {
            "wordraft": contender(ours),
            "ClickHouse": contender(lambda value: self.clickhouse(queries(value)[0])),
            "DuckDB": contender(lambda value: self.duckdb(queries(value)[1])),
        }
        race(name, contenders, len(values))


def import_table(programs: Programs, table: Path) -> None:
    columns = "date Date, stars UInt8, shop LowCardinality(String), review String"
    source = f"file('{table}', CSVWithNames, '{columns}')"
    queries = (
        f"CREATE TABLE t ENGINE = MergeTree ORDER BY tuple() AS SELECT * FROM {source}",
        f"CREATE TABLE t AS FROM read_csv('{table}'); CHECKPOINT",
    )

    def add(_: str) -> None:
        programs.room.run("documents", "add", table, "--column=review", "--rows")

    programs.race("import", [""], add, lambda _: queries, is_compared=False)


def list_words(programs: Programs, name: str, conditions: list[str]) -> None:
    def ours(condition: str) -> Rows:
        words = programs.ours("words", "--limit=20", f"--documents={condition}")["words"]
        return as_text([row["word"], row["count"]] for row in words)

    def queries(condition: str) -> tuple[str, str]:
        rest = "GROUP BY w ORDER BY c DESC, w LIMIT 20"
        return (
            f"SELECT w, count() AS c FROM t ARRAY JOIN tokens(review) AS w WHERE {condition} {rest}",
            f"SELECT w, count() AS c FROM (SELECT unnest(split(review, ' ')) AS w FROM t WHERE {condition}) {rest}",
        )

    programs.race(name, conditions, ours, queries)


def count_mentions(programs: Programs) -> None:
    def ours(word: str) -> Rows:
        return as_text([hits] for hits in programs.ours("mentions", word, "--by=date:month")["rows"][0]["hits"])

    def queries(word: str) -> tuple[str, str]:
        rest = "FROM t GROUP BY date_trunc('month', date) ORDER BY date_trunc('month', date)"
        return (
            f"SELECT countIf(hasToken(review, '{word}')) {rest}",
            f"SELECT count_if(contains(' ' || review || ' ', ' {word} ')) {rest}",
        )

    programs.race("mentions by month", SEARCHED, ours, queries)


def find_keywords(programs: Programs) -> None:
    """The peers only count the words of each group."""

    def ours(field: str) -> None:
        programs.ours("keywords", f"--by={field}")

    def queries(field: str) -> tuple[str, str]:
        group = GROUPS[field]
        rest = "GROUP BY g, w ORDER BY c DESC LIMIT 20"
        return (
            f"SELECT {group} AS g, w, count() AS c FROM t ARRAY JOIN tokens(review) AS w {rest}",
            f"SELECT g, w, count() AS c FROM (SELECT {group} AS g, unnest(split(review, ' ')) AS w FROM t) {rest}",
        )

    programs.race("keywords", list(GROUPS), ours, queries, is_compared=False)


def search(programs: Programs) -> None:
    """The peers sort whole reviews by what follows the first hit."""

    def ours(word: str) -> None:
        programs.ours("find", word, "--sort=right", "--limit=50")

    def queries(word: str) -> tuple[str, str]:
        order = f"ORDER BY substring(review, position('{word}' IN review)) LIMIT 50"
        return (
            f"SELECT review FROM t WHERE hasToken(review, '{word}') {order}",
            f"SELECT review FROM t WHERE contains(' ' || review || ' ', ' {word} ') {order}",
        )

    programs.race("sorted concordance", SEARCHED, ours, queries, is_compared=False)


def measure(program: str, source: Path, rows: int) -> None:
    with Room(program, nodes=1) as room:
        table = room.folder / "reviews.csv"
        write_table(source, table, rows)
        size = table.stat().st_size
        print(f"\n{rows:,} rows, {size / 1e6:.0f} MB\n\n{HEAD}")

        programs = Programs(room, room.folder)
        import_table(programs, table)
        list_words(programs, "first word list", ["stars>0"])
        list_words(programs, "word list of a fifth", ["stars=1", "stars=2", "stars=3"])
        count_mentions(programs)
        find_keywords(programs)
        search(programs)
        programs.session.close()

        memory = int(re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{room.pids[0]}/status").read_text())[0]) * 1024
        disk = sum(file.stat().st_blocks * 512 for file in (room.folder / "machine0").rglob("*"))
        print(f"\nThe relay takes {memory / size:.2f} times the file's size in memory, and {disk / size:.2f} on disk.")


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("program")
    parser.add_argument("text", type=Path)
    parser.add_argument("--rows", type=int, nargs="+", default=[100_000, 1_000_000])
    arguments = parser.parse_args()
    for rows in arguments.rows:
        measure(arguments.program, arguments.text, rows)


if __name__ == "__main__":
    main()
