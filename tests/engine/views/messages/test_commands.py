"""The rows of commands in the sequence and log views."""

from engine.base.viewdata.panes import SequenceArrow
from engine.views.messages.log import LogLines
from engine.views.messages.sequence import sequence
from scenarios.launch import launch

SCRIPT = ["hold *", "hold timers", "fire s1 election", "deliver request-vote s1 > s3"]


def scheduled():
    sim = launch("raft", {"servers": 3, "rate": 0}, 1, "\n".join(SCRIPT))
    sim.run(until=0)
    return sim


def test_the_log_has_one_row_for_each_command():
    assert [(line.kind, line.summary) for line in LogLines(scheduled()) if not line.agent] == [
        ("command", text) for text in SCRIPT
    ]


def test_the_sequence_view_shows_a_delivery_only_as_its_arrow():
    items = sequence(scheduled()).items
    assert [item.text for item in items if not isinstance(item, SequenceArrow) and item.agent < 0] == SCRIPT[:3]
    arrived = [item for item in items if isinstance(item, SequenceArrow) and item.fate == "arrived"]
    assert [(item.sender, item.receiver) for item in arrived] == [("s1", "s3")]
