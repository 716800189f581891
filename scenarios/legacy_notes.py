"""The note kinds and fields that trace files of the first release had, derived from the current notes.

Only the writer of a trace file uses this module, so other runs pay nothing for it. A translator sees each note as it
is made, before the scenario's observers do, and never changes the run. See also docs/reference/upgrading.md.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable
from typing import TYPE_CHECKING, Any, ClassVar

from engine.declarations.decorators import one_of
from engine.runtime.events import NOBODY
from scenarios.auction import notes as auction
from scenarios.auction.manager import Manager
from scenarios.gossip import notes as gossip
from scenarios.gossip.cluster import live_count
from scenarios.gossip.gossiper import Gossiper
from scenarios.gossip.tally import tally_of
from scenarios.pbft import notes as pbft
from scenarios.pbft.client import Client
from scenarios.pow import notes as pow
from scenarios.pow.miner import Miner
from scenarios.scaling import notes as scaling

if TYPE_CHECKING:
    from engine.runtime.trace.trace import Noted
    from engine.simulation import Simulation

Fields = dict[str, Any]


class NoteTranslator:
    """Translates the notes of one run, in order. The base class adds nothing."""

    former_kinds: ClassVar[dict[str, str]] = {}
    """The first release's name of each kind that was renamed."""

    def __init__(self, sim: Simulation) -> None:
        self.sim = sim
        self._counts: Counter[Hashable] = Counter()

    def legacy_fields(self, noted: Noted) -> Fields:
        """Return the fields that the first release had in addition to the note's own."""
        return {}

    def count_occurrence(self, *key: Hashable) -> int:
        """Count one occurrence of `key` and return the total."""
        self._counts[key] += 1
        return self._counts[key]


class GossipNotes(NoteTranslator):
    """Adds how many agents know an update or an agent."""

    # The values of the field `why`
    SILENCE = -1
    CONTRADICTION = -2

    def legacy_fields(self, noted: Noted) -> Fields:
        tally = tally_of(self.sim)
        live = live_count(self.sim)
        match noted.data:
            case gossip.Heard(key=key) if noted.index == 0:  # made and counted before the trace file was opened
                return {"count": tally.update(key).holders, "of": live, "again": 0}
            case gossip.Heard(key=key) if key not in one_of(Gossiper, self.sim, noted.agent).learned:
                return {
                    "count": tally.update(key).holders + 1,
                    "of": live,
                    "again": tally.update(key).times_reached_all,
                }
            case gossip.Cold(left=left, of=total):
                return {"count": total - left}
            case gossip.Discovered(other=other):
                return {"count": self.count_occurrence("discovered", other), "of": live}
            case gossip.Distrusts(other=other, silent=silent):
                return {
                    "why": self.SILENCE if silent else self.CONTRADICTION,
                    "first": self.count_occurrence("distrusts") == 1,
                    "count": tally.distrusted_by[other] + 1,
                    "of": live,
                }
        return {}


class AuctionNotes(NoteTranslator):
    """Adds running counts, and details from the manager's record of a task."""

    former_kinds: ClassVar[dict[str, str]] = {
        "gave-up": "gave up",
        "given-back": "failed task",
        "lease-lost": "lease lost",
        "stepped-down": "stepped down",
        "took-over": "took over",
    }

    def legacy_fields(self, noted: Noted) -> Fields:
        agent = None if noted.agent == NOBODY else self.sim.agents[noted.agent]
        records = agent.tasks if isinstance(agent, Manager) else {}  # traders have no rounds
        match noted.data:
            case auction.Announced(task=task, market=market):
                return {"again": task in records and records[task].tries > 1, "house": market}
            case auction.Awarded(task=task, times=times, sold=sold):
                amounts = sorted([bid.amount for bid in records[task].bids.values()], reverse=sold)
                return {
                    "second": amounts[1] if len(amounts) > 1 else None,
                    "again": times > 1,
                    "count": self.count_occurrence("awarded again") if times > 1 else 0,
                }
            case auction.Paid(task=task):
                return {"round": records[task].round if task in records else 0, "count": self.count_occurrence("paid")}
            case auction.Barred() | auction.Expired() | auction.GivenBack() | auction.LeaseLost():
                return {"count": noted.data.times}
            case auction.TookOver(market=market) | auction.SteppedDown(market=market):
                return {"house": market}
            case auction.Distrusts(times=times):
                return {"first": times == 1}
        return {}


class PowNotes(NoteTranslator):
    """Adds running counts, and the confirmations that a defrauded merchant required."""

    def __init__(self, sim: Simulation) -> None:
        super().__init__(sim)
        self._required: dict[tuple[int, str], int] = {}  # by merchant and payment

    def legacy_fields(self, noted: Noted) -> Fields:
        match noted.data:
            case pow.Found():  # a block with a rival is a Fork
                return {"rival": "", "splits": 0}
            case pow.Reorg(times=times):
                return {"first": True, "count": times}
            case pow.DoubleSpend() | pow.DoubleSpendEnds() | pow.Revealed():
                return {"count": self.count_occurrence(noted.kind)}
            case pow.Shipped(payment=payment):
                sale = next(reversed(one_of(Miner, self.sim, noted.agent).merchant.shipped.values()))
                self._required[noted.agent, payment] = sale.confirmations
            case pow.Defrauded(payment=payment):
                return {
                    "confirmations": self._required[noted.agent, payment],
                    "count": self.count_occurrence(noted.kind),
                }
            case pow.RefusedBlock(block=name) | pow.RefusedTransfer(transfer=name):
                return {"first": self.count_occurrence(noted.kind, name) == 1}
        return {}


class PbftNotes(NoteTranslator):
    """Adds the fields of the replica's or client's own note to the note that summarizes it."""

    former_kinds: ClassVar[dict[str, str]] = {"catches-up": "state"}

    def __init__(self, sim: Simulation) -> None:
        super().__init__(sim)
        self._latest: dict[tuple[int, type], Fields] = {}  # by agent and by the type of the note that gets them

    def legacy_fields(self, noted: Noted) -> Fields:
        match noted.data:
            case pbft.Executed():
                self._latest[noted.agent, pbft.Final] = dict(noted.data.items())
            case pbft.WantsView(before=before, joins=joins):
                self._latest[noted.agent, pbft.ViewChange] = {"before": before, "joins": joins}
            case pbft.Asked():
                request = one_of(Client, self.sim, noted.agent).pending
                assert request is not None
                self._latest[noted.agent, pbft.Answered] = {
                    "amount": request.transfer.amount,
                    "to": request.transfer.to,
                }
            case pbft.Final() | pbft.ViewChange() | pbft.Answered():
                return self._latest[noted.agent, type(noted.data)]
            case pbft.NewView(view=view):
                return {"primary": noted.agent, "first": self.count_occurrence("new view", view) == 1}
            case pbft.Stable():
                return {"first": True}
        return {}


class ScalingNotes(NoteTranslator):
    """Reports every change of the desired pool size as `scaled`."""

    former_kinds: ClassVar[dict[str, str]] = {"grows": "scaled", "shrinks": "scaled"}

    def legacy_fields(self, noted: Noted) -> Fields:
        match noted.data:
            case scaling.Drained(held=held):
                return {"left": len(held)}
            case scaling.Shed():
                return {"first": self.count_occurrence("shed") == 1}
        return {}


_TRANSLATORS = {
    "scenarios.auction.scenario": AuctionNotes,
    "scenarios.gossip.scenario": GossipNotes,
    "scenarios.pbft.scenario": PbftNotes,
    "scenarios.pow.scenario": PowNotes,
    "scenarios.scaling.scenario": ScalingNotes,
}


def translator_for(sim: Simulation) -> NoteTranslator:
    """Return a translator for `sim`, which must not have processed any event yet."""
    return _TRANSLATORS.get(type(sim.scenario).__module__, NoteTranslator)(sim)
