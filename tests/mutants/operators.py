"""The mutation operators: those of mutmut that change logic, and ours, which drop a term or delete a statement."""

from collections.abc import Iterator

import libcst as cst
from libcst import matchers
from mutmut.mutation.mutators import mutation_operators  # private, so mutmut is pinned

# These change wording, or pass None where any test fails with a TypeError.
NOISY_OPERATORS = (
    "argument.keyword",
    "argument.removal",
    "assignment",
    "lambda",
    "string.lower",
    "string.upper",
    "string.wrap",
)
OPPOSITE_FUNCTIONS = {"min": "max", "max": "min", "any": "all", "all": "any"}


def parenthesized(node: cst.BaseExpression) -> cst.BaseExpression:
    return node.with_changes(lpar=[cst.LeftParen()], rpar=[cst.RightParen()])


def drop_term(node: cst.BooleanOperation | cst.BinaryOperation) -> Iterator[cst.CSTNode]:
    """Reduce `a and b`, `a or b` and `a + b` to each operand, and other arithmetic to its left operand."""
    yield parenthesized(node.left)
    if isinstance(node.operator, cst.And | cst.Or | cst.Add):
        yield parenthesized(node.right)


def drop_condition(node: cst.If | cst.CompIf) -> Iterator[cst.CSTNode]:
    yield node.with_changes(test=cst.Name("True"))


def drop_bound(node: cst.Call) -> Iterator[cst.CSTNode]:
    """Reduce `min(a, b)` and `max(a, b)` to each argument."""
    values = [argument.value for argument in node.args if not argument.keyword and not argument.star]
    if matchers.matches(node.func, matchers.Name("min") | matchers.Name("max")) and len(values) > 1:
        yield from map(parenthesized, values)


def call_opposite(node: cst.Call) -> Iterator[cst.CSTNode]:
    if isinstance(node.func, cst.Name) and node.func.value in OPPOSITE_FUNCTIONS:
        yield node.with_changes(func=cst.Name(OPPOSITE_FUNCTIONS[node.func.value]))


def delete_statement(node: cst.BaseSmallStatement) -> Iterator[cst.CSTNode]:
    if not isinstance(node, cst.Pass):
        yield cst.Pass()


OPERATORS = [
    *[(node_type, operator) for node_type, name, operator in mutation_operators if name not in NOISY_OPERATORS],
    (cst.BooleanOperation | cst.BinaryOperation, drop_term),
    (cst.If | cst.CompIf, drop_condition),
    (cst.Call, drop_bound),
    (cst.Call, call_opposite),
    (cst.BaseSmallStatement, delete_statement),
]


def replacements_of(node: cst.CSTNode) -> Iterator[cst.CSTNode]:
    for node_type, operator in OPERATORS:
        if isinstance(node, node_type):
            yield from operator(node)
