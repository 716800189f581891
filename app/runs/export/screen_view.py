"""The views and the selection of the live screen, as data that it passes to the process of an export."""

from collections.abc import Mapping
from pathlib import Path

import msgspec
from msgspec import Struct

from app.base.storage.files import open_output
from engine.base.errors import SwarmscopeError
from engine.base.viewdata.status_text import StatusText
from scenarios.inputs.text import MEGABYTE, FileType, read_text

SCREEN_FILE = FileType("screen", 50 * MEGABYTE)

StyledLines = tuple[tuple[tuple[str, str], ...], ...]
"""The lines of a screen. Each is a sequence of texts with their Rich styles."""


class MainViewPlace(Struct, frozen=True):
    """The selected item of a main view, and its scroll position, zoom level and folds, as in a `Viewport`."""

    selected: str
    back: int
    top: int
    zoom: int
    unfolded: tuple[tuple[str, bool], ...]


class ScreenMoment(Struct, frozen=True):
    """The part of a screen that holds only at its current event."""

    status_text: StatusText
    has_rewound: bool
    main_views: tuple[MainViewPlace, ...]
    message_event: int
    """The event that is selected in Messages, or 0."""
    pending_number: int | None
    """The message or timer that is selected in the pending view."""
    sentence_event: int
    """The event that is selected in Events, or 0."""
    first_rows: tuple[int | None, ...]
    """The first visible row of each list in the panes, or None for one that follows its newest row."""
    is_traced: bool
    """Whether the panes number the causes of the selection."""


class ScreenCopy(Struct, frozen=True):
    """The `lines` of a screen as they are drawn, and whether their theme is dark."""

    lines: StyledLines
    is_dark: bool


class ScreenView(Struct, frozen=True):
    """The focus, the views, the filters and the selection of a live screen. Panes are named by their numbers."""

    focus: tuple[int, int, bool] | None = None
    """The focused pane, the pane that stands in for a hidden one, and the zoom."""
    shows_zoomed_parts: bool = False
    filters: Mapping[int, str] = {}
    metrics_view: str = ""
    wants_summary: bool | None = None
    events_view: str = ""
    side: int = 0
    agent: str = ""
    has_chosen_agent: bool = False  # whether the user selected `agent`, so that Messages lists only its messages
    metric: str = ""
    moment: ScreenMoment | None = None
    """Set for a picture of the current event."""
    copy: ScreenCopy | None = None
    """Set if the picture has the panes and the theme of the screen, so that nothing has to be drawn again."""

    def write(self, path: Path) -> None:
        """Write the view to a new file. Raises FileError."""
        with open_output(str(path), private=True) as file:
            file.write(msgspec.json.encode(self).decode())


def read_screen_view(path: str) -> ScreenView:
    """Return the view that `ScreenView.write` has stored. Raises SwarmscopeError."""
    try:
        return msgspec.json.decode(read_text(path, SCREEN_FILE), type=ScreenView)
    except msgspec.DecodeError as error:
        raise SwarmscopeError(f"{path} does not describe a screen ({error}); remove --screen") from None
