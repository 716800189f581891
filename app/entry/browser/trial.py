"""Tries the site while it is being built. The modules that this imports are downloaded before the menu appears."""

import asyncio
import sys

from app.entry.browser.main import BrowserTab, site_scenarios
from app.runs.live.launch import start_session
from app.ui.screens.menu.launchers import UNCHANGED, DemoLauncher
from app.ui.screens.menu.screen import MenuScreen
from engine.base.errors import SwarmscopeError
from scenarios.catalog import FEATURED


class _SilentHost:
    def __init__(self) -> None:
        self.report: str | None = None

    def write(self, text: str) -> None: ...

    def download(self, name: str, content: bytes) -> None: ...

    def set_address(self, entry_json: str, is_new: bool, navigation: int) -> None: ...

    def pick_recording(self) -> None: ...

    def set_place(self, place_json: str, navigation: int) -> None: ...

    def set_typing(self, is_typing: bool) -> None: ...

    def start_command(self, arguments_json: str) -> None: ...

    def kill_command(self) -> None: ...

    def exit(self, report: str) -> None:
        self.report = report


def run_trial() -> str:
    """Start each of the site's own scenarios, the menu and a demo. Return the first error, or "" if there is none."""
    for file in site_scenarios().values():
        try:
            start_session(DemoLauncher(file).session(UNCHANGED).with_seed())
        except SwarmscopeError as error:
            version = f"{sys.version_info.major}.{sys.version_info.minor}"
            return f"{file} cannot run in the browser, which has Python {version}: {error}"
    host = _SilentHost()
    tab = BrowserTab(host, "", 120, 40)
    app = tab.app

    async def visit() -> None:
        while not (app.screen_stack and isinstance(app.screen, MenuScreen) and app.screen.complete) and not app.errors:
            await asyncio.sleep(0.05)
        app.call_later(app.play, DemoLauncher(FEATURED[0]).session(UNCHANGED))
        await asyncio.sleep(0.5)
        app.call_later(app.exit)

    task = tab.loop.create_task(visit())
    while host.report is None:
        tab.step()
    task.cancel()
    return host.report and f"Swarmscope fails in Pyodide: {host.report}"
