"""Selects the events that explain a pending liveness invariant.

The explanation starts from the entry that the invariant waits for, and follows it back. If the invariant reads only
counters and flags, it starts from the agents that have made no progress for longest. Both are likely causes, not proven
ones. If the invariant holds and fails again and again, the explanation shows the last cycle.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from itertools import chain, zip_longest

from engine.runtime.events import CAUSE, KIND, SOURCE, TARGET, Kind
from engine.tools.explanation.actions import describe_timers
from engine.tools.explanation.awaited import (
    AwaitedEntry,
    AwaitedEvidence,
    awaited_entry,
    checked_attributes,
)
from engine.tools.explanation.causes import state_sources
from engine.tools.explanation.draft import ReportDraft
from engine.tools.explanation.effects import describe_state
from engine.tools.explanation.reads import Reads
from engine.tools.explanation.requests import repeats_of
from engine.tools.explanation.run_log import RunLog
from engine.tools.explanation.sentences import describe_retries, time_of
from engine.tools.explanation.subject_events import rank_events_about, repetitions_up_to
from engine.tools.explanation.subjects import COLLECTIONS, is_about, subjects_at
from engine.tools.explanation.values import relevant_items

MAX_EVENTS = 10  # of a cycle, and after which only the first agent's idle timer is added
MAX_SUBJECT_EVENTS = 8
MAX_AGENTS = 3
MAX_SEARCHED_AGENTS = 32
MIN_EVENTS = 5  # of a summary without a subject
MAX_STEPS = 4  # of one agent
MAX_REPETITIONS = 2  # types of message, for one agent
MAX_FINAL_STATES = 5
MAX_FINAL_ATTRIBUTES = 5
MAX_OTHER_ENTRIES = 3  # of a collection that is shown although none of them is pending


def add_stall(draft: ReportDraft) -> None:
    """Add the events that keep the invariant pending, and the final states of the agents that they involve."""
    log = draft.log
    if failures := log.progress.cycle:
        _add_cycle(draft, failures)
        return
    checked = checked_attributes(log)
    entry = awaited_entry(log, checked)
    agents = []
    if entry:
        _add_subject_events(draft, entry)
        agents.append(entry.agent)
    if not entry or entry.evidence == AwaitedEvidence.LEFT_BEHIND:
        stalled = _stalled_agents(log, checked)
        for agent in stalled:
            _add_last_steps(draft, agent, checked[agent], max(1, MAX_STEPS + 1 - len(stalled) - 2 * bool(entry)))
        agents = [*stalled, *agents]
    agents = list(dict.fromkeys(agents))
    repeated = [last for agent in agents for last in _repeated_messages(draft, agent)]
    for last in repeated:
        if last not in draft.summary:
            _add_repetition(draft, last, is_known=log[last][TARGET] in agents)
    for agent in agents:
        if (timer := _idle_timer(log, agent)) and (len(draft.summary) <= MAX_EVENTS or agent == agents[0]):
            _add_event(draft, timer)
    _add_last_changes(draft)
    draft.final_agents = _agents_in_explanation(draft, agents)
    for agent in draft.final_agents:
        draft.agents.add(agent)
        _add_final_change(draft, agent)
        draft.remarks += filter(None, [_describe_end(draft, agent, checked.get(agent, []), entry)])


def _agents_in_explanation(draft: ReportDraft, stalled: Sequence[int]) -> list[int]:
    """Return the `stalled` agents, and then those in the summary, the latest first. A small run has all its agents."""
    log, present = draft.log, draft.log.sim.present()
    others = [log[index][end] for end in (TARGET, SOURCE) for index in sorted(draft.summary, reverse=True)]
    others += present if len(present) <= MAX_FINAL_STATES else []
    others = [agent for agent in others if agent in present and log.states.variables(agent)]
    return list(dict.fromkeys([*stalled, *others]))[:MAX_FINAL_STATES]


def _add_cycle(draft: ReportDraft, failures: Sequence[int]) -> None:
    """Add the events between the last two `failures` of the invariant that changed an agent."""
    log, (start, end) = draft.log, failures[-2:]
    success = next(index for index in log.progress.successes if index > start)
    events = [index for index in range(start + 1, end + 1) if log.is_handled(index)]
    changes = [index for index in events if not log.is_idle(index)]
    draft.add_details(changes[-4 * MAX_EVENTS :])
    ranked = [start, success, end, *_in_turn([one for one in changes if one < success][::-1], changes[::-1])]
    for index in list(dict.fromkeys(ranked))[:MAX_EVENTS]:
        draft.add_step(index)
    draft.endings |= {start: "The invariant fails", success: "The invariant holds", end: "The invariant fails again"}
    draft.remarks.append(
        f"The invariant has held and failed again {len(failures):,} times since {time_of(log, failures[0])}. "
        f"The last cycle lasted from {time_of(log, start)} to {time_of(log, end)}."
    )


def _add_subject_events(draft: ReportDraft, entry: AwaitedEntry) -> None:
    """Add the last change of `entry`, and then in turn what changed its subject, what was lost and what was ignored."""
    log, subject = draft.log, entry.subject
    draft.subjects.append(subject)
    about_subject = rank_events_about(log, subject)
    own = [
        index
        for index, changes in log.states.history(entry.agent)
        if log.is_handled(index)
        and any(one.attribute == entry.attribute and entry.subject.is_changed_by(one) for one in changes)
    ]
    ranked = [
        *own[:1],
        *_in_turn(about_subject.lost, about_subject.changes[0::2], about_subject.ignored, about_subject.changes[1::2]),
    ]
    ranked = list(dict.fromkeys(ranked))
    draft.add_details(ranked)
    for index in ranked[:MAX_SUBJECT_EVENTS]:
        _add_event(draft, index)


def _in_turn(*lists: Sequence[int]) -> Iterable[int]:
    return filter(None, chain.from_iterable(zip_longest(*lists)))


def _add_event(draft: ReportDraft, index: int) -> None:
    """Add the event `index`. Say how often a message came without effect, and what became of a dropped one."""
    log = draft.log
    if index in draft.summary:
        return
    series = repetitions_up_to(log, index)
    if log.is_message(index) and not log.is_delivered(index):
        first = series[0] if series else index
        if first not in draft.summary:
            draft.add_event(first)
            retries = list(repeats_of(log, first))
            if retries or not _has_successor(draft, first):
                draft.add(first, describe_retries(log, first, retries))
        return
    draft.add_step(index)
    if len(series) > 1 and index not in log.faults.disturbances:
        draft.summary[index][0] += f", {len(series):,} times since {time_of(log, series[0])}"
        draft.repeated[index] = series


def _has_successor(draft: ReportDraft, index: int) -> bool:
    """Return whether the sender of the message `index` later sent one of that type that may be about the same thing."""
    log = draft.log
    links = [link for link in log.links if link[0] == log[index][SOURCE]]
    later = [one for link in links for one in log.later_messages(link, index) if log[one][CAUSE] > log[index][CAUSE]]
    alike = [log[one] for one in later if log.label_of(one) == log.label_of(index)]
    return any(is_about(log, message, draft.subjects) for message in alike) if draft.subjects else bool(alike)


# Agents that make no progress


def _stalled_agents(log: RunLog, checked: Reads) -> list[int]:
    """Return the agents whose `checked` attributes have been unchanged the longest."""
    states, end = log.states, log.symptom.index
    waiting: dict[int, int] = {}  # the event that last changed a checked attribute
    for agent, names in checked.items():
        if names and states.after(agent, end) is not None:
            waiting[agent] = max(states.last_change(agent, name, end + 1) for name in names)
    return sorted(waiting, key=waiting.__getitem__)[:MAX_AGENTS]


def _is_empty(value: object) -> bool:
    return value is None or (isinstance(value, int | list | tuple | set | dict) and not value)


def _add_last_steps(draft: ReportDraft, agent: int, checked: list[str], limit: int) -> None:
    """Add the last events that changed the attributes of `agent`."""
    log = draft.log
    first, *rest = _ranked_attributes(log, agent, checked)
    changes = [log.states.last_change(agent, name, log.symptom.index + 1) for name in (first, *checked, *rest)]
    steps = [index for index in dict.fromkeys(changes) if log.is_handled(index)][:MAX_STEPS]
    draft.agents.add(agent)
    draft.add_details(steps)
    for step in steps[:limit]:
        draft.add_step(step)


def _last_change(log: RunLog, agent: int) -> int:
    states, end = log.states, log.symptom.index + 1
    return max((states.last_change(agent, name, end) for name in states.variables(agent)), default=0)


def _add_final_change(draft: ReportDraft, agent: int) -> None:
    """Add the event that left `agent` in its final state, unless it is about another item than the subject."""
    log, last = draft.log, _last_change(draft.log, agent)
    if log.is_handled(last) and subjects_at(log, last, draft.subjects) == draft.subjects:
        draft.add_step(last)


def _add_last_changes(draft: ReportDraft) -> None:
    """Fill a short summary with the last event that changed each agent, because one of them dropped the work."""
    log = draft.log
    changes = [_last_change(log, agent) for agent in log.sim.present()[:MAX_SEARCHED_AGENTS]]
    for index in sorted(changes, reverse=True):
        if len(draft.summary) < MIN_EVENTS and not draft.subjects and log.is_handled(index):
            draft.add_step(index)


def _ranked_attributes(log: RunLog, agent: int, checked: list[str]) -> list[str]:
    """Return the other attributes that change: first those that took part in the last progress, and the rare ones."""
    states, end = log.states, log.symptom.index
    progress = max((states.last_change(agent, name, end + 1) for name in checked), default=0)
    related = {*states.reads.get(progress, ()), *states.changed_attributes(agent, progress)}
    final = states.after(agent, end) or {}
    names = [name for name in states.variables(agent) if name not in checked]
    return sorted(names, key=lambda name: (_is_empty(final.get(name)), name not in related)) or checked


# Messages that no longer change anything


def _repeated_messages(draft: ReportDraft, agent: int) -> Iterator[int]:
    """Yield the last of the most frequent deliveries from or to `agent` that changed nothing, since its last step.

    Replies to such messages are left out, and so are messages that stopped early if others continue.
    """
    log = draft.log
    steps = [index for index in draft.handled if log[index][TARGET] == agent and not log.is_idle(index)]
    since = max(steps, default=0)
    halfway = (since + log.symptom.index) // 2
    groups = []
    for link, messages in log.links.items():
        if agent in link:
            delivered = [index for index in messages if index > since and log.is_delivered(index)]
            for last in {log.label_of(index): index for index in delivered}.values():
                if log.is_idle(last) and not log.is_idle(log.answered_message(last)):
                    groups.append(repetitions_up_to(log, last))
    ongoing = [group for group in groups if group[-1] > halfway]
    by_type: dict[str, int] = {}
    for group in sorted(ongoing or groups, key=len, reverse=True):
        is_routine = draft.subjects or log[group[-1]][TARGET] != agent  # one of several pollers is enough
        by_type.setdefault(log.label_of(group[-1]) if is_routine else str(group[-1]), group[-1])
    yield from list(by_type.values())[:MAX_REPETITIONS]


def _idle_timer(log: RunLog, agent: int) -> int:
    """Return the last expiry of a timer of `agent` that changed and sent nothing, or else 0.

    It is of a timer that the agent keeps setting. An agent without any timer has given up at its last one.
    """
    expiries = [timer[CAUSE] for timer in log.sim.agents[agent].ctx.timers.values()]
    if not expiries:
        ended = [index for index, timers in log.timers.ended.items() if any(one[TARGET] == agent for one in timers)]
        expiries = [index for index in ended[-1:] if log[index][TARGET] == agent]
    expiries = [index for index in expiries if log.is_idle(index) and log[index][KIND] == Kind.TIMER]
    return max((index for index in expiries if not log.sent_during(index)), default=0)


def _add_repetition(draft: ReportDraft, last: int, *, is_known: bool) -> None:
    """Add the `last` of equal messages without effect, and the cause of its receiver's state.

    For a receiver whose steps are known, that is only the last change of a counter or flag which blocks the subject.
    """
    log = draft.log
    _add_event(draft, last)
    receiver = log[last][TARGET]
    sources = state_sources(log, last)[:1]
    if is_known:
        state, variables = log.states.after(receiver, last) or {}, log.states.variables(receiver)
        names = [name for name in log.states.reads.get(last, ()) if name in variables and draft.subjects]
        names = [name for name in names if not isinstance(state.get(name), COLLECTIONS)]
        changes = [log.states.last_change(receiver, name, last) for name in names[-1:]]
        sources = [index for index in changes if log.is_handled(index)]
    for index in sources:
        draft.add_step(index)


def _describe_end(draft: ReportDraft, agent: int, checked: list[str], entry: AwaitedEntry | None) -> str:
    """Return a sentence with the final state and the timers of `agent`, starting with `entry` if that is its own.

    Return an empty string if nothing relevant is known.
    """
    log, sim = draft.log, draft.log.sim
    state = log.states.after(agent, log.symptom.index) or {}
    own = [entry.attribute] if entry and entry.agent == agent else []
    subjects = draft.subjects
    names = [*checked, *_ranked_attributes(log, agent, checked)]
    if subjects:  # a long collection says nothing about them unless it has one of their entries
        items = {name: relevant_items(state.get(name), subjects) for name in names}
        names = [name for name in names if items[name] or items[name] is None or len(state[name]) <= MAX_OTHER_ENTRIES]
        names.sort(key=lambda name: name not in checked and not items[name])
    names = list(dict.fromkeys([*own, *names]))[:MAX_FINAL_ATTRIBUTES]
    text = describe_state(log, agent, log.symptom.index, names, subjects)
    status = describe_timers(log, list(sim.agents[agent].ctx.timers.values()))
    if agent in sim.lifecycle.left:
        status = "retired"
    elif sim.lifecycle.is_down(agent):
        status = "down"
    elif sim.lifecycle.is_frozen(agent):
        status = "frozen"
    return f"Final state of {sim.names[agent]} ({status}): {text}." if text else ""
