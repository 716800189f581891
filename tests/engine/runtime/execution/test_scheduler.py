"""The order in which scheduled commands run."""

import pytest
from msgspec.structs import replace

from engine.base.commands.grammar import parse
from engine.base.duration import NEVER
from engine.base.errors import CommandError
from engine.runtime.execution.scheduler import CommandQueue

NOW, EVENTS, LAST_EVENT_TIME = 100, 7, 90


def add(queue, **when):
    return queue.add(replace(parse("heal", {}), **when), NOW, EVENTS, LAST_EVENT_TIME)


def test_commands_due_at_the_same_time_run_in_the_order_in_which_they_were_added():
    queue = CommandQueue()
    late, first, second = (add(queue, at=time) for time in (300, 200, 200))
    assert [queue.pop_by_time()[0] for _ in range(3)] == [first, second, late]


@pytest.mark.parametrize(("field", "present"), [("at", NOW), ("after", EVENTS)])
def test_a_command_may_be_due_now_but_not_earlier(field, present):
    queue = CommandQueue()
    number = add(queue, **{field: present})
    with pytest.raises(CommandError, match="is past"):
        add(queue, **{field: present - 1})
    assert list(queue.pending(EVENTS)) == [number]


@pytest.mark.parametrize(("events", "expected"), [(0, (NEVER, 0)), (3, (3, NEVER))])
def test_a_command_at_the_time_of_the_latest_event_follows_that_event(events, expected):
    queue = CommandQueue()
    queue.add(parse("heal", {}), now=0, events=events, last_event_time=0)
    assert (queue.next_event, queue.next_time) == expected


def test_a_pending_command_whose_event_has_passed_is_due_at_once():
    queue = CommandQueue()
    for after in (20, 8):
        add(queue, after=after)
    assert [one.after for one in queue.pending(10).values()] == [10, 20]


def test_numbers_keep_growing_after_the_queue_is_cleared_or_restored():
    queue, restored = CommandQueue(), CommandQueue()
    add(queue, at=200)
    last = add(queue, after=20)
    queue.clear()
    restored.load(queue.state())
    assert not restored and add(restored, at=200) > last
