"""The reasons that follow from the `rule` of a `NoteDisplay`, in any scenario."""

from collections.abc import Iterable
from itertools import islice
from typing import Any

from engine.base.duration import format_moment
from engine.declarations.responses import rule_of
from engine.tools.explanation.reasons.evidence import RunEvidence
from engine.tools.explanation.reasons.hooks import Points, Reasons
from engine.tools.explanation.reasons.statements import by_rule
from engine.tools.explanation.shared.trace_queries import line_of


def rules_of_story(evidence: RunEvidence) -> Points:
    """Yield the rules of the latest two stops that have one, newest first, and then the story's fault or repair."""
    log = evidence.sim.fault_log.stories
    yield from _latest_rules(evidence, reversed(log.told_notes), 2)
    if log.change:
        yield f"{log.change.brief.removesuffix('.')} ({format_moment(log.change.time)})."


def _latest_rule(evidence: RunEvidence, agent: Any) -> Points:
    return _latest_rules(evidence, (one for one in reversed(evidence.sim.trace.notes) if one.agent == agent.id), 1)


def _latest_rules(evidence: RunEvidence, notes: Iterable[Any], count: int) -> Points:
    sim = evidence.sim
    for note in islice((one for one in notes if rule_of(sim, one)), count):
        line = line_of(sim, note)
        event = line.text.removesuffix(".") if line else f"{sim.name_of(note.agent)} applied this rule"
        yield by_rule(rule_of(sim, note), f"{event} ({format_moment(note.time)}).")


def _nothing(*_: object) -> tuple[()]:
    return ()


NOTE_REASONS = Reasons({}, _nothing, _latest_rule, _nothing, _nothing, _nothing, _nothing)
"""The reasons of a scenario that has only the rules of its notes."""
