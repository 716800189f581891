"""The differences between polls become commands, from which the scenario rebuilds the server's state."""

import pytest

from app.runs.real_programs.watch.redaction import Redactor
from app.runs.real_programs.watch.redis_streams.changes import ChangeTracker
from app.runs.real_programs.watch.redis_streams.snapshots import (
    MAX_PENDING,
    GroupSnapshot,
    LastDelivery,
    StreamSnapshot,
)
from engine.base.duration import SECOND
from scenarios.real_programs.redis_streams.agents import server_of
from tests.support.observing import feed, messages_leading_to, new_sim
from tests.support.watching import anomalies


class Mirror:
    def __init__(self):
        self.sim = new_sim("watch-redis", workers=2)
        self._tracker = ChangeTracker(Redactor())

    def poll(self, *, last=3, read=0, pending=None, new=(), key=b"tasks", fields=None, has_group=True, **stream):
        """Report a stream that ends at the entry `last`, with a group that has read up to `read`."""
        deliveries = {(number, 0): LastDelivery(*one) for number, one in (pending or {}).items()}
        consumers = {one.consumer: 1 for one in deliveries.values() if one.has_owner} or {b"w1": 0, b"w2": 0}
        groups = {b"g": GroupSnapshot((read, 0), last - read, len(deliveries), consumers, deliveries)}
        entries = {(number, 0): fields or {b"n": b"1"} for number in new}
        return self.report({key: StreamSnapshot(last, (last, 0), groups if has_group else {}, entries, **stream)})

    def report(self, snapshots):
        commands = list(self._tracker.commands(snapshots))
        feed(self.sim, commands)
        assert not self.sim.failures
        return [command.name for command in commands]


@pytest.fixture
def mirror():
    mirror = Mirror()
    mirror.poll(new=(1, 2, 3))
    return mirror


def test_an_unchanged_server_gives_no_commands(mirror):
    assert mirror.poll(read=1, pending={1: (b"w1", 1, 5)}) == ["stream", "delivered"]
    assert mirror.poll(read=1, pending={1: (b"w1", 1, 105)}) == []


def test_a_reclaimed_entry_is_traced_to_its_first_owner(mirror):
    mirror.poll(read=1, pending={1: (b"w1", 1, 5)})
    mirror.poll(read=1, pending={1: (b"w2", 2, 5)})
    mirror.poll(read=1)
    sim = mirror.sim
    assert [sim.metrics()[name] for name in ("reclaimed", "acknowledged", "pending", "lag")] == [1, 1, 0, 2]
    path = [("producer", "redis"), ("redis", "w1"), ("redis", "w2"), ("w2", "redis")]
    assert messages_leading_to(sim, sim.events) == path


def test_an_entry_is_stuck_until_it_is_delivered_again(mirror):
    sim = mirror.sim
    mirror.poll(read=1, pending={1: (b"w1", 1, 9_000)})
    assert sim.metrics()["stuck"] == 0
    sim.run_to(sim.now + SECOND)
    assert sim.invariants()[0]["detail"] == "1 stuck entry, such as tasks 1-0 on w1"
    assert "stuck" in anomalies(sim)
    mirror.poll(read=1, pending={1: (b"w1", 2, 0)})
    assert sim.invariants()[0]["holds"] and sim.metrics()["redelivered"] == 1


RELEASED = (b"", 1, -1)  # as XPENDING lists an entry after XNACK


def test_a_release_is_not_a_delivery(mirror):
    sim = mirror.sim
    mirror.poll(read=2, pending={1: (b"w1", 1, 5), 2: (b"w1", 1, 5)})
    names = list(sim.names)
    mirror.poll(read=2, pending={1: RELEASED, 2: RELEASED})
    assert mirror.poll(read=2, pending={1: RELEASED, 2: RELEASED}) == []
    mirror.poll(read=2, pending={1: (b"w2", 2, 0), 2: RELEASED})
    assert [sim.metrics()[name] for name in ("reclaimed", "redelivered", "pending")] == [1, 0, 2]
    assert [row["consumer"] for row in sim.result_tables()["pending"]] == ["w2", ""] and sim.names == names
    group = sim.scenario.stage(sim).parts[0].roots[0].children[0]
    assert [(node.label, len(node.children)) for node in group.children] == [("w2", 1), ("no consumer", 1)]


def test_a_released_entry_is_stuck_until_it_is_claimed_or_acknowledged(mirror):
    sim = mirror.sim
    mirror.poll(read=1, pending={1: RELEASED})
    sim.run_to(sim.now + 10 * SECOND)
    assert "tasks 1-0 is stuck: no consumer has claimed it for 10s." in [one.message for one in sim.findings()]
    mirror.poll(read=1)
    assert [sim.metrics()[name] for name in ("stuck", "acknowledged", "outcome_unknown")] == [0, 1, 0]


def test_an_entry_that_is_marked_as_fatal_can_be_replayed(mirror):
    sim, count = mirror.sim, 2**63 - 1
    mirror.poll(read=1, pending={1: (b"", count, -1)})
    mirror.poll(read=1, pending={1: (b"w1", count, 0)})
    assert sim.scenario.detail(sim, "entry 1-0 in tasks/g").lines[0][0].startswith("delivery after XNACK FATAL to w1")


def test_a_consumer_may_have_an_empty_name(mirror):
    mirror.poll(read=1, pending={1: (b"", 1, 0)})
    assert mirror.sim.result_tables()["pending"][0]["consumer"] == "(empty)"


def test_entries_acknowledged_between_polls_count_for_the_group(mirror):
    assert mirror.poll(read=3, pending={2: (b"w1", 1, 0)}) == ["stream", "acked", "acked", "delivered"]
    assert messages_leading_to(mirror.sim, mirror.sim.events - 2)[-1] == ("g", "redis")


@pytest.mark.integration(everywhere=True)
def test_entries_beyond_a_full_page_are_not_taken_as_acknowledged(mirror):
    last = MAX_PENDING + 5
    pending = dict.fromkeys(range(1, MAX_PENDING + 1), (b"w1", 1, 0))
    assert "acked" not in mirror.poll(last=last, read=last, new=(last,), pending=pending)


TRIMMED = {"first_id": (3, 0), "max_deleted": (0, 0)}


@pytest.mark.parametrize(
    ("polls", "acknowledged", "removed", "unknown"),
    [
        pytest.param([TRIMMED, TRIMMED | {"read": 3}], 1, 2, 0, id="trimmed, then read"),
        pytest.param([{"read": 3}, TRIMMED | {"read": 3}], 3, 0, 0, id="read, then trimmed"),
        pytest.param([TRIMMED | {"read": 3}], 1, 0, 2, id="both between two polls"),
        pytest.param([{}, TRIMMED | {"read": 3}], 1, 0, 2, id="both after a stall"),
        pytest.param(
            [{"read": 2, "first_id": (3, 0), "max_deleted": (2, 0)}], 0, 0, 2, id="deleted with the last one read"
        ),
    ],
)
def test_removed_entries_are_told_from_acknowledged_ones(mirror, polls, acknowledged, removed, unknown):
    for poll in polls:
        mirror.poll(**poll)
    metrics = [mirror.sim.metrics()[name] for name in ("acknowledged", "removed_unread", "outcome_unknown")]
    assert metrics == [acknowledged, removed, unknown]
    assert anomalies(mirror.sim) == ["removed-unread"] * bool(removed)


@pytest.mark.parametrize(
    ("stream", "findings"),
    [
        pytest.param(TRIMMED, ["trimmed-pending"], id="trimmed"),
        pytest.param({"later_first_id": (3, 0), "max_deleted": (0, 0)}, ["trimmed-pending"], id="during the poll"),
        pytest.param({"first_id": (3, 0), "max_deleted": (2, 0)}, [], id="deleted"),
        pytest.param(
            {"later_first_id": (3, 0), "max_deleted": (0, 0), "later_max_deleted": (2, 0)},
            [],
            id="deleted during the poll",
        ),
    ],
)
def test_an_entry_that_leaves_the_stream_and_the_pending_list_at_once_is_unknown(mirror, stream, findings):
    mirror.poll(read=3, pending=dict.fromkeys((1, 2, 3), (b"w1", 1, 0)))
    mirror.poll(read=3, **stream)
    assert [mirror.sim.metrics()[name] for name in ("acknowledged", "outcome_unknown")] == [1, 2]
    assert anomalies(mirror.sim) == findings


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize(
    ("delete", "finding"),
    [
        (lambda mirror: mirror.report({}), "2 entries of tasks were removed before the group g read them"),
        (lambda mirror: mirror.poll(last=4, first_id=(4, 0), has_group=False), "2 entries of tasks were removed"),
        (lambda mirror: mirror.poll(has_group=False), "The group g was destroyed before it read 2 entries of tasks"),
    ],
)
def test_a_deleted_stream_or_group_loses_its_unfinished_entries(mirror, delete, finding):
    mirror.poll(read=1, pending={1: (b"w1", 1, 0)})
    delete(mirror)
    mirror.sim.run_to(20 * SECOND)
    assert not server_of(mirror.sim).pending and not mirror.sim.failures
    assert [mirror.sim.metrics()[name] for name in ("acknowledged", "removed_unread", "outcome_unknown")] == [0, 2, 1]
    assert anomalies(mirror.sim) == ["removed-unread"] and finding in mirror.sim.findings()[0].message


@pytest.mark.parametrize("name", [b"", b"7", b"redis", b'a "b" #c', b"\xff\x1b[31m\n", b"*", b"x" * 500])
def test_any_bytes_can_be_a_name_or_a_value(name):
    mirror = Mirror()
    mirror.poll(key=name, read=1, new=(1,), fields={name: name}, pending={1: (name, 1, 0)})
    sim = mirror.sim
    assert sim.agents[-1].role == "consumer" and sim.names[-1].isprintable()
    entry = sim.scenario.stage(sim).parts[0].roots[0].children[0].children[0].children[0]
    assert "delivery 1" in sim.scenario.detail(sim, entry.key).lines[0][0]


def test_credentials_in_entries_are_redacted():
    mirror = Mirror()
    mirror.poll(new=(1,), fields={b"password": b"hunter2", b"body": b'{"api_key": "k-123456", "city": "Oslo"}'})
    text = "\n".join(mirror.sim.commands)
    assert "hunter2" not in text and "k-123456" not in text and "Oslo" in text
