"""Where somebody left a tour before its end, so that it goes on there another time. Its run lies on the shelf."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Any

from msgspec import json
from msgspec.structs import replace
from platformdirs import user_state_path

from app.files import keep_file, read_kept
from app.live.session import Bookmark, Session
from engine.errors import SwarmscopeError

if TYPE_CHECKING:
    from app.recordings.format import Recording
    from app.travel.history import History

FILE_NAME = "bookmarks.json"


def bookmark(scenario: str, tour: str) -> Bookmark | None:
    """Where a tour was left; None for one that was not begun, or was walked through to its end."""
    return _all().get(f"{scenario} {tour}")


def keep_bookmark(session: Session, found: Bookmark | None, file: str) -> None:
    """Remember where the tour of a session was left, with its run in a file; None for nowhere."""
    known, name = _all(), f"{session.scenario} {session.tour}"
    if found is not None:
        known[name] = replace(found, seed=session.seed or 0, params=_in_words(session.params), file=file)
    elif known.pop(name, None) is None:
        return
    keep_file(user_state_path("swarmscope") / FILE_NAME, json.encode(known))


def _all() -> dict[str, Bookmark]:
    return read_kept(user_state_path("swarmscope") / FILE_NAME, dict[str, Bookmark]) or {}


def _in_words(params: Mapping[str, Any]) -> dict[str, str]:
    return {name: str(value) for name, value in params.items()}


def resumed(session: Session) -> tuple[Session, str]:
    """The tour of a session where it was left, and what is to be said about that. Where its run is gone, it begins
    anew; so does one with another seed or other parameters."""
    left = bookmark(session.scenario, session.tour) if session.tour and not session.begins_anew else None
    if left is None or (left.seed, left.params) != (session.seed, _in_words(session.params)):
        return session, ""
    anew = "the tour begins anew"
    if not Path(left.file.partition("#")[0]).is_file():
        return session, f"{anew}: the run in which you left it at step {left.step + 1} is not on the shelf any more"
    from app.recordings.opening import open_own

    try:
        recording, number = open_own(left.file, session.scenario)
    except SwarmscopeError as error:
        return session, f"{anew}: {error}"
    steps = next((one.steps for one in recording.kind.experiments if one.name == session.tour), ())
    if not 0 <= left.step < len(steps):
        return session, f"{anew}: it has {len(steps)} steps now, and you left it at step {left.step + 1}"
    words = f"the tour goes on at step {left.step + 1}, where you left it; R begins it anew"
    return replace(session, bookmark=left, replay=lambda: _at(recording, number, left.moment)), words


def _at(recording: Recording, number: int, moment: int) -> History:
    """The recorded run at a moment; what came later is left to its branch."""
    from app.recordings.replay import begin

    history = begin(recording, number)
    history.go_to_time(moment)
    if history.is_behind:
        history.fork()
    return history
