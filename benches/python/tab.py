"""One tab of Chromium, driven through chromedriver."""

import contextlib
import json
import os
import subprocess
import urllib.request
from typing import Any

from room import BROWSER_FLAGS, WAIT_SECONDS, free_port, wait_for


class Tab(contextlib.ExitStack):
    def __init__(self) -> None:
        super().__init__()
        port = free_port()
        self.driver = f"http://127.0.0.1:{port}"
        self.spawn(os.environ["CHROMEDRIVER"], f"--port={port}")
        wait_for("chromedriver", lambda: urllib.request.urlopen(f"{self.driver}/status").status)

        chromium = {"binary": os.environ["CHROMIUM"], "args": [*BROWSER_FLAGS, "--window-size=1440,900"]}
        wanted = {"goog:chromeOptions": chromium, "timeouts": {"script": WAIT_SECONDS * 1000}}
        session = self.post("session", capabilities={"alwaysMatch": wanted})
        self.driver += f"/session/{session['sessionId']}"
        self.callback(urllib.request.urlopen, urllib.request.Request(self.driver, method="DELETE"))

    def spawn(self, *command: str) -> None:
        process = self.enter_context(subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        self.callback(process.terminate)

    def post(self, path: str, **body: object) -> Any:
        with urllib.request.urlopen(f"{self.driver}/{path}", json.dumps(body).encode()) as response:
            return json.load(response)["value"]

    def element(self, selector: str) -> str:
        def find() -> Any:
            return self.post("element", using="css selector", value=selector)

        wait_for(selector, find)
        return str(*find().values())
