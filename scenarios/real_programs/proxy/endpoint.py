"""The agent that stands for the real client or the real server. Both can make calls."""

from collections.abc import Mapping
from typing import Any, ClassVar

from msgspec import Struct
from msgspec.structs import replace

from engine.base.bounded import Recent
from engine.base.duration import SECOND, brief_duration
from engine.protocols.wire.a2a import INTERRUPTED_STATES
from scenarios.real_programs.continuation.state import RestorableAgent
from scenarios.real_programs.proxy.executions import Work
from scenarios.real_programs.proxy.messages import Message, Packet
from scenarios.real_programs.proxy.notes import (
    Abandoned,
    Answered,
    Called,
    Executed,
    Forward,
    NoReply,
    NotExecuted,
    Paused,
    RepetitionRedirected,
    SlowReply,
    StreamEndedEarly,
    Superseded,
    TaskChanged,
    TaskFailed,
)
from scenarios.real_programs.proxy.params import ProxyParams
from scenarios.real_programs.proxy.retries import MIN_CLIENT_TIMEOUT, RetryableCalls
from scenarios.real_programs.proxy.tasks import FAILED_STATES, RUNNING_STATES, Task

MAX_REMEMBERED = 1_000  # entries in each of an endpoint's tables
CANCELLED = "before cancelling the call"


class Interruption(Struct, frozen=True):
    """How a stream ended that the client may still resume."""

    reason: str
    is_stream: bool


class Call(Struct):
    """A request whose last reply has not arrived."""

    subject: str
    fingerprint: str
    is_unique: bool
    is_untimed: bool
    started: int  # µs
    deadline: int | None = None  # µs; None while it may wait for any time
    events: int = 0  # received from its stream
    interruption: Interruption | None = None
    is_reported: bool = False
    message_id: str = ""  # the fingerprint of that id, if `fingerprint` is that of the content
    task: str = ""  # that its replies have named
    pause: str = ""  # the name of its latest event, if that says that the task waits for the client
    earlier_rounds: int = 0  # µs from the first round to this one


class Endpoint(RestorableAgent):
    """Tracks the calls of a real program. A crash only makes the program unreachable, so all state is durable."""

    snapshot_types: ClassVar[Mapping[str, Any]] = {
        "calls": dict[int, Call],
        "first_attempts": dict[str, int],
        "latest_attempts": dict[str, int],
        "answered": dict[int, tuple[str, int]],
        "retryable": RetryableCalls,
        "arrivals": dict[int, int],
        "first_attempts_received": dict[int, int],
        "executions": dict[int, int],
        "works": dict[int, Work],
        "enclosing": dict[int, int],
        "tasks": dict[str, Task],
        "rounds": dict[int, int],
        "first_rounds": dict[int, int],
        "attempts_received": dict[int, int],
        "sent": int,
        "received": int,
    }
    durable = tuple(snapshot_types)

    def __init__(self, params: ProxyParams) -> None:
        self.reply_timeout = round(params.reply_timeout * SECOND)
        self.calls: dict[int, Call] = {}  # by request number
        self.first_attempts: dict[str, int] = {}  # fingerprint → request number, until a reply settles the work
        self.latest_attempts: Recent[str, int] = Recent(MAX_REMEMBERED)  # fingerprint or signature → request number
        self.answered: dict[int, tuple[str, int]] = {}  # request number → its fingerprint and its first attempt
        self.retryable = RetryableCalls()
        self.arrivals: dict[int, int] = {}  # request number → the event that delivered it, for causal traces
        self.first_attempts_received: dict[int, int] = {}  # request number → that of its first attempt
        self.executions: dict[int, int] = {}  # number of an unanswered tool call → how often it has arrived
        self.works: dict[int, Work] = {}  # by the number of the first attempt
        self.tasks: dict[str, Task] = {}
        self.rounds: dict[int, int] = {}  # number of a later round of a call → that of the first round
        self.first_rounds: dict[int, int] = {}  # number of a first round that got a question → its start (µs)
        self.enclosing: dict[int, int] = {}  # an unanswered request of the other side → the call that it is part of
        self.attempts_received: dict[int, int] = {}  # first attempt → latest one; only older snapshots fill it
        self.sent = 0
        self.received = 0

    def forget_events(self) -> None:
        self.arrivals = dict.fromkeys(self.arrivals, 0)
        self.works |= {first: Work(latest) for first, latest in self.attempts_received.items()}
        self.attempts_received.clear()

    def on_restart(self) -> None:
        for number, call in self.calls.items():
            if call.deadline is not None:
                self.ctx.set_timer(number, call.deadline - self.ctx.true_time)

    def prepare(self, message: Message, *, is_running: bool) -> Packet:
        """Record that the program wrote `message`, and return its packet. A crashed agent sets no timer."""
        self.sent += 1
        if message.cancels:
            self.abandon(message.cancels, CANCELLED)
            self._unsettle(message.cancels)
        if message.answers in self.enclosing:
            self._restart_timeout(self.enclosing.pop(message.answers), is_running=is_running)
        executions = self.executions.pop(message.answers, 0)
        if message.is_redirect:
            self._undo_receipt(message.answers, executions)
        elif message.task_state and message.is_inconclusive:
            for work in self.works.values():
                work.withdraw(message.task)
        elif message.answers in self.first_attempts_received:
            self._confirm_execution(message)
        if message.kind != "request" or message.is_subscription:
            return Packet.of(message)
        return self._start_call(message, is_running=is_running)

    def on_message(self, sender: int, packet: Any) -> None:
        message: Message = packet.message
        self.received += 1
        self.ctx.note(Forward(packet))
        call = self.calls.get(message.answers)
        if message.kind == "request":
            self._receive_request(message, packet.first_attempt)
        elif call:
            self._receive_reply(message, is_genuine=packet.mark != "failed")
        elif message.advances:  # progress restarts the timeout (MCP, Lifecycle, Timeouts)
            self._restart_timeout(message.advances, is_running=True)
        elif message.cancels in self.enclosing:
            self._restart_timeout(self.enclosing.pop(message.cancels), is_running=True)
        if message.task and message.task_state:
            self._follow_task(message, call)

    def on_timer(self, number: Any) -> None:
        call = self.calls[number]
        if call.interruption:
            self.abandon(number, call.interruption.reason)
        elif number not in self.enclosing.values():  # otherwise the other side is waiting for this one
            self._report_no_reply(number, call, f"within {brief_duration(self.reply_timeout)}")

    def expect_retry(self, number: int, *, is_delayed: bool) -> None:
        """Record that a fault has lost or delayed a message of the call `number`."""
        if call := self.calls.get(number):
            self.retryable.add(call.fingerprint, call.started + (MIN_CLIENT_TIMEOUT if is_delayed else 0))

    def interrupt(self, number: int, interruption: Interruption, retry: int, *, is_running: bool) -> None:
        """Give the program `retry` µs and the reply timeout to resume the stream of the call `number`."""
        if (call := self.calls.get(number)) and not self._end_if_paused(number):
            call.interruption = interruption
            self.retryable.add(call.fingerprint, call.started)
            self._set_deadline(number, retry + self.reply_timeout, is_running=is_running)

    def resume(self, number: int, *, is_running: bool) -> None:
        """Record that the stream of the call `number` continues."""
        call = self.calls.get(number)
        if call is None or (call.events and not call.interruption):
            return
        call.interruption = None
        if call.events:  # an A2A subscription is a call of its own, and takes this one's place
            self.forget(number)
            self.ctx.note(Superseded(number))
        elif call.is_untimed:
            self._clear_deadline(number)
        else:
            self._restart_timeout(number, is_running=is_running)

    def abandon(self, number: int, reason: str, *, is_stream: bool = False) -> None:
        """Report that the call `number` ends without its last reply, if it is still open."""
        if not self._end_if_paused(number) and (call := self.forget(number)):
            if call.interruption:
                reason, is_stream = call.interruption.reason, call.interruption.is_stream
            if call.events or is_stream:
                self.retryable.add(call.fingerprint, call.started)
                self.ctx.note(StreamEndedEarly(call.subject, number, call.events, reason))
            else:
                self._report_no_reply(number, call, reason)
            self.ctx.note(Abandoned(number, reason, bool(call.events) or is_stream, reason == CANCELLED))

    def forget(self, number: int) -> Call | None:
        """Stop tracking the call `number`, and return it if it was open."""
        self.ctx.cancel_timer(number)
        return self.calls.pop(number, None)

    def _start_call(self, request: Message, *, is_running: bool) -> Packet:
        now, number = self.ctx.true_time, request.number
        call = Call(request.subject, request.fingerprint, request.is_unique, request.is_untimed, now)
        if request.continues:
            _remember(self.rounds, number, request.continues)
            call.earlier_rounds = now - self.first_rounds.get(request.continues, now)
        else:
            self.ctx.note(Called(request))
        if request.work:
            call.message_id, call.is_unique = request.fingerprint, False
            call.fingerprint = self.retryable.identify(request.work, number, now)
            has_new_id = call.message_id not in self.first_attempts and call.fingerprint in self.first_attempts
            request = replace(request, work=call.fingerprint, is_unique=not has_new_id)
        elif request.may_overlap:
            call.fingerprint = self.retryable.identify(request.fingerprint, number, now)
            request = replace(request, fingerprint=call.fingerprint)
        if (forgotten := _remember(self.calls, number, call)) is not None:
            self.ctx.cancel_timer(forgotten)
        if not request.is_untimed:
            self._set_deadline(number, self.reply_timeout, is_running=is_running)
        keys = [key for key in (call.message_id, call.fingerprint) if key]
        first = next((self.first_attempts[key] for key in keys if key in self.first_attempts), number if keys else 0)
        for key in keys:
            _remember(self.first_attempts, key, first)
        return Packet.of(request, first_attempt=first)

    def _receive_request(self, request: Message, first_attempt: int) -> None:
        is_duplicate = request.number in self.arrivals
        _remember(self.arrivals, request.number, self.ctx.calendar.index)
        if request.within in self.calls:
            _remember(self.enclosing, request.number, request.within)
        if request.tool and (is_duplicate or not request.continues):
            _remember(self.executions, request.number, self.executions.get(request.number, 0) + 1)
            self.ctx.note(Executed())
        if not first_attempt:
            return
        _remember(self.first_attempts_received, request.number, first_attempt)
        if work := self.works.get(first_attempt):
            self.ctx.note(work.repeat(request))
        else:
            work = Work(request.number, request.session, request.is_unique, first=request.number)
            _remember(self.works, first_attempt, work)

    def _undo_receipt(self, number: int, executions: int) -> None:
        """Withdraw what the arrival of the request `number` has caused, because the program has redirected it."""
        if executions:
            self.ctx.note(NotExecuted(executions))
        first_attempt = self.first_attempts_received.pop(number, 0)
        if work := self.works.get(first_attempt):
            for _ in work.forget_attempt(number):
                self.ctx.note(RepetitionRedirected(number))
            if work.first == number and not work.unconfirmed:
                del self.works[first_attempt]

    def _confirm_execution(self, reply: Message) -> None:
        """Note that work has certainly run twice, if the program's own `reply` shows that."""
        work = self.works.get(self.first_attempts_received[reply.answers])
        is_refusal = reply.is_failure or reply.questions is not None or reply.task_state == "rejected"
        if work and not is_refusal and (reply.is_last or reply.task) and (finding := work.confirm(reply)):
            self.ctx.note(finding)

    def _receive_reply(self, reply: Message, *, is_genuine: bool) -> None:
        call = self.calls[reply.answers]
        call.task = call.task or reply.task
        if call.is_reported:
            call.is_reported = False
            self.ctx.note(SlowReply(call.subject, reply.answers, brief_duration(self.ctx.true_time - call.started)))
        if not reply.is_last:
            call.events += 1
            call.pause = reply.name if reply.task_state in INTERRUPTED_STATES else ""
            if not call.interruption:
                self._clear_deadline(reply.answers)  # a stream may be silent for any time
            return
        self.forget(reply.answers)
        if reply.is_redirect:
            self._expect_redirected(reply.answers, call)
        elif self._starts_running_task(reply):  # `_follow_task` settles the call when it learns the outcome
            self.retryable.add(call.fingerprint, call.started)
        else:
            if first_attempt := self.first_attempts.get(call.fingerprint):
                _remember(self.answered, reply.answers, (call.fingerprint, first_attempt))
            self._settle(call, is_known=is_genuine and not reply.is_inconclusive, is_failure=reply.is_failure)
        if reply.questions is not None:
            first = self.rounds.get(reply.answers, reply.answers)
            _remember(self.first_rounds, first, call.started - call.earlier_rounds)
            return
        is_error = reply.is_failure and not (reply.task_state and call.task in self.tasks)  # else the task counts
        if is_error and (task := self.tasks.get(call.task)) and task.call == reply.answers:
            task.is_failure_counted = True
        self._note_answer(call, reply.name, is_failure=is_error)

    def _expect_redirected(self, number: int, call: Call) -> None:
        """Let the request that follows a redirect take the place of the call `number` among the attempts."""
        self.retryable.add(call.fingerprint, call.started)
        for key in (call.message_id, call.fingerprint):
            if self.first_attempts.get(key) == number:
                del self.first_attempts[key]

    def _starts_running_task(self, reply: Message) -> bool:
        """Return whether `reply` says that its call has started a task on which the server is still working."""
        task = self.tasks.get(reply.task)
        is_start = task is None or (task.call == reply.answers and task.is_running)
        return is_start and bool(reply.task) and not reply.is_failure and reply.task_state in RUNNING_STATES

    def _settle(self, call: Call, *, is_known: bool, is_failure: bool) -> None:
        """Record the outcome of `call`. If the caller knows it, the same request is new work and not a repetition."""
        if is_known and (is_failure or not call.is_unique):
            self.first_attempts.pop(call.fingerprint, None)
        if is_known and is_failure:
            self.first_attempts.pop(call.message_id, None)
        if is_failure:
            self.retryable.add(call.fingerprint, call.started)
        else:
            self.retryable.remove(call.fingerprint)

    def _unsettle(self, number: int) -> None:
        """Make the outcome of the cancelled call `number` unknown again, if its reply has already passed.

        The program has discarded that reply, or had given up before it arrived.
        """
        if number in self.answered:
            fingerprint, first_attempt = self.answered.pop(number)
            _remember(self.first_attempts, fingerprint, first_attempt)
            self.retryable.add(fingerprint, self.ctx.true_time)

    def _note_answer(self, call: Call, outcome: str, *, is_failure: bool) -> None:
        elapsed = self.ctx.true_time - call.started + call.earlier_rounds
        self.ctx.note(Answered(outcome, brief_duration(elapsed), elapsed, is_failure))

    def _end_if_paused(self, number: int) -> bool:
        """Complete a call whose stream has closed while its task waits for the client. Return whether it is one."""
        call = self.calls.get(number)
        if call is None or not call.pause:
            return False
        self.forget(number)
        self._settle(call, is_known=True, is_failure=False)
        self._note_answer(call, call.pause, is_failure=False)
        self.ctx.note(Paused(number))
        return True

    def _follow_task(self, message: Message, call: Call | None) -> None:
        """Record the state of a task. `call` is the open call that `message` answers."""
        task = self.tasks.get(message.task)
        if task is None:
            if call is None or message.is_failure:
                return
            task = Task(message.answers, call.subject, call.fingerprint)
            _remember(self.tasks, message.task, task)
        is_reply_to_start = message.answers == task.call and message.is_last
        if not task.accepts(message.task_state) or (task.state == message.task_state and not is_reply_to_start):
            return
        task.state = message.task_state
        self.ctx.note(TaskChanged(task.call, task.state, message))
        if task.state in INTERRUPTED_STATES and task.call not in self.calls:
            self._settle_task(task, is_known=True)
        if not task.has_ended:
            return
        if (start := self.calls.get(task.call)) and start.interruption:  # the client has polled instead of resuming
            self.forget(task.call)
        self._settle_task(task, is_known=not message.is_inconclusive)
        if task.state in FAILED_STATES and not task.is_failure_counted:
            self.retryable.add(task.attempt, self.ctx.true_time)
            self.ctx.note(TaskFailed(task.subject, task.call, task.state, message.reason))

    def _settle_task(self, task: Task, *, is_known: bool) -> None:
        """Record that the client knows the outcome of `task`, so that the same request is new work."""
        if is_known and not task.is_failure_counted:
            self.first_attempts.pop(task.attempt, None)
            self.retryable.remove(task.attempt)

    def _restart_timeout(self, number: int, *, is_running: bool) -> None:
        call = self.calls.get(number)
        if call and call.deadline is not None and not call.interruption:
            self._set_deadline(number, self.reply_timeout, is_running=is_running)

    def _set_deadline(self, number: int, delay: int, *, is_running: bool) -> None:
        self.calls[number].deadline = self.ctx.true_time + delay
        if is_running:
            self.ctx.set_timer(number, delay)

    def _clear_deadline(self, number: int) -> None:
        self.calls[number].deadline = None
        self.ctx.cancel_timer(number)

    def _report_no_reply(self, number: int, call: Call, reason: str) -> None:
        if not call.is_reported:
            call.is_reported = True
            self.retryable.add(call.fingerprint, call.started)
            self.ctx.note(NoReply(call.subject, number, reason))


def _remember[K, V](table: dict[K, V], key: K, value: V) -> K | None:
    """Add an entry. If the table is then too large, remove the oldest entry and return its key."""
    table[key] = value
    if len(table) <= MAX_REMEMBERED:
        return None
    oldest = next(iter(table))
    del table[oldest]
    return oldest
