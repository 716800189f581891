"""Every statement of a guide is true: the faults have their effects, and the help explains what the screen shows."""

from __future__ import annotations

import re

import pytest

from app.commandline.check import GUIDE_SEED
from app.guides.effects import STEP_S, WARM_UP_S, advance, apply_command, false_claims
from app.guides.markup import spans
from engine.views.chart_guides import EVERY_CHART, VIOLATION
from engine.views.framing import Framer
from engine.views.main_view import Lifelines
from scenarios.guides import declared_guide, demo_runs
from scenarios.registry import BUILT_IN, find, names
from widgets.kit.viewport import Viewport
from widgets.main_view.parts import draw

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
    for fault in declared_guide(kind).faults:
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
        view = Framer(sim).stage()
        for part in (*view.parts, *view.zoomed_parts):
            for size in SIZES:
                for line in draw(part, *size, Viewport()).lines:
                    text = "".join(piece for piece, _ in line)
                    for symbol in symbols_in(text) - explained_symbols(guide, part):
                        missing[type(part).__name__, symbol] = " ".join(text.split())
    return missing


@pytest.mark.parametrize("name", names())
def test_a_guide_is_complete(name):
    guide = declared_guide(find(name))
    assert guide.summary and guide.main_view and (guide.symbols or guide.charts)
    assert len(guide.faults) == 3
    assert all(step.causes or step.stops for fault in guide.faults for step in fault.steps())


@pytest.mark.parametrize("name", BUILT_IN)
def test_each_metric_has_a_meaning(name):
    kind = find(name)
    assert declared_guide(kind).main_view
    assert [spec.name for spec in (*kind.metrics, *kind.live_metrics) if not spec.help] == []


@pytest.mark.parametrize("name", BUILT_IN)
def test_each_action_id_in_a_guide_exists(name):
    guide = declared_guide(find(name))
    texts = [guide.summary, guide.main_view, *[chart.text for chart in guide.charts]]
    texts += [step.effect for fault in guide.faults for step in fault.steps()]
    prose = [one.text for text in texts for one in spans(text, lambda action: action.key) if one.kind == "prose"]
    assert [text for text in prose if "{" in text] == []


@pytest.mark.slow
@pytest.mark.parametrize("seed", [GUIDE_SEED, 1, 2])
@pytest.mark.parametrize("name", names())
def test_each_fault_has_its_stated_effect(name, seed):
    kind = find(name)
    assert [claim for fault in declared_guide(kind).faults for claim in false_claims(kind, fault, seed)] == []


@pytest.mark.slow
@pytest.mark.parametrize("name", names())
def test_each_symbol_of_the_main_view_is_explained(name):
    assert unexplained_symbols(find(name), seed=1) == {}
