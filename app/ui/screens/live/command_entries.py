"""The entries of the list of actions that give a command: faults, repairs and the scenario's commands."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from functools import partial

from app.runs.live.command_forms import CommandForm, switch_form
from app.runs.live.command_trial import CommandTrial
from app.ui.bindings.actions import BY_ID, Action
from app.ui.bindings.entries import ActionEntry
from app.ui.guides.repairs import Repair, active_repairs
from app.ui.screens.live.action_wording import (
    LINK_FAULTS,
    LINK_REPAIR_HELP,
    REPAIR_HELP,
    REPAIR_KEYWORDS,
    SWITCH_KEYWORDS,
    Wording,
    keyed_entry,
)
from app.ui.screens.live.commands import EXAMPLE_DELAY_S, CommandController
from app.ui.screens.live.faults import FaultController
from app.ui.screens.live.host import ScreenHost
from app.ui.screens.live.shown_run import ShownRun
from app.ui.screens.live.value_entries import choice_entries, synonyms_of
from engine.base.commands.grammar import parse
from engine.base.commands.specs import ArgSpec
from engine.base.commands.values import quote
from engine.base.duration import SECOND, format_duration
from engine.base.errors import CommandError
from engine.declarations.authoring.overrides import declared_by
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.declarations.misbehaviour import Misbehaviour
from engine.declarations.params import specs
from engine.runtime.execution.executor import HONEST

REPAIRS = "Repairs"
NETWORK = "Network"
WHO = ArgSpec("agents", "who", "a name, a role, or a share such as 30%")


def agent_group(name: str) -> str:
    """Return the heading of the entries that act on the agent `name`."""
    return f"Selected agent: {name}"


class CommandEntries:
    """The commands that the run accepts at its current position, while the agent `selected` is selected."""

    def __init__(
        self, host: ScreenHost, run: ShownRun, commands: CommandController, faults: FaultController, selected: int
    ) -> None:
        self._host = host
        self._run = run
        self._commands = commands
        self._faults = faults
        self._selected = selected
        self._trial = CommandTrial(run.driver.runs)

    def general(self) -> Iterator[ActionEntry]:
        """Yield the entries that are the same for every agent."""
        yield from self._network_faults()
        yield from self._joins()

    def about(self, agent: int, *, is_named: bool) -> Iterator[ActionEntry]:
        """Yield the entries that act on `agent`. `is_named` is whether a search names it."""
        name = self._run.agent_name(agent)
        yield from self._agent_faults(agent)
        yield from self._other_crashes(name)
        if is_named and not self._run.sim.lifecycle.is_down(agent):  # so that "restart r2" does not find Reset
            restart = Wording(f"Restart {name}", "Not possible: it is not down", REPAIR_KEYWORDS["restart"])
            yield from self._command(f"restart {quote(name)}", "", restart)
        yield from self._byzantine_modes(agent, is_named=is_named)
        yield from self._link_faults(name if is_named else "")
        yield from self._scenario_commands(name)

    # Repairs

    def repairs(self, agent: int, word: str) -> Iterator[ActionEntry]:
        """Yield the repairs of the faults of `agent`, which a search finds by `word`, and then those of each kind."""
        own = active_repairs(self._run.sims, only=self._run.agent_name(agent))
        for repair in dict.fromkeys([*own, *active_repairs(self._run.sims)]):
            if all(map(self._accepts, repair.commands)):
                command = repair.commands[0].partition(" ")[0]
                keywords = (
                    f"repair fix recover agent {REPAIR_KEYWORDS.get(command, '')} {word if repair in own else ''}"
                )
                wording = Wording(repair.title, REPAIR_HELP.get(command, LINK_REPAIR_HELP), keywords)
                run = partial(self._commands.run_and_draw, *repair.commands)
                yield wording.entry(REPAIRS, run, self._key_of_repair(repair))

    def _key_of_repair(self, repair: Repair) -> Action | None:
        """Return the action whose key gives exactly this repair."""
        command, _, who = repair.commands[0].partition(" ")
        is_selected_down = self._run.sim.lifecycle.is_down(self._selected)
        if command == "restart" and (who == quote(self._run.agent_name(self._selected)) or not is_selected_down):
            return None if "," in who else BY_ID["restart"]
        return BY_ID["heal"] if command == "heal" else None

    # Faults

    def _agent_faults(self, agent: int) -> Iterator[ActionEntry]:
        sim, name = self._run.sim, self._run.agent_name(agent)
        group, who = agent_group(name), quote(name)
        is_down = sim.lifecycle.is_down(agent)
        crash = Wording(f"Crash {name}", "Stop it; only its durable state survives", "agent node kill fail die offline")
        yield self._keyed("crash", "" if is_down else group, crash)._replace(has_effect=not is_down)
        freeze = Wording(f"Freeze {name}", "Suspend it without losing its state", "agent node sleep hang suspend pause")
        if sim.lifecycle.is_up(agent):
            yield from self._command(f"freeze {who}", group, freeze)
        elif (other := next(filter(sim.lifecycle.is_up, sim.present()), None)) is not None:
            form = CommandForm("freeze", "Freeze another agent", freeze.help, (WHO,), (quote(sim.names[other]),))
            yield from self._form(form, "", freeze.keywords)
        if not is_down:
            factor = ArgSpec("factor", "factor", "how many times slower; 1x is normal")
            slow = CommandForm(
                "slow", f"Make {name} slow", "Delay its work, timers and messages", (WHO, factor), (who, "10x")
            )
            yield from self._form(slow, group, "agent node down slower straggler times")
            error = ArgSpec("error", "duration", "an offset such as -2s, or a drift such as +5%")
            skew = CommandForm(
                "skew", f"Skew the clock of {name}", "Set it ahead or behind", (WHO, error), (who, "+2s")
            )
            yield from self._form(skew, group, "agent node time drift wrong ahead behind")
        modes = self._run.scenario.misbehaviours
        if not is_down and (sim.agent(agent).mode != HONEST or any(self._is_for(mode, agent) for mode in modes)):
            keywords = "agent node lie lying cheat attack attacker malicious traitor evil faulty dishonest misbehave"
            yield self._keyed(
                "misbehave", group, Wording(f"Make {name} Byzantine", "Choose how it breaks the protocol", keywords)
            )
        if len(sim.present()) > 1:
            leave = Wording(f"Remove {name}", "It leaves the run permanently", "agent node delete fewer leave")
            yield from self._command(f"leave {who}", group, leave)
            isolate = Wording(f"Isolate {name}", "Partition it from all others", "agent node cut off disconnect")
            yield from self._command(f"partition {who} | *", "", isolate)

    def _byzantine_modes(self, agent: int, *, is_named: bool) -> Iterator[ActionEntry]:
        """Yield an entry for each mode. If `agent` lacks it and no search names `agent`, use another agent."""
        sim = self._run.sim
        candidates = [one for one in (agent, *(() if is_named else sim.present())) if not sim.lifecycle.is_down(one)]
        for mode in self._run.scenario.misbehaviours:
            target = next((one for one in candidates if self._is_for(mode, one)), None)
            if target is not None:
                wording = Wording(f"Make {sim.names[target]} Byzantine: {mode.name}", mode.help)
                run = partial(self._faults.open_byzantine_mode, target, mode.name)
                yield wording.entry("", run, BY_ID["misbehave"])._replace(shows_key=False)

    def _is_for(self, mode: Misbehaviour, agent: int) -> bool:
        return declared_by(mode).is_for(type(self._run.sim.agent(agent)))

    def _network_faults(self) -> Iterator[ActionEntry]:
        if len(self._run.sim.present()) > 1:
            keywords = "split cut separate divide half halves groups brain disconnect isolate netsplit minority fork"
            partition = Wording("Partition the network", "Split the agents into two sides", keywords)
            yield self._keyed("partition", NETWORK, partition)
        yield self._keyed("links", NETWORK, Wording("Link faults", "Delay, lose or duplicate messages", "network"))

    def _link_faults(self, name: str) -> Iterator[ActionEntry]:
        """Yield an entry for each field of the link dialog. With a `name`, they apply to the selected agent's links."""
        for field, wording in LINK_FAULTS.items():
            run = partial(self._faults.open_link_dialog, field, is_for_selected=bool(name))
            title = f"{wording.title} on the links of {name}" if name else f"{wording.title} on all links"
            wording = Wording(title, wording.help, f"{wording.keywords} messages packets network")
            yield wording.entry("", run, BY_ID["links"])._replace(shows_key=False)

    def _other_crashes(self, name: str) -> Iterator[ActionEntry]:
        """Yield the entries that crash several agents, and that crash the agent `name` later."""
        crash = BY_ID["crash"]
        who = ArgSpec("agents", "who", "a count, a share such as 30%, a role, or names with commas")
        form = CommandForm("crash", "Crash several at once", "Stop a number or a share of the agents", (who,), ("2",))
        keywords = "kill fail number two three many multiple half random agents nodes"
        for entry in self._form(form, "", keywords):
            yield entry._replace(action=crash, shows_key=False)
        seconds = self._run.sim.now // SECOND + max(1, round(EXAMPLE_DELAY_S * self._run.sim.declared.default_speed))
        wording = Wording(
            "Schedule a fault", "Type a command with the time at which it runs", "later future timed crash"
        )
        run = partial(self._commands.open_prompt, f"at {format_duration(seconds * SECOND)} crash {quote(name)}")
        yield wording.entry("", run, crash)._replace(shows_key=False)

    # The scenario's commands

    def _scenario_commands(self, agent: str) -> Iterator[ActionEntry]:
        """Yield the scenario's commands and switches. Only a search finds a command that the run refuses."""
        scenario, sim = self._run.scenario, self._run.sim
        switchable = () if "switch" in self._commands.specs else sim.declared.switchable
        explanations = {spec.name: spec.help for spec in specs(sim.scenario.Params)}
        offered = set()
        for spec in declared_by(scenario).user_command_specs():
            form, refusal = self._trial.fill_in(spec, sim, agent)
            run = partial(self._host.open_command_form, form)
            current = form.unchanged[-1] if form.unchanged else ""
            keywords = f"{form.help} {synonyms_of(spec.name, current)} {SWITCH_KEYWORDS if current else ''}"
            if refusal and spec.name not in switchable:
                yield ActionEntry(form.title, f"Not possible: {refusal}", "", run, keywords=form.help)
            elif not refusal and (not form.is_complete or self._accepts(form.command())):
                offered.add(spec.name)
                yield ActionEntry(form.title, form.help, scenario.title, run, keywords=keywords)
                yield from choice_entries(form, explanations.get(spec.name, ""), self._host.open_command_form)
        for name in switchable:
            form = switch_form(name, sim)
            if name not in offered and self._accepts(form.command()):
                yield from self._form(form, scenario.title, f"{SWITCH_KEYWORDS} {synonyms_of(name, form.values[-1])}")
                yield from choice_entries(form, explanations[name], self._host.open_command_form)

    def _joins(self) -> Iterator[ActionEntry]:
        sim = self._run.sim
        roles: list[str] = []
        with suppress(*SCENARIO_ERRORS):  # a scenario raises if nothing can join
            roles = [sim.declared.newcomer(role) for role in dict.fromkeys(agent.role for agent in sim.agents)]
        for role in dict.fromkeys(roles):
            command = f"join 1 {quote(role)}"
            if not self._trial.refusal(command):
                title = "Add an agent" if len(set(roles)) == 1 else f"Add an agent: {role}"
                wording = Wording(title, f"One more {role} joins the run", f"new node join {role}")
                yield from self._command(command, self._run.scenario.title, wording)

    # Entries

    def _keyed(self, action_id: str, group: str, wording: Wording) -> ActionEntry:
        return keyed_entry(self._host.app, BY_ID[action_id], group, wording)

    def _command(self, command: str, group: str, wording: Wording) -> Iterator[ActionEntry]:
        if self._accepts(command):
            yield wording.entry(group, partial(self._commands.run_and_draw, command))

    def _form(self, form: CommandForm, group: str, keywords: str) -> Iterator[ActionEntry]:
        if self._accepts(form.command()):
            yield Wording(form.title, form.help, keywords).entry(group, partial(self._host.open_command_form, form))

    def _accepts(self, command: str) -> bool:
        try:
            timed = parse(command, self._commands.specs, typed=True)
        except CommandError:
            return False
        return timed is not None and self._host.accepts(timed.command)
