"""Drives the static site in headless Firefox, through WebDriver BiDi. Playwright needs a Firefox build of its own."""

import json
import re
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import count
from pathlib import Path
from typing import Any

from websockets.sync.client import ClientConnection, connect

from tests.support.browser import SCREEN_TEXT, STORED_TEXT
from tests.support.serve import PATIENCE_S, wait_until

KEYS = {"ArrowDown": "\ue015", "Backspace": "\ue003", "Space": " "}
LISTENING = re.compile(r"WebDriver BiDi listening on (\S+)\n")


@contextmanager
def firefox_tab(folder: Path) -> Iterator[FirefoxTab]:
    """Start Firefox with a new profile in `folder`, and yield its tab."""
    program = shutil.which("firefox-esr") or shutil.which("firefox")
    assert program, "install Firefox, for example with apt install firefox-esr"
    profile, log = folder / "profile", folder / "firefox.log"
    profile.mkdir()
    command = [program, "--headless", "--profile", profile, "--remote-debugging-port", "0"]
    with log.open("wb") as output, subprocess.Popen(command, stdout=output, stderr=output) as process:
        try:
            wait_until(lambda: LISTENING.search(log.read_text(encoding="utf-8")), log.read_bytes)
            address = LISTENING.search(log.read_text(encoding="utf-8"))[1]
            with connect(f"{address}/session", proxy=None, open_timeout=PATIENCE_S, ping_interval=None) as connection:
                yield FirefoxTab(connection)
        finally:
            process.terminate()


class FirefoxTab:
    """A tab in which the terminal has 120×36 cells, and the errors of its page."""

    def __init__(self, connection: ClientConnection) -> None:
        self._connection = connection
        self._ids = count()
        self.errors: list[str] = []
        self._call("session.new", capabilities={})
        self._context = self._call("browsingContext.create", type="tab")["context"]
        self._call("session.subscribe", events=["log.entryAdded"], contexts=[self._context])
        self._call("browsingContext.setViewport", context=self._context, viewport={"width": 1015, "height": 580})

    def _call(self, method: str, **params: object) -> Any:
        """Send a command and return its result. Note the errors that the page reports meanwhile."""
        number = next(self._ids)
        self._connection.send(json.dumps({"id": number, "method": method, "params": params}))
        while (message := json.loads(self._connection.recv(PATIENCE_S))).get("id") != number:
            if message["params"]["level"] == "error":
                self.errors.append(message["params"]["text"])
        assert message["type"] == "success", message
        return message["result"]

    def _evaluate(self, function: str, *texts: str) -> Any:
        reply = self._call(
            "script.callFunction",
            functionDeclaration=function,
            arguments=[{"type": "string", "value": text} for text in texts],
            target={"context": self._context},
            awaitPromise=True,
        )
        assert reply["type"] == "success", reply
        return reply["result"]["value"]

    def open(self, address: str) -> None:
        self._call("browsingContext.navigate", context=self._context, url=address, wait="complete")

    def reload(self) -> None:
        self._call("browsingContext.reload", context=self._context, wait="complete")

    @property
    def text(self) -> str:
        return self._evaluate(SCREEN_TEXT)

    def stored_text(self, name: str) -> str:
        """Return what the browser has stored for a file of the state folder, or "" if it has nothing."""
        return self._evaluate(STORED_TEXT, name)

    def wait_until(self, condition) -> None:
        wait_until(condition, lambda: f"{self.errors}\n{self._evaluate('() => document.body.innerText')}\n{self.text}")

    def wait_for(self, pattern: str) -> None:
        self.wait_until(lambda: re.search(pattern, self.text))

    def press(self, *keys: str, until: str = "") -> None:
        strokes = [{"type": kind, "value": KEYS.get(key, key)} for key in keys for kind in ("keyDown", "keyUp")]
        actions = [{"type": "key", "id": "keyboard", "actions": strokes}]
        self._call("input.performActions", context=self._context, actions=actions)
        self.wait_for(until)
