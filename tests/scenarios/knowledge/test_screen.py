"""The main view of the knowledge scenario, and its proof trees."""

import pytest

from engine.declarations.stories import obstacle_of
from engine.views.frame_inputs import FrameInputs
from engine.views.framing import Framer
from tests.app.runs.control_run.support import history_of
from tests.scenarios.knowledge.support import asserts, run_graph
from tests.support.app import open_live_screen, press, screen_text
from widgets.kit.text import line_cells
from widgets.kit.viewport import Viewport
from widgets.main_view.layout import compose


def drawn(sim, traced="", *, is_zoomed=False):
    framer = Framer(sim)
    inputs = FrameInputs(is_zoomed=is_zoomed, shows_zoomed_parts=is_zoomed)
    if traced:
        framer.trace_back(traced, 0, sim.trace.event, inputs)
    view = framer.main_view(inputs=inputs)
    picture = compose(view.parts, 78, 12, Viewport(causes=view.causes))
    return "\n".join(" ".join("".join(text for text, _ in line).split()) for line in picture.lines)


def test_only_recent_inferences_are_highlighted():
    text = drawn(run_graph("at 5s assert a4 a4 can glue", dataset="workshop"), is_zoomed=True)
    assert "┄can┄▶ join ★" in text
    assert "★ a4 can join 6/6" in text
    assert "a2 can join" in text and "★ a2 can join" not in text


def test_the_zoomed_graph_starts_at_the_root_of_a_tree():
    for fact in ("bell part-of bike", "trailer type cycle", "a4 can glue"):
        first_row = drawn(run_graph(f"at 5s assert a4 {fact}", dataset="workshop"), is_zoomed=True).splitlines()[1]
        assert first_row[0].isalpha(), first_row


def test_an_overruled_fact_names_the_winner():
    lines = drawn(run_graph(dataset="workshop")).splitlines()
    row = next(y for y, line in enumerate(lines) if "╰─at─▶ store ✗" in line)
    assert "bike ┬─at─▶ bay-1" in lines[row - 1]


def test_a_query_shows_its_answers():
    text = drawn(run_graph("at 3s query a4 bike at ?", dataset="workshop"))
    assert "a4: bike at ? (1)" in text and "bike at bay-1" in text


@pytest.mark.parametrize("selection", ["fact x can C", "a2"])
def test_a_trace_shows_the_proof_tree(selection):
    sim = run_graph("assert a1 A subclass C 0.5", "at 1s assert a2 x can A")
    assert drawn(sim, selection).splitlines()[:4] == [
        "Proof of x can C",
        "3 x can C capability rule, confidence 0.5",
        "2 ├ x can A by a2, confidence 1",
        "1 └ A subclass C by a1, confidence 0.5",
    ]


def test_the_last_step_of_a_trace_is_the_event_that_inferred_the_fact():
    sim = run_graph("partition a1 | *", "assert a1 A subclass C", "assert a2 x can A", "at 4s heal")
    framer = Framer(sim)
    framer.trace_back("fact x can C", 0, sim.trace.event)
    assert [cause.time > 4_000_000 for cause in framer.causes] == [False, False, True]


def test_a_deep_proof_is_cut_to_the_pane():
    text = drawn(run_graph(dataset="chain"), "fact c1 subclass c10")
    assert len(text.strip().splitlines()) == 12
    assert "c8 subclass c10 ⋯ subclass rule" in text


def test_the_details_explain_a_contradiction():
    sim = run_graph(dataset="workshop")
    lines = [text for text, _ in sim.scenario.detail(sim, "fact bike at store").lines]
    assert lines[1] == "overruled by bike at bay-1, stated by a2 (trust 0.8, confidence 1)"


def test_the_status_line_names_what_fails_with_an_agent():
    sim = run_graph("at 3s crash a3", dataset="workshop")
    assert obstacle_of(sim).texts()[0] == "Failing without a3: bike, frame, tubes"


@pytest.mark.parametrize("size", [(8, 1), (30, 3), (78, 12), (200, 50)])
def test_long_wide_and_cyclic_facts_fit(size):
    long = "漢字" * 40
    sim = run_graph(asserts("a1", f"{long} subclass B, B subclass {long}, B {long} B, x type B"))
    view = Framer(sim).main_view()
    for picture in (compose(view.parts, *size), compose(view.zoomed_parts, *size)):
        assert len(picture.lines) == size[1]
        assert all(line_cells(line) <= size[0] for line in picture.lines)


@pytest.mark.integration
async def test_w_shows_a_proof_although_one_agent_stated_every_premise():
    async with open_live_screen({"dataset": "chain", "rate": 0, "agents": 2}, scenario="knowledge") as (screen, pilot):
        await press(pilot, "1", "down", "w")
        assert "Proof of c1 subclass c10" in screen_text(screen.app)


def test_the_proof_of_a_fact_from_the_dataset_names_its_source():
    text = drawn(run_graph(dataset="workshop"), "fact bike at bay-1")
    assert "Proof of bike at bay-1\n1 bike at bay-1 by a2, confidence 1" in text


def test_a_task_that_depends_on_a_failed_task_is_blocked():
    assert "✓ frame: a2" in drawn(run_graph(dataset="workshop"))
    text = drawn(run_graph("at 5s crash a3", dataset="workshop"))
    assert "✗ frame: blocked by tubes" in text and "✗ tubes: no provider" in text


@pytest.mark.integration
def test_an_inference_that_is_being_retracted_is_not_new():
    sim = history_of("knowledge", 521, "at 7.3s crash a1", 17).sim
    assert "Inference being retracted: trailer type vehicle, known to 2 of 5 agents" in drawn(sim)
    assert "★" not in drawn(sim, is_zoomed=True)
