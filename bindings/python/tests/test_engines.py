"""Data frames, partial counts and Dask."""

import contextlib
import itertools
import json
import os
import pickle
import signal

import dask.dataframe
import distributed
import fsspec
import pandas
import polars
import pyarrow
import pyarrow.parquet
import pytest
import wordraft
from wordraft import Text, partial_count

# The hyphenated word is whole only in another row.
CELLS = ["The repre-\nsentatives met", None, "the sea &amp; the ship", "", "Représentants, or representatives"]
COLUMNS = {
    "pandas": pandas.Series,
    "objects": lambda cells: pandas.Series(cells, dtype=object),
    "categories": lambda cells: pandas.Series(cells, dtype="category"),
    "polars": polars.Series,
    "array": pyarrow.array,
    "slices": lambda cells: pyarrow.chunked_array([pyarrow.array(["x", *cells])[1:3], pyarrow.array(cells)[2:]]),
}

pytestmark = pytest.mark.filterwarnings("ignore:.*HTML was converted")


@pytest.fixture
def parquet(tmp_path):
    path = tmp_path / "answers.parquet"
    pyarrow.parquet.write_table(pyarrow.table({"year": [1, 1, 2, 2, 2], "text": CELLS}), path, row_group_size=2)
    return path


@pytest.mark.parametrize("column", COLUMNS.values(), ids=COLUMNS)
def test_a_column_counts_like_its_file(column, tmp_path, command):
    pandas.DataFrame({"text": CELLS}).to_json(tmp_path / "a.jsonl", orient="records", lines=True)
    expected = command("count", tmp_path / "a.jsonl", "--column", "text", "--top", 100)
    table = wordraft.count(Text(column(CELLS)))
    assert [(row["word"], row["count"]) for row in table] == [(row["word"], row["count"]) for row in expected["top"]]
    assert {"word": "representatives", "count": 2} in table


@pytest.mark.parametrize("read", [pandas.read_parquet, polars.read_parquet, pyarrow.parquet.read_table])
@pytest.mark.filterwarnings("ignore:.*no text in this column")
def test_the_rows_of_a_frame_have_fields(read, parquet):
    assert wordraft.count(read(parquet), column="text") == wordraft.count(parquet, column="text")
    groups = wordraft.dispersion(read(parquet), "the", column="text", rows=True, by="year")
    assert [(row["year"], row["hits"]) for row in groups] == [("1", 1), ("2", 2)]
    with pytest.raises(wordraft.Error, match="year, text"):
        wordraft.count(read(parquet), column="answer")


def test_odd_frames_are_read():
    frame = pandas.DataFrame({"text": ["sea", "ship"], "read": [True, False]}, index=[1, "a"])
    assert len(wordraft.count(frame, column="text")) == len(wordraft.count(Text(frame["text"]))) == 2
    assert [row["column"] for row in wordraft.preview(frame)] == ["text", "read"]
    assert list(wordraft.texts(frame, column="text", rows=True)[0]) == ["name", "text", "read"]
    for column in [frame["text"][:0], polars.Series([None]), pyarrow.chunked_array([], "string")]:
        with pytest.warns(wordraft.ReadWarning, match="no words"):
            assert wordraft.count(Text(column)) == []


def test_frames_that_cannot_be_read_say_why():
    with pytest.raises(ValueError, match="UTF"):
        wordraft.count(Text(pyarrow.array([b"caf\xe9"]).view(pyarrow.string())))
    with pytest.raises(TypeError, match="collect"):
        wordraft.count(polars.LazyFrame({"text": ["a"], "n": [1]}), column="text")
    with pytest.raises(TypeError, match="a label or a position"):
        wordraft.count(pandas.DataFrame([["x", "y"]]), column=1)


def test_a_column_is_not_copied():
    column = pyarrow.array(["some words"] * 100_000)
    before = pyarrow.total_allocated_bytes()
    frame = wordraft._sources.inputs(Text(column), {})
    assert pyarrow.total_allocated_bytes() - before < 10_000
    del column
    assert pyarrow.total_allocated_bytes() >= before, "the frame keeps the column's own buffers"
    del frame
    assert pyarrow.total_allocated_bytes() < before - 1_000_000


def test_a_series_still_lists_paths(parquet):
    paths = [str(parquet)]
    for source in [pandas.Series(paths), polars.Series(paths), polars.DataFrame({"path": paths})]:
        assert wordraft.count(source, column="text") == wordraft.count(parquet, column="text")


def test_a_polars_frame_of_strings_still_lists_paths(letters):
    frame = polars.DataFrame({"one": [str(letters / "Ash*")], "other": [str(letters / "Birch*")]})
    assert wordraft.count(frame) == wordraft.count(letters)


def test_tables_convert_with_and_without_rows():
    for table in [wordraft.count(Text("a b a")), wordraft.count(Text("a"), min=2)]:
        assert (
            table.to_pandas().to_dict("records")
            == table.to_arrow().to_pylist()
            == table.to_polars().to_dicts()
            == table
        )
        assert list(table.to_pandas().columns) == table.to_arrow().column_names == ["word", "count"]


@pytest.mark.parametrize("length", [1, 2])
def test_parts_merge_in_any_order(length, letters):
    sources = [letters / "Ash*", letters / "Birch*", Text(pyarrow.array(CELLS[:3])), Text(pyarrow.array(CELLS[3:]))]
    parts = [pickle.loads(pickle.dumps(partial_count(source, length))) for source in sources]
    whole = [letters, Text(pyarrow.array(CELLS))]
    expected = wordraft.count(whole) if length == 1 else wordraft.ngrams(whole, length)
    for order in itertools.permutations(parts):
        assert sum(order) == wordraft.PartialCount.merge(parts)
        assert (sum(order).table(), sum(order).table().summary) == (expected, expected.summary)


def test_parts_with_other_rules_do_not_merge():
    for other in [partial_count([], 2), partial_count([], mode="ascii")]:
        with pytest.raises(wordraft.Error, match="different rules"):
            partial_count([]) + other
    with pytest.raises(wordraft.Error, match="no option"):
        partial_count([], min=2)
    with pytest.raises(wordraft.Error, match='in parts has no option "mentioning"'):
        partial_count(Text("sea"), 2, mentioning="sea")
    with pytest.raises(wordraft.Error, match="between 1 and 5"):
        partial_count([], 6)


def test_an_unreadable_part_is_reported_with_the_table():
    picture = partial_count({"a.png": b"\x89PNG\r\n\x1a\n"})
    with pytest.warns(wordraft.ReadWarning, match="a.png was left out"):
        assert (picture + partial_count(Text("sea"))).table() == [{"word": "sea", "count": 1}]
    with pytest.raises(wordraft.Error, match="a.png"):
        picture.table()


def test_dask_counts_files_and_columns(letters, parquet):
    assert wordraft.dask.count(letters, partitions=20, stop_words="english") == wordraft.count(
        letters, stop_words="english"
    )
    assert wordraft.dask.ngrams(letters, 2, min=3) == wordraft.ngrams(letters, 2, min=3)
    frame = dask.dataframe.from_pandas(pandas.read_parquet(parquet), npartitions=3)
    expected = wordraft.count(parquet, column="text")
    assert wordraft.dask.count(frame["text"]) == wordraft.dask.count(frame, column="text") == expected


def test_a_number_among_the_answers_is_a_word():
    answers = pandas.DataFrame({"answer": ["the sea", 5, None], "code": [1, "b", 2.5]})
    expected = wordraft.count(Text("the sea 5"))
    assert wordraft.count(answers, column="answer") == wordraft.count(Text(answers["answer"])) == expected
    assert [row["code"] for row in wordraft.texts(answers[:2], column="answer", rows=True)] == ["1", "b"]


def test_a_data_set_of_hugging_face_is_a_table():
    class Dataset:
        """The part of `datasets.Dataset` that is used. That package would add 30 others."""

        __module__ = "datasets.arrow_dataset"

        def __init__(self, table):
            self.table = table
            self.column_names = table.column_names
            self.num_rows = table.num_rows

        def select_columns(self, names):
            return Dataset(self.table.select(names))

        def with_format(self, kind):
            return {"arrow": self.table}[kind]

    data = Dataset(pyarrow.table({"text": ["the sea"], "label": ["calm"]}))
    assert wordraft.count(data, column="text") == wordraft.count(Text("the sea"))
    assert wordraft.texts(data, column="text", rows=True)[0]["label"] == "calm"


@pytest.fixture
def store():
    """A file system that only fsspec can read."""
    system = fsspec.filesystem("memory")
    yield system
    system.store.clear()


def test_dask_divides_a_large_file_wherever_it_lies(parquet, tmp_path, store):
    cells = [cell for cell in CELLS if cell] * 20
    (tmp_path / "a.jsonl").write_text("".join(json.dumps({"text": cell}) + "\n" for cell in cells))
    (tmp_path / "a.txt").write_text("\n".join(cells), encoding="utf-8")
    for name, options in [(parquet.name, {"column": "text"}), ("a.jsonl", {"column": "text"}), ("a.txt", {})]:
        store.pipe(f"/corpus/{name}", (tmp_path / name).read_bytes())
        expected = wordraft.count(tmp_path / name, **options)
        for source in [tmp_path / name, f"memory://corpus/{name}"]:
            assert len(wordraft.dask.partial_count(source, partitions=5, **options).dask) > 5
            assert wordraft.dask.count(source, partitions=5, **options) == expected


def test_a_hyphenated_word_does_not_depend_on_another_divided_file(tmp_path):
    (tmp_path / "a.txt").write_text("the repre-\nsentatives\n" * 20)
    (tmp_path / "b.txt").write_text("some representatives\n" * 20)
    assert wordraft.dask.count(tmp_path, partitions=6) == wordraft.count(tmp_path)


def test_folders_and_patterns_in_a_store_follow_the_rules_for_disks(parquet, store):
    store.pipe({"/set/year=1/a.parquet": parquet.read_bytes(), "/set/_metadata": b"no", "/set/.a.crc": b"no"})
    expected = wordraft.count(parquet, column="text")
    with pytest.warns(wordraft.ReadWarning, match="_metadata was skipped"):
        assert wordraft.dask.count("memory://set", column="text") == expected
    assert wordraft.dask.count("memory://set/*/*.parquet", column="text") == expected


def test_a_store_that_fails_gives_an_error_and_no_smaller_count(store, monkeypatch):
    store.pipe({"/set/a.txt": b"the sea", "/set/b.txt": b"the ship"})
    read = type(store).cat_file

    def cat_file(self, path, **limits):
        if path.endswith("b.txt"):
            raise ConnectionError("the connection was reset")
        return read(self, path, **limits)

    monkeypatch.setattr(type(store), "cat_file", cat_file)
    with pytest.raises(wordraft.Error, match="b.txt cannot be read: the connection was reset"):
        wordraft.dask.count("memory://set")
    with pytest.raises(wordraft.Error, match="URL"):
        wordraft.count("memory://set")


def test_dask_refuses_mistakes_before_it_starts(letters):
    frame = dask.dataframe.from_pandas(pandas.DataFrame({"text": ["a"]}), npartitions=1)
    for source, options, message in [
        (letters / "none.txt", {}, "cannot be read"),
        (letters, {"stop_words": "elvish"}, "no stop words"),
        (letters, {"colum": "text"}, "no option"),
        (letters, {"mentioning": "sea"}, 'in parts has no option "mentioning"'),
        (letters, {"documents": "Ash*"}, 'in parts has no option "documents"'),
        (frame["text"], {"by_text": True}, 'in parts has no option "by_text"'),
        (letters, {"by": "author"}, 'in parts has no option "by"'),
        (letters, {"length": 2}, "use ngrams"),
        (Text("sea"), {}, "Dask counts paths"),
        (frame, {}, "pass a series"),
        ("memory://none.txt", {}, "no such file"),
        ("elvish://a.txt", {}, "cannot be opened"),
        (letters, {"storage_options": {"anon": True}}, "only to URLs"),
    ]:
        with pytest.raises(wordraft.Error, match=message):
            wordraft.dask.count(source, **options)


@pytest.mark.filterwarnings("ignore")
def test_a_killed_worker_changes_no_count(letters, tmp_path):
    # A local class is pickled whole, so the workers need not import this file.
    class DieOnce(distributed.WorkerPlugin):
        """Kills the first worker that has finished a count, whose result is then lost."""

        def transition(self, key, start, finish, **_):
            if (start, finish) == ("executing", "memory"):
                with contextlib.suppress(FileExistsError):
                    (tmp_path / "killed").touch(exist_ok=False)
                    os.kill(os.getpid(), signal.SIGKILL)

    cluster = distributed.LocalCluster(n_workers=2, threads_per_worker=1, host="127.0.0.1", dashboard_address=None)
    with cluster, distributed.Client(cluster) as client:
        client.register_plugin(DieOnce())
        assert wordraft.dask.count(letters, partitions=12) == wordraft.count(letters)
    assert (tmp_path / "killed").exists()
