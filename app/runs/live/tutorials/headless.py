"""Play a tutorial headless, with no user, to check it or to get its results."""

import time

from app.runs.live.launch import launch_runs
from app.runs.live.tutorials.runner import TutorialRunner
from engine.base.duration import NEVER
from engine.base.errors import ScenarioError
from engine.declarations.decorators import Experiment
from engine.declarations.scenario import Scenario
from engine.declarations.tutorials import awaited_actions
from scenarios.launch import read_script


def play_headless(kind: type[Scenario], tutorial: Experiment, seed: int) -> TutorialRunner:
    """Play `tutorial` to its end, always choosing the first answer, and return the runner with its results.

    Raises ScenarioError for a step that does not complete within the scenario's horizon, and CommandError for an
    invalid condition or a refused command.
    """
    runner = start_headless(kind, tutorial, seed)
    while step := runner.step:
        complete_step(runner)
        if not runner.is_step_complete:
            where = f"{kind.name}, tutorial {tutorial.name!r}, seed {seed}"
            raise ScenarioError(
                f"{where}: step {runner.number + 1} (“{step.goal}”) does not complete. "
                f"{runner.problem.removesuffix('.')}; the condition is {step.when!r}"
            )
        runner.next_step()
    return runner


def start_headless(kind: type[Scenario], tutorial: Experiment, seed: int) -> TutorialRunner:
    """Launch the runs of `tutorial`, and return a runner at its first step."""
    script = "" if tutorial.is_by_hand else tutorial.script
    return TutorialRunner(launch_runs(kind, tutorial.params, seed, script, time.perf_counter), tutorial)


def complete_step(runner: TutorialRunner) -> None:
    """Do what the current step asks for, and run until it completes or cannot complete."""
    assert runner.attempt is not None
    runner.answer(1)
    if runner.needs_action:
        runner.perform_action(lambda text: run_command(runner, text))
    for action in awaited_actions(runner.attempt.step):
        runner.attempt.handle_key(action)
    runner.fast_forward(max_events=NEVER)


def run_command(runner: TutorialRunner, text: str) -> None:
    """Apply the command `text` to the runner's runs, as a user would. Raises CommandError."""
    for timed in read_script(text, type(runner.runs.scenario)):
        runner.runs.apply(timed)
    runner.update()
