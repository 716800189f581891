"""Connections between clients and a server, which deliver packets once and in order.

A lost packet blocks the later ones. The client's pings then get no answer, and it opens a new connection.
"""

from swarmscope import Agent, Message

PING_INTERVAL = 2  # seconds
PING_TIMEOUT = 5


class Packet(Message, kw_only=True):
    connection: int = 0
    sequence: int = 0


class Connect(Message):
    connection: int


class Connected(Packet):
    pass


class Ping(Packet):
    pass


class Pong(Packet):
    pass


class Connection:
    """Numbers the outgoing packets of a connection, and orders the incoming ones."""

    def __init__(self, peer, number):
        self.peer, self.number = peer, number
        self.sent, self.received = 0, 0
        self.early = {}  # the packets that have overtaken another, by sequence number

    def send(self, ctx, packet):
        ctx.send(self.peer, packet.but(connection=self.number, sequence=self.sent))
        self.sent += 1

    def receive(self, packet):
        """Return the packets that are now in order."""
        if packet.connection == self.number and packet.sequence >= self.received:
            self.early[packet.sequence] = packet
        ready = []
        while self.received in self.early:
            ready.append(self.early.pop(self.received))
            self.received += 1
        return ready


class Client(Agent):
    """Keeps a connection to the agent with the role `server_role`."""

    durable = ("attempts",)
    server_role = ""

    def __init__(self, params):
        self.ping_interval, self.ping_timeout = params.scaled(PING_INTERVAL), params.scaled(PING_TIMEOUT)
        self.attempts, self.connection, self.is_connected = 0, None, False

    def on_start(self):
        self.reconnect()

    def reconnect(self):
        self.attempts += 1
        self.connection, self.is_connected = Connection(self.ctx.peers(self.server_role)[0], self.attempts), False
        self.ctx.send(self.connection.peer, Connect(self.attempts))
        self.ctx.cancel_timer("ping")
        self.ctx.set_timer("reconnect", self.ping_timeout)

    def send(self, packet):
        self.connection.send(self.ctx, packet)

    def ping(self):
        self.send(Ping())

    def on_message(self, sender, message):
        for packet in self.connection.receive(message):
            super().on_message(sender, packet)

    def on_connected(self, sender, connected):
        self.is_connected = True
        self.restart_timers()

    def on_pong(self, sender, pong):
        self.restart_timers()

    def restart_timers(self):
        self.ctx.set_timer("ping", self.ping_interval)
        self.ctx.set_timer("reconnect", self.ping_timeout)


class Server(Agent):
    """Accepts connections. A client's new connection replaces its previous one."""

    durable = ("newest",)

    def __init__(self, params):
        self.newest = {}  # the number of each client's latest connection
        self.connections = {}

    def send(self, client, packet):
        self.connections[client].send(self.ctx, packet)

    def on_message(self, sender, message):
        if isinstance(message, Connect):
            if message.connection > self.newest.get(sender, 0):
                super().on_message(sender, message)
        elif sender in self.connections:
            for packet in self.connections[sender].receive(message):
                super().on_message(sender, packet)

    def on_connect(self, sender, connect):
        self.newest[sender] = connect.connection
        self.connections[sender] = Connection(sender, connect.connection)
        self.send(sender, Connected())

    def on_ping(self, sender, ping):
        self.send(sender, Pong())
