"""Gossipers with typical implementation bugs, which the fault search must find."""

from typing import Any

from engine.base.duration import SECOND
from scenarios.gossip.protocol.gossiper import Gossiper
from scenarios.gossip.protocol.membership import Member
from scenarios.gossip.protocol.messages import Answer, Entry, Hello, Push


class ForgetsFacts(Gossiper):
    """does not store updates durably"""

    durable = Member.durable


class KeepsTheFirst(Gossiper):
    """ignores newer versions of a key that it has"""

    def merge_entries(self, sender: int, message: Push | Answer) -> list[str]:
        return super().merge_entries(
            sender, message.but(entries=tuple([e for e in message.entries if e.key not in self.facts]))
        )


class GivesUp(Gossiper):
    """stops gossiping after two unanswered requests"""

    def on_timer(self, name: Any) -> None:
        if len(self.unanswered) < 2:
            super().on_timer(name)


class CountsAnswers(Gossiper):
    """crashes on a duplicate answer"""

    def record_reply(self, partner: int) -> None:
        del self.unanswered[partner]
        super().record_reply(partner)


class NumbersAnew(Gossiper):
    """increments its version numbers after a restart"""

    def on_restart(self) -> None:
        self.facts = {key: entry.but(version=entry.version + 1) for key, entry in self.facts.items()}
        super().on_restart()


class CutsShort(Gossiper):
    """truncates updates that arrive late"""

    def accept_entry(self, entry: Entry) -> None:
        late = self.ctx.now > 3 * SECOND
        super().accept_entry(entry.but(text=entry.text[:9]) if late else entry)


class KnowsItsElders(Gossiper):
    """crashes on a hello from an agent that joined later"""

    def on_hello(self, sender: int, hello: Hello) -> None:
        assert sender in self.view or sender < self._started_among
        super().on_hello(sender, hello)


class TrustsClocks(Gossiper):
    """crashes on an advertisement with a future timestamp"""

    def merge_advert(self, sender: int, advert: Any) -> None:
        assert advert.time <= self.ctx.now, "an advertisement from the future"
        super().merge_advert(sender, advert)


class IgnoresTies(Gossiper):
    """keeps the first of two entries with the same version number"""

    def merge_entries(self, sender: int, message: Push | Answer) -> list[str]:
        held = {key: entry.version for key, entry in self.facts.items()}
        fresh = tuple([entry for entry in message.entries if held.get(entry.key) != entry.version])
        return super().merge_entries(sender, message.but(entries=fresh))


class TellsOnce(Gossiper):
    """stops sending updates after a fixed number of messages"""

    def is_planted(self) -> None:
        self.sends = 0

    def send_updates(self, to: int, message: Push | Answer) -> None:
        self.sends += 1
        if self.sends < 8:
            super().send_updates(to, message)


FAULTY = (
    ForgetsFacts, KeepsTheFirst, GivesUp, CountsAnswers, NumbersAnew, CutsShort, KnowsItsElders, TrustsClocks,
    IgnoresTies, TellsOnce,
)  # fmt: skip
