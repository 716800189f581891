"""Hybrid consensus: when blocks are finalized, what each Byzantine behaviour breaks, and the screen."""

from typing import Any

import pytest

from app.entry.commandline.check.checks import CHECKS, Check
from app.entry.commandline.check.subject import Subject
from app.runs.live.tutorials.headless import play_headless
from engine.declarations.obstacles import Reach
from engine.declarations.stories import obstacle_of
from engine.protocols.replicated import Request
from engine.simulation import Simulation
from scenarios.hybrid import screen
from scenarios.hybrid.commentary.tutorials import PARTITION
from scenarios.hybrid.protocol.casper import Vote
from scenarios.hybrid.protocol.committee import STOP_CLIENT, CommitteeNode, Entry
from scenarios.hybrid.queries import canonical_node, nodes, proven_offences
from scenarios.hybrid.scenario import Hybrid
from scenarios.launch import launch
from scenarios.pbft.protocol.embedded import embedded_params
from tests.scenarios.hybrid.planted import FollowsWork, HalfIsEnough, VotesAgain
from tests.scenarios.hybrid.support import QUICK, played
from tests.support.headlines import headline
from tests.support.invariants import violated
from widgets.main_view.layout import compose

COMMITTEE: dict[str, Any] = {"mode": "committee", "transactions": 0.1}
HALVES = "at 0s partition miner-1,miner-2,v1,v2 | *"
REWRITES = "at 0s hashpower miner-4 0.6\nat 0s byzantine miner-4 rewriter"
BREAKS = {mode_spec.name: set(mode_spec.breaks or ()) for mode_spec in Hybrid.misbehaviours}


def lasting_violations(sim: Simulation) -> set[str]:
    """Return the invariants that are violated in each of four checks, 5 s apart."""
    found = []
    for _ in range(4):
        found.append(set(violated(sim)))
        sim.run(until=sim.seconds + 5)
    return set.intersection(*found)


def kinds(sim: Simulation) -> list[str]:
    return [note.kind for note in sim.trace.notes]


# --- the gadget -------------------------------------------------------------------------------------


@pytest.mark.integration
def test_the_last_checkpoint_is_justified_and_its_parent_is_finalized_once() -> None:
    sim = played(checkpoint_every=4)
    found = sim.metrics()
    assert found["justified_height"] == found["height"] // 4 * 4 == found["finalised_height"] + 4
    assert kinds(sim).count("finalised") == found["finalised_height"] // 4 > 3


@pytest.mark.integration
def test_finality_stalls_with_over_a_third_silent_and_then_recovers() -> None:
    assert not lasting_violations(played("at 0s byzantine v1,v2 silent", 100, validators=6))
    sim = played("at 0s byzantine v1,v2,v3 silent\nat 150s byzantine * honest", 120, validators=7)
    assert obstacle_of(sim).reach is Reach.ALL
    assert lasting_violations(sim) == {"finality-follows"}
    sim.run(until=220)
    assert not lasting_violations(sim)


@pytest.mark.integration
@pytest.mark.parametrize(
    ("mode", "words"), [("votes-twice", "double vote at height 3"), ("surrounds", "0→12 around 6→9")]
)
def test_one_byzantine_validator_of_four_is_slashable_and_breaks_nothing(mode: str, words: str) -> None:
    sim = played(f"at 0s byzantine v2 {mode}")
    assert words in proven_offences(sim)[sim.ids["v2"]]
    assert sim.metrics()["slashable"] == 0.25
    assert not nodes(sim)[sim.ids["v2"]].offences, "a node does not report itself"
    assert not lasting_violations(sim)


@pytest.mark.integration
def test_a_private_miner_votes_for_public_checkpoints() -> None:
    sim = played("at 0s hashpower v1 0.7\nat 0s byzantine v1 rewriter\nat 0s crash v2", 120)
    assert "spurned" in kinds(sim)
    assert not lasting_violations(sim)


@pytest.mark.integration
def test_double_votes_finalize_conflicting_checkpoints_and_are_slashable() -> None:
    sim = played(f"at 0s byzantine v3,v4 votes-twice\nat 0s {PARTITION}\nat 150s heal\nat 150s byzantine * honest", 400)
    assert lasting_violations(sim) == BREAKS["votes-twice"] - {"paid"}
    assert headline(sim).texts[0] == "Finalized checkpoints conflict. Slashable: v3, v4 (50% of the stake)"


@pytest.mark.integration
def test_surround_votes_finalize_conflicting_checkpoints_and_are_slashable() -> None:
    script = """at 0s partition miner-1,miner-2,v1,v3,v4 | *
        at 100s crash miner-1,miner-2,v1
        at 100s heal
        at 100s byzantine v3,v4 surrounds
        at 400s restart *
        at 400s byzantine * honest"""
    sim = played(script, 700)
    assert lasting_violations(sim) == BREAKS["surrounds"]
    assert {sim.names[offender] for offender, what in proven_offences(sim).items() if "around" in what} == {"v3", "v4"}


@pytest.mark.integration
@pytest.mark.parametrize("mode", ["gadget", "committee"])
def test_a_majority_miner_cannot_revert_finalized_blocks(mode: str) -> None:
    sim = played(REWRITES, mode=mode)
    assert "spurned" in kinds(sim)
    assert not lasting_violations(sim)


@pytest.mark.integration
def test_a_double_spend_that_works_on_proof_of_work_fails_behind_a_checkpoint() -> None:
    script = "at 0s hashpower miner-4 0.7\nat 1s double-spend miner-4 miner-1 6"
    plain, sim = launch("pow", {**QUICK, "miners": 4}, 1, script), played(script, 120)
    plain.run(until=120)
    assert {"shipped", "revealed"} <= set(kinds(sim))
    assert (plain.metrics()["double_spends_won"], sim.metrics()["double_spends_won"]) == (1, 0)
    assert not lasting_violations(sim)


@pytest.mark.integration
def test_a_partitioned_miner_abandons_more_work_for_the_justified_checkpoint() -> None:
    sim = played("at 0s hashpower miner-4 0.7\nat 0s partition miner-4 | *\nat 60s heal", 110)
    assert "overruled" in kinds(sim)
    assert not lasting_violations(sim)


def test_votes_count_only_with_a_deposit_and_under_its_signature() -> None:
    sim = played(until=0.1)
    node, forger = nodes(sim)[:2]
    for signer in (forger.id, sim.ids["v1"], 99):
        node.on_message(forger.id, forger.with_authentication(Vote(signer, 1, bytes(32), 0, node.final.id)))
    assert not node.statements


@pytest.mark.integration
@pytest.mark.parametrize(
    ("fault", "script", "invariant"),
    [
        (HalfIsEnough, HALVES, "accountable-safety"),
        (FollowsWork, "at 0s hashpower miner-4 0.7\nat 0s partition miner-4 | *\nat 100s heal", "final-stays"),
        (VotesAgain, "at 0s crash v3,v4\nat 0s latency 5s", "honest-never-slashed"),
    ],
)
def test_each_invariant_detects_its_planted_fault(fault: type, script: str, invariant: str) -> None:
    assert invariant in lasting_violations(played(script, 130, seed=3, fault=fault))


@pytest.mark.slow
@pytest.mark.parametrize("mode", ["gadget", "committee"])
@pytest.mark.parametrize("attack", [name for name, breaks in BREAKS.items() if not breaks])
def test_attacks_declared_harmless_break_nothing_with_majority_hash_power(mode: str, attack: str) -> None:
    script = f"at 0s hashpower miner-4 0.51\nat 0s byzantine miner-4 {attack}"
    for seed in range(3):
        assert not lasting_violations(played(script, 300, seed, mode=mode, transactions=0.1))


# --- the committee ----------------------------------------------------------------------------------


@pytest.mark.integration
@pytest.mark.parametrize("window", [4, 6])
def test_the_miners_of_the_window_have_the_seats_and_no_block_has_a_payment(window: int) -> None:
    sim = played(until=100, window=window, **COMMITTEE)
    node: Any = canonical_node(sim)
    heights = range(node.final.height, node.final.height - window, -1)
    assert node.committee.holders == tuple([node.tree.block_at(height).body.miner for height in heights])
    assert sim.metrics()["tx_confirmed"] > 3
    assert node.tree.tip.transfers == 0
    assert all(one.ledger == node.ledger for one in sim.agents)


def test_quorums_of_seats_intersect_and_honest_seats_form_a_quorum() -> None:
    for seats in range(4, 40):
        group = embedded_params(seats, timeout=1.0, latency=0.1)
        assert 2 * group.quorum - seats > group.f and group.quorum <= seats - group.f


def test_a_payment_is_final_before_any_block_also_if_the_primary_is_down() -> None:
    sim = played("at 0s pay miner-2 miner-3 5", 2, mode="committee", interval=600.0)
    assert (sim.metrics()["tx_confirmed"], sim.metrics()["height"]) == (1, 0)
    sim = played("at 0.5s crash miner-1\nat 1s pay miner-2 miner-3 5", 6, mode="committee")
    assert sim.metrics()["tx_confirmed"] == 1
    assert "new-view" in kinds(sim)


@pytest.mark.integration
def test_a_new_node_reads_all_committee_logs_and_wins_a_seat() -> None:
    sim = played("at 60s join\nat 90s hashpower miner-5 0.8", 110, **COMMITTEE)
    first, *_, last = sim.agents
    assert last.ledger == first.ledger and last.ledger.nonces
    assert last.committee.seats


@pytest.mark.parametrize("height", [None, 1, 0])
def test_a_stop_that_names_no_later_checkpoint_elects_no_committee(height: int | None) -> None:
    sim = played(until=30, mode="committee", checkpoint_every=50)
    node, *byzantine = sim.alive(CommitteeNode)[:3]
    name = "no block" if height is None else node.tree.block_at(height).id.hex()
    stops = tuple(
        [
            Request(member.sign_transfer(name, 0, 0, 1), 1, sim.params.window + 2 * member.id + STOP_CLIENT)
            for member in byzantine
        ]
    )
    for member in byzantine:
        node.on_message(member.id, member.with_authentication(Entry(member.id, 0, 1, stops)))
    assert (node.committee.logged, node.final.height) == (1, 0)


def test_surround_votes_are_not_offered_in_committee_mode() -> None:
    assert [mode_spec.name for mode_spec in Hybrid.misbehaviours if not mode_spec.is_for(CommitteeNode)] == [
        "surrounds"
    ]


@pytest.mark.integration
def test_half_of_the_seats_can_stop_the_payments_or_sign_two_logs() -> None:
    assert lasting_violations(played("at 0s byzantine miner-1,miner-2 silent", **COMMITTEE)) == BREAKS["silent"]
    sim = played("at 0s byzantine miner-1,miner-3 votes-twice", 300, **COMMITTEE)
    assert {"agreement", "paid"} <= lasting_violations(sim) <= BREAKS["votes-twice"]
    assert [sim.names[offender] for offender in proven_offences(sim)] == ["miner-1", "miner-3"]


CHECKS_WITH_PARAMETERS = [one for one in CHECKS if one.name not in ("explained", "tours", "guide")]


@pytest.mark.slow
@pytest.mark.usefixtures("few_samples")
@pytest.mark.parametrize("check", CHECKS_WITH_PARAMETERS, ids=lambda one: one.name)
def test_committee_mode_passes_the_scenario_checks(check: Check) -> None:
    assert check.find(Subject("hybrid", Hybrid, {"mode": "committee"})) is None


# --- what is shown ----------------------------------------------------------------------------------


def test_the_line_of_finality_runs_between_the_final_checkpoint_and_the_justified_one() -> None:
    sim = played(until=100)
    final = sim.metrics()["finalised_height"]
    lines = ["".join(text for text, _ in line) for line in compose(screen.main_view(sim).parts[:1], 118, 12).lines]
    left, right = next(line for line in lines if f"◆{final}" in line).split("║")
    assert left.split()[-1] == f"◆{final}"
    assert right.split()[:3] == [f"#{final + 1}", f"#{final + 2}", f"◈{final + 3}"]
    assert any("final ║ not final" in line for line in lines)


def test_the_next_batch_shows_the_number_of_pending_payments() -> None:
    sim = played("at 0s byzantine miner-1,miner-2 silent\nat 1s pay miner-3 miner-4 5", 3, mode="committee")
    lines = compose(screen.main_view(sim).parts, 78, 18).lines
    assert any("1 waiting" in "".join(text for text, _ in line) for line in lines)


@pytest.mark.integration
def test_the_silence_tutorial_expects_that_only_finality_stalls() -> None:
    assert play_headless(Hybrid, Hybrid.experiments[0], 7).results[2].correct_answer == 1
