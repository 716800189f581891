"""The story of a lost or late ack, which makes at-least-once delivery process a message twice."""

from engine.base.commands.values import MILLION
from engine.base.duration import SECOND, format_span
from engine.base.plural import plural
from engine.base.viewdata.formatting import format_percent
from engine.declarations.obstacles import Repetition
from engine.declarations.stories import Effect, Stories, Story, StoryStop, stage, violation_stop
from engine.runtime.events import KIND, SENT, SOURCE, Kind
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.stories.harm import has_stopped_work
from engine.runtime.trace.trace import Noted
from scenarios.common.stops import fitting_stop
from scenarios.messaging.commentary.obstacles import obstacles
from scenarios.messaging.protocol import notes
from scenarios.messaging.protocol.params import MessagingParams
from scenarios.messaging.queries import counters
from scenarios.messaging.queries.outstanding import describe_forgotten
from scenarios.messaging.queries.run import MessagingRun
from scenarios.messaging.queries.traffic import Hop, Traffic, notes_since

MIN_TIMEOUT_LATENCIES = 3  # with a shorter timeout, a sender may retry before its ack is due
MIN_LOSS, MAX_LOSS = 0.05, 0.75  # between these, a first retry soon gets through after a lost ack
MIN_DUPLICATES = 5  # so that the fault stands out from the links' usual loss


def _retries_directly(params: MessagingParams) -> bool:
    """Return whether senders retry single messages on one link, and only if their acks are overdue."""
    is_plain = params.pattern == "direct" and params.batch == 1 and not (params.steps or params.pool or params.ttl)
    has_retries = params.retries > 0 and params.timeout > MIN_TIMEOUT_LATENCIES * params.latency
    return params.delivery == "at-least-once" and is_plain and has_retries


class LostAck(Story):
    """Follows a message, on the link `hop`, that is processed again because its sender had no ack."""

    cues = hears = (notes.Duplicate,)
    usual_plan = ("lost_ack", "duplicate", "verdict")

    def __init__(self, sim: MessagingRun) -> None:
        super().__init__(sim)
        self.loss = (sim.network.default_link.loss or 0) / MILLION
        self.hop: Hop | None = None
        self.label = self.sender = self.receiver = ""

    @classmethod
    def at_change(cls, sim: MessagingRun, change: FaultOrRepair) -> Story | None:
        if change.effect is not Effect.LOSS or change.agents or not _retries_directly(sim.params):
            return None
        story = cls(sim)
        is_due = story.loss > sim.params.loss and MIN_LOSS <= story.loss <= MAX_LOSS and not has_stopped_work(sim)
        return story if is_due else None

    @classmethod
    def at_cue(cls, sim: MessagingRun, change: FaultOrRepair, cue: Noted[notes.Duplicate]) -> Story | None:
        story = cls(sim)
        if _retries_directly(sim.params) and change.concerns(cue.data.id[0], cue.data.to):
            story._follow_retry(sim, cue)
        story.omit("lost_ack")
        return story if story.hop else None

    def _follow_retry(self, sim: MessagingRun, duplicate: Noted[notes.Duplicate]) -> None:
        """Choose the message of `duplicate` if a retry has caused that, and the links' usual loss has not."""
        sender, receiver, _ = hop = duplicate.data.id[0], duplicate.data.to, duplicate.data.id
        events = [event for _, event in Traffic(sim, duplicate.time).hops.get(hop, ())]
        arrivals = {event[SENT] for event in events if (event[SOURCE], event[KIND]) == (sender, Kind.DELIVER)}
        has_lost_ack = any((event[SOURCE], event[KIND]) == (receiver, Kind.LOST) for event in events)
        has_usual_loss = (sim.network.link_settings(receiver, sender).loss or 0) <= round(sim.params.loss * MILLION)
        if len(arrivals) > 1 and not (has_lost_ack and has_usual_loss):
            self.plan = ["lost_ack", "repetition", "verdict"]
            self._choose_hop(sim, hop)

    def _choose_hop(self, sim: MessagingRun, hop: Hop) -> None:
        source, target, (_, number, _) = self.hop = hop
        self.sender, self.receiver, self.label = sim.names[source], sim.names[target], f"{sim.names[source]}#{number}"

    def open(self, sim: MessagingRun) -> StoryStop:
        loss, usual = format_percent(self.loss), f", instead of {format_percent(sim.params.loss)}"
        return fitting_stop(
            f"The links began to lose {loss} of messages and acks{usual if sim.params.loss else ''}. A sender retries "
            f"until it gets an ack, at most {plural(sim.params.retries, 'time')}.",
            f"Loss rose to {loss}, and each missing ack causes a retry.",
        )

    def _is_early(self, sim: MessagingRun) -> bool:
        """Return whether the usual loss could explain the duplicates so far, and more may come soon."""
        may_wait = sim.params.loss and sim.params.rate and sim.now - self.start < self.stage_timeout(sim) // 4
        return bool(may_wait) and len(list(notes_since(sim, self.change.time, "duplicate"))) < MIN_DUPLICATES

    @stage("Wait for a lost ack", "No first retry got through after a lost ack")
    def lost_ack(self, sim: MessagingRun) -> StoryStop | None:
        """Wait for the retry before choosing a message, because the network decides its fate when it is sent."""
        if self._is_early(sim):
            return None
        traffic = Traffic(sim, since := max(self.start, sim.now - sim.fault_log.stories.interval))
        for hop, transmissions in traffic.hops.items():
            source, target, _ = hop
            fates = [(event[SOURCE], event[KIND]) for _, event in transmissions[:3]]
            is_repeated = fates == [(source, Kind.DELIVER), (target, Kind.LOST), (source, Kind.DELIVER)]
            is_new = is_repeated and transmissions[2][1][SENT] >= since
            # `traffic` may lack the first attempts of an older message.
            if is_new and transmissions[0][1][SENT] == traffic.messages[hop].born >= self.start:
                self._choose_hop(sim, hop)
                timeout = format_span(round(sim.params.timeout * SECOND))
                return fitting_stop(
                    f"{self.receiver} processed {self.label}, but its ack was lost. That looks like a lost message, so "
                    f"{self.sender} retried after its timeout of {timeout}.",
                    f"The ack of {self.label} was lost, so {self.sender} retried after {timeout}.",
                    tone="warn",
                )
        repeats = self.take(notes.Duplicate)
        if repeats and sim.now - self.start > self.stage_timeout(sim) // 2:  # another fault delays or stops the acks
            self.heard[notes.Duplicate] = repeats
            self._follow_retry(sim, repeats[0])
        return self.pass_on(sim) if self.hop else None

    @stage("Wait for the duplicate", "No retry of {label} arrived")
    def duplicate(self, sim: MessagingRun) -> StoryStop | None:
        assert self.hop is not None
        noted = next((one for one in self.take(notes.Duplicate) if one.data.id == self.hop[2]), None)
        if noted is None:
            return None
        return fitting_stop(
            f"The retry of {self.label} arrived, and {self.receiver} processed the message a second time. "
            "At-least-once delivery does not discard duplicates.",
            f"{self.receiver} processed {self.label} twice, as it discards no retry.",
            note=noted,
            tone="warn",
        )

    @stage("Wait for the duplicate", "No retry of {label} arrived")
    def repetition(self, sim: MessagingRun) -> StoryStop:
        return fitting_stop(
            f"{self.sender} had no ack for {self.label} in time, so it retried, and {self.receiver} processed the "
            "message again. At-least-once delivery does not discard duplicates.",
            f"No ack came in time, so {self.receiver} processed {self.label} twice.",
            note=self.first(notes.Duplicate, lambda one: self.hop and one.data.id == self.hop[2]),
            tone="warn",
        )

    @stage("Check the guarantee", "The guarantee was not checked")
    def verdict(self, sim: MessagingRun) -> StoryStop:
        if describe_forgotten(sim):
            return StoryStop("A message was lost without a report, or was overdue.", tone="bad")
        return violation_stop(sim) or fitting_stop(
            "No message was silently lost, because its sender retries or reports failure. In return, each lost or late "
            "ack can cause a duplicate.",
            "No silent loss: a sender retries, or reports failure.",
            tone="good",
        )

    def stage_timeout(self, sim: MessagingRun) -> int:
        return super().stage_timeout(sim) + int(sim.params.retry_period_us)


RETRIES = Repetition("Senders keep missing acks", "retry", counters.RETRIES.value)
STORIES = Stories(responses=(LostAck,), obstacles=obstacles, patterns=(RETRIES,))
