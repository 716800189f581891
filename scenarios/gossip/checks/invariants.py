"""The safety and liveness invariants of gossip."""

from collections.abc import Iterator
from typing import Any

from engine.base.bounded import Recent
from engine.base.plural import abbreviate_list
from engine.declarations.agent import Agent
from engine.declarations.decorators import durability, liveness, one_of, safety
from engine.declarations.scenario import Scenario
from engine.declarations.work import LONGEST_EXPONENTIAL, Harm, Work
from engine.runtime.observers.invariants import NOT_CHECKED, Unpromised
from engine.runtime.trace.trace import Noted
from scenarios.gossip.protocol import notes
from scenarios.gossip.protocol.gossiper import Gossiper
from scenarios.gossip.protocol.messages import DeathCertificate, Entry
from scenarios.gossip.queries import cluster, counters, spread
from scenarios.gossip.queries.run import GossipRun

CHECKED_VERSIONS = 256  # versions per key that the invariants remember


def measure_work(sim: GossipRun) -> Work:
    """Count the times that an agent has received a true update from another, and the agents that lack one."""
    falsified = counters.FALSIFIED_DELIVERIES.value(sim)
    return Work(
        "update",
        "received",
        done=counters.DELIVERIES.value(sim) - falsified,
        waiting=spread.count_out_of_date(sim),
        longest_gap=LONGEST_EXPONENTIAL * sim.params.interval,
        harms=(Harm("false update", "received", falsified, is_fraud=True),),
        why_missed="agents skipped a version",
        is_broadcast=True,
        spread_time=counters.SPREAD_TIME.name,
        open_arrivals=spread.publication_times,
        chart_label=f"agents missing {spread.name_of_missing(sim)}",
    )


class GossipInvariants(Scenario):
    """The invariants of `Gossip`."""

    @safety(notes.Heard)
    def one_text_per_version(self, sim: GossipRun, noted: Noted[notes.Heard], memory: dict[Any, Any]) -> str:
        """entries with the same key, version and origin have the same text"""
        heard = noted.data
        texts = _versions_of(heard.key, memory)
        texts.is_new((heard.version, heard.origin), heard.text)
        first = texts[heard.version, heard.origin]
        if first == heard.text:
            return ""
        return f"{sim.names[noted.agent]} received {heard.key} as “{heard.text}”; others hold “{first}”"

    @safety(notes.Rumour, notes.Heard)
    def nothing_from_nowhere(
        self, sim: GossipRun, noted: Noted[notes.Rumour | notes.Heard], memory: dict[Any, Any]
    ) -> str:
        """agents receive only updates that were published by a command or by the scenario"""
        key = noted.data.key
        version = noted.data.version
        if isinstance(noted.data, notes.Rumour):
            _versions_of(key, memory).put((version, noted.agent), noted.data.text)
            return NOT_CHECKED
        published = memory.get(key, {})
        oldest_version, _ = next(iter(published), (0, 0))
        is_too_old_to_check = len(published) == CHECKED_VERSIONS and version <= oldest_version
        if (version, noted.data.origin) in published or is_too_old_to_check:
            return ""
        update = f"version {version} of {key}" if key in memory else repr(key)
        return f"{sim.names[noted.agent]} received {update}, which was never published"

    @safety(notes.Replaced, notes.Discarded, notes.Rumour, of_correct=True)
    def newest_version_wins(
        self, sim: GossipRun, noted: Noted[notes.Replaced | notes.Discarded | notes.Rumour], memory: dict[Any, Any]
    ) -> str:
        """an agent never replaces an update or a death certificate with an older version"""
        agent, key = one_of(Gossiper, sim, noted.agent), noted.data.key
        if isinstance(noted.data, notes.Rumour):
            memory[agent.id, key] = Entry(key, noted.data.version, agent.id, noted.data.text)
            return NOT_CHECKED
        previous = memory.pop((agent.id, key), None)
        if isinstance(noted.data, notes.Discarded):
            return NOT_CHECKED
        entry = memory[agent.id, key] = agent.facts[key]
        if previous is None or not previous.newer_than(entry):
            return ""
        return f"{agent.name} replaced version {previous.version} of {key} with an older one"

    @durability
    def state_is_durable(self, sim: GossipRun, agent: Agent) -> Iterator[str]:
        """an agent keeps its updates and death certificates in a crash"""
        assert isinstance(agent, Gossiper)
        for key, entry in agent.facts.items():
            kind = "the death certificate for version" if isinstance(entry, DeathCertificate) else "version"
            yield f"{kind} {entry.version} of {key}"

    @liveness(work=measure_work)
    def everybody_hears(self, sim: GossipRun) -> str:
        """every live agent eventually receives every update"""
        live = list(cluster.live_agents(sim))
        published = cluster.published_updates(sim)
        lacking = [key for key in published if not all(agent.has_received(key) for agent in live)]
        if not lacking:
            return ""
        names = [agent.name for agent in live if not agent.has_received(lacking[0])]
        more = f"; also missing on some agents: {abbreviate_list(lacking[1:])}" if lacking[1:] else ""
        have = "has" if len(names) == 1 else "have"
        text = f"{len(names)} of {len(live)} agents {have} not received {lacking[0]}: {abbreviate_list(names)}{more}"
        return _pending(sim, text)

    @liveness
    def knowledge_converges(self, sim: GossipRun) -> str:
        """all live agents eventually hold the same version of every update"""
        divergent = sorted({*cluster.divergent_keys(sim)})
        return _pending(sim, f"{', '.join(divergent)} held in more than one version") if divergent else ""


def _pending(sim: GossipRun, text: str) -> str:
    """Return the result of a pending liveness invariant. A rumour may die out before it reaches all agents."""
    return Unpromised(text) if sim.params.protocol == "rumour" else text


def _versions_of(key: str, memory: dict[Any, Any]) -> Recent[tuple[int, int], str]:
    """Return the texts of `key` that an invariant remembers, by version and origin."""
    if key not in memory:
        memory[key] = Recent(CHECKED_VERSIONS)
    versions: Recent[tuple[int, int], str] = memory[key]
    return versions
