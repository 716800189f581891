"""Measures how quickly `w` opens a history from a full trace, and what the notes for histories cost the engine."""

import asyncio
import statistics
import time
from collections.abc import Sequence
from functools import partial
from typing import Any
from unittest.mock import patch

from textual.pilot import Pilot

from app.ui.screens.live.screen import LiveScreen
from app.ui.screens.live.why.why import StoryScreen
from engine.base.duration import NEVER
from engine.runtime.trace.ring import CAPACITY
from engine.tools.explanation.histories.item_entries import mention_in_message
from scenarios.catalog import FEATURED
from scenarios.launch import read_script
from scenarios.pow.protocol.miner import Miner
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from tests.benchmarks.figures import Figure, cpu_seconds, interleaved, median_ratio
from tests.support.app import open_live_screen, press
from tests.support.guilty_faults import demo_with
from widgets.kit.line_list import LineList

DEMOS = (*FEATURED, "raft")
SEED = 1
FAULT = "at 1s loss 5%"
FULL_EVENTS = 4 * CAPACITY  # PBFT's demo has then filled the trace with notes, too


def measure(
    names: Sequence[str] = DEMOS, events: int = FULL_EVENTS, repetitions: int = 5, mining_events: int = 20_000
) -> list[Figure]:
    """Return the CPU time from the key to the drawn dialog in each demo, and the relative cost of a run of `pow`."""
    figures = []
    for name in names:
        for subject, values in asyncio.run(_opening_times(name, events, repetitions)).items():
            figures.append(Figure(f"history of {subject} opened, {name}", statistics.median(values), "ms", at_most=100))
    sides = {"with": partial(_mining_seconds, mining_events), "without": partial(_seconds_without_notes, mining_events)}
    taken = interleaved(sides, 3 * repetitions)
    cost = median_ratio(taken["with"], taken["without"])
    return [
        *figures,
        Figure("cost of pow, relative to a run without notes on blocks' payments", cost, "×", at_most=1.02),
    ]


async def _opening_times(name: str, events: int, repetitions: int) -> dict[str, list[float]]:
    params = with_preset(find(name), DEMO, {})
    async with open_live_screen(params, scenario=name, seed=SEED, script=tuple(read_script(FAULT, find(name)))) as (
        screen,
        pilot,
    ):
        sim = screen.run.sim
        while sim.events < events:
            screen.driver.history.advance(NEVER, CAPACITY // 2)
        await press(pilot, "3")
        while screen.panes.messages.view_name != "log":
            await press(pilot, "v")
        index = next(index for index, event in sim.trace.ring.newest() if mention_in_message(sim, event))
        screen.panes.messages.select_event(index)
        item = [await _open(screen, pilot) for _ in range(repetitions)]
        screen.selection.select_agent(0)
        await press(pilot, "2")
        return {"an item": item, "an agent": [await _open(screen, pilot) for _ in range(repetitions)]}


async def _open(screen: LiveScreen, pilot: Pilot[Any]) -> float:
    """Press `w` until the history opens, and close it. Return the CPU ms from the last press to its first frame.

    The frame shows the list, or the reason that stands before it.
    """
    frames = []

    def note_frame() -> None:
        if pilot.app.screen is not screen and any(all(part.size) for part in pilot.app.screen.query(LineList)):
            frames.append(time.process_time())

    with patch.object(pilot.app, "post_display_hook", note_frame):
        while pilot.app.screen is screen:
            began = time.process_time()
            await press(pilot, "w")
    assert isinstance(pilot.app.screen, StoryScreen)
    await press(pilot, "escape")
    return 1000 * (frames[0] - began)


def _mining_seconds(events: int) -> float:
    sim = demo_with("pow", SEED, [])
    return cpu_seconds(lambda: sim.run(events=events))


def _seconds_without_notes(events: int) -> float:
    with patch.object(Miner, "_note_transfers", lambda *arguments: None):
        return _mining_seconds(events)
