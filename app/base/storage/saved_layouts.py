"""The last layout of each scenario, for each class of terminal size.

If the state file cannot be written, layouts last until the program exits.
"""

from typing import Annotated

from msgspec import Meta, Struct

from app.base.storage.state import StateFile

MAX_LENGTH_CELLS = 100_000

Length = Annotated[int, Meta(ge=1, le=MAX_LENGTH_CELLS)]
Sizes = dict[str, tuple[Length, ...]]
"""The lengths of the parts of each division, by a key that names that division."""


class SavedLayout(Struct, frozen=True):
    """The chosen preset, and the pane sizes of each preset that the user has resized."""

    preset: str
    sizes: dict[str, Sizes] = {}


LAYOUTS = StateFile("layouts.json", dict[str, SavedLayout])


class SavedLayouts:
    """The saved layouts, by scenario name and size class."""

    def __init__(self) -> None:
        self._layouts = LAYOUTS.read() or {}

    def get(self, scenario: str, size_class: str) -> SavedLayout | None:
        return self._layouts.get(f"{scenario} {size_class}")

    def save(self, scenario: str, size_class: str, layout: SavedLayout) -> None:
        """Store `layout`, keeping the entries that other instances have written in the meantime."""
        key = f"{scenario} {size_class}"
        self._layouts[key] = layout
        LAYOUTS.update(lambda stored: {**(stored or {}), key: layout})
