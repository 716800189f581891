"""The rules of Casper FFG (V. Buterin, V. Griffith, Casper the Friendly Finality Gadget, 2017, section 2).

They define justification and the slashing conditions, and do not depend on how blocks are proposed. The validator set
is fixed: the dynasties of section 3 and the inactivity leak of section 4.2 are not implemented.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import lru_cache
from typing import NamedTuple

from msgspec import Struct

from engine.declarations.display import Field, Formatter, MessageDisplay
from engine.protocols.authentication import AUTHENTICATOR
from engine.protocols.wellformed import Digest, Number
from scenarios.hybrid.protocol.statements import Statement
from scenarios.pow.protocol.chain import short_id


class CheckpointLink(NamedTuple):
    """A link from a source checkpoint to a later target, with the epoch and block id of each."""

    source_epoch: int
    source: bytes
    epoch: int
    target: bytes

    @property
    def finalizes_source(self) -> bool:
        """Whether the target is the source's direct child, so that a supermajority link finalizes the source."""
        return self.epoch == self.source_epoch + 1

    def format_heights(self, epoch_length: int) -> str:
        """Format the heights of the source and target, given `epoch_length` blocks per epoch."""
        return f"{self.source_epoch * epoch_length}→{self.epoch * epoch_length}"

    def display_text(self, formatter: Formatter) -> str:
        return f"epoch {self.source_epoch} → {self.epoch}"


class Vote(Statement):
    """A validator's vote for the link from a justified `source` to the `target` checkpoint of `epoch` (table 1)."""

    target: Digest
    source_epoch: Number
    source: Digest

    display = MessageDisplay(
        "Vote",
        Field("validator", "the validator that signed the vote", "signer", "agent"),
        Field("sourceEpoch", "the epoch of a justified checkpoint, h(s)", "source_epoch"),
        Field("targetEpoch", "the epoch of the checkpoint that it votes for, h(t)", "epoch"),
        Field("source", "the hash of the source checkpoint (s)", format=lambda value, _: short_id(value)),
        Field("target", "the hash of the target checkpoint (t)", format=lambda value, _: short_id(value)),
        AUTHENTICATOR,
        rule="Count the vote if its signer has a deposit, and check it against the two slashing conditions. A "
        "link from a justified source with 2/3 of the stake justifies its target, and finalizes the source "
        "if the target is its direct child (§2).",
        name="vote",
    )

    @property
    def link(self) -> CheckpointLink:
        """The link that this vote supports."""
        return CheckpointLink(self.source_epoch, self.source, self.epoch, self.target)


def is_supermajority(stake: int, total: int) -> bool:
    """Return whether `stake` is at least two thirds of the `total`."""
    return 3 * stake >= 2 * total


def slashing_offence(first: CheckpointLink, second: CheckpointLink, epoch_length: int = 1) -> str:
    """Describe the slashing condition (figure 2) that voting for both links violates, or return "".

    The text gives block heights, using `epoch_length` blocks per epoch.
    """
    if first.epoch == second.epoch:
        return "" if first == second else f"cast a double vote at height {first.epoch * epoch_length}"
    outer, inner = sorted((first, second))
    if outer.source_epoch < inner.source_epoch < inner.epoch < outer.epoch:
        return f"cast a surround vote, {outer.format_heights(epoch_length)} around {inner.format_heights(epoch_length)}"
    return ""


class Slasher(Struct):
    """A detector that checks each vote against the same validator's earlier votes."""

    epoch_length: int = 1  # in blocks
    cast: dict[int, list[CheckpointLink]] = {}
    highest: dict[int, tuple[int, int]] = {}  # each validator's highest source and target epochs

    def check_vote(self, vote: Vote) -> str:
        """Record a vote, and return the offence that it proves, or ""."""
        link = vote.link
        earlier = self.cast.setdefault(vote.signer, [])
        source, target = self.highest.get(vote.signer, (0, -1))
        self.highest[vote.signer] = max(source, link.source_epoch), max(target, link.epoch)
        earlier.append(link)
        if link.source_epoch >= source and link.epoch > target:  # the common case, which cannot be an offence
            return ""
        return next(filter(None, (slashing_offence(link, other, self.epoch_length) for other in reversed(earlier))), "")

    def prune(self, epoch: int) -> None:
        """Forget the votes for targets before `epoch`."""
        self.cast = {signer: [link for link in links if link.epoch >= epoch] for signer, links in self.cast.items()}


def slashable_validators(votes: Iterable[Vote], epoch_length: int = 1) -> dict[int, str]:
    """Return the offence of each validator that `votes` prove slashable, by agent id."""
    slasher = Slasher(epoch_length)
    return {vote.signer: violation for vote in votes if (violation := slasher.check_vote(vote))}


class FinalityTally(Struct):
    """The justification state of one node. Votes and blocks may arrive in any order."""

    backing: dict[CheckpointLink, int] = {}  # the stake that voted for each link
    # Supermajority links whose source is not justified yet, or whose blocks are missing
    waiting: list[CheckpointLink] = []
    justified: dict[bytes, int] = {}  # block id → epoch; genesis is justified implicitly

    def add(self, vote: Vote, stakes: Mapping[int, int]) -> None:
        """Count a new vote. A link with two thirds of the stake becomes a supermajority link."""
        link = vote.link
        total = sum(stakes.values())
        before = self.backing.get(link, 0)
        self.backing[link] = after = before + stakes[vote.signer]
        is_new = is_supermajority(after, total) and not is_supermajority(before, total)
        if is_new and link.source_epoch < link.epoch:
            self.waiting.append(link)

    def justify_targets(self, is_in_tree: Callable[[CheckpointLink], bool]) -> Iterator[CheckpointLink]:
        """Justify the targets of waiting links whose source is justified, and yield those links.

        `is_in_tree` must check that both ends are checkpoints of the stated epochs, and that the target descends from
        the source.
        """
        for link in sorted(self.waiting):
            if (link.source_epoch == 0 or link.source in self.justified) and is_in_tree(link):
                self.waiting.remove(link)
                self.justified[link.target] = link.epoch
                yield link

    def prune(self, epoch: int) -> None:
        """Forget the links and checkpoints before `epoch`."""
        self.backing = {link: stake for link, stake in self.backing.items() if link.epoch >= epoch}
        self.waiting = [link for link in self.waiting if link.epoch >= epoch]
        self.justified = {block_id: own for block_id, own in self.justified.items() if own >= epoch}


@lru_cache(maxsize=16)
def equal_stakes(first: int, count: int) -> dict[int, int]:
    """Return a stake of 1 for each of `count` agents with ids from `first`."""
    return dict.fromkeys(range(first, first + count), 1)
