"""Checks for every built-in scenario: its declarations, its public names and its views."""

import json
from functools import cache
from itertools import product
from typing import Any

import pytest

from app.base.reports.output import as_json, run_result_data, scenario_description_data
from app.entry.commandline.check.checks import CHECKS, Check
from app.entry.commandline.check.runs import check_topologies
from app.entry.commandline.check.subject import Subject
from engine.base.viewdata.main_view import Chain, Matrix, Plot, Words
from engine.base.viewdata.note_glyphs import GLYPHS
from engine.base.viewdata.panes import KeyEvent
from engine.declarations.decorators import Experiment
from engine.declarations.params import specs
from engine.declarations.scenario import Scenario
from engine.runtime.events import NOBODY
from engine.runtime.topology.topology import TOPOLOGIES
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from engine.tools.hunt.faults import example_arguments
from engine.views.details import detail_of
from engine.views.framing import Framer
from scenarios.catalog import FEATURED
from scenarios.launch import launch, launch_side, launch_sides, read_script
from scenarios.registry import find
from tests.support.cases import cases
from tests.support.invariants import violations
from tests.support.scenarios import NAMES, SINGLE
from widgets.kit.text import cells, line_cells
from widgets.main_view.layout import compose

pytestmark = pytest.mark.usefixtures("few_samples")

each = pytest.mark.parametrize("name", NAMES)
each_single = pytest.mark.parametrize("name", SINGLE)
EXPERIMENTS = [(name, one) for name in SINGLE for one in find(name).experiments]

COMMON = {"topology", "latency", "latency_model", "loss"}
PANE_SIZES = (28, 6), (78, 18), (118, 9), (198, 24)
CASES = cases()
PARAMETERS = {name: case.parameters for name, case in CASES.items() if case.parameters}
METRICS = {name: case.metrics for name, case in CASES.items() if case.metrics}
CHOICES = {(name, parameter): words for name, case in CASES.items() for parameter, words in case.choices.items()}


def kinds_of_notes(sim: Simulation) -> set[str]:
    return {note.kind for note in sim.trace.notes}


def played(name: str, seed: int = 1, until: float | None = None, **params: Any) -> Simulation:
    sim = launch(name, params, seed, record=True)
    sim.run(until=CASES[name].warm_up if until is None else until)
    return sim


@cache
def default_run(name: str) -> Simulation:
    """Return a finished run with the default parameters. Tests share it, so they must not change it."""
    return played(name)


# --- what it says of itself -----------------------------------------------------------------------


@each
def test_a_scenario_has_a_description_and_sources(name: str) -> None:
    kind = find(name)
    assert kind.name == name
    assert kind.title and kind.family != Scenario.family, "set `title` and `family`"
    assert len(kind.description) > 60, "write a longer class docstring or `description`"
    assert kind.sources, "cite the protocol in `sources`"
    assert as_json(scenario_description_data(kind))


@pytest.mark.parametrize("name", PARAMETERS)
def test_parameter_names_are_stable(name: str) -> None:
    known = {spec.name for spec in specs(find(name).Params)}
    assert known >= {*PARAMETERS[name].split(), *COMMON}


@pytest.mark.parametrize(("name", "parameter"), CHOICES)
def test_choice_names_are_stable(name: str, parameter: str) -> None:
    spec = next(spec for spec in specs(find(name).Params) if spec.name == parameter)
    assert set(spec.choices) == set(CHOICES[name, parameter].split())


@pytest.mark.integration
@pytest.mark.parametrize("name", METRICS)
def test_metric_names_are_stable(name: str) -> None:
    declared = [spec.name for spec in find(name).metrics]
    assert declared[: len(METRICS[name].split())] == METRICS[name].split() or set(declared) >= set(
        METRICS[name].split()
    )
    measured = json.loads(as_json(run_result_data(default_run(name))))["metrics"]
    assert list(measured) == declared


LONG = ("faults", "guide", "safety", "sizes", "topologies")
OWN_CHECKS = [one for one in CHECKS if one.name != "tours"]  # see test_tutorials.py


@pytest.mark.integration
@each_single
@pytest.mark.parametrize(
    "check", [pytest.param(one, id=one.name, marks=[pytest.mark.slow] * (one.name in LONG)) for one in OWN_CHECKS]
)
def test_a_scenario_passes_the_checks_for_custom_scenarios(name: str, check: Check) -> None:
    assert check.find(Subject(name, find(name), {})) is None


@each_single
def test_a_scenario_declares_interactive_features(name: str) -> None:
    kind = find(name)
    assert {spec.kind for spec in kind.invariants} >= {"safety", "liveness"}, "add a @safety and a @liveness method"
    assert kind.misbehaviours, "add a Misbehaviour to `misbehaviours`"
    assert kind.commands, "add a @command method"


@each
def test_a_scenario_has_experiments(name: str) -> None:
    kind = find(name)
    assert len(kind.experiments) >= (3 if len(kind.side_labels) == 1 else 1), "add an Experiment to `experiments`"
    assert len({one.name for one in kind.experiments}) == len(kind.experiments)


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize(("name", "one"), EXPERIMENTS, ids=lambda value: getattr(value, "name", value))
def test_an_experiment_starts_as_declared(name: str, one: Experiment) -> None:
    kind = find(name)
    assert one.title and (one.keys or name not in FEATURED)
    assert one.watch.endswith(".") and len(one.watch) > 80, "say in whole sentences what to `watch`"
    assert one.params.keys() <= {spec.name for spec in specs(kind.Params)}
    assert all(timed.at is not None for timed in read_script(one.script, kind)), "start each command with `at TIME`"
    launch(name, one.params, 1, one.script)


# --- how it runs ----------------------------------------------------------------------------------


@pytest.mark.integration
@each_single
def test_a_run_is_active_from_the_start(name: str) -> None:
    """Within ten seconds of watching, something is told and something is on the stage."""
    sim = launch(name, {}, 1, record=True)
    sim.run(until=10 * sim.scenario.default_speed)
    framer = Framer(sim)
    assert len(framer.event_lines()) >= 2, "give early notes an `event_text`"
    assert any(getattr(part, "title", "") for part in framer.main_view().zoomed().parts)
    assert not violations(sim, "safety")


@pytest.mark.integration
@each_single
def test_a_scenario_runs_at_its_smallest_size(name: str) -> None:
    sim = played(name, **CASES[name].smallest)
    assert not sim.failures
    assert not violations(sim, "safety")
    Framer(sim).frame()


@pytest.mark.integration
def test_scaling_runs_on_topologies_that_need_more_agents_than_it_starts_with() -> None:
    subject = Subject("scaling", find("scaling"), {"workers": 8})
    assert all(subject.start_run(topology=topology) for topology in TOPOLOGIES)
    assert check_topologies(subject) is None


# --- what is worth going back to ------------------------------------------------------------------


def key_events(sim: Simulation, until: float) -> list[KeyEvent]:
    """The scenario's own key events, of a run in parts so small that no note is forgotten in between."""
    found: list[KeyEvent] = []
    serial, parts = 0, 100
    for part in range(1, parts + 1):
        sim.run(until=until * part / parts)
        new = [note for note in sim.trace.notes if note.serial > serial]
        assert not new or new[0].serial == serial + 1
        serial += len(new)
        found += [mark for note in new if (mark := sim.scenario.key_event(sim, note)) is not None]
    return found


@pytest.mark.integration
@each_single
def test_a_run_has_some_key_events_but_not_too_many(name: str) -> None:
    sim = launch(name, {}, 1, "at 3s crash 1\nat 9s restart *")
    found = key_events(sim, min(sim.scenario.horizon, 1000.0))
    assert {"crash", "restart"} <= kinds_of_notes(sim)
    assert 1 <= len(found) <= 60, "give `key_event` to a few important notes"
    assert [mark.index for mark in found] == sorted(mark.index for mark in found)
    for mark in found:
        assert cells(mark.glyph) == 1 and mark.glyph.isprintable() and mark.glyph.strip()
        assert 0 < len(mark.text) <= 40
        assert mark.kind and mark.kind not in GLYPHS, "the engine's own key events are not the scenario's"


@each_single
def test_scenarios_do_not_use_engine_note_kinds(name: str) -> None:
    sim = launch(name, {}, 1)
    for kind in (*GLYPHS, "refused"):
        assert sim.scenario.key_event(sim, Noted(1, 1, 1, NOBODY, kind, {"text": "some words"})) is None


# --- what is shown --------------------------------------------------------------------------------


@pytest.mark.integration
@each
def test_the_main_view_fits_any_pane(name: str) -> None:
    kind = find(name)
    for sim in launch_sides(kind, {}, 2, record=True)[1:]:
        framer = Framer(sim)
        for moment in (0.0, 0.2, 1.0):
            sim.run(until=kind.preview_at * (1 + moment) if moment else 0.0)
            view = framer.main_view()
            for parts, (width, height) in product(
                filter(None, (view.parts, view.zoomed_parts, view.wide_parts)), PANE_SIZES
            ):
                picture = compose(parts, width, height)
                assert len(picture.lines) == height
                assert all(line_cells(one) <= width for one in picture.lines)


@pytest.mark.integration
@each_single
def test_main_view_items_have_details(name: str) -> None:
    sim = default_run(name)
    view = Framer(sim).main_view()
    parts = (*view.parts, *view.zoomed_parts)
    items = compose(view.parts, 118, 30).items[:10] + compose(view.zoomed_parts, 118, 30).items[:10]
    if all(isinstance(part, (Plot, Words)) or (isinstance(part, Matrix) and not part.is_selectable) for part in parts):
        assert not items
        return
    assert items
    for item in items:
        words = sim.scenario.detail(sim, item.key) or detail_of(sim, item.key)
        assert words is not None, item.key
        assert words.title and words.lines
    assert sim.scenario.detail(sim, "no such thing") is None


@pytest.mark.integration
def test_the_block_tree_is_consistent() -> None:
    """Every block has its parent in the view, or lies at its lowest height; the canonical blocks are a chain."""
    part = next(one for one in Framer(default_run("pow")).main_view().parts if isinstance(one, Chain))
    blocks = {block.id: block for block in part.blocks}
    assert len(blocks) == len(part.blocks) > 2
    lowest = min(block.height for block in part.blocks)
    assert [block.height for block in part.blocks] == sorted(block.height for block in part.blocks)
    for block in part.blocks:
        if block.status != "orphan" and block.height > lowest:
            assert blocks[block.parent].height == block.height - 1
    canonical = [block for block in part.blocks if block.status == "canonical"]
    assert [block.height for block in canonical] == list(range(lowest, lowest + len(canonical)))
    assert {tip.block for tip in part.tips} <= set(blocks)


@each
def test_example_commands_name_agents_that_exist(name: str) -> None:
    kind = find(name)
    arguments = [argument for spec in kind.commands if spec.example for argument in example_arguments(spec)]
    named = {agent for spec, value in arguments if spec.kind in ("agent", "who") for agent in str(value).split(",")}
    missing = {agent for agent in named if "*" not in agent} - set(launch_side(kind, {}, 1, 0).names)
    assert not missing, "name agents of the default parameters in the example of each @command"
