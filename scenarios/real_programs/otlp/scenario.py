"""The scenario of `swarmscope watch otlp`."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

import msgspec
from msgspec.structs import replace

from engine.base.duration import brief_duration, seconds
from engine.base.errors import CommandError
from engine.base.viewdata.main_view import StageView
from engine.base.viewdata.panes import AgentRow, Headline
from engine.declarations.agent import Agent
from engine.declarations.decorators import Row, arg, command, counter, hears, percentile
from scenarios.real_programs.blind_spots import BlindSpotReporting
from scenarios.real_programs.observed import Arrived, ObservedParams, ObservedSystem, Participant, participant
from scenarios.real_programs.otlp import counters, views
from scenarios.real_programs.otlp.calls import PASSED_ON, row_key, span_row
from scenarios.real_programs.otlp.guide import GUIDE
from scenarios.real_programs.otlp.messages import KINDS, Call, Error, Reply
from scenarios.real_programs.otlp.notes import FailurePassedOn, HandedOff, Listening, Returned, SpanFailed, ToolRepeated
from scenarios.real_programs.otlp.run import OtlpRun
from scenarios.real_programs.otlp.spans import (
    EXTERNAL,
    RECEIVER,
    ROLES,
    CallRecord,
    Receiver,
    Span,
    receiver_of,
    span_key,
)

_SPAN = arg("word", "the ids of the trace and the span")


class WatchOtlp(BlindSpotReporting, ObservedSystem):
    """The calls between agents, tools and models in the OpenTelemetry traces of real programs."""

    name = "watch-otlp"
    title = "OpenTelemetry traces"
    guide = GUIDE
    sources = (
        "OpenTelemetry, the OTLP specification and the semantic conventions for generative AI, opentelemetry.io",
    )
    Params = ObservedParams
    external_commands = ObservedSystem.external_commands | {
        "listening",
        "span",
        "repeats",
        "call",
        "handoff",
        "usage",
        "return",
        "unseen",
    }
    anomaly_types = (FailurePassedOn, SpanFailed, ToolRepeated)
    columns = views.COLUMNS
    message_kinds = KINDS

    calls = counter(counters.CALLS, "calls of agents, tools and models", row=Row("calls"))
    errors = counter(counters.ERRORS, "failures, each counted in the span where it began", row=Row("errors"))
    repeated_tool_calls = counter(
        ToolRepeated, "tool executions that repeat a call id or arguments", row=Row("repeated")
    )
    tool_calls = counter(counters.TOOL_CALLS, "calls of tools", row=Row("tool calls"))
    hand_offs = counter(HandedOff, "times that one agent passed control to another", row=Row("hand-offs"))
    latency_p50 = percentile(counters.LATENCY.name, 0.5, "median duration of calls", row=Row("latency p50"))
    latency_p95 = percentile(counters.LATENCY.name, 0.95, "95th percentile of that duration", row=Row("latency p95"))
    tokens = counter(
        counters.TOKENS, "input and output tokens of model requests and of hosted agents", row=Row("tokens")
    )
    spans = counter(counters.SPANS, "spans received", row=Row("spans"))

    def population(self) -> Sequence[tuple[str, str]]:
        return [(EXTERNAL, "client"), (RECEIVER, "receiver")]

    def create(self, name: str, role: str) -> Agent:
        return Receiver() if role == "receiver" else Participant()

    # What the programs report

    @command("listening http://127.0.0.1:4318/v1/traces", endpoint=arg("text", "the URL for exporters"))
    def listening(self, sim: OtlpRun, endpoint: str) -> None:
        """Record where traces are received."""
        receiver = receiver_of(sim)
        receiver.endpoint = endpoint
        sim.note(receiver.id, Listening(endpoint))

    @command(
        'span {"trace":"0a","id":"1b","name":"plan","service":"app","start":0,"duration":5}',
        data=arg("text", "the span, as JSON"),
    )
    def span(self, sim: OtlpRun, data: str) -> None:
        """Record the arrival of a span."""
        try:
            span = msgspec.json.decode(data, type=Span)
        except msgspec.DecodeError as error:
            raise CommandError(f"invalid span: {error}") from None
        receiver = receiver_of(sim)
        if receiver.origin is None:  # the first span is taken to have just ended
            receiver.origin = span.start + span.duration - sim.now
        sim.calls.add(replace(span_row(span, receiver.origin), event=sim.events))
        counters.SPANS.add(sim)
        counters.TOKENS.add(sim, span.tokens)
        counters.INTERNAL_SPANS.add(sim, span.is_internal)
        if span.replaces:
            _withdraw_failure(sim, span_key(span.trace, span.replaces))
        if span.is_first_failure:
            receiver.add_problem("error", f"{span.title} failed: {span.error}", span.key)
            sim.note(receiver.id, SpanFailed(span.title, span.error, span.key))
        if span.is_repeat:
            self.repeats(sim, span.key, span_key(span.trace, span.repeats), span.tool)

    @command(
        "repeats 0a/3d 0a/2c search",
        span=_SPAN,
        previous=arg("word", "the span of the previous attempt"),
        tool=arg("text", "the tool's name"),
    )
    def repeats(self, sim: OtlpRun, span: str, previous: str, tool: str) -> None:
        """Record that a span repeats a call of a tool."""
        receiver, row = receiver_of(sim), sim.calls.get(row_key(previous))
        attempt, first = (row.attempt + 1, row.first_attempt or row.key) if row else (2, "")
        sim.calls.update(row_key(span), attempt=attempt, first_attempt=first)
        is_certain = all(one is not None and one.status == "ok" for one in (row, sim.calls.get(row_key(span))))
        text = f"{tool} {'certainly' if is_certain else 'possibly'} ran twice with the same call id or arguments"
        receiver.add_problem("repeated tool call", text, span)
        sim.note(receiver.id, ToolRepeated(tool, span, is_certain))

    @command("usage 100", tokens=arg("int", "the input and output tokens"))
    def usage(self, sim: OtlpRun, tokens: int) -> None:
        """Record the tokens of a request to a model, or those that a hosted agent reports."""
        counters.TOKENS.add(sim, tokens)

    @command(
        "call 0a/2c 0a/1b agent planner tool search execute_tool search",
        span=_SPAN,
        parent=arg("word", "the span of the call during which it was made, or none"),
        caller_role=arg("word", "the caller's role", "client", *ROLES),
        caller=arg("word", "the caller's name"),
        callee_role=arg("word", "the callee's role", *ROLES),
        callee=arg("word", "the callee's name"),
        name=arg("text", "the span's name"),
    )
    def call(
        self,
        sim: OtlpRun,
        span: str,
        parent: str,
        caller_role: str,
        caller: str,
        callee_role: str,
        callee: str,
        name: str,
    ) -> None:
        """Record the start of a call."""
        receiver = receiver_of(sim)
        sender, target = participant(sim, caller, caller_role), participant(sim, callee, callee_role)
        if cause := receiver.calls.use(parent):
            sim.set_command_cause(cause.event)
        receiver.calls.put(span, CallRecord(sender.id, target.id, name))
        sim.calls.update(row_key(span), caller=sender.name, agent=sender.id, is_internal=False)
        counters.CALLS.add(sim)
        counters.TOOL_CALLS.add(sim, callee_role == "tool")
        receiver.call_counts[sender.id, target.id] += 1
        sender.ctx.send(target.id, Call(name, span))

    @command("handoff 0a/3d 0a/2c", span=_SPAN, via=arg("word", "the span that shows the hand-off, or none"))
    def handoff(self, sim: OtlpRun, span: str, via: str) -> None:
        """Record that a call of an agent is a hand-off."""
        if call := receiver_of(sim).calls.get(span):
            sim.calls.update(row_key(via), caller=sim.names[call.caller], agent=call.caller)
            sim.note(call.caller, HandedOff(sim.names[call.callee]))

    @command(
        "return 0a/2c 20ms",
        span=_SPAN,
        duration=arg("duration", "how long the call took"),
        error=arg("text", "why it failed"),
    )
    def return_(self, sim: OtlpRun, span: str, duration: int, error: str = "") -> None:
        """Record the end of a call."""
        counters.LATENCY.add(sim, seconds(duration))
        receiver = receiver_of(sim)
        call = receiver.calls.get(span)
        if call is None:  # too many other calls have started since
            return
        sim.set_command_cause(call.event)
        took, callee = brief_duration(duration), sim.agents[call.callee]
        callee.ctx.send(call.caller, Error(call.name, error, took) if error else Reply(call.name, took))
        if error:
            receiver.error_counts[call.caller, call.callee] += 1
        else:
            sim.note(call.caller, Returned(callee.name, took))

    @hears(Arrived)
    def remember_arrival(self, sim: OtlpRun, noted: Any) -> None:
        """Remember the event as the cause of the call's reply, and of the calls that are made during it."""
        message = noted.data.message
        if isinstance(message, Call) and (call := receiver_of(sim).calls.get(message.span)):
            call.event = noted.index
            sim.calls.update(row_key(message.span), event=noted.index)

    # Results and views

    def result_tables(self, sim: OtlpRun) -> Mapping[str, Sequence[Mapping[str, Any]]]:
        return views.result_tables(sim)

    def result_rows(self, sim: OtlpRun) -> Mapping[str, Sequence[Sequence[str]]]:
        return views.result_rows(sim)

    def agent_row(self, sim: OtlpRun, agent: Agent) -> AgentRow:
        return views.agent_row(sim, agent)

    def stage(self, sim: OtlpRun) -> StageView:
        return views.main_view(sim)

    def headlines(self, sim: OtlpRun) -> Iterable[Headline]:
        return [*super().headlines(sim), *views.headlines(sim)]


def _withdraw_failure(sim: OtlpRun, span: str) -> None:
    """Stop counting the failure of the span with this key, because it began in a descendant."""
    receiver = receiver_of(sim)
    receiver.remove_error(span)
    sim.calls.update(row_key(span), outcome=PASSED_ON)
    counters.ERRORS.add(sim, -1)
    sim.note(receiver.id, FailurePassedOn(span))
