"""Says what each Byzantine mode of PBFT does, and which rule stops it or lets it succeed."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.duration import brief_duration, format_moment
from engine.base.plural import plural
from engine.declarations.agent import Agent
from engine.runtime.observers.fault_kinds import FaultKind
from engine.views.behaviours import count_during_attack
from scenarios.common.quorum_reasons import be, join_sentences
from scenarios.pbft import cluster, notes
from scenarios.pbft.faults import FORGED_RESULT, slow_delay

if TYPE_CHECKING:
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.hooks import Points

EQUIVOCATING_MODES = ("equivocator", "colluder")
BLOCKING_MODES = ("silent", "unfair", "liar", *EQUIVOCATING_MODES)
"""The modes in which a primary makes the backups time out."""
OBSTRUCTING_MODES = (*BLOCKING_MODES, "slow")
"""The modes in which a primary keeps requests from being ordered in time."""


def attack(evidence: RunEvidence, agent: Agent) -> Points:
    """Say what the mode of `agent` does in its present role, and what the protocol does about it."""
    if action := describe_mode(evidence, agent):
        yield action
        yield _defence(evidence, agent)


def describe_mode(evidence: RunEvidence, agent: Agent, mode_as_primary: str = "") -> str:
    """Say what `agent` does in its mode and role, or what it did as a primary with `mode_as_primary`."""
    sim, name = evidence.sim, agent.name
    is_primary = bool(mode_as_primary) or cluster.is_primary(sim, agent)
    match mode_as_primary or agent.mode:
        case "silent":
            return (
                f"{name} withholds all its messages, so "
                f"{'it orders no request' if is_primary else 'its votes are missing'}."
            )
        case "unfair":
            return (
                f"As a primary, {name} orders no request of "
                f"{evidence.names([one.id for one in cluster.clients(sim)[:1]]) or 'the first client'}, and serves "
                "the others."
            )
        case "slow" if not is_primary:
            return f"As a backup, {name} never times a request, so it does not start a view change."
        case "slow":
            delay, timeout = brief_duration(slow_delay(sim.params)), brief_duration(sim.params.timeout_us)
            return f"As a primary, {name} holds each request for {delay}, just under the timeout of {timeout}."
        case "equivocator" if is_primary:
            return (
                f"As the primary, {name} sends different batches for one sequence number to the two halves of the "
                "backups, and no COMMIT."
            )
        case "equivocator":
            return f"As a backup, {name} sends a wrong digest in every second copy of its votes."
        case "colluder":
            return (
                f"When a colluder is the primary, it proposes two batches for one sequence number, and {name} votes "
                "for both."
            )
        case "liar":
            return f"{name} puts wrong digests in its proposals and votes, and false results in its replies."
        case "replayer":
            return f"{name} resends old messages to random replicas."
        case "forger":
            return f"As a backup, {name} forges votes, replies and requests in the names of others."
        case "two-faced":
            return f"{name} signs two requests with one timestamp, and sends each to half of the replicas."
    return ""


def false_results(evidence: RunEvidence) -> Points:
    """Say how a client could get enough false replies, if it could."""
    sim = evidence.sim
    modes = {span.target: span.value for span in sim.fault_log.spans.between(0, sim.now, FaultKind.BYZANTINE)}
    corrupters = [agent for agent, mode in modes.items() if mode == "liar"]
    forgers = [agent for agent, mode in modes.items() if mode == "forger"]
    if forgers and sim.params.authentication == "none":
        yield (
            f"With authentication=none, a receiver believes the author that a message names. So "
            f"{evidence.names(forgers)} could forge the {sim.params.f + 1} matching replies that a client needs."
        )
    elif len(corrupters) > sim.params.f:
        has_succeeded = any(note.data.result == FORGED_RESULT for note in evidence.notes(notes.Answered))
        yield (
            f"A client trusts {sim.params.f + 1} matching replies, because at most {sim.params.f} may be false. "
            f"{evidence.names(corrupters)} {'all returned' if has_succeeded else 'can all return'} the same false "
            "result."
        )


def quorum_overlap(evidence: RunEvidence, byzantine: list[int]) -> str:
    """Say why the `byzantine` replicas can make two quorums disagree."""
    params = evidence.sim.params
    shared = 2 * params.quorum - params.replicas
    return (
        f"Two quorums of {params.quorum} may share only {shared} replicas, and agreement needs one of those to be "
        f"correct. With {evidence.names(byzantine)} voting for both batches, each can get a quorum."
    )


def _defence(evidence: RunEvidence, agent: Agent) -> str:
    """Say which rule limits the attack of `agent`, or fails to."""
    sim, params = evidence.sim, evidence.sim.params
    allies = [replica.id for replica in cluster.replicas(sim) if replica.mode == agent.mode]
    if agent.mode == "two-faced":
        return "The primary orders one of them. Replicas execute only one request for each timestamp of a client."
    if agent.mode == "replayer":
        return "A replica counts each vote once, ignores old views, and executes each request once."
    if agent.mode == "forger":
        if params.authentication == "none":
            return (
                f"With authentication=none, nothing detects that. A client accepts {params.f + 1} matching forged "
                "replies."
            )
        rejected = count_during_attack(sim, agent, cluster.rejections_of(agent.id))
        count = f"Receivers have rejected {plural(rejected, 'message')} from it." if rejected else ""
        return join_sentences(f"{agent.name} lacks their keys, so the forgeries fail authentication.", count)
    if len(allies) > params.f and agent.mode == "colluder":
        return quorum_overlap(evidence, allies)
    if len(allies) > params.f and agent.mode == "liar":
        return next(iter(map(str, false_results(evidence))), "")
    if cluster.is_primary(sim, agent):
        return _defence_against_primary(evidence, agent)
    role = join_sentences(
        f"{agent.name} {be(evidence)} a backup in view {cluster.current_view(sim)}, and only the primary orders "
        "requests.",
        _replacement(evidence, agent),
    )
    if agent.mode in ("unfair", "slow", "colluder"):
        return role
    return join_sentences(
        f"A quorum needs only {params.quorum} of the {params.replicas} replicas, and counts only matching votes.",
        f"A client needs {params.f + 1} matching replies." if agent.mode == "liar" else "",
        _replacement(evidence, agent),
    )


def _defence_against_primary(evidence: RunEvidence, agent: Agent) -> str:
    params = evidence.sim.params
    replacement = (
        f"A backup asks for a new view if a request that it knows of waits for {brief_duration(params.timeout_us)}."
    )
    match agent.mode:
        case "slow":
            return "The backups do not know of a request until it is ordered or resent, so they see no long wait."
        case "equivocator":
            return (
                f"A backup accepts one batch for each number, so neither gets {params.quorum} COMMIT messages. "
                f"{replacement}"
            )
        case "colluder":
            return f"A correct replica votes for one batch only, so at most one of them gets {params.quorum} votes."
        case "liar":
            return f"The backups reject a PRE-PREPARE whose digest does not match its batch. {replacement}"
    return f"A client resends its request to all replicas after {brief_duration(params.timeout_us)}. {replacement}"


def _replacement(evidence: RunEvidence, agent: Agent) -> str:
    """Say when `agent` was replaced as primary during its attack, if it was."""
    sim = evidence.sim
    starts = [span.start.time for span in sim.fault_log.spans.active(FaultKind.BYZANTINE) if span.agent == agent.id]
    return describe_replacement(evidence, agent, starts[0]) if starts else ""


def describe_replacement(evidence: RunEvidence, agent: Agent, since: int) -> str:
    """Say when a new view took over from a view of `agent` after the time `since` (µs), if one did."""
    sim = evidence.sim
    previous = 0 if evidence.has_notes_since(0) else None
    for note in evidence.notes(notes.NewView):
        if previous == agent.id != note.agent and note.time >= since:
            return f"{sim.names[note.agent]} replaced it as primary at {format_moment(note.time)}."
        previous = note.agent
    return ""
