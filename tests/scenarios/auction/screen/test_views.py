"""The auction views: the timeline, the board, task details, agent rows and events."""

from itertools import pairwise
from typing import Any

import pytest

from engine.base.duration import SECOND
from engine.base.viewdata.main_view import Board, Lifelines
from engine.declarations.stories import obstacle_of
from engine.runtime.trace.value_text import ValueFormatter
from engine.simulation import Simulation
from engine.views.framing import Framer
from scenarios.auction.protocol import messages
from scenarios.auction.protocol.contractor import Job, OpenBid
from scenarios.auction.protocol.trader import HeldTask
from scenarios.auction.scenario import Auction
from scenarios.auction.screen.board import SHOWN_BIDS, SHOWN_ENDED, SHOWN_TASKS
from scenarios.auction.screen.current_round import current_round
from scenarios.auction.screen.lifelines import SpanBuilder
from scenarios.launch import launch
from swarmscope import simulate
from tests.scenarios.auction.support import TASK
from widgets.main_view.layout import compose

pytestmark = pytest.mark.usefixtures("few_samples")

DEMO = Auction.presets["demo"]
SETTINGS: list[dict[str, Any]] = [
    {},
    {"rule": "english", "skills": 2},
    {"mode": "single-item", "rule": "english"},
    {"managers": 2, "gap": 0.1},
    {"mode": "neighbours", "topology": "ring", "skills": 2},
]


def play(until: float, script: str = "", seed: int = 1, **params: Any) -> Simulation:
    sim = launch("auction", params, seed, script, record=True)
    sim.run(until=until)
    return sim


def board(sim: Simulation) -> Board:
    found = sim.scenario.stage(sim)
    assert found is not None
    part = found.zoomed().parts[1]
    assert isinstance(part, Board)
    return part


def event_text(sim: Simulation) -> str:
    return "\n".join(line.text for line in Framer(sim).event_lines())


@pytest.mark.integration
@pytest.mark.parametrize("which", range(len(SETTINGS)))
def test_the_main_view_can_be_drawn_at_any_time(which: int) -> None:
    sim = launch("auction", SETTINGS[which], 2, "at 2s crash c-01\nat 2.5s byzantine c-02 defaulter", record=True)
    for _ in range(80):
        sim.run(events=11)
        main_view = sim.scenario.stage(sim)
        assert main_view is not None and isinstance(main_view.parts[0], Lifelines)
        assert all(one.start <= one.end <= sim.now for line in main_view.parts[0].lines for one in line.stretches)
        tasks = board(sim).tasks
        assert len({task.id for task in tasks}) == len(tasks)
        for task in tasks:
            assert len(task.bids) <= SHOWN_BIDS
            assert task.progress is None or 0.0 <= task.progress <= 1.0
            assert task.lease is None or 0.0 <= task.lease <= 1.0
            amounts = [bid.amount for bid in task.bids if bid.status in ("won", "best", "open", "lost")]
            assert all(amount is not None for amount in amounts)
            assert sim.scenario.detail(sim, task.id) is not None
        for agent in sim.agents:
            row = sim.scenario.agent_row(sim, agent)
            assert row is not None and len(row.cells) == len(sim.scenario.columns)
            assert len(sim.scenario.node_style(sim, agent)[1]) <= 2
        assert len(sim.scenario.metric_views(sim)) == len(sim.scenario.metric_labels)
    assert not [note for note in sim.trace.notes if note.kind == "failed"]


def task_timeline(sim: Simulation) -> Lifelines:
    found = sim.scenario.stage(sim)
    assert found is not None and isinstance(found.parts[0], Lifelines)
    return found.parts[0]


def span_labels(part: Lifelines, name: str) -> list[str]:
    """Return the labels of the spans in the row of `name`, in order."""
    [line] = [line for line in part.lines if line.name == name]
    return [
        " ".join(filter(None, (one.name, one.about, one.outcome))) or part.legend[one.state].meaning
        for one in line.stretches
    ]


def test_the_timeline_shows_a_task_from_announcement_to_completion() -> None:
    sim = play(0.03, seed=7)
    assert task_timeline(sim).head == "Bids for task t-01"
    assert {line.note for line in task_timeline(sim).lines if line.name.startswith("c-")} == {"no reply yet"}
    sim.run(until=0.09)
    bids = sim.agent(sim.ids["m-1"]).tasks["t-01"].bids
    assert {line.id for line in task_timeline(sim).lines if line.note.startswith("bid ")} == bids.keys() != set()
    sim.run(until=2.7)
    assert task_timeline(sim).title == "Lowest bid wins; second price"
    sim.run(until=3.0)
    part = task_timeline(sim)
    assert part.head == "Bids for task t-04"
    assert next(line.note for line in part.lines if line.name == "c-07") == "bid 0.86 wins, gets 1.03"
    assert span_labels(part, "c-02") == ["idle", "t-01 ✓"]
    assert span_labels(part, "m-1") == ["managing", "◇", "◇", "◇", "◇"]


@pytest.mark.integration
@pytest.mark.parametrize("size", [(80, 12), (120, 18)])
def test_the_demo_draws_the_price_the_bids_and_the_winner(size) -> None:
    sim = play(15, **DEMO)
    record = sim.agent(sim.ids["m-1"]).tasks["t-15"]
    lines = ["".join(text for text, _ in line) for line in compose(sim.scenario.stage(sim).parts, *size).lines]
    rows = {line.split()[0]: line.rstrip() for line in lines if line.strip()}
    assert "price = c-0" in rows["m-1"] and rows["m-1"].endswith(f"'s bid {record.price:.2f}")
    for bidder, bid in record.bids.items():
        result = f" wins, gets {record.price:.2f}" * (bidder == record.winner)
        assert rows[sim.names[bidder]].endswith(f"bid {bid.amount:.2f}{result}")
    assert (lines[3].strip() == "") == (size[1] == 18), "the rows are spaced if there is room"


def test_a_stated_value_is_beside_its_bid_and_the_price_beside_the_winner() -> None:
    sim = play(1, mode="single-item", rule="second-price", tasks=1, stated_values="100,120", stated_bids="130,-")
    parts = sim.scenario.stage(sim).parts
    for size in (80, 12), (120, 18):
        screen = "\n".join("".join(text for text, _ in line) for line in compose(parts, *size).lines)
        assert "130 (value 100) wins, pays 120" in screen and "120 (value 120)" in screen
    assert parts[1].y_range == (0.0, 130.0)


@pytest.mark.integration
@pytest.mark.parametrize(
    ("fault", "notes"),
    [
        ("partition m-1,s-1,w-1 | *", {"no reply yet", "no reply in time"}),
        ("crash m-1,s-1", {""}),
        ("freeze m-1,s-1", {""}),
    ],
)
def test_the_replies_of_an_old_round_are_not_shown(fault, notes) -> None:
    part = task_timeline(play(30, f"at 10s {fault}", **DEMO))
    assert {line.note for line in part.lines if line.name.startswith("c-")} <= notes


def test_a_late_bid_is_shown_with_its_amount() -> None:
    sim = play(0.6, "at 0s byzantine c-01 late", contractors=3, tasks=1, gap=0, window=0.3, latency=0.02)
    [(bidder, amount)] = sim.agent(sim.ids["m-1"]).tasks["t-01"].late.items()
    [line] = [line for line in task_timeline(sim).lines if line.id == bidder]
    assert f"{amount:.2f}" in line.note and line.tone == "warn"


def test_concurrent_tasks_get_separate_rows() -> None:
    part = task_timeline(play(3.5, seed=7))
    names = [line.name for line in part.lines]
    both = part.lines[names.index("c-07") : names.index("c-07") + 2]
    assert [line.name for line in both] == ["c-07", ""] and both[0].id == both[1].id
    for line in both:
        works = [one for one in line.stretches if one.name]
        assert all(one.end <= other.start for one, other in pairwise(works))


@pytest.mark.integration
def test_the_timeline_shows_a_crash_and_the_reaward() -> None:
    sim = play(3.5, "at 4s crash c-01", seed=7, tasks=40)
    moment = sim.checkpoint()
    assert span_labels(task_timeline(sim), "c-01") == ["idle", "t-05"]
    sim.run(until=15)
    part = task_timeline(sim)
    assert span_labels(part, "c-01") == ["idle", "down", "t-05 ✕"]
    again = [one for line in part.lines for one in line.stretches if one.name == "t-05" and line.name != "c-01"]
    assert [one.about for one in again] == ["again"] and again[0].start > 7_000_000
    sim.restore(moment)
    assert span_labels(task_timeline(sim), "c-01") == ["idle", "t-05"], "it is right after going back"


@pytest.mark.integration
def test_a_standby_that_takes_over_keeps_its_row() -> None:
    sim = play(3.9, "at 4s crash m-1", tasks=40)
    assert (task_timeline(sim).lines[1].name, task_timeline(sim).lines[1].note) == ("s-1", "standby manager")
    sim.run(until=9)
    assert "down" in span_labels(task_timeline(sim), "m-1") and span_labels(task_timeline(sim), "s-1")[0] == "managing"


@pytest.mark.integration
@pytest.mark.parametrize("side", ["m-1", "m-1 | s-1"])
def test_a_partitioned_manager_stops_managing(side: str) -> None:
    manages = task_timeline(play(10, f"at 4s partition {side} | *")).lines[0].stretches[0]
    assert manages.start == 0 and 5e6 < manages.end < 6.5e6


def test_the_board_shows_bids_winner_progress_and_lease() -> None:
    sim = play(2.5)
    tasks = board(sim).tasks
    assert [task.id for task in tasks] == [f"t-0{number}" for number in range(8, 0, -1)]
    assert [task.state for task in tasks[:3]] == ["bidding", "bidding", "awarded"]
    first = tasks[2]
    assert first.winner_name.startswith("c-")
    assert first.lease is not None and first.lease > 0.3 and first.lease_text.endswith("s")
    assert first.progress is not None
    statuses = [bid.status for bid in first.bids]
    assert statuses[0] == "won" and statuses.count("won") == 1 and set(statuses) <= {"won", "lost", "refused"}
    paid = [bid.amount for bid in first.bids if bid.amount is not None]
    assert paid == sorted(paid)
    assert not board(sim).rising


def test_a_sale_shows_the_highest_bid_first() -> None:
    sim = play(3, mode="single-item")
    assert board(sim).rising
    amounts = [bid.amount for bid in board(sim).tasks[0].bids if bid.amount is not None]
    assert amounts == sorted(amounts, reverse=True)


@pytest.mark.integration
def test_only_recently_ended_tasks_are_shown() -> None:
    sim = play(60, tasks=60)
    tasks = board(sim).tasks
    assert [task.id for task in tasks] == [f"t-{number}" for number in range(60, 60 - SHOWN_ENDED, -1)]
    crowd = play(1.5, tasks=200, gap=0.001)
    assert len(board(crowd).tasks) <= SHOWN_TASKS + SHOWN_ENDED
    assert board(crowd).total > 150


def test_a_refusal_says_why() -> None:
    sim = play(3, skills=1)
    reasons = {bid.text for task in board(sim).tasks for bid in task.bids if bid.status == "refused"}
    assert any(reason.startswith("cannot ") for reason in reasons)


@pytest.mark.integration
def test_a_task_in_detail() -> None:
    sim = play(2.5)
    words = sim.scenario.detail(sim, board(sim).tasks[2].id)
    assert words is not None
    text = "\n".join(line for line, _ in words.lines)
    assert "priority" in text and "deadline" in text and " won" in text and "lease" in text
    assert sim.scenario.detail(sim, "t-99") is None
    traded = play(3, mode="neighbours")
    words = traded.scenario.detail(traded, board(traded).tasks[0].id)
    assert words is not None and any("held by" in line for line, _ in words.lines)


@pytest.mark.integration
def test_a_crashed_contractor_shows_no_tasks() -> None:
    sim = play(3.6, "at 3.4s crash c-01", seed=7)
    row = sim.scenario.agent_row(sim, sim.agent(sim.ids["c-01"]))
    assert row is not None and row.cells[:2] == ("", "")
    facts = {name: Framer(sim).summarize_agent(sim.ids[name]) for name in ("c-01", "c-07")}
    assert facts == {"c-01": "crashed · done: 0 · profit: 0", "c-07": "working · work: 2 tasks · done: 1"}
    assert next(task.winner_name for task in board(sim).tasks if task.id == "t-05") == "c-01", "its manager waits"


@pytest.mark.integration
def test_the_board_shows_all_open_tasks_without_a_leader() -> None:
    sim = play(7.9, "at 6s crash m-1", seed=7)
    assert obstacle_of(sim).texts()[0].startswith("No leading manager · ")


def test_the_agents_pane_shows_the_leader() -> None:
    sim = play(3.5, "at 3s crash s-1")
    rows = {agent.name: sim.scenario.agent_row(sim, agent) for agent in sim.agents}
    states = {name: row.state for name, row in rows.items() if row}
    assert (states["m-1"], states["s-1"], states["w-1"]) == ("leading", "down", "witness")
    assert "working" in states.values()


@pytest.mark.integration
@pytest.mark.parametrize(
    ("params", "script", "sentences"),
    [
        ({}, "", [" beat c-", ", which sets the price.", "produces the result of t-"]),
        ({"rule": "first-price"}, "", ["'s own bid."]),
        ({"rule": "english", "capacity": 10}, "", [": last remaining bidder; price = "]),
        ({"mode": "single-item"}, "", ["which sets the price", "sold to"]),
        ({}, "at 2s crash m-1", ["s-1 takes over as manager in term 2"]),
        ({}, "at 2s crash m-1\nat 8s restart m-1", ["s-1 takes over"]),
        ({}, "at 2s partition m-1 | s-1,w-1\nat 7s heal", ["m-1 steps down: another manager leads in term 2"]),
        (
            {},
            "at 1s byzantine c-0* silent\nat 9s byzantine c-0* honest",
            [" never renewed it.", "after repeated failures"],
        ),
        ({"skills": 1}, "at 0s byzantine c-01 overbidder", ["returns t-", "it lacks the skill", "abandons"]),
        ({}, "at 0s byzantine c-01 late", ["Ignored a late bid"]),
        ({}, "at 0s byzantine c-0* doubler", ["Ignored a duplicate bid"]),
        ({"contractors": 1, "skills": 1}, "", ["no contractor has the required skill"]),
        (
            {"contractors": 1, "capacity": 1, "deadline": 3},
            "",
            [" expired: 1 of 1 has no free slot (open bids also hold slots).", "No award for"],
        ),
        ({"mode": "neighbours"}, "", ["halfway between the lowest quote"]),
        (
            {},
            "at 1s deviate c-01 2\nat 1s bidding c-02 shaded",
            ["multiplies its bids by 2", "switches to shaded bidding"],
        ),
    ],
)
def test_events_are_reported(params: dict[str, Any], script: str, sentences: list[str]) -> None:
    sim = simulate("auction", params=params, seed=1, script=script)
    text = event_text(sim)
    for sentence in sentences:
        assert sentence in text, f"{sentence!r} in\n{text[-3000:]}"


@pytest.mark.integration
def test_events_start_soon_and_at_a_readable_rate() -> None:
    sim = play(10)
    lines = Framer(sim).event_lines()
    assert 10 < len(lines) < 60
    still = play(sim.scenario.preview_at)
    assert len(board(still).tasks) >= 3


def key_events(sim: Simulation) -> list[tuple[str, str, str]]:
    found = [sim.scenario.key_event(sim, note) for note in sim.trace.notes]
    return [(mark.kind, mark.glyph, mark.text) for mark in found if mark is not None]


@pytest.mark.integration
def test_tasks_that_change_hands_are_key_events() -> None:
    sim = play(20, "at 4s crash c-01,c-02,c-03,c-04", tasks=40)
    found = key_events(sim)
    lost = [text.split()[-1] for kind, _, text in found if kind == "lease lost"]
    reawarded = [text.split()[0] for kind, _, text in found if kind == "re-awarded"]
    assert lost and set(reawarded) <= set(lost)
    assert [text for kind, _, text in found if kind == "tasks done"] == [
        "first task done", "10 tasks done", "20 tasks done",
    ]  # fmt: skip
    assert ("contractor barred", "⊘", "m-1 bars c-04") in found


@pytest.mark.integration
def test_a_manager_that_takes_over_is_a_key_event() -> None:
    assert ("takeover", "♛", "s-1 takes over") in key_events(play(10, "at 4s crash m-1", tasks=40))


@pytest.mark.integration
def test_board_totals_come_from_the_acting_manager() -> None:
    found = board(play(10, "at 4s partition m-1,c-01,c-02,c-03 | *"))
    assert found.title.startswith("Tasks at s-1")
    assert (found.total, found.closed) == (24, sum(task.state == "done" for task in found.tasks))


@pytest.mark.integration
def test_a_faulty_contractor_has_its_fault_instead_of_a_reply() -> None:
    part = task_timeline(play(4, "at 2s freeze c-01\nat 2s crash c-02", **DEMO))
    assert [line.note for line in part.lines[2:4]] == ["frozen", "down"]


@pytest.mark.integration
def test_a_contractor_that_refuses_because_of_an_open_bid_says_so() -> None:
    sim = play(16, "at 8s loss 25%", seed=33, **DEMO)
    contractor = sim.agent(sim.ids["c-01"])
    assert sim.scenario.agent_row(sim, contractor).state == "bidding" and "t-11" in contractor.open_bids
    part = Auction.stage(sim, current_round(sim).record.task.id).parts[0]
    assert next(line.note for line in part.lines if line.name == "c-01") == "refused, had another bid"


@pytest.mark.integration
def test_a_completed_task_loses_its_tick_if_the_lease_expires_before_the_result_arrives() -> None:
    sim = play(16, "at 8s loss 25%", seed=33, **DEMO)
    expired = {(note.data.holder, note.data.task) for note in sim.trace.notes if note.kind == "lease-lost"}
    outcomes = {(line.id, span.name): span.outcome for line in task_timeline(sim).lines for span in line.stretches}
    assert {work for work, outcome in outcomes.items() if outcome == "!"} == expired != set()


def test_an_agent_that_has_left_stays_down_in_the_timeline() -> None:
    sim = play(2, "at 1s leave c-01", contractors=2)
    assert [(span.start, span.end) for span in SpanBuilder(sim).down[0]] == [(SECOND, 2 * SECOND)]


def test_the_timeline_of_a_deposed_leader_ends_at_the_takeover() -> None:
    sim = play(10, "at 1s partition m-1 | *\nat 8s heal", contractors=2, continuous=True, gap=10)
    assert any(noted.kind == "stepped-down" for noted in sim.trace.notes)
    [old], [new] = (SpanBuilder(sim).leads[sim.ids[name]] for name in ("m-1", "s-1"))
    assert (old.start, old.end, new.end) == (0, new.start, sim.now)


def test_records_and_rounds_have_short_texts_in_the_inspector() -> None:
    text = ValueFormatter(names=(), is_strict=True).text
    assert text(OpenBid(TASK, 1, SECOND, 0.25, 0)) == "0.25"
    assert text(Job(TASK, 1, 0.5, 3 * SECOND, SECOND, 0)) == f"price 0.50, lease until {text(3 * SECOND, 'time')}"
    assert text(HeldTask(TASK, 0.5, 0.5)) == "asking"
    assert text(messages.Entry(TASK, "done", 1, 0, 0.5, 1.0)) == "x done"
    assert text(2 * messages.ROUNDS_PER_TERM + 3, messages.format_round) == "attempt 3 in term 2"


@pytest.mark.integration
def test_a_frozen_contractor_works_only_before_and_after_the_freeze() -> None:
    sim = play(13, "at 12s freeze c-01\nat 13.5s thaw c-01", seed=12300, **DEMO)
    assert SpanBuilder(sim).works[0][-1].end == 12 * SECOND
    assert "frozen" in span_labels(task_timeline(sim), "c-01")
    sim.run(until=13.7)
    before, after = [span for span in SpanBuilder(sim).works[0] if span.name == "t-10"]
    assert (before.end, after.start) == (12 * SECOND, 13.5 * SECOND)


@pytest.mark.integration
def test_the_runner_up_and_recent_work_get_rows_before_idle_contractors() -> None:
    part = task_timeline(play(28, seed=1201, **DEMO | {"contractors": 30}))
    lines = sorted([line for line in part.lines if line.name.startswith("c-")], key=lambda line: -line.weight)
    assert [line.note for line in lines[:2]] == ["bid 1.50 wins, gets 2.26", "bid 2.26"]
    has_work = [any(span.name for span in line.stretches) for line in lines[2:]]
    assert has_work == sorted(has_work, reverse=True)


def test_a_traded_task_has_a_tick_only_when_done_and_runs_only_on_a_running_trader() -> None:
    sim = play(5, mode="neighbours", **DEMO)
    tasks = sim.scenario.stage(sim).parts[1].tasks
    assert "running" in [task.state for task in tasks]
    assert all((task.tone == "good") == (task.state == "done") for task in tasks)
    sim.apply("freeze *")
    assert {task.state for task in sim.scenario.stage(sim).parts[1].tasks} - {"done"} == {"stalled"}


@pytest.mark.integration
def test_a_former_leader_shows_no_bids_for_an_award_that_its_successor_completed() -> None:
    sim = play(20, "at 3s freeze m-1\nat 9s thaw m-1\nat 14s crash s-1", **DEMO)
    board = sim.scenario.stage(sim).zoomed_parts[1]
    assert board.title.startswith("Tasks at m-1")
    assert any(task.state == "done" and not task.bids for task in board.tasks if task.id <= "t-03")


def test_a_contractor_is_no_longer_shown_as_barred_once_its_bar_has_expired() -> None:
    sim = play(1, **DEMO | {"gap": 60})
    manager = sim.agent(sim.ids["m-1"])
    manager.reputation.trust[0], manager.reputation.barred[0] = 0.25, 2 * SECOND
    assert Auction.agent_row(sim, sim.agents[0]).state == "barred"
    sim.run(until=3)
    row = Auction.agent_row(sim, sim.agents[0])
    assert (row.state, row.selector_state) == ("idle", "barred") and "50%" in row.cells


@pytest.mark.integration
def test_the_refusal_of_a_contractor_that_is_idle_by_now_has_its_reason() -> None:
    sim = play(21, "", seed=702, **DEMO | {"rule": "english"})
    assert sim.scenario.agent_row(sim, sim.agent(sim.ids["c-05"])).state == "idle"
    assert next(line.note for line in task_timeline(sim).lines if line.name == "c-05") == "refused, had another bid"


@pytest.mark.integration
def test_a_contractor_has_a_note_after_it_drops_out_of_an_english_auction() -> None:
    sim = play(21, "", seed=1702, **DEMO | {"rule": "english"})
    notes = {line.name: line.note for line in task_timeline(sim).lines}
    assert (notes["c-03"], notes["c-04"], notes["c-06"]) == (
        "bid 4.72",
        "refused, was doing t-15",
        "out of this round",
    )
