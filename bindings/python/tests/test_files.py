import io
import os
import signal
import threading

import pandas
import polars
import pytest
import wordraft
from wordraft import Text


def picked(rows, columns):
    return [{name: row[name] for name in columns} for row in rows]


def test_reads_a_word_file(letters):
    assert wordraft.read(letters / "Ash 1902.docx").startswith("Letter 2 from the café. We saw")


def test_figures_equal_those_of_the_command_line(letters, command):
    counted, expected = wordraft.count(letters), command("count", letters, "--top", 1000)
    assert counted == picked(expected["top"], ["word", "count"])
    assert (counted.summary["total"], counted.summary["unique"]) == (expected["total"], expected["unique"])
    for table, key, arguments in [
        (wordraft.words(letters), "words", ["words"]),
        (wordraft.find(letters, "the * sea", limit=50), "lines", ["find", "the * sea"]),
        (wordraft.collocates(letters, "sea"), "collocates", ["collocates", "sea"]),
        (wordraft.dispersion(letters, "sea"), "texts", ["dispersion", "sea"]),
        (wordraft.variety(letters, window=5), "texts", ["variety", "--window", 5]),
    ]:
        assert table
        assert table == picked(command(*arguments, letters)[key], table.columns)


def test_keywords_equal_those_of_the_command_line(letters, command):
    a, b = letters / "Ash 1915.html", letters / "Birch 1915.docx"
    expected = command("compare", a, b)["typical"]
    found = [(row["side"], row["word"], row["g2"]) for row in wordraft.compare(a, b)]
    assert found == [(side, row["word"], row["g2"]) for side in "ab" for row in expected[side]]
    assert {word for _, word, _ in found} >= {"sea", "rose"}


def test_files_are_joined_in_the_order_given():
    assert wordraft.read({"b": "open sea", "c": "barn", "a": "calm sea"}, mentioning="sea") == "open sea\n\ncalm sea"


def test_every_kind_of_source_gives_the_same_words(tmp_path):
    text = "Sea, señor, sea."
    path = tmp_path / "log.txt"
    path.write_text(text, encoding="utf-8")
    sources = [path, str(path), tmp_path, tmp_path / "*.txt", Text(text), {"log": text}, io.BytesIO(text.encode())]
    for source in [*sources, text.encode("utf-16"), Text(text + "\udce9"), (Text(part) for part in text.split())]:
        assert wordraft.count(source) == [{"word": "sea", "count": 2}, {"word": "señor", "count": 1}]


def test_pandas_takes_results_with_their_fields(letters):
    frame = pandas.DataFrame(wordraft.find(letters, "sea", fields="author year"))
    assert list(frame.columns) == ["name", "at", "left", "match", "right", "author", "year"]
    assert list(frame.groupby("year").size()) == list(range(1, 16))


def test_rows_of_a_table_are_texts():
    survey = {"survey.csv": b"town,answer\nLeeds,more buses\nYork,more trees please\n"}
    towns = wordraft.dispersion(survey, "more", by="town", column="answer", rows=True)
    assert picked(towns, ["town", "total"]) == [{"town": "Leeds", "total": 2}, {"town": "York", "total": 3}]


def test_parquet_is_read_as_a_table(tmp_path):
    path = tmp_path / "survey.parquet"
    polars.DataFrame({"rating": [1, 5], "answer": ["late again", "a calm crossing"]}).write_parquet(path)
    assert [row["column"] for row in wordraft.preview(path) if row["is_text"]] == ["answer"]
    ratings = wordraft.dispersion(path, "late", by="rating", column="answer", rows=True)
    assert picked(ratings, ["rating", "total"]) == [{"rating": "1", "total": 2}, {"rating": "5", "total": 3}]


def test_an_unreadable_file_is_a_warning_unless_it_is_the_only_one():
    photo = {"photo.png": b"\x89PNG\r\n\x1a\n" + bytes(range(256))}
    with pytest.warns(wordraft.ReadWarning, match="photo.png") as warnings:
        assert wordraft.count([photo, Text("sea")]).summary["total"] == 1
    assert warnings[0].filename == __file__
    with pytest.raises(wordraft.Error, match="photo.png"):
        wordraft.count(photo)


@pytest.mark.parametrize(
    ("source", "options", "message"),
    [
        ("The open sea.", {}, r"wordraft\.Text"),
        ("", {}, "path is empty"),
        (Text("id,answer"), {"column": "answer"}, "no columns"),
        ([], {}, "no texts"),
        (Text("sea"), {"mode": "nonsense"}, "mode"),
        (Text("sea"), {"limit": 0}, "at least 1"),
        (Text("sea"), {"limt": 1}, "limt"),
        (Text("sea"), {"length": 2}, "use ngrams"),
        (Text("sea"), {"by_text": True}, 'no option "by_text"'),
        (Text("sea"), {"stop_words": "klingon"}, "english"),
        (Text("sea"), {"encoding": "morse"}, "windows-1252"),
    ],
)
def test_errors_say_what_to_do(source, options, message):
    with pytest.raises(wordraft.Error, match=message):
        wordraft.count(source, **options)


def test_texts_stay_text_in_a_notebook():
    shown = wordraft.texts({"<b>": "<script>alert(1)</script>"})._repr_html_()
    assert "&lt;script&gt;" in shown and "<script>" not in shown and "<b>" not in shown


def test_ctrl_c_ends_a_call(tmp_path):
    endless = tmp_path / "endless.txt"
    os.mkfifo(endless)

    def write():
        with open(endless, "wb", buffering=0) as pipe:
            pipe.write(b"sea " * 100_000)
            os.kill(os.getpid(), signal.SIGINT)
            with pytest.raises(BrokenPipeError):
                while True:
                    pipe.write(b"sea " * 100_000)

    writer = threading.Thread(target=write, daemon=True)
    writer.start()
    with pytest.raises(KeyboardInterrupt):
        wordraft.count(endless)
    writer.join()
