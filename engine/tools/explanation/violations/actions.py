"""Describes what an agent did during an event: its messages, its timers, and the agents that it spawned."""

from collections.abc import Collection, Sequence

from engine.base.duration import brief_duration
from engine.base.plural import abbreviate_list, join_with_and, plural
from engine.declarations.envelope import Envelope
from engine.runtime.events import CAUSE, KIND, MESSAGE, SOURCE, TARGET, TIME, Event, Kind
from engine.runtime.messaging import Retry
from engine.tools.explanation.violations.run_log import RunLog
from engine.tools.explanation.violations.sentences import describe_message, describe_timer
from engine.tools.explanation.violations.subjects import TracedSubject, is_about

MAX_MESSAGES = 2  # with different contents
MAX_TIMERS = 2


def describe_actions(
    log: RunLog,
    index: int,
    shown: Collection[int],
    subjects: Sequence[TracedSubject],
    *,
    is_brief: bool = False,
    is_whole: bool = False,
) -> list[str]:
    """Describe the actions of the event `index` in one sentence, or in none if they do not matter.

    All of them matter with `is_whole`, or if the event changed nothing or leads to a stall. Otherwise, those matter
    that are about `subjects` or lead to one of the `shown` events. A message that the next shown event receives is
    left out. With `is_brief`, so are the engine's acks, and the statement that nothing was sent.
    """
    agent = log[index][TARGET]
    is_whole = is_whole or log.is_idle(index) or log.symptom.is_overdue
    effects = [log[other] for other in shown if log[other][CAUSE] == index]
    following = [log[other] for other in sorted(shown) if other > index and index not in log.faults.interruptions][:1]
    sent = [message for message in log.sent_during(index) if not (is_brief and is_ack(message))]
    ranks = {id(one): (one not in effects, not is_about(log, one, subjects)) for one in sent}
    messages = [one for one in sent if is_whole or not all(ranks[id(one)])]
    if following and following[0] in sent:
        copies = [one for one in sent if describe_message(log, one) == describe_message(log, following[0])]
        if len(copies) == 1 or not log.symptom.is_overdue:  # in a stall, it matters who else was told
            messages = [one for one in messages if one not in copies]

    def matters(timer: Event) -> bool:
        is_own = log[index][KIND] == Kind.TIMER and timer[MESSAGE] == log[index][MESSAGE]
        is_relevant = timer in effects or any(subject.is_timer(timer[MESSAGE]) for subject in subjects)
        is_routine = is_own or isinstance(timer[MESSAGE], Retry)
        return timer[TARGET] == agent and not is_routine and (is_whole or is_relevant)

    stops = {note.kind for note in log.notes_of(index) if note.agent == agent} & {"crash", "failed", "leave"}
    phrases = _sending(log, sorted(messages, key=lambda one: ranks[id(one)]), sent)
    if is_whole and not stops and (cancelled := list(filter(matters, log.timers.ended.get(index, ())))):
        phrases.append(f"cancels {describe_timers(log, cancelled)}")
    for timer in list(filter(matters, log.timers.started.get(index, ())))[:MAX_TIMERS]:
        phrases.append(f"sets {describe_timers(log, [timer])} ({brief_duration(timer[TIME] - log[index][TIME])})")
    phrases += _spawning(log, index)
    if "leave" in stops:
        phrases.append("retires")
    if not (sent or phrases or stops or is_brief) and (log.is_idle(index) or (is_whole and log.is_message(index))):
        phrases.append("sends nothing")
    return [f"{log.sim.name_of(agent)} {join_with_and(phrases)}"] if phrases else []


def is_ack(message: Event) -> bool:
    """Return whether `message` is the engine's ack of an acknowledged message."""
    return isinstance(message[MESSAGE], Envelope) and message[MESSAGE].purpose == "ack"


def describe_recovery(log: RunLog, agent: int, crash: int, restart: int) -> list[str]:
    """Describe the timers that `agent` lost in the event `crash`, and what it sent in the event `restart`, if any."""
    name, sentences = log.sim.name_of(agent), []
    if lost := [timer for timer in log.timers.lost(agent, crash, restart) if timer != log[crash]]:
        is_final = restart and not any(log.timers.is_set_after(timer, crash) for timer in lost)
        renewal = f", and the restart does not set {'it' if len(lost) == 1 else 'them'} again" if is_final else ""
        sentences.append(f"{name} loses {describe_timers(log, lost)}{renewal}")
    sent = [message for message in log.sent_during(restart) if message[SOURCE] == agent] if restart else []
    is_alone = sum(note.kind == "restart" for note in log.notes_of(restart)) == 1
    if phrases := _sending(log, sent, sent) + (_spawning(log, restart) if is_alone else []):
        sentences.append(f"On restart, {name} {join_with_and(phrases)}")
    return sentences


def describe_timers(log: RunLog, timers: Sequence[Event]) -> str:
    """Return a phrase such as `timer “retry”`, or `no timer`."""
    names = abbreviate_list([describe_timer(log, timer) for timer in timers])
    return f"{'timer' if len(timers) == 1 else 'timers'} {names}" if timers else "no timer"


def _sending(log: RunLog, messages: Sequence[Event], sent: Sequence[Event]) -> list[str]:
    """Return a phrase for each of the first contents among `messages`, which are some of those `sent`."""
    receivers: dict[str, set[int]] = {}
    for message in messages:
        receivers.setdefault(describe_message(log, message), set()).add(message[TARGET])
    phrases = [f"sends {text} to {_names(log, agents)}" for text, agents in receivers.items()]
    if len(phrases) <= MAX_MESSAGES:
        return phrases
    total = len({(describe_message(log, message), message[TARGET]) for message in sent})  # without duplicates
    return [f"{phrases[0]} (and {plural(total - len(next(iter(receivers.values()))), 'other message')})"]


def _names(log: RunLog, receivers: set[int]) -> str:
    names = [log.sim.names[agent] for agent in sorted(filter(log.sim.network.is_agent, receivers))]
    return abbreviate_list(names if len(names) == len(receivers) else [*names, "an invalid id"])


def _spawning(log: RunLog, index: int) -> list[str]:
    names = list(map(log.sim.name_of, log.spawned_by(index)))
    return [f"spawns {abbreviate_list(names)}"] if names else []
