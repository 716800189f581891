"""The data of a block tree that follows the fork of a story. These types are private."""

from typing import Literal

from msgspec import Struct

from engine.base.tone import Tone
from engine.base.viewdata.main_view.blocks import Chain

BranchState = Literal["followed", "reverted", "private", "abandoned"]
"""Agents mine on the branch; they have left it; its miner hides it; or its miner gave it up without publishing it."""


class MarkedPayment(Struct, frozen=True):
    """A payment in the block with the id `block`. Its tile has the `badge`, and the first of `texts` that fits."""

    block: str
    badge: str
    texts: tuple[str, ...]
    tone: Tone


class FollowedBranch(Struct, frozen=True):
    """A branch of a fork.

    Attributes:
        blocks: The ids of its blocks since the fork, oldest first. It may have none yet.
        agents: The ids of the agents that mine on it.
        state: Whether agents follow it, and whether they can know it.
        payments: The marked payments, the most important first.
        hashes: The work in its blocks; 0 if all blocks of the fork are equally hard, so that length decides.
    """

    blocks: tuple[str, ...]
    agents: tuple[int, ...]
    state: BranchState = "followed"
    payments: tuple[MarkedPayment, ...] = ()
    hashes: int = 0


class FollowedFork(Struct, frozen=True):
    """The upper and the lower of two `branches` after the block with the id `base`, and what lies between them."""

    base: str
    branches: tuple[FollowedBranch, FollowedBranch]
    divider: Literal["", "partition", "healed"] = ""


class ChainWithFork(Chain, frozen=True, kw_only=True):
    """A block tree in which `fork` is drawn large, and all other blocks are folded."""

    fork: FollowedFork
