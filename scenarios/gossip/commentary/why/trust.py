"""Says why agents avoid a peer."""

from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.tools.explanation.reasons.fates import DELIVERED
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import Statement, by_rule
from scenarios.gossip.commentary.why.exchanges import SILENCE_RULE, requests
from scenarios.gossip.protocol import notes
from scenarios.gossip.protocol.gossiper import CONFLICT_PENALTY, Gossiper
from scenarios.gossip.protocol.membership import BAD_REPUTATION, DISTRUST_TICKS, FALSE_POSITIVE_ODDS, reply_rate_of
from scenarios.gossip.protocol.messages import Answer
from scenarios.gossip.queries import cluster
from scenarios.gossip.queries.run import GossipEvidence, GossipRun

WARNING_RULE = f"An agent avoids a peer if two others warn within {DISTRUST_TICKS} cycles that it does not reply."
CONFLICT_RULE = (
    f"A text that conflicts with an agent's copy costs the sender {-CONFLICT_PENALTY} points of reputation, even if it "
    f"only forwarded it. A peer is avoided at {-BAD_REPUTATION} points below zero."
)


def explain_distrust(evidence: GossipEvidence, agent: int, peer: int) -> Points:
    """Yield why `agent` avoids `peer`."""
    sim = evidence.sim
    gossiper, name = one_of(Gossiper, sim, agent), sim.names[peer]
    missed = gossiper.missed_replies.get(peer, 0)
    starts = [one.data for one in evidence.notes(notes.Distrusts) if one.agent == agent and one.data.other == peer]
    if peer in gossiper.warned_by:
        yield by_rule(WARNING_RULE, f"{evidence.names(gossiper.warned_by[peer])} warned {gossiper.name} about {name}.")
    elif starts and not starts[-1].silent:
        yield by_rule(CONFLICT_RULE, f"{gossiper.name} received such a text from {name}.")
    elif starts and missed:
        rate = f", while {reply_rate_of(gossiper):.0%} of its recent requests had a reply" if evidence.is_past else ""
        yield by_rule(
            f"An agent avoids a peer if at most 1 in {FALSE_POSITIVE_ODDS} healthy peers would miss as many replies in "
            "a row.",
            f"{gossiper.name} missed {missed:,} from {name}{rate}.",
        )
        yield from _explain_missed_replies(evidence, agent, peer, missed)


def describe_avoidance(peer: Gossiper, count: int) -> Statement:
    """Say that `count` agents avoid `peer`."""
    return by_rule(
        "An agent avoids a peer after several missed replies or a conflicting text.",
        f"{peer.name} is avoided by {plural(count, 'agent') if count else 'no agent'}.",
    )


def describe_stopped_peer(sim: GossipRun, peer: Gossiper) -> Statement:
    """Say whether agents still choose `peer`, which is down, is frozen or has left."""
    if peer.id in sim.lifecycle.left:
        return by_rule("Agents do not choose a peer that has left.")
    if not sim.params.trust:
        return by_rule("With trust=no, agents keep choosing a peer that does not reply.")
    count = cluster.avoidance_counts(sim)[peer.id]
    if count or expects_replies(sim):
        return describe_avoidance(peer, count)
    return by_rule("In this run, agents do not count missed replies, so they keep choosing a stopped peer.")


def expects_replies(sim: GossipRun) -> bool:
    """Return whether agents send requests that always get a reply: the pulls and checksums of anti-entropy."""
    if sim.params.protocol == "rumour":
        return False
    return sim.current_params.mode != "push" or any(
        agent.ctx.protocol_version > 1 for agent in cluster.live_agents(sim)
    )


def _explain_missed_replies(evidence: GossipEvidence, agent: int, peer: int, missed: int) -> Points:
    latest = requests(evidence, agent, 0, to=peer).messages[-missed:]
    if not latest:
        return
    since = latest[0].sent
    yield requests(evidence, agent, since, to=peer)
    if evidence.sim.agents[peer].mode == "silent":
        yield by_rule(SILENCE_RULE)
    elif any(one.outcome in DELIVERED for one in latest):
        yield evidence.fates(Answer, since=since, senders=[peer], to=agent)
