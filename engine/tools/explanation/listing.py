"""Lists what happened to the agents in a violation: their changes, and the messages that they ignored."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from engine.base.plural import abbreviate_list
from engine.declarations.envelope import Envelope
from engine.runtime.events import MESSAGE, NOBODY, SOURCE, TARGET
from engine.runtime.messaging import Retry
from engine.tools.explanation.actions import describe_actions, is_ack
from engine.tools.explanation.awaited import checked_attributes
from engine.tools.explanation.causes import agents_of
from engine.tools.explanation.draft import ReportDraft
from engine.tools.explanation.effects import describe_changes, describe_handling, describe_notes
from engine.tools.explanation.folding import MIN_REPEATS, regular_series
from engine.tools.explanation.routine import routine_series
from engine.tools.explanation.run_log import RunLog
from engine.tools.explanation.sentences import abbreviate, describe_event, time_of
from engine.tools.explanation.symptom import anomaly_of
from engine.tools.explanation.values import formatter_for
from engine.views.summaries import Summary

MAX_LINES = 40  # of a list that is the summary: about 30 changes, with the faults and the other selected events
MAX_LAST_CHANGES = 5  # of an agent that the invariant does not read
MAX_DESCRIBED = 300  # changes, and as many groups of ignored messages

_TIME = re.compile(r"(?<==)\d[\d,.]*s\b")  # the value of a field


class Listing(NamedTuple):
    """The `lines` that a list adds to the selected events, by index. `scope` says what the list has."""

    lines: dict[int, str]
    scope: str
    is_short: bool


class _Coverage(NamedTuple):
    """A list has all changes of `agents`, and only the last ones of `others`."""

    agents: frozenset[int]
    others: frozenset[int] = frozenset()


def list_events(draft: ReportDraft) -> Listing | None:
    """Return the list that completes the selection in `draft`, or None if the agents' states are unknown.

    It is about as many agents as a short list allows, or else about the most important ones.
    """
    listing = None
    for coverage in dict.fromkeys(_coverages(draft)):
        listing = _list_for(draft, set(coverage.agents), coverage.others)
        if listing and listing.is_short:
            break
    return listing


def _coverages(draft: ReportDraft) -> list[_Coverage]:
    """Return the agents that a list may be about, in order of preference.

    An invariant often reads the agent that suffers, and not the one that errs. A consistency guarantee reads no agent,
    so its list has the violating client and the servers in the evidence.
    """
    log, index = draft.log, draft.log.symptom.index
    if log.symptom.is_overdue:
        checked = frozenset(checked_attributes(log))
        return [_Coverage(checked, frozenset(draft.final_agents) - checked), _Coverage(checked)]
    if anomaly := anomaly_of(log.sim, log.symptom.invariant):
        return [_Coverage(frozenset({anomaly.operation.client, *draft.agents}))]
    violators = agents_of(log, index)
    sender = {log[index][SOURCE]} - {NOBODY} if log.is_message(index) else set()
    sides = violators.union(*[agents_of(log, side) for side in log.conflict.events if side in log])
    read = sides | log.conflict.reads.keys()
    with_sender = [agents | sender for agents in (read, sides, violators) if sender]
    return [_Coverage(frozenset(agents)) for agents in (*with_sender, read, sides)]


def _list_for(draft: ReportDraft, agents: set[int], others: frozenset[int]) -> Listing | None:
    log = draft.log
    start = max([log.states_start, *map(log.states.known_since, agents)])
    if not agents or start >= log.symptom.index:
        return None
    all_changes = _changes(log, agents, start)
    groups = _ignored_messages(draft, agents, start, all_changes)
    routine = routine_series(log, [index for index in all_changes if index not in draft.summary])
    changes = sorted(set(all_changes).difference(*[series[:-1] for series in routine]))
    start = max([start, *changes[:-MAX_DESCRIBED], *[group[-1] for group in groups[:-MAX_DESCRIBED]]])
    faults = {fault: draft.details[fault] for fault in draft.omitted_faults}
    lines = {group[-1]: _describe_ignored(draft, group) for group in groups if group[-1] > start}
    texts = {}
    for index in changes[-MAX_DESCRIBED:]:
        if index in draft.summary:
            lines |= _with_state(draft, index, agents)
        elif index > start and (text := _describe_change(draft, index, agents)):
            texts[index] = text
    folded = {series[-1] for series in routine}
    for *earlier, last in [*routine, *regular_series(texts, {*draft.summary, *faults, *lines, *folded})]:
        if last in texts:
            texts[last] += f". The last of {len(earlier) + 1:,} such events since {time_of(log, earlier[0])}"
        for index in earlier:
            texts.pop(index, None)
    lines = _last_changes(draft, others) | faults | lines | texts
    is_short = len(lines.keys() | draft.summary.keys()) <= MAX_LINES and len(changes) <= MAX_DESCRIBED
    return Listing(lines, _describe_scope(log, agents, others, start), is_short)


def _describe_scope(log: RunLog, agents: set[int], others: frozenset[int], start: int) -> str:
    since = f" after {time_of(log, max(start, log.skipped + 1))}" if start else ""
    ignored = f"messages {'it' if len(agents) == 1 else 'they'} ignored"
    rest = f"{ignored}, and faults" if log.faults.commands else f"and {ignored}"
    also = f" Also includes the last changes of {_list_names(log, others)}." if others else ""
    return f"Includes all events that changed {_list_names(log, agents)}{since}, {rest}.{also}"


def _list_names(log: RunLog, agents: Iterable[int]) -> str:
    names = [log.sim.names[agent] for agent in sorted(agents)]
    return " and ".join(names) if len(names) == 2 else abbreviate_list(names, 5)


# Changes


def _changes(log: RunLog, agents: set[int], start: int) -> list[int]:
    """Return the events after `start` that changed the attributes or the timers of `agents`, or have a checked note."""
    events = {index for agent in agents for index, _ in log.states.history(agent)}
    events |= {index for agent in agents for index in log.timers.changes.get(agent, ())} - log.states.starts
    events |= {note.index for note in log.notes if note.agent in agents and note.kind in log.checked_kinds}
    return sorted(index for index in events if start < index <= log.symptom.index)


def _last_changes(draft: ReportDraft, agents: frozenset[int]) -> dict[int, str]:
    """Return a line for each of the last events that changed the attributes of each agent, other than routine ones."""
    log, lines = draft.log, {}
    for agent in sorted(agents):
        changes = [index for index, _ in reversed(log.states.history(agent)) if log.is_handled(index)]
        routine = {index for series in routine_series(log, changes) for index in series}
        for index in [index for index in changes if index not in routine][-MAX_LAST_CHANGES:]:
            if index not in draft.summary:
                lines[index] = _describe_change(draft, index, {agent})
    return lines


def _describe_change(draft: ReportDraft, index: int, agents: set[int]) -> str:
    """Describe the event `index`. Return an empty string for a command whose changes another line describes."""
    log = draft.log
    effects = [*describe_notes(log, index), *_describe_states(draft, index, agents)]
    if log[index][TARGET] == NOBODY:
        return ". ".join([draft.details.get(index) or describe_event(log, index), *effects]) if effects else ""
    if log.is_idle(index):
        effects += describe_handling(log, index, (), draft.subjects)
    actions = describe_actions(log, index, (), draft.subjects, is_brief=not log.is_idle(index))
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
    received = f"{log.sim.names[log[last][TARGET]]} receives {abbreviate(content)} from {senders}"
    if any(log[index][TARGET] == log[last][TARGET] for index in draft.repeated):
        handling = ["None of them changes the state"]  # the selected line has that state
    return ". ".join([f"{received}, {len(group):,} times since {time_of(log, group[0])}", *handling])
