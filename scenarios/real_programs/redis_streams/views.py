"""The main view (streams, groups, consumers and pending entries), the agent rows, the status line and the results."""

from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from engine.base.duration import SECOND, brief_duration, seconds
from engine.base.plural import plural
from engine.base.tone import Health, Tone
from engine.base.viewdata.main_view import MatrixCell, StageView, Tree, TreeNode, Words
from engine.base.viewdata.panes import AgentRow, Column, Headline
from engine.declarations.agent import Agent
from engine.views.memoize import memoize
from engine.views.messages.traffic import spacetime
from engine.views.rows import row_of
from scenarios.real_programs.blind_spots import blind_spot_records, blind_spot_rows
from scenarios.real_programs.continuation.scenario import history_notes
from scenarios.real_programs.redis_streams import counters
from scenarios.real_programs.redis_streams.agents import (
    GroupInfo,
    PendingEntry,
    PendingKey,
    Server,
    StreamInfo,
    server_of,
)
from scenarios.real_programs.redis_streams.notes import describe_delivery
from scenarios.real_programs.redis_streams.run import RedisRun

MAX_SHOWN_ENTRIES = 20  # of one consumer
MAX_PRINTED_ENTRIES = 10
DIAGRAM_WINDOW = 4 * SECOND
NO_CONSUMER = "no consumer"  # owns an entry after XNACK

COLUMNS = (
    Column("pending", "pending", align="right", width=7, help="entries that it has read and not acknowledged"),
    Column(
        "acked",
        "acked",
        align="right",
        width=6,
        help="acknowledged entries; a group counts those whose consumer is unknown",
    ),
)
PENDING = MatrixCell("●", "pending", "accent")
REDELIVERED = MatrixCell("▲", "redelivered", "warn")
STUCK = MatrixCell("!", "stuck", "bad")

Owned = list[tuple[PendingKey, PendingEntry]]


def agent_row(sim: RedisRun, agent: Agent) -> AgentRow:
    state, cells = "", {}
    if isinstance(agent, Server):
        state = "connected" if agent.is_connected else "unreachable"
    elif agent.role != "producer":
        pending, acked = _pending_by_agent(sim)[agent.id], counters.ACKNOWLEDGED_BY.per(agent.id).value(sim)
        state = "" if agent.role == "group" else "working" if pending else "idle"
        cells = {"pending": "" if agent.role == "group" else f"{pending:,}", "acked": f"{acked:,}"}
    return row_of(sim, agent, state, cells)


@memoize()
def _pending_by_agent(sim: RedisRun) -> Counter[int]:
    return Counter([pending.agent for pending in server_of(sim).pending.values()])


# The main view


def main_view(sim: RedisRun) -> StageView:
    server = server_of(sim)
    title = "  ".join([f"Streams on {sim.params.server}", *[text for text, _ in history_notes(sim)]])
    if not server.streams:
        return StageView(title, (Words("", (("No streams yet. A stream appears here when it is created.", "dim"),)),))
    owned: dict[tuple[str, str, str], Owned] = defaultdict(list)
    for key, pending in server.pending.items():
        owned[*key[:2], pending.consumer].append((key, pending))
    roots = tuple([_stream_node(sim, name, info, owned) for name, info in server.streams.items()])
    tree = Tree("Stream, group, consumer", roots, ("backlog", "pending", "longest idle"))
    return StageView(title, (tree, spacetime(sim, window=DIAGRAM_WINDOW)))


def _stream_node(sim: RedisRun, stream: str, info: StreamInfo, owned: Mapping[tuple[str, str, str], Owned]) -> TreeNode:
    groups = []
    for group, counts in info.groups.items():
        consumers = [
            _consumer_node(sim, f"consumer {stream} {group} {name}", name, pending, owned[stream, group, name])
            for name, pending in counts.consumers.items()
        ]
        if released := owned[stream, group, ""]:
            consumers.append(_consumer_node(sim, f"released {stream} {group}", NO_CONSUMER, len(released), released))
        backlog = MatrixCell("▇", _format_backlog(counts), "warn" if counts.lag else "plain")
        groups.append(TreeNode(f"group {stream} {group}", group, backlog, children=tuple(consumers), is_open=True))
    length = MatrixCell("□", plural(info.length, "entry"), "dim")
    return TreeNode(f"stream {stream}", stream, length, children=tuple(groups), is_open=True)


def _consumer_node(sim: RedisRun, key: str, name: str, count: int, owned: Owned) -> TreeNode:
    agent = owned[0][1].agent if owned else sim.ids.get(name, -1)
    health = sim.health(agent) if agent >= 0 else Health.UP
    status = MatrixCell("●", f"{count:,} pending") if count else MatrixCell("○", "0 pending", "dim")
    if health != Health.UP:
        status = MatrixCell("✕", f"{health}, {count:,} pending", "bad")
    entries = tuple([_entry_node(sim, *one) for one in owned[:MAX_SHOWN_ENTRIES]])
    oldest = min([pending for _, pending in owned], key=lambda pending: pending.since, default=None)
    idle, tone = _idle_time(sim, oldest) if oldest else ("", "plain")
    marks = tuple([_status(pending) for _, pending in owned])
    events = oldest.events if oldest else ()
    more = max(0, count - len(entries))
    return TreeNode(key, name, status, marks, idle, tone, entries, more, agent, events=events)


def _entry_node(sim: RedisRun, key: PendingKey, pending: PendingEntry) -> TreeNode:
    idle, tone = _idle_time(sim, pending)
    return TreeNode(
        _entry_key(key), key[2], _status(pending), outcome=idle, tone=tone, agent=pending.agent, events=pending.events
    )


def _entry_key(key: PendingKey) -> str:
    stream, group, entry = key
    return f"entry {entry} in {stream}/{group}"


def _status(pending: PendingEntry) -> MatrixCell:
    return STUCK if pending.is_stuck else REDELIVERED if pending.deliveries > 1 else PENDING


def _idle_time(sim: RedisRun, pending: PendingEntry) -> tuple[str, Tone]:
    idle = brief_duration(sim.now - pending.since)
    return (f"{idle}, stuck", "bad") if pending.is_stuck else (idle, "dim")


def _format_backlog(group: GroupInfo) -> str:
    return f"lag {'unknown' if group.lag is None else f'{group.lag:,}'}, {group.pending:,} pending"


def detail(sim: RedisRun, key: str) -> Words | None:
    """Return the owner and the fields of a pending entry."""
    for pending_key, pending in server_of(sim).pending.items():
        if _entry_key(pending_key) == key:
            idle, tone = _idle_time(sim, pending)
            last = f"{describe_delivery(pending.deliveries)} to {pending.consumer}" if pending.consumer else "released"
            return Words(
                key, ((f"{last}, idle for {idle}", tone), (pending.fields or "Its fields were not read.", "plain"))
            )
    return None


def headlines(sim: RedisRun) -> Iterator[Headline]:
    server, unknown = server_of(sim), counters.OUTCOME_UNKNOWN.value(sim)
    if not server.is_connected:
        texts = (f"Not connected to Redis at {sim.params.server}; trying again", "Not connected to Redis")
        yield Headline(texts, "bad", 58)
    elif stuck := server.stuck():
        (stream, _, entry), pending = next(iter(stuck.items()))
        count = plural(len(stuck), "stuck entry")
        cause = f"{pending.consumer} has not acknowledged" if pending.consumer else f"{NO_CONSUMER} has claimed"
        yield Headline((f"{count}: {cause} {stream} {entry}", count), "bad", 50)
    elif removed := counters.REMOVED_UNREAD.value(sim):
        text = f"{plural(removed, 'entry')} removed unread"
        yield Headline(
            (f"{text}, and {unknown:,} with an unknown outcome", text) if unknown else (text,),
            "bad",
            45,
            answer="findings",
        )
    elif unknown:
        yield Headline((f"{plural(unknown, 'entry')} with an unknown outcome",), "warn", 30)
    elif server.blind_spots:
        spot = server.blind_spots[0]
        yield Headline((str(spot), spot.text, "Part of the server is not watched"), "warn", 25)
    else:
        pending_count = sum([group.pending for group in server.groups()])
        text = f"Watching {plural(len(server.streams), 'stream')}: {plural(pending_count, 'pending entry')}"
        yield Headline((text,), "plain", 20)


# Results


def result_tables(sim: RedisRun) -> dict[str, Sequence[Mapping[str, Any]]]:
    """Return the lists that `--json` adds.

    `watch redis` adds these lists to the keys of [`watch`](#watch).

    Keys:
        streams: Each `stream` and its `length`.
        groups: For each `stream` and `group`: its `lag` and its number of `pending` entries. `consumers` has that
            number for each consumer.
        pending: For each pending entry: its `stream`, `group`, `id` and `consumer`, the number of its `deliveries`, how
            long it has been `idle`, whether it is `stuck`, and its `fields`. After `XNACK`, the `consumer` is empty.
            `XNACK FATAL` sets `deliveries` to 999999999.
    """
    server = server_of(sim)
    return {
        "streams": [{"stream": stream, "length": info.length} for stream, info in server.streams.items()],
        "groups": [
            {"stream": stream, "group": name, "lag": group.lag, "pending": group.pending, "consumers": group.consumers}
            for stream, info in server.streams.items()
            for name, group in info.groups.items()
        ],
        "pending": [
            {
                "stream": stream,
                "group": group,
                "id": entry,
                "consumer": pending.consumer,
                "deliveries": pending.deliveries,
                "idle": seconds(sim.now - pending.since),
                "stuck": pending.is_stuck,
                "fields": pending.fields,
            }
            for (stream, group, entry), pending in server.pending.items()
        ],
        **blind_spot_records(sim),
    }


def result_rows(sim: RedisRun) -> dict[str, Sequence[Sequence[str]]]:
    server = server_of(sim)
    oldest = sorted(server.pending.items(), key=lambda item: item[1].since)
    entries = [
        (stream, group, entry, pending.consumer or NO_CONSUMER, f"idle {_idle_time(sim, pending)[0]}")
        for (stream, group, entry), pending in oldest[:MAX_PRINTED_ENTRIES]
    ]
    if len(oldest) > len(entries):
        entries.append(("", "", "", "", f"… and {len(oldest) - len(entries):,} more; --json lists all"))
    return {
        "streams": [(stream, plural(info.length, "entry")) for stream, info in server.streams.items()],
        "groups": [
            (stream, name, _format_backlog(group), plural(len(group.consumers), "consumer"))
            for stream, info in server.streams.items()
            for name, group in info.groups.items()
        ],
        "pending": entries,
        **blind_spot_rows(sim),
    }
