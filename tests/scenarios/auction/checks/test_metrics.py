"""The auction metrics: their values, when they are missing, and their expected values."""

import itertools
import math
from typing import Any

import pytest

from engine.base.duration import SECOND
from engine.base.errors import ParameterError
from engine.declarations.messages import Message
from engine.simulation import Simulation
from scenarios.auction.checks import theory
from scenarios.auction.checks.invariants import measure_work
from scenarios.auction.protocol import messages, workload
from scenarios.auction.protocol.params import AuctionParams
from scenarios.auction.queries import cluster
from scenarios.auction.scenario import Auction
from scenarios.launch import launch
from swarmscope import fault_cost, simulate

DOCUMENTED = [
    "tasks_announced",
    "tasks_done",
    "tasks_reawarded",
    "tasks_expired",
    "messages_per_task",
    "revenue_mean",
    "efficiency",
    "utilisation",
    "wait_mean",
]
MODES = ["contract-net", "single-item", "neighbours"]


def play(seed: int = 1, until: float | None = None, script: str = "", **params: Any) -> Simulation:
    return simulate("auction", params=params, seed=seed, until=until, script=script)


def test_metrics_have_the_documented_names() -> None:
    assert list(play(until=1).metrics()) == [spec.name for spec in Auction.metrics]
    assert {spec.name for spec in Auction.metrics} >= set(DOCUMENTED)
    assert all(spec.help for spec in Auction.metrics)


@pytest.mark.parametrize("mode", ["contract-net", "neighbours"])
@pytest.mark.parametrize(("script", "times"), [("skew c-* -50%", 1.0), ("skew c-* +20%", 1.0), ("slow c-* 1.5x", 1.5)])
def test_work_time_depends_on_speed_but_not_on_clock_skew(script: str, times: float, mode: str) -> None:
    sim = play(script=f"at 0s {script}", mode=mode, tasks=8, latency=0.01)
    begun = {note.data["task"]: note for note in sim.trace.notes if note.kind == "began"}
    done = {note.data["task"]: note.time for note in sim.trace.notes if note.kind == "delivered"}
    assert len(done) == 8
    for task, end in done.items():
        assert end - begun[task].time == pytest.approx(times * begun[task].data["lasts"], abs=1)


@pytest.mark.parametrize("mode", MODES)
def test_metrics_are_always_finite_or_missing(mode: str) -> None:
    sim = launch("auction", {"mode": mode, "tasks": 6, "managers": 2}, 3)
    for _ in range(40):
        values = sim.metrics()
        assert set(values.pop("profit")) == {name for name in sim.names if name.startswith("c-")}
        assert all(value is None or math.isfinite(value) for value in values.values())
        assert all(math.isfinite(value) for value in sim.scenario.sample(sim).values())
        assert values["efficiency"] is None or 0.0 < values["efficiency"] <= 1.0
        assert values["utilisation"] is None or 0.0 <= values["utilisation"] <= 1.0
        sim.run(events=9)


@pytest.mark.parametrize("mode", ["contract-net", "neighbours"])
def test_efficiency_matches_brute_force_for_a_few_tasks(mode: str) -> None:
    for seed in range(5):
        sim = play(seed, mode=mode, tasks=5, contractors=3, capacity=1, gap=0.1)
        done = cluster.completed_tasks(sim)
        who = [workload.contractor_profile(sim.params, seed, name) for name in sim.names[:3]]
        costs = [[sim.params.task_cost(task, one) for one in who] for task, _ in done]
        real = [by for _, by in done]
        most = [max(2, real.count(agent)) for agent in range(3)]  # five tasks among three slots: two rounds
        best = min(
            math.fsum(costs[row][agent] for row, agent in enumerate(choice))
            for choice in itertools.product(range(3), repeat=5)
            if all(choice.count(agent) <= most[agent] for agent in range(3))
        )
        achieved = math.fsum(costs[row][agent] for row, agent in enumerate(real))
        assert sim.metrics()["efficiency"] == pytest.approx(best / achieved)


@pytest.mark.integration
def test_efficiency_of_sales_is_value_over_the_highest_value() -> None:
    assert play(mode="single-item", tasks=30).metrics()["efficiency"] == 1.0
    script = "at 0s deviate c-01 3"
    assert play(mode="single-item", tasks=30, script=script).metrics()["efficiency"] < 0.9


@pytest.mark.integration
def test_efficiency_is_bounded_in_size() -> None:
    sim = play(mode="single-item", tasks=900, gap=0.05)
    assert len(cluster.completed_tasks(sim)) == cluster.EFFICIENCY_WINDOW


def test_utilisation_is_busy_time_over_slot_time() -> None:
    sim = play(tasks=12, contractors=3, capacity=2)
    work = 0
    for task, by in cluster.completed_tasks(sim):
        work += workload.contractor_profile(sim.params, 1, sim.names[by]).work_time(task)
    assert sim.metrics()["utilisation"] == pytest.approx(work / (3 * 2 * sim.now))
    half = launch("auction", {"tasks": 12, "contractors": 3}, 1)
    half.run(until=2)
    assert 0.0 < half.metrics()["utilisation"] < 1.0, "work under way counts"


def test_wait_runs_from_arrival_to_the_start_of_work() -> None:
    sim = play(tasks=1, latency=0.1, latency_model="constant")
    assert sim.metrics()["wait_mean"] == pytest.approx(0.3), "call, bid, award"
    queue = play(tasks=20, gap=0, contractors=2)
    assert queue.metrics()["wait_mean"] > 2.0


def test_upkeep_is_counted_separately() -> None:
    sim = play(tasks=10)
    values = sim.metrics()
    total = values["messages_per_task"] + values["upkeep_per_task"]
    assert total * values["tasks_announced"] == pytest.approx(sim.messages["sent"])


def test_each_message_kind_counts_as_protocol_or_upkeep() -> None:
    kinds = [one for one in vars(messages).values() if isinstance(one, type) and issubclass(one, Message)]
    sent = {one for one in kinds if not one.__subclasses__()} - {messages.Entry}  # which is a part of others
    assert sent == messages.COUNTED ^ messages.UPKEEP


def test_payments_have_a_mean_and_a_deviation() -> None:
    sim = play(tasks=9)
    paid = [note.data["amount"] for note in sim.trace.notes if note.kind == "paid"]
    mean = math.fsum(paid) / 9
    assert sim.metrics()["revenue_mean"] == pytest.approx(mean)
    assert sim.metrics()["revenue_sd"] ** 2 == pytest.approx(math.fsum((one - mean) ** 2 for one in paid) / 8)
    assert play(tasks=1).metrics()["revenue_sd"] is None


def test_money_adds_up() -> None:
    sim = play(tasks=20, rule="second-price")
    assert math.fsum(sim.metrics()["profit"].values()) >= 0.0
    sold = play(mode="single-item", tasks=20)
    worth = math.fsum(
        sold.params.task_cost(task, workload.contractor_profile(sold.params, 1, sold.names[by]))
        for task, by in cluster.completed_tasks(sold)
    )
    paid = sold.meters.distributions["payment"].total
    assert math.fsum(sold.metrics()["profit"].values()) == pytest.approx(worth - paid)


# --- theory ---------------------------------------------------------------------------------------


def test_theory_of_payments() -> None:
    assert theory.payment_moments(5, "second-price", "truthful", 0.2, rising=True) == pytest.approx(
        theory.second_highest_moments(5)
    )
    assert theory.payment_moments(5, "english", "equilibrium", 0.2, rising=True) == pytest.approx(
        theory.second_highest_moments(5)
    )
    first = theory.payment_moments(5, "first-price", "equilibrium", 0.2, rising=True)
    assert first[0] == pytest.approx(4 / 6) and first[1] < theory.second_highest_moments(5)[1]
    shaded = theory.payment_moments(5, "first-price", "shaded", 0.2, rising=True)
    assert shaded[0] == pytest.approx(0.8 * 5 / 6)
    mirrored = theory.payment_moments(5, "second-price", "truthful", 0.2, rising=False)
    assert mirrored[0] == pytest.approx(2 / 6)
    assert theory.messages_per_task(10, 10) == 31


@pytest.mark.integration
def test_metrics_show_their_expected_values() -> None:
    def shown(**params: Any) -> dict[str, str]:
        sim = play(tasks=5, **params)
        return {view.name: view.theory for view in sim.scenario.metric_views(sim)}

    sale = shown(mode="single-item", contractors=5)
    assert (sale["revenue_mean"], sale["revenue_sd"], sale["messages_per_task"]) == ("0.67", "0.18", "16")
    work = shown()
    assert work["revenue_mean"] == "" and float(work["messages_per_task"]) > 16
    assert shown(costs="uniform", gap=20.0)["revenue_mean"] == "0.22"
    assert shown(mode="neighbours")["messages_per_task"] == ""


@pytest.mark.filterwarnings("ignore:English auctions overlap")
def test_tasks_and_costs_do_not_depend_on_the_rule_or_policy() -> None:
    one = play(5, bids="shaded", rule="first-price", tasks=10)
    other = play(5, bids="adaptive", rule="english", tasks=10)
    same = AuctionParams(tasks=10)
    assert (
        workload.scheduled_tasks(one.params, 5)
        == workload.scheduled_tasks(other.params, 5)
        == workload.scheduled_tasks(same, 5)
    )
    assert workload.contractor_profile(one.params, 5, "c-01") == workload.contractor_profile(other.params, 5, "c-01")


def test_utilisation_counts_slots_and_work_of_those_that_leave_and_join() -> None:
    script = "at 4s leave c-02\nat 6s join 3\nat 7s leave c-03"
    sim = launch("auction", {"tasks": 40, "contractors": 4, "gap": 0.0}, 5, script)
    sim.run(until=10)
    began: dict[tuple[int, str], int] = {}
    worked, gone = 0, {"c-02": 4_000_000, "c-03": 7_000_000}
    for note in sim.trace.notes:
        key = (note.agent, note.data.get("task", "") if note.agent >= 0 else "")
        if note.kind == "began":
            began[key] = note.time
        elif note.kind in ("delivered", "gave-up") and key in began:
            worked += note.time - began.pop(key)
    for (agent, _), start in began.items():
        worked += gone.get(sim.names[agent], sim.now) - start
    there = 2 * 10_000_000 + 4_000_000 + 7_000_000 + 3 * 4_000_000
    assert sim.metrics()["utilisation"] == worked / (2 * there)
    assert 0.3 < worked / (2 * there) <= 1.0


def helps(sim: Simulation) -> dict[str, tuple[str, str]]:
    return {view.name: (view.theory, view.help) for view in sim.scenario.metric_views(sim)}


@pytest.mark.integration
def test_help_says_why_a_theory_is_withdrawn_and_since_when() -> None:
    quiet = helps(play(mode="single-item", tasks=4))
    assert all(quiet[name][0] for name in ("messages_per_task", "revenue_mean", "revenue_sd", "efficiency"))
    assert not any("no theory" in text for _, text in quiet.values())
    crashed = helps(play(mode="single-item", tasks=20, gap=1.0, until=9.0, script="at 3s crash c-01"))
    for name in ("messages_per_task", "revenue_mean", "revenue_sd", "efficiency"):
        assert crashed[name][0] == ""
        assert crashed[name][1].endswith("no theory: crash since 3s")
    assert "local optimum" in helps(play(mode="neighbours", tasks=4))["efficiency"][1]


@pytest.mark.integration
@pytest.mark.parametrize(
    ("params", "without"),
    [
        ({"mode": "single-item", "loss": 0.3}, {"messages_per_task", "revenue_mean", "revenue_sd"}),
        ({"mode": "single-item", "reserve": 0.5}, {"messages_per_task"}),
        ({"mode": "single-item", "rule": "english", "reserve": 0.3}, {"messages_per_task"}),
        ({"costs": "uniform", "capacity": 1, "deadline": 600.0},
         {"messages_per_task", "revenue_mean", "revenue_sd"}),  # 0.97 was paid on average, where theory says 0.4
        ({"mode": "single-item", "window": 0.02, "deadline": 1.0}, {"messages_per_task", "revenue_mean", "revenue_sd"}),
    ],
)  # fmt: skip
@pytest.mark.filterwarnings("ignore:window=")
def test_theory_is_shown_only_if_every_contractor_bids_once(params: dict[str, Any], without: set[str]) -> None:
    shown = helps(play(contractors=4, tasks=20, gap=0.2, **params))
    values = ("messages_per_task", "revenue_mean", "revenue_sd")
    assert {name for name in values if not shown[name][0]} == without
    assert all("no theory" in shown[name][1] for name in without)


@pytest.mark.parametrize("mode", ["contract-net", "neighbours"])
def test_a_reserve_price_where_nothing_is_sold_is_refused(mode: str) -> None:
    with pytest.raises(ParameterError, match=r"reserve=0\.5 is the minimum price of an item, .* use mode=single-item"):
        launch("auction", {"mode": mode, "reserve": 0.5}, 1)


def test_efficiency_is_recomputed_after_departures() -> None:
    sim = launch("auction", {"tasks": 12, "contractors": 12, "capacity": 1}, 3)
    sim.run(until=8)
    before = sim.metrics()["efficiency"]
    busy = {who for _, who in cluster.completed_tasks(sim)}
    sim.lifecycle.left |= {agent.id for agent in cluster.workers(sim)} - busy
    after = sim.metrics()["efficiency"]
    sim.view_cache.clear()
    assert after == sim.metrics()["efficiency"] != before


@pytest.mark.integration
def test_the_recent_wait_covers_the_tasks_that_started_in_the_window_and_those_that_wait() -> None:
    sim = launch("auction", Auction.presets["demo"], 17435, "at 4s crash m-1,s-1", record=True)
    waits = []
    for until in (4, 13.1):
        sim.run(until=until)
        waits += [row.value for row in sim.scenario.metric_views(sim) if row.name == "wait_mean"]
        if until == 4:
            assert float(waits[0]) == pytest.approx(sim.metrics()["wait_mean"], abs=0.02)
    ages = [13.1 - time / SECOND for time in cluster.open_arrivals(sim)]
    assert float(waits[1]) == pytest.approx(sum(ages) / len(ages), abs=0.01)


@pytest.mark.integration
def test_an_abandoned_task_waits_until_it_starts_again() -> None:
    sim = simulate("auction", preset="demo", seed=29467, script="at 4s crash m-1", until=17)
    abandoned = next(note for note in sim.trace.notes if note.kind == "gave-up" and note.data.task == "t-02")
    assert abandoned.time in cluster.open_arrivals(sim)
    assert not fault_cost(sim)["verdicts"][0]["text"].startswith("Recovered")
    sim.run(until=40)
    _, again = [note for note in sim.trace.notes if note.kind == "began" and note.data.task == "t-02"]
    assert abandoned.time not in cluster.open_arrivals(sim)
    worst = f"the worst wait to start was {(again.time - abandoned.time) / SECOND:.0f} s"
    assert fault_cost(sim)["verdicts"][0]["text"].endswith(worst)


@pytest.mark.integration
def test_the_task_of_a_crashed_contractor_waits_from_the_crash() -> None:
    sim = simulate("auction", preset="demo", seed=29467, script="at 3s crash c-01", until=3.02)
    assert cluster.open_arrivals(sim).count(3 * SECOND) == 1


@pytest.mark.integration
@pytest.mark.parametrize("mode", ["contract-net", "single-item", "neighbours"])
def test_a_task_has_the_same_wait_at_its_start_as_at_its_end(mode: str) -> None:
    sim = simulate("auction", {"mode": mode}, seed=1)
    waits = [note.data.waited / SECOND for note in sim.trace.notes if note.kind == "delivered"]
    at_start = sim.meters.distributions["wait at start"]
    assert at_start.count == len(waits) > 0
    assert at_start.total == pytest.approx(math.fsum(waits))


@pytest.mark.integration
@pytest.mark.parametrize("mode", ["contract-net", "single-item", "neighbours"])
def test_the_interval_of_the_work_gets_a_value_at_each_completion(mode: str) -> None:
    sim = launch("auction", {"mode": mode, "tasks": 6}, 1, "at 0s loss 30%", record=True)
    while sim.seconds < 20 and not sim.over:
        sim.step()
        work = measure_work(sim)
        values = sim.meters.distributions.get(work.interval)
        assert (values.count if values else 0) == work.done
    assert work.done
