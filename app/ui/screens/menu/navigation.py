"""Which list the menu shows: the current tab, or one scenario's tutorials or experiments on top of it."""

from dataclasses import dataclass

from app.ui.screens.menu.entries import EntrySource
from app.ui.screens.menu.scenarios_tab import ScenarioSource
from widgets.kit.clickable import KeyOf

SCENARIOS_TAB = "Scenarios"
TUTORIALS_TAB = "Tutorials"
SAVED_RUNS_TAB = "Saved runs"
TABS = (SCENARIOS_TAB, TUTORIALS_TAB, SAVED_RUNS_TAB)


@dataclass
class Location:
    """A list, and the key of the entry that was last selected in it."""

    tab: str
    source: EntrySource
    selected: str | None = None


class Navigation:
    """Creates each tab's list on first use, and remembers its selection.

    `key_of` returns the key of an action.
    """

    def __init__(self, key_of: KeyOf) -> None:
        self._key_of = key_of
        self._tabs = {SCENARIOS_TAB: Location(SCENARIOS_TAB, ScenarioSource(lambda action: key_of(action.id)))}
        self._parent: Location | None = None
        self.current = self._tabs[SCENARIOS_TAB]

    @property
    def is_nested(self) -> bool:
        """Whether the list is that of one scenario's tutorials or experiments."""
        return self._parent is not None

    def open_tab(self, tab: str) -> None:
        if tab not in self._tabs:
            self._tabs[tab] = Location(tab, self._create_source(tab))
        self._parent = None
        self.current = self._tabs[tab]

    def select_scenario(self, name: str) -> None:
        """Select the scenario `name` in the Scenarios tab, if that tab lists it. The current list stays open."""
        location = self._tabs[SCENARIOS_TAB]
        if any(entry.key == name for section in location.source.sections("") for entry in section.entries):
            location.selected = name

    def open_experiments(self, scenario: str, *, as_tutorials: bool, selected: str | None = None) -> None:
        """Show the tutorials or experiments of `scenario`, with the cursor on the one named `selected`."""
        from app.ui.screens.menu.tutorials_tab import ExperimentSource, TutorialSource

        source = TutorialSource(scenario) if as_tutorials else ExperimentSource(scenario)
        self._parent = self._parent or self.current
        self.current = Location(TUTORIALS_TAB, source, f"{scenario} {selected}" if selected else None)

    def back(self) -> None:
        """Return from a scenario's tutorials to the list that opened them, or from any tab to the first."""
        self.open_tab(self._parent.tab if self._parent else SCENARIOS_TAB)

    def _create_source(self, tab: str) -> EntrySource:
        if tab == TUTORIALS_TAB:
            from app.ui.screens.menu.tutorials_tab import CourseSource

            return CourseSource()
        from app.ui.screens.menu.saved_runs_tab import SavedRunSource

        return SavedRunSource(self._key_of)
