"""Keeps a row for each client request, for the zoomed main view."""

from typing import Any

from engine.base.viewdata.main_view import CallMessage, CallRow
from engine.declarations.decorators import hears
from engine.declarations.scenario import Scenario
from scenarios.real_programs.node.calls import Call
from scenarios.real_programs.node.notes import Completed, InvalidReply, Invoked
from scenarios.real_programs.node.protocol import Body, brief, describe_body
from scenarios.real_programs.node.run import NodeRun


def row_key(call: Call) -> str:
    return f"request {call.client}/{call.number}"


class RequestLogging(Scenario):
    """Only a run for the screen, which has `record`, spends time and memory on the rows."""

    @hears(Invoked)
    def log_request(self, sim: NodeRun, noted: Any) -> None:
        if not sim.record:
            return
        call: Call = noted.data.call
        request = CallMessage("Request", call.start, {**call.request, "msg_id": call.number}, note=f"to {call.node}")
        row = CallRow(
            row_key(call),
            call.start,
            None,
            f"{call.client}→{call.node}",
            call.type,
            _fields(call.request),
            "pending",
            messages=(request,),
            agent=sim.ids[call.node],
            event=noted.index,
        )
        sim.calls.add(row)

    @hears(InvalidReply)
    def log_invalid_reply(self, sim: NodeRun, noted: Any) -> None:
        call: Call = noted.data.call
        reply = CallMessage("Reply", call.end, call.reply, note=f"invalid: {noted.data.problem}", tone="bad")
        _finish(sim, call, reply, status="error", outcome="invalid", result=noted.data.problem)

    @hears(Completed)
    def log_outcome(self, sim: NodeRun, noted: Any) -> None:
        if not sim.record:
            return
        call: Call = noted.data.call
        if not call.reply:
            _finish(sim, call, CallMessage("No reply", call.end, note="it may have taken effect"), status="no reply")
            return
        outcome = f"error {brief(call.reply.get('code'))}" if call.reply["type"] == "error" else ""
        status = "ok" if call.outcome == "ok" else "error"
        reply = CallMessage("Reply", call.end, call.reply)
        _finish(sim, call, reply, status=status, outcome=outcome, result=_fields(call.reply))


def _finish(sim: NodeRun, call: Call, last: CallMessage, **changes: Any) -> None:
    """End the row of `call` with the message `last`, unless it has ended."""
    row = sim.calls.get(row_key(call))
    if row and row.end is None:
        sim.calls.update(row.key, end=call.end, messages=(*row.messages, last), event=sim.events, **changes)


def _fields(body: Body) -> str:
    return describe_body(body).partition(" ")[2]
