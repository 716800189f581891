"""A worker's rules for assignments, heartbeats and sessions."""

from engine.base.duration import MILLISECOND, SECOND
from engine.declarations.misbehaviour import world_of
from scenarios.scaling.protocol import messages
from scenarios.scaling.protocol.messages import COORDINATOR, NORMAL
from tests.scenarios.scaling.support import idle_agent
from tests.support.handlers import expire, receive, restarted, set_time, timer_delay


def assignment(task: int, turn: int) -> messages.Assign:
    return messages.Assign(task, SECOND, 0, NORMAL, turn)


def test_a_task_runs_once_and_a_later_assignment_gets_its_result_even_after_a_crash() -> None:
    worker = idle_agent("w-1")
    for turn in (1, 2):
        receive(worker, COORDINATOR, assignment(7, turn))
    result = expire(worker, "done")
    assert worker.task is None
    assert receive(restarted(worker), COORDINATOR, assignment(7, 1)) == result


def test_an_assignment_that_is_out_of_order_waits_until_the_timeout() -> None:
    worker = idle_agent("w-1")
    receive(worker, COORDINATOR, assignment(7, 2))
    delay = timer_delay(worker, "reorder timeout")
    set_time(worker, 10)
    receive(worker, COORDINATOR, assignment(8, 3))
    assert worker.task is None and timer_delay(worker, "reorder timeout") == delay - 10
    expire(worker, "reorder timeout")
    assert list(worker.held) == [7, 8]


def test_a_heartbeat_reports_the_utilization_since_the_last_one() -> None:
    worker = idle_agent("w-1")
    set_time(worker, 500)
    receive(worker, COORDINATOR, assignment(7, 1))
    reports = []
    for time, timer in (
        (1000, "heartbeat"),
        (2000, "heartbeat"),
        (2250, "done"),
        (3000, "heartbeat"),
        (4000, "heartbeat"),
    ):
        set_time(worker, time)
        reports += [sent.busy for sent in expire(worker, timer) if timer == "heartbeat"]
    assert reports == [500, 1000, 250, 0]


def test_only_its_manager_can_retire_a_worker_and_not_for_an_earlier_session() -> None:
    worker = idle_agent("w-1")
    worker.session = 2
    assert receive(worker, 2, messages.Retire(2)) == receive(worker, COORDINATOR, messages.Retire(1)) == []
    assert receive(worker, COORDINATOR, messages.Retire(2)) == [messages.Gone()]


def test_an_unknown_worker_registers_again_and_counts_turns_from_one() -> None:
    worker = idle_agent("w-1")
    receive(worker, COORDINATOR, assignment(7, 1))
    assert receive(worker, COORDINATOR, messages.Unknown()) == [messages.Hello(0, 1000, 1, afresh=False)]
    receive(worker, COORDINATOR, assignment(8, 2))
    assert list(worker.held) == [7]


def test_a_restarted_worker_does_nothing_until_it_has_started_up() -> None:
    worker = idle_agent("w-1")
    worker.session = 4
    world_of(worker).run(until=0.001)
    worker = restarted(worker)
    receive(worker, COORDINATOR, assignment(7, 1))
    assert receive(worker, COORDINATOR, messages.Unknown(worker.session)) == [] and worker.task is None
    assert timer_delay(worker, "ready") == 3 * SECOND
    assert expire(worker, "ready") == [messages.Hello(0, 1000, 5, afresh=True)]


def test_a_worker_runs_one_task_at_a_time_in_the_order_of_assignment() -> None:
    worker = idle_agent("w-1")
    for task, turn in ((8, 2), (7, 1)):
        receive(worker, COORDINATOR, assignment(task, turn))
    set_time(worker, SECOND)
    assert expire(worker, "done") == [messages.Result(7, 0, SECOND, worker.id)]
    assert list(worker.held) == [8]


def test_only_a_gap_in_the_turns_starts_the_timeout_of_two_round_trips() -> None:
    worker = idle_agent("w-1", latency=0.01)
    receive(worker, COORDINATOR, assignment(7, 1))
    assert "reorder timeout" not in worker.ctx.timers
    receive(worker, COORDINATOR, assignment(8, 3))
    assert timer_delay(worker, "reorder timeout") == 41 * MILLISECOND


def test_results_and_utilization_count_from_the_receipt_of_a_task_and_the_end_of_the_start_up() -> None:
    worker = idle_agent("w-1")
    world_of(worker).run(until=0.001)
    worker = restarted(worker)
    assert worker.ready_at == 3001 * MILLISECOND
    for turn in (1, 2, 3):
        receive(worker, COORDINATOR, assignment(turn, turn))
    sent = []
    for ms, timer in ((3001, "ready"), (4001, "done"), (5001, "done"), (5501, "heartbeat")):
        set_time(worker, ms * MILLISECOND)
        sent += expire(worker, timer)
    results = [messages.Result(task, (2 + task) * SECOND, SECOND, worker.id) for task in (1, 2)]
    heartbeat = messages.Heartbeat(1000, holds=(3,), session=1, sent=5501 * MILLISECOND)
    assert sent[1:] == [*results, heartbeat] and worker.done == 2


def test_a_heartbeat_without_elapsed_time_reports_no_utilization() -> None:
    worker = idle_agent("w-1")
    receive(worker, COORDINATOR, assignment(7, 1))
    set_time(worker, 1)
    assert [expire(worker, "heartbeat")[0].busy for _ in range(2)] == [1000, 0]


def test_the_shortest_task_takes_a_microsecond_even_on_a_fast_worker() -> None:
    worker = idle_agent("w-3", spread=4.0)
    receive(worker, COORDINATOR, assignment(7, 1).but(work=1))
    assert timer_delay(worker, "done") == 1


def test_a_worker_that_leaves_releases_its_stored_results() -> None:
    worker = idle_agent("w-1")
    receive(worker, COORDINATOR, assignment(7, 1))
    expire(worker, "done")
    receive(worker, COORDINATOR, messages.Retire(0))
    assert 7 not in worker.finished
