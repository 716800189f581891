"""Gives a demo each kind of fault on each role, and then its repair, and records what the status line tells.

`python -m tests.support.fault_coverage NAME SEED...` counts the stories that reach a conclusion, and prints the others.
`--all` prints every story, `--only TEXT` chooses the faults, and `--stack` adds a random second fault.
"""

import argparse
import random
from typing import NamedTuple

from app.ui.guides.repairs import repair_since
from engine.base.duration import SECOND, format_duration
from engine.base.errors import CommandError
from engine.declarations.responses import MAX_STOPS
from engine.declarations.stories import screen_time
from engine.runtime.stories.harm import has_stopped_work
from engine.runtime.stories.log import ToldStop
from engine.views.framing import Framer
from scenarios.launch import read_script
from scenarios.registry import find
from tests.support.told_stories import play_through, start_demo

MIN_FAULT_TIME_S = 20  # on the screen
MAX_STORY_TIME_S = 400  # on the screen


class Demo(NamedTuple):
    """The selectors of one agent of each role, of several agents and of a half, and a latency that does harm."""

    roles: tuple[str, ...]
    several: str
    half: str
    link: str
    latency: int  # µs


DEMOS = {
    "gossip": Demo(("1 of gossiper",), "5 of gossiper", "50%", "a-01 - a-02", 2 * SECOND),
    "auction": Demo(("m-1", "s-1", "w-1", "1 of contractor"), "3 of contractor", "50%", "m-1 - c-01", SECOND // 2),
    "pow": Demo(("1 of miner",), "3 of miner", "50%", "miner-1 - miner-2", 10 * SECOND),
    "pbft": Demo(("primary", "1 of state:backup", "1 of client"), "2 of replica", "50%", "r0 - r1", SECOND // 5),
    "scaling": Demo(("coordinator", "1 of worker", "clients"), "2 of worker", "50%", "coordinator - w-1", SECOND // 2),
    "raft": Demo(("leader", "1 of state:follower", "1 of client"), "3 of server", "50%", "leader - s1,s2", SECOND // 5),
}


def faults_of(name):
    """Return the commands of the faults that each of the `DEMOS` must explain."""
    demo = DEMOS[name]
    forms = ("crash {}", "freeze {}", "partition {} | *", "partition {} > *", "partition * > {}")
    modes = [mode.name for mode in find(name).misbehaviours]
    return [
        *[form.format(role) for role in demo.roles for form in forms],
        f"crash {demo.several}",
        f"partition {demo.half} | *",
        "loss 30%",
        f"loss 30% {demo.link}",
        f"loss 100% {demo.link}",
        f"latency {format_duration(demo.latency)}",
        "duplicate 30%",
        f"skew {demo.roles[0]} +1s",
        *[f"byzantine {role} {mode}" for role in demo.roles for mode in modes],
    ]


class Shown(NamedTuple):
    """A stop, the offer of `N` that led there, the status line at its moment, and whether work had stopped then."""

    told: ToldStop
    offer: str
    texts: tuple[str, ...]
    tone: str
    has_stopped_work: bool


class Transcript(NamedTuple):
    """The stops after one `command`."""

    command: str
    stops: list[Shown]
    is_concluded: bool

    def __str__(self):
        lines = [f"{one.told.time / SECOND:8.2f} [{one.offer}] ({one.tone}) {one.texts[0]}" for one in self.stops]
        return "\n".join([f"{self.command}{'' if self.is_concluded else '  NO CONCLUSION'}", *lines])


def _shown(sim, offer):
    told, headline = sim.fault_log.stories.stops[-1], Framer(sim).headline()
    assert told.number <= MAX_STOPS, told
    return Shown(told, offer, headline.texts, headline.tone, has_stopped_work(sim))


def tell(driver, script, seconds=MIN_FAULT_TIME_S, *, to_the_end=True):
    """Give the commands of `script`, and play for `seconds` on the screen, and then to the end of the story."""
    sim, log, start = driver.sim, driver.sim.fault_log.stories, driver.sim.now
    count, given, changes = log.count, len(sim.commands), sim.fault_log.spans.changes
    for command in read_script(script, type(sim.scenario)):
        driver.apply(command)
    assert sim.sample_error is None, repr(sim.sample_error)
    if sim.fault_log.spans.changes == changes:
        raise CommandError(f"{script} has only given a warning")
    stops = [_shown(sim, "")] if log.count > count and log.latest else []
    until = start + screen_time(sim, seconds)
    while sim.now < until or (to_the_end and log.next_stage and sim.now < start + screen_time(sim, MAX_STORY_TIME_S)):
        step = max(until, sim.now + screen_time(sim, 1)) / SECOND
        stops += [_shown(sim, arrival.offer) for arrival in play_through(driver, step)]
    is_concluded = log.has_conclusion and log.latest.is_over and not log.stops[-1].is_missed
    return Transcript("; ".join(sim.commands[given:]), stops, is_concluded)


def fault_and_repair(name, seed, fault, second_fault="", **params):
    """Return the transcripts of `fault` after about 10 s on the screen, of any `second_fault`, and of the repair.

    The result is empty if the run refuses a fault, such as a mode that is meant for another role.
    """
    driver, choices = start_demo(name, seed, **params), random.Random(f"{seed} {fault}")
    sim = driver.sim
    driver.go_to_time(screen_time(sim, choices.uniform(8, 14)))
    try:
        if second_fault:
            told = [tell(driver, fault, choices.uniform(0.1, 12), to_the_end=False), tell(driver, second_fault)]
        else:
            told = [tell(driver, fault)]
    except CommandError:
        return []
    repair = repair_since([sim], [0])
    return [*told, tell(driver, "\n".join(repair.commands), 1)] if repair else told


def second_fault_for(name, seed, fault):
    return random.Random(f"second {seed} {fault}").choice([one for one in faults_of(name) if one != fault])


def _main():
    parser = argparse.ArgumentParser()
    parser.add_argument("name", choices=DEMOS)
    parser.add_argument("seeds", nargs="+", type=int)
    parser.add_argument("--only", default="", help="only the faults whose command contains this text")
    parser.add_argument("--all", action="store_true")
    parser.add_argument("--stack", action="store_true")
    options, judged = parser.parse_args(), []
    for fault in [one for one in faults_of(options.name) if options.only in one]:
        for seed in options.seeds:
            second = second_fault_for(options.name, seed, fault) if options.stack else ""
            told = fault_and_repair(options.name, seed, fault, second)
            concluded = [one.is_concluded for one in told[bool(second) :]]
            judged += concluded
            if told and (options.all or not all(concluded)):
                print(f"--- seed {seed}: {fault}", *told, sep="\n")
    print(f"{sum(judged)} of {len(judged)} stories reached a conclusion")


if __name__ == "__main__":
    _main()
