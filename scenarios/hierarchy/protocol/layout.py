"""The shape of the tree when all agents are up. Every agent can compute it, so joins and failures need no rewiring.

New workers are dealt to the lowest teams in turn.
"""

from msgspec import Struct

ROOT = 0  # agent id


class Layout(Struct, frozen=True):
    """A full tree whose agent ids are in breadth-first order. Workers that join are dealt to the lowest teams."""

    span: int
    depth: int

    @property
    def workers(self) -> int:
        """The initial number of workers."""
        return int(self.span**self.depth)

    @property
    def leads(self) -> int:
        """The number of leads between the root and the workers."""
        return self.agents_above(self.depth) - 1

    @property
    def size(self) -> int:
        """The initial number of agents."""
        return self.agents_above(self.depth + 1)

    def agents_above(self, level: int) -> int:
        """Return the number of agents above `level`, where the root is at level 0."""
        return sum(self.span**higher for higher in range(level))

    def height(self, agent: int) -> int:
        """Return the number of levels below `agent`."""
        return next((self.depth - level for level in range(self.depth) if agent < self.agents_above(level + 1)), 0)

    def members(self, lead: int) -> range:
        """Return the initial team of `lead`; it is empty for a worker."""
        return range(lead * self.span + 1, (lead + 1) * self.span + 1) if lead <= self.leads else range(0)

    def home(self, agent: int) -> int:
        """Return the lead to which `agent` normally reports."""
        if agent < self.size:
            return (agent - 1) // self.span
        return self.agents_above(self.depth - 1) + (agent - self.size) % (self.workers // self.span)

    def path(self, agent: int) -> list[int]:
        """Return the agents from the level below the root down to `agent`. It sorts agents in pre-order."""
        return [] if agent == ROOT else [*self.path(self.home(agent)), agent]

    def line_of_succession(self, agent: int) -> list[int]:
        """Return the agents to which `agent` may report, in order of preference.

        They are its lead, its older siblings, and then the line of its lead. The root is last and has no successor.
        All have lower ids than `agent`, so the links can never form a cycle.
        """
        line = []
        while (home := self.home(agent)) != ROOT:
            siblings = [*self.members(home), *(one for one in range(self.size, agent) if self.home(one) == home)]
            line += [home, *(sibling for sibling in siblings if sibling < agent)]
            agent = home
        return [*line, ROOT]
