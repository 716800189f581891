"""The answer about a harm follows from the work that each replay completes. A formula stands in for the replays."""

from time import perf_counter

import pytest

from app.runs.cause_search.harm_gauges import HarmGauge, ReplayReading
from app.runs.cause_search.harm_search import HarmSearch
from app.runs.rewinding.history import History
from engine.base.duration import SECOND
from engine.declarations.work import Work
from engine.judge.harms import Measure, ReportedHarm
from engine.runtime.observers.work_trail import NO_WORK
from engine.tools.explanation.causes.suspects import faults_before
from swarmscope import Agent, Role, Scenario, simulate

CRASH, FREEZE = "the crash of p1, since t=3s", "the freeze of p2, since t=4s"
PERIOD = "done from t=3s to t=8s"


class Idle(Scenario):
    """Two agents do nothing."""

    name, title = "idle", "Idle"
    roles = (Role("p{}", Agent, 2),)


def answer_if(done, monkeypatch, script="at 3s crash p1\nat 4s freeze p2"):
    """Return the answer about a crash and a freeze. `done(has_crash, has_freeze, seed)` is the work of a replay."""
    sim = simulate(Idle, seed=1, script=script, until=8)
    faults = faults_before(sim, sim.events + 1)

    def replay(_, plan):
        yield
        count = done(*[fault.start_event not in plan.omitted for fault in faults], plan.seed_number)
        works = {plan.start: Work("task", "done", 0, 0), 8 * SECOND: Work("task", "done", count, 0)}
        return [ReplayReading(time, work, NO_WORK, frozenset()) for time, work in works.items()]

    monkeypatch.setattr(HarmSearch, "_replay", replay)
    search = HarmSearch(
        History(sim, perf_counter), [HarmGauge(ReportedHarm(Measure.WORK), 3 * SECOND, 8 * SECOND)], faults
    )
    for _ in search.steps():
        pass
    return " ".join(search.answer)


@pytest.mark.parametrize(
    ("done", "answer"),
    [
        pytest.param(
            lambda crash, freeze, seed: 12 if crash else 40,
            f"Cause: {CRASH}. Without it, but with the other faults: 40 tasks {PERIOD}, instead of 12.",
            id="one is needed",
        ),
        pytest.param(
            lambda crash, freeze, seed: 40 - 24 * crash - 4 * freeze,
            f"Cause: {CRASH}. Without it, but with the other faults: 36 tasks {PERIOD}, instead of 12.",
            id="the other explains less than a quarter",
        ),
        pytest.param(
            lambda crash, freeze, seed: 12 if crash or freeze else 40,
            f"Cause: {CRASH}; or {FREEZE}. Each alone is enough. Without them: 40 tasks {PERIOD}, instead of 12.",
            id="each is enough",
        ),
        pytest.param(
            lambda crash, freeze, seed: 12 if (crash and freeze) or (not seed and (crash or freeze)) else 40,
            "The faults cause this together, but no replay showed which of them are needed. "
            f"Without them: 40 tasks {PERIOD}, instead of 12.",
            id="the seeds disagree",
        ),
        pytest.param(
            lambda crash, freeze, seed: 12 if crash and not seed else 40,
            "With other seeds, replays show no clear effect of the faults by t=8s. "
            f"Without them: 40 tasks {PERIOD}, instead of 12.",
            id="luck",
        ),
        pytest.param(
            lambda crash, freeze, seed: 12 if crash else 9,
            f"The run is no better without the faults: 9 tasks {PERIOD}.",
            id="no harm",
        ),
    ],
)
def test_the_answer_follows_from_the_replays(done, answer, monkeypatch):
    assert answer_if(done, monkeypatch) == answer


def test_a_fault_that_is_clear_only_with_other_seeds_is_not_called_unclear(monkeypatch):
    answer = answer_if(lambda crash, seed: 40 - crash * (28 if seed else 1), monkeypatch, "at 3s crash p1")
    assert answer == (
        "The fault has a clear effect with other seeds, but only a small one in this run. "
        f"Without it: 40 tasks {PERIOD}, instead of 39."
    )
