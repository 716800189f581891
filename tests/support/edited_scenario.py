"""Scenario files that tests edit while they run."""

from pathlib import Path

SOURCE = '''
from swarmscope import SECOND, Agent, Message, NetworkParams, Note, Role, Scenario, liveness, param, safety
from typing import Annotated

DURABLE = ()


class Params(NetworkParams, frozen=True, kw_only=True):
    clients: Annotated[int, param("number of clients", low=1, high=9)] = 2


class Take(Message):
    round: int


class Issued(Note):
    ticket: int


class Server(Agent):
    durable = DURABLE

    def __init__(self, params):
        self.ticket = 0

    def on_take(self, sender, take):
        self.ticket += 1
        self.ctx.note(Issued(self.ticket))


class Client(Agent):
    def __init__(self, params):
        self.round = 0

    def on_start(self):
        self.ctx.set_timer("take", SECOND)

    def on_timer(self, name):
        self.round += 1
        self.ctx.send(0, Take(self.round))
        self.on_start()


class Tickets(Scenario):
    """A server issues tickets, and forgets its counter in a crash."""

    name, title = "tickets", "Tickets"
    Params = Params
    roles = (Role("server", Server, 1), Role("c{}", Client, "clients"))

    @safety(Issued)
    def unique(self, sim, noted, memory):
        """No ticket is issued twice."""
        first = memory.setdefault(noted.data.ticket, noted.index)
        return "" if first == noted.index else "a ticket was issued twice"
'''
FIX = "DURABLE = ()", 'DURABLE = ("ticket",)'
OUTAGE = "at 2.5s crash server\nat 3.5s restart server"

COUNTDOWN = '''
from swarmscope import SECOND, Agent, Role, Scenario, liveness

START, STEP = 10, 10
STOP = 5


class Counter(Agent):
    def __init__(self, params):
        self.left = START

    def on_start(self):
        self.ctx.set_timer("step", round(STEP * SECOND))

    def on_timer(self, name):
        self.left -= 1
        if self.left > STOP:
            self.on_start()


class Countdown(Scenario):
    """A counter counts down, and stops before it reaches zero."""

    name, title = "countdown", "Countdown"
    roles = (Role("counter", Counter, 1),)

    @liveness
    def done(self, sim):
        """The counter eventually reaches zero."""
        return f"{sim.agents[0].left} left" if sim.agents[0].left else ""
'''


def write_scenario(folder: Path) -> Path:
    """Write the scenario, with its bug, to `folder`."""
    path = folder / "tickets.py"
    path.write_text(SOURCE)
    return path


def edit(path: Path, old: str, new: str) -> None:
    """Replace `old`, which must be in the file, with `new`."""
    text = path.read_text()
    assert old in text
    path.write_text(text.replace(old, new))
