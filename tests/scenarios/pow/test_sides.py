"""The sides of overlapping partitions in the block tree."""

from __future__ import annotations

import pytest

from engine.base.duration import SECOND
from scenarios.pow import cluster, views
from swarmscope import simulate

OLDER, NEWER = "miner-8 | *", "miner-[1-4] | *"


@pytest.mark.integration
@pytest.mark.parametrize(("healed", "sizes", "start"), [("", [1, 3, 4], 10), (OLDER, [4, 4], 60), (NEWER, [1, 7], 10)])
def test_the_sides_date_from_the_partitions_that_remain(healed, sizes, start):
    script = f"at 10s partition {OLDER}\nat 60s partition {NEWER}\n" + (healed and f"at 61s heal {healed}")
    sim = simulate("pow", seed=7, until=80, preset="demo", script=script)
    tree = views.block_tree(sim)
    assert sorted([len(side.agents) for side in tree.sides]) == sizes
    sides = {block.id: block.side for block in tree.blocks}
    for mined in cluster.found_blocks(sim):
        side = sides[mined.id.hex()]
        if mined.time < start * SECOND:
            assert side == -1
        elif healed or mined.time > 60 * SECOND:
            assert side >= 0 and mined.miner in tree.sides[side].agents
