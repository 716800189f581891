"""Task results from a mock file in the format of Step Functions Local."""

import re
from collections.abc import Mapping
from typing import Any, NamedTuple

from msgspec import Struct

from engine.base.commands.selection import suggest
from engine.base.errors import FileError, abbreviate
from engine.base.plural import abbreviate_list
from scenarios.inputs.text import MEGABYTE, FileType
from scenarios.workflow.protocol.asl.aws.integrations import default_result
from scenarios.workflow.protocol.asl.documents import is_inline_object, read_document
from scenarios.workflow.protocol.asl.execution import TaskRequest
from scenarios.workflow.protocol.asl.json_reader import parse_json
from scenarios.workflow.protocol.asl.source import Document, Location
from scenarios.workflow.protocol.asl.values import describe
from scenarios.workflow.protocol.outcome import Outcome

MOCK_FILE = FileType("mock file", 5 * MEGABYTE)

_INVOCATIONS = re.compile(r"([0-9]{1,12})(?:\s*-\s*([0-9]{1,12}))?")


class MockedResponse(NamedTuple):
    """The outcome of the invocations from `first` to `last`, counted from 0."""

    first: int
    last: int
    outcome: Outcome


class Mocks(Struct, frozen=True):
    """The responses of one test case by state name, in the order of their invocations."""

    responses: Mapping[str, tuple[MockedResponse, ...]] = {}

    def outcome(self, task: TaskRequest) -> Outcome:
        """Return the outcome of `task`. An invocation that is not listed repeats the response before it."""
        for response in reversed(self.responses.get(task.state, ())):
            if response.first <= task.invocation:
                return response.outcome
        return Outcome(default_result(task.resource))


def load_mocks(source: str, machine: str, test_case: str) -> Mocks:
    """Read a test case of the file's only state machine, or of the one named `machine`. Raises FileError."""
    document, case_at = _find_case(source, machine, test_case)
    responses = {}
    for state, name in _object(document, case_at, may_be_empty=True).items():
        known = _object(document, ("MockedResponses",))
        if not isinstance(name, str) or name not in known:
            hint = suggest(name, known) if isinstance(name, str) else ""
            raise document.error((*case_at, state), f"{describe(name)} is not a name in MockedResponses{hint}")
        responses[state] = _read_responses(document, ("MockedResponses", name))
    return Mocks(responses)


def mocks_excerpt(source: str, machine: str, test_case: str) -> dict[str, Any]:
    """Return a mock file that has only the test case that `load_mocks` reads, and its responses. Raises FileError."""
    _, case_at = _find_case(source, machine, test_case)
    responses = load_mocks(source, machine, test_case).responses
    return {
        "StateMachines": {case_at[1]: {"TestCases": {case_at[-1]: {state: state for state in responses}}}},
        "MockedResponses": {
            state: {f"{one.first}-{one.last}": outcome_fields(one.outcome) for one in responses[state]}
            for state in responses
        },
    }


def outcome_fields(outcome: Outcome) -> dict[str, Any]:
    """Return `outcome` as a mock file states it."""
    return {"Throw": {"Error": outcome.error, "Cause": outcome.cause}} if outcome.error else {"Return": outcome.result}


def _find_case(source: str, machine: str, test_case: str) -> tuple[Document, Location]:
    """Return the mock file, and the location of the test case in it."""
    document = parse_json(source, "mocks") if is_inline_object(source) else read_document(source, MOCK_FILE)
    path = document.label
    machines = _object(document, ("StateMachines",))
    cases_at = ("StateMachines", _choose_machine(path, list(machines), machine), "TestCases")
    return document, (*cases_at, _choose_case(path, list(_object(document, cases_at)), test_case))


def _object(document: Document, location: Location, *, may_be_empty: bool = False) -> dict[str, Any]:
    """Return the object at `location`. Raises DocumentError if there is none."""
    value = document.value
    for depth, key in enumerate(location):
        if not isinstance(value, dict) or key not in value:
            owner = location[depth - 1] if depth else "a mock file"
            raise document.error(location[:depth], f"{owner} must be an object with the field {key}")
        value = value[key]
    if not isinstance(value, dict):
        raise document.error(location, f"{location[-1]} must be an object, not {describe(value)}")
    if not value and not may_be_empty:
        raise document.error(location, f"{location[-1]} must not be empty")
    return value


def _choose_machine(path: str, names: list[str], machine: str) -> str:
    if len(names) == 1:
        return names[0]
    matches = [name for name in names if name == machine] or [name for name in names if _fold(name) == _fold(machine)]
    if len(matches) != 1:
        raise FileError(
            f"{path} has several state machines ({abbreviate_list(names, 5)}), and none is named {machine!r}; "
            "name the definition file after one of them"
        )
    return matches[0]


def _fold(name: str) -> str:
    return re.sub(r"[\W_]", "", name).casefold()


def _choose_case(path: str, names: list[str], test_case: str) -> str:
    if test_case in names:
        return test_case
    if test_case:
        hint = suggest(test_case, names) or f"; it has {abbreviate_list(names, 10)}"
        raise FileError(f"{path} has no test case {abbreviate(test_case)!r}{hint}")
    if len(names) > 1:
        raise FileError(f"{path} has several test cases; set test_case to one of {abbreviate_list(names, 10)}")
    return names[0]


def _read_responses(document: Document, location: Location) -> tuple[MockedResponse, ...]:
    ranges = []
    for key in _object(document, location):
        match = _INVOCATIONS.fullmatch(key)
        if match is None or int(match[2] or match[1]) < int(match[1]):
            message = f'{abbreviate(key)!r} is not an invocation such as "0" or a range such as "1-3"'
            raise document.error((*location, key), message)
        ranges.append((int(match[1]), int(match[2] or match[1]), key))
    responses: list[MockedResponse] = []
    for first, last, key in sorted(ranges):
        if responses and first <= responses[-1].last:
            raise document.error((*location, key), f"the invocation {first} has two responses; remove one")
        responses.append(MockedResponse(first, last, _read_outcome(document, (*location, key))))
    return tuple(responses)


def _read_outcome(document: Document, location: Location) -> Outcome:
    fields = _object(document, location)
    if ("Return" in fields) == ("Throw" in fields):
        raise document.error(location, "a mocked response needs either Return or Throw")
    if "Return" in fields:
        return Outcome(fields["Return"])
    thrown = _object(document, (*location, "Throw"))
    error, cause = thrown.get("Error"), thrown.get("Cause", "")
    if not (error and isinstance(error, str) and isinstance(cause, str)):
        raise document.error((*location, "Throw"), "Throw needs an Error and may have a Cause, both as strings")
    return Outcome(error=error, cause=cause)
