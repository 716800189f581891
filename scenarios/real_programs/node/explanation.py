"""Finds the requests of a violation's evidence in a replay, for its explanation."""

from collections.abc import Sequence
from functools import partial
from itertools import chain
from typing import Any

from engine.base.duration import MILLISECOND, NEVER
from engine.runtime.events import MESSAGE, SOURCE, TARGET, Event
from engine.tools.explanation.violations.requests import EvidenceRequest, RequestEvidence, messages_of, repeats_of
from engine.tools.explanation.violations.run_log import RunLog
from engine.tools.explanation.violations.sentences import abbreviate, describe_event
from scenarios.real_programs.node.calls import Call
from scenarios.real_programs.node.invariants import violations
from scenarios.real_programs.node.notes import Completed, Invoked
from scenarios.real_programs.node.params import SERVICES
from scenarios.real_programs.node.protocol import DEFINITE_ERRORS, ErrorCode, Packet, describe_body
from scenarios.real_programs.node.run import NodeRun
from scenarios.real_programs.node.workloads.counters import GrowOnlyCounter

OUTPUT_DELAY = 5 * MILLISECOND  # a node may answer its client just before it tells its peers
MAX_RECENT_ADDITIONS = 2

_UNIQUE_FIELDS = {"broadcast": "message", "add": "element", "write": "value", "cas": "to", "send": "msg"}
"""For each type of update, the field whose value no other request has."""


class NodeEvidence(RequestEvidence):
    request_note_kinds = frozenset({"invoked", "completed"})

    def evidence_requests(self, log: RunLog, invariant: str) -> Sequence[EvidenceRequest]:
        violation = violations(log.sim).get(invariant)
        if violation is None:
            return ()
        calls = _LoggedCalls(log)
        requests = [
            calls.request(call, f"T{number}: " if call.type == "txn" else "")
            for number, call in enumerate(violation.evidence, 1)
            if call.id in calls.starts
        ]
        if invariant == GrowOnlyCounter.invariant:
            read = violation.evidence[0]
            if addition := _suspect_addition(log, calls, read):
                requests.append(addition)
            elif requests and read.outcome == "ok":
                requests[0] = requests[0]._replace(context=_recent_updates(log, calls, read))
        return requests


class _LoggedCalls:
    """The calls that started in a replay, with the events of their starts and ends."""

    def __init__(self, log: RunLog) -> None:
        self._log = log
        sim: NodeRun = log.sim
        self._clients = frozenset(sim.ids[name] for name in sim.params.client_names)
        self.starts = {note.data.call.id: note.index for note in log.notes if isinstance(note.data, Invoked)}
        ends = [note for note in log.notes if isinstance(note.data, Completed) and note.data.call.id in self.starts]
        self._ends = {note.data.call.id: note.index for note in ends}
        self.completed: list[Call] = [note.data.call for note in ends]

    def request(self, call: Call, label: str = "") -> EvidenceRequest:
        start, end = self.starts[call.id], self._ends.get(call.id, 0)
        return EvidenceRequest(
            client=self._log.sim.ids[call.client],
            start=start,
            end=end,
            start_text=f"{label}{call.client} invokes {_describe_request(call)} on {call.node}",
            end_text=label + _describe_outcome(self._log, call, start, end),
            is_in=partial(_is_in_message, call, self._clients),
            until=min(call.end, self._log.sim.now) + OUTPUT_DELAY if _unique_value(call) is None else NEVER,
        )


def _suspect_addition(log: RunLog, calls: _LoggedCalls, read: Call) -> EvidenceRequest | None:
    """Return an addition that the final `read` may have missed or counted twice. A total does not identify one."""
    if log.skipped or read.outcome != "ok":
        return None
    additions = [call for call in calls.completed if call.type == "add" and call.request["delta"]]
    excess = read.reply["value"] - sum(call.request["delta"] for call in additions if call.outcome == "ok")
    stores = {log.sim.ids[name] for name in (read.node, *SERVICES)}
    for call in additions:
        request = calls.request(call)
        is_suspect = _may_count_twice if excess * call.request["delta"] > 0 else _may_be_missed
        for index in messages_of(log, request):
            if index in log.faults.disturbances and is_suspect(log, index, stores):
                return request._replace(suspect=index)
    return None


def _recent_updates(log: RunLog, calls: _LoggedCalls, read: Call) -> tuple[tuple[int, str], ...]:
    """Return the last additions on different nodes, and messages from servers to the node of the final `read`.

    The messages are the first one after each addition, and the last one.
    """
    sim: NodeRun = log.sim
    links = [(sim.ids[name], sim.ids[read.node]) for name in (*sim.params.node_names, *SERVICES)]
    received = sorted(index for link in links for index in log.links.get(link, ()) if log.is_delivered(index))
    latest: dict[str, Call] = {}
    for call in reversed(calls.completed):
        if call.type == "add" and call.outcome == "ok" and call.request["delta"]:
            latest.setdefault(call.node, call)
    additions = [calls.request(call) for call in latest.values()][:MAX_RECENT_ADDITIONS]
    sentences = {addition.end: addition.end_text for addition in additions}
    for addition in additions:
        if following := next((index for index in received if index > addition.start), 0):
            sentences[following] = describe_event(log, following)
    if received:
        sentences[received[-1]] = f"{describe_event(log, received[-1])}, its last message from a server"
    elif additions and not log.skipped:
        sentences[additions[0].end] += f". {read.node} receives no message from another server in the whole test"
    return tuple(sentences.items())


def _may_count_twice(log: RunLog, index: int, stores: set[int]) -> bool:
    """Return whether `index` is a duplicate of an update to one of `stores`, or a lost or late answer to one."""
    update = index if log.faults.disturbances[index].verb == "duplicated" else log.answered_message(index)
    return bool(update) and _is_update(log, update, stores) and log.label_of(index) != "error"


def _may_be_missed(log: RunLog, index: int, stores: set[int]) -> bool:
    """Return whether `index` is an update to one of `stores` that arrived out of order or never."""
    if not _is_update(log, index, stores):
        return False
    arrival = next(filter(log.is_delivered, chain([index], repeats_of(log, index))), 0)
    return not arrival or log.count_overtaking(index, arrival) > 0


def _is_update(log: RunLog, index: int, stores: set[int]) -> bool:
    label = log.label_of(index)
    return log[index][TARGET] in stores and label not in ("read", "error") and not label.endswith("_ok")


def _unique_value(call: Call) -> int | None:
    return call.request.get(_UNIQUE_FIELDS.get(call.type, ""))


def _describe_request(call: Call) -> str:
    return ("final " if call.is_final else "") + abbreviate(describe_body(call.request))


def _describe_outcome(log: RunLog, call: Call, start: int, end: int) -> str:
    request = f"{call.client}'s {_describe_request(call)}"
    if not call.reply:
        return f"{request} on {call.node} gets no reply"
    server = log[end][SOURCE] if log.is_message(end) else log.sim.ids[call.node]
    name, reply = log.sim.names[server], describe_body(call.reply)
    if reply == f"{call.type}_ok":
        return f"{name} acknowledges {request}"
    if call.reply.get("type") == "error" and (code := call.reply.get("code")) in DEFINITE_ERRORS:
        reply = f"error {code} ({ErrorCode(code).name.lower().replace('_', '-')})"
    if call.type == "txn" and call.outcome == "ok":  # the reply repeats the request
        return f"{name} answers {call.client}: {reply}"
    senders = {
        log[index][SOURCE]
        for index in range(start, end)
        if log[index][TARGET] == server and log.is_message(index) and log.is_delivered(index)
    }
    is_local = senders == {log.sim.ids[call.client]} and call.type in ("read", "poll") and not call.is_final
    return f"{name} answers {request}{' from local state' if is_local else ''}: {abbreviate(reply)}"


def _is_in_message(call: Call, clients: frozenset[int], event: Event) -> bool:
    """Return whether a message between servers contains the data of `call`."""
    packet = event[MESSAGE]
    if not isinstance(packet, Packet) or event[SOURCE] in clients or event[TARGET] in clients:
        return False
    value = _unique_value(call)
    fields = {name: field for name, field in call.request.items() if name != "type" or call.type == "read"}
    if value is None:
        return _contains(packet.read_body(), fields, None)
    element = value if len(fields) == 1 else None  # nodes often send the elements of a set in batches
    return str(value) in packet.body_text and _contains(packet.read_body(), fields, element)


def _contains(body: Any, fields: dict[str, Any], element: int | None) -> bool:
    """Return whether `body` has, at any depth, an object with all `fields` or a list with `element`."""
    pending = [body]
    while pending:
        value = pending.pop()
        if isinstance(value, dict):
            if all(value.get(name) == field for name, field in fields.items()):
                return True
            pending += value.values()
        elif isinstance(value, list):
            if element is not None and element in value:
                return True
            pending += value
    return False
