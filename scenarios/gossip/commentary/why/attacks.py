"""Says what each Byzantine mode does, and which rule lets it succeed or limits it."""

from collections.abc import Iterator

from engine.base.duration import format_moment
from engine.base.plural import plural
from engine.runtime.events import SOURCE
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import Statement, by_rule
from scenarios.gossip.checks.faults import INVENTED_KEY, LIE_SEPARATOR, is_false
from scenarios.gossip.commentary.why.exchanges import SILENCE_RULE
from scenarios.gossip.commentary.why.trust import describe_avoidance
from scenarios.gossip.protocol import notes
from scenarios.gossip.protocol.gossiper import Gossiper
from scenarios.gossip.protocol.precedence import TEXT_RULE
from scenarios.gossip.queries import cluster
from scenarios.gossip.queries.run import GossipEvidence
from scenarios.gossip.queries.tally import Version

UNSIGNED_RULE = "Updates are not signed, so an agent stores and forwards whatever is new to it."


def explain_attack(evidence: GossipEvidence, agent: Gossiper) -> Points:
    """Yield what the mode of the running Byzantine `agent` has achieved."""
    sim = evidence.sim
    others = [other for other in cluster.live_agents(sim) if other is not agent]
    if agent.mode == "silent":
        yield by_rule(SILENCE_RULE, f"So an exchange with {agent.name} brings its peer nothing.")
        if sim.params.trust and (avoiding := cluster.avoidance_counts(sim)[agent.id]):
            yield describe_avoidance(agent, avoiding)
    elif agent.mode == "liar":
        lie = f"{LIE_SEPARATOR}{agent.name}"
        fooled = [other for other in others if any(entry.text.endswith(lie) for entry in other.facts.values())]
        yield by_rule(
            UNSIGNED_RULE, f"{agent.name} extends the text of each update that it sends, and keeps the version."
        )
        count = f"The texts of {agent.name} are stored by {len(fooled):,} of {plural(len(others), 'other agent')}."
        yield by_rule(TEXT_RULE, count if fooled else "")
    elif agent.mode == "fabricator":
        key = f"{INVENTED_KEY}{agent.name}"
        fooled = [other for other in others if other.has_received(key)]
        yield by_rule(
            UNSIGNED_RULE,
            f"{agent.name} invented the update “{key}”, which has reached {len(fooled):,} of "
            f"{plural(len(others), 'other agent')}.",
        )


def describe_false_updates(evidence: GossipEvidence, start: int, end: int, invariant: str = "") -> Iterator[Statement]:
    """Yield how a false update has reached an agent between `start` and `end` (µs).

    It is the one that violated `invariant`, if that is given, and otherwise the first.
    """
    sim = evidence.sim
    if violation := sim.invariant_checker.broken.get(invariant):
        start = end = violation.time
    heard = [one for one in evidence.notes(notes.Heard, start, end) if is_false(one.data)]
    if not heard:
        yield by_rule(UNSIGNED_RULE)
        return
    first, update = heard[0], heard[0].data
    name, time = sim.names[first.agent], format_moment(first.time)
    if LIE_SEPARATOR not in update.text:
        stored = "" if first.agent == update.origin else f", and {name} stored it"
        yield by_rule(
            UNSIGNED_RULE, f"{sim.names[update.origin]} invented the update “{update.key}”{stored} at {time}."
        )
        return
    liar, event = update.text.rpartition(LIE_SEPARATOR)[2], evidence.event(first.index)
    source = "" if event is None else f" from {sim.name_of(event[SOURCE])}"
    label = Version(update.key, update.version, update.origin).label
    yield by_rule(UNSIGNED_RULE, f"{liar} extended the text of {label}, and {name} received that{source} at {time}.")
    yield by_rule(TEXT_RULE, "So it also replaces the true text.")
