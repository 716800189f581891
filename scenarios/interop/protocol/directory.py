"""The client's record of the agents to which it can delegate."""

from collections import deque
from collections.abc import Callable, Iterable

from msgspec import Struct

from scenarios.interop.protocol.messages.anp import DidDocument


class Directory(Struct):
    """The agents that the client has discovered, and the progress of discovering the others."""

    skills: dict[int, tuple[str, ...]] = {}  # by discovered agent
    providers: dict[str, deque[int]] = {}  # by skill; the first is next in turn
    pending: dict[int, DidDocument | None] = {}  # the undiscovered agents, with their DID documents once resolved

    def add(self, agent: int, skills: Iterable[str]) -> None:
        """Record that the pending `agent` offers `skills`."""
        del self.pending[agent]
        self.skills[agent] = tuple(skills)
        for skill in self.skills[agent]:
            self.providers.setdefault(skill, deque()).append(agent)

    def withdraw(self, agent: int, skill: str) -> None:
        """Stop choosing `agent` for `skill`."""
        if agent in self.providers.get(skill, ()):
            self.providers[skill].remove(agent)

    def choose(self, skill: str, is_available: Callable[[int], bool]) -> int | None:
        """Return the next available provider of `skill` in round-robin order, or None."""
        providers = self.providers.get(skill)
        if providers:
            for _ in range(len(providers)):
                agent = providers[0]
                providers.rotate(-1)
                if is_available(agent):
                    return agent
        return None
