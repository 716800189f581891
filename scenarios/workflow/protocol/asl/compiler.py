"""Validates a document and compiles it to a `Definition`."""

from collections.abc import Mapping
from functools import cached_property, lru_cache
from typing import Any

from engine.base.commands.selection import suggest
from engine.base.errors import abbreviate
from scenarios.workflow.protocol.asl import model
from scenarios.workflow.protocol.asl.errors import DocumentError, Problem
from scenarios.workflow.protocol.asl.fields import JSONATA, JSONPATH, Fields, Report
from scenarios.workflow.protocol.asl.json_reader import parse_json
from scenarios.workflow.protocol.asl.map_reader import read_map
from scenarios.workflow.protocol.asl.settings import integer, read_literal
from scenarios.workflow.protocol.asl.source import Document, Location
from scenarios.workflow.protocol.asl.state_readers import READERS
from scenarios.workflow.protocol.asl.values import describe, to_text

MAX_STATES = 2_000
MAX_NAME_LENGTH = 80

_READERS = READERS | {model.Map: read_map}
_TYPES = {kind.__name__: kind for kind in _READERS}
_TOP_LEVEL_FIELDS = ("Comment", "QueryLanguage", "StartAt", "TimeoutSeconds", "Version")


class Definition:
    """A valid state machine. `text` is its source as compact JSON, and `timeout` is in seconds, or 0 for none."""

    def __init__(self, document: Document, name: str) -> None:
        """Compile `document`. Raises DocumentError with all of its errors."""
        compiler = _Compiler(document)
        self.name = name
        self.start, self.timeout = compiler.compile()
        self.states: Mapping[str, model.State] = compiler.states
        self.warnings: tuple[Problem, ...] = (*document.warnings, *sorted(compiler.report.warnings))
        self.text = to_text(document.value)
        self._document = document
        self._locations = {location[-1]: location for location in compiler.report.states}

    def __reduce__(self) -> tuple[Any, ...]:
        return definition_from_text, (self.text, self.name)  # compiled expressions cannot be pickled

    def __repr__(self) -> str:
        return self.name

    def problem_in(self, state: str, message: str) -> Problem:
        """Return `message` with the position of `state` in the file."""
        return self._document.problem(self._locations[state], message)

    @cached_property
    def error_path(self) -> frozenset[str]:
        """The states that can be reached only through a Catch. In a saga, its Tasks are the compensations."""
        states = self.states
        normal = model.reverse_postorder(
            self.start, lambda name: (*states[name].successors(), *states[name].branches())
        )
        return frozenset(states).difference(normal)


@lru_cache(maxsize=32)
def definition_from_text(text: str, name: str) -> Definition:
    """Compile a definition in JSON. Raises DocumentError."""
    return Definition(parse_json(text, name), name)


class _Compiler:
    """Collects the states of all branches."""

    def __init__(self, document: Document) -> None:
        self.document = document
        self.report = Report(document)
        self.language = JSONPATH
        self.states: dict[str, model.State] = {}
        self.locations: dict[str, Location] = {}
        self.unresolved: list[tuple[Location, str, _Branch]] = []  # transitions to a state outside their branch

    def compile(self) -> tuple[str, int]:
        """Return the first state and the timeout of the state machine."""
        root = self.document.value
        if not isinstance(root, dict):
            raise self.document.error(
                (), f"a definition must be an object with StartAt and States, not {describe(root)}"
            )
        if "States" not in root and "StateMachines" in root:
            raise self.document.error((), "this is a mock file; a definition has StartAt and States at its top level")
        fields = Fields(self.report, root, (), "a state machine", JSONPATH)
        self.language = fields.word("QueryLanguage", JSONPATH, JSONATA) or JSONPATH
        fields.has("Version")
        timeout = read_literal(fields, "TimeoutSeconds", integer(0)) or 0
        start = _Branch(self, "", 0).compile(fields)
        self._report_unresolved()
        self._report_duplicates()
        if self.report.errors:
            raise DocumentError(self.report.errors)
        return start, timeout

    def declare(self, name: str, location: Location) -> None:
        """Register a state name. Raises DocumentError if there are too many."""
        if name in self.locations:
            line = self.document.problem(self.locations[name], "").line
            self.report.error(location, f"the state name {name!r} is also used on line {line}; names must be unique")
        if not 0 < len(name) <= MAX_NAME_LENGTH:
            self.report.error(location, f"a state name must have 1 to {MAX_NAME_LENGTH} characters, not {len(name)}")
        self.locations[name] = location
        self.report.states.add(location)
        if len(self.locations) > MAX_STATES:
            raise self.document.error(location, f"the definition is too large: the limit is {MAX_STATES:,} states")

    def _report_unresolved(self) -> None:
        for number, (location, target, branch) in enumerate(self.unresolved):
            if target in self.locations:
                reason = "is in another branch; a transition cannot enter or leave a Parallel or a Map"
            else:  # a suggestion compares all names, so only the first few errors get one
                reason = f"does not exist{suggest(target, branch.names) if number < 10 else ''}"
            self.report.error(location, f"{location[-1]} names the state {abbreviate(target)!r}, which {reason}")

    def _report_duplicates(self) -> None:
        states = set(self.locations.values())
        for location in self.document.duplicates:
            if location in states:
                self.report.error(location, f"the state {location[-1]!r} is defined twice; names must be unique")
            else:
                self.report.warn(location, f"the field {location[-1]!r} occurs twice; the last one is used")


class _Branch:
    """Compiles one `States` object: the top level, a branch of a Parallel, or the processor of a Map."""

    def __init__(self, compiler: _Compiler, parent: str, index: int) -> None:
        self.compiler = compiler
        self.parent = parent
        self.index = index
        self.names: dict[str, Any] = {}  # the states as written
        self.current = ""  # the state that is being compiled

    def compile(self, fields: Fields) -> str:
        """Compile the states, and return the name of the first."""
        report = self.compiler.report
        errors_before = len(report.errors) + len(self.compiler.unresolved)
        states = fields.get("States", dict, required=True)
        self.names = states or {}
        start = self.target(fields, "StartAt", required=True) if states is not None or not fields.has("StartAt") else ""
        fields.finish()
        for name, values in self.names.items():
            self._compile_state(name, values, (*fields.at("States"), name))
        if len(report.errors) + len(self.compiler.unresolved) == errors_before:  # other errors would mislead these
            self._check_graph(start, fields.at("States"))
        return start

    def target(self, fields: Fields, name: str, *, required: bool = False) -> str:
        target = fields.get(name, str, required=required)
        if target is not None and target not in self.names:
            self.compiler.unresolved.append((fields.at(name), target, self))
        return target or ""

    def branch(self, fields: Fields, index: int) -> str:
        return _Branch(self.compiler, self.current, index).compile(fields)

    def _compile_state(self, name: str, values: Any, location: Location) -> None:
        compiler = self.compiler
        if not isinstance(values, dict):
            hint = f"; move {name} out of States" if name in _TOP_LEVEL_FIELDS else ""
            compiler.report.error(location, f"the state {name!r} must be an object, not {describe(values)}{hint}")
            return
        compiler.declare(name, location)
        self.current = name
        fields = Fields(compiler.report, values, location, "a state", compiler.language)
        kind = _TYPES.get(fields.word("Type", *_TYPES, required=True) or "")
        if kind is None:
            if "Type" not in values:
                fields.error("Type", "a state needs the field Type")
            return
        fields.noun = f"a {kind.__name__} state"
        fields.language = fields.word("QueryLanguage", JSONPATH, JSONATA) or compiler.language
        if compiler.language == JSONATA and not fields.is_jsonata:
            message = "AWS rejects a JSONPath state in a JSONata state machine; write the state in JSONata"
            compiler.report.warn_unsupported(fields.at("QueryLanguage"), message)
        members = _READERS[kind](fields, self)
        fields.finish()
        compiler.states[name] = kind(name=name, parent=self.parent, branch=self.index, source=values, **members)

    def _check_graph(self, start: str, location: Location) -> None:
        states, report = self.compiler.states, self.compiler.report
        reached = model.reverse_postorder(start, lambda name: [step.target for step in states[name].transitions()])
        for name in self.names.keys() - reached:
            report.error((*location, name), f"the state {name!r} is unreachable: no path leads to it from {start!r}")
        if all(any(states[name].successors()) for name in self.names):
            report.error(location, 'there is no terminal state; add a Succeed, a Fail or a state with "End": true')
