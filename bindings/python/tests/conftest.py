import json
import os
import subprocess
import time
import zipfile
from contextlib import contextmanager

import pytest
import wordraft

PROGRAM = os.environ["WORDRAFT"]


@pytest.fixture
def command():
    """Runs the command line without a cluster, and returns its JSON."""

    def run(*arguments):
        return json.loads(subprocess.check_output([PROGRAM, *map(str, arguments), "--local", "--json"]))

    return run


@pytest.fixture
def start_relay(tmp_path):
    """Returns a context manager that runs a relay with one node, and gives its link."""

    @contextmanager
    def start(*options, address="127.0.0.1:0"):
        arguments = ["relay", "--nodes", "1", "--listen", address, "--data", tmp_path / "relay", "--json", *options]
        with subprocess.Popen([PROGRAM, *arguments], stdout=subprocess.PIPE) as relay:
            try:
                yield json.loads(relay.stdout.readline())["link"]
            finally:
                relay.kill()

    return start


@pytest.fixture
def link(start_relay):
    with start_relay() as link:
        deadline = time.monotonic() + 120
        while not has_final_level(link):
            assert time.monotonic() < deadline
            time.sleep(0.05)
        yield link


def has_final_level(link):
    """A new cluster refuses some requests until it has raised its level."""
    printed = subprocess.run([PROGRAM, "status", "--json", "--relay", link], capture_output=True).stdout
    status = json.loads(printed or "{}")
    return any(member["program"] and member["program"]["to"] == status["level"] for member in status.get("members", []))


@pytest.fixture
def cluster(link):
    return wordraft.connect(link)


@pytest.fixture
def letters(tmp_path):
    """A folder with 30 letters by two authors, in three formats. Ash writes more about the sea each year."""
    folder = tmp_path / "letters"
    folder.mkdir()
    for number in range(30):
        author, year = ("Ash", "Birch")[number % 2], 1901 + number // 2
        subject = "We saw the open sea. " * (year - 1900) if author == "Ash" else "A rose grew by the barn. " * 9
        text = f"Letter {number} from the café. {subject}"
        name = folder / f"{author} {year}"
        if number % 3 == 0:
            name.with_suffix(".txt").write_text(text, encoding="utf-16")
        elif number % 3 == 1:
            name.with_suffix(".html").write_text(f"<html><script>track()</script><p>{text}", encoding="utf-8")
        else:
            write_docx(name.with_suffix(".docx"), text)
    return folder


def write_docx(path, text):
    namespace = "http://schemas.openxmlformats.org/wordprocessingml/2006/main"
    body = f"<w:body><w:p><w:r><w:t>{text}</w:t></w:r></w:p></w:body>"
    with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as package:
        package.writestr("word/document.xml", f'<w:document xmlns:w="{namespace}">{body}</w:document>')
