"""A user's script, whose variables take their values from the parameters that the scenario does not have."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import TYPE_CHECKING, Any

from msgspec import Struct

from engine.base.commands.grammar import parse_script
from engine.base.commands.scanner import without_comment
from engine.base.commands.selection import suggest
from engine.base.commands.variables import VARIABLE, explain_missing_value
from engine.base.errors import CommandError, ParameterError, abbreviate
from engine.base.lines import split_lines
from engine.declarations.params import find_spec, has_parameter, similar_parameter
from engine.tools.sweep.ranges import format_value

if TYPE_CHECKING:
    from engine.base.commands.vocabulary import ScheduledCommand
    from engine.declarations.scenario import Scenario


class Script(Struct, frozen=True):
    """The text of a script, and its `source` in error messages. `typed` is as in `parse`."""

    text: str = ""
    source: str = "script"
    typed: bool = False

    def check_names(self, kind: type[Scenario], names: Collection[str]) -> None:
        """Raise ParameterError unless each of the `names`, which the scenario lacks, is a variable of the script."""
        if not names:
            return
        used = [name for line in split_lines(self.text) for name in VARIABLE.findall(without_comment(line))]
        for name in names:
            if name in used:
                continue
            hint = suggest(str(name).lower(), [one for one in used if one not in names])
            if not hint and (not self.text or similar_parameter(kind.Params, name)):
                find_spec(kind.Params, name, kind.name)  # raises the error for a mistyped parameter
            hint = hint or "; use it in a command, or remove it"
            raise ParameterError(f"{kind.name} has no parameter {name!r}, and the script has no ${{{name}}}{hint}")

    def read(self, kind: type[Scenario], variables: Mapping[str, Any]) -> list[ScheduledCommand]:
        """Return the commands for `kind`, with each of the `variables` replaced by its value. Other text is unchanged.

        Raises ParameterError for a variable that the script does not use, and CommandError for an invalid line.
        """
        self.check_names(kind, variables)
        values = {name: _as_text(name, value) for name, value in variables.items()}
        text = VARIABLE.sub(lambda variable: values.get(variable[1], variable[0]), self.text)
        try:
            return parse_script(text, {spec.name: spec for spec in kind.commands}, self.source, typed=self.typed)
        except CommandError as error:
            assert error.line is not None
            _explain_variables(error, without_comment(split_lines(self.text)[error.line - 1]), kind, values)
            raise

    def stored_text(self, kind: type[Scenario], names: Collection[str]) -> str:
        """Return the text for a sweep that sets `names`: the canonical commands, unless a name is a variable."""
        if all(has_parameter(kind.Params, name) for name in names):
            return "\n".join(map(str, self.read(kind, {})))
        return "\n".join(split_lines(self.text)).rstrip()


def _as_text(name: str, value: Any) -> str:
    """Return the text that replaces a variable. Raises ParameterError if it would change the number of lines."""
    text = format_value(value).strip()
    if len(text.splitlines()) != 1:
        raise ParameterError(f"{name}={abbreviate(text)!r} is invalid: a variable of a script needs one line of text")
    return text


def _explain_variables(error: CommandError, line: str, kind: type[Scenario], values: Mapping[str, str]) -> None:
    """Add to `error` what became of the variables in its `line`."""
    names = list(dict.fromkeys(VARIABLE.findall(line)))
    if replaced := [f"{name}={abbreviate(values[name])}" for name in names if name in values]:
        error.message = f"with {', '.join(replaced)}: {error.message}"
        error.column = None  # It counts in the finished line, which the user does not see.
    left = next((name for name in names if name not in values), None)
    if left is not None and has_parameter(kind.Params, left):
        error.message += f". ${{{left}}} has the name of a parameter of {kind.name}; give the variable another name"
    elif left is not None:
        explain_missing_value(error, left)
