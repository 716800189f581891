"""Says in a few words which faults a step or a repair has started or ended."""

from __future__ import annotations

from collections.abc import Sequence

from engine.base.duration import NEVER
from engine.base.plural import join_with_and
from engine.runtime.observers.fault_kinds import DOWN_KINDS, LINK_COMMANDS, FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.simulation import Simulation

MAX_NAMED_AGENTS = 2
_AFTER_REPAIR = {FaultKind.BYZANTINE: "honest again", FaultKind.FREEZE: "running again"}


def report_changes(sims: Sequence[Simulation], events: Sequence[int]) -> str:
    """Return what the commands since these `events` of each run did, without a full stop. It may be empty."""
    for sim, event in zip(reversed(sims), reversed(events), strict=True):  # a guide reads the last side
        spans = sim.fault_log.spans.between(0, NEVER)
        if started := [span for span in spans if span.start.event > event and span.start.command is not None]:
            return _report_start(sim, started)
        if ended := [span for span in spans if span.end and span.end.event > event and span.end.command is not None]:
            return _report_end(sim, ended)
    return ""


def _report_start(sim: Simulation, spans: Sequence[FaultSpan]) -> str:
    first = spans[0]
    if any(span.kind is not first.kind for span in spans):
        return ""
    if first.kind is FaultKind.PARTITION:
        return "The network is partitioned"
    if first.kind in LINK_COMMANDS:
        return f"The links have {LINK_COMMANDS[first.kind](first.value)}" if first.target is None else ""
    if first.kind in DOWN_KINDS:
        return f"{_name_agents(sim, spans)} {first.traits.adjective}"
    return _agents_are(sim, spans, first.traits.adjective) if first.traits.adjective else ""


def _report_end(sim: Simulation, spans: Sequence[FaultSpan]) -> str:
    kinds = {span.kind for span in spans}
    if kinds == {FaultKind.PARTITION}:
        return "The network is healed"
    if kinds <= LINK_COMMANDS.keys():
        return "The links are restored"
    if kinds <= set(DOWN_KINDS):
        return f"{_name_agents(sim, spans)} restarted"
    if len(kinds) == 1 and spans[0].kind in _AFTER_REPAIR:
        return _agents_are(sim, spans, _AFTER_REPAIR[spans[0].kind])
    return "The fault is repaired" if len(spans) == 1 else "The faults are repaired"


def _agents_are(sim: Simulation, spans: Sequence[FaultSpan], adjective: str) -> str:
    return f"{_name_agents(sim, spans)} {'is' if len(spans) == 1 else 'are'} {adjective}"


def _name_agents(sim: Simulation, spans: Sequence[FaultSpan]) -> str:
    names = [sim.names[agent] for agent in sorted({span.target for span in spans})]
    return join_with_and(names) if len(names) <= MAX_NAMED_AGENTS else f"{len(names):,} agents"
