"""Times every question through every interface, on books and on rows, at two sizes.

`cargo xtask bench interfaces` starts this. All interfaces must give the same answer.
Each time is divided by that of `count --local` on the same texts.
"""

import argparse
import csv
import json
import random
import statistics
import subprocess
import tempfile
import time
import urllib.parse
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

import wordraft
from race import Timed, timed
from room import Room, wait_for
from tab import Tab

#: Each round takes the next, so that no cache has its answer.
SEARCHED = ["light", "river", "stone"]
BOOKS = 20
INTERFACES = ["command", "`--local`", "HTTP", "Python", "tab"]


class Question(NamedTuple):
    route: str
    #: The parameters of the route. `WORD` stands for one of `SEARCHED`.
    options: dict[str, str | int] = {}  # noqa: RUF012 (a named tuple's default)
    #: The parameter that the command takes without a name.
    searched: str | None = None

    def name(self) -> str:
        return " ".join([self.route, *(f"--{name}" for name in self.options if name != "limit")])

    def parameters(self, word: str) -> dict[str, str | int]:
        own = {name: word if value == "WORD" else value for name, value in self.options.items()}
        return own | ({self.searched: word} if self.searched else {})

    def arguments(self, word: str) -> list[str]:
        given = self.parameters(word)
        return [self.route, *(word if name == self.searched else f"--{name}={given[name]}" for name in given)]


QUESTIONS = [
    Question("words", {"limit": 20}),
    Question("words", {"limit": 20, "length": 2}),
    Question("words", {"limit": 20, "by": "author"}),
    Question("words", {"limit": 20, "mentioning": "WORD"}),
    Question("frequencies", {"by": "author"}, "words"),
    Question("trend", {"by": "year"}, "words"),
    Question("mentions", {"by": "year"}, "words"),
    Question("changes", {"by": "year"}),
    Question("changes", {"by": "year", "length": 2}),
    Question("find", {"limit": 50, "sort": "right"}, "phrase"),
    Question("collocates", {"limit": 20}, "word"),
    Question("dispersion", {}, "phrase"),
    Question("keywords", {"by": "author"}),
    Question("keywords", {"by": "author", "length": 2}),
    Question("variety"),
]

#: Keeps the first worker that answers questions. The page starts it by itself.
KEEP_WORKER = """
window.Worker = class extends Worker {
    constructor(url, options) {
        super(url, options);
        if (String(url).includes("answers_loader")) window.answers ??= this;
    }
    postMessage(message, transfer) {
        this.version ??= (message.length == 2 ? message[0] : message)[0];
        super.postMessage(message, transfer);
    }
};
"""

#: Sends that worker a `ToAnswers::Get`, with an id that the page does not use.
ASK_WORKER = """
const [path, done] = arguments;
const varint = (number) => (number < 128 ? [number] : [number % 128 + 128, ...varint(number >> 7)]);
const id = varint(1 << 30);
const start = performance.now();
answers.addEventListener("message", function take({ data: [head, body] }) {
    if (!body || id.some((byte, at) => head[2 + at] != byte)) return;
    answers.removeEventListener("message", take);
    done([new TextDecoder().decode(body), (performance.now() - start) / 1000]);
});
const text = new TextEncoder().encode(path);
answers.postMessage(new Uint8Array([answers.version, 1, ...id, ...varint(text.length), ...text]));
"""


class Texts(NamedTuple):
    path: Path
    #: How they are read, as options of the Python package.
    reading: dict[str, Any]

    def options(self) -> list[str]:
        return [f"--{name}" if value is True else f"--{name}={value}" for name, value in self.reading.items()]


def write_books(text: str, folder: Path) -> Texts:
    lines = text.splitlines(keepends=True)
    for number in range(BOOKS):
        book = "".join(lines[len(lines) * number // BOOKS : len(lines) * (number + 1) // BOOKS])
        (folder / f"{1900 + number} author{number % 4}.txt").write_text(book)
    return Texts(folder, {"fields": "year author"})


def write_rows(text: str, folder: Path) -> Texts:
    """Rows of 3 to 40 words, with their punctuation."""
    words = text.split()
    chance = random.Random(1)
    path = folder / "rows.csv"
    with path.open("w", newline="") as file:
        table = csv.writer(file)
        table.writerow(["year", "author", "text"])
        start = 0
        while start < len(words):
            end = start + chance.randint(3, 40)
            table.writerow([1900 + chance.randrange(20), f"author{chance.randrange(4)}", " ".join(words[start:end])])
            start = end
    return Texts(path, {"column": "text", "rows": True})


def figures(answer: Any) -> Any:
    """Leaves out what tells stored texts from files."""
    if isinstance(answer, dict):
        ignored = ("document", "documents", "name", "fields", "cursor", "snapshot", "work", "searches", "warnings")
        return {name: figures(value) for name, value in answer.items() if name not in ignored}
    if isinstance(answer, list):
        return [figures(item) for item in answer]
    return float(f"{answer:.6g}") if isinstance(answer, float) else answer


class Interfaces:
    def __init__(self, room: Room, texts: Texts) -> None:
        self.room = room
        self.texts = texts

    def on_files(self, *arguments: str) -> bytes:
        takes_words = arguments[0] in ("frequencies", "trend", "mentions")
        files = f"--files={self.texts.path}" if takes_words else str(self.texts.path)
        command = [self.room.program, *arguments, "--json", "--local", *self.texts.options(), files]
        return subprocess.check_output(command, stderr=subprocess.DEVNULL)

    def plain_count(self) -> bytes:
        column = [option for option in self.texts.options() if option.startswith("--column")]
        return subprocess.check_output([self.room.program, "count", "--json", "--local", *column, self.texts.path])

    def command(self, question: Question, word: str) -> object:
        return self.room.run(*question.arguments(word), "--json")

    def local(self, question: Question, word: str) -> object:
        return self.on_files(*question.arguments(word))

    def http(self, question: Question, word: str) -> object:
        url = f"http://127.0.0.1:{self.room.port}/api/v1/rooms/lobby/{path_of(question, word)}"
        request = urllib.request.Request(url, headers={"Authorization": f"Bearer {self.room.token}"})
        with urllib.request.urlopen(request) as response:
            return response.read()

    def python(self, question: Question, word: str) -> None:
        """Its answer has another form. The package's tests compare that."""
        wordraft.ask(self.texts.path, question.route, **question.parameters(word), **self.texts.reading)


def path_of(question: Question, word: str) -> str:
    parameters = question.parameters(word)
    # The route's `limit` is that of a page, and the command's that of each group.
    if question.route == "words" and "by" in parameters:
        parameters["top"] = parameters.pop("limit")
    return f"{question.route}?{urllib.parse.urlencode(parameters)}"


def open_tab(tab: Tab, room: Room) -> Callable[[Question, str], Timed]:
    """The tab joins the room, and answers as it does while its relay is away."""
    tab.post("goog/cdp/execute", cmd="Page.addScriptToEvaluateOnNewDocument", params={"source": KEEP_WORKER})
    tab.post("url", url=room.link(room.port))
    wait_for("the tab's worker", lambda: tab.post("execute/sync", script="return window.answers?.version", args=[]))
    room.rest()
    return lambda question, word: Timed(*tab.post("execute/async", script=ASK_WORKER, args=[path_of(question, word)]))


def measure(program: str, texts: Texts) -> dict[str, list[float]]:
    """Returns the seconds of each question through each interface, and those of the plain count."""
    seconds: dict[str, list[float]] = {question.name(): [] for question in QUESTIONS}
    expected: dict[tuple[str, str], object] = {}

    def ask_all(ask: Callable[[Question, str], object]) -> None:
        for question in QUESTIONS:
            runs = {word: timed(lambda: ask(question, word)) for word in SEARCHED}  # noqa: B023 (it is called at once)
            seconds[question.name()].append(statistics.median(run.seconds for run in runs.values()))
            for word, run in runs.items():
                answer = run.answer and figures(json.loads(run.answer))
                if answer and expected.setdefault((question.name(), word), answer) != answer:
                    raise SystemExit(f"the answers for {question.name()} differ: {run.answer[:500]}")

    with Room(program, nodes=1) as room:
        interfaces = Interfaces(room, texts)
        room.run("documents", "add", texts.path, *texts.options())
        room.run("words", "--limit=1")
        time.sleep(5)

        counts = [timed(interfaces.plain_count).seconds for _ in range(5)]
        for ask in (interfaces.command, interfaces.local, interfaces.http, interfaces.python):
            ask_all(ask)
        with Tab() as tab:
            ask_all(open_tab(tab, room))
    return seconds | {"count": [statistics.median(counts)]}


def report(small: dict[str, list[float]], large: dict[str, list[float]]) -> None:
    [count] = large["count"]
    print(f"\nA plain count takes {count:.2f} s. In parentheses is the time against that of a tenth of the texts.\n")
    print(f"| times a plain count | {' | '.join(INTERFACES)} |\n|---|{'--:|' * len(INTERFACES)}")
    for name in (question.name() for question in QUESTIONS):
        pairs = zip(small[name], large[name], strict=True)
        cells = (f"{more / count:.2f} ({more / less:.0f})" for less, more in pairs)
        print(f"| `{name}` | {' | '.join(cells)} |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program")
    parser.add_argument("text", type=Path)
    parser.add_argument("--megabytes", type=int, default=40)
    options = parser.parse_args()

    text = options.text.read_text(errors="replace")[: options.megabytes * 1_000_000]
    for name, write in {"Books": write_books, "Rows": write_rows}.items():
        print(f"\n## {name}", flush=True)
        sizes = []
        for part in (text[: len(text) // 10], text):
            with tempfile.TemporaryDirectory() as folder:
                sizes.append(measure(options.program, write(part, Path(folder))))
        report(*sizes)


if __name__ == "__main__":
    main()
