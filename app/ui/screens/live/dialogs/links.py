"""The dialog that sets link faults."""

from __future__ import annotations

from functools import partial
from typing import NamedTuple

from textual import on
from textual.app import ComposeResult
from textual.widgets import Button, Input, Select

from app.ui.guides.repairs import link_command, link_resets
from app.ui.screens.dialog import CommandDialog
from app.ui.screens.fields import ChoiceOrPathInput
from app.ui.screens.form import Dropdown, Form, FormRow
from engine.base.commands.grammar import parse
from engine.base.commands.values import quote
from engine.base.commands.vocabulary import Command
from engine.base.errors import CommandError
from engine.simulation import Simulation


class LinkField(NamedTuple):
    """A line of the dialog. `command` is the first word of the command that it builds."""

    command: str
    label: str
    examples: str
    is_percentage: bool = False


FIELDS = (
    LinkField("latency", "latency", "50ms, 10ms..80ms, lognormal 50ms 0.5, default"),
    LinkField("loss", "loss", "0% to 100%", is_percentage=True),
    LinkField("duplicate", "duplication", "0% to 100%", is_percentage=True),
    LinkField("reorder", "reordering", "0% to 100%", is_percentage=True),
    LinkField("bandwidth", "bandwidth", "64kB/s, or off"),
)


ALL_LINKS, AGENT_LINKS, OUTGOING_LINKS, ONE_LINK, ONE_WAY = "all", "agent", "outgoing", "link", "one-way"
"""The scopes: the sets of links that the dialog can change."""


class LinkDialog(CommandDialog):
    """Asks for faults on all links of `sim`, on those of one agent, or on one `link`.

    It opens on the `field` of that command and the `selected` agent, and with `is_for_selected` on that agent's links.
    `prefill` is a link command whose value is filled in.
    """

    HEADING = "Link faults"
    DESCRIPTION = "An empty field shows its current value, and keeps it."

    def __init__(
        self,
        sim: Simulation,
        selected: str,
        link: tuple[str, str] | None = None,
        *,
        field: str = "latency",
        is_for_selected: bool = False,
        prefill: Command | None = None,
    ) -> None:
        super().__init__()
        self._sim = sim
        self._initial_field, _, self._initial_value = str(prefill or field).partition(" ")
        self._link = link or (selected, selected)
        scopes = [
            ("all links", ALL_LINKS),
            ("the agent's links, both ways", AGENT_LINKS),
            ("the agent's outgoing links", OUTGOING_LINKS),
        ]
        if link is not None:
            first, second = map(quote, link)
            scopes[:0] = [(f"the link {first} – {second}, both ways", ONE_LINK), (f"only {first} to {second}", ONE_WAY)]
        self._scope_field = Dropdown(scopes, AGENT_LINKS if is_for_selected else None, id="link-scope")
        self._agent_name = selected
        names = tuple(sim.names[agent] for agent in sim.present())
        self._agent_field = ChoiceOrPathInput(names, selected, id="link-agent")

    def fields(self) -> ComposeResult:
        with Form():
            yield FormRow("on", self._scope_field)
            yield FormRow("agent", self._agent_field, "←/→ or type a name")
            for field in FIELDS:
                value = self._initial_value if field.command == self._initial_field else ""
                yield FormRow(field.label, Input(value, id=f"link-{field.command}", compact=True), field.examples)

    def buttons(self) -> ComposeResult:
        yield from super().buttons()
        if link_resets([self._sim]):
            yield Button("Reset all links", id="reset-links", compact=True)

    def on_mount(self) -> None:
        self.query_one(f"#link-{self._initial_field}", Input).focus()

    @on(Input.Changed, "#link-agent")
    def _follow_agent(self) -> None:
        """Limit the scope to the agent's links when the user chooses another agent."""
        name = self._agent_field.value.strip()
        if name != self._agent_name:
            self._agent_name = name
            if self._scope_field.value != OUTGOING_LINKS:
                self._scope_field.value = AGENT_LINKS
            self._show_current_values()

    def _chosen_links(self) -> tuple[str, list[tuple[int, int]] | None]:
        """Return the chosen links as a command writes them, and the ids of their ends, or None for all links.

        Raises CommandError if the agent is unknown.
        """
        sim, scope, name = self._sim, self._scope_field.value, self._agent_name
        if scope == ALL_LINKS:
            return "", None
        if scope in (ONE_LINK, ONE_WAY):
            first, second = self._link
            ends, pairs = (quote(first), quote(second)), [(sim.ids[first], sim.ids[second])]
        elif name in sim.ids:
            ends, pairs = (quote(name), "*"), [(sim.ids[name], other) for other in sim.others(sim.ids[name])]
        else:
            raise CommandError(f"There is no agent {name!r}. Type a name such as {sim.names[sim.present()[0]]}.")
        if scope in (ONE_WAY, OUTGOING_LINKS):
            return " > ".join(ends), pairs
        return " - ".join(ends), [*pairs, *[(target, source) for source, target in pairs]]

    @on(Select.Changed, "#link-scope")
    def _show_current_values(self) -> None:
        network = self._sim.network
        try:
            _, pairs = self._chosen_links()
        except CommandError:  # the user is still typing the name
            return
        links = [network.link_settings(*pair) for pair in (network.links if pairs is None else pairs)]
        if not pairs:
            links.append(network.default_link)
        for field in FIELDS:
            values = {link_command(field.command, getattr(link, field.command)).partition(" ")[2] for link in links}
            self.query_one(f"#link-{field.command}", Input).placeholder = " or ".join(sorted(values))

    @on(Button.Pressed, "#reset-links")
    def _reset_links(self) -> None:
        self.run_commands(partial(link_resets, [self._sim]))

    def commands(self) -> list[str]:
        """Return a command for each field that is filled in."""
        self._follow_agent()  # The message about the latest change may not have arrived yet.
        scope, _ = self._chosen_links()
        commands = []
        for field in FIELDS:
            value = self.query_one(f"#link-{field.command}", Input).value.strip()
            if not value:
                continue
            if field.is_percentage and not value.endswith("%"):
                value += "%"
            elif field.command == "latency" and value.isdecimal() and value.strip("0"):
                raise CommandError(f"The latency needs a unit, such as {value}ms or {value}s.")
            commands.append(f"{field.command} {value} {scope}".strip())
        for command in commands:
            parse(command)  # so that none runs if one is invalid
        return commands
