"""Says why a block has not reached a node, or has reached it late."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from statistics import median_low
from typing import TYPE_CHECKING

from engine.base.duration import brief_duration, format_moment
from engine.base.plural import plural
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.runtime.topology.latency import quantiles
from engine.simulation import Simulation
from engine.tools.explanation.reasons.fates import DELIVERED, MISSED, MessageOutcome
from engine.views.stopped import STOP_KINDS
from scenarios.pow import notes
from scenarios.pow.chain import Block, BlockRecord, block_id_of, short_id
from scenarios.pow.cluster import found_blocks, miners, total_hash_power
from scenarios.pow.forks import found_at
from scenarios.pow.messages import GetData, GetHeaders, Headers, Inv
from scenarios.pow.miner import Miner
from scenarios.pow.relay import MAX_FUTURE_INTERVALS, sync_interval
from scenarios.pow.requests import MAX_ATTEMPTS
from scenarios.pow.why.hash_power import describe_block_rate

if TYPE_CHECKING:
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.fates import Fates
    from engine.tools.explanation.reasons.hooks import Points

ECLIPSE_RULE = "An eclipsed node accepts messages only from its attackers, which send it none."
STUCK = (*MISSED, MessageOutcome.HELD, MessageOutcome.QUEUED)
"""The outcomes of messages that are lost or held."""


def explain_delay(evidence: RunEvidence, node: Miner, block: BlockRecord) -> Points:
    """Yield what has kept `block`, which another miner found, from `node`."""
    sim = evidence.sim
    found, arrived = found_at(sim, block), node.arrivals.get(block.id)
    if rejection := _describe_timestamp(evidence, node, block):
        yield rejection
        return
    published = _published_at(evidence, block)
    if published != found:
        until = "" if published is None else f" until {format_moment(published)}"
        finder = sim.names[block.body.miner]
        yield f"{finder} found {short_id(block.id)} at {format_moment(found)}, and kept it private{until}."
    if published is None:
        return
    obstacles = _obstacles(sim, node, block.body.miner, published, sim.now if arrived is None else arrived)
    for span in obstacles[:2]:
        is_healed = span.kind is FaultKind.PARTITION and arrived is not None and span.end_time <= arrived
        wait = f" {heal_rule(sim)}" if is_healed else ""
        yield _describe_obstacle(evidence, node, block.body.miner, span) + wait
    if not obstacles:
        yield from _explain_relay(evidence, node, block)
    elif all(span.end is not None for span in obstacles) and arrived is None:
        yield from list(explain_download(evidence, node)) or [announcement_rule(sim)]


def was_kept_from(evidence: RunEvidence, node: Miner, block: BlockRecord) -> bool:
    """Return whether its miner, its timestamp or a fault kept `block` from `node`, which has received it."""
    found = found_at(evidence.sim, block)
    obstacles = _obstacles(evidence.sim, node, block.body.miner, found, node.arrivals[block.id])
    return bool(obstacles or _describe_timestamp(evidence, node, block)) or _published_at(evidence, block) != found


def heal_rule(sim: Simulation) -> str:
    """Return what a node waits for after a heal."""
    period = brief_duration(sync_interval(sim.params))
    return f"After a heal, a node waits for a new block, or for the tip that each miner tells one peer every {period}."


def announcement_rule(sim: Simulation) -> str:
    """Return the rule by which a node hears of a block whose first announcement it has missed."""
    period = brief_duration(sync_interval(sim.params))
    verb = "sends" if sim.params.relay == "direct" else "announces"
    return f"A miner {verb} a new block once. After that, it only announces its tip to one random peer every {period}."


def retry_rule(node: Miner) -> str:
    """Return the rule by which `node` repeats a request."""
    return (
        f"A node repeats a request for a block after at least {brief_duration(node.downloader.timeout)}. After "
        f"{MAX_ATTEMPTS} tries, it waits for a new announcement."
    )


def timestamp_rule(node: Miner) -> str:
    """Return the rule by which `node` ignores blocks from the future."""
    limit = brief_duration(MAX_FUTURE_INTERVALS * node.rules.interval)
    return f"A node ignores a block that is dated more than {limit} ahead."


def describe_span(evidence: RunEvidence, subject: str, state: str, span: FaultSpan) -> str:
    """Return a sentence such as `miner-4 has been eclipsed since t=5s.`"""
    start = format_moment(span.start.time)
    if span.end is not None:
        return f"{subject} was {state} from {start} to {format_moment(span.end.time)}."
    return f"{subject} {'had' if evidence.is_past else 'has'} been {state} since {start}."


def eclipses(sim: Simulation, agent: int, start: int, end: int) -> list[FaultSpan]:
    """Return the eclipses of `agent` between the times `start` and `end` (µs)."""
    spans = sim.fault_log.spans.between(start, end, FaultKind.SCENARIO)
    return [span for span in spans if span.target == f"eclipse {agent}"]


# Faults


def _describe_timestamp(evidence: RunEvidence, node: Miner, block: BlockRecord) -> str:
    """Return a sentence if `block` is or was dated too far ahead for `node`, or else an empty text."""
    sim, header, name = evidence.sim, block.body.header, short_id(block.id)
    if block.id not in node.arrivals and node.is_from_future(header):
        ahead, verb = brief_duration(header.time - node.ctx.now), "was" if evidence.is_past else "is"
        return f"{timestamp_rule(node)} The timestamp of {name} {verb} {ahead} ahead of the clock of {node.name}."
    found = found_at(sim, block)
    offsets = [
        span.value for span in sim.fault_log.spans.between(found, found, FaultKind.SKEW) if span.agent == node.id
    ]
    lead = header.time - found - sum(offsets[-1:])
    if lead <= MAX_FUTURE_INTERVALS * node.rules.interval or node.ctx.drift:
        return ""
    return f"{timestamp_rule(node)} When {name} was found, it was {brief_duration(lead)} ahead for {node.name}."


def _published_at(evidence: RunEvidence, block: BlockRecord) -> int | None:
    """Return the time (µs) at which the miner of `block` published it, or None if it has not announced it."""
    found, name = found_at(evidence.sim, block), short_id(block.id)
    if not any(one.data.hidden and one.data.block == name for one in evidence.notes(notes.Mined, found, found)):
        return found
    reveals = [one for one in evidence.notes(notes.Revealed, found) if one.agent == block.body.miner]
    return next((one.time for one in reveals if one.data.height >= block.height), None)


def _obstacles(sim: Simulation, node: Miner, finder: int, start: int, end: int) -> list[FaultSpan]:
    """Return the faults that separated `node` from `finder` between `start` and `end` (µs), the latest first.

    Of each kind, only the one that has lasted until the latest time counts.
    """
    spans, needs_request = sim.fault_log.spans, sim.params.relay != "direct"
    partitions = [
        span
        for span in spans.between(start, end, FaultKind.PARTITION)
        if span.target.blocks(finder, node.id) or (needs_request and span.target.blocks(node.id, finder))
    ]
    stops = [span for span in spans.between(start, end, *STOP_KINDS) if span.agent == node.id]
    found = [*eclipses(sim, node.id, start, end), *eclipses(sim, finder, start, end), *partitions, *stops]
    latest: dict[FaultKind, FaultSpan] = {}
    for span in sorted(found, key=lambda span: -span.end_time):
        latest.setdefault(span.kind, span)
    return list(latest.values())


def _describe_obstacle(evidence: RunEvidence, node: Miner, finder: int, span: FaultSpan) -> str:
    finder_name = evidence.sim.names[finder]
    if span.kind is FaultKind.SCENARIO:
        victim = node.name if span.target == f"eclipse {node.id}" else finder_name
        return f"{ECLIPSE_RULE} {describe_span(evidence, victim, 'eclipsed', span)}"
    if span.kind is FaultKind.FREEZE:
        return f"A frozen node reads no messages. {describe_span(evidence, node.name, 'frozen', span)}"
    if span.kind is not FaultKind.PARTITION:
        return f"A node misses the blocks found while it is down. {describe_span(evidence, node.name, 'down', span)}"
    if span.target.blocks(finder, node.id):
        return describe_span(evidence, f"The link from {finder_name} to {node.name}", "cut by the partition", span)
    link = describe_span(evidence, f"The link from {node.name} to {finder_name}", "cut by the partition", span)
    return f"A node gets an announced block only if its getdata request arrives. {link}"


# Messages


def _explain_relay(evidence: RunEvidence, node: Miner, block: BlockRecord) -> Points:
    """Yield the step of the relay at which `block` was lost, or else the time that the steps take."""
    sim = evidence.sim
    found, about = found_at(sim, block), f"for {short_id(block.id)}"

    def is_about_block(message: Block | Inv | GetData) -> bool:
        return block_id_of(message.header) == block.id if isinstance(message, Block) else block.id in message.blocks

    announcements = evidence.fates(Inv, since=found, to=node.id, where=is_about_block, about=about)
    requests = evidence.fates(GetData, since=found, senders=[node.id], where=is_about_block, about=about)
    bodies = evidence.fates(Block, since=found, to=node.id, where=is_about_block, about=about)
    first_step = bodies if sim.params.relay == "direct" else announcements
    if requests.messages and (stuck := _stuck(requests, bodies)):
        sent, arrived = plural(len(requests.messages), "request"), len(requests.with_outcome(*DELIVERED))
        count = f" {node.name} sent {sent} {about}, of which {arrived:,} arrived." if requests.is_complete else ""
        yield retry_rule(node) + (count if stuck[-1] is bodies else "")
        yield stuck[-1]
    elif first_step.messages and first_step.messages[0].outcome in STUCK and not requests.messages:
        yield first_step
        yield announcement_rule(sim)
    else:
        yield describe_relay_time(sim, block.body.miner, node, found)
        yield from _stuck(first_step)
        if round(total_hash_power(sim), 2) > 1:  # more blocks are found during each relay
            yield describe_block_rate(evidence)


def _stuck(*steps: Fates) -> list[Fates]:
    return [fates for fates in steps if fates.with_outcome(*STUCK)]


def describe_relay_time(sim: Simulation, sender: int, node: Miner, since: int) -> str:
    """Say how long a block needs from `sender` to `node`, at the highest latency since the time `since` (µs)."""
    is_direct = sim.params.relay == "direct"
    is_remote = not is_direct and sender not in node.ctx.neighbours
    if is_remote and node.ctx.neighbours:
        sender = min(node.ctx.neighbours, key=lambda peer: _latency(sim, peer, node.id, since))
    there, back = _latency(sim, sender, node.id, since), _latency(sim, node.id, sender, since)
    if is_direct:
        return f"A miner sends a new block directly to every node, at a latency of about {brief_duration(there)}."
    latency = brief_duration(there) + ("" if back == there else f" ({brief_duration(back)} back)")
    return (
        f"A block reaches a peer after an inv, a getdata and the block itself. At a latency of {latency}, "
        f"they take about {brief_duration(2 * there + back)}{' for each hop' if is_remote else ''}."
    )


def _latency(sim: Simulation, source: int, target: int, since: int) -> int:
    """Return the highest median delay (µs) that a link has had since the time `since`."""
    ended = [span for span in sim.fault_log.spans.between(since, sim.now, FaultKind.LATENCY) if span.end is not None]
    settings = [span.value for span in ended if span.has_link(source, target)]
    settings.append(sim.network.link_settings(source, target).latency)
    return max([_median_delay(quantiles(setting)) for setting in settings])


def _median_delay(delays: Sequence[int]) -> int:
    """Return the middle of the ascending `delays` (µs), rounded to three digits."""
    middle = (delays[(len(delays) - 1) // 2] + delays[len(delays) // 2]) // 2
    return round(middle, 3 - len(str(middle)))


def explain_download(evidence: RunEvidence, node: Miner) -> Iterator[str | Fates]:
    """Yield the headers or blocks that `node` has requested, if any, and what became of the requests."""
    sim, downloader = evidence.sim, node.downloader
    waits = f"{node.name} {'was waiting' if evidence.is_past else 'waits'} for"
    since = max(0, sim.now - downloader.timeout)
    if downloader.header_attempts:
        peer = sim.names[downloader.header_peer]
        yield f"To catch up, a node first requests the missing headers. {waits} those of {peer}."
        requests = evidence.fates(GetHeaders, since=since, senders=[node.id])
        yield from _stuck(requests, evidence.fates(Headers, since=since, to=node.id))
    elif downloader.block_requests:
        blocks = plural(len(downloader.block_requests), "requested block")
        yield f"{waits} {blocks}. {retry_rule(node)}"
        requests = evidence.fates(GetData, since=since, senders=[node.id], where=lambda request: request.blocks)
        yield from _stuck(requests, evidence.fates(Block, since=since, to=node.id))


def describe_pace(evidence: RunEvidence, span: FaultSpan, until: int) -> Iterator[str]:
    """Yield the measured mining rate and relay time during the fault `span` of some links, up to `until` (µs)."""
    sim, start, end = evidence.sim, span.start.time, min(span.end_time, until)
    blocks = [block for block in found_blocks(sim) if start <= block.time <= end and not block.hidden]
    if len(blocks) < 2:
        return
    delays = [
        node.arrivals[block.id] - block.time
        for node in miners(sim)
        for block in blocks
        if node.id != block.miner and block.id in node.arrivals and span.has_link(block.miner, node.id)
    ]
    period = (
        f"Since {format_moment(start)}" if end == sim.now else f"From {format_moment(start)} to {format_moment(end)}"
    )
    gap = brief_duration((end - start) // len(blocks))
    rate = f"{period}, miners found {plural(len(blocks), 'block')}, one every {gap}."
    which = "Those that arrived" if span.target is None else "Those for the affected links"
    relay = f" {which} took a median of {brief_duration(median_low(delays))}." if delays else ""
    yield f"The chain forks when a block is found before the previous one arrives. {rate}{relay}"
