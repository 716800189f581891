"""Measures the time from a key press to its effect in a real terminal, while the engine runs at max speed.

The run is the engine's workload with all panes. The benchmark times focusing another pane, typing a character at the
command prompt, and opening the help page, which has to be built first. It looks for each effect in the output. A key's
latency depends on when it arrives within a slice and a frame, so the presses are spaced randomly.
"""

import re
import statistics
from random import Random

from engine.simulation import Simulation
from tests.benchmarks.figures import Figure, percentile
from tests.benchmarks.flood import Flood, FloodParams
from tests.benchmarks.max_speed import VIRTUAL_TIME, read_clocks, run_headless
from tests.benchmarks.terminal import Terminal
from tests.support.paths import ROOT

FLOOD = str(ROOT / "tests" / "benchmarks" / "flood.py")
LETTERS = "àáâãäåæçèéêëìíîïðñòóôõöøùúûüýþāăąćĉċčďđēĕėęěĝğġģĥħĩīĭįıĵķĺļľłńņňŋōŏőœŕŗřśŝşšţťŧũūŭůűųŵŷźżž"
# A pane's title is redrawn when it gains or loses the focus.
PANES = (("3", "3 Messages"), ("2", "2 Agents"))  # Agents has the focus at the start
HEADLESS_DIVISOR = 4  # all events of the workload cost the same, so the headless run can be shorter
ESCAPE, BACKSPACE = "\x1b", "\x7f"


class Presser:
    """Presses keys at random intervals, and times their effects."""

    def __init__(self, terminal: Terminal) -> None:
        self._terminal = terminal
        self._jitter = Random(3)
        self._focused = self._typed = 0

    def focus(self) -> float:
        """Focus another pane, and return the latency in ms."""
        key, title = PANES[self._focused % 2]
        self._focused += 1
        return self._timed(key, title)

    def letter(self) -> float:
        """Type a character at the command prompt, close the prompt, and return the latency in ms."""
        letter = LETTERS[self._typed % len(LETTERS)]
        self._typed += 1
        self._timed(":", "For example")
        took = self._timed(letter, letter)
        self._timed(BACKSPACE, "For example")
        self._escape()
        return took

    def help(self) -> float:
        """Open and close the help page, and return the latency of opening it in ms."""
        took = self._timed("?", "esc Close")
        self._escape()
        return took

    def _escape(self) -> None:
        self._terminal.press(ESCAPE)
        self._terminal.rest(0.5)  # wait until the byte can no longer start an escape sequence

    def _timed(self, key: str, effect: str) -> float:
        pressed = self._terminal.press(key)
        took = 1000 * (self._terminal.wait_for(re.escape(effect)) - pressed)
        self._rest()
        return took

    def _rest(self) -> None:
        self._terminal.rest(self._jitter.uniform(0.15, 0.25))


def measure(presses: int = 60, warm_up: float = 3.0, agents: int = 1000) -> list[Figure]:
    """Return the latencies in ms of `presses` presses of each kind, paused and at max speed, and the speed."""
    with Terminal(["-m", "app", "play", FLOOD, "-p", f"agents={agents}", "--seed", "1", "--paused"]) as terminal:
        terminal.wait_for(VIRTUAL_TIME)
        terminal.rest(1)
        press = Presser(terminal)
        still = [press.focus() for _ in range(presses)]
        typed_still = [press.letter() for _ in range(presses)]
        terminal.press(" f")
        terminal.rest(warm_up)
        start = read_clocks(terminal)
        focused, typed = [], []
        for _ in range(presses):
            focused.append(press.focus())
            typed.append(press.letter())
        pressing = read_clocks(terminal).since(start)
        helped = [press.help() for _ in range(presses // 2)]
    sim = Simulation(Flood(FloodParams(agents=agents)), 1)
    headless = run_headless(sim, pressing.virtual / HEADLESS_DIVISOR)
    both = focused + typed
    relative_to_paused = percentile(both, 0.95) / percentile(still + typed_still, 0.95)
    return [
        Figure("key to screen at max speed, 95th percentile", percentile(both, 0.95), "ms", at_most=50),
        Figure("key to screen at max speed, relative to paused", relative_to_paused, "×", at_most=1.2),
        Figure("key to screen at max speed, median", statistics.median(both), "ms"),
        Figure("pane focused, 95th percentile", percentile(focused, 0.95), "ms"),
        Figure("character typed, 95th percentile", percentile(typed, 0.95), "ms"),
        Figure("pane focused while paused, 95th percentile", percentile(still, 0.95), "ms"),
        Figure("character typed while paused, 95th percentile", percentile(typed_still, 0.95), "ms"),
        Figure("help page opened, 95th percentile", percentile(helped, 0.95), "ms"),
        Figure("events during the key presses", pressing.speed * sim.events / sim.seconds, "/s"),
        Figure("the same, relative to headless", pressing.speed / headless.speed, "×", at_least=0.5),
    ]
