"""The checker of the `kafka` workload."""

from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence
from itertools import chain
from typing import NamedTuple

from engine.base.plural import plural
from scenarios.real_programs.node.calls import Call, Violation, violation
from scenarios.real_programs.node.protocol import brief, canonical, shorten
from scenarios.real_programs.node.workloads.workload import NO_FINAL_READ, BatchChecker


class _Record(NamedTuple):
    """A message at an offset of a log, according to `call`."""

    key: str
    offset: int
    message: str
    call: Call


class LogChecker(BatchChecker):
    """Offsets may be sparse, and each has one message. Polls may lag until the end, but may not skip a message."""

    def check(self, calls: Sequence[Call]) -> Violation | None:
        succeeded = [call for call in calls if call.outcome == "ok"]
        records = [record for call in succeeded for record in _records_of(call)]
        logs: dict[str, dict[int, _Record]] = {}
        for record in records:
            logs.setdefault(record.key, {}).setdefault(record.offset, record)
        offsets = {key: sorted(log) for key, log in logs.items()}
        found = chain(
            _unexpected_messages(calls, records),
            _conflicts(records, logs),
            _sends_out_of_order(records),
            _invalid_polls(succeeded, logs, offsets),
            _uncommitted_offsets(calls, logs, offsets),
        )
        return next(found, None)

    def finish(self) -> Violation | str:
        return super().finish() or self.check_unseen(list(self.calls.values()))

    def check_unseen(self, calls: list[Call]) -> Violation | str:
        """Check that a poll has returned each acknowledged message. The result is like that of `finish`."""
        records = [record for call in calls if call.outcome == "ok" for record in _records_of(call)]
        seen = {(record.key, record.message) for record in records if record.call.type == "poll"}
        unseen = [record for record in records if (record.key, record.message) not in seen]
        if not unseen:
            return ""
        final_polls = [call for call in calls if call.is_final]
        if not final_polls:
            return NO_FINAL_READ
        key, offset, message, send = unseen[0]
        others = f" or {plural(len(unseen) - 1, 'other message')}" if len(unseen) > 1 else ""
        text = f"{send.node} acknowledged {message} at offset {offset} of log {key}, but no poll returned it{others}"
        polls = [call for call in final_polls if key in call.request["offsets"]] or final_polls
        return violation("unseen message", text, (send, polls[-1]), has_deadline=True)


def _records_of(call: Call) -> Iterator[_Record]:
    if call.type == "send":
        yield _Record(call.request["key"], call.reply["offset"], canonical(call.request["msg"]), call)
    elif call.type == "poll":
        for key, pairs in call.reply["msgs"].items():
            for offset, message in pairs:
                yield _Record(key, offset, canonical(message), call)


def _unexpected_messages(calls: Sequence[Call], records: Sequence[_Record]) -> Iterator[Violation]:
    sends = {(call.request["key"], canonical(call.request["msg"])): call for call in calls if call.type == "send"}
    for key, _, message, call in records:
        send = sends.get((key, message))
        if send is None:
            text = f"log {brief(key)} has {shorten(message)}, which no client sent to it"
            yield Violation("unexpected message", text, (call,))
        elif send.outcome == "failed":
            yield violation("aborted read", f"log {key} has {message}, although its send failed", (send, call))


def _conflicts(records: Sequence[_Record], logs: dict[str, dict[int, _Record]]) -> Iterator[Violation]:
    by_message: dict[tuple[str, str], _Record] = {}
    for record in records:
        key, offset, message, call = record
        if (first := logs[key][offset]).message != message:
            text = f"offset {offset} of log {key} holds both {first.message} and {message}"
            yield violation("inconsistent offsets", text, (first.call, call))
        if (first := by_message.setdefault((key, message), record)).offset != offset:
            text = f"log {key} has {message} at both offsets {first.offset} and {offset}"
            yield violation("duplicate message", text, (first.call, call))


def _sends_out_of_order(records: Sequence[_Record]) -> Iterator[Violation]:
    latest: dict[tuple[str, str], _Record] = {}
    for record in records:
        key, offset, _, call = record
        if call.type == "send":
            before = latest.get((call.client, key))
            if before and offset < before.offset:
                text = f"{call.client} sent to log {key} at offset {before.offset}, and then at {offset}"
                yield violation("nonmonotonic send", text, (before.call, call))
            latest[call.client, key] = record


def _invalid_polls(
    calls: Sequence[Call], logs: dict[str, dict[int, _Record]], offsets: dict[str, list[int]]
) -> Iterator[Violation]:
    for call in calls:
        for key, pairs in call.reply["msgs"].items() if call.type == "poll" else ():
            expected = call.request["offsets"].get(key, 0)
            for offset, _ in pairs:
                if offset < expected:
                    text = f"a poll of log {key} returned offset {offset}, expected {expected} or higher"
                    yield Violation("nonmonotonic poll", text, (call,))
                elif (skipped := offsets[key][bisect_left(offsets[key], expected)]) < offset:
                    text = f"a poll of log {key} returned offset {offset}, but skipped {skipped}"
                    yield violation("lost write", text, (logs[key][skipped].call, call))
                expected = offset + 1


def _uncommitted_offsets(
    calls: Sequence[Call], logs: dict[str, dict[int, _Record]], offsets: dict[str, list[int]]
) -> Iterator[Violation]:
    """Yield listed offsets from which a consumer would miss a message that nobody has processed."""
    commits: dict[str, list[Call]] = {}
    for call in calls:
        if call.type == "commit_offsets" and call.outcome != "failed":
            for key in call.request["offsets"]:
                commits.setdefault(key, []).append(call)
    for call in calls:
        if call.type != "list_committed_offsets" or call.outcome != "ok":
            continue
        for key, listed in call.reply["offsets"].items():
            earlier = [commit.request["offsets"][key] for commit in commits.get(key, ()) if commit.start <= call.end]
            known = offsets.get(key, [])
            position = bisect_right(known, max(earlier, default=-1))
            if position < len(known) and known[position] < listed:
                committed = f"only up to {max(earlier)}" if earlier else "nothing"
                text = (
                    f"log {key} is listed as committed up to {listed}, but clients committed {committed}, "
                    f"so a consumer would miss offset {known[position]}"
                )
                yield violation("uncommitted offset", text, (logs[key][known[position]].call, call))
