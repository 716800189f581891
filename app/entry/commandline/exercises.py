"""Exercise files on the command line: what `play`, `run` and `worksheet` share, and `swarmscope check FILE`."""

from collections.abc import Sequence

from msgspec.structs import replace

from app.base.reports.plaintext import print_text
from app.entry.commandline.options import parse_param_options, print_json, print_warnings
from app.runs.exercises.fit import find_cut_texts
from app.runs.exercises.misreads import find_unknown_timers
from app.runs.exercises.reader import read_exercise
from app.runs.live.tutorials.exercise_trial import Trial, play_exercise
from engine.base.duration import brief_duration
from engine.base.plural import plural
from engine.declarations.scenario import Scenario
from scenarios.presets import with_preset


def try_exercise(
    path: str,
    kind: type[Scenario] | None = None,
    settings: Sequence[str] = (),
    preset: str | None = None,
    seed: int | None = None,
) -> Trial:
    """Read and play the exercise at `path`, with the options that override it. Raises SwarmscopeError."""
    exercise = read_exercise(path, kind)
    print_warnings(exercise.warnings)
    own = exercise.tutorial
    params = with_preset(exercise.kind, preset, {**own.params, **parse_param_options(settings, exercise.kind)})
    tutorial = replace(own, params=params, seed=own.seed if seed is None else seed)
    return play_exercise(exercise._replace(tutorial=tutorial))


def check_exercise(trial: Trial, *, as_json: bool) -> None:
    """Print when each step of a valid exercise ends, and the correct answers."""
    unknown_timers = find_unknown_timers(trial.exercise.steps, trial.sim)
    print_warnings((*trial.sim.parameter_warnings, *unknown_timers, *find_cut_texts(trial.exercise)))
    tutorial = trial.exercise.tutorial
    answers = iter(trial.answers)
    steps = [
        {"step": step.goal, "time": played.now / 1e6, "events": played.events}
        | (dict(zip(("question", "answer"), next(answers), strict=True)) if step.ask else {})
        for step, played in zip(tutorial.steps, trial.steps, strict=True)
    ]
    if as_json:
        run = {"scenario": trial.exercise.kind.name, "seed": tutorial.seed, "digest": trial.sim.digest}
        print_json({"exercise": tutorial.title, **run, "steps": steps})
        return
    print_text(f"✓ {tutorial.title}: {plural(len(steps), 'step')} completed with seed {tutorial.seed}")
    for number, (step, played) in enumerate(zip(steps, trial.steps, strict=True), 1):
        print_text(f"  {number}. {step['step']} (ends at {brief_duration(played.now)})")
        if "question" in step:
            print_text(f"     {step['question']} Answer: {step['answer']}")
