"""Long outages of the busiest agent, for scenarios that have a `hunt_window`.

A real program has no titles or notes that tell who leads, and its timeouts are unknown. But a leader usually sends the
most messages, and an outage that lasts for much of the test outlasts most timeouts.
"""

from collections import Counter

from msgspec.structs import replace

from engine.base.commands.values import quote
from engine.base.streams import Stream
from engine.runtime.events import KIND, SOURCE, TARGET, Kind
from engine.simulation import Simulation
from engine.tools.hunt.faults import FaultGenerator
from engine.tools.hunt.moves import unreliable_network
from engine.tools.hunt.schedule import Fault
from engine.tools.hunt.search_space import TrialSetup
from engine.tools.hunt.trial import TrialResult, is_target, run_faults, run_trial

OUTAGE_COUNTS = (1, 1, 2)  # in one trial
BUSIEST_CHANCE = 0.5  # that an outage isolates the busiest agent
PARTIAL_CHANCE = 0.5  # that any other outage cuts one link of the busiest agent, instead of isolating a random agent
UNRELIABLE_NETWORK_CHANCE = 0.5
RECENT_EVENTS = 100  # in which the messages of each agent are counted


def can_run_outages(setup: TrialSetup) -> bool:
    """Return whether the scenario has a `hunt_window` and is searched with partitions."""
    return setup.has_window and "partition" in setup.kinds


def run_outages(setup: TrialSetup, stream: Stream) -> TrialResult:
    """Run a trial in which one agent after another is cut off from its peers, sometimes on an unreliable network."""
    generator = setup.fault_generator(stream)
    background = unreliable_network(generator) if stream.chance(UNRELIABLE_NETWORK_CHANCE) else []
    schedule = replace(setup.schedule(stream, background), repair_at=setup.survey.window)
    sim = setup.space.start_simulation(schedule)
    now = 0
    for start, end in _choose_periods(generator):
        if run_faults(sim, [fault for fault in schedule.faults if fault.at >= now], start, setup.options):
            return setup.run(schedule)
        now = start
        outage = Fault(start, _choose_partition(sim, generator)), Fault(end, "heal")
        schedule = schedule.with_faults([*schedule.faults, *outage])
    return run_trial(sim, schedule, setup.options, since=now)


def _choose_partition(sim: Simulation, generator: FaultGenerator) -> str:
    """Choose a command that isolates an agent, or that separates the busiest agent from one peer.

    After such a partial partition, the peer has stale state, and still reaches enough agents to win an election.
    """
    stream, busiest = generator.stream, busiest_agent(sim)
    peers = [name for name in generator.all_agents if name != busiest]
    if busiest and stream.chance(BUSIEST_CHANCE):
        side = quote(busiest)
    elif busiest and peers and stream.chance(PARTIAL_CHANCE):
        return f"partition {quote(busiest)} | {quote(stream.choice(peers))}"
    else:
        side = generator.choose_agent()
    return f"partition {side} | {generator.all_except([side])}"


def _choose_periods(generator: FaultGenerator) -> list[tuple[int, int]]:
    """Choose the start and end (µs) of each outage. The first quarter of the window is left for an election."""
    stream, window = generator.stream, generator.survey.window
    first = window // 4
    count = stream.choice(OUTAGE_COUNTS)
    share = (window - first) // count
    periods = []
    for earliest in [first + index * share for index in range(count)]:
        start = earliest + stream.below(1 + share // 5)
        end = start + stream.between(share // 3, share * 3 // 4)
        periods.append((generator.round_time(start), generator.round_time(end)))
    return periods


def busiest_agent(sim: Simulation) -> str:
    """Return the name of the agent that has lately sent the most messages to its peers, or "" if none has."""
    senders = Counter(
        event[SOURCE]
        for _, event in sim.trace.ring.newest(RECENT_EVENTS)
        if event[KIND] in (Kind.DELIVER, Kind.ENVELOPE)
        and all(sim.network.is_agent(end) and is_target(sim, end) for end in (event[SOURCE], event[TARGET]))
    )
    return sim.names[senders.most_common(1)[0][0]] if senders else ""
