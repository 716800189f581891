"""Polls the streams of a Redis server. After logging in, it sends only HELLO, SCAN, XINFO, XPENDING and XREVRANGE."""

import asyncio
from collections.abc import Mapping, Sequence
from typing import Any
from urllib.parse import urlsplit

from redis.asyncio import ConnectionPool, Redis
from redis.asyncio.connection import parse_url
from redis.exceptions import AuthenticationError, NoPermissionError, ResponseError

from app.runs.real_programs.watch.redis_streams.lag import count_lag, derive_lag
from app.runs.real_programs.watch.redis_streams.snapshots import (
    MAX_CONSUMERS,
    MAX_PENDING,
    EntryId,
    GroupSnapshot,
    LastDelivery,
    Remaining,
    StreamSnapshot,
    format_id,
    parse_id,
)
from engine.base.errors import SwarmscopeError

MAX_STREAMS = 50
MAX_GROUPS = 20  # of one stream
MAX_NEW_ENTRIES = 100  # of one stream in one poll; the newest
MAX_CHECKED_ENTRIES = 1_000  # of one stream in one poll, to see which ones XDEL has removed, or to count a lag
COUNT_PAUSE_POLLS = 20  # after a lag was too large to count, to spare the server
SCAN_COUNT = 1_000  # keys in one command
FIRST_SCAN_STEPS = 500  # commands in one poll, until every key has been seen once
SCAN_STEPS = 20  # after that, when only new streams are left to find, to spare the server
TIMEOUT_S = 5
DEFAULT_PORT = 6379
LAST_POSSIBLE_ID = (2**64 - 1, 2**64 - 1)

URL_ADVICE = "write redis://[[USER]:PASSWORD@]HOST[:PORT][/DB], rediss://… for TLS, or unix://PATH"


class StreamReader:
    """Reads the streams `keys`, or else all that it finds. Raise SwarmscopeError if `url` is invalid."""

    def __init__(self, url: str, keys: Sequence[bytes] = ()) -> None:
        settings = _connection_settings(url)
        self.address = _address(settings)
        """Where the server is, without credentials."""
        self.password: str = settings.get("password", "")
        self.has_skipped_streams = False
        """Whether the server has more than `MAX_STREAMS`."""
        self.is_scanning = not keys
        """Whether the first scan for streams is incomplete."""
        self._client: Any = Redis.from_pool(ConnectionPool(**settings))  # its annotations do not cover pipelines
        self._is_discovering = not keys
        self._last_ids: dict[bytes, EntryId] = dict.fromkeys(keys, (0, 0))  # of every stream that is watched
        self._previous: dict[bytes, StreamSnapshot] = {}
        self._cursor = 0
        self._polls = 0
        self._next_count: dict[bytes, int] = {}  # the first poll that may count a lag of the stream again
        self._major_version: int | None = None  # None until it is asked for; 0 if the server does not say

    async def close(self) -> None:
        await self._client.aclose()

    async def poll(self) -> dict[bytes, StreamSnapshot]:
        """Return the state of each stream that exists. Raise RedisError or OSError."""
        self._polls += 1
        version, self._major_version = self._major_version, None  # After a failure, another server may answer.
        if self._is_discovering:
            await self._discover()
        if version is None:
            version = await self._read_major_version()
        snapshots = {}
        for key in list(self._last_ids):
            if (snapshot := await self._read_stream(key, version)) is not None:
                snapshots[key] = snapshot
        # Only now, so that a poll that fails halfway skips no entries.
        kept = snapshots if self._is_discovering else self._last_ids
        self._last_ids = {key: snapshots[key].last_id if key in snapshots else (0, 0) for key in kept}
        self._previous, self._major_version = snapshots, version
        return snapshots

    def describe_error(self, error: BaseException) -> str:
        """Return the cause of `error` and its fix, as a clause."""
        if isinstance(error, AuthenticationError) or "NOAUTH" in str(error):
            if self.password:
                return "it rejected the user name or the password; check them in the URL"
            return "it needs a password; write the URL as redis://:PASSWORD@HOST:PORT"
        if isinstance(error, NoPermissionError):
            return f"{error}; the user needs read access to the streams, as with the ACL rules ~* +@read"
        if isinstance(error, ResponseError):
            return f"it answered “{str(error).strip()}”; check the URL, and use Redis 6.2 or later without cluster mode"
        cause = error.__cause__ or error.__context__
        if isinstance(cause, ConnectionRefusedError):
            return "connection refused; check that the server is running"
        if isinstance(cause, TimeoutError | asyncio.CancelledError):
            return f"no answer within {TIMEOUT_S}s; check that the server is running"
        return f"{str(error).rstrip('.')}; check the URL, and that the server is running"

    async def _discover(self) -> None:
        for _ in range(FIRST_SCAN_STEPS if self.is_scanning else SCAN_STEPS):
            self._cursor, keys = await self._client.scan(self._cursor, count=SCAN_COUNT, _type="stream")
            self._watch(keys)
            if self._cursor == 0:
                self.is_scanning = False
                return

    def _watch(self, keys: Sequence[bytes]) -> None:
        for key in sorted(set(keys) - self._last_ids.keys()):
            if len(self._last_ids) < MAX_STREAMS:
                self._last_ids[key] = (0, 0)
            else:
                self.has_skipped_streams = True

    async def _read_major_version(self) -> int:
        try:
            reply = await self._client.execute_command("HELLO")
            return int(reply[reply.index(b"version") + 1].partition(b".")[0])
        except ResponseError, ValueError:  # A proxy may not know the command.
            return 0

    async def _read_stream(self, key: bytes, version: int) -> StreamSnapshot | None:
        """Return the state of a stream, or None if it does not exist."""
        while True:
            try:
                stream = await self._read_positions(key, version)
                return await self._read_details(key, stream)
            except ResponseError as error:
                if "no such key" in str(error) or "WRONGTYPE" in str(error):
                    return None
                if "NOGROUP" not in str(error):  # a group was deleted between the two pipelines, so read again
                    raise

    async def _read_positions(self, key: bytes, version: int) -> StreamSnapshot:
        """Return the stream and its groups, without consumers and entries. Read ids if the counts are not enough."""
        previous = self._previous.get(key)
        stream, _ = await self._read_together(key, version, {})
        ranges = {}
        if stream.groups and _has_new_gap(stream, previous):
            ranges["gap"] = ((0, 0), stream.max_deleted or stream.last_id)
        uncounted = [group.last_delivered for group in stream.groups.values() if group.lag is None]
        if uncounted and self._polls >= self._next_count.get(key, 0):
            ranges["newest"] = (min(uncounted), LAST_POSSIBLE_ID)
        if not ranges:
            return stream
        stream, ids = await self._read_together(key, version, ranges)
        groups = {
            name: group._replace(lag=count_lag(group, ids.get("newest"))) if group.lag is None else group
            for name, group in stream.groups.items()
        }
        if "newest" in ids and any(group.lag is None for group in groups.values()):
            self._next_count[key] = self._polls + COUNT_PAUSE_POLLS
        unchecked = Remaining(LAST_POSSIBLE_ID, (0, 0), frozenset()) if _has_new_gap(stream, previous) else None
        return stream._replace(groups=groups, remaining=ids.get("gap", unchecked))

    async def _read_together(
        self, key: bytes, version: int, ranges: Mapping[str, tuple[EntryId, EntryId]]
    ) -> tuple[StreamSnapshot, dict[str, Remaining]]:
        """Return the stream and the newest ids in each of the `ranges`, from one pipeline so that they agree."""
        pipeline = self._client.pipeline(False)
        for low, high in ranges.values():
            pipeline.xrevrange(key, format_id(high), format_id(low), MAX_CHECKED_ENTRIES)
        # The groups come last, so a removed entry that a group has not reached was certainly not read.
        *pages, info, groups = await pipeline.xinfo_stream(key).xinfo_groups(key).execute()
        stream = _stream_snapshot(info, groups)
        for name, group in stream.groups.items():
            stream.groups[name] = group._replace(lag=derive_lag(name, stream, self._previous.get(key), version))
        return stream, {name: _remaining(page, *ranges[name]) for name, page in zip(ranges, pages, strict=True)}

    async def _read_details(self, key: bytes, stream: StreamSnapshot) -> StreamSnapshot:
        last_id, previous = stream.last_id, self._last_ids[key]
        if last_id < previous:  # it was deleted and created again
            previous = (0, 0)
        pipeline = self._client.pipeline(False)
        for name in stream.groups:
            pipeline.xinfo_consumers(key, name).xpending_range(key, name, "-", "+", MAX_PENDING)
        pipeline.xinfo_stream(key)  # an entry may be trimmed and leave a pending list during this poll
        if last_id > previous:
            pipeline.xrevrange(key, format_id(last_id), f"({format_id(previous)}", MAX_NEW_ENTRIES)
        replies = iter(await pipeline.execute())
        groups = {name: _with_details(group, next(replies), next(replies)) for name, group in stream.groups.items()}
        later = _stream_snapshot(next(replies), ())
        entries = {parse_id(entry): fields for entry, fields in reversed(next(replies, []))}
        return stream._replace(
            groups=groups,
            new_entries=entries,
            later_first_id=later.first_id,
            later_max_deleted=later.max_deleted or (0, 0),
        )


def _remaining(entries: Sequence[Any], low: EntryId, high: EntryId) -> Remaining:
    ids = frozenset(parse_id(entry) for entry, _ in entries)
    return Remaining(min(ids) if len(ids) == MAX_CHECKED_ENTRIES else low, high, ids)


def _stream_snapshot(info: Any, groups: Sequence[Any]) -> StreamSnapshot:
    last_id, max_deleted = parse_id(info["last-generated-id"]), info.get("max-deleted-entry-id")
    return StreamSnapshot(
        info["length"],
        last_id,
        groups={group["name"]: _group_snapshot(group) for group in groups[:MAX_GROUPS]},
        new_entries={},
        first_id=parse_id(info["first-entry"][0]) if info["length"] else (last_id[0], last_id[1] + 1),
        entries_added=info.get("entries-added"),
        max_deleted=parse_id(max_deleted) if max_deleted else None,
        skipped_groups=max(0, len(groups) - MAX_GROUPS),
    )


def _has_new_gap(now: StreamSnapshot, before: StreamSnapshot | None) -> bool:
    """Return whether XDEL may have removed entries after the first one that remains."""
    if before is None:
        return False
    if now.entries_added is None or before.entries_added is None or now.max_deleted is None:
        return now.length < before.length
    is_shorter = now.entries_added - now.length > before.entries_added - before.length
    return is_shorter and now.max_deleted > now.first_id


def _group_snapshot(group: Any) -> GroupSnapshot:
    position = parse_id(group["last-delivered-id"])
    return GroupSnapshot(position, None, group["pending"], {}, {}, group.get("lag"), group.get("entries-read"))


def _with_details(group: GroupSnapshot, consumers: Sequence[Any], pending: Sequence[Any]) -> GroupSnapshot:
    busiest = sorted(consumers, key=lambda consumer: -consumer["pending"])[:MAX_CONSUMERS]
    return group._replace(
        consumers=dict(sorted([(consumer["name"], consumer["pending"]) for consumer in busiest])),
        skipped_consumers=len(consumers) - len(busiest),
        pending={
            parse_id(one["message_id"]): LastDelivery(
                one["consumer"], one["times_delivered"], one["time_since_delivered"]
            )
            for one in pending
        },
    )


def _connection_settings(url: str) -> dict[str, Any]:
    """Return the arguments of a connection pool. An error never quotes `url`, which may hold a password."""
    try:
        parts = urlsplit(url)
        if parts.scheme in ("redis", "rediss"):
            if "@" in parts.path + parts.query + parts.fragment:
                raise SwarmscopeError("invalid Redis URL: percent-encode the characters / ? # @ in the password")
            int(parts.path.strip("/") or 0)  # redis-py would silently use database 0
        settings = {
            **parse_url(url),
            "protocol": 2,  # so that replies have the same shape in every version of redis-py
            "decode_responses": False,
            "socket_timeout": TIMEOUT_S,
            "socket_connect_timeout": TIMEOUT_S,
        }
        ConnectionPool(**settings).make_connection()  # type: ignore[arg-type,no-untyped-call]
    except ValueError:
        raise SwarmscopeError(f"invalid Redis URL; {URL_ADVICE}") from None
    except TypeError:
        raise SwarmscopeError("invalid Redis URL: redis-py does not know an option after the ?; remove it") from None
    return settings


def _address(settings: dict[str, Any]) -> str:
    host = settings.get("host", "localhost")
    place = settings.get("path") or f"{f'[{host}]' if ':' in host else host}:{settings.get('port', DEFAULT_PORT)}"
    return f"{place}/{settings['db']}" if settings.get("db") else str(place)
