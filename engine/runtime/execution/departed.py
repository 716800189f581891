"""Takes the agents that have left out of a command, because a script cannot know which ones a protocol will remove.

It also takes out the counts of 0, so that `crash 0` is no fault and `partition 0 | *` is no error.
"""

from __future__ import annotations

from fnmatch import fnmatchcase
from typing import TYPE_CHECKING, NamedTuple

from msgspec.structs import replace

from engine.base.commands import vocabulary as c
from engine.base.commands.values import MessagePattern, Selector, SelectorTerm, TimerPattern
from engine.base.plural import abbreviate_list
from engine.runtime.execution.conditions import agents_selected_by
from engine.runtime.execution.cuts import find_partition

if TYPE_CHECKING:
    from engine.simulation import Simulation

type _OnAgents = (
    c.Crash | c.Restart | c.Freeze | c.Thaw | c.Leave | c.Skew | c.Slow | c.Byzantine | c.Upgrade | TimerPattern
)
type _OnLinks = c.SetLatency | c.SetLoss | c.SetDuplicate | c.SetReorder | c.SetBandwidth | MessagePattern


class Remainder(NamedTuple):
    """A `command` without the `skipped` agents, which have left. It is None if nothing remains to be done."""

    command: c.Command | None
    skipped: tuple[str, ...] = ()

    @property
    def reason(self) -> str:
        """The clause that names the `skipped` agents, as in `w-1 has left the run`."""
        if not self.skipped:
            return "A count of 0 selects no agent"
        return f"{abbreviate_list(self.skipped)} {'has' if len(self.skipped) == 1 else 'have'} left the run"


def without_departed(sim: Simulation, command: c.Command) -> Remainder:
    """Return what remains of `command` without the agents that have left.

    Commands that can still concern such an agent stay whole: the heal of its partition, `unhold`, steps, and the
    crashes that wait for a crash point.
    """
    reducer = _Reducer(sim)
    remaining = reducer.reduce(command)
    return Remainder(remaining, tuple([sim.names[agent] for agent in sorted(reducer.skipped)]))


def split_departed(sim: Simulation, selector: Selector) -> tuple[Selector | None, list[int]]:
    """Return `selector` without the terms that select only agents that have left, and the ids of those agents.

    The selector is None if no term for this run remains. A term that has never matched an agent stays.
    """
    departed_by_term = {term: _departed_agents(sim, term.name) for term in selector.items}
    departed = [agent for agents in departed_by_term.values() for agent in agents]
    if not departed:
        return selector, []
    rest = Selector(tuple([term for term in selector.items if not departed_by_term[term]]))
    is_empty = sim.twins.is_only_for_other_runs(rest) if sim.twins else not rest.items
    return None if is_empty else rest, departed


def _departed_agents(sim: Simulation, word: str) -> list[int]:
    """Return the agents that the name, role or glob `word` selects if all of them have left, or else an empty list."""
    departed = [
        agent
        for agent in sim.lifecycle.left
        if word in (sim.names[agent], sim.agents[agent].role) or fnmatchcase(sim.names[agent], word)
    ]
    return sorted(departed) if departed and not agents_selected_by(sim, word) else []


class _Reducer:
    """Removes the agents that have left from one command, and collects them in `skipped`.

    Each method returns None if the rest of its argument has no effect.
    """

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        self.skipped: set[int] = set()

    def reduce(self, command: c.Command) -> c.Command | None:
        match command:
            case c.Restart() | c.Thaw() if self._has_nobody_to_resume():
                return None
            case c.Crash() | c.Restart() | c.Freeze() | c.Thaw() | c.Leave():
                return self._with_present_agents(command)
            case c.Skew() | c.Slow() | c.Byzantine() | c.Upgrade():
                return self._with_present_agents(command)
            case c.SetLatency() | c.SetLoss() | c.SetDuplicate() | c.SetReorder() | c.SetBandwidth():
                return self._with_present_links(command)
            case c.Partition() | c.OneWay():
                return self._reduce_partition(command)
            case c.Heal(partition) if partition is not None and find_partition(self._sim, partition) is None:
                remaining = self._reduce_partition(partition)
                return None if remaining is None else c.Heal(remaining)
            case c.Hold(MessagePattern() as pattern):
                messages = self._with_present_links(pattern)
                return None if messages is None else c.Hold(messages)
            case c.Hold(TimerPattern() as pattern):
                timers = self._with_present_agents(pattern)
                return None if timers is None else c.Hold(timers)
            case c.Join(count=0):
                return None
            case c.ScenarioCommand():
                return self._reduce_arguments(command)
        return command

    def _has_nobody_to_resume(self) -> bool:
        """Return whether all agents are up after a count of 0, as when `restart *` follows `crash 0`."""
        sim = self._sim
        return sim.fault_log.has_selected_nobody and all(map(sim.is_up, sim.present()))

    def _present(self, selector: Selector) -> Selector | None:
        terms = tuple([term for term in selector.items if term.count != 0])
        if not terms:
            return None
        present, departed = split_departed(self._sim, Selector(terms))
        self.skipped.update(departed)
        return present

    def _with_present_agents[T: _OnAgents](self, value: T) -> T | None:
        who = self._present(value.who)
        return None if who is None else replace(value, who=who)

    def _with_present_links[T: _OnLinks](self, value: T) -> T | None:
        if value.links is None:
            return value
        left, right = self._present(value.links.left), self._present(value.links.right)
        if left is None or right is None or (self.skipped and self._is_one_agent(left, right)):
            return None
        return replace(value, links=replace(value.links, left=left, right=right))

    def _is_one_agent(self, left: Selector, right: Selector) -> bool:
        """Return whether both ends select the same single agent, which has no link to itself."""
        selected = {tuple(agents_selected_by(self._sim, term.name)) for term in (*left.items, *right.items)}
        return [len(agents) for agents in selected] == [1]

    def _reduce_partition(self, partition: c.Partition | c.OneWay) -> c.Partition | c.OneWay | None:
        sides = [side for side in map(self._present, partition.sides) if side is not None]
        if len(sides) < 2:
            return None
        return c.OneWay(*sides) if isinstance(partition, c.OneWay) else c.Partition(tuple(sides))

    def _reduce_arguments(self, command: c.ScenarioCommand) -> c.ScenarioCommand | None:
        specs = next((spec.args for spec in self._sim.scenario.commands if spec.name == command.name), ())
        args = list(command.args)
        for index, (spec, value) in enumerate(zip(specs, command.args, strict=False)):
            if spec.kind == "agent":
                if not spec.may_have_left and self._present(Selector((SelectorTerm(str(value)),))) is None:
                    return None
            elif isinstance(value, Selector):
                if (present := self._present(value)) is None:
                    return None
                args[index] = present
        return replace(command, args=tuple(args))
