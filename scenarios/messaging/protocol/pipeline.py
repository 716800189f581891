"""The stages that process an order: the Composed Message Processor of Hohpe & Woolf, chapter 7."""

from typing import ClassVar

from engine.declarations.display import AgentDisplay, Field
from scenarios.messaging.protocol import messages
from scenarios.messaging.protocol.delivery import MessagingAgent
from scenarios.messaging.protocol.params import MessagingParams

MAX_INCOMPLETE_ORDERS = 1000  # some orders never become complete


class Splitter(MessagingAgent):
    """Sends each line of an order as a separate message."""

    def forward(self, message: messages.AppMessage) -> None:
        lines = message.text.split(", ")
        origin, number, _ = message.id
        for part, line in enumerate(lines, 1):
            self.send_to_role("router", message.but(id=(origin, number, part), text=line, parts=len(lines)))


class Router(MessagingAgent):
    """A Content-Based Router, which sends each line to the translator for its product."""

    def forward(self, message: messages.AppMessage) -> None:
        self.send_to_role("translator", message, key=int("coffee" in message.text))


class Translator(MessagingAgent):
    """Converts a line to the receiver's format: "2 tea" becomes "tea x2"."""

    def forward(self, message: messages.AppMessage) -> None:
        quantity, _, product = message.text.partition(" ")
        self.send_to_role("aggregator", message.but(text=f"{product} x{quantity}"))


class Aggregator(MessagingAgent):
    """Reassembles an order once all of its lines have arrived."""

    durable: ClassVar[tuple[str, ...]] = (*MessagingAgent.durable, "lines")
    display = AgentDisplay(
        Field("incompleteOrders", "orders that still lack a part", "lines", count=True), *MessagingAgent.display.fields
    )

    def __init__(self, params: MessagingParams) -> None:
        super().__init__(params)
        self.lines: dict[tuple[int, int], dict[int, messages.AppMessage]] = {}  # by order, then by part number

    def forward(self, message: messages.AppMessage) -> None:
        origin, number, part = message.id
        lines = self.lines.setdefault((origin, number), {})
        lines[part] = message
        if len(lines) == message.parts:
            del self.lines[origin, number]
            text = " + ".join([lines[index].text for index in sorted(lines)])
            self.send(message.to, message.but(id=(origin, number, 0), text=text, parts=1))
        elif len(self.lines) > MAX_INCOMPLETE_ORDERS:
            self.return_oldest_order()

    def return_oldest_order(self) -> None:
        """Return the oldest incomplete order to its sender, which dead-letters it."""
        lines = self.lines.pop(next(iter(self.lines)))
        self.dead_letter(self.id, lines[min(lines)], 0)
