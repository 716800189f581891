"""Evaluates templates, paths, intrinsic functions and Choice Rules on symbols."""

import operator
import re
from collections.abc import Sequence
from typing import Any

from scenarios.workflow.protocol.asl import settings
from scenarios.workflow.protocol.asl.analysis import formulas
from scenarios.workflow.protocol.asl.analysis.formulas import Combination, Formula, Not, Pattern, Test
from scenarios.workflow.protocol.asl.analysis.operations import (
    any_member,
    compare,
    contains,
    first_word,
    index_of,
    merge,
    split,
)
from scenarios.workflow.protocol.asl.analysis.scope import Compared, Read, SymbolicScope
from scenarios.workflow.protocol.asl.analysis.symbols import (
    BASE64,
    JSON,
    NUMBER,
    TEXT,
    UNKNOWN,
    Array,
    Encoded,
    Known,
    OneOf,
    Record,
    Repeated,
    Symbol,
    join,
    literal_of,
)
from scenarios.workflow.protocol.asl.aws.shapes import OBJECT
from scenarios.workflow.protocol.asl.conditions import (
    Comparison,
    Junction,
    Negation,
    TypeTest,
    matches_pattern,
    pattern_pieces,
)
from scenarios.workflow.protocol.asl.intrinsics import Call
from scenarios.workflow.protocol.asl.jsonata_expressions import JsonataExpression
from scenarios.workflow.protocol.asl.paths import Path, Step
from scenarios.workflow.protocol.asl.scope import MISSING, Constant, Data, Expression
from scenarios.workflow.protocol.asl.selectors import QUOTED, is_filter, projected_names, unquote
from scenarios.workflow.protocol.asl.settings import Checked
from scenarios.workflow.protocol.asl.templates import ArrayTemplate, ObjectTemplate
from scenarios.workflow.protocol.asl.timestamps import EPOCH, format_timestamp
from scenarios.workflow.protocol.asl.values import from_text


def evaluate(expression: Expression | None, scope: SymbolicScope) -> Symbol:
    """Return the symbol for the value of `expression`, and note in the slots what it needs."""
    match expression:
        case Constant():
            return Known(expression.value, scope.state)
        case Data():
            return scope.data
        case ObjectTemplate():
            for name in expression.members:
                scope.findings.written_names.setdefault(name, scope.state)
            return Record({name: evaluate(member, scope) for name, member in expression.members.items()}, scope.state)
        case ArrayTemplate():
            return Array([evaluate(item, scope) for item in expression.items], scope.state)
        case Checked():
            value = evaluate(expression.source, scope)
            value.expect(expression.kind.example)
            return value
        case Path():
            scope.findings.scopes[expression] = scope
            return _follow(expression, scope)
        case Call():
            return _call(expression.name, [evaluate(argument, scope) for argument in expression.arguments])
        case JsonataExpression():
            from scenarios.workflow.protocol.asl.analysis.jsonata import evaluate_jsonata  # its parser loads slowly

            scope.findings.scopes[expression] = scope
            return evaluate_jsonata(expression, scope)
    return UNKNOWN


# Paths

_OPERAND = rf"{QUOTED}|[^\s()&|=!<>~]+"
_FILTER_CLAUSE = re.compile(rf"({_OPERAND})(?:\s*([=!]=|[<>]=?|=~)\s*({_OPERAND}))?")


def _follow(path: Path, scope: SymbolicScope) -> Symbol:
    value = scope.root(path.root)
    for key in path.keys:
        value = value.child(key)
    start = value
    size = UNKNOWN
    conditions: list[Formula] = []
    for step in path.steps:
        if step.key is not None:
            value = value.child(step.key)
        elif names := projected_names(step.text):
            value = Record({name: value.member(name) for name in names}, scope.state)
        elif is_filter(step.text):
            # A filter tests an object itself. The data of a state is far more often an object than an array.
            is_object = isinstance(value, Record) or value.fixed_type == OBJECT or not (path.keys or conditions)
            value = value if is_object and not value.is_array else value.item()
            conditions.append(_filter(step, value, scope))
            scope.findings.filters[path, step.text] = conditions[-1]
            scope.findings.filtering_fields.add((scope.state, path.field))
        elif step.text == "[*]" and value.fixed_type == OBJECT:
            value = any_member(value)
        elif not step.text.startswith(".."):
            size = value.length() if step.text == "[*]" else UNKNOWN
            value = value.item(_last_index(step.text))
    if path.field:  # an operand of a filter has none
        # The steps are followed exactly only through an array of a known shape, and without a descent.
        is_exact = start.fixed_type and start.is_array and not any(step.text.startswith("..") for step in path.steps)
        scope.findings.reads[path] = Read(scope.state, path.field, path.text, value if is_exact else start)
    if not path.is_definite:
        value = Repeated(value, size)
    if conditions:
        value = formulas.conditional(Combination(conditions, needs_all=True), value, Known([]))
    return value.length() if path.takes_length else value


def _last_index(step: str) -> int | None:
    """Return the index that must exist for a slice or a list of indexes to select something."""
    indexes = re.findall(r"-?\d{1,3}", step.partition(":")[0])
    return max(map(int, indexes), key=abs, default=None)


def _filter(step: Step, item: Symbol, scope: SymbolicScope) -> Formula:
    """Return the condition of a filter. Parentheses and negations inside it are ignored."""

    def operand(text: str) -> Symbol:
        if re.fullmatch(QUOTED, text):
            return Known(unquote(text))
        try:
            if text.startswith("@"):
                return _follow(Path(f"$item{text[1:]}", ""), _with_variable(scope, "item", item))
            return _follow(Path(text, ""), scope) if re.match(r"\$(?!\{)", text) else Known(from_text(text))
        except ValueError:
            return UNKNOWN if text.startswith("@") else Known(text)

    def clause(left: str, relation: str, right: str) -> Formula:
        if not relation:
            return formulas.exists(operand(left))
        if relation == "=~":
            return contains(operand(left), first_word(right.rpartition("/")[0]))
        first, second = operand(left), operand(right)
        if relation == "==" and isinstance(second, OneOf) and (default := literal_of(second)) is not MISSING:
            # One branch sets a default, so the data of the others gets the same value.
            return Combination([compare(side, relation, Known(default)) for side in (first, second)], needs_all=True)
        return compare(first, relation, second)

    alternatives = step.text.partition("?")[2].removesuffix("]").split("||")
    return Combination(
        [Combination([clause(*found) for found in _FILTER_CLAUSE.findall(text)], True) for text in alternatives], False
    )


def _with_variable(scope: SymbolicScope, name: str, value: Symbol) -> SymbolicScope:
    return SymbolicScope(scope.findings, scope.state, scope.input, scope.data, {**scope.variables, name: value})


# Intrinsic functions

_ARGUMENT_EXAMPLES: dict[str, tuple[Any, ...]] = {
    "States.Format": (TEXT,),
    "States.ArrayPartition": ([], NUMBER),
    "States.ArrayContains": ([],),
    "States.ArrayRange": (1, 3, 1),
    "States.ArrayGetItem": ([], 0),
    "States.ArrayLength": ([],),
    "States.ArrayUnique": ([],),
    "States.Base64Encode": (TEXT,),
    "States.Hash": (TEXT, "SHA-256"),
    "States.JsonMerge": ({}, {}, False),
    "States.MathRandom": (1, 10, 1),
    "States.MathAdd": (NUMBER, NUMBER),
    "States.StringSplit": (TEXT, ","),
}


def _call(name: str, arguments: Sequence[Symbol]) -> Symbol:
    for argument, example in zip(arguments, _ARGUMENT_EXAMPLES.get(name, ()), strict=False):
        argument.expect(example)
    match name.removeprefix("States."), arguments:
        case "StringToJson", [text]:
            return text.decoded(JSON)
        case "JsonToString", [value]:
            return Encoded(value, JSON)
        case "Base64Decode", [text]:
            return text.decoded(BASE64)
        case "Base64Encode", [text]:
            return Encoded(text, BASE64)
        case "StringSplit", [text, separators]:
            characters = literal_of(separators)
            return split(text, characters[:1] if isinstance(characters, str) else ",")
        case "Format", [template, value] if literal_of(template) == "{}":
            return join([value, UNKNOWN]) if value.fixed_type else value  # the result is text, whatever the type
        case "Array", items:
            return Array(items)
        case "ArrayPartition", [array, _]:
            return Repeated(array)
        case "ArrayContains", [array, item]:
            return formulas.predicate(compare(array.item(), "=", item))
        case "ArrayGetItem", [array, index]:
            return array.item(index_of(index))
        case "ArrayLength", [array]:
            return array.length()
        case "ArrayUnique", [array]:
            return array
        case "JsonMerge", [first, second, _]:
            return merge(first, second)
        case "MathAdd", numbers:  # the sum is large if they are, so a test of it can steer them
            return join([*numbers, UNKNOWN])
    return UNKNOWN


# Choice Rules

_TYPE_EXAMPLES = {"IsString": TEXT, "IsNumeric": NUMBER, "IsBoolean": True, "IsTimestamp": EPOCH}


def formula_of(condition: Expression, scope: SymbolicScope) -> Formula:
    """Return the formula for the condition of a Choice Rule."""
    reads = scope.findings.reads
    match condition:
        case Junction():
            return Combination([formula_of(part, scope) for part in condition.parts], condition.needs_all)
        case Negation():
            return Not(formula_of(condition.part, scope))
        case TypeTest():
            variable = evaluate(condition.variable, scope)
            if condition.name == "IsPresent":
                reads[condition.variable] = reads[condition.variable]._replace(is_optional=True)
            return _type_test(condition, variable)
        case Comparison():
            variable, other = evaluate(condition.variable, scope), evaluate(condition.other, scope)
            is_exact = (
                condition.kind is settings.STRING
                and condition.compare is operator.eq
                and isinstance(condition.other, Constant)
            )
            example = literal_of(other) if is_exact else condition.kind.example
            read = reads[condition.variable]._replace(value=variable)
            scope.findings.comparisons[condition.variable] = Compared(read, example, is_exact)
            return _comparison(condition, variable, other)
    return formulas.is_true(evaluate(condition, scope))


def _type_test(test: TypeTest, variable: Symbol) -> Formula:
    if test.name == "IsPresent":
        return Test(variable, test.holds, (MISSING,))
    candidates = (_TYPE_EXAMPLES.get(test.name), Pattern(("", "")), NUMBER, None)
    return Test(variable, lambda value: None if value is MISSING else test.holds(value), candidates)


def _comparison(comparison: Comparison, variable: Symbol, other: Symbol) -> Formula:
    kind = comparison.kind

    def holds(left: Any, right: Any) -> bool | None:
        if left is MISSING or right is MISSING:
            return None
        left, right = kind.convert(left), kind.convert(right)
        return left is not None and right is not None and bool(comparison.compare(left, right))

    if isinstance(comparison.other, Constant):
        literal = comparison.other.value
        if comparison.compare is matches_pattern:
            candidates = (Pattern(pattern_pieces(literal)), formulas.OTHER_TEXT, "")
            return Test(variable, lambda value: holds(value, literal), candidates)
        if kind is settings.TIMESTAMP:
            other = Known(format_timestamp(literal))
    return formulas.relation(variable, other, holds, kind.example)
