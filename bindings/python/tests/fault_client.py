"""Imitates some commands of the command line, for the table of faults in `client_faults.rs`."""

import os
import sys
from pathlib import Path

import wordraft


def run(cluster):
    match sys.argv[1:]:
        case ["kv", "get", key]:
            print(cluster.get(key).value.decode())
        case ["kv", "put", key, value]:
            cluster.put(key, value)
        case ["kv", "watch", prefix, "--after", after]:
            for name, data in cluster.watch(prefix, after=int(after)):
                if name == "put":
                    print(data["key"], "=", cluster.get(data["key"]).value.decode(), flush=True)
        case ["documents", "add", path, "--name", name]:
            cluster.add({name: Path(path).read_bytes()})
        case ["count", "--csv", "--documents", texts]:
            for row in cluster.where(texts).count():
                print(f"{row['word']},{row['count']}")


try:
    run(wordraft.connect(os.environ["WORDRAFT_RELAY"]))
except wordraft.Error as error:
    print(error)
    sys.exit(6 if "may have happened" in error.message else 3 if error.code == "no_quorum" else 1)
