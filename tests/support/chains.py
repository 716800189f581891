"""Builders of block trees for view tests, in a compact notation: `a-b-c c'-d'`."""

from collections.abc import Mapping
from typing import Any

from engine.base.viewdata.main_view import BlockStatus, Chain, ChainBlock, Reorganisation, Tip


def line(parent: str, height: int, ids: str, status: BlockStatus = "canonical", maker: int = 0) -> list[ChainBlock]:
    """Return consecutive blocks starting at `height`. `ids` is separated by spaces."""
    blocks = []
    for at, name in enumerate(ids.split()):
        blocks.append(ChainBlock(name, parent, height + at, name, status, maker, str(maker + 1)))
        parent = name
    return blocks


def chain(*lines: list[ChainBlock], tips: Mapping[str, tuple[int, ...]] | None = None, **more: Any) -> Chain:
    """Return a block tree made of these lines. `tips` gives the agents at each tip."""
    blocks = sorted((block for one in lines for block in one), key=lambda block: block.height)
    stands = tuple(
        Tip(block, agents, tuple(str(agent + 1) for agent in agents)) for block, agents in (tips or {}).items()
    )
    return Chain("chain", tuple(blocks), stands, **more)


def main(length: int) -> list[ChainBlock]:
    """Return a canonical chain from `m0` to `m(length − 1)`."""
    return line("", 0, " ".join(f"m{height}" for height in range(length)))


def reorganised(left: str, joined: str, depth: int, *agents: int) -> tuple[Reorganisation, ...]:
    """Return one reorganization at 12 s."""
    return (Reorganisation(12_000_000, left, joined, depth, agents),)
