"""Builds the list of what the user can do in a run now. The command palette has the same entries."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import partial
from typing import NamedTuple

from app.runs.live.command_forms import CommandForm, switch_form
from app.runs.live.command_trial import CommandTrial
from app.ui.bindings.actions import BY_ID, Action
from app.ui.bindings.entries import ActionEntry
from app.ui.guides.repairs import Repair, active_repairs
from app.ui.screens.live.commands import CommandController
from app.ui.screens.live.dialogs.action_list import ActionListDialog
from app.ui.screens.live.host import ScreenHost
from app.ui.screens.live.lifecycle import LifecycleController
from app.ui.screens.live.selection import SelectionController
from app.ui.screens.live.shown_run import ShownRun
from engine.base.commands.grammar import parse
from engine.base.commands.specs import ArgSpec
from engine.base.commands.values import quote
from engine.base.errors import CommandError
from engine.declarations.authoring.overrides import declared_by
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.runtime.execution.executor import HONEST

REPAIRS = "Repairs"
NETWORK = "Network"
CONTROLS = "Controls"
WHO = ArgSpec("agents", "who", "a name, a role, or a share such as 30%")


class _Wording(NamedTuple):
    """How the list describes an action that has a key."""

    title: str
    help: str
    keywords: str = ""


_CONTROLS = {
    "slower": _Wording("Slower", "Halve the speed of the run", "slow down reduce decrease speed"),
    "faster": _Wording("Faster", "Double the speed of the run", "speed up increase quicker"),
    "slow-motion": _Wording(
        "Slow motion", "Start or end the speed at which a message takes about a second", "down speed"
    ),
    "back": _Wording("Back one event", "Pause and rewind by one event", "go step previous"),
    "landmark-before": _Wording("Back to a key event", "Rewind to the previous key event, such as a fault", "go"),
    "go": _Wording("Go to a time", "Rewind or skip ahead to any moment", "back jump seek forward"),
    "tour.back": _Wording("Undo", "Take back your latest action", "fault crash revert cancel mistake"),
    "manual": _Wording("Manual mode", "Start or end the mode in which you deliver each message", "hold hand edit"),
    "stderr": _Wording("Standard error", "Show what the selected program has printed", "stderr log output"),
}
_REPAIR_HELP = {
    "heal": "Reconnect the sides of the network",
    "restart": "Recover from the crash with the durable state",
    "thaw": "Wake from the freeze, with all state",
    "slow": "Return to the normal speed",
    "skew": "Remove the clock's error",
    "byzantine": "Follow the protocol again",
    "unhold": "Release the messages and timers that are held",
}
"""The description of each repair, by the name of its command. The others restore links."""
_LINK_REPAIR_HELP = "Remove the latency, loss and other link faults"


class ActionListController:
    """Offers only what the run accepts at its current position."""

    def __init__(
        self,
        host: ScreenHost,
        run: ShownRun,
        selection: SelectionController,
        commands: CommandController,
        lifecycle: LifecycleController,
    ) -> None:
        self._host = host
        self._run = run
        self._selection = selection
        self._commands = commands
        self._lifecycle = lifecycle

    def open(self, actions: Sequence[Action]) -> None:
        """Show the list. `actions` are the screen's actions that have an effect now; a search finds each of them."""
        entries = self.entries(actions)
        listed = {BY_ID["own"].id, *[entry.action.id for entry in entries if entry.action]}
        entries += [self._keyed(one.id, "", _Wording(one.label, one.help)) for one in actions if one.id not in listed]
        self._host.open_dialog(ActionListDialog(entries))

    def entries(self, actions: Sequence[Action]) -> list[ActionEntry]:
        """Return the repairs, the faults, the scenario's commands and the main controls among `actions`."""
        name = self._selection.agent_name
        inspect = _Wording(f"Inspect {name}", "Look inside: its state, messages and timers", "agent show view details")
        entries = [self._keyed("inspect", self._agent_group, inspect)._replace(run=self._inspect_agent)]
        if not self._run.driver.runs.refusal:
            trial = CommandTrial(self._run.driver.runs)
            entries = [
                *self._repairs(name),
                *self._agent_faults(name),
                *entries,
                *self._network_faults(),
                *self._scenario_commands(trial, name),
                *self._joins(trial),
            ]
        entries += self._controls()
        available = {action.id for action in actions}
        return [entry for entry in entries if entry.action is None or entry.action.id in available]

    @property
    def _agent_group(self) -> str:
        return f"Selected agent: {self._selection.agent_name}"

    async def _inspect_agent(self) -> None:
        """Inspect the selected agent, also while its key would open a selected message or event."""
        self._selection.select_agent(self._selection.agent)
        await self._host.app.run_action(f"screen.{BY_ID['inspect'].action}")

    # Groups

    def _repairs(self, selected: str) -> Iterator[ActionEntry]:
        """Yield the repairs of the selected agent's faults, and then those of all faults of each kind."""
        sims = self._run.sims
        for repair in dict.fromkeys([*active_repairs(sims, only=selected), *active_repairs(sims)]):
            if all(map(self._accepts, repair.commands)):
                help_text = _REPAIR_HELP.get(repair.commands[0].partition(" ")[0], _LINK_REPAIR_HELP)
                run = partial(self._commands.run_and_draw, *repair.commands)
                keywords = "repair fix recover agent" + (" unfreeze resume" if repair.title.startswith("Thaw") else "")
                yield ActionEntry(
                    repair.title, help_text, REPAIRS, run, self._key_of_repair(repair, selected), keywords
                )

    def _key_of_repair(self, repair: Repair, selected: str) -> Action | None:
        """Return the action whose key gives exactly this repair."""
        command, _, who = repair.commands[0].partition(" ")
        is_selected_down = self._run.sim.lifecycle.is_down(self._selection.agent)
        if command == "restart" and (who == quote(selected) or not is_selected_down):
            return None if "," in who else BY_ID["restart"]
        return BY_ID["heal"] if command == "heal" else None

    def _agent_faults(self, name: str) -> Iterator[ActionEntry]:
        sim, agent, group, who = self._run.sim, self._selection.agent, self._agent_group, quote(name)
        yield self._keyed(
            "crash", group, _Wording(f"Crash {name}", "Stop it; only its durable state survives", "agent kill fail")
        )
        freeze = _Wording(f"Freeze {name}", "Suspend it without losing its state", "agent sleep hang")
        if sim.lifecycle.is_up(agent):
            yield from self._command(f"freeze {who}", group, freeze)
        elif (other := next(filter(sim.lifecycle.is_up, sim.present()), None)) is not None:
            form = CommandForm("freeze", "Freeze another agent", freeze.help, (WHO,), (quote(sim.names[other]),))
            yield from self._form(form, "", freeze.keywords)
        if not sim.lifecycle.is_down(agent):
            factor = ArgSpec("factor", "factor", "how many times slower; 1x is normal")
            slow = CommandForm(
                "slow", f"Make {name} slow", "Delay its work, timers and messages", (WHO, factor), (who, "10x")
            )
            yield from self._form(slow, group, "agent down slower straggler")
            error = ArgSpec("error", "duration", "an offset such as -2s, or a drift such as +5%")
            skew = CommandForm(
                "skew", f"Skew the clock of {name}", "Set it ahead or behind", (WHO, error), (who, "+2s")
            )
            yield from self._form(skew, group, "agent time drift")
        modes = self._run.scenario.misbehaviours
        if sim.agent(agent).mode != HONEST or any(declared_by(mode).is_for(type(sim.agent(agent))) for mode in modes):
            help_text = "Choose how it breaks the protocol"
            keywords = f"agent lie cheat attack malicious traitor {' '.join([mode.name for mode in modes])}"
            yield self._keyed("misbehave", group, _Wording(f"Make {name} Byzantine", help_text, keywords))
        if len(sim.present()) > 1:
            leave = _Wording(f"Remove {name}", "It leaves the run permanently", "agent delete fewer")
            yield from self._command(f"leave {who}", group, leave)

    def _network_faults(self) -> Iterator[ActionEntry]:
        if len(self._run.sim.present()) > 1:
            partition = _Wording("Partition the network", "Split the agents into two sides", "cut isolate disconnect")
            yield self._keyed("partition", NETWORK, partition)
        keywords = "network links latency loss drop lag bandwidth reorder"
        yield self._keyed("links", NETWORK, _Wording("Link faults", "Delay, lose or duplicate messages", keywords))

    def _scenario_commands(self, trial: CommandTrial, selected: str) -> Iterator[ActionEntry]:
        """Yield the scenario's commands and switches. Only a search finds a command that the run refuses."""
        scenario, sim = self._run.scenario, self._run.sim
        offered = set()
        for spec in declared_by(scenario).user_command_specs():
            form, refusal = trial.fill_in(spec, sim, selected)
            run = partial(self._host.open_command_form, form)
            if refusal:
                yield ActionEntry(form.title, f"Not possible: {refusal}", "", run, keywords=form.help)
            elif not form.is_complete or self._accepts(form.command()):
                offered.add(spec.name)
                yield ActionEntry(form.title, form.help, scenario.title, run)
        for name in sim.declared.switchable:
            if name not in offered and "switch" not in self._commands.specs:
                yield from self._form(switch_form(name, sim), scenario.title, "change")

    def _joins(self, trial: CommandTrial) -> Iterator[ActionEntry]:
        sim = self._run.sim
        roles: list[str] = []
        with suppress(*SCENARIO_ERRORS):  # a scenario raises if nothing can join
            roles = [sim.declared.newcomer(role) for role in dict.fromkeys(agent.role for agent in sim.agents)]
        for role in dict.fromkeys(roles):
            command = f"join 1 {quote(role)}"
            if not trial.refusal(command):
                title = "Add an agent" if len(set(roles)) == 1 else f"Add an agent: {role}"
                wording = _Wording(title, f"One more {role} joins the run", f"new node {role}")
                yield from self._command(command, self._run.scenario.title, wording)

    def _controls(self) -> Iterator[ActionEntry]:
        for action_id, wording in _CONTROLS.items():
            if action_id != "tour.back" or self._host.tutorial is None:
                yield self._keyed(action_id, CONTROLS, wording)
        if self._lifecycle.can_change_parameters:
            help_text = "Start again with more agents, another seed or another load"
            keywords = "new run settings size restart start again number more agents seed"
            yield ActionEntry(
                "Change parameters", help_text, CONTROLS, self._lifecycle.open_parameters_dialog, None, keywords
            )

    # Entries

    def _keyed(self, action_id: str, group: str, wording: _Wording) -> ActionEntry:
        action = BY_ID[action_id]
        run = partial(self._host.app.run_action, f"screen.{action.action}")
        return ActionEntry(wording.title, wording.help, group, run, action, wording.keywords)

    def _command(self, command: str, group: str, wording: _Wording) -> Iterator[ActionEntry]:
        if self._accepts(command):
            run = partial(self._commands.run_and_draw, command)
            yield ActionEntry(wording.title, wording.help, group, run, keywords=wording.keywords)

    def _form(self, form: CommandForm, group: str, keywords: str) -> Iterator[ActionEntry]:
        if self._accepts(form.command()):
            yield ActionEntry(
                form.title, form.help, group, partial(self._host.open_command_form, form), keywords=keywords
            )

    def _accepts(self, command: str) -> bool:
        try:
            timed = parse(command, self._commands.specs, typed=True)
        except CommandError:
            return False
        return timed is not None and self._host.accepts(timed.command)
