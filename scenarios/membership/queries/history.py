"""An observer's record of the event that last changed each entry of each view. Members never read it."""

from engine.declarations.decorators import hears
from engine.declarations.scenario import Scenario
from engine.runtime.trace.trace import Noted
from scenarios.membership.protocol import notes
from scenarios.membership.queries.run import MembershipRun

# Tables of event indices in `sim.meters`
RESETS = "view resets"  # by member: its latest start or stop
CHANGES = "view changes"  # by `observer << ID_BITS | member`: the latest change of that record
ID_BITS = 32


class MembershipHistory(Scenario):
    """The changes of the views, for causal traces. Their notes are too many to keep in the trace."""

    @hears(notes.ViewCreated, "crash", "leave", "failed")
    def observe_reset(self, sim: MembershipRun, noted: Noted) -> None:
        sim.meters.tables.setdefault(RESETS, {})[noted.agent] = (noted.index,)

    @hears(notes.ViewChanged)
    def observe_change(self, sim: MembershipRun, noted: Noted[notes.ViewChanged]) -> None:
        sim.meters.tables.setdefault(CHANGES, {})[noted.agent << ID_BITS | noted.data.after.member] = (noted.index,)

    @hears(notes.Announced)
    def observe_announcement(self, sim: MembershipRun, noted: Noted[notes.Announced]) -> None:
        sim.meters.tables.setdefault(CHANGES, {})[noted.agent << ID_BITS | noted.agent] = (noted.index,)


def last_change(sim: MembershipRun, observer: int, member: int) -> int:
    """Return the index of the event that last changed, created or discarded the record of `member` at `observer`."""
    (reset,) = sim.meters.tables.get(RESETS, {}).get(observer, (0,))
    (change,) = sim.meters.tables.get(CHANGES, {}).get(observer << ID_BITS | member, (0,))
    return max(reset, change)
