"""Events reports each turning point in the agents' state, and the numbers on the screen give each winner and price."""

from collections.abc import Iterator

import pytest

from engine.simulation import Simulation
from engine.views.framing import Framer
from scenarios.auction.protocol import notes
from scenarios.auction.queries import cluster
from scenarios.auction.screen.current_round import Round, round_notes
from scenarios.auction.screen.lifelines import task_timeline
from scenarios.launch import launch
from tests.support.demos import recorded_demo
from tests.support.narration import narrated_notes
from tests.support.stop_facts import assert_gives_in_order, numbers_in

pytestmark = [pytest.mark.integration, pytest.mark.usefixtures("few_samples")]

DEMO = {"continuous": True, "contractors": 6, "capacity": 1, "gap": 1.0}
CHEATS = "at 2s byzantine c-01,c-02 silent\nat 12s byzantine c-02 honest"
TURNING_POINTS = (notes.Awarded, notes.LeaseLost, notes.Barred, notes.TookOver)
ROUNDING = 0.03  # of amounts in cents, after weighting


def facts(sim: Simulation) -> Iterator[tuple[tuple[type, str, object], Round | None]]:
    """Yield each fact in the acting managers' state, and the round of an award.

    A fact has the class of its note, the names and numbers of its sentence, and a value that tells repetitions apart.
    """
    for manager in cluster.managers(sim):
        if not manager.leadership.acting:
            continue
        term = manager.leadership.term
        if term > 1:
            yield (notes.TookOver, manager.name, term), None
        for contractor, until in manager.reputation.barred.items():
            yield (notes.Barred, f"{manager.name} {sim.names[contractor]}", until), None
        for name, record in manager.tasks.items():
            if record.state == "awarded":
                values = f"{name} {sim.names[record.winner]} {record.price:.2f}"
                yield (notes.Awarded, values, record.round), Round(manager, record)
            if record.failed_award and record.why == "the lease expired":
                holder, round, _ = record.failed_award
                yield (notes.LeaseLost, f"{name} {manager.name} {sim.names[holder]}", (term, round)), None


def assert_rows_give_the_award(sim: Simulation, round: Round) -> None:
    """Repeat the auction with only the numbers beside the rows."""
    manager, record = round
    is_sale = sim.params.is_sale
    texts = {agent: note.text for agent, note in round_notes(sim, round, {}).items()}
    bids = {}
    for agent in record.ranked_bids(sim.params).bidders:
        amount, trust = numbers_in(texts[agent])[0], min(numbers_in(texts[agent], "%"), default=100) / 100
        bids[agent] = (amount * trust if is_sale else amount / trust), amount, trust
    weighted, own, trust = bids.pop(record.winner)
    best = max if is_sale else min
    rivals = [bid[0] for bid in bids.values()]
    assert weighted == pytest.approx(best([weighted, *rivals]), abs=ROUNDING), texts
    prices = [rival / trust if is_sale else rival * trust for rival in rivals]
    if sim.params.ranking.limit_name in texts[manager.id]:
        prices.append(numbers_in(texts[manager.id])[0])
    is_own_bid = record.rule == "first-price" or manager.mode == "shill"
    assert record.price == pytest.approx(own if is_own_bid else best(prices), abs=ROUNDING), texts


@pytest.mark.parametrize(
    ("params", "script", "needed"),
    [
        ({}, CHEATS, notes.Barred),
        ({}, "at 8s loss 20%\nat 15s crash m-1", notes.TookOver),
        ({}, "at 0s deviate c-01 100\nat 9s byzantine m-1 shill", notes.Awarded),
        ({"rule": "first-price"}, CHEATS, notes.LeaseLost),
        ({"rule": "english"}, CHEATS, notes.LeaseLost),
        ({"mode": "single-item", "reserve": 0.5}, CHEATS, notes.LeaseLost),
        ({"mode": "single-item", "rule": "english"}, "", notes.Awarded),
        ({"stated_costs": "1,1,1,2,2,2"}, "", notes.Awarded),
    ],
)
def test_events_agree_with_the_state_of_the_managers(params: dict, script: str, needed: type) -> None:
    sim = launch("auction", DEMO | params, 17, script, record=True)
    seen = set()
    for lines in narrated_notes(sim, until=30):
        # Two failures in one event report the same bar twice.
        latest = {note.contractor if isinstance(note, notes.Barred) else text: (note, text) for note, text in lines}
        told = [(kind, text) for kind in TURNING_POINTS for note, text in latest.values() if isinstance(note, kind)]
        found = [(fact, round) for fact, round in facts(sim) if fact not in seen]
        new = {fact: round for kind in TURNING_POINTS for fact, round in found if fact[0] is kind}
        assert [kind for kind, _ in told] == [kind for kind, *_ in new], sim.seconds
        for (_, text), ((_, values, _), round) in zip(told, new.items(), strict=True):
            assert_gives_in_order(text, values)
            if round is not None:
                assert_rows_give_the_award(sim, round)
        seen.update(new)
    assert needed in {kind for kind, *_ in seen}


def test_the_sentence_of_an_award_gives_the_trust_that_changed_its_price() -> None:
    sim = launch("auction", DEMO, 271614, "at 9.998s byzantine c-01 silent", record=True)
    sim.run(until=30.38)
    award = [line for line in Framer(sim).event_lines() if line.kind == "awarded"][-1]
    assert_gives_in_order(award.text, "t-30 to c-06 for 2.11; bid 1.21, c-02 2.11; c-01 1.27 ÷ 50% = 2.54")
    assert f"{sim.params.ranking.weight_sign} trust" in task_timeline(sim).title


def test_the_price_of_each_trade_is_halfway_between_its_two_amounts() -> None:
    params = DEMO | {"mode": "neighbours", "skills": 2}
    sim = launch("auction", params, 1, "at 5s byzantine c-01 defaulter", record=True)
    trades = [pair for lines in narrated_notes(sim, until=20) for pair in lines if isinstance(pair[0], notes.Traded)]
    assert {note.is_capped for note, _ in trades} == {False, True}
    for _, text in trades:
        price, quote, cost = numbers_in(text)
        assert price == pytest.approx((quote + cost) / 2, abs=0.011)


def test_events_says_which_failed_award_lowered_the_trust() -> None:
    [sim] = recorded_demo("auction", 22, "at 3.6s crash s-1\nat 3.6s loss 100% c-03 > m-1")
    [text] = [text for step in narrated_notes(sim, until=9) for note, text in step if type(note) is notes.TrustLowered]
    assert_gives_in_order(text, "m-1 in c-03, 50%, t-04")
    assert cluster.acting_managers(sim)[0].reputation.trust[sim.ids["c-03"]] == 0.5
