"""The details of an item that is selected in the main view."""

import re
from collections.abc import Mapping

from engine.base.duration import SECOND
from engine.base.plural import abbreviate_list, plural
from engine.base.tone import Tone
from engine.base.viewdata.main_view import PhaseCell, Words
from engine.protocols.replicated import Batch, Executed
from engine.views.details import detail_of
from engine.views.parts.replicated import Lines, batch_lines, block_details, execution_at
from scenarios.pbft.protocol.client import Client
from scenarios.pbft.protocol.replica import Replica
from scenarios.pbft.queries import cluster
from scenarios.pbft.queries.run import PbftRun
from scenarios.pbft.screen.views import versions
from scenarios.pbft.screen.votes import PHASES, phase_cells


def detail(sim: PbftRun, key: str) -> Words | None:
    """Return the details of `seq 7`, `request 5 of c-1`, a message, an agent, or a block (by a prefix of its id)."""
    if request := re.fullmatch(r"request (\d+) of (.+)", key):
        client = sim.agents[sim.ids[request[2]]] if request[2] in sim.ids else None
        return Words(key, (_request_state(sim, client, int(request[1])),)) if isinstance(client, Client) else None
    prefix, _, number = key.partition(" ")
    if prefix == "seq" and number.isdigit():
        return _sequence_number_details(sim, int(number))
    return detail_of(sim, key) or block_details(sim, cluster.replica_group(sim), key)


def _request_state(sim: PbftRun, client: Client, timestamp: int) -> tuple[str, Tone]:
    """Say how far the request `timestamp` of `client` has come."""
    if timestamp > client.timestamp:
        return f"not sent: it waits at {client.name} behind request {client.timestamp}", "warn"
    replicas = cluster.replicas(sim)
    executed = sum([replica.bank.last_timestamp(client.id) >= timestamp for replica in replicas])
    executions = f"executed by {executed} of {len(replicas)} replicas"
    if client.pending is None or client.pending.timestamp != timestamp:
        return f"completed; {executions}", "good"
    if executed:
        replies = f"{client.name} has {len(client.results)} of the {sim.params.quorums.reply} replies that it needs"
        return f"unfinished: {executions}; {replies}", "warn"
    slots = [(seq, slot) for one in replicas for seq, slot in one.log.items() if client.pending in slot.batch]
    if slots:
        seq = max(slots, key=lambda pair: pair[1].view)[0]
        prepared = sum([number == seq and slot.prepared for number, slot in slots])
        return f"unfinished: seq {seq}, prepared at {prepared} of {len(replicas)} replicas, executed by none", "warn"
    queued = [replica.name for replica in replicas if replica.pending_requests.get(client.id) == client.pending]
    if queued:
        return f"unfinished: it waits for a sequence number at {abbreviate_list(queued)}", "warn"
    return "unfinished: no replica has it", "warn"


def _sequence_number_details(sim: PbftRun, seq: int) -> Words | None:
    """Return each version of the batch at `seq` and each replica's progress, or None if no replica knows of `seq`."""
    letters = versions(sim).letters(seq)
    replica_lines: Lines = []
    blocks: dict[str, None] = {}  # the names of the executed ones
    batches: dict[bytes, Batch] = {}  # by digest
    for replica in cluster.replicas(sim):
        execution = execution_at(replica, seq)
        slot = replica.log.get(seq)
        if execution is not None:
            blocks[execution.block.name] = None
            batches[execution.block.digest] = execution.block.batch
        if slot is not None and slot.pre_prepare is not None:
            batches[slot.digest] = slot.batch
        if slot is not None or execution is not None:
            text, tone = _phase_progress(replica, seq, execution, letters)
            replica_lines.append((f"{replica.name}{' ♛' if replica.is_primary else ''}: {text}", tone))
    if not replica_lines:
        return None
    lines: Lines = [(f"block {name}", "accent" if len(blocks) == 1 else "bad") for name in blocks]
    for digest, letter in letters.items():
        if digest in batches:
            lines += [
                (f"{letter}: {text}" if letter else text, tone) for text, tone in batch_lines(sim, batches[digest])
            ]
    return Words(f"seq {seq}", (*lines, *replica_lines))


def _phase_progress(
    replica: Replica, seq: int, execution: Executed | None, letters: Mapping[bytes, str]
) -> tuple[str, Tone]:
    if execution is not None:
        action = f"executed {letters[execution.block.digest]}".rstrip()
        return f"{action} at {execution.time / SECOND:.3f}s in view {execution.view}", "good"
    cells = [cell for cell in phase_cells(replica, seq, letters) if cell is not None]
    text = ", ".join([_describe_cell(phase, cell) for phase, cell in zip(PHASES, cells, strict=False)])
    remarks = []
    if others := sum([len(cell.others) for cell in cells]):
        remarks.append(f"{plural(others, 'vote')} for another version")
    if false := sum([cell.wrong for cell in cells]):
        remarks.append(plural(false, "false vote"))
    return "; ".join([text, *remarks]), "warn" if remarks else "plain"


def _describe_cell(phase: str, cell: PhaseCell) -> str:
    version = f" for {cell.version}" if cell.version and cell.have else ""
    return f"{phase} {cell.have} of {cell.need}{version}{' in an earlier view' if cell.is_kept else ''}"
