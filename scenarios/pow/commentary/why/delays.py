"""Says why a block has not reached a node, or has reached it late."""

from collections.abc import Iterator, Sequence
from statistics import median_low

from msgspec.structs import replace

from engine.base.duration import brief_duration, format_moment
from engine.declarations.message_words import message_words
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.runtime.topology.connectivity import reachability
from engine.tools.explanation.reasons.fates import MISSED, Fates, MessageOutcome
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import Statement, by_rule
from engine.tools.explanation.shared.fault_names import name_with_period
from engine.tools.explanation.shared.faults import faults_by_start
from engine.views.stopped import STOP_KINDS
from scenarios.common.reason_facts import describe_spans, faults_of
from scenarios.pow.protocol import notes
from scenarios.pow.protocol.chain import Block, BlockRecord, block_id_of, short_id
from scenarios.pow.protocol.messages import GetData, Inv
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.protocol.relay import max_timestamp_lead, sync_interval
from scenarios.pow.protocol.requests import MAX_ATTEMPTS
from scenarios.pow.queries.cluster import FoundBlock, canonical_chain, found_blocks, miners
from scenarios.pow.queries.forks import found_at
from scenarios.pow.queries.run import PowEvidence, PowRun

ECLIPSE_RULE = "An eclipsed node accepts messages only from its attackers, which send it none."
DELAYING_KINDS = (FaultKind.LATENCY, FaultKind.BANDWIDTH)
STUCK = (*MISSED, MessageOutcome.HELD, MessageOutcome.QUEUED)
"""The outcomes of messages that are lost or held."""


def explain_delay(evidence: PowEvidence, node: Miner, block: BlockRecord, until: int) -> Points:
    """Yield what kept `block`, which another miner found, from `node` up to the time `until` (µs)."""
    sim = evidence.sim
    if rejection := _describe_timestamp(evidence, node, block):
        yield by_rule(timestamp_rule(node), rejection)
        return
    published = published_at(evidence, block)
    if is_private := published != found_at(sim, block):
        yield describe_secrecy(evidence, block)
    if published is None or published > until:
        return
    obstacles = _obstacles(sim, node, block.body.miner, published, until)
    yield from [_describe_obstacle(evidence, node, block.body.miner, span) for span in obstacles[:2]]
    if not obstacles and not (is_private and block.id in node.arrivals):
        yield from _explain_relay(evidence, node, block, until)
    elif obstacles and all(span.end_time <= until for span in obstacles):
        yield from _explain_catching_up(sim, node, block, obstacles[0])


def was_kept_from(evidence: PowEvidence, node: Miner, block: BlockRecord) -> bool:
    """Return whether its miner, its timestamp or a fault kept `block` from `node`, which has received it."""
    found = found_at(evidence.sim, block)
    obstacles = _obstacles(evidence.sim, node, block.body.miner, found, node.arrivals[block.id])
    return bool(obstacles or _describe_timestamp(evidence, node, block)) or published_at(evidence, block) != found


def relay_rule(sim: PowRun) -> str:
    """Return the rule by which a new block reaches a node."""
    if sim.params.relay == "direct":
        return "A miner sends a new block directly to every node."
    steps = f"the {message_words(Inv)}, the {message_words(GetData)} and the {message_words(Block)} itself"
    return f"A block needs three messages to reach a peer: {steps}."


def announcement_rule(sim: PowRun) -> str:
    """Return the rule by which a node hears of a block whose first announcement it has missed."""
    period = brief_duration(sync_interval(sim.params))
    return (
        "A node that has missed a block waits for a later one, or for the tip that each miner announces to one random "
        f"peer every {period}."
    )


def retry_rule(node: Miner) -> str:
    """Return the rule by which `node` repeats a request."""
    return (
        f"A node repeats a request for a block after at least {brief_duration(node.downloader.timeout)}. After "
        f"{MAX_ATTEMPTS} tries, it waits for a new {message_words(Inv)}."
    )


def timestamp_rule(node: Miner) -> str:
    """Return the rule by which `node` ignores blocks from the future."""
    limit = brief_duration(max_timestamp_lead(node))
    return f"A node ignores a block that is dated more than {limit} ahead of its clock."


def describe_span(evidence: PowEvidence, subject: str, state: str, span: FaultSpan) -> str:
    """Return a sentence such as `miner-4 has been eclipsed since t=5s.`"""
    evidence.named_faults.add(span.start.event)
    start = format_moment(span.start.time)
    if span.end is not None:
        return f"{subject} was {state} from {start} to {format_moment(span.end.time)}."
    return f"{subject} {'had' if evidence.is_past else 'has'} been {state} since {start}."


def eclipses(sim: PowRun, agent: int, start: int, end: int) -> list[FaultSpan]:
    """Return the eclipses of `agent` between the times `start` and `end` (µs)."""
    spans = sim.fault_log.spans.between(start, end, FaultKind.SCENARIO)
    return [span for span in spans if span.target == f"eclipse {agent}"]


# Faults


def _describe_timestamp(evidence: PowEvidence, node: Miner, block: BlockRecord) -> str:
    """Return a sentence if `block` is or was dated too far ahead for `node`, or else an empty text."""
    header, name, found = block.body.header, short_id(block.id), found_at(evidence.sim, block)
    if block.id not in node.arrivals and node.is_from_future(header):
        ahead, verb = brief_duration(header.time - node.ctx.now), "was" if evidence.is_past else "is"
        return f"For {node.name}, {name} {verb} {ahead} ahead."
    offsets = [span.value for span in faults_of(evidence, node.id, found, FaultKind.SKEW) if span.start.time <= found]
    lead = header.time - found - sum(offsets[-1:])
    if node.ctx.drift or not node.is_from_future(replace(header, time=node.ctx.now + lead)):
        return ""
    return f"When {name} was found, it was {brief_duration(lead)} ahead for {node.name}."


def published_at(evidence: PowEvidence, block: BlockRecord) -> int | None:
    """Return the time (µs) at which the miner of `block` published it, or None if it has not announced it."""
    found, name = found_at(evidence.sim, block), short_id(block.id)
    if not any(one.data.hidden and one.data.block == name for one in evidence.notes(notes.Mined, found, found)):
        return found
    reveals = [one for one in evidence.notes(notes.Revealed, found) if one.agent == block.body.miner]
    return next((one.time for one in reveals if one.data.height >= block.height), None)


def describe_secrecy(evidence: PowEvidence, block: BlockRecord) -> str:
    """Say for how long the miner of `block` kept it private."""
    sim, published = evidence.sim, published_at(evidence, block)
    finder, found = sim.names[block.body.miner], format_moment(found_at(sim, block))
    until = "" if published is None else f" until {format_moment(published)}"
    return f"{finder} found {short_id(block.id)} at {found}, and kept it private{until}."


def _obstacles(sim: PowRun, node: Miner, finder: int, start: int, end: int) -> list[FaultSpan]:
    """Return the faults that separated `node` from `finder` between `start` and `end` (µs), the latest first.

    Of each kind, only the one that has lasted until the latest time counts.
    """
    spans = sim.fault_log.spans
    cuts = [span for span in spans.between(start, end, FaultKind.PARTITION) if separates(sim, span, finder, node.id)]
    stops = [span for span in spans.between(start, end, *STOP_KINDS) if span.agent == node.id]
    found = [*eclipses(sim, node.id, start, end), *eclipses(sim, finder, start, end), *cuts, *stops]
    latest: dict[FaultKind, FaultSpan] = {}
    for span in sorted(found, key=lambda span: -span.end_time):
        latest.setdefault(span.kind, span)
    return list(latest.values())


def separates(sim: PowRun, span: FaultSpan, finder: int, receiver: int) -> bool:
    """Return whether the partition `span` keeps the blocks of `finder` from `receiver`, even through other nodes."""
    cut = span.target
    if sim.params.relay == "direct":
        return bool(cut.blocks(finder, receiver))
    reach = reachability(range(len(sim.agents)), sim.topology, [cut])
    return any(cut.blocks(*link) and not reach.reaches(*link) for link in ((finder, receiver), (receiver, finder)))


def _describe_obstacle(evidence: PowEvidence, node: Miner, finder: int, span: FaultSpan) -> Statement:
    finder_name = evidence.sim.names[finder]
    if span.kind is FaultKind.SCENARIO:
        victim = node.name if span.target == f"eclipse {node.id}" else finder_name
        return by_rule(ECLIPSE_RULE, describe_span(evidence, victim, "eclipsed", span))
    if span.kind in STOP_KINDS:
        return by_rule("A stopped node receives no blocks.", describe_spans(evidence, [span]))
    if span.target.blocks(finder, node.id):
        link = f"The link from {finder_name} to {node.name}"
        return Statement(describe_span(evidence, link, "cut by the partition", span))
    return by_rule(
        f"A node gets an announced block only if its {message_words(GetData)} arrives.",
        describe_span(evidence, f"The link from {node.name} to {finder_name}", "cut by the partition", span),
    )


def describe_delaying_fault(evidence: PowEvidence, spans: Sequence[FaultSpan]) -> str:
    """Name the latest of the faults `spans`, which delay messages. Return an empty text if there is none."""
    fault = faults_by_start(evidence.sim).get(spans[-1].start.event) if spans else None
    if fault is None:
        return ""
    evidence.named_faults.add(fault.start_event)
    verb = "were" if evidence.is_past or spans[-1].end else "are"
    return f"Messages {verb} delayed by {name_with_period(evidence.sim, fault)}."


def delaying_faults(sim: PowRun, one: int, other: int, start: int, end: int) -> list[FaultSpan]:
    """Return the faults that delayed the messages between two agents from `start` to `end` (µs)."""
    spans = sim.fault_log.spans.between(start, end, *DELAYING_KINDS, FaultKind.SLOWDOWN)
    return [
        span
        for span in spans
        if span.agent in (one, other)
        or (span.agent is None and (span.has_link(one, other) or span.has_link(other, one)))
    ]


# Messages


def _explain_relay(evidence: PowEvidence, node: Miner, block: BlockRecord, until: int) -> Points:
    """Yield the step of the relay at which `block` was lost before `until` (µs), or else how long the steps took."""
    sim, name = evidence.sim, short_id(block.id)
    found = found_at(sim, block)

    def is_about_block(message: Block | Inv | GetData) -> bool:
        return block_id_of(message.header) == block.id if isinstance(message, Block) else block.id in message.blocks

    def step(kind: type, senders: Sequence[int] | None = None) -> Fates:
        to = None if senders else node.id
        about = f"with the id {name}" if kind is Block else f"for {name}"
        fates = evidence.fates(kind, since=found, senders=senders, to=to, where=is_about_block, about=about)
        return fates._replace(senders=(), messages=[one for one in fates.messages if one.sent <= until])

    announcements, requests, bodies = step(Inv), step(GetData, [node.id]), step(Block)
    first_step = bodies if sim.params.relay == "direct" else announcements
    if requests.messages and (stuck := [fates for fates in (requests, bodies) if fates.with_outcome(*STUCK)]):
        yield stuck[-1]
        yield by_rule(retry_rule(node))
    elif first_step.messages and first_step.messages[0].outcome in STUCK:
        yield first_step
        yield from [] if requests.messages else [by_rule(announcement_rule(sim))]
    else:
        arrived = node.arrivals.get(block.id)
        took = "" if arrived is None else f"{name} took {brief_duration(arrived - found)} to reach {node.name}."
        fault = describe_delaying_fault(evidence, delaying_faults(sim, block.body.miner, node.id, found, until))
        yield by_rule(relay_rule(sim), took, fault)
        yield from [] if took else [fates for fates in (announcements, requests, bodies) if fates.messages][-1:]


def _explain_catching_up(sim: PowRun, node: Miner, block: BlockRecord, obstacle: FaultSpan) -> Points:
    """Yield how `node` gets `block` after the end of the `obstacle`."""
    downloader = node.downloader
    if block.id not in node.arrivals and (downloader.block_requests or downloader.header_attempts):
        rule = "To catch up, a node requests the missing headers, and then their blocks."
        yield by_rule(rule, f"{node.name} has requested {'blocks' if downloader.block_requests else 'headers'}.")
    elif obstacle.agent is None:
        yield by_rule(announcement_rule(sim))


def blocks_between(sim: PowRun, start: int, end: int) -> tuple[int, list[FoundBlock]]:
    """Return `start` (µs), or a later time if older blocks are pruned, and the blocks found from then to `end`."""
    root = canonical_chain(sim).miner.tree.root
    start = max(start, found_at(sim, root) if root.height else 0)
    return start, [block for block in found_blocks(sim) if start < block.time <= end]


def describe_pace(evidence: PowEvidence, span: FaultSpan, until: int) -> Iterator[Statement]:
    """Yield the measured block interval and relay time during the fault `span` of some links, up to `until` (µs)."""
    sim, end = evidence.sim, min(span.end_time, until)
    start, blocks = blocks_between(sim, span.start.time, end)
    delays = [
        node.arrivals[block.id] - block.time
        for node in miners(sim)
        for block in blocks
        if node.id != block.miner and block.id in node.arrivals and span.has_link(block.miner, node.id)
    ]
    rule = "The chain forks when a miner finds a block before it has received the previous one."
    if len(blocks) < 2:
        yield by_rule(rule)
        return
    period = (
        f"Since {format_moment(start)}" if end == sim.now else f"From {format_moment(start)} to {format_moment(end)}"
    )
    links = "" if span.target is None else " over the affected links"
    yield by_rule(
        rule,
        f"{period}, miners found a block every {brief_duration((end - start) // len(blocks))} on average.",
        f"Those that arrived{links} took a median of {brief_duration(median_low(delays))}." if delays else "",
    )
