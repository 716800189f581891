"""Presses only `N` through a demo on the live screen, and records what each stop shows."""

from typing import NamedTuple

from app.ui.guides.effects import virtual_duration
from app.ui.guides.repairs import Repair
from engine.base.viewdata.guide import FaultToTry
from engine.judge.judgement import RunCondition
from engine.runtime.liveness.stalls import stall_of
from scenarios.registry import find
from tests.support.app import NARROW, open_live_screen, press, screen_text, settle, until

MAX_PRESSES = 80


class Stop(NamedTuple):
    """The screen after one press of `N`, which had this `offer`. `kind` is `fault`, `step`, `repair` or `skip`."""

    kind: str
    offer: str
    now: int
    status: str
    footer: str
    condition: RunCondition | None
    is_stalled: bool
    is_told: bool  # whether the run tells a story of its own


def status_line(screen):
    """Return the words in the rows of the status line."""
    region = screen.panes.status_line.region
    return " ".join(" ".join(screen_text(screen.app).splitlines()[region.y : region.bottom]).split())


def _kind_of_offer(walkthrough):
    if walkthrough._next_skip():
        return "skip"
    action = walkthrough._next_action()
    if isinstance(action, Repair):
        return "repair"
    assert isinstance(action, FaultToTry)
    return "step" if walkthrough._next_step_of_fault() else "fault"


async def press_next(screen, pilot):
    """Press `N`, wait for its skip and the control run, and return the stop."""
    walkthrough, sim = screen.suggestions.walkthrough, screen.driver.sim
    kind, offer = _kind_of_offer(walkthrough), walkthrough.offer
    screen.driver.history.take_checkpoint()  # the manual clock never makes one due, and control runs start from one
    await press(pilot, "N")
    await until(pilot, lambda: not screen.driver.is_seeking)
    screen.control.finish()
    screen.draw(everything=True)
    await settle(pilot)
    lines, controls = screen_text(screen.app).splitlines(), screen.control.controls
    verdict = controls.verdict() if controls and sim.fault_log.periods else None
    return Stop(
        kind,
        offer,
        sim.now,
        status_line(screen),
        lines[-1].strip(),
        verdict and verdict.condition,
        any(stall_of(history.sim) for history in screen.driver.runs.histories),
        sim.fault_log.stories.current is not None,
    )


def open_demo(name, seed, size=NARROW, **options):
    return open_live_screen(dict(find(name).presets.get("demo", {})), scenario=name, size=size, seed=seed, **options)


async def stories(name, seed, start_s=10, size=NARROW, limit=None):
    """Return the stops of each of the first `limit` faults, from `start_s` seconds on the screen on."""
    told = []
    async with open_demo(name, seed, size) as (screen, pilot):
        screen.driver.go_to_time(virtual_duration(find(name), start_s))
        walkthrough = screen.suggestions.walkthrough
        for _ in range(MAX_PRESSES):
            starts_story = _kind_of_offer(walkthrough) == "fault" if walkthrough.offer else True
            if not walkthrough.offer or (starts_story and len(told) == limit):
                return told
            told += [[]] if starts_story else []
            told[-1].append(await press_next(screen, pilot))
    raise AssertionError(f"`N` has not finished {name} after {MAX_PRESSES} presses")
