"""Decodes and redacts real messages, and pairs replies with their requests."""

from collections.abc import Hashable, Iterable
from itertools import count
from typing import Any, NamedTuple

from msgspec.structs import replace

from app.runs.real_programs.watch.bodies.body import Body, redact_body
from app.runs.real_programs.watch.proxy import outcomes
from app.runs.real_programs.watch.proxy.callers import Callers
from app.runs.real_programs.watch.proxy.fingerprints import Fingerprinter, Fingerprints
from app.runs.real_programs.watch.proxy.pairing import RequestTable
from app.runs.real_programs.watch.proxy.parsing import Parsed, parse_json, recover_reply
from app.runs.real_programs.watch.redaction import Redactor
from app.runs.real_programs.watch.redaction.identifiers import name_on_card
from engine.base.bounded import Recent
from engine.base.errors import abbreviate
from engine.base.printable import clean
from engine.protocols.wire import WireKind, WireSummary, decode, decode_http_request, is_json_rpc, unbatch
from engine.protocols.wire.fields import MAX_TEXT, as_id, as_object, as_text
from engine.protocols.wire.mcp import questions_in
from scenarios.real_programs.proxy.failures import Failure
from scenarios.real_programs.proxy.messages import Message, Side
from scenarios.real_programs.proxy.tasks import FAILED_STATES

MAX_QUOTED_CHARS = 120  # of a line that is not MCP
MAX_STREAMS = 1_000  # whose latest text is remembered
MAX_QUESTIONS = 20  # of one reply that are listed
MAX_TOOLS = 10_000  # whose annotations are remembered
REPEAT_HINTS = ("readOnlyHint", "idempotentHint")
SUBSCRIPTIONS = ("subscriptions/listen",)
UNTIMED_METHODS = ("elicitation/create", "tasks/result")  # they wait for a person, and for a task to end
CALLER_HEADERS = ("api-key", "authorization", "user-agent", "x-api-key", "x-client-id", "x-forwarded-for")
"""They tell clients apart if these have no session."""

Headers = Iterable[tuple[str, str]]


class Observed(NamedTuple):
    """A message as it is recorded, and its `summary`, which is not redacted and must stay in this process."""

    sender: Side
    message: Message
    summary: WireSummary
    body: Body = Body(None, "")
    client: Hashable = ""  # the session or, for an HTTP request without one, a tuple of its `CALLER_HEADERS`

    def changed(self, **fields: Any) -> Observed:
        return self._replace(message=replace(self.message, **fields))

    def with_content(self, content: str) -> Observed:
        """Return the message with `content` in place of its body."""
        message = replace(self.message, content=content, full_size=0)
        return self._replace(message=message, body=Body(content, content))

    def with_flaw(self, flaw: str) -> Observed:
        """Mark a reply that is not strict JSON for this reason. Its receiver may never learn what it says."""
        if not (flaw and self.message.is_reply):
            return self
        invalid = self.changed(violation=f"sent a reply that is not valid JSON: {flaw}", is_malformed=True)
        if not self.message.is_last:
            return invalid
        return invalid.changed(is_failure=True, is_inconclusive=True, task_state="", reason="", questions=None)

    def injected_error(self, failure: Failure) -> bytes:
        """Return the error that takes the place of this message, in JSON-RPC if the message has an id."""
        return failure.body(self.summary.id).encode()


class Observer:
    """Numbers and describes the messages of one run. `session` separates the JSON-RPC ids of several clients."""

    def __init__(self, redactor: Redactor) -> None:
        self.redactor = redactor
        self._numbers = count(1)
        self.requests = RequestTable()
        self._callers = Callers()
        self._line_contexts: dict[Side, str] = {}
        self._stream_contexts: Recent[Hashable, dict[str, str]] = Recent(MAX_STREAMS)
        self._hints: Recent[str, str] = Recent(MAX_TOOLS)  # by tool
        self._fingerprinter = Fingerprinter()
        self.has_equal_clients = False
        """Whether a message could have come from several clients."""

    def message(
        self, sender: Side, value: Any, session: str = "", request: Observed | None = None, *, streamed: bool = False
    ) -> Observed:
        """Describe a line or a server-sent event. `request` is that of the HTTP exchange in which it came."""
        answered = self._find_request(sender, value, session, request)
        summary = decode(value, request=answered.summary if answered else None, streamed=streamed)
        if streamed and summary.kind == "event" and summary.needs_input and not outcomes.is_final(value):
            summary = summary._replace(ends_stream=False)  # the stream may stay open meanwhile (A2A 1.0, 7.6.1)
        observed = self._describe(sender, value, summary, session, answered)
        if streamed and request and request.summary.id is not None:
            observed = self._with_checked_id(observed, answered)
        if sender == "server" and summary.kind == "request" and summary.method != "ping":
            return observed.changed(within=self._enclosing_call(session, request))
        if summary.kind == "notification" and (advanced := self._find_advanced(sender, summary, session, request)):
            return observed.changed(advances=advanced.message.number)
        if summary.kind == "notification" and request and request.summary.id is not None:
            return observed.changed(within=request.message.number)
        return observed

    def event(self, parsed: Parsed, session: str, request: Observed) -> Observed:
        """Describe a server-sent event in the response to `request`."""
        reply = recover_reply(parsed.value) if parsed.flaw and isinstance(parsed.value, str) else None
        observed = self.message("server", reply or parsed.value, session, request, streamed=True)
        if reply:
            observed = observed.with_content(clean(self.redactor.log_text(parsed.value)))
        return observed.with_flaw(parsed.flaw)

    def line(self, sender: Side, data: bytes) -> list[Observed]:
        """Describe a line on a stdio stream. Only a JSON-RPC batch has several messages."""
        value, flaw = parse_json(data)
        items = unbatch(value)
        if all(is_json_rpc(item) for item in items):
            messages = [self._line_message(sender, item).with_flaw(flaw) for item in items]
            if all(as_object(item).get("jsonrpc") == "2.0" for item in items):
                return messages
            return [_as_stray(one, one.message.content) for one in messages]
        # Any other line is redacted as a log. It may be indented JSON, in which a secret value spans several lines.
        text = data.decode(errors="replace").rstrip()
        shown, self._line_contexts[sender] = self.redactor.log_chunk(self._line_contexts.get(sender, ""), f"\n{text}")
        shown = clean(shown.strip())
        if flaw and (reply := recover_reply(text)):
            return [self._line_message(sender, reply).with_content(shown).with_flaw(flaw)]
        message = Message(number=next(self._numbers), kind="unknown", name="text that is not MCP")
        return [_as_stray(Observed(sender, message, WireSummary()).with_content(shown), shown)]

    def http_request(self, verb: str, target: str, headers: Headers, value: Any, session: str) -> Observed:
        """Describe an HTTP request, whose body is `value`."""
        headers = list(headers)
        named = decode_http_request(verb, target, value)
        shown = self.redactor.headers(headers, keep=(named.tool, named.task_id))  # `Mcp-Name` repeats one of them
        identifying = [(name.lower(), text) for name, text in headers if name.lower() in CALLER_HEADERS]
        caller = None if session else tuple(sorted(identifying))
        target = self.redactor.url(target, keep=(named.task_id,))
        request = self._find_request("client", value, session, None)
        summary = decode(value, request=request.summary) if request else decode_http_request(verb, target, value)
        observed = self._describe("client", value, summary, session, request, caller)
        return observed.changed(headers={":request": clean(f"{verb} {target}"), **shown})

    def http_response(self, status: int, headers: Headers, value: Any, request: Observed) -> Observed:
        """Describe an HTTP response that is the whole reply to `request`."""
        shown = self.response_headers(status, headers, request)
        summary = decode(value, request=request.summary)
        if summary.kind not in ("response", "error", "event") or (status >= 400 and not summary.failed):
            kind: WireKind = "error" if status >= 400 else "response"
            summary = request.summary._replace(kind=kind, failed=status >= 400, detail=f"HTTP {status}")
        observed = self._describe("server", value, summary._replace(ends_stream=True), "", request)
        if status < 300:  # a refusal may lack the id, and says nothing about a task
            observed = self._with_checked_id(observed, request)
        else:
            observed = observed.changed(task_state="", reason="")
        is_inconclusive = observed.message.is_inconclusive or status in outcomes.INCONCLUSIVE_STATUSES
        return observed.changed(headers=shown, can_repeat=False, is_inconclusive=is_inconclusive)

    def redirect(self, reply: Observed) -> Observed:
        """Mark a `reply` after which the client repeats its request, which the server has not executed."""
        self._fingerprinter.repeat_round(reply.message.answers)
        return reply.changed(is_redirect=True)

    def response_headers(self, status: int, headers: Headers, request: Observed) -> dict[str, str]:
        """Return the status and the redacted headers of the HTTP response to `request`."""
        headers = list(headers)
        if request.summary.method == "initialize":
            for session in [value for name, value in headers if name.lower() == "mcp-session-id"]:
                self._callers.add_session(session, request.message.caller, request.client)
        return {":status": str(status), **self.redactor.headers(headers)}

    def _line_message(self, sender: Side, value: Any) -> Observed:
        request = self._find_request(sender, value, "", None)
        observed = self.message(sender, value)
        return self._with_checked_id(observed, request)

    def _with_checked_id(self, reply: Observed, request: Observed | None) -> Observed:
        if reply.summary.kind in ("request", "notification"):
            return reply
        value = reply.body.value
        if request and isinstance(value, dict) and reply.summary.id is not None:  # redaction may have changed it
            value = value | {"id": reply.summary.id}
        asked = request.summary._replace(method=request.message.method) if request else None
        violation = outcomes.id_violation(value, asked)
        return reply.changed(violation=self.redactor.identifier(violation)) if violation else reply

    def _find_request(self, sender: Side, value: Any, session: str, likely: Observed | None) -> Observed | None:
        """Return the request that `value` answers."""
        fields = as_object(value)
        if "method" in fields:
            return None
        call_id = as_id(fields.get("id")) if "jsonrpc" in fields or "result" in fields else None
        if call_id is None or (likely and str(likely.summary.id) == str(call_id)):
            return likely
        return self.requests.with_id(session, _receiver(sender), call_id)

    def _find_advanced(
        self, sender: Side, notification: WireSummary, session: str, likely: Observed | None
    ) -> Observed | None:
        """Return the request whose progress `notification` reports."""
        if notification.method != "notifications/progress" or (token := notification.progress_token) is None:
            return None
        if likely and likely.summary.progress_token == token:
            return likely
        return self.requests.with_progress_token(session, _receiver(sender), token)

    def _enclosing_call(self, session: str, exchange: Observed | None) -> int:
        """Return the number of the call during which the server makes a request. Only HTTP makes this certain."""
        if exchange and exchange.summary.id is not None:
            return exchange.message.number
        return self.requests.latest_open(session)

    def _describe(
        self,
        sender: Side,
        value: Any,
        summary: WireSummary,
        session: str,
        request: Observed | None,
        caller: Hashable | None = None,
    ) -> Observed:
        """Describe a message that may answer `request`. An HTTP request without a session has `caller` headers."""
        body = redact_body(self.redactor, value, self._contexts_of(summary, session, request))
        shown = summary
        if summary.kind == "error" and decode(value).kind == "error":  # its message was cut and joined into one line
            shown = summary._replace(detail=decode(body.value).detail or "error")
        is_reply = summary.kind in ("response", "error", "event")
        identifiers = summary.tool, summary.task_id, name_on_card(value)
        number, client = next(self._numbers), session if caller is None else caller
        method = self._text(summary.method)
        is_from_client = sender == "client" and not is_reply
        params = as_object(as_object(body.value).get("params"))
        prints = self._fingerprints(number, summary, value, client)
        fingerprint, state = prints.fingerprint, outcomes.task_state(summary, value)
        if summary.kind == "response" and summary.method == "tools/list":
            self._remember_hints(value)
        message = Message(
            number=number,
            kind=summary.kind,
            name=self.redactor.text(shown.description, MAX_TEXT, keep=identifiers),
            content=body.excerpt,
            full_size=body.full_size,
            caller=self._callers.name_of(client, params) if is_from_client else "",
            id=self.redactor.identifier(summary.id, MAX_TEXT) if isinstance(summary.id, str) else summary.id,
            method=method,
            operation=method if summary.operation == summary.method else self._text(summary.operation),
            tool=self.redactor.identifier(summary.tool, MAX_TEXT),
            answers=request.message.number if request and is_reply else 0,
            cancels=self._find_cancelled(sender, summary, client),
            questions=self._questions(summary, value, body, request),
            task=self._fingerprinter.hash(summary.task_id) if summary.task_id else "",
            task_state=self._text(state) if state else "",
            reason=self._text(outcomes.failure_reason(body.value)) if state in FAILED_STATES else "",
            **prints._asdict(),
            session=self._fingerprinter.hash(session) if session and fingerprint else "",
            is_unique=summary.kind == "request" and bool(summary.message_id),
            may_overlap=bool(fingerprint) and not summary.message_id,
            hint=self._hints.get(summary.tool, "") if fingerprint else "",
            is_subscription=summary.kind == "request" and summary.method in SUBSCRIPTIONS,
            is_untimed=summary.kind == "request" and summary.method in UNTIMED_METHODS,
            is_last=is_reply and summary.ends_stream,
            is_failure=summary.failed,
            is_inconclusive=outcomes.reports_timeout(summary, value),
        )
        observed = Observed(sender, message, summary, body, client)
        self.has_equal_clients |= is_from_client and not message.caller and self._callers.is_shared(client)
        if summary.kind == "request":
            self.requests.add(session, observed)
        elif ended := message.cancels or (message.is_last and message.answers):
            self.requests.close(ended)
        is_answer = summary.kind in ("response", "error") and request is not None and is_json_rpc(value)
        if is_answer and not self.requests.count_reply(message.answers):
            return observed.changed(violation=outcomes.second_reply(message))
        return observed

    def _remember_hints(self, reply: Any) -> None:
        """Remember which tools in the `reply` to `tools/list` are safe to repeat."""
        tools = as_object(as_object(reply).get("result")).get("tools")
        for tool in map(as_object, tools if isinstance(tools, list) else ()):
            hints = (hint for hint in REPEAT_HINTS if as_object(tool.get("annotations")).get(hint) is True)
            self._hints.put(as_text(tool.get("name")), next(hints, ""))

    def _contexts_of(self, summary: WireSummary, session: str, request: Observed | None) -> dict[str, str] | None:
        """Return the redactor's contexts for a message whose text may continue that of an earlier one."""
        if summary.kind == "event" and request:
            stream: Hashable = request.message.number
        elif summary.kind == "notification" and summary.progress_token is not None:
            stream = (session, summary.progress_token)
        else:
            return None
        self._stream_contexts.is_new(stream, {})
        return self._stream_contexts.use(stream)

    def _text(self, text: str) -> str:
        return self.redactor.text(text, MAX_TEXT)

    def _fingerprints(self, number: int, summary: WireSummary, value: Any, client: Hashable) -> Fingerprints:
        if summary.kind != "request":
            return Fingerprints()
        prints = self._fingerprinter.of_request(number, summary, value, self._callers.owner_of(client))
        if client == "":  # stdio has one client
            return prints
        session = client if isinstance(client, str) else ""
        if prints.work:
            return prints._replace(work=self.requests.unused_fingerprint(prints.work, session))
        if prints.fingerprint:
            return prints._replace(fingerprint=self.requests.unused_fingerprint(prints.fingerprint, session))
        return prints

    def _find_cancelled(self, sender: Side, summary: WireSummary, client: Hashable) -> int:
        """Return the number of the request that a message cancels. Return 0 if it could be another client's."""
        if summary.cancels is None:
            return 0
        if isinstance(client, str):
            request = self.requests.with_id(client, sender, summary.cancels)
            return request.message.number if request else 0
        candidates = self.requests.sessionless_with_id(client, summary.cancels)
        if len(candidates) > 1 or self._callers.is_shared(client):
            self.has_equal_clients = True
            return 0
        return candidates[0] if candidates else 0

    def _questions(
        self, summary: WireSummary, value: Any, body: Body, request: Observed | None
    ) -> tuple[tuple[str, str], ...] | None:
        """Return the questions of an MCP reply that asks for another round, and expect that round."""
        if not (request and summary.protocol == "mcp" and summary.needs_input):
            return None
        state = as_object(as_object(value).get("result")).get("requestState")
        self._fingerprinter.expect_round(request.message.number, state)
        return tuple(questions_in(as_object(as_object(body.value).get("result")))[:MAX_QUESTIONS])


def _receiver(sender: Side) -> Side:
    return "server" if sender == "client" else "client"


def _as_stray(observed: Observed, text: str) -> Observed:
    """Mark a line that the stdio transport does not allow. Only the server's output is checked."""
    if observed.sender == "client":
        return observed
    return observed.changed(stray=abbreviate(text, MAX_QUOTED_CHARS))
