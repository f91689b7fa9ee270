"""Runs programs in turn, checks that their answers are equal, and compares their times."""

import statistics
import time
from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

HEAD = "| | seconds | times as long |\n|---|--:|---|"

#: Runs a program, and returns its answer. To leave its preparation out of the time, it returns a `Timed`.
Contender = Callable[[], object]


class Timed(NamedTuple):
    answer: Any
    seconds: float


def timed(run: Contender) -> Timed:
    start = time.perf_counter()
    answer = run()
    return answer if isinstance(answer, Timed) else Timed(answer, time.perf_counter() - start)


def race(name: str, contenders: Mapping[str, Contender], rounds: int) -> None:
    """Prints the median time of the first contender, and how many times as long each other one takes."""
    first, *others = contenders
    seconds = []
    for _ in range(rounds):
        runs = {who: timed(run) for who, run in contenders.items()}
        if any(run.answer != runs[first].answer for run in runs.values()):
            answers = {who: str(run.answer)[:200] for who, run in runs.items()}
            raise SystemExit(f"the answers for {name} differ: {answers}")
        seconds.append({who: run.seconds for who, run in runs.items()})
    ratios = [f"{who} {statistics.median(each[who] / each[first] for each in seconds):.2f}" for who in others]
    own = statistics.median(each[first] for each in seconds)
    print(f"| {name} | {first} {own:.3f} | {', '.join(ratios)} |", flush=True)
