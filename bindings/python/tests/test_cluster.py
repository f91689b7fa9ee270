import json
import os
import pickle
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from urllib.parse import urlsplit
from urllib.request import urlopen

import pytest
import wordraft


def test_answers_equal_those_for_the_files(cluster, letters):
    assert len(cluster.add(letters, fields="author year")) == 30
    for function, arguments, options in [
        ("count", [], {"stop_words": "english"}),
        ("ngrams", [2], {"min": 2}),
        ("words", [], {}),
        ("find", ["open sea"], {"sort": "left"}),
        ("collocates", ["sea"], {}),
        ("dispersion", ["sea"], {"by": "year"}),
        ("frequencies", [["sea", "ros*"]], {"by": "author"}),
        ("variety", [], {"window": 5}),
        ("texts", [], {}),
    ]:
        expected = getattr(wordraft, function)(letters, *arguments, **options, fields="author year")
        assert expected
        assert getattr(cluster, function)(*arguments, **options) == expected, function
    expected = wordraft.compare(letters / "Ash*", letters / "Birch*")
    assert cluster.where("author=Ash").compare(cluster.where("author=Birch")) == expected
    assert cluster.where("author=Ash").compare(cluster) == expected


def test_adding_again_changes_no_figure_and_removing_does(cluster):
    for _ in range(2):
        cluster.add({"log": "sea sea", "diary": "barn"})
    with pytest.warns(wordraft.ReadWarning, match="2 texts with the same name and content"):
        assert cluster.count().summary["total"] == 3
    for document in cluster.documents():
        if document["name"] == "log":
            cluster.remove(document["id"])
    with pytest.warns(wordraft.ReadWarning, match="1 text with the same name and content"):
        assert cluster.read() == "barn"


def test_a_renamed_text_keeps_its_id(cluster):
    [document] = cluster.add({"log": "sea sea"})
    cluster.rename(document["id"], "Bitácora")
    assert [(text["id"], text["name"]) for text in cluster.documents()] == [(document["id"], "Bitácora")]


def test_removing_a_text_deletes_its_results_unless_they_are_kept(cluster, link):
    for keep_results in (True, False):
        [document] = cluster.add({"log": "sea sea"})
        cluster.count()
        cluster.remove(document["id"], keep_results=keep_results)
    with urlopen(link.replace("/r/", "/api/v1/rooms/") + "/jobs") as response:
        assert sorted(bool(job.get("deleted")) for job in json.load(response)["jobs"]) == [False, True]


def test_words_can_be_sorted_by_their_bytes(cluster):
    texts = {"menu": "fin école danse"}
    cluster.add(texts)
    for table in (cluster.words(order="bytes"), wordraft.words(texts, order="bytes")):
        assert [row["word"] for row in table] == ["danse", "fin", "école"]


def test_an_edited_text_is_refused_unless_both_are_to_count(cluster):
    cluster.add({"log": "sea"})
    with pytest.raises(wordraft.Error, match="option replace") as refused:
        cluster.add({"log": "open sea"})
    assert refused.value.code == "may_be_version"
    assert cluster.count().summary["total"] == 1

    cluster.add({"log": "open sea"}, keep_both=True)
    for unnamed in ("barn", "rose"):
        cluster.add(wordraft.Text(unnamed))
    assert cluster.count().summary["total"] == 5


def test_a_large_text_arrives_whole(cluster):
    text = "".join(f"line {number}\n" for number in range(900_000))
    cluster.add({"large": text})
    assert cluster.read() == text


def test_a_text_that_is_too_large_for_a_page_arrives_whole(cluster):
    text = ("sea" + " " * 1020 + "\n") * ((128 << 10) + 1)
    cluster.add({"large": text, "small": "barn"})
    assert [(row["name"], row["text"]) for row in cluster.texts()] == [("large", text), ("small", "barn")]


def test_an_empty_room_has_no_texts_and_nothing_to_count(cluster):
    assert cluster.texts() == cluster.documents() == []
    with pytest.raises(wordraft.Error, match="no texts") as refused:
        cluster.count()
    assert refused.value.code == "not_found"


def test_keys(cluster):
    assert cluster.get("a/b c?") is None
    version = cluster.put("a/b c?", b"\xff", if_version=0)
    assert cluster.get("a/b c?") == (b"\xff", version)
    for stale in (0, version + 1):
        with pytest.raises(wordraft.Error) as refused:
            cluster.put("a/b c?", "other", if_version=stale)
        assert refused.value.code == "conflict"
    with pytest.raises(TypeError, match="str or bytes"):
        cluster.put("a/b c?", None)
    assert list(cluster.keys("a/")) == ["a/b c?"]
    cluster.delete("a/b c?")
    assert list(cluster.keys()) == []


def test_a_watch_resumes_after_a_restart(start_relay):
    with start_relay() as link:
        cluster = wordraft.connect(link)
        changes = cluster.watch("job/")
        assert next(changes).name == "watching"
        cluster.put("job/1", "first")
        assert next(changes).data["key"] == "job/1"
    with start_relay(address=urlsplit(link).netloc), closing(changes):
        cluster.put("job/2", "second")
        assert next(event for event in changes if event.name != "watching").data["key"] == "job/2"


def test_events_begin_with_the_cluster(cluster):
    with closing(cluster.events()) as events:
        assert next(events).data["leader"] == cluster.status()["leader"]
        cluster.add({"log": "sea"})
        assert next(event for event in events if event.name == "document").data["name"] == "log"


def test_the_link_has_the_secret_and_the_certificate_authority(start_relay, tmp_path):
    (tmp_path / "secret").write_text("correct-horse-battery")
    with start_relay("--tls", "--secret-file", tmp_path / "secret") as link:
        secure = link.replace("http:", "https:")
        assert wordraft.connect(secure).put("key", "value") > 0
        with pytest.raises(wordraft.Error) as refused:
            wordraft.connect(secure.replace("correct", "wrong"))
        assert refused.value.code == "wrong_secret"
    with pytest.raises(wordraft.Error, match="relay is running"):
        wordraft.connect(link)


def test_a_lock_excludes_others_is_renewed_and_has_growing_tokens(cluster):
    with cluster.lock("job", ttl=30) as first:
        with pytest.raises(wordraft.Error) as late, cluster.lock("job", timeout=0.2):
            pass
        assert late.value.code == "timeout"
        with closing(cluster.watch("job", after=first.token)) as changes:
            assert next(event for event in changes if event.name != "watching").name == "put"
    assert cluster.get("job") is None
    with cluster.lock("job") as second:
        assert second.token > first.token


def test_a_lost_lock_is_reported(cluster):
    called = threading.Event()
    with pytest.raises(wordraft.Error, match="lock was lost"), cluster.lock("job", ttl=6, on_lost=called.set) as lock:
        cluster.put("job", "taken")
        assert called.wait(120)
        assert lock.lost.is_set()
    assert cluster.get("job").value == b"taken"


def test_a_cluster_can_be_pickled_and_used_by_several_threads(cluster):
    with ThreadPoolExecutor(4) as pool:
        assert len(set(pool.map(lambda number: cluster.put(f"k{number}", "v"), range(20)))) == 20
    assert len(list(pickle.loads(pickle.dumps(cluster)).keys("k"))) == 20


def test_no_proxy_is_used_for_this_machine(link):
    script = f"import wordraft; wordraft.connect({link!r})"
    environment = os.environ | {"http_proxy": "http://127.0.0.1:1", "no_proxy": "", "NO_PROXY": ""}
    subprocess.run([sys.executable, "-c", script], env=environment, check=True)


def test_an_invalid_condition_is_not_dropped(cluster):
    with pytest.raises(wordraft.Error):
        cluster.put("key", "value", if_version="é")
    assert cluster.get("key") is None


def test_calls_work_at_exit_and_pass_on_interrupts(cluster, link):
    script = f"""
import atexit, signal, wordraft
cluster = wordraft.connect({link!r})
atexit.register(cluster.put, "exit", "reached")
signal.signal(signal.SIGALRM, signal.default_int_handler)
for _ in range(30):
    try:
        signal.setitimer(signal.ITIMER_REAL, 0.01)
        while True:
            cluster.get("key")
    except KeyboardInterrupt:
        pass
"""
    subprocess.run([sys.executable, "-c", script], check=True, timeout=120)
    assert cluster.get("exit").value == b"reached"


def test_a_version_is_replaced_and_restored(cluster):
    [draft] = cluster.add({"essay": "fog"})
    cluster.add({"essay": "sun sun"}, replace=True)
    with pytest.warns(UserWarning, match="1 earlier version"):
        assert [row["word"] for row in cluster.words()] == ["sun"]

    cluster.restore(draft["id"])
    with pytest.warns(UserWarning, match="1 earlier version"):
        assert [row["word"] for row in cluster.words()] == ["fog"]
