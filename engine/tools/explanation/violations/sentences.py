"""The sentences of an explanation, without their full stops."""

from collections.abc import Sequence
from contextlib import suppress

from engine.base.commands import vocabulary as c
from engine.base.duration import NEVER, brief_duration, seconds
from engine.base.plural import abbreviate_list, plural
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.runtime.events import CAUSE, KIND, MESSAGE, NOBODY, SENT, SOURCE, TARGET, TIME, Event, Kind
from engine.runtime.trace.timer_labels import format_timer
from engine.runtime.trace.trace import Noted, event_label
from engine.simulation import Simulation
from engine.tools.explanation.violations.run_log import RunLog
from engine.tools.explanation.violations.values import formatter_for
from engine.views.causal_chains import describe_cause
from engine.views.events import scenario_event_line
from engine.views.messages.log import format_event
from engine.views.summaries import Summary

MAX_CONTENT_LENGTH = 56  # characters
MAX_MESSAGE_LENGTH = 160
MAX_NOTE_LENGTH = 100


def abbreviate(text: str, length: int = MAX_CONTENT_LENGTH) -> str:
    """Cut `text` to about `length` characters, if possible after a whole field or list item."""
    if len(text) <= length:
        return text
    end = max(text.rfind(" ", 0, length), text.rfind(",", 0, length)) + 1
    return f"{text[: end if end > length // 2 else length]}…"


def time_of(log: RunLog, index: int) -> str:
    return f"{seconds(log[index][TIME]):,.3f}s"


def content_of(log: RunLog, index: int) -> str:
    """Return the type and the fields of the message `index`."""
    return describe_message(log, log[index])


def describe_message(log: RunLog, message: Event) -> str:
    """Return the type and the fields of `message`, which may still be in flight.

    Any field may have decided what the receiver did, so only a very long text loses its last ones.
    """
    return abbreviate(Summary(message[MESSAGE], formatter_for(log, message[TARGET])).text, MAX_MESSAGE_LENGTH)


def describe_timer(log: RunLog, timer: Event) -> str:
    """Return the name of `timer` in quotes."""
    return f"“{abbreviate(format_timer(formatter_for(log, timer[TARGET]), timer[MESSAGE]))}”"


def narrate_note(sim: Simulation, note: Noted) -> str:
    """Return the sentence of the Events pane for `note`, or an empty string."""
    with suppress(*SCENARIO_ERRORS):  # the Events pane reports a failing `narrate`
        if line := scenario_event_line(sim, sim.trace.describe_note(note)):
            return line.text.rstrip(".")
    return ""


def describe_note(sim: Simulation, note: Noted) -> str:
    """Return the sentence for `note`, or else its fields."""
    event = sim.trace.describe_note(note)
    fields = f"{event.agent or 'scenario'}: {event_label(event)} {format_event(sim, event)}"
    return narrate_note(sim, note) or abbreviate(fields.strip(), MAX_NOTE_LENGTH)


def describe_fault(log: RunLog, fault: int) -> str:
    """Return the command `fault`, the agents that it selected, and its end."""
    faults = log.faults
    is_fault = fault in faults.agents or faults.is_network_fault(fault)
    text = f"{'Fault' if is_fault else 'Command'}: {faults.as_written(fault, faults.commands[fault])}"
    names = [log.sim.names[agent] for agent in sorted(faults.agents.get(fault, ()))]
    if not all(name in text for name in names):
        text += f" ({abbreviate_list(names)})"
    if event := faults.interrupted_by(fault):
        name = log.sim.names[faults.crashes_by(fault)[0][0]]
        text = (
            f"Fault: {name} crashes at the point “{faults.interruptions[event]}”, before the rest of the handler runs"
        )
        return f"{text}, and restarts at {time_of(log, end)}" if (end := faults.end_of(fault)) else text
    end = faults.end_of(fault)
    if end is None:
        return text
    if isinstance(faults.commands[fault], c.Crash) and time_of(log, end) == time_of(log, fault):
        return f"{text}, with an immediate restart"
    return f"{text}, until {time_of(log, end)}"


def describe_event(log: RunLog, index: int) -> str:
    """Describe the event `index`. For a message, name the fault that affected it."""
    event = log.sim.trace.describe(index, log[index])
    if event.kind == "command":
        return f"Command: {event.summary}"
    if parent := spawner_of(log, index):
        return f"{event.agent} starts, spawned by {log.sim.name_of(log[parent][TARGET])}"
    if not log.is_message(index):
        return describe_cause(event, message=abbreviate(format_event(log.sim, event)))
    content = content_of(log, index)
    received = f"{event.agent} receives {content} from {event.peer}"
    disturbance = log.faults.disturbances.get(index)
    if disturbance is None:
        return received
    if not log.is_delivered(index):
        return f"{event.peer}'s {content} to {event.agent} is {disturbance.verb} {_reason(log, index)}"
    if disturbance.verb == "delayed":
        delay = brief_duration(log[index][TIME] - log[index][SENT])
        return f"{received} after {delay}{_overtaken(log, index, index)}, delayed {_reason(log, index)}"
    if disturbance.verb == "duplicated":
        return f"{received} a second time"
    return f"{received}, {disturbance.verb} {_reason(log, index)}"


def spawner_of(log: RunLog, index: int) -> int:
    """Return the event of another agent that spawned the agent which the event `index` starts, or 0."""
    cause = log[index][CAUSE]
    is_spawned = log[index][KIND] == Kind.START and cause in log and log[index][TARGET] in log.spawned_by(cause)
    return cause if is_spawned and log[cause][TARGET] != NOBODY else 0


def describe_replies(log: RunLog, replies: Sequence[int]) -> str:
    """Return a phrase such as ` after Ack from r1, r1 (duplicated)`, or an empty string without `replies`."""
    disturbances = log.faults.disturbances
    senders = [
        log.sim.names[log[index][SOURCE]] + (f" ({disturbances[index].verb})" if index in disturbances else "")
        for index in replies
    ]
    return f" after {log.label_of(replies[-1])} from {', '.join(senders)}" if replies else ""


def describe_retries(log: RunLog, index: int, retries: Sequence[int]) -> str:
    """Describe the `retries` of the dropped message `index`, of which only the last may have arrived."""
    if not retries:
        return "No retry was found"
    if log.is_delivered(retries[-1]):
        return f"Retry {len(retries):,} arrives at {time_of(log, retries[-1])}{_overtaken(log, index, retries[-1])}"
    return "1 retry is dropped too" if len(retries) == 1 else f"{len(retries):,} retries are dropped too"


def _overtaken(log: RunLog, index: int, arrival: int) -> str:
    count = log.count_overtaking(index, arrival)
    return f", behind {plural(count, 'newer one')}" if count else ""


def _reason(log: RunLog, index: int) -> str:
    """Return a phrase such as `by the partition`. It has the fault's time if the run has several of that type."""
    fault, commands = log.faults.disturbances[index].fault, log.faults.commands
    receiver = log.sim.name_of(log[index][TARGET])
    if not fault:
        left_at = log.sim.lifecycle.departures.get(log[index][TARGET], NEVER)
        if log[index][KIND] == Kind.DROPPED and left_at <= log[index][TIME]:
            return f"because {receiver} has left"
        reasons = {Kind.CUT: "by a partition", Kind.LOST: "by message loss", Kind.HELD: f"while {receiver} is frozen"}
        return reasons.get(Kind(log[index][KIND]), "on arrival")
    if log.faults.crashes_by(fault):
        return f"because {receiver} is down"
    name = _fault_name(commands[fault])
    is_ambiguous = (
        not log.faults.is_message_fault(fault)
        and sum(_fault_name(command) == name for command in commands.values()) > 1
    )
    return f"by the {name} at {time_of(log, fault)}" if is_ambiguous else f"by the {name}"


def _fault_name(command: c.Command) -> str:
    verb = str(command).partition(" ")[0]
    return verb if verb in ("partition", "freeze", "hold") else f"{verb} fault"
