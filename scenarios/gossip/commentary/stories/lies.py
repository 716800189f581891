"""The stories of false and invented updates, which gossip does not tolerate, and of the end of such an attack."""

from __future__ import annotations

from collections.abc import Sequence

from engine.base.duration import format_span
from engine.base.plural import list_names, plural
from engine.declarations.stories import Effect, Story, StoryStop, fitting_brief, fitting_text, stage
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.gossip.checks.faults import INVENTED_KEY, LIE_SEPARATOR, Fabricator, Falsifier, holders_of_false_text
from scenarios.gossip.commentary.stories.spreading import Spreading, can_follow, can_spread, find_update
from scenarios.gossip.commentary.stories.wording import who
from scenarios.gossip.commentary.why.attacks import UNSIGNED_RULE
from scenarios.gossip.protocol import notes, precedence
from scenarios.gossip.queries import cluster
from scenarios.gossip.queries.propagation import PERIODIC_KEY
from scenarios.gossip.queries.reach import within_reach
from scenarios.gossip.queries.run import GossipRun
from scenarios.gossip.queries.subject import SubjectStory, copy_of, live_ids
from scenarios.gossip.queries.tally import NO_SENDER, Receipt, Tracked, Version, tally_of

MAX_QUOTE_LENGTH = 30  # a stop has the text twice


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
        attackers, verb = who(sim, self.attackers), "alters" if len(self.attackers) == 1 else "alter"
        return StoryStop(
            f"{attackers} now {verb} the text of each update, but not its version. Updates are not signed, so a peer "
            "cannot tell which text is true.",
            f"{attackers} {verb} the text of updates, which are not signed.",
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
        true, separator, attacker = note.data.text.partition(LIE_SEPARATOR)
        if len(true) > MAX_QUOTE_LENGTH:
            true = true[: MAX_QUOTE_LENGTH - 1] + "…"
        accepted, name = f"{sim.names[note.agent]} accepted", self.update.version.name
        return StoryStop(
            f"{accepted} “{true}{separator}{attacker}” for update {name}. The true text is “{true}”, "
            f"but {precedence.WINNING_TEXT} wins.",
            f"{accepted} update {name} with “{separator}{attacker}” added to its text.",
            note=note,
            tone="bad",
        )

    @stage("Let the lie spread", "The false text did not reach every honest agent")
    def outcome(self, sim: GossipRun) -> StoryStop | None:
        assert self.update is not None
        misled = holders_of_false_text(sim, self.update.version.key)
        reachable = _honest(sim) & within_reach(sim, self.attackers)
        is_replaced = self.update.is_superseded or self.rival is not None
        is_late = sim.now - sim.fault_log.stories.stops[-1].time >= self.stage_timeout(sim) // 2
        has_spread = reachable <= misled or (is_replaced and 2 * len(misled & reachable) > len(reachable))
        return self._ending(sim, self.update.version.key) if has_spread or is_late else None

    def restate(self, sim: GossipRun) -> StoryStop | None:
        return self._ending(sim, self.update.version.key) if self.is_over and self.update else None

    def _ending(self, sim: GossipRun, key: str) -> StoryStop:
        state = f"now hold a false text for update {key}"
        return _violation(sim, holders_of_false_text(sim, key), state, "one-text-per-version")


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
        assert self.update is not None
        brief = f"{sim.names[self.update.version.origin]} invents the update “{self.update.version.key}”."
        return StoryStop(f"{brief} {UNSIGNED_RULE}", f"{brief} Updates are not signed.")

    @stage("Let the invented update spread", "The invented update did not reach every honest agent")
    def outcome(self, sim: GossipRun) -> StoryStop | None:
        assert self.update is not None
        receipts, honest = self.update.receipts, _honest(sim)
        if not honest & within_reach(sim, receipts) <= receipts.keys():
            return None
        duration = format_span(max([one.received_at for one in receipts.values()]) - self.start)
        return _violation(sim, set(receipts), f"accepted the invented update within {duration}", "nothing-from-nowhere")


class LieEnded(Spreading):
    """A false text remains until a higher version replaces it, and an invented update remains forever."""

    cause = "the repair"

    @classmethod
    def at_change(cls, sim: GossipRun, change: FaultOrRepair) -> Story | None:
        has_reconnected = any(change.reconnects(one, other) for one in change.agents for other in sim.present())
        if not change.is_repair or not can_follow(sim) or has_reconnected:
            return None
        if any(agent.mode == Falsifier().name for agent in cluster.live_agents(sim)):
            return None
        if not (misled := holders_of_false_text(sim, PERIODIC_KEY)):
            return cls(sim) if _count_misled_by_invention(sim, change) else None

        def is_true(sim: GossipRun, one: Tracked) -> bool:
            return one.version.key == PERIODIC_KEY and misled.isdisjoint(one.receipts) and can_spread(sim, one)

        return cls.following(sim, find_update(sim, is_true))

    def open(self, sim: GossipRun) -> StoryStop:
        if misled := holders_of_false_text(sim, PERIODIC_KEY):
            state = f"{who(sim, misled)} still {'holds' if len(misled) == 1 else 'hold'} a false text"
            rest = f" for update {PERIODIC_KEY}. Only a higher version replaces it."
        else:
            state = f"the invented update stays on {plural(_count_misled_by_invention(sim, self.change), 'agent')}"
            rest = ". No agent can tell it from a true update, so none discards it."
        brief = f"{self.change.cause}, but {state}"
        return StoryStop(brief + rest, fitting_brief(f"{brief}.", self.change.brief), tone="warn")

    def takeaway(self, sim: GossipRun) -> str:
        if others := [key for key in tally_of(sim).published if holders_of_false_text(sim, key)]:
            return f"It replaced the false text, but only a new version can correct {list_names(others)}."
        return "It replaced the false text, but the earlier violation stands."


def _violation(sim: GossipRun, misled: set[int], state: str, invariant: str) -> StoryStop:
    """Return the last stop of an attack that has left the `misled` agents in this `state`."""
    honest = _honest(sim)
    harm = f"{len(misled & honest)} of {plural(len(honest), 'honest agent')} {state}."
    total = f"{harm.removesuffix('.')}, besides {who(sim, misled - honest)}." if misled - honest else harm
    verdict = f"The attack has violated {invariant}: gossip does not tolerate a Byzantine agent."
    return StoryStop(fitting_text(f"{total} {verdict}", f"{harm} {verdict}"), harm, tone="bad", invariant=invariant)


def _attackers(sim: GossipRun, change: FaultOrRepair, mode: str) -> list[int]:
    """Return the agents that `change` has put into `mode`, if their updates can reach an honest agent."""
    if change.effect is not Effect.LIES or not can_follow(sim):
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
