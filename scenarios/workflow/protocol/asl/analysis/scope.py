"""The symbols that the fields of one state can read."""

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from msgspec import Struct

from scenarios.workflow.protocol.asl.analysis.formulas import Formula
from scenarios.workflow.protocol.asl.analysis.symbols import UNKNOWN, Absent, Known, Record, Symbol
from scenarios.workflow.protocol.asl.scope import ERROR_OUTPUT, RESULT
from scenarios.workflow.protocol.asl.spelling import closest
from scenarios.workflow.protocol.asl.timestamps import EPOCH


class Read(NamedTuple):
    """The `path` in a `field` of `state` selects `value`. It `is_optional` if it only tests that the value exists."""

    state: str
    field: str
    path: str
    value: Symbol
    is_optional: bool = False

    def __str__(self) -> str:
        return f"the path {self.path} in {self.field} of {self.state}"


class Write(NamedTuple):
    """A ResultPath of `state` puts `value` at `keys` in `data`."""

    state: str
    data: Symbol
    keys: Sequence[str | int]
    value: Symbol


class Compared(NamedTuple):
    """A condition compares the value of `read` with a value like `other`, or with exactly that if it `is_exact`."""

    read: Read
    other: Any
    is_exact: bool


class Findings(Struct):
    """The results of evaluating the expressions of a definition, apart from the needs that the slots hold."""

    input: Symbol  # of the execution
    scopes: dict[object, SymbolicScope] = {}  # by path or JSONata expression: the scope in which it runs
    filters: dict[object, Formula] = {}  # by their place in an expression: the conditions that select items
    reads: dict[object, Read] = {}  # by their place in an expression
    comparisons: dict[object, Compared] = {}  # by their place in an expression
    writes: dict[object, Write] = {}  # by ResultPath
    written_names: dict[str, str] = {}  # the fields of templates, each with the first state that has it
    task_inputs: dict[str, Symbol] = {}  # by state
    filtering_fields: set[tuple[str, str]] = set()  # the states and fields that have a filter


class SymbolicScope(Struct, frozen=True):
    """The counterpart of `Scope` in the state named `state`."""

    findings: Findings
    state: str
    input: Symbol
    data: Symbol
    variables: Mapping[str, Symbol]
    result: Symbol = UNKNOWN
    error_output: Symbol = UNKNOWN
    item: Symbol | None = None

    def root(self, name: str) -> Symbol:
        """Return the start of a path: `$`, `$$`, `$states` or a variable."""
        if name == "$":
            return self.data
        if name == "$$":
            return self._context()
        if name == "$states":
            members = {"input": self.input, RESULT: self.result, ERROR_OUTPUT: self.error_output}
            return Record({**members, "context": self._context()})
        if name[1:] in self.variables:
            return self.variables[name[1:]]
        similar = closest(name[1:], self.variables)
        return Absent(f"no earlier state assigns {name}" + (f", but one assigns ${similar}" if similar else ""))

    def _context(self) -> Symbol:
        time = Known(EPOCH)
        members: dict[str, Symbol] = {
            "Execution": Record({"Input": self.findings.input, "StartTime": time}, base=UNKNOWN),
            "State": Record({"EnteredTime": time}, base=UNKNOWN),
            "Map": Absent("only the ItemSelector of a Map can read its item from the Context Object"),
        }
        if self.item:
            members["Map"] = Record({"Item": Record({"Value": self.item}, base=UNKNOWN)})
        return Record(members, base=UNKNOWN)
