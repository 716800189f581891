"""Expresses generated cases as a mock file in the format of Step Functions Local."""

import re
from collections.abc import Container
from itertools import count, groupby
from typing import Any, NamedTuple

from scenarios.workflow.protocol.asl.model import Transition
from scenarios.workflow.protocol.data import RunData, plan_of
from scenarios.workflow.protocol.generation.plan import PlannedCase, tag_of
from scenarios.workflow.protocol.generation.trials import Retried
from scenarios.workflow.protocol.inputs.mocks import outcome_fields
from scenarios.workflow.protocol.outcome import Outcome

FIRST_CASE = "Default"
LAST_INVOCATION = 999


class MockFile(NamedTuple):
    """The `content` of a mock file, and the input for each of its test cases, for which the format has no place."""

    content: dict[str, Any]
    inputs: dict[str, Any]


def mock_file_of(data: RunData, seed: int) -> MockFile:
    """Return a test case for each generated case of `data`. It has the user's own mocks and input where they exist."""
    tag = tag_of(seed, 1)  # the same in all test cases, so that they can share responses and inputs
    tasks = [name for name in data.definition.states if data.generates(name) or name in data.mocks.responses]
    test_cases: dict[str, dict[str, str]] = {}
    responses: dict[str, Any] = {}
    response_names: dict[tuple[str, str], str] = {}
    inputs = {}
    for planned in plan_of(data).cases:
        name = _unused(_case_name(planned) if test_cases else FIRST_CASE, test_cases)
        test_cases[name] = {}
        inputs[name] = planned.case.input(tag) if data.generates_input else data.given_input
        for task in tasks:
            if data.generates(task):
                invocations = range(len(planned.case.responses_of(task)))
                response = _response([planned.case.outcome(task, number, tag) for number in invocations])
            else:
                response = {
                    _key(first, last): outcome_fields(outcome) for first, last, outcome in data.mocks.responses[task]
                }
            key = task, repr(response)
            if key not in response_names:
                suffix = "" if name == FIRST_CASE else f"For{name}"
                response_names[key] = _unused(_identifier(task) + suffix, responses)
                responses[response_names[key]] = response
            test_cases[name][task] = response_names[key]
    machines = {data.definition.name: {"TestCases": test_cases}}
    return MockFile({"StateMachines": machines, "MockedResponses": responses}, inputs)


def _case_name(planned: PlannedCase) -> str:
    match planned.purpose:
        case Retried(state):
            return f"Retry{_identifier(state)}"
        case Transition(source, target, _):
            return f"{_identifier(source)}To{_identifier(target)}"
    return f"Reach{_identifier(str(planned.purpose))}"


def _identifier(name: str) -> str:
    """Return a state name as one word, which is also safe in a file name."""
    return "".join([word[0].upper() + word[1:] for word in re.findall(r"[A-Za-z0-9]+", name)])[:40] or "State"


def _unused(name: str, taken: Container[str]) -> str:
    candidates = (f"{name}{number if number > 1 else ''}" for number in count(1))
    return next(candidate for candidate in candidates if candidate not in taken)


def _response(outcomes: list[Outcome]) -> dict[str, Any]:
    """Return the `outcomes` by ranges of invocations. The last range is long, as AWS's tools do not repeat it."""
    runs = [list(group) for _, group in groupby(enumerate(outcomes), key=lambda entry: repr(entry[1]))]
    response = {}
    for run in runs:
        first, outcome = run[0]
        response[_key(first, max(first, LAST_INVOCATION) if run is runs[-1] else run[-1][0])] = outcome_fields(outcome)
    return response


def _key(first: int, last: int) -> str:
    return str(first) if first == last else f"{first}-{last}"
