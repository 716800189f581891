"""The reasons that `w` and `W` give in proof-of-work runs. The numbers come from the notes and the parameters."""

from itertools import islice

import pytest

from engine.base.commands.grammar import parse
from engine.base.duration import brief_duration, format_moment
from engine.runtime.events import KIND, MESSAGE, SENT, SOURCE, TARGET, TIME, Kind
from engine.runtime.observers.fault_kinds import FaultKind
from engine.tools.explanation.reasons.evidence import RunEvidence
from scenarios.pow.commentary.headlines import explained_headlines
from scenarios.pow.commentary.why import attacks
from scenarios.pow.commentary.why.delays import announcement_rule
from scenarios.pow.commentary.why.hash_power import PARTITION_RULE
from scenarios.pow.protocol import notes
from scenarios.pow.protocol.chain import short_id
from scenarios.pow.protocol.messages import GetData, Inv
from scenarios.pow.queries.cluster import canonical_chain
from scenarios.pow.queries.forks import competing_trees
from scenarios.pow.screen import views
from scenarios.registry import find
from tests.support.commentary import reasons_of
from tests.support.guilty_faults import history_of
from tests.support.moments import After, commanded, moment_when, notes_of, run_until
from tests.support.questions import Moment
from tests.support.stop_facts import assert_gives_in_order, numbers_in
from widgets.main_view.kinds.chain.forks import find_fork

pytestmark = pytest.mark.integration

PARTITION = "at 30s partition miner-[1-4] | *"
MAJORITY = ["at 10s hashpower miner-8 0.8", "at 20s double-spend miner-8 miner-1 2"]


def run_of(seed, script, **params):
    return history_of("pow", seed, script, 0, {"mining": "sampled", "transactions": 0, **params})


def mined(moment, block):
    """Return the note of the miner that has found the block with the short id `block`."""
    return next(one for one in notes_of(moment.sim, notes.Mined) if one.data.block == block)


def branch_of(moment, tip, length):
    """Return the notes of the last `length` blocks up to the one with the short id `tip`, oldest first."""
    note = mined(moment, tip)
    return [note] if length == 1 else [*branch_of(moment, note.data.parent, length - 1), note]


def tip_of(sim, agent):
    return sim.agents[agent].tree.tip


def test_a_partitioned_fork_has_the_lengths_that_the_tree_shows_and_no_stale_blocks():
    def has_stale_block(sim):
        sides = [tip_of(sim, 0), tip_of(sim, 4)]
        is_settled = all(tip_of(sim, agent).id == sides[agent // 4].id for agent in range(8))
        return is_settled and any(agent.reorgs for agent in sim.agents) and 0 < sides[0].height != sides[1].height > 0

    moment = moment_when(run_of(15760, ["at 0s partition miner-[1-4] | *"]), has_stale_block)
    tree = views.block_tree(moment.sim)
    fork = find_fork(tree, {block.id: block for block in tree.blocks})
    longer, shorter = [len(contender.blocks) for contender in fork.contenders]
    assert longer + shorter < len(notes_of(moment.sim, notes.Mined))
    text = moment.agent(canonical_chain(moment.sim).miner.name).points[-1]
    assert_gives_in_order(text, fork.height, longer, "50%", shorter, "50%")


def test_a_third_branch_on_two_sides_is_a_fork_within_one_side():
    run = run_of(15858, ["at 0s partition miner-[1-4] | *"])
    moment = moment_when(run, lambda sim: len(competing_trees(sim)) == 3)
    later = notes_of(moment.sim, notes.Mined)[-1]
    (reason,) = [one.reason for one in explained_headlines(moment.sim) if one.headline.texts[-1] == "Fork"]
    sides, tie, origin, *_ = [point.text for point in islice(reason(RunEvidence(moment.sim)), 3)]
    assert sides.startswith(PARTITION_RULE) and announcement_rule(moment.sim) not in sides + tie
    assert_gives_in_order(tie, "miner-1" if later.agent < 4 else "miner-5")
    assert_gives_in_order(origin, moment.sim.names[later.agent], later.data.block)


@pytest.mark.parametrize(("seed", "script"), [(1, []), (6, ["at 5s partition miner-[1-4] | *"])])
def test_a_reorg_says_how_its_own_two_branches_began(seed, script):
    run = run_of(seed, script, latency=1.5)
    for _ in range(4):
        moment = moment_when(run, After(notes.Reorg))
        reorg = notes_of(moment.sim, notes.Reorg)[-1].data
        left = branch_of(moment, reorg.left, reorg.depth)[0]
        joined = branch_of(moment, reorg.joined, reorg.height - left.data.height + 1)[0]
        earlier, later = sorted([left, joined], key=lambda one: one.time)
        answer = moment.note(notes.Reorg)
        assert_gives_in_order(
            answer.points[1],
            moment.sim.names[later.agent],
            later.data.block,
            format_moment(later.time),
            earlier.data.block,
            earlier.data.height,
            moment.sim.names[earlier.agent],
            brief_duration(later.time - earlier.time),
        )
        assert not answer.faults


def test_a_miner_has_its_reorg_until_it_has_a_later_block():
    run = run_of(1, [])
    moment = moment_when(run, After(notes.Reorg))
    reorg = notes_of(moment.sim, notes.Reorg)[-1]
    name = moment.sim.names[reorg.agent]
    assert_gives_in_order(moment.agent(name).points[0], format_moment(reorg.time), name, reorg.data.joined)
    later = moment_when(run, After(notes.Adopted, lambda one: one.agent == reorg.agent))
    assert format_moment(reorg.time) not in later.agent(name).text


def test_a_tie_has_no_messages_that_an_unrelated_crash_has_lost():
    run = run_of(16722, ["at 1s crash miner-3"])
    moment = moment_when(run, After(notes.Aside))
    answers = [moment.agent(name) for name in moment.sim.names if name != "miner-3"]
    tied = [answer for answer in answers if answer.text.startswith(moment.sim.params.fork_choice.describe_tie())]
    assert tied and not any(answer.faults or "miner-3" in answer.text for answer in tied)


def test_a_fork_says_how_the_rival_in_its_line_depends_on_the_missing_block():
    run = run_of(15823, ["at 0s partition miner-[1-4] | *"])
    moment = moment_when(run, After(notes.Fork, lambda one: one.data.height > 1 and not one.data.behind))
    fork = notes_of(moment.sim, notes.Fork)[-1].data
    first = branch_of(moment, fork.rival, fork.height)[0].data.block
    point = moment.note(notes.Fork).points[0]
    assert_gives_in_order(point, first, "height 1", fork.rival)


def test_tied_branches_do_not_merge_after_the_heal():
    def is_tied(sim):
        heights = {agent.tree.tip.height for agent in sim.agents}
        return len(heights) == 1 and len(competing_trees(sim)) == 2

    run = run_of(1, ["at 0s partition miner-[1-2] | *"], miners=4)
    run_until(run, is_tied)
    run.apply(parse("heal", {}))
    moment = Moment(run)
    assert len({agent.tree.tip.work for agent in moment.sim.agents}) == 1
    assert moment.status().points[0].startswith(moment.sim.params.fork_choice.describe_tie())


def test_a_lighter_branch_remains_after_the_heal_until_a_tip_is_announced():
    moment = moment_when(run_of(1, [PARTITION, "at 75s heal"], hashpower="zipf"), commanded("heal"))
    loser, best = min(moment.sim.agents, key=lambda agent: agent.tree.tip.height), canonical_chain(moment.sim).tip
    answer = moment.agent(loser.name)
    lag, link, rule = answer.points
    assert answer.faults == {FaultKind.PARTITION}
    assert_gives_in_order(lag, loser.name, loser.tree.tip.height)
    assert_gives_in_order(lag, short_id(best.id), best.height)
    assert_gives_in_order(link, loser.name, "t=30s t=75s")
    assert rule == announcement_rule(moment.sim)


def test_a_past_fork_has_the_partition_and_its_reorg_after_its_blocks_are_pruned():
    run = run_of(16377, ["at 20s partition miner-[1-2] | *", "at 120s heal"], retain=6, miners=4)
    run_until(run, commanded("heal"))
    height = canonical_chain(run.sim).tip.height
    moment = moment_when(run, lambda sim: sim.agents[0].tree.root.height > height)
    reorg = max(reversed(notes_of(moment.sim, notes.Reorg)), key=lambda one: one.data.depth)
    fork_height = branch_of(moment, reorg.data.left, reorg.data.depth)[0].data.height - 1
    partition = moment.note("partition").points[0]
    assert_gives_in_order(partition, "t=20s t=120s")
    lengths = moment.note(notes.Reorg, depth=reorg.data.depth).points[0]
    assert_gives_in_order(lengths, reorg.data.height - fork_height, fork_height, reorg.data.depth)


def test_a_partition_that_other_nodes_bridge_is_not_blamed_for_a_missing_block():
    run = run_of(1, ["at 0s partition miner-1 | miner-2"])
    run_until(run, After(notes.Mined, lambda one: one.agent == 1))
    moment = moment_when(run, After(notes.Adopted, lambda one: one.agent > 1))
    answer = moment.agent("miner-1")
    assert short_id(tip_of(moment.sim, 1).id) in answer.facts[0]
    assert 0 not in numbers_in(answer.text, "s"), "no point gives the start of the partition"


def test_a_new_latency_has_its_rule_and_nothing_about_an_earlier_partition():
    run = run_of(16006, [PARTITION, "at 90s heal", "at 110s latency 10s"])
    status = moment_when(run, commanded("latency")).status()
    assert_gives_in_order(status.points[0], "10s t=110s")
    assert FaultKind.PARTITION not in status.faults


def test_a_reason_that_gives_the_times_of_a_fault_reports_it_as_named():
    run = run_of(1, ["at 10s eclipse miner-2 miner-3"])
    moment = moment_when(run, After(notes.Eclipsed))
    assert moment.questions.about_agent(1).faults == {span.start.event for span in run.sim.fault_log.spans.active()}


def test_a_latency_of_some_links_names_their_miner_and_predicts_no_time():
    status = moment_when(run_of(16325, ["at 15s latency 18s miner-2 - *"]), commanded("latency")).status()
    assert_gives_in_order(status.points[0], "18s on 14 links of miner-2, since t=15s")
    assert "54s" not in status.text


def test_a_slow_miner_has_the_delay_that_its_request_really_has():
    def requests(sim):
        return [one for one in sim.calendar if one[SOURCE] == 3 and isinstance(one[MESSAGE], GetData)]

    moment = moment_when(run_of(16380, ["at 0s slow miner-4 20x"]), requests)
    (request,) = requests(moment.sim)
    _, relay, step = moment.agent("miner-4").points
    assert_gives_in_order(relay, "miner-4 t=0s")
    assert_gives_in_order(step, brief_duration(request[TIME] - request[SENT]))


@pytest.mark.slow
def test_fewer_blocks_are_explained_by_the_frozen_hash_power_alone():
    script = ["at 22s freeze miner-[1-5]", "at 30s skew miner-7 +500ms", "at 40s pay miner-6 miner-1 9"]
    status = moment_when(run_of(15131, script), After(notes.Mined, since=80)).status()
    assert_gives_in_order(status.points[0], "37.5%")
    assert "miner-7" not in status.text and FaultKind.SKEW not in status.faults


def test_a_restarted_miner_catches_up_with_headers():
    run = run_of(4, ["at 10s crash miner-2", "at 60s restart miner-2"])
    _, stop, _ = moment_when(run, commanded("restart")).agent("miner-2").points
    assert_gives_in_order(stop, "miner-2 t=10s t=60s")
    syncing = moment_when(run, lambda sim: sim.agents[1].downloader.pending_headers)
    headers, _, _ = syncing.agent("miner-2").points
    assert_gives_in_order(headers, "miner-2", len(syncing.sim.agents[1].downloader.pending_headers))


def test_loss_names_the_lost_announcement():
    def lost(sim):
        events = [one for one in sim.trace.ring if one[KIND] == Kind.LOST and isinstance(one[MESSAGE], Inv)]
        return [one for one in events if block.data.block in map(short_id, one[MESSAGE].blocks)]

    run = run_of(5, ["at 0s loss 60%"])
    block = notes_of(run_until(run, After(notes.Mined)), notes.Mined)[0]
    moment = moment_when(run, lost)
    finder, name = moment.sim.names[block.agent], moment.sim.names[lost(moment.sim)[-1][TARGET]]
    point = moment.agent(name).points[1]
    assert_gives_in_order(point, finder, name, block.data.block, "60%")


@pytest.mark.slow
def test_a_slow_clock_makes_a_node_ignore_new_blocks():
    run = run_of(7, ["at 0s skew miner-2 -100s"])
    moment = moment_when(run, After(notes.Reorg, lambda one: one.agent == 1))
    ahead = numbers_in(moment.note(notes.Reorg, by="miner-2").text, "s")
    assert any(99 <= seconds <= 100 for seconds in ahead), ahead


def test_a_majority_can_outgrow_the_others():
    share, _, rate = moment_when(run_of(3, MAJORITY[:1]), commanded("hashpower")).status().points
    assert_gives_in_order(rate, f"{100 * (7 / 8) / (1 - 0.8):.1f}%")
    assert_gives_in_order(share, "miner-8 80%")


def test_a_double_spend_has_its_race_while_it_lasts():
    moment = moment_when(run_of(3, MAJORITY), lambda sim: len(sim.agents[7].hidden) == 3)
    attacker = moment.sim.agents[7]
    lead = attacker.tree.tip.height - attacker.public_tip.height
    _, race, endurance = moment.agent("miner-8").points
    assert_gives_in_order(race, "2 confirmations", lead)
    assert_gives_in_order(endurance, "80% miner-8")


def test_a_successful_double_spend_has_the_shipment_and_the_winning_branch():
    reverted_at = run_until(run_of(3, MAJORITY), After(notes.Defrauded)).seconds
    run = run_of(3, [*MAJORITY, f"at {reverted_at + 1:.0f}s hashpower miner-8 0.125"])
    moment = moment_when(run, After(notes.Defrauded, plus=20))  # the status line first answers the command
    (shipped,), (win,), (fraud,) = (
        notes_of(moment.sim, kind) for kind in (notes.Shipped, notes.DoubleSpendWins, notes.Defrauded)
    )
    loss, race, _ = moment.status().points
    assert_gives_in_order(loss, format_moment(shipped.time), "2 confirmations", format_moment(fraud.time))
    assert_gives_in_order(race, "80%", win.data.blocks, win.data.against)


def test_an_eclipsed_node_mines_alone():
    run = run_of(6, ["at 10s eclipse miner-2 miner-3"])
    moment = moment_when(run, lambda sim: tip_of(sim, 0).height == tip_of(sim, 1).height + 4)
    rule, heights = moment.agent("miner-2").points
    assert_gives_in_order(rule, "miner-2 miner-3 t=10s")
    assert_gives_in_order(heights, "12.5%", tip_of(moment.sim, 1).height, tip_of(moment.sim, 0).height)


@pytest.mark.parametrize(
    ("mode", "action", "rule"),
    [
        ("selfish", After(notes.Mined, hidden=True), attacks.SELFISH_RULE),
        ("withholder", After(notes.Mined, hidden=True), attacks.WITHHOLDER_RULE),
        ("invalid-blocks", After(notes.Refusal), attacks.BLOCK_CHECK),
        ("invalid-transactions", After(notes.Refusal), attacks.TRANSACTION_CHECK),
    ],
    ids=["selfish", "withholder", "invalid-blocks", "invalid-transactions"],
)
def test_each_attack_has_its_rule(mode, action, rule):
    moment = moment_when(run_of(1, [f"at 1s byzantine miner-3 {mode}"], miners=4), action)
    assert moment.questions.about_agent(2).points[0].rule == rule


@pytest.mark.parametrize("name", ["hybrid", "finality"])
def test_the_scenarios_that_reuse_the_miners_have_no_reasons(name):
    assert reasons_of(find(name)()) is None


def test_a_reorg_after_a_heal_says_what_the_node_waited_for():
    run = run_of(33202, ["at 15s partition miner-1,miner-2,miner-3 | *", "at 65s heal"])
    run_until(run, commanded("heal"))
    moment = moment_when(run, After(notes.Reorg))
    _, link, rule = moment.note(notes.Reorg).points
    assert_gives_in_order(link, "t=15s t=65s")
    assert rule == announcement_rule(moment.sim)
