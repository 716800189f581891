"""Lifelines: their layout, and their sampling from a run, also after a rewind."""

import re

import pytest

from engine.base.duration import SECOND
from engine.base.viewdata.main_view import Countdown, Curve, Lifeline, Lifelines, LifeState, Period, StateSpan, Wait
from engine.declarations.agent import Agent
from engine.declarations.decorators import Role
from engine.declarations.scenario import Scenario
from engine.simulation import Simulation
from engine.views.parts.lifelines import lifelines, state_spans
from tests.widgets.main_view.support import text_lines
from widgets.kit.text import line_cells
from widgets.kit.viewport import Picture, Viewport
from widgets.main_view import registry as parts

LEGEND = (
    LifeState("▁", "idle", "dim"),
    LifeState("▅", "busy", "accent"),
    LifeState("✕", "down", "bad", once=True),
)
IDLE, BUSY, DOWN = range(3)


def spans(*pieces: tuple[float, float, int]) -> tuple[StateSpan, ...]:
    """Build spans from (start, end, state), with times in seconds."""
    return tuple([StateSpan(round(start * SECOND), round(end * SECOND), state) for start, end, state in pieces])


def view(*lines: Lifeline, now: float = 10, window: float = 60, **fields: object) -> Lifelines:
    return Lifelines("a title", LEGEND, lines, round(now * SECOND), round(window * SECOND), **fields)  # type: ignore[arg-type]


def drawn(part: Lifelines, width: int = 60, height: int = 8, selected: str = "") -> Picture:
    return parts.draw(part, width, height, Viewport(selected=selected))


def row_of(picture: Picture, name: str) -> str:
    return next(row for row in text_lines(picture) if row.startswith(name))


# Placement


def test_a_states_width_is_proportional_to_its_duration() -> None:
    picture = drawn(view(Lifeline(0, "w-1", spans((0, 5, IDLE), (5, 10, BUSY)))), width=54)
    assert row_of(picture, "w-1") == "w-1 " + 25 * "▁" + 25 * "▅"
    assert text_lines(picture)[0].startswith("a title") and text_lines(picture)[0].endswith("▁ idle  ▅ busy")


def test_the_legend_omits_states_that_are_too_old_or_too_short_to_be_drawn() -> None:
    line = Lifeline(0, "w-1", spans((0, 5, DOWN), (5, 90, BUSY), (90, 90.001, IDLE), (90.001, 100, BUSY)))
    assert text_lines(drawn(view(line, now=100)))[0].split() == ["a", "title", "▅", "busy"]


def test_a_crash_is_marked_once_at_its_start() -> None:
    line = row_of(drawn(view(Lifeline(0, "w-1", spans((0, 5, BUSY), (5, 10, DOWN)))), width=54), "w-1")
    assert line == "w-1 " + 25 * "▅" + "✕ " + 23 * "·"


def test_a_task_that_is_too_short_for_its_name_is_named_after_the_crash_that_ended_it() -> None:
    task = StateSpan(round(4.6 * SECOND), 5 * SECOND, BUSY, name="t-06")
    line = row_of(drawn(view(Lifeline(0, "w-1", (task, *spans((5, 10, DOWN))))), width=54), "w-1")
    assert line.endswith(" ▅▅✕ t-06 " + 18 * "·")


def test_steps_with_a_unit_have_an_axis_of_their_own() -> None:
    curves = Curve("queued", (0.0,), (15.0,)), Curve("ready", (0.0,), (3.0,))
    part = view(Lifeline(0, "w-1", spans((0, 10, BUSY))), curves=curves, unit="tasks", step_unit="workers")
    chart = text_lines(drawn(part, 80, 18))[1:11]
    assert chart[0].endswith("├9 workers") and chart[-1].endswith("├0")
    assert "━3━" in chart[-1 - 3]


@pytest.mark.parametrize("lowest", [1.0, 3.0, 300.0])
def test_a_low_chart_has_the_axis_of_the_steps_and_no_step_beside_the_label_0(lowest: float) -> None:
    ready = Curve("ready", (0.0, 5.0), (lowest, lowest + 5))
    curves = Curve("queued", (0.0,), (0.0,)), ready, ready
    part = view(Lifeline(0, "w-1", spans((0, 10, BUSY))), curves=curves, unit="tasks", step_unit="workers")
    rows = text_lines(drawn(part, 80, 11))
    bottom = next(row for row in rows if row.lstrip().startswith("0┤"))
    assert rows[1].endswith(" workers") and "├" in bottom and "━" not in bottom


def test_a_row_is_blank_before_an_agent_joins_and_after_it_leaves() -> None:
    line = row_of(drawn(view(Lifeline(0, "w-1", spans((4, 6, BUSY)))), width=54), "w-1")
    assert line == "w-1 " + 20 * " " + 10 * "▅"


def test_the_axis_moves_in_steps_once_the_window_is_full() -> None:
    def start(now: float) -> str:
        return text_lines(drawn(view(Lifeline(0, "w-1", spans((0, now, BUSY))), now=now)))[1].split("┴")[1].strip("─")

    assert [start(now) for now in (59, 61, 67, 68, 75)] == ["0s", "10s", "10s", "20s", "20s"]
    busy = [row_of(drawn(view(Lifeline(0, "w-1", spans((0, now, BUSY))), now=now)), "w-1") for now in (62, 67, 67.6)]
    assert [line.count("▅") for line in busy] == [51, 56, 50]


def test_a_named_span_shows_as_much_of_its_label_and_outcome_as_fits() -> None:
    task = StateSpan(2 * SECOND, 6 * SECOND, BUSY, "t-1", "weld-3", "✓ 2.60")
    picture = drawn(view(Lifeline(0, "c-1", (task,))), width=54)
    assert row_of(picture, "c-1") == "c-1 " + 10 * " " + "t-1 weld-3" + 10 * "▅" + "✓ 2.60"
    next_one = StateSpan(round(6.4 * SECOND), 8 * SECOND, BUSY, "t-2", "paint-3")
    assert "▅✓ t-2▅" in row_of(drawn(view(Lifeline(0, "c-1", (task, next_one))), width=54), "c-1"), "no half number"
    assert [item.key for item in picture.items] == ["c-1", "t-1"]


def test_every_span_of_the_selected_task_is_highlighted() -> None:
    same_task = [Lifeline(index, f"c-{index}", (StateSpan(0, 9 * SECOND, BUSY, "t-1"),)) for index in (1, 2)]
    lines = drawn(view(*same_task), selected="t-1").lines
    assert all(any(ink.startswith("chosen") for _, ink in line) for line in lines[2:4])


def test_the_curves_share_the_time_axis_of_the_lifelines() -> None:
    waiting = Curve("waiting", (0.0, 5.0), (0.0, 40.0))
    ready, wanted = Curve("ready", (0.0,), (3.0,)), Curve("wanted", (0.0, 5.0), (3.0, 6.0))
    spike = Period(5 * SECOND, 10 * SECOND, "twice the load")
    part = view(Lifeline(0, "w-1", spans((5, 10, BUSY))), curves=(waiting, ready, wanted), periods=(spike,))
    rows = text_lines(drawn(part, 63, 14))
    assert [row.rpartition("  ")[2] for row in rows[1:4]] == ["█ 40 waiting", "━ 3 ready", "╌ 6 wanted"]
    left = row_of(drawn(part, 63, 14), "w-1").index("▅")
    axis = next(index for index, row in enumerate(rows) if "┴0s" in row)
    assert rows[axis - 1].index("█") == left, "the queue grows when the worker begins"
    assert rows[1].index("twice the load") == left + 1


def test_the_chart_has_an_axis_for_the_fill_and_the_lines_carry_their_values() -> None:
    curves = Curve("queued", (0.0, 5.0), (0.0, 35.0)), Curve("workers", (0.0, 5.0), (2.0, 6.0))
    rows = text_lines(drawn(view(curves=curves, unit="tasks"), 63, 14))
    chart = rows[1 : next(index for index, row in enumerate(rows) if "┴0s" in row)]
    assert (chart[0].split("┤")[0].strip(), chart[-1].split("┤")[0].strip()) == ("40", "0")
    levels = [len(chart) - 1 - index for index, row in enumerate(chart) if "━━━" in row]
    assert levels == [6, 2]
    assert chart[1].startswith("tasks│") and "┏6━" in chart[-7] and "━2━" in chart[-3]


def test_a_queue_that_stays_near_its_peak_does_not_hide_the_highest_line() -> None:
    curves = Curve("waiting", (0.0, 1.0), (100.0, 95.0)), Curve("ready", (0.0,), (7.0,))
    assert "━" * 30 in "".join(text_lines(drawn(view(curves=curves), height=14)))


def test_the_legend_explains_an_outcome() -> None:
    line = Lifeline(0, "w-1", (StateSpan(0, SECOND, BUSY, "t-1", outcome="✕"),))
    assert text_lines(drawn(view(line)))[0].endswith("▅ busy  ✕ down")


def test_hidden_overlapping_spans_are_counted_even_after_they_end() -> None:
    lines = [Lifeline(0, name, spans((0, 2, BUSY), (3, 5, BUSY))) for name in ("w-1", "", "")]
    assert text_lines(drawn(view(*lines), height=4))[-1] == "⋯ 4 overlapping bars hidden"


def test_an_outcome_does_not_cover_an_overlapping_span() -> None:
    first = Lifeline(0, "w-1", (StateSpan(0, 3 * SECOND, BUSY, "t-1", outcome="✓ 2.56"),))
    folded = Lifeline(0, "", spans((1, 4, BUSY)))
    assert "✓▅▅▅" in row_of(drawn(view(first, folded, folded), height=4), "w-1")


# Limited space


def test_the_agents_with_the_highest_weight_have_a_row_and_the_others_are_counted() -> None:
    lines = [
        Lifeline(index, f"w-{index}", spans((0, 10, BUSY if index % 3 else IDLE)), weight=index == 9)
        for index in range(12)
    ]
    picture = drawn(view(*lines, others=(5, 0, 0)), height=7)
    assert [row.split()[0] for row in text_lines(picture)[2:6]] == ["w-0", "w-1", "w-2", "w-9"]
    assert text_lines(picture)[-1] == "⋯ 13 more: 7 idle, 6 busy"


@pytest.mark.parametrize("count", [5, 6, 7])
def test_a_wait_takes_only_one_row_from_the_agents(count: int) -> None:
    lines = [Lifeline(number, f"w-{number}", spans((0, 10, BUSY))) for number in range(count)]
    part = view(*lines, waits=(Wait(("retry in",), Countdown(SECOND, 2 * SECOND)),))
    *rows, last = text_lines(drawn(part, width=80, height=8))[2:]
    assert [row.split()[0] for row in rows] == ["w-0", "w-1", "w-2", "w-3", "w-4"]
    assert "retry in" in last and (count == 5 or f"{count - 5} more busy" in last)


def test_notes_have_a_column_of_their_own_where_there_is_room() -> None:
    part = view(Lifeline(0, "w-1", spans((0, 10, BUSY)), "task 7"), head="now")
    wide, narrow = text_lines(drawn(part, 100)), text_lines(drawn(part, 50))
    assert wide[1].endswith("  now") and wide[2].endswith("▅  task 7")
    assert not any("task 7" in row for row in narrow)


def test_a_title_loses_a_clause_rather_than_half_a_number() -> None:
    part = Lifelines("97 tasks wait for 13 workers; 5 more start", LEGEND, (), 0, SECOND)
    assert text_lines(drawn(part, 40))[0] == "97 tasks wait for 13 workers"


@pytest.mark.parametrize("size", [(40, 6), (78, 12), (118, 20), (198, 32), (12, 3), (3, 1), (0, 0)])
def test_any_lifelines_fit_any_size(size: tuple[int, int]) -> None:
    curves = (Curve("waiting", (0.0, 5.0), (0.0, 4000.0)), Curve("ready", (0.0,), (3.0,)))
    lines = [Lifeline(index, f"worker-{index}", spans((index / 9, 10, BUSY)), "a note") for index in range(40)]
    for part in (view(), view(*lines), view(*lines, curves=curves, notes=(("saturated", "bad"),)), view(now=0)):
        picture = drawn(part, *size)
        assert len(picture.lines) == size[1] and all(line_cells(line) == size[0] for line in picture.lines)
        assert all(item.y < size[1] and item.x + item.width <= size[0] for item in picture.items)


# Sampling


class Blinker(Agent):
    """An agent that is busy in every other second."""

    def __init__(self, params: object) -> None:
        self.busy = False

    def on_start(self) -> None:
        self.ctx.set_timer("turn", SECOND)

    def on_timer(self, name: str) -> None:
        self.busy = not self.busy
        self.ctx.set_timer("turn", SECOND)


class Blinking(Scenario):
    """A scenario of two blinkers."""

    name, title = "blinking", "Blinking"
    roles = (Role("b{}", Blinker, 2),)

    def states(self, sim: Simulation) -> bytes:
        down, busy = sim.lifecycle.is_down, [agent.busy for agent in sim.agents]  # type: ignore[attr-defined]
        return bytes([1 + (DOWN if down(agent) else BUSY if busy[agent] else IDLE) for agent in range(len(busy))])


def sampled(sim: Simulation, agent: int = 0) -> list[tuple[float, float, int]]:
    agent_spans = state_spans(sim, [agent], 0)[agent]
    return [(round(span.start / SECOND, 1), round(span.end / SECOND, 1), span.state) for span in agent_spans]


def test_agent_states_are_sampled() -> None:
    sim = Simulation(Blinking(), record=True)
    sim.schedule("at 2500ms crash b2")
    sim.run(until=3.5)
    assert sampled(sim) == [(0, 1, IDLE), (1, 2, BUSY), (2, 3, IDLE), (3, 3.5, BUSY)]
    assert sampled(sim, 1) == [(0, 1, IDLE), (1, 2, BUSY), (2, 2.5, IDLE), (2.5, 3.5, DOWN)]
    part = lifelines(sim, "who works", LEGEND, [0, 1], 2 * SECOND, {1: ("is down", "bad")})
    assert [(line.name, line.note, len(line.stretches)) for line in part.lines] == [("b1", "", 3), ("b2", "is down", 3)]


def test_samples_are_correct_after_a_rewind() -> None:
    sim = Simulation(Blinking(), record=True)
    sim.run(until=2.5)
    before, checkpoint = sampled(sim), sim.checkpoint()
    sim.apply("crash b1")
    sim.run(until=9)
    assert sampled(sim)[-1][2] == DOWN
    sim.restore(checkpoint)
    assert sampled(sim) == before == [(0, 1, IDLE), (1, 2, BUSY), (2, 2.5, IDLE)]


def test_an_agent_that_joins_later_has_no_earlier_spans() -> None:
    sim = Simulation(Blinking(), record=True)
    sim.schedule("at 2s join 1 blinker")
    sim.run(until=2.5)
    assert sampled(sim, 2) == [(2, 2.5, IDLE)]


def test_without_recording_only_the_current_state_is_known() -> None:
    sim = Simulation(Blinking())
    sim.run(until=3.5)
    assert sampled(sim) == [(3.5, 3.5, BUSY)]


def test_a_hidden_extra_row_is_merged_into_the_agents_main_row() -> None:
    extra_rows = [Lifeline(0, "", spans((5, end, BUSY))) for end in (6, 10)]
    picture = drawn(view(Lifeline(0, "w-1", spans((0, 10, IDLE)), weight=2), *extra_rows), width=54, height=4)
    assert row_of(picture, "w-1") == "w-1 " + 25 * "▁" + 25 * "▅"


def test_the_outcome_of_a_task_is_not_covered_by_the_next_task() -> None:
    tasks = StateSpan(0, 5 * SECOND, BUSY, "t-1", outcome="↶"), StateSpan(5 * SECOND, 10 * SECOND, BUSY, "t-2")
    assert "↶t-2" in row_of(drawn(view(Lifeline(0, "w-1", tasks))), "w-1")


def test_a_narrow_legend_keeps_the_errors() -> None:
    line = Lifeline(0, "w-1", spans((0, 3, IDLE), (3, 6, BUSY), (6, 10, DOWN)))
    assert text_lines(drawn(view(line), width=20))[0] == "a title       ✕ down"


def test_hidden_agents_are_counted_even_without_a_current_state() -> None:
    lines = [Lifeline(index, f"w-{index}", spans((0, 10 if index == 3 else 5, BUSY))) for index in range(4)]
    assert text_lines(drawn(view(*lines), height=4))[-1] == "⋯ 3 more: 1 busy"


def test_a_period_keeps_its_label_where_the_curve_covers_it() -> None:
    curves, periods = (Curve("waiting", (0.0,), (9.0,)),), (Period(SECOND, 4 * SECOND, "a rush"),)
    shown = text_lines(drawn(view(curves=curves, periods=periods), width=54, height=16))
    assert "a rush" in shown[2] and "━" not in next(row for row in shown if "┴0s" in row)


@pytest.mark.parametrize("waiting", [0.0, 9.0], ids=["in the chart", "on the axis"])
@pytest.mark.parametrize("tenths", range(10, 30, 2))
def test_the_labels_of_two_periods_are_whole_and_apart(waiting: float, tenths: int) -> None:
    periods = (Period(SECOND, 4 * SECOND, "a rush"), Period(tenths * SECOND // 10, 5 * SECOND, "partition"))
    part = view(curves=(Curve("waiting", (0.0,), (waiting,)),), periods=periods)
    text = "\n".join(text_lines(drawn(part, width=54, height=16)))
    assert "a rush" in text and "partition" in text and not re.search("rush.?partition", text)


def test_marks_cover_neither_one_another_nor_a_crash() -> None:
    marks = [StateSpan(5 * SECOND, 5 * SECOND, BUSY, outcome=f"{glyph} t-13") for glyph in "↯↻"]
    line = Lifeline(0, "m-1", (*spans((0, 5.6, IDLE), (5.6, 10, DOWN)), *marks))
    assert "↯↻▁▁✕" in row_of(drawn(view(line), width=54), "m-1")
