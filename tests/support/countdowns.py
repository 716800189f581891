"""Draw the main view of runs with random faults and rewinds, and read the countdowns in it."""

import contextlib
import re
from typing import NamedTuple

from app.runs.rewinding.history import History
from engine.base.commands.grammar import parse
from engine.base.duration import MILLISECOND, NEVER, SECOND
from engine.base.errors import CommandError
from engine.views.framing import Framer
from tests.support.demos import demo
from widgets.main_view.layout import compose

MAIN_VIEW_SIZES = {(80, 24): (78, 9), (120, 40): (118, 17)}
"""The size of the main view in a terminal of each size."""
TIMER = re.compile(r"(?P<bar>[━╸─]{8,}) +(?:(?P<number>[\d.]+) ?(?P<unit>ms|s)|expired)")


class DrawnTimer(NamedTuple):
    text: str  # the part of the line before the bar
    bar: str
    remaining: int  # µs, rounded up
    step: int  # µs; the unit of rounding

    def ends_after(self, delay):
        """Return whether the drawn time is `delay` µs, rounded up."""
        return self.remaining - self.step < delay <= self.remaining

    def has_share(self, share):
        """Return whether the remaining part of the bar is `share` of it, rounded up to half a cell."""
        return -1e-6 <= self.bar.count("━") + self.bar.count("╸") / 2 - share * len(self.bar) < 0.5 + 1e-6


def drawn_picture(sim, size):
    return compose(Framer(sim).main_view().parts, *size)


def drawn_lines(sim, size):
    return ["".join(text for text, _ in line) for line in drawn_picture(sim, size).lines]


def timers_in(lines):
    """Return the countdowns in these lines of text, each with the text that leads up to it."""
    timers = []
    for line in lines:
        start = 0
        for match in TIMER.finditer(line):
            unit, step = (SECOND, SECOND // 10) if match["unit"] == "s" else (MILLISECOND, MILLISECOND)
            remaining = round(float(match["number"] or 0) * unit)
            timers.append(DrawnTimer(line[start : match.start()].strip(" !"), match["bar"], remaining, step))
            start = match.end()
    return timers


def time_of_next(sim, kind, is_wanted=lambda note: True, within=60):
    """Run until a note of this kind, and return the µs that took."""
    start, serial = sim.now, sim.trace.note_count
    while sim.now < start + within * SECOND and sim.step():
        if any(note.kind == kind and is_wanted(note) for note in sim.trace.notes.after(serial)):
            return sim.now - start
        serial = sim.trace.note_count
    raise AssertionError(f"no {kind} note within {within} s")


def random_states(name, rng, commands, *, frames, max_step, **params):
    """Yield a demo run at `frames` moments, between which it advances, gets one of `commands`, or is rewound."""
    history = History(demo(name, rng.randrange(1_000_000), **params), lambda: 0.0)
    for _ in range(frames):
        choice = rng.random()
        if choice < 0.1 and history.sim.now:
            history.go_to_time(rng.randrange(history.sim.now // 2, history.sim.now))
        else:
            if choice < 0.35:
                with contextlib.suppress(CommandError):  # such as a restart of a running agent
                    history.apply(parse(rng.choice(commands)))
            history.advance(history.sim.now + rng.randrange(1, round(max_step * SECOND)), NEVER)
        yield history.sim
