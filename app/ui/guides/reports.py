"""Says in a few words which faults a step or a repair has started or ended."""

from __future__ import annotations

from collections.abc import Sequence

from app.ui.guides.repairs import Fault, agent_names
from engine.base.duration import NEVER
from engine.base.plural import join_with_and
from engine.runtime.observers.fault_kinds import DOWN_KINDS, LINK_COMMANDS, FaultKind
from engine.simulation import Simulation

MAX_NAMED_AGENTS = 2
_AFTER_REPAIR = {FaultKind.BYZANTINE: "honest again", FaultKind.FREEZE: "running again"}


def report_changes(sims: Sequence[Simulation], events: Sequence[int]) -> str:
    """Return what the commands since these `events` of each run did, without a full stop. It may be empty."""
    started: list[Fault] = []
    ended: list[Fault] = []
    for sim, event in zip(sims, events, strict=True):
        spans = sim.fault_log.spans.between(0, NEVER)
        started += [(sim, span) for span in spans if span.start.event > event and span.start.command is not None]
        ended += [(sim, span) for span in spans if span.end and span.end.event > event and span.end.command is not None]
    return _report_start(started) if started else _report_end(ended) if ended else ""


def _report_start(faults: Sequence[Fault]) -> str:
    _, first = faults[0]
    if any(span.kind is not first.kind for _, span in faults):
        return ""
    if first.kind is FaultKind.PARTITION:
        return "The network is partitioned"
    if first.kind in LINK_COMMANDS:
        return f"The links have {LINK_COMMANDS[first.kind](first.value)}" if first.target is None else ""
    if first.kind in DOWN_KINDS:
        return f"{_name_agents(faults)} {first.traits.adjective}"
    return _agents_are(faults, first.traits.adjective) if first.traits.adjective else ""


def _report_end(faults: Sequence[Fault]) -> str:
    kinds = {span.kind for _, span in faults}
    if kinds == {FaultKind.PARTITION}:
        return "The network is healed"
    if kinds <= LINK_COMMANDS.keys():
        return "The links are restored"
    if kinds <= set(DOWN_KINDS):
        return f"{_name_agents(faults)} restarted"
    if len(kinds) == 1 and (state := _AFTER_REPAIR.get(kinds.pop())):
        return _agents_are(faults, state)
    return "The fault is repaired" if len(faults) == 1 else "The faults are repaired"


def _agents_are(faults: Sequence[Fault], adjective: str) -> str:
    return f"{_name_agents(faults)} {'is' if len(agent_names(faults)) == 1 else 'are'} {adjective}"


def _name_agents(faults: Sequence[Fault]) -> str:
    names = agent_names(faults)
    return join_with_and(names) if len(names) <= MAX_NAMED_AGENTS else f"{len(names):,} agents"
