"""Builds the "Message delivery" view: a sample of recent messages with their attempts, acks and outcomes."""

import math

from msgspec.structs import replace

from engine.base.duration import SECOND
from engine.base.plural import plural
from engine.base.portable_math import power
from engine.base.tone import Tone
from engine.base.viewdata.main_view import Journey, Journeys, Share, Stay, Words
from engine.base.viewdata.passages import DROPPED
from engine.runtime.events import MESSAGE, SENT, SOURCE, TIME
from engine.runtime.observers.fault_kinds import DOWN_KINDS
from engine.views.partitions import partition_periods
from scenarios.messaging.commentary.stories import LostAck
from scenarios.messaging.protocol import messages
from scenarios.messaging.protocol.broker import Broker
from scenarios.messaging.protocol.delivery import MessagingAgent
from scenarios.messaging.protocol.endpoint import Endpoint
from scenarios.messaging.protocol.params import MessagingParams
from scenarios.messaging.queries import counters
from scenarios.messaging.queries.outstanding import count_outstanding
from scenarios.messaging.queries.run import MessagingRun
from scenarios.messaging.queries.traffic import MAX_EVENTS, Hop, Traffic, in_flight, to_passage
from scenarios.messaging.screen.outcomes import hop_key, hop_row

MAX_ROWS = 16
MIN_ROWS = 5  # if there are that many messages
SAMPLE_SIZE = 12  # under load; a sampled message is shown from its first attempt on
TROUBLED_OVERSAMPLING = 3  # how much more often messages with a loss or a retry are sampled
RECENT_TIMEOUTS = 16  # a message is recent for this many ack timeouts
ATTEMPTS_SHOWN = 4
WINDOW_GROWTH = 2.3  # for further attempts; above the usual backoff, to leave room for the last ack
TASK_TIMEOUTS_SHOWN = 32  # the width of the view for a queue, in ack timeouts
SLOW_TASK_FACTOR = 5  # a task that takes this many times `work` counts as troubled
PARTITION_LABEL = "╱╱ partition"

Candidate = tuple[int, Hop]
"""The time of a hop's first attempt in µs, and the hop."""


def recent_traffic(sim: MessagingRun) -> Traffic:
    """Return the transmissions that the main view may show."""
    since = _recent_since(sim) - _display_window(sim.params)
    if sim.events > MAX_EVENTS and (oldest := sim.trace.ring.at(sim.events - MAX_EVENTS)) is not None:
        since = max(since, oldest[TIME])
    return Traffic(sim, since)


def _recent_since(sim: MessagingRun) -> int:
    """Return the time in µs after which a message must have been active to get a row."""
    return sim.now - round(RECENT_TIMEOUTS * sim.params.timeout * SECOND)


def journeys_view(sim: MessagingRun, traffic: Traffic, selected: Hop | None) -> Journeys:
    """Return the view of the messages in `traffic`, which has a row for the `selected` one."""
    window, since = _display_window(sim.params), traffic.since
    sample = _HopSample(sim, traffic, _recent_since(sim), visible_since=max(since, sim.now - window))
    rows = _rows(sim, sample.in_display_order()[:MAX_ROWS], traffic, selected)
    longest = max([row.passages[-1].due - row.begun for row in rows], default=0)
    while 0 < window < longest:
        window = round(window * WINDOW_GROWTH)
    return Journeys(
        "Message delivery", rows, _outcome_totals(sim), sim.now, window, _outages(sim, since), sample.longest
    )


def _rows(sim: MessagingRun, hops: list[Hop], traffic: Traffic, selected: Hop | None) -> tuple[Journey, ...]:
    """Return the rows of `hops`, with the story's first. The `selected` hop, or else that, has its id in brackets."""
    story = sim.fault_log.stories.current
    told = [story.hop] if isinstance(story, LostAck) and story.hop and story.hop in traffic.messages else []
    first = [*told, selected] if selected and selected not in hops else told
    rows = {hop: hop_row(sim, hop, traffic) for hop in dict.fromkeys([*first, *hops])}
    for hop in [selected] if selected else told:
        origin, number, _ = hop[2]
        rows[hop] = replace(rows[hop], outcome=f"[{sim.names[origin]}#{number}]", why=rows[hop].outcome)
    return tuple(rows.values())


def find_hop(sim: MessagingRun, traffic: Traffic, key: str) -> Hop | None:
    """Return the hop whose row has this key, or None."""
    return next((hop for hop in traffic.messages if hop_key(sim, hop) == key), None)


class _HopSample:
    """The hops that were active after `recent_since` (µs), grouped by how interesting they are."""

    def __init__(self, sim: MessagingRun, traffic: Traffic, recent_since: int, visible_since: int) -> None:
        self.notable: list[Candidate] = []  # sent by a command, dead-lettered or expired
        self.troubled: list[Candidate] = []
        self.normal: list[Candidate] = []
        self.unsampled: list[Candidate] = []
        self.unacked: list[Candidate] = []  # the troubled ones that still wait, with all attempts in view
        self.longest = 0  # the longest duration of any hop, in µs
        params = sim.params
        stride = _sampling_stride(params)
        for hop, transmissions in traffic.hops.items():
            source, target, id = hop
            message = traffic.messages.get(hop)
            first = transmissions[0][1]
            last = transmissions[-1][1]
            tasks = traffic.tasks.get(id)
            if tasks:
                last = max(last, tasks[-1][1])
            sender = sim.agents[source]
            is_unacked = isinstance(sender, MessagingAgent) and (target, id) in sender.unacked
            self.longest = max(self.longest, (sim.now if is_unacked else last[TIME]) - first[SENT])
            if message is None or first[SOURCE] != source or last[TIME] < recent_since:
                continue  # its first attempt is out of view, or it ended too long ago
            is_slow = bool(tasks) and min(last[TIME], sim.now) - first[SENT] > SLOW_TASK_FACTOR * params.work * SECOND
            is_troubled = is_slow or hop in traffic.troubled
            own_stride = max(1, stride // TROUBLED_OVERSAMPLING) if is_troubled else stride
            candidate = (first[SENT], hop)
            if (message.told and (id[1] > 1 or not params.rate)) or hop in traffic.abandoned:
                self.notable.append(candidate)
            elif (31 * source + 17 * target + id[1]) % own_stride:
                self.unsampled.append(candidate)
            elif is_troubled:
                self.troubled.append(candidate)
                if is_unacked and message.born >= visible_since:
                    self.unacked.append(candidate)
            else:
                self.normal.append(candidate)

    def in_display_order(self) -> list[Hop]:
        """Return the hops in display order: the notable ones, then two troubled ones for each normal one.

        The longest-waiting troubled hop comes first, because the newest have had only an attempt or two. If there are
        too few rows, the oldest unsampled hops fill them, so that these rows disappear one at a time.
        """
        longest_waiting = min(self.unacked, default=None)
        troubled = sorted(self.troubled, key=lambda candidate: (candidate == longest_waiting, candidate), reverse=True)
        ranked = [(-1.0, *candidate) for candidate in self.notable]
        ranked += [(1.5 * index, *candidate) for index, candidate in enumerate(troubled)]
        ranked += [(3.0 * index + 2, *candidate) for index, candidate in enumerate(sorted(self.normal, reverse=True))]
        filler = sorted(self.unsampled)[: max(0, MIN_ROWS - len(ranked))]
        ranked += [(SAMPLE_SIZE * 3.0 + index, *candidate) for index, candidate in enumerate(filler)]
        ranked.sort(key=lambda entry: (entry[0], -entry[1], entry[2]))
        return [hop for _, _, hop in ranked]


def detail(sim: MessagingRun, key: str) -> Words | None:
    """List the transmissions of the row with this key. Return None if they are no longer in the trace."""
    traffic = Traffic(sim, 0)
    if (hop := find_hop(sim, traffic, key)) is None:
        return None
    lines: list[tuple[str, Tone]] = [(f"“{traffic.messages[hop].text}”", "plain")]
    for transmission in (*traffic.hops[hop], *traffic.tasks.get(hop[2], ())):
        passage = to_passage(*transmission)
        start = f"{passage.sent / SECOND:.2f}s {passage.kind} to {sim.names[passage.target]}"
        if passage.fate == "moving":
            lines.append((f"{start}: in flight", "plain"))
        else:
            tone: Tone = "bad" if passage.fate in DROPPED else "warn" if passage.fate == "held" else "good"
            lines.append((f"{start}: {passage.fate} at {passage.due / SECOND:.2f}s", tone))
    return Words(key, tuple(lines))


def _sampling_stride(params: MessagingParams) -> int:
    """Return n such that showing one hop in n gives about `SAMPLE_SIZE` rows."""
    receivers = {"broadcast": params.agents - 1, "pubsub": 1 + params.agents // 3}.get(params.pattern, 1)
    hops_per_second = receivers * (6 if params.steps else 1) * params.agents * params.rate
    return max(1, round(hops_per_second * RECENT_TIMEOUTS * params.timeout / SAMPLE_SIZE))


def _display_window(params: MessagingParams) -> int:
    """Return how long a message is followed, in µs: for a few attempts, or until a queued task is done."""
    if params.pattern == "queue":
        timeouts: float = TASK_TIMEOUTS_SHOWN
    elif params.delivery == "at-most-once":
        timeouts = 1
    else:
        timeouts = 1.1 * math.fsum(
            [power(params.backoff, attempt) for attempt in range(min(ATTEMPTS_SHOWN, params.retries + 1))]
        )
    return round(timeouts * params.timeout * SECOND)


def _outcome_totals(sim: MessagingRun) -> tuple[Share, ...]:
    """Return the totals for the summary bar: delivered, lost, expired and pending messages."""
    delivery = sim.params.delivery
    delivered = counters.DELIVERED.value(sim)
    failed, expired = counters.DEAD_LETTERS.value(sim), counters.EXPIRED.value(sim)
    if delivery == "at-most-once":
        missing = max(0, counters.SENT.value(sim) - delivered - failed - expired)
        pending = min(missing, len(_ids_in_progress(sim)))
        failed += missing - pending
    else:  # not a difference, because an expired message or a dead letter may also have been delivered
        pending = count_outstanding(sim)
    return (
        Share(_delivered_label(sim), delivered, "good", "█"),
        Share("lost" if delivery == "at-most-once" else "dead letters", failed, "bad", "▒"),
        Share("expired", expired, "bad", "▞"),
        Share("pending", pending, "dim", "░"),
    )


def _delivered_label(sim: MessagingRun) -> str:
    """Return the label of the delivered messages. Duplicates are copies of those, so they have no share of the bar."""
    copies = counters.DUPLICATES.value(sim)
    if sim.params.pattern == "queue":
        return f"done ({copies:,} done again)" if copies else "done"
    duplicates = f"{copies:,} deduplicated" if sim.params.delivery == "exactly-once" else plural(copies, "duplicate")
    return f"delivered ({duplicates})" if copies else "delivered"


def _ids_in_progress(sim: MessagingRun) -> set[messages.Id]:
    """Return the ids of the messages that are in flight, batched, queued or being processed."""
    ids = {event[MESSAGE].id for _, event in in_flight(sim) if isinstance(event[MESSAGE], messages.AppMessage)}
    for agent in sim.agents:
        assert isinstance(agent, MessagingAgent)
        ids |= {message.id for batch in agent.batches.values() for message in batch}
        if isinstance(agent, Broker):
            ids |= {*agent.queue, *agent.assigned}
        elif isinstance(agent, Endpoint):
            ids |= {task.id for _, task in agent.tasks}
    return ids


def _outages(sim: MessagingRun, since: int) -> tuple[Stay, ...]:
    """Return the periods after `since` (µs) in which the network was partitioned or a broker was down."""
    partitions = [
        Stay(max(since, period.start), period.end, PARTITION_LABEL, "bad") for period in partition_periods(sim, since)
    ]
    spans = sim.fault_log.spans.between(since, sim.now, *DOWN_KINDS)
    downtimes = [(span.target, span.start.time, span.end.time if span.end else -1) for span in spans]  # -1: it lasts
    downtimes += [(agent, time, -1) for agent, time in sim.lifecycle.departures.items()]
    brokers = [
        Stay(max(since, start), end, f"✕ {sim.names[agent]} is down", "bad")
        for agent, start, end in downtimes
        if isinstance(sim.agents[agent], Broker)
    ]
    return (*partitions, *brokers)
