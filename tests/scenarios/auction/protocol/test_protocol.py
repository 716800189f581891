"""The Contract Net and the auction rules, without faults and with lost, late or duplicated messages."""

from collections import Counter
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from engine.base.errors import CommandError
from engine.runtime.events import Kind
from engine.runtime.topology.topology import TOPOLOGIES
from engine.simulation import Simulation
from scenarios.auction.protocol import workload
from scenarios.auction.protocol.bids import equilibrium_bid, with_margin
from scenarios.auction.protocol.contractor import Contractor
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.protocol.messages import Price
from scenarios.auction.protocol.params import AuctionParams
from scenarios.auction.scenario import Auction
from scenarios.launch import launch
from swarmscope import simulate
from tests.scenarios.auction.support import winner_and_price
from tests.support.invariants import violations


def play(seed: int = 1, until: float | None = None, script: str = "", **params: Any) -> Simulation:
    return simulate("auction", params=params, seed=seed, until=until, script=script)


def notes(sim: Simulation, kind: str) -> list[Any]:
    return [note for note in sim.trace.notes if note.kind == kind]


def sent(sim: Simulation) -> Counter[str]:
    """Count the sent messages in the trace by kind."""
    kinds: Counter[str] = Counter()
    for _, _, what in sim.trace.raw_entries():
        if isinstance(what, tuple) and what[4] in (Kind.DELIVER, Kind.LOST, Kind.CUT, Kind.DROPPED):
            kinds[type(what[5]).__name__] += 1
    return kinds


def manager(sim: Simulation, name: str = "m-1") -> Manager:
    found = sim.agent(sim.ids[name])
    assert isinstance(found, Manager)
    return found


def contractor(sim: Simulation, name: str) -> Contractor:
    found = sim.agent(sim.ids[name])
    assert isinstance(found, Contractor)
    return found


# --- one task -------------------------------------------------------------------------------------


def test_one_task_is_announced_bid_for_awarded_done_and_paid() -> None:
    sim = play(contractors=10, tasks=1)
    kinds = sent(sim)
    assert {kind: kinds[kind] for kind in ("Call", "Bid", "Refusal", "Award", "Rejection", "Result")} == {
        "Call": 10, "Bid": 10, "Refusal": 0, "Award": 1, "Rejection": 9, "Result": 1,
    }  # fmt: skip
    assert sim.metrics()["messages_per_task"] == 31
    note_kinds = [note.kind for note in sim.trace.notes]
    assert note_kinds == ["announced", "awarded", "began", "delivered", "paid", "done"]
    assert sim.over == "every task has ended (1 done)"


@pytest.mark.parametrize("n", [1, 4, 9])
def test_message_counts_hold_when_some_contractors_refuse(n: int) -> None:
    values = play(contractors=n, tasks=1, skills=2).metrics()
    bids = values["bids_per_task"]
    assert values["messages_per_task"] == (2 * n + bids + 1 if bids else 2 * n)


@pytest.mark.integration
def test_the_cheapest_able_contractor_wins_and_is_paid_by_the_rule() -> None:
    for rule in ("first-price", "second-price", "english"):
        sim = play(3, contractors=6, tasks=1, rule=rule)
        [task] = workload.scheduled_tasks(sim.params, 3)
        costs = sorted(
            (sim.params.task_cost(task, workload.contractor_profile(sim.params, 3, name)), name)
            for name in sim.names
            if name.startswith("c-")
        )
        [award] = notes(sim, "awarded")
        assert sim.names[award.data["to"]] == costs[0][1]
        expected = costs[0][0] if rule == "first-price" else costs[1][0]
        assert award.data["price"] == pytest.approx(expected, abs=1e-12)


def test_a_single_bidder_gets_the_reserve_price_in_procurement_and_pays_nothing_in_a_sale() -> None:
    for rule in ("second-price", "english"):
        [paid] = notes(play(contractors=1, tasks=1, rule=rule), "paid")
        [task] = workload.scheduled_tasks(AuctionParams(contractors=1, tasks=1, rule=rule), 1)
        assert paid.data["amount"] == AuctionParams().max_price(task)
        [sold] = notes(play(mode="single-item", contractors=1, tasks=1, rule=rule), "paid")
        assert sold.data["amount"] == 0.0


def test_a_task_that_no_contractor_can_do_is_refused() -> None:
    sim = play(contractors=1, tasks=12, skills=1, gap=3)
    values = sim.metrics()
    able = [
        task for task in workload.scheduled_tasks(sim.params, 1) if task.needs in contractor(sim, "c-01").profile.skills
    ]
    assert values["tasks_done"] == len(able) < 12
    assert values["tasks_refused"] == 12 - len(able)
    assert violations(sim) == {}


def test_a_task_whose_deadline_passes_while_all_are_busy_expires() -> None:
    sim = play(contractors=1, tasks=30, gap=0, capacity=1, deadline=8)
    values = sim.metrics()
    assert values["tasks_expired"] > 0 < values["tasks_done"]
    assert values["tasks_done"] + values["tasks_expired"] == 30
    assert violations(sim) == {}


# --- open auctions --------------------------------------------------------------------------------


@pytest.mark.integration
@pytest.mark.parametrize("increment", [0.02, 0.05, 0.2])
def test_the_clock_rises_and_ends_within_a_step_of_the_second_highest_value(increment: float) -> None:
    sim = play(5, mode="single-item", contractors=5, tasks=40, rule="english", increment=increment)
    who = [workload.contractor_profile(sim.params, 5, f"c-{number:02}") for number in range(1, 6)]
    values = {
        task.id: sorted(sim.params.task_cost(task, one) for one in who)
        for task in workload.scheduled_tasks(sim.params, 5)
    }
    for note in notes(sim, "awarded"):
        *_, second, first = values[note.data["task"]]
        assert abs(note.data["price"] - second) <= increment
        winner = workload.contractor_profile(sim.params, 5, sim.names[note.data["to"]])
        task = next(task for task in workload.scheduled_tasks(sim.params, 5) if task.id == note.data["task"])
        assert sim.params.task_cost(task, winner) >= first - increment
    prices = [event.message for event in sim.trace.events() if isinstance(event.message, Price)]
    assert len(prices) > 40 * 2
    assert sim.metrics()["tasks_done"] == 40


def test_a_bidder_that_crashes_in_an_open_auction_is_out() -> None:
    sim = play(mode="single-item", contractors=3, tasks=5, rule="english", script="at 600ms crash c-02")
    assert sim.metrics()["tasks_done"] == 5
    assert violations(sim) == {}


# --- prices and bids, as plain numbers ------------------------------------------------------------


def test_clear() -> None:
    bids = {0: 5.0, 1: 3.0, 2: 4.0}
    assert winner_and_price(bids, {}, "first-price", 9.0, rising=False) == (1, 3.0)
    assert winner_and_price(bids, {}, "second-price", 9.0, rising=False) == (1, 4.0)
    assert winner_and_price(bids, {}, "second-price", 0.0, rising=True) == (0, 4.0)
    assert winner_and_price({7: 3.0}, {}, "second-price", 9.0, rising=False) == (7, 9.0)
    assert winner_and_price({2: 3.0, 1: 3.0}, {}, "second-price", 9.0, rising=False) == (1, 3.0)


prices = st.floats(0.0, 1.0)


@pytest.mark.integration
@given(values=st.lists(prices, min_size=1, max_size=6), bid=prices, rising=st.booleans())
def test_no_bid_beats_the_truthful_one_under_second_price(values: list[float], bid: float, rising: bool) -> None:
    def gain(own: float) -> float:
        bids = {**dict(enumerate(values)), 0: own}
        winner, price = winner_and_price(bids, {}, "second-price", 0.0 if rising else 1.0, rising=rising)
        if winner:
            return 0.0
        return values[0] - price if rising else price - values[0]

    assert gain(bid) <= gain(values[0])
    assert gain(values[0]) >= 0.0


def test_a_bidder_that_is_trusted_less_has_to_bid_better() -> None:
    bids = {0: 5.0, 1: 3.0}
    assert winner_and_price(bids, {1: 0.5}, "first-price", 9.0, rising=False) == (0, 5.0)
    winner, price = winner_and_price(bids, {1: 0.75}, "second-price", 9.0, rising=False)
    assert (winner, price) == (1, 3.75), "what would just have let it win"


def test_bids() -> None:
    assert with_margin(2.0, 0.5, 9.0, rising=True) == 1.0
    assert with_margin(8.0, 0.5, 9.0, rising=False) == 9.0, "nobody bids above the reserve"
    assert equilibrium_bid(0.6, 3, 1.0, "first-price", rising=True) == pytest.approx(0.4)
    assert equilibrium_bid(0.4, 3, 1.0, "first-price", rising=False) == pytest.approx(0.6)
    assert equilibrium_bid(0.4, 3, 1.0, "second-price", rising=False) == 0.4


# --- lost, late and duplicated messages -------------------------------------------------------------


@pytest.mark.integration
@pytest.mark.parametrize("mode", ["contract-net", "single-item"])
@pytest.mark.parametrize("rule", ["first-price", "english"])
@pytest.mark.filterwarnings("ignore:English auctions overlap")
def test_lost_messages_delay_but_never_stop_the_auction(mode: str, rule: str) -> None:
    for seed in range(3):
        sim = play(seed, mode=mode, rule=rule, loss=0.25, tasks=12, deadline=120)
        assert sim.metrics()["tasks_done"] == 12
        assert violations(sim) == {}


@pytest.mark.integration
def test_duplication_and_reordering_are_harmless() -> None:
    sim = play(tasks=20, script="at 0s duplicate 100%\nat 0s reorder 50%")
    assert sim.metrics()["tasks_done"] == 20
    assert sim.metrics()["duplicate_bids"] + sim.metrics()["late_bids"] > 20
    assert sim.meters.distributions["payment"].count == 20, "paid once"
    assert violations(sim) == {}


def test_late_bids_are_rejected() -> None:
    sim = play(tasks=6, script="at 0s byzantine c-01 late", gap=3)
    assert sim.metrics()["late_bids"] == 6
    assert all(note.data["to"] != 0 for note in notes(sim, "awarded"))
    assert contractor(sim, "c-01").open_bids == {}


def test_of_two_bids_the_first_counts() -> None:
    quiet: dict[str, Any] = {
        "tasks": 6,
        "gap": 3,
        "latency_model": "constant",
    }  # or a second bid might overtake the first
    plain = play(**quiet)
    doubled = play(**quiet, script="at 0s byzantine c-0* doubler")
    assert doubled.metrics()["duplicate_bids"] + doubled.metrics()["late_bids"] >= 6
    assert [n.data["price"] for n in notes(plain, "awarded")] == [n.data["price"] for n in notes(doubled, "awarded")]


# --- several managers -----------------------------------------------------------------------------


def test_several_managers_share_the_tasks_and_compete_for_the_contractors() -> None:
    sim = play(managers=3, tasks=30, gap=0.05, contractors=4)
    by = Counter(sim.names[note.agent] for note in notes(sim, "paid"))
    assert by == {"m-1": 10, "m-2": 10, "m-3": 10}
    assert any("no free slot" in note.data["why"] for note in notes(sim, "nobody"))
    assert violations(sim) == {}


# --- commands -------------------------------------------------------------------------------------


def test_announce_adds_a_task() -> None:
    sim = play(tasks=2, script="at 3s announce m-1 5 weld\nat 3.1s announce m-1")
    assert sim.metrics()["tasks_done"] == 4
    task = manager(sim).tasks["t-03"].task
    assert (task.size, task.needs) == (5, "weld")
    bid = play(mode="single-item", tasks=1, script="at 3s announce m-1")
    assert bid.metrics()["tasks_done"] == 2


@pytest.mark.parametrize(
    ("command", "words"),
    [
        ("announce c-01", "c-01 is not a manager"),
        ("announce w-1", "w-1 is not a manager"),
        ("announce m-1 0", "size of 1 to 100"),
        ("announce m-1 3 sing", "unknown capability 'sing'"),
        ("announce s-1", "s-1 is down"),
        ("deviate m-1 2", "none of the selected agents can bid"),
        ("deviate c-01 101", "from 0 to 100"),
        ("bidding c-01 wild", "choose from truthful, equilibrium, shaded, adaptive"),
    ],
)
def test_an_invalid_command_is_refused_and_changes_nothing(command: str, words: str) -> None:
    sim = launch("auction", {"tasks": 2}, 1, "")
    sim.run(until=0.5)
    sim.apply("crash s-1")
    before = sim.digest, sim.metrics()
    with pytest.raises(CommandError, match=words):
        sim.apply(command)
    assert (sim.digest, sim.metrics()) == before


def test_a_policy_can_be_changed_while_it_runs() -> None:
    sim = launch("auction", {"tasks": 30, "rule": "first-price"}, 1)
    sim.run(until=3)
    assert contractor(sim, "c-02").profit == 0.0
    sim.apply("bidding c-0* shaded")
    sim.finish()
    assert all(one.profit > 0.0 for one in map(lambda n: contractor(sim, f"c-0{n}"), (1, 4, 6)))  # noqa: C417


# --- any size and topology ------------------------------------------------------------------------


@pytest.mark.parametrize("topology", list(TOPOLOGIES))
@pytest.mark.parametrize("mode", ["contract-net", "single-item", "neighbours"])
@pytest.mark.filterwarnings("ignore:topology=.* has no effect")
def test_it_works_on_any_topology(mode: str, topology: str) -> None:
    sim = play(2, mode=mode, topology=topology, tasks=10, contractors=7)
    assert sim.metrics()["tasks_done"] == 10
    assert violations(sim) == {}


@pytest.mark.parametrize("mode", ["contract-net", "single-item", "neighbours"])
@pytest.mark.parametrize(("contractors", "tasks"), [(1, 0), (1, 1), (2, 3), (60, 5)])
def test_it_works_at_any_size(mode: str, contractors: int, tasks: int) -> None:
    if mode == "neighbours":
        contractors = max(2, contractors)  # no topology links a single one
    sim = play(mode=mode, contractors=contractors, tasks=tasks)
    assert sim.metrics()["tasks_done"] == tasks
    assert sim.over == (f"every task has ended ({tasks} done)" if tasks else "there was no task")


def test_total_loss_causes_few_events() -> None:
    sim = play(loss=1.0, until=300)
    assert sim.metrics()["tasks_done"] == 0
    assert sim.events < 4000
    assert sim.over == ""


@pytest.mark.slow
@pytest.mark.parametrize(
    "params", [{"contractors": 800, "tasks": 120, "gap": 0.05}, {"tasks": 2400}], ids=["contractors", "tasks"]
)
def test_a_hundred_times_the_default(params: dict[str, Any]) -> None:
    sim = play(**params)
    assert sim.metrics()["tasks_done"] == params["tasks"]
    assert sim.metrics()["efficiency"] > 0.5


def test_zero_and_high_latency() -> None:
    for latency in (0.0, 2.0):
        sim = play(tasks=5, latency=latency, lease=10, deadline=400)  # no lease outlasts a longer round trip
        assert sim.metrics()["tasks_done"] == 5
        assert violations(sim) == {}


def test_names() -> None:
    assert Auction().population()[-3:] == [("m-1", "manager"), ("s-1", "standby"), ("w-1", "witness")]
    sim = play(until=1, script="at 0s join 1\nat 0s join manager")
    assert sim.names[-2:] == ["c-12", "m-13"]


@pytest.mark.integration
@pytest.mark.parametrize("increment", [0.05, 0.3, 0.5])
def test_bidders_answer_the_english_clock_at_the_price_of_zero(increment: float) -> None:
    for seed in range(1, 4):
        sim = launch("auction", {"rule": "english", "costs": "uniform", "increment": increment, "tasks": 10}, seed)
        sim.finish()
        assert all(one["holds"] for one in sim.invariants())
        assert min(note.data.price for note in sim.trace.notes if note.kind == "awarded") > 0


def test_an_english_auction_ends_at_zero_if_several_bidders_would_work_for_free() -> None:
    sim = launch("auction", {"rule": "english", "increment": 0.5, "tasks": 1}, 1, "deviate c-02,c-03 0")
    sim.finish()
    [award] = [note.data for note in sim.trace.notes if note.kind == "awarded"]
    assert (sim.names[award.to], award.price) == ("c-02", 0)
