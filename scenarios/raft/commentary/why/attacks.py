"""Says which rule of Raft each faulty mode breaks, and what depends on that rule."""

from engine.base.duration import format_moment
from engine.declarations.agent import Agent
from engine.runtime.observers.fault_kinds import DOWN_KINDS, FaultKind
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import Statement, by_rule
from scenarios.common.reason_facts import faults_of
from scenarios.raft.checks.faults import LosesWrites
from scenarios.raft.protocol.rules import QUORUM, QUORUMS
from scenarios.raft.queries.run import RaftEvidence

RESTART_MODES = ("forgets-vote", "forgets-log", "loses-writes")
"""The modes that act only when their server restarts."""
BROKEN_RULES = {
    "forgets-vote": (
        "A term has one leader because each server votes once in it.",
        "forgets its term and vote in a restart, so it can vote again",
    ),
    "forgets-log": (
        f"A committed entry survives because a {QUORUM} keeps it.",
        "forgets its log in a restart, so it can vote for a server that lacks the entry",
    ),
    "loses-writes": (
        f"A committed entry survives because a {QUORUM} keeps it.",
        f"loses its last {LosesWrites().lost} entries in a restart, although it has acknowledged them",
    ),
    "counts-old-terms": (
        f"An entry of an earlier term can be overwritten even if a {QUORUM} has it.",
        "commits such an entry by counting its copies",
    ),
    "answers-alone": (
        f"A read is current only if a {QUORUM} confirms the leader.",
        "answers reads from its own state, which may lack the latest writes",
    ),
    "clings-to-power": (
        "A leader must step down when it sees a higher term.",
        "ignores higher terms while it leads, and never lets its lease expire",
    ),
    "changes-at-once": (
        f"{QUORUMS.capitalize()} overlap only if membership changes commit one at a time.",
        "does not wait for that",
    ),
}
"""For each mode, the rule that it breaks and what it does instead."""


def attack(evidence: RaftEvidence, agent: Agent) -> Points:
    """Say what the mode of `agent` does, and when it can act."""
    sim = evidence.sim
    yield broken_rule(agent.name, agent.mode)
    spans = faults_of(evidence, agent.id, sim.now, FaultKind.BYZANTINE)
    if agent.mode in RESTART_MODES and spans:
        restart = describe_restart(evidence, agent.id, spans[-1].start.time, sim.now)
        yield restart or f"{agent.name} has not restarted in this mode."
    elif agent.mode == "clings-to-power" and sim.params.reads != "lease":
        yield by_rule(f"With reads={sim.params.reads}, a leader needs a {QUORUM} for every reply.")


def broken_rule(name: str, mode: str, *, has_ended: bool = False) -> Statement:
    """Return the rule that the server `name` breaks in `mode`, which perhaps `has_ended`, and what it does instead."""
    if mode not in BROKEN_RULES:
        return Statement("")
    rule, action = BROKEN_RULES[mode]
    subject = f"{name} had the mode {mode}, in which a server" if has_ended else f"In the mode {mode}, {name}"
    return by_rule(rule, f"{subject} {action}.")


def describe_restart(evidence: RaftEvidence, agent: int, start: int, end: int) -> str:
    """Say when `agent` last restarted between `start` and `end` (µs), if it did."""
    sim = evidence.sim
    spans = [span for span in sim.fault_log.spans.between(start, end, *DOWN_KINDS) if span.agent == agent]
    restarts = [span.end_time for span in spans if span.end_time <= end]
    return f"{sim.names[agent]} restarted at {format_moment(restarts[-1])}." if restarts else ""
