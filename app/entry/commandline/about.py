"""The subcommands `list`, `describe`, `commands`, `paths` and `check`."""

from __future__ import annotations

from typing import TYPE_CHECKING

import click

from app.base.reports.plaintext import print_text
from app.entry.commandline.options import (
    complete_scenario,
    force_option,
    json_option,
    parse_param_options,
    preset_option,
    print_json,
    print_warnings,
    scenario_argument,
    settings_option,
)
from app.entry.commandline.strict import strict_option, strict_status
from app.entry.commandline.types import Seed, UserPath
from app.program import EXIT_FAILED, PROGRAM
from app.runs.exercises.names import is_exercise_file
from scenarios.definition_files import SCENARIO, is_definition_file

if TYPE_CHECKING:
    from engine.declarations.decorators import Experiment


@click.command()
@scenario_argument
@settings_option
@preset_option
@click.option("--seed", type=Seed(), metavar="N", help="Seed of the first run. Default: 0, or that of an exercise.")
@click.option(
    "--write-mocks",
    metavar="FILE",
    type=UserPath(),
    help="Write generated task results for a definition to FILE, in AWS's mock format, and sample inputs beside it.",
)
@strict_option
@force_option
@json_option
def check(
    scenario: str,
    settings: tuple[str, ...],
    preset: str | None,
    seed: int | None,
    write_mocks: str | None,
    strict: bool,
    force: bool,
    as_json: bool,
) -> int:
    """Check a custom scenario, an exercise or a workflow definition.

    The same seed must give the same run in every process and after restoring a checkpoint. No fault, size or topology
    may cause an exception. Each problem is reported with the seed, parameters and script that reproduce it.

    If SCENARIO is a .json or .yaml file, it is validated as a definition in the Amazon States Language, or as a
    template with such definitions, and run with generated data. Each error is reported with its line and column.

    If SCENARIO is an exercise file, it is played to its end. Each step must complete with one correct answer.

    Exit status: 0 if all checks pass, 1 if a check of a scenario fails or a definition has an evaluation error, 2 for
    an invalid definition or exercise.
    """
    from scenarios.registry import find

    if is_definition_file(scenario):
        from app.entry.commandline.check_definition import check_definition

        if preset:
            raise click.UsageError(f"a definition has no presets; use check {SCENARIO} -p definition={scenario}")
        values = parse_param_options(settings, find(SCENARIO))
        return check_definition(
            scenario, values, mocks=write_mocks, seed=seed or 0, strict=strict, force=force, as_json=as_json
        )
    if write_mocks is not None:
        raise click.UsageError("--write-mocks needs a definition file in place of the scenario, such as order.asl.json")
    if is_exercise_file(scenario):
        from app.entry.commandline.exercises import check_exercise, try_exercise

        check_exercise(try_exercise(scenario, None, settings, preset, seed), as_json=as_json)
        return 0

    from app.entry.commandline.check.checks import run_checks
    from app.entry.commandline.check.report import check_result_data, format_check_result
    from app.entry.commandline.check.subject import Subject
    from scenarios.common.side_by_side import require_one_side
    from scenarios.inputs.parameters import setup_warnings
    from scenarios.presets import with_preset

    scenario_class = find(scenario)
    require_one_side(scenario_class, "check")
    params = with_preset(scenario_class, preset, parse_param_options(settings, scenario_class))
    print_warnings(setup_warnings(scenario_class, [params]))
    reports = []
    subject = Subject(scenario, scenario_class, params, seed or 0)
    for entry, problem in run_checks(subject):
        reports.append(check_result_data(entry, problem))
        if not as_json and (problem is not None or entry.applies_to(subject)):
            print_text(format_check_result(reports[-1], scenario_class))
    print_warnings(list(subject.warnings.values()))
    has_passed = all(entry["passed"] for entry in reports)
    evidence = subject.evidence
    if as_json:
        print_json({"scenario": scenario_class.name, "checks": reports, "evidence": evidence.as_data()})
    elif has_passed:
        print_text("\n" + evidence.report("✓ All checks passed."))
    if not has_passed or evidence.evaluation_error:
        return EXIT_FAILED
    return strict_status(evidence.strict_problem, strict=strict)


@click.command(name="list")
@json_option
def list_scenarios(as_json: bool) -> None:
    """List the scenarios."""
    from app.base.reports.scenario_list import format_scenario_list, scenario_list_data

    if as_json:
        print_json(scenario_list_data())
    else:
        print_text(format_scenario_list())


@click.command(short_help="Show a scenario's parameters, commands and metrics.")
@scenario_argument
@json_option
def describe(scenario: str, as_json: bool) -> None:
    """Show a scenario's parameters, commands, metrics, invariants, experiments and sources."""
    from app.base.reports import output
    from scenarios.registry import find

    scenario_class = find(SCENARIO if is_definition_file(scenario) else scenario)
    if as_json:
        data = output.scenario_description_data(scenario_class)
        print_json({**data, "experiments": list(map(_with_default_keys, data["experiments"]))})
    else:
        print_text(output.format_scenario_description(scenario_class))


def _with_default_keys(experiment: Experiment) -> Experiment:
    """Return `experiment` with the default key in place of each action id in its texts."""
    from msgspec.structs import replace

    from app.entry.commandline.default_keys import with_default_keys

    return replace(experiment, keys=with_default_keys(experiment.keys), then=with_default_keys(experiment.then))


@click.command(name="commands", short_help="Show the syntax of script commands.")
@click.argument("scenario", required=False, shell_complete=complete_scenario)
@json_option
def list_commands(scenario: str | None, as_json: bool) -> None:
    """Show the syntax of the commands for scripts, the command bar and recordings.

    With a SCENARIO, also show its own commands, role selectors and Byzantine modes, and the names of its messages,
    timers, notes and attributes.
    """
    from app.base.reports.command_reference import format_reference, reference_data
    from app.base.reports.output import as_json as to_json
    from scenarios.registry import find

    scenario_class = None if scenario is None else find(scenario)
    print_text(to_json(reference_data(scenario_class)) if as_json else format_reference(scenario_class))


@click.command()
@json_option
def paths(as_json: bool) -> None:
    """Show where settings, themes and runs are stored."""
    from platformdirs import user_state_path

    from app.base.config.settings_file import settings_file
    from app.base.reports.formatting import format_table
    from app.runs.live.saving.recent import autosave_folder
    from app.ui.settings.themes import THEMES_FOLDER

    locations = {
        "settings": settings_file(),
        "themes": settings_file().parent / THEMES_FOLDER,
        "runs": autosave_folder(),
        "state": user_state_path(PROGRAM),
    }
    if as_json:
        print_json({name: str(path) for name, path in locations.items()})
    else:
        print_text(format_table([(name, str(path)) for name, path in locations.items()]))
