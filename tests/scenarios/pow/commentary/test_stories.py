"""The claims of the stories of proof of work, checked against the miners' state at each stop."""

import re
from collections import Counter

import pytest

from engine.base.duration import SECOND
from engine.views.framing import Framer
from scenarios.pow.protocol import notes
from scenarios.pow.queries import cluster
from scenarios.pow.queries.forks import fork_length
from scenarios.pow.screen.views import block_tree, main_view
from tests.support.stop_rules import check_stop
from tests.support.told_stories import check_rewinds_and_replay, play_through, press_through, start_demo
from widgets.main_view.layout import compose

ROW_CELLS = 102  # of a stop at 120 columns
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


def numbers_in(pattern, text):
    return [int(number) for number in re.search(pattern, text).groups()]


def notes_of(sim, kind, story):
    return [note for note in sim.trace.notes if type(note.data) is kind and note.index >= story.start_event]


def confirmations_on(node, payment):
    """Count the confirmations of the transfer with the id `payment` on the active chain of `node`."""
    blocks = node.tree.ancestors(node.tree.tip)
    return next((depth for depth, one in enumerate(blocks, 1) if payment in [tx.id for tx in one.body.transfers]), 0)


@pytest.mark.integration
def test_the_two_payments_of_a_partition_have_different_amounts():
    driver = start_demo("pow", 51244)
    text = next(one.told.stop.text for one in press_through(driver) if "ledgers" in one.told.stop.brief)
    first, second = re.findall(r"\$\d+", text)
    assert first != second


@pytest.mark.integration
def test_a_payment_that_is_mined_again_is_still_in_the_picture_at_the_end():
    driver = start_demo("pow", 5512, "at 14s partition miner-[1-4] | *; at 39.5s heal")
    story = next(story for told, story, _ in play_through(driver, 120) if "no block is final" in told.stop.text)
    marks = [mark for branch in story.followed_fork(driver.sim).branches for mark in branch.payments]
    assert "mined again" in str(marks)


def check_partition(sim, story, number, text):
    sides = [[sim.agents[agent] for agent in side] for side in story.sides]
    leaders = [max(side, key=lambda node: node.tree.tip.work).tree for side in sides]
    if number == 2:
        (height,) = numbers_in(r"after \S+ #(\d+)", text)
        assert leaders[0].id_at(height) == leaders[1].id_at(height)
        assert len({tree.id_at(height + 1) for tree in leaders} - {None}) == 2
    elif number == 3 and "own ledger" in text:
        assert None in story.payments
    elif number == 3:
        assert numbers_in(r"\$(\d+), \$(\d+)", text) == [payment.amount for payment in story.payments]
        for payment, own, other in zip(story.payments, sides, sides[::-1], strict=True):
            assert max(confirmations_on(node, payment.id) for node in own) >= 2
            assert not any(confirmations_on(node, payment.id) for node in other)


def check_heal(sim, story, number, text):
    if number == 2:
        (depth,) = numbers_in(r"reverted (\d+) block", text)
        reorgs = notes_of(sim, notes.LeftBranch, story)
        assert depth == max(note.data.depth for note in reorgs)
        assert set(story.sides[story.loser]) <= {note.agent for note in reorgs}
        reverted = [note.data.transfers for note in notes_of(sim, notes.Reverted, story)]
        assert "$" not in text or any(story.payments[story.loser].id in transfers for transfers in reverted)
    elif "mined again" in text:
        (height,) = numbers_in(r"in \S+ #(\d+)", text)
        block = cluster.canonical_chain(sim).miner.tree.block_at(height).body
        assert story.payments[story.loser] in block.transfers
        assert f"${story.payments[story.loser].amount} payment" in text


def check_double_spend(sim, story, number, text):
    merchant, attacker = sim.agents[0], sim.agents[7]
    payments = [note.data.transfer for note in notes_of(sim, notes.DoubleSpend, story)]
    if number == 2:
        (height,) = numbers_in(r"Block #(\d+)", text)
        included = [one.data for one in notes_of(sim, notes.Included, story) if one.agent != attacker.id]
        assert any(block.height == height and payments[0] in block.transfers for block in included)
    if "shipped the goods" in text:
        assert [note.data.transfer for note in notes_of(sim, notes.Shipped, story)] == payments
    if "published" in text:
        assert notes_of(sim, notes.Revealed, story)
        assert not attacker.hidden
    if "stood" in text or "failed" in text:
        assert confirmations_on(merchant, payments[0])
        assert not merchant.merchant.losses
    if "back and kept the goods" in text or "succeeded" in text:
        assert not any(confirmations_on(node, payments[0]) for node in sim.agents)
        assert merchant.merchant.losses == 1
    assert Framer(sim).status().fraud == ("1 double spend succeeded" if merchant.merchant.losses else "")


def check_slow_network(sim, story, number, text):
    if "started" in text:
        fork = sim.fault_log.stories.stops[-1].stop.note.data
        parents = {one.data.block: one.data.parent for one in notes_of(sim, notes.Mined, story)}
        assert parents[fork.block] == parents[fork.rival] and f"height {fork.height}," in text
    elif story.is_over:
        assert "3 messages take 30 s" in text


def check_agreement(sim, story, number, text):
    assert number == 1 or len({node.tree.tip.id for node in sim.agents}) == 1


def check_hash_power(sim, story, number, text):
    if number == 2:
        own, count = numbers_in(r"mined (\d+) of (\d+)", text)
        makers = [block.miner for block in cluster.found_blocks(sim) if block.time > story.start]
        assert makers[:count].count(7) == own


CHECKS = {
    "Partition": check_partition,
    "Heal": check_heal,
    "DoubleSpend": check_double_spend,
    "SlowNetwork": check_slow_network,
    "Agreement": check_agreement,
    "HashPower": check_hash_power,
}


def finished_stories(driver, arrivals):
    """Check each stop, and return the names of the stories that reached their last stop in time."""
    finished = set()
    for told, story, _ in arrivals:
        name = type(story).__name__
        check_stop(told.stop)
        assert len(told.stop.text) <= ROW_CELLS, told.stop.text
        if not told.is_missed:
            CHECKS[name](driver.sim, story, told.number, told.stop.text)
            if told.is_last:
                finished.add(name)
    return finished


@pytest.mark.parametrize(
    ("seeds", "needed"),
    [pytest.param(3, 3, marks=pytest.mark.integration), pytest.param(50, 45, marks=pytest.mark.slow)],
)
def test_the_suggested_faults_reach_their_last_stops(seeds, needed):
    counts = Counter()
    for seed in range(1, seeds + 1):
        driver = start_demo("pow", seed)
        counts.update(finished_stories(driver, press_through(driver)))
    assert min(counts[name] for name in CHECKS) >= needed, counts


@pytest.mark.integration
def test_a_heal_is_told_with_the_lengths_in_the_picture_and_the_payment_that_stood():
    driver = start_demo("pow", 75120, "at 20.291s partition miner-[1-4] | *; at 71.035s heal")
    driver.go_to_time(71_036_000)
    log = driver.sim.fault_log.stories
    drawn = [len(branch.blocks) for branch in log.current.followed_fork(driver.sim).branches]
    assert numbers_in(r"(\d+) blocks? against (\d+)", log.stops[-1].stop.text) == drawn
    driver.go_to_time(95 * SECOND)
    assert log.stops[-1].is_last and "payment stood" in log.stops[-2].stop.text


@pytest.mark.integration
def test_a_longer_branch_that_loses_is_told_and_drawn_with_its_work():
    driver = start_demo("pow", 2, "at 10s partition miner-[1-3] | *; at 300s heal", retarget=4)
    told, story, _ = next(one for one in play_through(driver, 320) if "reorg" in one.told.stop.text)
    view = main_view(driver.sim)
    lost, won = (view.parts[0].fork.branches[side] for side in (story.loser, 1 - story.loser))
    assert len(lost.blocks) > len(won.blocks) and lost.hashes < won.hashes
    assert lost.hashes == story.reverted.tip.work - story.reverted.base.work
    assert f"{won.hashes:,} hashes against {lost.hashes:,}" in told.stop.text
    drawn = "".join(text for line in compose(view.parts, 78, 10).lines for text, _ in line)
    assert f"work {won.hashes:,}" in drawn and f"work {lost.hashes:,}" in drawn


@pytest.mark.integration
def test_the_lag_of_a_restarted_miner_includes_its_losing_fork():
    script = "at 10s partition miner-[1-2] | *; at 70s crash miner-[1-2]; at 71s heal; at 90s restart miner-1"
    driver = start_demo("pow", 1, script)
    driver.go_to_time(90 * SECOND + 1)
    sim, story = driver.sim, driver.sim.fault_log.stories.current
    chain, own = story.followed_fork(sim).branches
    stated = numbers_in(r"lacked (\d+) blocks, and was on a losing", sim.fault_log.stories.stops[-1].stop.text)
    assert stated == [len(chain.blocks)] and own.blocks


@pytest.mark.integration
@pytest.mark.parametrize("seed", [1, 2, 3])
def test_the_first_partition_forks_a_shared_chain_deeper_than_the_control_run_does(seed):
    driver, control = start_demo("pow", seed), start_demo("pow", seed)
    arrivals = press_through(driver, "Partition the network", start_s=0)
    story = next(one.story for one in arrivals if one.told.is_last)
    control.go_to_time(driver.sim.now)
    assert story.branches[0].base.height >= 3 and fork_length(driver.sim) > fork_length(control.sim)


@pytest.mark.integration
def test_a_failed_double_spend_is_told_as_one():
    driver = start_demo("pow", 1, MINORITY_ATTACK)
    assert finished_stories(driver, play_through(driver, 250)) == {"DoubleSpend"}
    stops = [told.stop for told in driver.sim.fault_log.stories.stops]
    assert "gave up" in stops[3].brief
    assert stops[-1].text.startswith("The attack failed. In theory, 12% of the hash power")


@pytest.mark.integration
@pytest.mark.parametrize(
    ("script", "last"),
    [
        ("at 20s partition miner-[1-4] | *; at 20s heal", "agreed on"),
        (f"{MINORITY_ATTACK}; at 20s byzantine miner-8 honest", "ended before a public block had the payment"),
    ],
)
def test_an_immediate_repair_has_an_ending(script, last):
    *_, arrival = play_through(start_demo("pow", 1, script), 40)
    assert arrival.told.is_last
    assert last in arrival.told.stop.text


@pytest.mark.integration
@pytest.mark.parametrize(
    ("script", "name"),
    [
        (f"{MINORITY_ATTACK}; at 21s crash miner-1", "LostHashPower"),
        (f"{MINORITY_ATTACK}; at 21s partition miner-[1-4] | *", "Partition"),
        (f"{MINORITY_ATTACK}; at 21s crash miner-2", "DoubleSpend"),
        ("at 20s partition miner-1 | *; at 21s crash miner-1", "LostHashPower"),
        ("at 20s partition miner-[1-4] | *; at 21s byzantine miner-2 selfish", "SelfishMining"),
    ],
)
def test_a_second_fault_replaces_a_story_unless_an_attack_can_continue(script, name):
    driver = start_demo("pow", 1, script)
    list(play_through(driver, 22))
    assert type(driver.sim.fault_log.stories.current).__name__ == name


@pytest.mark.integration
@pytest.mark.parametrize("seed", [1, 2, 3])
def test_a_rewound_run_has_the_story_of_its_replay(seed):
    check_rewinds_and_replay("pow", seed, COMMANDS)


@pytest.mark.integration
def test_blocks_that_an_attacker_published_before_its_attack_are_no_fork():
    driver = start_demo("pow", 18180, "at 20s hashpower miner-8 0.8; at 36s double-spend miner-8 miner-1 2")
    driver.go_to_time(round(36.01 * SECOND))
    sim, tip = driver.sim, driver.sim.agents[7].tree.tip
    assert tip.height > cluster.canonical_chain(sim).tip.height
    assert fork_length(sim) == 0
    assert next(block.status for block in block_tree(sim).blocks if block.id == tip.id.hex()) == "canonical"
