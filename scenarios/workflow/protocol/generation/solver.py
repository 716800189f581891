"""Finds edits that make formulas true or false."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from scenarios.workflow.protocol.asl.analysis.formulas import Combination, Conditional, Formula, Not, Pattern, Test
from scenarios.workflow.protocol.asl.analysis.slots import Slot
from scenarios.workflow.protocol.asl.analysis.symbols import (
    JSON,
    Absent,
    Array,
    Composite,
    Encoded,
    Known,
    Record,
    Symbol,
    leaves,
)
from scenarios.workflow.protocol.asl.aws.shapes import OBJECT
from scenarios.workflow.protocol.asl.scope import MISSING
from scenarios.workflow.protocol.asl.values import as_text
from scenarios.workflow.protocol.generation.samples import Edits, Form, sample

MAX_STEPS = 1_000  # of one search for solutions
MAX_ITEMS = 1_000  # of an array that a condition needs to be long

Goal = tuple[Formula, bool]
"""A formula, and the value that it should have."""


class _Choice(NamedTuple):
    """The `edit` that is chosen for a slot. It gives a `value` that passes all `checks`."""

    edit: Any
    value: Any
    checks: tuple[Callable[[Any], bool], ...]
    candidates: tuple[Any, ...]


_Choices = Mapping[Slot, _Choice]
_Branch = tuple[tuple[Goal, ...], _Choices]


def solve(goals: Sequence[Goal]) -> Iterator[Edits]:
    """Yield ways to reach all `goals`. A test of a value that the definition computes counts as passed."""
    stack: list[_Branch] = [(tuple(goals), {})]
    for _ in range(MAX_STEPS):
        if not stack:
            return
        unsolved, choices = stack.pop()
        if unsolved:
            ways = _ways(*unsolved[0], choices)
            stack += reversed([((*added, *unsolved[1:]), chosen) for added, chosen in ways])
        else:
            yield {slot: choice.edit for slot, choice in choices.items()}


def _ways(formula: Formula, wanted: bool, choices: _Choices) -> Iterator[_Branch]:
    """Yield the ways to give `formula` the value `wanted`, each with the goals that it adds."""
    if isinstance(formula, Not):
        yield ((formula.part, not wanted),), choices
    elif isinstance(formula, Combination) and formula.needs_all == wanted:
        yield tuple([(part, wanted) for part in formula.parts]), choices
    elif isinstance(formula, Combination):
        # The parts run in order, so those before the deciding one must not decide, and must not fail.
        for index, part in enumerate(formula.parts):
            yield ((part, wanted), *[(earlier, not wanted) for earlier in formula.parts[:index]]), choices
    else:
        yield from _ways_of_test(formula, wanted, choices)


def _ways_of_test(test: Test, wanted: bool, choices: _Choices) -> Iterator[_Branch]:
    def passes(value: Any) -> bool:
        return test.holds(value) == wanted

    options = _options(test.symbol)
    if slots := [option for option in options if isinstance(option, Slot)]:
        chosen = _choose(choices, slots, passes, test.candidates)
        if chosen is not None and test.partner is not None:
            partners = [leaf for leaf in leaves(test.partner) if isinstance(leaf, Slot) and leaf not in slots]
            chosen = _choose(chosen, partners, lambda value: bool(value == test.partner_value), [test.partner_value])
        if chosen is not None:
            yield (), chosen
            return
    for option in options:
        if isinstance(option, Conditional):
            for arm, condition in ((option.then, True), (option.otherwise, False)):
                yield ((test._replace(symbol=arm), wanted), (option.formula, condition)), choices
        elif isinstance(option, Encoded) and option.encoding == JSON:
            yield ((_test_of_content(test, option.content), wanted),), choices
    if any(_may_pass(option, passes) for option in options):
        yield (), choices


def _test_of_content(test: Test, content: Symbol) -> Test:
    """Return the test of `content` that corresponds to a `test` of its JSON text."""
    return Test(content, lambda value: test.holds(value if value is MISSING else as_text(value)), test.candidates)


def _options(symbol: Symbol) -> list[Symbol]:
    """Return what `symbol` may be. Unlike `leaves`, this keeps the conditions."""
    if isinstance(symbol, Composite) and not isinstance(symbol, Conditional):
        return [inner for option in symbol.options() for inner in _options(option)]
    return [symbol]


def _may_pass(symbol: Symbol, passes: Callable[[Any], bool]) -> bool:
    """Return whether a symbol that no edit can change may pass a check."""
    if isinstance(symbol, (Known, Absent)):
        return passes(symbol.value if isinstance(symbol, Known) else MISSING)
    if isinstance(symbol, (Record, Array)):
        return any(map(passes, ({}, {"": 0}) if isinstance(symbol, Record) else ([], [0])))
    return not isinstance(symbol, (Slot, Conditional))


def _choose(
    choices: _Choices, slots: Sequence[Slot], check: Callable[[Any], bool], candidates: Sequence[Any]
) -> _Choices | None:
    """Return `choices` with values for `slots` that also pass `check`, or None if there are no such values."""
    chosen = dict(choices)
    for slot in slots:
        earlier = chosen.get(slot) or _Choice(Form.USUAL, sample(slot, {}), (), ())
        choice = earlier._replace(checks=(check, *earlier.checks), candidates=(*earlier.candidates, *candidates))
        if not check(choice.value):
            for edit, value in _tries(slot, (Form.USUAL, *slot.shape.examples, *choice.candidates)):
                if (value is MISSING or slot.shape.allows(value)) and all(passes(value) for passes in choice.checks):
                    choice = choice._replace(edit=edit, value=value)
                    break
            else:
                return None
        chosen[slot] = choice
    return chosen


def _tries(slot: Slot, candidates: Sequence[Any]) -> Iterator[tuple[Any, Any]]:
    """Yield the `candidates` that `slot` can take, each as an edit and as the value that this edit gives."""
    for edit in candidates:
        if isinstance(edit, Pattern):
            own = as_text(sample(slot, {slot: Form.STRING if slot.contents else Form.SCALAR}))
            first, *others = edit.pieces
            if slot.contents and not (first or any(others)):
                yield Form.STRING, own
            text = first + own + "".join(others) if others else first
            if isinstance(usual := sample(slot, {}), dict):  # for a test of the object's JSON text
                added = slot.shape.containing(text) if slot.fixed_type else {"key": text}
                yield ({**usual, **(added or {})},) * 2
            yield text, text
        elif isinstance(edit, Form):
            yield edit, sample(slot, {slot: edit})
        elif edit is True and slot.fixed_type == OBJECT:  # JSONata counts an object as true unless it is empty
            yield (slot.shape.containing(slot.name),) * 2
        elif slot.is_size:
            if type(edit) is int and 0 <= edit <= MAX_ITEMS:
                yield edit, edit
        elif edit is not MISSING or slot.parent is not None:
            yield edit, edit
