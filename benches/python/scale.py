"""What more members gain, compared with one thread, with Dask and with the latest release.

`cargo xtask bench scale` starts this. The methods are in docs/benchmarks.md.
"""

import argparse
import json
import logging
import os
import random
import re
import resource
import shutil
import signal
import subprocess
import tempfile
import time
from collections import Counter, defaultdict
from pathlib import Path
from statistics import median
from typing import Any, NamedTuple

import distributed
from room import Cost, Room, SlowLink, processor_seconds, use_only_idle_time, wait_for
from scale_plot import Curves, plot

MEGABYTE = 10**6
SERVERS = [1, 2, 4, 8, 16]
MEGABYTES_PER_SERVER = 100
SIMULATED = [1, 4, 16, 32, 64, 128, 256]
WORD_MODES = ["words", "words,elision", "words,no-accents", "words,no-numbers", "unicode"]
MODES = [*WORD_MODES, "whitespace", "ascii"]
COUNT = ["count"]
WORDS = ["words"]
PHRASES = ["ngrams", "--length=3"]
TREND = ["trend", "water", "--by=year"]
QUESTIONS = [
    COUNT,
    WORDS,
    TREND,
    ["keywords", "--by=author"],
    ["find", "zebra", "--sort=right"],
    ["collocates", "water"],
]
#: The fields of answers that do not depend on where the texts are.
COMPARED = ["total", "unique", "top", "words", "rows", "keywords", "lines", "collocates"]


class Gain(NamedTuple):
    #: The processor time of one local thread, divided by that of the busiest process.
    speed_up: float
    #: The bytes through the relay for each byte of text.
    moved: float


def row(*cells: object) -> None:
    print("|", " | ".join(f"{cell:.3g}" if isinstance(cell, float) else str(cell) for cell in cells), "|", flush=True)


def head(title: str, *columns: str) -> None:
    print(f"\n{title}\n")
    row(*columns)
    print("|---" + "|--:" * (len(columns) - 1) + "|")


def size_of(folder: Path) -> int:
    return sum(file.stat().st_size for file in folder.iterdir())


def comparable(value: Any) -> Any:
    if isinstance(value, dict):
        # Headlines are prose, and those of the release rest on another test.
        ignored = ("document", "fields", "headline")
        return {name: comparable(field) for name, field in value.items() if name not in ignored}
    if isinstance(value, list):
        return list(map(comparable, value))
    return f"{value:.6g}" if isinstance(value, float) else value


def check_equal(one: Cost, other: Cost) -> None:
    for name in COMPARED:
        if comparable(one.answer.get(name)) != comparable(other.answer.get(name)):
            raise SystemExit(f"two answers differ in their field {name}")


def count_part(text: bytes) -> Counter[bytes]:
    return Counter(text.split())


def add_counts(*counts: Counter[bytes]) -> Counter[bytes]:
    whole: Counter[bytes] = Counter()
    for count in counts:
        whole.update(count)
    return whole


def on_dask(folder: Path, workers: int) -> Cost:
    """Counts parts that are already in the workers' memory, and adds the counts up in a tree."""
    parts = []
    for file in folder.iterdir():
        parts += re.findall(rb"(?s).{1,8000000}\n", file.read_bytes())

    options = {"host": "127.0.0.1", "dashboard_address": None, "silence_logs": logging.CRITICAL, "memory_limit": 0}
    client: Any = distributed.Client(n_workers=workers, threads_per_worker=1, **options)  # type: ignore[no-untyped-call]
    with client:
        stored = client.scatter(parts)
        pids = [os.getpid(), *client.run(os.getpid).values()]
        before = processor_seconds(pids)
        started = time.perf_counter()
        counts = client.map(count_part, stored)
        while len(counts) > 1:
            counts = [client.submit(add_counts, *counts[at : at + 4]) for at in range(0, len(counts), 4)]
        total, unique = client.submit(lambda count: (count.total(), len(count)), counts[0]).result()

        seconds = time.perf_counter() - started
        busiest = max(end - start for start, end in zip(before, processor_seconds(pids), strict=True))
        return Cost({"total": total, "unique": unique}, seconds, busiest, 0)


class Benchmark:
    def __init__(self, arguments: argparse.Namespace, folder: Path) -> None:
        self.program: str = arguments.program
        self.released: str = arguments.released
        self.simulator: str = arguments.simulator
        self.rounds: int = arguments.rounds
        self.folder = folder
        self.random = random.Random(1)
        self.curves: Curves = defaultdict(dict)
        # Without capitals and punctuation, `bytes.split` finds the same words.
        kept = re.sub(rb"[^a-z0-9\n]", b" ", bytes(range(256)).lower())
        text = re.sub(rb"  +", b" ", arguments.text.read_bytes().translate(kept))
        self.passages: list[bytes] = re.findall(rb"(?s).{1980}.*?\n", text)

    def corpus(self, texts: int, megabytes: float) -> Path:
        """New texts of random passages, so that nothing about them is cached."""
        folder = self.folder / f"corpus{self.random.getrandbits(32)}"
        folder.mkdir()
        for number in range(texts):
            passages = self.random.choices(self.passages, k=int(megabytes * MEGABYTE / texts / 2000))
            (folder / f"{1000 + number} author{number % 4}.txt").write_bytes(b"".join(passages))
        os.sync()
        return folder

    def one_thread(self, question: list[str], folder: Path) -> Cost:
        command = [self.program, *question, "--local", "--threads=1", "--json", "--as=plain"]
        command += ["--files", str(folder)] if question[0] == "trend" else [str(folder)]
        if any(option.startswith("--by") for option in question):
            command.append("--fields=year author")

        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        output = subprocess.check_output(command, stderr=subprocess.DEVNULL)
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        seconds = after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime
        return Cost(json.loads(output), seconds, seconds, 0)

    def gain(self, room: Room, question: list[str], folder: Path) -> Gain:
        """Each round has its own mode, so that no answer comes from a cache."""
        speed_ups = []
        moved = []
        for mode in WORD_MODES[: self.rounds]:
            alone = self.one_thread([*question, f"--mode={mode}"], folder)
            cost = room.measure([*question, f"--mode={mode}"], folder)
            check_equal(cost, alone)
            speed_ups.append(alone.busiest / cost.busiest)
            moved.append(cost.moved / size_of(folder))
        return Gain(median(speed_ups), median(moved))

    def servers(self) -> None:
        large = self.corpus(4, 250)
        small = self.corpus(4, 24)
        head("Speed-up over one thread", "servers", "words", "moved", "phrases", "moved", "Dask, words")
        for servers in SERVERS:
            with Room(self.program, nodes=0) as room:
                room.add_servers(servers)
                room.store(large)
                room.store(small)
                room.rest()
                words = self.gain(room, COUNT, large)
                phrases = self.gain(room, PHRASES, small)

            alone = self.one_thread(COUNT, large)
            dask = on_dask(large, servers)
            check_equal(dask._replace(answer=alone.answer | dask.answer), alone)

            self.curves["words"][servers] = words.speed_up
            self.curves["phrases"][servers] = phrases.speed_up
            self.curves["Dask"][servers] = alone.busiest / dask.busiest
            row(servers, *words, *phrases, self.curves["Dask"][servers])

    def growing(self) -> None:
        head(f"{MEGABYTES_PER_SERVER} MB for each server: speed-up over one thread", "servers", "words", "moved")
        for servers in SERVERS:
            folder = self.corpus(servers, servers * MEGABYTES_PER_SERVER)
            with Room(self.program, nodes=0) as room:
                room.add_servers(servers)
                room.store(folder)
                room.rest()
                words = self.gain(room, COUNT, folder)
            shutil.rmtree(folder)

            self.curves["growing"][servers] = words.speed_up
            row(servers, *words)

    def simulation(self) -> None:
        folder = self.corpus(16, 1000)
        head("Simulation: 1 GB, a relay at 1 Gbit/s", "servers", "of which count", "seconds", "speed-up", "moved")
        for servers in SIMULATED:
            alone = self.one_thread(COUNT, folder)
            point = json.loads(subprocess.check_output([self.simulator, f"--curve={folder}", f"--members={servers}"]))
            check_equal(alone._replace(answer=alone.answer | point), alone)
            speed_up = self.curves["simulated"][servers] = alone.seconds / point["seconds"]
            row(servers, point["workers"], point["seconds"], speed_up, point["bytes"] / size_of(folder))

    def questions(self) -> None:
        folder = self.corpus(100, 100)
        head("100 texts of 1 MB on 8 servers", "command", "speed-up", "moved")
        with Room(self.program, nodes=0) as room:
            room.add_servers(8)
            room.store(folder)
            room.rest()
            for question in QUESTIONS:
                row(question[0], *self.gain(room, question, folder))

    def compare(self, name: str, rooms: list[Room], megabytes: int) -> None:
        """Lets two rooms count in turn. Each mode is used once, so that nothing comes from a cache."""
        folder = self.corpus(4, megabytes)
        for room in rooms:
            room.store(folder)
        rooms[1].rest()
        rounds = [[room.measure([*COUNT, f"--mode={mode}"], folder) for room in rooms] for mode in MODES]
        self.report(f"{name}, {megabytes} MB", rounds)

    def report(self, name: str, rounds: list[list[Cost]]) -> None:
        for first, second in rounds:
            check_equal(first, second)
        ratios = [first.seconds / second.seconds for first, second in rounds]
        seconds = [median(cost.seconds for cost in costs) for costs in zip(*rounds, strict=True)]
        row(name, *seconds, median(ratios), min(ratios), max(ratios))

    def pair(self) -> None:
        head("Elapsed seconds", "members", "one", "two", "ratio", "lowest", "highest")
        with Room(self.program, nodes=0) as one, Room(self.program, nodes=0) as two:
            one.add_servers(1)
            two.add_servers(2)
            self.compare("servers", [one, two], 500)

    def tabs(self) -> None:
        """A core stands for a device. Otherwise one browser's storage, node and counter would already use both."""
        head("Elapsed seconds", "members", "one", "two", "ratio", "lowest", "highest")
        with Room(self.program, nodes=0) as one, Room(self.program, nodes=0) as two:
            for room, tabs in (one, 1), (two, 1), (two, 2):
                room.add_tab(room.link(room.port), core=tabs - 1)
                self.wait_for_tabs(room, tabs)
            self.compare("tabs", [one, two], 250)

    def wait_for_tabs(self, room: Room, tabs: int) -> None:
        wait_for(f"{tabs} tabs", lambda: sum(member["kind"] == "tab" for member in room.members()) >= tabs)

    def classroom(self) -> None:
        """25 pupils share 20 Mbit/s. Four have tabs, one has 1 Mbit/s, and one freezes just before each count."""
        # On a disk, the teacher's syncs would queue behind those of all pupils.
        memory = "/dev/shm"
        with Room(self.program, nodes=1, parent=memory) as alone, Room(self.program, nodes=1, parent=memory) as room:
            for each in alone, room:
                each.wait_for_members(1)
                each.path = (
                    re.findall(r"/r/[^#]+", each.run("rooms", "create", "Class"))[0] + each.path[len("/r/lobby") :]
                )
            invitation = re.findall(r"/r/\S+", room.run("link", "--contribute"))[0]
            shared = SlowLink(room.port, 20)
            ports = [shared.port] * 20 + [SlowLink(shared.port, 1).port]
            pupils = [
                room.serve("node", f"--relay=http://127.0.0.1:{port}{invitation}", "--threads=3") for port in ports
            ]
            for tabs in range(1, 5):
                room.add_tab(f"http://127.0.0.1:{shared.port}{invitation}")
                self.wait_for_tabs(room, tabs)
            room.wait_for_members(26)
            # Real pupils do not take the teacher's processor.
            use_only_idle_time(room.pids[1:])

            head("40 texts, 20 MB: elapsed seconds", "command", "with the class", "alone", "ratio", "lowest", "highest")
            for question in WORDS, PHRASES:
                rounds = []
                for frozen in pupils[: self.rounds]:
                    folder = self.corpus(40, 20)
                    alone.store(folder)
                    room.store(folder)
                    time.sleep(5)
                    without = alone.measure(question, folder)
                    os.kill(frozen, signal.SIGSTOP)
                    rounds.append([room.measure(question, folder), without])
                    os.kill(frozen, signal.SIGCONT)
                self.report(question[0], rounds)

    def release(self) -> None:
        folders = [self.corpus(1000, 1000)]
        head("1 GB in 1,000 counted texts: elapsed seconds", "command", "release", "now", "ratio", "lowest", "highest")
        with Room(self.released, nodes=1) as before, Room(self.program, nodes=1) as now:
            rooms = [before, now]
            for room in rooms:
                room.wait_for_members(1)
                room.store(folders[0])
            self.report("the first count", [[room.measure(COUNT, *folders) for room in rooms]])
            for question in WORDS, TREND:
                self.report(
                    question[0], [[room.measure(question, *folders) for room in rooms] for _ in range(self.rounds)]
                )

            rounds = []
            for _ in range(self.rounds):
                folders.append(self.corpus(1, 1))
                for room in rooms:
                    room.store(folders[-1])
                rounds.append([room.measure(COUNT, *folders) for room in rooms])
            self.report("count with one more text", rounds)


PARTS = ["servers", "growing", "simulation", "questions", "pair", "tabs", "classroom", "release"]


def main() -> None:
    parser = argparse.ArgumentParser()
    for program in "program", "released", "simulator":
        parser.add_argument(program)
    parser.add_argument("text", type=Path)
    parser.add_argument("plot", type=Path)
    parser.add_argument("--rounds", type=int, choices=range(1, len(WORD_MODES) + 1), default=5, metavar="N")
    parser.add_argument("--only", nargs="+", choices=PARTS, default=PARTS)
    arguments = parser.parse_args()

    with tempfile.TemporaryDirectory() as folder:
        benchmark = Benchmark(arguments, Path(folder))
        for part in arguments.only:
            getattr(benchmark, part)()
    if benchmark.curves:
        arguments.plot.write_text(plot(benchmark.curves))
        print(f"\nThe plot is in {arguments.plot}.")


if __name__ == "__main__":
    main()
