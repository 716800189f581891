"""The text of the status line, and the kinds of headline that the engine adds to those of a scenario."""

from typing import NamedTuple

from engine.base.viewdata.panes import Headline
from engine.base.viewdata.story_lines import StoryHeadline


class ViolationHeadline(Headline, frozen=True):
    """Reports a violated invariant."""


class FailureHeadline(Headline, frozen=True):
    """Reports an exception in the scenario's code."""


class CommandHeadline(Headline, frozen=True):
    """Answers the user's latest command. It `is_incomplete` if the command has done less than it was asked to."""

    is_incomplete: bool = False


class PausedEventHeadline(Headline, frozen=True):
    """Reports the key event at which the run is paused."""


class StallHeadline(Headline, frozen=True):
    """Reports a liveness invariant that makes no progress."""


class SplitHeadline(Headline, frozen=True):
    """Reports that crashes have partitioned the network."""


class FirstActionHeadline(Headline, frozen=True):
    """Reports the first action of a Byzantine agent."""


class IntentHeadline(Headline, frozen=True):
    """Says what a Byzantine agent will do that has not acted yet."""


class RoutineHeadline(Headline, frozen=True):
    """Fills the line while nothing else applies, usually with the totals of the work."""


class DivergenceHeadline(Headline, frozen=True):
    """Says where two compared runs begin to differ."""


class CostHeadline(Headline, frozen=True):
    """Compares what the faults cost in two runs."""


class StatusText(NamedTuple):
    """The sentences of the status line.

    Attributes:
        live: The state of the run now.
        stop: The latest stop of a story, if there is one to show.
        is_stop_bold: Whether the stop is bold instead of the live state. A single row has only the bold sentence.
        stalled_on: The pending liveness invariant of a stalled run, for the header.
        problem: The wordings of the problem that the protocol solves, in a run that has had no fault.
        offer: The title of the story that the key for the next stop would start; empty if none is offered.
    """

    live: Headline
    stop: StoryHeadline | None = None
    is_stop_bold: bool = False
    stalled_on: str = ""
    problem: tuple[str, ...] = ()
    offer: str = ""

    @property
    def bold(self) -> Headline:
        """The sentence that the user is meant to read now."""
        return self.stop if self.stop and self.is_stop_bold else self.live

    @property
    def explained(self) -> Headline:
        """The sentence that `W` explains: the bold one, or the stop if the live state is routine."""
        return self.stop if self.stop and isinstance(self.live, RoutineHeadline) else self.bold
