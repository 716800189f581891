"""Events reports each turning point in the agents' state, and the numbers on the screen give each winner and price."""

import re
from collections.abc import Iterator

import pytest

from engine.simulation import Simulation
from engine.views.framing import Framer
from scenarios.auction.queries import cluster
from scenarios.auction.screen.current_round import Round, round_notes
from scenarios.auction.screen.lifelines import task_timeline
from scenarios.launch import launch
from tests.support.demos import recorded_demo
from tests.support.narration import narrated_steps

pytestmark = [pytest.mark.integration, pytest.mark.usefixtures("few_samples")]

DEMO = {"continuous": True, "contractors": 6, "capacity": 1, "gap": 1.0}
CHEATS = "at 2s byzantine c-01,c-02 silent\nat 12s byzantine c-02 honest"
TURNING_POINT = re.compile(r"t-\d+ awarded to \S+ for [\d.]+|Lease on \S+ expired at \S+ \S+|bars \S+|\S+ takes over")
ROUNDING = 0.03  # of amounts in cents, after weighting


def facts(sim: Simulation) -> Iterator[tuple[tuple[str, object], Round | None]]:
    """Yield ((text, occurrence), round) for each fact in the acting managers' state. Only an award has a round."""
    for manager in cluster.managers(sim):
        if not manager.leadership.acting:
            continue
        if manager.leadership.term > 1:
            yield (f"{manager.name} takes over", manager.leadership.term), None
        for contractor, until in manager.reputation.barred.items():
            yield (f"bars {sim.names[contractor]}", until), None
        for name, record in manager.tasks.items():
            if record.state == "awarded":
                text = f"{name} awarded to {sim.names[record.winner]} for {record.price:.2f}"
                yield (text, record.round), Round(manager, record)
            if record.failed_award and record.why == "the lease expired":
                holder, round, _ = record.failed_award
                yield (
                    (
                        f"Lease on {name} expired at {manager.name}: {sim.names[holder]}",
                        (manager.leadership.term, round),
                    ),
                    None,
                )


def assert_rows_give_the_award(sim: Simulation, round: Round) -> None:
    """Repeat the auction with only the numbers beside the rows."""
    manager, record = round
    is_sale = sim.params.is_sale
    texts = {agent: note.text for agent, note in round_notes(sim, round, {}).items()}
    bids = {}
    for agent, text in texts.items():
        match = re.match(r"(?:bid|exits at) ([\d.]+)(?: . trust ([\d.]+)%)?", text)
        if match and not re.search("barred|> ceiling|< reserve", text):
            amount, trust = float(match[1]), float(match[2] or 100) / 100
            bids[agent] = (amount * trust if is_sale else amount / trust), amount, trust
    weighted, own, trust = bids.pop(record.winner)
    best = max if is_sale else min
    rivals = [bid[0] for bid in bids.values()]
    assert weighted == pytest.approx(best([weighted, *rivals]), abs=ROUNDING), texts
    prices = [rival / trust if is_sale else rival * trust for rival in rivals]
    prices += map(float, re.findall(r"(?:ceiling|reserve) ([\d.]+)", texts[manager.id]))
    is_own_bid = record.rule == "first-price" or "fake" in texts[manager.id]
    assert record.price == pytest.approx(own if is_own_bid else best(prices), abs=ROUNDING), texts


@pytest.mark.parametrize(
    ("params", "script", "phrases"),
    [
        ({}, CHEATS, ["÷ trust 50%", "× trust 50%", "ignored: barred", "price = ceiling"]),
        ({}, "at 8s loss 20%\nat 15s crash m-1", ["never renewed it", "takes over"]),
        ({}, "at 0s deviate c-01 100\nat 9s byzantine m-1 shill", ["> ceiling", "fake second bid"]),
        ({"rule": "first-price"}, CHEATS, ["÷ trust 50%", "own bid"]),
        ({"rule": "english"}, CHEATS, ["'s exit", "price = ceiling"]),
        ({"mode": "single-item", "reserve": 0.5}, CHEATS, ["× trust 50%", "price = reserve 0.50"]),
        ({"mode": "single-item", "rule": "english"}, "", ["'s exit"]),
        ({"stated_costs": "1,1,1,2,2,2"}, "", ["the lower id wins"]),
    ],
)
def test_events_agree_with_the_state_of_the_managers(params: dict, script: str, phrases: list[str]) -> None:
    sim = launch("auction", DEMO | params, 17, script, record=True)
    first_seen = {}
    while sim.seconds < 30:
        sim.step()
        for fact, round in facts(sim):
            if fact not in first_seen:
                first_seen[fact] = sim.now
                if round is not None:
                    assert_rows_give_the_award(sim, round)

    lines = [(line.time, re.sub("(re-)?(awarded|sold)", "awarded", line.text)) for line in Framer(sim).event_lines()]
    told = {(time, match[0]) for time, text in lines if (match := TURNING_POINT.search(text))}
    assert told == {(time, text) for (text, _), time in first_seen.items()}
    assert [phrase for phrase in phrases if not any(phrase in text for _, text in lines)] == []


def test_the_caption_and_the_sentence_name_the_trust_that_changed_a_price() -> None:
    sim = launch("auction", DEMO, 271614, "at 9.998s byzantine c-01 silent", record=True)
    sim.run(until=30.38)
    assert task_timeline(sim).title == "Lowest bid ÷ trust wins; second price"
    assert (
        "t-30 awarded to c-06 for 2.11: its bid 1.21 beat c-02's 2.11, which sets the price; "
        "c-01's bid 1.27 ÷ trust 50% = 2.54."
    ) in [line.text for line in Framer(sim).event_lines()]


def test_the_price_of_each_trade_is_halfway_between_its_two_amounts() -> None:
    params = DEMO | {"mode": "neighbours", "skills": 2}
    sim = launch("auction", params, 1, "at 5s byzantine c-01 defaulter", record=True)
    sim.run(until=20)
    trades = [line.text for line in Framer(sim).event_lines() if " trades " in line.text]
    assert {"the ceiling" in text for text in trades} == {False, True}
    for text in trades:
        price, quote, cost = map(float, re.findall(r"\d+\.\d\d", text))
        assert price == pytest.approx((quote + cost) / 2, abs=0.011)


def test_events_says_which_failed_award_lowered_the_trust() -> None:
    [sim] = recorded_demo("auction", 22, "at 3.6s crash s-1\nat 3.6s loss 100% c-03 > m-1")
    lines = [line for step in narrated_steps(sim, until=9) for line in step if "its trust" in line]
    assert lines == ["m-1 lowers its trust in c-03 to 50%, because the award of t-04 failed."]
    assert cluster.acting_managers(sim)[0].reputation.trust[sim.ids["c-03"]] == 0.5
