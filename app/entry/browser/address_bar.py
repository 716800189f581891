"""Keeps the browser's address and history in step with the screen."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec
from msgspec.structs import replace

from app.entry.browser.host import HistoryEntry, Host, Navigated
from app.entry.browser.screen_place import ScreenPlace, describe_place
from app.runs.links.fragment import write_fragment
from app.runs.live.session import Session
from app.runs.recordings.format import split_branch_suffix

if TYPE_CHECKING:
    from app.ui.screens.live.screen import LiveScreen

MENU = HistoryEntry()


class AddressBar:
    """Describes the screen to the page. Going from the menu to a run, or back, adds an entry to the history."""

    def __init__(self, host: Host) -> None:
        self._host = host
        self._navigation: Navigated | None = None
        """The last navigation that the application has followed. Nothing is written before the first."""
        self._written: HistoryEntry | None = None
        """The browser's current entry. None after a navigation, until its result is on the screen."""
        self._written_place: ScreenPlace | None = None
        """The place that the page has stored for `_written`."""
        self._live: LiveScreen | None = None
        self._run_fragment = ""
        """The scenario, seed and parameters of `_live`."""
        self._is_tutorial = False
        """Whether `_run_fragment` names a tutorial. The user can leave one and keep its run."""
        self._link = ""
        """The fragment of the link to a moment that opened `_live`, until the user changes that run."""
        self._closed_runs: dict[str, HistoryEntry] = {}
        """The runs that were left, by their fragments. An unchanged run gets its recording only when it is left."""

    def saved_run(self, navigation: Navigated) -> HistoryEntry | None:
        """Return the entry with the recording of the run to which Back, Forward or a reload has returned, if any."""
        entry = navigation.entry
        if entry is not None and not entry.recording:
            entry = self._closed_runs.get(entry.fragment)
        return entry if entry is not None and entry.recording else None

    def finish_navigation(self, navigation: Navigated, *, keeps_address: bool = False) -> None:
        """Note that the application has followed `navigation`.

        With `keeps_address`, the address stays until the screen changes, so that a reload can try it again.
        """
        self._navigation = navigation
        self._written = self._entry() if keeps_address else None

    def show(self, live: LiveScreen | None) -> None:
        """Make the address name the run on `live`, or the menu if that is None."""
        if self._navigation is None:
            return
        is_other_run = live is not self._live
        if is_other_run or (live is not None and self._is_tutorial != bool(live.tutorial)):
            self._change_run(live, self._navigation)
        if self._link and live is not None and live.lifecycle.autosave.is_changed:
            self._link = ""  # A copy of the address would lack the new commands, and still verify.
        before, entry = self._written, self._entry()
        if entry != before:
            self._written = entry
            is_dropped_file = is_other_run and live is not None and bool(live.session.file)
            is_new = before is not None and before.fragment != entry.fragment
            is_new = is_new and (MENU in (before, entry) or is_dropped_file)
            self._host.set_address(msgspec.json.encode(entry).decode(), is_new, self._navigation.number)
            self._written_place = None
        if live is not None and not self._is_tutorial and not live.driver.is_seeking:
            self._store_place(describe_place(live), self._navigation)

    def _store_place(self, place: ScreenPlace, navigation: Navigated) -> None:
        if place != self._written_place:
            self._written_place = place
            self._host.set_place(msgspec.json.encode(place).decode(), navigation.number)

    def _change_run(self, live: LiveScreen | None, navigation: Navigated) -> None:
        if self._live is not None and self._live is not live and not self._is_tutorial:
            self._live.lifecycle.close()
            closed = self._entry()
            self._closed_runs[closed.fragment] = closed
        fragment = "" if live is None else write_fragment(_shown_session(live), type(live.driver.runs.scenario))
        if self._written is None:
            followed = navigation.address.partition("#")[2]
            self._link = followed if live is not None and "/" in followed.partition("?")[0] else ""
        elif fragment != self._run_fragment:
            self._link = ""
        self._live, self._run_fragment = live, fragment
        self._is_tutorial = live is not None and bool(live.tutorial)

    def _entry(self) -> HistoryEntry:
        live = self._live
        if live is None:
            return MENU
        fragment = self._link or self._run_fragment
        file = live.lifecycle.recording.file or split_branch_suffix(live.session.file)[0]
        if not file or self._is_tutorial:  # A tutorial resumes from its bookmark.
            return HistoryEntry(fragment)
        recording = f"{file}#{live.driver.history.branch.number}"
        return HistoryEntry(fragment, live.session.scenario, recording, live.lifecycle.autosave.has_progress)


def _shown_session(live: LiveScreen) -> Session:
    """Return the session of `live`, without a tutorial that the user has left."""
    has_left_tutorial = live.session.tutorial and live.tutorial is None
    return replace(live.session, tutorial="", experiment="") if has_left_tutorial else live.session
