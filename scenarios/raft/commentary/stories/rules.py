"""The rules by which Raft absorbs a fault without an election or a repair of a log."""

from __future__ import annotations

from collections.abc import Callable

from engine.base.duration import NEVER, format_span
from engine.base.plural import plural
from engine.declarations.stories import Effect, Rule, StoryStop, fitting_text
from engine.runtime.behaviours import describe_intent
from engine.runtime.liveness.stalls import stall_of
from engine.runtime.observers.fault_kinds import NORMAL_SLOWNESS
from engine.runtime.stories.change import FaultOrRepair
from engine.views.stopped import running
from scenarios.raft.commentary.obstacles import describe_reach
from scenarios.raft.commentary.stories.subject import GUARANTEE, describe_span
from scenarios.raft.commentary.why.attacks import BROKEN_RULES
from scenarios.raft.commentary.why.clients import retry_rule
from scenarios.raft.protocol.client import Client
from scenarios.raft.protocol.rules import QUORUM
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries import cluster
from scenarios.raft.queries.electorate import best_connected_loser, is_election_due, quorum_round_trip
from scenarios.raft.queries.run import RaftRun

EXECUTED_ONCE = "The servers execute a repeated request only once, by its sequence number."


def _silence(sim: RaftRun, change: FaultOrRepair, leader: Server) -> StoryStop | None:
    if not cluster.can_commit(sim, leader):
        if is_election_due(sim) or best_connected_loser(sim):
            return None
        brief = f"{leader.name} cannot commit, but its heartbeats prevent an election."
        cure = f"With check_quorum=yes, a leader steps down if no {QUORUM} answers it."
        return StoryStop(f"{GUARANTEE}. {brief} {cure}", brief, tone="warn", names_harm=True)
    if clients := cluster.cut_off_clients(sim, leader):
        first = clients[0]
        rule = f"{retry_rule(first)} Only the leader can answer."
        if sim.network.is_open(first.id, leader.id):
            rule = f"Its retries still arrive. {EXECUTED_ONCE}" if len(clients) == 1 else EXECUTED_ONCE
        brief = f"{first.name} gets no answer, because only the leader {leader.name} can give one."
        return StoryStop(fitting_text(f"{brief} {rule}", brief), brief, tone="warn", names_harm=True)
    if any(isinstance(sim.agents[agent], Client) and not sim.lifecycle.is_up(agent) for agent in change.agents):
        brief = "No server waits for a client: it has no vote, and stores no entry."
        return StoryStop(f"{brief} The leader {leader.name} keeps serving the other clients.", brief)
    brief = f"Only the links of the leader {leader.name} carry entries and answers."
    return StoryStop(f"{brief} It reaches {describe_reach(sim, leader)}, and every running client.", brief)


def _loss(sim: RaftRun, change: FaultOrRepair, leader: Server) -> StoryStop:
    brief = f"{leader.name} resends lost entries, and needs only {plural(leader.members.quorum_size, 'ack')} for each."
    for client in running(sim, Client):
        if sim.network.link_settings(client.id, leader.id).loss or sim.network.link_settings(leader.id, client.id).loss:
            retry = f"A lost request or answer costs its client a timeout of {format_span(client.request_timeout)}."
            return StoryStop(f"{brief} {retry}", brief, tone="warn" if stall_of(sim) else "plain")
    return StoryStop(f"{brief} A follower waits a whole election timeout for the next heartbeat.", brief)


def _delay(sim: RaftRun, change: FaultOrRepair, leader: Server) -> StoryStop:
    links = [sim.network.link_settings(leader.id, peer) for peer in leader.members.voters if peer != leader.id]
    if any(link.reorder for link in links):
        brief = "A follower rejects an entry that arrives before its predecessor."
        return StoryStop(f"{brief} The leader then resends both, so the logs keep their order.", brief)
    interval = leader.heartbeat_interval * leader.ctx.slowness // NORMAL_SLOWNESS
    if links and interval > leader.min_election_timeout:
        brief = f"{leader.name} sends a heartbeat only every {format_span(interval)}."
        return StoryStop(f"{brief} Its followers can time out in any pause between requests.", brief, tone="warn")
    brief, round_trip = f"A commit waits only for the fastest {QUORUM}", quorum_round_trip(sim, leader)
    if 0 < round_trip < NEVER and not any(link.bandwidth for link in links):
        brief += f", which takes {describe_span(round_trip)}"
    text = f"{leader.name} is still the leader, because its heartbeats keep coming. {brief}."
    return StoryStop(text, f"{brief}.", tone="warn" if round_trip > leader.min_election_timeout else "plain")


def _duplicates(sim: RaftRun, change: FaultOrRepair, leader: Server) -> StoryStop:
    brief = "A duplicate changes nothing: a follower skips the entries that it has."
    return StoryStop(f"{brief} A vote, an ack or a request counts only once.", brief)


def _clock(sim: RaftRun, change: FaultOrRepair, leader: Server) -> StoryStop:
    brief = "Raft orders entries by term and index, and never by a clock."
    if not any(sim.agents[agent].ctx.drift for agent in change.agents):
        return StoryStop(f"{brief} Its timers use a monotonic clock, which does not jump.", brief)
    if sim.params.reads == "lease":
        risk = "A lease assumes that clocks run at one rate, so a read can be stale."
        return StoryStop(f"{brief} {risk}", risk, tone="warn")
    return StoryStop(f"{brief} A wrong rate only changes when timers run out.", brief)


def _lies(sim: RaftRun, change: FaultOrRepair, leader: Server) -> StoryStop | None:
    agent = next((sim.agents[one] for one in change.agents if sim.agents[one].mode in BROKEN_RULES), None)
    if agent is None:
        return None
    rule, action = BROKEN_RULES[agent.mode]
    if agent.id in sim.lifecycle.yet_to_act:
        intent = f"No effect yet: {describe_intent(sim, agent.name, agent.mode)}."
        text = fitting_text(f"{intent} That is unsafe: {rule[0].lower()}{rule[1:]}", intent)
        return StoryStop(text, f"No effect yet: {agent.name} has had no occasion to break a rule.", tone="warn")
    brief = "No invariant is violated yet, but Raft does not tolerate this fault."
    return StoryStop(fitting_text(f"{brief} {agent.name} {action}.", brief), brief, tone="warn")


def _repair(sim: RaftRun, change: FaultOrRepair, leader: Server) -> StoryStop:
    for client in [sim.agents[agent] for agent in change.agents if isinstance(sim.agents[agent], Client)]:
        if change.has_restarted(sim, client.id):
            brief = f"{client.name} kept its sequence number and any open request on its disk."
            return StoryStop(f"{brief} {EXECUTED_ONCE}", brief)
        if change.reconnects(client.id, leader.id):
            brief = f"{client.name} gets answers from the leader {leader.name} again."
            return StoryStop(f"{brief} {EXECUTED_ONCE}", brief)
    brief = f"{GUARANTEE}. {leader.name} leads term {leader.term:,}"
    needed = leader.members.quorum_size
    return StoryStop(f"{brief} with {describe_reach(sim, leader)}, and a commit needs {needed:,}.", f"{brief}.")


def _with_leader(rule: Callable[[RaftRun, FaultOrRepair, Server], StoryStop | None]) -> Rule:
    """Return a rule that applies only while a leader runs."""

    def apply(sim: RaftRun, change: FaultOrRepair) -> StoryStop | None:
        leader = cluster.current_leader(sim)
        if leader is None or not sim.lifecycle.is_up(leader.id):
            return StoryStop(f"{GUARANTEE}, but there is no leader at present.", tone="warn")
        return rule(sim, change, leader)

    return apply


RULES = {
    Effect.SILENCE: _with_leader(_silence),
    Effect.LOSS: _with_leader(_loss),
    Effect.DELAY: _with_leader(_delay),
    Effect.DUPLICATES: _with_leader(_duplicates),
    Effect.CLOCK: _with_leader(_clock),
    Effect.PACE: _with_leader(_delay),
    Effect.LIES: _with_leader(_lies),
    Effect.REPAIR: _with_leader(_repair),
}
