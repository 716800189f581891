"""The Saved runs tab: recent runs and recordings, newest first."""

import time
from itertools import groupby

from app.base.system.platforms import IS_BROWSER
from app.runs.live.saving.recent import RecentRun, format_age, recent_runs
from app.runs.live.session import TutorialProgress
from app.ui.screens.menu.entries import MenuEntry, Section, matches
from app.ui.screens.menu.launchers import SavedRunLauncher
from scenarios.inputs.access import is_visitor
from widgets.kit.clickable import KeyOf, with_keys
from widgets.kit.text import clip

SCRIPT_LINES = 3  # commands of a run's script that the heading shows
MAX_FILE_NAME_CELLS = 24  # so that the row keeps room for its label
HINTS = (("menu.go-on", "Replay"), ("menu.compare", "Compare"), ("menu.open", "Open file"))


class SavedRunSource:
    """Lists the saved runs by day. `key_of` returns the key of an action."""

    def __init__(self, key_of: KeyOf) -> None:
        self._key_of = key_of

    def sections(self, query: str) -> list[Section]:
        now = time.time()
        runs = [
            run
            for run in recent_runs()
            if matches(query, _run_label(run), run.title, run.scenario, run.file, *_run_details(run))
        ]
        days = groupby(runs, key=lambda run: format_age(run.at, now))
        return [Section(day, [_menu_entry(run) for run in same_day]) for day, same_day in days]

    def empty_text(self, query: str) -> str:
        if query:
            return f'No saved runs match "{query}".'
        if is_visitor() and not IS_BROWSER:
            return "No saved runs yet. Runs appear here after you leave them, until you close this tab."
        choices = "a recording, or drop one on this page" if IS_BROWSER else "a recording or a sweep folder"
        advice = with_keys(f"Press {{menu.open}} to open {choices}.", self._key_of)
        return f"No saved runs yet. Runs appear here after you leave them.\n{advice}"


def _menu_entry(run: RecentRun) -> MenuEntry:
    launcher = SavedRunLauncher(run)
    return MenuEntry(
        key=launcher.key,
        label=_run_label(run),
        launcher=launcher,
        title=run.title,
        subtitle=f"seed {run.seed}",
        summary=_run_details(run),
        hints=HINTS,
        note=(_run_note(run), "dim"),
    )


def _run_label(run: RecentRun) -> str:
    return f"{(run.tutorial or run).title}, seed {run.seed}"


def _run_note(run: RecentRun) -> str:
    if run.tutorial is not None:
        return _describe_progress(run.tutorial)
    return clip(run.file_name, MAX_FILE_NAME_CELLS) or run.figure


def _describe_progress(tutorial: TutorialProgress) -> str:
    return f"step {tutorial.step + 1} of {tutorial.steps}" if tutorial.step < tutorial.steps else "completed"


def _run_details(run: RecentRun) -> tuple[str, ...]:
    """Return the run's file and outcome, its parameters and the start of its script, one paragraph each."""
    outcome = ", ".join(filter(None, [run.file_name, run.about, run.figure]))
    params = " ".join(f"{name}={value}" for name, value in run.params.items())
    script = "; ".join(run.script[:SCRIPT_LINES])
    return tuple(filter(None, [outcome, params, script]))
