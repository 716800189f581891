"""Search strategies that generate fault schedules. None is best for every bug, so a hunt rotates through them."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress

from msgspec import Struct
from msgspec.structs import replace

from engine.base.duration import MILLISECOND
from engine.base.errors import ParameterError
from engine.base.streams import Stream
from engine.commands.values import quote
from engine.hunt.chains import FaultChain
from engine.hunt.late_messages import LateMessageProbe
from engine.hunt.local import LocalSearch, can_run_locally
from engine.hunt.moves import unreliable_network
from engine.hunt.outages import can_run_outages, run_outages
from engine.hunt.schedule import CorpusEntry, Fault
from engine.hunt.search_space import SearchSpace, TrialSetup
from engine.hunt.trial import Situation, TrialResult, run_faults, run_trial
from engine.simulation import Simulation

LOCAL = "local"
MAX_RANDOM_FAULTS = 5  # also the minimum of a swarm schedule
SWARM_FAULTS_LIMIT = 16  # exclusive
BRANCHES = 4  # continuations of one checkpoint
FULL_SIZE_INTERVAL = 61  # every 61st plan uses the scenario's default size, because some bugs need many agents
PLANS_PER_SETUP = 10  # consecutive plans share a setup, because each new variant needs a survey
CHAIN_MOVES = 4, 10  # the least and the most
FRONTIER_MOVES = 2, 5  # after the state that a continuation starts from


class TrialPlan(Struct, frozen=True):
    """A unit of work: a strategy, the number that seeds its random choices, and the corpus entry to start from."""

    strategy: str
    number: int
    entry: CorpusEntry | None = None
    tries: Mapping[Situation, int] = {}
    """For the local search, the number of sites that it has tried in each situation."""


def run_plan(space: SearchSpace, plan: TrialPlan) -> list[TrialResult]:
    """Run the trials of `plan`. Only the branching, frontier, late and local strategies have more than one."""
    series = LOCAL if plan.strategy == LOCAL else "chain" if plan.strategy in CHAIN_STRATEGIES else "hunt"
    stream = Stream(space.seed, f"{series}/{plan.number}")
    results = _STRATEGIES[plan.strategy](_setup_for(space, plan), plan, stream)
    return [replace(result, strategy=plan.strategy) for result in results]


def _setup_for(space: SearchSpace, plan: TrialPlan) -> TrialSetup:
    """Choose the parameters of `plan`. Blocks of plans alternate between the base setup and a random variant, but
    chains always use a variant."""
    if plan.entry is not None:
        return space.setup(plan.entry.schedule.params)
    block = plan.number // PLANS_PER_SETUP
    if plan.strategy == "late":  # the larger of two, because only a large group has a minority of several agents
        return max(_chain_variant(space, block), _chain_variant(space, block + 1), key=_agent_count)
    if plan.strategy in CHAIN_STRATEGIES:
        return _chain_variant(space, block)
    if plan.number % FULL_SIZE_INTERVAL == FULL_SIZE_INTERVAL - 1:
        with suppress(ParameterError):  # the user's parameters may be valid for small runs only
            if (full_size := space.setup(space.fixed_params)).has_enough_agents:
                return full_size
    return space.random_variant(Stream(space.seed, f"variant/{block}")) if block % 2 else space.base


def _chain_variant(space: SearchSpace, block: int) -> TrialSetup:
    return space.random_variant(Stream(space.seed, f"chain variant/{block}"))


def _agent_count(setup: TrialSetup) -> int:
    return sum(map(len, setup.survey.agents.values()))


def _run_random_trial(setup: TrialSetup, plan: TrialPlan, stream: Stream) -> list[TrialResult]:
    """Inject a few faults of any kind."""
    generator = setup.fault_generator(stream)
    faults = generator.maybe_byzantine_fault() + generator.generate_faults(1 + stream.below(MAX_RANDOM_FAULTS))
    return [setup.run(setup.schedule(stream, faults))]


def _run_swarm_trial(setup: TrialSetup, plan: TrialPlan, stream: Stream) -> list[TrialResult]:
    """Inject many faults of a few kinds, because one kind can undo the effect of another (A. Groce et al., Swarm
    Testing, ISSTA 2012)."""
    kinds = stream.sample(setup.kinds, min(len(setup.kinds), 1 + stream.below(3)))
    generator = setup.fault_generator(stream, kinds)
    faults = generator.generate_faults(MAX_RANDOM_FAULTS + stream.below(SWARM_FAULTS_LIMIT - MAX_RANDOM_FAULTS))
    return [setup.run(setup.schedule(stream, faults))]


def _run_guided_trial(setup: TrialSetup, plan: TrialPlan, stream: Stream) -> list[TrialResult]:
    """Mutate a schedule from the corpus: drop some of its faults, shift some in time, and add new ones."""
    if plan.entry is None:
        return _run_random_trial(setup, plan, stream)
    parent = plan.entry.schedule
    inherited = [fault for fault in parent.faults if fault.at < parent.repair_at and stream.chance(0.85)]
    generator = setup.fault_generator(stream, existing=inherited)
    faults = []
    for fault in inherited:
        if stream.chance(0.3):
            shift = stream.between(-1, 1) * (setup.survey.window >> 4)
            fault = Fault(generator.round_time(max(0, fault.at + shift)), fault.text)
        faults.append(fault)
    faults += generator.maybe_byzantine_fault() or generator.generate_faults(1 + stream.below(2))
    seed = parent.seed if stream.chance(0.7) else None
    return [setup.run(setup.schedule(stream, faults, seed))]


def _run_branching_trials(setup: TrialSetup, plan: TrialPlan, stream: Stream) -> list[TrialResult]:
    """Run a corpus entry up to its note, then try several faults on that agent from one checkpoint. This reaches
    recovery code, which is usually the least tested."""
    if plan.entry is None:
        return _run_random_trial(setup, plan, stream)
    entry = plan.entry
    branch_time = entry.time + 1

    def run_branch(sim: Simulation) -> TrialResult:
        generator = setup.fault_generator(stream, existing=entry.prior_faults)
        faults = [*entry.prior_faults, *generator.targeted_fault(entry.agent, branch_time)]
        faults += generator.generate_faults(stream.below(3), since=branch_time)
        schedule = setup.schedule(stream, faults, sim.seed, branch_time)
        return run_trial(sim, schedule, setup.options, since=branch_time)

    return _run_branches(setup, entry, run_branch)


def _run_branches(
    setup: TrialSetup, entry: CorpusEntry, run_branch: Callable[[Simulation], TrialResult]
) -> list[TrialResult]:
    """Run `entry` up to its time, and then `run_branch` several times from a checkpoint."""
    prefix = replace(entry.schedule, faults=tuple(entry.prior_faults), repair_at=entry.time + 1)
    sim = setup.space.start_simulation(prefix)
    if run_faults(sim, prefix.faults, prefix.repair_at, setup.options) or sim.events > setup.options.max_events:
        return [setup.run(prefix)]
    checkpoint = sim.checkpoint()
    results = []
    for _ in range(BRANCHES):
        sim.restore(checkpoint)
        results.append(run_branch(sim))
        if results[-1].violation:
            break
    return results


def _run_lineage_trial(setup: TrialSetup, plan: TrialPlan, stream: Stream) -> list[TrialResult]:
    """Drop messages that a successful outcome depended on, and add a few other faults."""
    if not setup.survey.lineages:
        return _run_random_trial(setup, plan, stream)
    faults: list[Fault] = []
    lineage = stream.choice(setup.survey.lineages)
    for delivery in stream.sample(lineage, min(len(lineage), 1 + stream.below(3))):
        link = f"{quote(delivery.source)} > {quote(delivery.target)}"
        faults += [Fault(delivery.sent, f"loss 100% {link}"), Fault(delivery.sent + MILLISECOND, f"loss 0% {link}")]
    generator = setup.fault_generator(stream)
    faults += generator.maybe_byzantine_fault() or generator.generate_faults(stream.below(3))
    return [setup.run(setup.schedule(stream, faults, setup.space.seed))]


def _run_outage_trial(setup: TrialSetup, plan: TrialPlan, stream: Stream) -> list[TrialResult]:
    """Cut the busiest agent off for a long time. If that is not possible, inject random faults."""
    return [run_outages(setup, stream)] if can_run_outages(setup) else _run_random_trial(setup, plan, stream)


def _run_chain_trial(setup: TrialSetup, plan: TrialPlan, stream: Stream) -> list[TrialResult]:
    """Run a chain of faults from the start, sometimes on an unreliable network or with a Byzantine agent."""
    generator = setup.fault_generator(stream)
    background = generator.maybe_byzantine_fault() + (unreliable_network(generator) if stream.chance(0.4) else [])
    start = setup.schedule(stream, background)
    chain = FaultChain(setup, setup.space.start_simulation(start), stream, planned=start.faults)
    return [chain.run(stream.between(*CHAIN_MOVES))]


def can_run_handover(setup: TrialSetup) -> bool:
    """Return whether the scenario has titles and is searched with partitions."""
    return bool(setup.space.scenario.titles) and "partition" in setup.kinds


def _run_handover_trial(setup: TrialSetup, plan: TrialPlan, stream: Stream) -> list[TrialResult]:
    """Cut a title holder off while another agent takes over. If that is not possible, run an ordinary chain."""
    if not can_run_handover(setup):
        return _run_chain_trial(setup, plan, stream)
    start = setup.schedule(stream, ())
    return [FaultChain(setup, setup.space.start_simulation(start), stream, planned=start.faults).run_handover()]


def can_delay_messages(setup: TrialSetup) -> bool:
    """Return whether the scenario has titles and is searched with latency faults."""
    return bool(setup.space.scenario.titles) and "latency" in setup.kinds


def _run_late_trials(setup: TrialSetup, plan: TrialPlan, stream: Stream) -> list[TrialResult]:
    """Deliver one agent's messages after the others have moved on. If that is not possible, run an ordinary chain."""
    if not can_delay_messages(setup):
        return _run_chain_trial(setup, plan, stream)
    start = setup.schedule(stream, ())
    return _up_to_violation(LateMessageProbe(setup, setup.space.start_simulation(start), stream, start.faults).trials())


def _run_local_trials(setup: TrialSetup, plan: TrialPlan, stream: Stream) -> list[TrialResult]:
    """Enumerate further faults at the steps of a recovery. If that is not possible, try random faults."""
    if not can_run_locally(setup):
        return _run_random_trial(setup, plan, stream)
    return _up_to_violation(LocalSearch(setup, stream, plan.tries).trials(plan.entry))


def _up_to_violation(trials: Iterable[TrialResult]) -> list[TrialResult]:
    results = []
    for result in trials:
        results.append(result)
        if result.violation:
            break
    return results


def _run_frontier_trials(setup: TrialSetup, plan: TrialPlan, stream: Stream) -> list[TrialResult]:
    """Return to a rare abstract state, and replace the rest of its schedule with several short chains."""
    if plan.entry is None:
        return _run_chain_trial(setup, plan, stream)
    applied = plan.entry.prior_faults

    def run_branch(sim: Simulation) -> TrialResult:
        chain = FaultChain(setup, sim, stream, applied=applied)
        return chain.run(stream.between(*FRONTIER_MOVES), starts_with_move=stream.chance(0.75))

    return _run_branches(setup, plan.entry, run_branch)


_STRATEGIES: dict[str, Callable[[TrialSetup, TrialPlan, Stream], list[TrialResult]]] = {
    "random": _run_random_trial,
    "swarm": _run_swarm_trial,
    "guided": _run_guided_trial,
    "branching": _run_branching_trials,
    "lineage": _run_lineage_trial,
    "outage": _run_outage_trial,
    "chain": _run_chain_trial,
    "frontier": _run_frontier_trials,
    "handover": _run_handover_trial,
    "late": _run_late_trials,
    LOCAL: _run_local_trials,
}

STRATEGIES = tuple(_STRATEGIES)
"""The names of all strategies, in the order of their rotation."""

CORPUS_STRATEGIES = ("guided", "branching")
"""The strategies that start from the corpus entry of a note pair."""

CHAIN_STRATEGIES = ("chain", "frontier", "handover", "late")
"""The strategies that choose faults during the run, and sample abstract states."""

TITLE_STRATEGIES = {"handover": can_run_handover, "late": can_delay_messages}
"""The chain strategies that need titles, each with a function that returns whether it applies to a setup."""

STRATEGY_DESCRIPTIONS = {
    "random": "a few faults of any kind",
    "swarm": "many faults of a few kinds",
    "guided": "mutates a schedule that added coverage",
    "branching": "several faults from one checkpoint",
    "lineage": "drops messages that led to success",
    "outage": "isolates the busiest agent",
    "chain": "reacts to each new leader or event",
    "frontier": "chains from a rare abstract state",
    "handover": "isolates an outgoing leader",
    "late": "delivers outdated messages",
    LOCAL: "every fault at each recovery step",
}
