"""`swarmscope check FILE.asl.json`: validate a workflow definition, run its generated cases, and write mocks for it."""

import json
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import Any, NamedTuple

import click
from msgspec.structs import replace

from app.base.reports.plaintext import print_error, print_text
from app.base.storage.files import STDOUT, open_output, shell_quote
from app.base.system.platforms import program_command
from app.entry.commandline.options import check_outputs, print_json
from app.entry.commandline.strict import strict_status
from app.program import EXIT_FAILED, EXIT_USAGE
from engine.base.plural import abbreviate_list, plural
from engine.declarations.params import read_params
from engine.runtime.observers.evidence import Evidence, RepeatableRun
from scenarios.definition_files import SCENARIO, definition_params
from scenarios.inputs.parameters import input_files
from scenarios.workflow.protocol.asl.errors import DocumentError, Problem
from scenarios.workflow.protocol.data import RunData
from scenarios.workflow.protocol.generation.mock_file import mock_file_of
from scenarios.workflow.protocol.generation.review import Review, review
from scenarios.workflow.protocol.inputs import stacks
from scenarios.workflow.protocol.inputs.loading import load_definition, read_definition
from scenarios.workflow.scenario import Workflow

MAX_PRINTED_ERRORS = 20
MAX_PRINTED_STATES = 8

_SELECTING_PARAMS = ("state_machine", "definition_uri")
_DATA_PARAMS = ("input", "mocks", "test_case")


class _Verdict(NamedTuple):
    """The result for one definition. `machine` is its name in a template, and empty if the file is a definition."""

    machine: str
    states: int = 0
    errors: Sequence[Problem] = ()
    warnings: Sequence[Problem] = ()
    cases: Review = Review(Evidence(), [], [], [])


class _TestCase(NamedTuple):
    """A test case that was written, and the file with its input."""

    name: str
    input: str


def check_definition(
    file: str, params: Mapping[str, str], *, mocks: str | None, seed: int, strict: bool, force: bool, as_json: bool
) -> int:
    """Print the errors and warnings of the definitions in `file`, and return the exit status.

    If they are valid, write generated data to the file `mocks`, unless that is None. Raises SwarmscopeError.
    """
    if unused := [name for name in params if name not in (*_SELECTING_PARAMS, *_DATA_PARAMS)]:
        raise click.UsageError(
            f"-p {unused[0]} has no effect on the check of a definition; use check {SCENARIO} -p definition={file}"
        )
    verdicts = _validate(file, params, seed)
    evidence = sum([verdict.cases.evidence for verdict in verdicts], Evidence())
    errors = [problem for verdict in verdicts for problem in verdict.errors]
    test_cases = [] if errors or mocks is None else _write_mocks(file, params, mocks, seed, force=force)
    if as_json:
        written = {"mocks": mocks, "test_cases": [case._asdict() for case in test_cases]} if test_cases else {}
        print_json({**_as_data(file, verdicts), "evidence": evidence.as_data(), **written})
    else:
        _print_verdicts(file, verdicts)
        _print_problems(errors)
        if not errors:
            print_text(evidence.report("✓ No evaluation error found."))
        if mocks and test_cases:
            _print_test_cases(file, params, mocks, test_cases)
    if errors:
        return EXIT_USAGE
    return EXIT_FAILED if evidence.evaluation_error else strict_status(evidence.strict_problem, strict=strict)


def _validate(file: str, params: Mapping[str, str], seed: int) -> list[_Verdict]:
    """Validate the definition in `file` or, in a template, the selected state machine or else all of them."""
    try:
        document = read_definition(file)
        machines = [params.get("state_machine", "")]
        if stacks.is_template(document) and not any(machines):
            machines = [stacks.choose_machine(document, "")] if params else stacks.machine_names(document)
    except DocumentError as error:
        return [_Verdict("", errors=error.problems)]
    return [_validate_machine(file, {**params, "state_machine": name} if name else params, seed) for name in machines]


def _validate_machine(file: str, params: Mapping[str, str], seed: int) -> _Verdict:
    machine = params.get("state_machine", "")
    try:
        definition = load_definition(file, machine, params.get("definition_uri", ""))
    except DocumentError as error:
        return _Verdict(machine, errors=error.problems)
    values = {**definition_params(file), **params}
    data = _load_data(values)
    cases = review(data)
    if cases.errors:
        first = cases.errors[0]
        all_cases = {**values, "executions": str(cases.evidence.runs)}
        failure = RepeatableRun(f"{first.label}, line {first.line}", seed, all_cases, script=())
        cases = cases._replace(evidence=replace(cases.evidence, evaluation_error=failure))
    return _Verdict(machine, len(definition.states), warnings=[*definition.warnings, *data.warnings()], cases=cases)


def _load_data(values: Mapping[str, str]) -> RunData:
    return read_params(Workflow.Params, values, SCENARIO).load().data


def _as_data(file: str, verdicts: Sequence[_Verdict]) -> dict[str, Any]:
    """Return the result as `--json` prints it.

    For a template, each entry of a list also names its `state_machine`, and each problem its `file`.

    Keys:
        definition: The name of the file.
        valid: Whether the definition has no errors.
        errors, warnings: The `line`, `column` and `message` of each.
        evaluation_errors: The same for each path or expression that failed with the generated data.
        unreached: Each `state` that no case reached.
        unknown_result_shapes: Each `state` that calls an action whose result Swarmscope does not know.
        state_machines: Only for a template: the names of its state machines.
        evidence: [What the runs have checked](#evidence).
        mocks, test_cases: Only with `--write-mocks`: the name of the mock file, and the cases that it holds.
    """

    def entries(problems: Sequence[Problem], machine: str) -> list[dict[str, Any]]:
        return [
            {"line": problem.line, "column": problem.column, "message": problem.message}
            | ({"file": problem.label, "state_machine": machine} if machine else {})
            for problem in problems
        ]

    def states(names: Sequence[str], machine: str) -> list[dict[str, str]]:
        return [{"state": name} | ({"state_machine": machine} if machine else {}) for name in names]

    errors = [entry for verdict in verdicts for entry in entries(verdict.errors, verdict.machine)]
    warnings = [entry for verdict in verdicts for entry in entries(verdict.warnings, verdict.machine)]
    machines = {"state_machines": [verdict.machine for verdict in verdicts]} if verdicts[0].machine else {}
    return {
        "definition": file,
        "valid": not errors,
        "errors": errors,
        "warnings": warnings,
        "evaluation_errors": [entry for one in verdicts for entry in entries(one.cases.errors, one.machine)],
        "unreached": [entry for one in verdicts for entry in states(one.cases.unreached, one.machine)],
        "unknown_result_shapes": [entry for one in verdicts for entry in states(one.cases.unknown_shapes, one.machine)],
        **machines,
    }


def _print_verdicts(file: str, verdicts: Sequence[_Verdict]) -> None:
    for verdict in verdicts:
        if not verdict.errors:
            for problem in verdict.warnings:
                print_error(f"warning: {problem}")
            subject = f"{verdict.machine} in {file}" if verdict.machine else file
            if errors := verdict.cases.errors:
                print_text(f"✗ {subject} has {plural(len(errors), 'evaluation error')}")
            else:
                print_text(f"✓ {subject} is a valid definition with {plural(verdict.states, 'state')}")
            _print_cases(verdict.cases)


def _print_cases(cases: Review) -> None:
    reached = (
        f"did not reach {abbreviate_list(cases.unreached, MAX_PRINTED_STATES)}"
        if cases.unreached
        else "reached every state"
    )
    print_text(f"  {plural(cases.evidence.runs, 'generated case')} {reached}")
    if cases.unknown_shapes:
        print_text(
            f"  Results of unknown shape were not checked: {abbreviate_list(cases.unknown_shapes, MAX_PRINTED_STATES)}"
        )
    _print_problems(cases.errors)


def _print_problems(errors: Sequence[Problem]) -> None:
    for problem in errors[:MAX_PRINTED_ERRORS]:
        print_error(str(problem))
    if len(errors) > MAX_PRINTED_ERRORS:
        print_error(f"and {plural(len(errors) - MAX_PRINTED_ERRORS, 'more error')}; --json lists all")


def _write_mocks(file: str, params: Mapping[str, str], mocks: str, seed: int, *, force: bool) -> list[_TestCase]:
    """Write the mock file and, beside it, each distinct input. No file is written unless all names are free."""
    path = Path(mocks)
    if mocks == STDOUT or (path.exists() and not path.is_file()):
        raise click.UsageError("--write-mocks writes inputs beside the mock file; name a file such as mocks.json")
    values = {**definition_params(file), **params}
    generated = mock_file_of(_load_data(values), seed)
    input_names: dict[str, str] = {}  # by text
    test_cases = []
    for name, input in generated.inputs.items():
        suffix = f".{name}.input.json" if input_names else ".input.json"
        input_name = input_names.setdefault(_as_text(input), f"{mocks.removesuffix('.json')}{suffix}")
        test_cases.append(_TestCase(name, input_name))
    texts = {mocks: _as_text(generated.content), **{name: text for text, name in input_names.items()}}
    check_outputs(list(texts), input_files(Workflow, values).values())
    with ExitStack() as files:
        for name, text in texts.items():
            stream = files.enter_context(open_output(name, force=force))
            stream.write(text)
            stream.flush()  # so that a full disk shows before any file takes its name
    return test_cases


def _as_text(value: Any) -> str:
    return json.dumps(value, ensure_ascii=False, indent=2) + "\n"


def _print_test_cases(file: str, params: Mapping[str, str], mocks: str, test_cases: Sequence[_TestCase]) -> None:
    print_text(f"Wrote {plural(len(test_cases), 'test case')} with generated data to {mocks}. Edit them, and run:")
    selection = {name: params[name] for name in _SELECTING_PARAMS if name in params}
    for case in test_cases:
        settings = {**selection, "mocks": mocks, "test_case": case.name, "input": case.input}
        options = " ".join([f"-p {shell_quote(f'{name}={value}')}" for name, value in settings.items()])
        print_text(f"  {program_command()} run {shell_quote(file)} {options}")
