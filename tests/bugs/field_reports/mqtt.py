"""A sensor publishes readings to a subscriber through a broker, in the style of MQTT with QoS 2.

On each of the two hops, a reading takes an exchange of four packets: publish, pubrec, pubrel and pubcomp. The receiver
passes the reading on at the pubrel. A sender has a window of two exchanges. Packets travel in order over connections,
which the clients check with pings and replace when they fail. Sessions outlast connections and restarts.
"""

from typing import Annotated, Literal

from swarmscope import Note, Role, dispatch_timer, liveness, param, safety
from tests.bugs.field_reports.connections import Client, Packet, Server
from tests.bugs.textbook.scaling import Latency, ScaledParams, ScaledScenario

WINDOW = 2
KEEP_ALIVE = 8  # seconds
Bugs = Literal["none", "publishes-again", "inbox-in-memory", "unknown-pubrel", "window-not-reset", "old-keep-alive"]


class Params(ScaledParams, frozen=True, kw_only=True):
    latency: Latency = 0.05
    readings: Annotated[int, param("number of readings", low=1, high=1000)] = 8
    bug: Annotated[Bugs, param("the bug")] = "none"


class Publish(Packet):
    packet_id: int
    reading: int


class Pubrec(Packet):
    packet_id: int


class Pubrel(Packet):
    packet_id: int


class Pubcomp(Packet):
    packet_id: int


class Measured(Note):
    reading: int
    event_text = "{who} took reading {reading}."


class Delivered(Note):
    reading: int
    event_text = "{who} delivered reading {reading} to its application."


class Outbox:
    """The sending side of a session."""

    def __init__(self):
        self.last_id = 0
        self.readings = {}  # by packet id, until the pubcomp
        self.released = []  # the packet ids that have had a pubrec

    def add(self, reading):
        self.last_id += 1
        self.readings[self.last_id] = reading

    def release(self, packet_id):
        if packet_id not in self.released:
            self.released.append(packet_id)

    def complete(self, packet_id):
        del self.readings[packet_id]
        self.released.remove(packet_id)

    def unsent(self, sent):
        """Return the packet ids that are not in `sent`, oldest first."""
        return [packet_id for packet_id in self.readings if packet_id not in sent]

    def packet(self, packet_id):
        return Pubrel(packet_id) if packet_id in self.released else Publish(packet_id, self.readings[packet_id])


class Sensor(Client):
    durable = (*Client.durable, "outbox")
    server_role = "broker"
    on_timer = dispatch_timer

    def __init__(self, params):
        super().__init__(params)
        self.bug, self.readings, self.interval = params.bug, params.readings, params.scaled(2)
        self.outbox = Outbox()
        self.sent = []  # the packet ids that were sent on this connection
        self.in_flight = 0

    def on_start(self):
        super().on_start()
        self.schedule_reading()

    def schedule_reading(self):
        if self.outbox.last_id < self.readings:
            self.ctx.set_timer("measure", self.interval + self.rng.below(self.interval // 2))

    def measure(self):
        reading = self.outbox.last_id + 1
        self.ctx.note(Measured(reading))
        self.outbox.add(reading)
        self.flush()
        self.schedule_reading()

    def on_connected(self, sender, connected):
        super().on_connected(sender, connected)
        self.sent = []
        if self.bug != "window-not-reset":
            self.in_flight = 0
        if self.bug == "publishes-again":
            self.outbox.released = []
        self.flush()

    def flush(self):
        for packet_id in self.outbox.unsent(self.sent):
            if self.is_connected and self.in_flight < WINDOW:
                self.sent.append(packet_id)
                self.in_flight += 1
                self.send(self.outbox.packet(packet_id))

    def on_pubrec(self, sender, pubrec):
        self.outbox.release(pubrec.packet_id)
        self.send(Pubrel(pubrec.packet_id))

    def on_pubcomp(self, sender, pubcomp):
        self.outbox.complete(pubcomp.packet_id)
        self.sent.remove(pubcomp.packet_id)
        self.in_flight -= 1
        self.flush()


class Broker(Server):
    durable = (*Server.durable, "inbox", "outbox")
    on_timer = dispatch_timer

    def __init__(self, params):
        super().__init__(params)
        self.bug, self.keep_alive_timeout = params.bug, params.scaled(KEEP_ALIVE)
        self.inbox = {}  # the sensor's readings by packet id, until the pubrel
        self.outbox = Outbox()  # for the subscriber
        self.sent = []  # the packet ids that were sent on the subscriber's connection
        self.online = []

    def subscriber(self):
        return self.ctx.peers("subscriber")[0]

    def on_connect(self, sender, connect):
        if sender in self.connections and self.bug != "old-keep-alive":
            self.ctx.cancel_timer(("keep alive", sender, self.connections[sender].number))
        super().on_connect(sender, connect)
        self.ctx.set_timer(("keep alive", sender, connect.connection), self.keep_alive_timeout)
        if sender not in self.online:
            self.online.append(sender)
        if sender == self.subscriber():
            self.sent = []
            self.flush()

    def on_ping(self, sender, ping):
        super().on_ping(sender, ping)
        self.ctx.set_timer(("keep alive", sender, ping.connection), self.keep_alive_timeout)

    def keep_alive(self, client, connection):
        if client in self.online:
            self.online.remove(client)
        if client in self.connections and self.connections[client].number == connection:
            del self.connections[client]

    def on_publish(self, sender, publish):
        self.inbox[publish.packet_id] = publish.reading
        self.send(sender, Pubrec(publish.packet_id))

    def on_pubrel(self, sender, pubrel):
        if pubrel.packet_id in self.inbox:
            self.outbox.add(self.inbox.pop(pubrel.packet_id))
            self.flush()
        elif self.bug == "unknown-pubrel":
            return
        self.send(sender, Pubcomp(pubrel.packet_id))

    def flush(self):
        for packet_id in self.outbox.unsent(self.sent):
            if self.subscriber() in self.online and len(self.sent) < WINDOW:
                self.sent.append(packet_id)
                self.send(self.subscriber(), self.outbox.packet(packet_id))

    def on_pubrec(self, sender, pubrec):
        self.outbox.release(pubrec.packet_id)
        self.send(sender, Pubrel(pubrec.packet_id))

    def on_pubcomp(self, sender, pubcomp):
        self.outbox.complete(pubcomp.packet_id)
        self.sent.remove(pubcomp.packet_id)
        self.flush()


class Subscriber(Client):
    durable = (*Client.durable, "inbox", "latest")
    server_role = "broker"
    on_timer = dispatch_timer

    def __init__(self, params):
        super().__init__(params)
        self.bug = params.bug
        self.inbox = {}  # the readings by packet id, until the pubrel
        self.latest = 0

    def on_restart(self):
        if self.bug == "inbox-in-memory":
            self.inbox = {}
        self.on_start()

    def on_publish(self, sender, publish):
        self.inbox[publish.packet_id] = publish.reading
        self.send(Pubrec(publish.packet_id))

    def on_pubrel(self, sender, pubrel):
        if pubrel.packet_id in self.inbox:
            self.latest = self.inbox.pop(pubrel.packet_id)
            self.ctx.note(Delivered(self.latest))
        self.send(Pubcomp(pubrel.packet_id))


class Mqtt(ScaledScenario):
    """A sensor publishes numbered readings, and a broker forwards them to a subscriber."""

    name = "mqtt"
    title = "MQTT"
    goal = "every reading is delivered and every exchange is complete"
    Params = Params
    roles = (Role("sensor", Sensor, 1), Role("broker", Broker, 1), Role("subscriber", Subscriber, 1))
    unsafe = ("join", "leave")
    horizon = 300

    @safety(Delivered)
    def exactly_once(self, sim, noted, memory):
        """The subscriber's application gets each reading once, and in order."""
        reading, previous = noted.data.reading, memory.get("previous", 0)
        memory["previous"] = reading
        if reading <= previous:
            return f"reading {reading} was delivered again"
        return "" if reading == previous + 1 else f"reading {reading} was delivered without reading {previous + 1}"

    @liveness
    def all_complete(self, sim):
        """Every reading is eventually taken, and its exchanges on both hops complete."""
        sensor, broker = sim.agents[:2]
        for sender in (sensor, broker):
            if sender.outbox.readings:
                return f"{sender.name} still has reading {min(sender.outbox.readings.values())}"
        taken = sensor.outbox.last_id
        return f"reading {taken + 1} is not taken" if taken < sensor.readings else ""
