"""The stops that the stories share: an update is published, and reaches every agent that it can reach."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from engine.base.duration import SECOND, format_span
from engine.declarations.stories import Stage, Story, StoryStop, fitting_brief, fitting_text, stage
from scenarios.gossip.checks.faults import holders_of_false_text
from scenarios.gossip.commentary.stories import wording
from scenarios.gossip.commentary.stories.wording import who
from scenarios.gossip.commentary.why.exchanges import SILENCE_RULE, SOURCE_RULE
from scenarios.gossip.protocol import precedence
from scenarios.gossip.protocol.notes import quote
from scenarios.gossip.queries import cluster, counters, propagation, reach, spread
from scenarios.gossip.queries.run import GossipRun
from scenarios.gossip.queries.subject import SubjectStory, latest_story, live_ids
from scenarios.gossip.queries.tally import Tracked, Version, tally_of

MAX_IDLE_CYCLES = 60  # after the latest receipt
PLATEAU_CYCLES = 2  # without a receipt, after which the curve shows that an update has stopped
SHORTEST_DURATION = SECOND // 200  # a shorter one would be shown as 0 s


def can_follow(sim: GossipRun) -> bool:
    """Return whether a story can follow an update. It describes anti-entropy, and each stage reads every agent."""
    if sim.params.protocol != "anti-entropy" or len(sim.agents) > reach.MAX_AGENTS:
        return False
    return len(reach.running_ids(sim)) > 1 and not counters.DELETIONS.value(sim) and not sim.holds.rules


def previous_update(sim: GossipRun) -> Tracked | None:
    """Return the update of the previous story, unless it was invented, or has a rival."""
    story = latest_story(sim)
    update = story.update if story and not story.rival else None
    return update if update and update.version.key in tally_of(sim).published else None


def find_update(sim: GossipRun, accepts: Callable[[GossipRun, Tracked], object]) -> Tracked | None:
    """Return the previous story's update, or else the newest that `accepts` takes, but no replaced version."""
    candidates = filter(None, [previous_update(sim), *reversed(tally_of(sim).tracked)])
    return next((update for update in candidates if not update.is_superseded and accepts(sim, update)), None)


def can_spread(sim: GossipRun, update: Tracked) -> bool:
    """Return whether `update` can reach an agent that lacks it."""
    return bool(reach.running_ids(sim) - update.receipts.keys() - reach.beyond_reach(sim, update))


class Spreading(SubjectStory):
    """Follows an update to its last receiver. Without an update, and without one to wait for, it has only one stop."""

    cause = "the fault"
    """The fault or the repair, as in `the heal`. An update that is older than the story is timed from that."""

    def __init__(self, sim: GossipRun, update: Tracked | None = None, *, awaits_update: bool = False) -> None:
        super().__init__(sim, update, awaits_update=awaits_update)
        previous = latest_story(sim)
        earlier = previous.update if previous else None
        self.is_first = previous is None
        self.is_newer = bool(update and earlier and update.version.newer_than(earlier.version))
        """Whether the update is a later version than the previous story's."""
        self.has_other_key = bool(update and earlier and update.version.key != earlier.version.key)
        self.overwritten: dict[int, str] = {}
        """The text of each agent that has held another publisher's version with the same number, which loses."""
        self.follow(sim)

    @classmethod
    def following(cls, sim: GossipRun, update: Tracked | None) -> Story:
        """Return the story about `update`, or else about the next periodic version."""
        is_new = propagation.publication_time(update.receipts) == sim.now if update else sim.params.update_interval
        return cls(sim, update, awaits_update=bool(is_new))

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

    def contested_name(self, sim: GossipRun) -> str:
        """Return a name such as `a-16's update f1 v2` if another version has the same number, or else ""."""
        return f"{sim.names[self.subject.version.origin]}'s update {self.name}" if self.overwritten else ""

    def takeaway(self, sim: GossipRun) -> str:
        """Return the sentence that follows the result, if the update has reached all agents."""
        return ""

    def follow(self, sim: GossipRun) -> None:
        if self.update is None:
            return
        own, live = self.update.version, list(live_ids(sim))
        for agent, entry in zip(live, cluster.entries_of(sim, live, own.key), strict=True):
            if entry and entry.version == own.version and own.newer_than(Version(own.key, own.version, entry.origin)):
                self.overwritten[agent] = entry.text

    def stage_timeout(self, sim: GossipRun) -> int:
        """Count from the latest receipt, because under heavy loss an update can spread for minutes."""
        receipts = self.update.receipts.values() if self.update else ()
        latest_stop = sim.fault_log.stories.stops[-1].time
        idle = MAX_IDLE_CYCLES * sim.params.interval + sim.params.update_interval * (self.update is None)
        timeout = max(super().stage_timeout(sim), round(idle * SECOND)) + 2 * sim.network.median_delay
        return timeout + max([0, *[receipt.received_at - latest_stop for receipt in receipts]])

    def opening(self, sim: GossipRun, fault: str, effect: str, brief: str = "") -> StoryStop:
        """Return the `fault` and its `effect`, with either the rule of gossip or a change of the update."""
        text = full = f"{fault}. {effect}"
        if self.is_first:
            full = f"{fault}. {wording.exchange_rule(sim)} {effect}"
        elif self.is_newer:
            full = f"{text} {self.describe_progress(sim)}."
        brief = brief or f"{fault}. Agents try {wording.brief_rule(sim)}."
        stop = StoryStop(fitting_text(full, text, f"{fault}."), fitting_brief(brief, self.change.brief))
        return stop._replace(names_harm=self.awaits_update and self.update is not None)  # the next stop does, at once

    def holders(self, sim: GossipRun) -> set[int]:
        """Return the live agents that have the update."""
        return live_ids(sim) & self.subject.receipts.keys()

    @stage("Follow the next update", "No agent published an update")
    def publication(self, sim: GossipRun) -> StoryStop | None:
        if self.update is None:
            return None
        version = self.update.version
        published = f"{sim.names[version.origin]} publishes update {version.name}"
        rule = "Each agent that receives it passes it on." if version.version == 1 else precedence.FORWARDING_RULE
        if others := reach.beyond_reach(sim, self.update):
            if not reach.helpers(sim, self.update.receipts):
                return self._confinement(sim, others)
            harm = f"{who(sim, others)} cannot get it."
            return StoryStop(f"{published}. {rule} {harm}", f"{published}. {harm}", names_harm=True)
        brief = f"{published}. {precedence.BRIEF_FORWARDING_RULE if version.version > 1 else rule}"
        return StoryStop(f"{published}. {rule}", brief)

    @stage("Let the update spread", "The update did not reach every agent")
    def outcome(self, sim: GossipRun) -> StoryStop | None:
        return self.ending(sim)

    def ending(self, sim: GossipRun) -> StoryStop | None:
        """Return the last stop, once the update can get no further."""
        if counters.DELETIONS.value(sim):
            return StoryStop(f"An agent deleted an update while update {self.name} was spreading.", is_ending=True)
        if self.rival:
            return self._rivalry(sim)
        if can_spread(sim, self.subject):
            return None
        if not (others := reach.running_ids(sim) - self.subject.receipts.keys()):
            return self._completion(sim, reach.running_ids(sim))
        return self._confinement(sim, others) if self._has_plateau(sim) else None

    def _has_plateau(self, sim: GossipRun) -> bool:
        """Return whether the coverage has been level for a while, or the next periodic version is about to come."""
        latest = max([self.start, *[receipt.received_at for receipt in self.subject.receipts.values()]])
        period = round(sim.params.update_interval * SECOND)
        is_periodic = period > 0 and self.subject.version.key == propagation.PERIODIC_KEY
        is_last_chance = is_periodic and period - sim.now % period <= 2 * sim.fault_log.stories.interval
        return is_last_chance or sim.now - latest >= PLATEAU_CYCLES * sim.params.interval * SECOND

    def restate(self, sim: GossipRun) -> StoryStop | None:
        return self._rivalry(sim) if self.rival else None

    def _completion(self, sim: GossipRun, holders: set[int]) -> StoryStop:
        update = self.subject
        outcome = f"{self.name} {self.describe_duration(holders)}"
        result = f"{wording.everyone(sim).capitalize()} had update {outcome}"
        if misled := holders_of_false_text(sim, update.version.key):
            text = f"{result}, but {who(sim, misled)} held a false text. That violates one-text-per-version."
            brief = f"{self.name} reached all, but {who(sim, misled)} held a false text."
            return StoryStop(text, brief, tone="bad", is_ending=True)
        if self.overwritten and not update.is_superseded:
            return self._overwrite(sim)
        takeaway, warning, skip = self.takeaway(sim), self._warning(sim), ""
        if skipped := [agent for agent in holders if update.receipts[agent].later_version]:
            skip = f"{who(sim, skipped)} skipped v{update.version.version}, because a higher version replaces it."
        published = propagation.publication_time(update.receipts)
        total = format_span(max([update.receipts[agent].received_at for agent in holders]) - published)
        timed = f"{result}, and {total} after its publication." if published < self.start else f"{result}."
        main = skip if skip and self.change.is_repair else takeaway
        other = ""
        if not warning and (times := spread.publication_times(sim)):
            is_newer = max(times) > published
            other = "A newer update has since begun to spread." if is_newer else "Another update is still spreading."
        result += "."
        forms = [(timed, skip, takeaway, other), (timed, main, other), (result, main, other), (result, main), (result,)]
        return StoryStop(
            fitting_text(*[" ".join(filter(None, (*form, warning))) for form in forms]),
            fitting_brief(f"All {len(holders)} had {outcome}.", f"All {len(holders)} had {self.name}."),
            tone="warn" if warning else "good",
            is_ending=True,
        )

    def _warning(self, sim: GossipRun) -> str:
        """Return a sentence on the harm that remains although all running agents have the update, if any does."""
        if frozen := live_ids(sim) - self.subject.receipts.keys():
            return f"{who(sim, frozen)} will lack it until the thaw."
        if confined := reach.confined_publishers(sim):
            publishers = who(sim, confined) if len(confined) == 1 else f"{len(confined)} of them"
            return f"An update from {publishers} would not reach all."
        return ""

    def _overwrite(self, sim: GossipRun) -> StoryStop:
        own, texts = self.contested_name(sim), set(self.overwritten.values())
        lost = f"{quote(*texts) if len(texts) == 1 else 'other texts'} on {who(sim, self.overwritten)}"
        brief = f"{own} overwrote a concurrent one on {who(sim, self.overwritten)}."
        text = f"{own} reached {wording.everyone(sim)}, and overwrote {lost}. {precedence.BRIEF_ORIGIN_RULE}"
        text = fitting_text(text, f"{brief} {precedence.BRIEF_ORIGIN_RULE}")
        return StoryStop(text, brief, tone="warn", is_ending=True)

    def _confinement(self, sim: GossipRun, others: set[int]) -> StoryStop:
        version, receipts = self.subject.version, self.subject.receipts
        held = {entry and entry.version for entry in cluster.entries_of(sim, others, version.key)}
        older = held.pop() if len(held) == 1 else None
        state = f"kept v{older}" if older and precedence.is_older(older, version.version) else "did not get it"
        rest = f"{who(sim, others)} {state}."
        if reach.helpers(sim, receipts):
            reached = f"{len(self.holders(sim))} of {cluster.live_count(sim)} agents"
            barrier = wording.describe_barrier(sim, receipts, others)
            name = self.contested_name(sim) or f"Update {self.name}"
            text = f"{name} reached {reached} and stopped, because {barrier}. {rest}"
            if (more := spread.count_out_of_date(sim) - len(live_ids(sim) - receipts.keys())) > 0:
                also = f"{more} more {'lacks' if more == 1 else 'lack'} another update"
                text = fitting_text(f"{text.removesuffix('.')}, and {also}.", text)
            brief = f"{_barrier_name(sim)} stopped {version.name} at {reached}; {len(others)} {state}."
        else:
            brief = f"Only {who(sim, receipts)} {'has' if len(receipts) == 1 else 'have'} update {version.name}."
            rule = SILENCE_RULE if any(map(sim.lifecycle.is_up, receipts)) else SOURCE_RULE
            text, brief = f"{brief} {rule} {rest}", f"{brief} {who(sim, others)} cannot get it."
        brief = fitting_brief(brief, f"{who(sim, others)} cannot get update {version.name}.")
        return StoryStop(text, brief, tone="warn", is_ending=True, names_harm=True)

    def _rivalry(self, sim: GossipRun) -> StoryStop:
        assert self.rival is not None
        own, rival = self.subject.version, self.rival
        publisher, held_back = sim.names[rival.origin], f"{_barrier_name(sim)} held back"
        start = f"{held_back} update {own.name}, and {publisher} has since published"
        if rival.version == own.version:
            text = f"{start} its own v{rival.version}. {precedence.BRIEF_ORIGIN_RULE}"
            brief = f"Two sides have their own {own.name}. That of {publisher} wins when they meet."
        else:
            text = f"{start} v{rival.version}. {precedence.VERSION_RULE}"
            brief = f"{held_back} {own.name}. The higher v{rival.version} wins when they meet."
        return StoryStop(text, brief, tone="warn", is_ending=True)

    def describe_duration(self, holders: set[int]) -> str:
        """Return how long the update took to reach the last of its `holders`, as in `within 2 s of the heal`."""
        receipts = self.subject.receipts
        published, last = propagation.publication_time(receipts), max([receipts[one].received_at for one in holders])
        since = "its publication" if published >= self.start else self.cause
        duration = last - max(published, self.start)
        return f"within {format_span(duration)} of {since}" if duration > SHORTEST_DURATION else f"right after {since}"

    def describe_progress(self, sim: GossipRun) -> str:
        """Return how many agents have the update, without a full stop."""
        name = self.contested_name(sim) or f"{'the newer ' * self.is_newer}update {self.name}"
        count = len(self.holders(sim))
        return f"{count} of {cluster.live_count(sim)} agents {'has' if count == 1 else 'have'} {name}"


def _barrier_name(sim: GossipRun) -> str:
    return "The partition" if sim.network.cuts else "The fault"
