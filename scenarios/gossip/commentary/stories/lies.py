"""The stories of an agent that falsifies updates, which gossip does not tolerate, and of the end of that attack."""

from __future__ import annotations

from collections.abc import Sequence

from engine.base.duration import format_span
from engine.base.plural import plural
from engine.declarations.stories import StoryStop, stage
from engine.runtime.trace.trace import Noted
from scenarios.gossip.checks.faults import LIE_SEPARATOR, holders_of_false_text
from scenarios.gossip.commentary.stories.spreading import Spreading
from scenarios.gossip.commentary.stories.wording import who
from scenarios.gossip.protocol import notes, precedence
from scenarios.gossip.queries.propagation import PERIODIC_KEY
from scenarios.gossip.queries.run import GossipRun
from scenarios.gossip.queries.subject import SubjectStory, copy_of, live_ids, within_reach
from scenarios.gossip.queries.tally import Tracked, Version, tally_of

MAX_QUOTE_LENGTH = 30  # a stop has the text twice


class Lie(SubjectStory):
    """A false text replaces the true one, and honest agents spread it."""

    hears = (notes.Heard,)

    def __init__(self, sim: GossipRun, attackers: Sequence[int]) -> None:
        super().__init__(sim)
        self.attackers = tuple(attackers)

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
        note = next((one for one in self._lies(sim) if _version_of(one) in tracked), None)
        if note is None or note.agent is None:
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
        version = self.update.version
        lies = [one for one in self._lies(sim) if _version_of(one) == version]
        misled = {one.agent for one in lies} | (holders_of_false_text(sim, version.key) & self.update.receipts.keys())
        honest = {agent for agent in live_ids(sim) if sim.agents[agent].mode == "honest"}
        is_replaced = self.update.is_superseded or self.rival is not None
        if not is_replaced and not honest & within_reach(sim, self.attackers) <= misled:
            return None
        count = f"{len(misled & honest)} of {plural(len(honest), 'honest agent')}"
        when = "before a higher version came" if is_replaced else f"within {format_span(lies[-1].time - self.start)}"
        return StoryStop(
            f"{count} accepted a false text for {version.name} {when}. That violates one-text-per-version: gossip "
            "does not tolerate a Byzantine agent.",
            f"Violated: {count} accepted a false text for {version.name}.",
            tone="bad",
        )

    def _lies(self, sim: GossipRun) -> list[Noted[notes.Heard]]:
        """Return the false texts of the attackers that honest agents have accepted."""
        endings = tuple([LIE_SEPARATOR + sim.names[attacker] for attacker in self.attackers])
        return [
            note
            for note in self.notes(notes.Heard)
            if note.data.text.endswith(endings) and note.agent is not None and sim.agents[note.agent].mode == "honest"
        ]


class LieEnded(Spreading):
    """The false text remains until a higher version replaces it."""

    cause = "the repair"
    conclusion = "It replaced the false text, but the earlier violation stands."

    def __init__(
        self, sim: GossipRun, update: Tracked | None, attackers: Sequence[int], *, awaits_update: bool
    ) -> None:
        super().__init__(sim, update, awaits_update=awaits_update)
        self.attackers = tuple(attackers)

    def open(self, sim: GossipRun) -> StoryStop:
        misled = holders_of_false_text(sim, PERIODIC_KEY)
        honest = f"{who(sim, self.attackers)} {'is' if len(self.attackers) == 1 else 'are'} honest again"
        state = f"{honest}, but {who(sim, misled)} still {'holds' if len(misled) == 1 else 'hold'} a false text"
        return StoryStop(
            f"{state} for update {PERIODIC_KEY}. Only a higher version replaces it.",
            f"{state}.",
            tone="warn",
        )


def _version_of(note: Noted[notes.Heard]) -> Version:
    return Version(note.data.key, note.data.version, note.data.origin)
