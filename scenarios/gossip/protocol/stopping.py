"""The rule by which an agent stops spreading a rumour (Demers et al. 1987, §1.4), with its words.

Agents, reasons, tutorials and help texts all ask `stop_rule`. To add a way to stop, write a subclass of `StopRule`, and
name it in `Removal` and `REMOVALS`.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, ClassVar, Literal

from msgspec import Struct

from engine.base.plural import plural
from engine.base.streams import Stream

if TYPE_CHECKING:
    from scenarios.gossip.protocol.params import GossipParams

_NUMBERS = {2: "two", 3: "three", 4: "four", 5: "five"}


class StopRule(Struct, frozen=True):
    """Decides when an agent loses interest, in a run with `params`. A larger `k` must make it spread for longer."""

    params: GossipParams

    help: ClassVar[str]
    """Says when it stops, for the help of the parameter `removal`."""
    brief_help: ClassVar[str]
    """A shorter `help`, which follows a sentence about unnecessary contacts."""

    def stops(self, count: int, rng: Stream) -> bool:
        """Return whether an agent stops after an unnecessary contact, which makes `count` of them in a row."""
        raise NotImplementedError

    def describe_moment(self) -> str:
        """Return the words that follow `An agent stops spreading a rumour`."""
        raise NotImplementedError

    def describe_count(self, count: int) -> str:
        """Return a suffix that says how near an agent with this `count` is to stopping, if the count matters."""
        return ""

    @property
    def has_feedback(self) -> bool:
        """Whether peers report which rumours they had. Otherwise the agent is blind: every contact is unnecessary."""
        return self.params.feedback

    @property
    def has_rounds(self) -> bool:
        """Whether all contacts of a round count as one; see `rounds.py`."""
        return self.params.timing == "rounds"

    @property
    def counts_duplicates(self) -> bool:
        """Whether a message that the network repeats counts as another contact."""
        return self.has_feedback and not self.has_rounds

    @property
    def unit(self) -> str:
        """The name of what it counts."""
        return "round" if self.has_rounds else "contact"

    def count_after(self, count: int, rng: Stream, *, unnecessary: bool) -> int | None:
        """Return an agent's `count` of unnecessary contacts in a row after one more contact, or None if it stops."""
        if not unnecessary:
            return 0
        return None if self.stops(count + 1, rng) else count + 1

    def describe(self) -> str:
        """Return the rule as one or two sentences."""
        is_pulled = self.has_rounds and self.params.mode == "pull"
        exception = " A round without a request does not count." if is_pulled else ""
        return f"An agent stops spreading a rumour {self.describe_moment()}.{exception}"


class Counter(StopRule, frozen=True):
    """Stops after a fixed number of unnecessary contacts in a row."""

    help = "after k unnecessary contacts in a row"
    brief_help = "after k in a row"

    @property
    def limit(self) -> int:
        """The count at which an agent stops."""
        return self.params.k

    def stops(self, count: int, rng: Stream) -> bool:
        return count >= self.limit

    def describe_moment(self) -> str:
        condition = " in a row that told no peer anything new" if self.has_feedback else ""
        return f"after {plural(self.limit, self.unit)}{condition}"

    def describe_count(self, count: int) -> str:
        return f", with a count of {count:,}"

    def spell_limit(self) -> str:
        """Return the limit for a sentence of a tutorial, as in `three`."""
        return _NUMBERS.get(self.limit, str(self.limit))

    def describe_peers(self) -> str:
        """Return the peers that make an agent with feedback stop, as in `three peers in a row already know`."""
        if self.limit == 1:
            return "the first peer that already knows"
        return f"{self.spell_limit()} peers in a row already know"


class Coin(StopRule, frozen=True):
    """Stops at random after each unnecessary contact."""

    help = "with probability 1/k after each"
    brief_help = "with probability 1/k each time"

    @property
    def sides(self) -> int:
        """The number of outcomes of a toss, of which one makes an agent stop."""
        return self.params.k

    def stops(self, count: int, rng: Stream) -> bool:
        return rng.below(self.sides) == 0

    def describe_moment(self) -> str:
        condition = " that told no peer anything new" if self.has_rounds else " with a peer that already had it"
        return f"with a probability of 1/{self.sides} after each {self.unit}{condition if self.has_feedback else ''}"


Removal = Literal["counter", "coin"]
REMOVALS: dict[Removal, type[StopRule]] = {"counter": Counter, "coin": Coin}

REMOVAL_HELP = "when an agent loses interest in a rumour. " + "; ".join(
    [f"{name}: {rule.help}" for name, rule in REMOVALS.items()]
)
FEEDBACK_HELP = "yes: a contact is unnecessary only if the peer already had the rumour; no (blind): every contact is"
FEEDBACK_RULE = "Count an unnecessary contact for each known rumour. Stop spreading it {} (§1.4).".format(
    ", or ".join([f"{rule.brief_help} ({name})" for name, rule in REMOVALS.items()])
)


def stop_rule(params: GossipParams) -> StopRule:
    """Return the rule of a run with `params`."""
    return REMOVALS[params.removal](params)
