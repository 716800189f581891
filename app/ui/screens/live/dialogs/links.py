"""The dialog that sets link faults."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import NamedTuple

from textual import on
from textual.app import ComposeResult
from textual.widgets import Button, Input, Select

from app.ui.guides.repairs import link_command, link_resets
from app.ui.screens.dialog import CommandDialog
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


class LinkScope(NamedTuple):
    """A set of links, with its text in a command. `pairs` has the ids of their ends, and is None for all links."""

    label: str
    text: str
    pairs: Sequence[tuple[int, int]] | None = None


class LinkDialog(CommandDialog):
    """Asks for faults on all links of `sim`, on those of the `selected` agent, or on one `link`.

    It opens on the `field` of that command, and with `is_for_selected` on the links of the agent.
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
        self.scopes: list[LinkScope] = []
        if link is not None:
            first, second = map(quote, link)
            pair = sim.ids[link[0]], sim.ids[link[1]]
            self.scopes += [
                LinkScope(f"the link {first} – {second}, both ways", f"{first} - {second}", [pair, pair[::-1]]),
                LinkScope(f"only {first} to {second}", f"{first} > {second}", [pair]),
            ]
        agent = sim.ids[selected]
        outgoing = [(agent, other) for other in sim.others(agent)]
        incoming = [(other, agent) for other in sim.others(agent)]
        self.scopes += [
            LinkScope("all links", ""),
            LinkScope(f"the links of {selected}, both ways", f"{quote(selected)} - *", outgoing + incoming),
            LinkScope(f"the outgoing links of {selected}", f"{quote(selected)} > *", outgoing),
        ]
        self._initial_scope = f"{quote(selected)} - *" if is_for_selected else None

    def fields(self) -> ComposeResult:
        options = [(scope.label, scope.text) for scope in self.scopes]
        with Form():
            yield FormRow("on", Dropdown(options, self._initial_scope, id="link-scope"))
            for field in FIELDS:
                value = self._initial_value if field.command == self._initial_field else ""
                yield FormRow(field.label, Input(value, id=f"link-{field.command}", compact=True), field.examples)

    def buttons(self) -> ComposeResult:
        yield from super().buttons()
        if link_resets([self._sim]):
            yield Button("Reset all links", id="reset-links", compact=True)

    def on_mount(self) -> None:
        self.query_one(f"#link-{self._initial_field}", Input).focus()

    @on(Select.Changed, "#link-scope")
    def _show_current_values(self, event: Select.Changed) -> None:
        network = self._sim.network
        pairs = next(scope.pairs for scope in self.scopes if scope.text == event.value)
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
        scope = str(self.query_one("#link-scope", Select).value)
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
