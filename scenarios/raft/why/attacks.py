"""Says which rule of Raft each faulty mode breaks, and what depends on that rule."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.duration import format_moment
from engine.declarations.agent import Agent
from engine.runtime.observers.fault_kinds import DOWN_KINDS, FaultKind
from scenarios.raft.faults import LosesWrites

if TYPE_CHECKING:
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.hooks import Points


RESTART_MODES = ("forgets-vote", "forgets-log", "loses-writes")
"""The modes that act only when their server restarts."""


def attack(evidence: RunEvidence, agent: Agent) -> Points:
    """Say what the mode of `agent` does, and when it can act."""
    yield describe_mode(agent.name, agent.mode)
    sim = evidence.sim
    starts = [span.start.time for span in sim.fault_log.spans.active(FaultKind.BYZANTINE) if span.agent == agent.id]
    if agent.mode in RESTART_MODES and starts:
        yield (
            describe_restart(evidence, agent.id, starts[0], sim.now) or f"{agent.name} has not restarted in this mode."
        )
    elif agent.mode == "clings-to-power" and sim.params.reads != "lease":
        yield f"With reads={sim.params.reads}, it still needs a majority for every reply, so it returns nothing stale."


def describe_mode(name: str, mode: str) -> str:
    """Return the rule that the server `name` breaks in `mode`, and what it does instead."""
    match mode:
        case "forgets-vote":
            return (
                f"A term has one leader because each server votes once in it. {name} forgets its term and vote in a "
                "restart, so it can vote again."
            )
        case "forgets-log":
            return (
                f"A committed entry survives because a majority keeps it. {name} forgets its log in a restart, so it "
                "can vote for a server that lacks the entry."
            )
        case "loses-writes":
            return (
                f"A committed entry survives because a majority keeps it. {name} loses its last {LosesWrites().lost} "
                "entries in a restart, although it has acknowledged them."
            )
        case "counts-old-terms":
            return (
                f"An entry of an earlier term can be overwritten even if a majority has it. As a leader, {name} "
                "commits such an entry by counting its copies."
            )
        case "answers-alone":
            return (
                f"A read is current only if a majority confirms the leader. {name} answers reads from its own state, "
                "which may lack the latest writes."
            )
        case "clings-to-power":
            return (
                f"A leader must step down when it sees a higher term. As a leader, {name} ignores higher terms, and "
                "never lets its lease expire."
            )
        case "changes-at-once":
            return (
                "Majorities overlap only if each membership change commits before the next starts. As a leader, "
                f"{name} does not wait for that."
            )
    return ""


def describe_restart(evidence: RunEvidence, agent: int, start: int, end: int) -> str:
    """Say when `agent` last restarted between `start` and `end` (µs), if it did."""
    sim = evidence.sim
    spans = [span for span in sim.fault_log.spans.between(start, end, *DOWN_KINDS) if span.agent == agent]
    restarts = [span.end_time for span in spans if span.end_time <= end]
    return f"{sim.names[agent]} restarted at {format_moment(restarts[-1])}." if restarts else ""
