"""A dictated schedule is played one choice at a time."""

import pytest

from app.runs.live.pacing.choice_pacer import CHOICE_DELAY_S
from app.runs.live.pacing.driver import Driver
from app.runs.rewinding.branches import Input
from app.runs.rewinding.executed import executed_commands
from app.runs.rewinding.history import History
from engine.simulation import Simulation
from scenarios.launch import launch
from tests.support.app import Clock

SCHEDULE = """\
hold *
hold timers
fire s1 election
deliver request-vote s1 > s2
deliver request-vote s1 > s3
deliver request-vote-reply s2 > s1
"""
FRAME_S = 0.05


def start(script: str = "") -> Simulation:
    return launch("raft", {"servers": 3, "rate": 0}, 1, script, record=True)


def deliveries_by_frame(history: History, clock: Clock, speed: float | None) -> list[int]:
    driver, counts = Driver(history, speed=speed, clock=clock), []
    for _ in range(60):
        clock.pass_by(FRAME_S)
        driver._run_slice(0.01)
        counts.append(driver.sim.network.delivered)
    return counts


@pytest.mark.parametrize("is_replay", [False, True], ids=["script", "recording"])
def test_each_delivery_is_shown_before_the_next(is_replay: bool) -> None:
    direct, clock = start(SCHEDULE), Clock()
    direct.run()
    history = History(start("" if is_replay else SCHEDULE), clock)
    if is_replay:
        history.branch.given.extend(map(Input.from_recording, executed_commands(direct)))
    counts = deliveries_by_frame(history, clock, 1.0)
    assert all(counts.count(delivered) >= CHOICE_DELAY_S / FRAME_S for delivered in range(4))
    assert history.sim.digest == direct.digest


def test_max_speed_has_no_delay() -> None:
    clock = Clock()
    assert deliveries_by_frame(History(start(SCHEDULE), clock), clock, None)[0] == 3
