"""Trials whose faults are all chosen before the run. They begin with the simplest schedules."""

from collections.abc import Iterator
from itertools import islice

from msgspec.structs import replace

from engine.base.commands.values import quote
from engine.base.duration import NEVER
from engine.base.streams import Stream
from engine.tools.hunt.faults import BYZANTINE
from engine.tools.hunt.moves import unreliable_network
from engine.tools.hunt.schedule import Fault, Schedule
from engine.tools.hunt.search_space import TrialSetup
from engine.tools.hunt.survey import MAX_DURATION_UNITS, SURVEY_EVENTS, Survey
from engine.tools.hunt.trial import TrialResult

MAX_FAULTS = 7
PLANS_PER_FAULT = 5  # the first trials have one fault, and each such number of them allows one more
UNRELIABLE_NETWORK_CHANCE = 0.5
STEADY_LOSSES = ("10%", "30%", "50%", "50%")
LATE_CHANCE = 0.3  # that the faults begin after the window, if the run lasts longer
LATE_EVENTS_PER_PLAN = 400  # late faults move on through a long run at this pace, so that a short search stays cheap
BUSY_DURATION_UNITS = 2  # of `Survey.time_unit`, in a run whose events continue for as long as a fault lasts
SPARE_UNITS = 2  # a trial may run for this many units more than its longest fault, which begins within the window
MAX_DOUBLINGS = 7  # of the longest duration of a trial's faults
DOUBLING_CHANCE = 0.4  # below one half, so that the longest trials do not take most of the time


def run_random_trial(setup: TrialSetup, stream: Stream, number: int) -> TrialResult:
    """Run the plan `number`. The first plans try each misbehaviour alone, and the others a few faults of any kind."""
    base = setup.space.base
    if misbehaviour := next(islice(_misbehaviours_alone(base), number, None), None):
        schedule = base.schedule(stream, [misbehaviour])
        return base.run(replace(schedule, repair_at=MAX_DURATION_UNITS * base.survey.window))
    is_late = not base.survey.is_whole_run and stream.chance(LATE_CHANCE)
    stretch = base.later_run.choose(stream, LATE_EVENTS_PER_PLAN * number) if is_late else None
    units = _choose_length(setup.survey, stream)
    # Retries can make a fault take many more events than the survey suggests.
    max_events = NEVER if setup.has_window else SURVEY_EVENTS * (units + SPARE_UNITS)
    if stretch is None:
        return setup.run(_schedule(setup, setup.survey, stream, number, units), max_events)
    schedule = _schedule(base, stretch.survey, stream, number, units)
    delay = stretch.start + 1
    faults = tuple(Fault(delay + fault.at, fault.text) for fault in schedule.faults)
    return base.run(Schedule(base.space.seed, base.params, faults, delay + schedule.repair_at), max_events)


def _misbehaviours_alone(setup: TrialSetup) -> Iterator[Fault]:
    """Yield the faults that give each misbehaviour to as many agents as are allowed, from the start.

    These are the first agents of a role, which lead in most protocols, and then the last ones.
    """
    if BYZANTINE not in setup.kinds:
        return
    for step in (1, -1):
        for mode, eligible in setup.survey.eligible_agents.items():
            agents = [
                name
                for role, limit in setup.max_byzantine.items()
                for name in setup.survey.agents.get(role, ())[::step][:limit]
                if name in eligible
            ]
            if agents and mode not in setup.excluded:
                yield Fault(0, f"{BYZANTINE} {','.join(map(quote, sorted(agents)))} {quote(mode)}")


def _schedule(setup: TrialSetup, survey: Survey, stream: Stream, number: int, units: int) -> Schedule:
    """Return a schedule whose faults begin within the window of `survey`, and last up to `units` of its time unit."""
    generator = setup.fault_generator(stream, survey=survey, longest=min(units * survey.time_unit, survey.max_duration))
    faults = generator.maybe_byzantine_fault()
    faults += generator.generate_faults(1 + stream.below(min(MAX_FAULTS, 1 + number // PLANS_PER_FAULT)))
    if number >= PLANS_PER_FAULT and stream.chance(UNRELIABLE_NETWORK_CHANCE):
        faults += unreliable_network(generator, stream.choice(STEADY_LOSSES))
    schedule = setup.schedule(stream, faults)
    # Some faults have no end of their own, and last until the repairs.
    end = generator.choose_end_time(generator.choose_start_time())
    return replace(schedule, repair_at=max(schedule.repair_at, end))


def _choose_length(survey: Survey, stream: Stream) -> int:
    """Choose for how many time units the faults of one trial may last. The longer, the rarer."""
    units = MAX_DURATION_UNITS if survey.is_whole_run else BUSY_DURATION_UNITS
    for _ in range(MAX_DOUBLINGS):
        if not stream.chance(DOUBLING_CHANCE):
            break
        units *= 2
    return units
