"""Compares each stop of proof of work with the trace and the miners' state at that moment."""

from engine.base.duration import format_span
from engine.views.framing import Framer
from scenarios.pow.commentary.stories.attacks import FutileAttack, SelfishMining
from scenarios.pow.commentary.stories.double_spend import DoubleSpend
from scenarios.pow.commentary.stories.hash_power import COUNTED_BLOCKS, CatchUp, HashPower
from scenarios.pow.commentary.stories.partition import Heal, Partition
from scenarios.pow.commentary.stories.slow_network import Agreement, SlowNetwork
from scenarios.pow.protocol import notes
from scenarios.pow.queries import cluster
from scenarios.pow.screen.views import block_tree
from tests.support.moments import notes_of
from tests.support.stop_facts import assert_gives, checked_stops, numbers_in
from tests.support.told_stories import play_through, start_demo


def played(script, seconds, seed=1, **params):
    """Return the run, and its checked stops. Mining is sampled by default, because that takes less time."""
    driver = start_demo("pow", seed, script, **{"mining": "sampled", **params})
    return driver.sim, checked_stops(driver.sim, play_through(driver, seconds), CHECKS)


def notes_in(sim, story, kind):
    return [note for note in notes_of(sim, kind) if note.index >= story.start_event]


def sides_of(sim, story):
    return [[sim.agents[agent] for agent in side] for side in story.sides]


def confirmations_on(node, payment):
    """Count the confirmations of the transfer with the id `payment` on the active chain of `node`."""
    blocks = node.tree.ancestors(node.tree.tip)
    return next((depth for depth, one in enumerate(blocks, 1) if payment in [tx.id for tx in one.body.transfers]), 0)


def status_of(sim, block):
    """Return the status with which the main view draws `block`."""
    return next(one.status for one in block_tree(sim).blocks if one.id == block.id.hex())


# A partition and its heal


def check_fork(sim, story, stop):
    first, second = [max(side, key=lambda node: node.tree.tip.work).tree for side in sides_of(sim, story)]
    height = story.branches[0].base.height
    assert first.id_at(height) == second.id_at(height)
    assert len({first.id_at(height + 1), second.id_at(height + 1)} - {None}) == 2
    assert height == 0 or numbers_in(stop.text) == [height]


def check_ledgers(sim, story, stop):
    if None in story.payments:
        assert not numbers_in(stop.text)
        return
    sides, amounts = sides_of(sim, story), [payment.amount for payment in story.payments]
    assert_gives(stop.text, *amounts)
    assert len(set(amounts)) == 2
    for payment, own, other in zip(story.payments, sides, sides[::-1], strict=True):
        assert max(confirmations_on(node, payment.id) for node in own) >= 2
        assert not any(confirmations_on(node, payment.id) for node in other)


def check_lengths(sim, story, stop):
    assert_gives(stop.text, *[len(branch.blocks) for branch in story.followed_fork(sim).branches])


def check_reorg(sim, story, stop):
    reorgs = notes_in(sim, story, notes.LeftBranch)
    assert_gives(stop.text, max(note.data.depth for note in reorgs))
    assert set(story.sides[story.loser]) <= {note.agent for note in reorgs}
    if payment := story.payments[story.loser]:
        assert any(payment.id in note.data.transfers for note in notes_in(sim, story, notes.Reverted))


def check_followed_payment(sim, story, stop):
    reverted, chain = story.payments[story.loser], cluster.canonical_chain(sim)
    payment = reverted or story.payments[1 - story.loser]
    [block] = [one for one in chain.miner.tree.ancestors(chain.tip) if payment in one.body.transfers]
    assert_gives(stop.text, payment.amount, *[block.height] * bool(reverted))


def check_one_tip(sim, story, stop):
    [tip] = {node.tree.tip.id: node.tree.tip for node in cluster.running_miners(sim)}.values()
    assert_gives(stop.text, tip.height)


# A slow network, and the hash power


def check_new_fork(sim, story, stop):
    mined = {one.data.block: one for one in notes_in(sim, story, notes.Mined)}
    own, rival = mined[stop.note.data.block], mined[stop.note.data.rival]
    assert own.data.parent == rival.data.parent
    assert_gives(stop.text, sim.names[own.agent], own.data.height, format_span(own.time - rival.time))


def check_count_of_blocks(sim, story, stop):
    makers = [block.miner for block in cluster.found_blocks(sim) if block.time > story.start]
    assert_gives(stop.text, sim.names[story.miner], makers[:COUNTED_BLOCKS].count(story.miner), COUNTED_BLOCKS)


def check_lag(sim, story, stop):
    peer = next(node for node in sim.agents if story.target.id in node.tree.records)
    own = {block.id for block in sim.agents[story.agent].tree.ancestors(story.tip)}
    missing = {block.id for block in peer.tree.ancestors(story.target)} - own
    assert_gives(stop.text, story.name, len(missing))


def check_catch_up(sim, story, stop):
    assert_gives(stop.text, story.name, sim.agents[story.agent].tree.tip.height)


# Attacks


def payment_of(sim, story):
    [began] = notes_in(sim, story, notes.DoubleSpend)
    return began.data.transfer


def check_public_payment(sim, story, stop):
    if not stop.is_ending:
        included = [one.data for one in notes_in(sim, story, notes.Included) if one.agent != story.attacker]
        assert {one.height for one in included if payment_of(sim, story) in one.transfers} & set(numbers_in(stop.text))


def check_race(sim, story, stop):
    if stop.note:
        assert stop.note.data.transfer == payment_of(sim, story)
    if stop.tone == "warn":
        assert notes_in(sim, story, notes.Revealed) and not sim.agents[story.attacker].hidden


def check_outcome(sim, story, stop):
    merchant, payment = sim.agents[story.merchant], payment_of(sim, story)
    if stop.tone == "bad":
        assert merchant.merchant.losses == 1 and not any(confirmations_on(node, payment) for node in sim.agents)
    else:
        assert merchant.merchant.losses == 0 and confirmations_on(merchant, payment)
    assert numbers_in(Framer(sim).status().fraud) == [1] * merchant.merchant.losses


def check_private_block(sim, story, stop):
    assert status_of(sim, story.block) == "hidden"
    assert_gives(stop.text, story.name, story.block.height)


def check_selfish_race(sim, story, stop):
    assert (stop.tone == "warn") == (status_of(sim, story.block) == "canonical")


def check_attack_has_acted(sim, story, stop):
    assert story.attacker not in sim.lifecycle.yet_to_act
    assert_gives(stop.text, story.name)


CHECKS = {
    (Partition, "forks"): check_fork,
    (Partition, "confirms"): check_ledgers,
    (Heal, "open"): check_lengths,
    (Heal, "reverts"): check_reorg,
    (Heal, "follows_payment"): check_followed_payment,
    (Agreement, "agrees"): check_one_tip,
    (SlowNetwork, "forks"): check_new_fork,
    (HashPower, "counts"): check_count_of_blocks,
    (CatchUp, "open"): check_lag,
    (CatchUp, "catches_up"): check_catch_up,
    (DoubleSpend, "pays"): check_public_payment,
    (DoubleSpend, "ships_or_ends_race"): check_race,
    (DoubleSpend, "ships"): check_race,
    (DoubleSpend, "ends_race"): check_race,
    (DoubleSpend, "settles"): check_outcome,
    (DoubleSpend, "concludes"): check_outcome,
    (SelfishMining, "hides"): check_private_block,
    (SelfishMining, "races"): check_selfish_race,
    (FutileAttack, "acts"): check_attack_has_acted,
}
