"""An explanation shows both sides of a conflict, whatever the invariant says about it."""

import pytest

from app.runs.cause_search.explainer import Explainer
from engine.tools.explanation.violations import states
from engine.tools.explanation.violations.symptom import violated
from tests.engine.tools.explanation.violations.support import STALE_RELEASE, Locking
from tests.support.explanations import assert_tells, checked_summary, played

pytestmark = pytest.mark.integration


@pytest.mark.parametrize("seed", range(3))
def test_a_conflict_in_the_memory_has_both_notes_and_the_message_between_them(seed):
    history = played(Locking, {}, seed, STALE_RELEASE, 10)
    token = int(history.sim.invariant_checker.broken["newest-token"].detail.split()[1])
    assert_tells(
        checked_summary(history, "newest-token"),
        f"lock receives Acquire .* granted token={token}\\.",
        rf"lock receives Release token=(?!{token} )\d+ .* State: is_held yes → no. Unchanged: token {token}$",
        f"lock receives Acquire .* granted token={token + 1}\\.",
        f"timer “job” .* worked token={token}\\.",
    )


@pytest.mark.parametrize("seed", range(3))
def test_a_conflict_between_agents_has_the_event_of_each(seed):
    history = played(Locking, {}, seed, STALE_RELEASE, 10)
    sentences = checked_summary(history, "one-worker")
    sim = history.simulation_at(history.sim.invariant_checker.broken["one-worker"].index)
    first, second = sorted([one for one in sim.agents[1:] if one.is_working], key=lambda one: one.token)
    assert_tells(
        sentences,
        f"{first.name} receives Grant token={first.token} .* is_working no → yes",
        f"{second.name} receives Grant token={second.token} .* is_working no → yes",
    )
    assert_tells(sentences, "lock receives Release .* is_held yes → no")


@pytest.mark.parametrize("invariant", ["newest-token", "one-worker"])
@pytest.mark.parametrize("wording", ["no", "w1, w3 and lock disagree on token 1, “Release” and seq {token}"])
def test_rewording_a_violation_changes_nothing(monkeypatch, invariant, wording):
    def explained():
        history = played(Locking, {}, 0, STALE_RELEASE, 10)
        symptom = violated(history.sim, invariant)
        return symptom.detail, Explainer(history, symptom).finish()

    detail, report = explained()
    monkeypatch.setattr(Locking, "wording", wording)
    new_detail, new_report = explained()
    assert new_detail != detail and new_report == report


def test_state_that_is_too_large_to_record_is_not_described(monkeypatch):
    monkeypatch.setattr(states, "MAX_BYTES", 0)
    sentences = checked_summary(played(Locking, {}, 0, STALE_RELEASE, 10), "newest-token")
    assert "worked" in sentences[-1] and not any("State" in text for text in sentences)
