"""The stories of a forgery and of a replay, checked against the run."""

import pytest

from scenarios.security.queries.evidence import evidence_of
from scenarios.security.screen import main_view
from tests.support.first_story import told_by, whole_story
from tests.support.told_stories import check_rewinds_and_replay, press_through, start_demo

RUNS = [
    pytest.param(seed, start_s, marks=pytest.mark.integration if seed < 3 else pytest.mark.slow)
    for seed, start_s in enumerate([10, 0, 4.3, 27, 61] * 2, 1)
]


def marked_case(sim):
    """Return the one decision that the main view marks."""
    rows = zip(main_view(sim).parts[0].roots, reversed(evidence_of(sim).cases), strict=True)
    (case,) = [case for node, case in rows if node.label.endswith("◀")]
    return case


@pytest.mark.parametrize(("seed", "start_s"), RUNS)
def test_a_forgery_fails_the_signature_check_and_a_copy_the_replay_check(seed, start_s):
    driver = start_demo("security", seed)
    sim, stops = driver.sim, press_through(driver, "Forge requests", start_s)
    start = next(stops).told.time

    text, case = next(stops).told.stop.text, marked_case(sim)
    assert f"posed as {sim.names[case.decision.subject]}. {sim.names[case.agent]} rejected its handshake" in text
    assert (case.interference, case.decision.action, case.decision.failed) == ("forged", "a handshake", "signatures")
    assert case.time > start and case.decision.reason == "bad certificate"

    last = next(stops).told
    assert last.is_last and last.stop.tone == "good" and not sim.meters.value("forged accepted")
    start = next(stops).told.time

    text, case = next(stops).told.stop.text, marked_case(sim)
    assert f"“{case.decision.action}” from {sim.names[case.decision.subject]} passed the signature check" in text
    assert (case.interference, case.decision.reason) == ("replayed", "nonce already used") and case.time > start

    last = next(stops).told
    assert last.is_last and last.stop.tone == "good" and not sim.meters.value("replays accepted")
    assert not list(stops)


@pytest.mark.integration
@pytest.mark.parametrize(("first", "params"), [("attack stolen-key", {}), ("attack none", {"signatures": False})])
def test_no_story_is_told_if_a_forgery_can_succeed(first, params):
    assert not told_by("security", f"at 1s {first}; at 2s attack impersonate", 6, **params)


@pytest.mark.integration
@pytest.mark.parametrize(
    ("script", "attack", "check"),
    [
        ("at 5s duplicate 50%", "none", "replay_protection"),
        ("at 5s freeze w-1; at 9s thaw w-1", "none", "replay_protection"),
        ("at 5s attack replay", "none", "replay_protection"),
        ("at 4s crash c-2; at 5s attack impersonate; at 5.01s loss 1%", "replay", "signatures"),
    ],
)
def test_other_faults_make_a_worker_reject_a_request_too(script, attack, check):
    sim, text = whole_story("security", script, 30, attack=attack)
    case = marked_case(sim)
    assert case.decision.failed == check and case.time > 5_000_000 and f"{sim.names[case.agent]} rejected" in text
    assert ("adversary" in text) == bool(case.interference) and "returned to" not in text


@pytest.mark.integration
def test_the_story_ends_if_the_adversary_sees_no_request():
    _, text = whole_story("security", "at 4s partition broker | *; at 5s attack impersonate", 60)
    assert text.endswith("No forgery reached a worker's signature check.")


@pytest.mark.integration
def test_rewinds_and_replays_tell_the_same_story():
    check_rewinds_and_replay("security", 1, ["attack impersonate", "attack replay", "attack impersonate", "crash w-1"])
