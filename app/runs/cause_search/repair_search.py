"""Finds the fault that withheld a message and so caused a note, with short replays that repair one fault each.

Suppose that a lease expired at 7 s, and a link has lost all messages since 3.6 s. A replay that repairs the link at
6.5 s delivers a renewal, and has no such expiry. That names both the fault and the message.

The first replay starts just before the note, and each further one doubles that distance. Any change shifts the later
random draws, so a long replay can lose the note by luck. A fault is therefore named only if

- the replay that repairs it lacks the note, and delivers a message that the fault really withheld, and
- with other seeds, the repair always removes the note, and most replays with the fault have a more similar note.

A fault of an agent is left out as a whole, because a restart sends other messages. A message is named only if the note
comes back when the replay withholds its type, or stays away when the replay withholds only the other types.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from app.runs.cause_search.replays import OVERRUN_SHARE, ReplayPlan, Replays, Steps, can_repair, round_up
from engine.base.duration import MILLISECOND
from engine.declarations.items import item_names
from engine.runtime.events import MESSAGE, SOURCE, TARGET, TIME, Event
from engine.runtime.execution.holds import HoldRule
from engine.runtime.topology.latency import quantiles
from engine.tools.explanation.causes.likeness import Likeness, TargetNote
from engine.tools.explanation.causes.missing_messages import missing_messages
from engine.tools.explanation.causes.recorded_messages import MissingMessage, RecordedMessages, any_mentions
from engine.tools.explanation.causes.sentences import RepairEvidence
from engine.tools.explanation.shared.faults import RecordedFault

FIRST_LOOKBACK_LATENCIES = 8  # the first repair precedes the note by this many median latencies
MIN_LEAD = 2  # of the seeds that confirm a cause over those that do not
MAX_LEAD = 4
MAX_SEEDS = 6
MAX_MESSAGE_TYPES = 4  # each takes up to two replays


class _ReplayResult(NamedTuple):
    """The closest `likeness` to the target among the notes of a replay, and the replay's `events` by index."""

    likeness: Likeness
    events: dict[int, Event]


class RepairSearch:
    """Searches among the faults of the `recorded` run for the cause of `target`.

    A note that is not a warning may be routine, so a short replay without it would show little. It gets
    one attempt: the replay lacks as much of the fault as was recorded, and must have no note of that kind at all.
    """

    def __init__(self, replays: Replays, recorded: RecordedMessages, target: TargetNote, *, is_warning: bool) -> None:
        self._replays = replays
        self._recorded = recorded
        self._target = target
        self._note = target.note
        self._is_warning = is_warning

    def search_among(self, faults: Sequence[RecordedFault]) -> Steps[RepairEvidence | None]:
        """Return the cause, or None. The faults that involve the agents of the note are tried first."""
        likely = [fault for fault in faults if self._involves_agents_of_note(fault)]
        others = [fault for fault in faults if fault not in likely]
        return (yield from self._find_latest_repair(likely)) or (yield from self._find_latest_repair(others))

    def _involves_agents_of_note(self, fault: RecordedFault) -> bool:
        """Return whether `fault` is on an agent that the note names, or withheld a message between its agents.

        Its agents are those that it names, and its author.
        """
        named = self._target.named_agents
        agents, withheld = named | {self._note.agent}, self._recorded.withheld.get(fault.start_event, ())
        return any(span.agent in named for span in fault.spans) or any(
            message.event[SOURCE] in agents and message.event[TARGET] in agents for message in withheld
        )

    def _find_latest_repair(self, faults: Sequence[RecordedFault]) -> Steps[RepairEvidence | None]:
        """Return the latest repair of one of `faults` that prevents the note, or None.

        The later a repair is, the shorter is its replay, and the less can luck explain the result.
        """
        tried: set[tuple[int, int]] = set()
        for doublings, time in enumerate(self._repair_times()):
            required_lead = min(max(MIN_LEAD, doublings), MAX_LEAD)  # each further attempt is another chance to err
            for fault in faults:
                start = max(time, fault.start_time)
                if (fault.start_event, start) not in tried and can_repair(fault, start):
                    tried.add((fault.start_event, start))
                    if evidence := (yield from self._test_repair(ReplayPlan(start, fault), required_lead)):
                        return evidence
        return None

    def _repair_times(self) -> Iterator[int]:
        """Yield ever earlier times (µs), which are round because the answer names one, and last the record's start."""
        if self._is_warning:
            yield from self._times_before_note()
        yield self._recorded.start

    def _times_before_note(self) -> Iterator[int]:
        delays = quantiles(self._replays.sim.network.configured.latency)
        lookback = max(MILLISECOND, FIRST_LOOKBACK_LATENCIES * delays[len(delays) // 2])
        while True:
            unit = _place_of_digit(lookback, 1)
            time = (self._note.time - lookback) // unit * unit
            if time <= self._recorded.start:
                return
            yield time
            lookback *= 2

    def _test_repair(self, repair: ReplayPlan, required_lead: int) -> Steps[RepairEvidence | None]:
        """Return the evidence if `repair` removes the note, and other seeds confirm that. Otherwise return None."""
        likeness_after_repair, events = yield from self._replay(repair)
        if likeness_after_repair is Likeness.SAME_ITEMS:
            return None
        missing = missing_messages(self._target, repair.fault, repair.start, self._recorded, events)
        yield  # that comparison takes as long as a step of a replay
        if not missing:
            return None
        # If the replay never mentions the note's block or task, the repair has changed the agents' own random choices,
        # such as who mines a block. The other seeds must then vary those too, and not only delays and losses.
        has_diverged = not all(any_mentions(events.values(), [item]) for item in self._target.items)
        is_about_item = not has_diverged and any(message.is_about_item for message in missing)
        is_confirmed = yield from self._confirm_with_other_seeds(
            repair._replace(reseeds_agents=has_diverged),
            likeness_after_repair,
            self._likeness_of_recurrence(is_about_item=is_about_item),
            required_lead,
        )
        if not is_confirmed:
            return None
        message = yield from self._find_needed_message(repair, missing, likeness_after_repair)
        if message is not None and message.fate == "delayed" and message.event[TIME] <= self._note.time:
            message = None  # it had arrived, so the agent was waiting for something else
        return RepairEvidence(repair.fault, repair.start, self._end_of(repair), message)

    def _likeness_of_recurrence(self, *, is_about_item: bool) -> Likeness:
        """Return the minimum likeness at which a repaired replay counts as having the target again.

        If a missing message `is_about_item`, such as the renewal of one task, a warning about another task is another
        event. Otherwise, the same warning about the same agents is the same event, whichever task it names.
        """
        if not self._is_warning:
            return Likeness.SAME_KIND
        return Likeness.SAME_ITEMS if is_about_item else Likeness.SAME_AGENTS

    def _confirm_with_other_seeds(
        self, repair: ReplayPlan, likeness_after_repair: Likeness, recurrence: Likeness, required_lead: int
    ) -> Steps[bool]:
        """Return whether other seeds confirm that the fault, and not luck, makes the difference.

        Each seed gets one replay with the fault, and one with the `repair`. The test fails as soon as a repaired replay
        reaches the likeness `recurrence`. A seed confirms if its replay with the fault resembles the target more
        closely than any repaired replay so far, so a later replay can undo a confirmation. The seeds that confirm must
        outnumber the others by `required_lead`.
        """
        likenesses_with_fault: list[Likeness] = []
        while likeness_after_repair < recurrence:
            seeds = len(likenesses_with_fault)
            confirming = sum([likeness > likeness_after_repair for likeness in likenesses_with_fault])
            lead = confirming - (seeds - confirming)
            if lead >= required_lead:
                return True
            if lead + (MAX_SEEDS - seeds) < required_lead:  # even if all remaining seeds confirmed
                return False
            reseeded = repair._replace(seed_number=seeds + 1)
            likenesses_with_fault.append((yield from self._replay(reseeded.with_fault())).likeness)
            likeness_after_repair = max(likeness_after_repair, (yield from self._replay(reseeded)).likeness)
        return False

    def _find_needed_message(
        self, repair: ReplayPlan, missing: Sequence[MissingMessage], likeness_after_repair: Likeness
    ) -> Steps[MissingMessage | None]:
        """Return the first `missing` message of the type that mattered, or None. It tests `MAX_MESSAGE_TYPES` types.

        The repair restores all types of message at once. To single one out, further replays repair the fault, but hold
        back some types:

        1. A type mattered if the note comes back when only that type is held. Of several, the closest likeness wins.
        2. Any of several types may be enough, as any message shows that its sender is alive. The note then comes back
           only when all are held. A type mattered if the note stays away when that type alone gets through.
        """
        by_type: dict[str, list[MissingMessage]] = {}
        for message in missing:
            if self._may_matter(message.event):
                by_type.setdefault(message.label, []).append(message)
        holds = {label: _hold_rule_for(messages) for label, messages in by_type.items()}
        tested_types = list(holds)[:MAX_MESSAGE_TYPES]

        needed, closest = None, likeness_after_repair
        for label in tested_types:
            likeness = yield from self._likeness_with_holds(repair, [holds[label]])
            if likeness > closest:
                needed, closest = by_type[label][0], likeness
            if closest is Likeness.SAME_ITEMS:
                break
        if needed or len(holds) < 2:
            return needed

        if (yield from self._likeness_with_holds(repair, list(holds.values()))) > likeness_after_repair:
            for label in tested_types:
                others = [rule for other, rule in holds.items() if other != label]
                if (yield from self._likeness_with_holds(repair, others)) <= likeness_after_repair:
                    return by_type[label][0]
        return None

    def _likeness_with_holds(self, repair: ReplayPlan, holds: Sequence[HoldRule]) -> Steps[Likeness]:
        return (yield from self._replay(repair._replace(holds=holds))).likeness

    def _may_matter(self, message: Event) -> bool:
        """Return whether `message` had a running receiver, and is not about another item than the note is."""
        name_of = self._replays.sim.name_of
        items_of_note = set(item_names(self._note.data, name_of(self._note.agent), name_of).items)
        items_of_message = item_names(message[MESSAGE], name_of(message[SOURCE]), name_of).items
        is_about_other_item = bool(items_of_note and items_of_message) and items_of_note.isdisjoint(items_of_message)
        return not (is_about_other_item or self._recorded.is_for_absent_agent(message))

    def _end_of(self, plan: ReplayPlan) -> int:
        """Return the time (µs) up to which `plan` runs. It is rounded up to a few digits, as the answer names it."""
        end = self._note.time + int(OVERRUN_SHARE * (self._note.time - plan.start))
        return round_up(end, max(MILLISECOND, _place_of_digit(end - plan.start, 2), _place_of_digit(end, 3)))

    def _replay(self, plan: ReplayPlan) -> Steps[_ReplayResult]:
        """Run the `plan` until shortly after the time of the note, or until it has the same note again."""
        yield from self._replays.start(plan)
        sim, target = self._replays.sim, self._target
        events_read, notes_read = sim.events, sim.trace.notes.total
        likeness = Likeness.NONE
        events: dict[int, Event] = {}
        for _ in self._replays.run_until(self._end_of(plan)):  # the trace keeps only its latest events
            events.update(enumerate(sim.trace.ring.after(events_read), events_read + 1))
            notes = sim.trace.notes.after_serial(notes_read, lambda payload: not target.may_resemble(payload))
            likeness = max(likeness, target.closest_likeness(sim, notes))
            if likeness is Likeness.SAME_ITEMS:
                break
            events_read, notes_read = sim.events, sim.trace.notes.total
            yield
        return _ReplayResult(likeness, events)


def _place_of_digit(number: int, position: int) -> int:
    """Return the place value of a digit of `number`, counted from the left. In 4,200, that of the second is 100."""
    return int(10 ** max(0, len(str(number)) - position))


def _hold_rule_for(messages: Sequence[MissingMessage]) -> HoldRule:
    """Return the rule that withholds the type of the `messages` between their senders and receivers."""
    senders = frozenset([message.event[SOURCE] for message in messages])
    receivers = frozenset([message.event[TARGET] for message in messages])
    return HoldRule("", name=messages[0].label, senders=senders, receivers=receivers)
