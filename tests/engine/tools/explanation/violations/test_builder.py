"""The explanations of planted bugs in the featured scenarios. The scripts are minimized results of `hunt`."""

import pytest

from app.runs.cause_search import explainer
from engine.tools.explanation.violations.symptom import symptom_of, violated
from scenarios.catalog import FEATURED
from scenarios.registry import find
from tests.support.explanations import assert_tells, checked_summary, played
from tests.support.planted import planted_in, with_fault

pytestmark = pytest.mark.integration

PBFT_PARAMS = {"requests": 8, "rate": 2.0, "checkpoint_interval": 2, "clients": 1}
POW_PARAMS = {"miners": 4, "mining": "sampled", "transactions": 0.1}

RUNS = {
    "gossip": ("CutsShort", {"agents": 6, "rumours": 2}, 406, "at 0s duplicate 100%", 4),
    "auction": ("HoldsForEver", {"contractors": 3, "tasks": 6}, 307, "at 3s freeze m-1", 10),
    "pow": ("KeepsStaleRewards", POW_PARAMS, 778, "", 25),
    "pbft": ("OmitsPreparedSet", PBFT_PARAMS, 967, "at 1s partition r0 | *", 2),
    "scaling": ("LetsGoTooSoon", {"horizon": 10.0}, 0, "at 7s crash role:worker\nat 24s restart *", 29),
}

# The first pattern matches the invariant's own description, and the others refer to what it names.
EXPECTED = {
    "gossip": (
        r"(\S+) received (\S+) as “(.*)”; others hold “(.*)”",
        "Fault: duplicate 100%",
        r'\1 receives PullReply .* text="\3"',
    ),
    "auction": (
        r"(\S+) starts (\S+) while (\S+) still holds it",
        r"\3 receives accept-proposal .* started task=\2",
        "Fault: freeze m-1",
        r"\3's interim-report task=\2 .* to m-1 is queued by the freeze",
        r".*\2 re-awarded to \1",
        r"\1 receives accept-proposal task=\2",
    ),
    "pow": (
        r"(\S+) counts",
        r"\1 receives block hash=(\w+) .* new-tip block=\2 height=3",
        r"\1 receives block hash=(\w+) .* Reorg on \1: \S+ #3 → \S+ #4",
    ),
    "pbft": (
        r"the view-change of (\S+) omits the committed seq (\d+)",
        "Fault: partition r0",
        r"\S+ \S+ view=0 seq=\2 .* to \1 is dropped by the partition",
        r".*: executed seq=\2",
        r".*\1 timed out",
    ),
    "scaling": (
        r"(\S+) leaves with 1 task",
        "Fault: crash role:worker .* until 24.000s",
        r"\1 receives AssignTask task=(\d+)",
        r"\1 receives Terminate .* unfinishedTasks=\[\2\]",
    ),
}


def run_with_bug(scenario, name, *run):
    return played(with_fault(next(bug for bug in planted_in(scenario) if bug.agent.__name__ == name)), *run)


@pytest.mark.parametrize("scenario", FEATURED)
def test_a_planted_bug_is_explained(scenario):
    history = run_with_bug(scenario, *RUNS[scenario])
    invariant, violation = next(iter(history.sim.invariant_checker.broken.items()))
    assert_tells([violation.detail, *checked_summary(history, invariant)], *EXPECTED[scenario])


def test_among_many_faults_without_verdicts_the_summary_keeps_those_of_involved_and_byzantine_agents():
    others = "".join(f"at {second}s skew a-03 +{second}ms\n" for second in range(1, 5))
    script = f"at 0s crash a-01\nat 0s byzantine a-02 withhold:push\n{others}at 5s restart a-01"
    history = run_with_bug("gossip", "ForgetsFacts", {"agents": 3, "rumours": 2}, 0, script, 6)
    explanation = explainer.Explainer(history, violated(history.sim, "state-is-durable"))
    list(explanation.replay())
    summary, details, remark, *_ = explanation.report(with_list=False)
    assert_tells([step.text for step in summary], "Fault: crash a-01, until 5.000s", "Fault: byzantine a-02")
    assert (
        remark
        == f"The summary omits {sum('skew' in step.text for step in details if step not in summary)} other commands."
    )
    faults = [text for _, text in explanation.finish(with_list=False).summary if text.startswith("Fault")]
    assert len(faults) == 1 and faults[0].startswith(
        "Fault: crash a-01, until 5.000s (needed). State of a-01: facts [f1"
    )


def test_an_overdue_invariant_is_explained_with_the_faults():
    history = played(find("gossip"), {"agents": 3}, 0, "at 0s partition a-01 | *", 20)
    (invariant,) = history.sim.invariant_checker.unmet_liveness()
    summary = explainer.Explainer(history, symptom_of(history.sim, invariant)).finish().summary
    assert_tells([step.text for step in summary], "Fault: partition a-01", ".* dropped by the partition")


def test_an_explanation_says_when_it_lacks_the_start_of_the_run(monkeypatch):
    monkeypatch.setattr(explainer, "MAX_EVENTS", 50)
    history = run_with_bug("auction", *RUNS["auction"])
    symptom = violated(history.sim, "one-award")
    explanation = explainer.Explainer(history, symptom).finish()
    assert explanation.summary[-1].event.index == symptom.index
    start = history.event(symptom.index - 49).time / 1e6
    assert explanation.remark == (
        f"Events before {start:.3f}s were not examined. The last command before then was “at 3s freeze m-1”."
    )


def test_a_violated_guarantee_is_explained_with_its_operations():
    history = played(find("quorum"), {"r": 1, "w": 1}, 2, "at 1s loss 30%", 10)
    detail = history.sim.invariant_checker.broken["read-your-writes"].detail
    sentences = [detail, *checked_summary(history, "read-your-writes")]
    violation = r"(\S+): read (\S+) → (\S+), although it had since written (\S+)"
    assert_tells(sentences, violation, r"\1 completes write \2 \4", r"\1 completes read \2 → \3")
    assert_tells(sentences, violation, "Fault: loss", r"\1's Put key=\2 .* is dropped by the loss fault")
