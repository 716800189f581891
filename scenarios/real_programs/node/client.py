"""The simulated clients, which send a workload's requests to the nodes."""

from collections.abc import Hashable
from typing import Any

from msgspec.structs import replace

from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay
from scenarios.real_programs.node.calls import Call, Outcome
from scenarios.real_programs.node.notes import (
    Advice,
    ClientIdle,
    Completed,
    InvalidReply,
    Invoked,
    RequestDue,
    RequestFailed,
)
from scenarios.real_programs.node.params import NodeParams
from scenarios.real_programs.node.phases import Phase
from scenarios.real_programs.node.protocol import DEFINITE_ERRORS, Body, brief, packet_from
from scenarios.real_programs.node.workloads.registry import workload_of

TIMED_OUT = "timed out"


class Client(Agent):
    """Sends requests to one node, one at a time. `Dispatch` chooses the requests and their times."""

    durable = ("phase", "session", "sent", "succeeded", "is_done")
    display = AgentDisplay(formats={"time": "next_request_at start end"})

    def __init__(self, params: NodeParams) -> None:
        self.params = params
        self.phase = Phase.SETUP
        self.session = workload_of(params).new_client_state()
        self.call: Call | None = None
        self.unmatched_reply: Body | None = None  # a reply to the open request that lacks `in_reply_to`
        self.sent = 0
        self.succeeded = 0
        self.next_request_at = 0
        self.final_failures = 0
        self.has_final_reply = False  # whether any reply, even a late one, has arrived during the final reads
        self.is_done = False  # with its final reads

    @property
    def node(self) -> int:
        """The id of the client's node."""
        return self.id % self.params.nodes

    def on_start(self) -> None:
        self.session.index = self.id - self.params.nodes
        self.schedule_request()

    def on_crash(self) -> None:
        if self.call is not None:
            self._complete("unknown", {})

    def schedule_request(self) -> None:
        """Set the timer for the next request of the current phase, unless a request is open."""
        if self.call is not None:
            return
        if self.phase == Phase.LOAD and self.params.rate:
            self.ask_for_request_time()
        elif self.phase == Phase.FINAL_READS and not self.is_done:
            self.ctx.set_timer("request", max(1, workload_of(self.params).final_request_delay(self.session)))
        else:
            self.ctx.cancel_timer("request")

    def ask_for_request_time(self) -> None:
        """Have `wait_until` called with the time of the next request."""
        self.ctx.note(ClientIdle())

    def wait_until(self, request_time: int) -> None:
        """Set the timer for a request at `request_time` (µs), or at once if that has passed."""
        self.next_request_at = request_time
        self.ctx.set_timer("request", max(1, request_time - self.ctx.true_time))

    def on_timer(self, name: Hashable) -> None:
        if name == "timeout":
            self._time_out()
        else:
            self.session.now = self.ctx.true_time
            self.ctx.note(RequestDue())

    def on_message(self, sender: int, message: Any) -> None:
        if self.phase == Phase.FINAL_READS:
            self.has_final_reply = True
        call = self.call
        if call is None:
            return
        reply = message.read_body()
        if reply.get("in_reply_to") == call.number:  # otherwise it is too late, a duplicate, or not a reply
            self.handle_reply(call, workload_of(self.params).with_defaults(call.request, reply))
        elif not reply.get("in_reply_to") and reply.get("type") == f"{call.type}_ok":
            self.unmatched_reply = reply

    def handle_reply(self, call: Call, reply: Body) -> None:
        """Complete the open `call` with `reply`."""
        workload = workload_of(self.params)
        if problem := workload.check_reply(call.request, reply):
            self._reject(call, reply, problem)
        elif reply["type"] != "error" or reply["code"] in workload.answering_errors(call.request):
            self.succeeded += 1
            if advice := workload.advice_on(reply):
                self.ctx.note_once(Advice(advice))
            self._complete("ok", reply)
        else:
            outcome: Outcome = "failed" if reply["code"] in DEFINITE_ERRORS else "unknown"
            self._fail(outcome, reply, f"got error {brief(reply['code'])}")
        self.schedule_request()

    def _time_out(self) -> None:
        assert self.call is not None
        if self.unmatched_reply is None:
            self._fail("unknown", {}, TIMED_OUT)
        else:
            self._reject(self.call, self.unmatched_reply, "the field in_reply_to is missing")
        self.schedule_request()

    def send(self, request: Body) -> None:
        """Send `request` to the client's node, and wait for the reply."""
        self.sent += 1
        is_final = self.phase == Phase.FINAL_READS
        node = self.ctx.name_of(self.node)
        self.call = Call(self.name, self.sent, node, request, self.ctx.true_time, is_final=is_final)
        self.ctx.note(Invoked(self.call))
        self.ctx.send(self.node, packet_from(self.name, {**request, "msg_id": self.sent}))
        self.ctx.set_timer("timeout", workload_of(self.params).timeout)

    def _reject(self, call: Call, reply: Body, problem: str) -> None:
        self.ctx.note(InvalidReply(replace(call, end=self.ctx.true_time, reply=reply), problem))
        self._fail("unknown", {}, "got an invalid reply")

    def _fail(self, outcome: Outcome, reply: Body, reason: str) -> None:
        call = self._complete(outcome, reply)
        self.final_failures += call.is_final
        self.ctx.note(RequestFailed(call.node, call.type, reason))

    def _complete(self, outcome: Outcome, reply: Body) -> Call:
        assert self.call is not None
        call = replace(self.call, end=self.ctx.true_time, outcome=outcome, reply=reply)
        self.call = self.unmatched_reply = None
        self.ctx.cancel_timer("timeout")
        self.ctx.note(Completed(call))
        return call
