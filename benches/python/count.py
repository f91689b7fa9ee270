"""Counts the words of a file from Python, and with the command line. `cargo xtask bench python` starts this.

Each contender reads the file and builds the whole table. Imports are not timed. The other packages split words with
their usual regular expression, so their totals differ a little from wordraft's.
"""

import argparse
import statistics
import subprocess
import time

import nltk
import polars as pl
import wordraft
from sklearn.feature_extraction.text import CountVectorizer

WORD = r"\w+"


def command_line(*options):
    return subprocess.check_output([arguments.program, "count", "--local", *options, arguments.text])


def with_scikit_learn():
    return CountVectorizer(input="filename", token_pattern=WORD).fit_transform([arguments.text]).sum()


def with_nltk():
    tokenize = nltk.RegexpTokenizer(WORD).tokenize
    with open(arguments.text, encoding="utf-8") as lines:
        return nltk.FreqDist(word for line in lines for word in tokenize(line.lower())).N()


def with_polars():
    words = pl.first().str.to_lowercase().str.extract_all(WORD).list.explode().drop_nulls().alias("word")
    return pl.scan_lines(arguments.text).select(words).group_by("word").len().collect(engine="streaming")["len"].sum()


CONTENDERS = {
    "command line, all words": lambda: command_line("--csv"),
    "Python, all words": lambda: wordraft.count(arguments.text),
    "command line, top 10": lambda: command_line("--json"),
    "Python, top 10": lambda: wordraft.count(arguments.text, limit=10),
    "Polars": with_polars,
    "CountVectorizer": with_scikit_learn,
    "NLTK": with_nltk,
}

parser = argparse.ArgumentParser()
parser.add_argument("program")
parser.add_argument("text")
parser.add_argument("--rounds", type=int, default=5)
arguments = parser.parse_args()

seconds = {name: [] for name in CONTENDERS}
for _ in range(arguments.rounds):
    results = {}
    for name, count in CONTENDERS.items():
        start = time.perf_counter()
        results[name] = count()
        seconds[name].append(time.perf_counter() - start)

table = results["Python, all words"]
total = table.summary["total"]
assert len(table) == results["command line, all words"].count(b"\n") - 1
for name in ("Polars", "CountVectorizer", "NLTK"):
    assert abs(results[name] / total - 1) < 0.1, f"{name} counted {results[name]} words, wordraft {total}"

print(f"{total:,} words, {len(table):,} different ones; medians of {arguments.rounds} rounds\n")
print("| | seconds | speed of Python compared with it |\n|---|--:|--:|")
for name, times in seconds.items():
    ours = seconds["Python, top 10" if name.endswith("top 10") else "Python, all words"]
    ratio = statistics.median(theirs / our for theirs, our in zip(times, ours, strict=True))
    print(f"| {name} | {statistics.median(times):.3f} | {ratio:.2f} |")
