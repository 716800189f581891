"""Lists the events around the evidence: all that happened to its agents if that is short, or else the rare ones."""

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from engine.base.plural import abbreviate_list, plural
from engine.declarations.envelope import Envelope
from engine.runtime.events import MESSAGE, NOBODY, SOURCE, TARGET
from engine.runtime.messaging import Retry
from engine.tools.explanation.violations.actions import describe_actions, is_ack
from engine.tools.explanation.violations.awaited import checked_attributes
from engine.tools.explanation.violations.conflict_chains import agents_of
from engine.tools.explanation.violations.draft import ReportDraft
from engine.tools.explanation.violations.effects import (
    describe_changes,
    describe_handling,
    describe_kept,
    describe_notes,
)
from engine.tools.explanation.violations.folding import MIN_REPEATS, regular_series
from engine.tools.explanation.violations.rarity import EventKinds
from engine.tools.explanation.violations.run_log import RunLog
from engine.tools.explanation.violations.sentences import describe_event, time_of
from engine.tools.explanation.violations.subjects import subjects_at
from engine.tools.explanation.violations.symptom import anomaly_of
from engine.tools.explanation.violations.values import formatter_for
from engine.views.summaries import Summary

MAX_LINES = 40  # of a complete list: about 30 changes, with the faults and the other evidence
MAX_DETAILED_LINES = 300  # also the most events of a short run, and the most changes that a list tries to fold
EVENTS_PER_RARE_LINE = 25  # so that a longer run gets a longer selection; twice as many in a short run
MIN_RARE_LINES = 7  # in a selection, and beside the complete list of a long run
MAX_LAST_CHANGES = 5  # in a stuck run, of an agent that the invariant does not read

_TIME = re.compile(r"(?<==)\d[\d,.]*s\b")  # the value of a field


class Listing(NamedTuple):
    """The `lines` that a list adds to the evidence, by index. `scope` says what the list has."""

    lines: dict[int, str]
    scope: str
    is_complete: bool = False


def list_events(draft: ReportDraft, kinds: EventKinds) -> Listing:
    """Return the list that completes the evidence in `draft`."""
    log = draft.log
    rare = [index for index in kinds.rare(draft.subjects) if index not in draft.summary]
    is_short = len(kinds.counts) <= MAX_DETAILED_LINES
    wanted = len(kinds.counts) // (2 * EVENTS_PER_RARE_LINE if is_short else EVENTS_PER_RARE_LINE)
    for agents in _groups_of_agents(draft)[: None if is_short else 1]:
        if (lines := _complete_list(draft, kinds, agents)) is not None:
            room = max(MAX_LINES - len(lines.keys() | draft.summary.keys()), 0 if is_short else MIN_RARE_LINES)
            others = [index for index in rare if log[index][TARGET] not in agents][: min(wanted, room)]
            lines = _describe_all(draft, others) | lines
            last = _last_changes(draft, kinds, agents, lines.keys() | draft.summary.keys())
            extras = [text for text, events in (("rare events", others), ("late changes", last)) if events]
            also = f" Also includes {' and '.join(extras)} of other agents." if extras else ""
            return Listing(_describe_all(draft, last) | lines, _describe_scope(log, agents) + also, is_complete=True)
    room = max(MIN_RARE_LINES, min(wanted, MAX_LINES - len(draft.summary)))
    return Listing(_describe_all(draft, rare[:room]), _describe_selection(log, has_rare_events=bool(rare)))


def list_details(draft: ReportDraft, kinds: EventKinds) -> Listing:
    """Return a longer list of the events of all agents, the rarest first."""
    events = kinds.ranked()[:MAX_DETAILED_LINES]
    return Listing(_describe_all(draft, events), _describe_selection(draft.log, has_rare_events=bool(events)))


def _describe_selection(log: RunLog, *, has_rare_events: bool) -> str:
    rare = ", and those of the rarest kinds" if has_rare_events else ""
    return f"This is a selection from {plural(log.symptom.index, 'event')}: those related to the failure{rare}."


def _describe_all(draft: ReportDraft, events: Iterable[int]) -> dict[int, str]:
    """Return a line for each of `events` that the evidence lacks. No other line may show its effects, so it has all."""
    log = draft.log
    return {
        index: _describe_change(draft, index, {log[index][TARGET]}, is_rare=True, is_whole=True)
        if log.is_handled(index)
        else describe_event(log, index)
        for index in events
        if index not in draft.summary
    }


def _groups_of_agents(draft: ReportDraft) -> list[set[int]]:
    """Return the agents that a complete list is about, and then the smaller groups that a short run may fall back on.

    An invariant often reads the agent that suffers, and not the one that errs. A consistency guarantee reads no agent,
    so its list has the violating client and the servers in the evidence.
    """
    log, index = draft.log, draft.log.symptom.index
    if log.symptom.is_overdue:
        return [set(checked_attributes(log))]
    if anomaly := anomaly_of(log.sim, log.symptom.invariant):
        return [{anomaly.operation.client, *draft.agents}]
    violators = agents_of(log, index)
    sender = {log[index][SOURCE]} - {NOBODY} if log.is_message(index) else set()
    sides = violators.union(*[agents_of(log, side) for side in log.conflict.events if side in log])
    read = sides | log.conflict.reads.keys()
    groups = [*[agents | sender for agents in (read, sides, violators) if sender], read, sides]
    return [agents for position, agents in enumerate(groups) if agents not in groups[:position]]


def _known_since(log: RunLog, agents: set[int]) -> int:
    return max([log.states_start, *map(log.states.known_since, agents)])


def _describe_scope(log: RunLog, agents: set[int]) -> str:
    start = _known_since(log, agents)
    since = f" after {time_of(log, max(start, log.skipped + 1))}" if start else ""
    ignored = f"messages {'it' if len(agents) == 1 else 'they'} ignored"
    rest = f"{ignored}, and faults" if log.faults.commands else f"and {ignored}"
    names = [log.sim.names[agent] for agent in sorted(agents)]
    listed = " and ".join(names) if len(names) == 2 else abbreviate_list(names, 5)
    return f"Includes all events that changed {listed}{since}, {rest}."


def _complete_list(draft: ReportDraft, kinds: EventKinds, agents: set[int]) -> dict[int, str] | None:
    """Return the lines for all faults and all that happened to `agents`, or None if they are unknown or do not fit."""
    log = draft.log
    start = _known_since(log, agents)
    if not agents or start >= log.symptom.index:
        return None
    all_changes = _changes(log, agents, start)
    routine = kinds.routine_series(set(all_changes) - draft.summary.keys())
    changes = sorted(set(all_changes).difference(*[series[:-1] for series in routine]))
    if len(changes) > MAX_DETAILED_LINES:
        return None
    groups = _ignored_messages(draft, agents, start, all_changes)
    if len(groups) > MAX_LINES:
        return None
    faults = {fault: draft.details[fault] for fault in draft.omitted_faults}
    lines = {group[-1]: _describe_ignored(draft, group) for group in groups}
    texts = {}
    for index in changes:
        if index in draft.summary:
            lines |= _with_state(draft, index, agents)
        elif text := _describe_change(draft, index, agents, is_rare=kinds.is_rare(index)):
            texts[index] = text
    folded = {series[-1] for series in routine}
    for *earlier, last in [*routine, *regular_series(texts, {*draft.summary, *faults, *lines, *folded})]:
        if last in texts:
            texts[last] += f". The last of {len(earlier) + 1:,} such events since {time_of(log, earlier[0])}"
        for index in earlier:
            texts.pop(index, None)
    lines = faults | lines | texts
    return lines if len(lines.keys() | draft.summary.keys()) <= MAX_LINES else None


# Changes


def _changes(log: RunLog, agents: set[int], start: int) -> list[int]:
    """Return the events after `start` that changed the attributes or the timers of `agents`, or have a checked note."""
    events = {index for agent in agents for index, _ in log.states.history(agent)}
    events |= {index for agent in agents for index in log.timers.changes.get(agent, ())} - log.states.starts
    events |= {note.index for note in log.notes if note.agent in agents and note.kind in log.checked_kinds}
    return sorted(index for index in events if start < index <= log.symptom.index)


def _last_changes(draft: ReportDraft, kinds: EventKinds, agents: set[int], listed: set[int]) -> list[int]:
    """Return the events that gave a stuck run's other agents their final states, as far as they fit beside `listed`.

    The invariant reads the `agents` that wait. The one that they wait for often got stuck in ordinary events.
    """
    log, events = draft.log, []
    for agent in draft.final_agents:
        if agent not in agents:
            changes = {index for index, _ in log.states.history(agent) if log.is_handled(index)}
            events += sorted(changes.difference(*kinds.routine_series(changes)), reverse=True)[:MAX_LAST_CHANGES]
    return [index for index in events if index not in listed][: max(0, MAX_LINES - len(listed))]


def _describe_change(draft: ReportDraft, index: int, agents: set[int], *, is_rare: bool, is_whole: bool = False) -> str:
    """Describe the event `index`. Return an empty string for a command whose changes another line describes.

    A routine event that changed its agent leaves out the state that it only read. `is_whole` adds all its actions.
    """
    log = draft.log
    effects = [*describe_notes(log, index), *_describe_states(draft, index, agents)]
    if log[index][TARGET] == NOBODY:
        return ". ".join([draft.details.get(index) or describe_event(log, index), *effects]) if effects else ""
    subjects = subjects_at(log, index, draft.subjects)
    if log.is_idle(index):
        effects += describe_handling(log, index, (), subjects)
    elif is_rare and log[index][TARGET] in agents and (kept := describe_kept(log, index, subjects)):
        effects.append(f"Unchanged: {kept}")
    actions = describe_actions(log, index, (), draft.subjects, is_brief=not log.is_idle(index), is_whole=is_whole)
    return ". ".join([describe_event(log, index), *effects, *actions])


def _with_state(draft: ReportDraft, index: int, agents: set[int]) -> dict[int, str]:
    """Return a longer line for the selected event `index` if its own does not say what it changed."""
    states = [] if index in draft.handled else _describe_states(draft, index, agents)
    return {index: ". ".join([draft.text_of(index), *states])} if states else {}


def _describe_states(draft: ReportDraft, index: int, agents: set[int]) -> list[str]:
    log, sentences = draft.log, []
    for agent in sorted(agents):
        text = describe_changes(log, agent, index, index, (), draft.subjects)
        if text and (agent, index) not in draft.described_restarts:
            label = "State" if agent == log[index][TARGET] else f"State of {log.sim.names[agent]}"
            sentences.append(f"{label}: {text}")
    return sentences


# Messages that changed nothing


def _ignored_messages(draft: ReportDraft, agents: set[int], start: int, changes: Sequence[int]) -> list[list[int]]:
    """Return the messages after `start` that `agents` ignored, in groups of equal ones, sorted by their last message.

    Equal messages may differ in their times. A message that was only answered counts too if most of its type changed
    the receiver.
    """
    log = draft.log
    known = {*changes, *draft.summary, *[index for series in draft.repeated.values() for index in series]}
    groups: dict[tuple[int, str, bool], list[int]] = {}
    for agent in agents:
        deliveries = sorted(_deliveries_to(log, agent, start))
        balance: Counter[str] = Counter()
        for index in deliveries:
            balance[log.label_of(index)] += -1 if log.is_idle(index) else 1
        for index in deliveries:
            if index not in known and log.is_idle(index):
                has_effect = _has_effect(log, index)
                if not has_effect or balance[log.label_of(index)] > 0:
                    groups.setdefault((agent, _TIME.sub("…", _content(log, index)), has_effect), []).append(index)
    folded = [group for group in groups.values() if len(group) >= MIN_REPEATS]
    singles = [[index] for group in groups.values() if len(group) < MIN_REPEATS for index in group]
    return sorted([*folded, *singles], key=lambda group: group[-1])


def _deliveries_to(log: RunLog, agent: int, start: int) -> Iterator[int]:
    for (_, receiver), messages in log.links.items():
        if receiver == agent:
            yield from (one for one in messages if one > start and log.is_delivered(one) and not is_ack(log[one]))


def _has_effect(log: RunLog, index: int) -> bool:
    """Return whether the agent did something during the event `index`. The engine's acks and retries do not count."""
    timers = [*log.timers.started.get(index, ()), *log.timers.ended.get(index, ())]
    return (
        bool(log.notes_of(index))
        or not all(map(is_ack, log.sent_during(index)))
        or not all(isinstance(timer[MESSAGE], Retry) for timer in timers)
    )


def _content(log: RunLog, index: int) -> str:
    """Return the type and the fields of the message `index`, without the id in its envelope."""
    message = log[index][MESSAGE]
    body = message.body if isinstance(message, Envelope) else message
    return Summary(body, formatter_for(log, log[index][TARGET])).text


def _describe_ignored(draft: ReportDraft, group: Sequence[int]) -> str:
    log, last = draft.log, group[-1]
    handling = describe_handling(log, last, (), draft.subjects, is_repeated=len(group) > 1)
    if len(group) == 1:
        sentences = [describe_event(log, last), *describe_notes(log, last), *(handling or ["State unchanged"])]
        return ". ".join([*sentences, *describe_actions(log, last, (), draft.subjects)])
    senders = abbreviate_list([log.sim.names[agent] for agent in sorted({log[index][SOURCE] for index in group})], 4)
    content = _content(log, last)
    if any(_content(log, index) != content for index in group):
        content = _TIME.sub("…", content)
    received = f"{log.sim.names[log[last][TARGET]]} receives {content} from {senders}"
    if any(log[index][TARGET] == log[last][TARGET] for index in draft.repeated):
        handling = ["None of them changes the state"]  # the selected line has that state
    return ". ".join([f"{received}, {len(group):,} times since {time_of(log, group[0])}", *handling])
