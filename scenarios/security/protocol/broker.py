"""The broker, through which all requests and responses pass."""

from engine.declarations.agent import Agent
from scenarios.security.protocol import messages as m


class Broker(Agent):
    """A stateless relay. The other agents do not trust it."""

    def relay(self, packet: m.Packet) -> None:
        """Forward `packet` to its target, if that is a client, a worker or a party."""
        if m.FIRST_MEMBER <= packet.target < self.ctx.agents_so_far:
            self.ctx.send(packet.target, packet)

    def on_handshake(self, sender: int, packet: m.Handshake) -> None:
        self.relay(packet)

    def on_call(self, sender: int, packet: m.Call) -> None:
        self.relay(packet)

    def on_response(self, sender: int, packet: m.Response) -> None:
        self.relay(packet)

    def on_nack(self, sender: int, packet: m.Nack) -> None:
        self.relay(packet)
