"""The Tutorials tab: the course, and the tutorials and experiments of each scenario."""

from __future__ import annotations

from collections.abc import Collection
from typing import TYPE_CHECKING

from msgspec.structs import replace

from app.runs.live.tutorials.bookmark import load_bookmark
from app.runs.live.tutorials.progress import completed_tutorials
from app.ui.screens.menu.course import ChapterProgress, course_progress, is_completed, progress_mark
from app.ui.screens.menu.entries import MenuEntry, Section, matches
from app.ui.screens.menu.launchers import UNCHANGED, DemoLauncher, ExperimentLauncher
from app.ui.screens.menu.scenarios_tab import catalog_in_menu_order
from engine.base.plural import plural
from scenarios.catalog import CatalogItem
from scenarios.registry import find

if TYPE_CHECKING:
    from engine.declarations.decorators import Experiment

BACK = ("menu.list", "Back")


class CourseSource:
    """Lists the chapters of the course and the scenarios. A search lists the matching chapters and tutorials."""

    def sections(self, query: str) -> list[Section]:
        completed = completed_tutorials()
        chapters = [
            _chapter_entry(number, progress)
            for number, progress in enumerate(course_progress(completed), start=1)
            if matches(query, progress.chapter.title)
        ]
        if query:
            found = [
                Section(item.title, _tutorial_entries(item.name, query, completed)) for item in catalog_in_menu_order()
            ]
        else:
            found = [Section("All tutorials", [_scenario_entry(item, completed) for item in catalog_in_menu_order()])]
        return [Section("Course", chapters), *found]

    def empty_text(self, query: str) -> str:
        return f'No tutorials match "{query}".'


class TutorialSource:
    """Lists the tutorials of one scenario, followed by those of its experiments that have no steps."""

    def __init__(self, scenario: str) -> None:
        self._scenario = scenario

    def sections(self, query: str) -> list[Section]:
        entries = _tutorial_entries(self._scenario, query, completed_tutorials())
        entries = [entry._replace(hints=(*entry.hints, ("menu.experiments", "Experiments"), BACK)) for entry in entries]
        return [Section(f"{find(self._scenario).title}: tutorials", entries)]

    def empty_text(self, query: str) -> str:
        return f'No {find(self._scenario).title} tutorials match "{query}".'


class ExperimentSource:
    """Lists the experiments of one scenario. Each runs with its script and without tutorial steps."""

    def __init__(self, scenario: str) -> None:
        self._scenario = scenario

    def sections(self, query: str) -> list[Section]:
        experiments = _matching_experiments(self._scenario, query)
        entries = [_experiment_entry(self._scenario, replace(one, steps=())) for one in experiments]
        entries = [entry._replace(hints=(*entry.hints, ("menu.tutorials", "Tutorials"), BACK)) for entry in entries]
        return [Section(f"{find(self._scenario).title}: experiments", entries)]

    def empty_text(self, query: str) -> str:
        return f'No {find(self._scenario).title} experiments match "{query}".'


def _chapter_entry(number: int, progress: ChapterProgress) -> MenuEntry:
    chapter = progress.chapter
    tutorial = next(one for one in find(chapter.scenario).experiments if one.name == progress.next_tutorial)
    position = f"{chapter.tutorials.index(tutorial.name) + 1} of {len(chapter.tutorials)}"
    mark = progress_mark(completed=progress.is_completed, current=progress.is_current)
    return MenuEntry(
        key=f"chapter {number}",
        label=chapter.title,
        launcher=ExperimentLauncher(chapter.scenario, tutorial),
        title=chapter.title,
        subtitle=f"chapter {number}",
        summary=(f"Tutorial {position}: {tutorial.title}",),
        hints=(("menu.go-on", _start_label(chapter.scenario, tutorial)), ("menu.tutorials", "All tutorials")),
        prefix=(mark, (f" {number:2}", "dim")),
        note=(f"{progress.completed}/{len(chapter.tutorials)}", "good" if progress.completed else "dim"),
        is_suggested=progress.is_current,
    )


def _scenario_entry(item: CatalogItem, completed: Collection[str]) -> MenuEntry:
    """Return a scenario's entry. It has no fraction, which would compete with that of its chapter."""
    tutorials = [experiment for experiment in find(item.name).experiments if experiment.steps]
    done = sum(is_completed(item.name, tutorial.name, completed) for tutorial in tutorials)
    return MenuEntry(
        key=item.name,
        label=item.title,
        launcher=DemoLauncher(item.name),
        title=item.title,
        subtitle=f"{done} of {len(tutorials)} completed",
        summary=(item.summary,),
        hints=(("menu.go-on", "List tutorials"), ("menu.experiments", "List experiments")),
        prefix=(progress_mark(completed=done == len(tutorials)),),
        note=(plural(len(tutorials), "tutorial"), "dim"),
        opens_tutorials=True,
    )


def _tutorial_entries(scenario: str, query: str, completed: Collection[str]) -> list[MenuEntry]:
    """Return the entries of a scenario's tutorials. The first one that is not completed is suggested."""
    experiments = sorted(_matching_experiments(scenario, query), key=lambda experiment: not experiment.steps)
    remaining = [one.name for one in experiments if not is_completed(find(scenario).name, one.name, completed)]
    entries = []
    for experiment in experiments:
        is_started = load_bookmark(scenario, experiment.name) is not None
        entries.append(
            _experiment_entry(scenario, experiment)._replace(
                prefix=(progress_mark(completed=experiment.name not in remaining, current=is_started),),
                note=(plural(len(experiment.steps), "step") if experiment.steps else "experiment", "dim"),
                is_suggested=not query and remaining[:1] == [experiment.name],
            )
        )
    return entries


def _experiment_entry(scenario: str, experiment: Experiment) -> MenuEntry:
    return MenuEntry(
        key=f"{scenario} {experiment.name}",
        label=experiment.title,
        launcher=ExperimentLauncher(scenario, experiment),
        title=experiment.title,
        subtitle=f"{scenario} · {experiment.name}",
        summary=(experiment.watch,),
        hints=(("menu.go-on", _start_label(scenario, experiment)),),
    )


def _matching_experiments(scenario: str, query: str) -> list[Experiment]:
    names = (scenario, find(scenario).title)
    return [one for one in find(scenario).experiments if matches(query, *names, one.name, one.title, one.watch)]


def _start_label(scenario: str, experiment: Experiment) -> str:
    """Return what Enter does with an experiment: start it, or resume it at a step."""
    if not experiment.steps:
        return "Run experiment"
    resume = ExperimentLauncher(scenario, experiment).resume_label(UNCHANGED)
    return resume or f"Start tutorial ({plural(len(experiment.steps), 'step')})"
