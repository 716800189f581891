"""The records that the observers keep about a run, so that metrics and views need not scan all agents.

Agents never read them. Times are in µs.
"""

from collections import Counter
from typing import NamedTuple

from msgspec import Struct, field

from scenarios.gossip.protocol import precedence
from scenarios.gossip.queries.run import GossipRun

NO_SENDER = -1


class Update(Struct):
    """How far the update with one key has spread, in any version."""

    published_at: int = 0
    publisher: int = NO_SENDER
    holders: int = 0  # live agents that have it
    spreaders: int = 0  # live agents for which it is a hot rumour, or will be in the next round
    last_cycle: int = 0  # the cycle in which an agent last received it for the first time
    times_reached_all: int = 0  # more than once if agents join or restart later
    deleted_version: int = 0  # the highest version that any agent has deleted
    deleted_by: dict[int, int] = field(default_factory=dict)  # agent → the highest version that it has deleted


class Version(NamedTuple):
    """The identity of one version of an update. Order two of them by `newer_than`, and never as tuples."""

    key: str
    version: int
    origin: int

    def newer_than(self, other: Version) -> bool:
        """Return whether this is a version of the same update that supersedes `other`."""
        if self.key != other.key:
            return False
        return precedence.rank(self.version, self.origin) > precedence.rank(other.version, other.origin)

    @property
    def name(self) -> str:
        """A short name such as `f1 v3`."""
        return f"{self.key} v{self.version}"

    @property
    def brief_name(self) -> str:
        """`f1` for a first version, `f1 v3` for a later one."""
        return self.key if self.version == 1 else self.name

    @property
    def label(self) -> str:
        """`update f1` for a first version, `version 3 of update f1` for a later one."""
        return f"update {self.key}" if self.version == 1 else f"version {self.version} of update {self.key}"


class Receipt(Struct, frozen=True, gc=False):
    """When an agent received a version, and from which agent. The publisher has `NO_SENDER`."""

    received_at: int
    sender: int
    sent_at: int
    later_version: int = 0  # the version that arrived instead, if the agent skipped the tracked one


Receipts = dict[int, Receipt]
"""The receipt of each agent, in order of arrival."""


class Tracked(Struct):
    """A version whose receipts are recorded."""

    version: Version
    receipts: Receipts = field(default_factory=dict)
    is_superseded: bool = False  # a later version has been published, and its receipt counts too
    has_reached_all: bool = False

    @property
    def label(self) -> str:
        """The label of the version, or `version 3 or later of update f1` once it is superseded."""
        key, version, _ = self.version
        return f"version {version} or later of update {key}" if self.is_superseded else self.version.label

    @property
    def name(self) -> str:
        """A short name such as `f1 v3`, or `f1 v3 or later` once it is superseded."""
        return self.version.name + " or later" * self.is_superseded

    def includes(self, version: Version) -> bool:
        """Return whether an agent that receives `version` counts as informed."""
        return version == self.version or (self.is_superseded and version.newer_than(self.version))


class Spreading(Struct):
    """A version that has not reached all live agents, and the agents that have it or a later one."""

    version: Version
    published_at: int
    holders: set[int]


class Tally(Struct):
    """All records of one run."""

    published: list[str] = field(default_factory=list)  # the keys that the scenario has given out: f1, f2, …
    updates: dict[str, Update] = field(default_factory=dict)  # by key, oldest first, including fabricated ones
    tracked: list[Tracked] = field(default_factory=list)  # see `propagation.py`
    followed: int = 0  # the index in `tracked` of the version that the views follow
    spreading: list[Spreading] = field(default_factory=list)  # see `spread.py`
    absent: set[int] = field(default_factory=set)  # agents that are down or have left
    discovered_by: Counter[int] = field(default_factory=Counter)  # new agent → how many have discovered it
    distrusted_by: Counter[int] = field(default_factory=Counter)  # agent → how many distrust it
    shunned: set[int] = field(default_factory=set)  # agents that half of the others have avoided at some time

    def update(self, key: str) -> Update:
        """Return the record of `key`, or an empty one if no agent has received it."""
        return self.updates.get(key) or Update()


def tally_of(sim: GossipRun) -> Tally:
    """Return the records of `sim`. They are stored with its meters, so they outlast the trace and follow a rewind."""
    return sim.meters.records[Tally]
