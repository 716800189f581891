"""The stories of proof of work. `stop_checks.py` compares each stop with the run, and stories.txt has the wording."""

from collections import Counter

import pytest

from engine.base.duration import SECOND
from engine.declarations.obstacles import Reach
from engine.declarations.stories import obstacle_of
from engine.runtime.stories.harm import has_stopped_work
from engine.views.framing import Framer
from engine.views.verdict import verdict_headline
from scenarios.pow.checks.formulas import double_spend_probability
from scenarios.pow.commentary.stories.attacks import SelfishMining
from scenarios.pow.commentary.stories.double_spend import DoubleSpend
from scenarios.pow.commentary.stories.hash_power import HashPower, LostHashPower
from scenarios.pow.commentary.stories.partition import Heal, Partition
from scenarios.pow.commentary.stories.slow_network import Agreement, SlowNetwork
from scenarios.pow.protocol import notes
from scenarios.pow.queries import cluster
from scenarios.pow.queries.forks import fork_length
from scenarios.pow.screen.views import block_tree, main_view
from tests.scenarios.pow.commentary.stop_checks import CHECKS, played, status_of
from tests.support.demos import demo
from tests.support.fault_coverage import fault_and_repair, faults_of, second_fault_for
from tests.support.moments import notes_of
from tests.support.stop_facts import assert_gives, checked_stops, numbers_in, play_to
from tests.support.told_stories import check_rewinds_and_replay, play_through, press_through, start_demo
from widgets.main_view.layout import compose

pytestmark = pytest.mark.integration

SUGGESTED = Partition, Heal, SlowNetwork, Agreement, HashPower, DoubleSpend
MINORITY_ATTACK = "at 20s double-spend miner-8 miner-1 2"
COMMANDS = (
    "partition miner-[1-4] | *",
    "partition miner-2 | *",
    "heal",
    "crash miner-3",
    "restart *",
    "loss 30%",
    "byzantine miner-2 selfish",
    "byzantine miner-4 invalid-blocks",
    "latency 10s",
    "hashpower miner-8 0.7",
    "double-spend miner-8 miner-1 2",
    "byzantine miner-8 honest",
)


def suggested(seed, title=None, start_s=10):
    """Return the run, and its checked stops, to which `N` leads."""
    driver = start_demo("pow", seed)
    return driver.sim, checked_stops(driver.sim, press_through(driver, title, start_s), CHECKS)


def without_payments(script, seed=1, **params):
    """Return a demo that tells no stories, for a long run."""
    sim = demo("pow", seed, mining="sampled", transactions=0, **params)
    for line in script.split("; "):
        sim.apply(line)
    return sim


@pytest.mark.parametrize(
    ("seeds", "needed"), [([2], 1), pytest.param(range(1, 51), 45, marks=pytest.mark.slow)], ids=["one", "many"]
)
def test_the_suggested_faults_reach_their_last_stops(seeds, needed):
    counts = Counter()
    for seed in seeds:
        counts.update({type(one.story) for one in suggested(seed)[1] if one.told.is_last and not one.told.is_missed})
    assert min(counts[story] for story in SUGGESTED) >= needed, counts


@pytest.mark.parametrize("seed", [1, *[pytest.param(seed, marks=pytest.mark.slow) for seed in (2, 3)]])
def test_a_rewound_run_has_the_story_of_its_replay(seed):
    check_rewinds_and_replay("pow", seed, COMMANDS)


@pytest.mark.parametrize(
    ("script", "story"),
    [
        (f"{MINORITY_ATTACK}; at 21s crash miner-1", LostHashPower),
        (f"{MINORITY_ATTACK}; at 21s partition miner-[1-4] | *", Partition),
        (f"{MINORITY_ATTACK}; at 21s crash miner-2", DoubleSpend),
        ("at 20s partition miner-1 | *; at 21s crash miner-1", LostHashPower),
        ("at 20s partition miner-[1-4] | *; at 21s byzantine miner-2 selfish", SelfishMining),
    ],
)
def test_a_second_fault_replaces_a_story_unless_an_attack_can_continue(script, story):
    *_, last = played(script, 22)[1]
    assert type(last.story) is story


@pytest.mark.parametrize(
    ("fault", "params", "reach", "agents"),
    [
        ("crash *", {}, Reach.ALL, ()),
        ("loss 100%", {}, Reach.SOME, ()),
        ("freeze miner-1,miner-5", {"topology": "ring"}, Reach.SOME, ()),
        ("partition miner-1 > *", {"relay": "direct"}, Reach.SOME, ()),
        ("skew miner-2 -100s", {}, Reach.SOME, (1,)),
        ("eclipse miner-4 miner-7", {}, Reach.SOME, (3,)),
    ],
)
def test_no_stop_is_green_behind_an_obstacle(fault, params, reach, agents):
    sim, stops = played(f"at 5s {fault}; at 6s duplicate 30%", 45, transactions=0, **params)
    assert {Framer(sim).headline().tone == "good" for _ in stops} == {False}
    obstacle = obstacle_of(sim)
    assert (obstacle.reach, obstacle.agents) == (reach, agents)
    assert has_stopped_work(sim) and any(text in verdict_headline(sim).texts[0] for text in obstacle.texts())


@pytest.mark.slow
@pytest.mark.parametrize("fault", faults_of("pow"))
def test_each_fault_and_its_repair_reach_a_conclusion(fault):
    assert [one.is_concluded for one in fault_and_repair("pow", 1, fault, mining="sampled")] == [True, True]
    stacked = fault_and_repair("pow", 2, fault, second_fault_for("pow", 2, fault), mining="sampled")
    assert not any(stop.tone == "good" and stop.has_stopped_work for one in stacked for stop in one.stops)


# A partition and its heal


def test_the_two_payments_of_a_partition_have_different_amounts():
    first, second = play_to(suggested(51244)[1], "Partition.confirms").story.payments
    assert first.amount != second.amount


@pytest.mark.parametrize("seed", [1, *[pytest.param(seed, marks=pytest.mark.slow) for seed in (2, 3)]])
def test_the_first_partition_forks_a_shared_chain_deeper_than_the_control_run_does(seed):
    (sim, stops), control = suggested(seed, "Partition the network", start_s=0), demo("pow", seed)
    story = play_to(stops, "Partition.confirms").story
    control.run_to(sim.now)
    assert story.branches[0].base.height >= 3 and fork_length(sim) > fork_length(control)


def test_a_payment_that_is_mined_again_is_still_in_the_picture_at_the_end():
    sim, stops = played("at 14s partition miner-[1-4] | *; at 39.5s heal", 120, 5512, mining="real")
    story = play_to(stops, "Heal.concludes").story
    marks = story.followed_fork(sim).branches[1 - story.loser].payments
    assert f"${story.payments[story.loser].amount}" in [mark.badge for mark in marks]


def test_a_heal_that_reverts_no_payment_follows_the_one_that_stood():
    _, stops = played("at 20.291s partition miner-[1-4] | *; at 71.035s heal", 95, 75120, mining="real")
    story = play_to(stops, "Heal.follows_payment").story
    assert story.payments[story.loser] is None and next(stops).told.is_last


def test_a_longer_branch_that_loses_is_told_and_drawn_with_its_work():
    sim, stops = played("at 10s partition miner-[1-3] | *; at 300s heal", 320, 2, retarget=4, mining="real")
    reorg = play_to(stops, "Heal.reverts")
    story, view = reorg.story, main_view(sim)
    lost, won = (view.parts[0].fork.branches[side] for side in (story.loser, 1 - story.loser))
    assert len(lost.blocks) > len(won.blocks) and lost.hashes < won.hashes
    assert lost.hashes == story.reverted.tip.work - story.reverted.base.work
    drawn = " ".join(["".join(text for text, _ in line) for line in compose(view.parts, 78, 10).lines])
    for text in reorg.text, drawn:
        assert_gives(text, won.hashes, lost.hashes)


@pytest.mark.parametrize("fault", ["partition miner-1 > *", "partition * > miner-1", "loss 100% miner-1 - *"])
def test_no_block_crosses_a_link_that_is_closed_in_either_direction(fault):
    sim, stops = played(f"at 20s {fault}; at 250s heal; at 250s loss 0%", 251, transactions=0)
    assert_gives(play_to(stops, "Partition.open").text, "12%", "88%")
    play_to(stops, "Heal.open")
    own = [one.id for one in cluster.found_blocks(sim) if one.miner == 0 and one.time > 20 * SECOND]
    assert own and all(cluster.miner(sim, 1).arrivals.get(key, sim.now) >= 250 * SECOND for key in own)


def test_a_branch_whose_miners_crash_after_a_heal_is_not_reverted():
    script = "at 50s partition miner-3 | *; at 190s heal; at 190.1s crash miner-1,miner-2,miner-[4-8]"
    sim, stops = played(script, 230, transactions=0)
    assert_gives(play_to(stops, "LostHashPower.open").text, "87.5%")
    assert Heal in sim.fault_log.stories.begun and Heal not in [type(one.story) for one in stops]


# The hash power


@pytest.mark.parametrize("fault", ["crash", "freeze"])
def test_stopped_miners_slow_the_blocks_at_a_fixed_difficulty(fault):
    first, _, last = played(f"at 5s {fault} miner-1,miner-2", 60)[1]
    assert_gives(first.text, "25%")
    assert last.source == "LostHashPower.concludes" and numbers_in(last.text, "s") == [round(5 / 0.75, 1)]


def test_the_told_difficulty_is_that_of_the_retarget():
    sim, stops = played("at 1s crash miner-[1-4]", 400, retarget=20, transactions=0)
    stop = play_to(stops, "LostHashPower.concludes").stop
    [retarget] = notes_of(sim, notes.Retarget)
    assert stop.note == retarget and retarget.data.after < retarget.data.before
    assert_gives(stop.text, retarget.data.height, retarget.data.before, retarget.data.after)


def slowed_seconds(script, **params):
    """Return those of the first 400 seconds at which an obstacle slows the run."""
    sim, seconds = without_payments(script, **params), []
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


@pytest.mark.parametrize(
    ("script", "seconds"),
    [("at 0s crash miner-[1-3]; at 0s slow miner-4 x4", 2000), ("at 0s hashpower miner-8 0.8", 200)],
)
def test_the_told_time_between_blocks_agrees_with_a_long_run(script, seconds):
    sim = without_payments(script, relay="direct")
    sim.run(until=seconds)
    measured = seconds / sum([cluster.mined_count(sim, node) for node in cluster.miners(sim)])
    assert cluster.mean_find_time(sim) / SECOND == pytest.approx(measured, rel=0.2)
    told = [number for one in played(script, 40, transactions=0)[1] for number in numbers_in(one.text, "s")]
    assert pytest.approx(cluster.mean_find_time(sim) / SECOND, abs=0.05) in told


@pytest.mark.parametrize(("fault", "repair"), [("crash", "restart"), ("freeze", "thaw")])
def test_a_miner_that_returns_on_a_losing_fork_catches_up(fault, repair):
    sim, stops = played(f"at 20s {fault} miner-3; at 100s {repair} miner-3", 130)
    story = play_to(stops, "CatchUp.open").story
    assert not cluster.canonical_chain(sim).holds(story.tip.id, story.tip.height)
    assert next(stops).stop.tone == "good" and sim.agents[2].tree.tip.height >= story.target.height


# A slow network


def test_a_lossy_network_tells_a_fork_that_a_healthy_one_would_have_avoided():
    sim, stops = played("at 20s loss 40%", 140)
    fork = play_to(stops, "SlowNetwork.forks").stop.note
    rival = next(one for one in notes_of(sim, notes.Mined) if one.data.block == fork.data.rival)
    assert fork.time - rival.time > 6 * sim.params.latency * SECOND
    assert_gives(play_to(stops, "SlowNetwork.repeats").text, 3, f"{0.6**3:.0%}")


def test_a_slow_network_tells_the_time_of_the_three_messages_of_a_block():
    assert_gives(play_to(played("at 5s latency 10s", 140)[1], "SlowNetwork.repeats").text, 3, "30 s")


# Attacks


def test_a_failed_double_spend_is_told_as_one():
    _, stops = played(MINORITY_ATTACK, 250, mining="real")
    assert isinstance(play_to(stops, "DoubleSpend.ends_race").stop.note.data, notes.DoubleSpendEnds)
    last = play_to(stops, "DoubleSpend.concludes")
    assert last.stop.tone == "good"
    assert_gives(last.text, "12%", 2, f"{double_spend_probability(1 / 8, 2, 1):.0%}")


def test_an_attacker_that_lacks_public_blocks_is_not_said_to_lead():
    script = "at 49.551s double-spend miner-8 miner-1 2; at 59.185s latency 8s"
    driver = start_demo("pow", 98892, script, mining="sampled", confirmations=2)
    stops = [one.told.stop for one in play_through(driver, 130) if isinstance(one.story, DoubleSpend)]
    text = next(stop.text for stop in stops if stop.tone == "warn")
    assert numbers_in(text) == [4, 4] and driver.sim.params.fork_choice.words.more not in text


def test_a_share_that_changed_during_the_attack_is_given_as_a_range_without_a_chance():
    script = "at 20s hashpower miner-8 0.8; at 36s double-spend miner-8 miner-1 6; at 55s hashpower miner-8 0.05"
    last = play_to(played(script, 80, 101, mining="real")[1], "DoubleSpend.concludes")
    assert sorted(numbers_in(last.text, "%")) == [5, 80]


def test_blocks_that_an_attacker_published_before_its_attack_are_no_fork():
    sim = demo("pow", 18180)
    sim.apply("at 20s hashpower miner-8 0.8")
    sim.apply("at 36s double-spend miner-8 miner-1 2")
    sim.run(until=36.01)
    tip = sim.agents[7].tree.tip
    assert tip.height > cluster.canonical_chain(sim).tip.height
    assert fork_length(sim) == 0 and status_of(sim, tip) == "canonical"


@pytest.mark.parametrize(("seed", "share"), [(1, 0.125), (2, 0.125), (1, 0.45), (2, 0.45)])
def test_selfish_mining_is_a_warning_only_if_it_pays(seed, share):
    _, stops = played(f"at 10s hashpower miner-8 {share}; at 10s byzantine miner-8 selfish", 300, seed, transactions=0)
    assert (play_to(stops, "SelfishMining.concludes").stop.tone == "warn") == (share > 1 / 3)


@pytest.mark.parametrize(
    ("mode", "kind", "status"),
    [
        ("withholder", None, "hidden"),
        ("invalid-blocks", notes.RefusedBlock, "invalid"),
        ("invalid-transactions", notes.RefusedTransfer, ""),
    ],
)
def test_a_futile_attack_is_told_when_it_acts(mode, kind, status):
    sim, stops = played(f"at 20s byzantine miner-3 {mode}", 400)
    text = play_to(stops, "FutileAttack.acts").text
    if kind:
        assert any(sim.names[one.agent] in text and one.data.why in text for one in notes_of(sim, kind))
    if status:
        assert any(block.status == status and block.maker == 2 for block in block_tree(sim).blocks)
    assert next(stops).told.is_last and Framer(sim).headline().tone == "good"
