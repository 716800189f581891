"""Evaluates the intrinsic functions of a CloudFormation template, as far as that is possible without deploying it."""

import re
from collections.abc import Mapping
from typing import Any

from scenarios.workflow.protocol.asl.values import (
    MAX_DEPTH,
    MAX_PAYLOAD_BYTES,
    PLACEHOLDER,
    as_text,
    is_placeholder,
    to_text,
)

MAX_TEXT_LENGTH = 8 * MAX_PAYLOAD_BYTES  # characters that the functions of one state machine may produce

_NO_VALUE: Any = object()
_PSEUDO_PARAMETERS = {
    "AWS::AccountId": "123456789012",
    "AWS::NoValue": _NO_VALUE,
    "AWS::Partition": "aws",
    "AWS::Region": "us-east-1",
    "AWS::URLSuffix": "amazonaws.com",
}
_VARIABLE = re.compile(r"\$\{(!?)([^{}\n]+)\}")
_LOOKUPS = ("FindInMap", "ImportValue", "Select")  # their placeholders include the arguments, so that they differ


class ResolutionError(ValueError):
    """Functions or substitutions that refer to themselves, or that produce too much text."""


class Resolver:
    """Replaces functions by their values. A parameter has its Default, and an unknown value is a placeholder.

    Its methods raise ResolutionError.
    """

    def __init__(self, template: Mapping[str, Any]) -> None:
        self._values = dict(_PSEUDO_PARAMETERS)
        for name, parameter in as_object(template.get("Parameters")).items():
            if (default := _default_of(as_object(parameter))) is not None:
                self._values[name] = default
        self._mappings = template.get("Mappings")
        self._conditions = as_object(template.get("Conditions"))
        self._truths: dict[str, bool | None] = {}
        self._open_conditions: list[str] = []  # those that are being evaluated
        self._unknown_names: set[str] = set()  # the placeholders that functions have produced
        self._depth = 0
        self._length = 0
        self.unknown_conditions: dict[str, None] = {}
        """The conditions that depend on an unknown value, and have counted as true."""

    def resolve(self, value: Any) -> Any:
        """Return `value` without functions."""
        if isinstance(value, list):
            return [item for item in map(self.resolve, value) if item is not _NO_VALUE]
        if not isinstance(value, dict):
            return value
        if is_function(value):
            ((name, argument),) = value.items()
            return self._call(name.removeprefix("Fn::"), argument)
        members = {key: self.resolve(member) for key, member in value.items()}
        return {key: member for key, member in members.items() if member is not _NO_VALUE}

    def _call(self, name: str, argument: Any) -> Any:
        if name != "If":  # which evaluates only one of its branches
            argument = self.resolve(argument)
        match name, argument:
            case "Ref", str(target):
                return self._counted(self._values[target]) if target in self._values else self._placeholder(target)
            case "GetAtt", str(target):
                return self._placeholder(target)
            case "GetAtt", [str(resource), str(attribute)]:
                return self._placeholder(f"{resource}.{attribute}")
            case "Sub", str(text):
                return self._sub(text, self._values)
            case "Sub", [str(text), dict(variables)]:
                return self._sub(text, self._values | variables)
            case "Join", [str(separator), list(parts)]:
                self._counted(separator, times=len(parts))
                return separator.join(map(as_text, parts))
            case "Split", [str(separator), str(text)] if separator and _is_known(text):
                return text.split(separator)
            case "Select", [index, list(items)] if as_text(index) in map(str, range(len(items))):
                return items[int(index)]
            case "If", [condition, if_true, if_false]:
                return self.resolve(if_true if self._counts_as_true(as_text(condition)) else if_false)
            case "FindInMap", [mapping, key, field, *options]:
                if (found := self._find_in_map([mapping, key, field], options)) is not None:
                    return self._counted(found)
            case "ToJsonString", value if value is not _NO_VALUE:
                return self._counted(to_text(value))
        words = re.findall(r"\w[\w:/-]*", to_text(argument)) if name in _LOOKUPS and argument is not _NO_VALUE else []
        return self._placeholder(".".join([name, *words]))

    def _placeholder(self, name: str) -> str:
        self._unknown_names.add(name)
        return f"${{{name}}}"

    def _find_in_map(self, keys: list[Any], options: list[Any]) -> Any:
        """Return a value of Mappings, or None if it is unknown."""
        if not _is_known(keys):
            return None
        value = self._mappings
        for key in keys:
            value = as_object(value).get(as_text(key))
        return as_object(options[0]).get("DefaultValue") if value is None and options else value

    def _sub(self, text: str, variables: Mapping[str, Any]) -> str:
        def replacement(match: re.Match[str]) -> str:
            if match[1]:
                return f"${{{match[2]}}}"
            value = variables.get(match[2], _NO_VALUE)
            if value is _NO_VALUE or is_placeholder(value):
                return self._placeholder(match[2])
            return str(self._counted(as_text(value)))

        return _VARIABLE.sub(replacement, text)

    # Conditions

    def _counts_as_true(self, condition: str) -> bool:
        truth = self._condition(condition)
        if truth is None:
            self.unknown_conditions[condition] = None
        return truth is not False

    def _condition(self, name: str) -> bool | None:
        """Return the value of the condition `name`, or None if it is unknown."""
        if name not in self._truths:
            if name in self._open_conditions:
                raise ResolutionError(f"the condition {name} depends on itself")
            self._open_conditions.append(name)
            self._truths[name] = self._truth(self._conditions.get(name))
            self._open_conditions.pop()
        return self._truths[name]

    def _truth(self, expression: Any) -> bool | None:
        self._depth += 1
        if self._depth > MAX_DEPTH // 2:
            raise ResolutionError(f"its conditions are nested too deeply: the limit is {MAX_DEPTH // 2} levels")
        truth = None
        match expression:
            case bool():
                truth = expression
            case {"Condition": str(name)} | {"Fn::Condition": str(name)}:
                truth = self._condition(name)
            case {"Fn::Equals": [_, _] as operands}:
                values = self.resolve(operands)
                if len(values) == 2 and _is_known(values):
                    truth = as_text(values[0]) == as_text(values[1])
            case {"Fn::Not": [operand]}:
                truth = None if (inner := self._truth(operand)) is None else not inner
            case {"Fn::And": list(operands)} | {"Fn::Or": list(operands)}:
                decisive = "Fn::Or" in expression
                truths = [self._truth(operand) for operand in operands]
                truth = decisive if decisive in truths else None if None in truths else not decisive
        self._depth -= 1
        return truth

    # DefinitionSubstitutions

    def substitute(self, text: str, substitutions: Mapping[str, Any]) -> str:
        """Return the text of a definition with its DefinitionSubstitutions applied.

        AWS replaces them before it parses the text, and also within each other's values.
        """
        expanded: dict[str, str] = {}

        def replacement(match: re.Match[str]) -> str:
            name = match[2]
            if match[1] or name not in substitutions:
                return match[0]
            if name not in expanded:
                expanded[name] = self._expand(name, substitutions)
            return match[0] if is_placeholder(expanded[name]) else str(self._counted(expanded[name]))

        return _VARIABLE.sub(replacement, text)

    def _expand(self, name: str, substitutions: Mapping[str, Any]) -> str:
        """Return the value of the substitution `name`, with the other substitutions applied to it."""

        def replacement(match: re.Match[str]) -> str:
            if match[1] or match[2] not in substitutions or match[2] in self._unknown_names:
                return match[0]
            return str(self._counted(as_text(substitutions[match[2]])))

        text = as_text(substitutions[name])
        for _ in range(MAX_DEPTH):
            previous, text = text, _VARIABLE.sub(replacement, text)
            if text == previous:
                return text
        raise ResolutionError(f"the substitution {name} leads to one that contains itself")

    def _counted(self, value: Any, times: int = 1) -> Any:
        """Count the length of a value that a function produces, because nested functions multiply it."""
        self._length += 0 if value is _NO_VALUE else times * len(as_text(value))
        if self._length > MAX_TEXT_LENGTH:
            raise ResolutionError(f"its functions produce too much text: the limit is {MAX_TEXT_LENGTH:,} characters")
        return value


def is_function(value: Any) -> bool:
    """Return whether `value` is a call of an intrinsic function."""
    return isinstance(value, dict) and len(value) == 1 and any(key == "Ref" or key.startswith("Fn::") for key in value)


def as_object(value: Any) -> dict[str, Any]:
    """Return `value` if it is an object, and otherwise an empty one."""
    return value if isinstance(value, dict) else {}


def _default_of(parameter: Mapping[str, Any]) -> str | list[str] | None:
    """Return the value that `parameter` has by default, or None if that is unknown."""
    kind, default = as_text(parameter.get("Type")), parameter.get("Default")
    if default is None or kind.startswith("AWS::SSM::Parameter::Value"):  # its Default is a key of Parameter Store
        return None
    if kind == "CommaDelimitedList" or kind.startswith("List<"):
        return [item.strip() for item in as_text(default).split(",")]
    return as_text(default)


def _is_known(value: Any) -> bool:
    return not any(map(PLACEHOLDER.search, map(as_text, value if isinstance(value, list) else [value])))
