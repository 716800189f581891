"""Samples the status line of a playing demo, and checks each sample against the run."""

import re
from itertools import groupby, takewhile

from app.ui.guides.walkthrough import Walkthrough
from engine.base.viewdata.story_lines import StoryHeadline
from engine.declarations.work import work_of
from engine.views.events import lines_of_event
from scenarios.scaling.queries.cluster import count_queued
from tests.support.fault_answers import Demo
from widgets.status.line import compose_status

FAULT_INTERVAL_S = 7  # real seconds between two presses of `N`
CHECKPOINT_INTERVAL_S = 3  # the manual clock never makes a checkpoint due, and control runs start from one
NAME = r"([a-z]+-?\d+)"


def frames(name, seed, seconds, per_second, *, with_faults=False):
    """Play the demo for real `seconds`, and yield it with its headline in each frame. `with_faults` presses `N`."""
    demo = Demo(name, seed)
    guide, due = Walkthrough(demo.driver), FAULT_INTERVAL_S
    for number in range(1, round(seconds * per_second) + 1):
        demo.play(1 / per_second)
        if number % round(CHECKPOINT_INTERVAL_S * per_second) == 0:
            for history in demo.runs.histories:
                history.take_checkpoint()
        if with_faults and number / per_second >= due and guide.follow() and guide.offer and not guide.is_waiting:
            guide.advance()
            due = number / per_second + FAULT_INTERVAL_S
        yield demo, demo.headline()


def stays(headlines, per_second):
    """Return the real seconds for which each sentence stayed. New numbers do not make a new sentence."""
    return [len(list(same)) / per_second for _, same in groupby(headlines, _without_numbers)]


def _without_numbers(headline):
    words = re.sub(r"(?<![\w-])\d[\d.,]*( ?m?s\b)?|[━╸─]+|s\b", "", headline.texts[0])
    return words, headline.index


def mistakes(demo, headline):
    """Return what is wrong with `headline`, which `demo` shows now."""
    sim = demo.sims[getattr(demo.framer, "reported", 0)]
    if isinstance(headline, StoryHeadline):  # it is history, and the tests of each story check it
        return []
    if headline.time is None:
        return list(_false_claims(sim, demo.framer, headline))
    history = demo.runs.histories[demo.sims.index(sim)]
    return [*_wrong_time(history, headline), *_lost_time(demo.framer.status().faults, headline)]


def _wrong_time(history, headline):
    sim = history.sim
    notes = [note for note, _ in lines_of_event(sim, headline.index)]
    event = history.event(headline.index) if headline.index else None
    if headline.time != (event.time if event else 0):
        yield "it has another time than its event"
    if len({note.agent for note in notes}) == 1 and headline.rank <= 30:
        for later in takewhile(lambda note: note.index > headline.index, reversed(sim.trace.notes)):
            key_event = later.agent == notes[0].agent and history.key_event(later)
            if key_event and key_event.tone == "good":
                yield f"it has outlived “{key_event.text}”"


def _lost_time(faults, headline):
    line = "".join(text for text, _ in compose_status(faults, headline, "W", "Why", 80))
    if headline.texts[-1].split()[0] in line.rpartition("  ")[2] and not re.search(r"\(at [\d.,]+s\)", line):
        yield f"80 columns lose its time: {line}"


def _false_claims(sim, framer, headline):
    text, lifecycle = headline.texts[0], sim.lifecycle
    if any(
        text.removesuffix(".") == line.text.removesuffix(".") for line in framer.event_lines() if not line.is_summary
    ):
        yield "it repeats a line of Events without its time"
    for name, state in re.findall(rf"{NAME} is (down|not running|frozen)", text):
        if lifecycle.is_up(sim.ids[name]) or (state == "frozen" and not lifecycle.is_frozen(sim.ids[name])):
            yield f"{name} is not {state}"
    for name, term in re.findall(rf"{NAME} leads term (\d+)", text):
        if not lifecycle.is_up(sim.ids[name]) or sim.agents[sim.ids[name]].term != int(term):
            yield f"{name} does not lead term {term}"
    if "Partitioned:" in text and len(sim.reachability().groups) < 2:
        yield "all agents are connected"
    work = work_of(sim)
    done = work and re.match(rf"([\d,]+) {work.noun}s? {work.verb} so far", text)
    if done and done[1] != f"{work.done:,}":
        yield f"{work.done} are done"
    queued = sim.scenario.name == "scaling" and re.search(r"(\d+) tasks queued", text)
    if queued and int(queued[1]) != count_queued(sim):
        yield f"{count_queued(sim)} are queued"
