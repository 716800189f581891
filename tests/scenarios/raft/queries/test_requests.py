"""A client's request has a history, from the command that made it to its answer."""

import pytest

from engine.declarations.message_words import message_words
from engine.runtime.events import MESSAGE, TARGET
from engine.tools.explanation.histories.created_items import item_created_by
from engine.tools.explanation.histories.item_entries import mention_in_message
from engine.tools.explanation.histories.item_history import history_of_item
from scenarios.raft.protocol.client import Answer, Redirect
from scenarios.raft.protocol.messages import Appended, Heard, Heartbeat
from tests.support.guilty_faults import demo_with, lines_of
from tests.support.histories import assert_in_order, history_of_line, texts

pytestmark = pytest.mark.integration

PUT = "at 1s put c-1 tea 5"
CUT_OFF = "at 1s partition leader,c-1 | *"


def demo(seed, seconds, *script, **params):
    sim = demo_with("raft", seed, script, params, record=True)
    sim.run(until=seconds)
    return sim


def test_a_write_is_appended_stored_committed_and_answered():
    history = history_of_line(demo(5, 2, PUT), "asks to write")
    assert (history.item, history.state) == ("request 7 of c-1", "answered; committed at index 11")
    assert texts(history) == [
        "c-1 asks to write 5 to tea (request 7).",
        "c-1 sends request 7: write tea.",
        "request from c-1 to s2: 1 sent.",
        "s2 appends it to its log, as leader of term 1.",
        "AppendEntries from s2: 4 sent.",
        "Stored by s3, s4, s1, s5 in term 1.",
        "AppendEntries reply to s2: 4 sent.",
        "s2 marks it as committed, as leader of term 1.",
        "answer from s2 to c-1: 1 sent.",
        "c-1 has the answer to request 7: tea is written.",
    ]


@pytest.mark.parametrize(
    "words",
    [
        "c-1 asks to write 5 to tea (request 7).",
        "s2 deletes 1 conflicting entry from index 11 (request 7 of c-1).",
        "c-1 has the answer to request 7: tea is written.",
    ],
)
def test_events_lead_to_a_write_that_was_deleted_and_retried(words):
    history = history_of_line(demo(5, 3, CUT_OFF, PUT, "at 2s heal"), words)
    assert (history.item, history.state) == ("request 7 of c-1", "answered; committed at index 17")
    assert texts(history)[history.position] == words
    assert_in_order(
        history,
        "s2 appends it to its log, as leader of term 1.",
        "AppendEntries from s2: 4 sent, 4 lost (partition).",
        "c-1 times out and retries at a random server (3 times",
        "s2 deletes 1 conflicting entry",
        "s5 appends it to its log, as leader of term 2.",
        "Stored by s1, s2, s4, s3 in term 2.",
        "s5 marks it as committed",
    )


def test_events_report_only_the_answers_to_the_requests_of_the_user():
    sim = demo(5, 3, PUT, "at 1s get c-1 tea", "at 1s cas c-1 tea 4 6", "at 1s get c-1 {milk}")
    assert [line.text for _, line in lines_of(sim) if "has the answer" in line.text] == [
        "c-1 has the answer to request 7: tea is written.",
        "c-1 has the answer to request 8: tea is 5.",
        "c-1 has the answer to request 9: tea does not have the expected value.",
        "c-1 has the answer to request 10: {milk} has no value.",
    ]


@pytest.mark.parametrize(
    ("script", "params", "state"),
    [
        ([CUT_OFF, PUT], {}, "unanswered; in the log of s2, not known to be committed"),
        ([CUT_OFF, "at 1s get c-1 tea"], {"reads": "read-index"}, "unanswered; the read waits at s2 for a majority"),
        (["at 1s partition c-1 | *", PUT], {}, "unanswered; in no server's log"),
        (["at 1s loss 100% * > c-1", PUT], {}, "unanswered, but committed at index 11"),
        ([CUT_OFF, "at 1s put c-1 milk 1", PUT], {}, "not sent: it waits at c-1 behind request 7"),
        (["at 1s freeze c-1", PUT], {}, "not sent: it waits at c-1"),
    ],
)
def test_the_title_says_where_an_unanswered_request_is(script, params, state):
    assert history_of_line(demo(5, 1.25, *script, **params), " tea").state == state


@pytest.mark.parametrize("fault", [CUT_OFF, "at 1s freeze c-1"])
def test_the_event_of_a_command_leads_to_its_request_even_if_that_must_wait(fault):
    sim, mentions = demo(5, 1, fault), {}
    for key in ("tea", "milk"):
        sim.apply(f"put c-1 {key} 5")
        mentions[key] = item_created_by(sim, sim.series.latest_commands[-1]).mention
    sim.apply("heal" if fault == CUT_OFF else "thaw c-1")
    sim.run(until=3)
    for key, mention in mentions.items():
        assert_in_order(history_of_item(sim, mention), f"write 5 to {key}", f"write {key}.", f"{key} is written")


def test_a_follower_that_stores_it_after_its_restart_stands_below_the_restart():
    history = history_of_line(demo(3, 5, "at 1s crash s1,s2,s3", "at 1s get c-2 tea", "at 3s restart *"), "asks to")
    assert_in_order(history, "Stored by s4 in", "s1 restarted", "Stored by s3, s2, s1 in", "s5 marks it as committed")


def test_a_follower_whose_log_does_not_match_rejects_it_first():
    script = "at 1s crash leader", "at 1s loss 20%", "at 1.1s cas c-1 tea 5 6", "at 3s restart *"
    assert_in_order(history_of_line(demo(2, 5, *script), "queues"), "Rejected by s4, s5: the previous entry does not")


def test_a_snapshot_that_replaces_the_entry_is_a_step():
    sim = demo(5, 5, CUT_OFF, PUT, "at 4s heal", snapshot_every=4)
    assert_in_order(history_of_line(sim, "asks to write"), "s2 appends it", "s2 installs a snapshot", "tea is written")


def test_a_read_that_a_byzantine_server_answers_is_not_lost():
    history = history_of_line(demo(5, 2, "at 1s byzantine s2 answers-alone", "at 1s get c-1 tea"), "asks to read")
    assert_in_order(history, "1 sent, 1 intercepted (s2 was Byzantine).", "c-1 has the answer")


def test_a_reply_leads_to_its_request_and_a_heartbeat_to_none():
    sim = demo(5, 1)
    events = {type(event[MESSAGE]): event for event in sim.trace.ring}
    for kind in (Answer, Redirect):
        event = events[kind]
        history = history_of_item(sim, mention_in_message(sim, event))
        assert history.item == f"request {event[MESSAGE].serial} of {sim.names[event[TARGET]]}"
        assert message_words(kind) in texts(history)[history.position]
    history = history_of_item(sim, mention_in_message(sim, events[Appended]))
    assert texts(history)[history.position].startswith("Stored by")
    assert [mention_in_message(sim, events[kind]) for kind in (Heartbeat, Heard)] == [None, None]


@pytest.mark.parametrize("key", ["request 0 of c-1", "request 99 of c-1", "request 1 of s1", "request 1 of c-9"])
def test_a_request_that_does_not_exist_has_no_details(key):
    sim = demo(5, 0.5)
    assert sim.scenario.detail(sim, key) is None
    assert sim.scenario.detail(sim, "request 1 of c-1") is not None
