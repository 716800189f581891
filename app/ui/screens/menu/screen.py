"""The menu screen: connects the tabs, the list, the selected entry's page and the keys."""

from __future__ import annotations

from functools import cached_property
from typing import TYPE_CHECKING

import anyio
from textual import on
from textual.app import ComposeResult
from textual.containers import Container, Vertical
from textual.widget import Widget
from textual.widgets import Input

from app.base.system.platforms import IS_BROWSER, needs_terminal, program_command
from app.runs.live.session import play_command
from app.runs.live.tutorials.progress import completed_tutorials
from app.ui.bindings.actions import BY_ID, MENU, bindings
from app.ui.screens.interfaces import app_services
from app.ui.screens.key_hints import displayed_key
from app.ui.screens.menu import layout
from app.ui.screens.menu.columns import least_rows
from app.ui.screens.menu.course import course_progress
from app.ui.screens.menu.entry_list import EntryList
from app.ui.screens.menu.footer import ENTER_ID, Focus, MenuFooter
from app.ui.screens.menu.heading import EntryHeading
from app.ui.screens.menu.launchers import (
    DemoLauncher,
    ExperimentLauncher,
    Launcher,
    Overrides,
    PatternExperimentLauncher,
    SavedRunLauncher,
)
from app.ui.screens.menu.navigation import SCENARIOS_TAB, TABS, TUTORIALS_TAB, Navigation
from app.ui.screens.menu.offers import Offers
from app.ui.screens.menu.search_bar import SearchBar
from app.ui.screens.menu.tab_bar import TabBar
from app.ui.screens.sized import SizedScreen
from app.ui.screens.timers import call_after
from engine.base.errors import SwarmscopeError
from scenarios.catalog import FEATURED
from widgets.kit.pane import Pane

if TYPE_CHECKING:
    from app.ui.screens.menu.details import EntryDetails
    from app.ui.screens.menu.item_grid import ItemGrid

DETAILS_DELAY_S = 0.02  # lets the terminal receive the first paint before the details are loaded


class MenuScreen(SizedScreen):
    """Lists scenarios, tutorials and saved runs, and starts the selected one."""

    ACTIONS = MENU
    AUTO_FOCUS = "#menu-list"
    BINDINGS = bindings(MENU)

    def __init__(self) -> None:
        super().__init__()
        self._navigation = Navigation(app_services(self.app).key_of)
        self._scenario_rows = least_rows(self._navigation.current.source.sections(""))
        self._unfiltered_height = 0
        self._query = ""
        self._tab_bar = TabBar()
        self._offer = Offers()
        self._heading = EntryHeading()
        self._footer = MenuFooter()
        self._focus = Focus.LIST
        self._search: SearchBar | None = None
        self._details: EntryDetails | None = None
        self.entries = EntryList()
        self._list_pane = Pane(self.entries, id="menu-list-pane")

    @property
    def complete(self) -> bool:
        """Whether the details are loaded and the preview is playing or finished."""
        return self._details is not None and self._details.preview.is_settled

    def compose(self) -> ComposeResult:
        yield from super().compose()
        yield self._tab_bar
        yield self._offer
        with Container(id="menu"):
            yield self._list_pane
            yield Vertical(self._heading, id="menu-page")
        yield self._footer

    def on_mount(self) -> None:
        self._reload()
        self.watch(self, "focused", self._follow_focus, init=False)
        self.call_after_refresh(call_after, self, DETAILS_DELAY_S, self._load_details)

    def adapt_to_size(self, width: int, height: int) -> None:
        self._place_list()

    def on_screen_suspend(self) -> None:
        if self._details is not None:
            self._details.preview.pause()

    def on_screen_resume(self) -> None:
        """Show the progress and the saved runs that the closed screen may have added."""
        if self._details is not None:
            self._details.preview.resume()
        before = self.entries.selected
        self._reload()
        after = self.entries.selected
        if before and after and before.is_suggested and not after.is_suggested:
            self._reload(prefer_suggested=True)  # the user completed a chapter or tutorial

    def focus_default(self) -> None:
        self.set_focus(self.entries)

    def select_scenario(self, name: str) -> None:
        """Select the scenario `name` in the Scenarios tab when the menu is next shown, if that tab lists it."""
        self._navigation.select_scenario(name)

    # The list and the page

    @cached_property
    def _details_lock(self) -> anyio.Lock:
        """Created on first use, because that imports anyio's backend, which the first paint does not need."""
        return anyio.Lock()

    async def _load_details(self) -> EntryDetails:
        """Mount the details on first use. They import the selected scenario, which the first paint does not need."""
        async with self._details_lock:
            if self._details is None:
                from app.ui.screens.menu.details import EntryDetails

                details = EntryDetails()
                await self.query_one("#menu-page").mount(details)
                self._details = details
                self._show_selection()
                if not self.is_active:  # a link has opened a run on top of the menu
                    details.preview.pause()
            return self._details

    def _reload(self, *, prefer_suggested: bool = False) -> None:
        """Fill the list from the current tab. The selection stays unless `prefer_suggested` finds a better one."""
        location = self._navigation.current
        sections = location.source.sections(self._query)
        selected = location.selected
        if prefer_suggested:
            suggested = [entry.key for section in sections for entry in section.entries if entry.is_suggested]
            if suggested and selected not in suggested:
                selected = suggested[0]
        self._tab_bar.show(location.tab, course_progress(completed_tutorials()))
        self._list_pane.heading = location.tab
        self._show_offers()
        self.entries.show(sections, location.source.empty_text(self._query), selected)
        self._place_list()
        self._show_selection()

    def _show_offers(self) -> None:
        is_editing = self.has_class("-editing")
        is_on_first_page = self._navigation.current.tab == SCENARIOS_TAB and not self._query and not is_editing
        self._offer.show(
            offers_tutorial=is_on_first_page and not course_progress(completed_tutorials())[0].is_completed,
            escapes=1 + is_editing + (self._search is not None) + self._navigation.is_nested,
        )

    def _place_list(self) -> None:
        is_stacked = layout.is_stacked(self.app.size, self._scenario_rows)
        self.set_class(is_stacked, "-stacked")
        self.set_class(self.entries.selected is None, "-no-entries")
        if self.entries.selected is None:
            layout.place_alone(self._list_pane)
        elif not is_stacked:
            layout.place_beside(self._list_pane, self.entries, self.app.size)
        elif self._query:  # the page stays in place while the user types
            layout.place_list_above_page(self._list_pane, self.entries, self.app.size, self._unfiltered_height)
        else:
            self._unfiltered_height = layout.place_list_above_page(self._list_pane, self.entries, self.app.size, 0)

    @on(EntryList.Selected)
    def _follow_cursor(self) -> None:
        self._close_form()
        self._show_selection()

    def _show_selection(self) -> None:
        entry = self.entries.selected
        if entry is not None:
            self._navigation.current.selected = entry.key
        if self._details is not None:
            self._details.show(entry.launcher if entry else None)
            if self._details.form is None:
                self._close_form()
        self._show_keys()

    def _follow_focus(self, focused: Widget | None) -> None:
        """Update the hints for the focused widget. They stay as they are while the terminal has lost the focus."""
        if focused is not None and Focus.of(focused) is not self._focus:
            self._focus = Focus.of(focused)
            self._show_keys()

    def _show_keys(self) -> None:
        """Draw the parts that name keys, with only those keys that work with the current focus."""
        entry, details = self.entries.selected, self._details
        overrides = details.overrides(entry.launcher) if entry and details else None
        if entry and overrides is not None and (label := entry.launcher.changed_enter_label(overrides)):
            entry = entry._replace(hints=tuple({**dict(entry.hints), ENTER_ID: label}.items()))
        self._footer.show(entry, self._focus)
        if entry is not None:
            entry = entry._replace(hints=tuple([hint for hint in entry.hints if self._is_key_usable(hint[0])]))
        self._heading.show(entry, details.tutorial_count if details else "")
        self.entries.show_shortcuts(is_shown=self._focus is Focus.LIST)
        if details is not None:
            details.show_keys(is_shown=self._focus is Focus.LIST)

    def _is_key_usable(self, action_id: str) -> bool:
        """Return whether the key of an action does what the heading of an entry says."""
        if action_id == "menu.list" and self._search is not None:  # It clears the search first.
            return False
        if self._focus is Focus.SEARCH:
            return displayed_key(self.app, BY_ID[action_id]) == "enter"
        return self._focus is Focus.LIST

    def _show_location(self) -> None:
        """Show the list that the navigation has moved to, without a search or an open form."""
        self._close_form()
        self._close_search()
        self._reload()

    @on(TabBar.Clicked)
    def _open_clicked_tab(self, event: TabBar.Clicked) -> None:
        self._navigation.open_tab(event.tab)
        self._show_location()

    @on(Offers.TutorialClicked)
    async def _start_first_tutorial(self) -> None:
        self._close_search()
        self.action_switch_tab(1)
        await self.action_run()

    def action_switch_tab(self, step: int) -> None:
        """Open the next or previous tab. A search continues in that tab."""
        self._navigation.open_tab(TABS[(TABS.index(self._navigation.current.tab) + step) % len(TABS)])
        self._close_form()
        self._reload(prefer_suggested=self._offer.offers_tutorial)  # so that the offer's keys start its tutorial

    def action_tutorials(self, name: str | None = None) -> None:
        """List the tutorials of the selected scenario, with the cursor on the one called `name`."""
        self._open_experiments(as_tutorials=True, name=name)

    def action_experiments(self) -> None:
        self._open_experiments(as_tutorials=False, name=None)

    def _open_experiments(self, *, as_tutorials: bool, name: str | None) -> None:
        launcher = self._selected_launcher
        if launcher is None or not launcher.can_load:
            self._navigation.open_tab(TUTORIALS_TAB)
        else:
            if name is None and isinstance(launcher, ExperimentLauncher):
                name = launcher.experiment.name
            self._navigation.open_experiments(launcher.scenario, as_tutorials=as_tutorials, selected=name)
        self._show_location()

    def action_back(self) -> None:
        """Close the form, the search or a scenario's list. With none of them, return to the run or the first tab."""
        app = app_services(self.app)
        if self.has_class("-editing"):
            self._close_form()
        elif self._search is not None:
            self._show_location()
        elif app.left_run is not None and not self._navigation.is_nested:
            app.return_to_run()
        else:
            self._navigation.back()
            self._show_location()

    @property
    def _selected_launcher(self) -> Launcher | None:
        return self.entries.selected.launcher if self.entries.selected else None

    # Search

    @property
    def _is_typing_search(self) -> bool:
        return self._search is not None and self.focused is self._search.input

    async def action_find(self) -> None:
        self._close_form()
        if self._search is None:
            self._search = SearchBar(self.entries)
            await self.mount(self._search, after="#menu")
            self._show_offers()
        self.set_focus(self._search.input)

    @on(Input.Changed, "#menu-find")
    def _filter_list(self, event: Input.Changed) -> None:
        if self._search is not None and event.value.strip() != self._query:
            self._query = event.value.strip()
            self._reload(prefer_suggested=True)

    def _close_search(self) -> None:
        if self._search is not None:
            self.focus_default()
            self._search.remove()
            self._search = None
            self._query = ""

    # Parameters

    async def action_parameters(self, name: str | None = None) -> None:
        """Open the parameter form, with the focus on the field `name`."""
        launcher = self._selected_launcher
        if launcher is None:
            return
        if not launcher.can_load:
            self.notify(
                "The menu cannot edit the parameters of a scenario file. "
                f"Use {program_command()} play FILE -p NAME=VALUE."
            )
            return
        details = await self._load_details()
        self.add_class("-editing")
        self._show_offers()
        await details.open_form(name)

    def _close_form(self) -> None:
        if self._details is not None and self.has_class("-editing"):
            self.remove_class("-editing")
            self._show_offers()
            if not self._is_typing_search:
                self.focus_default()
            self._details.close_form()
            self._show_keys()

    async def on_item_grid_clicked(self, event: ItemGrid.Clicked) -> None:
        if event.grid.id == "menu-tutorials":
            self.action_tutorials(event.name)
        else:
            await self.action_parameters(event.name)

    async def _valid_overrides(self, launcher: Launcher) -> Overrides | None:
        """Return the overrides of `launcher`. If a value is invalid, open the form at that field and return None."""
        details = await self._load_details()
        overrides = details.overrides(launcher)
        if overrides is None:
            await self.action_parameters()
        return overrides

    # Starting runs

    @on(EntryList.Activated)
    @on(Input.Submitted, "#menu-find")
    async def action_run(self) -> None:
        """Start the selected entry, or list its tutorials."""
        entry = self.entries.selected
        if entry is not None and entry.opens_tutorials:
            self.action_tutorials()
        elif entry is not None:
            await self._launch(entry.launcher)

    async def on_parameter_list_submitted(self) -> None:
        if self._selected_launcher is not None:
            await self._launch(self._selected_launcher)

    async def action_play(self) -> None:
        """Start the selected entry. In a list of tutorials, run the scenario with its demo preset instead."""
        launcher = self._selected_launcher
        is_pattern = isinstance(launcher, PatternExperimentLauncher)
        if isinstance(launcher, ExperimentLauncher) and not is_pattern and not self.has_class("-editing"):
            self._navigation.open_tab(SCENARIOS_TAB)
            await self._run_scenario(launcher.scenario)
        elif launcher is not None:
            await self._launch(launcher)

    async def action_featured(self, number: int) -> None:
        """Run the featured scenario `number`, counted from 1. In the other tabs, select that row instead."""
        if self.has_class("-editing"):  # a digit typed on a choice field
            return
        if self._navigation.current.tab == SCENARIOS_TAB:
            await self._run_scenario(FEATURED[number - 1])
        elif number <= len(self.entries.entries):
            self.entries.select(self.entries.entries[number - 1])

    async def _run_scenario(self, name: str) -> None:
        """Select the scenario `name` in the Scenarios tab and run it."""
        self._navigation.current.selected = name
        self._show_location()
        await self._launch(DemoLauncher(name))

    async def _launch(self, launcher: Launcher) -> None:
        overrides = await self._valid_overrides(launcher)
        if overrides is None:
            return
        try:
            session = launcher.session(overrides)
        except SwarmscopeError as error:
            self.notify(str(error), title="Cannot start this run", severity="error")
            return
        if self._is_typing_search:
            self.focus_default()
        if not app_services(self.app).play(session):
            return
        self._close_form()
        if introduction := launcher.introduction:
            self.app.notify(introduction.text, title=introduction.title, timeout=15)

    # Other screens. Each is imported on first use, to keep the first paint fast.

    def action_open(self) -> None:
        app_services(self.app).choose_recording()

    def action_compare(self) -> None:
        """Compare the selected saved run, or else the newest one, with another run of its scenario."""
        from app.runs.live.saving.recent import recent_runs
        from app.ui.screens.menu.diff_dialog import DiffDialog

        launcher = self._selected_launcher
        recorded = [run for run in recent_runs() if run.file]
        first = next(iter(recorded), None)
        if isinstance(launcher, SavedRunLauncher) and launcher.run.file:
            first = launcher.run
        others = [run for run in recorded if first and run.scenario == first.scenario and run.file != first.file]
        if first is None or not others:
            self.notify("Comparing needs two saved runs of the same scenario.")
        else:
            self.app.push_screen(DiffDialog(first, others))

    async def action_hunt(self) -> None:
        """Search for faults that violate an invariant of the selected scenario."""
        launcher = self._selected_launcher
        overrides = await self._valid_overrides(launcher) if launcher else None
        if launcher is None or overrides is None:
            return
        params, seed = launcher.hunt_params(overrides), launcher.seed(overrides)
        if IS_BROWSER:
            command = play_command(launcher.scenario, params, seed).replace(" play ", " hunt ", 1)
            self.notify(needs_terminal("The fault search", command), timeout=15)
            return
        from app.runs.hunts.runner import HuntSpec
        from app.ui.screens.menu.hunt import HuntScreen

        self.app.push_screen(HuntScreen(HuntSpec(launcher.scenario, params, seed or 0), launcher.title))

    async def action_copy(self) -> None:
        """Copy the text selected with the mouse, or else the shell command or the link of the selected entry."""
        if text := self.get_selected_text():
            self.app.copy_to_clipboard(text)
        elif (launcher := self._selected_launcher) and (overrides := await self._valid_overrides(launcher)):
            try:
                text = launcher.command(overrides) or launcher.link(overrides, app_services(self.app).site)
            except SwarmscopeError as error:
                self.notify(str(error), title="Cannot copy a link", severity="warning", timeout=10)
            else:
                self.app.copy_to_clipboard(text)

    def action_help(self) -> None:
        from app.ui.screens.help.scenario_sections import Topic
        from app.ui.screens.help.screen import HelpScreen
        from scenarios.guides import demo_runs

        launcher = self._selected_launcher
        topic = None
        if launcher is not None and launcher.can_load:
            topic = Topic(launcher.kind, demo_runs(launcher.kind, seed=0), "Start the scenario to use these keys.")
        self.app.push_screen(HelpScreen(MENU, topic))

    def action_quit(self) -> None:
        self.app.exit()
