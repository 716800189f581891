"""While a run plays, titles, legends and columns do not jump to another position and back."""

import re
from collections.abc import Sequence
from itertools import groupby, pairwise, repeat

import pytest

from app.ui.screens.live.screen import LiveScreen
from engine.base.viewdata.main_view import Journeys, Lifelines, SpaceTime, Spread
from engine.views.headline import COMMANDED
from scenarios.launch import read_script
from scenarios.registry import SCENARIOS, find
from tests.support.app import open_live_screen, play_to, screen_text, within
from tests.support.cases import cases

FRAMES_PER_SECOND = 8  # frames per second, as in the main view
FRAMES = 20 * FRAMES_PER_SECOND
FLICKER_FRAMES = 4  # frames
ANSWER_RANKS = (COMMANDED, COMMANDED + 1)  # the second is that of side-by-side runs
TASK = r"[·▸✓✗!] (t-\d+) +[a-z]+  "  # on the board
TICK = r"(^|[ └])[─\w.%]*┴"  # on an axis, and not where two edges of a graph meet
RUNS = [
    *zip(SCENARIOS, repeat((120, 40))),
    ("gossip", (80, 24)),
    ("auction", (60, 18)),
    ("pow", (80, 24)),
    ("pbft", (200, 60)),
    ("scaling", (80, 24)),
]
"""Each scenario at the usual size, and each featured one at another size too."""


def flickers(values: Sequence[object]) -> list[tuple[object, object]]:
    """Return each value that was replaced only briefly, with its replacement. None means no value."""
    runs = [(value, len([*same])) for value, same in groupby(values)]
    triples = zip(runs, runs[1:], runs[2:], strict=False)
    return [
        (old, new)
        for (old, _), (new, frames), (then, _) in triples
        if old == then and old is not None and frames <= FLICKER_FRAMES
    ]


def places(pattern: str, lines: Sequence[str]) -> list[tuple[int, int, int]]:
    return [(y, *found.span()) for y, line in enumerate(lines) for found in re.finditer(pattern, line)]


def words(line: str) -> list[tuple[int, str]]:
    """Return the words with their columns, ignoring numbers and plural endings."""
    return [(found.start(), found[0].rstrip("s")) for found in re.finditer("[a-z]{3,}", line)]


def fixed_positions(screen: LiveScreen) -> dict[str, object]:
    """Return the positions of all elements that a single event must not move."""
    lines = screen_text(screen.app).splitlines()
    main_view, rule = within(screen.panes.main_view, lines)[1:], "".join(within(screen.panes.messages, lines)[:1])
    has_legend = not isinstance(screen.panes.main_view.body._view.parts[0], SpaceTime | Spread)  # their labels move
    has_rows = isinstance(screen.panes.main_view.body._view.parts[0], Lifelines | Journeys)
    rank = screen.renderer.status_text.live.rank  # a stop has its own row, and the run waits at it
    head = main_view[0].partition(" │ ")[0]  # of its first chart
    # A new stop may show another picture, and takes over the news that it tells.
    stops = [stop.time for stop in screen.sim.fault_log.stories.stops]
    weight = "answer to a command" if rank in ANSWER_RANKS else bool(rank)  # which cannot wait
    figures = [metric.name for metric in screen.panes.metrics.charts._order]
    tasks = [(found[1], found.start(), y) for y, line in enumerate(main_view) for found in re.finditer(TASK, line)]
    return {
        "header": places("✓|seed", lines[:1]),
        f"weight of the headline after the stops at {stops}": weight,
        "panes": [pane.region for pane in screen.panes.by_number.values()],
        "keys": places("Crash|Heal|Quit", lines[-1:]),
        "rules and axes of the stage": [
            (y, end) for y, _, end in places("^[ └]+[─┴][─┴0-9.s]{30,}(?= |$)", main_view) if "now" not in main_view[y]
        ],
        "columns of the agents": [line for line in within(screen.panes.agents, lines) if " state " in line],
        "legend of the network": words(rule),
        f"legends of the stage after the stops at {stops}": [
            (y, x) for y, x, _ in places(r"[^\w\s] [\d ]*[a-z]{2}", [head]) if has_legend
        ],
        "ticks of the stage": [
            (places("┴", [axis]), re.findall(r"┴[\d.]+", axis) or re.findall(r"[\d.]+", below))
            for axis, below in pairwise([*main_view, ""])
            if re.search(TICK, axis) and "now" not in axis
        ],
        **{f"task {name}": place for name, *place in tasks},
        **{f"row {item.key}": "in sight" for item in screen.panes.main_view.body._items if has_rows and item.x <= 1},
        **{f"figure {name}": at for at, name in enumerate(figures)},
        "columns of the metrics": screen.panes.metrics.table._widths,
        "figures in sight": screen.panes.metrics.charts.counts,
        "grid of the figures": screen.panes.metrics.charts._grid,
    }


def test_only_a_value_that_returns_quickly_counts_as_flicker() -> None:
    assert flickers("aabaacccccaade") == [("a", "b")]


@pytest.mark.slow
@pytest.mark.parametrize(("scenario", "size"), [pytest.param(*run, id=f"{run[0]}-{run[1][0]}") for run in RUNS])
async def test_no_fixed_element_flickers(scenario: str, size: tuple[int, int]) -> None:
    kind, frames = find(scenario), []
    script = "\n".join(f"at {at * kind.default_speed:.3f}s {command}" for at, command in cases()[scenario].faults)
    async with open_live_screen({}, scenario=scenario, size=size, script=tuple(read_script(script, kind))) as (
        screen,
        pilot,
    ):
        screen.driver.frame = 1 / FRAMES_PER_SECOND
        for number in range(FRAMES):
            await play_to(screen, pilot, number / FRAMES_PER_SECOND, everything=True)
            frames.append(fixed_positions(screen))
        assert {"crash", "partition", "heal"} <= {turn.verb for turn in screen.sim.series.command_marks} or not script
    names = {name for frame in frames for name in frame}
    assert not {name: found for name in names if (found := flickers([frame.get(name) for frame in frames]))}
