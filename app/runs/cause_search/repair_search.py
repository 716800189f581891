"""Finds the fault that withheld a message and so caused a note, with short replays that repair one fault each.

The replays start just before the note, and then twice as early each time. Any change shifts the later random draws, so
a long replay can lose the note by luck. A fault is therefore named only if

- the replay that repairs it lacks the note, and delivers a message that the fault really withheld, and
- with other draws, the note is still gone after the repair, and still there without it.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from app.runs.cause_search.likeness import Likeness, RealNote
from app.runs.cause_search.replays import OVERRUN, RepairReplays, ReplayPlan, Steps, can_repair
from engine.base.duration import MILLISECOND
from engine.declarations.items import item_names
from engine.runtime.events import MESSAGE, SOURCE, TARGET, TIME, Event
from engine.runtime.execution.holds import HoldRule
from engine.runtime.topology.latency import quantiles
from engine.tools.explanation.causes.missing_messages import MissingMessage, RealEvents, any_mentions, missing_messages
from engine.tools.explanation.causes.sentences import RepairEvidence
from engine.tools.explanation.shared.faults import Fault

FIRST_LOOKBACK = 8  # median latencies
MIN_CONFIRMATIONS = 2  # by other draws
MAX_CONFIRMATIONS = 4
MAX_DRAWS = 6
MAX_MESSAGE_TYPES = 4  # each takes up to two replays


class _Outcome(NamedTuple):
    """The closest `likeness` that a replay has, and its `events` by index."""

    likeness: Likeness
    events: dict[int, Event]


class RepairSearch:
    """Searches among the faults of the `recorded` run for the cause of `real`.

    A note that is no warning may be routine. It gets a cause only if a replay without the whole fault has no note of
    its kind.
    """

    def __init__(self, replays: RepairReplays, recorded: RealEvents, real: RealNote, *, is_warning: bool) -> None:
        self._replays = replays
        self._recorded = recorded
        self._real = real
        self._note = real.note
        self._is_warning = is_warning

    def search_among(self, faults: Sequence[Fault]) -> Steps[RepairEvidence | None]:
        """Return the cause, or None. The faults that lie between the agents of the note are tried first."""
        close = [fault for fault in faults if self._is_close(fault)]
        others = [fault for fault in faults if fault not in close]
        return (yield from self._shortest_repair(close)) or (yield from self._shortest_repair(others))

    def _is_close(self, fault: Fault) -> bool:
        named = self._real.named
        agents, withheld = named | {self._note.agent}, self._recorded.withheld.get(fault[0].start.event, ())
        return any(span.agent in named for span in fault) or any(
            one.event[SOURCE] in agents and one.event[TARGET] in agents for one in withheld
        )

    def _shortest_repair(self, faults: Sequence[Fault]) -> Steps[RepairEvidence | None]:
        """Return the cause that the shortest successful replay shows."""
        tried: set[tuple[int, int]] = set()
        for doublings, moment in enumerate(self._repair_times()):
            for position, fault in enumerate(faults):
                start = max(moment, fault[0].start.time)
                if (position, start) not in tried and can_repair(fault, start):
                    tried.add((position, start))
                    if cause := (yield from self._test(ReplayPlan(start, fault), doublings)):
                        return cause
        return None

    def _repair_times(self) -> Iterator[int]:
        """Yield ever earlier times (µs), back to the start of the record. They are round, as the answer names one."""
        delays = quantiles(self._replays.sim.network.configured.latency)
        lookback = max(MILLISECOND, FIRST_LOOKBACK * delays[len(delays) // 2])
        while self._is_warning:
            unit = 10 ** (len(str(lookback)) - 1)
            moment = (self._note.time - lookback) // unit * unit
            if moment <= self._recorded.start:
                break
            yield moment
            lookback *= 2
        yield self._recorded.start

    def _test(self, repair: ReplayPlan, doublings: int) -> Steps[RepairEvidence | None]:
        """Return the cause if `repair` removes the note, and luck does not explain that."""
        real = self._real
        left, events = yield from self._replay(repair)
        if left is Likeness.SAME_ITEMS:
            return None
        missing = missing_messages(
            self._note, real.named, real.items, repair.fault, repair.start, self._recorded, events
        )
        yield
        if not missing:
            return None
        # A replay that lacks an item has taken another course. The same outcome may then come with another item.
        has_diverged = not all(any_mentions(events.values(), [item]) for item in real.items)
        is_about_item = not has_diverged and any(one.is_about_item for one in missing)
        wanted = Likeness.SAME_ITEMS if is_about_item else Likeness.SAME_AGENTS
        wanted = wanted if self._is_warning else Likeness.SAME_KIND
        confirmations = min(max(MIN_CONFIRMATIONS, doublings), MAX_CONFIRMATIONS)  # a long replay depends more on luck
        redrawn = repair._replace(redraws_agents=has_diverged)
        if not (yield from self._is_confirmed(redrawn, left, wanted, confirmations)):
            return None
        message = yield from self._needed_message(repair, missing, left)
        if message is not None and message.fate == "delayed" and message.event[TIME] <= self._note.time:
            message = None  # it had arrived, so the agent was waiting for something else
        return RepairEvidence(repair.fault, repair.start, self._end_of(repair), message)

    def _is_confirmed(self, repair: ReplayPlan, left: Likeness, wanted: Likeness, confirmations: int) -> Steps[bool]:
        """Return whether, with other draws, the fault gives notes that are more like the real one than any repair does.

        `left` is the likeness after the first repair. A repair that leaves `wanted` has failed. Each draw in which the
        fault gives no such note takes another confirmation.
        """
        kept: list[Likeness] = []
        while left < wanted:
            hits = sum([likeness > left for likeness in kept])
            needed = confirmations + len(kept) - hits
            if hits >= needed or needed - hits > MAX_DRAWS - len(kept):
                return hits >= needed
            draw = repair._replace(draw=len(kept) + 1)
            kept.append((yield from self._replay(draw._replace(is_repaired=False))).likeness)
            left = max(left, (yield from self._replay(draw)).likeness)
        return False

    def _needed_message(
        self, repair: ReplayPlan, missing: Sequence[MissingMessage], left: Likeness
    ) -> Steps[MissingMessage | None]:
        """Return the first of the `missing` messages that mattered, or None. `left` is the likeness after `repair`.

        A type of message mattered if the note comes back when the repaired replay withholds it. If any of several
        types is enough, such as any sign of life, it mattered if the note stays away while the others are withheld.
        """
        by_label: dict[str, list[MissingMessage]] = {}
        for message in missing:
            if self._may_matter(message.event):
                by_label.setdefault(message.label, []).append(message)
        holds = {label: _hold_of(messages) for label, messages in by_label.items()}
        labels = list(holds)[:MAX_MESSAGE_TYPES]
        best, closest = None, left
        for label in labels:
            likeness = (yield from self._replay(repair._replace(holds=[holds[label]]))).likeness
            if likeness > closest:
                best, closest = by_label[label][0], likeness
            if closest is Likeness.SAME_ITEMS:
                break
        if best or len(holds) < 2:
            return best
        if (yield from self._replay(repair._replace(holds=list(holds.values())))).likeness > left:
            for label in labels:
                others = [rule for other, rule in holds.items() if other != label]
                if (yield from self._replay(repair._replace(holds=others))).likeness <= left:
                    return by_label[label][0]
        return None

    def _may_matter(self, message: Event) -> bool:
        """Return whether `message` had a running receiver, and is about the note rather than about another item."""
        name_of = self._replays.sim.name_of
        wanted = set(item_names(self._note.data, name_of(self._note.agent), name_of).items)
        own = item_names(message[MESSAGE], name_of(message[SOURCE]), name_of).items
        is_about_other_item = bool(wanted and own) and wanted.isdisjoint(own)
        return not (is_about_other_item or self._recorded.is_for_absent_agent(message))

    def _end_of(self, plan: ReplayPlan) -> int:
        """Return the time (µs) up to which `plan` runs. It is round, as the answer names it."""
        end = self._note.time + int(OVERRUN * (self._note.time - plan.start))
        unit: int = max(MILLISECOND, 10 ** (len(str(end - plan.start)) - 2), 10 ** (len(str(end)) - 3))
        return -(-end // unit) * unit

    def _replay(self, plan: ReplayPlan) -> Steps[_Outcome]:
        """Run the `plan` until shortly after the time of the note, or until the note recurs."""
        yield from self._replays.start(plan)
        sim, real = self._replays.sim, self._real
        known, serial = sim.events, sim.trace.notes.total
        likeness = Likeness.NONE
        events: dict[int, Event] = {}
        for _ in self._replays.run_until(self._end_of(plan)):
            events.update(enumerate(sim.trace.ring.after(known), known + 1))
            new = sim.trace.notes.after_serial(serial, lambda payload: not real.may_resemble(payload))
            likeness = max(likeness, real.likeness_of(sim, new))
            if likeness is Likeness.SAME_ITEMS:
                break
            known, serial = sim.events, sim.trace.notes.total
            yield
        return _Outcome(likeness, events)


def _hold_of(messages: Sequence[MissingMessage]) -> HoldRule:
    """Return the rule that withholds the type of the `messages` between their senders and receivers."""
    senders = frozenset([one.event[SOURCE] for one in messages])
    receivers = frozenset([one.event[TARGET] for one in messages])
    return HoldRule("", name=messages[0].label, senders=senders, receivers=receivers)
