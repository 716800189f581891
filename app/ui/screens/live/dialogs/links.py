"""The dialog that sets link faults."""

from collections.abc import Sequence
from functools import partial
from typing import NamedTuple

from textual import on
from textual.app import ComposeResult
from textual.widgets import Button, Checkbox, Input

from app.runs.live.commands.command_forms import LinkForm
from app.runs.live.commands.fault_settings import names_in
from app.runs.live.commands.field_values import LINK_AMOUNTS, read_agents, read_amount
from app.ui.guides.repairs import link_command, link_resets
from app.ui.screens.checkboxes import MarkedCheckbox
from app.ui.screens.fields import ChoiceOrPathInput
from app.ui.screens.form import Form, FormRow
from app.ui.screens.live.dialogs.fault import FaultDialog
from engine.base.commands.grammar import parse_selector
from engine.base.commands.selection import REST
from engine.base.commands.values import LinkSelector, quote
from engine.base.errors import CommandError
from engine.runtime.network import Link
from engine.simulation import Simulation


class LinkField(NamedTuple):
    """A line of the dialog. `command` is the first word of the command that it builds."""

    command: str
    label: str
    examples: str


FIELDS = (
    LinkField("latency", "latency", "50ms, 10ms..80ms, lognormal 50ms 0.5, default"),
    LinkField("loss", "loss", "0% to 100%"),
    LinkField("duplicate", "duplication", "0% to 100%"),
    LinkField("reorder", "reordering", "0% to 100%"),
    LinkField("bandwidth", "bandwidth", "64kB/s, or off"),
)


class LinkDialog(FaultDialog):
    """Asks for faults on the links between two sets of agents of `sims`, and starts with the values of `form`.

    It shows the current values of the first of `sims`.
    """

    HEADING = "Link faults"
    DESCRIPTION = "An empty field shows its current value, and keeps it."

    def __init__(self, sims: Sequence[Simulation], form: LinkForm) -> None:
        super().__init__(form.duration)
        self._sims = sims
        self._form = form
        self._names = dict.fromkeys(sim.names[agent] for sim in sims for agent in sim.present())
        choices = (REST.name, *map(quote, self._names))
        self._source_field = ChoiceOrPathInput(choices, form.source, id="link-from")
        self._target_field = ChoiceOrPathInput(choices, form.target, id="link-to")
        self._both_ways_field = MarkedCheckbox("both ways", form.is_both_ways, id="link-both-ways", compact=True)

    def fields(self) -> ComposeResult:
        with Form():
            yield FormRow("from", self._source_field, "names or a role; ←/→ to choose")
            yield FormRow("to", self._target_field, "* is every agent")
            yield self._both_ways_field
            for field in FIELDS:
                value = self._form.value if field.command == self._form.field else ""
                yield FormRow(field.label, Input(value, id=f"link-{field.command}", compact=True), field.examples)
            yield self.duration_row("then the earlier values return")

    def buttons(self) -> ComposeResult:
        yield from super().buttons()
        if link_resets(self._sims):
            yield Button("Reset all links", id="reset-links", compact=True)

    def on_mount(self) -> None:
        self._show_current_values()
        self.query_one(f"#link-{self._form.field}", Input).focus()

    def _chosen_links(self) -> LinkSelector | None:
        """Return the chosen links, or None for all links. Raises CommandError."""
        source, target = (
            parse_selector(read_agents(label, field.value.strip() or REST.name, self._names))
            for label, field in (("from", self._source_field), ("to", self._target_field))
        )
        if REST in source.items and REST in target.items:
            return None
        return LinkSelector(source, target, self._both_ways_field.value)

    @on(Input.Changed, "#link-from, #link-to")
    @on(Checkbox.Changed)
    def _show_current_values(self) -> None:
        try:
            links = _settings_of(self._chosen_links(), self._sims[0])
        except CommandError:  # the user is still typing
            links = []
        for field in FIELDS:
            values = {link_command(field.command, getattr(link, field.command)).partition(" ")[2] for link in links}
            self.query_one(f"#link-{field.command}", Input).placeholder = " or ".join(sorted(values))

    @on(Button.Pressed, "#reset-links")
    def _reset_links(self) -> None:
        self.duration_field.value = ""
        self.run_commands(partial(link_resets, self._sims))

    def commands(self) -> list[str]:
        """Return a command for each field that is filled in."""
        links = self._chosen_links() or ""
        return [
            f"{field.command} {read_amount(field.label, LINK_AMOUNTS[field.command], value)} {links}".strip()
            for field in FIELDS
            if (value := self.query_one(f"#link-{field.command}", Input).value.strip())
        ]


def _settings_of(links: LinkSelector | None, sim: Simulation) -> list[Link]:
    """Return the settings that occur on `links`, or on all links for None."""
    network = sim.network
    if links is None:
        own = [pair for pair in network.links if sim.lifecycle.left.isdisjoint(pair)]
        return [network.default_link, *[network.link_settings(*pair) for pair in own]]
    left, right = ({sim.ids[name] for name in names_in(end, [sim])} for end in (links.left, links.right))
    settings = []
    for sources, targets in [(left, right), (right, left)] if links.both else [(left, right)]:
        own = [pair for pair in network.links if pair[0] in sources and pair[1] in targets]
        pairs = ((source, target) for source in sources for target in targets if source != target)
        inherited = next((pair for pair in pairs if pair not in network.links), None)
        settings += [network.link_settings(*pair) for pair in (*own, inherited) if pair is not None]
    return settings
