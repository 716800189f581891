"""Compare the user's commands with those that a tutorial step asks for.

Commands match by effect, not by spelling: `crash s4` matches `crash leader` while s4 leads, and two key presses
match `crash a-1,a-2`.
"""

from collections.abc import Callable, Sequence
from fnmatch import fnmatchcase
from typing import NamedTuple

from msgspec.structs import replace

from app.runs.rewinding.branches import UNKNOWN, Input
from engine.base.commands import vocabulary as c
from engine.base.commands.selection import REST
from engine.base.commands.specs import ArgSpec
from engine.base.commands.values import Selector, SelectorTerm
from engine.runtime.execution.conditions import agents_selected_by
from engine.runtime.execution.matching import matching_messages
from engine.runtime.execution.message_commands import by_number
from engine.simulation import Simulation

_ON_AGENTS = c.Crash | c.Restart | c.Freeze | c.Thaw | c.Leave | c.Byzantine | c.Slow | c.Skew
_ON_LINKS = c.SetLatency | c.SetLoss | c.SetDuplicate | c.SetReorder | c.SetBandwidth


class ActionProgress(NamedTuple):
    """How much of a step's action the user has done."""

    remaining: tuple[c.ScheduledCommand, ...] = ()
    matched: tuple[Input, ...] = ()
    unexpected: Input | None = None
    """The first command that the step did not ask for."""


def match_commands(
    expected: Sequence[c.ScheduledCommand],
    pattern: str,
    commands: Sequence[Input],
    run_before: Callable[[int], Simulation],
    *,
    skip_unexpected: bool = False,
) -> ActionProgress:
    """Match the user's `commands` against the `expected` ones, in order.

    A command whose text matches the glob `pattern` counts as the next expected one. `run_before(n)` returns the run
    after n events, where selectors are resolved. Matching ends at the first unexpected command, unless
    `skip_unexpected` is set.
    """
    remaining = list(expected)
    matched: list[Input] = []
    for command in commands:
        rest = _subtract(remaining[0], pattern, command, run_before) if remaining else None
        if rest is not None:
            remaining[:1] = rest
            matched.append(command)
        elif not skip_unexpected:
            return ActionProgress(tuple(remaining), tuple(matched), command)
    return ActionProgress(tuple(remaining), tuple(matched))


def _subtract(
    expected: c.ScheduledCommand, pattern: str, command: Input, run_before: Callable[[int], Simulation]
) -> list[c.ScheduledCommand] | None:
    """Return what is left of `expected` after `command`, or None if `command` is not part of it."""
    actual = command.timed
    if isinstance(actual.command, c.Step) and actual.at == command.now and expected.at is None:
        actual = replace(actual, at=None)  # a step that waits is stored with the time at which it was given
    if actual == expected or (pattern and fnmatchcase(str(actual), pattern)):
        return []
    wanted, given = expected.command, actual.command
    if isinstance(wanted, c.MessageStep) and not isinstance(given, c.MessageStep) and command.events != UNKNOWN:
        sim = run_before(command.events)  # the user may have named the same message by its number
        is_only_match = len(matching_messages(sim, wanted.pattern)) == 1
        return [] if is_only_match and not actual.has_trigger and by_number(sim, wanted) == given else None
    if type(wanted) is not type(given) or replace(actual, command=wanted) != expected or command.events == UNKNOWN:
        return None
    sim = run_before(command.events)
    if not (isinstance(wanted, _ON_AGENTS) and isinstance(given, _ON_AGENTS)):
        return [] if _canonical_effect(wanted, sim) == _canonical_effect(given, sim) else None
    wanted_agents, given_agents = target_agents(wanted, sim), target_agents(given, sim)
    if replace(given, who=wanted.who) != wanted or not given_agents or not given_agents <= wanted_agents:
        return None
    others = [SelectorTerm(sim.names[agent]) for agent in sorted(wanted_agents - given_agents)]
    return [replace(expected, command=replace(wanted, who=Selector(tuple(others))))] if others else []


def target_agents(command: c.Command, sim: Simulation) -> frozenset[int]:
    """Return the agents that a command such as `crash` would affect. The set is empty if they are drawn at random."""
    if not isinstance(command, _ON_AGENTS):
        return frozenset()
    agents = _resolve(command.who, sim)
    if isinstance(agents, Selector):
        return frozenset()
    if isinstance(command, c.Crash | c.Restart):
        needs_down = isinstance(command, c.Restart)
        return frozenset(agent for agent in agents if sim.lifecycle.is_down(agent) == needs_down)
    return agents


def _resolve(selector: Selector, sim: Simulation) -> frozenset[int] | Selector:
    """Return the ids that `selector` names. A random selector is returned as it is, so it equals only itself."""
    if any(term.count is not None or term.share is not None for term in selector.items):
        return selector
    return frozenset(agent for term in selector.items for agent in agents_selected_by(sim, term.name))


def _resolve_partition_sides(groups: Sequence[Selector], sim: Simulation) -> list[object]:
    """Resolve the sides of a partition, where `*` means the agents on no other side."""
    sides = [_resolve(group, sim) for group in groups if REST not in group.items]
    fixed = [side for side in sides if isinstance(side, frozenset)]
    if len(fixed) < len(sides):
        return list(groups)
    rest = frozenset(sim.present()).difference(*fixed)
    return [rest if REST in group.items else _resolve(group, sim) for group in groups]


def _canonical_effect(command: c.Command, sim: Simulation) -> object:
    """Return a value that is equal for two spellings of the same command."""
    if isinstance(command, c.Partition):
        return frozenset(_resolve_partition_sides(command.groups, sim))
    if isinstance(command, c.OneWay):
        return _resolve_partition_sides((command.source, command.target), sim)
    if isinstance(command, c.Heal) and command.partition is not None:
        return c.Heal, _canonical_effect(command.partition, sim)
    if isinstance(command, c.Join):
        return command.count, command.role or sim.agents[0].role
    if isinstance(command, c.ScenarioCommand):
        specs = next(spec.args for spec in sim.scenario.commands if spec.name == command.name)
        arguments = zip(specs, command.args, strict=False)
        return command.name, [_resolve_argument(spec, value, sim) for spec, value in arguments]
    if isinstance(command, _ON_LINKS) and (links := command.links):
        ends = _resolve(links.left, sim), _resolve(links.right, sim)
        return replace(command, links=None), frozenset(ends) if links.both else ends
    return command


def _resolve_argument(spec: ArgSpec, value: c.Argument, sim: Simulation) -> object:
    if isinstance(value, Selector):
        return _resolve(value, sim)
    return agents_selected_by(sim, str(value), include_removed=True) if spec.kind == "agent" else value
