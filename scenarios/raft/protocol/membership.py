"""Cluster configurations, their quorums, and the steps from one to another (§6, thesis chapter 4)."""

from collections.abc import Callable, Collection, Mapping

from msgspec import Struct
from msgspec.structs import replace

from engine.declarations.display import Formatter
from scenarios.raft.protocol import rules
from scenarios.raft.protocol.rules import QUORUM

JOINT_QUORUM = f"a {QUORUM} of both the old and the new voters"
JOINT_RULE = f"A leader changes the voters through a joint configuration, which needs the old and the new {QUORUM}."


class Membership(Struct, frozen=True):
    """A cluster configuration. A server that has just joined starts with an empty one."""

    voters: tuple[int, ...] = ()
    old: tuple[int, ...] = ()  # in joint consensus, the outgoing voters; a quorum needs a majority of both sets
    learners: tuple[int, ...] = ()  # receive the log, but do not vote
    leaving: tuple[int, ...] = ()  # voters that a later step will remove; a new leader continues from this
    removed: tuple[int, ...] = ()  # former members, which do not rejoin unless an administrator adds them

    @property
    def servers(self) -> list[int]:
        """All voters and learners, in ascending order."""
        return sorted({*self.voters, *self.old, *self.learners})

    @property
    def target_voters(self) -> tuple[int, ...]:
        """The voters once the change in progress is complete."""
        return tuple(sorted({*self.voters, *self.learners}.difference(self.leaving)))

    def is_final(self, target: tuple[int, ...]) -> bool:
        """Return whether no step remains on the way to the voters `target`."""
        return self.voters == target and not (self.old or self.learners or self.leaving)

    def has_vote(self, server: int) -> bool:
        return server in self.voters or server in self.old

    @property
    def quorum_size(self) -> int:
        """The number of `voters` that a quorum needs. In joint consensus, it also needs enough of the `old` ones."""
        return rules.quorum_size(len(self.voters))

    def is_quorum(self, servers: Collection[int]) -> bool:
        return self.voters_without_quorum(servers) is None

    def voters_without_quorum(self, servers: Collection[int]) -> tuple[int, ...] | None:
        """Return the set of voters, new or else old, of which `servers` has too few. Return None for a quorum."""
        for voters in (self.voters, self.old) if self.old else (self.voters,):
            if sum([voter in servers for voter in voters]) < rules.quorum_size(len(voters)):
                return voters
        return None

    def describe_quorum(self) -> str:
        """Return a phrase such as `3 of the 5 voters`."""
        if self.old:
            return JOINT_QUORUM
        count = len(self.voters)
        return "the only voter" if count == 1 else f"{self.quorum_size} of the {count} voters"

    def quorum_value(self, values: Mapping[int, int]) -> int:
        """Return the highest value that a quorum has reached. Servers that are not in `values` count as 0."""
        reached = sorted([values.get(voter, 0) for voter in self.voters])
        needed = rules.quorum_size(len(reached))
        value = reached[-needed] if needed <= len(reached) else 0
        return min(value, Membership(self.old).quorum_value(values)) if self.old else value

    def next_step(
        self, target: Collection[int], *, leader: int, joint: bool, caught_up: Collection[int], stalled: Collection[int]
    ) -> Membership:
        """Return the next configuration on the way to the voters `target`, or an equal one if no step is possible.

        New servers become learners first, and get a vote once they are in `caught_up`. With `joint`, all voters then
        change at once through joint consensus. Otherwise they change one at a time, so that the majorities of
        consecutive configurations overlap, and `leader` is removed last, to avoid an election after each step.

        The change proceeds without the learners in `stalled`, if the rest of `target` is a quorum.
        """
        additions = sorted(set(target) - set(self.voters))
        if self.old:
            return self._followed_by(self.voters, (), self.learners, target)
        if additions != sorted(self.learners):
            return self._followed_by(self.voters, (), additions, target)
        awaited = [learner for learner in additions if learner not in stalled]
        removals = [voter for voter in self.voters if voter not in target]
        if len(target) - (len(additions) - len(awaited)) < rules.quorum_size(len(target)):
            removals = []
        if not joint:
            removals = [] if awaited else sorted(removals, key=lambda voter: voter == leader)[:1]
            awaited = awaited[:1]
        if not (awaited or removals) or any(learner not in caught_up for learner in awaited):
            return self._followed_by(self.voters, (), additions, target)
        voters = {*self.voters, *awaited}.difference(removals)
        return self._followed_by(voters, self.voters if joint else (), set(additions) - voters, target)

    def _followed_by(
        self, voters: Collection[int], old: tuple[int, ...], learners: Collection[int], target: Collection[int]
    ) -> Membership:
        """Return a configuration with these members, which also records who is leaving and who has been removed."""
        leaving = tuple(sorted(set(voters).difference(target)))
        step = Membership(tuple(sorted(voters)), old, tuple(sorted(learners)), leaving)
        return replace(step, removed=tuple(sorted({*self.removed, *self.servers}.difference(step.servers))))

    def describe(self, name_of: Callable[[int], str]) -> str:
        """Return the configuration as text, such as `s1, s2, s3; learner s4`."""

        def names(servers: tuple[int, ...]) -> str:
            return ", ".join(map(name_of, servers))

        text = f"({names(self.old)}) and ({names(self.voters)})" if self.old else names(self.voters)
        if self.learners:
            text += f"; {'learners' if len(self.learners) > 1 else 'learner'} {names(self.learners)}"
        if self.leaving:
            text += f"; {names(self.leaving)} leaving"
        return text

    def display_text(self, formatter: Formatter) -> str:
        return self.describe(formatter.agent) or "none"
