"""The stops that the stories share: an update is published, and reaches every agent that it can reach."""

from __future__ import annotations

from collections.abc import Sequence
from typing import ClassVar

from engine.base.duration import format_span
from engine.declarations.stories import Stage, StoryStop, stage
from scenarios.gossip.checks.faults import holders_of_false_text
from scenarios.gossip.commentary.stories.wording import count_having, everyone, exchange_rule, who
from scenarios.gossip.protocol import precedence
from scenarios.gossip.queries import cluster, counters, propagation
from scenarios.gossip.queries.run import GossipRun
from scenarios.gossip.queries.subject import SubjectStory, latest_story, live_ids, within_reach
from scenarios.gossip.queries.tally import Tracked


class Spreading(SubjectStory):
    """Follows an update to its last receiver. Without an update, and without one to wait for, it has only one stop."""

    cause: ClassVar[str]
    """The fault or the repair, as in `the heal`. An update that is older than the story is timed from that."""
    conclusion: ClassVar[str] = ""
    """The sentence that follows the result, if the update has reached all agents."""

    def __init__(self, sim: GossipRun, update: Tracked | None = None, *, awaits_update: bool = False) -> None:
        super().__init__(sim, update, awaits_update=awaits_update)
        previous = latest_story(sim)
        earlier = previous.update if previous else None
        self.is_first = previous is None
        self.is_newer = bool(update and earlier and update.version.newer_than(earlier.version))
        """Whether the update is a later version than the previous story's."""

    @property
    def subject(self) -> Tracked:
        """The update, for the stops that come after its publication."""
        assert self.update is not None
        return self.update

    @property
    def name(self) -> str:
        return self.subject.name

    def stages(self) -> Sequence[Stage]:
        if self.update is None and not self.awaits_update:
            return []
        return [*[Spreading.publication] * self.awaits_update, *self.middle_stages(), Spreading.outcome]

    def middle_stages(self) -> Sequence[Stage]:
        """Return the stages between the publication and the outcome."""
        return []

    def opening(self, sim: GossipRun, fault: str, effect: str) -> str:
        """Return the sentences `fault` and `effect`, and either the rule of gossip or a change of the update."""
        if self.is_first:
            return f"{fault} {exchange_rule(sim)} {effect}"
        return f"{fault} {effect} {self.describe_progress(sim)}." if self.is_newer else f"{fault} {effect}"

    def holders(self, sim: GossipRun) -> set[int]:
        """Return the live agents that have the update."""
        return live_ids(sim) & self.subject.receipts.keys()

    @stage("Wait for the next update", "No agent published an update")
    def publication(self, sim: GossipRun) -> StoryStop | None:
        if self.update is None:
            return None
        version = self.update.version
        published = f"{sim.names[version.origin]} publishes update {version.name}"
        if version.version == 1:
            return StoryStop(f"{published}. Each agent that receives it passes it on.")
        return StoryStop(
            f"{published}. {precedence.FORWARDING_RULE}", f"{published}. {precedence.BRIEF_FORWARDING_RULE}"
        )

    @stage("Let the update spread", "The update did not reach every agent")
    def outcome(self, sim: GossipRun) -> StoryStop | None:
        return self.ending(sim)

    def ending(self, sim: GossipRun) -> StoryStop | None:
        """Return the last stop, once the update can get no further."""
        if counters.DELETIONS.value(sim):
            return StoryStop(
                f"An agent deleted an update while update {self.subject.version.name} was spreading.", is_ending=True
            )
        if self.rival:
            return self._rivalry(sim)
        holders = self.holders(sim)
        if within_reach(sim, holders) != holders:
            return None
        is_complete = len(holders) == cluster.live_count(sim)
        return self._completion(sim, holders) if is_complete else self._confinement(sim, holders)

    def restate(self, sim: GossipRun) -> StoryStop | None:
        return self._rivalry(sim) if self.rival else None

    def _completion(self, sim: GossipRun, holders: set[int]) -> StoryStop:
        update = self.subject
        outcome = f"{self.name} {self.describe_duration(holders)}"
        result = f"{everyone(sim).capitalize()} had update {outcome}"
        if misled := holders_of_false_text(sim, update.version.key):
            text = f"{result}, but {who(sim, misled)} held a false text. That violates one-text-per-version."
            brief = f"{self.name} reached all, but {who(sim, misled)} held a false text."
            return StoryStop(text, brief, tone="bad", is_ending=True)
        conclusion = self.conclusion
        if skipped := [agent for agent in holders if update.receipts[agent].later_version]:
            conclusion = f"{who(sim, skipped)} skipped v{update.version.version}, because a higher version replaces it."
        brief = f"All {len(holders)} had {outcome}."
        return StoryStop(f"{result}. {conclusion}".rstrip(), brief, tone="good", is_ending=True)

    def _confinement(self, sim: GossipRun, holders: set[int]) -> StoryStop:
        version, others = self.subject.version, live_ids(sim) - holders
        held = {entry and entry.version for entry in cluster.entries_of(sim, others, version.key)}
        older = held.pop() if len(held) == 1 else None
        state = f"kept v{older}" if older and older < version.version else "did not get it"
        reached = f"{len(holders)} of {cluster.live_count(sim)} agents"
        return StoryStop(
            f"Update {self.name} reached {reached} and stopped, because the partition drops every message between "
            f"the sides. {who(sim, others)} {state}.",
            f"The partition stopped {version.name} at {reached}; {len(others)} {state}.",
            tone="warn",
            is_ending=True,
        )

    def _rivalry(self, sim: GossipRun) -> StoryStop:
        assert self.rival is not None
        own, rival = self.subject.version, self.rival
        publisher = sim.names[rival.origin]
        start = f"The partition held back update {own.name}, and {publisher} has since published"
        if rival.version == own.version:
            text = f"{start} its own v{rival.version}. {precedence.BRIEF_ORIGIN_RULE}"
            brief = f"Two sides have their own {own.name}. That of {publisher} wins when they meet."
        else:
            text = f"{start} v{rival.version}. {precedence.VERSION_RULE}"
            brief = f"The partition held back {own.name}. The higher v{rival.version} wins when they meet."
        return StoryStop(text, brief, tone="warn", is_ending=True)

    def describe_duration(self, holders: set[int]) -> str:
        """Return how long the update took to reach the last of its `holders`, as in `within 2 s of the heal`."""
        receipts = self.subject.receipts
        published, last = propagation.publication_time(receipts), max([receipts[one].received_at for one in holders])
        since = "its publication" if published >= self.start else self.cause
        return f"within {format_span(max(0, last - max(published, self.start)))} of {since}"

    def describe_progress(self, sim: GossipRun) -> str:
        """Return how many agents have the update, without a full stop."""
        return f"{count_having(sim, len(self.holders(sim)))} {'the newer ' * self.is_newer}update {self.name}"

    def describe_progress_briefly(self, sim: GossipRun) -> str:
        """Return the short form of `describe_progress`."""
        return f"update {self.name} has reached {len(self.holders(sim))} of {cluster.live_count(sim)}"
