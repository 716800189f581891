"""The suggested faults come from the run, so they work after a change of any choice or of the size."""

from contextlib import suppress

import pytest

from app.runs.live.launch import start_session
from app.runs.live.session import Session
from app.ui.guides.effects import WARM_UP_S, advance, apply_command, virtual_duration, watch_conditions
from app.ui.guides.repairs import repair_since
from app.ui.guides.walkthrough import Walkthrough
from engine.base.duration import NEVER
from engine.base.errors import CommandError, SwarmscopeError
from engine.declarations.params import NetworkParams, named_values, read_params, specs
from engine.runtime.topology.placement import size_parameters
from scenarios.catalog import FEATURED
from scenarios.guides import declared_faults, demo_runs, suggested_faults
from scenarios.launch import launch_sides, read_script
from scenarios.pow.queries.cluster import hash_power_shares
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find, names
from tests.support.app import Clock

pytestmark = pytest.mark.usefixtures("few_samples")

SEED = 1
SMALL_SIZE = 3
STEP_PAUSE_S = 5  # on the screen
DEPEND_ON_LUCK = ("pow",)  # even a majority can lose a race, but rarely with two of three seeds


def params_of(kind, change):
    """Return the demo's parameters with `change`. Mining is sampled, because hashing would take most of the time."""
    faster = {"mining": "sampled"} if "mining" in kind.Params.__struct_fields__ else {}
    return with_preset(kind, DEMO, faster | change)


def changes_of(name):
    """Yield each change of one parameter of the demo: its name, its value, and whether it is cheap enough for CI."""
    kind = find(name)
    demo = params_of(kind, {})
    values, sizes = named_values(read_params(kind.Params, demo)), size_parameters(kind, demo)
    for spec in specs(kind.Params):
        current = values.get(spec.name)
        if spec.name in sizes:
            large = min(int(spec.high), max(4 * current, 2))
            others = {SMALL_SIZE: False, large: False, int(spec.low): True}
        else:
            choices = (True, False) if isinstance(current, bool) else spec.choices
            others = dict.fromkeys(choices, spec.name not in NetworkParams.__struct_fields__)
        yield from [(spec.name, value, is_cheap) for value, is_cheap in others.items() if value != current]


def cases(scenarios):
    return [
        pytest.param(
            name,
            {parameter: value},
            id=f"{name}-{parameter}={value}",
            marks=pytest.mark.integration if is_cheap else pytest.mark.slow,
        )
        for name in scenarios
        for parameter, value, is_cheap in changes_of(name)
    ]


def launch_changed(kind, change):
    try:
        return launch_sides(kind, params_of(kind, change), SEED)[1:]
    except SwarmscopeError as error:
        pytest.skip(f"this value needs another change too: {error}")


def start_walkthrough(name, change, script="", seed=SEED):
    """Return the run, and its walkthrough after the warm-up."""
    kind = find(name)
    commands = tuple(read_script(script, kind))
    driver = start_session(Session(name, params_of(kind, change), seed, script=commands, paused=True), Clock())
    driver.go_to_time(virtual_duration(kind, WARM_UP_S))
    return driver, Walkthrough(driver)


def take_every_offer(walkthrough):
    """Return the verdict on each step by its effect. That of a story is `seen`, unless a stop did not come in time."""
    verdicts, sim = {}, walkthrough._driver.sim
    while walkthrough.offer:
        awaited = sim.fault_log.stories.next_stage
        walkthrough.advance()
        assert sim.sample_error is None
        if walkthrough.effect:
            step, verdict = walkthrough.effect
            verdicts[step.effect] = verdict
        elif walkthrough.turn and walkthrough.turn.step:
            is_missed = awaited and sim.fault_log.stories.stops[-1].is_missed
            verdicts[walkthrough.turn.step.effect] = "missed" if is_missed else "seen"
    return verdicts


def unseen_effects(name, change, seed):
    """Take every offer, check that no lasting fault remains, and return the effects that were not seen."""
    driver, walkthrough = start_walkthrough(name, change, seed=seed)
    verdicts = take_every_offer(walkthrough)
    assert verdicts
    assert [span for span in driver.sim.fault_log.spans.active() if span.start.command and span.due == NEVER] == []
    return [effect for effect, verdict in verdicts.items() if verdict != "seen"]


@pytest.mark.parametrize(("name", "change"), cases([name for name in names() if name not in FEATURED]))
def test_every_offered_fault_and_its_repair_are_accepted(name, change):
    kind = find(name)
    runs = launch_changed(kind, change)
    for fault in suggested_faults(kind, runs):
        events = [sim.events for sim in runs]
        for step in fault.steps():
            advance(kind, runs, STEP_PAUSE_S)
            watch_conditions(kind, runs, f"{step.causes};{step.stops}")
            apply_command(kind, runs, step.command)
        if repair := repair_since(runs, events):
            apply_command(kind, runs, "\n".join(repair.commands))
        assert repair_since(runs, events) is None


@pytest.mark.parametrize(
    ("name", "change"),
    [
        *cases(FEATURED),
        pytest.param("gossip", {"agents": 100, "mode": "push"}, marks=pytest.mark.slow),
        pytest.param("auction", {"contractors": 100}, marks=pytest.mark.slow),
        pytest.param("pow", {"interval": 60}, marks=pytest.mark.slow),
        pytest.param("pbft", {"timeout": 20}, marks=pytest.mark.integration),
    ],
)
def test_every_offered_fault_of_a_featured_scenario_has_its_effect_and_is_repaired(name, change):
    assert declared_faults(find(name), launch_changed(find(name), change))
    unseen = unseen_effects(name, change, SEED)
    if unseen and name in DEPEND_ON_LUCK:
        unseen = unseen_effects(name, change, SEED + 1) + unseen_effects(name, change, SEED + 2)
    assert unseen == []


@pytest.mark.integration
@pytest.mark.parametrize(
    ("change", "script", "share"), [({"hashpower": "zipf"}, "", 0.046), ({}, "at 1s hashpower miner-8 0.02", 0.02)]
)
def test_a_miner_gets_its_earlier_hash_power_back(change, script, share):
    driver, walkthrough = start_walkthrough("pow", change, script)
    assert f"miner-8 mines fewer blocks. It has {share:.1%} of the hash power again." in take_every_offer(walkthrough)
    assert hash_power_shares(driver.sim)[driver.sim.ids["miner-8"]] == pytest.approx(share, abs=1e-4)


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "command", "effect"),
    [("scaling", "switch policy fixed", "The queue grows"), ("gossip", "leave a-05", "a-06 alters the text")],
)
def test_the_offers_follow_a_change_during_the_run(name, command, effect):
    driver, walkthrough = start_walkthrough(name, {})
    driver.apply(*read_script(command, find(name)))
    assert [verdict for text, verdict in take_every_offer(walkthrough).items() if effect in text] == ["seen"]


@pytest.mark.integration
@pytest.mark.parametrize("direction", [1, -1])
@pytest.mark.parametrize("name", names())
def test_a_run_has_suggestions_however_many_agents_have_left(name, direction):
    kind = find(name)
    runs = demo_runs(kind, SEED)
    for agent in runs[-1].names[::direction]:
        with suppress(CommandError):  # some agents cannot leave
            runs[-1].apply(f"leave {agent}")
        assert suggested_faults(kind, runs)
    assert len(runs[-1].present()) < len(runs[-1].names)
