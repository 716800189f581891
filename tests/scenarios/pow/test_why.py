"""The reasons that `w` and `W` give in proof-of-work runs. The numbers come from the notes and the parameters."""

import re

import pytest

from engine.base.duration import SECOND, brief_duration, format_moment
from engine.base.plural import plural
from scenarios.pow import notes
from scenarios.pow.cluster import canonical_chain
from scenarios.reasons import reasons_of
from scenarios.registry import find
from tests.support.guilty_faults import history_of
from tests.support.questions import Moment

pytestmark = pytest.mark.integration

PARTITION = "at 30s partition miner-[1-4] | *"
MAJORITY = ["at 10s hashpower miner-8 0.8", "at 20s double-spend miner-8 miner-1 2"]


def moment_of(seed, script, until, **params):
    """Return a moment of the demo. Mining is sampled by default, which is much faster."""
    return Moment(history_of("pow", seed, script, until, {"mining": "sampled", **params}))


def notes_of(moment, kind, since=0, until=None):
    end = moment.sim.now if until is None else until * SECOND
    return [one for one in moment.sim.trace.notes if type(one.data) is kind and since * SECOND <= one.time <= end]


def blocks_by_side(moment, since, until=None):
    finders = [one.agent for one in notes_of(moment, notes.Mined, since, until)]
    return sum(agent < 4 for agent in finders), sum(agent >= 4 for agent in finders)


def test_a_partitioned_fork_has_the_blocks_of_each_side():
    moment = moment_of(15760, [PARTITION], 74)
    left, right = blocks_by_side(moment, 30)
    assert left != right
    assert moment.status().points[0] == (
        "No block crosses the partition, so each side mines on its own branch. Since t=30s, the side of miner-1 "
        f"(50% of the hash power) has found {left} blocks, and that of miner-5 (50%) has found {right}."
    )


@pytest.mark.slow
def test_tied_branches_do_not_merge_after_the_heal():
    moment = moment_of(15760, [PARTITION, "at 75s heal"], 75.5, mining="real")
    assert len({agent.tree.tip.work for agent in moment.sim.agents}) == 1
    assert moment.status().points[0].startswith("In a tie, a node keeps the branch that it had first.")


def test_a_lighter_branch_remains_after_the_heal_until_a_tip_is_announced():
    moment = moment_of(1, [PARTITION, "at 75s heal"], 75)
    loser = min(moment.sim.agents, key=lambda agent: agent.tree.tip.height)
    own, best = loser.tree.tip.height, canonical_chain(moment.sim).tip.height
    lag, link, rule = moment.agent(loser.name).points
    height = int(re.search(r"Since height (\d+)", lag)[1])
    assert f"{loser.name} has {own - height} blocks on its own branch, and lacks the {best - height} on" in lag
    assert link.endswith(f"to {loser.name} was cut by the partition from t=30s to t=75s.")
    assert rule.endswith("announces its tip to one random peer every 10s.")


def test_a_past_fork_has_the_partition_and_the_reorg_that_ended_it():
    moment = moment_of(15760, [PARTITION, "at 75s heal"], 125)
    reorg = max(notes_of(moment, notes.Reorg), key=lambda one: one.data.depth)
    left, right = blocks_by_side(moment, 30, 75)
    status = moment.status()
    assert status.question.startswith("Forked for")
    assert f"to t=75s, the side of miner-1 found {left} blocks, and that of miner-5 found {right}." in status.points[0]
    assert status.points[-1].endswith(f"had {reorg.data.depth}, and switched at {format_moment(reorg.time)}.")
    fork_height = int(re.search(r"since height (\d+)", status.points[-1])[1])
    assert f"had {reorg.data.height - fork_height} blocks since height" in status.points[-1]
    assert "cut by the partition from t=30s to t=75s" in moment.line(f"depth {reorg.data.depth}").text


@pytest.mark.slow
def test_a_one_way_partition_blocks_the_requests():
    moment = moment_of(2, ["at 5s partition miner-1 > *"], 60)
    assert "A download needs both directions" in moment.agent("miner-1").points[0]
    direct = moment_of(2, ["at 5s partition miner-1 > *"], 60, relay="direct")
    assert "crosses" not in direct.agent("miner-1").text


def test_a_slow_network_has_the_relay_time_against_the_block_rate():
    moment = moment_of(15007, ["at 20s latency 5s"], 120)
    count = len(notes_of(moment, notes.Mined, 20))
    relay, pace, _ = moment.status().points
    assert relay.endswith("At a latency of 5s, they take about 15s.")
    assert f"Since t=20s, miners found {count} blocks, one every {brief_duration(100 * SECOND // count)}." in pace


@pytest.mark.slow
def test_a_block_on_a_fork_is_explained_by_the_latency_and_not_by_an_earlier_partition():
    script = ["at 31s partition miner-[1-4] | *", "at 133s heal", "at 150s latency 10s"]
    moment = moment_of(15105, script, 202, mining="real")
    status = moment.status()
    missing, age = re.search(r"still lacked (\w+) .* had found (\S+) earlier", status.points[0]).groups()
    (found,) = [one for one in notes_of(moment, notes.Mined) if one.data.block == missing]
    assert age == brief_duration(notes_of(moment, notes.Fork)[-1].time - found.time)
    assert status.points[1].endswith("At a latency of 10s, they take about 30s.")
    assert "partition" not in status.text


@pytest.mark.slow
def test_fewer_blocks_are_explained_by_the_frozen_hash_power_alone():
    script = ["at 22s freeze miner-[1-5]", "at 30s skew miner-7 +500ms", "at 40s pay miner-6 miner-1 9"]
    status = moment_of(15131, script, 83, mining="real").status()
    assert "have 37.5% of the initial total, so a block takes 13.33s on average instead of 5s" in status.points[0]
    assert "clock" not in status.text


def test_a_restarted_miner_catches_up_with_headers():
    moment = moment_of(4, ["at 10s crash miner-2", "at 60s restart miner-2"], 60.3)
    behind = canonical_chain(moment.sim).tip.height - moment.sim.agents[1].tree.tip.height
    lag, stop, download = moment.agent("miner-2").points
    assert f"lacks {behind} blocks" in lag
    assert stop.endswith("miner-2 was down from t=10s to t=60s.")
    assert "requests the missing headers" in download


def test_loss_names_the_lost_step_of_the_relay():
    status = moment_of(5, ["at 10s loss 60%"], 30).status()
    assert "after at least 4.8s. After 6 tries" in status.text
    assert "(60% loss)" in status.points[-1]


@pytest.mark.slow
def test_a_slow_clock_makes_a_node_ignore_new_blocks():
    moment = moment_of(7, ["at 10s skew miner-2 -100s"], 80)
    assert "ignores a block that is dated more than 60s ahead" in moment.agent("miner-2").text
    assert re.search(r"it was (99\.\d+|100)s ahead for miner-2", moment.line("Reorg on miner-2").text)


def test_a_majority_mines_faster_than_the_others():
    moment = moment_of(3, MAJORITY[:1], 12)
    assert "With 80% of the hash power, miner-8 needs 1.43s" in moment.line("now has 80%").points[0]


def test_a_double_spend_has_its_race_while_it_lasts():
    moment = moment_of(3, MAJORITY, 25)
    attacker = moment.sim.agents[7]
    lead = attacker.tree.tip.height - attacker.public_tip.height
    _, race, endurance = moment.status().points
    assert f"the payment has 2 confirmations. It is {lead} blocks ahead" in race
    assert "faster than all others together" in endurance


def test_a_successful_double_spend_has_the_shipment_and_the_winning_branch():
    moment = moment_of(3, [*MAJORITY, "at 48s hashpower miner-8 0.125"], 70)
    (shipped,), (win,), (fraud,) = (
        notes_of(moment, kind) for kind in (notes.Shipped, notes.DoubleSpendWins, notes.Defrauded)
    )
    loss, race, _ = moment.status().points
    assert f"shipped at {format_moment(shipped.time)}, after 2 confirmations. At {format_moment(fraud.time)}," in loss
    assert f"With 80% of the hash power, it had {win.data.blocks} blocks against {win.data.against} at" in race


def test_a_weak_double_spender_gives_up_at_its_deficit():
    moment = moment_of(7, [], 50, attacker="double-spend", premined=0, attacker_share=0.1)
    end = notes_of(moment, notes.DoubleSpendEnds)[-1].data
    assert f"gives up when it is {end.against - end.blocks} blocks behind" in moment.line("Double spend failed").text


def test_an_eclipsed_node_mines_alone():
    moment = moment_of(6, ["at 10s eclipse miner-2 miner-3"], 50)
    finders = [one.agent for one in notes_of(moment, notes.Mined, 10)]
    own = finders.count(1)
    rule, count = moment.status().points
    assert rule.endswith("miner-2 has been eclipsed by miner-3 since t=10s.")
    assert f"has found {plural(own, 'block')}, and the others have found {len(finders) - own}." in count


@pytest.mark.parametrize(
    ("mode", "words"),
    [
        ("selfish", "publishes them as the others catch up"),
        ("withholder", "12.5% of the hash power that miner-3 has adds nothing"),
        ("invalid-blocks", "checks a block's proof of work"),
        ("invalid-transactions", "checks a transaction's signature"),
    ],
)
def test_each_attack_has_its_rule(mode, words):
    assert words in moment_of(1, [f"at 1s byzantine miner-3 {mode}"], 40).agent("miner-3").points[0]


def test_a_retarget_has_the_time_of_its_period():
    moment = moment_of(1, [], 60, retarget=4)
    first = notes_of(moment, notes.Retarget)[0]
    text = moment.line("Retarget", 0).text
    assert "so that they take 20s" in text and f"took {brief_duration(first.time)}." in text


@pytest.mark.parametrize("name", ["hybrid", "finality"])
def test_the_scenarios_that_reuse_the_miners_have_no_reasons(name):
    assert reasons_of(find(name)()) is None


def test_a_reorg_after_a_heal_says_what_the_node_waited_for():
    script = ["at 15s partition miner-1,miner-2,miner-3 | *", "at 65s heal"]
    moment = Moment(history_of("pow", 33202, script, 72, {}))
    assert "After a heal, a node waits for a new block" in moment.line("Reorg on miner-1").text
