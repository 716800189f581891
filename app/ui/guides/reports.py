"""Says in a few words which faults a step has started."""

from collections.abc import Sequence

from app.ui.guides.repairs import Fault, agent_names
from engine.base.duration import NEVER
from engine.base.plural import join_with_and
from engine.runtime.observers.fault_kinds import DOWN_KINDS, LINK_COMMANDS, FaultKind
from engine.simulation import Simulation

MAX_NAMED_AGENTS = 2


def report_faults(sims: Sequence[Simulation], events: Sequence[int]) -> str:
    """Return the faults that commands have started since these `events` of each run, without a full stop, if any."""
    started: list[Fault] = []
    for sim, event in zip(sims, events, strict=True):
        spans = sim.fault_log.spans.between(0, NEVER)
        started += [(sim, span) for span in spans if span.start.event > event and span.start.command is not None]
    return _report_start(started) if started else ""


def _report_start(faults: Sequence[Fault]) -> str:
    _, first = faults[0]
    if any(span.kind is not first.kind for _, span in faults):
        return ""
    if first.kind is FaultKind.PARTITION:
        return "The network is partitioned"
    if first.kind in LINK_COMMANDS:
        return f"The links are set to “{LINK_COMMANDS[first.kind](first.value)}”" if first.target is None else ""
    if first.kind in DOWN_KINDS:
        return f"{_name_agents(faults)} {first.traits.adjective}"
    return _agents_are(faults, first.traits.adjective) if first.traits.adjective else ""


def _agents_are(faults: Sequence[Fault], adjective: str) -> str:
    return f"{_name_agents(faults)} {'is' if len(agent_names(faults)) == 1 else 'are'} {adjective}"


def _name_agents(faults: Sequence[Fault]) -> str:
    names = agent_names(faults)
    return join_with_and(names) if len(names) <= MAX_NAMED_AGENTS else f"{len(names):,} agents"
