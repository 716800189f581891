"""Plays a demo on the live screen under random faults and repairs, and reads the drawn cells of its panes."""

import re
from contextlib import asynccontextmanager, suppress
from random import Random
from typing import NamedTuple

from app.ui.guides.repairs import link_command
from engine.base.commands.grammar import parse
from engine.base.duration import NEVER, SECOND
from engine.base.errors import CommandError
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from tests.support.app import open_live_screen, screen_text, settle, within
from tests.support.demos import partition_command
from widgets.metrics.pane import SUMMARY

STOPS = 5
_SPARKLINE = r"[ ▁-▆▐│┃]*$"
_ROW = re.compile(r"(?P<label>[^│]+?)(?P<whole_run> so far)? +(?P<value>no data|n/a|[-<\d][^\s│]*)")
_ROW_WITH_CONTROL = re.compile(_ROW.pattern + r"(?: tx)? ?(?:│ *|$)(?P<control>no data|n/a|same|[-…?<\d]\S*|)")


class Row(NamedTuple):
    """A drawn row of the Metrics pane."""

    value: str
    control: str
    is_whole_run: bool

    @property
    def number(self):
        """The value as a number, or None if there is no data. A percentage is a share of 1."""
        digits = re.match(r"-?[\d,]+(\.\d+)?(e-\d+)?", self.value)
        return digits and float(digits[0].replace(",", "")) / (100 if self.value.endswith("%") else 1)

    @property
    def rounding(self):
        """The error that the drawn digits of the value allow. A narrow row rounds a value that is already rounded."""
        digits = re.match(r"[-\d,]*\.?(\d*)", self.value)[1]
        pair = (self.value, self.control) if self.control[:1].isdigit() else ()  # both have the format of the larger
        least = 0 if any(re.match(r"\d\d(?![\d.])", number) for number in pair) else 1
        return 0.55 * 10 ** -(len(digits) + 2 if self.value.endswith("%") else max(least, len(digits)))


class Drawn(NamedTuple):
    """The cells of the screen at the virtual time `now` (µs)."""

    now: int
    status_line: list[str]
    main_view: list[str]
    agents: list[str]
    metrics: list[str]

    @property
    def has_control(self):
        """Whether the Metrics pane has the column of a control run."""
        return "no fault" in self.metrics[1] or "without" in self.metrics[1]

    @property
    def rows(self):
        """The rows of the Metrics pane that have a number or no data, by label."""
        texts = [re.sub(_SPARKLINE, "", line).lstrip("│┃ ").removesuffix(" tx") for line in self.metrics[1:]]
        found = filter(None, map((_ROW_WITH_CONTROL if self.has_control else _ROW).fullmatch, texts))
        return {
            row["label"]: Row(row["value"], row.groupdict().get("control", ""), bool(row["whole_run"])) for row in found
        }


async def read(screen, pilot, *, with_chart=False):
    """Draw a frame and return its cells. Metrics leaves the summary, unless it is read `with_chart`."""
    screen.control.finish()
    pane = screen.panes.metrics
    views = {pane.shown_view}
    screen.draw(everything=True)
    views.add(pane.shown_view)
    if not with_chart and pane.shown_view == SUMMARY:
        pane.shown_view = pane.view_name
    await settle(pilot, 4 if len(views | {pane.shown_view}) > 1 else 1)  # another view needs a new layout
    lines = [line.ljust(screen.size.width) for line in screen_text(pilot.app).split("\n")]
    panes = screen.panes
    cells = [within(pane, lines) for pane in (panes.status_line, panes.main_view, panes.agents, panes.metrics)]
    return Drawn(screen.sim.now, *cells)


def play_until(screen, now):
    screen.driver.history.advance(now, NEVER)
    while screen.driver.runs.follow():
        pass


async def rewind(screen, pilot, now, **options):
    """Seek to the virtual time `now` (µs), and return the cells there."""
    screen.driver.go_to_time(now)
    while screen.driver.is_seeking:
        screen.driver._continue_seek(1.0)
    while screen.driver.runs.follow():
        pass
    return await read(screen, pilot, **options)


def demo_screen(name, seed, size, **options):
    return open_live_screen(with_preset(find(name), DEMO, {}), scenario=name, size=size, seed=seed, **options)


def fault_and_repair(sim, random):
    agent = sim.name_of(random.choice(sim.present()))
    speed = sim.scenario.default_speed
    return random.choice(
        [
            (f"crash {agent}", f"restart {agent}"),
            (f"freeze {agent}", f"thaw {agent}"),
            (partition_command(sim), "heal"),
            (f"loss {random.choice((10, 30, 100))}%", link_command("loss", sim.network.configured.loss)),
            (f"latency {random.uniform(0.2, 0.8) * speed:.3f}s", "latency default"),
        ]
    )


@asynccontextmanager
async def faulty_run(name, seed, size):
    """Play a demo with random faults and repairs, then rewind to each frame in random order.

    Yield the run at its end, and each frame as it was drawn live and after the rewind.
    """
    random = Random(f"{name} {seed}")
    async with demo_screen(name, seed, size) as (screen, pilot):
        second = screen.run.scenario.default_speed * SECOND  # of real time
        live, repair = [], ""
        for stop in range(STOPS):
            play_until(screen, screen.sim.now + round(random.uniform(2, 12) * second))
            live.append(await read(screen, pilot))
            play_until(screen, screen.sim.now + round(random.uniform(0.1, 1) * second))
            command, repair = (repair, "") if repair and random.random() < 0.7 else fault_and_repair(screen.sim, random)
            with suppress(CommandError):  # such as the crash of an agent that is down
                if stop < STOPS - 1:
                    screen.driver.apply(parse(command, {}))
        end = screen.sim.now
        rewound = {one.now: await rewind(screen, pilot, one.now) for one in random.sample(live, len(live))}
        await rewind(screen, pilot, end)
        yield screen.sim, [(one, rewound[one.now]) for one in live]
