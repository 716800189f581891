"""From a session to what plays it: one run, or several side by side."""

from __future__ import annotations

import math
import time

from app.live.driver import Clock, Driver
from app.live.session import Session
from scenarios.launch import launch, launch_sides
from scenarios.registry import find
from scenarios.sides import SideBySide


def begin(session: Session, clock: Clock = time.perf_counter) -> Driver:
    """A driver of what a session is of, at its beginning. Raises SwarmscopeError for what is not right about it."""
    kind, seed, paused = find(session.scenario), session.seed or 0, session.paused
    speed = kind.default_speed if session.speed is None else None if math.isinf(session.speed) else session.speed
    if issubclass(kind, SideBySide):
        from app.live.sides import RunsInStep  # the menu opens sooner without it

        whole, *runs = launch_sides(kind, session.params, seed, session.script)
        return Driver(RunsInStep(runs, clock, whole), speed=speed, paused=paused, clock=clock)
    run = (
        session.replay()
        if session.replay
        else launch(session.scenario, session.params, seed, session.script, record=True)
    )
    return Driver(run, speed=speed, paused=paused, clock=clock)
