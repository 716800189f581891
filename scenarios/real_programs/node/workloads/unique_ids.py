"""`unique-ids`: nodes generate ids that are unique in the whole cluster."""

from typing import Any

from engine.base.streams import Stream
from scenarios.real_programs.node.calls import Call, Violation, violation
from scenarios.real_programs.node.generator import Generator
from scenarios.real_programs.node.protocol import Body, brief, canonical
from scenarios.real_programs.node.workloads.workload import ClientState, HistoryChecker, Workload


class UniqueIdChecker(HistoryChecker):
    def __init__(self) -> None:
        self.issued: dict[str, Call] = {}

    def on_complete(self, call: Call) -> Violation | None:
        if call.outcome != "ok":
            return None
        first = self.issued.setdefault(canonical(call.reply["id"]), call)
        if first is call:
            return None
        text = f"{first.node} and then {call.node} returned the id {brief(call.reply['id'])}"
        return violation("duplicate id", text, (first, call))


class UniqueIds(Workload):
    invariant = "ids-unique"
    help = "no id is returned twice"
    replies = {"generate": {"id": Any}}

    def new_checker(self) -> HistoryChecker:
        return UniqueIdChecker()

    def next_request(self, client: ClientState, rng: Stream, generator: Generator) -> Body:
        return {"type": "generate"}
