"""Replaces `app/entry/browser/main.py` and `trial.py` in a site that runs a minimal Textual app."""

import asyncio
from functools import partial
from types import SimpleNamespace

from textual.app import App
from textual.widgets import Static

from app.entry.browser.driver import PageDriver
from app.entry.browser.loop import SteppedLoop


class Minimal(App):
    def compose(self):
        yield Static("hello")


def set_up(call_primitive):
    asyncio._set_running_loop(None)


class BrowserTab:
    def __init__(self, host, address, columns, rows):
        loop = SteppedLoop()
        self.task = loop.create_task(Minimal(partial(PageDriver, host)).run_async(size=(columns, rows)))
        self.step = loop.step

    def receive(self, event_json):
        """Ignore all input."""


def run_trial():
    output = []
    tab = BrowserTab(SimpleNamespace(write=output.append), "", 120, 36)
    while "hello" not in "".join(output) and not tab.task.done():
        tab.step()
    return "the minimal app has exited" if tab.task.done() else ""
