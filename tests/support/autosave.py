"""A helper that closes a run, so that it is saved."""

import pytest

from app.runs.live.launch import start_session
from app.runs.live.saving.autosave import Autosave
from app.runs.live.saving.recent import remember_run
from app.runs.live.saving.recording import LiveRecording
from app.runs.live.session import Session
from engine.base.commands.grammar import parse
from engine.base.duration import SECOND
from tests.support.app import Clock


def leave(seed: int = 1, *commands: str, seconds: float = 0.0, session: Session | None = None, save: str = "") -> None:
    """Run to 3s, give `commands`, save the run as `save` if that is set, and close it after `seconds` of real time."""
    clock = Clock()
    session = session or Session("gossip", {"agents": 8}, seed)
    driver = start_session(session, clock)
    recording = LiveRecording(driver, session, pytest.fail)
    autosave = Autosave(driver, session, recording)
    driver.observers.append(autosave.start_if_changed)
    remember_run(session, "Gossip", session.file)
    driver.history.advance(3 * SECOND, 10**6)
    for text in commands:
        timed = parse(text, {})
        assert timed is not None
        driver.apply(timed)
    if save:
        autosave.save_as(save)
    clock.pass_by(seconds)
    autosave.close()
