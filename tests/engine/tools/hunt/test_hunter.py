"""The search finds planted bugs and nothing else, and its counterexamples are short and reproducible."""

import re
from collections.abc import Sequence
from itertools import islice

import pytest

from engine.base.duration import SECOND
from engine.base.errors import SwarmscopeError
from engine.base.streams import Stream
from engine.tools.hunt.faults import KINDS
from engine.tools.hunt.hunter import Hunter
from engine.tools.hunt.schedule import Fault, Schedule
from engine.tools.hunt.search_space import SearchSpace
from engine.tools.hunt.shrinking import Shrinker
from engine.tools.hunt.strategies import FULL_SIZE_INTERVAL, STRATEGIES, STRATEGY_DESCRIPTIONS, TrialPlan, run_plan
from engine.tools.hunt.trial import NO_CODE_RAISES, TrialResult, new_simulation, repair_commands
from scenarios.launch import launch
from scenarios.registry import find
from tests.scenarios.generals.planted import RequiresUnanimity
from tests.scenarios.gossip.planted import CountsAnswers, ForgetsFacts
from tests.scenarios.paxos.planted import ForgetsPromises
from tests.scenarios.pbft.planted import VolatileLastExecuted
from tests.scenarios.raft.planted import CommitsAtOnce
from tests.support.planted import SCENARIOS, Planted, planted_in, with_fault
from tests.support.scenarios import SINGLE


def run_hunt(space: SearchSpace, runs: int, strategies: tuple[str, ...] = STRATEGIES) -> Hunter:
    """Search until there is a violation, for at most `runs` runs."""
    hunter = Hunter(space, strategies)
    for _ in islice(hunter.results(), runs):
        pass
    return hunter


def minimized(space: SearchSpace, runs: int) -> TrialResult:
    hunter = run_hunt(space, runs)
    assert hunter.counterexample is not None
    return Shrinker(space, hunter.counterexample).shrink()


# Results


@pytest.mark.integration
@pytest.mark.parametrize(
    ("scenario", "agent", "invariant", "max_commands"),
    [
        ("gossip", ForgetsFacts, "everybody-hears", 2),
        ("gossip", CountsAnswers, NO_CODE_RAISES, 1),
        ("pbft", VolatileLastExecuted, "total-order", 2),
        ("paxos", ForgetsPromises, "promises-kept", 4),
    ],
)
def test_a_planted_bug_is_found_and_its_script_is_minimized(
    scenario: str, agent: type, invariant: str, max_commands: int
) -> None:
    scenario_class = with_fault(Planted(scenario, agent))
    result = minimized(SearchSpace(scenario_class, {}, invariant=invariant, faults=("crash", "duplicate")), 500)
    assert result.violation is not None and result.violation.invariant == invariant
    assert 1 <= len(result.script) <= max_commands
    sim = launch(scenario_class, result.schedule.params, result.schedule.seed, "\n".join(result.script))
    while sim.events < result.violation.event:  # the script alone causes the violation, at the same event
        assert not sim.failures and invariant not in sim.invariant_checker.broken
        sim.run_to(result.violation.time, 1)
    broken = {*sim.invariant_checker.broken, *([NO_CODE_RAISES] if sim.failures else [])}
    assert invariant in {*broken, *(item["name"] for item in sim.invariants() if not item["holds"])}


@pytest.mark.integration
@pytest.mark.parametrize("scenario", SINGLE)
def test_correct_scenarios_have_no_violation(scenario: str) -> None:
    result = run_hunt(SearchSpace(find(scenario), {}), 20).counterexample
    assert result is None, result


@pytest.mark.slow
@pytest.mark.parametrize("scenario", SINGLE)
def test_correct_scenarios_have_no_violation_in_a_long_search(scenario: str) -> None:
    result = run_hunt(SearchSpace(find(scenario), {}, 1), 400).counterexample
    assert result is None, result


@pytest.mark.integration
def test_the_same_seed_gives_the_same_search() -> None:
    first, again = (run_hunt(SearchSpace(find("gossip"), {}, 5), 50) for _ in range(2))
    assert (first.runs, first.events, first.coverage) == (again.runs, again.events, again.coverage)
    assert run_hunt(SearchSpace(find("gossip"), {}, 6), 50).events != first.events


def test_every_strategy_has_a_description_for_the_search_screen() -> None:
    assert tuple(STRATEGY_DESCRIPTIONS) == STRATEGIES


@pytest.mark.parametrize("strategy", STRATEGIES)
def test_every_strategy_finds_an_easy_bug(strategy: str) -> None:
    space = SearchSpace(with_fault(Planted("gossip", CountsAnswers)), {})
    assert run_hunt(space, 400, (strategy,)).counterexample is not None


@pytest.mark.integration
def test_only_the_named_invariant_is_checked() -> None:
    space = SearchSpace(with_fault(Planted("gossip", CountsAnswers)), {}, invariant="everybody-hears")
    assert run_hunt(space, 100).counterexample is None


# Fault schedules and variants


def random_schedules(space: SearchSpace, schedules: int = 300) -> list[list[Fault]]:
    return [space.base.fault_generator(Stream(number, "test")).generate_faults(6) for number in range(schedules)]


@pytest.mark.integration
def test_byzantine_agents_stay_within_the_limit() -> None:
    def byzantine_replicas(**options):
        schedules = random_schedules(SearchSpace(find("pbft"), {}, **options))
        return [{f.text.split()[1] for f in faults if f.text.startswith("byzantine r")} for faults in schedules]

    replicas = byzantine_replicas()
    assert max(map(len, replicas)) == 1 and len(set().union(*replicas)) == 4
    assert max(map(len, byzantine_replicas(byzantine=2))) == 2


def test_byzantine_faults_need_a_declared_or_requested_limit() -> None:
    assert "byzantine" not in SearchSpace(find("gossip"), {}).base.kinds
    assert "byzantine" in SearchSpace(find("gossip"), {}, byzantine=1).base.kinds


@pytest.mark.integration
def test_unsafe_faults_are_injected_only_on_request() -> None:
    assert {"leave", "skew"}.isdisjoint(SearchSpace(find("auction"), {}).base.kinds)
    assert SearchSpace(find("auction"), {}, faults=("leave", "skew")).base.kinds == ["leave", "skew"]
    eclipses = random_schedules(SearchSpace(find("pow"), {}, faults=("eclipse",)), 5)
    assert all(item.text.startswith("eclipse miner-") for faults in eclipses for item in faults)


@pytest.mark.integration
@pytest.mark.parametrize("scenario", SCENARIOS)
def test_every_generated_fault_is_a_valid_command(scenario: str) -> None:
    space = SearchSpace(find(scenario), {}, faults=KINDS, byzantine=1)
    sim = new_simulation(space.scenario, Schedule(0, space.base.params))
    for faults in random_schedules(space, 100):
        for item in faults:
            sim.schedule(item.text, at=item.at)


@pytest.mark.integration
def test_some_trials_have_full_size_and_each_trial_changes_the_progress_value() -> None:
    space = SearchSpace(find("gossip"), {"rumours": 1})
    full_size = run_plan(space, TrialPlan("random", FULL_SIZE_INTERVAL - 1))[0].schedule
    assert full_size.params == {"rumours": 1}
    progress = space.progress()
    small = run_plan(space, TrialPlan("random", 0))[0].schedule
    assert small.params == {"agents": 6, "rumours": 1}
    assert space.progress() != progress
    run_plan(space, TrialPlan("random", FULL_SIZE_INTERVAL - 1))
    progress = space.progress()
    space.base.run(small)
    assert space.progress() != progress


def test_full_size_is_skipped_if_it_has_too_few_agents() -> None:
    space = SearchSpace(find("generals"), {"generals": 4})
    assert run_plan(space, TrialPlan("random", FULL_SIZE_INTERVAL - 1))[0].schedule.params["m"] == 1


def variants(space: SearchSpace, name: str) -> set[object]:
    return {space.random_variant(Stream(number, "test")).params.get(name) for number in range(30)} - {None}


def gossip_with(**declared: tuple[str, ...]) -> type:
    return type("Declaring", (find("gossip"),), declared)


@pytest.mark.integration
def test_parameters_are_varied_unless_they_are_fixed() -> None:
    scenario_class = gossip_with(hunt_variations=("mode", "fanout=2,3"))
    assert variants(SearchSpace(scenario_class, {}), "mode") == {"push", "pull", "push-pull"}
    assert variants(SearchSpace(scenario_class, {}), "fanout") == {2, 3}
    assert variants(SearchSpace(scenario_class, {"mode": "pull"}), "mode") == {"pull"}


@pytest.mark.integration
def test_unsafe_values_are_used_only_on_request() -> None:
    scenario_class = gossip_with(hunt_variations=("mode", "trust"), unsafe=("mode=push,pull",))
    assert variants(SearchSpace(scenario_class, {}), "mode") == {"push-pull"}
    assert variants(SearchSpace(scenario_class, {"mode": "push"}), "trust") == {True, False}


@pytest.mark.integration
def test_an_unsafe_combination_is_used_only_if_both_parts_are_requested() -> None:
    scenario_class = gossip_with(hunt_variations=("mode",), unsafe=("skew mode=push",))
    assert "skew" in SearchSpace(scenario_class, {}).base.kinds and "push" in variants(
        SearchSpace(scenario_class, {}), "mode"
    )
    assert "skew" not in SearchSpace(scenario_class, {"mode": "push"}).base.kinds
    assert "push" not in variants(SearchSpace(scenario_class, {}, faults=("skew",)), "mode")
    assert SearchSpace(scenario_class, {"mode": "push"}, faults=("skew",)).base.kinds == ["skew"]


@pytest.mark.parametrize(
    ("varied", "message"),
    [("mood", "no parameter 'mood'"), ("fanout", "list its values"), ("fanout=0", "fanout must be 1 to 100")],
)
def test_an_invalid_varied_declaration_is_rejected(varied: str, message: str) -> None:
    with pytest.raises(SwarmscopeError, match=message):
        SearchSpace(gossip_with(hunt_variations=(varied,)), {})


def test_user_parameters_override_the_suggested_ones() -> None:
    assert (
        len(SearchSpace(find("voting"), {"voters": 3}).base.survey.agents["voter"]) == 3
    )  # fewer than the hunted weights
    assert len(SearchSpace(find("generals"), {"m": 2}).base.survey.agents["general"]) == 7
    assert SearchSpace(find("generals"), {"generals": 3}).base.params["m"] == 1


@pytest.mark.integration
def test_minimization_keeps_enough_agents_for_the_correct_protocol() -> None:
    result = minimized(
        SearchSpace(with_fault(Planted("generals", RequiresUnanimity)), {}, faults=("byzantine",), invariant="IC2"), 500
    )
    correct = launch(find("generals"), result.schedule.params, result.schedule.seed, "\n".join(result.script))
    correct.finish()
    assert not correct.invariant_checker.broken


@pytest.mark.integration
def test_minimization_keeps_only_the_necessary_variant() -> None:
    space = SearchSpace(gossip_with(hunt_variations=("protocol=rumour", "partner=any"), unsafe=("leave",)), {})
    params = {**space.base.params, "protocol": "rumour", "partner": "any"}
    found = space.setup(params).run(Schedule(0, params, (Fault(0, "crash a-06"),), 30_000_000))
    result = Shrinker(space, found).shrink()
    assert result.schedule.params["protocol"] == "rumour" and "partner" not in result.schedule.params


@pytest.mark.integration
def test_existing_byzantine_agents_count_towards_the_limit() -> None:
    setup = SearchSpace(find("pbft"), {}).base
    for number in range(10):
        byzantine = setup.fault_generator(
            Stream(number, "test"), existing=[Fault(0, "byzantine r2 silent")]
        ).byzantine_agents
        assert [name for role, name in byzantine if role == "replica"] == ["r2"]


@pytest.mark.integration
@pytest.mark.parametrize(
    ("scenario", "params", "seed", "faults", "repair_at"),
    [
        ("scaling", {"routing": "two-choices", "kinds": 2}, 0, {0: "kill 2", 2: "spike x3 for 20s"}, 28),
        ("pow", {"latency": 2.0}, 22, {111: "skew miner-4 +20%"}, 225),
        ("messaging", {"pattern": "queue", "delivery": "exactly-once"}, 0, {1: "tell a-02 b-1 tea"}, 2),
        ("messaging", {"agents": 2, "steps": True}, 0, {8: "crash coffee-words", 10: "crash role:endpoint"}, 102),
    ],
    ids=[
        "a backlog that shrinks slowly",
        "a block in flight at each check",
        "a message for a broker is not a task",
        "an order that cannot be returned",
    ],
)
def test_slow_recovery_is_not_a_liveness_violation(
    scenario: str, params: dict, seed: int, faults: dict[int, str], repair_at: int
) -> None:
    setup = SearchSpace(find(scenario), params).base
    scheduled = tuple(Fault(at * SECOND, text) for at, text in faults.items())
    assert setup.run(Schedule(seed, setup.params, scheduled, repair_at * SECOND)).violation is None


def test_repairs_end_every_fault() -> None:
    sim = launch("pbft", {}, 0)
    script = (
        "crash r0",
        "freeze r1",
        "partition r2 | *",
        "loss 10%",
        "duplicate 5% r1 > r2",
        "latency 1s",
        "slow r3 4x",
        "skew r2 +5%",
        "skew r1 -3s",
        "byzantine r3 silent",
        "bandwidth 1kB/s",
    )
    for text in script:
        sim.apply(text)
    repairs = list(repair_commands(sim))
    assert repairs[0] == "heal" and repairs[-1] == "restart *"
    for text in repairs:
        sim.apply(text)
    assert len(repairs) == len(script) and not list(repair_commands(sim))


# Planted bugs


def is_short(script: Sequence[str]) -> bool:
    """Return whether `script` has at most six commands. Faults of single messages replace one, so they count as one."""
    on_messages = [line for line in script if " > " in line and re.search(" (drop|duplicate|deliver) [a-z]", line)]
    return len(script) - len(on_messages) + bool(on_messages) <= 6


def minimized_script(space: SearchSpace, counterexample: TrialResult, *, is_complete: bool) -> Sequence[str]:
    """Minimize `counterexample`. Unless `is_complete`, stop as soon as a short script is confirmed."""
    shrinker = Shrinker(space, counterexample, lambda: is_complete or not is_short(shrinker.confirmed.script))
    return shrinker.shrink().script


@pytest.mark.slow
@pytest.mark.parametrize("scenario", SCENARIOS)
def test_nine_in_ten_planted_bugs_are_found_and_minimized_to_six_commands(scenario: str) -> None:
    missed, planted = [], [item for item in planted_in(scenario) if not item.is_hard]
    for item in planted:
        space = SearchSpace(with_fault(item), {})
        result = run_hunt(space, 6_000).counterexample
        if result is None:
            missed.append(item.name)
        else:
            script = minimized_script(space, result, is_complete=item is planted[0])
            assert is_short(script), (item.name, script)
    assert 10 * len(missed) <= len(planted), missed


@pytest.mark.parametrize("scenario", SCENARIOS)
def test_planted_bugs_have_distinct_descriptions(scenario: str) -> None:
    result = planted_in(scenario)
    assert (
        len({item.name for item in result})
        == len(result)
        >= (10 if scenario in ("pbft", "pow", "auction", "scaling", "gossip", "raft") else 5)
    )


@pytest.mark.slow
def test_minimization_keeps_only_the_necessary_repairs() -> None:
    params = {"servers": 4, "clients": 3, "rate": 20.0, "keys": 1, "batch": 1, "membership": "joint"}
    space = SearchSpace(with_fault(Planted("raft", CommitsAtOnce)), {**params, "election_timeout": "60ms-120ms"})
    faults = {0: "skew s4 +20%", 95_000: "add-server", 180_000: "partition s2 | *", 354_000: "slow * 4x"}
    result = space.base.run(Schedule(13, space.fixed_params, tuple(Fault(*item) for item in faults.items()), 1_626_000))
    assert "at 1.626s skew * +0%" in result.script
    assert len(Shrinker(space, result).shrink().script) <= 6 < len(result.script)
