"""Every statement of a guide is true: the faults have their effects, and the help explains what the screen shows."""

import random
import re
from contextlib import suppress

import pytest

from app.runs.live.launch import start_session
from app.runs.live.session import Session
from app.ui.guides.effects import (
    POLLS_PER_S,
    STEP_S,
    WARM_UP_S,
    advance,
    apply_command,
    complete_command,
    virtual_duration,
    watch_conditions,
)
from app.ui.guides.markup import spans, with_parameters
from app.ui.guides.walkthrough import Walkthrough
from engine.base.commands.vocabulary import ScenarioCommand
from engine.base.errors import CommandError
from engine.base.viewdata.chart_guides import EVERY_CHART, VIOLATION
from engine.base.viewdata.guide import FaultToTry
from engine.base.viewdata.main_view import Lifelines
from engine.views.badges import active_faults
from engine.views.framing import Framer
from scenarios.guides import declared_faults, declared_guide, demo_runs
from scenarios.launch import read_script
from scenarios.presets import with_preset
from scenarios.registry import BUILT_IN, find, names
from tests.support.app import Clock
from widgets.kit.viewport import Viewport
from widgets.main_view.registry import draw

SIZES = (78, 11), (118, 19), (198, 50)
FRAME = set("─│┼┬┴├┤╭╮╰╯└┘┌┐…“”")
"""Thin lines and punctuation, which need no explanation."""
CURVE = "⠤"


def symbols_in(text):
    """Return the characters of `text` that are not letters or `FRAME`, and ASCII marks that stand alone."""
    text = re.sub("[\u2801-\u28ff]", CURVE, text).replace("\u2800", " ")
    marks = {word for word in text.split() if word in ("!", "?", "=", "-", "*", "|", "+", "~", "^")}
    return marks | {one for one in text if not (one.isascii() or one.isalpha() or one in FRAME)}


def explained_symbols(guide, part):
    """Return the symbols that the guide explains for this kind of part."""
    shared = [part.guide, VIOLATION if isinstance(part, Lifelines) else None]
    charts = [guide, EVERY_CHART, *[chart for chart in shared if chart in guide.charts]]
    return symbols_in(" ".join(symbol for chart in charts for symbol in chart.symbols))


def frames(kind, seed):
    """Yield the runs of the demo at several moments of each fault to try."""
    for fault in declared_faults(kind):
        runs = demo_runs(kind, seed)
        advance(kind, runs, WARM_UP_S)
        yield from runs
        for step in fault.steps():
            apply_command(kind, runs, step.command)
            for share in (0.02, 0.08, 0.2, 0.7):
                advance(kind, runs, share * STEP_S)
                yield from runs


def unexplained_symbols(kind, seed):
    guide, missing = declared_guide(kind), {}
    for sim in frames(kind, seed):
        view = Framer(sim).main_view()
        for part in (*view.parts, *view.zoomed_parts):
            for size in SIZES:
                for line in draw(part, *size, Viewport()).lines:
                    text = "".join(piece for piece, _ in line)
                    for symbol in symbols_in(text) - explained_symbols(guide, part):
                        missing[type(part).__name__, symbol] = " ".join(text.split())
    return missing


def effects_of(name):
    """Return the effect of each step, with the values of the demo's parameters."""
    kind = find(name)
    params = demo_runs(kind, seed=0)[0].params
    return [with_parameters(step.effect, params) for fault in declared_faults(kind) for step in fault.steps()]


@pytest.mark.parametrize("name", names())
def test_a_guide_is_complete(name):
    guide = declared_guide(find(name))
    assert guide.summary and guide.main_view and (guide.symbols or guide.charts)
    assert len(declared_faults(find(name))) in (3, 4), "list three or four FaultToTry in the guide"
    assert all(step.causes or step.stops for fault in declared_faults(find(name)) for step in fault.steps()), (
        "give each step `causes` or `stops`"
    )


@pytest.mark.parametrize("name", BUILT_IN)
def test_each_metric_has_a_meaning(name):
    kind = find(name)
    assert declared_guide(kind).main_view
    assert [spec.name for spec in (*kind.metrics, *kind.live_metrics) if not spec.help] == []


@pytest.mark.parametrize("name", BUILT_IN)
def test_each_action_id_in_a_guide_exists(name):
    guide = declared_guide(find(name))
    texts = [guide.summary, guide.main_view, *[chart.text for chart in guide.charts]]
    texts += effects_of(name)
    prose = [one.text for text in texts for one in spans(text, lambda action: action.key) if one.kind == "prose"]
    assert [text for text in prose if "{" in text] == []


@pytest.mark.parametrize("name", names())
def test_each_title_and_the_first_sentence_of_each_effect_fit_in_80_columns(name):
    steps = [step for fault in declared_faults(find(name)) for step in fault.steps()]
    sentences = [effect.replace("`", "").split(". ")[0].removesuffix(".") for effect in effects_of(name)]
    assert [step.title for step in steps if len(f" N {step.title} ") > 80 * 0.42] == []
    assert [sentence for sentence in sentences if len(f" ✓ {sentence}. ") > 80] == []


@pytest.mark.parametrize("name", BUILT_IN)
def test_an_effect_gives_the_value_of_a_parameter_and_not_its_name(name):
    quoted = {word for effect in effects_of(name) for word in re.findall("`(.+?)`", effect)}
    assert not quoted & set(find(name).Params.__struct_fields__)


def check_control(kind, runs, step):
    """Check that the `runs` from just before `step` meet none of its conditions without its fault."""
    lines = step.command.splitlines()
    causes = watch_conditions(kind, runs, step.causes)
    for line in lines if len(lines) > 1 else ():  # the extra work alone must not have the effect
        if all(isinstance(one.command, ScenarioCommand) for one in read_script(complete_command(line, runs[0]), kind)):
            with suppress(CommandError):
                apply_command(kind, runs, line)
    stops, recurred = {}, set()
    for poll in range(STEP_S * POLLS_PER_S):
        if poll == STEP_S * POLLS_PER_S // 2:
            stops = watch_conditions(kind, runs, step.stops)
        advance(kind, runs, 1 / POLLS_PER_S)
        assert not [text for text, watcher in causes.items() if watcher.check()], f"true without “{step.title}”"
        recurred |= {text for text, watcher in stops.items() if text not in recurred and watcher.check()}
    assert recurred == stops.keys(), f"stops without “{step.title}”"


def check_faults_in_order(name, seed, preset="demo", *, pauses=True):
    """Take every offer. With `pauses`, wait at random: a third of the seeds each start at once, early and late.

    Without them, start after the warm-up, and also test each step's control.
    """
    kind, rng = find(name), random.Random(seed)
    driver = start_session(Session(name, with_preset(kind, preset, {}), seed, paused=True), Clock())
    sims = [history.sim for history in driver.runs.histories]
    walkthrough = Walkthrough(driver)

    def wait(seconds):
        driver.go_to_time(driver.sim.now + virtual_duration(kind, seconds))
        walkthrough.follow()

    def violations():
        return {invariant for sim in sims for invariant in sim.invariant_checker.broken}

    wait([0, rng.uniform(0, 10), rng.uniform(60, 120)][seed % 3] if pauses else WARM_UP_S)
    faults_at_start = {fault.kind for sim in sims for fault in active_faults(sim, is_plain=True)}
    seen = []
    while offer := walkthrough.offer:
        if walkthrough._next_skip():  # the response or the recovery
            walkthrough.advance()
            continue
        action, stops = walkthrough._next_action(), driver.sim.fault_log.stories.count
        controls = [] if pauses else [history.copy_at_position().sim for history in driver.runs.histories]
        walkthrough.advance()
        if walkthrough.is_waiting:
            walkthrough.advance()
        log = driver.sim.fault_log.stories
        if isinstance(action, FaultToTry) and log.count > stops and log.has_conclusion:
            seen.append(action)  # its story has the stops, which the scenario's own tests check
        elif walkthrough.effect:
            step, verdict = walkthrough.effect
            assert (step.title, verdict) == (offer, "seen")
            seen.append(step)
            if controls:
                check_control(kind, controls, step)
        assert not violations() or any("broken" in step.causes for step in seen)
        wait(rng.choice([0, rng.uniform(0, 5), rng.uniform(5, 30)]) if pauses else 0)
    assert seen == [step for fault in walkthrough.faults for step in fault.steps()]
    assert {fault.kind for sim in sims for fault in active_faults(sim, is_plain=True)} <= faults_at_start


@pytest.mark.integration
@pytest.mark.parametrize("name", names())
@pytest.mark.usefixtures("few_samples")
def test_each_effect_is_seen_with_its_fault_and_not_without_it(name):
    check_faults_in_order(name, seed=2, pauses=False)


@pytest.mark.slow
@pytest.mark.parametrize("seed", [1, 3])
@pytest.mark.parametrize("name", names())
@pytest.mark.usefixtures("few_samples")
def test_each_effect_is_seen_only_with_its_fault_with_other_seeds(name, seed):
    check_faults_in_order(name, seed, pauses=False)


@pytest.mark.integration
@pytest.mark.parametrize(("name", "seed"), [("gossip", 2), ("auction", 2), ("pow", 3), ("pbft", 1), ("scaling", 4)])
@pytest.mark.usefixtures("few_samples")
def test_the_faults_of_a_featured_scenario_work_with_the_default_parameters(name, seed):
    check_faults_in_order(name, seed, preset=None)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(100, 103))  # one for each time of the start
@pytest.mark.parametrize("name", names())
@pytest.mark.usefixtures("few_samples")
def test_the_faults_work_in_order_after_random_pauses(name, seed):
    check_faults_in_order(name, seed + 8 * names().index(name))


@pytest.mark.slow
@pytest.mark.parametrize("name", names())
def test_each_symbol_of_the_main_view_is_explained(name):
    assert unexplained_symbols(find(name), seed=1) == {}, "add these to the guide's `symbols`"
