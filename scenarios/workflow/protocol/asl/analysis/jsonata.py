"""Evaluates JSONata on symbols. The syntax tree comes from jsonata-python, which loads slowly."""

import re
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import lru_cache, reduce
from typing import Any

from jsonata.parser import Parser

from scenarios.workflow.protocol.asl.analysis import formulas
from scenarios.workflow.protocol.asl.analysis.formulas import Combination, Not, Test, is_true, predicate
from scenarios.workflow.protocol.asl.analysis.operations import (
    ORDERINGS,
    any_member,
    compare,
    contains,
    first_word,
    index_of,
    merge,
    split,
)
from scenarios.workflow.protocol.asl.analysis.scope import Compared, Read, SymbolicScope
from scenarios.workflow.protocol.asl.analysis.slots import Slot
from scenarios.workflow.protocol.asl.analysis.symbols import (
    BASE64,
    JSON,
    NUMBER,
    TEXT,
    UNKNOWN,
    Absent,
    Array,
    Composite,
    Encoded,
    Known,
    Record,
    Repeated,
    Symbol,
    join,
    leaves,
    literal_of,
)
from scenarios.workflow.protocol.asl.aws import shapes
from scenarios.workflow.protocol.asl.jsonata_expressions import JsonataExpression
from scenarios.workflow.protocol.asl.scope import MISSING
from scenarios.workflow.protocol.asl.timestamps import EPOCH, unix_millis
from scenarios.workflow.protocol.asl.values import is_number

MAX_NODES = 5_000  # that one expression evaluates
MAX_CALL_DEPTH = 4

Node = Any
"""A node of the syntax tree."""
Variables = dict[str, Symbol]


def evaluate_jsonata(expression: JsonataExpression, scope: SymbolicScope) -> Symbol:
    """Return the symbol for the value of `expression`, and note in the slots what it needs."""
    with suppress(RecursionError):
        if tree := _syntax_tree(expression.source):
            return _Evaluator(expression, scope).run(tree)
    return UNKNOWN


@lru_cache(maxsize=1024)
def _syntax_tree(source: str) -> Node:
    try:
        return Parser().parse(source)
    except Exception:  # the expression is valid, but this parser has gaps, and raises errors of many types
        return None


class _Sequence(Composite):
    """The matches of a path. JSONata uses a sequence both as an array and, if it has one item, as that item."""

    def __init__(self, element: Symbol, size: Symbol = UNKNOWN) -> None:
        self._element = element
        self._size = size

    @property
    def is_array(self) -> bool:
        return True

    def options(self) -> Sequence[Symbol]:
        return (self._element,)

    def item(self, index: int | None = None) -> Symbol:
        return self._element

    def length(self) -> Symbol:
        return self._size

    def expect(self, example: Any) -> None:
        if example != []:
            self._element.expect(example[0] if isinstance(example, list) else example)


class _Function(Symbol):
    """A function that the expression defines."""

    def __init__(self, node: Node, context: Symbol, variables: Variables) -> None:
        self.node = node
        self.context = context
        self.variables = variables


def _each(value: Symbol, step: Callable[[Symbol], Symbol]) -> Symbol:
    """Apply a step of a path to `value`, or to its items if it is an array."""
    return _Sequence(step(value.item()), value.length()) if value.is_array else step(value)


def _items_of(value: Symbol) -> Symbol:
    return value.item() if value.is_array else value


def _item(value: Symbol, index: int | None = None) -> Symbol:
    """Return an item of `value`. JSONata treats any other value as an array with that one item."""
    is_single = not value.is_array and (value.fixed_type or isinstance(value, (Known, Record)))
    return value if is_single else value.item(index)


def _member(value: Symbol, name: str) -> Symbol:
    """Return a field of `value`. JSONata looks for it in the items of an array, at any depth."""
    if value.is_array and any(leaf.fixed_type == shapes.ARRAY or isinstance(leaf, Known) for leaf in leaves(value)):
        return join([_member(leaf.item(), name) if leaf.is_array else leaf.member(name) for leaf in leaves(value)])
    return value.member(name)


def _path_text(node: Node) -> str:
    """Return the names in a path or a variable, without its filters."""
    steps = node.steps if node.type == "path" else [node]
    prefixes = {"name": "", "variable": "$"}
    return ".".join([prefixes[step.type] + step.value if step.type in prefixes else "…" for step in steps])


class _Evaluator:
    """Evaluates one expression. Both arms of a condition are evaluated, and a function runs once for all items."""

    def __init__(self, expression: JsonataExpression, scope: SymbolicScope) -> None:
        self.expression = expression
        self.scope = scope
        self.nodes = 0
        self.call_depth = 0
        self.reads: dict[Node, Read] = {}
        self.tested: set[Node] = set()  # the nodes whose existence the expression tests
        self.first_steps: set[Node] = set()  # of paths

    def run(self, tree: Node) -> Symbol:
        """Evaluate the whole expression, and add what it reads to the findings."""
        value = self.evaluate(tree, UNKNOWN, {})
        guards = tuple([f"{read.path}." for node, read in self.reads.items() if node in self.tested])
        for node, read in self.reads.items():
            is_optional = f"{read.path}.".startswith(guards)
            self.scope.findings.reads[self.expression, node] = read._replace(is_optional=is_optional)
        return value

    def note_read(self, node: Node, value: Symbol) -> None:
        if node in self.reads:  # in a function that is called again
            value = join([self.reads[node].value, value])
        self.reads[node] = Read(self.scope.state, self.expression.field, _path_text(node), value)

    def note_comparison(self, node: Node) -> None:
        for side, other in ((node.lhs, node.rhs), (node.rhs, node.lhs)):
            if (
                side in self.reads
                and other.type in ("string", "number", "value")
                and isinstance(other.value, (str, int, float))
            ):
                compared = Compared(self.reads[side], other.value, is_exact=node.value not in ORDERINGS)
                self.scope.findings.comparisons[self.expression, node] = compared

    def evaluate(self, node: Node, context: Symbol, variables: Variables) -> Symbol:
        self.nodes += 1
        if node is None or self.nodes > MAX_NODES:
            return UNKNOWN
        value = self.filtered(self.primary(node, context, variables), node, variables)
        if node.type in ("path", "variable") and node not in self.first_steps:
            self.note_read(node, value)
        if node.group:
            self.object(node.group, _items_of(value), variables)
            return UNKNOWN
        return value

    def primary(self, node: Node, context: Symbol, variables: Variables) -> Symbol:
        def evaluate(child: Node) -> Symbol:
            return self.evaluate(child, context, variables)

        match node.type, node.value:
            case "string" | "number" | "value" | "regex", value:
                return Known(value)
            case "name", name:
                return _member(context, name)
            case "variable", "":
                return context
            case "variable", name:
                if name in variables:
                    return variables[name]
                is_outer = name in self.scope.variables or self.expression.needs_variable(name)
                return self.scope.root(f"${name}") if is_outer else UNKNOWN
            case "path", _:
                return self.path(node.steps, context, variables)
            case "wildcard", _:
                return join(context.fields.values()) if isinstance(context, Record) else any_member(context)
            case "descendant", _:  # the value is one of its own descendants
                return join([context, UNKNOWN])
            case "unary", "{":
                return self.object(node, context, variables)
            case "unary", "[":
                items = [evaluate(item) for item in node.expressions]
                is_flat = not any(item.is_array for item in items)
                return Array(items, self.scope.state) if is_flat else Repeated(join(map(_items_of, items)))
            case "unary", "-":
                evaluate(node.expression).expect(NUMBER)
            case "binary", operator:
                left, right = evaluate(node.lhs), evaluate(node.rhs)
                if operator in ("=", "!=", *ORDERINGS):
                    self.note_comparison(node)
                return _binary(operator, left, right)
            case "condition", _:
                self.tested.add(node.condition)
                otherwise = evaluate(node._else) if node._else else Absent()
                return formulas.conditional(is_true(evaluate(node.condition)), evaluate(node.then), otherwise)
            case "block", _:
                inner = dict(variables)
                return [UNKNOWN, *[self.evaluate(part, context, inner) for part in node.expressions]][-1]
            case "bind", _:
                variables[node.lhs.value] = evaluate(node.rhs)
                return variables[node.lhs.value]
            case "lambda", _:
                return evaluate(node.body) if node.thunk else _Function(node, context, variables)
            case "function", _:
                if node.procedure.value == "exists":
                    self.tested.update(node.arguments)
                return self.call(
                    node.procedure, [evaluate(argument) for argument in node.arguments], context, variables
                )
            case "apply", _ if node.rhs.type == "function":
                arguments = [evaluate(argument) for argument in (node.lhs, *node.rhs.arguments)]
                return self.call(node.rhs.procedure, arguments, context, variables)
            case "apply", _ if node.rhs.type == "transform":
                original = evaluate(node.lhs)
                original.expect({})
                self.evaluate(
                    node.rhs.update, _items_of(self.evaluate(node.rhs.pattern, original, variables)), variables
                )
                return join([original, UNKNOWN])  # it may have new fields
            case "apply", _:
                return self.call(node.rhs, [evaluate(node.lhs)], context, variables)
        return UNKNOWN

    def path(self, steps: Sequence[Node], context: Symbol, variables: Variables) -> Symbol:
        variables = dict(variables)
        self.first_steps.add(steps[0])

        def take(step: Node, value: Symbol) -> Symbol:
            if step.type == "sort":
                for term in step.terms:
                    self.evaluate(term.expression, _item(value), variables)
                return self.filtered(value, step, variables)
            if step is steps[0] and step.type == "variable":
                return self.evaluate(step, value, variables)
            return _each(value, lambda item: self.evaluate(step, item, variables))

        value = context
        for step in steps:
            found = take(step, value)
            if step.focus:
                variables[step.focus] = _item(found)
            else:
                value = found
        return value

    def filtered(self, value: Symbol, node: Node, variables: Variables) -> Symbol:
        """Apply the indexes and the filters in the brackets after `node`."""
        for stage in node.stages or node.predicate or ():
            if stage.type != "filter":
                continue
            if stage.expr.type == "number":
                value = _item(value, index_of(Known(stage.expr.value)))
                continue
            condition = self.evaluate(stage.expr, _item(value), variables)
            if stage.expr.type == "variable" or stage.expr.value in ("+", "-"):
                condition.expect(0)
                value = _item(value)
            else:
                value = self.matches(value, condition, stage)
        return value

    def matches(self, array: Symbol, condition: Symbol, node: Node) -> Symbol:
        """Return the items of `array` for which `condition` is true."""
        self.scope.findings.filtering_fields.add((self.scope.state, self.expression.field))
        formula = self.scope.findings.filters[self.expression, node] = is_true(condition)
        return formulas.conditional(formula, _Sequence(_item(array), array.length()), _Sequence(Absent(), Known(0)))

    def object(self, node: Node, context: Symbol, variables: Variables) -> Symbol:
        pairs = [[self.evaluate(part, context, variables) for part in pair] for pair in node.lhs_object]
        fields = {key.value: value for key, value in pairs if isinstance(key, Known) and isinstance(key.value, str)}
        return Record(fields, self.scope.state, None if len(fields) == len(pairs) else UNKNOWN)

    def call(self, procedure: Node, arguments: list[Symbol], context: Symbol, variables: Variables) -> Symbol:
        function = self.evaluate(procedure, context, variables)
        if isinstance(function, _Function) or procedure.type != "variable":
            return self.apply(function, *arguments)
        match procedure.value, arguments:
            case "map", [array, function]:
                return _Sequence(self.apply(function, _item(array), UNKNOWN, array), array.length())
            case "filter" | "single", [array, function]:
                matches = self.matches(array, self.apply(function, _item(array), UNKNOWN, array), procedure)
                return _single(matches) if procedure.value == "single" else matches
            case "reduce", [array, function, *initial]:
                total = join([initial[0] if initial else _item(array), UNKNOWN])  # later calls get an earlier result
                return self.apply(function, total, _item(array))
            case "sort", [array, function]:
                self.apply(function, _item(array), _item(array))
                return array
            case "each" | "sift", [value, function]:
                value.expect({"key": TEXT})
                self.apply(function, UNKNOWN, UNKNOWN)
                return value if procedure.value == "sift" else UNKNOWN
        return _built_in(procedure.value, arguments or [context])

    def apply(self, function: Symbol, *arguments: Symbol) -> Symbol:
        if not isinstance(function, _Function) or self.call_depth == MAX_CALL_DEPTH:
            return UNKNOWN
        parameters = dict(zip([parameter.value for parameter in function.node.arguments], arguments, strict=False))
        self.call_depth += 1
        result = self.evaluate(function.node.body, function.context, {**function.variables, **parameters})
        self.call_depth -= 1
        return result


def _binary(operator: str, left: Symbol, right: Symbol) -> Symbol:
    if operator in ("and", "or"):
        return predicate(Combination([is_true(left), is_true(right)], needs_all=operator == "and"))
    if operator == "!=" and left.fixed_type:  # AWS omits a field instead of returning null, and then != is false
        return predicate(Combination([compare(left, operator, right), formulas.exists(left)], needs_all=True))
    if operator in ("=", "!=", *ORDERINGS):
        return predicate(compare(left, operator, right))
    if operator == "in":
        choices = right.items if type(right) is Array else [_item(right)]
        return predicate(Combination([compare(left, "=", choice) for choice in choices], needs_all=False))
    if operator == "&":
        return UNKNOWN
    left.expect(NUMBER)
    right.expect(NUMBER)
    return Repeated(UNKNOWN) if operator == ".." else join([left, right, UNKNOWN])


_ARGUMENT_EXAMPLES: dict[str, tuple[Any, ...]] = {
    name: examples
    for names, examples in (
        ("length uppercase lowercase trim contains match replace split substringBefore substringAfter", (TEXT,)),
        ("base64encode encodeUrl encodeUrlComponent decodeUrl decodeUrlComponent", (TEXT,)),
        ("substring pad", (TEXT, 0, NUMBER)),
        ("abs floor ceil round power sqrt formatBase random", (NUMBER, NUMBER)),
        ("formatNumber formatInteger", (NUMBER, "0")),
        ("sum max min average", ([NUMBER],)),
        ("count append sort reverse shuffle distinct zip", ([],)),
        ("keys spread lookup", ({"key": TEXT},)),
        ("join", ([TEXT],)),
        ("merge", ([{}],)),
        ("partition", ([], NUMBER)),
        ("range", (1, 3, 1)),
        ("hash", (TEXT, "SHA-256")),
        ("toMillis", (EPOCH,)),
        ("fromMillis", (unix_millis(0),)),
    )
    for name in names.split()
}
_TYPE_EXAMPLES = {"string": TEXT, "number": NUMBER, "boolean": True, "null": None, "array": [], "object": {}}


def _built_in(name: str, arguments: list[Symbol]) -> Symbol:
    for argument, example in zip(arguments, _ARGUMENT_EXAMPLES.get(name, ()), strict=False):
        argument.expect(example)
    first, second = arguments[0], literal_of(arguments[1]) if arguments[1:] else MISSING
    match name:
        case "exists":
            return predicate(formulas.exists(first))
        case "boolean":
            return predicate(is_true(first))
        case "not":
            return predicate(Not(is_true(first)))
        case "contains" | "match" if isinstance(second, (str, re.Pattern)):
            return predicate(contains(first, second if isinstance(second, str) else first_word(second.pattern)))
        case "type":
            return _type_of(first)
        case "length":
            return formulas.conditional(compare(first, "=", Known("")), Known(0), UNKNOWN)
        case "single":
            return _single(first)
        case "count":
            return first.length()
        case "string":
            return join([Encoded(first, JSON), UNKNOWN])
        case "parse":
            return first.decoded(JSON)
        case "number":
            number = first if first.fixed_type == shapes.NUMBER else first.decoded(JSON)
            number.expect(NUMBER)
            return join([number, UNKNOWN])
        case "base64decode":
            return first.decoded(BASE64)
        case "split" if isinstance(second, str):
            return split(first, second)
        case "substringBefore" | "substringAfter" if isinstance(second, str):
            return split(first, second).item()
        case "lookup":
            return _member(first, second) if isinstance(second, str) else _look_up(first, arguments[-1])
        case "merge":
            return reduce(merge, first.items) if isinstance(first, Array) and first.items else _item(first)
        case "append":
            return Repeated(join(map(_items_of, arguments)))
        case "partition":
            return Repeated(first)
        case "sort" | "reverse" | "shuffle" | "distinct":
            return first
        case "sum" | "max" | "min" | "average":
            return join([_item(first), UNKNOWN])
        case "uppercase" | "lowercase" | "trim" | "abs" | "floor" | "ceil" | "round":
            return join([first, UNKNOWN])  # the result resembles the argument, so a test of it can steer that
        case "now":
            return join([Known(EPOCH), UNKNOWN])
    return UNKNOWN


def _single(array: Symbol) -> Symbol:
    """Return the only item of `array`. A generated array gets one item, so that no second one passes a filter."""
    for size in leaves(array.length()):
        if isinstance(size, Slot):
            size.example = 1
    return _item(array)


def _type_of(value: Symbol) -> Symbol:
    result: Symbol = Absent()
    for name, example in _TYPE_EXAMPLES.items():

        def holds(candidate: Any, example: Any = example) -> bool:
            return is_number(candidate) if is_number(example) else type(candidate) is type(example)

        result = formulas.conditional(Test(value, holds, (example,)), Known(name), result)
    return result


def _look_up(table: Symbol, key: Symbol) -> Symbol:
    """Return the value for a computed `key`, which should be one of those that a literal `table` has."""
    literal = literal_of(table)
    names = list(table.fields if isinstance(table, Record) else literal if isinstance(literal, dict) else ["key"])
    key.expect(names[0] if names else TEXT)
    return any_member(table) if names == ["key"] else join(map(table.member, names))
