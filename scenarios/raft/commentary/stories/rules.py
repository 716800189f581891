"""The rules by which Raft absorbs a fault without an election or a repair of a log."""

from engine.base.duration import MILLISECOND, NEVER, format_span
from engine.base.plural import plural
from engine.declarations.stories import Effect, StoryStop
from engine.runtime.observers.fault_kinds import NORMAL_SLOWNESS
from engine.runtime.stories.change import FaultOrRepair
from engine.views.stopped import running
from scenarios.common.silence import can_exchange
from scenarios.raft.commentary.obstacles import describe_reach
from scenarios.raft.commentary.stories.subject import GUARANTEE, STORED_BY_QUORUM
from scenarios.raft.commentary.why.attacks import BROKEN_RULES
from scenarios.raft.protocol.client import Client
from scenarios.raft.protocol.rules import QUORUM
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries import cluster
from scenarios.raft.queries.electorate import best_connected_loser, could_win, is_election_due, quorum_round_trip
from scenarios.raft.queries.run import RaftRun

EXECUTED_ONCE = "Servers execute a retried request only once."
SHORTEST_ROUND_TRIP_US = 10 * MILLISECOND  # that a sentence states


def _silence(sim: RaftRun, change: FaultOrRepair, leader: Server) -> StoryStop | None:
    if not cluster.can_commit(sim, leader):
        if could_win(sim, leader) or is_election_due(sim) or best_connected_loser(sim):
            return None
        event = f"{leader.name} could not commit, but its heartbeats"
        cure = "With check_quorum=yes, it steps down."
        return StoryStop(f"{event} prevented an election. {cure}", f"{event} kept it the leader.", tone="warn")
    for client in cluster.cut_off_clients(sim, leader):
        brief = f"{client.name} lost contact with {leader.name}, and only the leader can answer."
        text = f"{brief} It tries a random server every {format_span(client.request_timeout)}."
        if sim.network.is_open(client.id, leader.id):
            text = f"{client.name} could reach the leader {leader.name}, but not hear it. {EXECUTED_ONCE}"
        return StoryStop(text, brief, tone="warn")
    if any(isinstance(sim.agents[agent], Client) and not sim.is_up(agent) for agent in change.agents):
        text = "No server waited for the stopped client, because a client has no vote and stores no entry."
        return StoryStop(text, "No server waits for a client, which has no vote and no log.", tone="warn")
    brief = "Only the leader's links carry entries and answers."
    return StoryStop(f"{leader.name} reached {describe_reach(sim, leader)}, and the clients. {brief}", brief)


def _loss(sim: RaftRun, change: FaultOrRepair, leader: Server) -> StoryStop:
    brief = f"A leader resends lost entries, and needs only {plural(leader.members.quorum_size, 'ack')} each."
    for client in running(sim, Client):
        if sim.network.link_settings(client.id, leader.id).loss or sim.network.link_settings(leader.id, client.id).loss:
            retry = f"A client retries after {format_span(client.request_timeout)}."
            return StoryStop(f"{brief} {retry}", brief, tone="warn")
    return StoryStop(f"{brief} A follower tolerates a few lost heartbeats.", brief)


def _delay(sim: RaftRun, change: FaultOrRepair, leader: Server) -> StoryStop:
    links = [sim.network.link_settings(leader.id, peer) for peer in leader.members.voters if peer != leader.id]
    if any(link.reorder for link in links):
        brief = "A follower rejects an entry that overtakes its predecessor."
        return StoryStop(f"{brief} The leader then resends both in order.", brief)
    interval = leader.heartbeat_interval * leader.ctx.slowness // NORMAL_SLOWNESS
    if links and interval > leader.min_election_timeout:
        event = f"{leader.name} sent a heartbeat only every {format_span(interval)}"
        text = f"{event}, so a follower can time out in any pause between requests."
        return StoryStop(text, f"{event}, which risks a timeout.", tone="warn")
    brief, round_trip = f"A commit waits only for the fastest {QUORUM}", quorum_round_trip(sim, leader)
    text = f"{brief}."
    if SHORTEST_ROUND_TRIP_US <= round_trip < NEVER and not any(link.bandwidth for link in links):
        text = f"{brief}, whose round trip needed {format_span(round_trip)}."
    return StoryStop(text, f"{brief}.", tone="warn" if round_trip > leader.min_election_timeout else "plain")


def _duplicates(sim: RaftRun, change: FaultOrRepair, leader: Server) -> StoryStop:
    brief = "A duplicate changes nothing: each message counts only once."
    return StoryStop(f"{brief} A follower skips the entries that it has.", brief)


def _clock(sim: RaftRun, change: FaultOrRepair, leader: Server) -> StoryStop:
    brief = "Raft orders entries by term and index, and never by a clock."
    if not any(sim.agents[agent].ctx.drift for agent in change.agents):
        return StoryStop(f"{brief} Its timers use a monotonic clock.", brief)
    if sim.params.reads == "lease":
        return StoryStop("A lease assumes equal clock rates, so a read can be stale.", tone="warn")
    return StoryStop(f"{brief} A wrong rate affects only its timers.", brief)


def _lies(sim: RaftRun, change: FaultOrRepair, leader: Server) -> StoryStop | None:
    agent = next((sim.agents[one] for one in change.agents if sim.agents[one].mode in BROKEN_RULES), None)
    if agent is None:
        return None
    rule, _ = BROKEN_RULES[agent.mode]
    rule = f"the rule: {rule[0].lower()}{rule[1:]}"
    if agent.id in sim.lifecycle.yet_to_act:
        brief = f"{agent.name} had found no occasion to break a rule."
        return StoryStop(f"{agent.name} had not broken {rule}", brief, tone="warn")
    brief = "No invariant had failed, but Raft cannot tolerate this fault."
    return StoryStop(f"{agent.name} ignores {rule}", brief, tone="warn")


def _repair(sim: RaftRun, change: FaultOrRepair, leader: Server) -> StoryStop:
    for client in [sim.agents[agent] for agent in change.agents if isinstance(sim.agents[agent], Client)]:
        if change.has_restarted(sim, client.id):
            brief = f"{client.name} had kept its sequence number and any open request."
            return StoryStop(f"{brief} {EXECUTED_ONCE}", brief)
        if change.reconnects(client.id, leader.id) and can_exchange(sim, client.id, leader.id):
            event = f"{client.name} regained contact with the leader {leader.name}"
            return StoryStop(f"{event}. {EXECUTED_ONCE}", f"{event}, so retries work.")
    led = f"{leader.name} led {describe_reach(sim, leader)}"
    return StoryStop(f"{GUARANTEE}, because {STORED_BY_QUORUM}. {led}.", f"{GUARANTEE}: {STORED_BY_QUORUM}.")


RULES = {
    Effect.SILENCE: _silence,
    Effect.LOSS: _loss,
    Effect.DELAY: _delay,
    Effect.DUPLICATES: _duplicates,
    Effect.CLOCK: _clock,
    Effect.PACE: _delay,
    Effect.LIES: _lies,
    Effect.REPAIR: _repair,
}


def absorbing_rule(sim: RaftRun, change: FaultOrRepair) -> StoryStop | None:
    """Return the rule for the effect of `change`. The `RULES` apply only while a leader runs."""
    leader = cluster.current_leader(sim)
    if leader is None or not sim.is_up(leader.id):
        return StoryStop(f"{GUARANTEE}: {STORED_BY_QUORUM}.", tone="warn")
    return RULES[change.effect](sim, change, leader)
