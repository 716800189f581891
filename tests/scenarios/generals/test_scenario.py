"""The generals agree within the paper's bounds, whatever the traitors send, and fail beyond them."""

from itertools import combinations, product
from typing import Any

import pytest

from engine.base.errors import CommandError, ParameterError
from engine.base.viewdata.main_view import walk
from engine.declarations.misbehaviour import Misbehaviour
from engine.simulation import Simulation
from engine.views.causes import causes_of
from scenarios.generals import screen
from scenarios.generals.protocol.messages import Attack, OrderMessage, Path, Retreat
from scenarios.generals.queries.campaigns import generals_to_blame, has_verdict, participating_generals
from scenarios.generals.scenario import Generals
from scenarios.launch import launch
from tests.scenarios.generals.support import FOUR, run_campaign
from tests.support.app import open_live_screen, press, screen_text
from tests.support.demos import demo
from tests.support.invariants import violated
from widgets.main_view.layout import compose

each_algorithm = pytest.mark.parametrize("algorithm", ["om", "sm"])
each_mode = pytest.mark.parametrize("mode", Generals.misbehaviours, ids=lambda mode: mode.name)


def statuses(sim: Simulation) -> str:
    return " ".join([general.campaign.status for general in participating_generals(sim)])


# The algorithms


def recursive_om(sim: Simulation, m: int, path: Path, value: str, lieutenants: list[int]) -> dict[int, str]:
    """Run OM(m) recursively, as in the paper. Only the traitors' messages come from the simulation."""
    generals = participating_generals(sim)
    is_loyal = generals[path[-1]].mode == "honest"
    values = {i: value if is_loyal else generals[i].campaign.received[path][0].order for i in lieutenants}
    if m == 0:
        return values
    relayed = {j: recursive_om(sim, m - 1, (*path, j), values[j], [i for i in values if i != j]) for j in values}
    votes = {i: [values[i] if i == j else relayed[j][i] for j in values] for i in values}
    return {i: "attack" if 2 * votes[i].count("attack") > len(values) else "retreat" for i in values}


@pytest.mark.parametrize(("n", "m"), [(2, 2), (4, 0), (4, 1), (6, 2), (6, 3)])
def test_rounds_give_the_same_result_as_the_recursion(n: int, m: int) -> None:
    for seed in range(8):
        sim = run_campaign(seed=seed, generals=n, m=m, traitors=2)
        decided = {general.id: general.campaign.decision for general in participating_generals(sim)[1:]}
        assert decided == recursive_om(sim, m, (0,), "attack", list(range(1, n)))


@each_mode
@pytest.mark.parametrize(("algorithm", "n"), [("om", 7), ("sm", 4)])
def test_m_traitors_violate_nothing(mode: Misbehaviour, algorithm: str, n: int) -> None:
    for who, order in product(("g0,g3", "g1,g2"), ("attack", "retreat")):
        sim = run_campaign(f"at 0s byzantine {who} {mode.name}", generals=n, m=2, algorithm=algorithm, order=order)
        assert len(participating_generals(sim, "loyal")) == n - 2
        assert sim.metrics()["agreed"] and sim.metrics()["valid"] and not violated(sim, undecided=True)


@pytest.mark.slow
@each_mode
def test_too_many_traitors_violate_exactly_the_declared_invariants(mode: Misbehaviour) -> None:
    violations: set[str] = set()
    for (n, m), algorithm, order in product([(4, 1), (5, 1), (5, 2)], ("om", "sm"), ("attack", "retreat")):
        for seed, who in enumerate([*combinations(range(n), 2), *combinations(range(n), 3)]):
            script = "\n".join([f"at 0s byzantine g{general} {mode.name}" for general in who])
            violations |= set(violated(run_campaign(script, seed, generals=n, m=m, algorithm=algorithm, order=order)))
    assert violations == set(mode.breaks or ())


def test_three_generals_tolerate_a_traitor_only_with_signatures() -> None:
    assert violated(run_campaign("at 0s byzantine g2 flip", generals=3)) == ["IC2"]
    signed = run_campaign("at 0s byzantine g2 flip", generals=3, algorithm="sm")
    assert not violated(signed, undecided=True)
    assert participating_generals(signed)[1].campaign.rejected == {(0, 2): "forged"}


@pytest.mark.parametrize("m", [1, 2, 3])
def test_an_ambush_takes_one_traitor_more_than_m(m: int) -> None:
    params: dict[str, Any] = {"generals": 6, "m": m, "algorithm": "sm", "strategy": "ambush", "commander": "traitor"}
    assert not violated(run_campaign(traitors=m, **params), undecided=True)
    assert violated(run_campaign(traitors=m + 1, **params)) == ["IC1"]


def test_two_traitors_need_a_third_round() -> None:
    early = run_campaign("at 0s byzantine g0,g6 split", generals=7)
    whole = run_campaign("at 0s byzantine g0,g6 split", generals=7, m=2)
    assert {general.decide_order(2) for general in participating_generals(whole, "loyal")} == {"attack", "retreat"}
    assert (violated(early), violated(whole, undecided=True)) == (["IC1"], [])


def test_among_three_a_lieutenant_cannot_tell_who_lies() -> None:
    first, second = (run_campaign(f"at 0s byzantine {lie}", generals=3) for lie in ("g2 flip", "g0 split"))
    assert participating_generals(first)[1].campaign.received == participating_generals(second)[1].campaign.received


@pytest.mark.parametrize(
    "message",
    [
        Attack(2, (0, 2)),
        *[
            Attack(1, path)
            for path in [(), (0,), (2,), (0, 3), (0, 2, 2), (0, 1, 2), (0, 9, 2), (0, -1, 2), (0, 3, 4, 2)]
        ],
    ],
    ids=str,
)
def test_an_invalid_message_is_ignored(message: OrderMessage) -> None:
    lieutenant = participating_generals(launch("generals", {}, 1))[1]
    lieutenant.on_message(2, message)
    assert not lieutenant.campaign.received


def test_a_signed_order_cannot_be_replayed_in_the_next_campaign() -> None:
    sim = run_campaign(algorithm="sm", order="retreat")
    [old] = participating_generals(sim)[2].campaign.sent
    sim.apply("order attack")
    participating_generals(sim)[1].on_message(2, Retreat(2, old.path, old.signatures))
    assert participating_generals(sim)[1].campaign.rejected == {(0, 2): "forged"}


# Which generals count as loyal


@each_algorithm
@pytest.mark.parametrize("network", [{"latency": 0}, {"latency": 100}, {"latency_model": "lognormal"}])
def test_a_round_is_long_enough_for_any_message(algorithm: str, network: dict[str, Any]) -> None:
    sim = run_campaign(generals=7, m=2, algorithm=algorithm, **network)
    assert len(participating_generals(sim, "loyal")) == 7 and sim.metrics()["valid"]


@pytest.mark.parametrize(
    ("script", "status"),
    [
        ("at 0s crash g3", "down"),
        ("at 60ms crash g3\nat 140ms restart g3", "down"),
        ("at 0s loss 100% g3 > g1", "omission"),
        ("at 0s latency 1s g3 > g1", "omission"),
        ("at 0s byzantine g3 flip\nat 200ms byzantine g3 honest", "traitor"),
        ("at 0s byzantine g3 flip\nat 1ms byzantine g3 honest", "loyal"),
        ("at 0s duplicate 100%\nat 0s join", "loyal"),
    ],
)
def test_every_fault_counts_towards_m(script: str, status: str) -> None:
    sim = run_campaign(script)
    assert statuses(sim) == f"loyal loyal loyal {status}" and sim.metrics()["valid"]
    assert not violated(sim, undecided=True)


@each_algorithm
@pytest.mark.parametrize(
    ("fault", "faulty"),
    [
        ("partition g3 | *", ["g3"]),
        ("partition g3,g5 | *", ["g3", "g5"]),
        ("partition * > g3", ["g3"]),
        ("partition g3 > *", ["g3"]),
        ("partition g0 | *", ["g0"]),
        ("latency 1s * > g4", ["g4"]),
        ("freeze g2\nat 240ms thaw g2", ["g2"]),
    ],
)
def test_lost_messages_are_blamed_on_the_fewest_generals(algorithm: str, fault: str, faulty: list[str]) -> None:
    sim = run_campaign(f"at 0s {fault}", generals=7, m=2, algorithm=algorithm)
    assert [general.name for general in participating_generals(sim, "omission", "down")] == faulty
    assert sim.metrics()["agreed"] and sim.metrics()["valid"]
    assert [report["holds"] for report in sim.invariants()] == [True] * 4
    assert f"; {', '.join(faulty)} count" in next(screen.headlines(sim)).texts[0]


def test_a_general_is_not_blamed_if_others_explain_all_of_its_failed_links() -> None:
    assert sorted(generals_to_blame({(0, 1), (0, 2), (0, 3), (1, 4), (2, 5), (3, 6)})) == [1, 2, 3]


def test_a_partition_of_more_than_m_generals_voids_the_guarantee() -> None:
    sim = run_campaign("at 0s partition g5,g6 | *", generals=7)
    assert (sim.metrics()["agreed"], sim.metrics()["valid"]) == (False, False)
    assert [report["holds"] for report in sim.invariants()] == [None, None, True, True]
    assert "g5, g6 count as faulty (lost or late messages)" in next(screen.headlines(sim)).texts[0]


def test_no_general_decides_before_the_last_round() -> None:
    sim = launch("generals", FOUR, 1)
    sim.run(until=0.2)
    assert (violated(sim), sim.metrics()["agreed"]) == (["all-decide"], None)


def test_each_campaign_has_its_own_metrics_and_traitors() -> None:
    sim = run_campaign("at 0s byzantine g3 silent\nat 1s byzantine g3 honest\nat 1s order retreat")
    assert sim.metrics() == {"messages": 9, "rounds": 2, "agreed": True, "valid": True}
    assert [general.campaign.decision for general in participating_generals(sim, "loyal")] == ["retreat"] * 4


@pytest.mark.parametrize("params", [{"traitors": 5}, {"commander": "traitor"}, {"generals": 40, "m": 13}])
def test_impossible_parameters_are_refused(params: dict[str, Any]) -> None:
    with pytest.raises(ParameterError):
        run_campaign(**params)


# Typed traitor rules, and the main view


def test_a_traitor_follows_typed_rules_and_is_otherwise_honest() -> None:
    sim = run_campaign('at 0s byzantine g3 "says retreat to g1 about g0 g2, nothing to g2"', generals=5, m=2)
    nodes = walk(screen.message_tree(sim).roots)
    assert {node.key: node.value.meaning for node in nodes if node.agent == 3 and node.value.tone == "bad"} == {
        "g1 ← g3 ← g2": "retreat, a lie",
        **dict.fromkeys(["g2 ← g3", "g2 ← g3 ← g1", "g2 ← g3 ← g4"], "nothing"),
    }


@pytest.mark.parametrize("words", ["", "charge", "attack to", "attack to g9", "attack about g2", "attack,"])
def test_invalid_traitor_rules_are_refused(words: str) -> None:
    with pytest.raises(CommandError, match=r"try: |the generals are g0 to g3"):
        run_campaign().apply(f'byzantine g3 "says {words}"')


@pytest.mark.integration
async def test_rules_are_typed_in_the_dialog_and_keys_collapse_the_tree() -> None:
    async with open_live_screen(FOUR, scenario="generals") as (live, pilot):
        await press(pilot, "b", "end", "enter", *"attac", "enter")
        assert "invalid traitor rule 'attac'" in screen_text(live.app)
        await press(pilot, "k", "enter")
        assert live.sim.agents[0].mode == "says attack"
        assert screen_text(live.app).count("g2 says g0 said") == 2  # below g1 and g3
        await press(pilot, "1", "down", "left")
        assert screen_text(live.app).count("g2 says g0 said") == 1


def test_the_causes_of_an_order_follow_its_path() -> None:
    sim = run_campaign(generals=5, m=2)
    causes = causes_of(sim, screen.message_tree(sim), "g1 ← g3 ← g2", 0, sim.trace.event)
    assert [cause.way for cause in causes] == [(0, 2), (2, 3), (3, 1)]


def test_the_tree_has_a_node_for_each_message_unless_they_are_too_many() -> None:
    assert len([*walk(screen.message_tree(run_campaign(generals=7, m=2)).roots[1:])]) == 156
    large = screen.message_tree(run_campaign(generals=60))
    assert len([*walk(large.roots)]) <= screen.MAX_NODES and len(large.roots) + large.more == 60


def test_unquoted_rules_get_a_hint_about_quotes() -> None:
    with pytest.raises(CommandError, match="in one pair of quotes"):
        run_campaign().apply("byzantine g3 says attack to g1")


def test_a_commander_that_is_down_is_marked_before_the_verdict() -> None:
    sim = launch("generals", {"traitors": 0}, 1, "crash g0")
    sim.run(until=0.2)
    assert screen.message_tree(sim).roots[0].label == "g0 ✕ gave no order"


def test_a_narrow_tree_still_marks_lies() -> None:
    sim = launch("generals", {"strategy": "flip", "commander": "loyal"}, 1)
    sim.finish()
    lines = compose(screen.main_view(sim).parts, 58, 14).lines
    assert "▽ a lie" in "".join(text for line in lines for text, _ in line)


@pytest.mark.integration
def test_the_heading_counts_the_lies_of_each_order():
    sim = demo("generals", 1)
    counts = set()
    for _ in range(200):
        sim.run(until=sim.seconds + 0.02)
        if has_verdict(sim):
            traitor, *loyal = sorted(sim.agents[1:], key=lambda general: general.campaign.status != "traitor")
            given = traitor.campaign.received[(0,)][0].order
            lies = sum(general.campaign.received[0, traitor.id][0].order != given for general in loyal)
            expected = ("No lie", "1 lie", "2 lies")[lies]
            assert screen.message_tree(sim).title == f"{expected} about this order"
            counts.add(lies)
    assert {0, 1} <= counts
