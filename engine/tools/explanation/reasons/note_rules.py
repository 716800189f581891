"""The reasons that follow from the `rule` of a `NoteDisplay`, in any scenario."""

from __future__ import annotations

from typing import Any

from engine.base.duration import format_moment
from engine.declarations.responses import rule_of
from engine.tools.explanation.reasons.evidence import RunEvidence
from engine.tools.explanation.reasons.hooks import Points, Reasons
from engine.tools.explanation.reasons.statements import by_rule
from engine.tools.explanation.shared.trace_queries import line_of


def _latest_rule(evidence: RunEvidence, agent: Any) -> Points:
    sim = evidence.sim
    if note := next((one for one in reversed(sim.trace.notes) if one.agent == agent.id and rule_of(sim, one)), None):
        line = line_of(sim, note)
        event = line.text.removesuffix(".") if line else f"{agent.name} applied this rule"
        yield by_rule(rule_of(sim, note), f"{event} ({format_moment(note.time)}).")


def _nothing(*_: object) -> tuple[()]:
    return ()


NOTE_REASONS = Reasons({}, _nothing, _latest_rule, _nothing, _nothing, _nothing, _nothing)
"""The reasons of a scenario that has only the rules of its notes."""
