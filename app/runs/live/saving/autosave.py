"""Saves runs automatically, so that the menu can list them under Saved runs."""

from contextlib import suppress
from pathlib import Path

from app.base.storage.files import FileError, NameTakenError
from app.runs.live.pacing.driver import Driver
from app.runs.live.saving.recent import autosave_folder, forget_recording, forget_run, remember_run
from app.runs.live.saving.recording import LiveRecording
from app.runs.live.session import Session, TutorialProgress
from app.runs.live.tutorials.progress import mark_completed
from app.runs.rewinding.history import History
from engine.base.duration import brief_duration
from engine.base.plural import plural
from engine.base.viewdata.formatting import format_metric
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.declarations.metric_rows import metric_views
from engine.simulation import Simulation

MIN_WATCH_TIME_S = 5.0
"""A run that the user did not change is saved only if it was on the screen for this long."""
MAX_UNIT_CHARACTERS = 2
OPEN_RUN_SUMMARY = "autosaved"
"""How the menu describes a run that is still open, or whose process was killed."""


class Autosave:
    """Records a run in the autosave folder, from the user's first change or when the run is closed.

    A run with a `label` was made on purpose, and is saved even if the user does not change it. A run of `watch` is
    saved only by `save_as`.
    """

    def __init__(self, driver: Driver, session: Session, recording: LiveRecording, *, label: str = "") -> None:
        self._driver = driver
        self._session = session
        self._recording = recording
        self._label = label
        self._opened_at = driver.clock()
        self._initial_changes = _count_changes(driver.history)
        self._has_tried_to_start = False
        self._is_closed = False
        self._tutorial: TutorialProgress | None = None
        self.is_kept = False
        """Whether `close` saves the run even if the user has only glanced at it."""
        self.file = ""
        """The run's recording in the autosave folder, or "" if it has none there."""

    @property
    def title(self) -> str:
        """The title of the run's scenario."""
        return type(self._driver.runs.scenario).title

    @property
    def is_changed(self) -> bool:
        """Whether the user has given a command or made a branch since the run was opened, or has reloaded it."""
        replay = self._session.replay
        is_reloaded = replay is not None and replay.reloaded_at is not None
        return is_reloaded or _count_changes(self._driver.history) != self._initial_changes

    @property
    def recorded_file(self) -> str:
        """The file in which the run was recorded, in any folder, or "" if that file does not have the whole run."""
        return self._recording.file if self._recording.is_complete else ""

    @property
    def has_progress(self) -> bool:
        """Whether the user has changed the run, has returned to it, or is past the first step of its tutorial."""
        replay = self._session.replay
        is_continued = replay is not None and replay.is_continued
        return self.is_changed or is_continued or (self._tutorial is not None and self._tutorial.step > 0)

    def note_tutorial(self, progress: TutorialProgress) -> None:
        """List the run under the name and the step of its tutorial."""
        if progress != self._tutorial:
            self._tutorial = progress
            if self.file and not self._is_closed:
                self._list_open_run()

    def start_if_changed(self) -> None:
        """Call `start` once the user has made progress, so that a killed process does not lose it."""
        self._leave_displaced_file()
        if not self._has_tried_to_start and self.has_progress:
            self.start()

    def _leave_displaced_file(self) -> None:
        """Stop writing to an autosave that another instance has replaced or deleted, so that a new one starts."""
        if self.file and self._recording.is_displaced:
            self._recording.end()
            self.file = self._recording.file = ""
            self._has_tried_to_start = False

    def start(self) -> None:
        """Start recording, unless the run is being recorded or cannot be.

        The recording then keeps itself up to date. Raises FileError, but only once; `close` tries again.
        """
        runs = self._driver.runs
        if self._has_tried_to_start or self._is_closed or self._recording.file or self._recording.holds_traffic:
            return
        if runs.can_advance and runs.can_be_recorded:
            self._has_tried_to_start = True
            self._start_recording()
            self._list_open_run()

    def _list_open_run(self) -> None:
        remember_run(self._session, self.title, self.file, "", OPEN_RUN_SUMMARY, tutorial=self._tutorial)

    def save_as(self, file: str) -> None:
        """Continue the recording in the user's `file`, and delete the autosaved copy. Raises FileError."""
        self._recording.start(file)
        self._delete_autosaved_copy()

    def close(self) -> None:
        """Finish the run's recording, or write one if the run is worth keeping. Raises FileError or RecordingError."""
        driver = self._driver
        session = self._session
        recording = self._recording
        if self._is_closed or not driver.runs.can_advance:  # compared branches belong to a run that is still open
            return
        self._is_closed = True
        if recording.holds_traffic and not recording.is_active:
            return
        if session.experiment and not session.tutorial and _has_finished_script(driver.sim, session):
            mark_completed(session.scenario, session.experiment)
        if not driver.runs.can_be_recorded:  # the menu starts such a run again from its parameters
            remember_run(session, self.title, "", _format_first_metric(driver.sim), brief_duration(driver.sim.now))
            return
        if not recording.file and not self._label and not self.has_progress:
            if session.replay is not None:  # it has its recording already
                return
            if driver.clock() - self._opened_at < MIN_WATCH_TIME_S and not self.is_kept:
                forget_run(session)
                return
            if self._tutorial is not None:  # a recording would add an equal row for each visit to the first step
                remember_run(session, self.title, about=brief_duration(driver.sim.now), tutorial=self._tutorial)
                return
        self.save_now()

    def save_now(self) -> str:
        """Finish the run's recording, or write one, and return its file. Raises FileError or RecordingError."""
        driver, recording = self._driver, self._recording
        self._leave_displaced_file()
        if not recording.is_active:  # it was never started, or a write error has stopped it
            self._start_recording()
        recording.end()
        summary = _summarize_run(driver.history, self._label)
        is_unchanged = not (self.has_progress or self._label)
        result = _describe_result(driver)
        remember_run(
            self._session,
            self.title,
            recording.file,
            result,
            summary,
            is_unchanged=is_unchanged,
            tutorial=self._tutorial,
        )
        return recording.file

    def reopen(self) -> str:
        """Continue to save a run that was closed, in the same file if it has one.

        If that file has changed since, leave it, continue in the autosave folder, and return a notice that says so.
        Raises FileError if that folder cannot be written.
        """
        self._is_closed = False
        old_file = self._recording.file
        if self._recording.resume():
            if self.file:  # It may be listed as unchanged, and a killed process could not correct that.
                self._list_open_run()
            return ""
        self.file = ""  # The file is no longer this run's, so it must not be deleted.
        self._start_recording()
        self._list_open_run()
        return (
            f"{Path(old_file).name} was changed or removed after you left the run, so it is no longer updated. "
            "The run is now autosaved under Saved runs."
        )

    def _start_recording(self) -> None:
        """Start a new recording in the autosave folder, in place of any earlier one. Raises FileError."""
        try:
            autosave_folder().mkdir(parents=True, exist_ok=True)
        except OSError as error:
            raise FileError(f"{autosave_folder()} cannot be created: {error.strerror}") from None
        while not self._recording.take_over():
            with suppress(NameTakenError):  # another instance chose the same name at the same time
                self._recording.start(self._recording.unused_file_name(str(autosave_folder())), private=True)
                break
        self._delete_autosaved_copy()
        self.file = self._recording.file

    def _delete_autosaved_copy(self) -> None:
        if self.file:
            forget_recording(self.file)
            self.file = ""


def _count_changes(history: History) -> int:
    """Return the number of branches plus the number of commands in them."""
    branches = history.tree.branches.values()
    return len(branches) + sum([len(branch.given) - branch.start.given for branch in branches])


def _has_finished_script(sim: Simulation, session: Session) -> bool:
    return sim.now > max([command.at or 0 for command in session.script], default=0)


def _longest_branch_time(history: History) -> int:
    """Return the virtual time (µs) at which the longest branch ends."""
    return max(branch.now for branch in history.tree.branches.values())


def _describe_result(driver: Driver) -> str:
    """Return the first metric, with the current time if that is before the end of the run."""
    metric = _format_first_metric(driver.sim)
    now = driver.sim.now
    return f"{metric} at {brief_duration(now)}" if metric and now < _longest_branch_time(driver.history) else metric


def _summarize_run(history: History, label: str) -> str:
    """Return the label, the duration, the branch and the number of commands, as in "8s, branch 2 of 2, 1 command"."""
    branches = len(history.tree.branches)
    commands = sum([len(branch.user_inputs(branch.start.given)) for branch in history.tree.branches.values()])
    parts = [label] if label else []
    parts.append(brief_duration(_longest_branch_time(history)))
    if branches > 1:
        parts.append(f"branch {history.branch.number} of {branches}")
    if commands:
        parts.append(plural(commands, "command"))
    return ", ".join(parts)


def _format_first_metric(sim: Simulation) -> str:
    """Return the label and the value of the scenario's first metric that has a value, or "" if none has."""
    try:
        metric = next((metric for metric in metric_views(sim) if metric.value != format_metric(None)), None)
    except SCENARIO_ERRORS:
        return ""
    if metric is None:
        return ""
    unit = metric.unit if len(metric.unit) <= MAX_UNIT_CHARACTERS else ""
    return f"{metric.label} {metric.value}{unit}"
