"""What agents send each other, and what they say of it."""

from __future__ import annotations

from typing import TypeVar

from msgspec.structs import asdict

from engine.messages import Message
from engine.notes import AgentId, Note
from scenarios.landmarks import is_news

LONGEST_TEXT = 1000  # characters that a letter says
MOST_PARTS = 1000  # of an order
Id = tuple[int, int, int]
"""Who began a letter, its number there, and which part of it this is: the correlation identifier."""


class Letter(Message):
    """What one agent has to tell, under the same `id` however often it is sent. It is for `to`, or for whoever is free
    (-1); on its way it may pass others. Times are in µs, `born` by the true clock and `expires` by the sender's."""

    id: Id
    to: int
    text: str
    born: int = 0
    expires: int = 0  # 0: never
    topic: str = ""
    parts: int = 1  # of which this is one, where it was split
    told: bool = False  # whether it is worth telling: what a person has said, and what each agent says first

    def is_sound(self, now: int, agents: int) -> bool:
        """Whether somebody may have written it by `now` (µs), where there have been so many agents."""
        return (
            0 <= self.id[0] < agents
            and -1 <= self.to < agents
            and 0 <= self.born <= now
            and 0 < self.parts <= MOST_PARTS
            and len(self.text) + len(self.topic) <= 3 * LONGEST_TEXT
        )


class Returned(Letter):
    """A part of an order could not be delivered: so the order cannot be."""


class Question(Letter):
    """One to which the answer is the receipt."""


class Answer(Message):
    """What the receiver of a question knows."""

    id: Id
    text: str


class Task(Letter):
    """A letter from a queue: `Done` is its receipt."""


class Receipt(Message):
    """A letter has come."""

    id: Id


class Done(Message):
    """A task is done."""

    id: Id


class Bundle(Message):
    """Letters that travel as one."""

    letters: tuple[Letter, ...]


class Connect(Message):
    """Asks for a connection, and grants it."""


class WhoKnows(Message):
    """To everybody: who can answer questions about this?"""

    topic: str


class IKnow(Message):
    """The sender can."""

    topic: str


class Subscriptions(Message):
    """All that the sender wants to hear of: topics, and patterns such as `news/*`. What it says with the highest number
    holds."""

    number: int
    topics: tuple[str, ...]


L = TypeVar("L", bound=Letter)


def as_a(kind: type[L], letter: Letter) -> L:
    """The same letter as one of another kind."""
    return kind(**asdict(letter))


# --- notes ----------------------------------------------------------------------------------------


class Sent(Note):
    """A letter begins its way to one receiver, or to whoever is free (-1)."""

    id: Id
    to: int


class Transmission(Note):
    """Letters are put on the wire as one, for the first time or again."""

    to: AgentId
    letters: int


class Delivered(Note):
    """A letter has come to its receiver, or a task is done, for the first time. `name` is who wrote it."""

    letter: Letter
    to: int
    name: str
    tone = "good"

    def says(self) -> str:
        """Only what is worth telling."""
        if self.letter.told and self.letter.to == -1:
            return "{who} has done what {name} had put into the queue."
        topic = "" if isinstance(self.letter, Question) or not self.letter.topic else " about {letter.topic}"
        return f"{{who}} hears from {{name}}{topic}: “{{letter.text}}”." if self.letter.told else ""

    def marks(self) -> str:
        """The same."""
        return "✉ {who} hears from {name}" if self.letter.told else ""


class Duplicate(Note):
    """It has come again, and is `acted` upon again or passed over."""

    id: Id
    to: int
    acted: bool


class Answered(Note):
    """A question has its answer, from somebody or from the agent's own memory."""

    id: Id
    born: int
    remembered: bool
    text: str
    told: bool

    def says(self) -> str:
        """Only what is worth telling."""
        return "{who} learns that {text}." if self.told else ""


class Expired(Note):
    """A letter was too old."""

    id: Id
    to: int


class GivenUp(Note):
    """The dead letters: after the last try there was no receipt."""

    id: Id
    to: int
    name: str
    tries: int
    times: int  # that this agent gave one up
    tells = "{who} gives up on {name}: {tries} tries and no receipt. Whether its letter came, it cannot know."
    landmark = "✉ no receipt from {name}"
    tone = "warn"

    def marks(self) -> str:
        """Of many, a few."""
        return self.landmark if is_news(self.times) else ""


class Redelivered(Note):
    """A task goes back into its queue."""

    id: Id
    name: str
    times: int
    tells = "{who} has not heard in time that {name} has done its task, and gives it out again."
    landmark = "↺ {name}'s task goes out again"
    tone = "warn"

    def marks(self) -> str:
        """Of many, a few."""
        return self.landmark if is_news(self.times) else ""


class Full(Note):
    """A broker is full, and takes nothing more until it has room."""

    waiting: int
    tells = "{who} is full, with {waiting} tasks waiting: who has more has to keep it, and try again later."
    landmark = "▣ {who} is full"
    tone = "warn"


class Connected(Note):
    """A connection is open."""

    to: int


class Discovered(Note):
    """Somebody who can answer was found."""

    topic: str
    name: str
    tells = "{who} finds out that {name} knows about {topic}."
