"""The obstacle of the messaging scenario: receivers from which no ack can arrive."""

from collections.abc import Iterator

from engine.base.plural import abbreviate_list, plural
from engine.declarations.obstacles import Obstacle, Reach
from engine.views.stopped import running
from scenarios.common.coordinator import suggested_repair
from scenarios.common.silence import can_exchange
from scenarios.messaging.protocol.delivery import MessagingAgent
from scenarios.messaging.queries.run import MessagingRun


def obstacles(sim: MessagingRun) -> Iterator[Obstacle]:
    """Yield an obstacle if a sender retries a message to a receiver that has stopped or is cut off."""
    senders = running(sim, MessagingAgent) if sim.disturbed else ()
    links = {(sender.id, to) for sender in senders for to, _ in sender.unacked}
    receivers = sorted({to for sender, to in links if not can_exchange(sim, sender, to)})

    def texts() -> tuple[str, ...]:
        brief = f"No acks from {abbreviate_list([sim.name_of(receiver) for receiver in receivers])}"
        rule = f"a sender gives up after {plural(sim.params.retries, 'retry')}"
        return f"{brief}: {rule}", brief, f"No acks from {plural(len(receivers), 'agent')}"

    if receivers:
        yield Obstacle(Reach.SOME, texts, answer=suggested_repair(sim))
