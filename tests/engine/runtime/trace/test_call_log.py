"""The call log orders nested calls, survives a rewind, and filters its rows."""

import pytest

from engine.base.viewdata.attachments import Attachment, Attachments
from engine.base.viewdata.main_view import CallMessage, CallRow
from engine.runtime.trace import call_log
from engine.runtime.trace.call_log import CallLog


def log_of(*rows):
    log = CallLog()
    for row in rows:
        log.add(row)
    return log


def call(key, start=0, name="search", **fields):
    return CallRow(key, start, start + 1, "client", name, **fields)


def matches(log, text, attachments=None):
    return "".join(row.key for row in log.view(0, attachments).filter_rows(text)[0].rows)


def test_children_follow_their_parent_even_if_it_arrives_last():
    log = log_of(call("c", 3, parent="b"), call("x", 2), call("b", 1, parent="a"), call("a", 0))
    assert [(row.key, row.depth) for row in log.rows] == [("a", 0), ("b", 1), ("c", 2), ("x", 0)]


def test_a_cycle_of_parents_loses_no_row():
    log = log_of(call("a", parent="b"), call("b", parent="a"), call("c", parent="c"))
    assert [row.key for row in log.rows] == ["a", "b", "c"]


def test_a_restored_log_has_none_of_the_later_changes():
    log = log_of(call("a"))
    state = log.state()
    log.update("a", status="error")
    log.add(call("b"))
    log.load(state)
    assert log.rows == (call("a"),) and log.get("b") is None


@pytest.mark.parametrize(
    ("text", "keys"),
    [
        ("tool=pay", "bc"),
        ("error", "b"),
        ("text=error", "ab"),
        ("outcome=429", "b"),
        ("oslo", "a"),
        ("pay -retry", "b"),
    ],
)
def test_a_filter_chooses_by_tool_outcome_or_text(text, keys):
    log = log_of(
        call("a", messages=(CallMessage("Reply", 0, '{"city":"Oslo","isError":false}'),)),
        call("b", name="pay", status="error", outcome="HTTP 429", result="an error"),
        call("c", name="pay", attempt=2),
    )
    assert matches(log, text) == keys


def test_a_filter_sees_later_changes_and_attachments():
    log, attachments = log_of(call("a", messages=(CallMessage("Reply", 0, attachment="1"),)), call("b")), Attachments()
    assert matches(log, "oslo", attachments) == ""
    attachments.add("1", Attachment("Oslo"))
    assert matches(log, "oslo", attachments) == "a"
    log.update("b", result="Oslo")
    assert matches(log, "oslo", attachments) == "ab"


def test_typing_and_deleting_a_filter_gives_the_same_matches_as_a_new_search():
    rows = [
        call("a", result="no error", messages=(CallMessage("Reply", 0, attachment="1"),)),
        call("b", name="pay", status="error"),
        call("c", name="payout", result="errors in Oslo"),
    ]
    for text in ("errors", "tool=payo -oslo", "-payout", "oslo error"):
        log, attachments = log_of(*rows), Attachments()
        for step, length in enumerate([*range(len(text)), *range(len(text), 0, -1)]):
            if step == 3:
                attachments.add("1", Attachment("Oslo payout"))
            typed = text[:length]
            assert matches(log, typed, attachments) == matches(log_of(*rows), typed, attachments), typed


def test_a_full_log_drops_its_oldest_rows_and_still_links_a_late_parent(monkeypatch):
    monkeypatch.setattr(call_log, "MAX_ROWS", 20)
    log = log_of(*[call(str(start), start) for start in range(20)], call("child", 31, parent="parent"))
    log.add(call("parent", 30))
    assert log.get("1") is None and log.rows[0].key == "2"
    assert [(row.key, row.depth) for row in log.rows[-2:]] == [("parent", 0), ("child", 1)]
