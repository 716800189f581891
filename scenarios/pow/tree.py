"""One agent's own view of the chain: every block it holds, the branch that it follows, and the accounts at its end."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence

from msgspec import Struct

from engine.history.describe import plural
from engine.protocols.ledger import Ledger
from scenarios.pow.chain import REWARD, Header, Record, short
from scenarios.pow.messages import MOST_HEADERS

_DENSE = 10  # blocks below the tip that a locator names one by one


class Switch(Struct, frozen=True):
    """What going over to another tip undid and applied, both in the order in which it was done; or `invalid`: the block
    that could not be applied and why, in which case nothing has changed."""

    undone: tuple[Record, ...] = ()
    applied: tuple[Record, ...] = ()
    invalid: Record | None = None
    why: str = ""


class BlockTree:
    """Records by id, and the active branch: `active[height]` is an id, `ledger` the accounts after its last block."""

    __slots__ = ("active", "ledger", "records", "tip")

    def __init__(self, genesis: Record, balances: Mapping[str, int]) -> None:
        self.records: dict[bytes, Record] = {genesis.id: genesis}
        self.active: list[bytes] = [genesis.id]
        self.tip = genesis
        self.ledger = Ledger(balances)

    def __repr__(self) -> str:
        return f"tip {short(self.tip.id)} at height {self.tip.height}, {plural(len(self.records) - 1, 'block')} held"

    def add(self, record: Record) -> None:
        """Hold a block whose parent is held."""
        self.records[record.id] = record

    def is_active(self, record: Record) -> bool:
        """Whether a block is on the branch that is followed."""
        return record.height < len(self.active) and self.active[record.height] == record.id

    def follows(self, name: bytes, height: int) -> bool:
        """The same for a block of which only id and height are known."""
        return height < len(self.active) and self.active[height] == name

    def at(self, height: int) -> Record:
        """The block of the active branch at a height."""
        return self.records[self.active[height]]

    def back_from(self, record: Record, most: int | None = None) -> Iterator[Record]:
        """A block and those before it, newest first, as far as they are held; not the first one, which nobody mined."""
        lowest = 0 if most is None else max(0, record.height - most)
        while record.height > lowest and record.parent in self.records:
            yield record
            record = self.records[record.parent]

    def descends(self, record: Record, ancestor: Record) -> bool:
        """Whether a block is another one, or builds on it."""
        while record.height > ancestor.height and record.parent in self.records:
            if self.is_active(record):
                return self.is_active(ancestor)
            record = self.records[record.parent]
        return record.id == ancestor.id

    def switch(self, to: Record) -> Switch:
        """Follow the branch that ends in `to`: undo what is not on it, apply what is."""
        if to.parent == self.tip.id:
            wrong = self._apply(to)
            return Switch(invalid=to, why=wrong) if wrong else Switch(applied=(to,))
        branch = self.branch(to)
        fork = to.height - len(branch)
        undone = [self.records[name] for name in self.active[:fork:-1]]
        for record in undone:
            self._undo(record)
        for at, record in enumerate(branch):
            wrong = self._apply(record)
            if wrong:
                for back in reversed(branch[:at]):
                    self._undo(back)
                for again in reversed(undone):
                    self._apply(again)
                return Switch(invalid=record, why=wrong)
        return Switch(tuple(undone), tuple(branch))

    def branch(self, to: Record) -> list[Record]:
        """The blocks from where the branch of `to` leaves the active one, oldest first."""
        found = []
        while not self.is_active(to):
            found.append(to)
            to = self.records[to.parent]
        return found[::-1]

    def forget(self, record: Record) -> list[bytes]:
        """Let go of a block off the active branch and of all that follow it; returns their ids."""
        gone = subtree(record.id, sorted(self.records.values(), key=lambda one: one.height))
        for name in gone:
            del self.records[name]
        return gone

    def locator(self) -> tuple[bytes, ...]:
        """Ids of the active branch, ever sparser towards the first block: where a peer finds the last common one."""
        height, step = len(self.active) - 1, 1
        names = []
        while height > 0:
            names.append(self.active[height])
            if len(names) >= _DENSE:
                step *= 2
            height -= step
        return (*names, self.active[0])

    def headers_after(self, locator: Sequence[bytes]) -> list[Header]:
        """Headers of the active branch from after the first known block of a locator; at most 200."""
        held = (self.records[name] for name in locator if name in self.records)
        start = next((one.height for one in held if self.is_active(one)), 0)
        return [self.records[name].body.header for name in self.active[start + 1 : start + 1 + MOST_HEADERS]]

    def _apply(self, record: Record) -> str:
        block = record.body
        try:
            self.ledger.apply(block.transfers, block.reward_to, REWARD)
        except ValueError as error:
            return str(error)
        self.active.append(record.id)
        self.tip = record
        return ""

    def _undo(self, record: Record) -> None:
        block = record.body
        self.ledger.undo(block.transfers, block.reward_to, REWARD)
        self.active.pop()
        self.tip = self.records[record.parent]


def subtree(root: bytes, records: Iterable[Record]) -> list[bytes]:
    """The ids of a block and of all that build on it, among records that each come after their parent."""
    found = {root: None}
    for one in records:
        if one.parent in found:
            found[one.id] = None
    return list(found)
