"""The application in a tab of the static site."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence
from functools import cached_property, partial
from typing import TYPE_CHECKING, cast

from msgspec.structs import replace
from textual.actions import SkipAction
from textual.driver import Driver

from app.entry.browser import host as page
from app.entry.browser.address_bar import AddressBar
from app.entry.browser.commands import WorkerProcess
from app.entry.browser.driver import PageDriver
from app.entry.browser.screen_place import ScreenPlace, restore_place
from app.runs.live.replays import open_replay_session
from app.runs.live.session import RunMoment, Session, play_command_for
from app.ui.application import SwarmscopeApp
from app.ui.screens.interfaces import RunViewer
from app.ui.screens.replay_check import ReplayCheckDialog
from engine.base.errors import SwarmscopeError
from engine.base.install import NOT_IN_BROWSER
from scenarios.registry import find
from widgets.kit.clickable import with_keys

if TYPE_CHECKING:
    from app.runs.live.pacing.driver import Driver as RunDriver
    from app.ui.screens.export_progress import Exports
    from app.ui.screens.live.screen import LiveScreen

SAVE_INTERVAL_S = 0.5
RUN_NOT_STORED = "The browser no longer has this saved run, so it starts again without your faults and commands."
STORAGE_FULL = (
    "The browser's storage is full. Your earlier runs are kept, but new runs and progress last only until you reload. "
    "To download a run, press {save} in it."
)
STORAGE_REFUSED = "The browser refused to store data ({}). Saved runs and progress last until you reload."

_SHOWS_RUN: dict[type, bool] = {}


def _shows_run(screen: object) -> bool:
    """Return whether `screen` shows a run. The result is cached by class, because every frame needs it."""
    if type(screen) not in _SHOWS_RUN:
        _SHOWS_RUN[type(screen)] = isinstance(screen, RunViewer)
    return _SHOWS_RUN[type(screen)]


class BrowserApp(SwarmscopeApp):
    """The application, connected to the page at `address`.

    `scenarios` has the site's own scenario files by name, and `exercises` are its exercise files.
    """

    def __init__(
        self, host: page.Host, address: str, scenarios: Mapping[str, str], exercises: Sequence[str] = ()
    ) -> None:
        self._host = host
        super().__init__()
        self.site = address.partition("#")[0]
        self._address_bar = AddressBar(host)
        self._is_typing = False
        self._saved_moment: RunMoment | None = None
        self._restored_place: ScreenPlace | None = None
        self._storage_failure: page.StorageFailed | None = None
        self._scenarios = scenarios
        self._exercises = exercises
        self._command: WorkerProcess | None = None
        self.page_events: asyncio.Queue[page.AnyEvent] = asyncio.Queue()

    def get_driver_class(self) -> type[Driver]:
        return cast("type[Driver]", partial(PageDriver, self._host))

    def exit_on_signals(self) -> None:
        """Do nothing: a browser has no signals."""

    def action_suspend_process(self) -> None:
        """Leave ctrl+z to text fields."""
        raise SkipAction

    def create_driver(self, session: Session) -> RunDriver:
        """Set up the run. If it needs a library that the browser lacks, add the terminal's command to the error."""
        try:
            return super().create_driver(session)
        except SwarmscopeError as error:
            if NOT_IN_BROWSER not in str(error):
                raise
            command = play_command_for(session.scenario, find(session.scenario), session.params)
            raise SwarmscopeError(f"{error}. In a terminal, run: {command}") from None

    def on_ready(self) -> None:
        self.key_overrides = {**self.key_overrides, "new-seed": ""}  # Its key, ctrl+r, reloads the page.
        self.run_worker(self._handle_page_events(), group="page")
        self.set_interval(SAVE_INTERVAL_S, self._save_progress)

    def record_error(self, error: BaseException, *, is_fatal: bool) -> None:
        """Show a failed download as a notice. Only the importer uses the network, and it can try again."""
        if isinstance(error, ConnectionError) and not is_fatal:
            self.call_later(self._report_failed_download, error)
        else:
            super().record_error(error, is_fatal=is_fatal)

    def _report_failed_download(self, error: ConnectionError) -> None:
        self.clear_notifications()  # The preview and the run may both have needed it.
        self.notify(str(error), title="Download failed", severity="warning", timeout=15)

    def post_display_hook(self) -> None:
        """Tell the page what the screen now shows."""
        if self.is_exiting or not self.screen_stack:
            return
        if not isinstance(self.screen, ReplayCheckDialog):  # The address stays while its run is checked.
            live = next(iter(self._open_runs()), None)
            self._address_bar.show(live)
            if live is not None and not live.driver.is_seeking:
                self._restore_place_once(live)
        is_typing = self.focused is not None and self.focused.check_consume_key("a", "a")
        if is_typing != self._is_typing:
            self._is_typing = is_typing
            self._host.set_typing(is_typing)

    def _restore_place_once(self, live: LiveScreen) -> None:
        place = live.session.opens_at
        if isinstance(place, ScreenPlace) and place is not self._restored_place:
            self._restored_place = place
            live.run_worker(restore_place(live, place))

    def choose_recording(self) -> None:
        self._host.pick_recording()

    def leave_run(self, live: LiveScreen) -> None:
        super().leave_run(live)
        self.call_after_refresh(self._report_storage_failure)  # The menu lists the run as if it were saved.

    def _report_storage_failure(self) -> None:
        if (failure := self._storage_failure) is not None:
            text = STORAGE_FULL if failure.reason == "QuotaExceededError" else STORAGE_REFUSED.format(failure.reason)
            self.notify(with_keys(text, self.key_of), title="Runs are not saved", severity="warning", timeout=15)

    def _save_progress(self) -> None:
        """Save what a terminal saves when the user leaves a run. A tab can close at any moment."""
        live = next(iter(self._open_runs()), None)
        if live is None:
            return
        moment = RunMoment(live.driver.sim.events, live.driver.sim.now)
        has_moved = live.driver.paused and moment != self._saved_moment  # A playing run saves itself.
        if has_moved or live.tutorial:
            self._saved_moment = moment
            live.lifecycle.save_progress()

    def _open_runs(self) -> list[LiveScreen]:
        return [cast("LiveScreen", screen) for screen in self.screen_stack if _shows_run(screen)]

    async def _handle_page_events(self) -> None:
        while True:
            event = await self.page_events.get()
            try:
                self._handle_page_event(event)
            except Exception as error:
                self.report_error(error)

    def _handle_page_event(self, event: page.AnyEvent) -> None:
        driver = self.terminal_driver
        assert isinstance(driver, PageDriver)
        match event:
            case page.TerminalInput(text):
                driver.feed(text)
            case page.Resized(columns, rows):
                driver.resize(columns, rows)
            case page.Written():
                driver.acknowledge_write()
            case page.Navigated():
                self.call_later(self._navigate, event)
            case page.Dropped(file):
                self.call_later(self._open_recording, file)
            case page.StorageFailed():
                self._storage_failure = event
                self._report_storage_failure()
            case page.CopyRefused():
                self.clear_notifications()
            case page.CommandOutput() | page.CommandExit() if self._command is not None:
                self._command.receive(event)

    def _close_dialogs(self) -> None:
        """Close all screens above the run, or above the menu if there is no run."""
        base = next(iter(self._open_runs()), self.screen_stack[1])
        while self.screen is not base:
            self.pop_screen()

    def _navigate(self, navigation: page.Navigated) -> None:
        """Show what the address names. The run on the screen is saved as when the user leaves it."""
        self._close_dialogs()
        try:
            if navigation.address.partition("#")[2]:
                self._open_address(navigation)
            elif live := self._open_runs():
                live[0].action_menu()
        except ConnectionError:  # The scenario could not be downloaded.
            self._address_bar.finish_navigation(navigation, keeps_address=True)
            raise
        self._address_bar.finish_navigation(navigation)
        self.screen.refresh()

    def _open_address(self, navigation: page.Navigated) -> None:
        """Open the saved run of an entry in the history, or else the link, at the place that was on the screen."""
        entry = self._address_bar.saved_run(navigation)
        if entry is None:
            self.open_link(navigation.address, self._scenarios, self._exercises, opens_at=navigation.place)
            return
        try:
            session = open_replay_session(entry.recording, entry.scenario)
        except SwarmscopeError:  # Newer runs may have displaced the recording.
            if self.open_link(navigation.address, self._scenarios, self._exercises):
                self.call_after_refresh(self.notify, RUN_NOT_STORED, severity="warning", timeout=15)
            return
        assert session.replay is not None
        replay = replace(session.replay, opens_at_end=True, is_continued=entry.is_continued)
        self.play(replace(session, paused=True, replay=replay, opens_at=navigation.place))

    def _open_recording(self, file: str) -> None:
        from app.entry.browser.dropped import open_dropped_recording

        try:
            session = open_dropped_recording(file, self._scenarios.values())
        except SwarmscopeError as error:
            self.notify(str(error), title="Cannot open the file", severity="error", timeout=15)
        else:
            self._close_dialogs()
            self.play(session)

    @cached_property
    def exports(self) -> Exports:
        from app.ui.screens.export_progress import Exports

        return Exports(self, self._start_command)

    async def _start_command(self, arguments: Sequence[str]) -> WorkerProcess:
        self._command = WorkerProcess(self._host, arguments)
        return self._command
