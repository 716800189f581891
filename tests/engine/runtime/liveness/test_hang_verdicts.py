"""A run has hung only if it is stuck with all its work and without its faults, and no random draw can free it."""

import pytest

import swarmscope
from engine.runtime.liveness import follow_up
from swarmscope import simulate
from tests.support.luck_and_work import ErasableJob, Impatience, Job, Locks, LongWait, Lottery, Retries
from tests.support.slow_and_stuck import Copy, FlaggedCopy, FruitlessCopy, LazyCopy

pytestmark = pytest.mark.integration

SLOW = {
    "lottery": (Lottery, {}),
    "lottery-rare": (Lottery, {"odds": 10**8}),
    "lottery-rare-high": (Lottery, {"odds": 10**8, "draw": "high"}),
    "lottery-many-wins": (Lottery, {"odds": 10**5, "wins": 20}),
    "guess": (Lottery, {"odds": 2000, "draw": "guess"}),
    "rare-answers": (Retries, {"odds": 10**6}),
    "lucky-round-trip": (Impatience, {}),
    "late-yield": (Locks, {"odds": 150}),
    "long-copy": (FlaggedCopy, {"size": 150}),
    "deadline-in-code": (LongWait, {}),
    "deadline": (LazyCopy, {"size": 900}),
}
HUNG = {
    "ignored-wins": (Lottery, {"bug": True}),
    "jittered-retries": (Retries, {"bug": True}),
    "ignored-answers": (Impatience, {"bug": True}),
    "deadlock-beside-work": (Locks, {"bug": True}),
    "deadlock-beside-endless-work": (Locks, {"bug": True, "is_endless": True}),
    "backoff": (Copy, {"size": 1, "bug": "last-page", "backoff": 2}),
    "fruitless-jobs": (FruitlessCopy, {"counts": True}),
}


def hang(scenario, params=None, **options):
    return simulate(scenario, params or {}, **options).evidence()["hang"]


@pytest.mark.parametrize("until", [1, None])
@pytest.mark.parametrize("name", SLOW)
def test_a_slow_run_is_not_called_stuck(name, until):
    evidence = simulate(*SLOW[name], seed=0, until=until).evidence()
    assert evidence["hang"] is None and "so the run is stuck" not in (evidence["inconclusive"] or "")


@pytest.mark.parametrize("until", [5, None])
@pytest.mark.parametrize("name", HUNG)
def test_a_busy_run_that_achieves_nothing_has_hung(name, until):
    assert hang(*HUNG[name], seed=0, until=until).startswith("without any fault")


def test_a_run_that_needs_luck_is_inconclusive():
    assert "a random draw can still free it" in simulate(*SLOW["lottery-rare"]).evidence()["inconclusive"]


@pytest.mark.parametrize("name", ["lottery", "lottery-rare"])
def test_a_search_reports_no_violation_in_a_run_that_needs_luck(name):
    assert not swarmscope.hunt(*SLOW[name], seed=0, budget=20, jobs=1, faults=["freeze"])


@pytest.mark.parametrize(
    "script",
    [
        "at 0.5s crash server\nat 1s submit",
        "at 1s submit\nat 1s partition client | server\nat 2s heal",
        "at 0.5s deafen\nat 1s submit",
        "at 0.5s loss 100%\nat event 3 submit",
        "at 0.5s crash server\nat 70s submit",
    ],
)
def test_the_repeat_without_faults_keeps_the_work(script):
    assert hang(Job, script=script) is None
    assert hang(Job, {"bug": True}, script=script).endswith("it also gets stuck without faults")


def test_a_command_that_adds_work_does_not_excuse_a_hang():
    assert hang(Job, {"bug": True}, script="at 1s submit").startswith("without any fault")


def test_a_command_that_only_changes_state_may_be_a_fault():
    script = "at 1s submit\nat 2s erase"
    assert simulate(ErasableJob, script=script).evidence()["inconclusive"].endswith("so the run is stuck")
    assert hang(ErasableJob, script=script) is None
    assert hang(ErasableJob, {"bug": True}, script=script)


def test_a_rewound_run_keeps_the_work_of_its_repeat():
    sim = simulate(Job, script="at 0.5s crash server\nat 1s submit")
    sim.restore(sim.checkpoint())
    assert sim.evidence()["hang"] is None


def test_a_command_that_the_scenario_declares_unsafe_excuses_a_hang():
    class Fragile(Job):
        unsafe = ("leave", "submit")

    assert hang(Fragile, {"bug": True}, script="at 1s submit") is None


def test_a_run_whose_fault_explains_its_wait_is_not_followed_up(monkeypatch):
    samples = []
    monkeypatch.setattr(follow_up, "state_marks", lambda sim, *args: samples.append(sim.now) or ())
    sim = simulate("gossip", seed=1, until=10, script="at 0.1s partition 50% | *")
    assert sim.invariant_checker.unmet_promises()
    assert (sim.evidence()["hang"], samples) == (None, [])


@pytest.mark.parametrize("until", [60, None])
@pytest.mark.parametrize("seed", [0, 3])
def test_a_deadlock_is_a_hang_although_another_process_keeps_retrying(seed, until):
    assert "are deadlocked" in hang("negotiation", {"policy": "first-come"}, seed=seed, until=until)
