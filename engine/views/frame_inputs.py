"""The state of the screen on which a frame depends."""

from msgspec import Struct

from engine.base.viewdata.panes import Headline
from engine.base.viewdata.story_lines import StoryHeadline
from engine.judge.verdict import Verdict


class FrameInputs(Struct, frozen=True, kw_only=True):
    """Everything besides the run that decides what a frame shows. The defaults describe a paused run."""

    watched: int | None = None
    """The agent whose messages the sequence diagram always includes."""
    named_item: str = ""
    """The item that the selected message or line of Events is about, such as `request 5 of c-1`."""
    message_filter: str = ""
    """A text that an agent's name must contain for a lane in the sequence diagram, and that filters the pending view;
    empty for all.
    """
    reuses_slow_parts: bool = False
    """Whether the invariants, the faults and the agents' states in the network view are reused from the last frame,
    because the other panes still show that moment.
    """
    is_playing: bool = False
    """Whether the run is playing, so that the next frame will show a later time."""
    is_waiting_at_stop: bool = False
    """Whether the playing run stands still for a stop of a story to be read."""
    offers_normal_case: bool = False
    """Whether the status line may offer the story "How it works"."""
    verdict: Verdict | None = None
    """The verdict from the control run. Without one, the status line says only what this run shows."""
    guide_stop: StoryHeadline | None = None
    """The sentence about a suggested fault that has no story to tell its effect."""
    screen_headline: Headline | None = None
    """The screen's own sentence in place of the live state, such as the summary of a step."""
    speed: float = 0.0
    """The virtual seconds per real second at which the run plays; 0 for the scenario's default."""
    has_tutorial: bool = False
    """Whether a tutorial is open. The run is then not shown as over."""
    hides_theory: bool = False
    """Whether the user is being asked for a prediction. Theoretical values are then hidden."""
    quoted_metrics: tuple[str, ...] = ()
    """The metrics that a tutorial quotes. They show their whole-run values, as its text does."""
    is_zoomed: bool = False
    """Whether the main view fills the screen."""
    shows_zoomed_parts: bool = False
    """Whether the user has switched the zoomed main view to its other parts."""
    main_view_size: tuple[int, int] = (0, 0)
    """The columns and rows of the main view while it is not zoomed, without its title bar."""


DEFAULT_INPUTS = FrameInputs()
