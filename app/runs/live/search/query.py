"""A search in the list of actions, divided into its words, agents, amounts and times."""

from collections.abc import Collection
from typing import NamedTuple

from engine.base.commands.values import quote
from engine.base.duration import format_duration
from engine.simulation import Simulation

EVERYONE = "*"
ANY_AGENT = ("agent", "node", "server", "machine", "peer")


class Query(NamedTuple):
    """A search in the list of actions. An entry is offered only if it uses all of its agents, amounts and times."""

    text: str = ""
    """The words that say what to do, and the `labels`."""
    who: tuple[str, ...] = ()
    """The agents, as terms of a selector."""
    whom: tuple[str, ...] = ()
    """The agents on the other side, as in `from r0 to r1`."""
    is_one_way: bool = False
    is_group: bool = False
    """Whether a role, a count or `all` stands for several agents."""
    names: tuple[str, ...] = ()
    """The words that can only be names of agents."""
    labels: tuple[str, ...] = ()
    """The words for agents that may also mean something else, such as `primary` or `workers`."""
    singulars: tuple[str, ...] = ()
    """The `labels` that stand for one agent, although a command would apply to all agents of that role."""
    how_many: str = ""
    """The number or the share before a noun, as in `3 workers`. It is also part of `who`."""
    values: tuple[str, ...] = ()
    """The other amounts, each with its unit."""
    duration: str = ""
    time: int | None = None
    """The virtual time in µs at which something should happen."""
    unknown: tuple[str, ...] = ()
    """The words that look like agents, but name none."""
    needs_confirmation: bool = False
    """Whether an entry must open its form or the prompt, instead of running at once."""
    as_commands: tuple[str, ...] = ()
    """The ways to read the search as a command: as typed, and with the names and the time as a command writes them."""

    @property
    def agents(self) -> tuple[str, ...]:
        return *self.who, *self.whom

    @property
    def wish(self) -> str:
        """The `text` without the words that stand for its agents."""
        words = [word for word in self.text.split() if word not in self.labels]
        return " ".join([word for word in words if not (self.agents and word.removesuffix("s") in ANY_AGENT)])

    @property
    def has_two_sides(self) -> bool:
        return bool(self.who and self.whom)

    @property
    def amounts(self) -> tuple[str, ...]:
        """`how_many` and the `values`."""
        return (self.how_many, *self.values) if self.how_many else self.values

    def unused(
        self, *, agents: bool = False, amounts: Collection[str] = (), duration: bool = False, time: bool = False
    ) -> tuple[str, ...]:
        """Return the parts of the search that an entry would drop if it used only those given here."""
        remaining = list(self.values if agents else self.amounts)
        for amount in amounts:
            if amount in remaining:
                remaining.remove(amount)
        return (
            *self.unknown,
            *(() if agents else self.names),
            *remaining,
            *([f"for {self.duration}"] if self.duration and not duration else []),
            *([f"at {format_duration(self.time)}"] if self.time is not None and not time else []),
        )


def named_agent(query: Query, sim: Simulation) -> int | None:
    """Return the agent that `query` names, if it names exactly one."""
    if len(query.agents) != 1 or query.is_group:
        return None
    return next((agent for agent in sim.present() if quote(sim.names[agent]) == query.agents[0]), None)
