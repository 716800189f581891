"""`swarmscope serve` in headless Chromium, which must be on PATH."""

import re
from pathlib import Path

import pytest

from tests.support.browser import chromium
from tests.support.serve import PATIENCE_S, Terminal, run_server, wait_until


@pytest.fixture(scope="module")
def browser():
    with chromium() as browser:
        yield browser


@pytest.fixture
def window(browser):
    with browser.new_context(viewport={"width": 820, "height": 400}) as context:
        context.set_default_timeout(PATIENCE_S * 1000)
        yield context


class Tab:
    """A page, and the text of its terminal. The page draws on a canvas, so the text comes from its WebSocket."""

    def __init__(self, window, link):
        self.page = window.new_page()
        self.terminal = Terminal(160, 60)
        self.urls = []
        self.errors = []
        self.page.on("request", lambda request: self.urls.append(request.url))
        self.page.on("pageerror", lambda error: self.errors.append(error))
        self.page.on("console", lambda message: message.type == "error" and self.errors.append(message.text))
        self.page.on("websocket", self._follow)
        self.response = self.page.goto(link)

    def _follow(self, websocket):
        self.urls.append(websocket.url)
        websocket.on("framereceived", lambda data: isinstance(data, bytes) and self.terminal.feed(data))

    def wait_for(self, pattern):
        wait_until(
            lambda: re.search(pattern, self.terminal.text),
            lambda: self.terminal.text,
            sleep=lambda seconds: self.page.wait_for_timeout(4000 * seconds),
        )

    def press(self, key, until):
        self.page.keyboard.press(key)
        self.wait_for(until)


def test_a_visitor_pauses_partitions_and_downloads_the_run(window, tmp_path, run_cli):
    # Blocks propagate in a hundredth of the block interval, so only a partition causes a fork three blocks deep.
    options = ["-p", "miners=4", "-p", "interval=5", "-p", "latency=0.01", "--seed", "1", "--speed", "15", "--fps", "2"]
    with run_server(tmp_path, "pow", "--preset", "defaults", *options) as server:
        tab = Tab(window, server.link)
        tab.wait_for("Block tree")
        tab.page.wait_for_selector("#starting", state="hidden")
        assert tab.page.title() == "Swarmscope"
        assert "PAUSED" not in tab.terminal.text

        tab.press("Space", until="PAUSED")
        tab.press("p", until="Partition the network")
        tab.press("Enter", until=r"(?s)miners 1,2.* partition.*miners 3,4")
        several = r"([3-9]|\d\d+)"
        tab.press("Space", until=rf"(?s) {several} blocks.*╱  partition.* {several} blocks")
        tab.press("Space", until="PAUSED")

        tab.press("s", until="Save the run")
        with tab.page.expect_download() as download:
            tab.page.keyboard.press("Enter")
        assert download.value.suggested_filename == "pow-1.swarm"
        assert "partition" in Path(download.value.path()).read_text(encoding="utf-8")
        run_cli(f"replay {download.value.path()} --verify")

        tab.page.keyboard.press("Control+q")
        tab.page.wait_for_selector("#ended", state="visible")
        assert {url.split("/")[2] for url in tab.urls} == {server.link.split("/")[2]}
        assert tab.errors == []


def test_a_wrong_token_is_refused(window, tmp_path):
    with run_server(tmp_path) as server:
        tab = Tab(window, f"{server.link}x")
        assert tab.response.status == 403
        assert "The token is missing or wrong" in tab.page.inner_text("body")
        assert server.is_clean()


def test_closing_ten_tabs_leaves_no_process(window, tmp_path):
    with run_server(tmp_path, "gossip", "--paused", "--max-visitors", "10") as server:
        tabs = [Tab(window, server.link) for _ in range(10)]
        for tab in tabs:
            tab.wait_for("PAUSED")
        assert len(server.visitor_processes()) == 10
        assert Tab(window, server.link).response.status == 503
        for page in reversed(window.pages):  # the waiting tab first, or it would take a free place
            page.close()
        wait_until(server.is_clean, server.visitor_processes)
        assert server.process.poll() is None
