"""Finds a scenario's tutorial or experiment by its name, or by the path of its exercise file."""

from __future__ import annotations

from typing import TYPE_CHECKING

from app.runs.exercises.names import is_exercise_file
from scenarios.presets import find_experiment

if TYPE_CHECKING:
    from engine.declarations.decorators import Experiment
    from engine.declarations.scenario import Scenario


def names_exercise(kind: type[Scenario], name: str) -> bool:
    """Return whether `name` is the path of an exercise, and not one of the scenario's own experiments."""
    return is_exercise_file(name) and all(experiment.name != name for experiment in kind.experiments)


def load_experiment(kind: type[Scenario], name: str, *, must_be_tutorial: bool = False) -> Experiment:
    """Return the experiment `name` of a scenario, or the exercise in the file `name`. Raises SwarmscopeError."""
    if not names_exercise(kind, name):
        return find_experiment(kind, name, must_be_tutorial=must_be_tutorial)
    from app.runs.exercises.reader import read_exercise

    return read_exercise(name, kind).tutorial
