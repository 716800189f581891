"""`broadcast` and `g-set`: every acknowledged value eventually reaches every node."""

import math
from typing import Any, ClassVar

from engine.base.plural import plural
from engine.base.streams import Stream
from scenarios.real_programs.node.calls import Call, Violation, violation
from scenarios.real_programs.node.generator import Generator
from scenarios.real_programs.node.params import Neighbours
from scenarios.real_programs.node.protocol import Body, brief
from scenarios.real_programs.node.workloads.workload import NO_FINAL_READ, ClientState, HistoryChecker, Workload


class SetChecker(HistoryChecker):
    """Reads may be stale, but may not invent values. Final reads must have all that were acknowledged or read."""

    def __init__(self, element_field: str, read_field: str) -> None:
        self.element_field = element_field
        self.read_field = read_field
        self.adds: dict[int, Call] = {}  # by element
        self.failed: set[int] = set()
        self.known: dict[int, Call] = {}  # the acknowledgement of each element, or else the first read that had it
        self.has_final_read = False

    def on_invoke(self, call: Call) -> None:
        if call.type != "read":
            self.adds[call.request[self.element_field]] = call

    def on_complete(self, call: Call) -> Violation | None:
        if call.type == "read":
            return self._check_read(call) if call.outcome == "ok" else None
        element = call.request[self.element_field]
        self.adds[element] = call
        if call.outcome == "ok":
            self.known[element] = call
        elif call.outcome == "failed":
            self.failed.add(element)
        return None

    def _check_read(self, read: Call) -> Violation | None:
        result = read.reply[self.read_field]
        if invented := [element for element in result if type(element) is not int or element not in self.adds]:
            return Violation("unexpected value", f"{read.node} has {brief(invented[0])}, which no client sent", (read,))
        elements = set(result)
        if refused := self.failed & elements:
            text = f"{read.node} has {min(refused)}, although its request failed with a definite error"
            return violation("unexpected value", text, (self.adds[min(refused)], read))
        self.known |= dict.fromkeys(sorted(elements.difference(self.known)), read)
        return self._check_final_read(read, elements) if read.is_final else None

    def _check_final_read(self, read: Call, elements: set[int]) -> Violation | None:
        self.has_final_read = True
        lost = [element for element, proof in self.known.items() if element not in elements and proof.end < read.start]
        if not lost:
            return None
        proof = self.known[lost[0]]
        others = f" and {plural(len(lost) - 1, 'other value')}" if len(lost) > 1 else ""
        verb = "returned" if proof.type == "read" else "acknowledged"
        text = f"{proof.node} {verb} {lost[0]}, but the final read on {read.node} lacks it{others}"
        return violation("lost value", text, (proof, read), has_deadline=True)

    def finish(self) -> Violation | str:
        return "" if self.has_final_read else NO_FINAL_READ


class GrowOnlySet(Workload):
    invariant = "no-lost-values"
    help = "every node ends with all values that were acknowledged or read, and never has one that was not sent"
    replies = {"add": {}, "read": {"value": list[Any]}}
    has_final_reads = True
    add_type: ClassVar[str] = "add"
    element_field: ClassVar[str] = "element"
    read_field: ClassVar[str] = "value"

    def new_checker(self) -> HistoryChecker:
        return SetChecker(self.element_field, self.read_field)

    def next_request(self, client: ClientState, rng: Stream, generator: Generator) -> Body:
        if rng.chance(0.5):
            return {"type": "read"}
        return {"type": self.add_type, self.element_field: self.unique_value(client)}


class Broadcast(GrowOnlySet):
    replies = {"broadcast": {}, "read": {"messages": list[Any]}}
    add_type = "broadcast"
    element_field = "message"
    read_field = "messages"

    def setup_requests(self) -> list[Body]:
        names = self.params.node_names
        topology: dict[str, list[str]] = {name: [] for name in names}
        for index, name in enumerate(names):
            for other in _earlier_neighbours(self.params.neighbours, index, len(names)):
                topology[name].append(names[other])
                topology[names[other]].append(name)
        return [{"type": "topology", "topology": topology}]


def _earlier_neighbours(shape: Neighbours, index: int, count: int) -> list[int]:
    """Return the neighbours of the node `index` that have a lower index, among `count` nodes."""
    if index == 0:
        return []
    if shape == "total":
        return list(range(index))
    if shape == "line":
        return [index - 1]
    if shape == "grid":
        width = math.isqrt(count - 1) + 1
        above = [index - width] if index >= width else []
        return [*above, index - 1] if index % width else above
    return [(index - 1) // int(shape.removeprefix("tree") or 2)]
