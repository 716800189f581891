"""The agent that stands for one real process."""

from collections import deque
from typing import Any

from engine.declarations.agent import Agent
from scenarios.real_programs.node.notes import (
    Advice,
    Initialized,
    LineForProgram,
    ProgramStarts,
    SetupRefused,
    UnknownDestination,
)
from scenarios.real_programs.node.params import NodeParams
from scenarios.real_programs.node.protocol import (
    SETUP_CLIENT,
    Body,
    ErrorCode,
    Output,
    Packet,
    brief,
    error_body,
    packet_from,
    unexpected_field,
)
from scenarios.real_programs.node.workloads.registry import workload_of

MAX_OPEN_REQUESTS = 256  # remembered for causal traces
NO_NODE_ZERO = "a node sent a message to n0, but the nodes are named from n1; use --bin for Maelstrom's names"


class Node(Agent):
    """Passes messages between the network and a process. Requests from clients wait until the process is set up."""

    def __init__(self, params: NodeParams) -> None:
        self.params = params
        self.setup: list[Body] = []  # the setup requests that have no reply yet
        self.waiting: list[tuple[Packet, int]] = []  # client requests, with the event that delivered each
        self.open_requests: deque[tuple[Packet, int]] = deque(maxlen=MAX_OPEN_REQUESTS)  # likewise, from any sender
        self.is_ready = False
        self.lines_read = 0
        self.lines_written = 0

    def on_start(self) -> None:
        init = {"type": "init", "node_id": self.name, "node_ids": self.params.node_names}
        requests = [init, *workload_of(self.params).setup_requests()]
        self.setup = [{**request, "msg_id": number} for number, request in enumerate(requests, 1)]
        self.ctx.note(ProgramStarts())
        self._continue_setup()

    def on_message(self, sender: int, message: Any) -> None:
        if self.is_ready or self.ctx.role_of(sender) != "client":
            self._pass_to_program(message, self.ctx.calendar.index)
        else:
            self.waiting.append((message, self.ctx.calendar.index))

    def describe_silence(self, timeout_s: float, last_words: str) -> str:
        """Return the error for a process that has not answered its setup request. `last_words` is a clause."""
        request = self.setup[0]["type"]
        return (
            f"{self.name} did not answer {request} within {timeout_s:g}s{last_words}; "
            f"it must write {request}_ok as one line and flush standard output (--init-timeout allows more time)"
        )

    def take_cause(self, output: Output) -> int:
        """Return the event that delivered the request which `output` answers, or 0 if there is none."""
        for request in reversed(self.open_requests) if type(output.in_reply_to) is int else ():
            packet, event = request
            if packet.src == output.dest and packet.read_body().get("msg_id") == output.in_reply_to:
                self.open_requests.remove(request)
                return event
        return 0

    def handle_output(self, output: Output, target: int | None) -> None:
        """Send a message that the process wrote to the agent `target`, which is None if there is no such agent."""
        self.lines_written += 1
        if target is not None:
            self.ctx.send(target, output.packet)
        elif output.dest == SETUP_CLIENT:
            self._handle_setup_reply(output.packet.read_body())
        else:
            self._refuse_destination(output)

    def _refuse_destination(self, output: Output) -> None:
        if output.dest == "n0" and self.params.dialect != "maelstrom" and not self.params.node_ids:
            self.ctx.note_once(Advice(NO_NODE_ZERO))
        else:
            self.ctx.note_once(UnknownDestination(brief(output.dest)))
        body = output.packet.read_body()
        if "msg_id" in body and "in_reply_to" not in body:
            error = error_body(ErrorCode.NODE_NOT_FOUND, "there is no such node")
            self._pass_to_program(packet_from(output.dest, {**error, "in_reply_to": body["msg_id"]}))

    def _handle_setup_reply(self, reply: Body) -> None:
        if not self.setup or reply.get("in_reply_to") in range(1, self.setup[0]["msg_id"]):  # a repeated reply
            return
        request = self.setup[0]
        if problem := self._check_setup_reply(request, reply):
            self.ctx.note(SetupRefused(request["type"], brief(reply), problem))
        else:
            del self.setup[0]
            self._continue_setup()

    def _check_setup_reply(self, request: Body, reply: Body) -> str:
        expected = f"{request['type']}_ok"
        if (reply.get("type"), reply.get("in_reply_to")) != (expected, request["msg_id"]):
            return f"it must send a body of type {expected} whose in_reply_to is the request's msg_id"
        return unexpected_field(reply, ()) if self.params.dialect == "maelstrom" and expected != "init_ok" else ""

    def _continue_setup(self) -> None:
        if self.setup:
            self._pass_to_program(packet_from(SETUP_CLIENT, self.setup[0]))
            return
        self.is_ready = True
        self.ctx.note(Initialized())
        for packet, event in self.waiting:
            self._pass_to_program(packet, event)
        self.waiting.clear()

    def _pass_to_program(self, packet: Packet, event: int = 0) -> None:
        self.lines_read += 1
        if event and "msg_id" in packet.body:
            self.open_requests.append((packet, event))
        message_id = (event or self.ctx.calendar.index) if self.params.dialect == "maelstrom" else None
        self.write_line(packet.line_for(self.name, message_id), event or self.ctx.calendar.index)

    def write_line(self, line: str, event: int) -> None:
        """Write `line` to the standard input of the process. `event` delivered it."""
        self.ctx.note(LineForProgram(line))
