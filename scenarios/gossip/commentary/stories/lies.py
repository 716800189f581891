"""The stories of false and invented updates, which gossip does not tolerate, and of the end of such an attack."""

from collections.abc import Sequence

from engine.base.plural import plural
from engine.declarations.stories import Effect, Story, StoryStop, stage
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.gossip.checks.faults import (
    INVENTED_KEY,
    LIE_SEPARATOR,
    Fabricator,
    Falsifier,
    has_liar,
    holders_of_false_text,
)
from scenarios.gossip.commentary.stories.spreading import Spreading, can_follow, can_spread, find_update
from scenarios.gossip.commentary.stories.wording import Reason, describe_repair, who
from scenarios.gossip.protocol import notes, precedence
from scenarios.gossip.queries import cluster
from scenarios.gossip.queries.propagation import PERIODIC_KEY
from scenarios.gossip.queries.reach import within_reach
from scenarios.gossip.queries.run import GossipRun
from scenarios.gossip.queries.subject import SubjectStory, copy_of, live_ids
from scenarios.gossip.queries.tally import NO_SENDER, Receipt, Tracked, Version, tally_of


class Lie(SubjectStory):
    """A false text replaces the true one, and honest agents spread it."""

    hears = (notes.Heard,)

    def __init__(self, sim: GossipRun, attackers: Sequence[int]) -> None:
        super().__init__(sim)
        self.attackers = tuple(attackers)

    @classmethod
    def at_change(cls, sim: GossipRun, change: FaultOrRepair) -> Story | None:
        attackers = _attackers(sim, change, Falsifier().name)
        return cls(sim, attackers) if attackers else None

    def open(self, sim: GossipRun) -> StoryStop:
        event = f"{who(sim, self.attackers)} began to alter updates"
        return StoryStop(
            f"{event}. Updates are not signed, so a peer cannot tell which text is true.",
            f"{event}, which are not signed.",
        )

    @stage("Wait for a lie to follow", "The attack failed: no honest agent accepted a false text")
    def accepted_lie(self, sim: GossipRun) -> StoryStop | None:
        tracked = {one.version: one for one in tally_of(sim).tracked}
        endings = tuple([LIE_SEPARATOR + sim.names[attacker] for attacker in self.attackers])
        lies = [one for one in self.notes(notes.Heard) if one.data.text.endswith(endings)]
        note = next((one for one in lies if one.agent in _honest(sim) and _version_of(one) in tracked), None)
        if note is None:
            return None
        self.update = copy_of(tracked[_version_of(note)])
        accepted, name = f"{sim.names[note.agent]} accepted", self.subject.version.name
        addition = "".join(note.data.text.partition(LIE_SEPARATOR)[1:])
        return StoryStop(
            f"{accepted} {name} with “{addition}” added. Of two texts, agents keep {precedence.WINNING_TEXT}.",
            f"{accepted} a false {name}: {precedence.WINNING_TEXT} wins.",
            note=note,
            tone="bad",
        )

    @stage("Let the lie spread", "The false text did not reach every honest agent")
    def outcome(self, sim: GossipRun) -> StoryStop | None:
        misled = holders_of_false_text(sim, self.subject.version.key) & self.subject.receipts.keys()
        reachable = _honest(sim) & within_reach(sim, self.attackers)
        is_replaced = self.subject.is_superseded or self.rival is not None
        is_late = sim.now - sim.fault_log.stories.stops[-1].time >= self.stage_timeout(sim) // 2
        has_spread = reachable <= misled or (is_replaced and 2 * len(misled & reachable) > len(reachable))
        if not (has_spread or is_late):
            return None
        return _violation(sim, misled, f"a false {self.subject.name}", "one-text-per-version")


class Invention(SubjectStory):
    """Honest agents store and spread an update that nobody has published."""

    @classmethod
    def at_change(cls, sim: GossipRun, change: FaultOrRepair) -> Story | None:
        for attacker in _attackers(sim, change, Fabricator().name):
            version = Version(f"{INVENTED_KEY}{sim.names[attacker]}", 1, attacker)
            if tally_of(sim).update(version.key).holders == 1:
                return cls(sim, Tracked(version, {attacker: Receipt(sim.now, NO_SENDER, sim.now)}))
        return None

    def open(self, sim: GossipRun) -> StoryStop:
        event = f"{sim.names[self.subject.version.origin]} invented an update"
        return StoryStop(
            f"{event}. Updates are not signed, so an agent accepts whatever is new to it.",
            f"{event}, and updates are not signed.",
        )

    @stage("Let the invented update spread", "The invented update did not reach every honest agent")
    def outcome(self, sim: GossipRun) -> StoryStop | None:
        receipts, honest = self.subject.receipts, _honest(sim)
        if not honest & within_reach(sim, receipts) <= receipts.keys():
            return None
        return _violation(sim, set(receipts), "the invented update", "nothing-from-nowhere")


class LieEnded(Spreading):
    """A false text remains until a higher version replaces it, and an invented update remains forever."""

    reason = Reason("a higher version replaces a false text", "a new version replaces a lie")

    @classmethod
    def at_change(cls, sim: GossipRun, change: FaultOrRepair) -> Story | None:
        if not change.is_repair or not can_follow(sim) or has_liar(sim):
            return None
        if any(change.reconnects(one, other) for one in change.agents for other in sim.present()):
            return None
        if not (misled := holders_of_false_text(sim, PERIODIC_KEY)):
            return cls(sim) if _count_misled_by_invention(sim, change) else None

        def is_true(sim: GossipRun, one: Tracked) -> bool:
            return one.version.key == PERIODIC_KEY and misled.isdisjoint(one.receipts) and can_spread(sim, one)

        return cls.following(sim, find_update(sim, is_true))

    def open(self, sim: GossipRun) -> StoryStop:
        repair = describe_repair(self.change)
        if misled := holders_of_false_text(sim, PERIODIC_KEY):
            versions = {entry.version for entry in cluster.entries_of(sim, misled, PERIODIC_KEY) if entry}
            name = f"{PERIODIC_KEY} v{min(versions)}{' or later' * (len(versions) > 1)}"
            text = f"{repair}, but {who(sim, misled)} kept a false {name}. Only a new version fixes it."
            return StoryStop(text, "A false text remained, as only a new version replaces it.", tone="warn")
        holders = plural(_count_misled_by_invention(sim, self.change), "agent")
        text = f"{repair}, but {holders} kept the invented update, as it looks like a true one."
        return StoryStop(text, "The invented update stayed, as it looks like a true one.", tone="warn")


def _violation(sim: GossipRun, misled: set[int], lie: str, invariant: str) -> StoryStop:
    """Return the last stop of an attack that has left the `misled` agents with this `lie`."""
    honest = _honest(sim)
    count = len(misled & honest)
    return StoryStop(
        f"Honest agents forward lies too: {count} of {len(honest)} held {lie}, violating {invariant}.",
        f"Honest agents forward lies: {count} held {lie}.",
        tone="bad",
        invariant=invariant,
    )


def _attackers(sim: GossipRun, change: FaultOrRepair, mode: str) -> list[int]:
    """Return the agents that `change` has put into `mode`, if their updates can reach an honest agent."""
    if change.effect is not Effect.LIES or sim.params.protocol == "rumour" or not can_follow(sim):
        return []
    agents = [agent for agent in change.agents if sim.agents[agent].mode == mode]
    return [agent for agent in agents if _honest(sim) & within_reach(sim, [agent])]


def _honest(sim: GossipRun) -> set[int]:
    return {agent for agent in live_ids(sim) if sim.agents[agent].mode == "honest"}


def _count_misled_by_invention(sim: GossipRun, change: FaultOrRepair) -> int:
    """Return the most live agents that hold an update which one of the agents of `change` has invented."""
    keys = [f"{INVENTED_KEY}{sim.names[agent]}" for agent in change.agents]
    return max([tally_of(sim).update(key).holders for key in keys], default=0)


def _version_of(note: Noted[notes.Heard]) -> Version:
    return Version(note.data.key, note.data.version, note.data.origin)
