"""`echo`: a node returns what it is sent."""

from typing import Any

from engine.base.streams import Stream
from scenarios.real_programs.node.calls import Call, Violation
from scenarios.real_programs.node.generator import Generator
from scenarios.real_programs.node.protocol import Body, brief
from scenarios.real_programs.node.workloads.workload import ClientState, HistoryChecker, Workload


class EchoChecker(HistoryChecker):
    def on_complete(self, call: Call) -> Violation | None:
        if call.outcome != "ok" or call.reply["echo"] == call.request["echo"]:
            return None
        text = f"{call.node} returned {brief(call.reply['echo'])} for {brief(call.request['echo'])}"
        return Violation("wrong echo", text, (call,))


class Echo(Workload):
    invariant = "echo-matches"
    help = "every reply contains the payload of its request"
    replies = {"echo": {"echo": Any}}

    def new_checker(self) -> HistoryChecker:
        return EchoChecker()

    def next_request(self, client: ClientState, rng: Stream, generator: Generator) -> Body:
        return {"type": "echo", "echo": f"Payload {self.unique_value(client)}"}
