"""The guide to the gossip scenario."""

from collections.abc import Iterator

from engine.base.duration import SECOND
from engine.base.viewdata.guide import FaultToTry, Guide
from engine.declarations.stories import LeadIn, StoryStep
from scenarios.common.agent_names import names_of, nth_name
from scenarios.gossip.commentary.stories.faults import Loss, Partition
from scenarios.gossip.commentary.stories.lies import Lie
from scenarios.gossip.queries import cluster, propagation
from scenarios.gossip.queries.run import GossipRun

MIN_CYCLES = 60  # that an effect may take
MAX_AGENTS_FOR_PERIODIC_UPDATE = 32  # with more, the next version may come before one has reached a whole side
MIN_AGENTS_FOR_DELAY = 12  # an update reaches fewer agents within 15 s despite the loss


def faults_to_try(sim: GossipRun) -> Iterator[FaultToTry]:
    """Yield the faults to try in this run."""
    params, agents = sim.params, names_of(sim, "gossiper")
    if len(agents) < 2:
        return
    source, faulty = agents[0], nth_name(sim, "gossiper", 5)
    timeout = max(MIN_CYCLES, 2 * len(agents)) * params.interval  # on a ring, an update moves one agent at a time
    heal = StoryStep(
        title="Heal",
        command="heal",
        effect="The update crosses over to every agent.",
        causes="coverage = 100% or all-have-version",
        timeout=timeout,
    )
    is_anti_entropy = params.protocol == "anti-entropy"  # a rumour can die out before it reaches every agent
    is_quick = params.topology == "mesh" and len(agents) <= MAX_AGENTS_FOR_PERIODIC_UPDATE
    has_own_load = is_anti_entropy and params.update_interval and is_quick
    spread = LeadIn(_is_up_to_date, 2 * params.update_interval, "an update that has reached all")
    yield StoryStep(
        title="Partition the network",
        command=f"rumour {source} hello\npartition",  # no periodic version replaces this update before the heal
        effect="The new update stays on its own side.",
        stops="coverage = 100%",
        then=heal if is_anti_entropy else None,
        timeout=timeout,
        story=Partition,
        lead_in=spread if has_own_load else None,
    )
    is_slowed = len(agents) >= MIN_AGENTS_FOR_DELAY and params.fanout == 1 and params.interval >= 1
    state = "informed" if is_anti_entropy else "infective"
    yield StoryStep(
        title="Lose most messages",
        command=f"rumour {source} again\nloss 80%",
        effect="Updates still spread, although 80% of the messages are lost.",
        causes=f"link and heard about {source} 2 times and 2 of gossiper state:{state}",  # it hears its own too
        stops="coverage = 100%" if is_slowed else "",
        timeout=timeout,
        story=Loss,
    )
    if len(agents) > 2:
        yield StoryStep(
            title="Falsify updates",
            command=f"byzantine {faulty} liar",
            effect=f"{faulty} alters the text of updates. That violates `one-text-per-version`.",
            causes="one-text-per-version broken",
            timeout=timeout,
            story=Lie,
            lead_in=LeadIn(_has_new_version, params.update_interval, "a new version") if has_own_load else None,
        )


def _is_up_to_date(sim: GossipRun) -> bool:
    return propagation.count_up_to_date(sim) == cluster.live_count(sim)


def _has_new_version(sim: GossipRun) -> bool:
    """Return whether the latest version is less than a cycle old, so that a false text has time to spread."""
    age = sim.now - propagation.publication_time(propagation.latest_receipts(sim))
    return bool(age < sim.params.interval * SECOND)


GUIDE = Guide(
    summary=(
        "Gossip spreads updates without a coordinator. In each cycle, every agent contacts a random peer and sends "
        "its updates (push), requests the peer's (pull), or does both. Coverage grows exponentially, so an update "
        "reaches n agents in O(log n) cycles."
    ),
    main_view=(
        "By default, each agent can contact every other, and the view draws them in a ring. If `topology` limits "
        "their links, as in a tree, the view draws that shape. When the update reaches an agent, its `○` changes to "
        "`●` and its label is filled. The label also has the version that the agent holds. "
        "The chart beside the ring plots the share of agents that have the update "
        "(the coverage) against the theoretical curve. Select an agent to see the path that the update took to it, "
        "or a message or an event to see the spread of its version.\n\n"
        "The title names the update (`f1`, `f2`, …) and its version. If a new version is published before the "
        "previous one has reached every agent, the view stays on the previous one and counts the agents that have "
        "that version or a later one. The view also stays on an update that you publish until it stops spreading. "
        "After a fault or a repair, it follows the update that the status line names. "
        "While several updates spread, press {stage}, {zoom} and {face} for a matrix that shows which agent "
        "has which.\n\n"
        "Agents says which version each agent has. A `susceptible` agent lacks the update, and an `informed` "
        "one has it. With rumours, an `infective` agent is spreading it, and a `removed` one has it but no longer "
        "spreads it."
    ),
    symbols={
        "● ○": "an agent has the update, or lacks it",
        "≠": "an agent holds a false text",
        "⠶⠶": "the exchange that first crossed a healed partition, or that brought a restarted agent up to date",
        "✕": "an agent is down, or a message is lost",
        "⠒⠒ ▶ ◀ ▲ ▼": "a message that infects: it brings the update to an agent that lacked it",
        "▷ ◁ △ ▽": "any other message, with a dotted trail",
        "▁▂▃▄▅▆▇█ ░": "the measured coverage (in red: with a false text), and the rest",
        "⠂⠂": "the theoretical coverage",
        "╱": "a partition, at which messages stop",
        "■ □": "in the matrix: the agent has the update, or lacks it",
        "▣ ◪ ∅": "in the matrix: the agent spreads the update, has another version of it, or has deleted it",
    },
    faults_for=faults_to_try,
)
