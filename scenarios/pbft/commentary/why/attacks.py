"""Says what each Byzantine mode of PBFT does, and which rule stops it or lets it succeed."""

from collections.abc import Collection

from engine.base.duration import brief_duration, format_moment
from engine.declarations.agent import Agent
from engine.runtime.observers.fault_kinds import FaultKind
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import Statement, by_rule
from scenarios.common.quorum_reasons import be
from scenarios.common.reason_facts import describe_spans, faults_of
from scenarios.pbft.protocol import notes
from scenarios.pbft.protocol.client import request_timeout
from scenarios.pbft.protocol.replica import Replica
from scenarios.pbft.queries import cluster
from scenarios.pbft.queries.run import PbftEvidence, PbftRun

EQUIVOCATING_MODES = ("equivocator", "colluder")
BLOCKING_MODES = ("silent", "unfair", "liar", *EQUIVOCATING_MODES)
"""The modes in which a primary makes the backups time out."""
OBSTRUCTING_MODES = (*BLOCKING_MODES, "slow")
"""The modes in which a primary keeps requests from being ordered in time."""
PRIMARY_MODES = ("unfair", "slow", "colluder")
"""The modes that need the role of the primary to affect a request."""
ACTIONS = {
    "silent": "A silent replica withholds all its messages.",
    "unfair": "An unfair primary orders no request of the first client, and serves the others.",
    "slow": "A slow backup never times a request, so it starts no view change.",
    "equivocator": "An equivocating backup sends a wrong digest in every second copy of its votes.",
    "colluder": "A colluding primary proposes two batches for one sequence number, and all colluders vote for both.",
    "liar": "A liar puts wrong digests in its proposals and votes, and false results in its replies.",
    "replayer": "A replayer resends old messages to random replicas.",
    "forger": "A forging backup sends votes, replies and requests in the names of others.",
    "two-faced": "A two-faced client signs two requests with one timestamp, and sends each to half of the replicas.",
}
PRIMARY_ACTIONS = {
    "silent": "A silent primary withholds all its messages, so it orders no request.",
    "slow": "A slow primary holds each request until just before the timeout.",
    "equivocator": "An equivocating primary sends each half of the backups a different batch, and sends no COMMIT.",
}
DEFENCES = {
    "two-faced": "Replicas execute only one request for each timestamp of a client.",
    "replayer": "A replica counts each vote once, ignores old views, and executes each request once.",
    "forger": "A receiver rejects any message that lacks a valid MAC or signature of its author.",
}
"""The rules that stop a mode in any role."""
PRIMARY_DEFENCES = {
    "slow": "The backups do not know of a request until it is ordered or resent, so they see no long wait.",
    "equivocator": "A backup accepts one batch for each number, so neither gets a quorum of COMMIT messages.",
    "colluder": "A correct replica votes for one batch only, so at most one of them gets a quorum.",
    "liar": "The backups reject a PRE-PREPARE whose digest does not match its batch.",
}


def attack(evidence: PbftEvidence, agent: Agent) -> Points:
    """Say what the mode of `agent` does in its present role, and what the protocol does about it."""
    if isinstance(agent, Replica) and not agent.is_member:
        yield non_member(agent)
    elif action := describe_mode(evidence, agent):
        yield action
        yield _defence(evidence, agent)


def non_member(replica: Replica) -> Statement:
    """Say why `replica`, which has joined the run, can neither help nor attack the group."""
    return by_rule(f"The group of {replica.n} replicas is fixed.", f"{replica.name} joined later, so it takes no part.")


def describe_mode(evidence: PbftEvidence, agent: Agent) -> str:
    """Say what `agent` does in its mode and its present role."""
    is_primary = cluster.is_primary(evidence.sim, agent)
    role = "a client" if agent.role == "client" else "the primary" if is_primary else "a backup"
    action = describe_action(agent.mode, is_primary=is_primary)
    return action and f"{agent.name} {be(evidence)} {role}, and Byzantine. {action}"


def past_attack(
    evidence: PbftEvidence, primaries: Collection[int], start: int, end: int, modes: Collection[str]
) -> str:
    """Say what one of the `primaries` did in one of the `modes` between `start` and `end` (µs), if it did."""
    for span in evidence.sim.fault_log.spans.between(start, end, FaultKind.BYZANTINE):
        if span.agent in primaries and span.value in modes:
            return f"{describe_spans(evidence, [span])} {describe_action(span.value, is_primary=True)}"
    return ""


def describe_action(mode: str, *, is_primary: bool) -> str:
    """Return the sentence about `mode` in this role, or "" for a mode that is not specific to PBFT."""
    return (PRIMARY_ACTIONS.get(mode, "") if is_primary else "") or ACTIONS.get(mode, "")


def replacement_rule(evidence: PbftEvidence) -> str:
    """Return the sentence about the two timeouts that replace a primary."""
    sim = evidence.sim
    timeout = min(
        [
            replica.view_change_timeout()
            for replica in cluster.correct_replicas(sim)
            if not cluster.is_primary(sim, replica)
        ],
        default=sim.params.timeout_us,
    )
    return (
        f"A client resends its request to all replicas after {brief_duration(request_timeout(sim.params))}, and a "
        f"backup asks for a new view if a request that it knows of waits for {brief_duration(timeout)}."
    )


def false_results(evidence: PbftEvidence) -> list[Statement]:
    """Say how a client could get enough false replies, if it could."""
    params, needed = evidence.sim.params, evidence.sim.params.quorums.reply
    spans = evidence.sim.fault_log.spans.between(0, evidence.sim.now, FaultKind.BYZANTINE)
    spans = [span for span in spans if span.target < params.replicas]
    liars, forgers = ({span.target for span in spans if span.value == mode} for mode in ("liar", "forger"))
    if forgers and params.authentication == "none":
        rule = "With authentication=none, a receiver believes the author that a message names."
        facts = f"So {evidence.names(forgers)} could forge the {needed} matching replies that a client needs."
        return [by_rule(rule, facts)]
    if len(liars) >= needed:
        rule = f"A client trusts {needed} matching replies, because at most {params.f} may be false."
        return [by_rule(rule, f"{evidence.names(liars)} could all return the same false result.")]
    return []


def quorum_overlap(evidence: PbftEvidence, byzantine: list[int]) -> Statement:
    """Say why the `byzantine` replicas can make two quorums disagree."""
    quorums = evidence.sim.params.quorums
    return by_rule(
        f"Two quorums of {quorums.request} may share only {quorums.overlap} replicas, and agreement needs one of "
        "those to be correct.",
        f"With {evidence.names(byzantine)} voting for both batches, each can get a quorum.",
    )


def _defence(evidence: PbftEvidence, agent: Agent) -> Statement:
    """Say which rule limits the attack of `agent`, or fails to."""
    sim, params = evidence.sim, evidence.sim.params
    allies = [replica.id for replica in cluster.replicas(sim) if replica.mode == agent.mode]
    if agent.mode in ("forger", "liar") and (forgeries := false_results(evidence)):
        return forgeries[0]
    if agent.mode in DEFENCES:
        return by_rule(DEFENCES[agent.mode])
    if len(allies) >= params.quorums.overlap and agent.mode == "colluder":
        return quorum_overlap(evidence, allies)
    if cluster.is_primary(sim, agent):
        replacement = replacement_rule(evidence) if agent.mode in ("silent", "unfair", "liar", "equivocator") else ""
        return by_rule(f"{PRIMARY_DEFENCES.get(agent.mode, '')} {replacement}".strip())
    attacks = faults_of(evidence, agent.id, sim.now, FaultKind.BYZANTINE)
    replacement = describe_replacement(evidence, agent, attacks[-1].start.time) if attacks else ""
    return by_rule(backup_defence(sim, agent.mode), replacement)


def backup_defence(sim: PbftRun, mode: str) -> str:
    """Return the rule that limits a backup in this `mode`, if that is none of the `DEFENCES`."""
    params = sim.params
    if mode in PRIMARY_MODES:
        return "Only the primary orders requests."
    rule = f"A quorum needs only {params.quorum} of the {params.replicas} replicas, and counts only matching votes."
    return f"{rule} A client needs {params.quorums.reply} matching replies." if mode == "liar" else rule


def describe_replacement(evidence: PbftEvidence, agent: Agent, since: int) -> str:
    """Say when a new view took over from a view of `agent` after the time `since` (µs), if one did."""
    sim = evidence.sim
    previous = 0 if evidence.has_notes_since(0) else None
    for note in evidence.notes(notes.NewView):
        if previous == agent.id != note.agent and note.time >= since:
            return f"{sim.names[note.agent]} replaced {agent.name} as primary at {format_moment(note.time)}."
        previous = note.agent
    return ""
