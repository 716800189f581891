"""The default main view: which replicas answered each client's latest operation, and what each replica holds."""

from collections.abc import Mapping
from itertools import islice

from engine.base.duration import seconds
from engine.base.tone import Tone
from engine.base.viewdata.main_view import HashRing, KeyCopy, TableCell, TextTable
from engine.views.stopped import stopped_label
from scenarios.quorum.commentary.stories import StaleReplica
from scenarios.quorum.protocol import notes
from scenarios.quorum.protocol.client import Client
from scenarios.quorum.protocol.versions import format_versions
from scenarios.quorum.queries.answers import Answer, latest_answers
from scenarios.quorum.queries.cluster import current_ring
from scenarios.quorum.queries.run import QuorumRun

MAX_CLIENTS = 4
TOMBSTONE = "deleted"
OTHER_ROWS = 3  # two rows of headings and the gap between the clients and the keys
MIN_WIDTHS = (13, 15, 14, 14)
MAX_NOTES = 200  # the newest notes that are searched for the time of a result
_ANSWER_TONES: dict[Answer, Tone] = {"answered": "good", "pending": "dim", "no answer": "bad"}

Row = tuple[TableCell, ...]


def shown_clients(sim: QuorumRun) -> list[Client]:
    """Return the clients that have a row."""
    return [agent for agent in map(sim.agent, sim.present()) if isinstance(agent, Client)][:MAX_CLIENTS]


def answer_table(sim: QuorumRun, ring: HashRing, selected_key: str = "") -> TextTable:
    """Return a row for each of the first clients, and below them a row for each key of `ring`.

    A mark follows the `selected_key`, or else the key of the story.
    """
    clients = shown_clients(sim)
    callers = [client.id for client in clients if client.operation or client.last_call]
    answers = latest_answers(sim, {client for client in callers if sim.is_up(client)})
    rows = [_client_row(sim, client, answers.get(client.id, {})) for client in clients]
    rows += [(), (_text("key", "dim"), TableCell(), _text("value at each replica", "dim"))]
    story = sim.fault_log.stories.current
    told, former = (story.key, {story.node: story.old}) if isinstance(story, StaleReplica) else ("", {})
    followed = selected_key or told
    hidden, placement = ring.other_keys, current_ring(sim)
    for column, key in enumerate(ring.keys):
        copies = [(node.id, copy) for node in ring.nodes if (copy := node.copies[column])]
        if not dict(copies).keys() >= set(placement.replicas(key.name)):  # `ring` has only the first nodes
            hidden += 1
            continue
        old = former if key.name == told == followed else {}  # the stale value with which a replica came back
        cells = [_agent_cell(sim, node, *_describe_copy(copy, old.get(node, ""))) for node, copy in copies]
        mark = _text("◀", "accent") if key.name == followed else TableCell()
        rows.append((TableCell(((key.name, "plain"),), key.key), mark, *cells))
    headings = "latest call", "result, time", "replicas that it asked"
    return TextTable("", tuple(rows), headings, MIN_WIDTHS, hidden, fills_pane=True)


def _client_row(sim: QuorumRun, client: Client, answers: Mapping[int, Answer]) -> Row:
    if stopped := stopped_label(sim, client.id):
        return (_agent_cell(sim, client.id, *stopped),)
    call = client.operation.call if client.operation else client.last_call
    if call is None:
        return (_agent_cell(sim, client.id, "idle", "dim"),)
    nodes = [_agent_cell(sim, node, answer, _ANSWER_TONES[answer]) for node, answer in sorted(answers.items())]
    return _agent_cell(sim, client.id, f"{call.name} {call.key}", "plain"), _result(sim, client), *nodes


def _result(sim: QuorumRun, client: Client) -> TableCell:
    if client.operation is not None:
        return _text("in progress", "dim")
    if client.last_result is None:
        return _text("✗ timed out", "bad")
    value = format_versions(client.last_result, TOMBSTONE) or "not found"
    return TableCell(((f"✓ {value}", "good"), (_result_time(sim, client), "dim")))


def _result_time(sim: QuorumRun, client: Client) -> str:
    """Return when the client got its result, so that a get from before a later write does not look stale."""
    for _, note in islice(sim.trace.notes.newest(), MAX_NOTES):
        if note.agent == client.id and isinstance(note.data, notes.Got | notes.Wrote):
            return f" {seconds(note.time):.1f}s"
    return ""


def _describe_copy(copy: KeyCopy, former: str) -> tuple[str, Tone]:
    value = copy.text or "nothing"
    if copy.status == "latest" and former:
        return f"{value}, was {former}", "good"
    if copy.status == "latest":
        return value, "plain" if copy.text else "dim"
    return f"{value}, {copy.status}", "warn" if copy.status == "stale" else "violet"


def _agent_cell(sim: QuorumRun, agent: int, text: str, tone: Tone) -> TableCell:
    return TableCell(((f" {text}", tone),), sim.names[agent], agent, sim.health(agent))


def _text(text: str, tone: Tone) -> TableCell:
    return TableCell(((text, tone),))
