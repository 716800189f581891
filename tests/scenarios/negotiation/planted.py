"""Planted bugs in the processes, owners and bargainers."""

from scenarios.negotiation.protocol.banker import Banker
from scenarios.negotiation.protocol.bargaining import Bargainer
from scenarios.negotiation.protocol.fair_share import FairShareOwner
from scenarios.negotiation.protocol.owner import Owner
from scenarios.negotiation.protocol.process import Process
from tests.support.planted import without


class IgnoresExpiry(Process):
    """keeps using its resources after its lease has run out"""

    def may_use(self, holding):
        return True


class DropsProbes(Process):
    """does not forward the probes of other processes"""

    def on_probe(self, sender, probe):
        if probe.initiator == self.id:
            super().on_probe(sender, probe)


class ForgetsTable(Owner):
    """loses its allocations in a crash"""

    durable = without(Owner, "table")


class NeverExpires(Owner):
    """never frees the resources of a holder that has stopped renewing"""

    def expire_leases(self):
        pass


class SkipsSafetyCheck(Banker):
    """grants whatever is available"""

    def is_safe_to_grant(self, session, amounts):
        return True


class PreemptsAtOnce(FairShareOwner):
    """gives away a part of a share before its holder has accepted the loss"""

    def set_terms(self, session, amounts, *, needs_answer):
        self.table.set_held(session, amounts)
        super().set_terms(session, amounts, needs_answer=needs_answer)


class OffersOnce(Bargainer):
    """does not repeat an offer that got no answer"""

    def send_offer(self):
        super().send_offer()
        self.ctx.cancel_timer("send offer")


FAULTY = (IgnoresExpiry, DropsProbes, ForgetsTable, NeverExpires, SkipsSafetyCheck, PreemptsAtOnce, OffersOnce)
