"""What agents of gossip say of themselves, and what follows from it for all of them."""

from __future__ import annotations

from engine.notes import AgentId, Note, Quiet
from engine.views.tone import Tone

# --- said by agents -------------------------------------------------------------------------------


class Rumour(Note):
    """It is told of something that no other agent knows: a fact, or a newer version of one."""

    key: str
    version: int
    text: str
    tone = "accent"

    def says(self) -> str:
        what = "has news, {key}" if self.version == 1 else "puts {key} anew, as version {version}"
        return f"{{who}} {what}: “{{text}}”."

    def marks(self) -> str:
        return "♪ {who} tells {key}" + ("" if self.version == 1 else " anew, version {version}")


class Heard(Note):
    """It is about to take in what is news to it."""

    key: str
    version: int
    origin: int
    text: str


class Replaced(Note):
    """It holds a newer version of a fact than before."""

    key: str


class LostInterest(Note):
    """It has told a fact in vain too often, and stops."""

    key: str


class CallsItself(Quiet):
    """It has drawn itself as its partner, and tells itself so many facts."""

    facts: int


class Stale(Note):
    """It was told what it knows, and does not spread itself."""

    key: str


class Discovered(Note):
    """It has heard of somebody who started later, and calls it from now on."""

    other: AgentId
    capability: str


class Distrusts(Note):
    """It passes somebody over from now on, who keeps `silent` or else contradicts others."""

    other: AgentId
    silent: bool


class Trusts(Note):
    """It passes somebody over no longer."""

    other: AgentId


# --- what follows ---------------------------------------------------------------------------------


class Known(Note):
    """A fact has come to so large a `share` of the agents."""

    key: str
    share: str
    count: int
    of: int
    tells = "{share} of the agents, {count} of {of}, know {key}."


class HalfKnow(Known):
    """The same, and worth going back to."""

    landmark = "◑ half know {key}"


class AllKnow(Note):
    """Somebody is the last to hear of a fact."""

    key: str
    after: str
    tells = "{who} is the last to hear of {key}: everybody knows, {after} after its start."
    landmark = "◉ everybody knows {key}"
    tone = "good"


class AllKnowAgain(Note):
    """The last of those who have joined since then, or were down, has heard of it."""

    key: str
    tells = "{who} knows {key} too: everybody knows again."
    tone = "good"


class Agreed(Note):
    """A fact was changed, and all live agents hold the same version of it again."""

    key: str
    version: int
    text: str
    tells = "All agents hold {key} in the same words now: “{text}”."
    landmark = "◉ all agree on {key}, version {version}"
    tone = "good"


class Cold(Note):
    """Nobody spreads a fact any more, of which `left` agents `of` so many never heard."""

    key: str
    left: int
    of: int

    def says(self) -> str:
        return "Nobody spreads {key} any more; " + (
            "{left} of {of} agents never heard." if self.left else "all have heard."
        )

    def marks(self) -> str:
        return "∅ nobody tells {key}" + (", {left} never heard" if self.left else "")

    def mood(self) -> Tone:
        return "warn" if self.left else "good"


class Newcomer(Note):
    """Somebody is discovered for the first time."""

    other: AgentId
    capability: str
    tells = "{who} hears of somebody new, {other}, which offers to {capability}."


class WellKnown(Note):
    """Half of the agents have discovered somebody."""

    other: AgentId
    tells = "Half of the agents call {other} by now, though nobody told them to."
    tone = "good"


class FirstDistrust(Note):
    """Somebody is distrusted for the first time in this run."""

    other: AgentId
    silent: bool
    landmark = "⊘ {who} distrusts {other}"
    tone = "warn"

    def says(self) -> str:
        reason = "gets no answer from {other}" if self.silent else "hears {other} contradict others"
        return f"{{who}} {reason}, and passes it over from now on."


class Shunned(Note):
    """Half of the agents distrust somebody."""

    other: AgentId
    tells = "Half of the agents distrust {other} by now, and pass it over."
    tone = "warn"
