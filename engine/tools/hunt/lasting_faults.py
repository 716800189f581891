"""Chooses the first fault of a local search: an outage that begins between two messages, and does not end by itself.

Random faults rarely interrupt a broadcast or cut a single link, and they often end before the recovery does.
"""

from collections.abc import Collection, Iterator

from msgspec.structs import replace

from engine.base.commands.values import quote
from engine.base.streams import Stream
from engine.declarations.describe import kind_of
from engine.runtime.events import KIND, MESSAGE, SOURCE, TARGET, TIME, Event
from engine.simulation import Simulation
from engine.tools.hunt.event_faults import DELIVERIES, isolation_command, may_crash
from engine.tools.hunt.schedule import CorpusEntry, Fault
from engine.tools.hunt.search_space import TrialSetup
from engine.tools.hunt.survey import SURVEY_EVENTS
from engine.tools.hunt.trial import is_target, run_faults


def start_with_lasting_fault(setup: TrialSetup, stream: Stream, actions: Collection[str]) -> CorpusEntry:
    """Return a schedule with a random seed, in which an outage begins just before a random message arrives.

    All kinds of message are equally likely. If none of the `actions` causes an outage, the schedule has no such fault.
    """
    schedule = setup.schedule(stream, ())
    sim = setup.space.start_simulation(schedule)
    run_faults(sim, schedule.faults, setup.survey.window, replace(setup.options, max_events=SURVEY_EVENTS))
    deliveries = _deliveries_by_kind(sim)
    if not deliveries:
        return CorpusEntry(schedule, 0)
    event = stream.choice(stream.choice(deliveries))
    commands = list(_outage_commands(sim, event[SOURCE], event[TARGET], actions))
    faults = [Fault(event[TIME], stream.choice(commands))] if commands else []
    return CorpusEntry(schedule.with_faults([*schedule.faults, *faults]), event[TIME])


def _deliveries_by_kind(sim: Simulation) -> list[list[Event]]:
    """Return the deliveries between two agents that faults may affect, grouped by the kind of message."""
    groups: dict[str, list[Event]] = {}
    for event in sim.trace.ring:
        ends = event[SOURCE], event[TARGET]
        if event[KIND] not in DELIVERIES or event[SOURCE] == event[TARGET]:
            continue
        if all(sim.network.is_agent(agent) and is_target(sim, agent) for agent in ends):
            groups.setdefault(kind_of(event[MESSAGE]), []).append(event)
    return list(groups.values())


def _outage_commands(sim: Simulation, source: int, target: int, actions: Collection[str]) -> Iterator[str]:
    """Yield the commands that stop the messages from `source` to `target` until they are undone."""
    sender, receiver = quote(sim.names[source]), quote(sim.names[target])
    if "crash" in actions and may_crash(sim, source):
        yield f"crash {sender}"
    if "isolate" in actions:
        yield isolation_command(sim, source)
        yield isolation_command(sim, target)
        yield f"partition {sender} | {receiver}"
        yield f"partition {sender} > {receiver}"
