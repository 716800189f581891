"""Bookmarks: where the user left an unfinished tutorial. A bookmark refers to an autosaved recording of the run."""

from collections.abc import Mapping
from contextlib import suppress
from hashlib import sha256
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from app.base.storage.state import StateFile
from app.runs.exercises.lookup import load_experiment
from app.runs.exercises.names import is_exercise_file
from app.runs.exercises.syntax import EXERCISE_FILE
from app.runs.live.session import Bookmark, Replay, Session
from app.runs.live.tutorials.progress import completed_tutorials
from app.runs.recordings.format import split_branch_suffix
from engine.base.errors import FileError, SwarmscopeError
from scenarios.inputs.text import read_bytes

Bookmarks = dict[str, list[Bookmark]]
"""The bookmarks of each tutorial, newest first. Each combination of a seed and parameters has its own."""


def _put_into_lists(stored: dict[str, Any]) -> dict[str, list[Any]]:
    """Convert version 1, which has one bookmark for each tutorial."""
    return {name: [place] for name, place in stored.items()}


BOOKMARKS = StateFile("bookmarks.json", Bookmarks, [_put_into_lists])


def load_bookmark(scenario: str, tutorial: str) -> Bookmark | None:
    """Return a tutorial's newest bookmark, or None if the tutorial was never started or is complete."""
    return next(iter(_load_bookmarks(scenario, tutorial)), None)


def bookmark_of_run(scenario: str, tutorial: str, seed: int | None, params: Mapping[str, Any]) -> Bookmark | None:
    """Return the bookmark of a tutorial's run with this seed and these parameters, if it has one."""
    return next((place for place in _load_bookmarks(scenario, tutorial) if _is_of_run(place, seed, params)), None)


def _load_bookmarks(scenario: str, tutorial: str) -> list[Bookmark]:
    return (BOOKMARKS.read() or {}).get(_bookmark_name(scenario, tutorial), [])


def _bookmark_name(scenario: str, tutorial: str) -> str:
    """Return the key of a bookmark. An exercise is known by its contents, so it starts over after an edit."""
    if is_exercise_file(tutorial):
        with suppress(FileError):
            tutorial = sha256(read_bytes(tutorial, EXERCISE_FILE)).hexdigest()[:16]
    return f"{scenario} {tutorial}"


class BookmarkWriter:
    """Saves the bookmark of one session's tutorial. Create it when the tutorial opens.

    The user may go back or restart, so a bookmark can replace a later step. It never replaces progress that another
    instance made while this session was open, or the bookmark of a run with another seed or other parameters.
    """

    def __init__(self, session: Session) -> None:
        self._session = session
        self._name = _bookmark_name(session.scenario, session.tutorial)
        self._seed = session.seed or 0
        self._known = bookmark_of_run(session.scenario, session.tutorial, self._seed, session.params)
        self._was_completed = self._name in completed_tutorials()

    def save(self, place: Bookmark, file: str) -> None:
        """Save the place where the user left the tutorial. `file` is the recording of its run."""
        place = replace(place, seed=self._seed, params=_as_text(self._session.params), file=file)
        is_completed = self._name in completed_tutorials()

        def merge(stored: Bookmarks | None) -> Bookmarks:
            stored = stored or {}
            current = next(filter(self._is_own, stored.get(self._name, [])), None)
            if self._is_outdated(place, current, is_completed):
                return stored
            self._known = place
            return self._with_own(stored, [place])

        BOOKMARKS.update(merge)

    def clear(self) -> None:
        """Remove the bookmark of a completed tutorial."""
        BOOKMARKS.update(lambda stored: self._with_own(stored or {}, []))

    def _with_own(self, stored: Bookmarks, own: list[Bookmark]) -> Bookmarks:
        """Return `stored` with `own` in place of the bookmark of this session's run."""
        others = [place for place in stored.get(self._name, []) if not self._is_own(place)]
        changed = {**stored, self._name: own + others}
        return {name: places for name, places in changed.items() if places}

    def _is_own(self, place: Bookmark) -> bool:
        return _is_of_run(place, self._seed, self._session.params)

    def _is_outdated(self, place: Bookmark, current: Bookmark | None, is_completed: bool) -> bool:
        """Return True if another instance got further than `place` since this session opened."""
        if self._session.ignores_bookmark:  # the user restarted; the run before the restart saved its bookmark since
            return False
        if current is None:
            return is_completed and (self._known is not None or not self._was_completed)
        return current != self._known and current.step > place.step


def _as_text(params: Mapping[str, Any]) -> dict[str, str]:
    return {name: str(value) for name, value in params.items()}


def _is_of_run(saved: Bookmark, seed: int | None, params: Mapping[str, Any]) -> bool:
    """Return whether a bookmark belongs to the run with this seed and these parameters."""
    return (saved.seed, saved.params) == (seed, _as_text(params))


def resume_session(session: Session) -> tuple[Session, str]:
    """Return `session` at its tutorial's bookmark, and a notice for the user.

    The tutorial starts from its first step if the seed or the parameters differ, or if the bookmark cannot be used.
    """
    if not session.tutorial or session.ignores_bookmark:
        return session, ""
    saved = bookmark_of_run(session.scenario, session.tutorial, session.seed, session.params)
    if saved is None:
        return session, ""
    cannot_resume = f"Cannot resume the tutorial at step {saved.step + 1}"
    file = split_branch_suffix(saved.file)[0]
    if not Path(file).is_file():
        return session, f"{cannot_resume}: its saved run was deleted."
    from app.runs.recordings.loader import open_own

    try:
        recording, branch = open_own(saved.file, session.scenario)
        steps = load_experiment(recording.kind, session.tutorial).steps
    except SwarmscopeError as error:
        return session, f"{cannot_resume}: {error}"
    if not 0 <= saved.step < len(steps):
        return session, f"{cannot_resume}: it has only {len(steps)} steps."
    return replace(session, bookmark=saved, replay=Replay(recording, branch, file=file, is_continued=True)), ""
