"""Checks the exercise files of a site, and places them in the browser's file system."""

import json
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple
from urllib.parse import quote

from app.entry.site.sources import HOME, SWARMSCOPE, Files
from app.entry.site.tools import SiteError
from app.runs.exercises.names import SUFFIX, is_exercise_file
from app.runs.exercises.reader import parse_exercise, read_exercise_text, scenario_name
from app.runs.live.tutorials.exercise_trial import play_exercise
from scenarios.registry import load_file


class SiteExercise(NamedTuple):
    """An exercise's file name and text, and the part after `#` of the link that starts it."""

    name: str
    text: str
    fragment: str


def collect_exercises(paths: Sequence[Path], scenario_files: Sequence[Path]) -> list[SiteExercise]:
    """Read and play the exercises at `paths`, which may be for the site's `scenario_files`. Raises SwarmscopeError."""
    own = {kind.name: kind for kind in map(load_file, scenario_files if paths else ())}
    exercises: dict[str, SiteExercise] = {}
    for path in paths:
        if not is_exercise_file(path.name):
            raise SiteError(f"{path}: the name of an exercise file must end in {SUFFIX}; rename it")
        if path.name in exercises:
            raise SiteError(f"{path}: the site already has an exercise file named {path.name}; rename one of them")
        text, _ = read_exercise_text(path)
        exercise = parse_exercise(text, str(path), own.get(scenario_name(text, str(path))))
        play_exercise(exercise)
        fragment = f"{exercise.kind.name}?tutorial={quote(path.name, safe='')}"
        exercises[path.name] = SiteExercise(path.name, text, fragment)
    return list(exercises.values())


def exercise_files(exercises: Sequence[SiteExercise]) -> Files:
    """Return the files of `exercises` and their index, by their path in the browser."""
    files = {f"{HOME}/{exercise.name}": exercise.text.encode() for exercise in exercises}
    index = json.dumps([exercise.name for exercise in exercises])
    return {**files, f"{SWARMSCOPE}/site-exercises.json": index.encode()}
