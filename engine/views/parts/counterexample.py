"""The view of a consistency violation: the client operations around it, as bars over time."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.duration import brief_duration
from engine.base.viewdata.main_view import Lifeline, Lifelines, LifeState, StateSpan, Words
from engine.checkers.checker import Anomaly
from engine.checkers.operations import Operation

if TYPE_CHECKING:
    from engine.simulation import Simulation

MARGIN = 1.2  # the axis moves in steps, which must not cut the first bar off
LEGEND = (LifeState("▂", "completed", "accent"), LifeState("░", "no reply", "warn"), LifeState("▆", "violation", "bad"))


def counterexample_view(sim: Simulation) -> Lifelines | None:
    """Return the operations that led to the first violated guarantee, or None if all guarantees hold.

    Each bar shows the operation's position in a valid order, if it has one.
    """
    broken = sim.operations.counterexamples
    name = next((name for name in sim.operations.checkers if name in broken), "")
    if not name:
        return None
    anomaly, around = broken[name].anomaly, broken[name].operations
    wrong, start = anomaly.operation, around[0].invoked
    lines = tuple([_operation_row(sim, one, anomaly) for one in around])
    title = f"{name}: ✕ {wrong}, {anomaly.reason}"
    head = "1 2 … valid order" if any(one.number in anomaly.order for one in around) else ""
    window, widest = round(MARGIN * (wrong.returned - start)), max(len(head), *[len(line.note) for line in lines])
    return Lifelines(title, LEGEND, lines, wrong.returned, window, head=head, note_width=widest)


def _operation_row(sim: Simulation, one: Operation, anomaly: Anomaly) -> Lifeline:
    """Return a separate row for the operation `one`, because most bars are too short for a label.

    If space is short, the violating operation has priority, then the last one that returned before it was invoked.
    """
    wrong = anomaly.operation
    is_wrong = one.number == wrong.number
    weight = wrong.invoked + 1 if is_wrong else one.returned if one.returned <= wrong.invoked else -1
    bars = (_operation_bar(one, anomaly),)
    return Lifeline(one.client, sim.name_of(one.client), bars, str(one), "bad" if is_wrong else "plain", weight)


def _operation_bar(one: Operation, anomaly: Anomaly) -> StateSpan:
    name, about, end = f"#{one.number}", str(one), anomaly.operation.returned
    if one.number == anomaly.operation.number:
        return StateSpan(one.invoked, end, 2, name, about, "✕", "bad")
    place = str(anomaly.order.index(one.number) + 1) if one.number in anomaly.order else ""
    if 0 <= one.returned <= end:
        return StateSpan(one.invoked, one.returned, 0, name, about, place, "dim")
    return StateSpan(one.invoked, end, 1, name, about)


def find_operation(sim: Simulation, key: str) -> Operation | None:
    """Return the operation whose bar has the key `key`, such as `#17`, or None."""
    shown = [one for broken in sim.operations.counterexamples.values() for one in broken.operations]
    return next((one for one in shown if key == f"#{one.number}"), None)


def operation_details(sim: Simulation, one: Operation) -> Words:
    """Return the client, the invocation time and the latency of the operation `one`."""
    took = f"answered {brief_duration(one.returned - one.invoked)} later" if one.returned >= 0 else "never answered"
    who = f"{sim.name_of(one.client)} invoked it at {brief_duration(one.invoked)}, {took}"
    return Words(
        f"#{one.number} {one}", ((who, "plain"), ("Its causal trace shows which messages led to the answer", "dim"))
    )
