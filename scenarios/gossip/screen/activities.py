"""Says which update each agent has or lacks, for the Agents pane.

Agents in the same situation share one activity, so that a thousand of them cost little.
"""

from collections.abc import Mapping
from typing import NamedTuple, cast

from engine.base.duration import SECOND
from engine.base.plural import plural
from engine.runtime.observers.fault_kinds import FaultKind
from scenarios.common.silence import outnumbered_agents, unreached_agents
from scenarios.common.wordings import BEHIND, WAITING, Activity, cut_off, differs, ordinary, waits
from scenarios.gossip.checks.faults import LIE_SEPARATOR
from scenarios.gossip.protocol import precedence
from scenarios.gossip.protocol.gossiper import Gossiper
from scenarios.gossip.protocol.messages import DeathCertificate, Entry
from scenarios.gossip.queries import cluster, propagation
from scenarios.gossip.queries.run import GossipRun
from scenarios.gossip.queries.subject import shown_story
from scenarios.gossip.queries.tally import Tracked, tally_of

LATE_CYCLES_PER_DOUBLING = 2  # an update is late after this many cycles for each doubling of the informed agents


class Situation(NamedTuple):
    """The facts about one agent that decide its words."""

    held: Entry | None  # its version of the followed update
    has_followed: bool
    has_latest: bool
    is_spreading: bool
    is_cut_off: bool
    is_unreached: bool  # by the agents that have the followed update
    avoided_by: int


def activities(sim: GossipRun) -> dict[int, Activity]:
    """Return the activity of each running agent by id."""
    agents = [agent for agent in cast("list[Gossiper]", sim.agents) if sim.is_up(agent.id)]
    followed = propagation.followed(sim)
    if followed is None:
        return dict.fromkeys([agent.id for agent in agents], ordinary("idle", "waits for the first update"))
    key, latest = followed.version.key, followed if shown_story(sim) else tally_of(sim).tracked[-1]
    unreached = unreached_agents(sim, followed.receipts)
    isolated = outnumbered_agents(sim) or unreached
    avoidance: Mapping[int, int] = cluster.avoidance_counts(sim) if sim.params.trust else {}
    shared: dict[tuple[object, ...], Activity] = {}
    found = {}
    for agent in agents:
        number, held = agent.id, agent.facts.get(key)
        facts = (
            number in followed.receipts,
            number in latest.receipts,
            key in agent.hot,
            number in isolated,
            number in unreached,
            avoidance.get(number, 0),
        )
        identity = (held and (type(held), held.version, held.text), facts)
        if identity not in shared:
            shared[identity] = _describe(sim, Situation(held, *facts), followed, latest)
        found[number] = shared[identity]
    return found


def _describe(sim: GossipRun, situation: Situation, followed: Tracked, latest: Tracked) -> Activity:
    held = situation.held
    if isinstance(held, DeathCertificate):
        activity = ordinary("deleted", f"has the death certificate for {held.key}", f"has deleted {held.key}")
    elif held is not None and LIE_SEPARATOR in held.text:
        name = _name(sim, held.key, held.version)
        activity = differs("misled", f"holds a falsified copy of {name}", f"holds a false {name}", f"false {name}")
    elif held is None or not situation.has_followed:
        activity = _lack(sim, situation, followed)
    elif not situation.has_latest:
        activity = _lack(sim, situation, latest)
    else:
        activity = _possession(sim, held, is_spreading=situation.is_spreading)
    if situation.is_cut_off:
        return cut_off(activity)
    if situation.avoided_by:
        peers = plural(situation.avoided_by, "peer")
        return differs("avoided", f"{activity.texts[0]}, avoided by {peers}", f"avoided by {peers}")
    return activity


def _name(sim: GossipRun, key: str, version: int) -> str:
    """Return the shortest name that tells a version from the others of the run: `f1`, `v2` or `f1 v2`."""
    if version == 1 and not (sim.params.update_interval and key == propagation.PERIODIC_KEY):
        return key
    return f"{key} v{version}" if len(tally_of(sim).updates) > 1 else f"v{version}"


def _possession(sim: GossipRun, held: Entry, *, is_spreading: bool) -> Activity:
    name = _name(sim, held.key, held.version)
    if sim.params.protocol != "rumour":
        return ordinary("informed", f"has {name}")
    if is_spreading:
        return ordinary("infective", f"has {name}, spreads it", f"spreads {name}")
    return ordinary("removed", f"has {name}, no longer spreads it", f"has {name}, stopped", f"has {name}")


def _lack(sim: GossipRun, situation: Situation, update: Tracked) -> Activity:
    """Return the activity of an agent that lacks `update`. That is ordinary while the update spreads undisturbed."""
    key, version, _ = update.version
    name, held = _name(sim, key, version), situation.held
    has_older = held is not None and held.key == key and precedence.is_older(held.version, version)
    older = f", has v{held.version}" if held and has_older else ""
    if situation.is_unreached and not situation.is_cut_off:  # the agents that have it are the ones that are cut off
        return waits(f"lacks {name}, which is out of reach", f"lacks {name}{older}", f"lacks {name}")
    has_missed_one = held is not None and has_older and precedence.is_older(held.version, version - 1)
    if not (situation.is_cut_off or has_missed_one or _is_delayed(sim, update)):
        return ordinary(WAITING, f"waits for {name}")
    return differs(BEHIND, f"lacks {name}{older}", f"lacks {name}", f"no {name}")


def _is_delayed(sim: GossipRun, update: Tracked) -> bool:
    """Return whether `update` has had the time to reach all agents, or has met losses or a fault that has ended.

    A lasting crash or partition delays only the agents whose rows show it.
    """
    published = propagation.publication_time(update.receipts)
    usual = LATE_CYCLES_PER_DOUBLING * len(sim.agents).bit_length() * sim.params.interval * SECOND
    faults = sim.fault_log.spans.between(published, sim.now)
    return sim.now - published > usual or any(span.end or span.kind is FaultKind.LOSS for span in faults)
