"""Runs the stories of a headless demo.

`python -m tests.support.told_stories NAME SEED...` prints what `N` tells, and
`--script "at 3s crash r0"` what a script does.
"""

import argparse
import random
from typing import NamedTuple

from app.runs.live.launch import start_session
from app.runs.live.session import Session
from app.ui.guides.walkthrough import Walkthrough
from engine.base.duration import SECOND
from engine.base.errors import CommandError
from engine.declarations.stories import MAX_BRIEF_CELLS, MAX_TEXT_CELLS, Story, screen_time
from engine.runtime.stories.log import ToldStop
from scenarios.launch import read_script
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find

MAX_PRESSES = 80


class Arrival(NamedTuple):
    """A stop that the run has just reached, its story, and the offer of `N` that led there."""

    told: ToldStop
    story: Story
    offer: str


def start_demo(name, seed, script="", **params):
    """Return the paused driver of a demo as the menu opens it. Semicolons separate the lines of `script`."""
    kind = find(name)
    commands = tuple(read_script(script.replace(";", "\n"), kind))
    return start_session(
        Session(name, with_preset(kind, DEMO, params), seed, script=commands, paused=True), lambda: 0.0
    )


def _arrival(sim, offer):
    log = sim.fault_log.stories
    told = log.stops[-1]
    assert len(told.stop.text) <= MAX_TEXT_CELLS, told.stop.text
    assert len(told.stop.brief or told.stop.text) <= MAX_BRIEF_CELLS, told.stop
    return Arrival(told, log.latest, offer)


def stage_of(story):
    """Return the name of the method that gave the latest stop of `story`: `open`, or that of a stage."""
    return "open" if story.stops == 1 else story.stages()[story.stops - 2].find.__name__


def press_through(driver, title=None, start_s=10):
    """Press `N` from `start_s` seconds on the screen on, and yield each stop while the run stands there.

    With a `title`, start that suggested fault when the moment suits it, and end before the next one.
    """
    sim, log, walkthrough = driver.sim, driver.sim.fault_log.stories, Walkthrough(driver)
    driver.go_to_time(max(sim.now, screen_time(sim, start_s)))
    chosen = title and next(fault for fault in walkthrough.faults if fault.title == title)
    while chosen and walkthrough.look_ahead() and not walkthrough.suits(chosen):
        driver.go_to_time(sim.now + screen_time(sim, 1))
    for presses in range(MAX_PRESSES):
        if not title and not log.next_stage:
            walkthrough.look_ahead()
        count, offer = log.count, walkthrough.offer
        if title and not presses:
            offer = title
            walkthrough.start(chosen)
        elif not offer or (title and offer in [fault.title for fault in walkthrough.faults]):
            return
        else:
            walkthrough.advance()
        assert sim.sample_error is None, repr(sim.sample_error)
        if log.count > count and log.latest is not None:
            yield _arrival(sim, offer)
    raise AssertionError(f"`N` has not finished after {MAX_PRESSES} presses")


def play_through(driver, seconds):
    """Play up to the virtual time `seconds`, and yield each stop while the run stands there."""
    sim, log, end = driver.sim, driver.sim.fault_log.stories, round(seconds * SECOND)
    while sim.now < end:
        count, offer = log.count, log.offer
        driver.history.advance(min(end, (sim.now // log.interval + 1) * log.interval), 1 << 30)
        assert sim.sample_error is None, repr(sim.sample_error)
        if log.count > count and log.latest is not None:
            yield _arrival(sim, offer)


def check_rewinds_and_replay(name, seed, commands, turns=6):
    """Give random `commands` between random jumps and rewinds, and compare the story with that of a replay."""
    driver, choices, kind = start_demo(name, seed), random.Random(seed), find(name)
    sim = driver.sim
    for _ in range(turns):
        driver.history.take_checkpoint()
        driver.go_to_time(max(0, sim.now + round(choices.uniform(-3, 9) * screen_time(sim, 1))))
        try:
            driver.apply(read_script(choices.choice(commands), kind)[0])
        except CommandError:
            continue
        driver.go_to_time(sim.now + screen_time(sim, choices.uniform(0.1, 6)))
        replay = start_demo(name, seed, "\n".join(sim.commands))
        replay.go_to_time(sim.now)
        assert sim.sample_error is None, repr(sim.sample_error)
        assert _story_of(replay.sim) == _story_of(sim), sim.commands


def _story_of(sim):
    """Return all that the story shows. A refused command is a note, so the notes' serial numbers may differ."""
    log = sim.fault_log.stories
    story = log.current
    stops = [told._replace(stop=told.stop._replace(note=told.stop.note and told.stop.note.index)) for told in log.stops]
    return stops, type(story), log.offer


def _main():
    parser = argparse.ArgumentParser()
    parser.add_argument("name")
    parser.add_argument("seeds", nargs="+", type=int)
    parser.add_argument("--script", default="")
    parser.add_argument("--until", type=float, default=60, help="virtual seconds, with a script")
    parser.add_argument("--title", help="only this suggested fault")
    parser.add_argument("--brief", action="store_true")
    options = parser.parse_args()
    for seed in options.seeds:
        print(f"seed {seed}")
        driver = start_demo(options.name, seed, options.script)
        arrivals = play_through(driver, options.until) if options.script else press_through(driver, options.title)
        for told, _, offer in arrivals:
            text = told.stop.brief or told.stop.text if options.brief else told.stop.text
            print(f"{told.time / SECOND:8.2f} [{offer}] {told.number}/{told.total} {text}")


if __name__ == "__main__":
    _main()
