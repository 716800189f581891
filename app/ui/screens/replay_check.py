"""Checks a recording before it opens, with a progress dialog if that takes long."""

import time
from collections.abc import Callable
from typing import Any

import anyio
from textual.app import App, ComposeResult
from textual.widgets import ProgressBar

from app.runs.live.replays import ensure_checked, with_checked_recording
from app.runs.live.session import Session
from app.runs.recordings.check import Steps, check_in_steps, is_slow_to_prepare
from app.ui.screens.dialog import Dialog
from engine.base.errors import SwarmscopeError

SLICE_S = 0.05
PAUSE_S = 0.005  # between two slices, for keys and drawing


async def run_between_frames[T](steps: Steps[T], bar: ProgressBar) -> T:
    """Take all `steps` in short slices, count their events on `bar`, and return their result."""
    try:
        while True:
            deadline = time.perf_counter() + SLICE_S
            while time.perf_counter() < deadline:
                bar.advance(next(steps))
            await anyio.sleep(PAUSE_S)
    except StopIteration as end:
        result: T = end.value
        return result


def check_recording(app: App[Any], session: Session, on_checked: Callable[[Session], bool]) -> bool:
    """Check the recording of `session`, and pass the checked session to `on_checked`.

    Return False if that fails at once.
    """
    assert session.replay is not None
    # The number of events that a link states is untrusted, so its check can always be cancelled.
    may_be_slow = session.replay.opens_at_end or is_slow_to_prepare(session.replay.recording)
    # A tutorial may be the first screen, so that cancelling a dialog would leave nothing behind it.
    if session.bookmark is None and may_be_slow:
        app.push_screen(ReplayCheckDialog(session, on_checked))
        return True
    try:
        session = ensure_checked(session)
    except SwarmscopeError as error:
        app.notify(str(error), title="Cannot open the run", severity="error")
        return False
    return on_checked(session)


class ReplayCheckDialog(Dialog):
    """Replays a long recording between frames, because a browser has no threads. Closing the dialog cancels it."""

    HEADING = "Checking the recording"
    DESCRIPTION = "Swarmscope replays the run once, to find out whether this version reproduces it."
    ACCEPT = ""

    def __init__(self, session: Session, on_checked: Callable[[Session], bool]) -> None:
        super().__init__()
        assert session.replay is not None
        self._session = session
        self._recording = session.replay.recording
        self._on_checked = on_checked

    def fields(self) -> ComposeResult:
        yield ProgressBar(total=self._recording.event_count)

    def on_mount(self) -> None:
        self.run_worker(self._check())

    async def _check(self) -> None:
        try:
            checked = await run_between_frames(check_in_steps(self._recording), self.query_one(ProgressBar))
        except SwarmscopeError as error:
            self.show_error(str(error))
        else:
            self._finish(with_checked_recording(self._session, checked))

    def _finish(self, session: Session) -> None:
        if self.is_active:
            self.dismiss()
            self._on_checked(session)
