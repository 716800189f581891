"""Input and output processing: how a state turns its input into arguments, and its result into output.

    JSONPath   input → InputPath → Parameters → work → ResultSelector → ResultPath → OutputPath → output
    JSONata    input → Arguments → work → Output → output

In both languages, Assign reads the result of the work, and its variables are visible from the next state on.
"""

from collections.abc import Collection, Mapping
from typing import Any

from msgspec import Struct

from scenarios.workflow.protocol.asl.fields import Fields
from scenarios.workflow.protocol.asl.paths import Path
from scenarios.workflow.protocol.asl.scope import Constant, Expression, Scope
from scenarios.workflow.protocol.asl.templates import read_path, read_template
from scenarios.workflow.protocol.asl.values import check_payload

_JSONATA_FIELDS = ("Arguments", "Output")
_JSONPATH_FIELDS = ("InputPath", "Parameters", "ResultSelector", "ResultPath", "OutputPath")


class DataFlow(Struct, frozen=True):
    """The compiled data-flow fields of a state, a catcher or a Choice Rule. An absent field is None."""

    input_path: Expression | None = None
    arguments: Expression | None = None  # Parameters or Arguments
    result_selector: Expression | None = None
    result_path: Path | None = None  # the place of the result in the raw input
    discards_result: bool = False  # whether ResultPath is null
    output: Expression | None = None  # OutputPath or Output
    assign: Expression | None = None

    def select_input(self, scope: Scope) -> None:
        """Make the effective input the data of `scope`."""
        if self.input_path:
            scope.data = self.input_path(scope)

    def arguments_in(self, scope: Scope) -> Any:
        """Return what the state passes to its work."""
        if not self.arguments:
            return scope.data
        arguments = self.arguments(scope)
        check_payload(arguments)
        return arguments

    def finish(self, scope: Scope, result: Any) -> tuple[Any, Mapping[str, Any]]:
        """Return the state's output for this `result`, and the variables of the next state."""
        scope.data = scope.result = result
        variables = scope.variables
        if self.assign:
            assigned = self.assign(scope)
            check_payload(assigned)
            variables = {**variables, **assigned}
        if self.result_selector:
            scope.data = self.result_selector(scope)
        if self.result_path:
            scope.data = self.result_path.insert(scope.input, scope.data)
        elif self.discards_result:
            scope.data = scope.input
        output = self.output(scope) if self.output else scope.data
        if output is not scope.input:
            check_payload(output)
        return output, variables


def read_flow(fields: Fields, names: Collection[str], outcome: str = "") -> DataFlow:
    """Compile those of the data-flow fields `names` that belong to the object's query language.

    `outcome` is RESULT or ERROR_OUTPUT if Output and Assign can read that member of `$states`.
    """
    own = _JSONATA_FIELDS if fields.is_jsonata else _JSONPATH_FIELDS
    present = {name for name in names if name in (*own, "Assign") and fields.has(name)}

    def template(name: str, outcome: str = "") -> Expression | None:
        return read_template(fields, name, outcome) if name in present else None

    def path(name: str) -> Expression | None:
        if name not in present:
            return None
        return Constant({}) if fields.values[name] is None else read_path(fields, name)

    if "Assign" in present and {"states", "states.$"} & set(fields.get("Assign", dict) or ()):
        fields.error("Assign", "the variable name 'states' is reserved; choose another name")
    return DataFlow(
        input_path=path("InputPath"),
        arguments=template("Arguments") or template("Parameters"),
        result_selector=template("ResultSelector"),
        result_path=_read_result_path(fields) if "ResultPath" in present else None,
        discards_result="ResultPath" in present and fields.values["ResultPath"] is None,
        output=template("Output", outcome) or path("OutputPath"),
        assign=template("Assign", outcome),
    )


def _read_result_path(fields: Fields) -> Path | None:
    if fields.values["ResultPath"] is None:
        return None
    path = read_path(fields, "ResultPath")
    if path and not path.is_reference:
        fields.error("ResultPath", f"ResultPath must name one place in the input, such as $.result, not {path.text!r}")
    return path
