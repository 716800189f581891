"""The invariants of the messaging scenario."""

from collections.abc import Iterator, Mapping
from typing import Any

from engine.base.bounded import Recent
from engine.base.plural import plural
from engine.declarations.agent import Agent
from engine.declarations.decorators import durability, liveness, one_of, safety
from engine.declarations.scenario import Scenario
from engine.declarations.work import LONGEST_EXPONENTIAL, Harm, Work
from engine.protocols.sequences import Numbers
from engine.runtime.observers.invariants import NOT_CHECKED
from engine.runtime.trace.trace import Noted
from scenarios.messaging.protocol import messages, notes
from scenarios.messaging.protocol.broker import Broker
from scenarios.messaging.protocol.delivery import MessagingAgent
from scenarios.messaging.protocol.endpoint import ORDERS, Endpoint
from scenarios.messaging.protocol.id_bitmap import IdBitmap
from scenarios.messaging.protocol.params import MessagingParams
from scenarios.messaging.protocol.pipeline import Aggregator
from scenarios.messaging.queries import counters, outstanding
from scenarios.messaging.queries.run import MessagingRun

CHECKED_REQUESTS = 1_000  # the latest requests, whose responders are remembered
TRANSLATED_ORDERS = frozenset(
    " + ".join(f"{product} x{quantity}" for quantity, product in map(str.split, order.split(", "))) for order in ORDERS
)


def measure_work(sim: MessagingRun) -> Work:
    """Count the messages that were delivered, and those without an outcome.

    With at-most-once delivery, a lost message is not retried, so only new messages are work.
    """
    params = sim.params
    waiting: int | None = 0
    gap = 0.0
    if params.delivery != "at-most-once":
        waiting, gap = outstanding.count_outstanding(sim), LONGEST_EXPONENTIAL * params.work
    elif params.rate:
        waiting, gap = None, LONGEST_EXPONENTIAL * max(params.work, 1 / params.rate)
    harms = (
        Harm("message", "dead-lettered", counters.DEAD_LETTERS.value(sim)),
        Harm("message", "expired", counters.EXPIRED.value(sim)),
        Harm("duplicate", "delivered", counters.DUPLICATES.value(sim)),
    )
    return Work(
        "message",
        "delivered",
        counters.DELIVERED.value(sim),
        waiting,
        gap,
        harms,
        delay=counters.LATENCY.name,
        open_arrivals=outstanding.send_times,
    )


class MessagingInvariants(Scenario):
    """The guarantees of each kind of delivery."""

    params: MessagingParams

    @safety(notes.Delivered, notes.Duplicate)
    def nothing_twice(
        self, sim: MessagingRun, noted: Noted[notes.Delivered | notes.Duplicate], memory: dict[Any, Any]
    ) -> str:
        """no message is processed twice and no task's result is accepted twice, unless delivery is at least once"""
        if self.params.delivery == "at-least-once" or not getattr(noted.data, "acted", True):
            return NOT_CHECKED
        id = noted.data.id
        is_task = isinstance(noted.data, notes.Delivered) and noted.data.message.to == messages.ANY_RECEIVER
        receiver = messages.ANY_RECEIVER if is_task else noted.data.to
        is_first = memory.setdefault(receiver, IdBitmap()).add(id) and isinstance(noted.data, notes.Delivered)
        return "" if is_first else f"{sim.names[noted.data.to]} processes message {id} again"

    @safety(notes.Sent, notes.Delivered)
    def nothing_from_nowhere(
        self, sim: MessagingRun, noted: Noted[notes.Sent | notes.Delivered], memory: dict[Any, Any]
    ) -> str:
        """every delivered message was sent"""
        origin, number, part = noted.data.id
        sent = memory.setdefault((origin, part), Numbers())
        if isinstance(noted.data, notes.Sent):
            sent.add(number)
            return NOT_CHECKED
        return "" if number in sent else f"message {noted.data.id} was delivered but never sent"

    @safety(notes.Delivered)
    def correct_results(self, sim: MessagingRun, noted: Noted[notes.Delivered], memory: dict[Any, Any]) -> str:
        """an order arrives with all its lines translated, and a task is done only if its worker has run it"""
        message, receiver = noted.data.message, one_of(MessagingAgent, sim, noted.data.to)
        if message.to == messages.ANY_RECEIVER and message.id not in receiver.received:
            return f"task {message.id} is done, but {receiver.name} never ran it"
        is_order = self.params.steps and self.params.pattern == "direct" and not message.told
        if is_order and message.text not in TRANSLATED_ORDERS:
            return f"{receiver.name} got the order “{message.text}”"
        return ""

    @safety(notes.Delivered, notes.Answered)
    def correct_responses(
        self, sim: MessagingRun, noted: Noted[notes.Delivered | notes.Answered], memory: dict[Any, Any]
    ) -> str:
        """a requester gets the response that its responder has stored, unless delivery is at least once"""
        if self.params.delivery == "at-least-once":
            return NOT_CHECKED  # A repeated request is processed again, and gets a new response.
        if not memory:
            memory["responders"] = Recent(CHECKED_REQUESTS)
        if isinstance(noted.data, notes.Answered):
            return _wrong_response(sim, noted.data, memory["responders"])
        if isinstance(noted.data.message, messages.Question):
            memory["responders"].put(noted.data.id, noted.data.to)
        return NOT_CHECKED

    @durability
    def state_is_durable(self, sim: MessagingRun, agent: Agent) -> Iterator[str]:
        """a crash loses no unacked message, received id, stored response, queued task, subscription or order line"""
        assert isinstance(agent, MessagingAgent)
        yield f"its sequence number {agent.last_number}"
        yield f"the ids of {plural(len(agent.received), 'received message')}"
        yield from [f"the unacked message {id} for {sim.names[to]}" for to, id in agent.unacked]
        match agent:
            case Endpoint():
                yield from [f"its response to {id}" for id in agent.answers]
                yield from [f"its subscription to {topic}" for topic in agent.subscriptions]
            case Broker():
                tasks = [task for task, _ in agent.queue.values()] + [task for task, _, _ in agent.assigned.values()]
                yield from [f"the task {task.id}" for task in tasks if not task.expires]
                for subscriber, (_, topics) in agent.subscribers.items():
                    yield from [f"the subscription of {sim.names[subscriber]} to {topic}" for topic in topics]
            case Aggregator():
                yield from [f"the order line {line.id}" for lines in agent.lines.values() for line in lines.values()]

    @liveness(work=measure_work)
    def nothing_forgotten(self, sim: MessagingRun) -> str:
        """every message is eventually delivered, expired or dead-lettered, unless delivery is at most once"""
        return outstanding.describe_forgotten(sim)

    @liveness
    def requests_answered(self, sim: MessagingRun) -> str:
        """a request is retried until it is answered, expired or dead-lettered, unless delivery is at most once"""
        if self.params.delivery == "at-most-once":
            return ""
        for endpoint in sim.alive(Endpoint):
            retried = {id for _, id in endpoint.unacked}
            retried.update([request.id for waiting in endpoint.awaiting_discovery.values() for request in waiting])
            for request in endpoint.pending_requests.values():
                if request.id not in retried and not request.expires:
                    return f"{endpoint.name} has stopped retrying its unanswered request {request.id[1]}"
        return ""


def _wrong_response(sim: MessagingRun, answered: notes.Answered, responders: Mapping[messages.Id, int]) -> str:
    """Describe how a response differs from the one that its responder has stored, if it does."""
    if answered.id not in responders:
        return ""  # It came from the cache, or is too old to check.
    responder = one_of(Endpoint, sim, responders[answered.id])
    stored = responder.answers.get(answered.id)
    if stored == answered.text or (stored is None and len(responder.answers) == responder.answers.most):
        return ""
    return f"request {answered.id} got the response “{answered.text}”, which {responder.name} has not stored"
