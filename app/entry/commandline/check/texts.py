"""Checks of what a scenario tells its users: help texts, displays, the guide, responses and tutorials."""

from collections.abc import Sequence
from typing import Any

from app.base.recovery.watchdog import report_progress
from app.entry.commandline.check.subject import FRAMES_PER_RUN, MAX_EVENTS, Problem, Subject
from app.runs.live.tutorials.headless import play_headless
from app.ui.guides.effects import false_claims
from app.ui.guides.response_check import response_mistakes
from engine.base.commands.grammar import parse
from engine.base.errors import CommandError, ScenarioError, StateError
from engine.base.viewdata.guide import FaultToTry
from engine.declarations.compliance.derivation import protocol_of
from engine.declarations.decorators import Experiment
from engine.declarations.params import specs
from engine.views.display_check import agent_class_problems, message_class_problems, rule_problems, run_problems
from engine.views.item_check import ItemNameCheck
from scenarios.guides import declared_faults
from scenarios.presets import DEMO, presets_of

GUIDE_SEED = 7


def check_help_texts(subject: Subject) -> Problem | None:
    """Check that the scenario has a description, and that each declaration has help text and a valid example."""
    scenario_class = subject.kind
    if not scenario_class.description:
        return Problem(f"{scenario_class.name} has no description; set `description`")
    declared: dict[str, Sequence[Any]] = {
        "parameter": specs(scenario_class.Params),
        "metric": scenario_class.metrics,
        "invariant": scenario_class.invariants,
        "misbehaviour": scenario_class.misbehaviours,
        "command": scenario_class.commands,
    }
    for category, declarations in declared.items():
        for declaration in declarations:
            if not declaration.help:
                return Problem(f"the {category} {declaration.name} has no help text; add a short description")
    commands = {spec.name: spec for spec in scenario_class.commands}
    for spec in scenario_class.commands:
        if not spec.example:
            return Problem(f"the command {spec.name} has no example; add one")
        try:
            parse(spec.example, commands)
        except CommandError as error:
            return Problem(f"the example of {spec.name} is invalid: {error}")
    return None


def check_guide(subject: Subject) -> Problem | None:
    """Check that each fault that the guide declares has its stated effect, with the demo preset and a fixed seed."""
    for fault in guide_faults(subject):
        try:
            claim = next(false_claims(subject.kind, fault, GUIDE_SEED), "")
        except CommandError as error:
            claim = error.message
        if claim:
            return Problem(f"the fault {fault.title!r} of the guide: {claim}", GUIDE_SEED, _demo_params(subject))
    return None


def guide_faults(subject: Subject) -> Sequence[FaultToTry]:
    return declared_faults(subject.kind)


def check_responses(subject: Subject) -> Problem | None:
    """Check that some fault reaches each stop of the declared responses in the demo, and that its sentence fits."""
    for description, sim in response_mistakes(subject.kind, subject.seed):
        if sim is None:
            return Problem(description, subject.seed, _demo_params(subject))
        return Problem(description, sim.seed, _demo_params(subject), tuple(sim.user_commands))
    return None


def _demo_params(subject: Subject) -> dict[str, Any]:
    return dict(presets_of(subject.kind)[DEMO])


def check_displays(subject: Subject) -> Problem | None:
    """Check the `display` of each message class and agent class, and apply it to a run. Neither has to have one."""
    sim = subject.start_run()
    messages = protocol_of(sim).routes
    problems = [*message_class_problems(messages), *rule_problems(messages, sim.params)]
    problems += [problem for kind in dict.fromkeys(map(type, sim.agents)) for problem in agent_class_problems(kind)]
    item_names = ItemNameCheck(sim)
    for _ in range(FRAMES_PER_RUN):
        if problems:
            break
        first_event = sim.events + 1
        sim.run(events=MAX_EVENTS // FRAMES_PER_RUN)
        problems += run_problems(sim, first_event)
        item_names.read(first_event)
    subject.warnings.update(item_names.warnings())
    return Problem(problems[0], sim.seed, dict(subject.params)) if problems else None


def check_tutorials(subject: Subject) -> Problem | None:
    """Return the problem of the first tutorial that does not complete, if any."""
    for tutorial in tutorials_of(subject):
        report_progress()
        try:
            play_headless(subject.kind, tutorial, tutorial.seed)
        except (ScenarioError, CommandError, StateError) as error:
            return Problem(str(error), tutorial.seed, dict(tutorial.params))
    return None


def tutorials_of(subject: Subject) -> list[Experiment]:
    return [experiment for experiment in subject.kind.experiments if experiment.steps]
