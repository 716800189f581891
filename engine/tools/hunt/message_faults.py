"""Rewrites the faults of a counterexample as commands that each name one message by its kind, sender and receiver."""

from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from operator import itemgetter
from typing import NamedTuple

from engine.base.commands import vocabulary as c
from engine.base.commands.values import MessagePattern
from engine.runtime.events import CAUSE, IN_FLIGHT, KIND, MESSAGE, NUMBER, SOURCE, TARGET, TIME, Event, Kind
from engine.runtime.execution.matching import pattern_of_message
from engine.tools.hunt.event_faults import round_up
from engine.tools.hunt.schedule import Fault
from engine.tools.hunt.search_space import SearchSpace
from engine.tools.hunt.trial import TrialResult, repair_commands, run_events

MAX_MESSAGE_FAULTS = 12  # a steady fault that needs more messages is easier to read as it is
EVENTS_PER_READ = 256  # far fewer than the trace keeps
_MESSAGE_KINDS = IN_FLIGHT | {Kind.DROPPED, Kind.HELD}
_DROPS = (c.DropMessage, c.DropMatching)
_DUPLICATES = (c.DuplicateMessage, c.DuplicateMatching)
_DELIVERIES = (c.DeliverMessage, c.DeliverMatching)

MessageFault = tuple[Fault, ...]
"""The commands that together affect one message."""


class MessageLog:
    """The messages of a counterexample, up to the end of its faults. It repeats the run to find them."""

    def __init__(self, space: SearchSpace, counterexample: TrialResult) -> None:
        assert counterexample.violation is not None
        setup = space.setup(counterexample.schedule.params)
        short = setup.outages.short
        self._copy_delays = (short, round_up(short // 4)) if "latency" in setup.kinds else ()
        self._sim = sim = space.start_simulation(counterexample.schedule)
        self._end = counterexample.violation.time
        for line in counterexample.script:
            sim.schedule(line)
        self._script = sim.pending
        events: list[Event] = []
        while sim.events < counterexample.violation.event and (sim.pending or any(repair_commands(sim))):
            before = sim.events
            run_events(sim, min(before + EVENTS_PER_READ, counterexample.violation.event))
            if sim.events == before:
                break
            events += sim.trace.ring.after(before)
        self._times = [0, *(event[TIME] for event in events)]  # by event index
        self._messages = [
            event
            for event in sorted([*events, *sim.calendar], key=itemgetter(NUMBER))
            if event[KIND] in _MESSAGE_KINDS
            and sim.network.is_agent(event[SOURCE])
            and sim.network.is_agent(event[TARGET])
        ]

    @property
    def events(self) -> int:
        """The number of events that were repeated."""
        return self._sim.events

    def drops(self) -> Iterator[list[MessageFault]]:
        """Yield one list with a `drop` for each lost message, at the time at which it is due.

        A name means the oldest such message in flight, so a message that overtakes another keeps its number.
        """
        commands: list[MessageFault] = []
        latest_due: dict[str, int] = {}  # of the messages so far with each name
        for event in self._messages:
            named = str(c.DropMatching(pattern_of_message(self._sim, event)))
            overtakes = event[TIME] < latest_due.get(named, 0)
            latest_due[named] = max(event[TIME], latest_due.get(named, 0))
            if event[KIND] == Kind.LOST and event[TIME] <= self._end:
                commands.append((Fault(event[TIME], str(c.DropMessage(event[NUMBER])) if overtakes else named),))
        yield commands

    def duplicates(self) -> Iterator[list[MessageFault]]:
        """Yield a list with a `duplicate` for each duplicated message, and then some in which the copies are late.

        The command's copy arrives right after the original, while the network gives a copy a delay of its own.
        """
        patterns = [
            (max(1, event[TIME]), pattern_of_message(self._sim, event))
            for event in self._duplicated()
            if event[TIME] <= self._end and event[KIND] not in (Kind.LOST, Kind.CUT)
        ]
        duplicates = [Fault(due - 1, str(c.DuplicateMatching(pattern))) for due, pattern in patterns]
        yield [(duplicate,) for duplicate in duplicates]
        for delay in self._copy_delays:
            deliveries = [Fault(due, str(c.DeliverMatching(pattern, delay))) for due, pattern in patterns]
            yield list(zip(duplicates, deliveries, strict=True))

    def _duplicated(self) -> Iterator[Event]:
        """Yield each message that has a copy."""
        originals: dict[tuple[int, ...], Event] = {}
        for event in self._messages:
            key = event[CAUSE], event[SOURCE], event[TARGET], id(event[MESSAGE])
            original = originals.setdefault(key, event)
            if original is not event and original[KIND] != Kind.HELD:  # a held message arrives again after a thaw
                yield original

    def timed_script(self) -> Iterator[Fault]:
        """Yield the commands of the script. One that has waited for its message gets the time just after the send."""
        for line in self._script:
            if line.at is not None:
                yield Fault(line.at, str(line.command))
            elif line.after is not None and line.after < len(self._times):
                yield Fault(self._times[line.after] + 1, str(line.command))

    def named(self, fault: Fault) -> Iterator[Fault]:
        """Yield copies of a `drop` or `duplicate` with the message's kind and agents in place of its number.

        An older message of that kind may still be in flight, so the second copy waits until the message is due.
        """
        command = fault.command
        if not isinstance(command, c.DropMessage | c.DuplicateMessage):
            return
        if event := next((event for event in self._messages if event[NUMBER] == command.message), None):
            by_kind = c.DropMatching if isinstance(command, c.DropMessage) else c.DuplicateMatching
            text = str(by_kind(pattern_of_message(self._sim, event)))
            yield Fault(fault.at, text)
            yield Fault(event[TIME], text)


class SteadyFault(NamedTuple):
    """A fault that affects messages at random, and the commands on single messages that can replace it."""

    setting: type[c.Command]
    """The command that starts or ends it."""
    replacements: Callable[[MessageLog], Iterator[list[MessageFault]]]
    replaced: tuple[type[c.Command], ...]
    """The commands whose effects `replacements` lists."""


STEADY_FAULTS = (
    SteadyFault(c.SetDuplicate, MessageLog.duplicates, (c.SetDuplicate, *_DUPLICATES, c.DeliverMatching)),
    SteadyFault(c.SetLoss, MessageLog.drops, (c.SetLoss, *_DROPS)),
)


def is_on_message(fault: Fault) -> bool:
    """Return whether `fault` affects a single message."""
    return isinstance(fault.command, (*_DROPS, *_DUPLICATES, *_DELIVERIES))


def has_lone_delivery(faults: Sequence[Fault]) -> bool:
    """Return whether a `deliver` by kind follows no `duplicate`, so that it delays a message and not its copy."""
    copies: Counter[MessagePattern] = Counter()
    for fault in faults:
        match fault.command:
            case c.DuplicateMatching(pattern=pattern):
                copies[pattern] += 1
            case c.DeliverMatching(pattern=pattern):
                copies[pattern] -= 1
                if copies[pattern] < 0:
                    return True
    return False


def has_message_number(fault: Fault) -> bool:
    """Return whether `fault` drops or duplicates a message by its number."""
    return isinstance(fault.command, c.DropMessage | c.DuplicateMessage)


def fewest_faults(
    faults: Sequence[MessageFault], is_enough: Callable[[Sequence[MessageFault]], bool]
) -> Sequence[MessageFault]:
    """Return a short part of `faults` that `is_enough`, as all of them together are.

    Most kinds of message do not matter, so it first removes all faults of one kind and link at a time. It then removes
    halves, quarters and so on, the latest first, because that leaves the run before them unchanged.
    """
    for text in dict.fromkeys(fault[0].text for fault in reversed(faults)):
        if is_enough(others := [fault for fault in faults if fault[0].text != text]):
            faults = others
    size = max(1, len(faults) // 2)
    while faults:
        count = len(faults)
        for end in range(count, 0, -size):
            if is_enough(others := [*faults[: max(0, end - size)], *faults[end:]]):
                faults = others
        is_hopeless = len(faults) > 2 * MAX_MESSAGE_FAULTS * size  # none of that many parts could be removed
        if is_hopeless or (size == 1 and len(faults) == count):
            break
        size = max(1, size // 2)
    return faults
