"""Sensors report numbered readings to a meter, without any hints for the explanation. Links take exactly 10 ms."""

from typing import Annotated

from swarmscope import MILLISECOND, SECOND, Agent, Message, NetworkParams, Note, Role, Scenario, liveness, param, safety
from tests.support.explanations import played


class Params(NetworkParams, frozen=True, kw_only=True):
    readings: Annotated[int, param("readings of the sensor")] = 12
    is_noisy: Annotated[bool, param("whether the values are random")] = False


class Reading(Message):
    number: int
    value: int


class Ping(Message):
    time: int


class Status(Message):
    pass


class Billed(Note):
    total: int


class Sensor(Agent):
    """Sends reading N at N seconds, with a ping and a request for the status. Bills half a second after the last."""

    def __init__(self, params):
        self.readings, self.is_noisy = params.readings, params.is_noisy
        self.number, self.total = 0, 0

    def on_start(self):
        self.ctx.set_timer("read", SECOND)

    def on_timer(self, name):
        if name == "bill":
            self.ctx.note(Billed(self.total))
            return
        self.number += 1
        value = self.rng.below(900) if self.is_noisy else 5
        self.total += value
        for message in (Reading(self.number, value), Ping(self.ctx.now), Status()):
            self.ctx.send(self.ctx.peers("meter")[0], message)
        self.ctx.set_timer(*(("read", SECOND) if self.number < self.readings else ("bill", 500 * MILLISECOND)))

    def on_status(self, sender, status):
        pass


class Meter(Agent):
    """Accepts any reading that is newer than the last one, so it never asks for a lost one."""

    def __init__(self, params):
        self.last, self.total = 0, 0

    def on_reading(self, sender, reading):
        if reading.number > self.last:
            self.last, self.total = reading.number, self.total + reading.value

    def on_ping(self, sender, ping):
        pass

    def on_status(self, sender, status):
        self.ctx.send(sender, status)


class Metering(Scenario):
    name, title = "metering", "Metering"
    Params = Params
    roles = (Role("meter", Meter, 1), Role("sensor", Sensor, 1))

    @safety(Billed)
    def same_total(self, sim, noted, memory):
        """The meter has the total that the sensor bills."""
        return "" if sim.agents[0].total == noted.data.total else "the totals differ"

    @liveness
    def all_counted(self, sim):
        """The meter counts every reading."""
        return "" if sim.agents[0].total == 5 * self.params.readings else "a reading is missing"


def metered(script, **params):
    """Return the history of a run up to its end."""
    params = {"latency": 0.01, "latency_model": "constant", **params}
    return played(Metering, params, 0, script.replace("; ", "\n"), 100)
