"""The fault keys: crash, restart, partition, heal, link faults, Byzantine faults and the scenario's own commands."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from app.runs.live.command_forms import CommandForm, LinkForm, form_with, is_keyword
from app.runs.live.fault_settings import names_in
from app.ui.guides.repairs import count_partitions, down_agents, link_resets
from app.ui.screens.dialog import CommandDialog
from app.ui.screens.live.commands import CommandController
from app.ui.screens.live.dialogs.byzantine import ByzantineDialog, is_listed
from app.ui.screens.live.dialogs.command_form import CommandFormDialog
from app.ui.screens.live.dialogs.links import LinkDialog
from app.ui.screens.live.dialogs.partition import PartitionDialog
from app.ui.screens.live.filters import FilterController
from app.ui.screens.live.host import ScreenHost
from app.ui.screens.live.selection import SelectionController
from app.ui.screens.live.shown_run import ShownRun
from engine.base.commands import vocabulary
from engine.base.commands.grammar import parse, parse_selector
from engine.base.commands.selection import REST
from engine.base.commands.values import Selector, quote
from engine.base.commands.vocabulary import Command, ScheduledCommand
from engine.declarations.authoring.overrides import declared_by
from engine.runtime.observers.fault_kinds import HONEST

LinkCommand = (
    vocabulary.SetLatency
    | vocabulary.SetLoss
    | vocabulary.SetDuplicate
    | vocabulary.SetReorder
    | vocabulary.SetBandwidth
)
PREFILLED_NOTICE = "Filled in by the tutorial: press enter"
ALL_LINKS = LinkForm()
MAX_EXAMPLE_AGENTS = 2


class FaultController:
    """Turns a fault key into a command for the selected agent, or into a dialog that builds one."""

    def __init__(
        self,
        host: ScreenHost,
        run: ShownRun,
        selection: SelectionController,
        filters: FilterController,
        commands: CommandController,
    ) -> None:
        self._host = host
        self._run = run
        self._selection = selection
        self._filters = filters
        self._commands = commands

    def crash(self) -> None:
        """Crash the selected agent."""
        if not (self._host.refuse_if_read_only() or self._filters.refuse_if_agent_hidden()):
            self.crash_agent(self._selection.agent_name)

    def crash_agent(self, name: str) -> None:
        """Crash the agent with this name, or say why that is not possible."""
        if all(self._is_down_on_each_side(name)):
            self._host.refuse(f"Cannot crash {name}: already down.")
        else:
            self._commands.run_and_draw(f"crash {quote(name)}")

    def restart(self) -> None:
        """Restart the only agent that is down, or else the selected one."""
        if self._host.refuse_if_read_only():
            return
        name, down = self._selection.agent_name, down_agents(self._run.sims)
        if len(down) == 1 and name not in down:
            self.restart_agent(down[0])
        elif not self._filters.refuse_if_agent_hidden():
            self.restart_agent(name)

    def restart_agent(self, name: str) -> None:
        """Restart the agent with this name, or say why that is not possible."""
        if any(self._is_down_on_each_side(name)):
            self._commands.run_and_draw(f"restart {quote(name)}")
        elif any(sim.lifecycle.is_frozen(sim.ids[name]) for sim in self._run.sims if name in sim.ids):
            reason = f"Cannot restart {name}: it is frozen, not down. The command “thaw {quote(name)}” resumes it."
            self._host.refuse(reason, advice="Press {command} to type a command.")
        else:
            down = down_agents(self._run.sims)
            hint = f" Select one of the {len(down):,} agents that are down." if len(down) > 1 else ""
            self._host.refuse(f"Cannot restart {name}: already running.{hint}")

    def _is_down_on_each_side(self, name: str) -> list[bool]:
        """Return whether the agent with this name is down, for each side that has one."""
        return [sim.lifecycle.is_down(sim.ids[name]) for sim in self._run.sims if name in sim.ids]

    def heal(self) -> None:
        """Heal the partitions. If there are none, repair the link faults."""
        if self._host.refuse_if_read_only():
            return
        if count := count_partitions(self._run.sims):
            self._commands.run_and_draw("heal")
            if count > 1 and not count_partitions(self._run.sims):  # Events reports a single heal
                self._host.inform(f"Healed {count:,} partitions.")
        elif resets := link_resets(self._run.sims):
            self._commands.run_and_draw(*resets)
        else:
            self._host.inform("Nothing to heal: the network is not partitioned.")

    def open_partition_dialog(self, ticked: Sequence[str] = (), duration: str = "") -> None:
        """Open the partition dialog with the agents `ticked` on one side, or else with the scenario's partition."""
        if self._host.refuse_if_read_only():
            return
        sim = self._run.driver.sim
        names = [sim.names[agent] for agent in sim.present()]
        if any(name not in other.ids for other in self._run.sims for name in names):  # each side has its own agents
            names = list(dict.fromkeys([one.names[agent] for one in self._run.sims for agent in one.present()]))
        if len(names) < 2:
            self._host.refuse("Cannot partition the network: only one agent is left.")
            return
        selected = self._selection.agent_name
        if selected not in names:
            selected = names[0]
        expected = self._expected_command()
        match expected:
            case vocabulary.Partition((side, other)) | vocabulary.OneWay(side, other) if self._is_split(side, other):
                one_way = isinstance(expected, vocabulary.OneWay)
                self._open_prefilled(PartitionDialog(names, selected, self._names_in(side), one_way=one_way))
            case vocabulary.Partition() | vocabulary.OneWay():
                self._open_prefilled(None)
            case _ if ticked:
                self._commands.open_dialog(PartitionDialog(names, selected, ticked, duration=duration))
            case _:
                self._commands.open_dialog(self._default_partition_dialog(names, selected, duration))

    def _default_partition_dialog(self, names: list[str], selected: str, duration: str) -> PartitionDialog:
        """Return the dialog with the scenario's partition preselected, or with halves if that leaves a side empty."""
        sim = self._run.driver.sim
        default = declared_by(self._run.scenario).default_partition(sim)
        ticked = [sim.names[agent] for agent in sim.present() if agent in default.side]
        if not 0 < len(ticked) < len(names):
            return PartitionDialog(names, selected, duration=duration)
        dialog = PartitionDialog(names, selected, ticked, duration=duration)
        dialog.top_notice = f"Default: {default.description}"
        return dialog

    def open_link_dialog(self, form: LinkForm = ALL_LINKS) -> None:
        """Open the link dialog with the values of `form`, or with those that a tutorial asks for."""
        if self._host.refuse_if_read_only():
            return
        sims = list(dict.fromkeys([self._run.sim, *self._run.sims]))
        expected = self._expected_command()
        if isinstance(expected, LinkCommand):
            self._open_prefilled(LinkDialog(sims, _link_form_of(expected)))
        else:
            self._commands.open_dialog(LinkDialog(sims, form))

    def open_dialog_for_link(self, first: int, second: int) -> None:
        """Open the link dialog for the link between two agents."""
        source, target = (quote(self._run.agent_name(agent)) for agent in (first, second))
        self.open_link_dialog(LinkForm(source=source, target=target))

    def open_byzantine_dialog(self, highlighted: str | None = "", who: str | None = None, duration: str = "") -> None:
        """Open the Byzantine dialog on the mode `highlighted`, for the selector `who` or else the selected agent.

        An empty `highlighted` stands for the default mode, and None for no mode.
        """
        if self._host.refuse_if_read_only():
            return
        scenario, sims = self._run.scenario, self._run.sims
        modes = scenario.misbehaviours
        who = quote(self._selection.agent_name) if who is None else who
        named = names_in(parse_selector(who), sims)
        expected = self._expected_command()
        if isinstance(expected, vocabulary.Byzantine) and (
            not is_listed(expected.mode, modes) or set(named).isdisjoint(self._names_in(expected.who))
        ):
            self._open_prefilled(None)
            return
        if not modes:
            self._host.inform(f"{scenario.title} has no Byzantine faults. Use crash, freeze or slow.")
            return
        if len(named) == 1 and all(self._is_down_on_each_side(named[0])):
            self._host.refuse(f"Cannot make {named[0]} Byzantine: it is down. Restart it, or select another agent.")
            return
        agents = [agent for sim in sims for agent in map(sim.agent, sim.present()) if agent.name in named or not named]
        faulty = [agent.mode for agent in agents if agent.mode != HONEST and len(named) == 1]
        current = next(iter(faulty), HONEST)
        applicable = [mode for mode in modes if any(declared_by(mode).suits(agent) for agent in agents)]
        if not applicable and current == HONEST:
            self._host.inform(f"{who} has no Byzantine faults. {self._byzantine_advice()}")
            return
        mode = expected.mode if isinstance(expected, vocabulary.Byzantine) else highlighted
        dialog = ByzantineDialog(who, current, applicable, mode, duration=duration, names=self._agent_names())
        if isinstance(expected, vocabulary.Byzantine):
            self._open_prefilled(dialog if is_listed(expected.mode, applicable) else None)
        else:
            self._commands.open_dialog(dialog)

    def _byzantine_advice(self) -> str:
        """Return the sentence that says which agents can become Byzantine. It names a role only if all of it can."""
        modes = self._run.scenario.misbehaviours
        agents = [sim.agent(agent) for sim in self._run.sims for agent in sim.present()]
        suited = {agent.name: agent.role for agent in agents if any(declared_by(mode).suits(agent) for mode in modes)}
        roles = dict.fromkeys(suited.values())
        if not suited:
            return "No other agent has any now."
        if all(agent.name in suited for agent in agents if agent.role in roles):
            return f"Select any {' or '.join(roles)}."
        examples = " or ".join(list(suited)[:MAX_EXAMPLE_AGENTS])
        return f"Select {'another agent, such as ' if len(suited) > MAX_EXAMPLE_AGENTS else ''}{examples}."

    def _agent_names(self) -> dict[str, None]:
        """Return the names of the agents of all sides."""
        return dict.fromkeys(name for sim in self._run.sims for name in sim.names)

    def open_command_form(self, form: CommandForm) -> None:
        """Ask for the arguments of a command, or run it at once if it has none."""
        if all(map(is_keyword, form.args)):
            self._commands.run_and_draw(form.command())
        else:
            self._commands.open_dialog(CommandFormDialog(form, self._agent_names()))

    # Tutorials

    def open_expected_command(self) -> bool:
        """Open the form of the scenario's command that the tutorial step asks for. Return False if it asks for none."""
        expected = self._expected_command()
        if not isinstance(expected, vocabulary.ScenarioCommand) or self._run.driver.runs.refusal:
            return False
        spec = self._commands.specs[expected.name]
        is_offered = spec in declared_by(self._run.scenario).user_command_specs()
        self._open_prefilled(CommandFormDialog(form_with(spec, expected.args)) if is_offered else None)
        return True

    def _expected_line(self) -> ScheduledCommand | None:
        """Return the command that the current tutorial step asks for, with its time if it has one."""
        tutorial = self._host.tutorial
        return parse(tutorial.expected_command, self._commands.specs) if tutorial else None

    def _expected_command(self) -> Command | None:
        line = self._expected_line()
        return line.command if line else None

    def _open_prefilled(self, dialog: CommandDialog | None) -> None:
        """Open `dialog`, which gives the step's command. If no dialog can give it, open the prompt with its text."""
        line = self._expected_line()
        assert line is not None
        if dialog is None or line.has_trigger:
            self._commands.open_prompt(str(line))
        else:
            dialog.top_notice = PREFILLED_NOTICE
            self._commands.open_dialog(dialog)

    def _is_split(self, side: Selector, other: Selector) -> bool:
        """Return whether `side` names some of the agents, and `other` all the rest."""
        sim = self._run.sim
        ticked = set(self._names_in(side))
        rest = {sim.names[agent] for agent in sim.present()} - ticked
        return bool(ticked and rest) and (REST in other.items or set(self._names_in(other)) == rest)

    def _names_in(self, selector: Selector) -> list[str]:
        """Return the agents that `selector` names, or none if it picks any at random."""
        if any(item.count is not None or item.share is not None for item in selector.items):
            return []
        return names_in(selector, [self._run.sim])


def _link_form_of(command: LinkCommand) -> LinkForm:
    """Return the values with which the link dialog gives `command`."""
    field, _, value = str(replace(command, links=None)).partition(" ")
    links = command.links
    return LinkForm(field, value, str(links.left), str(links.right), links.both) if links else LinkForm(field, value)
