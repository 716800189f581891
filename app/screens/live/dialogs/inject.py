"""The dialog that runs one of the scenario's own commands."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import zip_longest
from string import digits
from typing import ClassVar

from rich.text import Text
from textual import on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.widget import Widget
from textual.widgets import Input, Select

from app.screens.dialog import CommandDialog
from app.screens.form import Form, FormRow
from engine.base.commands.grammar import parse
from engine.base.commands.specs import ArgSpec, CommandSpec
from engine.base.commands.values import quote
from engine.base.commands.vocabulary import ScenarioCommand
from engine.base.errors import CommandError
from engine.declarations.authoring.overrides import declared_by
from engine.declarations.scenario import Scenario
from engine.simulation import Simulation

AGENT_ARGUMENT_KINDS = ("agent", "who")
OPTIONAL = "optional"


class InjectDialog(CommandDialog):
    """Asks for a command of `scenario` and its arguments. `selected` is the selected agent; `prefill` is filled in."""

    BINDINGS: ClassVar[list[BindingType]] = [Binding("enter", "accept_or_cancel", "Apply", priority=True)]

    def __init__(
        self, scenario: Scenario, sim: Simulation, selected: str, prefill: ScenarioCommand | None = None
    ) -> None:
        super().__init__()
        self.HEADING = f"Scenario command: {scenario.title}"
        self._specs = {spec.name: spec for spec in declared_by(scenario).user_command_specs()}
        self._sim = sim
        self._selected_agent = selected
        self._prefill = prefill

    def fields(self) -> ComposeResult:
        options = [(Text(f"{name}: {spec.help}"), name) for name, spec in self._specs.items()]
        initial = self._prefill.name if self._prefill else next(iter(self._specs))
        yield Form(
            FormRow("command", Select(options, value=initial, allow_blank=False, id="inject-command", compact=True))
        )

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool:
        """Leave enter to a list while it is open."""
        return action != "accept_or_cancel" or not any(select.expanded for select in self.query(Select))

    @property
    def _selected_spec(self) -> CommandSpec:
        return self._specs[str(self.query_one("#inject-command", Select).value)]

    @on(Select.Changed, "#inject-command")
    async def _show_arguments(self) -> None:
        """Show a row for each argument of the chosen command, and focus the first that is empty or is free text."""
        form = self.query_one(Form)
        await form.remove_children(form.children[1:])
        editable: list[Widget] = []
        for argument, value in zip(self._selected_spec.args, self._initial_values(), strict=True):
            if len(argument.choices) == 1:  # a fixed keyword
                continue
            control = _control_for(argument, value)
            await form.mount(FormRow(argument.name.replace("_", " "), control, _hint_for(argument)))
            if (not value or argument.kind == "text") and not argument.optional:
                editable.append(control)
        if editable:
            editable[0].focus()
        else:
            self.query_one("#inject-command").focus()

    def _initial_values(self) -> list[str]:
        """Return the prefilled arguments, or else ones based on the command's example."""
        spec = self._selected_spec
        if self._prefill and self._prefill.name == spec.name:
            return [str(value) for _, value in zip_longest(spec.args, self._prefill.args, fillvalue="")]
        example = parse(spec.example, self._specs)
        examples = example.command.args if example is not None and isinstance(example.command, ScenarioCommand) else ()
        values: list[str] = []
        for argument, value in zip_longest(spec.args, examples):
            if argument.kind in AGENT_ARGUMENT_KINDS:
                values.append(self._agent_with_role_of(str(value), excluded=values))
            elif argument.optional or value is None:
                values.append("")
            else:
                values.append(str(value))
        return values

    def _agent_with_role_of(self, example: str, excluded: Sequence[str]) -> str:
        """Return an agent with the role of the agent `example`, preferably the selected one, or "" if there is none."""
        agents = [self._sim.agent(agent) for agent in self._sim.present()]
        alike = [agent for agent in agents if agent.name.rstrip(digits) == example.rstrip(digits)]  # b-1 for b-01
        role = next((agent.role for agent in agents if agent.name == example), alike[0].role if alike else "")
        names = [agent.name for agent in agents if (not role or agent.role == role) and agent.name not in excluded]
        if not names:
            return ""
        return quote(self._selected_agent if self._selected_agent in names else names[0])

    def commands(self) -> list[str]:
        spec = self._selected_spec
        words = [spec.name]
        for argument in spec.args:
            if len(argument.choices) == 1:
                words.append(argument.choices[0])
                continue
            value = self._value_of(argument)
            if not value:
                if argument.optional:
                    break
                raise CommandError(f"{spec.name} requires {argument.name}: {argument.help or argument.kind}")
            words.append(value if argument.kind in AGENT_ARGUMENT_KINDS else quote(value))
        return [" ".join(words)]

    def _value_of(self, argument: ArgSpec) -> str:
        control = self.query_one(f"#argument-{argument.name}")
        assert isinstance(control, Input | Select)
        return control.value.strip() if isinstance(control.value, str) else ""


def _control_for(argument: ArgSpec, value: str) -> Input | Select[str]:
    """Return a selector for an argument with choices, and otherwise a text input."""
    control_id = f"argument-{argument.name}"
    if not argument.choices:
        return Input(value, placeholder=OPTIONAL if argument.optional else "", id=control_id, compact=True)
    return Select(
        [(Text(choice), choice) for choice in argument.choices],
        value=value if value in argument.choices else Select.NULL,
        prompt=OPTIONAL,
        allow_blank=argument.optional,
        id=control_id,
        compact=True,
    )


def _hint_for(argument: ArgSpec) -> str:
    """Return the help of an argument, or nothing if it only repeats the name, as in `key: the key`."""
    words = [word for word in argument.help.casefold().split() if word not in ("a", "an", "the")]
    return "" if words == argument.name.casefold().split("_") else argument.help
