"""Keeps a row for each call through the proxy in the run's call log."""

from itertools import count, takewhile
from typing import Any, NamedTuple, cast

from msgspec.structs import replace

from engine.base.tone import Tone
from engine.base.viewdata.main_view import CallMessage, CallRow, CallStatus
from engine.declarations.decorators import hears
from engine.declarations.scenario import Scenario
from engine.protocols.wire.a2a import INTERRUPTED_STATES
from scenarios.real_programs.proxy.endpoint import Endpoint
from scenarios.real_programs.proxy.failures import Failure
from scenarios.real_programs.proxy.messages import CLIENT, SERVER, Message, Packet
from scenarios.real_programs.proxy.notes import Abandoned, Forward, NoReply, Paused, SlowReply, Superseded, TaskChanged
from scenarios.real_programs.proxy.run import ProxyRun
from scenarios.real_programs.proxy.summaries import INVALID_JSON, outcome_of, summarize
from scenarios.real_programs.proxy.tasks import FAILED_STATES

RESPONSE_STARTED = "Response"
"""The title of the status and headers of an HTTP response whose body is a stream, or is empty."""
_AFTER_REPLY = "sent after the reply, which the caller may have discarded"
_FAILED = ("error", "no reply", "cancelled")
_TASK_STATUSES: dict[str, CallStatus] = {
    **dict.fromkeys(FAILED_STATES, "error"),
    **dict.fromkeys(("completed", *INTERRUPTED_STATES), "ok"),
    "canceled": "cancelled",
}
"""The status of a call, by the state of its task. In any other state, the call is pending."""
_TITLES = {"request": "Request", "notification": "Notification", "event": "Event", "unknown": "Text"}
_UNNAMED = ("request", "notification", "event", "text", "reply", "standard error")  # the names of rows without a method


class Effect(NamedTuple):
    """The effect of a fault on a message: one word for the row, and a phrase for the opened call."""

    word: str
    phrase: str

    def on(self, message: CallMessage) -> str:
        """Return the mark of the row, such as `reply dropped`."""
        return "error injected" if self.word == "failed" else f"{message.title.lower()} {self.word}"


def call_key(sim: ProxyRun, number: int) -> str:
    """Return the key of the row of the request `number`. All rounds of a call share one row."""
    return f"call {_client(sim).rounds.get(number, number)}"


def fault_refusal(row: CallRow) -> str:
    """Return why no fault can choose the calls like `row`, or an empty string. Keys are named by action id."""
    if row.name in _UNNAMED:
        return "This message has no method, so no fault can choose it. Select a call, or press {peel} and then {own}."
    if " /oauth/" in row.name:
        return "Faults do not apply to the requests of a login."
    return ""


def log_message(sim: ProxyRun, sender: Endpoint, packet: Packet, effect: Effect | None) -> None:
    """Add a message that `sender` has just sent to its call, or start a row for it."""
    message = packet.message
    if message.continues and (row := sim.calls.get(call_key(sim, message.number))):
        _continue_row(sim, sender, row, packet, effect)
        return
    row = sim.calls.get(call_key(sim, message.answers or message.advances or message.cancels or message.within))
    shown = _call_message(sim, message, effect)
    changes: dict[str, Any] = {}
    if row is None or message.kind == "request":
        _start_row(sim, sender, packet, shown, effect)
    elif effect:
        changes["fault"] = effect.on(shown)
    if row is None:
        return
    if message.kind == "request":
        shown = _call_message(sim, message, effect, f"Request {message.method} from the server")
    elif message.advances:
        changes["progress"] = shown.summary.partition(" ")[0]
    elif message.cancels and row.status in ("pending", "no reply", "open", "ok"):
        if row.status == "ok":
            shown = replace(shown, note="; ".join(filter(None, [shown.note, _AFTER_REPLY])), tone="warn")
        changes |= {"status": "cancelled", "outcome": "", "end": sim.now}
    _append(sim, row, shown, **changes)


def log_step(sim: ProxyRun, request: int, title: str, note: str = "", headers: dict[str, str] | None = None) -> None:
    """Add something that is not a message to the call `request`, such as the start of its stream."""
    if row := sim.calls.get(call_key(sim, request)):
        _append(sim, row, CallMessage(title, sim.now, headers=headers or {}, note=note, tone="warn"))


def log_end_of_subscription(sim: ProxyRun, request: int) -> None:
    """Record that the stream of `request` has closed, if it is a subscription."""
    row = sim.calls.get(call_key(sim, request))
    if row and row.status == "open":
        sim.calls.update(row.key, status="ok", outcome="closed", end=sim.now)


class CallLogging(Scenario):
    """Updates the status of a row when its caller learns the outcome."""

    @hears(Forward)
    def log_delivery(self, sim: ProxyRun, noted: Any) -> None:
        packet: Packet = noted.data.packet
        reply = packet.message
        row = sim.calls.get(call_key(sim, reply.answers)) if reply.answers else None
        if row is None:
            return
        changes: dict[str, Any] = {"event": noted.index}
        if packet.failure:
            injected = _injected_error(sim, row, reply, packet.failure)
            changes["messages"] = (*row.messages, injected)
            outcome, result = _outcome_of_failure(injected, packet.failure), packet.failure.message
        else:
            outcome, result = outcome_of(reply), summarize(reply)
        is_awaited = row.end is None or row.status == "sent"  # HTTP can refuse a notification
        if reply.is_poll and reply.task_state in FAILED_STATES:  # the call that started the task shows that
            outcome = ""
        if is_awaited and reply.is_last:
            changes |= {"status": _status_of(reply), "end": sim.now, "outcome": outcome, "result": result}
        elif is_awaited:
            changes |= {"outcome": outcome or row.outcome, "result": result}
        sim.calls.update(row.key, **changes)
        if is_awaited and reply.questions:
            _add_questions(sim, row, reply)

    @hears(TaskChanged)
    def log_task_state(self, sim: ProxyRun, noted: Any) -> None:
        note: TaskChanged = noted.data
        status = _TASK_STATUSES.get(note.state, "pending")
        if note.state in INTERRUPTED_STATES and note.number in _client(sim).calls:  # its stream may continue
            status = "pending"
        sim.calls.update(
            call_key(sim, note.number),
            status=status,
            outcome=note.state,
            end=None if status == "pending" else sim.now,
            result=note.message.reason or summarize(note.message),
            event=noted.index,
        )

    @hears(Paused)
    def log_pause(self, sim: ProxyRun, noted: Any) -> None:
        sim.calls.update(call_key(sim, noted.data.number), status="ok", end=sim.now)

    @hears(SlowReply)
    def log_late_event(self, sim: ProxyRun, noted: Any) -> None:
        row = sim.calls.get(call_key(sim, noted.data.number))
        if row and row.end is None:
            sim.calls.update(row.key, status="pending")

    @hears(NoReply)
    def log_timeout(self, sim: ProxyRun, noted: Any) -> None:
        sim.calls.update(call_key(sim, noted.data.number), status="no reply", outcome="")

    @hears(Abandoned)
    def log_abandonment(self, sim: ProxyRun, noted: Any) -> None:
        note: Abandoned = noted.data
        outcome = "ended early" if note.is_stream else ""
        sim.calls.update(call_key(sim, note.number), status="no reply", outcome=outcome, end=sim.now)
        if not note.is_cancelled:
            log_step(sim, note.number, "No last reply" if note.is_stream else "No reply", note.reason)

    @hears(Superseded)
    def log_takeover(self, sim: ProxyRun, noted: Any) -> None:
        sim.calls.update(call_key(sim, noted.data.number), status="ok", outcome="resumed", end=sim.now)


def _start_row(sim: ProxyRun, sender: Endpoint, packet: Packet, shown: CallMessage, effect: Effect | None) -> None:
    message = packet.message
    status: CallStatus
    if message.kind == "request":
        status, outcome = "open" if message.is_subscription else "pending", ""
    else:
        violation = INVALID_JSON if message.is_malformed else "invalid id" if message.violation else ""
        outcome = "not MCP" if message.stray else violation
        status = "error" if outcome else "sent"
    task = _client(sim).tasks.get(message.task)
    parent = message.within or (task.call if task else 0)
    previous = _previous_attempt(sim, sender, packet)
    attempt, first_attempt = _position_after(previous)
    if first_attempt and message.hint:
        shown = replace(shown, note="; ".join(filter(None, [shown.note, f"the tool declares {message.hint}"])))
    sim.calls.add(
        CallRow(
            call_key(sim, message.number),
            sim.now,
            None if message.kind == "request" else sim.now,
            message.caller or sender.name,
            message.tool or message.method or shown.title.lower(),
            shown.summary,
            status,
            outcome,
            messages=(shown,),
            method=message.method if message.tool else "",
            fault=effect.on(shown) if effect else "",
            attempt=attempt,
            first_attempt=first_attempt,
            parent=call_key(sim, parent) if parent else "",
            agent=sender.id,
            event=sim.events,
        )
    )


def _continue_row(sim: ProxyRun, sender: Endpoint, row: CallRow, packet: Packet, effect: Effect | None) -> None:
    """Add the next round of a call to its `row`. It answers the open questions."""
    shown = _call_message(sim, packet.message, effect, "Request with the answers")
    _previous_attempt(sim, sender, packet)  # a retry of this round refers to the row
    _append(sim, row, shown, status="pending", outcome="", end=None, fault=effect.on(shown) if effect else row.fault)
    for question in _questions_of(sim, row):
        if question.end is None:
            _append(sim, question, replace(shown, title="Reply"), status="ok", end=sim.now)


def _add_questions(sim: ProxyRun, row: CallRow, reply: Message) -> None:
    """Nest a row in `row` for each question of `reply`, as for a request that the server sends itself."""
    asked = _call_message(sim, reply, None, "Request")
    for position, (method, text) in enumerate(reply.questions or (), len(_questions_of(sim, row))):
        key, server = f"{row.key} question {position}", sim.agents[SERVER]
        question = CallRow(key, sim.now, None, server.name, method, text, "pending", messages=(asked,))
        sim.calls.add(replace(question, parent=row.key, agent=server.id, event=sim.events))


def _questions_of(sim: ProxyRun, row: CallRow) -> list[CallRow]:
    rows = (sim.calls.get(f"{row.key} question {position}") for position in count())
    return [one for one in takewhile(bool, rows) if one]


def _previous_attempt(sim: ProxyRun, sender: Endpoint, packet: Packet) -> CallRow | None:
    """Return the latest call for the same work, if it failed, was redirected or is still unanswered."""
    message = packet.message
    signatures = [one for one in (message.fingerprint, message.work, message.signature) if one]
    previous = sim.calls.get(call_key(sim, max([sender.latest_attempts.get(one, 0) for one in signatures], default=0)))
    for signature in signatures:
        sender.latest_attempts.put(signature, message.number)
    is_unsettled = packet.first_attempt not in (0, message.number)
    return previous if previous and (is_unsettled or previous.status in _FAILED or _was_redirected(previous)) else None


def _position_after(previous: CallRow | None) -> tuple[int, str]:
    """Return the number of the attempt that follows `previous`, and the key of the first attempt if it is a retry."""
    if previous is None:
        return 1, ""
    if _was_redirected(previous):
        return previous.attempt, previous.first_attempt
    return previous.attempt + 1, previous.first_attempt or previous.key


def _was_redirected(row: CallRow) -> bool:
    return row.outcome.startswith("HTTP 3")


def _call_message(sim: ProxyRun, message: Message, effect: Effect | None, title: str = "") -> CallMessage:
    if message.advances or message.cancels:
        title = "Progress" if message.advances else "Cancellation"
    tone: Tone = "warn" if effect else "plain"
    return CallMessage(
        title or _TITLES.get(message.kind, "Reply"),
        sim.now,
        message.content,
        message.headers,
        effect.phrase if effect else "",
        tone,
        message.is_cut,
        message.full_size,
        summarize(message),
        message.attachment_key if message.has_attachment else "",
    )


def _append(sim: ProxyRun, row: CallRow, message: CallMessage, **changes: Any) -> None:
    sim.calls.update(row.key, messages=(*row.messages, message), event=sim.events, **changes)


def _status_of(reply: Message) -> CallStatus:
    if reply.headers.get(":status", "").startswith("3"):  # older recordings mark a redirect as a failure
        return "ok"
    return "error" if reply.is_failure or (reply.task_state in FAILED_STATES and not reply.is_poll) else "ok"


def _client(sim: ProxyRun) -> Endpoint:
    return cast(Endpoint, sim.agents[CLIENT])


def _injected_error(sim: ProxyRun, row: CallRow, error: Message, failure: Failure) -> CallMessage:
    """Return the reply that the caller of `row` gets from the proxy."""
    headers = {}
    has_status = any(one.title == RESPONSE_STARTED for one in row.messages)
    if ":request" in row.messages[0].headers and not has_status:
        status = failure.http_status(is_json_rpc=error.id is not None)
        headers = {":status": str(status), **{name.lower(): text for name, text in failure.http_headers.items()}}
    return CallMessage("Reply", sim.now, error.content, headers, "injected by a fault", "warn")


def _outcome_of_failure(injected: CallMessage, failure: Failure) -> str:
    status = injected.headers.get(":status", "200")
    return f"error {failure.code}" if status == "200" else f"HTTP {status}"
