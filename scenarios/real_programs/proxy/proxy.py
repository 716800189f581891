"""The agent that holds the fault rules. Only delayed and failed messages pass through it in the diagram."""

from collections.abc import Mapping
from typing import Any, ClassVar

from scenarios.real_programs.blind_spots import BlindSpot, Watcher
from scenarios.real_programs.proxy.failures import Failure
from scenarios.real_programs.proxy.faults import MARKS, FaultRule
from scenarios.real_programs.proxy.messages import Message, Packet, other_side
from scenarios.real_programs.proxy.notes import FaultApplied


class Proxy(Watcher):
    """Chooses the fault for each message, holds delayed messages, and replaces failed ones with errors."""

    durable = ("rules", "advice", "blind_spots")
    snapshot_types: ClassVar[Mapping[str, Any]] = {
        "rules": list[FaultRule],
        "advice": str,
        "blind_spots": list[BlindSpot],
        "delays": dict[int, int],
        "failures": dict[int, Failure],
        "held": dict[int, tuple[int, Packet]],
    }

    def __init__(self, params: Any = None) -> None:
        super().__init__()
        self.rules: list[FaultRule] = []
        self.advice = ""  # why a login may fail, until an MCP call succeeds
        self.delays: dict[int, int] = {}  # message number → µs, until the message arrives here
        self.failures: dict[int, Failure] = {}  # message number → its replacement, until the message arrives here
        self.held: dict[int, tuple[int, Packet]] = {}  # message number → its receiver and its packet

    def choose_fault(self, sender: int, message: Message) -> FaultRule | None:
        """Return the oldest rule that applies to `message`, and note that it does."""
        rule = next((rule for rule in self.rules if rule.take(sender, message, self.rng)), None)
        if rule is not None:
            self.rules = [one for one in self.rules if one.count != 0]
            if rule.delay:
                self.delays[message.number] = rule.delay
            if rule.action == "fail":
                self.failures[message.number] = rule.failure
            kind = f"{message.kind} for" if message.is_reply else message.kind
            self.ctx.note(FaultApplied(MARKS[rule.action], kind, message.subject, message.number))
        return rule

    def on_message(self, sender: int, packet: Any) -> None:
        message: Message = packet.message
        if packet.mark == "delayed":
            self.held[message.number] = (other_side(sender), packet)
            self.ctx.set_timer(message.number, self.delays.pop(message.number, 0))
            return
        failure = self.failures.pop(message.number, Failure())
        if message.is_reply:
            self.ctx.send(other_side(sender), _error_for(message, message.answers, failure))
        else:
            self.ctx.send(sender, _error_for(message, message.number, failure))

    def on_timer(self, number: Any) -> None:
        self.ctx.send(*self.held.pop(number))

    def on_crash(self) -> None:
        self.held.clear()


def _error_for(message: Message, request: int, failure: Failure) -> Packet:
    """Return the error that takes the place of `message` and completes the call `request`."""
    error = Message(
        number=message.number,
        kind="error",
        name=f"{message.subject}: error injected by the proxy",
        content=failure.body(message.call_id),
        id=message.call_id,
        answers=request,
        is_last=True,
        is_failure=True,
    )
    return Packet.of(error, "failed")._replace(failure=failure)
