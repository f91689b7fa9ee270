"""Random requests get the same rows and warnings from every interface, on files and on a cluster."""

import json
import os
import random
import subprocess
import urllib.error
import urllib.parse
import urllib.request
import warnings

import pytest
import wordraft
from conftest import PROGRAM

FIELDS = "author year"
WORDS = "the not never of Sea sea seas ship ships sailed sailing herring steam New York e-mail café 1,000 don't"
SEARCHES = ["sea", "ship*", "herring|steam", "the *", "New York", "sail", "why not?", "s.+s"]

VALUES = {
    "mode": ["words,case", "words,hyphens", "unicode"],
    "documents": ["author=Ash", "year>=1902 & author!=Ash", "Birch 1901.txt, year=1903", "*", "year=1850"],
    "stop_words": ["english", "german,english-extended"],
    "without": ["herring|steam", "the\nNew York\nsail*", "e-mail\n1,000", " | Some words\nsea  | ship"],
    "forms": ["english"],
    "regex": [True],
    "parts": [2],
    "by": ["author", "year"],
    "min": [1, 4],
    "mentioning": ["sea*", "herring steam, New York", "sea* sail*", "café café", "walrus"],
    "length": [1, 2, 3],
    "by_text": [True],
    "any": [True],
}
LISTING = ["stop_words", "without", "forms", "min"]
SEARCHING = ["forms", "regex", "parts", "by", "by_text"]


def cells(table, *columns):
    return lambda answer: [{column: row[column] for column in columns} for row in answer[table]]


def hits(answer):
    return [{"word": row["word"], "hits": hits} for row in answer["rows"] for hits in row["hits"]]


def word_lists(answer):
    columns = ["group", "word", "count"] if answer.get("grouped") else ["word", "count", "texts", "dp"]
    return cells("words", *columns)(answer)


def both_sides(answer):
    return [row for side in "ab" for row in cells(side, "word", "g2")(answer["typical"])]


# The first parameter of each function, its options, and the columns of the packages that its JSON has too.
FUNCTIONS = {
    "count": (None, LISTING, cells("words", "word", "count")),
    "ngrams": ("length", LISTING, cells("words", "word", "count")),
    "words": (None, [*LISTING, "length", "by", "by_text"], word_lists),
    "compare": (None, [*LISTING, "length"], both_sides),
    "keywords": (None, [*LISTING, "parts", "by", "length"], cells("keywords", "word", "count", "elsewhere", "g2")),
    "collocates": ("word", [*LISTING, "regex"], cells("collocates", "word", "left", "right", "log_dice")),
    "find": ("phrase", ["forms", "regex", "any"], cells("lines", "name", "at", "left", "match", "right")),
    "dispersion": ("phrase", ["forms", "regex", "parts"], cells("texts", "name", "total", "hits")),
    "frequencies": ("words", SEARCHING, hits),
    "trend": ("words", SEARCHING, hits),
    "variety": (None, ["parts"], cells("texts", "name", "total", "different", "once")),
    "parts": (None, ["parts"], cells("parts", "name", "title", "at", "total")),
    "passage": (None, [], cells("paragraphs", "at")),
}


def random_request(chance, name):
    parameter, own, _ = FUNCTIONS[name]
    possible = ["mode", "mentioning", *own] if name == "compare" else ["mode", "documents", "mentioning", *own]
    options = {option: chance.choice(VALUES[option]) for option in possible if chance.random() < 0.45}

    if "stop_words" in options and chance.random() < 0.5:
        options["keep_negations"] = True
    # The command line refuses both in its own words.
    if "by" in options:
        options.pop("by_text", None)
    # Each interface has its own default.
    if name in ("count", "ngrams", "words", "compare", "collocates", "find"):
        options["limit"] = chance.choice([3, 500])
    if name == "passage":
        options["documents"] = f"author=Ash & year={chance.randint(1901, 1903)}"

    first = {parameter: chance.choice([2, 3] if parameter == "length" else SEARCHES)} if parameter else {}
    return {"name": name, "first": first, "options": options}


def outcome(name, answer):
    if "error" in answer:
        return {"error": answer["error"]["message"]}
    rows = FUNCTIONS[name][2]({"words": answer.get("top"), **answer})
    return {"rows": rows, "warnings": answer.get("warnings", [])}


def ask_command(name, first, options, *, folder, link=None):
    arguments = [f"--length={first['length']}"] if name == "ngrams" else list(first.values())
    if name == "compare":
        arguments += ["author=Ash", "author=Birch"] + (["--stored"] if link else [])
    elif name in ("count", "ngrams") and not link:
        # There, --fields needs a selection.
        options = {"documents": "*", **options}

    for option, value in options.items():
        if option == "without":
            path = folder.parent / "hidden.txt"
            path.write_text(value)
            value = path
        flag = "--" + option.replace("_", "-")
        arguments.append(flag if value is True else f"{flag}={value}")

    files = ["--files", folder] if name in ("compare", "frequencies", "trend") else [folder]
    arguments += ["--relay", link] if link else ["--local", "--fields", FIELDS, *files]
    done = subprocess.run([PROGRAM, name, "--json", *arguments], capture_output=True, text=True)
    result = outcome(name, json.loads(done.stdout or done.stderr.splitlines()[-1]))
    assert all(warning in done.stderr for warning in result.get("warnings", []))
    return result


def ask_http(name, first, options, *, link):
    query = {option: "true" if value is True else value for option, value in {**first, **options}.items()}
    if name == "compare":
        query.update(a="author=Ash", b="author=Birch")
    if name in ("count", "ngrams", "compare") or name == "words" and query.keys() & {"by", "by_text"}:
        query["top"] = query.pop("limit")
    if name == "words":
        query.setdefault("limit", 10_000)

    route = "count" if name == "ngrams" else name
    url = f"{link.replace('/r/', '/api/v1/rooms/')}/{route}?{urllib.parse.urlencode(query)}"
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=120) as response:
            return outcome(name, json.load(response))
    except urllib.error.HTTPError as error:
        with error:
            return outcome(name, json.load(error))


def ask_python(name, first, options, *, texts, sides, **reading):
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always", wordraft.ReadWarning)
        try:
            table = getattr(wordraft, name)(*(sides if name == "compare" else [texts]), **first, **options, **reading)
        except wordraft.Error as error:
            return {"error": error.message}
    return {"rows": list(table), "warnings": [str(it.message) for it in caught if it.category is wordraft.ReadWarning]}


def assert_same(found, expected, where):
    """Compares the columns that `found` has. The logarithms of Wasm can differ in their last digit."""
    # A cluster also says which side of a comparison has failed.
    if "error" in found:
        found = {"error": found["error"].removeprefix("author=Ash: ").removeprefix("author=Birch: ")}

    assert {**found, "rows": None} == {**expected, "rows": None}, where
    assert len(found.get("rows", [])) == len(expected.get("rows", [])), where
    for row, whole in zip(found.get("rows", []), expected.get("rows", []), strict=True):
        for column, value in row.items():
            wanted = pytest.approx(whole[column], rel=1e-9) if isinstance(value, float) else whole[column]
            assert value == wanted, (where, column)


def test_random_requests_have_the_same_answer_everywhere(tmp_path, link, cluster):
    chance = random.Random(os.environ.get("SEED", "1"))
    folder = tmp_path / "texts"
    folder.mkdir()
    for author in ("Ash", "Birch"):
        weights = [chance.random() ** 2 + 0.05 for _ in WORDS.split()]
        for year in (1901, 1902, 1903):
            text = " ".join(chance.choices(WORDS.split(), weights, k=200))
            (folder / f"{author} {year}.txt").write_text(text, encoding="utf-8")
    cluster.add(folder, fields=FIELDS)
    files = {"texts": folder, "sides": [folder / "Ash*", folder / "Birch*"], "fields": FIELDS}
    stored = {"texts": cluster, "sides": [cluster.where("author=Ash"), cluster.where("author=Birch")]}

    requests = [random_request(chance, name) for name in list(FUNCTIONS) * 12]
    order = json.dumps({"folder": str(folder), "link": link, "fields": FIELDS, "requests": requests})
    javascript = subprocess.check_output(["node", os.environ["JAVASCRIPT_ANSWERS"]], input=order.encode())

    answers = []
    for request, (javascript_files, javascript_stored) in zip(requests, json.loads(javascript), strict=True):
        expected = ask_python(**request, **files)
        others = {
            "Python on the cluster": ask_python(**request, **stored),
            "JavaScript on files": javascript_files,
            "JavaScript on the cluster": javascript_stored,
            "the command on files": ask_command(**request, folder=folder),
            "the command on the cluster": ask_command(**request, folder=folder, link=link),
            "HTTP": ask_http(**request, link=link),
        }
        for interface, found in others.items():
            assert_same(found, expected, (interface, request))
        answers.append({"name": request["name"], **expected})

    assert {answer["name"] for answer in answers if answer.get("rows")} == set(FUNCTIONS)
    assert any(answer.get("warnings") for answer in answers)
    assert any("error" in answer for answer in answers)
