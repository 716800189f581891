"""The numbers in the reasons of pow. The numbers of one sentence differ, so a test fails if two are swapped.

Four miners find a block every 5s on average, and a message takes about 600ms. The times of the blocks are random, so
each test takes its numbers from the notes, or first states the blocks from which they follow.
"""

from statistics import median_low

import pytest

from engine.base.duration import SECOND, brief_duration, format_moment
from engine.judge.harms import Measure
from engine.runtime.events import KIND, MESSAGE, SOURCE, Kind
from scenarios.pow.commentary.why.attacks import SELFISH_RULE
from scenarios.pow.commentary.why.delays import retry_rule
from scenarios.pow.protocol import notes
from scenarios.pow.protocol.chain import short_id
from scenarios.pow.protocol.messages import GetData
from scenarios.pow.queries.cluster import canonical_chain
from tests.support.guilty_faults import history_of
from tests.support.moments import After, commanded, moment_when, notes_of
from tests.support.stated_rules import past_harm
from tests.support.stop_facts import assert_gives_in_order

pytestmark = pytest.mark.integration


def run_of(*script, seed=1, **params):
    return history_of("pow", seed, list(script), 0, {"mining": "sampled", "miners": 4, "transactions": 0, **params})


def blocks_of(moment):
    """Return the time (s), the miner and the height of each block that has been found."""
    mined = notes_of(moment.sim, notes.Mined)
    return [(round(one.time / SECOND, 3), moment.sim.names[one.agent], one.data.height) for one in mined]


def adopted(agent, height):
    return After(notes.Adopted, lambda one: (one.agent, one.data.height) == (agent, height))


# Mining


def test_a_miner_has_its_tip_and_its_share():
    moment = moment_when(run_of(), adopted(0, 3))
    found = notes_of(moment.sim, notes.Found)[2]
    assert_gives_in_order(
        moment.agent("miner-1").text,
        "miner-1",
        found.data.block,
        "height 3",
        format_moment(moment.sim.now),
        "miner-1 25%",
    )
    assert_gives_in_order(
        moment.note(notes.Found, block=found.data.block).text,
        f"{2 ** int(moment.sim.params.bits):,}",
        moment.sim.names[found.agent],
        "25%",
    )


def test_the_share_of_a_slow_miner_names_its_slowdown():
    point = moment_when(run_of("at 0.1s slow miner-1 3x"), commanded("slow")).agent("miner-1").points[-1]
    assert_gives_in_order(point, "miner-1 25% miner-1 3× t=0.1s")


def test_a_crash_lowers_the_hash_power_and_leaves_the_miner_behind():
    _, rate, lag = moment_when(run_of("at 0s crash miner-2"), adopted(0, 2)).agent("miner-2").points
    assert_gives_in_order(rate, "75%")
    assert_gives_in_order(lag, "miner-2, 2 blocks behind")


def test_a_retarget_has_its_period_and_the_change_of_hash_power():
    run = run_of("at 3s hashpower miner-4 0.4", retarget=3, latency=0.001)
    moment = moment_when(run, After(notes.Retarget, lambda one: one.data.height == 6))
    first, second = notes_of(moment.sim, notes.Retarget)
    took = second.time - first.time
    assert second.data.after / second.data.before == pytest.approx(15 * SECOND / took, rel=0.01)
    assert_gives_in_order(moment.note(notes.Retarget).text, "3 blocks in 15s, factor 4", brief_duration(took))
    assert_gives_in_order(past_harm(moment.sim, Measure.WORK, 3)[0], "miner-4 40% t=3s")


@pytest.mark.parametrize("retain", [0, 6])
def test_the_count_of_stale_blocks_is_that_of_the_notes_in_the_stated_period(retain):
    moment = moment_when(run_of("at 0s latency 1.5s", retain=retain), adopted(0, 20))
    tip = canonical_chain(moment.sim).tip
    blocks, name, chain = notes_of(moment.sim, notes.Mined), short_id(tip.id), set()
    parents = {one.data.block: one.data.parent for one in blocks}
    while name in parents:
        chain.add(name)
        name = parents[name]
    _, pace, stale = past_harm(moment.sim, Measure.WORK, 0)
    root = short_id(moment.sim.agents[0].tree.root.id)
    start = next((one.time for one in blocks if one.data.block == root), 0)
    assert bool(start) == bool(retain)
    counted = [one.data.block for one in blocks if one.time > start]
    interval = brief_duration((moment.sim.now - start) // len(counted))
    assert_gives_in_order(pace, format_moment(start), interval)
    assert_gives_in_order(stale, len(set(counted) - chain), len(counted), format_moment(start))


# Links and clocks


def test_latency_has_the_measured_relay_time():
    run = run_of("at 0s latency 4s")
    moment = moment_when(run, lambda sim: all(len(agent.arrivals) > 2 for agent in sim.agents))
    found = {one.data.block: one for one in notes_of(moment.sim, notes.Mined)}
    delays = [
        time - found[short_id(block)].time
        for agent in moment.sim.agents
        for block, time in agent.arrivals.items()
        if found[short_id(block)].agent != agent.id
    ]
    assert min(delays) >= 3 * 4 * SECOND
    assert_gives_in_order(past_harm(moment.sim, Measure.FORK, 0)[1], brief_duration(median_low(delays)))


def test_loss_counts_the_requests_for_a_block_and_has_the_retry_rule():
    def requests(sim):
        sent = [one for one in sim.trace.ring if isinstance(one[MESSAGE], GetData) and one[SOURCE] == 0]
        return [one for one in sent if sent[0][MESSAGE].blocks[0] in one[MESSAGE].blocks]

    run = run_of("at 0s loss 100% miner-1 > *")
    moment = moment_when(run, lambda sim: len(requests(sim)) == 2)
    first, second = requests(moment.sim)
    assert first[KIND] == second[KIND] == Kind.LOST
    _, lost, rule = moment.agent("miner-1").points
    assert rule == retry_rule(moment.sim.agents[0])
    assert short_id(first[MESSAGE].blocks[0]) in lost


def test_a_slow_clock_sees_a_block_in_the_future_until_the_stated_limit():
    run = run_of("at 0s skew miner-1 -70s")
    moment = moment_when(run, After(notes.Mined))
    block = notes_of(moment.sim, notes.Mined)[0]
    assert_gives_in_order(moment.agent("miner-1").points[1], "60s miner-1", block.data.block, "70s")
    later = moment_when(run, lambda sim: sim.now > block.time + (70 - 60) * SECOND)
    assert not later.sim.agents[0].tree.tip.height
    assert_gives_in_order(later.agent("miner-1").text, "60s", block.data.block, "70s miner-1")


# Attacks


def test_a_withholder_counts_its_blocks():
    moment = moment_when(run_of("at 1s byzantine miner-3 withholder"), After(notes.Mined, hidden=True, count=2))
    assert_gives_in_order(moment.note(notes.Found, hidden=True).points[0], "miner-3, 2 blocks")


def test_a_selfish_miner_that_is_well_ahead_keeps_its_lead():
    run = run_of(attacker="selfish", attacker_share=0.45)
    moment = moment_when(run, After(notes.Revealed, lambda _: len(run.sim.agents[3].hidden) > 1))
    count = len(moment.sim.agents[3].hidden)
    assert moment.note(notes.Found, hidden=True).points == [SELFISH_RULE]
    assert_gives_in_order(moment.note(notes.Revealed).text, "miner-4", count, format_moment(run.sim.now))


def test_a_selfish_miner_wins_a_race():
    run = run_of(seed=2, attacker="selfish", gamma=0.9)
    moment = moment_when(run, adopted(0, 6))
    assert [name for _, name, height in blocks_of(moment) if height == 5] == [
        "miner-4",
        "miner-3",
        "miner-2",
        "miner-1",
    ]
    (revealed,) = notes_of(moment.sim, notes.Revealed)
    stale, race = moment.agent("miner-4").points[1], moment.note(notes.Revealed).points[0]
    assert_gives_in_order(stale, "heights 1 to 5: others 3, miner-4 0")
    assert_gives_in_order(race, "height 5, miner-4", format_moment(revealed.time))


def test_a_selfish_miner_overrides_a_rival():
    moment = moment_when(
        run_of(seed=4, attacker="selfish", attacker_share=0.35), After(notes.Mined, lambda one: one.data.height == 2)
    )
    assert [(name, height) for _, name, height in blocks_of(moment)] == [("miner-4", 1), ("miner-1", 1), ("miner-4", 2)]
    assert_gives_in_order(moment.note(notes.Revealed).text, "miner-4, height 2", format_moment(moment.sim.now))


def test_a_double_spend_succeeds():
    run = run_of("at 0s hashpower miner-4 0.6", "at 1s double-spend miner-4 miner-1 2")
    moment = moment_when(run, After(notes.Defrauded))
    (shipped,), (win,) = notes_of(moment.sim, notes.Shipped), notes_of(moment.sim, notes.DoubleSpendWins)
    paid = next(
        one.data.height for one in notes_of(moment.sim, notes.Included) if shipped.data.transfer in one.data.transfers
    )
    assert_gives_in_order(moment.note(notes.Shipped).text, "2 confirmations", paid, "miner-1", paid + 1)
    assert_gives_in_order(moment.note(notes.Reorg, by="miner-1").text, format_moment(win.time))
    assert_gives_in_order(
        moment.note(notes.Defrauded).points[1],
        "miner-4, 2 confirmations, 60%",
        win.data.blocks,
        win.data.against,
        format_moment(win.time),
    )
