"""The numbers in the reasons of pow. The numbers of one sentence differ, so a test fails if two are swapped.

Four miners find a block every 5s on average, and a message takes about 600ms. The times of the blocks are random, so
each test takes its numbers from the notes, or first states the blocks from which they follow.
"""

import re
from statistics import median_low

import pytest

from engine.base.duration import SECOND, brief_duration, format_moment
from engine.judge.harms import HarmPeriod, Measure, ReportedHarm
from engine.runtime.events import KIND, MESSAGE, SOURCE, Kind
from engine.tools.explanation.reasons.evidence import RunEvidence
from engine.tools.explanation.reasons.statements import Statement
from scenarios.pow.commentary.why.harms import explain_harm
from scenarios.pow.protocol import notes
from scenarios.pow.protocol.chain import short_id
from scenarios.pow.protocol.messages import GetData
from scenarios.pow.queries.cluster import canonical_chain
from tests.support.guilty_faults import history_of
from tests.support.moments import After, commanded, moment_when

pytestmark = pytest.mark.integration

TIMESTAMP = "A node ignores a block that is dated more than 60s ahead of its clock."
SELFISH = "A selfish miner keeps its blocks private, and publishes them as the others catch up."
PUBLICATION = "miner-4 publishes its branch when that has more work and the payment has 2 confirmations."


def run_of(*script, seed=1, **params):
    return history_of("pow", seed, list(script), 0, {"mining": "sampled", "miners": 4, "transactions": 0, **params})


def notes_of(moment, kind):
    return [one for one in moment.sim.trace.notes if type(one.data) is kind]


def blocks_of(moment):
    """Return the time (s), the miner and the height of each block that has been found."""
    mined = notes_of(moment, notes.Mined)
    return [(round(one.time / SECOND, 3), moment.sim.names[one.agent], one.data.height) for one in mined]


def harm_of(moment, measure, start):
    """Return the points about a harm that has lasted from `start` seconds until now, without the notes."""
    faults = moment.sim.fault_log.spans.between(0, moment.sim.now)
    period = HarmPeriod(ReportedHarm(measure), start * SECOND, moment.sim.now, faults, is_over=True)
    return [point.text for point in explain_harm(RunEvidence(moment.sim), period) if isinstance(point, Statement)]


def adopted(agent, height):
    return After(notes.Adopted, lambda one: (one.agent, one.data.height) == (agent, height))


# Mining


def test_a_miner_has_its_tip_and_its_share():
    moment = moment_when(run_of(), adopted(0, 3))
    found = notes_of(moment, notes.Found)[2]
    assert moment.agent("miner-1").points == [
        f"A miner builds on the best block that it has. miner-1 has {found.data.block} at height 3, which it received "
        f"at {format_moment(moment.sim.now)}.",
        "A miner finds blocks at random, at a rate that follows its hash power. miner-1 has 25% of the total.",
    ]
    assert moment.line(f"({found.data.block})").points == [
        f"One in {2 ** int(moment.sim.params.bits):,} hashes meets the target. {moment.sim.names[found.agent]} had "
        "25% of the hash power when it found one."
    ]


def test_the_share_of_a_slow_miner_names_its_slowdown():
    point = moment_when(run_of("at 0.1s slow miner-1 3x"), commanded("slow")).agent("miner-1").points[-1]
    assert point.endswith("miner-1 has 25% of the total. miner-1 has been 3× slower since t=0.1s.")


def test_a_crash_lowers_the_hash_power_and_leaves_the_miner_behind():
    _, rate, lag = moment_when(run_of("at 0s crash miner-2"), adopted(0, 2)).agent("miner-2").points
    assert rate == "The block rate follows the hash power of the running miners. They have 75% of the initial total."
    assert lag.endswith("miner-2 is 2 blocks behind the chain.")


def test_a_retarget_has_its_period_and_the_change_of_hash_power():
    run = run_of("at 3s hashpower miner-4 0.4", retarget=3, latency=0.001)
    moment = moment_when(run, After(notes.Retarget, lambda one: one.data.height == 6))
    first, second = notes_of(moment, notes.Retarget)
    took = second.time - first.time
    assert second.data.after / second.data.before == pytest.approx(15 * SECOND / took, rel=0.01)
    assert moment.line("Retarget at height 6").points == [
        "Every 3 blocks, the difficulty adjusts so that they take 15s, by a factor of at most 4. By their timestamps, "
        f"the last period took {brief_duration(took)}."
    ]
    assert harm_of(moment, Measure.WORK, 3)[0].endswith("The share of miner-4 changed to 40% at t=3s.")


@pytest.mark.parametrize("retain", [0, 6])
def test_the_count_of_stale_blocks_is_that_of_the_notes_in_the_stated_period(retain):
    moment = moment_when(run_of("at 0s latency 1.5s", retain=retain), adopted(0, 20))
    tip = canonical_chain(moment.sim).tip
    blocks, name, chain = notes_of(moment, notes.Mined), short_id(tip.id), set()
    parents = {one.data.block: one.data.parent for one in blocks}
    while name in parents:
        chain.add(name)
        name = parents[name]
    _, pace, stale = harm_of(moment, Measure.WORK, 0)
    root = short_id(moment.sim.agents[0].tree.root.id)
    start = next((one.time for one in blocks if one.data.block == root), 0)
    assert bool(start) == bool(retain)
    counted = [one.data.block for one in blocks if one.time > start]
    interval = brief_duration((moment.sim.now - start) // len(counted))
    assert f"Since {format_moment(start)}, miners found a block every {interval} on average." in pace
    assert (
        f"It lacks {len(set(counted) - chain)} of the {len(counted)} blocks found from {format_moment(start)}" in stale
    )


# Links and clocks


def test_latency_has_the_measured_relay_time():
    run = run_of("at 0s latency 4s")
    moment = moment_when(run, lambda sim: all(len(agent.arrivals) > 2 for agent in sim.agents))
    found = {one.data.block: one for one in notes_of(moment, notes.Mined)}
    delays = [
        time - found[short_id(block)].time
        for agent in moment.sim.agents
        for block, time in agent.arrivals.items()
        if found[short_id(block)].agent != agent.id
    ]
    assert min(delays) >= 3 * 4 * SECOND
    assert harm_of(moment, Measure.FORK, 0)[1].endswith(f"took a median of {brief_duration(median_low(delays))}.")


def test_loss_counts_the_requests_for_a_block_and_has_the_retry_rule():
    def requests(sim):
        sent = [one for one in sim.trace.ring if isinstance(one[MESSAGE], GetData) and one[SOURCE] == 0]
        return [one for one in sent if sent[0][MESSAGE].blocks[0] in one[MESSAGE].blocks]

    run = run_of("at 0s loss 100% miner-1 > *")
    moment = moment_when(run, lambda sim: len(requests(sim)) == 2)
    first, second = requests(moment.sim)
    assert first[KIND] == second[KIND] == Kind.LOST
    _, lost, rule = moment.agent("miner-1").points
    assert rule.startswith("A node repeats a request for a block")
    assert re.fullmatch(rf"Both request.* for {short_id(first[MESSAGE].blocks[0])} were lost\.", lost)


def test_a_slow_clock_sees_a_block_in_the_future_until_the_stated_limit():
    run = run_of("at 0s skew miner-1 -70s")
    moment = moment_when(run, After(notes.Mined))
    block = notes_of(moment, notes.Mined)[0]
    assert moment.agent("miner-1").points[1] == f"{TIMESTAMP} For miner-1, {block.data.block} is 70s ahead."
    later = moment_when(run, lambda sim: sim.now > block.time + (70 - 60) * SECOND)
    assert not later.sim.agents[0].tree.tip.height
    assert (
        f"{TIMESTAMP} When {block.data.block} was found, it was 70s ahead for miner-1." in later.agent("miner-1").points
    )


# Attacks


def test_a_withholder_counts_its_blocks():
    moment = moment_when(run_of("at 1s byzantine miner-3 withholder"), After(notes.Mined, hidden=True, count=2))
    assert moment.line("withholds").points[0].endswith("miner-3 then had 2 withheld blocks.")


def test_a_selfish_miner_that_is_well_ahead_keeps_its_lead():
    run = run_of(attacker="selfish", attacker_share=0.45)
    moment = moment_when(run, After(notes.Revealed, lambda _: len(run.sim.agents[3].hidden) > 1))
    count = len(moment.sim.agents[3].hidden)
    assert moment.line("withholds").points == [SELFISH]
    assert moment.line("publishes").text.endswith(
        f"miner-4 kept {count} blocks private at {format_moment(run.sim.now)}."
    )


def test_a_selfish_miner_wins_a_race():
    run = run_of(seed=2, attacker="selfish", gamma=0.9)
    moment = moment_when(run, adopted(0, 6))
    assert [name for _, name, height in blocks_of(moment) if height == 5] == [
        "miner-4",
        "miner-3",
        "miner-2",
        "miner-1",
    ]
    (revealed,) = notes_of(moment, notes.Revealed)
    stale, race = moment.agent("miner-4").points[1], moment.line("publishes").points[0]
    assert stale.endswith("From height 1 to 5, the others have 3 stale blocks, and miner-4 has 0.")
    assert race.endswith(f"They reached height 5, and miner-4 learned of it at {format_moment(revealed.time)}.")


def test_a_selfish_miner_overrides_a_rival():
    moment = moment_when(
        run_of(seed=4, attacker="selfish", attacker_share=0.35), After(notes.Mined, lambda one: one.data.height == 2)
    )
    assert [(name, height) for _, name, height in blocks_of(moment)] == [("miner-4", 1), ("miner-1", 1), ("miner-4", 2)]
    assert moment.line("publishes").text.endswith(
        f"leads a rival by one block, and so wins. miner-4 had reached height 2 at {format_moment(moment.sim.now)}."
    )


def test_a_double_spend_succeeds():
    run = run_of("at 0s hashpower miner-4 0.6", "at 1s double-spend miner-4 miner-1 2")
    moment = moment_when(run, After(notes.Defrauded))
    (shipped,), (win,) = notes_of(moment, notes.Shipped), notes_of(moment, notes.DoubleSpendWins)
    paid = next(
        one.data.height for one in notes_of(moment, notes.Included) if shipped.data.transfer in one.data.transfers
    )
    assert moment.line("ships the order").points == [
        f"A merchant ships when the payment has 2 confirmations on its own chain. The payment was at height {paid}, "
        f"and miner-1 had reached height {paid + 1}."
    ]
    assert moment.line("Reorg on miner-1").text.endswith(f"kept it private until {format_moment(win.time)}.")
    assert moment.line("Double spend succeeded").points[1] == (
        f"{PUBLICATION} With 60% of the hash power, it had {win.data.blocks} blocks against {win.data.against} at "
        f"{format_moment(win.time)}."
    )
