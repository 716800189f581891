"""A new leader adopts the tasks that only its partner knew."""

from msgspec.structs import replace

from scenarios.auction.protocol import messages
from scenarios.auction.protocol.manager.records import TaskRecord
from tests.scenarios.auction.support import MANAGER, TASK, idle_agent
from tests.support.handlers import expire, receive, set_time, timer_delay, types_of


def leader_of_term_2():
    standby = idle_agent("s-1")
    set_time(standby, standby.election_timeout)
    expire(standby, ("watch", ""))
    receive(standby, MANAGER, messages.Grant(0, 2, standby.leadership.claimed_at))
    return standby


def update_with(*entries: messages.Entry) -> messages.Update:
    return messages.Update(0, 2, entries)


def test_an_adopted_task_waits_until_the_predecessors_leases_have_expired() -> None:
    leader = leader_of_term_2()
    sent = receive(leader, MANAGER, update_with(messages.Entry(TASK, "awarded", 1, 0, 0.5, 1.0)))
    assert types_of(sent) == [messages.Copied]
    assert timer_delay(leader, ("announce", "x")) == leader.contract_net.leases.length + leader.params.reply_timeout


def test_an_adopted_task_is_done_only_if_the_partner_has_paid_for_it() -> None:
    leader = leader_of_term_2()
    unpaid = messages.Entry(TASK, "done", 1, 0, 0.5, 1.0)
    receive(leader, MANAGER, update_with(unpaid, unpaid.but(task=replace(TASK, id="y"), paid=True)))
    assert {name: record.state for name, record in leader.tasks.items()} == {"x": "waiting", "y": "done"}


def test_a_new_leader_introduces_itself_and_holds_back_the_tasks_that_arrived_earlier() -> None:
    standby = idle_agent("s-1", continuous=True, gap=10.0)
    standby.leadership.stale, standby.tasks["x"] = True, TaskRecord(TASK, "done")
    set_time(standby, standby.election_timeout)
    expire(standby, ("watch", ""))
    sent = receive(standby, MANAGER, messages.Grant(0, 2, standby.leadership.claimed_at))
    assert types_of(sent) == [messages.Heartbeat] * 2 + [messages.Takeover] * 2
    assert {name: record.state for name, record in standby.tasks.items()} == {"x": "done", "t-01": "waiting"}
    assert ("take orders", "") in standby.ctx.timers and not standby.leadership.stale
