"""The drawn block tree agrees with the run, under random faults, heals and rewinds."""

import random
import re

import pytest

from engine.views.faults import side_labels
from engine.views.framing import Framer
from scenarios.finality.scenario import Finality
from scenarios.hybrid.scenario import Hybrid
from scenarios.launch import launch, launch_side
from scenarios.pow.queries import cluster
from scenarios.pow.scenario import ProofOfWork
from tests.support.demos import recorded_demo
from tests.support.drawn_tree import DrawnTree
from widgets.main_view.layout import compose

# The size of the main view in terminals of 120×40 and 80×24. Finality has room for its trees only when it is
# zoomed, and not at 80×24, so its sizes are those of 120×40 and 160×50.
PANES = {"pow": ((120, 14), (80, 11)), "hybrid": ((120, 19), (80, 11)), "finality": ((120, 11), (160, 15))}
QUICK = {"mining": "sampled", "transactions": 0.01}
FRAMES = 30


def start(name, seed):
    if name == "finality":
        return launch_side(Finality, {"interval": 5.0, "transactions": 0.01}, seed, side=2 * (seed % 2))
    demo = (ProofOfWork if name == "pow" else Hybrid).presets["demo"]
    return launch(name, {**demo, **QUICK}, seed)


def random_fault(sim, rng):
    names = rng.sample(sim.names, len(sim.names))
    one, two = sorted(rng.sample(range(1, len(names)), 2))
    first, second = ",".join(names[:one]), ",".join(names[one:two])
    if sim.network.cuts and rng.random() < 0.5:
        return "heal"
    if rng.random() < 0.6:
        return rng.choice([f"partition {first},{second} | *"] * 2 + [f"partition {first} | {second} | *"])
    miner = rng.choice([node for node in cluster.miners(sim) if node.power])
    if not sim.lifecycle.is_alive(miner.id):
        return f"restart {miner.name}"
    return rng.choice(
        [
            f"crash {miner.name}",
            f"byzantine {miner.name} {rng.choice(['selfish', 'selfish', 'invalid-blocks'])}",
            f"hashpower {miner.name} 0.4",
            f"latency {rng.choice(['300ms', '3s', '10s'])}",
            f"partition {first} > *",
            f"partition {first} | {second}",
        ]
    )


def real_blocks(sim):
    """Return the parent, the height and the miner of every valid or rejected block, by id.

    An overdrawing block that lost a race is neither, because nodes check balances only when they apply a block.
    """
    valid = {block.id for block in cluster.found_blocks(sim)}
    blocks = {}
    for node in cluster.miners(sim):
        for block_id, record in node.tree.records.items():
            if block_id in valid or not record.height:
                blocks[block_id.hex()] = record.parent.hex(), record.height, record.body.miner
        for block_id, (block, _) in (*node.invalid_blocks.items(), *node.mutated_blocks.items()):
            if parent := node.tree.records.get(block.header.parent):
                blocks.setdefault(block_id.hex(), (parent.id.hex(), parent.height + 1, block.miner))
    return blocks


def drawn_trees(sim, name):
    parts = [part for part in Framer(sim).main_view().parts if part.is_comparable or name != "finality"]
    return [DrawnTree(compose(tuple(parts), *size), real_blocks(sim)) for size in PANES[name]]


def check_links(drawn, blocks):
    """Follow the line from each tile. Return the blocks that are drawn, or counted on a line."""
    accounted = set(drawn.tiles)
    for key, tile in drawn.tiles.items():
        parent, height, _ = blocks[key]
        link = drawn.follow(key)
        for _ in range(link.folded):
            accounted.add(parent)
            parent = blocks[parent][0]
        if link.parent is not None:
            assert link.parent == parent, f"{key[-4:]} is not linked to {parent[-4:]}{drawn}"
        elif named := re.search(r"on (\w{4})$", drawn.rows[tile.y][: link.x]):
            assert named[1] == blocks[key][0][-4:], drawn
        else:
            assert not height or drawn.cell(link.x, tile.y) == "⋯", drawn
        if drawn.tile_rows[key] > 1:
            assert drawn.text(key, 1).strip() == key[-4:], drawn
        assert drawn.height_above(key) in ((height,) if tile.width >= 4 and height < 100 else (height, None)), drawn
    return accounted


def check_frame(sim, drawn, partitioned_at):
    blocks = real_blocks(sim)
    assert cluster.canonical_chain(sim).tip.id.hex() in drawn.tiles, drawn
    accounted = check_links(drawn, blocks)
    heights = [blocks[key][1] for key in accounted]
    missing = [key for key, (_, height, _) in blocks.items() if height >= min(heights) and key not in accounted]
    assert drawn.folded_count >= len(missing), drawn
    sides = side_labels(sim)
    assert any("╱ ╱" in row for row in drawn.rows) <= bool(sides), drawn
    for block in cluster.found_blocks(sim):
        if block.time > partitioned_at and block.miner in sides and block.id.hex() in drawn.tiles:
            assert drawn.side_beside(block.id.hex()) == sides[block.miner], f"{block.id.hex()[-4:]}{drawn}"


def check_run(name, seed):
    rng = random.Random(seed)
    sim = start(name, seed)
    partitioned_at = 0
    past = []
    for _ in range(FRAMES):
        if rng.random() < 0.25:
            command = random_fault(sim, rng)
            sim.apply(command)
            partitioned_at = sim.now if command.startswith("partition") else partitioned_at
        sim.run(until=sim.seconds + rng.uniform(0.1, 3) * sim.params.interval)
        trees = drawn_trees(sim, name)
        for drawn in trees:
            check_frame(sim, drawn, partitioned_at)
        if rng.random() < 0.2:
            past.append((sim.checkpoint(), partitioned_at, [drawn.rows for drawn in trees]))
        elif past and rng.random() < 0.1:
            moment, partitioned_at, live = past.pop()
            sim.restore(moment)
            assert [drawn.rows for drawn in drawn_trees(sim, name)] == live


@pytest.mark.integration
@pytest.mark.parametrize(("name", "seed"), [("pow", 1), ("pow", 2), ("pow", 3), ("hybrid", 1), ("finality", 1)])
def test_lines_lead_to_real_parents_and_blocks_are_in_their_sides_band(name, seed):
    check_run(name, seed)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(4, 44))
def test_the_drawn_tree_agrees_with_the_run_for_many_seeds(seed):
    check_run(("pow", "pow", "pow", "hybrid", "finality")[seed % 5], seed)


@pytest.mark.integration
def test_the_sides_keep_their_rows_when_the_lead_changes_and_a_heal_marks_the_reverted_blocks():
    sim = launch("pow", ProofOfWork.presets["demo"], 4, "at 10s partition miner-[1-4] | *\nat 135s heal")
    leaders, first_rows = set(), set()
    for time in (60, 110, 124.8, 134.8):
        sim.run(until=time)
        leaders.add(side_labels(sim)[cluster.canonical_chain(sim).miner.id])
        trees = drawn_trees(sim, "pow")
        for drawn in trees:
            check_frame(sim, drawn, 10_000_000)
        firsts = [next(key for key in trees[0].tiles if key.endswith(label)) for label in ("f0b2", "073a")]
        first_rows.add(tuple([drawn.tiles[key].y for drawn in trees for key in firsts]))
    assert leaders == {"A", "B"} and len(first_rows) == 1
    lost = set(cluster.miner(sim, 0).tree.active)
    sim.run(until=150)
    lost -= set(cluster.miner(sim, 0).tree.active)
    wide, narrow = drawn_trees(sim, "pow")
    marked = {key for key in wide.tiles if "↶" in wide.text(key)}
    assert marked <= {block.hex() for block in lost}
    assert len(marked) + sum(wide.follow(key).folded for key in marked) == len(lost)
    assert first_rows == {tuple([drawn.tiles[key].y for drawn in (wide, narrow) for key in firsts])}
    assert f"miners 1–4: {len(lost)} blocks reverted" in str(narrow)
    sim.run(until=300)
    assert "healed" not in str(drawn_trees(sim, "pow")[0])


@pytest.mark.integration
def test_tiles_name_their_miner_while_the_fork_fits_and_the_legend_explains_no_other_form():
    (sim,) = recorded_demo("pow", 91, "at 20s partition miner-[1-4] | *\nat 100s heal")
    for seconds in range(20, 200, 20):
        sim.run(until=seconds)
        picture = compose(Framer(sim).main_view().parts, 118, 14)
        drawn = DrawnTree(picture, real_blocks(sim))
        tip = cluster.canonical_chain(sim).tip
        tile = [
            drawn.rows[one.y][one.x : one.x + one.width].strip() for one in picture.items if one.key == tip.id.hex()
        ]
        assert sim.names[tip.body.miner] in tile, drawn
        assert "made by" not in drawn.rows[0], drawn
