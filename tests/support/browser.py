"""Drives the static site in headless Chromium, which must be on PATH."""

import re
import shutil
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread

from playwright.sync_api import Browser, BrowserContext, sync_playwright

from tests.support.serve import PATIENCE_S, wait_until

SITE_PATH = "course/ds/"
CHROMIUM_FLAGS = [
    "--disable-3d-apis",  # WebGL in software is slow
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-gpu",
    "--disable-quic",
    "--disable-sync",
]
TERMINAL = "document.querySelector('#terminal').terminal"
SCREEN_TEXT = f"""() => {{
    const terminal = {TERMINAL};
    const line = (_, row) => terminal.buffer.active.getLine(row).translateToString(false, 0, terminal.cols);
    return Array.from({{length: terminal?.rows}}, line).join("\\n");
}}"""
DROP_FILE = """([name, bytes]) => {
    const dataTransfer = new DataTransfer();
    dataTransfer.items.add(new File([Uint8Array.from(bytes)], name));
    document.body.dispatchEvent(new DragEvent("drop", {dataTransfer, bubbles: true, cancelable: true}));
}"""
STORED_FILES = """async () => {
    const result = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
    const database = await result(indexedDB.open((await indexedDB.databases())[0].name));
    return result(database.transaction("files").objectStore("files").getAllKeys());
}"""
STORED_TEXT = """async (name) => {
    const result = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
    const database = await result(indexedDB.open((await indexedDB.databases())[0].name));
    const path = `/home/visitor/.stored/state/swarmscope/${name}`;
    return new TextDecoder().decode(await result(database.transaction("files").objectStore("files").get(path)));
}"""


@contextmanager
def chromium() -> Iterator[Browser]:
    program = shutil.which("chromium") or shutil.which("chromium-browser") or shutil.which("google-chrome")
    assert program, "install Chromium, for example with apt install chromium"
    with (
        sync_playwright() as playwright,
        playwright.chromium.launch(executable_path=program, args=CHROMIUM_FLAGS) as browser,
    ):
        yield browser


def new_window(browser: Browser, **options: object) -> BrowserContext:
    """Return a window with an empty cache and storage, in which the terminal has 120×36 cells."""
    window = browser.new_context(
        viewport={"width": 1015, "height": 580}, permissions=["clipboard-read", "clipboard-write"], **options
    )
    window.set_default_timeout(PATIENCE_S * 1000)
    return window


class _QuietHandler(SimpleHTTPRequestHandler):
    def __init__(self, *args: object, headers: Mapping[str, str], **options: object) -> None:
        self._added_headers = headers
        super().__init__(*args, **options)

    def send_header(self, keyword: str, value: str) -> None:
        """Send a default header unless an added one replaces it. Browsers differ in which of two they use."""
        if keyword.lower() not in map(str.lower, self._added_headers):
            super().send_header(keyword, value)

    def end_headers(self) -> None:
        for name, value in self._added_headers.items():
            super().send_header(name, value)
        super().end_headers()

    def log_message(self, *_: object) -> None:
        pass


@contextmanager
def serve_folder(folder: Path, headers: Mapping[str, str] = {}) -> Iterator[str]:
    """Serve `folder` as `python -m http.server` does, with further `headers`, and yield its address."""
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(_QuietHandler, directory=folder, headers=headers)) as server:
        Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}/"
        finally:
            server.shutdown()


def course_notes(*links: str, attributes: str = "") -> str:
    """Return a page with a frame for each link. 1,400 px of text surround each frame."""

    def text(number: int) -> str:
        return f'<p style="height: 1400px"><a id="text-{number}" href="#">Text</a></p>'

    frames = [f'<iframe src="{link}" width="100%" height="560" {attributes}></iframe>' for link in links]
    body = "".join([text(number) + frame for number, frame in enumerate([*frames, ""])])
    return f'<!DOCTYPE html><link rel="icon" href="data:,">{body}'


class SiteTab:
    """A tab with the site, and the requests and errors of its page. `frame` is the frame that has the site."""

    def __init__(self, window: BrowserContext, address: str) -> None:
        self.page = window.new_page()
        self.urls: list[str] = []
        self.errors: list[object] = []
        self.page.on("request", lambda request: self.urls.append(request.url))
        self.page.on("pageerror", lambda error: self.errors.append(error))
        self.page.on("console", lambda message: message.type == "error" and self.errors.append(message.text))
        self.page.goto(address)
        self.frame = self.page.main_frame

    @property
    def text(self) -> str:
        return self.frame.evaluate(SCREEN_TEXT)

    @property
    def size(self) -> tuple[int, int]:
        return tuple(self.frame.evaluate(f"() => [{TERMINAL}.cols, {TERMINAL}.rows]"))

    def stored_files(self) -> list[str]:
        return self.page.evaluate(STORED_FILES)

    def stored_text(self, name: str) -> str:
        """Return what the browser has stored for a file of the state folder, or "" if it has nothing."""
        return self.page.evaluate(STORED_TEXT, name)

    def wait_until(self, condition) -> None:
        wait_until(condition, lambda: f"{self.errors}\n{self.text}", sleep=lambda _: self.page.wait_for_timeout(150))

    def wait_for(self, pattern: str) -> None:
        self.wait_until(lambda: re.search(pattern, self.text))

    def press(self, *keys: str, until: str = "") -> None:
        for key in keys:
            self.page.keyboard.press(key)
        self.wait_for(until)

    def choose_action(self, title: str, until: str = "") -> None:
        """Search the list of actions for `title`, and choose the first entry."""
        self.press("i", until="Selected agent")
        self.press(*title.lower(), until=re.escape(title.lower()))
        self.press("Enter", until=until)

    def scroll_to_frame(self) -> None:
        """Bring the page's first frame into view, and look for the site in it from now on."""
        element = self.page.locator("iframe").first
        element.evaluate("frame => frame.scrollIntoView()")
        self.frame = element.element_handle().content_frame()
        self.frame.wait_for_selector("#terminal", state="attached")

    def position(self, pattern: str) -> tuple[float, float]:
        """Wait for `pattern`, and return the point in the window at which it first starts."""
        found = []
        self.wait_until(lambda: found.append(re.search(pattern, self.text)) or found[-1])
        *rows_above, before = found[-1].string[: found[-1].start()].split("\n")
        box = self.frame.locator(".xterm-screen").bounding_box()
        columns, rows = self.size
        return (
            box["x"] + (len(before) + 0.5) * box["width"] / columns,
            box["y"] + (len(rows_above) + 0.5) * box["height"] / rows,
        )

    def click(self, label: str, until: str = "") -> None:
        """Click the first place on the screen that shows `label`."""
        self.page.mouse.click(*self.position(re.escape(label)))
        self.wait_for(until)

    def tap(self, pattern: str, until: str = "") -> None:
        """Tap the first place on the screen that matches `pattern`."""
        self.page.touchscreen.tap(*self.position(pattern))
        self.wait_for(until)

    def swipe(self, x: float, y: float, distance: float) -> None:
        """Move a finger from a point by `distance` pixels, downwards if that is positive."""
        session = self.page.context.new_cdp_session(self.page)
        for step in range(11):
            points = [{"x": x, "y": y + distance * step / 10}]
            session.send(
                "Input.dispatchTouchEvent", {"type": "touchMove" if step else "touchStart", "touchPoints": points}
            )
        self.page.wait_for_timeout(200)  # A finger that lifts while it moves starts a fling, and the next tap stops it.
        session.send("Input.dispatchTouchEvent", {"type": "touchEnd", "touchPoints": []})
        session.detach()

    def follow(self, link: str, until: str = "") -> None:
        """Change the fragment of the address to that of `link`."""
        self.page.evaluate("fragment => location.hash = fragment", link.partition("#")[2])
        self.wait_for(until)

    def drop(self, file: Path, until: str = "") -> None:
        self.page.evaluate(DROP_FILE, [file.name, list(file.read_bytes())])
        self.wait_for(until)

    def copy_link(self, key: str = "Y") -> str:
        read_clipboard = partial(self.page.evaluate, "() => navigator.clipboard.readText()")
        self.page.evaluate("() => navigator.clipboard.writeText('')")
        self.press(key)
        self.wait_until(read_clipboard)
        return read_clipboard()

    def download(self, folder: Path) -> Path:
        """Accept the open dialog, and return the file that the browser then saves in `folder`."""
        with self.page.expect_download() as download:
            self.press("Enter")
        file = folder / download.value.suggested_filename
        download.value.save_as(file)
        return file
