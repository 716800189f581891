"""Selects the events that explain a pending liveness invariant.

The explanation starts from the entry that the invariant waits for, and follows it back. Without one, it starts from the
agents that the invariant names, or that have made no progress for longest, and from the messages that they repeat. If
the invariant holds and fails again and again, the explanation shows the last cycle.
"""

from collections.abc import Container, Iterable, Sequence

from engine.runtime.events import CAUSE, KIND, SOURCE, TARGET, Kind
from engine.runtime.trace.value_text import is_empty
from engine.tools.explanation.violations.actions import describe_timers
from engine.tools.explanation.violations.awaited import (
    AwaitedEntry,
    awaited_entry,
    checked_attributes,
    last_progress,
    named_agents,
)
from engine.tools.explanation.violations.conflict_chains import state_sources
from engine.tools.explanation.violations.draft import ReportDraft
from engine.tools.explanation.violations.effects import MAX_VALUE_LENGTH, describe_state
from engine.tools.explanation.violations.reads import Reads
from engine.tools.explanation.violations.requests import repeats_of
from engine.tools.explanation.violations.run_log import RunLog
from engine.tools.explanation.violations.sentences import describe_retries, time_of
from engine.tools.explanation.violations.subject_events import in_turn, rank_events_about, repetitions_up_to
from engine.tools.explanation.violations.subjects import is_about, subjects_at
from engine.tools.explanation.violations.values import relevant_items

MAX_EVENTS = 10  # of a cycle, and after which only the first agent's idle timer is added
MAX_SUBJECT_EVENTS = 8
MAX_AGENTS = 3
MAX_FINAL_STATES = 5
MAX_FINAL_ATTRIBUTES = 5
MAX_READ_ATTRIBUTES = 3  # of those
MAX_FINAL_LENGTH = 130  # characters of one value, if it is not known which of its entries matters
MAX_OTHER_ENTRIES = 3  # of a collection that is shown although none of them is pending


def add_stall(draft: ReportDraft) -> None:
    """Add the events that keep the invariant pending, and the final states of the agents that they involve."""
    log = draft.log
    if failures := log.progress.cycle:
        _add_cycle(draft, failures)
        return
    checked = checked_attributes(log)
    entry = awaited_entry(log, checked)
    if entry:
        _add_subject_events(draft, entry)
    agents = [entry.agent] if entry else _stalled_agents(log, checked)
    progress = {agent: last_progress(log, agent, checked.get(agent, [])) for agent in agents}
    for index in filter(log.is_handled, () if entry else progress.values()):
        draft.add_step(index)
    series = [_repeated_messages(log, agent, progress[agent]) for agent in agents]
    repeated = _one_of_each_type(log, in_turn(*series), () if entry else agents)[: len(agents) + 1]
    for last in repeated:
        _add_event(draft, last)
        is_explained = not entry and log[last][TARGET] in agents  # by its last progress
        for source in () if is_explained else filter(log.is_handled, state_sources(log, last)[:1]):
            draft.add_step(source)
    for agent in agents:
        if (timer := _idle_timer(log, agent)) and (len(draft.summary) <= MAX_EVENTS or agent == agents[0]):
            _add_event(draft, timer)
    refusals = [*repeated, *[index for index in draft.repeated if log.is_message(index)]]
    draft.final_agents = _agents_in_explanation(draft, [*[log[index][TARGET] for index in refusals], *agents])
    for agent in draft.final_agents:
        draft.agents.add(agent)
        _add_final_change(draft, agent)
        read = [name for index in refusals if log[index][TARGET] == agent for name in log.states.reads.get(index, ())]
        draft.remarks += filter(None, [_describe_end(draft, agent, read, checked.get(agent, []), entry)])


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
    ranked = [start, success, end, *in_turn([one for one in changes if one < success][::-1], changes[::-1])]
    for index in list(dict.fromkeys(ranked))[:MAX_EVENTS]:
        draft.add_step(index)
    draft.symptoms |= {start, end}
    draft.endings |= {start: "The invariant fails", success: "The invariant holds", end: "The invariant fails again"}
    draft.remarks.append(
        f"The invariant has held and failed again {len(failures):,} times since {time_of(log, failures[0])}. "
        f"The last cycle lasted from {time_of(log, start)} to {time_of(log, end)}."
    )


def _add_subject_events(draft: ReportDraft, entry: AwaitedEntry) -> None:
    """Add the last change of `entry`, and the other events about its subject."""
    log, subject = draft.log, entry.subject
    draft.subjects.append(subject)
    own = [
        index
        for index, changes in log.states.history(entry.agent)
        if log.is_handled(index)
        and any(one.attribute == entry.attribute and entry.subject.is_changed_by(one) for one in changes)
    ]
    ranked = list(dict.fromkeys([*own[:1], *rank_events_about(log, subject)]))
    draft.add_details(ranked)
    for index in ranked[:MAX_SUBJECT_EVENTS]:
        _add_event(draft, index)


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
    """Return the agents whose `checked` attributes have been unchanged the longest, among those named if any are."""
    known = [agent for agent in checked if checked[agent] and log.states.after(agent, log.symptom.index) is not None]
    agents = [agent for agent in named_agents(log) if agent in known] or known
    return sorted(agents, key=lambda agent: last_progress(log, agent, checked[agent]))[:MAX_AGENTS]


def _add_final_change(draft: ReportDraft, agent: int) -> None:
    """In a run with few agents, add the event that left `agent` in its final state, unless it is about another item."""
    log = draft.log
    last = last_progress(log, agent, log.states.variables(agent))
    is_relevant = log.is_handled(last) and subjects_at(log, last, draft.subjects) == draft.subjects
    if is_relevant and len(log.sim.present()) <= MAX_FINAL_STATES:
        draft.add_step(last)


# Messages that no longer change anything


def _repeated_messages(log: RunLog, agent: int, since: int) -> list[int]:
    """Return the last of each series of deliveries from or to `agent` that changed nothing, the longest first.

    Replies to such messages are left out, and so are messages that stopped early if others continue, and those that
    were already repeated before the event `since` if others began later.
    """
    halfway = (since + log.symptom.index) // 2
    groups = []
    for link, messages in log.links.items():
        if agent in link:
            delivered = [index for index in messages if index > since and log.is_delivered(index)]
            for last in {log.label_of(index): index for index in delivered}.values():
                if log.is_idle(last) and not log.is_idle(log.answered_message(last)):
                    groups.append(repetitions_up_to(log, last))
    ongoing = [group for group in groups if group[-1] > halfway]
    new = [group for group in ongoing if group[0] > since]
    return [group[-1] for group in sorted(new or ongoing or groups, key=len, reverse=True)]


def _one_of_each_type(log: RunLog, messages: Iterable[int], stalled: Container[int]) -> list[int]:
    """Return the first of `messages` of each type. For a `stalled` receiver, each sender counts, as in a deadlock."""
    by_type: dict[object, int] = {}
    for index in messages:
        by_type.setdefault(index if log[index][TARGET] in stalled else log.label_of(index), index)
    return list(by_type.values())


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


def _describe_end(
    draft: ReportDraft, agent: int, read: list[str], checked: list[str], entry: AwaitedEntry | None
) -> str:
    """Return a sentence with the final state and the timers of `agent`, or an empty string if nothing is known.

    It starts with the variables that the agent has `read` for a repeated message, and with `entry` if that is its own.
    """
    log, sim = draft.log, draft.log.sim
    state = log.states.after(agent, log.symptom.index) or {}
    own = [entry.attribute] if entry and entry.agent == agent else []
    subjects = draft.subjects
    names = [*checked, *sorted(log.states.variables(agent), key=lambda name: is_empty(state.get(name)))]
    if subjects:  # a long collection says nothing about them unless it has one of their entries
        items = {name: relevant_items(state.get(name), subjects) for name in names}
        names = [name for name in names if items[name] or items[name] is None or len(state[name]) <= MAX_OTHER_ENTRIES]
        names.sort(key=lambda name: name not in checked and not items[name])
    read = [name for name in read if name in log.states.variables(agent)][:MAX_READ_ATTRIBUTES]
    names = list(dict.fromkeys([*read, *own, *names]))[:MAX_FINAL_ATTRIBUTES]
    length = MAX_VALUE_LENGTH if subjects else MAX_FINAL_LENGTH
    text = describe_state(log, agent, log.symptom.index, names, subjects, length=length)
    status = describe_timers(log, list(sim.agents[agent].ctx.timers.values()))
    if agent in sim.lifecycle.left:
        status = "retired"
    elif sim.lifecycle.is_down(agent):
        status = "down"
    elif sim.lifecycle.is_frozen(agent):
        status = "frozen"
    return f"Final state of {sim.names[agent]} ({status}): {text}." if text else ""
