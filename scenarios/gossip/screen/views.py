"""The main view, the agent rows and the selection details of a gossip run."""

import re
from collections import Counter
from collections.abc import Sequence
from itertools import takewhile

from msgspec.structs import replace

from engine.base.duration import SECOND, brief_duration
from engine.base.plural import abbreviate_list, plural
from engine.base.tone import Tone
from engine.base.viewdata.main_view import (
    Hearing,
    Matrix,
    MatrixCell,
    RingMember,
    Spread,
    StageView,
    Words,
    at_least,
)
from engine.base.viewdata.panes import AgentRow, Layout, News
from engine.base.viewdata.passages import Passage
from engine.declarations.agent import Agent
from engine.declarations.decorators import one_of
from engine.declarations.normal_case import TITLE
from engine.runtime.topology.connectivity import reachability
from engine.views.memoize import memoize
from engine.views.messages.drops import without_past_drops
from engine.views.messages.traffic import in_flight, latest_messages, message_of
from engine.views.partitions import partition_periods
from engine.views.placement.layout import MAX_UNCLUSTERED, make_layout
from engine.views.rows import row_of
from engine.views.stopped import stopped_state
from scenarios.gossip.checks import predictions
from scenarios.gossip.checks.faults import holders_of_false_text
from scenarios.gossip.commentary.stories.normal_case import OneUpdate
from scenarios.gossip.protocol import notes, precedence
from scenarios.gossip.protocol.gossiper import Gossiper
from scenarios.gossip.protocol.messages import DeathCertificate, Entry
from scenarios.gossip.queries import cluster, counters, propagation
from scenarios.gossip.queries.reach import carries
from scenarios.gossip.queries.run import GossipRun
from scenarios.gossip.queries.subject import shown_story
from scenarios.gossip.queries.tally import NO_SENDER, Receipts, Tracked, Version, tally_of

MAIN_VIEW_HEIGHT = at_least(15)  # a ring with room for the names and the lines
MAX_MATRIX_COLUMNS = 8
MAX_DRAWN_DEGREE = 4.5  # on average; more links would hide the messages
MAX_LABELLED_AGENTS = 64  # a larger ring has no room for the version of each
RING_MESSAGES = 64  # the most that have ended, and the most in flight
UPDATE_KEY = re.compile(r"update (.+) v(\d+)")  # of a selected version
LEGEND = (
    MatrixCell("□", "missing", "dim"),
    MatrixCell("■", "has it", "accent"),
    MatrixCell("◪", "other version", "warn"),
    MatrixCell("✕", "down", "bad"),
    MatrixCell("▣", "spreading", "good"),
    MatrixCell("∅", "death certificate", "plain"),
)
MISSING, HAS_UPDATE, OTHER_VERSION, DOWN, SPREADING, CERTIFICATE = range(len(LEGEND))


def agent_row(sim: GossipRun, agent: Agent) -> AgentRow:
    """Return the agent's row in the Agents pane."""
    assert isinstance(agent, Gossiper)
    tracked = propagation.followed(sim)
    update, receipts = (tracked.version, tracked.receipts) if tracked else (None, {})
    receipt = receipts.get(agent.id)
    is_rumour = sim.params.protocol == "rumour"
    state = _state(sim, agent, update, receipts)
    cells = {
        "facts": len(agent.facts),
        "hot": len(agent.hot) if is_rumour else "",
        "heard": "" if receipt is None else f"{receipt.received_at / SECOND:.2f}s",
        "known": len(agent.view),
        "doubts": (sim.params.trust and cluster.avoidance_counts(sim)[agent.id]) or "",
        "offers": agent.capability,
        "version": _held_version(sim, agent, update),
    }
    row = row_of(sim, agent, state, cells, tone=_tone(sim, agent, receipts))
    if update == propagation.latest_update(sim):
        return row
    # A script selects the same agents whichever update the views follow.
    latest = _state(sim, agent, propagation.latest_update(sim), propagation.latest_receipts(sim))
    return replace(row, selector_state=latest)


def _held_version(sim: GossipRun, agent: Gossiper, update: Version | None) -> str:
    """Return the agent's version of the followed `update`, or "" if it has none or there can be only one.

    If the run has several updates, the text names the followed one.
    """
    if update is None or not (update.version > 1 or sim.params.update_interval):
        return ""
    held = agent.facts.get(update.key)
    version = None if held is None or isinstance(held, DeathCertificate) else held.version
    if len(tally_of(sim).updates) > 1:
        return f"no {update.key}" if version is None else f"{update.key} v{version}"
    return "" if version is None else f"has v{version}"


def _state(sim: GossipRun, agent: Gossiper, update: Version | None, receipts: Receipts) -> str:
    """Return the agent's state with respect to `update`, which has these `receipts`."""
    if update is None:
        return ""
    if isinstance(agent.facts.get(update.key), DeathCertificate):
        return "deleted"
    if agent.id not in receipts:
        return "susceptible"
    if sim.params.protocol != "rumour":
        return "informed"
    return "infective" if update.key in agent.hot else "removed"


def node_style(sim: GossipRun, agent: Agent) -> tuple[Tone, str]:
    """Colour an agent in the network drawing by whether it has the followed update and whether it spreads it."""
    assert isinstance(agent, Gossiper)
    return _tone(sim, agent, propagation.receipts(sim)), ""


def _tone(sim: GossipRun, agent: Gossiper, receipts: Receipts) -> Tone:
    """Return the agent's tone, given the `receipts` of the followed update."""
    if agent.id not in receipts:
        return "dim"
    update = propagation.followed_update(sim) if agent.hot and sim.is_up(agent.id) else None
    return "good" if update is not None and update.key in agent.hot else "plain"


def informed_agents(sim: GossipRun) -> News | None:
    """Return which agents have the followed update, and from which sender."""
    receipts = propagation.receipts(sim)
    return News("informed", {agent: receipt.sender for agent, receipt in receipts.items()}) if receipts else None


# --- the main view --------------------------------------------------------------------------------


def main_view(sim: GossipRun, selected: str = "") -> StageView:
    """Return the propagation of the `selected` version, or else of the followed update."""
    named = UPDATE_KEY.fullmatch(selected)
    if named is None:
        told = sim.fault_log.normal_case.current
        return _told_view(sim, told) if isinstance(told, OneUpdate) else _followed_view(sim)
    chosen = propagation.traced_update(sim, named[1], int(named[2]))
    if chosen is None or chosen.version == propagation.followed_update(sim):
        return _followed_view(sim).following(selected, is_missing=chosen is None)
    return StageView("Propagation", (spread_view(sim, chosen),), height=MAIN_VIEW_HEIGHT).following(selected)


def _told_view(sim: GossipRun, told: OneUpdate) -> StageView:
    """Return the update of "How it works", with the exchange that its latest stop names."""
    is_followed = told.version in (None, propagation.followed_update(sim))
    spread = spread_view(sim, None if is_followed else told.record(sim))
    marked = next((one for one in spread.hearings if one.agent == told.marked_receiver), None)
    spread = replace(spread, marked=marked, marked_meaning=told.marked_meaning)
    return StageView(TITLE, (spread,), height=MAIN_VIEW_HEIGHT)


def _followed_view(sim: GossipRun) -> StageView:
    """Return the propagation view. Zooming adds a matrix while agents may differ in other updates or versions."""
    tracked = propagation.followed(sim)
    live = cluster.live_count(sim)
    if tracked is None:
        return StageView("Propagation", (spread_view(sim),), height=MAIN_VIEW_HEIGHT)
    update = tracked.version
    others = [key for key, other in tally_of(sim).updates.items() if key != update.key and other.holders < live]
    is_rewritten = update.version > 1 and not sim.params.update_interval
    if counters.DELETIONS.value(sim):  # only the matrix shows who holds a certificate
        return StageView("Deletion", (update_matrix(sim), spread_view(sim)), height=MAIN_VIEW_HEIGHT)
    title = f"Propagation of update {update.key}"
    if tracked.is_superseded:
        title += f", version {update.version} or later"
    elif update.version > 1:
        title += f", version {update.version}"
    if not others and not is_rewritten:
        return StageView(title, (spread_view(sim),), height=MAIN_VIEW_HEIGHT)
    spread, matrix = spread_view(sim), update_matrix(sim)
    return StageView(title, (spread,), height=MAIN_VIEW_HEIGHT, zoomed_parts=(matrix, spread))


def spread_view(sim: GossipRun, chosen: Tracked | None = None) -> Spread:
    """Return the receipts of the `chosen` update, or else those of the followed one with its expected curve."""
    update, story = chosen or propagation.followed(sim), None if chosen else shown_story(sim)
    receipts, live = update.receipts if update else {}, cluster.live_count(sim)
    hearings = _hearings(sim, receipts) if chosen else _followed_hearings(sim)
    cuts = partition_periods(sim, since=propagation.publication_time(receipts))
    moving, layout = in_flight(sim, RING_MESSAGES), _sparse_layout(sim)
    is_labelled = len(sim.agents) <= MAX_LABELLED_AGENTS
    has_versions = update is not None and bool(update.version.version > 1 or sim.params.update_interval)
    marked = story.marked_receiver if story else None
    misled = frozenset(holders_of_false_text(sim, update.version.key) if update and is_labelled else ())
    return Spread(
        title="Propagation",
        hearings=hearings,
        agents=live + sum([one.down for one in hearings]) if live else max(len(hearings), len(sim.present())),
        now=sim.now,
        theory=None if chosen else predictions.expected_curve(sim),
        cuts=tuple([(cut.start, cut.end) for cut in cuts]),
        members=_ring_members(sim),
        messages=without_past_drops(sim, [*latest_messages(sim, RING_MESSAGES), *moving]),
        infecting=_infecting(sim, update, moving) if update else frozenset(),
        links=layout.edges if layout else (),
        positions=tuple([layout.positions[agent] for agent in sim.present()]) if layout else (),
        subject="" if update is None else update.name if has_versions else update.version.key,
        versions=_held_versions(sim, update.version) if update and is_labelled and has_versions else (),
        misled=misled,
        misled_at=_times_of_lies(sim, update, misled) if update and misled else (),
        marked=None if marked is None else next((one for one in hearings if one.agent == marked), None),
        marked_meaning=story.marked_meaning if story else "",
    )


def _times_of_lies(sim: GossipRun, update: Tracked, misled: frozenset[int]) -> tuple[int, ...]:
    """Return when each of the `misled` agents that has `update` stored its present text."""
    times = {agent: receipt.received_at for agent, receipt in update.receipts.items() if agent in misled}
    since = propagation.publication_time(update.receipts)
    for note in takewhile(lambda note: note.time >= since, reversed(sim.trace.notes)):
        if isinstance(note.data, notes.Heard) and note.data.key == update.version.key and note.agent in times:
            times[note.agent] = max(times[note.agent], note.time)
    return tuple(sorted(times.values()))


def _held_versions(sim: GossipRun, update: Version) -> tuple[str, ...]:
    """Return each agent's version of `update`, or nothing for an update of the user's that has only one."""
    if update.version == 1 and update.key != propagation.PERIODIC_KEY:
        return ()
    entries = cluster.entries_of(sim, sim.present(), update.key)
    return tuple([f"v{entry.version}" if entry and entry.deleted_at < 0 else "" for entry in entries])


@memoize(lambda sim: (sim.restores, len(sim.names), sim.topology.size))
def _sparse_layout(sim: GossipRun) -> Layout | None:
    """Return the layout of the topology, or None if it has too many links to draw in the main view."""
    topology = sim.topology
    if topology.size > MAX_UNCLUSTERED or 2 * topology.edge_count > MAX_DRAWN_DEGREE * topology.size:
        return None
    layout = make_layout(topology, version=0)
    return layout if layout.edges else None


def _infecting(sim: GossipRun, tracked: Tracked, moving: Sequence[Passage]) -> frozenset[int]:
    """Return the number of the first message in flight that brings the update to each agent that lacks it."""
    first: dict[int, int] = {}
    for passage in moving:
        if passage.fate != "moving" or passage.target in tracked.receipts:
            continue
        if sim.is_up(passage.target) and carries(message_of(sim, passage), tracked):
            first.setdefault(passage.target, passage.number)
    return frozenset(first.values())


@memoize(lambda sim: (sim.restores, len(sim.commands), len(tally_of(sim).absent), tuple(sim.network.cuts)))
def _ring_members(sim: GossipRun) -> tuple[RingMember, ...]:
    """Return the agents of the ring. One that is down stays on the side that the partition gave it."""
    groups = reachability(sim.present(), sim.topology, sim.network.cuts).groups if sim.network.cuts else []
    group_of = {agent: number for number, group in enumerate(groups) for agent in group}
    is_alive, is_frozen = sim.lifecycle.is_alive, sim.lifecycle.is_frozen
    return tuple(
        [
            RingMember(one, sim.names[one], not is_alive(one), group_of.get(one, 0), is_frozen(one))
            for one in sim.present()
        ]
    )


def _receipts_cache_key(sim: GossipRun) -> tuple[object, ...]:
    """Return a cache key that changes with every receipt, crash and restart."""
    receipts = propagation.receipts(sim)
    informed = len(receipts), next(reversed(receipts.values()), None)  # a discard and a receipt leave the same length
    return sim.restores, propagation.followed_update(sim), informed, len(tally_of(sim).absent), len(sim.commands)


@memoize(_receipts_cache_key)
def _followed_hearings(sim: GossipRun) -> tuple[Hearing, ...]:
    return _hearings(sim, propagation.receipts(sim))


def _hearings(sim: GossipRun, receipts: Receipts) -> tuple[Hearing, ...]:
    is_alive = sim.lifecycle.is_alive
    return tuple(
        [
            Hearing(agent, sim.names[agent], one.received_at, one.sender, one.sent_at, not is_alive(agent))
            for agent, one in receipts.items()
        ]
    )


def update_matrix(sim: GossipRun) -> Matrix:
    """Return a matrix of agents by updates, including fabricated ones, with the newest on the right."""
    updates = tally_of(sim).updates
    keys = list(updates)[-MAX_MATRIX_COLUMNS:]
    live = {agent.id: agent for agent in cluster.live_agents(sim)}
    newest: dict[str, Entry] = {}
    for agent in live.values():
        for key in keys:
            entry = agent.facts.get(key)
            best = newest.get(key)
            if entry is not best and entry is not None and entry.newer_than(best):
                newest[key] = entry

    def cell(agent: Gossiper, key: str) -> int:
        entry = agent.facts.get(key)
        if entry is None:
            return HAS_UPDATE if key in agent.learned else MISSING
        if isinstance(entry, DeathCertificate):
            return CERTIFICATE
        if entry is not newest[key] and entry != newest[key]:
            return OTHER_VERSION
        return SPREADING if key in agent.hot and sim.is_up(agent.id) else HAS_UPDATE

    down = bytes([DOWN]) * len(keys)
    present = sim.present()
    matrix = Matrix(
        title="Updates by agent",
        rows=tuple([sim.names[agent] for agent in present]),
        columns=tuple(keys),
        cells=tuple([bytes([cell(live[one], key) for key in keys]) if one in live else down for one in present]),
        legend=_legend(sim),
        column_notes=tuple([f"{100 * updates[key].holders // max(1, len(live))}%" for key in keys]),
        row_ids=tuple(present),
    )
    has_certificates = sim.params.death_certificates and counters.DELETIONS.value(sim)
    return _with_certificate_first(matrix) if has_certificates else matrix


def _with_certificate_first(matrix: Matrix) -> Matrix:
    """Move the death certificate to the start of the legend, because a narrow pane cuts off the end."""
    order = [CERTIFICATE, *range(CERTIFICATE)]
    renumbering = bytes.maketrans(bytes(order), bytes(range(len(order))))
    return replace(
        matrix,
        legend=tuple([matrix.legend[kind] for kind in order]),
        cells=tuple([row.translate(renumbering) for row in matrix.cells]),
    )


def _legend(sim: GossipRun) -> tuple[MatrixCell, ...]:
    """Return the legend up to the last kind of cell that this run can have."""
    if sim.params.death_certificates:
        return LEGEND
    return LEGEND[:CERTIFICATE] if sim.params.protocol == "rumour" else LEGEND[:SPREADING]


# --- selection details ----------------------------------------------------------------------------


def detail(sim: GossipRun, key: str) -> Words | None:
    """Describe when and by which path the agent named `key` received the followed update, and whom it informed.

    For a name such as `update f1 v3`, say which agents have that version.
    """
    if named := UPDATE_KEY.fullmatch(key):
        return Words(key, (_update_state(sim, named[1], int(named[2])),))
    agent = sim.ids.get(key)
    update = propagation.followed_update(sim)
    if agent is None or update is None:
        return None
    table = propagation.receipts(sim)
    if agent not in table:
        return Words(key, ((_explain_missing(sim, agent, update.label), "dim"), *_warning_lines(sim, agent)))
    path = propagation.path_to(sim, agent)[::-1]
    receipt = table[agent]
    time, first = receipt.received_at, propagation.publication_time(table)
    label = update._replace(version=receipt.later_version or update.version).label
    publication = f"the publication of version {update.version}" if receipt.later_version else "publication"
    lines: list[tuple[str, Tone]] = [(f"published {label} at {brief_duration(time)}", "accent")]
    if receipt.sender != NO_SENDER:
        when = f"at {brief_duration(time)}, sent at {brief_duration(receipt.sent_at)}"
        lines = [
            (f"received {label} from {sim.names[receipt.sender]} {when}", "accent"),
            (f"{plural(len(path) - 1, 'hop')}, {brief_duration(time - first)} after {publication}", "plain"),
            (" → ".join(map(sim.names.__getitem__, path)), "plain"),
        ]
    receivers = [sim.names[other] for other, one in table.items() if one.sender == agent]
    if receivers:
        lines.append((f"spread it to {abbreviate_list(receivers, 6)}", "dim"))
    return Words(key, (*lines, *_warning_lines(sim, agent)))


def _update_state(sim: GossipRun, key: str, version: int) -> tuple[str, Tone]:
    """Count the live agents that have `version` of the update `key` or something later, and name the others."""
    agents = list(cluster.live_agents(sim))
    holders: Counter[str] = Counter()  # by text
    later, deleted, lacking = 0, 0, []
    for agent in agents:
        entry = agent.facts.get(key)
        if entry is None or precedence.is_older(entry.version, version):
            lacking.append(agent.name)
        elif isinstance(entry, DeathCertificate):
            deleted += 1
        elif precedence.is_older(version, entry.version):
            later += 1
        else:
            holders[entry.text] += 1
    live = plural(len(agents), "live agent")
    if len(lacking) == len(agents):
        return f"stored by 0 of {live}", "warn"
    has_rivals = len({*holders, *_recent_texts(sim, key, version)}) > 1
    parts = [f"{_count_holders(holders, with_texts=has_rivals)} of {live}"] if holders else []
    parts += [f"replaced by a later version at {plural(later, 'agent')}"] if later else []
    parts += [f"deleted at {plural(deleted, 'agent')}"] if deleted else []
    parts += [f"missing at {abbreviate_list(lacking, 4)}"] if lacking else []
    return "; ".join(parts), "warn" if lacking or len(holders) > 1 else "good"


def _recent_texts(sim: GossipRun, key: str, version: int) -> set[str]:
    """Return the texts that agents have stored as `version` of `key`, as far as the trace has them."""
    stored = [note.data for note in sim.trace.notes if isinstance(note.data, notes.Heard)]
    return {one.text for one in stored if (one.key, one.version) == (key, version)}


def _count_holders(holders: Counter[str], *, with_texts: bool) -> str:
    """Return `stored by 16`, or a phrase such as `“south” stored by 12 and “north” by 4`."""
    if not with_texts:
        return f"stored by {holders.total():,}"
    (text, count), *rivals = holders.most_common()
    first = f"{notes.quote(text)} stored by {count:,}"
    if not rivals:
        return first
    others = notes.quote(rivals[0][0]) if len(rivals) == 1 else plural(len(rivals), "other text")
    return f"{first} and {others} by {holders.total() - count:,}"


def _warning_lines(sim: GossipRun, agent: int) -> list[tuple[str, Tone]]:
    """List the peers that `agent` avoids because of warnings, with the agents that sent them."""
    names = sim.names
    warnings = cluster.active_warnings(one_of(Gossiper, sim, agent)) if sim.is_up(agent) else {}
    return [
        (f"avoids {names[peer]} after warnings from {names[first]} and {names[second]}", "warn")
        for peer, (first, second) in warnings.items()
    ]


def _explain_missing(sim: GossipRun, agent: int, key: str) -> str:
    """Explain why `agent` has not received the update `key`."""
    if stopped := stopped_state(sim, agent):
        return f"has not received {key}: {stopped.text}"
    reach = sim.reachability()
    if not reach.is_fully_connected and not any(reach.reaches(other, agent) for other in propagation.receipts(sim)):
        return f"has not received {key}: partitioned from all informed agents"
    return f"has not received {key} yet"
