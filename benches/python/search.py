"""Compares searches on the static site, in Chromium, with `find` and `dispersion` on one native thread."""

import argparse
import json
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request
from pathlib import Path
from typing import NamedTuple

from race import Timed, timed
from room import free_port, wait_for
from tab import Tab

TEXTS = 100
WORDS = ["zebra", "abdomen", "letter", "water", "very much", "the"]
#: How long a user looks at an answer before the next search.
READING_SECONDS = 4
HEAD = (
    "| search | lines, s | times `find` | hits, s | times `dispersion` | longest pause, s |\n|---|--:|--:|--:|--:|--:|"
)

SEARCH = """
const [word, done] = arguments;
const field = document.querySelector("#phrase");
const start = performance.now();
field.value = word;
field.form.requestSubmit();

let last = start;
let pause = 0;
let lines;
const timer = setInterval(() => {
    const now = performance.now();
    pause = Math.max(pause, now - last);
    last = now;
    if (document.querySelector("#word .asked bdi")?.textContent != word) return;

    if (document.querySelector("#concordance td.place")) lines ??= now;
    const hits = document.querySelector("#headline dd")?.textContent;
    if (lines && hits) {
        clearInterval(timer);
        done([Number(hits.replaceAll(",", "")), (lines - start) / 1000, (now - start) / 1000, pause / 1000]);
    }
}, 4);
"""


class Figures(NamedTuple):
    lines: float
    times_find: float
    hits: float
    times_dispersion: float
    pause: float


class Site(Tab):
    """A static host, and one tab with its page."""

    def __init__(self, folder: Path) -> None:
        super().__init__()
        port = free_port()
        self.link = f"http://127.0.0.1:{port}/"
        self.spawn(sys.executable, "-m", "http.server", "--bind=127.0.0.1", f"--directory={folder}", str(port))
        wait_for("the host", lambda: urllib.request.urlopen(self.link).status)

    def open(self, selector: str) -> None:
        self.post("url", url=self.link)
        self.element(selector)

    def add(self, files: list[Path]) -> None:
        self.post(f"element/{self.element('#file')}/value", text="\n".join(map(str, files)))
        self.element("#job[data-state=done]")


def split(text: Path, folder: Path) -> list[Path]:
    lines = text.read_bytes().splitlines(keepends=True)
    files = [folder / f"text{number}.txt" for number in range(TEXTS)]
    for number, file in enumerate(files):
        file.write_bytes(b"".join(lines[len(lines) * number // TEXTS : len(lines) * (number + 1) // TEXTS]))
    return files


class Comparison:
    def __init__(self, program: str, site: Site, texts: Path) -> None:
        self.program = program
        self.site = site
        self.texts = texts
        self.rows: dict[str, list[Figures]] = {}

    def command(self, question: str, word: str) -> Timed:
        command = [self.program, question, word, "--json", "--threads=1", "--local", str(self.texts)]
        return timed(lambda: subprocess.check_output(command, stderr=subprocess.DEVNULL))

    def search(self, row: str, word: str) -> None:
        hits, lines_seconds, hits_seconds, pause = self.site.post("execute/async", script=SEARCH, args=[word])
        # The tab goes on with the collocates, which would slow the commands down.
        time.sleep(READING_SECONDS)

        find = self.command("find", word)
        dispersion = self.command("dispersion", word)
        expected = json.loads(dispersion.answer)["hits"]
        if hits != expected:
            raise SystemExit(f"the tab has {hits} hits for {word}, and the command {expected}")

        figures = Figures(
            lines_seconds, lines_seconds / find.seconds, hits_seconds, hits_seconds / dispersion.seconds, pause
        )
        self.rows.setdefault(row, []).append(figures)

    def print(self) -> None:
        print(HEAD)
        for row, rounds in self.rows.items():
            median = Figures(*map(statistics.median, zip(*rounds, strict=True)))
            lines = f"{median.lines:.2f} | {median.times_find:.1f}"
            hits = f"{median.hits:.2f} | {median.times_dispersion:.1f}"
            print(f"| {row} | {lines} | {hits} | {max(each.pause for each in rounds):.2f} |")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program")
    parser.add_argument("site", type=Path)
    parser.add_argument("text", type=Path)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()

    with tempfile.TemporaryDirectory() as folder, Site(options.site) as site:
        comparison = Comparison(options.program, site, Path(folder))
        site.open("#file")
        site.add(split(options.text, Path(folder)))

        for _ in range(options.rounds):
            site.open("#total-words")
            comparison.search(f"the first, as soon as the page has loaded: {WORDS[0]}", WORDS[0])

            site.open("#total-words")
            time.sleep(READING_SECONDS)
            comparison.search(f"the first, {READING_SECONDS} s later: {WORDS[0]}", WORDS[0])
            for word in WORDS[1:]:
                comparison.search(word, word)

        # The cluster then has no count of all texts together.
        for number in range(options.rounds):
            more = Path(folder) / f"more{number}.txt"
            more.write_text(f"Zebra number {number} drinks water.")
            site.add([more])
            time.sleep(READING_SECONDS)
            comparison.search(f"the first after one more text: {WORDS[0]}", WORDS[0])
        comparison.print()


if __name__ == "__main__":
    main()
