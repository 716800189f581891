"""Builds the list of what the user can do in a run now, and searches it."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Sequence
from functools import cache, partial

from app.runs.live.named_agent import find_named_agent
from app.ui.bindings.actions import BY_ID, LIST_ID, TUTORIAL, UNDO_ID, Action
from app.ui.bindings.entries import ActionEntry, search
from app.ui.screens.live.action_wording import CONTROL_WORDING, KEYWORDS, PARAMETERS, PICTURE, Wording, keyed_entry
from app.ui.screens.live.command_entries import NETWORK, REPAIRS, CommandEntries, agent_group
from app.ui.screens.live.commands import CommandController
from app.ui.screens.live.dialogs.action_list import ActionListDialog
from app.ui.screens.live.export import ExportController
from app.ui.screens.live.faults import FaultController
from app.ui.screens.live.host import ScreenHost
from app.ui.screens.live.lifecycle import LifecycleController
from app.ui.screens.live.selection import SelectionController
from app.ui.screens.live.shown_run import ShownRun
from app.ui.screens.live.value_entries import parameter_entries
from app.ui.screens.parameter_rules import FormParameters
from engine.declarations.params import specs

CONTROLS = "Controls"


class ActionListController:
    """Lists only what the run accepts at its current position. A search finds everything else too."""

    def __init__(
        self,
        host: ScreenHost,
        run: ShownRun,
        selection: SelectionController,
        commands: CommandController,
        faults: FaultController,
        lifecycle: LifecycleController,
        export: ExportController,
    ) -> None:
        self._host = host
        self._run = run
        self._selection = selection
        self._commands = commands
        self._faults = faults
        self._lifecycle = lifecycle
        self._export = export

    def open(self, actions: Sequence[Action], unavailable: Collection[str], others: Sequence[ActionEntry]) -> None:
        """Show the list. A search also finds each of the screen's `actions`, and the `others`.

        `unavailable` has the ids of the actions that would have no effect now.
        """
        selected = self._selection.agent
        if self._host.tutorial is None:
            actions = [action for action in actions if action.group != TUTORIAL]
        commands = None
        if not self._run.driver.runs.refusal:
            commands = CommandEntries(self._host, self._run, self._commands, self._faults, selected)
        general = [*(commands.general() if commands else ()), *self._controls(), *self._parameters(), self._vary()]
        if BY_ID["export"] in actions:
            general.append(PICTURE.entry(CONTROLS, self._export.open_picture_dialog))
        general = [_hide_if_unavailable(entry, unavailable) for entry in (*general, *others)]

        @cache
        def entries_for(agent: int, word: str) -> list[ActionEntry]:
            """Return all entries, with `agent` in place of the selected one. A search names that agent by `word`."""
            about_agent = [*(commands.about(agent, is_named=bool(word)) if commands else ()), self._inspect(agent)]
            if word:
                about_agent = [self._for_named_agent(entry, agent, word) for entry in about_agent]
            repairs = commands.repairs(agent, word) if commands else ()
            return self._arrange([*repairs, *about_agent, *general], agent, actions, unavailable)

        def find(query: str) -> list[ActionEntry]:
            named = find_named_agent(self._run.sim, query, selected)
            entries, wish = entries_for(named.agent, named.word), named.query.replace(named.word, "").strip()
            return search(
                search(entries, wish) if wish and named.word else entries, named.query
            )  # the name alone is no match

        self._host.open_dialog(ActionListDialog(entries_for(selected, ""), find))

    def _arrange(
        self, entries: list[ActionEntry], agent: int, actions: Sequence[Action], unavailable: Collection[str]
    ) -> list[ActionEntry]:
        """Sort `entries` by group, and make them agree with `actions`: one entry for each, and none for any other."""
        allowed = {action.id for action in actions}
        entries = [entry for entry in entries if entry.action is None or entry.action.id in allowed]
        listed = {LIST_ID, *[entry.action.id for entry in entries if entry.action]}
        for action in actions:
            if action.id not in listed:
                wording = Wording(action.label, action.help, KEYWORDS.get(action.id, ""))
                entries.append(_hide_if_unavailable(keyed_entry(self._host.app, action, "", wording), unavailable))
        own_group = agent_group(self._run.agent_name(agent))
        groups = REPAIRS, own_group, NETWORK, self._run.scenario.title, CONTROLS, ""
        return sorted(entries, key=lambda entry: groups.index(entry.group))

    # Agents

    def _for_named_agent(self, entry: ActionEntry, agent: int, word: str) -> ActionEntry:
        """Return `entry` for an agent that the search names by `word`. A key would act on the selected agent."""
        return entry._replace(
            run=partial(self._select_and_run, agent, entry.run),
            keywords=f"{entry.keywords} {word}",
            shows_key=entry.shows_key and agent == self._selection.agent,
        )

    def _select_and_run(self, agent: int, run: Callable[[], object]) -> object:
        self._selection.select_agent(agent)
        return run()

    def _inspect(self, agent: int) -> ActionEntry:
        """Return the entry that inspects `agent`, also while its key would open a selected message or event."""
        name = self._run.agent_name(agent)
        wording = Wording(f"Inspect {name}", "Look inside: its state, messages and timers", "agent show view details")
        entry = keyed_entry(self._host.app, BY_ID["inspect"], agent_group(name), wording)
        return entry._replace(run=partial(self._select_and_run, agent, entry.run))

    # Controls

    def _controls(self) -> Iterator[ActionEntry]:
        for action_id, wording in CONTROL_WORDING.items():
            if action_id != UNDO_ID or self._host.tutorial is None:
                yield keyed_entry(self._host.app, BY_ID[action_id], CONTROLS, wording)

    def _vary(self) -> ActionEntry:
        """Return the entry of the Vary form, which a search also finds by the choices that it can compare."""
        action = BY_ID["same"]
        choices = [choice for spec in specs(self._run.scenario.Params) for choice in spec.choices]
        wording = Wording(action.label, action.help, " ".join([KEYWORDS[action.id], *choices]))
        return keyed_entry(self._host.app, action, "", wording)

    def _parameters(self) -> Iterator[ActionEntry]:
        if self._lifecycle.can_change_parameters:
            open_dialog, sim = self._lifecycle.open_parameters_dialog, self._run.sim
            yield PARAMETERS.entry(CONTROLS, open_dialog)
            parameters = FormParameters(type(self._run.scenario), self._run.session.params, sim.seed)
            yield from parameter_entries(parameters, sim.declared.switchable, open_dialog)


def _hide_if_unavailable(entry: ActionEntry, unavailable: Collection[str]) -> ActionEntry:
    if entry.action is not None and entry.action.id in unavailable:
        return entry._replace(group="", has_effect=False)
    return entry
