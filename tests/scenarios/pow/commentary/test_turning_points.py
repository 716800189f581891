"""Events reports the blocks, forks and reorgs that the miners' chains show, with their numbers and times."""

import math

import pytest

from scenarios.pow.protocol import notes
from scenarios.pow.protocol.chain import short_id
from scenarios.pow.screen import views
from tests.support.demos import recorded_demo
from tests.support.narration import narrated_notes
from tests.support.stop_facts import assert_gives_in_order, values_in

pytestmark = [pytest.mark.integration, pytest.mark.usefixtures("few_samples")]

RUNS = [
    (169290, "at 28.002s partition miner-[1-4] | *\nat 89.871s heal"),
    (1, "at 20s partition miner-8 | *\nat 50s partition miner-[1-3] | *\nat 80s heal"),
    (2, "at 20s loss 50%\nat 80s loss 0%"),
    (3, "at 10s partition miner-[1-6] | *\nat 50s freeze miner-[1-6]\nat 51s heal\nat 90s thaw miner-[1-6]"),
]


@pytest.mark.parametrize(("seed", "script"), RUNS)
def test_every_block_and_every_reorg_is_reported(seed, script):
    [sim] = recorded_demo("pow", seed, script)
    chains = [list(node.tree.active) for node in sim.agents]
    known, reported_at, depths = set(chains[0]), {}, []
    for lines in narrated_notes(sim, until=120):
        blocks = [(note, text) for note, text in lines if isinstance(note, notes.Found | notes.Fork)]
        reorgs = [(note.has_more_work, values_in(text)) for note, text in lines if isinstance(note, notes.Reorg)]
        for node, old in zip(sim.agents, chains, strict=True):
            new = node.tree.active
            if new[-1] not in known:
                known.add(new[-1])
                check_block(sim, node, *blocks.pop())
            elif new != old and (depth := len(set(old) - set(new))):
                depths.append(depth)
                left, joined = (node.tree.records[one] for one in (old[-1], new[len(old)]))  # the first with more work
                tips = " → ".join([f"{sim.names[one.body.miner]}'s #{one.height}" for one in (left, joined)])
                if sim.seconds - reported_at.get(tips, -math.inf) > sim.params.interval:
                    expected = True, values_in(f"{node.name}: {tips}, depth {depth}")
                    assert reorgs[:1] == [expected], sim.seconds
                    reported_at[tips] = sim.seconds
                    del reorgs[0]
            old[:] = new
        assert not blocks and not reorgs
    assert (sim.metrics()["reorgs"], sim.metrics()["max_reorg_depth"]) == (len(depths), max(depths))


def test_the_block_tree_does_not_name_a_miner_that_made_the_same_reorg_long_before():
    [sim] = recorded_demo("pow", *RUNS[0])
    sim.run(until=101)
    after_heal = [node.id for node in sim.agents if node.reorgs and node.reorgs[-1].time > 89_871_000]
    assert list(views.block_tree(sim).reorganisations[-1].agents) == after_heal == [0, 1, 2, 3]


def check_block(sim, finder, note, text):
    """Check the sentence about the block that `finder` has just mined against the chains of the running miners."""
    tip = finder.tree.tip
    others = [node.tree.tip.height for node in sim.agents if node is not finder and sim.lifecycle.is_up(node.id)]
    behind = max(others) - tip.height
    assert note.behind == behind if isinstance(note, notes.Fork) else behind < 0
    assert short_id(tip.id) in text
    assert_gives_in_order(text, finder.name, tip.height, *[behind] if behind > 0 else [])
