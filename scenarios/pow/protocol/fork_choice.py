"""The fork choice rule (Nakamoto 2008, section 5): which branch a node follows, and the words that say so.

No other module compares two branches, or says how they are compared. Each asks `params.fork_choice`. To change the
rule, change one of these decisions together with the words above it:

    weight      what makes a branch better
    tie_rank    which of two branches of equal weight is better
    beats       whether a node switches if that leaves them tied
    priority    what counts before the weight

tests/scenarios/pow/test_fork_choice.py then names each formula, tutorial or sentence that still assumes the old rule.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, ClassVar

from msgspec import Struct
from msgspec.structs import replace

from scenarios.pow.protocol.chain import BlockRecord, expected_hashes

if TYPE_CHECKING:
    from scenarios.pow.protocol.params import PowParams
    from scenarios.pow.protocol.relay import FullNode


class WeightWords(Struct, frozen=True):
    """The phrases that compare weights, as in "the branch with the `most`" and "a branch with `more`"."""

    most: str
    more: str
    less: str
    as_much: str


WORK = WeightWords("most work", "more work", "less work", "as much work")


class ForkChoice(Struct, frozen=True):
    """A node follows the branch with the most work. In a tie, it keeps the one that it had first."""

    params: PowParams
    fetches_lighter: ClassVar[bool] = False  # whether a node downloads a branch that does not beat its own

    # The decisions, each after its words

    @property
    def words(self) -> WeightWords:
        """The words for `weight`."""
        return WORK

    def weight(self, tip: BlockRecord) -> int:
        """Return the weight of the branch that ends in `tip`: the expected number of hashes in all its blocks."""
        return tip.work

    @property
    def tie_advantage(self) -> str:
        """The advantage that wins a tie, such as "a lower hash" or "a later arrival"; empty if there is none.

        The screen names a block by the last digits of its hash, so a reader cannot see which of two hashes is lower.
        """
        return ""

    def tie_rank(self, tip: BlockRecord) -> int:
        """Return the rank of `tip` among tips of equal weight. The higher rank wins."""
        return 0

    def beats(self, candidate: BlockRecord, tip: BlockRecord) -> bool:
        """Return whether the blocks alone make a node leave `tip` for a `candidate` that has arrived later."""
        return self.rank(candidate) > self.rank(tip)

    def priority(self, node: FullNode, tip: BlockRecord) -> int:
        """Return the priority that `node` gives to `tip`, which is in its block tree. Here all have the same."""
        return 0

    # Comparisons that follow from the decisions

    def prefers(self, node: FullNode, candidate: BlockRecord, tip: BlockRecord) -> bool:
        """Return whether `node` leaves `tip` for a `candidate` that has arrived later."""
        gain = self.priority(node, candidate) - self.priority(node, tip)
        return gain > 0 if gain else self.beats(candidate, tip)

    def rank(self, tip: BlockRecord) -> tuple[int, int]:
        """Return a sort key for tips, with the best last. Among equal keys, the order of arrival decides."""
        return self.weight(tip), self.tie_rank(tip)

    def rank_at(self, node: FullNode, tip: BlockRecord) -> tuple[int, int, int]:
        """Return the priority that `node` gives to `tip`, followed by its `rank`."""
        return self.priority(node, tip), self.weight(tip), self.tie_rank(tip)

    def outweighs(self, one: BlockRecord, other: BlockRecord) -> bool:
        """Return whether the branch of `one` is better than that of `other` without the tie-break."""
        return self.weight(one) > self.weight(other)

    def is_tie(self, one: BlockRecord, other: BlockRecord) -> bool:
        """Return whether two branches have the same weight."""
        return self.weight(one) == self.weight(other)

    def lead(self, tip: BlockRecord, rival: BlockRecord) -> float:
        """Return by how much `tip` outweighs `rival`, in units of its next block. It is negative if `tip` trails."""
        child = replace(tip, height=tip.height + 1, work=tip.work + expected_hashes(tip.next_target))
        return (self.weight(tip) - self.weight(rival)) / (self.weight(child) - self.weight(tip))

    @property
    def keeps_first_in_tie(self) -> bool:
        """Whether a node stays on its branch in every tie, so that only the next block can end one."""
        return not self.tie_advantage

    # Sentences that follow from the words

    @property
    def losing(self) -> str:
        """The phrase for the disadvantage of a branch that another `beats`."""
        words, advantage = self.words, self.tie_advantage
        return f"{words.less}, or {words.as_much} without {advantage}" if advantage else words.less

    def describe(self) -> str:
        """Say which branch a node follows."""
        return f"A node follows the branch with the {self.words.most} among the blocks that it has."

    def describe_tie(self) -> str:
        """Say which branch a node follows in a tie."""
        if self.keeps_first_in_tie:
            return "In a tie, a node keeps the branch that it had first."
        return f"In a tie, a node follows the branch with {self.tie_advantage}."

    def describe_end_of_tie(self) -> str:
        """Return a clause that says what ends a tie."""
        return f"{self.tie_advantage or 'the next block'} breaks the tie"

    def describe_switch(self, node: FullNode, left: BlockRecord, joined: BlockRecord) -> str:
        """Return a clause that says why `node` has switched from `left` to `joined`; empty if this rule does not."""
        if self.outweighs(joined, left):
            return f"because that branch has {self.words.more}"
        return (
            f"because that branch has {self.words.as_much} and {self.tie_advantage}" if self.beats(joined, left) else ""
        )

    def describe_new_block(self) -> str:
        """Say what the receiver of a valid block does, as an instruction."""
        tie = "keep the first" if self.keeps_first_in_tie else f"follow the branch with {self.tie_advantage}"
        return (
            f"If its branch has {self.words.more} than the active chain, switch to it, announce it and mine on it; "
            f"in a tie, {tie}."
        )

    def describe_known_block(self) -> str:
        """Say what a node does if a peer announces a block that it has, as an instruction."""
        tie = "" if self.keeps_first_in_tie else " or loses a tie with it"
        return f"If a known block has {self.words.less} than the own tip{tie}, announce the tip to the sender."

    def describe_download(self) -> str:
        """Return a phrase for the branches whose blocks a node downloads."""
        if self.fetches_lighter:
            return f"every branch, even one with {self.words.less} than the active chain"
        tie = "" if self.keeps_first_in_tie else ", or one that wins a tie with it"
        return f"a branch with {self.words.more} than the active chain{tie}"
