"""Selections, phrases and groups give what plain Python computes, on files and on a cluster."""

import csv
import io
import math
import random
from collections import Counter

import pytest
import wordraft

WORDS = ["ferry", "late", "calm", "sea", "seats", "crew", "kind", "cold", "tea", "deck"]
READING = {"column": "text", "rows": True}


def make_reviews(number):
    """Later reviews often have a phrase that earlier ones never do, although they have both of its words."""
    chance = random.Random(1)
    for position in range(number):
        year = 2000 + 20 * position // number
        words = chance.choices(WORDS, k=chance.randint(2, 6))
        words += ["went", "wrong"] if year >= 2010 else ["wrong", "went"]
        yield {"name": f"review {position:05}", "text": " ".join(words), "stars": str(position % 3), "year": str(year)}


def table_of(reviews):
    written = io.StringIO()
    writer = csv.DictWriter(written, list(reviews[0]))
    writer.writeheader()
    writer.writerows(reviews)
    return {"reviews.csv": written.getvalue().encode()}


REVIEWS = list(make_reviews(120))


def phrases(reviews, length=1):
    texts = (review["text"].split() for review in reviews)
    return Counter(" ".join(words[at : at + length]) for words in texts for at in range(len(words) - length + 1))


def having(*searches, reviews=REVIEWS):
    return [review for review in reviews if any(f" {search} " in f" {review['text']} " for search in searches)]


def with_stars(stars):
    return [review for review in REVIEWS if review["stars"] == stars]


def exported(reviews):
    """The column that names the rows is also a field."""
    return [{**review, "name_": review["name"]} for review in reviews]


def ranked(counts):
    return sorted(counts.items(), key=lambda entry: (-entry[1], entry[0]))


def cells(table, *columns):
    return [tuple(row[column] for column in columns) for row in table]


@pytest.fixture(params=["files", "cluster"])
def asking(request):
    """Takes reviews, and returns a function that calls one of the package's on them."""

    def about(reviews):
        source, reading = table_of(reviews), READING
        if request.param == "cluster":
            cluster = request.getfixturevalue("cluster")
            cluster.add(source, **READING)
            source, reading = cluster, {}
        return lambda function, *arguments, **options: function(source, *arguments, **options, **reading)

    return about


@pytest.fixture
def ask(asking):
    return asking(REVIEWS)


def test_mentioning_selects_texts_for_counts_and_questions(ask):
    selected = having("calm sea", "tea")
    assert 0 < len(selected) < len(REVIEWS)
    for search in ("calm sea, te?", ["calm sea", "te?"]):
        assert cells(ask(wordraft.count, mentioning=search), "word", "count") == ranked(phrases(selected))
    assert (
        cells(ask(wordraft.ngrams, 2, mentioning="tea", limit=5), "word", "count")
        == ranked(phrases(having("tea"), 2))[:5]
    )
    assert len(ask(wordraft.find, "crew", mentioning="tea")) == phrases(having("tea"))["crew"]

    both = ask(wordraft.words, documents="stars=1", mentioning="tea")
    assert cells(both, "word", "count") == ranked(phrases(having("tea", reviews=with_stars("1"))))


def test_a_search_that_selects_nothing_is_an_error(ask):
    for function in (wordraft.count, wordraft.words, wordraft.texts):
        with pytest.raises(wordraft.Error, match="none of these texts mentions"):
            ask(function, mentioning="walrus")
        with pytest.raises(wordraft.Error, match="mentioning"):
            ask(function, mentioning=[])


def test_whole_texts_come_with_their_fields(ask):
    assert ask(wordraft.texts) == exported(REVIEWS)
    selected = having("tea", reviews=with_stars("2"))
    first = ask(wordraft.texts, documents="stars=2", mentioning="tea", limit=2)
    assert (first, first.summary) == (exported(selected[:2]), {"total": len(selected)})
    assert ask(wordraft.read, mentioning="cold tea") == "\n\n".join(review["text"] for review in having("cold tea"))


def test_length_makes_lists_of_phrases(ask):
    pairs = ask(wordraft.words, length=2)
    assert cells(pairs, "word", "count", "texts") == [
        (phrase, count, len(having(phrase))) for phrase, count in ranked(phrases(REVIEWS, 2))
    ]

    changed = cells(ask(wordraft.changes, by="year", length=2), "word", "change")
    assert {("went wrong", "rises"), ("wrong went", "falls")} <= set(changed)

    typical = ask(wordraft.keywords, by="stars", length=2, min=1)
    assert typical
    for stars, phrase, count, elsewhere in cells(typical, "stars", "word", "count", "elsewhere"):
        assert (count, count + elsewhere) == (phrases(with_stars(stars), 2)[phrase], phrases(REVIEWS, 2)[phrase])

    with pytest.raises(wordraft.Error, match="between 1 and 5"):
        ask(wordraft.words, length=6)


def test_a_search_divides_a_comparison(ask):
    a, b = phrases(having("tea"), 2), phrases([review for review in REVIEWS if review not in having("tea")], 2)
    found = ask(wordraft.compare, mentioning="tea", length=2)
    assert found
    for phrase, count_a, count_b, g2 in cells(found, "word", "count_a", "count_b", "g2"):
        assert (count_a, count_b) == (a[phrase], b[phrase])
        observed = [count_a, a.total() - count_a, count_b, b.total() - count_b]
        share = (count_a + count_b) / (a.total() + b.total())
        expected = [side.total() * part for side in (a, b) for part in (share, 1 - share)]
        terms = (cell * math.log(cell / mean) for cell, mean in zip(observed, expected, strict=True) if cell)
        assert abs(g2) == pytest.approx(2 * sum(terms))


def test_a_search_selects_on_both_sides_of_a_comparison(cluster):
    early, late = REVIEWS[:60], REVIEWS[60:]
    cluster.add(table_of(REVIEWS), **READING)
    options = {"mentioning": "tea", "length": 2}
    expected = {
        ("wrong went", len(having("tea", reviews=early)), 0),
        ("went wrong", 0, len(having("tea", reviews=late))),
    }
    for found in (
        wordraft.compare(table_of(early), table_of(late), **options, **READING),
        cluster.where("year<2010").compare(cluster.where("year>=2010"), **options),
    ):
        assert expected <= set(cells(found, "word", "count_a", "count_b"))


def test_limit_and_min_apply_to_each_group(ask):
    for options, shown in [
        ({}, ranked),
        ({"limit": 3}, lambda counts: ranked(counts)[:3]),
        ({"min": 4}, lambda counts: [entry for entry in ranked(counts) if entry[1] >= 4]),
    ]:
        lists = ask(wordraft.words, by="stars", length=2, **options)
        assert lists.columns == ["group", "word", "count"]
        expected = [(stars, *entry) for stars in "012" for entry in shown(phrases(with_stars(stars), 2))]
        assert cells(lists, *lists.columns) == expected


def test_long_answers_arrive_whole(asking):
    reviews = list(make_reviews(21_000))
    ask = asking(reviews)
    assert ask(wordraft.texts) == exported(reviews)

    counts, names, vocabulary = ask(wordraft.words, by_text=True).to_scipy()
    assert counts.nnz > 100_000
    assert (names, vocabulary) == ([review["name"] for review in reviews], sorted(phrases(reviews)))
    assert counts.toarray().tolist() == [[it["text"].split().count(word) for word in vocabulary] for it in reviews]


def test_only_grouped_lists_are_matrices(ask):
    assert ask(wordraft.words, by="stars", prefix="walrus").to_scipy().counts.shape == (0, 0)
    with pytest.raises(wordraft.Error, match="by_text=True"):
        ask(wordraft.words).to_scipy()
    with pytest.raises(wordraft.Error, match="exclude each other"):
        ask(wordraft.words, by="stars", by_text=True)


def test_a_table_stands_for_its_rows_unless_each_is_asked_for(ask):
    for function, arguments in [
        (wordraft.dispersion, ["tea"]),
        (wordraft.frequencies, ["tea"]),
        (wordraft.variety, []),
    ]:
        assert cells(ask(function, *arguments), "name", "total") == [("reviews.csv", phrases(REVIEWS).total())]
        each = cells(ask(function, *arguments, by_text=True), "name", "total")
        assert each == [(review["name"], len(review["text"].split())) for review in REVIEWS]


def test_any_finds_each_entry_of_a_list(ask):
    hits = Counter(row["match"] for row in ask(wordraft.find, "tea, calm sea", any=True))
    assert hits == {"tea": phrases(REVIEWS)["tea"], "calm sea": phrases(REVIEWS, 2)["calm sea"]}


def test_a_cluster_lists_a_table_as_one_entry(cluster):
    # The pattern fits the names of the rows, and not that of the file.
    [added] = cluster.add(table_of(REVIEWS), **READING, fields="kind number")
    assert (added["name"], added["rows"]) == ("reviews.csv", len(REVIEWS))
    cluster.add({"log": "sea sea"})
    assert cells(cluster.documents(), "name", "rows") == [("reviews.csv", len(REVIEWS)), ("log", None)]
    assert cells(cluster.where("stars=1").documents(), "name") == cells(with_stars("1"), "name")
    assert cluster.count().summary["total"] == phrases(REVIEWS).total() + 2

    cluster.remove(added["id"])
    assert cluster.count() == [{"word": "sea", "count": 2}]
