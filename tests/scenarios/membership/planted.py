"""Planted bugs in members and clients, for `hunt` to find."""

from scenarios.membership.protocol.client import Client
from scenarios.membership.protocol.member import Member
from scenarios.membership.protocol.peer import Peer
from tests.support.planted import without


class ForgetsIncarnation(Peer):
    """the incarnation number does not survive a crash"""

    durable = without(Peer, "incarnation")


class AliveAlwaysWins(Peer):
    """an alive update clears a suspicion of the same incarnation"""

    def overrides(self, update, known):
        return super().overrides(update, known) or (update.status == "alive" and known.status == "suspect")


class KeepsSuspicionTimer(Peer):
    """a refutation does not cancel the suspicion timer"""

    def end_suspicion(self, member):
        pass


class NeverReconnects(Peer):
    """a dead member is never contacted again, so a partition is permanent"""

    def reconnect(self):
        pass


class ListsSuspects(Member):
    """a lookup returns every instance that is not dead"""

    def healthy_instances(self, service):
        view = self.view
        return tuple(one for one in range(view.initial) if service in view[one].services and not view.is_dead(one))


class CachesForever(Client):
    """the answer to a lookup never expires"""

    def usable_instances(self):
        return self.instances


FAULTY = (ForgetsIncarnation, AliveAlwaysWins, KeepsSuspicionTimer, NeverReconnects, ListsSuspects, CachesForever)
