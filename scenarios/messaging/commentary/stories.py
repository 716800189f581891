"""The story of a lost ack, which makes at-least-once delivery process a message twice."""

from __future__ import annotations

from engine.base.commands.values import MILLION
from engine.base.duration import SECOND, format_moment, format_span
from engine.base.plural import plural
from engine.base.viewdata.formatting import format_percent
from engine.declarations.stories import Story, StoryStop, stage, violation_stop
from engine.runtime.events import KIND, SENT, SOURCE, Kind
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.stories.change import Change
from scenarios.common.sole_fault import sole_fault
from scenarios.messaging.protocol import notes
from scenarios.messaging.queries import counters
from scenarios.messaging.queries.outstanding import count_outstanding
from scenarios.messaging.queries.run import MessagingRun
from scenarios.messaging.queries.traffic import Hop, Traffic

MIN_TIMEOUT_LATENCIES = 3  # with a shorter timeout, a sender may retry before its ack is due


def choose(sim: MessagingRun, trigger: Change) -> Story | None:
    """Return the story of message loss on all links, if direct messages are retried and no other fault is active."""
    params, loss = sim.params, sole_fault(sim, trigger, FaultKind.LOSS)
    is_plain = params.pattern == "direct" and params.batch == 1 and not (params.steps or params.pool or params.ttl)
    has_retries = params.retries and params.timeout > MIN_TIMEOUT_LATENCIES * params.latency
    if loss and loss.target is None and params.delivery == "at-least-once" and is_plain and has_retries:
        return LostAck(sim, loss.value / MILLION)
    return None


class LostAck(Story):
    """Follows the first message, on the link `hop`, whose ack is lost and whose first retry gets through."""

    hears = (notes.Duplicate,)
    usual_plan = ("lost_ack", "duplicate", "verdict")

    def __init__(self, sim: MessagingRun, loss: float) -> None:
        super().__init__(sim)
        self.loss = loss
        self.earlier_duplicates = counters.DUPLICATES.value(sim)
        self.hop: Hop | None = None
        self.label = self.sender = self.receiver = ""

    def open(self, sim: MessagingRun) -> StoryStop:
        loss = format_percent(self.loss)
        return StoryStop(
            f"The links now lose {loss} of all messages and acks. With at-least-once delivery, a sender retries until "
            f"it gets an ack, up to {plural(sim.params.retries, 'time')}.",
            f"Links lose {loss}; a sender retries until it gets an ack.",
        )

    @stage("Wait for a lost ack", "No first retry got through after a lost ack")
    def lost_ack(self, sim: MessagingRun) -> StoryStop | None:
        """Wait for the retry before choosing a message, because the network decides its fate when it is sent."""
        since = max(self.start, sim.now - sim.fault_log.stories.interval)
        traffic = Traffic(sim, since)
        for hop, transmissions in traffic.hops.items():
            source, target, (_, number, _) = hop
            fates = [(event[SOURCE], event[KIND]) for _, event in transmissions[:3]]
            is_repeated = fates == [(source, Kind.DELIVER), (target, Kind.LOST), (source, Kind.DELIVER)]
            # `traffic` may lack the first attempts of an older message.
            if is_repeated and transmissions[0][1][SENT] == traffic.messages[hop].born >= self.start:
                self.hop, self.sender, self.receiver = hop, sim.names[source], sim.names[target]
                self.label = f"{self.sender}#{number}"
                timeout = format_span(round(sim.params.timeout * SECOND))
                return StoryStop(
                    f"{self.receiver} processed the message {self.label}, but its ack was lost. {self.sender} cannot "
                    f"tell a lost ack from a lost message, so it retried after its timeout of {timeout}.",
                    f"The ack of {self.label} was lost, so {self.sender} retried after {timeout}.",
                    tone="warn",
                )
        return None

    @stage("Wait for the duplicate", "No retry of {label} arrived")
    def duplicate(self, sim: MessagingRun) -> StoryStop | None:
        assert self.hop is not None
        noted = next((one for one in self.take(notes.Duplicate) if one.data.id == self.hop[2]), None)
        if noted is None:
            return None
        return StoryStop(
            f"The retry of {self.label} arrived, and {self.receiver} processed the message a second time. "
            "At-least-once delivery does not discard duplicates.",
            f"The retry arrived: {self.receiver} processed {self.label} a second time.",
            noted,
            "warn",
        )

    @stage("Count the duplicates", "The duplicates were not counted")
    def verdict(self, sim: MessagingRun) -> StoryStop:
        duplicates = plural(counters.DUPLICATES.value(sim) - self.earlier_duplicates, "duplicate")
        cost = f"Cost since the fault: {duplicates}."
        delivered, pending, dead = (
            counters.DELIVERED.value(sim),
            count_outstanding(sim),
            counters.DEAD_LETTERS.value(sim),
        )
        if (forgotten := counters.SENT.value(sim) - delivered - pending - dead) > 0:
            return StoryStop(f"{plural(forgotten, 'message')} neither arrived nor can be retried.", tone="bad")
        dead_letters = f", {dead:,} dead-lettered" if dead else ""
        return violation_stop(sim, cost) or StoryStop(
            f"{self.label} arrived at least once, and no message was silently lost: at {format_moment(sim.now + 1)}, "
            f"{delivered:,} were delivered, {pending:,} pending{dead_letters}. {cost}",
            f"{self.label} arrived at least once; {duplicates} since the fault.",
            tone="good",
        )

    def stage_timeout(self, sim: MessagingRun) -> int:
        return super().stage_timeout(sim) + int(sim.params.retry_period_us)


def followed(sim: MessagingRun) -> LostAck | None:
    """Return the story that is being told, if it has found its message."""
    story = sim.fault_log.stories.current
    return story if isinstance(story, LostAck) and story.hop else None
