"""The explanations of bugs in the textbook protocols, which give no hints. The scripts are results of `hunt`."""

import pytest

from app.runs.cause_search.explainer import Explainer
from engine.tools.explanation.violations.symptom import symptom_of
from tests.bugs.textbook import PROTOCOLS
from tests.support.explanations import assert_tells, checked_summary, played

pytestmark = pytest.mark.integration


def explained(label, invariant, seed, script, seconds):
    """Return the sentences of the summary, followed by the remark."""
    protocol, bug = label.split(":")
    history = played(PROTOCOLS[protocol], {"bug": bug}, seed, script.replace("; ", "\n"), seconds)
    explainer = Explainer(history, symptom_of(history.sim, invariant))
    list(explainer.replay())
    return [*checked_summary(history, invariant), explainer.report().remark]


def test_a_deadlock_shows_the_repeated_messages_and_the_state_that_ignores_them():
    assert_tells(
        explained("ricart-agrawala:no-tie-break", "all-done", 341, "at 2s freeze n1; at 36s thaw *", 50),
        r"n1 receives Request number=7 from n2, \d+ times since .* At the last: .*number 7.* n1 sends nothing$",
        r"Final state of n1 .* Final state of n2 \(timer “retry”\): highest 8; number 7; .*; left 5",
    )


def test_a_stall_follows_the_remaining_entry_of_a_dict():
    script = "at 20s crash consumer; at 118s restart *"
    sentences = explained("outbox:claim-never-expires", "all-published", 0, script, 300)
    assert_tells(
        sentences,
        r"database receives Commit order=(\S+) .* outbox none → \1",
        r"relay's Publish order=\1 to consumer is dropped because consumer is down. No retry was found",
        r"database receives Poll .* outbox includes \[\1: .* sends Claimed orders=none to relay",
    )
    assert sentences[-1].startswith("Final state of database ")


def test_a_stall_without_messages_shows_that_no_timer_is_set():
    script = "at 47s crash b2; at 61s crash b1; at 62s restart *"
    assert_tells(
        explained("snapshots:no-timeout", "all-complete", 19, script, 64),
        r"initiator receives Report snapshot=2 .* sets timer “snapshot”",
        r"Fault: crash b1.* recording \[2\] → none",
        r"Final state of initiator \(no timer\): needed 1; .*reports \[0: 85, 2: 77\]",
    )


def test_a_local_read_shows_the_messages_that_stored_its_result():
    assert_tells(
        explained("cache-leases:caches-late-reply", "linearizable", 23, "", 5),
        "c3 receives Recall number=2 .* recalled 0 → 2",
        "c3 receives Data .*value=1,001 recalls=1 .* cached None →",
        "c3 completes read x → 1001",
    )


def test_a_missed_write_shows_the_event_that_applied_it():
    assert_tells(
        explained("cache-leases:term-from-reply", "linearizable", 1, "at 2s latency 11s server > c2", 39),
        "c2 receives Data .* after 11s.* valid_until .* → 45.795s",
        r"timer “recall” of server expires.* value 1,008 → 3,007.* leases \[2: 36.84s\] → none",
    )


def test_a_step_shows_the_attribute_that_differs_from_the_field_of_its_message():
    assert_tells(
        explained("snapshots:counts-old-marker", "conservation", 1, "at 19s freeze b2; at 59s thaw b2", 60),
        r"b1 receives Marker snapshot=1 .* from b2. State: recording \[2\] → none. Unchanged: snapshot 3\b",
    )


@pytest.mark.parametrize(
    ("seed", "script", "first", "second"),
    [(0, "at 4s freeze initiator; at 59s thaw initiator", "Transfer", "Marker"), (4, "", "Marker", "Transfer")],
)
def test_a_message_that_overtook_one_of_another_type_names_it(seed, script, first, second):
    sentences = explained("snapshots:unordered-markers", "conservation", seed, script, 61)
    assert_tells(sentences, rf"b\d receives {second} .*\. {first} .*, sent earlier, has not arrived")
    assert not any("LinkAck" in text for text in sentences)


def test_a_change_of_a_dict_names_the_lost_entry_and_no_step_is_told_twice():
    sentences = explained("outbox:inbox-expires", "at-most-once", 1, "at 21s loss 50%", 186)
    assert_tells(sentences, r".*inbox gains \[s2-5: ", r".*inbox loses \[s2-5: ", ".*consumer shipped s2-5")
    assert all(text.count(" receives ") <= 1 for text in sentences)


def test_a_crash_without_downtime_says_so_and_no_parameter_is_shown_as_state():
    sentences = explained("ricart-agrawala:forgets-number", "exclusion", 0, "at 2s crash n1; at 2s restart *", 3)
    assert_tells(sentences, r"Fault: crash n1, with an immediate restart \(needed\). State of n1: highest 5 → 0")
    assert_tells(
        sentences, "n3 receives Request number=1 from n1. State unchanged: number 5; highest 5. n3 sends Reply"
    )
    assert not any("forgets-number" in text for text in sentences)


def test_a_broadcast_that_reached_the_others_still_shows_the_copy_that_was_lost():
    assert_tells(
        explained("presumed-abort:no-inquiry", "all-resolved", 931, "at 0s loss 10%; at 77s loss 0%", 77),
        "p2 receives Prepare transaction=5 ",
        "timer “votes” of coordinator expires.* sends Decision transaction=5 outcome=aborted to p1, p2, p3",
        "coordinator's Decision transaction=5 outcome=aborted to p2 is dropped by the loss fault. No retry was found",
    )
