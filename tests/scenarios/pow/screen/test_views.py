"""The views of proof of work: the block tree, agent rows, details, metrics and events."""

from typing import Any

import pytest
from msgspec.structs import replace

from engine.base.duration import SECOND
from engine.base.viewdata.main_view import Chain, Plot, StageView
from engine.runtime.trace.value_text import ValueFormatter
from engine.simulation import Simulation
from engine.views.framing import Framer
from scenarios.launch import launch
from scenarios.pow.checks import formulas
from scenarios.pow.checks.faults import PrivateMining
from scenarios.pow.protocol.chain import Block, short_id
from scenarios.pow.protocol.messages import Headers, Inv
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.queries.cluster import miners
from scenarios.pow.screen import views
from scenarios.pow.screen.views import MAX_SHOWN_BLOCKS
from tests.scenarios.pow.support import branch_on, child_of, idle_miner, mine_blocks, quiet_run
from tests.support.handlers import receive

pytestmark = pytest.mark.usefixtures("few_samples")

QUICK: dict[str, Any] = {"bits": 6.0, "retarget": 0}


def play(until: float, seed: int = 1, script: str = "", **params: Any) -> Simulation:
    sim = launch("pow", {**QUICK, **params}, seed, script, record=True)
    sim.run(until=until)
    return sim


def agent(sim: Simulation, name: str) -> Miner:
    found = sim.agent(sim.ids[name])
    assert isinstance(found, Miner)
    return found


def main_view(sim: Simulation) -> tuple[Chain, Plot]:
    view = sim.scenario.stage(sim)
    assert isinstance(view, StageView)
    chain, _, plot = view.parts
    assert isinstance(chain, Chain) and isinstance(plot, Plot)
    return chain, plot


def consistent(chain: Chain) -> bool:
    """Return whether blocks are unique and sorted, and every tip and parent in the shown range is present."""
    names = {block.id for block in chain.blocks}
    lowest = min(block.height for block in chain.blocks)
    heights = [block.height for block in chain.blocks]
    return (
        len(names) == len(chain.blocks)
        and heights == sorted(heights)
        and all(block.parent in names for block in chain.blocks if block.height > lowest)
        and all(tip.block in names for tip in chain.tips)
    )


def event_text(sim: Simulation) -> str:
    return "\n".join(line.text for line in Framer(sim).event_lines())


# --- main view --------------------------------------------------------------------------------------


def test_the_first_frame_shows_all_nodes_on_genesis() -> None:
    chain, _ = main_view(launch("pow", QUICK, 1))
    [block] = chain.blocks
    assert block.status == "canonical" and block.height == 0 and block.maker == -1
    assert [tip.agents for tip in chain.tips] == [tuple(range(8))]
    assert chain.tips[0].marks == tuple("12345678")


@pytest.mark.integration
def test_the_block_tree_shows_forks_and_reorgs() -> None:
    sim = play(600, latency=3.0)
    chain, _ = main_view(sim)
    assert consistent(chain)
    canonical = [block for block in chain.blocks if block.status == "canonical"]
    assert [block.height for block in canonical] == list(range(len(canonical)))
    stale = [block for block in chain.blocks if block.status == "stale"]
    assert stale and {reorg.left for reorg in chain.reorganisations} <= {block.id for block in stale}
    assert all(block.mark == str(block.maker + 1) and len(block.label) == 4 for block in chain.blocks[1:])
    assert 0 < len(chain.reorganisations) <= 8
    names = {block.id for block in chain.blocks}
    for reorg in chain.reorganisations:
        assert reorg.left in names and reorg.joined in names and reorg.depth >= 1 and reorg.agents
    assert sum(len(tip.agents) for tip in chain.tips) == 8


@pytest.mark.integration
def test_a_partition_shows_two_tips_and_a_crashed_agent_stays_where_it_was() -> None:
    script = "at 20s crash miner-2\nat 50s partition miner-1,miner-3,miner-4,miner-5 | miner-6,miner-7,miner-8"
    chain, _ = main_view(play(250, script=script))
    assert consistent(chain)
    groups = sorted(tip.agents for tip in chain.tips)
    assert (0, 2, 3, 4) in groups and (5, 6, 7) in groups
    assert [tip.note for tip in chain.tips if 1 in tip.agents] == ["down"]
    assert [(side.label, side.agents) for side in chain.sides] == [("A", (0, 2, 3, 4)), ("B", (5, 6, 7))]


def test_a_tip_names_a_crashed_miner_and_counts_several() -> None:
    sim = play(0)
    notes = []
    for name in ("miner-3", "miner-5"):
        sim.apply(f"crash {name}")
        notes += [tip.note for tip in main_view(sim)[0].tips]
    assert notes == ["miner 3 down", "2 of 8 down"]


@pytest.mark.integration
def test_a_reorgs_age_counts_the_blocks_mined_since() -> None:
    sim = play(600, latency=3.0)
    chain, _ = main_view(sim)
    ages = [reorg.age for reorg in chain.reorganisations]
    assert ages == sorted(ages, reverse=True)
    found = sum(len(node.mined_blocks) for node in miners(sim))
    while sum(len(node.mined_blocks) for node in miners(sim)) < found + 2:
        sim.run(events=1)
    newer = {reorg.left: reorg.age for reorg in main_view(sim)[0].reorganisations}
    last = chain.reorganisations[-1]
    assert newer[last.left] == last.age + 2


@pytest.mark.integration
def test_a_private_branch_is_shown_with_the_attackers_plan() -> None:
    sim = play(20, attacker="selfish", attacker_share=0.45, mining="sampled", relay="direct", topology="mesh")
    attacker = agent(sim, "miner-8")
    notes = set()
    for _ in range(900):
        sim.run(events=5)
        if len(attacker.hidden) in (1, 2, 3):
            chain, _ = main_view(sim)
            assert len([block for block in chain.blocks if block.status == "hidden"]) == len(attacker.hidden)
            assert consistent(chain)
            notes.add(chain.hidden_note)
    assert "miner-8: lead 1, will publish to tie the next honest block" in notes
    assert "miner-8: lead 2, will publish both after the next honest block" in notes


@pytest.mark.integration
def test_a_double_spend_shows_both_branch_lengths() -> None:
    sim = play(1, script="at 1s hashpower miner-8 0.5\nat 1s double-spend miner-8 miner-1 4")
    attacker = agent(sim, "miner-8")
    while not attacker.hidden:
        sim.run(events=1)
    assert main_view(sim)[0].hidden_note == "miner-8: 1 private vs 0 public, publishes when ahead after 4 confirmations"


@pytest.mark.integration
def test_invalid_blocks_are_shown_with_the_reason() -> None:
    chain, _ = main_view(play(300, script="at 1s byzantine miner-3 invalid-blocks"))
    bad = [block for block in chain.blocks if block.status == "invalid"]
    assert bad and all(block.maker == 2 and block.note for block in bad)
    assert consistent(chain)


@pytest.mark.integration
def test_only_the_newest_blocks_are_shown() -> None:
    sim = play(
        0,
        miners=4,
        mining="sampled",
        relay="direct",
        interval=1,
        transactions=0,
        blocks=MAX_SHOWN_BLOCKS + 150,
        latency=0.2,
    )
    sim.finish()
    chain, _ = main_view(sim)
    assert MAX_SHOWN_BLOCKS - 30 < len(chain.blocks) <= MAX_SHOWN_BLOCKS
    assert consistent(chain)


@pytest.mark.integration
def test_the_block_tree_is_cached_until_it_changes() -> None:
    sim = play(300)
    before, _ = main_view(sim)
    sim.run(until=sim.seconds + 0.001)
    again, _ = main_view(sim)
    assert again is before
    made = len(agent(sim, "miner-1").mined_blocks)
    while len(agent(sim, "miner-1").mined_blocks) == made:
        sim.run(events=1)
    assert main_view(sim)[0].blocks is not before.blocks


@pytest.mark.integration
def test_rewinding_shows_the_earlier_block_tree() -> None:
    sim = play(200)
    then = main_view(sim)[0]
    moment = sim.checkpoint()
    sim.run(until=400)
    assert main_view(sim)[0] != then
    sim.restore(moment)
    assert main_view(sim)[0] == then


@pytest.mark.integration
def test_the_title_mentions_sampled_mining() -> None:
    sampled, real = play(50, mining="sampled"), play(50, mining="real")
    assert "sampled" in sampled.scenario.stage(sampled).title  # type: ignore[union-attr]
    assert "sampled" not in real.scenario.stage(real).title  # type: ignore[union-attr]


@pytest.mark.integration
def test_the_interval_distribution_is_shown_until_a_block_is_stale() -> None:
    sim = play(13, 7, bits=12.0)
    _, waits = main_view(sim)
    assert [curve.label for curve in waits.curves] == ["measured", "current: 10.9 s", "theory, mean 10 s"]
    race = views.hash_power(sim)
    assert race.note == "10.9 s since the last block"
    assert [(segment.name, segment.value) for segment in race.segments] == [(f"miner-{n}", 1 / 8) for n in range(1, 9)]
    assert race.threshold is None
    sim.apply("crash miner-2")
    sim.apply("partition miner-1,miner-3 | *")
    race = views.hash_power(sim)
    assert race.note.endswith("miner-2 down")
    assert [(segment.value, segment.side) for segment in race.segments] == [(1 / 7, side) for side in "AABBBBB"]
    sim.apply("byzantine miner-1 selfish")
    assert views.hash_power(sim).threshold == 0.5


@pytest.mark.integration
def test_the_plot_has_theory_beside_it() -> None:
    _, stale = main_view(play(300, latency=1.0, relay="direct"))
    assert stale.percent and {curve.theory for curve in stale.curves} == {True, False}
    _, revenue = main_view(play(300, attacker="selfish", mining="sampled"))
    assert [curve.label for curve in revenue.curves] == ["measured", "theory", "hash power"]


# --- details ----------------------------------------------------------------------------------------


@pytest.mark.integration
def test_block_details() -> None:
    sim = play(300, transactions=1.0)
    chain, _ = main_view(sim)
    block = [shown_block for shown_block in chain.blocks if shown_block.status == "canonical"][-3]
    words = sim.scenario.detail(sim, block.id)
    assert words is not None and words.title == f"block {block.label} at height {block.height}"
    text = "\n".join(line for line, _ in words.lines)
    for part in (
        "canonical, 3 confirmations",
        f"hash   {block.id}",
        f"parent {block.parent}",
        "nonce ",
        "target ",
        f"miner  miner-{block.maker + 1}, mined at ",
        " pays ",
        "stored by 8 of 8",
        "s after",
    ):
        assert part in text
    assert sim.scenario.detail(sim, block.label) == words


@pytest.mark.integration
def test_miner_details_show_the_balance_and_unknown_keys_show_nothing() -> None:
    sim = play(100)
    words = sim.scenario.detail(sim, "miner-2")
    assert words is not None and any("balance" in line for line, _ in words.lines)
    for key in ("", "nonsense", "ff" * 32, "zz" * 32):
        assert sim.scenario.detail(sim, key) is None


@pytest.mark.integration
def test_details_mark_invalid_and_private_blocks() -> None:
    sim = play(
        900, script="at 1s byzantine miner-3 invalid-blocks\nat 1s byzantine miner-4 withholder", mining="sampled"
    )
    chain, _ = main_view(sim)
    for status, words in (("invalid", "invalid: "), ("hidden", "private: not published")):
        block = next(block for block in chain.blocks if block.status == status)
        about = sim.scenario.detail(sim, block.id)
        assert about is not None and about.lines[0][0].startswith(words)


# --- agents, metrics, events ------------------------------------------------------------------------


@pytest.mark.integration
def test_agent_rows_show_state_share_and_tip() -> None:
    others = ",".join(f"miner-{number}" for number in (1, 2, 3, 4, 5, 7, 8))
    script = f"at 100s eclipse miner-2 miner-8\nat 100s partition {others} | miner-6"
    sim = play(250, script=script, transactions=1)
    rows = {row.name: row for row in Framer(sim).agents().rows}
    assert rows["miner-2"].state == "eclipsed"
    assert rows["miner-6"].state in ("behind", "on a fork")
    on_main_chain = [row for row in rows.values() if row.state == "main chain"]
    assert len(on_main_chain) >= 4 and {row.selector_state for row in on_main_chain} == {"mining"}
    assert rows["miner-1"].cells[0] == "12.5%" and rows["miner-1"].cells[1].startswith("#")
    node = sim.scenario.node_style(sim, agent(sim, "miner-6"))
    assert node[1].startswith("-")


@pytest.mark.integration
def test_metrics_have_theory_where_there_is_one() -> None:
    sim = play(300, latency=1.0, relay="direct")
    shown = {view.name: view for view in sim.scenario.metric_views(sim)}
    assert shown["stale_rate"].value.endswith("%") and shown["stale_rate"].theory.endswith("%")
    delay = sim.meters.distributions["propagation"].mean
    assert delay is not None
    expected = formulas.block_interval([1 / 8] * 8, 10.0, delay)
    assert float(shown["mean_block_interval"].theory) == pytest.approx(expected, abs=0.01)
    assert shown["revenue_share"].value.startswith("miner-") and shown["revenue_share"].value.endswith("%")
    sim = play(1000, attacker="double-spend", mining="sampled", relay="direct", confirmations=1)
    views = {view.name: view for view in sim.scenario.metric_views(sim)}
    assert "Nakamoto" in views["double_spends_won"].theory


@pytest.mark.integration
@pytest.mark.parametrize(
    ("script", "words"),
    [
        ("at 5s pay miner-1 miner-2 9", "miner-1 pays 9 to miner-2 (fee 1)."),
        ("at 5s byzantine miner-3 selfish\nat 5s hashpower miner-3 0.5", "and withholds it."),
        ("at 5s hashpower miner-8 0.8\nat 6s double-spend miner-8 miner-1 2", "Double spend succeeded: payment"),
        ("at 5s byzantine miner-3 invalid-blocks", "from miner-3: "),
        ("at 5s eclipse miner-1 miner-2\nat 9s release miner-1", "Eclipse ended: miner-1 reconnects"),
        ("at 5s byzantine miner-3 invalid-transactions", "rejects transaction"),
        ("at 9s latency 5s", "the chain forks, and the next block breaks the tie."),
        ("at 9s latency 5s", "Reorg on miner-"),
        ("at 30s partition miner-3 | *", "blocks behind the longest branch."),
    ],
)
def test_events_describe_what_happened(script: str, words: str) -> None:
    assert words in event_text(play(400, script=script))


@pytest.mark.integration
def test_a_retarget_is_reported() -> None:
    assert "Retarget at height 20: difficulty" in event_text(play(400, retarget=20))


@pytest.mark.integration
def test_two_hundred_agents_are_shown() -> None:
    sim = play(0, miners=200, mining="sampled", relay="direct", interval=10, latency=2, transactions=0, blocks=80)
    sim.finish()
    frame = Framer(sim).frame()
    assert frame.agents is not None and len(frame.agents.rows) == 200
    assert consistent(main_view(sim)[0])
    assert all(isinstance(node, Miner) for node in miners(sim))


def key_events(sim: Simulation) -> list[tuple[str, str, str]]:
    found = [sim.scenario.key_event(sim, note) for note in sim.trace.notes]
    return [(mark.kind, mark.glyph, mark.text) for mark in found if mark is not None]


@pytest.mark.integration
def test_a_partition_reports_one_fork_and_one_reorg() -> None:
    half = "miner-1,miner-2,miner-3,miner-4 | miner-5,miner-6,miner-7,miner-8"
    sim = play(400, 2, f"at 60s partition {half}\nat 260s heal")
    begun = [note for note in sim.trace.notes if note.kind == "fork" and 60 <= note.time / SECOND < 260]
    assert len(begun) > 4
    assert [bool(note.data["times"]) for note in begun].count(True) == 1
    healed = [note for note in sim.trace.notes if note.kind == "left-branch" and note.data["depth"] > 2]
    assert len(healed) >= 4
    assert len([note for note in sim.trace.notes if note.kind == "reorg" and note.data["depth"] > 2]) == 1
    found = key_events(sim)
    assert any(glyph == "Ψ" for _, glyph, _ in found)
    assert ("reorg", "↶", f"reorg of {healed[0].data['depth']} blocks at {healed[0].data['height']}") in found


@pytest.mark.integration
def test_the_start_and_success_of_an_attack_are_key_events() -> None:
    attack = {"attacker": "double-spend", "attacker_share": 0.3, "confirmations": 1}
    sim = launch("pow", {**attack, "mining": "sampled", "blocks": 40}, 1, record=True)
    sim.run(until=100)
    assert [kind for kind, _, _ in key_events(sim) if kind != "block mined"] == [
        "double spend",
        "blocks published",
        "reorg",
        "payment reverted",
    ]


@pytest.mark.integration
def test_frequent_forks_stop_being_key_events() -> None:
    sim = play(300, latency=4.0, latency_model="constant", topology="mesh", interval=2.0, blocks=150)
    forks = [note.data["times"] for note in sim.trace.notes if note.kind == "fork" and note.data["times"]]
    assert forks == list(range(1, len(forks) + 1))
    assert len(forks) > 22
    marked = [kind for kind, _, _ in key_events(sim)].count("fork")
    assert marked == 20 + (len(forks) >= 50) + (len(forks) >= 100)


def test_no_miner_leads_the_main_chain_before_the_first_block() -> None:
    sim = play(0.001)
    row = next(row for row in sim.scenario.metric_views(sim) if row.name == "revenue_share")
    assert sim.metrics()["height"] == 0
    assert (row.label, row.value) == ("of main chain", "–")


def test_a_miners_row_says_that_it_hides_or_downloads_blocks() -> None:
    sim = quiet_run("byzantine miner-4 selfish")
    mine_blocks(sim, 4, 4)
    honest, *_, selfish = miners(sim)
    receive(honest, 1, Headers((child_of(honest, honest.tree.tip).body.header,)))
    assert views.agent_row(sim, selfish).state == "hiding 2"
    assert views.agent_row(sim, honest).state == "syncing"


def test_a_rejected_block_is_drawn_only_if_its_parent_is_stored() -> None:
    sim = quiet_run()
    node = miners(sim)[1]
    child, grandchild = branch_on(node, node.tree.tip, 2)
    for record in (child, grandchild):
        receive(node, 0, replace(record.body, miner=2))
    assert len(node.mutated_blocks) == 2
    assert [block.id for block in main_view(sim)[0].blocks if block.height] == [child.id.hex()]


def test_the_private_blocks_of_a_custom_strategy_are_counted() -> None:
    class NeverPublishes(PrivateMining):
        def block_found(self, miner: Miner, block: Block) -> None:
            self.extend_private_branch(miner, miner.store_mined(block))

    sim = quiet_run()
    agent(sim, "miner-4").set_strategy(NeverPublishes())
    mine_blocks(sim, 4, 4)
    assert main_view(sim)[0].hidden_note == "miner-4 has 2 private blocks"


def test_blocks_the_tree_and_downloads_are_summarized_in_one_line() -> None:
    node = idle_miner()
    record = child_of(node, node.tree.tip)
    receive(node, 0, record.body)
    receive(node, 0, Inv((bytes(32),)))
    text, name = ValueFormatter(()).text, short_id(record.id)
    assert text(record.body.header) == f"block {name}"
    assert text(record) == text(record.body) == f"block {name} at height 1"
    assert text(node.tree) == f"tip {name} at height 1, 1 block stored"
    assert text(node.downloader.block_requests) == "1 requested"


def test_the_label_of_the_reorgs_says_that_each_miner_counts() -> None:
    sim = launch("pow", {}, 1)
    assert [view.label for view in sim.scenario.metric_views(sim) if view.name == "reorgs"] == ["miner reorgs"]
