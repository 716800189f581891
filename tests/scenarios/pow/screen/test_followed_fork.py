"""The picture of the fork that a story follows, checked against the run."""

import pytest

from engine.base.duration import SECOND
from engine.views.faults import side_labels
from engine.views.framing import Framer
from scenarios.pow.screen.views import main_view
from tests.support.told_stories import press_through, start_demo
from widgets.agents.summary import side_badge
from widgets.kit.viewport import DEFAULT_VIEWPORT, Viewport
from widgets.main_view.layout import compose

pytestmark = pytest.mark.integration

SIZES = [(78, 10), (118, 14), (198, 22)]  # of the pane at 80×24, 120×40 and 200×55
ATTACK = "at 20s hashpower miner-8 0.65; at 25s double-spend miner-8 miner-1 2"


def draw(sim, size, viewport=DEFAULT_VIEWPORT):
    picture = compose(main_view(sim).parts, *size, viewport)
    return ["".join(text for text, _ in line) for line in picture.lines], picture.items


def tile_of(block, lines, items):
    return "\n".join(lines[one.y][one.x : one.x + one.width] for one in items if one.key == block.hex())


def during_attack():
    driver = start_demo("pow", 3, ATTACK)
    driver.go_to_time(38 * SECOND)
    return driver.sim


@pytest.mark.parametrize("size", SIZES)
def test_only_the_private_blocks_are_dashed(size):
    sim = during_attack()
    hidden = sim.agents[7].hidden
    lines, items = draw(sim, size)
    drawn = {bytes.fromhex(item.key) for item in items if len(item.key) == 64}
    assert {hidden[0], hidden[-1]} <= drawn
    assert {block for block in drawn if "╎" in tile_of(block, lines, items)} == drawn.intersection(hidden)
    assert "$10" in tile_of(hidden[0], lines, items)
    assert f"{len(hidden)} blocks" in "\n".join(lines)


@pytest.mark.parametrize("size", SIZES)
def test_a_miner_that_catches_up_is_drawn_with_its_tip_and_the_blocks_that_it_lacks(size):
    driver = start_demo("pow", 2, "at 20s crash miner-3; at 120s restart miner-3", mining="sampled")
    driver.go_to_time(round(120.1 * SECOND))
    own, other = (driver.sim.agents[agent].tree.tip for agent in (2, 0))
    lines, items = draw(driver.sim, size)
    assert tile_of(own.id, lines, items) and tile_of(other.id, lines, items)
    assert f"{other.height - own.height} blocks" in "\n".join(lines)


def test_every_block_can_be_selected():
    sim = during_attack()
    for block in main_view(sim).parts[0].blocks:
        _, items = draw(sim, SIZES[0], Viewport(selected=block.id))
        assert block.id in [item.key for item in items]


@pytest.mark.parametrize("seed", [1, 3])
def test_each_stop_of_a_heal_shows_both_payments_in_their_blocks(seed):
    driver = start_demo("pow", seed)
    sim, stops = driver.sim, 0
    for told, story, _ in press_through(driver, "Partition the network"):
        if type(story).__name__ != "Heal":
            continue
        stops += 1
        records = {key: record for node in sim.agents for key, record in node.tree.records.items()}
        for size in SIZES:
            lines, items = draw(sim, size)
            marked = [key for key in records if "$" in tile_of(key, lines, items)]
            is_folded = told.number > 2 and size == SIZES[0]  # the payment that stands gives way to the one mined again
            shown = [story.payments[story.loser]] if is_folded else story.payments
            assert all(any(one in records[key].body.transfers for key in marked) for one in shown)
            assert all(any(one in records[key].body.transfers for one in story.payments) for key in marked)
            assert (": REVERTED" in "\n".join(lines)) == (told.number > 1)
            assert ("mined again" in "\n".join(lines)) or told.number < 3
    assert stops == 4


def test_the_title_names_a_selected_block():
    driver = start_demo("pow", 4, "at 30s partition miner-[1-4] | *")
    driver.go_to_time(90 * SECOND)
    framer = Framer(driver.sim)
    block = framer.main_view("").parts[0].blocks[2]
    assert framer.main_view(block.id).title.endswith(f"following the selected block #{block.height}")
    assert not framer.main_view("miner-1").follows_selection


@pytest.mark.parametrize("split", ["4 | *", "miner-5,miner-6,miner-7,miner-8 > *", "miner-1 | miner-[2-5] | *"])
def test_the_blocks_of_a_side_have_the_colour_of_its_letter(split):
    driver = start_demo("pow", 7, f"at 30s partition {split}")
    driver.go_to_time(120 * SECOND)
    parts, letters = main_view(driver.sim).parts, side_labels(driver.sim)
    picture = compose(parts, *SIZES[-1])
    for branch in parts[0].fork.branches:
        tile = next(item for item in picture.items if item.key == branch.blocks[-1])
        inks = [ink for text, ink in picture.lines[tile.y] for _ in text]
        _, letter_ink = side_badge(letters[branch.agents[0]], 1)
        assert inks[tile.x] == f"{letter_ink.removesuffix('!')}/reverse"
