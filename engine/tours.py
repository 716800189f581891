"""Tours: an experiment as a lesson in steps, each of which waits for the run to show what it speaks of."""

from __future__ import annotations

from msgspec import Struct


class Answer(Struct, frozen=True):
    """An answer to a question, and the condition (engine/conditions.py) by which the run shows that it was right."""

    text: str
    when: str


class Question(Struct, frozen=True):
    """A prediction: two or three answers, of which the run shows one to be right by the end of the step."""

    text: str
    answers: tuple[Answer, ...]


class Step(Struct, frozen=True):
    """One step of a tour.

    `goal` is what it comes to, in a few words: “heal the network”; `says` what to do, or what is about to happen.
    `when` is the condition (engine/conditions.py) that shows that it has, or `press ID` for a key by its id in
    app/keys.py; without one, the run stands still until the reader goes on. `seen` then says what was seen, and why. In
    it `{coverage}` is a figure of this run as the metrics pane shows it, `{time}` the virtual time, `{took}` the time
    since the step began, or since the last command in it, `{agents}` how many there are, `{who}` whoever the last note
    of the condition is of; the fields of that note can stand there too, and attributes of agents:
    `{c-01.profit:.2f}`.
    """

    goal: str
    says: str
    when: str = ""
    seen: str = ""
    keys: str = ""
    """What is pressed for it, by the ids of app/keys.py: `crash`, or several with blanks between."""
    command: str = ""
    """What those keys come to as a command, or several in a line each. A tour that has any begins without the script
    of its experiment: the person does it, in a dialog that is filled in with it, or lets the tour do it."""
    look: str = ""
    """What it speaks of: `agents`, `messages`, `stage`, `metrics` or `story`; the rest of the screen steps back."""
    select: str = ""
    """The agent that is selected as it begins: its name, or words such as `leader` or `state:works`, of which the first
    is taken. With commas between, the next one is selected after each command, and the run stands still until the last
    has had its own."""
    ask: Question | None = None
    figure: str = ""
    """The metric that stands first in its pane meanwhile; after it come those of `seen` and `when`."""
