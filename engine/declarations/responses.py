"""The public form of a story: the notes by which a protocol responds to a fault, with a sentence for each.

`engine/runtime/stories/response_story.py` tells a `Response`.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Any, get_args

from msgspec import Struct

from engine.base.duration import format_span
from engine.base.errors import ScenarioError
from engine.base.tone import Tone
from engine.declarations.authoring.source import location_of_value
from engine.declarations.decorators import NoteFilter
from engine.declarations.exceptions import SCENARIO_ERRORS, error_location, format_error
from engine.declarations.labels import note_display_of
from engine.declarations.notes import Note, Quiet, fill_placeholders

if TYPE_CHECKING:
    from engine.runtime.trace.trace import Noted
    from engine.simulation import Simulation

Sentence = str | Callable[[Any, Any], str]

MAX_STOPS = 6  # of one story
RUN_PLACEHOLDERS = ("who", "params", "took")
"""The placeholders that a stop has besides the fields of its note."""


def fill_sentence(sentence: Sentence, sim: Simulation, noted: Noted[Any], **others: str) -> str:
    """Return an author's `sentence` about `noted`. A mistake that no traceback would locate raises ScenarioError."""
    try:
        if not callable(sentence):
            who, values = sim.name_of(noted.agent), {"params": sim.current_params, **others}
            return " ".join(fill_placeholders(sentence, noted.data, who, sim.name_of, values).split())
        if isinstance(text := sentence(sim, noted), str):
            return " ".join(text.split())
        problem = f"returns {text!r:.40}, not a string"
    except SCENARIO_ERRORS as error:
        if error_location(error, only_users=True):
            raise
        problem = f"raises {format_error(error)}"
    location = location_of_value(type(sim.scenario), sentence)
    raise ScenarioError(f"a sentence about {type(noted.data).__name__}{location and f' ({location})'} {problem}")


def has_rule(noted: Noted[Any]) -> bool:
    """Return whether the `NoteDisplay` of `noted` has a rule."""
    return isinstance(noted.data, Note) and bool(note_display_of(type(noted.data)).rule)


def rule_of(sim: Simulation, noted: Noted[Any]) -> str:
    """Return that rule as a text, or an empty string."""
    return fill_sentence(note_display_of(type(noted.data)).rule, sim, noted) if has_rule(noted) else ""


class StopAt(Struct, frozen=True):
    """A stop of a story: the `note` that it waits for, and the sentence that the status line then shows.

        StopAt(Blocked, "Nobody knows the decision on T{txn}. All must keep their locks.", tone="warn")

    A text has the placeholders of the note's `event_text`. `{params.NAME}` is a parameter, and `{took}` is the time
    since the fault or the repair. For anything else, pass a function `(sim, noted)` that returns the text.

    Attributes:
        note: A subclass of `Note`.
        text: What has happened, and by which rule, in at most 170 characters.
        offer: The title under which `N` leads to this stop.
        brief: The form for Events and for a narrow terminal, in at most 72 characters. Default: the first sentence
            of `text`.
        only_if: A function `(sim, noted)` that returns whether a note counts. Swarmscope calls it shortly after the
            note, so it can ask whether all agents have reached a state.
        tone: `good` for a guarantee that has held, `warn` for a harm and `bad` for a violation. No stop is green while
            work has stopped.
        is_ending: Whether the story ends here. The later stops are for runs that bypass this one.
    """

    note: type[Note]
    text: Sentence
    offer: str = "Go to the next stop"
    brief: Sentence = ""
    only_if: NoteFilter | None = None
    tone: Tone = "plain"
    is_ending: bool = False

    def __post_init__(self) -> None:
        if not (isinstance(self.note, type) and issubclass(self.note, Note)):
            raise ScenarioError(f"StopAt takes a subclass of Note first, not {self.note!r:.40}")
        if issubclass(self.note, Quiet):
            raise ScenarioError(f"StopAt cannot wait for {self.note.__name__}, which is Quiet; derive it from Note")
        if not (self.text and all(isinstance(one, str) or callable(one) for one in (self.text, self.brief))):
            raise ScenarioError("the text and the brief of StopAt must be strings, or functions of (sim, noted)")
        if not (isinstance(self.offer, str) and self.offer):
            raise ScenarioError('StopAt.offer must be a string, such as "Wait for the timeout"')
        if not (self.only_if is None or callable(self.only_if)):
            raise ScenarioError("StopAt.only_if must be a function of (sim, noted)")
        if self.tone not in get_args(Tone):
            raise ScenarioError(f"StopAt has the unknown tone {self.tone!r:.40}; use plain, good, warn or bad")

    def accepts(self, sim: Simulation, noted: Noted[Any]) -> bool:
        """Return whether `noted` is a note that this stop waits for."""
        return type(noted.data) is self.note and (self.only_if is None or bool(self.only_if(sim, noted)))

    def texts(self, sim: Simulation, noted: Noted[Any], since: int) -> tuple[str, str]:
        """Return the text and the brief for `noted`, in the story of a change at the time `since` (µs)."""
        took = format_span(noted.time - since)
        text, brief = (fill_sentence(one, sim, noted, took=took) for one in (self.text, self.brief))
        first, separator, _ = text.partition(". ")
        return text, brief or first + separator.strip()


class Response:
    """A response of a protocol to faults, such as an election, told as the `stops` of a story.

        BLOCKING = Response(
            StopAt(Asked, "{who} has no decision on T{txn}, so it asks the others.", "Wait for the timeout"),
            StopAt(Blocked, "Nobody knows the decision on T{txn}, so all are blocked.", tone="warn"),
        )

    Swarmscope writes the story's first stop, which names the fault or the repair. If the note of the response's first
    stop follows, it tells the response, whatever the fault was. Choose a note that a run without faults does not have.
    If that note has an [`about`](#notedisplay), the later stops ignore the notes about other items. A stop that the run
    bypasses is left out. If no further stop comes within 60 s on the screen, the story ends with the `guarantee`. A
    response has at most five stops.

    Args:
        stops: The stops, in the order of their notes.
        after: Another response. This one is then told only for a repair that follows the story of that one, and about
            its item. Its notes may also occur without faults.
        opening: A function `(sim, change)` that returns a sentence to add to the first stop, or an empty string. The
            response is then told at once for each fault or repair that gets a sentence, and for no other. Its notes
            may also occur without faults. `change` has `is_repair`, and the methods `separates` and `reconnects`,
            which take the ids of two agents.
    """

    def __init__(
        self, *stops: StopAt, after: Response | None = None, opening: Callable[[Any, Any], str] | None = None
    ) -> None:
        if not stops or not all(isinstance(one, StopAt) for one in stops):
            raise ScenarioError('Response takes one or more stops, as in Response(StopAt(Elected, "{who} leads."))')
        if len(stops) >= MAX_STOPS:
            raise ScenarioError(f"a Response has at most {MAX_STOPS - 1} stops, not {len(stops)}; merge some of them")
        if not isinstance(after, Response | None):
            raise ScenarioError("the argument `after` of a Response must be another Response")
        if opening is not None and (after or not callable(opening)):
            raise ScenarioError("the `opening` of a Response must be a function of (sim, change), and excludes `after`")
        self.stops = stops
        self.after = after
        self.opening = opening
