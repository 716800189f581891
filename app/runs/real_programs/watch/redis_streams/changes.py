"""Turns the differences between two polls of a Redis server into commands."""

import json
from bisect import bisect_left
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field

import msgspec

from app.base.config.watch_limits import MAX_EXCERPT_CHARS
from app.runs.real_programs.watch.redaction import Redactor
from app.runs.real_programs.watch.redis_streams.groups import GroupTracker, Outcomes
from app.runs.real_programs.watch.redis_streams.snapshots import (
    EntryId,
    GroupSnapshot,
    LastDelivery,
    StreamSnapshot,
    format_id,
)
from engine.base.commands.vocabulary import Duration, ScenarioCommand
from engine.base.duration import MILLISECOND
from engine.base.errors import abbreviate
from engine.base.printable import clean
from scenarios.real_programs.redis_streams.agents import GroupInfo, StreamInfo
from scenarios.real_programs.redis_streams.notes import FATAL_DELIVERIES

MAX_NAME_CHARS = 100
MAX_DECODED_BYTES = 1_000_000  # of one field; much more than is shown, so that no secret is cut off from its name
MAX_REMEMBERED_IDS = 20_000  # of one stream


@dataclass
class _Stream:
    last_id: EntryId = (0, 0)
    info: StreamInfo | None = None
    entry_ids: list[EntryId] = field(default_factory=list)  # ascending; without those that were removed
    groups: dict[bytes, GroupTracker] = field(default_factory=dict)


class ChangeTracker:
    """Remembers what the run has been told, and reports what is new. Names and fields are redacted."""

    def __init__(self, redactor: Redactor) -> None:
        self._redactor = redactor
        self._streams: dict[bytes, _Stream] = {}
        self._names: dict[bytes, str] = {}
        self._taken_names: set[str] = set()

    def commands(self, snapshots: Mapping[bytes, StreamSnapshot]) -> Iterator[ScenarioCommand]:
        """Yield the commands that lead from the previous poll to `snapshots`."""
        for key, stream in list(self._streams.items()):
            if key not in snapshots or snapshots[key].last_id < stream.last_id:
                del self._streams[key]
                yield from self._end_groups(self.name(key), stream, list(stream.groups), "seen")
                yield ScenarioCommand("deleted", (self.name(key),))
        for key, snapshot in snapshots.items():
            yield from self._stream_changes(self.name(key), self._streams.setdefault(key, _Stream()), snapshot)

    def _stream_changes(self, name: str, stream: _Stream, snapshot: StreamSnapshot) -> Iterator[ScenarioCommand]:
        if not snapshot.skipped_groups:  # otherwise a missing group may only be beyond the limit
            gone = [key for key in stream.groups if key not in snapshot.groups]
            is_emptied = snapshot.first_id > stream.last_id  # as when it was deleted, and XADD has created it again
            yield from self._end_groups(name, stream, gone, "seen" if is_emptied else "destroyed")
        stream.last_id = snapshot.last_id
        if (info := self._info(snapshot)) != stream.info:
            stream.info = info
            yield ScenarioCommand("stream", (name, msgspec.json.encode(info).decode()))
        for entry, fields in snapshot.new_entries.items():
            yield ScenarioCommand("added", (name, format_id(entry), self._excerpt(fields)))
        stream.entry_ids += snapshot.new_entries
        del stream.entry_ids[:-MAX_REMEMBERED_IDS]
        stream.groups = {key: group for key, group in stream.groups.items() if key in snapshot.groups}
        for key, now in snapshot.groups.items():
            names = (name, self.name(key))
            if key in stream.groups:
                yield from _outcome_commands(names, stream.groups[key].update(snapshot, now, stream.entry_ids))
            else:
                stream.groups[key] = GroupTracker(snapshot, now)
            yield from self._deliveries(names, stream, stream.groups[key], now)
        del stream.entry_ids[: bisect_left(stream.entry_ids, snapshot.first_id)]
        if snapshot.remaining:
            stream.entry_ids = [entry for entry in stream.entry_ids if not snapshot.may_lack(entry)]

    def _end_groups(self, name: str, stream: _Stream, groups: list[bytes], how: str) -> Iterator[ScenarioCommand]:
        """Yield the outcomes of the `groups` that have disappeared. `how` is the last argument of `removed`."""
        for key in groups:
            outcomes = stream.groups[key].final_outcomes(stream.entry_ids)
            yield from _outcome_commands((name, self.name(key)), outcomes, how)

    def _deliveries(
        self, names: tuple[str, str], stream: _Stream, group: GroupTracker, now: GroupSnapshot
    ) -> Iterator[ScenarioCommand]:
        for entry, delivery in now.pending.items():
            if entry > stream.last_id:  # it was added during this poll, so the next one reports it
                break
            if _has_changed(delivery, group.pending.get(entry)):
                idle = Duration(max(0, delivery.idle_ms) * MILLISECOND)
                consumer = self.name(delivery.consumer, is_consumer=True) if delivery.has_owner else ""
                count = min(delivery.deliveries, FATAL_DELIVERIES)
                yield ScenarioCommand("delivered", (*names, format_id(entry), consumer, count, idle))
            group.pending[entry] = delivery

    def _info(self, snapshot: StreamSnapshot) -> StreamInfo:
        groups = {
            self.name(key): GroupInfo(
                group.lag,
                group.pending_count,
                {self.name(name, is_consumer=True): count for name, count in group.consumers.items()},
            )
            for key, group in snapshot.groups.items()
        }
        return StreamInfo(snapshot.length, groups)

    def name(self, raw: bytes, *, is_consumer: bool = False) -> str:
        """Return the text for a key, group or consumer. It never changes, and differs from that of any other."""
        if raw not in self._names:
            redact = self._redactor.identifier if is_consumer else self._redactor.text
            name = clean(redact(_decode(raw), MAX_NAME_CHARS)) or "(empty)"
            if name in self._taken_names:
                name = f"{name}~{len(self._names)}"
            self._names[raw] = name
            self._taken_names.add(name)
        return self._names[raw]

    def _excerpt(self, fields: Mapping[bytes, bytes]) -> str:
        redacted = self._redactor.fields({_decode(name): _decode(value) for name, value in fields.items()})
        text = json.dumps(redacted, ensure_ascii=False)
        return abbreviate(text, MAX_EXCERPT_CHARS)


def _outcome_commands(names: tuple[str, str], outcomes: Outcomes, how: str = "seen") -> Iterator[ScenarioCommand]:
    if outcomes.lost:
        yield ScenarioCommand("removed", (*names, outcomes.lost, how))
    if outcomes.unknown:
        yield ScenarioCommand("unknown", (*names, outcomes.unknown))
    if outcomes.trimmed:
        yield ScenarioCommand("trimmed", (*names, outcomes.trimmed))
    for entry in outcomes.acknowledged:
        yield ScenarioCommand("acked", (*names, format_id(entry)))
    for entry in outcomes.released:
        yield ScenarioCommand("released", (*names, format_id(entry)))


def _has_changed(now: LastDelivery, before: LastDelivery | None) -> bool:
    """Return whether the entry was delivered or released since the last poll. JUSTID resets only the idle time."""
    if before is None or now.has_owner != before.has_owner:
        return True
    return (now.consumer, now.deliveries) != (before.consumer, before.deliveries) or now.idle_ms < before.idle_ms


def _decode(raw: bytes) -> str:
    return raw[:MAX_DECODED_BYTES].decode(errors="backslashreplace")
