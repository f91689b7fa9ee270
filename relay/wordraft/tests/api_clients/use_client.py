"""Uses the client that openapi-python-client generates, against the relay in WORDRAFT_ORIGIN."""

import importlib
import io
import json
import os
import pkgutil
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import wordraft_client
from wordraft_client import Client, models
from wordraft_client.api.cluster import show_cluster, transfer_leadership
from wordraft_client.api.counts import follow_job, submit_job
from wordraft_client.api.keys import delete_key, list_keys, poll_keys, put_key, read_key
from wordraft_client.api.questions import list_words
from wordraft_client.api.texts import add_document, delete_document, describe_documents
from wordraft_client.types import File

ROOM = "lobby"
DESCRIPTION = json.loads(Path("openapi.json").read_text())


def connect():
    return Client(os.environ["WORDRAFT_ORIGIN"], raise_on_unexpected_status=True, httpx_args={"trust_env": False})


def body(content):
    return File(io.BytesIO(content))


def events(lines):
    """Parses server-sent events into the form that the description gives them."""
    for line in lines:
        field, _, value = line.partition(": ")
        if field == "event":
            name = value
        elif field == "data":
            yield {"event": name, "data": json.loads(value)}


def typed(stream, event):
    """Reads an event with its generated model, which must know all of its fields."""
    model = getattr(models, stream + event["event"].title()).from_dict(event)
    assert not getattr(model.data, "additional_properties", None) or event["event"] == "fields", event
    return model


def every_module_imports():
    modules = [module.name for module in pkgutil.walk_packages(wordraft_client.__path__, "wordraft_client.")]
    for module in modules:
        importlib.import_module(module)
    operations = {operation["operationId"] for path in DESCRIPTION["paths"].values() for operation in path.values()}
    assert {module.split(".")[3] for module in modules if module.count(".") == 3} == operations


def texts(client):
    text = add_document.sync(ROOM, client=client, body=body(b"one two two"), name="sample.txt")
    assert (text.name, text.bytes_) == ("sample.txt", 11), text
    words = list_words.sync(ROOM, client=client).words
    assert [(word.word, word.count) for word in words] == [("two", 2), ("one", 1)], words

    job = submit_job.sync(ROOM, client=client, body=models.Submission(documents=[text.id], sequence=2))
    sent = [typed("JobEvent", event) for event in events(follow_job.sync(ROOM, job.id, client=client).splitlines())]
    assert (sent[-1].data.state, sent[-1].data.figures.total) == (models.StateView.DONE, 2), sent

    fields = models.Description.from_dict({"texts": [{"text": text.id, "fields": {"author": "Ash"}}]})
    assert describe_documents.sync(ROOM, client=client, body=fields).described == 1
    assert delete_document.sync_detailed(ROOM, text.id, client=client).status_code == 204


def texts_and_their_events(client):
    seen = {}
    with connect().get_httpx_client().stream("GET", f"/api/v1/rooms/{ROOM}/cluster/events") as stream:
        texts(client)
        for event in events(stream.iter_lines()):
            seen[event["event"]] = typed("ClusterEvent", event)
            if event["event"] == "removed":
                break
    assert seen.keys() >= {"cluster", "document", "job", "fields", "happened"}, seen.keys()
    assert seen["removed"].data.document == seen["document"].data.id
    assert seen["fields"].data[seen["document"].data.id]["author"] == "Ash"


def keys(client):
    put = put_key.sync(ROOM, "a/ü b", client=client, body=body(b"\xff\x00"))
    assert read_key.sync(ROOM, "a/ü b", client=client).payload.read() == b"\xff\x00"
    listed = list_keys.sync(ROOM, client=client, prefix="a/")
    assert [(row.key, row.version) for row in listed.keys] == [("a/ü b", put.version)], listed

    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(poll_keys.sync, ROOM, client=connect(), prefix="a/", after=listed.version, wait=30)
        delete_key.sync(ROOM, "a/ü b", client=client)
        changes = waiting.result().changes
    assert [(change.event, change.key) for change in changes] == [("delete", "a/ü b")], changes


def errors(client):
    response = read_key.sync_detailed(ROOM, "missing", client=client)
    assert isinstance(response.parsed, models.ErrorResponse), response
    assert (response.status_code, response.parsed.error.code) == (404, "not_found"), response


def leadership(client):
    before = show_cluster.sync(ROOM, client=client)
    after = transfer_leadership.sync(ROOM, client=client)
    assert isinstance(after, models.ClusterView), after
    assert after.term > before.term, (before, after)


every_module_imports()
for check in (texts_and_their_events, keys, errors, leadership):
    check(connect())
