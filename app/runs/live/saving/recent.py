"""The list of recent runs that the menu shows under Saved runs.

It is a state file, with a folder of autosaved recordings beside it (app/runs/live/saving/autosave.py).
"""

import os
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from datetime import date
from enum import IntEnum
from pathlib import Path
from typing import Any

from msgspec import Struct
from msgspec.structs import replace

from app.base.storage.files import FileError, remove_file
from app.base.storage.old_encodings import read_stored_text
from app.base.storage.state import StateFile, state_directory
from app.runs.live.session import Session, TutorialProgress
from app.runs.recordings.format import RECORDING_FILE, split_branch_suffix
from scenarios.inputs.text import MEGABYTE
from scenarios.registry import REAL_TIME_SCENARIOS, is_file_name

AUTOSAVE_FOLDER = "shelf"
KEPT = 50
MAX_AUTOSAVE_BYTES = 50 * MEGABYTE
"""The limits on the number of runs and on the size of their recordings. Neither counts `Worth.PERMANENT` runs."""


class Worth(IntEnum):
    """How much the user loses if a run leaves the list."""

    OPENED = 0  # It has only been opened, and may not be kept.
    UNCHANGED = 1  # Its inputs give the same run again.
    SAVED_ELSEWHERE = 2  # Its recording stays.
    ONLY_COPY = 3  # It is a run of real programs, whose recording can be large.
    PERMANENT = 4  # It is the only copy of a simulated run that the user has changed, and it never leaves.


class RecentRun(Struct, frozen=True):
    """A run's inputs, its scenario's title, and the Unix time `at` which it was saved.

    `file` is its recording, if any.
    """

    scenario: str
    title: str
    seed: int
    at: float
    params: Mapping[str, Any] = {}
    script: tuple[str, ...] = ()
    file: str = ""
    figure: str = ""
    """The scenario's first metric, such as `coverage 48%`."""
    about: str = ""
    """The run's duration and its numbers of branches and commands."""
    branch: int = 1
    """The branch of `file` to open, or 1 for the one on which it was saved. Files of 0.7.0 and 0.8.0 lack that."""
    is_unchanged: bool = False
    """Whether the user only watched the run. Releases before 2.0.0 did not store this."""
    tutorial: TutorialProgress | None = None
    """The tutorial that guided the run, if any."""
    file_name: str = ""
    """The name under which the user knows the recording, or "" if Swarmscope has named it."""

    def is_in(self, folder: str) -> bool:
        """Return whether the run's recording is directly in `folder`, which is a resolved path."""
        return self.file.rpartition(os.sep)[0] == folder

    def worth(self, autosaves: str) -> Worth:
        """Return what the run is worth. `autosaves` is the resolved path of the autosave folder."""
        if not self.file:
            return Worth.UNCHANGED if self.about else Worth.OPENED
        if not self.is_in(autosaves):
            return Worth.SAVED_ELSEWHERE
        if self.is_unchanged:
            return Worth.UNCHANGED
        return Worth.ONLY_COPY if self.scenario in REAL_TIME_SCENARIOS else Worth.PERMANENT

    @property
    def file_with_branch(self) -> str:
        """The name that opens the recording on the user's branch."""
        return self.file if self.branch == 1 else f"{self.file}#{self.branch}"

    @property
    def inputs(self) -> tuple[Any, ...]:
        """The inputs that determine the run: scenario, seed, parameters and script."""
        params = sorted([(name, str(value)) for name, value in self.params.items()])  # recordings have them as text
        return self.scenario, self.seed, params, self.script


RECENT = StateFile("recent.json", list[RecentRun])


def recent_runs() -> list[RecentRun]:
    """Return the recent runs, newest first, without those whose autosaved recording the user has deleted.

    If their list cannot be read, return the runs in the autosave folder.
    """
    listed = RECENT.read()
    if listed is None:
        return _autosaved_runs()
    folder = os.path.realpath(autosave_folder())
    files = {f"{folder}{os.sep}{file.name}" for file in Path(folder).glob("*")}
    return [run for run in listed if run.file in files or not run.is_in(folder)]


def _autosaved_runs() -> list[RecentRun]:
    """Return the runs in the autosave folder, from the headers of their recordings."""
    runs: list[RecentRun] = []
    for file in autosave_folder().glob("*.swarm"):
        with suppress(FileError, OSError, KeyError, ValueError):
            lines = [line.partition(" ") for line in read_stored_text(file, RECORDING_FILE).splitlines()]
            head = {word: rest for word, _, rest in lines if word in ("scenario", "seed")}
            params = dict([rest.split("=", 1) for word, _, rest in lines if word == "param"])
            name = head["scenario"]
            where = os.path.realpath(autosave_folder() / name) if is_file_name(name) else name
            at, seed = file.stat().st_mtime, int(head["seed"])
            runs.append(RecentRun(where, name, seed, at, params, file=os.path.realpath(file)))
    return sorted(runs, key=lambda one: -one.at)


def remember_run(
    session: Session,
    title: str,
    file: str = "",
    figure: str = "",
    about: str = "",
    *,
    is_unchanged: bool = False,
    tutorial: TutorialProgress | None = None,
) -> None:
    """Put a run first in the list. `FILE#2` names a branch.

    A recording that is replayed keeps its description, and the branch that this describes.
    """
    is_replayed = file == session.file and not about
    file, branch = split_branch_suffix(file)
    new = _make_recent_run(session, title, file and os.path.realpath(file), figure, about)
    new = replace(new, branch=branch, is_unchanged=is_unchanged)
    if not new.is_in(os.path.realpath(autosave_folder())):
        new = replace(new, file_name=Path(file).name)
    elif is_replayed and session.replay is not None and session.replay.file != file:  # `file` is a copy of the user's
        new = replace(new, file_name=Path(session.replay.file).name)

    def put_first(previous: list[RecentRun]) -> list[RecentRun]:
        before = next((one for one in previous if new.file and one.file == new.file), None)
        run = replace(new, tutorial=tutorial or (before and before.tutorial))
        if is_replayed and before is not None:
            run = replace(run, file_name=run.file_name or before.file_name)
        if is_replayed and before is not None and before.about:
            run = replace(
                run, figure=before.figure, about=before.about, branch=before.branch, is_unchanged=before.is_unchanged
            )
        others = [one for one in previous if (one.file != run.file if one.file else one.inputs != run.inputs)]
        return _runs_within_limits(run, others)

    _update(put_first)


def forget_run(session: Session) -> None:
    """Remove a run that has no recording from the list."""
    begun = _make_recent_run(session, "").inputs
    _update(lambda previous: [one for one in previous if one.file or one.inputs != begun])


def forget_recording(file: str) -> None:
    """Remove the run with this recording from the list. A recording in the autosave folder is deleted too."""
    path = os.path.realpath(file)
    _update(lambda runs: [run for run in runs if run.file != path])


def autosave_folder() -> Path:
    """Return the folder of autosaved recordings."""
    return state_directory() / AUTOSAVE_FOLDER


def _make_recent_run(session: Session, title: str, file: str = "", figure: str = "", about: str = "") -> RecentRun:
    name = os.path.realpath(session.scenario) if is_file_name(session.scenario) else session.scenario
    script = tuple(map(str, session.script))
    return RecentRun(name, title, session.seed or 0, time.time(), session.params, script, file, figure, about)


def _runs_within_limits(newest: RecentRun, others: Sequence[RecentRun]) -> list[RecentRun]:
    """Return `newest`, and the `others` that fit within the limits on their number and on the autosave folder's size.

    The runs that are worth least leave first, and among those the oldest. `newest` never displaces a run that is worth
    more, so the list can exceed its limits by one run for each lower worth.
    """
    folder = os.path.realpath(autosave_folder())
    newest_worth = newest.worth(folder)
    if newest_worth is Worth.PERMANENT:
        return [newest, *others]
    room = MAX_AUTOSAVE_BYTES - _autosaved_size(newest, folder)
    if room < 0:  # Deleting the others would not make it fit.
        room = MAX_AUTOSAVE_BYTES
    count = 1
    dropped: list[RecentRun] = []
    limited = [run for run in others if run.worth(folder) is not Worth.PERMANENT]
    for run in sorted(limited, key=lambda run: -run.worth(folder)):
        size = _autosaved_size(run, folder)
        if run.worth(folder) > newest_worth or (count < KEPT and size <= room):
            count += 1
            room = max(0, room - size)
        else:
            dropped.append(run)
    return [newest, *[run for run in others if run not in dropped]]


def _update(change: Callable[[list[RecentRun]], list[RecentRun]]) -> None:
    """Apply `change` to the list. Once it is saved, delete the autosaved recordings of the runs that were dropped."""
    folder = os.path.realpath(autosave_folder())
    dropped: set[str] = set()

    def apply(stored: list[RecentRun] | None) -> list[RecentRun]:
        previous = _autosaved_runs() if stored is None else stored
        runs = change(previous)
        dropped.update({one.file for one in previous if one.is_in(folder)} - {one.file for one in runs})
        return runs

    if RECENT.update(apply):
        for file in dropped:
            remove_file(file)


def _autosaved_size(run: RecentRun, folder: str) -> int:
    """Return the bytes that `run` takes in the autosave `folder`."""
    try:
        return Path(run.file).stat().st_size if run.is_in(folder) else 0
    except OSError:
        return 0


def format_age(at: float, now: float) -> str:
    """Describe how long before `now` the Unix time `at` was: `today`, `yesterday` or `3 days ago`."""
    days = (date.fromtimestamp(now) - date.fromtimestamp(min(max(at, 0), now))).days
    if not days:
        return "today"
    return "yesterday" if days == 1 else f"{days} days ago"
