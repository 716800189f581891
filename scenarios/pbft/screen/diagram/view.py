"""Chooses the figure that the diagram shows, and gives it a heading, lanes and the committed chain."""

from msgspec.structs import replace

from engine.base.duration import NEVER, format_moment, format_span
from engine.base.viewdata.main_view.phase_diagram import DiagramLane, DiagramSubject, LogEntry, PhaseDiagram
from engine.declarations.normal_case import TITLE
from engine.protocols.replicated import Request
from engine.runtime.events import NOBODY
from engine.views.parts.replicated import payee_of
from engine.views.phases.elements import diagram_lanes
from engine.views.phases.traffic import Traffic
from scenarios.pbft.commentary.stories import group
from scenarios.pbft.commentary.stories.group import RequestId
from scenarios.pbft.commentary.stories.normal_case import OneRequest
from scenarios.pbft.commentary.stories.repair import CatchUp
from scenarios.pbft.commentary.stories.subject import Figure, RequestStory
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol.client import request_timeout
from scenarios.pbft.queries import cluster, waiting
from scenarios.pbft.queries.run import PbftRun
from scenarios.pbft.screen.diagram import catch_up, view_change
from scenarios.pbft.screen.diagram.following import Followed, find_request, followed_request
from scenarios.pbft.screen.diagram.normal_case import NormalCase
from scenarios.pbft.screen.versions import Versions

MAX_CHAIN_ENTRIES = 24


def titled_diagram(sim: PbftRun, versions: Versions, selected: Followed | None) -> tuple[str, PhaseDiagram]:
    """Return the title of the main view, and the diagram of the `selected` request, the story's, or a recent one."""
    log = sim.fault_log.stories
    story = log.current
    if not selected and isinstance(told := sim.fault_log.normal_case.current, OneRequest):
        return TITLE, _diagram_of_normal_case(sim, versions, told)
    if selected or not isinstance(story, RequestStory):
        return "One request", _request_diagram(sim, versions, selected or followed_request(sim))
    figure, view = _figure(sim, story, sim.now - log.stops[-1].time), cluster.current_view(sim)
    is_replaced = story.blames_primary and cluster.primary_of(sim, view) != story.primary
    title = "A new primary" if is_replaced else story.title
    if isinstance(story, CatchUp):
        return title, _logs(sim, story)
    if story.is_over and view > (story.new_view.data.view if story.new_view else story.view):  # its crown is outdated
        return "One request", _request_diagram(sim, versions, followed_request(sim))
    request = story.request and find_request(sim, story.request, story.since)
    if request is None:
        return title, _request_diagram(sim, versions, followed_request(sim))
    traffic = Traffic(sim, min(request.sent, story.start))
    if figure is Figure.VIEW_CHANGE:
        started = story.new_view.data.view if story.new_view and not story.follows_views() else view
        return title, _view_change(sim, traffic, request, started if started > story.view else None)
    return title, _normal_case(sim, traffic, request, NormalCase(sim, traffic, request, versions))


def _diagram_of_normal_case(sim: PbftRun, versions: Versions, story: OneRequest) -> PhaseDiagram:
    """Return the diagram of the request that `story` follows. It is empty until a client has sent that."""
    if story.request:
        return _request_diagram(sim, versions, find_request(sim, story.request, story.start))
    sender = "a client" if story.agent is None else sim.names[story.agent]
    subject = DiagramSubject((f"Waiting for {sender} to send a new request",))
    return replace(_request_diagram(sim, versions, None), subjects=(subject,))


def _figure(sim: PbftRun, story: RequestStory, elapsed: int) -> Figure:
    """Return the figure of the latest stop, which was `elapsed` µs ago, until the replicas have moved on from it.

    So a stop about votes keeps its picture while the timers run, and for a moment after they have run out.
    """
    told = story.figure(story.stops)
    if story.is_over or elapsed <= 0:
        return told
    if waiting.is_changing_view(sim):
        return Figure.VIEW_CHANGE if elapsed > sim.params.timeout_us // 2 else told
    coming = story.figure(story.stops + 1)
    return coming if coming is Figure.PHASES or story.new_view else told


def _request_diagram(sim: PbftRun, versions: Versions, request: Followed | None) -> PhaseDiagram:
    """Return the phases of `request`, or the view change that it waits for."""
    traffic = Traffic(sim, request.sent if request else NEVER)
    case = NormalCase(sim, traffic, request, versions)
    if request and request.answered == NEVER:
        changing = [one for one in waiting.changing_replicas(sim) if one.view > cluster.current_view(sim)]
        is_ignored = case.proposal is None and sim.now - request.sent >= request_timeout(sim.params)
        if is_ignored or len(changing) >= sim.params.quorums.join:
            return _view_change(sim, traffic, request, None)
    return _normal_case(sim, traffic, request, case)


def _normal_case(sim: PbftRun, traffic: Traffic, request: Followed | None, case: NormalCase) -> PhaseDiagram:
    subjects = [_subject(sim, traffic, request)]
    if request and case.letters:
        rivals = [(case.letters.get(digest, ""), one) for digest, one in case.rivals.items()]
        subjects = [
            _version(sim, letter, proposal, request.sent)
            for letter, proposal in sorted(rivals, key=lambda pair: pair[0])
        ]
    place = f"view {case.view}, seq {case.seq}" if case.seq else f"view {case.view}"
    lanes = _lanes(sim, request.id.client if request else NOBODY, case.view)
    return PhaseDiagram(tuple(subjects), _facts(place, request), lanes, case.phases(), *_chain(sim, case.seq))


def _view_change(sim: PbftRun, traffic: Traffic, request: Followed, started: int | None) -> PhaseDiagram:
    view, current = view_change.target_view(sim, started), cluster.current_view(sim)
    is_changing = view > current and any(one.view == view for one in waiting.changing_replicas(sim))
    shown = min(view, current)
    facts = _facts(f"view {current} → {view}" if is_changing else f"view {shown}", request)
    lanes, phases = _lanes(sim, request.id.client, shown), view_change.phases(sim, traffic, request, view)
    return PhaseDiagram((_subject(sim, traffic, request),), facts, lanes, phases, *_chain(sim))


def _logs(sim: PbftRun, story: CatchUp) -> PhaseDiagram:
    view = cluster.current_view(sim)
    subject = DiagramSubject((f"{story.name} missed {story.describe_missed()}",))
    phases = catch_up.phases(sim, Traffic(sim, story.start), story)
    return PhaseDiagram((subject,), (f"view {view}",), _lanes(sim, None, view), phases, *_chain(sim))


def _subject(sim: PbftRun, traffic: Traffic, request: Followed | None) -> DiagramSubject:
    if request is None:
        return DiagramSubject(("No request yet",))
    name = request.id.describe(sim)
    copies = traffic.of(Request, lambda message: RequestId.of(message) == request.id)
    payments = [f"{name}: {_payment(sim, one.message)}" for one in copies[:1]]
    return DiagramSubject((*payments, name), name)


def _version(sim: PbftRun, letter: str, proposal: m.PrePrepare, start: int) -> DiagramSubject:
    """Return one of several versions. It is old if its client had a result before `start` (µs)."""
    if not proposal.batch:
        return DiagramSubject(("no request",), version=letter)
    request = RequestId.of(proposal.batch[0])
    name = request.describe(sim)
    if not group.is_pending(sim, request) and find_request(sim, request, start + 1) is None:
        return DiagramSubject((f"a replay of the old {name}", f"old {name}"), name, letter)
    return DiagramSubject((f"{name}: {_payment(sim, proposal.batch[0])}", name), name, letter)


def _payment(sim: PbftRun, request: Request) -> str:
    return f"pay {request.transfer.amount:,} to {payee_of(sim, request)}"


def _facts(place: str, request: Followed | None) -> tuple[str, ...]:
    """Return wordings of the view and the sequence number, with the time of the result if the request is past."""
    if request is None or request.answered == NEVER:
        return (place,)
    moment, latency = format_moment(request.answered), format_span(request.answered - request.sent)
    return f"answered at {moment}, {latency} after sending; {place}", f"answered at {moment}; {place}", place


def _lanes(sim: PbftRun, client: int | None, view: int) -> tuple[DiagramLane, ...]:
    """Return the lanes by side of the partition. The client is first, unless the first replica is on another side."""
    primary = cluster.primary_of(sim, view)
    roles = {one: _role(sim, one, "primary" if one == primary else "backup") for one in range(sim.params.replicas)}
    lanes = diagram_lanes(sim, roles, primary)
    if client is None:
        return tuple(lanes)
    if client == NOBODY:
        return DiagramLane(NOBODY, "", "client"), *lanes
    (own,) = diagram_lanes(sim, {client: _role(sim, client, "client")})
    neighbours = [index for index, lane in enumerate(lanes) if lane.side == own.side]
    lanes.insert(neighbours[-1] + 1 if neighbours and neighbours[0] else 0, own)
    return tuple(lanes)


def _role(sim: PbftRun, agent: int, role: str) -> str:
    return role if sim.agents[agent].mode == "honest" else "faulty"


def _chain(sim: PbftRun, followed: int = 0) -> tuple[str, tuple[LogEntry, ...]]:
    """Return a caption, and the latest sequence numbers that have been executed, with those around `followed`."""
    newest = max([replica.last_executed for replica in cluster.correct_replicas(sim)])
    shown = [*range(1, min(newest, (followed or newest) + MAX_CHAIN_ENTRIES // 2))[-MAX_CHAIN_ENTRIES:], newest]
    entries = tuple([LogEntry(seq, state="followed" if seq == followed else "executed") for seq in shown if seq])
    return "committed seq" if entries else "committed nothing yet", entries
