"""`g-counter` and `pn-counter`: every node ends with the sum of all additions."""

from typing import ClassVar

from engine.base.plural import plural
from engine.base.streams import Stream
from scenarios.real_programs.node.calls import Call, Violation
from scenarios.real_programs.node.generator import Generator
from scenarios.real_programs.node.protocol import Body, brief
from scenarios.real_programs.node.workloads.workload import NO_FINAL_READ, ClientState, HistoryChecker, Workload


class CounterChecker(HistoryChecker):
    """A final read must equal the acknowledged additions, plus any subset of those whose outcome is unknown."""

    def __init__(self) -> None:
        self.acknowledged = 0
        self.uncertain: dict[tuple[str, int], int] = {}  # the delta of each pending or unknown call
        self.has_final_read = False
        self.lowest = self.highest = 0  # the bounds of a stale read: the sums of all negative and all positive deltas

    def on_invoke(self, call: Call) -> None:
        if call.type == "add":
            delta = self.uncertain[call.id] = call.request["delta"]
            self.lowest += min(0, delta)
            self.highest += max(0, delta)

    def on_complete(self, call: Call) -> Violation | None:
        if call.type == "add" and call.outcome != "unknown":
            delta = self.uncertain.pop(call.id)
            self.acknowledged += delta if call.outcome == "ok" else 0
        if not (call.is_final and call.outcome == "ok"):
            return None
        self.has_final_read = True
        value = call.reply["value"]
        if self._is_possible(value):
            return None
        text = f"{call.node} ends with {brief(value)}, but the acknowledged additions total {self.acknowledged}"
        if self.uncertain:
            text += f", and {plural(len(self.uncertain), 'addition')} of unknown outcome cannot explain the difference"
        return Violation("wrong total", text, (call,), has_deadline=self.lowest <= value <= self.highest)

    def finish(self) -> Violation | str:
        return "" if self.has_final_read else NO_FINAL_READ

    def _is_possible(self, value: int) -> bool:
        lowest = self.acknowledged + sum([delta for delta in self.uncertain.values() if delta < 0])
        totals = 1  # bit i is set if lowest + i is possible
        for delta in self.uncertain.values():
            totals |= totals << abs(delta)
        return 0 <= value - lowest < totals.bit_length() and bool(totals >> (value - lowest) & 1)


class GrowOnlyCounter(Workload):
    invariant = "counter-total"
    help = "every node ends with the sum of the additions"
    replies = {"add": {}, "read": {"value": int}}
    has_final_reads = True
    lowest_delta: ClassVar[int] = 0

    def new_checker(self) -> HistoryChecker:
        return CounterChecker()

    def next_request(self, client: ClientState, rng: Stream, generator: Generator) -> Body:
        return {"type": "read"} if rng.chance(0.5) else {"type": "add", "delta": rng.between(self.lowest_delta, 5)}


class PnCounter(GrowOnlyCounter):
    lowest_delta = -5
