"""`lin-kv`: a linearizable key-value store with read, write and compare-and-set."""

from collections.abc import Collection, Sequence
from typing import Any

from engine.base.duration import SECOND
from engine.base.streams import Stream
from engine.checkers.checker import Anomaly, check_history
from engine.checkers.guarantees import DEFAULT_BUDGET_STEPS, REGISTER
from engine.checkers.linearizable import LinearizabilityChecker
from engine.checkers.operations import Operation
from scenarios.real_programs.node.calls import Call, Violation, violation
from scenarios.real_programs.node.generator import Generator
from scenarios.real_programs.node.protocol import Body, ErrorCode, canonical
from scenarios.real_programs.node.workloads.workload import ClientState, HistoryChecker, Workload

REQUESTS_PER_KEY = 40
ACTIVE_KEYS = 2
MAX_MINIMIZED_CALLS = 200


class RegisterChecker(HistoryChecker):
    """Feeds the engine's linearizability checker, and minimizes the history of the key on which it fails."""

    def __init__(self) -> None:
        self.checker = LinearizabilityChecker(REGISTER, DEFAULT_BUDGET_STEPS)
        self.calls: dict[str, dict[int, Call]] = {}  # by key and operation number
        self.open: dict[tuple[str, int], Operation] = {}
        self.count = 0

    def on_invoke(self, call: Call) -> None:
        self.count += 1
        self.open[call.id] = operation = _invocation(self.count, call)
        self.calls.setdefault(operation.key, {})[operation.number] = call
        self.checker.on_invoke(operation)

    def on_complete(self, call: Call) -> Violation | None:
        operation = _with_outcome(self.open.pop(call.id), call)
        self.calls[operation.key][operation.number] = call
        anomaly = self.checker.on_complete(operation)
        return self._explain(anomaly) if anomaly else None

    def finish(self) -> Violation | str:
        verdict = self.checker.verdict()
        return self._explain(verdict) if isinstance(verdict, Anomaly) else verdict

    def _explain(self, anomaly: Anomaly) -> Violation:
        calls = self.calls[anomaly.operation.key]
        invalid = calls[anomaly.operation.number]
        relevant = [call for call in calls.values() if call.start <= invalid.end and call.outcome != "failed"]
        text = f"no order of the operations on key {anomaly.operation.key} explains “{invalid}”"
        return violation("not linearizable", text, _minimize(relevant, invalid))


def _invocation(number: int, call: Call) -> Operation:
    request = call.request
    argument: Any = None
    if call.type == "write":
        argument = canonical(request["value"])
    elif call.type == "cas":
        argument = canonical(request["from"]), canonical(request["to"])
    return Operation(number, 0, call.type, canonical(request["key"]), argument, call.start)


def _with_outcome(operation: Operation, call: Call) -> Operation:
    """Store the outcome of `call` in `operation`, and return it."""
    if call.outcome == "ok":
        operation.status, operation.returned, operation.result = "returned", call.end, _result(call)
    elif call.outcome != "pending":
        operation.status = "failed" if call.outcome == "failed" else "lost"
    return operation


def _result(call: Call) -> Any:
    if call.type == "cas":
        return call.reply["type"] == "cas_ok"
    value = call.reply.get("value") if call.reply["type"] == "read_ok" else None
    return None if value is None else canonical(value)


def _is_violated(calls: Sequence[Call]) -> bool:
    history = [_with_outcome(_invocation(number, call), call) for number, call in enumerate(calls)]
    return isinstance(check_history(LinearizabilityChecker(REGISTER, DEFAULT_BUDGET_STEPS), history), Anomaly)


def _is_read_only(call: Call) -> bool:
    return call.type == "read" or (call.outcome == "ok" and call.reply["type"] == "error")


def _minimize(calls: list[Call], invalid: Call) -> list[Call]:
    """Return few of `calls` that are still not linearizable.

    An update is removed only if no remaining call observes its value, so the evidence never blames a missing update.
    """
    if len(calls) > MAX_MINIMIZED_CALLS:
        return calls[-MAX_MINIMIZED_CALLS:]
    size = len(calls) + 1
    while len(calls) < size:
        size = len(calls)
        for call in sorted(calls, key=_is_read_only, reverse=True):
            rest = [other for other in calls if other is not call]
            if call is not invalid and not _may_explain(call, rest) and _is_violated(rest):
                calls = rest
    return calls


def _may_explain(update: Call, calls: Sequence[Call]) -> bool:
    """Return whether the result of one of `calls` may depend on `update`. Every update has a value of its own."""
    if _is_read_only(update):
        return False
    written = canonical(update.request["value" if update.type == "write" else "to"])
    for call in calls:
        if call.type == "read" and call.outcome == "ok" and _result(call) == written:
            return True
        if call.type == "cas" and (_is_read_only(call) or canonical(call.request["from"]) == written):
            overwritten = any(
                other.type == "write" and other.outcome == "ok" and update.end < other.start and other.end < call.start
                for other in calls
            )
            if not (_is_read_only(call) and overwritten and update.outcome == "ok"):
                return True
    return False


class LinKv(Workload):
    invariant = "linearizable"
    help = "every operation takes effect at one instant between its invocation and its response"
    replies = {"read": {"value": Any}, "write": {}, "cas": {}}
    default_timeout = SECOND

    def new_checker(self) -> HistoryChecker:
        return RegisterChecker()

    def next_request(self, client: ClientState, rng: Stream, generator: Generator) -> Body:
        first_key = self.first_active_key(client, REQUESTS_PER_KEY)
        client.last_seen = {key: value for key, value in client.last_seen.items() if key >= first_key}
        key = first_key + rng.below(ACTIVE_KEYS)
        kind = rng.choice(("read", "read", "write", "cas"))
        if kind == "read":
            return {"type": "read", "key": key}
        value = self.unique_value(client)
        if kind == "write":
            return {"type": "write", "key": key, "value": value}
        return {"type": "cas", "key": key, "from": client.last_seen.get(key, value), "to": value}

    def on_success(self, client: ClientState, call: Call, generator: Generator) -> None:
        value = call.reply.get("value") if call.type == "read" else call.request.get("value", call.request.get("to"))
        if call.reply["type"] != "error" and isinstance(value, int):
            client.last_seen[call.request["key"]] = value

    def answering_errors(self, request: Body) -> Collection[int]:
        if request["type"] == "cas":
            return ErrorCode.KEY_DOES_NOT_EXIST, ErrorCode.PRECONDITION_FAILED
        return (ErrorCode.KEY_DOES_NOT_EXIST,) if request["type"] == "read" else ()
