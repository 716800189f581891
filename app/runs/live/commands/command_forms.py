"""Commands with their arguments filled in for a run, from the commands' declarations."""

from collections.abc import Collection, Sequence
from itertools import zip_longest
from string import digits
from typing import NamedTuple

from app.runs.live.commands.field_values import AMOUNT_KINDS, find_name, read_agents, read_amount
from engine.base.commands.grammar import parse
from engine.base.commands.specs import ArgSpec, CommandSpec
from engine.base.commands.values import quote
from engine.base.commands.vocabulary import ScenarioCommand
from engine.base.errors import CommandError
from engine.declarations.params import find_spec, named_values, parameter_text, specs
from engine.simulation import Simulation

AGENT_ARGUMENT_KINDS = ("agent", "who")
WHO = ArgSpec("who", "who", "names, a role, a count or 30%")
"""The agents of a fault."""


class CommandForm(NamedTuple):
    """The command `name`, with a text in `values` for each of its `args`. An empty text is not filled in."""

    name: str
    title: str
    help: str
    args: tuple[ArgSpec, ...]
    values: tuple[str, ...]
    unchanged: tuple[str, ...] | None = None  # the values with which the command would change nothing
    duration: str | None = None  # the text of the field `for`, if the command is a fault that can end by itself

    @property
    def is_complete(self) -> bool:
        """Whether each required argument has a value."""
        return all(value or one.optional or is_keyword(one) for one, value in zip(self.args, self.values, strict=True))

    def command(self, names: Collection[str] = ()) -> str:
        """Return the text of the command, in a run whose agents are `names`. Raises CommandError."""
        words = [self.name]
        for argument, value in zip(self.args, self.values, strict=True):
            if is_keyword(argument):
                words.append(argument.choices[0])
            elif value:
                words.append(self._as_word(argument, value, names))
            elif argument.optional:
                break
            else:
                raise CommandError(f"{self.name} requires {argument.name}: {argument.help or argument.kind}")
        return " ".join(words)

    def kind_of(self, argument: ArgSpec) -> str:
        """Return the kind of value that `argument` takes. The amount of `skew` is a time or a percentage."""
        return "skew" if (self.name, argument.kind) == ("skew", "duration") else argument.kind

    def _as_word(self, argument: ArgSpec, value: str, names: Collection[str]) -> str:
        """Return the text of a field as a command needs it."""
        kind = self.kind_of(argument)
        if kind == "agent":
            name = find_name(value, names)
            return value if name is None else quote(name)
        if kind == "who":
            return read_agents(label_of(argument), value, names)
        return read_amount(label_of(argument), kind, value) if kind in AMOUNT_KINDS else quote(value)


class LinkForm(NamedTuple):
    """The texts with which the link dialog opens. `value` is that of the `field`, which gets the focus."""

    field: str = "latency"
    value: str = ""
    source: str = "*"
    target: str = "*"
    is_both_ways: bool = True
    duration: str = ""

    @property
    def links(self) -> str:
        """The links as a command writes them. The text is empty for all links."""
        is_all = self.source == self.target == "*"
        return "" if is_all else f"{self.source} {'-' if self.is_both_ways else '>'} {self.target}"


def label_of(argument: ArgSpec) -> str:
    """Return the label of the field for `argument`."""
    return argument.name.replace("_", " ")


def is_keyword(argument: ArgSpec) -> bool:
    """Return whether `argument` is a fixed word, such as `for` in `spike x3 for 20s`."""
    return len(argument.choices) == 1


def form_with(spec: CommandSpec, values: Sequence[object]) -> CommandForm:
    """Return the form of a scenario's command, with `values` for its first arguments."""
    title = spec.name.replace("-", " ").replace("_", " ")
    texts = tuple([str(value) for _, value in zip_longest(spec.args, values, fillvalue="")])
    return CommandForm(spec.name, _capitalize(title), _capitalize(spec.help), spec.args, texts)


def example_arguments(spec: CommandSpec) -> Sequence[object]:
    """Return the arguments in the example of a scenario's command. A missing or invalid example has none."""
    try:
        example = parse(spec.example, {spec.name: spec})
    except CommandError:
        return ()
    return example.command.args if example is not None and isinstance(example.command, ScenarioCommand) else ()


def example_form(spec: CommandSpec, sim: Simulation, selected: str) -> CommandForm:
    """Return the form of a scenario's command, with the values of its example and agents of `sim`.

    The agent `selected` takes the first place whose example has its role. A command that sets a parameter to one of
    its choices has the current value.
    """
    if len(spec.args) == 1 and (current := _current_choice(spec.name, sim)) in spec.args[0].choices:
        return form_with(spec, [current])._replace(unchanged=(current,))
    values: list[str] = []
    for argument, value in zip_longest(spec.args, example_arguments(spec)):
        if argument.kind in AGENT_ARGUMENT_KINDS:
            values.append(_agents_like(str(value), sim, selected, taken=values))
        else:
            values.append("" if argument.optional or value is None else str(value))
    return form_with(spec, values)


def switch_form(name: str, sim: Simulation) -> CommandForm:
    """Return the form that switches the parameter `name` of `sim`, with its current value."""
    parameter, current = find_spec(type(sim.params), name), parameter_text(named_values(sim.current_params)[name])
    current = _current_choice(name, sim) or current
    arguments = (ArgSpec("", "word", choices=(name,)), ArgSpec(name, "word", parameter.help, choices=parameter.choices))
    others = " or ".join([choice for choice in parameter.choices if choice != current])
    help_text = f"Change it from {current} to {others or 'another value'}"
    values = name, current
    return CommandForm("switch", f"Switch {name.replace('_', ' ')}", help_text, arguments, values, unchanged=values)


def _current_choice(name: str, sim: Simulation) -> str:
    """Return the value of the parameter `name`, or "" unless it has choices. A command of that name can change it."""
    choices = next((spec.choices for spec in specs(sim.scenario.Params) if spec.name == name), ())
    if not choices:
        return ""
    for command in reversed(sim.user_commands):
        *start, value = command.split()
        if start[-1:] == [name] and value in choices:
            return value
    return parameter_text(named_values(sim.current_params)[name])


def _agents_like(example: str, sim: Simulation, selected: str, taken: Sequence[str]) -> str:
    """Return as many agents of `sim` as `example` lists, other than those `taken`. A list keeps those that exist."""
    names = example.split(",")
    chosen: list[str] = []
    for name in names:
        preferred = selected if len(names) == 1 else name
        chosen.append(_agent_with_role_of(name, sim, preferred, excluded=[*taken, *chosen]))
    return ",".join(filter(None, chosen))


def _agent_with_role_of(example: str, sim: Simulation, selected: str, excluded: Sequence[str]) -> str:
    """Return an agent with the role of the agent `example`, preferably `selected`, or "" if there is none."""
    agents = [sim.agent(agent) for agent in sim.present()]
    alike = [agent for agent in agents if agent.name.rstrip(digits) == example.rstrip(digits)]  # b-1 for b-01
    role = next((agent.role for agent in agents if agent.name == example), alike[0].role if alike else "")
    names = [agent.name for agent in agents if (not role or agent.role == role) and agent.name not in excluded]
    if not names:
        return ""
    return quote(selected if selected in names else names[0])


def _capitalize(text: str) -> str:
    """Return `text` with a capital first letter. Unlike `str.capitalize`, this keeps the other capitals."""
    return text[:1].upper() + text[1:]
