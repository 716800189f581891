"""The normal case of gossip, told about the next periodic version of an update."""

from engine.base.duration import SECOND, format_span
from engine.base.tone import Tone
from engine.declarations.normal_case import SLOW_PACE, NormalCase, NormalCaseStory
from engine.declarations.stories import StoryStop, stage
from engine.runtime.events import MESSAGE
from scenarios.common.paced_story import story_pace
from scenarios.gossip.commentary.stories.spreading import MAX_IDLE_CYCLES
from scenarios.gossip.commentary.stories.wording import exchange_rule
from scenarios.gossip.protocol import notes
from scenarios.gossip.protocol.messages import Push
from scenarios.gossip.protocol.stopping import stop_rule
from scenarios.gossip.queries import cluster, propagation, reach
from scenarios.gossip.queries.run import GossipRun
from scenarios.gossip.queries.tally import Tracked, Version, tally_of

STEEP_SHARE = 0.4  # of the agents, which have the update in the steep part of its curve
FLAT_SHARE = 0.85


class OneUpdate(NormalCaseStory):
    """Has a stop for each part of the curve."""

    hears = (notes.Rumour,)

    def __init__(self, sim: GossipRun, agent: int | None) -> None:
        super().__init__(sim, agent)
        period = max(1, round(sim.params.update_interval * SECOND))
        self.due = (sim.now // period + 1) * period  # µs; an agent publishes the version soon after
        self.version: Version | None = None
        self.marked_receiver: int | None = None
        self.marked_meaning = ""
        self.follow(sim)

    def follow(self, sim: GossipRun) -> None:
        self.pace = story_pace(sim, self, self.due, SLOW_PACE * sim.params.interval / sim.params.fanout)

    def stage_timeout(self, sim: GossipRun) -> int:
        own = 2 * sim.params.update_interval + MAX_IDLE_CYCLES * sim.params.interval
        return super().stage_timeout(sim) + round(own * SECOND)

    def record(self, sim: GossipRun) -> Tracked:
        """Return the receipts of the version, once it has been published."""
        assert self.version is not None
        tracked = next((one for one in tally_of(sim).tracked if one.version == self.version), None)
        return (
            tracked or propagation.traced_update(sim, self.version.key, self.version.version) or Tracked(self.version)
        )

    def open(self, sim: GossipRun) -> StoryStop:
        agents = f"{cluster.live_count(sim):,} agents"
        return StoryStop(
            f"{agents} each store a copy of the same data. An update must reach them all, without a central server, "
            "which could fail.",
            f"{agents} must share updates without a central server.",
        )

    @stage("Wait for an update", "No agent published an update")
    def published(self, sim: GossipRun) -> StoryStop | None:
        note = next((one for one in self.take(notes.Rumour) if one.time >= self.due), None)
        if note is None:
            return None
        self.version = Version(note.data.key, note.data.version, note.agent)
        origin, version = sim.names[note.agent], self.version
        return StoryStop(
            f"{origin} wrote version {version.version} of the value {version.key}. {exchange_rule(sim)} So no single "
            "agent is essential.",
            f"{origin} published update {version.name}, for random peers to spread.",
            note,
        )

    @stage("See the first exchange", "No other agent got the update")
    def passed_on(self, sim: GossipRun) -> StoryStop | None:
        update, mode = self.record(sim), sim.current_params.mode
        if len(update.receipts) < 2:
            return self._end_of_rumour(sim)
        agent, receipt = list(update.receipts.items())[1]
        heard = [one for one in sim.trace.notes if isinstance(one.data, notes.Heard) and one.agent == agent]
        note = next((one for one in heard if one.time == receipt.received_at), None)
        delivery = note and sim.trace.ring.at(note.index)
        is_push = isinstance(delivery[MESSAGE], Push) if delivery else mode != "pull"
        sender, receiver, name = sim.names[receipt.sender], sim.names[agent], update.name
        self.marked_receiver, self.marked_meaning = agent, "push" if is_push else "pull"
        if is_push:
            event = f"{sender} sent {name} to {receiver} unasked: a push."
            rule = "The reply brings back anything newer: a pull. So updates travel both ways."
        else:
            event = f"{receiver} called {sender}, whose reply brought {name}: a pull."
            rule = "A caller also sends its own updates: a push. So they travel both ways."
        if mode != "push-pull":
            rule = "The start is slow, because at first only one agent can give it."
        return StoryStop(f"{event} {rule}", event, note)

    @stage("See it multiply", "The update did not spread further")
    def multiplied(self, sim: GossipRun) -> StoryStop | None:
        if not self._has_reached(sim, STEEP_SHARE):
            return self._end_of_rumour(sim)
        if self._has_reached(sim, FLAT_SHARE) or len(self.record(sim).receipts) < 3:
            return self.pass_on(sim)
        self.marked_receiver = None
        event = f"{self._share(sim)} had it after {self._duration(sim)}"
        effect = "their number multiplies: the steep part of the S-curve"
        if sim.params.topology != "mesh":
            effect = "it travels as far as the links lead"
        return StoryStop(f"{event}. Each receiver passes it on, so {effect}.", f"{event}: each receiver passes it on.")

    @stage("See it slow down", "The update did not spread further")
    def slowed(self, sim: GossipRun) -> StoryStop | None:
        if not self._has_reached(sim, FLAT_SHARE):
            return self._end_of_rumour(sim)
        if self._has_reached(sim, 1):
            return self.pass_on(sim)
        self.marked_receiver = None
        event = f"With {self._share(sim)} informed, most contacts bring nothing new"
        sends_copies = sim.current_params.mode != "pull" or sim.params.protocol == "rumour"
        waste = "Such duplicates" if sends_copies else "Such contacts"
        return StoryStop(f"{event}, so the curve flattens. {waste} cost messages, but make up for losses.", f"{event}.")

    @stage("See how it ends", "The update did not reach every agent")
    def ended(self, sim: GossipRun) -> StoryStop | None:
        if sim.params.protocol == "rumour" or not self._has_reached(sim, 1):
            return self._end_of_rumour(sim)
        self.marked_receiver, self.marked_meaning = next(reversed(self.record(sim).receipts)), "last"
        event = f"{sim.names[self.marked_receiver]} was the last to get it, after {self._duration(sim)}"
        return StoryStop(
            f"{event}. No agent knows that, so all keep comparing their data, which is called anti-entropy.",
            f"{event}. Gossip continues.",
            tone="good",
        )

    def _end_of_rumour(self, sim: GossipRun) -> StoryStop | None:
        """Return the last stop if the version is a rumour that has died out, or that a later one has replaced."""
        if sim.params.protocol != "rumour":
            return None
        update, latest = self.record(sim), propagation.latest_update(sim)
        if latest and latest.newer_than(update.version):
            event = f"{latest.name} replaced the rumour {update.version.name} before it had died out"
            return StoryStop(f"{event}. Agents spread only their newest version.", f"{event}.", is_ending=True)
        if not reach.has_died_out(sim, update):
            return None
        event = f"The rumour ended with {self._share(sim)} informed"
        moment = stop_rule(sim.current_params).describe_moment()
        tone: Tone = "good" if self._has_reached(sim, 1) else "warn"
        return StoryStop(
            f"{event}: agents stop {moment}.", f"{event}: agents lose interest.", tone=tone, is_ending=True
        )

    def _has_reached(self, sim: GossipRun, share: float) -> bool:
        return len(self.record(sim).receipts) >= share * cluster.live_count(sim)

    def _share(self, sim: GossipRun) -> str:
        return f"{len(self.record(sim).receipts):,} of {cluster.live_count(sim):,}"

    def _duration(self, sim: GossipRun) -> str:
        """Return the time from the publication to the latest receipt."""
        first, *_, last = self.record(sim).receipts.values()
        return format_span(last.received_at - first.received_at)


def _problem(sim: GossipRun) -> tuple[str, ...]:
    agents = f"{cluster.live_count(sim):,} agents"
    return (
        f"The problem: each update must reach all {agents}, and there is no central server to send it.",
        f"Updates must reach {agents} without a central server.",
    )


NORMAL_CASE = NormalCase(_problem, OneUpdate, applies_to=lambda sim: sim.params.update_interval > 0)
