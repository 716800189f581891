"""The stories of stopped miners, bad links and attacks, checked against the trace and the miners' state."""

import re

import pytest

from engine.base.duration import SECOND
from engine.declarations.obstacles import Reach
from engine.declarations.stories import obstacle_of
from engine.runtime.stories.harm import has_stopped_work
from engine.views.framing import Framer
from engine.views.verdict import verdict_headline
from scenarios.pow.protocol import notes
from scenarios.pow.queries import cluster
from scenarios.pow.screen.views import block_tree
from tests.support.fault_coverage import fault_and_repair, faults_of, second_fault_for
from tests.support.stop_rules import check_stop
from tests.support.told_stories import play_through, start_demo

pytestmark = pytest.mark.integration


def stops(script, until, seed=1, **params):
    """Yield the run and the text at each stop."""
    driver = start_demo("pow", seed, script, **{"mining": "sampled", **params})
    for told, *_ in play_through(driver, until):
        assert not told.is_missed
        check_stop(told.stop)
        yield driver.sim, told.stop.text


def texts(script, until, seed=1, **params):
    return [text for _, text in stops(script, until, seed, **params)]


def notes_of(sim, kind):
    return [note for note in sim.trace.notes if type(note.data) is kind]


def number_in(pattern, text):
    return float(re.search(pattern, text).group(1).replace(",", ""))


@pytest.mark.parametrize("fault", ["crash", "freeze"])
def test_stopped_miners_slow_the_blocks_at_a_fixed_difficulty(fault):
    first, _, last = texts(f"at 20s {fault} miner-1,miner-2", 120)
    assert f"The {fault} stopped 25% of the hash power" in first
    assert "rose to 6.7 s" in last and "never lowers the difficulty" in last


def slowed_seconds(script, **params):
    """Return those of the first 400 seconds at which an obstacle slows the run."""
    sim, seconds = start_demo("pow", params.pop("seed", 1), script, mining="sampled", transactions=0, **params).sim, []
    for second in range(1, 401):
        sim.run(until=second)
        if (obstacle := obstacle_of(sim)) and obstacle.reach is Reach.SLOWS:
            seconds.append(second)
    return seconds


def test_a_large_loss_of_hash_power_is_an_obstacle_until_a_restart_or_a_retarget():
    assert slowed_seconds("at 20.5s crash miner-[1-4]; at 300.5s restart *") == list(range(21, 301))
    assert slowed_seconds("at 20.5s crash miner-1") == []
    adjusted = slowed_seconds("at 20.5s crash miner-[1-4]", retarget=8)
    assert adjusted == list(range(21, adjusted[-1] + 1)) and adjusted[-1] < 250


@pytest.mark.parametrize("seed", [1, 3, 4])
def test_the_miners_converge_under_a_mild_loss(seed):
    assert slowed_seconds("at 20s loss 5%", seed=seed) == []


def test_a_larger_share_of_the_hash_power_also_speeds_up_the_blocks():
    told = texts("at 20s hashpower miner-8 0.8; at 320s hashpower miner-8 0.125", 321, transactions=0)
    sim = start_demo("pow", 1, "at 20s hashpower miner-8 0.8", mining="sampled", transactions=0).sim
    sim.run(until=320)
    measured = 300 / sum([block.time > 20 * SECOND for block in cluster.found_blocks(sim)])
    assert number_in(r"time became ([\d.]+) s", told[0]) == pytest.approx(measured, rel=0.2)
    assert told[-1].endswith("time became 5 s.")


def test_the_told_difficulty_is_that_of_the_retarget():
    for sim, text in stops("at 1s crash miner-[1-4]", 400, retarget=20, transactions=0):
        if "difficulty" in text:
            retarget = notes_of(sim, notes.Retarget)[-1].data
            assert f"#{retarget.height}, the difficulty fell from {retarget.before:,} to {retarget.after:,}" in text
            return
    pytest.fail("No stop was about the difficulty")


def test_the_expected_time_between_blocks_agrees_with_a_long_run():
    script = "at 0s crash miner-[1-3]; at 0s slow miner-4 x4"
    driver = start_demo("pow", 1, script, mining="sampled", transactions=0)
    driver.go_to_time(4000 * SECOND)
    mined = sum([cluster.mined_count(driver.sim, node) for node in cluster.miners(driver.sim)])
    assert cluster.mean_find_time(driver.sim) == pytest.approx(driver.sim.now / mined, rel=0.15)


@pytest.mark.parametrize(
    ("fault", "repair", "kept"), [("crash", "restart", "on disk"), ("freeze", "thaw", "peers announce")]
)
def test_a_miner_that_returns_catches_up(fault, repair, kept):
    driver = start_demo("pow", 1, f"at 20s {fault} miner-3; at 100s {repair} miner-3", mining="sampled")
    driver.go_to_time(100 * SECOND - 1)
    node = cluster.miner(driver.sim, 2)
    height, lag = node.tree.tip.height, cluster.blocks_behind(driver.sim, node)
    arrivals = play_through(driver, 130)
    first = next(arrivals).told.stop.text
    assert kept in first and f"lacked {lag + 1} blocks, and was on a losing fork" in first
    assert number_in(r"reached block #(\d+)", next(arrivals).told.stop.text) == node.tree.tip.height >= height + lag


@pytest.mark.parametrize("fault", ["partition miner-1 > *", "partition * > miner-1", "loss 100% miner-1 - *"])
def test_no_block_crosses_a_link_that_is_closed_in_either_direction(fault):
    told = list(stops(f"at 20s {fault}; at 250s heal; at 250s loss 0%", 251))
    sim, first = told[0]
    assert "split 12% to 88%" in first
    assert ("both directions" in first) == (">" in fault)
    assert told[-1][1].startswith("The network healed at")
    own = [one.id for one in cluster.found_blocks(sim) if one.miner == 0 and one.time > 20 * SECOND]
    assert own and all(cluster.miner(sim, 1).arrivals.get(key, sim.now) >= 250 * SECOND for key in own)


def test_a_branch_whose_miners_crash_after_a_heal_is_not_reverted():
    script = "at 50s partition miner-3 | *; at 190s heal; at 190.1s crash miner-1,miner-2,miner-[4-8]"
    told = texts(script, 230, seed=101, mining="real")
    assert any("stopped 87.5% of the hash power" in text for text in told)
    assert not any("reorg" in text for text in told)


def test_an_attacker_that_lacks_public_blocks_is_not_said_to_lead():
    script = "at 49.551s double-spend miner-8 miner-1 2; at 59.185s latency 8s"
    (text,) = [text for text in texts(script, 130, seed=98892, confirmations=2) if "published" in text]
    assert "4 blocks against 4" in text and "seemed ahead" in text and "more work" not in text


def test_no_chance_is_given_for_a_share_that_changed_during_the_attack():
    script = "at 20s hashpower miner-8 0.8; at 36s double-spend miner-8 miner-1 6; at 55s hashpower miner-8 0.05"
    last = texts(script, 80, seed=101, mining="real")[-1]
    assert "between 5% and 80% of the hash power" in last and "in theory" not in last


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_only_a_new_fork_that_a_healthy_network_would_have_avoided_is_told(seed):
    ages = []
    for sim, text in stops("at 20s loss 40%", 140, seed):
        if "started" in text:
            fork = sim.fault_log.stories.stops[-1].stop.note
            rival = next(one for one in notes_of(sim, notes.Mined) if one.data.block == fork.data.rival)
            own = next(one for one in notes_of(sim, notes.Mined) if one.data.block == fork.data.block)
            assert own.data.parent == rival.data.parent
            ages.append((fork.time - rival.time) / SECOND)
            assert number_in(r"found there ([\d.]+) s earlier", text) == pytest.approx(ages[0], abs=0.06)
    assert ages[0] > 6 * 0.6
    assert f"arrive is {0.6**3:.0%}" in text


@pytest.mark.parametrize(
    ("fault", "rule"),
    [
        ("loss 100% miner-1 - miner-2", "stayed connected"),
        ("loss 30% miner-1 - miner-2", "stayed connected"),
        ("latency 10s miner-1 - miner-2", "can only cause a fork"),
        ("duplicate 30%", "that it already has"),
        ("skew miner-1 +7s", "differed by 7 s"),
        ("slow miner-1 x2", "time became 5.3 s"),
    ],
)
def test_a_fault_without_a_response_ends_with_its_rule(fault, rule):
    _, last = texts(f"at 20s {fault}", 100)
    assert rule in last


@pytest.mark.parametrize(("seed", "share"), [(1, 0.125), (2, 0.125), (1, 0.45), (2, 0.45)])
def test_a_selfish_miners_race_ends_as_the_chain_has_it(seed, share):
    for sim, text in stops(f"at 10s hashpower miner-8 {share}; at 10s byzantine miner-8 selfish", 300, seed):
        if "kept its block" in text:
            (block, *_) = [one for one in block_tree(sim).blocks if one.status == "hidden"]
            assert f"#{block.height} private" in text
        elif "published" in text:
            (status,) = [one.status for one in block_tree(sim).blocks if one.id == block.id]
            assert ("which won" in text) == (status == "canonical")
        elif "In theory" in text:
            assert ("does not pay" in text) == (share < 1 / 3)
            return
    pytest.fail("The race had no end")


@pytest.mark.parametrize(
    ("mode", "kind", "status"),
    [
        ("withholder", None, "hidden"),
        ("invalid-blocks", notes.RefusedBlock, "invalid"),
        ("invalid-transactions", notes.RefusedTransfer, ""),
    ],
)
def test_a_futile_attack_is_told_when_it_acts(mode, kind, status):
    told = stops(f"at 20s byzantine miner-3 {mode}", 400)
    next(told)
    sim, text = next(told)
    assert 2 not in sim.lifecycle.yet_to_act
    if kind:
        assert any(
            text.startswith(f"{sim.names[one.agent]} rejected") and one.data.why in text for one in notes_of(sim, kind)
        )
    if status:
        assert any(block.status == status and block.maker == 2 for block in block_tree(sim).blocks)
    sim, _ = next(told)
    assert sim.fault_log.stories.stops[-1].is_last and Framer(sim).headline().tone == "good"


@pytest.mark.parametrize(
    ("fault", "params", "obstacle"),
    [
        ("crash *", {}, "No miner is running"),
        ("loss 100%", {}, "The miners are split into 8 sides"),
        ("freeze miner-1,miner-5", {"topology": "ring"}, "No block can cross between miners 2–4 and miners 6–8"),
        ("partition miner-1 > *", {"relay": "direct"}, "Blocks cross in only one direction"),
        ("skew miner-2 -100s", {}, "miner-2 ignores the new blocks"),
        ("eclipse miner-4 miner-7", {}, "miner-4 gets no blocks"),
    ],
)
def test_no_stop_is_green_behind_an_obstacle(fault, params, obstacle):
    for sim, _ in stops(f"at 20s {fault}; at 21s duplicate 30%", 60, **params):
        assert obstacle_of(sim).texts()[0].startswith(obstacle)
        assert Framer(sim).headline().tone != "good"
    assert has_stopped_work(sim) and obstacle in verdict_headline(sim).texts[0]


@pytest.mark.slow
@pytest.mark.parametrize("fault", faults_of("pow"))
def test_each_fault_and_its_repair_reach_a_conclusion(fault):
    assert [one.is_concluded for one in fault_and_repair("pow", 1, fault, mining="sampled")] == [True, True]
    stacked = fault_and_repair("pow", 2, fault, second_fault_for("pow", 2, fault), mining="sampled")
    assert not any(stop.tone == "good" and stop.has_stopped_work for one in stacked for stop in one.stops)
