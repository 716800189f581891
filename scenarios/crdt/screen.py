"""The views of the CRDT scenario: the replicas and their merges, the agent rows and the status line."""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from engine.base.duration import SECOND
from engine.base.plural import abbreviate_list, plural
from engine.base.tone import Tone
from engine.base.viewdata.main_view import Convergence, ConvergenceMerge, ConvergenceRow, MessageKind, StageView, Words
from engine.base.viewdata.panes import AgentRow, Column, Headline
from engine.declarations.agent import Agent
from engine.views.messages.traffic import spacetime
from engine.views.rows import row_of
from scenarios.crdt.commentary.stories import Divergence, Merging, has_element
from scenarios.crdt.protocol.clocks import Clock
from scenarios.crdt.protocol.datatypes.base import Payload, format_set
from scenarios.crdt.protocol.datatypes.counter import PnCounter
from scenarios.crdt.protocol.datatypes.lww_register import LwwRegister
from scenarios.crdt.protocol.datatypes.rga import Rga
from scenarios.crdt.protocol.datatypes.tagged import TaggedValues
from scenarios.crdt.protocol.datatypes.two_phase_set import TwoPhaseSet
from scenarios.crdt.protocol.notes import describe
from scenarios.crdt.protocol.replica import OperationReplica, Replica
from scenarios.crdt.queries import counters
from scenarios.crdt.queries.cluster import divergent_replicas, reference_replica, replica_of, replicas_of
from scenarios.crdt.queries.conflicts import Update, explain, is_conflict
from scenarios.crdt.queries.history import Merge, history_of
from scenarios.crdt.queries.run import CrdtRun

OTHER_ROWS = 9  # of the main view, besides a row for each replica
MAX_LANES = 8  # replicas in the sequence diagram
MAX_MERGES = 24
MAX_VALUE_LENGTH = 300  # characters; no pane is wider
ROWS_WITH_DIAGRAM = 11  # besides a row and a lane for each replica
MAX_LISTED = 8  # entries of a replica's metadata
STATUS_RANK = 15  # below the headlines about recent key events and partitions

COLUMNS = (
    Column("updates", "updates", align="right", width=7, help="updates that the replica has"),
    Column("lacks", "missing", align="right", width=5, help="updates that have not reached it", is_pinned=True),
)
MESSAGE_KINDS = (
    MessageKind("state", "■", "blue", arrow=lambda params: params.sync == "state"),
    MessageKind("delta", "◆", "good", arrow=lambda params: params.sync == "delta"),
    MessageKind("operations", "●", "violet", arrow=lambda params: params.sync == "op"),
    MessageKind("ack", "·", "dim", quiet=True, priority=1),
)
KEY_EVENTS = {"resolved": "conflict resolved"}

_SYNC_NAMES = {"state": "state-based", "delta": "delta-based", "op": "operation-based"}


def main_view(sim: CrdtRun, selected: str = "") -> StageView:
    """Return the main view: the values and the conflicts. With room, it has clocks, merges and messages."""
    replicas, reference = replicas_of(sim), reference_replica(sim)
    chosen, story = _find_merge(sim, selected) if selected else None, sim.fault_log.stories.current
    told = story.pair if isinstance(story, Divergence | Merging) else None
    followed = (chosen.first, chosen.second) if chosen else told or ()
    rows = [
        ConvergenceRow(
            replica.name,
            replica.id,
            _shown_value(sim, replica.value) + _element_remark(sim, replica, followed),
            tuple(_clock_entries(sim, replica.clock)),
            replica.value != reference.value,
            sim.health(replica.id),
        )
        for replica in replicas
    ]
    merges = list(history_of(sim).merges.values())[-MAX_MERGES:]
    merges.sort(key=lambda merge: (_is_followed(merge, told or ()), merge.time))  # the story's merge stays in view
    part = Convergence(
        f"{sim.params.type}, {_SYNC_NAMES[sim.params.sync]}",
        tuple(sim.names),
        tuple(rows),
        tuple([_merge_view(sim, merge, followed) for merge in reversed(merges)]),
        reference=reference.name,
    )
    full = part, spacetime(sim, sim.present()[:MAX_LANES])
    view = StageView(
        "Replicas",
        (replace(part, is_brief=True),),
        height=(OTHER_ROWS + len(rows), ROWS_WITH_DIAGRAM + 2 * len(rows)),
        zoomed_parts=full,
        wide_parts=full,
    )
    return view.following("merge") if chosen else view


def _is_followed(merge: Merge, followed: Sequence[Update]) -> bool:
    return {merge.first.id, merge.second.id} == {update.id for update in followed}


def _element_remark(sim: CrdtRun, replica: Replica, followed: Sequence[Update]) -> str:
    """Say whether `replica` has the element of the `followed` updates, if both concern the same one."""
    if sim.params.type == "or-set" and len({update.request.text for update in followed}) == 1:
        return f"  ◀ {'has' if has_element(sim, replica.id, followed[0]) else 'no'} {followed[0].request.text}"
    return ""


def _shown_value(sim: CrdtRun, value: str) -> str:
    """Return a value for display. A text is quoted, so that spaces at its ends are visible."""
    shown = value if len(value) <= MAX_VALUE_LENGTH else f"{value[:MAX_VALUE_LENGTH]}…"
    return f"“{shown}”" if sim.params.type == "rga" else shown or "(not set)"


def _clock_entries(sim: CrdtRun, clock: Clock) -> list[int]:
    return [clock.get(agent, 0) for agent in range(len(sim.agents))]


def _merge_key(sim: CrdtRun, merge: Merge) -> str:
    return f"merge {_update_name(sim, merge.first)} {_update_name(sim, merge.second)}"


def _update_name(sim: CrdtRun, update: Update) -> str:
    return f"{sim.names[update.origin]}:{update.number}"


def _merge_view(sim: CrdtRun, merge: Merge, followed: Sequence[Update]) -> ConvergenceMerge:
    first, second = merge.first, merge.second
    return ConvergenceMerge(
        _merge_key(sim, merge),
        merge.time,
        tuple([(sim.names[one.origin], one.origin, describe(one.request)) for one in (first, second)]),
        explain(first, second) + (" ◀" if _is_followed(merge, followed) else ""),
        is_conflict(first, second),
    )


def detail(sim: CrdtRun, key: str) -> Words | None:
    """Return the details of the selected replica or merge."""
    if key in sim.ids:
        return _replica_details(sim, replica_of(sim, sim.ids[key]))
    merge = _find_merge(sim, key)
    return None if merge is None else _merge_details(sim, merge)


def item_event(sim: CrdtRun, key: str) -> int:
    """Return the index of the event in which a replica first made the merge `key`, or 0."""
    merge = _find_merge(sim, key)
    return 0 if merge is None else merge.event


def _find_merge(sim: CrdtRun, key: str) -> Merge | None:
    return next((merge for merge in history_of(sim).merges.values() if _merge_key(sim, merge) == key), None)


def _replica_details(sim: CrdtRun, replica: Replica) -> Words:
    lines: list[tuple[str, Tone]] = [
        (f"value {_shown_value(sim, replica.value)}", "plain"),
        (f"vector clock {_clock_entries(sim, replica.clock)}", "plain"),
    ]
    lines += [(text, "dim") for text in _metadata(sim, replica.payload)]
    if isinstance(replica, OperationReplica) and replica.held_back and sim.is_up(replica.id):
        lines.append((f"holds back {plural(len(replica.held_back), 'operation')}", "warn"))
    return Words(replica.name, tuple(lines))


def _metadata(sim: CrdtRun, payload: Payload) -> Iterator[str]:
    """Yield descriptions of what `payload` stores besides its value."""
    if isinstance(payload, PnCounter):
        for name, totals in (("increments", payload.increments), ("decrements", payload.decrements)):
            yield f"{name} {_clock_entries(sim, totals)}"
    elif isinstance(payload, TwoPhaseSet):
        yield f"tombstones {_shown_value(sim, format_set(sorted(payload.tombstones)))}"
    elif isinstance(payload, TaggedValues) and payload.entries:
        tags = [f"{value} ({sim.names[tag[0]]}, {tag[1]})" for tag, value in sorted(payload.entries.items())]
        yield f"tags: {abbreviate_list(tags, MAX_LISTED)}"
    elif isinstance(payload, LwwRegister) and payload.value:
        time, writer = payload.timestamp
        yield f"timestamp {time / SECOND:,.6f}s by {sim.names[writer]}"
    elif isinstance(payload, Rga):
        yield plural(len(payload.tombstones), "tombstone")


def _merge_details(sim: CrdtRun, merge: Merge) -> Words:
    updates = merge.first, merge.second
    names = [sim.names[replica] for replica in merge.replicas]
    lines: list[tuple[str, Tone]] = [
        (f"{_update_name(sim, one)} {describe(one.request)}, clock {_clock_entries(sim, one.clock)}", "plain")
        for one in updates
    ]
    lines += [
        (f"Neither clock includes the other; {explain(*updates)}.", "accent"),
        (f"{names[0]}: {_shown_value(sim, merge.old_value)} → {_shown_value(sim, merge.value)}", "plain"),
    ]
    if len(names) > 1:
        lines.append((f"also merged by {abbreviate_list(names[1:], MAX_LISTED)}", "dim"))
    return Words(f"{'Conflict' if is_conflict(*updates) else 'Merge'} at {merge.time / SECOND:,.2f}s", tuple(lines))


def agent_row(sim: CrdtRun, agent: Agent) -> AgentRow:
    """Return the row of `agent` in the Agents pane."""
    held = sum(replica_of(sim, agent.id).clock.values())
    lacks = counters.UPDATES.value(sim) - held
    cells = {"updates": held, "lacks": lacks or ""}
    return row_of(sim, agent, "behind" if lacks else "current", cells, tone="plain" if lacks else "good")


def headlines(sim: CrdtRun) -> Iterator[Headline]:
    """Yield the status line: how many replicas have another value than the reference."""
    replicas, divergent = replicas_of(sim), [replica.name for replica in divergent_replicas(sim)]
    stopped = [replica.name for replica in replicas if not sim.is_up(replica.id)]
    verb = "differs" if len(divergent) == 1 else "differ"
    if divergent and set(divergent) <= set(stopped) and len(replicas) - len(stopped) > 1:
        brief = "The running replicas have converged"
        yield Headline((f"{brief}; only {abbreviate_list(divergent)} {verb}", brief), "accent", STATUS_RANK)
    else:
        text = f"{len(divergent)} of {len(replicas)} replicas {verb} from {reference_replica(sim).name}"
        texts = [text, f"{len(divergent)} divergent"]
        if divergent and stopped:
            texts.insert(0, f"{text}; no update reaches {abbreviate_list(stopped)}")
        elif divergent and sim.network.cuts:
            texts.insert(0, f"{text}; updates cannot cross the partition")
        yield Headline(tuple(texts), "accent", STATUS_RANK)
