"""The client operations that violate a consistency guarantee, including the update that a read missed."""

from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from engine.base.duration import NEVER, seconds
from engine.checkers.checker import check_history
from engine.checkers.guarantees import Guarantee
from engine.checkers.models import Register
from engine.checkers.operations import Operation
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.runtime.events import CAUSE, TARGET
from engine.tools.explanation.violations.conflict_chains import replies_up_to, state_sources
from engine.tools.explanation.violations.requests import EvidenceRequest
from engine.tools.explanation.violations.run_log import RunLog
from engine.tools.explanation.violations.sentences import describe_replies
from engine.tools.explanation.violations.symptom import anomaly_of

MAX_OMITTED_UPDATES = 8  # that are tried one at a time; each needs a check of the whole history
MAX_CHECKED_OPERATIONS = 500
MAX_SOURCES = 2  # of the state that a read returned


class MissedUpdate(NamedTuple):
    """An `update` that an operation does not reflect, although `witness` had revealed it before that one started.

    `witness` is the update itself or a read of its value. `others` show that the result is older than the update.
    `later` are the writes that it misses too, oldest first.
    """

    update: Operation
    witness: Operation
    others: tuple[Operation, ...] = ()
    later: tuple[Operation, ...] = ()


def checked_operations(log: RunLog, invariant: str) -> list[EvidenceRequest]:
    """Return the operation that violated the guarantee `invariant`, and the operations that it contradicts."""
    anomaly = anomaly_of(log.sim, invariant)
    if anomaly is None:
        return []
    invalid = anomaly.operation
    guarantee = next(spec.guarantee for spec in log.sim.scenario.invariants if spec.name == invariant)
    assert guarantee is not None
    history = [one for one in log.operations.values() if one.key == invalid.key and one.status != "failed"]
    if missed := find_missed_update(guarantee, history, invalid, is_whole=not log.skipped):
        related = [*missed.others, missed.update, missed.witness, *missed.later[-1:]]
    else:
        earlier = sorted([one for one in history if _precedes(one, invalid)], key=lambda one: one.returned_event)
        related = list({one.call: one for one in earlier if str(one) != str(invalid)}.values())
    operations = {one.number: one for one in (*related, invalid) if one.invoked_event in log}
    remarks = {invalid.number: _describe_miss(log, invalid, missed)} if missed else {}
    traced = (invalid, missed.update, *missed.later[-1:]) if missed else (invalid,)
    return [
        _as_request(log, guarantee, one, remarks.get(one.number, ""), is_traced=one in traced)
        for one in operations.values()
    ]


def find_missed_update(
    guarantee: Guarantee, history: Sequence[Operation], invalid: Operation, *, is_whole: bool
) -> MissedUpdate | None:
    """Return the update that `invalid` missed in the `history` of its key, which `is_whole` if it lacks nothing."""
    if type(guarantee.model) is Register and invalid.call == "read":
        if guarantee.name != "linearizable":  # weaker guarantees allow a client to miss what only others have seen
            return _missed_write(history, invalid, client=invalid.client)
        return _missed_write(history, invalid)
    if guarantee.name == "linearizable" and is_whole and len(history) <= MAX_CHECKED_OPERATIONS:
        return _missed_update(guarantee, history, invalid)
    return None


def _missed_write(history: Sequence[Operation], read: Operation, client: int | None = None) -> MissedUpdate | None:
    """Return a write that took effect after the one whose value `read` returned, and before `read` started.

    A write takes effect before it returns, and before any read of its value returns (Gibbons & Korach 1997).
    With `client`, only the operations of that client can be the witness.
    """
    writes = list(filter(_is_write, history))

    def source_of(operation: Operation) -> Operation | None:
        if operation.call != "read":
            return operation if _is_write(operation) else None
        matching = (one for one in reversed(writes) if _written_value(one) == operation.result)
        return next((one for one in matching if one.invoked_event <= operation.returned_event), None)

    source = source_of(read)
    if source is None and read.result is not None:
        return None
    earlier = [one for one in history if _precedes(one, read)][-MAX_CHECKED_OPERATIONS:]
    sources = [(one, source_of(one)) for one in earlier]
    proofs = [one for one, its_source in sources if its_source is source and source is not None]
    first_proof = min(proofs, key=lambda one: one.returned_event, default=None)
    candidates = [
        MissedUpdate(write, witness, tuple(filter(None, (source, first_proof))))
        for witness, write in sources
        if write is not None
        and _written_value(write) != read.result
        and client in (None, witness.client)
        and (source is None or (first_proof is not None and _precedes(first_proof, witness)))
    ]
    if not candidates:
        return None
    first = min(candidates, key=lambda one: (one.witness is not one.update, one.witness.returned_event))
    later = [one.update for one in candidates if one.witness is one.update and _precedes(first.update, one.update)]
    return first._replace(later=tuple(later))


def _is_write(operation: Operation) -> bool:
    return operation.call == "write" or (operation.call == "cas" and operation.result is True)


def _written_value(write: Operation) -> Any:
    return write.argument[1] if write.call == "cas" else write.argument


def _missed_update(guarantee: Guarantee, history: Sequence[Operation], invalid: Operation) -> MissedUpdate | None:
    """Return a completed update without which the other updates explain the result of `invalid`."""
    updates = [one for one in history if one is not invalid and not guarantee.model.only_looks(one.call, one.result)]

    def is_valid_without(omitted: Operation | None) -> bool:
        try:
            kept = [one for one in (*updates, invalid) if one is not omitted]
            return check_history(guarantee.new_checker(), kept) == ""
        except SCENARIO_ERRORS:  # the user's model may reject an incomplete history
            return False

    if is_valid_without(None):
        return None
    completed = [one for one in reversed(updates) if _precedes(one, invalid)][:MAX_OMITTED_UPDATES]
    return next((MissedUpdate(one, one) for one in completed if is_valid_without(one)), None)


def _precedes(first: Operation, second: Operation) -> bool:
    return first is not second and 0 < first.returned_event <= second.invoked_event


def _describe_miss(log: RunLog, invalid: Operation, missed: MissedUpdate) -> str:
    names, witness = log.sim.names, missed.witness
    seen = "had completed" if witness is missed.update else f"{names[witness.client]} had already read"
    update = f"{names[missed.update.client]}'s {missed.update}"
    if missed.later:
        last = missed.later[-1]
        update = f"{len(missed.later) + 1:,} writes, from {update} to {names[last.client]}'s {last}"
    return f". It started at {seconds(invalid.invoked):,.3f}s and misses {update}, which {seen}"


def _as_request(
    log: RunLog, guarantee: Guarantee, operation: Operation, remark: str, *, is_traced: bool
) -> EvidenceRequest:
    client, start, end = log.sim.names[operation.client], operation.invoked_event, max(0, operation.returned_event)
    text = f"{client} starts {operation}, which has not completed"
    if end:
        text = f"{client} completes {operation}{describe_replies(log, replies_up_to(log, end, start))}{remark}"
    is_update = not guarantee.model.only_looks(operation.call, operation.result)
    shown = list(_last_round(log, operation))[:1] if is_update else []
    if is_traced and end:
        shown += _deciding_events(log, end, is_update=is_update)
    return EvidenceRequest(operation.client, start, end, "", text, shown=tuple(shown))


def _deciding_events(log: RunLog, end: int, *, is_update: bool) -> list[int]:
    """Return the events that decided the result of the operation which completed during the event `end`.

    For a reply, they are the event that sent it and, unless that applied an update, the sources of the state
    that it read and kept, such as the value and the right to serve it.
    For a local result, such as a cache hit, they are the message that stored it and the one before.
    """
    if log.is_message(end):
        sender = log[end][CAUSE]
        changes = log.states.changes(log[sender][TARGET], sender) if sender in log else None
        if changes is None:
            return []
        sources = [] if changes and is_update else state_sources(log, sender, kept_only=True)
        return [sender, *sources[: 1 if is_update else MAX_SOURCES]]
    events = [end]
    for _ in range(2):
        events += list(filter(log.is_message, state_sources(log, events[-1])))[:1]
    return events[1:]


def _last_round(log: RunLog, operation: Operation) -> Iterator[int]:
    """Yield the delivered messages of the last type that the client sent for `operation`."""
    start, client = operation.invoked_event, operation.client
    later = (one.invoked_event for one in log.operations.values() if one.client == client and one.invoked_event > start)
    end = operation.returned_event if operation.returned_event > 0 else next(later, NEVER)
    links = [link for link in log.links if link[0] == client]
    sent = [index for link in links for index in log.later_messages(link, start) if start <= log[index][CAUSE] < end]
    if sent:
        label = log.label_of(max(sent, key=lambda index: log[index][CAUSE]))
        yield from (index for index in sorted(sent) if log.is_delivered(index) and log.label_of(index) == label)
