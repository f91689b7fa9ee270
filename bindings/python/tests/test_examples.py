"""The examples in the docstrings, the README and the notebook."""

import doctest
import re
from pathlib import Path

import nbclient
import nbformat
import pytest
import wordraft

PACKAGE = Path(__file__).parent.parent


@pytest.mark.parametrize("module", [wordraft, wordraft._questions, wordraft._cluster])
def test_docstrings(module, link):
    failed, attempted = doctest.testmod(module, extraglobs={"Text": wordraft.Text, "LINK": link})
    assert attempted > 0 and failed == 0


def test_readme(letters, link, monkeypatch):
    monkeypatch.chdir(letters.parent)
    examples = re.findall(r"```python\n(.*?)```", (PACKAGE / "README.md").read_text(), re.DOTALL)
    assert examples
    exec("".join(examples).replace("http://127.0.0.1:3000/r/lobby", link), {})


@pytest.mark.filterwarnings("ignore")
def test_notebook(letters):
    notebook = nbformat.read(PACKAGE / "examples/letters.ipynb", as_version=4)
    nbclient.NotebookClient(notebook, timeout=300).execute(cwd=letters.parent)
    shown = [output.get("data", {}) for cell in notebook.cells for output in cell.get("outputs", [])]
    assert any("rose" in data.get("text/html", "") for data in shown)
    assert any("image/png" in data for data in shown)
