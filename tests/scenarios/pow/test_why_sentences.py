"""The numbers in the reasons of pow. The numbers of one sentence differ, so a test fails if two are swapped.

Four miners find a block every 5s on average, and a message takes about 600ms. The times of the blocks are random, so
each test first states those from which its numbers follow.
"""

import pytest

from engine.base.duration import SECOND, format_moment
from engine.runtime.events import KIND, MESSAGE, SOURCE, Kind
from engine.tools.explanation.reasons.evidence import RunEvidence
from engine.tools.explanation.reasons.harms import HarmPeriod, Measure, ReportedHarm
from scenarios.pow import notes
from scenarios.pow.chain import short_id
from scenarios.pow.messages import GetData
from scenarios.pow.why.harms import explain_harm, explain_tolerance
from tests.support.guilty_faults import history_of
from tests.support.questions import Moment

pytestmark = pytest.mark.integration

FIRST_BLOCKS = [(0.141, "miner-2", 1), (2.019, "miner-4", 2), (4.729, "miner-3", 3)]  # of seed 1 without faults

RELAY = "A block reaches a peer after an inv, a getdata and the block itself."
FORKS = "The chain forks when a block is found before the previous one arrives."
RETRY = "A node repeats a request for a block after at least 4.8s. After 6 tries, it waits for a new announcement."
TIMESTAMP = "A node ignores a block that is dated more than 60s ahead."
ECLIPSE = "An eclipsed node accepts messages only from its attackers, which send it none."
SELFISH = "A selfish miner keeps its blocks private, and publishes them as the others catch up."
PUBLICATION = "miner-4 publishes its branch when that has more work and the payment has 2 confirmations."


def moment_at(until, *script, seed=1, **params):
    params = {"mining": "sampled", "miners": 4, "transactions": 0, **params}
    return Moment(history_of("pow", seed, list(script), until, params))


def notes_of(moment, kind):
    return [one for one in moment.sim.trace.notes if type(one.data) is kind]


def times_of(moment, kind):
    return [round(one.time / SECOND, 3) for one in notes_of(moment, kind)]


def blocks_of(moment):
    """Return the time (s), the miner and the height of each block that has been found."""
    mined = notes_of(moment, notes.Mined)
    return [(round(one.time / SECOND, 3), moment.sim.names[one.agent], one.data.height) for one in mined]


def arrival_of(moment, name, block):
    """Return when the miner `name` received the block with the short id `block`, in seconds."""
    arrivals = moment.sim.agents[moment.sim.ids[name]].arrivals
    return next(round(time / SECOND, 3) for one, time in arrivals.items() if short_id(one) == block)


def harm_of(moment, measure, start, end, *, is_over=True):
    """Return the points about a harm between `start` and `end` seconds."""
    faults = moment.sim.fault_log.spans.between(0, moment.sim.now)
    period = HarmPeriod(ReportedHarm(measure), start * SECOND, end * SECOND, faults, is_over)
    return list(explain_harm(RunEvidence(moment.sim), period))


# Mining


def test_a_miner_has_its_tip_and_its_search_time():
    moment = moment_at(7)
    assert blocks_of(moment) == FIRST_BLOCKS
    assert arrival_of(moment, "miner-1", "3934") == 6.608
    assert moment.agent("miner-1").points == [
        "A node follows the block with the most work that it has. miner-1 has 3934 at height 3, which it received at "
        "t=6.61s.",
        "A block takes 4,096 hashes on average. With 25% of the hash power, miner-1 needs 20s for that many.",
    ]
    assert moment.line("mines block 3934").points == [
        "One in 4,096 hashes meets the target. miner-3 had 25% of the hash power, and found one at t=4.73s, 2.71s "
        "after its parent."
    ]


def test_a_slow_miner_needs_longer_for_the_same_hashes():
    assert moment_at(0.1, "at 0s slow miner-1 3x").agent("miner-1").points[-1] == (
        "A block takes 4,096 hashes on average. With 25% of the hash power and 3× the usual time for each hash, "
        "miner-1 needs 60s for that many."
    )


def test_a_crash_lowers_the_block_rate_and_leaves_the_miner_behind():
    moment = moment_at(7, "at 2s crash miner-2", retarget=8)
    assert blocks_of(moment) == FIRST_BLOCKS
    assert moment.agent("miner-2").points[1] == (
        "The block rate follows the hash power. The running miners have 75% of the initial total, so a block takes "
        "6.67s on average instead of 5s."
    )
    assert moment.agent("miner-2").points[2].startswith("No miner waits for miner-2, whose tip is 2 blocks below")


def test_a_retarget_has_its_period_and_the_change_of_hash_power():
    moment = moment_at(25, "at 3s hashpower miner-4 0.4", retarget=3)
    assert [(time, height) for time, _, height in blocks_of(moment) if height % 3 == 0][::2] == [
        (4.729, 3),
        (24.257, 6),
    ]
    assert moment.line("Retarget at height 6").points == [
        "Every 3 blocks, the difficulty adjusts so that they take 15s, by a factor of at most 4. By their timestamps, "
        "the last period took 19.53s."
    ]
    assert harm_of(moment, Measure.WORK, 3, 20)[0] == (
        "The block rate follows the total hash power. That changed at t=3s, when miner-4 got a share of 40%."
    )


def test_the_next_retarget_is_at_a_multiple_of_its_period():
    moment = moment_at(3, "at 3s hashpower miner-4 0.4", retarget=2)
    assert blocks_of(moment) == FIRST_BLOCKS[:2]
    assert moment.line("now has 40%").points[2] == "The difficulty adjusts every 2 blocks, next at height 4."


# Partitions


def test_a_partition_has_the_share_and_the_blocks_of_each_side():
    moment = moment_at(37, "at 3s partition miner-1 | *")
    assert blocks_of(moment)[2:] == [
        (4.729, "miner-3", 3),
        (24.895, "miner-3", 4),
        (28.53, "miner-2", 5),
        (36.651, "miner-3", 6),
    ]
    assert moment.agent("miner-1").points == [
        "No block crosses the partition, so each side mines on its own branch. Since t=3s, the side of miner-2 (75% of "
        "the hash power) has found 4 blocks, and that of miner-1 (25%) has found 0.",
        "A node mines on the best block that it has received. miner-1 is at height 1, and lacks 5 blocks up to 1b2b "
        "at height 6.",
    ]


def test_a_healed_partition_has_the_branches_and_the_reorg():
    script = "at 0s partition miner-1,miner-2 | *", "at 30s heal"
    before, after = (moment_at(time, *script, seed=2, hashpower="zipf") for time in (30.5, 40))
    assert blocks_of(after)[:7] == [
        (1.354, "miner-4", 1),
        (6.142, "miner-2", 1),
        (15.947, "miner-2", 2),
        (20.268, "miner-1", 3),
        (21.727, "miner-2", 3),
        (26.661, "miner-1", 4),
        (35.755, "miner-4", 2),
    ]
    assert before.agent("miner-4").points[0] == (
        "A node switches to a branch with more work only when it has the blocks. Since height 0, miner-4 has 1 block "
        "on its own branch, and lacks the 4 on that of f257."
    )
    assert after.line("mines block 1549").points[0] == (
        "A miner builds on the best block that it has. At t=35.75s, miner-4 still lacked 87d8 (height 1), which "
        "miner-2 had found 29.61s earlier."
    )
    assert times_of(after, notes.Reorg)[-1] == 39.962
    assert arrival_of(after, "miner-3", "87d8") == 39.962
    assert after.line("Reorg on miner-3").points[:2] == [
        "A node switches to the branch with more work. With f59b, found at t=20.27s, the other branch had 3 blocks "
        "since height 0. miner-3 had 2, and switched at t=39.96s.",
        "miner-3 received 87d8 (height 1) of that branch at t=39.96s, 33.82s after miner-2 had found it.",
    ]
    # The chain lacks the first block of miner-4, and that of miner-2 at height 3.
    assert harm_of(after, Measure.WORK, 1, 35)[:2] == [
        "No block crosses a partition, so each side mines on its own branch. From t=0s to t=30s, the side of miner-1 "
        "found 5 blocks, and that of miner-3 found 1.",
        "Only the branch with the most work counts. It lacks 2 of the 6 blocks found from t=1s to t=35s.",
    ]


# Links and clocks


def test_latency_has_the_relay_time_and_the_block_rate():
    moment = moment_at(30, "at 3s latency 4s")
    assert [time for time, _, _ in blocks_of(moment)][2:] == [4.729, 24.895, 28.53]
    assert moment.status().points[:2] == [
        f"{RELAY} At a latency of 4s, they take about 12s.",
        f"{FORKS} Since t=3s, miners found 3 blocks, one every 9s. Those that arrived took a median of 12s.",
    ]
    assert harm_of(moment, Measure.FORK, 3, 25)[1].startswith(
        f"{FORKS} From t=3s to t=25s, miners found 2 blocks, one every 11s."
    )


def test_a_relay_crosses_a_link_twice_in_one_direction():
    moment = moment_at(0.1, "at 0s latency 2s miner-2 > miner-1", "at 0s latency 4s miner-1 > miner-2")
    assert next(explain_tolerance(RunEvidence(moment.sim))) == (
        f"{RELAY} At a latency of 4s (2s back), they take about 10s."
    )


def test_loss_counts_the_requests_for_a_block():
    moment = moment_at(20, "at 1s loss 50%")
    sent = [one for one in moment.sim.trace.ring if isinstance(one[MESSAGE], GetData) and one[SOURCE] == 2]
    kinds = [one[KIND] for one in sent if "f287" in map(short_id, one[MESSAGE].blocks)]
    assert (len(kinds), kinds.count(Kind.DELIVER)) == (4, 2)
    assert moment.status().points[1] == f"{RETRY} miner-3 sent 4 requests for f287, of which 2 arrived."


def test_a_restarted_miner_waits_for_the_blocks_that_it_has_requested():
    moment = moment_at(10, "at 0s crash miner-2", "at 8s restart miner-2")
    assert len(moment.sim.agents[1].downloader.block_requests) == 2
    assert moment.agent("miner-2").points[-1] == f"miner-2 waits for 2 requested blocks. {RETRY}"


def test_a_slow_clock_sees_a_block_in_the_future():
    moment = moment_at(8, "at 3s skew miner-2 -100s")
    assert blocks_of(moment) == FIRST_BLOCKS
    assert [short_id(block) for block in moment.sim.agents[1].orphans] == ["3934"]
    lag, rejection = moment.agent("miner-2").points
    assert lag.endswith("at height 1, and lacks 1 of the 2 blocks up to 3934 at height 3.")
    # The clock of miner-2 shows -92s.
    assert rejection == f"{TIMESTAMP} The timestamp of 9b4d is 94.02s ahead of the clock of miner-2."
    assert list(explain_tolerance(RunEvidence(moment.sim))) == [f"{TIMESTAMP} The clocks differ by 100s."]


def test_a_slow_clock_has_delayed_a_block_that_it_now_accepts():
    moment = moment_at(15.5, "at 3s skew miner-2 -70s")
    assert blocks_of(moment) == FIRST_BLOCKS
    assert f"{TIMESTAMP} When 3934 was found, it was 70s ahead for miner-2." in moment.agent("miner-2").points


# Attacks


def test_an_eclipse_has_the_blocks_of_the_victim_and_of_the_others():
    moment = moment_at(29, "at 3s eclipse miner-2 miner-3")
    assert [name for time, name, _ in blocks_of(moment) if time > 3] == ["miner-3", "miner-3", "miner-2"]
    assert moment.agent("miner-2").points[1] == (
        "It mines alone, with 25% of the hash power. In that time, it has found 1 block, and the others have found 2."
    )
    assert moment.line("is eclipsed").points == [
        f"{ECLIPSE} So it receives no blocks, and mines alone with 25% of the hash power."
    ]
    assert moment.line("miner-2 mines").points[1] == f"{ECLIPSE} miner-2 had been eclipsed since t=3s."


def test_a_withholder_counts_its_blocks():
    moment = moment_at(25, "at 1s byzantine miner-3 withholder")
    assert blocks_of(moment)[2:] == [(4.729, "miner-3", 3), (24.895, "miner-3", 3)]
    assert moment.line("withholds").points[0].endswith("miner-3 then had 2 withheld blocks.")


def test_a_selfish_miner_that_is_well_ahead_keeps_its_lead():
    moment = moment_at(41, attacker="selfish", attacker_share=0.45)
    # It has found the heights 2 to 9, and answers the public block at height 4 with its own.
    assert blocks_of(moment)[-2:] == [(38.904, "miner-2", 4), (40.151, "miner-4", 9)]
    revealed = format_moment(notes_of(moment, notes.Revealed)[-1].time)
    assert moment.line("withholds").points == [f"{SELFISH} The branch of miner-4 reached height 9 at t=40.15s."]
    assert moment.line("publishes").points[0].endswith(f"miner-4 kept 5 blocks private at {revealed}.")


def test_a_selfish_miner_wins_a_race():
    moment = moment_at(60, seed=2, attacker="selfish", gamma=0.9)
    assert [name for _, name, height in blocks_of(moment) if height == 5] == [
        "miner-4",
        "miner-3",
        "miner-2",
        "miner-1",
    ]
    assert times_of(moment, notes.Revealed) == [41.609]
    stale, race = moment.agent("miner-4").points[1], moment.line("publishes").points[0]
    assert stale.endswith("From height 1 to 5, the others have 3 stale blocks, and miner-4 has 0.")
    assert race.endswith("They reached height 5, and miner-4 learned of it at t=41.61s.")


def test_a_selfish_miner_overrides_a_rival():
    moment = moment_at(6.8, seed=4, attacker="selfish", attacker_share=0.35)
    assert blocks_of(moment) == [(0.101, "miner-4", 1), (1.107, "miner-1", 1), (6.713, "miner-4", 2)]
    assert moment.line("publishes").points[0].endswith("At t=6.71s, miner-4 had height 2 against 1.")


def test_a_double_spend_succeeds():
    script = "at 0s hashpower miner-4 0.6", "at 1s double-spend miner-4 miner-1 2"
    during, after = (moment_at(time, *script) for time in (10, 28.2))
    # The payment is in the second public block.
    assert [(time, height) for time, name, height in blocks_of(after) if name != "miner-4"] == [
        (0.141, 1),
        (4.729, 2),
        (24.895, 3),
    ]
    assert blocks_of(during)[-1] == (9.397, "miner-4", 6)
    assert during.agent("miner-4").points[1] == f"{PUBLICATION} It is 4 blocks ahead, and sees 1 confirmation."
    assert blocks_of(after)[-2] == (24.378, "miner-4", 10)
    ends = [times_of(after, kind) for kind in (notes.DoubleSpendWins, notes.Shipped, notes.Defrauded)]
    assert ends == [[26.377], [26.688], [28.106]]
    assert after.line("ships the order").points == [
        "A merchant ships when the payment has 2 confirmations on its own chain. The payment was at height 2, and "
        "miner-1 reached height 3 at t=26.69s."
    ]
    assert blocks_of(after)[1] == (1.144, "miner-4", 1)
    assert after.line("Reorg on miner-1").points[2] == (
        "miner-4 found feae at t=1.14s, and kept it private until t=26.38s."
    )
    assert after.status().points[:2] == [
        "A node follows the most work, even if that reverts a confirmed payment. miner-1 shipped at t=26.69s, after 2 "
        "confirmations. At t=28.11s, it switched to a branch without the payment.",
        f"{PUBLICATION} With 60% of the hash power, it had 10 blocks against 3 at t=26.38s.",
    ]


def test_a_double_spender_gives_up():
    moment = moment_at(44, attacker="double-spend", premined=0, attacker_share=0.1, confirmations=3)
    assert [height for _, name, height in blocks_of(moment) if name == "miner-4"] == [1]
    assert times_of(moment, notes.DoubleSpendEnds) == [43.761]
    # The payment is in the second public block, and the deficit is the first at which (1/9)^deficit is below 1e-6.
    point = moment.line("ships the order").points[0]
    assert point.startswith(
        "A merchant ships when the payment has 3 confirmations on its own chain. The payment was at height 2, and "
        "miner-1 reached height 4 at t="
    )
    assert moment.line("Double spend failed").points == [
        "With 10% of the hash power, miner-4 gives up when it is 7 blocks behind. At t=43.76s, it had 1 block against "
        "8 of the others."
    ]
